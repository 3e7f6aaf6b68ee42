"""Clients that keep asking the service which machine answers. Each host has one, so both sides of a partition are observed."""

import socket
import struct
import threading
import time
from typing import NamedTuple

from rig.checks import check
from rig.hosts import enter_network
from rig.shell import until

SERVICE_PORT = 7000
CONNECT_TIMEOUT = 0.9  # Shorter than TCP's first retransmission, which would hide a missing address.
REPLY_TIMEOUT = 4
REQUEST_INTERVAL = 0.1


class Request(NamedTuple):
    sent: float
    ended: float
    machine: str = ""  # Empty if the request has failed.
    process: str = ""


def connect(address, port):
    connection = socket.create_connection((address, port), CONNECT_TIMEOUT)
    connection.settimeout(REPLY_TIMEOUT)
    return connection


def ask_service(address):
    with connect(address, SERVICE_PORT) as connection:
        return connection.recv(100).decode()


def ask_database(address, port, user):
    """Only a server that accepts writes answers. This speaks the wire protocol, because starting psql so often would occupy a CPU."""
    def framed(body):
        return struct.pack("!I", len(body) + 4) + body

    query = b"SELECT pg_read_file('/proc/sys/kernel/hostname', 0, 64) || extract(epoch FROM pg_postmaster_start_time()) WHERE txid_current() > 0\0"
    row = None
    with connect(address, port) as connection, connection.makefile("rb") as replies:
        connection.sendall(framed(f"\0\3\0\0user\0{user}\0database\0postgres\0\0".encode()))
        while len(header := replies.read(5)) == 5:
            kind, length = struct.unpack("!cI", header)
            body = replies.read(length - 4)
            if kind == b"E":  # ErrorResponse
                break
            if kind == b"D":  # DataRow
                row = body[6:].decode()
            elif kind == b"Z":  # ReadyForQuery
                if row:
                    return row
                connection.sendall(b"Q" + framed(query))
    return ""


class Client:
    """Calls ask() in the host's network until close(). That returns "MACHINE PROCESS", or fails with an empty text or an OSError."""

    def __init__(self, host, ask):
        self.host, self._ask = host, ask
        self._requests = []
        self._closed = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def _run(self):
        enter_network(self.host.box.init)
        while not self._closed.wait(REQUEST_INTERVAL):
            sent = time.monotonic()
            try:
                reply = self._ask()
            except OSError:
                reply = ""
            self._requests.append(Request(sent, time.monotonic(), *reply.split()))

    def requests_since(self, moment):
        check(f"the client on {self.host} has crashed", self._thread.is_alive())
        return [request for request in self._requests if request.sent > moment]

    def await_request(self, what, condition):
        """Returns the first request that is sent after this call and meets the condition."""
        now = time.monotonic()
        return until(f"the client on {self.host} sees {what}", lambda: next(filter(condition, self.requests_since(now)), None), interval=0.1)

    def close(self):
        self._closed.set()
