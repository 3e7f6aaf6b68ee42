"""clustd with its default settings on each machine of a Network. The service is stamp_service, which records when it runs."""

import contextlib
import json
import os
import pathlib
import signal
import subprocess
import tempfile
from collections.abc import Iterator
from typing import Any, NamedTuple

from .checks import Failure, check, run, until
from .network import Network
from .processes import boot_ns, remove_cgroups, send_signal

PATIENCE = 60


class ServiceRun(NamedTuple):
    """One process of the service, with its first and last stamp in seconds of the boot clock."""

    first: float
    last: float
    machine: int


def cut_power(network: Network, machine: int) -> None:
    """Leaves the machine unplugged, so that the others do not see its connections close."""
    pids = list(network.pids(machine))
    network.unplug(machine, False)
    while pids:
        send_signal(pids, signal.SIGSTOP)
        send_signal(pids, signal.SIGKILL)
        pids = list(network.pids(machine))


class WorkerCluster:
    """Use open_workers(). Machine 0 has the id cm-1. With `voters`, the machines after that many are standbys."""

    def __init__(self, network: Network, directory: pathlib.Path, program: str, service: str, failover_within: str,
                 voters: int | None = None, suspend: bool = False) -> None:
        self.network, self.directory, self._program = network, directory, program
        self.name = f"workers-{os.getpid()}"
        self.machines = range(network.machines)
        self._daemons: dict[int, subprocess.Popen[bytes]] = {}
        self._runs: dict[tuple[int, bytes], ServiceRun] = {}
        self._offsets = [0] * network.machines
        self.booted_at = 0.0  # Seconds of the boot clock
        secret = run(program, "keygen").split()[-1]
        roles = ["standby" if voters and i >= voters else "voter" for i in self.machines]
        options = ", suspend: true" if suspend else ""
        members = "".join(f"    - {{id: cm-{i + 1}, uri: 'ws://{network.address(i)}:3001', role: {roles[i]}}}\n" for i in self.machines)
        for i in self.machines:
            self.path(i, "stamps").touch()
            self.path(i, "yml").touch(0o600)
            self.path(i, "yml").write_text(
                f"cluster:\n  name: {self.name}\n  id: cm-{i + 1}\n  secret: '{secret}'\n  failover_within: {failover_within}\n"
                f"  role: {roles[i]}\n  machines:\n{members}state_dir: {self.path(i, 'state')}\n"
                f"drivers:\n  - {{name: worker, type: exec, run: ['{service}', '{self.path(i, 'stamps')}']{options}}}\n")

    def path(self, machine: int, suffix: str) -> pathlib.Path:
        return self.directory / f"cm-{machine + 1}.{suffix}"

    def boot(self, machine: int) -> None:
        self.network.unplug(machine, True)
        self.start(machine)

    def start(self, machine: int) -> None:
        with open(self.path(machine, "log"), "ab") as log:
            self._daemons[machine] = subprocess.Popen(self._words(machine, "run"), stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                                      start_new_session=True)

    def power_off(self, machine: int) -> None:
        cut_power(self.network, machine)
        if daemon := self._daemons.pop(machine, None):
            daemon.kill()  # It may not have entered its namespace yet.
            daemon.wait()

    def command(self, machine: int, *words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(self._words(machine, *words), capture_output=True, text=True, timeout=2 * PATIENCE, check=False)

    def status(self, machine: int) -> Any:
        return json.loads(self.command(machine, "status", "--json").stdout or "{}")

    def runs(self) -> list[ServiceRun]:
        """Returns the runs in order, and raises Failure if two of them overlap."""
        for machine in self.machines:
            with open(self.path(machine, "stamps"), "rb") as file:
                file.seek(self._offsets[machine])
                lines = file.read().split(b"\n")[:-1]
            for line in lines:
                self._offsets[machine] += len(line) + 1
                process, _, nanoseconds = line.rpartition(b" ")
                stamp, known = int(nanoseconds) / 1e9, self._runs.get((machine, process))
                self._runs[machine, process] = ServiceRun(known.first if known else stamp, stamp, machine)
        runs = sorted(self._runs.values())
        check(f"split brain: {runs}", all(earlier.last < later.first for earlier, later in zip(runs, runs[1:])))
        return runs

    def serving(self, seconds: float = 0) -> ServiceRun:
        """Waits for a run that stamps after this call, and that has lasted for `seconds`."""
        now = boot_ns() / 1e9
        return until("the service runs", lambda: next((one for one in self.runs() if one.last > max(now, one.first + seconds)), None), PATIENCE, 0.1)

    def first_stamp_after(self, moment: float) -> float:
        """Waits until the service runs. Both times are seconds of the boot clock."""
        self.serving()
        lines = (line for machine in self.machines for line in self.path(machine, "stamps").read_bytes().split(b"\n")[:-1])
        return min(stamp for line in lines if (stamp := int(line.split()[-1]) / 1e9) > moment)

    def wait_until_redundant(self) -> None:
        for machine in self.machines:
            until(f"cm-{machine + 1} reports that a machine may fail", lambda: self.status(machine).get("can_lose"), PATIENCE, 1)

    def _words(self, machine: int, *words: str) -> list[str]:
        return [*self.network.enter(machine), self._program, *words, "--config", str(self.path(machine, "yml"))]

    def print_logs(self) -> None:
        for machine in self.machines:
            print(f"---- cm-{machine + 1} ----", *self.path(machine, "log").read_text().splitlines()[-30:], sep="\n", flush=True)


@contextlib.contextmanager
def open_workers(network: Network, program: str, service: str, failover_within: str = "2s",
                 voters: int | None = None, suspend: bool = False, cluster_type: type[WorkerCluster] = WorkerCluster) -> Iterator[WorkerCluster]:
    """Boots all machines at once, and removes everything afterwards. After a Failure, it prints the logs."""
    with tempfile.TemporaryDirectory(prefix="clustd-workers-") as directory, contextlib.ExitStack() as stack:
        cluster = cluster_type(network, pathlib.Path(directory), os.path.abspath(program), os.path.abspath(service), failover_within, voters, suspend)
        stack.callback(remove_cgroups, cluster.name)
        for machine in cluster.machines:
            stack.callback(cluster.power_off, machine)
            network.unplug(machine, True)
        cluster.booted_at = boot_ns() / 1e9
        for machine in cluster.machines:
            cluster.start(machine)
        try:
            yield cluster
        except Failure:
            cluster.print_logs()
            raise
