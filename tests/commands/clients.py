"""Minimal clients for clustd's control socket, for PostgreSQL and for `store`, so that polling starts no process."""

import socket
import struct


class Connection:
    """A stream socket. A read waits until data arrive or `stopped` is set. Every failure is an OSError."""

    def __init__(self, family, address, stopped):
        self._stopped = stopped
        self._buffer = b""
        self._socket = socket.socket(family)
        self._socket.settimeout(1)
        try:
            self._socket.connect(address)
        except OSError:
            self._socket.close()
            raise

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._socket.close()

    def _read(self, size):
        while len(self._buffer) < size:
            try:
                data = self._socket.recv(65536)
            except TimeoutError:
                if self._stopped.is_set():
                    raise
                continue
            if not data:
                raise ConnectionResetError("the server closed the connection")
            self._buffer += data
        data, self._buffer = self._buffer[:size], self._buffer[size:]
        return data


def to_cbor(value):
    """Encodes booleans, unsigned integers, short strings and small maps (RFC 8949)."""
    def head(major, number):
        return bytes([major << 5 | number]) if number < 24 else struct.pack(">BB", major << 5 | 24, number)

    if isinstance(value, bool):
        return b"\xf5" if value else b"\xf4"
    if isinstance(value, int):
        return head(0, value)
    if isinstance(value, str):
        return head(3, len(value)) + value.encode("ascii")
    return head(5, len(value)) + b"".join(to_cbor(key) + to_cbor(item) for key, item in value.items())


def from_cbor(data, at=0):
    """Returns the item at offset `at` and the offset after it. The protocol has no tags, floats or indefinite lengths."""
    major, number = data[at] >> 5, data[at] & 31
    at += 1
    if number >= 24:
        size = 1 << (number - 24)
        number, at = int.from_bytes(data[at:at + size], "big"), at + size
    if major in (0, 1):
        return (-1 - number if major else number), at
    if major in (2, 3):
        return data[at:at + number].decode(errors="replace"), at + number
    if major == 7:
        return {20: False, 21: True}.get(number), at
    items = []
    for _ in range(number * 2 if major == 5 else number):
        item, at = from_cbor(data, at)
        items.append(item)
    return (dict(zip(items[::2], items[1::2])) if major == 5 else items), at


class Control(Connection):
    """A session with a daemon (docs/PROTOCOL.md, "On the same machine")."""

    def __init__(self, path, stopped):
        super().__init__(socket.AF_UNIX, path, stopped)

    def request(self, method, **params):
        """Returns the response, which has either `data` or `error`."""
        message = to_cbor({"req_id": 1, "method": method, "params": params})
        self._socket.sendall(struct.pack(">I", len(message)) + message)
        while True:
            response, _ = from_cbor(self._read(int.from_bytes(self._read(4), "big")))
            if "res_id" in response:
                return response


class Database(Connection):
    """A session as the user postgres, with trust authentication and the simple query protocol."""

    def __init__(self, address, stopped):
        super().__init__(socket.AF_INET, (address, 5432), stopped)
        self._has_started = False

    def has_orders(self):
        return self.query("SELECT to_regclass('orders') IS NULL") == [["f"]]

    def role(self):
        """Returns whether the server is a primary, and its newest row."""
        [[in_recovery, newest]] = self.query("SELECT pg_is_in_recovery(), max(id) FROM orders")
        return in_recovery == "f", int(newest or 0)

    def rows(self):
        return frozenset(int(row[0]) for row in self.query("SELECT id FROM orders"))

    def insert(self, row, padding):
        """Commits the row with `padding` more bytes of WAL. Returns a WAL position before the commit record, and one after it."""
        pad = f"SELECT pg_logical_emit_message(true, 'padding', repeat('x', {padding}));" if padding else ""
        position = "pg_current_wal_insert_lsn() - '0/0'"
        *_, [before], [after] = self.query(f"BEGIN; {pad} INSERT INTO orders VALUES ({row}) RETURNING {position}; COMMIT; SELECT {position}")
        return int(before), int(after)

    def query(self, text):
        """Returns the rows as lists of strings. A warning is a failure, because a cancelled wait for replicas is only a warning."""
        if not self._has_started:
            body = struct.pack(">I", 3 << 16) + b"user\0postgres\0database\0postgres\0\0"
            self._socket.sendall(struct.pack(">I", len(body) + 4) + body)
            self._read_result()
            self._has_started = True
        body = text.encode() + b"\0"
        self._socket.sendall(b"Q" + struct.pack(">I", len(body) + 4) + body)
        return self._read_result()

    def _read_result(self):
        rows = []
        while True:
            kind, size = struct.unpack(">cI", self._read(5))
            body = self._read(size - 4)
            if kind == b"Z":
                return rows
            if kind in (b"E", b"N"):
                raise ConnectionAbortedError(body.replace(b"\0", b" ").decode(errors="replace"))
            if kind == b"D":
                row, at = [], 2
                while at < len(body):
                    length = max(0, struct.unpack_from(">i", body, at)[0])
                    row.append(body[at + 4:at + 4 + length].decode())
                    at += 4 + length
                rows.append(row)


class Store(Connection):
    """A session with the program `store`. The methods are those of `Database`."""

    def __init__(self, address, stopped):
        super().__init__(socket.AF_INET, (address, 5432), stopped)

    def has_orders(self):
        return True

    def role(self):
        role, newest = self._request("role")
        return role == "primary", int(newest)

    def rows(self):
        return frozenset(map(int, self._request("rows")))

    def insert(self, row, _):
        if self._request(f"insert {row}") != ["ok"]:
            raise ConnectionAbortedError("the server is a replica")
        return 0, 0

    def _request(self, line):
        self._socket.sendall(line.encode() + b"\n")
        reply = b""
        while not reply.endswith(b"\n"):
            reply += self._read(len(self._buffer) or 1)
        return reply.decode().split()
