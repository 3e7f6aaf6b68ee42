"""Watches a host during one boot: the daemon's status, the role of its database, and a client that writes whenever it can.

The threads run inside the host's network, so they also reach a host that is cut off.
"""

import contextlib
import glob
import itertools
import threading
import time

import config_text
from clients import Control, Database
from history import Audit, Span, Tenure, Write
from hosts import CONFIG, enter_network

POLL_INTERVAL = 0.1
STATUS_INTERVAL = 0.25
RECONNECT_INTERVAL = 0.3
STARTED = time.monotonic()
ROWS = itertools.count(1)


def now():
    return time.monotonic() - STARTED


class Observer:
    # A release without the request `leave` has no field `synchronous` either. None: no daemon has been asked yet.
    reports_synchronous = None

    def __init__(self, host, history):
        self.status = None  # The latest status, or None while the daemon does not answer.
        self.status_asked = 0.0
        self.is_primary = False  # Of the service's database. A spare host's own database does not count.
        self.newest_row = 0
        self.audit_wanted = threading.Event()
        self._host, self._label, self._pid, self._boot, self._history = host, str(host), host.box.init, host.boots, history
        self._has_synchronous_replica = False
        self._stopped = threading.Event()
        for session in (self._watch_daemon, self._watch_database, self._write):
            threading.Thread(target=self._repeat, args=(session,), daemon=True).start()

    def stop(self):
        self._stopped.set()

    def is_synchronous(self, status):
        if Observer.reports_synchronous:
            return bool(status.get("synchronous"))
        return self._has_synchronous_replica and config_text.is_synchronous(self._host.read(CONFIG))

    def _repeat(self, session):
        try:
            enter_network(self._pid)
        except OSError:
            return  # The host has lost power already.
        while not self._stopped.is_set():
            with contextlib.suppress(OSError):
                session()
            self._stopped.wait(RECONNECT_INTERVAL)

    def _watch_daemon(self):
        for path in glob.glob(f"/proc/{self._pid}/root/run/clustd/control-*"):
            try:
                with Control(path, self._stopped) as daemon:
                    self._poll_status(daemon)
            finally:
                self.status = None

    def _poll_status(self, daemon):
        if Observer.reports_synchronous is None:
            Observer.reports_synchronous = daemon.request("leave", dry_run=True).get("error", {}).get("code") != "unknown-method"
        cluster = config_text.secret(self._host.read(CONFIG))
        tenure = previous = None
        while not self._stopped.is_set():
            asked = now()
            status = daemon.request("get_cluster").get("data")
            self.status, self.status_asked = status, asked
            facts = None
            if status and status["master"] == status["self"] and status["active"] and status["lease_ms_left"]:
                facts = (status["token"], status["set"], self.is_synchronous(status))
                if facts == previous:
                    tenure.end = asked
                else:
                    tenure = Tenure(self._label, now(), asked, self._boot, cluster, status["token"], tuple(sorted(status["set"]["voters"])), facts[2])
                    self._history.tenures.append(tenure)
            previous = facts
            self._stopped.wait(STATUS_INTERVAL)

    def _watch_database(self):
        try:
            with Database("127.0.0.1", self._stopped) as database:
                while database.query("SELECT to_regclass('orders') IS NULL") == [["t"]]:
                    if self._stopped.wait(RECONNECT_INTERVAL):
                        return
                self._poll_role(database)
        finally:
            self.is_primary, self._has_synchronous_replica, self.newest_row = False, False, 0

    def _poll_role(self, database):
        span = None
        while not self._stopped.is_set():
            asked = now()
            [[in_recovery, newest]] = database.query("SELECT pg_is_in_recovery(), max(id) FROM orders")
            self.is_primary, self.newest_row = in_recovery == "f", int(newest or 0)
            if span:
                span.end = asked
            elif self.is_primary:
                span = Span(self._label, now(), asked)
                self._history.primaries.append(span)
            if self.is_primary and Observer.reports_synchronous is False:
                self._has_synchronous_replica = bool(database.query("SELECT 1 FROM pg_stat_replication WHERE sync_state IN ('sync', 'quorum')"))
            if self.is_primary and self.audit_wanted.is_set():
                rows = frozenset(int(row[0]) for row in database.query("SELECT id FROM orders"))
                self._history.audits.append(Audit(asked, self._label, rows))
                self.audit_wanted.clear()
            self._stopped.wait(POLL_INTERVAL if self.is_primary else STATUS_INTERVAL)

    def _write(self):
        """Uses the host's public address, so that a server which locks its clients out counts as unavailable."""
        if not self.is_primary:
            return
        with Database(self._host.address, self._stopped) as database:
            while not self._stopped.is_set():
                row, sent = next(ROWS), now()
                database.query(f"INSERT INTO orders VALUES ({row})")
                self._history.writes.append(Write(row, self._label, sent, now()))
                self._stopped.wait(POLL_INTERVAL)
