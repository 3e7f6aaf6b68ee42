"""Three machines with one service, and its client."""

import re
import textwrap

from catalog import ACCEPT_LOCAL_DATA, NETWORK, REDIS, REDIS_CLI, VIP, Variant
from client import PATIENCE, Client
from rig import ROOT
from rig.checks import check, until
from rig.hosts import CONFIG
from rig.shell import expect, run, status


class Deployment:
    """A service that runs in its own unit."""

    def __init__(self, lab, variant, interval):
        self.lab, self.variant, self.service = lab, variant, variant.service
        self.machines = [lab.add_host(address=f"{NETWORK}.{number}") for number in (1, 2, 3)]
        self.members = self.machines[:1]
        self.master = self.machines[0]
        self.client = Client(lab.add_host("client", f"{NETWORK}.9"), self.service, interval)
        self.downtimes = {}

    def install(self, host):
        """Leaves the unit enabled, as its package does. A service that binds to the virtual IP may fail to start on the other machines."""
        host.set_up(f"{self.service.configure}\n{self.variant.configure}\nsystemctl enable {self.service.name}")
        if self.variant.is_bound_to_vip and host is self.master:
            host.set_up(f"ip address add {VIP}/24 dev eth0")
        started = run(host, f"systemctl start {self.service.name}")
        check(f"{host}: {started}", started.returncode == 0 or (self.variant.is_bound_to_vip and host is not self.master))

    def init(self):
        command, advice = self.variant.init, self.variant.advice
        check(f"the manual lacks '{command}'", f"`{command}`" in (ROOT / "docs/SERVICES.md").read_text())
        if advice and not advice.is_warning:
            expect(self.master, f"{command} {advice.dropped_option}", 1, advice.text)
            check("a refused init has written the configuration", not self.master.read(CONFIG))
            self._follow(advice)
        if self.service.local_data:
            expect(self.master, command.replace(ACCEPT_LOCAL_DATA, " --yes"), 1, self.service.local_data)
        before = self.processes(self.master)[0]
        expect(self.master, command, text=advice.text if advice and advice.is_warning else "")
        check("init has restarted the service", before in self.processes(self.master))
        check(f"init has not found the ports: {self.master.read(CONFIG)}", f"ports: [{self.service.ports}]" in self.master.read(CONFIG))
        if advice and advice.is_warning:
            check("the warning was needless", not self.client.is_served())
            self._follow(advice)

    def _follow(self, advice):
        for host in self.machines:
            if advice.allows_nonlocal_bind:
                host.allow_nonlocal_bind()
            if advice.configure:
                host.set_up(f"{advice.configure}\nsystemctl restart {self.service.name}")

    def leave(self):
        before = self.processes(self.master)[0]
        expect(self.master, "clustd leave --all --yes")
        check("leave has restarted the service", before in self.processes(self.master))

    def processes(self, host):
        """Returns the ids of the service's processes, the oldest first."""
        return sorted(int(path.split("/")[2]) for path in run(host, f"grep -lsx {self.service.process} /proc/[0-9]*/comm").stdout.split())

    def address_holders(self):
        return [host for host in self.machines if host.is_on and expect(host, f"ip -o address show to {VIP}")]

    def await_master(self, condition=lambda host, state: True):
        """Waits for an active master with a healthy service, for which the condition holds."""
        def is_found():
            asked = self.master if self.master.is_on else next(host for host in self.members if host.is_on)
            state = status(asked)
            self.master = next((host for host in self.members if host.name == state.get("master")), asked)
            return (state.get("master") == asked.name and state["active"] and any(node["id"] == asked.name and node["healthy"] for node in state["nodes"])
                    and condition(asked, state))

        until("a master serves", is_found, PATIENCE, 0.2)

    def judge(self):
        """Once clustd reports that all is well, the client's first request must succeed."""
        if self.members:
            self.await_master(lambda _, state: len(self.members) == 1 or state["can_lose"])
            expected = self.members if self.variant.is_everywhere else [self.master]
            until(f"the service runs on {list(map(str, expected))} only", lambda: list(filter(self.processes, self.members)) == expected, PATIENCE)
            events = expect(self.master, "clustd events")
            check(f"a false alarm: {events}", not any(code in events for code in ("port-not-listening", "cannot-serve", "preflight-failed")))
        self.client.expect_service()
        check("only the master may have the virtual IP", self.address_holders() == [self.master])


class RedisExample(Deployment):
    """Replicated Redis, set up with the code blocks of docs/drivers/exec.md. No step may lose a write that the replicas have."""

    def __init__(self, lab, interval):
        super().__init__(lab, Variant(REDIS, is_everywhere=True), interval)
        self._page = (ROOT / "docs/drivers/exec.md").read_text().split("### Example: Redis")[1]
        self._prepare, self._init, self._driver = map(textwrap.dedent, re.findall(r"```\w+\n(.*?\n) *```", self._page, re.S))
        self._counter = 100

    def install(self, host):
        host.set_up("systemctl enable --now redis-server")
        if host is self.master:
            host.set_up(f"redis-cli -e set counter {self._counter}")
        host.set_up(self._prepare)

    def init(self):
        expect(self.master, self._init)
        self.master.box.write("exchange/edited", self.master.read(CONFIG).replace("\ndrivers:\n", f"\n{self._driver}"))
        expect(self.master, f"cat /exchange/edited >{CONFIG}; clustd apply")
        until("Redis answers", self.client.is_served, PATIENCE)

    def leave(self):
        expect(self.master, "clustd leave --all --yes")
        expect(self.master, re.search(r"without clustd again, run `(.*?)`", self._page)[1])

    def judge(self):
        super().judge()
        self._counter += 1
        replicas = len(self.members[1:])
        replies = expect(self.client.host, f"printf 'incr counter\\nwait {replicas} {PATIENCE * 1000}\\n' | {REDIS_CLI}").split()
        check(f"expected the counter {self._counter} on {replicas} replicas, but got {replies}", replies[:2] == [str(self._counter), str(replicas)])
