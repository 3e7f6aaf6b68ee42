"""Clients of the shop in docs/TUTORIAL-UPDATES.md. They never repeat a request."""

import collections
import http.client
import itertools
import select
import threading
import time

ITEMS = itertools.count()
# The number of clients, whether they keep their connection, and the seconds that a request takes to send.
KINDS = ((4, True, 0), (3, False, 0), (2, True, 1), (3, False, 3))
PAUSE = 0.5


class Shoppers:
    """Places orders for as long as the context lasts. A client replaces a kept connection that it finds closed."""

    def __init__(self, address):
        self.address = address
        self.confirmed = []
        self.failures = []
        self.replies = collections.Counter()  # Each names the host that has sent it.
        self.slowest = 0  # Seconds, without the time for sending.
        self._is_over = threading.Event()
        self._threads = [threading.Thread(target=self._shop, args=kind[1:], daemon=True) for kind in KINDS for _ in range(kind[0])]

    def __enter__(self):
        for thread in self._threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self._is_over.set()
        for thread in self._threads:
            thread.join()

    def _shop(self, keeps_connection, seconds):
        connection = http.client.HTTPConnection(self.address, timeout=30)
        while not self._is_over.wait(PAUSE):
            if connection.sock and (not keeps_connection or select.select([connection.sock], [], [], 0)[0]):
                connection.close()
            item = f"item-{next(ITEMS)}"
            try:
                self._order(connection, item, seconds)
                self.confirmed.append(item)
            except (OSError, http.client.HTTPException) as error:
                self.failures.append(f"{time.strftime('%T')} {item}: {error!r}")
                connection.close()
        connection.close()

    def _order(self, connection, item, seconds):
        connection.request("POST", "/", item[:1].encode(), {"Content-Length": len(item)})
        self._is_over.wait(seconds)
        began = time.monotonic()
        connection.send(item[1:].encode())
        reply = connection.getresponse()
        self.replies[reply.read().decode()] += 1
        self.slowest = max(self.slowest, time.monotonic() - began)
        if reply.status != http.HTTPStatus.OK:
            raise http.client.HTTPException(reply.status)

    def count_faults(self, stored):
        """Returns the numbers of confirmed orders that are lost, and of those that are stored twice."""
        rows = collections.Counter(stored)
        return sum(not rows[item] for item in self.confirmed), sum(rows[item] > 1 for item in self.confirmed)
