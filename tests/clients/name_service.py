"""A TCP service that answers each byte with the first letter of its name, and otherwise sends nothing.

After the byte `!`, it closes its sending side.

Usage: name_service.py NAME LISTENER...   where a listener is ipv4:PORT, ipv6:PORT or dual:PORT."""

import contextlib
import selectors
import socket
import sys


def listen(listener):
    kind, port = listener.split(":")
    family = socket.AF_INET if kind == "ipv4" else socket.AF_INET6
    return socket.create_server(("", int(port)), family=family, backlog=1024, dualstack_ipv6=kind == "dual")


def answer(connection, letter):
    """Returns whether the connection is still open."""
    with contextlib.suppress(OSError):
        if request := connection.recv(4096):
            if request == b"!":
                connection.shutdown(socket.SHUT_WR)
            else:
                connection.sendall(letter * len(request))
            return True
    return False


def serve(name, *listeners):
    selector = selectors.DefaultSelector()
    for listener in listeners:
        selector.register(listen(listener), selectors.EVENT_READ, "listener")
    while True:
        for key, _ in selector.select():
            if key.data == "listener":
                with contextlib.suppress(ConnectionError):
                    selector.register(key.fileobj.accept()[0], selectors.EVENT_READ)
            elif not answer(key.fileobj, name[:1].encode()):
                selector.unregister(key.fileobj)
                key.fileobj.close()


if __name__ == "__main__":
    serve(*sys.argv[1:])
