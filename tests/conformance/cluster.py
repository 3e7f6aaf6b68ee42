"""Three hosts that run one adapter's driver under clustd's own unit, and their clients."""

import pathlib
import re
import tempfile
import time

import providers
from clients import Client
from rig.checks import Timeout, check
from rig.hosts import CONFIG
from rig.shell import expect, invite, run, status, until

FAILOVER_WITHIN = 6  # Seconds. A busy host must not cause a failover.
STATUS_INTERVAL = 2  # Seconds. Each query starts several programs.
STATUS_TIMEOUT = 180  # Seconds. Preflight checks can be a minute apart, and Compose is slow on a busy host.


class Cluster:
    def __init__(self, lab, adapter, cleanup):
        self.lab, self.adapter, self.cleanup = lab, adapter, cleanup
        self.hosts = [lab.add_host() for _ in range(3)]
        self.master = self.hosts[0]
        self.clients = {}
        self.directory = pathlib.Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="clustd-conformance-")))
        self.directory.chmod(0o755)  # Not every server runs as root.

    @property
    def followers(self):
        return [host for host in self.hosts if host is not self.master]

    def set_up(self):
        switch = self.lab.switches[0]
        switch.ip("link set lo up", f"address add {providers.ADDRESS}/24 dev {switch.name}")
        self.adapter.start_servers(self)
        for host in self.hosts:
            host.boot()
            self.adapter.prepare(host)
        self._create_cluster()
        for host in self.followers:
            expect(host, invite(self.master))
        for host in self.hosts:
            self.clients[host] = Client(host, self.adapter.ask)
            self.cleanup.callback(self.clients[host].close)
        self.await_redundancy()
        self.await_service()
        check(f"no driver has the type {self.adapter.type}", f"type: {self.adapter.type}" in self.master.read(CONFIG))
        if "suspension" in self.adapter.not_applicable:
            check("the service can be suspended, so that promise applies", not status(self.master).get("suspends"))

    def _create_cluster(self):
        expect(self.master, f"clustd init --yes {self.adapter.init_options}")
        config = re.sub(r"(?m)^(  failover_within:.*|drivers: \[\].*)\n", "", self.master.read(CONFIG))
        config = config.replace("\ncluster:\n", f"\ncluster:\n  failover_within: {FAILOVER_WITHIN}s\n")
        if "\ndrivers:" not in config:
            config += "drivers:\n"
        if self.adapter.keys:
            config += f"  - {{name: subject, type: {self.adapter.type}, {self.adapter.keys}}}\n"
        self.master.write(CONFIG, config)
        expect(self.master, "systemctl restart clustd; clustd status --wait 100s --for served")

    def await_status(self, what, condition, host=None):
        """Returns the first status of the host, or else of the master, that meets the condition."""
        host = host or self.master
        try:
            return until(what, lambda: (seen := status(host)) and condition(seen) and seen, patience=STATUS_TIMEOUT, interval=STATUS_INTERVAL)
        except Timeout as timeout:
            raise Timeout(f"{timeout}\n{run(host, 'clustd status').stdout}") from None

    def await_redundancy(self):
        for host in self.hosts:
            self.await_status(f"{host} says that the master {self.master} may fail",
                              lambda seen: seen.get("master") == self.master.name and seen["can_lose"], host)

    def served_clients(self):
        """Returns the clients that must get answers."""
        return [client for host, client in self.clients.items() if host is self.master or self.adapter.is_routed and not host.is_cut_off]

    def await_service(self):
        """Waits until all these clients reach the master, and returns the last request."""
        return [client.await_request(f"{self.master}", lambda request: request.machine == self.master.name) for client in self.served_clients()][-1]

    def answers_since(self, moment):
        return [request for client in self.clients.values() for request in client.requests_since(moment) if request.machine]

    def check_only_answerer(self, first):
        """Since the request `first`, no other machine and no other process may have answered."""
        self.await_service()
        others = [one for one in self.answers_since(first.ended) if (one.machine, one.process) != (first.machine, first.process)]
        check(f"{len(others)} answers came from another process than {first}, such as {others[:1]}", not others)

    def check_uninterrupted(self, first):
        """In addition, no request may have failed."""
        self.check_only_answerer(first)
        for client in self.served_clients():
            failed = [request for request in client.requests_since(first.ended) if not request.machine]
            check(f"{len(failed)} requests failed on {client.host}, such as {failed[:1]}", not failed)

    def await_renewed_lease(self):
        """Waits for an answer that the master's present lease cannot cover."""
        expiry = time.monotonic() + FAILOVER_WITHIN
        self.clients[self.master].await_request("the service outlive its lease", lambda request: request.machine and request.sent > expiry)
