#!/usr/bin/env python3
"""Many idle TCP connections at little cost: a server that greets each with its name, and a client that keeps them open.

The client reconnects as soon as a connection ends, and leaves the connect timeouts to the kernel.
Whenever its connections change, it prints the time and how many of them cm-1, cm-2 and cm-3 have answered."""

import argparse
import collections
import contextlib
import pathlib
import re
import resource
import select
import socket
import struct
import time
from typing import NamedTuple

SERVERS = 3
RETRY_DELAY = 0.05  # Seconds after a refused connection
BATCH = 200  # Connections that the client opens before it reads again
NO_LINGER = struct.pack("ii", 1, 0)
NAME = re.compile(rb"cm-(\d)")


class Sample(NamedTuple):
    moment: float
    connections: list[int]  # For each server


def read_samples(log: pathlib.Path) -> list[Sample]:
    """Parses the output of a client."""
    rows = map(str.split, log.read_text().split("\n")[:-1])
    return [Sample(float(moment), [int(count) for count in counts]) for moment, *counts in rows]


def serve(name: str, port: int) -> None:
    listener = socket.create_server(("", port), backlog=65535)
    listener.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, NO_LINGER)
    listener.setblocking(False)
    epoll = select.epoll()
    epoll.register(listener, select.EPOLLIN)
    connections: dict[int, socket.socket] = {}
    while True:
        for descriptor, _ in epoll.poll():
            if descriptor in connections:
                connections.pop(descriptor).close()
                continue
            with contextlib.suppress(BlockingIOError, ConnectionError):
                while True:
                    connection = listener.accept()[0]
                    connection.send(name.encode())
                    epoll.register(connection, select.EPOLLIN)
                    connections[connection.fileno()] = connection


class Client:
    """With a `path`, each connection requests that over HTTP, and the server must name itself in a header."""

    def __init__(self, target: tuple[str, int], count: int, path: str | None) -> None:
        self._target = target
        self._request = f"GET {path} HTTP/1.0\r\n\r\n".encode() if path else b""
        self._epoll = select.epoll()
        self._sockets: dict[int, socket.socket] = {}
        self._servers: dict[int, int] = {}  # Of the answered connections, oldest first
        self._counts = [0] * SERVERS
        self._missing = count
        self._retries: collections.deque[float] = collections.deque()

    def run(self, rate: int) -> None:
        """Replaces `rate` connections per second, oldest first."""
        printed, replaced, begin = self._counts.copy(), 0, time.monotonic()
        while True:
            now = time.monotonic()
            while self._retries and self._retries[0] <= now:
                self._retries.popleft()
                self._missing += 1
            while replaced < rate * (now - begin):
                replaced += 1
                if self._servers:
                    self._close(next(iter(self._servers)))
            for _ in range(min(self._missing, BATCH)):
                self._open()
            for descriptor, events in self._epoll.poll(0 if self._missing else 0.01 if self._retries or rate else -1):
                self._handle(descriptor, events)
            if printed != self._counts:
                printed = self._counts.copy()
                print(time.monotonic(), *printed, flush=True)

    def _open(self) -> None:
        self._missing -= 1
        opened = socket.socket(type=socket.SOCK_STREAM | socket.SOCK_NONBLOCK)
        opened.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, NO_LINGER)
        opened.connect_ex(self._target)
        self._sockets[opened.fileno()] = opened
        self._epoll.register(opened, select.EPOLLOUT if self._request else select.EPOLLIN)

    def _handle(self, descriptor: int, events: int) -> None:
        received = b""
        with contextlib.suppress(OSError):
            if events == select.EPOLLOUT:
                self._sockets[descriptor].send(self._request)
                self._epoll.modify(descriptor, select.EPOLLIN)
                return
            received = self._sockets[descriptor].recv(4096)
        if not received:
            self._close(descriptor)
        elif descriptor not in self._servers and (name := NAME.search(received)):
            self._servers[descriptor] = int(name[1]) - 1
            self._counts[self._servers[descriptor]] += 1

    def _close(self, descriptor: int) -> None:
        self._sockets.pop(descriptor).close()
        if descriptor in self._servers:
            self._counts[self._servers.pop(descriptor)] -= 1
            self._missing += 1
        else:
            self._retries.append(time.monotonic() + RETRY_DELAY)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    roles = parser.add_subparsers(dest="role", required=True)
    server, client = roles.add_parser("serve"), roles.add_parser("connect")
    server.add_argument("name")
    server.add_argument("port", type=int)
    client.add_argument("address")
    client.add_argument("port", type=int)
    client.add_argument("count", type=int)
    client.add_argument("--rate", type=int, default=0, help="connections to replace per second")
    client.add_argument("--path", help="request this over HTTP")
    options = parser.parse_args()
    _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    if options.role == "serve":
        serve(options.name, options.port)
    else:
        Client((options.address, options.port), options.count, options.path).run(options.rate)


if __name__ == "__main__":
    main()
