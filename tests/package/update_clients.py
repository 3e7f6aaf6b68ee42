"""Clients that keep their connections, and that never give one up by themselves. Each reconnects as soon as its connection ends."""

import contextlib
import itertools
import socket
import struct
import threading
import time

from rig import hosts
from rig.checks import check, until
from rig.shell import expect

INTERVAL = 0.05
PSQL = "runuser -u postgres -- psql -XAtqc"


class Client(threading.Thread):
    """Records the time of each answer. A subclass has a `port`, and a generator converse() that yields after each answer."""

    def __init__(self, address):
        super().__init__(daemon=True)
        self.address, self.answers, self.is_over = address, [], False
        self.start()

    def run(self):
        while not self.is_over:
            with contextlib.suppress(OSError), socket.create_connection((self.address, self.port), 0.3) as connection:
                connection.settimeout(None)
                with connection.makefile("rb") as stream:
                    for _ in self.converse(connection, stream):
                        self.answers.append(time.monotonic())
                        if self.is_over:
                            return
                        time.sleep(INTERVAL)
            time.sleep(INTERVAL)


class WebClient(Client):
    """Repeats a request on one connection."""

    port = 80

    def converse(self, connection, stream):
        while True:
            connection.sendall(b"HEAD / HTTP/1.1\r\nHost: site\r\n\r\n")
            if b" 200 " not in stream.readline():
                return
            while stream.readline().strip():
                pass
            yield


class StreamClient(Client):
    """Only reads, so only the cluster can tell it that its connection is dead."""

    port = 80

    def converse(self, connection, stream):
        connection.sendall(b"GET /stream HTTP/1.1\r\nHost: site\r\n\r\n")
        while stream.read1():
            yield


class DatabaseClient(Client):
    """Inserts numbers into the table `rows`, and adds those whose commit was confirmed to `committed`."""

    port = 5432
    numbers = itertools.count()
    committed = []

    def converse(self, connection, stream):
        def send(kind, body):
            connection.sendall(kind + struct.pack("!I", 4 + len(body)) + body)
            while len(header := stream.read(5)) == 5 and header[:1] not in b"EN":  # An error, or a warning about the commit
                stream.read(struct.unpack("!I", header[1:])[0] - 4)
                if header[:1] == b"Z":
                    return
            raise ConnectionError

        send(b"", b"\0\3\0\0user\0app\0database\0postgres\0\0")
        while True:
            number = next(self.numbers)
            send(b"Q", b"INSERT INTO rows VALUES (%d)\0" % number)
            self.committed.append(number)
            yield


def create_database(machines):
    """Returns the name of the PostgreSQL cluster. The first machine has the table of DatabaseClient."""
    first = machines[0]
    version = expect(first, "ls /usr/lib/postgresql")
    for host in machines:
        expect(host, f"pg_createcluster --start {version} main")
    expect(first, f"echo 'host all app {hosts.NETWORK}.0/24 trust' >>/etc/postgresql/{version}/main/pg_hba.conf")
    expect(first, f"{PSQL} 'CREATE USER app; CREATE TABLE rows (number int); GRANT ALL ON rows TO app'")
    return f"{version}/main"


def expect_all_commits(primary):
    committed = set(DatabaseClient.committed)
    lost = committed - set(map(int, expect(primary, f"{PSQL} 'TABLE rows'").split()))
    print(f"  {len(lost)} of {len(committed)} commits were lost")
    check(f"these commits were lost: {lost}", not lost)


@contextlib.contextmanager
def connected(kinds, address, wait_max):
    """Runs three clients of each kind during the block, and checks that none waits more than `wait_max` seconds for an answer."""
    clients = [kind(address) for kind in kinds for _ in range(3)]
    try:
        until("every client is answered", lambda: all(client.answers for client in clients))
        yield
        end = time.monotonic()
        until("no client hangs", lambda: all(client.answers[-1] > end for client in clients), wait_max)
    finally:
        for client in clients:
            client.is_over = True
    for kind in kinds:
        waits = max(([b - a for a, b in itertools.pairwise(client.answers)] for client in clients if isinstance(client, kind)), key=max)
        print(f"  {kind.__name__}: the longest waits were {', '.join(f'{wait:.2f}' for wait in sorted(waits)[:-4:-1])} s", flush=True)
        check(f"a client waited {max(waits):.1f} s", max(waits) <= wait_max)
