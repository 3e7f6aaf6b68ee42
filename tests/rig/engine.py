"""Three machines with a replication engine that clustd does not manage, and a client that keeps writing."""

import abc
import concurrent.futures
import contextlib
import itertools
import re
import textwrap
import threading
import time
from collections.abc import Callable, Iterator

from . import ROOT
from .checks import check
from .hosts import CONFIG, Host, Lab, enter_network
from .shell import expect, invite, status, until

VIP = "10.0.0.100"
WRITE_TIMEOUT = 3


def on_each(hosts, action):
    with concurrent.futures.ThreadPoolExecutor() as pool:
        return list(pool.map(action, hosts))


def commands_under(page, heading):
    """Returns the sh blocks of one section of the manual."""
    section = (ROOT / "docs" / page).read_text().split(f"\n## {heading}\n")[1].split("\n## ")[0]
    return [textwrap.dedent(block) for block in re.findall(r"```sh\n(.*?\n) *```", section, re.S)]


class Engine(abc.ABC):
    EXAMPLE: str
    WRITE_INTERVAL: float

    def __init__(self, lab: Lab, has_witness: bool = False) -> None:
        self.lab = lab
        self.machines = [lab.add_host(f"cm-{number}", f"10.0.0.{number}") for number in (1, 2, 3)]
        self.witness = self.machines[2] if has_witness else None
        self.servers = [host for host in self.machines if host is not self.witness]
        self._client = lab.add_host("client", "10.0.0.9")
        self._acknowledged = []  # The number, start and end of each write.
        self._numbers = itertools.count()

    @abc.abstractmethod
    def install(self):
        """Runs the commands of the manual."""

    @abc.abstractmethod
    def install_replacement(self, host):
        """Runs the manual's commands for a new machine that has the address of a lost one."""

    @abc.abstractmethod
    def unit_of(self, host):
        """Returns the systemd unit that runs the engine on this machine."""

    @abc.abstractmethod
    def read_copy(self, host):
        """Returns the numbers of the intact records in this server's own copy."""

    @abc.abstractmethod
    def write(self, number):
        """Stores a record through the virtual IP, or raises an exception."""

    @abc.abstractmethod
    def read_all(self):
        """Returns the numbers of the intact records, read through the virtual IP."""

    @abc.abstractmethod
    def broken_copy(self, host):
        """Returns a context in which the engine is down on this running machine."""

    def check_firewall(self, host):
        """The engine's ports on this machine must be open to another machine, and closed to the client."""
        peer = next(other for other in self.machines if other is not host)
        sockets = expect(host, "ss -Hltnp | grep -E 'gluster|garbd|mariadbd' | grep -v ':3306 ' | awk '{print $4}'").split()
        check(f"the engine on {host} has no port", sockets)
        for port in {socket.rpartition(":")[2] for socket in sockets}:
            connect = f"timeout 2 bash -c ': </dev/tcp/{host.address}/{port}'"
            expect(peer, connect)
            expect(self._client, connect, 124)

    def start_after_shutdown(self):
        """Does what the manual demands after all machines were shut down."""

    def set_up(self) -> None:
        on_each(self.lab.hosts, lambda host: host.boot())
        self.install()
        first = self.machines[0]
        expect(first, f"clustd init --vip {VIP}/24")
        drivers = (ROOT / "resources/examples" / self.EXAMPLE).read_text().split(f"{VIP}/24\n")[1]
        expect(first, f"cat >>{CONFIG} <<'END'\n{drivers}END\nclustd reload")
        for host in self.machines[1:]:
            expect(host, invite(first) + " --witness" * (host is self.witness))
        self.flush_disks()
        self.await_redundancy()

    def replace_machine(self, old: Host) -> None:
        self.lab.remove_host(old)
        new = self.lab.add_host(old.name, old.address)
        self.machines, self.servers = ([new if host is old else host for host in hosts] for hosts in (self.machines, self.servers))
        if old is self.witness:
            self.witness = new
        new.boot()
        self.install_replacement(new)
        expect(new, invite(self.master(), new.name))
        self.flush_disks()

    def flush_disks(self) -> None:
        on_each(self.machines, lambda host: expect(host, "sync --file-system / /srv/brick 2>/dev/null || true"))

    def await_redundancy(self) -> None:
        until("the status says 'can lose 1'", lambda: status(self.master()).get("can_lose"), patience=300)

    def master(self) -> Host:
        return until("a machine has the virtual IP", lambda: next((host for host in self.servers if host.is_on and expect(host, f"ip -o address show to {VIP}")), None))

    def _client_threads(self):
        return concurrent.futures.ThreadPoolExecutor(100, initializer=enter_network, initargs=[self._client.box.init])

    @contextlib.contextmanager
    def writing(self) -> Iterator[None]:
        """The writes overlap, so that the timeout of a lost one does not count as downtime."""
        is_over = threading.Event()

        def write_one(number):
            start = time.monotonic()
            self.write(number)
            self._acknowledged.append((number, start, time.monotonic()))

        def send():
            while not is_over.wait(self.WRITE_INTERVAL):
                pool.submit(write_one, next(self._numbers))

        with self._client_threads() as pool:
            pool.submit(send)
            try:
                self.await_writes()
                yield
            finally:
                is_over.set()

    def await_writes(self, count: int = 10) -> None:
        now, before = time.monotonic(), len(self._acknowledged)
        until("the client writes", lambda: sum(start > now for _, start, _ in self._acknowledged[before:]) >= count)

    def downtime_of(self, action: Callable[[], object]) -> float:
        """Returns the longest time between two acknowledged writes."""
        self.await_writes()
        before = len(self._acknowledged) - 1
        action()
        self.await_writes()
        return max(later - earlier for earlier, later in itertools.pairwise(sorted(end for _, _, end in self._acknowledged[before:])))

    def audit_copies(self) -> None:
        """Checks that each server has every acknowledged write. Call it before audit(), whose reads can repair a copy."""
        expected = {number for number, _, _ in self._acknowledged}
        for host in self.servers:
            missing = expected - self.read_copy(host)
            check(f"{host} lacks {len(missing)} of {len(expected)} acknowledged writes: {sorted(missing)[:10]}", not missing)

    def audit(self) -> int:
        """Checks that every acknowledged write can be read, and returns their count."""
        expected = {number for number, _, _ in self._acknowledged}
        with self._client_threads() as pool:
            lost = expected - pool.submit(self.read_all).result()
        check(f"{len(lost)} of {len(expected)} acknowledged writes are lost: {sorted(lost)[:10]}", not lost)
        return len(expected)
