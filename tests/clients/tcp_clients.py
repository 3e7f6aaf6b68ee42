"""Clients of name_service.py. They have no keepalive, so only a segment from the other side can end their wait."""

import contextlib
import ctypes
import errno
import select
import socket
import struct
import threading
from typing import NamedTuple

from rig.checks import Failure, check, until
from rig.hosts import CLONE_NEWNET, LIBC
from topology import CLIENT, DUAL_PORT, HOME, IPV4_PORT, IPV6_PORT, PUBLISHED_PORT, VIP4, VIP6

PATIENCE = 30


class Route(NamedTuple):
    """Where a client is, and what it connects to."""

    name: str
    machine: int
    address: str
    port: int
    source: str = ""


def from_both_sides(*targets):
    return [Route(name + side, machine, address, port)
            for name, address, port in targets for side, machine in (("", CLIENT), (" behind NAT", HOME))]


def routes_from(machine):
    return [Route(f"{address} from machine {machine}", machine, address, DUAL_PORT) for address in (VIP4, VIP6)]


SERVICE_ROUTES = from_both_sides(("IPv4", VIP4, IPV4_PORT), ("IPv6", VIP6, IPV6_PORT),
                                 ("IPv4 to a dual-stack listener", VIP4, DUAL_PORT), ("IPv6 to a dual-stack listener", VIP6, DUAL_PORT))
PUBLISHED_ROUTES = from_both_sides(("IPv4 to a published port", VIP4, PUBLISHED_PORT), ("IPv6 to a published port", VIP6, PUBLISHED_PORT))


def set_namespace(file):
    if LIBC.setns(file.fileno(), CLONE_NEWNET) != 0:
        raise OSError(ctypes.get_errno(), "setns")


def open_socket(network, route, source_port=0):
    """Returns a bound socket in the client's namespace. Closing it leaves nothing behind in TIME-WAIT."""
    with open("/proc/thread-self/ns/net", "rb") as own, open(f"/run/netns/{network.name(route.machine)}", "rb") as other:
        set_namespace(other)
        try:
            opened = socket.socket(socket.AF_INET6 if ":" in route.address else socket.AF_INET)
        finally:
            set_namespace(own)
    opened.settimeout(PATIENCE)
    opened.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    opened.bind((route.source, source_port))
    return opened


class Connection:
    """An idle connection to the machine `server`. The constructor raises OSError if that does not answer."""

    def __init__(self, network, route, source_port=0):
        self.route, self._error = route, 0
        self._socket = open_socket(network, route, source_port)
        try:
            self._socket.connect((route.address, route.port))
            self.send()
            self.server = self.receive()
        except OSError:
            self.close()
            raise

    def close(self):
        self._socket.close()

    def send(self):
        self._socket.sendall(b"?")

    def receive(self):
        if not (letter := self._socket.recv(1)):
            raise ConnectionError("closed by the server")
        return int(letter)

    def end_replies(self):
        """The service closes its side, but keeps reading."""
        self._socket.sendall(b"!")
        check("the service still replies", not self._socket.recv(1))

    def retransmissions(self):
        return struct.unpack_from("I", self._socket.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 104), 100)[0]  # tcpi_total_retrans

    def has_ended(self, timeout=0):
        """Sends nothing. No request may be outstanding."""
        poll = select.poll()
        poll.register(self._socket, select.POLLIN)
        return bool(poll.poll(1000 * timeout))

    def is_reset(self):
        self._error = self._error or self._socket.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)
        return self._error in (errno.ECONNRESET, errno.EPIPE)  # The second follows a FIN.


def names(clients):
    return ", ".join(sorted({client.route.name for client in clients}))


def await_resets(connections):
    with contextlib.suppress(Failure):
        until("the resets", lambda: all(connection.has_ended() for connection in connections), PATIENCE)
    check_none("no reset has reached", [connection for connection in connections if not connection.is_reset()])


def check_none(what, clients):
    check(f"{what} {len(clients)} clients: {names(clients)}", not clients)


def check_open(connections):
    check_none("the connection has ended for", [connection for connection in connections if connection.has_ended()])


def check_answers(connections):
    """All requests are in flight together."""
    for action in Connection.send, Connection.receive:
        for connection in connections:
            try:
                action(connection)
            except OSError as error:
                raise Failure(f"no answer for the client {connection.route.name}: {error}") from error


class Reconnecting(threading.Thread):
    """Waits on a connection, and opens the next one as soon as that ends. With a `source_port`, all have the same 4-tuple."""

    def __init__(self, network, route, source_port=0):
        super().__init__(daemon=True)
        self.route, self._network, self._source_port = route, network, source_port
        self.connections = [Connection(network, route, source_port)]
        self._is_over = threading.Event()
        self.start()

    def run(self):
        while not self._is_over.is_set():
            if self.connections[-1].has_ended(0.1):
                self.connections[-1].close()
                self._reconnect()

    def _reconnect(self):
        while not self._is_over.is_set():
            try:
                self.connections.append(Connection(self._network, self.route, self._source_port))
                return
            except OSError:
                self._is_over.wait(0.005)

    def stop(self):
        self._is_over.set()
        self.join()

    def close(self):
        self._is_over.set()


def await_arrival(clients, server):
    def stragglers():
        return [client for client in clients if client.connections[-1].server != server]

    with contextlib.suppress(Failure):
        until("the clients reconnect", lambda: not stragglers(), PATIENCE)
    check_none("the new master does not serve", stragglers())


def check_settled(clients, server):
    """Stops the clients. The first connection that each has made to `server` must still work."""
    for client in clients:
        client.stop()
    check_none("a connection to the new master has ended for",
               [client for client in clients if any(earlier.server == server for earlier in client.connections[:-1])])
    check_answers([client.connections[-1] for client in clients])


@contextlib.contextmanager
def talking(connections):
    """Keeps requests in flight during the block. Each of them must get its answer."""
    is_over, failures = threading.Event(), []

    def talk():
        try:
            while not is_over.wait(0.02):
                check_answers(connections)
        except Failure as failure:
            failures.append(failure)

    thread = threading.Thread(target=talk, daemon=True)
    thread.start()
    try:
        yield
    finally:
        is_over.set()
    thread.join()
    if failures:
        raise failures[0]
