"""Watches a host during one boot: the daemon's status, the role of its database, and a client that writes whenever it can.

The threads run inside the host's network, so they also reach a host that is cut off.
"""

import contextlib
import glob
import itertools
import threading
import time

import config_text
from clients import Control, Database, Store
from history import Alarm, Audit, Span, Tenure, Write
from rig.hosts import CONFIG, enter_network

POLL_INTERVAL = 0.1
STATUS_INTERVAL = 0.25
RECONNECT_INTERVAL = 0.3
BULK_BYTES_PER_ROW = 64 << 10
STARTED = time.monotonic()
ROWS = itertools.count(1)


def now():
    return time.monotonic() - STARTED


class Observer:
    def __init__(self, host, history):
        self.status = None  # The latest status, or None while the daemon does not answer.
        self.status_asked = 0.0
        self.is_primary = False  # Of the service's database. A spare host's own database does not count.
        self.newest_row = 0
        self.bulk_bytes_left = 0  # The client writes this much WAL without pausing.
        self.audit_wanted = threading.Event()
        self._host, self._label, self._pid, self._boot, self._history = host, str(host), host.box.init, host.boots, history
        self._connect = Database if host.lab.has_postgresql else Store
        self._alarms = set()
        self._stopped = threading.Event()
        for session in (self._watch_daemon, self._watch_database, self._write):
            threading.Thread(target=self._repeat, args=(session,), daemon=True).start()

    def stop(self):
        self._stopped.set()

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
        cluster = config_text.secret(self._host.read(CONFIG))
        tenure = previous = None
        while not self._stopped.is_set():
            asked = now()
            status = daemon.request("get_cluster").get("data")
            self.status, self.status_asked = status, asked
            self._record_alarms(status["alarms"] if status else [])
            facts = None
            if status and status["master"] == status["self"] and status["active"] and status["lease_ms_left"]:
                facts = (status["token"], status["set"], bool(status.get("synchronous")))
                if facts == previous:
                    tenure.end = asked
                else:
                    tenure = Tenure(self._label, now(), asked, self._boot, cluster, status["token"], tuple(sorted(status["set"]["voters"])), facts[2])
                    self._history.tenures.append(tenure)
            previous = facts
            self._stopped.wait(STATUS_INTERVAL)

    def _record_alarms(self, alarms):
        self._history.alarms += [Alarm(now(), one["node"], one["code"], one["text"]) for one in alarms if (one["node"], one["code"]) not in self._alarms]
        self._alarms = {(one["node"], one["code"]) for one in alarms}

    def _watch_database(self):
        try:
            with self._connect("127.0.0.1", self._stopped) as database:
                while not database.has_orders():
                    if self._stopped.wait(RECONNECT_INTERVAL):
                        return
                self._poll_role(database)
        finally:
            self.is_primary, self.newest_row = False, 0

    def _poll_role(self, database):
        span = None
        while not self._stopped.is_set():
            asked = now()
            is_primary, self.newest_row = database.role()
            if not is_primary:
                span = None
            elif span:
                span.end = asked
            else:
                span = Span(self._label, now(), asked)
                self._history.primaries.append(span)
            self.is_primary = is_primary
            if self.is_primary and self.audit_wanted.is_set():
                self._history.audits.append(Audit(asked, self._label, database.rows()))
                self.audit_wanted.clear()
            self._stopped.wait(POLL_INTERVAL if self.is_primary else STATUS_INTERVAL)

    def _write(self):
        """Uses the host's public address, so that a server which locks its clients out counts as unavailable."""
        if not self.is_primary:
            return
        with self._connect(self._host.address, self._stopped) as database:
            while not self._stopped.is_set():
                row, sent = next(ROWS), now()
                padding = BULK_BYTES_PER_ROW if self.bulk_bytes_left > 0 else 0
                positions = database.insert(row, padding)
                self._history.writes.append(Write(row, self._label, sent, now(), *positions))
                if padding:
                    self.bulk_bytes_left -= padding
                else:
                    self._stopped.wait(POLL_INTERVAL)
