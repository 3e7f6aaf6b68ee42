#!/usr/bin/env python3
"""Does a fence stay in time on a host with many processes, or with many database sessions?

The timing is the default. The subject `processes` has five `exec` drivers beside idle processes of another program. Its master is
partitioned, so that the runner fences. Then the next master's runner is stopped, so that the guard fences. The subject `sessions` partitions a
PostgreSQL primary with idle sessions, which is first suspended and then killed.

The times come from the master's log. The CPU time is that of the process that fences, from the fault until the service has stopped.
It needs root, and PostgreSQL for `sessions`. The exit code is 1 if a fence is late."""

import argparse
import contextlib
import math
import os
import pathlib
import re
import signal
import subprocess
import sys
from collections.abc import Callable, Iterator

from database_cluster import ADDRESS, CLIENT, DatabaseCluster, open_cluster
from rig import ROOT, steps
from rig.checks import Failure, check, until
from rig.network import Network
from rig.postgresql import PATIENCE, Machine, run_apart
from rig.worker_cluster import open_workers

DRIVERS = 5
# Both programs print a line when they are ready, and end with their standard input.
IDLE_PROCESSES = "exec 3<&0; for i in $(seq $0); do cat <&3 & done; echo; wait"
IDLE_SESSIONS = """
import socket, struct, sys
sessions = []
for _ in range(int(sys.argv[2])):
    sessions.append(socket.create_connection((sys.argv[1], 5432)))
    words = b"user\\0app\\0database\\0postgres\\0\\0"
    sessions[-1].sendall(struct.pack("!II", 8 + len(words), 3 << 16) + words)
    assert sessions[-1].recv(1) == b"R"
print(flush=True)
sys.stdin.read()
"""


@contextlib.contextmanager
def running(*words: str) -> Iterator[None]:
    with subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as program:
        assert program.stdout
        check("the idle processes or sessions cannot be started", program.stdout.readline() == b"\n")
        yield


def find(network: Network, machine: int, name: str) -> int:
    def has_name(pid: int) -> bool:
        with contextlib.suppress(OSError):
            return pathlib.Path(f"/proc/{pid}/comm").read_text() == f"{name}\n"
        return False

    return next(filter(has_name, network.pids(machine)))


def cpu_ms(pid: int) -> float:
    """Returns NaN if the guard has killed the process."""
    try:
        return sum(int(path.read_text().split()[0]) for path in pathlib.Path(f"/proc/{pid}/task").glob("*/schedstat")) / 1e6 or math.nan
    except OSError:
        return math.nan


def measure(title: str, log: pathlib.Path, pid: int, fault: Callable[[], None], last_driver: str) -> bool:
    """Prints the log of the fence, and returns whether it was in time."""
    offset, before = len(log.read_text()), cpu_ms(pid)
    fault()
    until("the end of the fence", lambda: re.search(f"{last_driver}: fence succeeded|: everything has stopped", log.read_text()[offset:]), PATIENCE, 0.1)
    used, text = cpu_ms(pid) - before, log.read_text()[offset:]
    is_in_time = not re.search("not everything has stopped|has not suspended", text)
    print(f"{title}: {'in time' if is_in_time else 'LATE'}, {used:.0f} ms of CPU, load {os.getloadavg()[0]:.0f}")
    print(*(f"  {line[:160]}" for line in text.splitlines() if re.search(r"clustd\.(guard|drivers)|suspend|frozen", line)), sep="\n", flush=True)
    return is_in_time


def measure_processes(options: argparse.Namespace) -> bool:
    with Network(3) as network, open_workers(network, options.program, options.service) as cluster:
        for machine in cluster.machines:
            with open(cluster.path(machine, "yml"), "a", encoding="utf-8") as file:
                file.writelines(f"  - {{name: idle{i}, type: exec, run: [sleep, infinity]}}\n" for i in range(1, DRIVERS))
        cluster.wait_until_redundant()
        for machine in cluster.machines:
            cluster.command(machine, "reload")
        cluster.wait_until_redundant()
        with running("sh", "-c", IDLE_PROCESSES, str(options.processes)):
            first = cluster.serving(1).machine
            is_in_time = measure(f"{options.processes} processes, the runner fences", cluster.path(first, "log"), find(network, first, "clustd-runner"),
                                 lambda: network.unplug(first, False), "worker")
            second = cluster.serving(2).machine
            runner = find(network, second, "clustd-runner")
            return measure(f"{options.processes} processes, the guard fences", cluster.path(second, "log"), find(network, second, "clustd-guard"),
                           lambda: os.kill(runner, signal.SIGSTOP), "worker") and is_in_time


def measure_sessions(options: argparse.Namespace) -> bool:
    class Crowded(DatabaseCluster):
        def boot(self, machine: Machine) -> None:
            path = machine.folder / "config.yml"
            keys = f"suspend: {str(not options.no_suspend).lower()}\n    parameters: {{max_connections: '{options.sessions + 100}', "
            path.write_text(path.read_text().replace("parameters: {", keys))
            super().boot(machine)

    with open_cluster(pathlib.Path(options.program), False, False, Crowded) as cluster:
        network, primary = cluster.network, cluster.primary()
        until("the status is OK", lambda: primary.command("status").returncode == 0, PATIENCE, 1)
        with running(*network.enter(CLIENT), "prlimit", f"--nofile={options.sessions + 100}", sys.executable, "-c", IDLE_SESSIONS, ADDRESS, str(options.sessions)):
            def partition() -> None:
                network.unplug(primary.index, False)
                until("another primary", lambda: any(one.follower_count() for one in cluster.machines if one is not primary), PATIENCE, 1)
                network.unplug(primary.index, True)

            return measure(f"{options.sessions} sessions", primary.folder / "log", find(network, primary.index, "clustd-runner"), partition, "db")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--program", required=True, help="clustd")
    parser.add_argument("--service", default=str(ROOT / "build/dev/tests/stamp_service"), help="default: %(default)s")
    parser.add_argument("--processes", type=int, default=5000, help="0 skips the subject (default: %(default)s)")
    parser.add_argument("--sessions", type=int, default=2000, help="0 skips the subject (default: %(default)s)")
    parser.add_argument("--no-suspend", action="store_true", help="kill the database at once")
    options = parser.parse_args()
    if os.geteuid() != 0:
        parser.error("network namespaces need root")
    run_apart()
    steps.exit_on_signals()
    results = [subject(options) for subject, count in ((measure_processes, options.processes), (measure_sessions, options.sessions)) if count]
    return 0 if all(results) else 1


if __name__ == "__main__":
    try:
        sys.exit(main())
    except Failure as failure:
        sys.exit(f"{sys.argv[0]}: {failure}")
