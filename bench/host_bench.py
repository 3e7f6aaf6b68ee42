#!/usr/bin/env python3
"""How long does `clustd maintenance on --all` take on a host that is master of many instances?

Three hosts run the instances with the default timing. Each instance is a cluster of its own, with one `exec` driver. The first host is made
master of all of them, and the command is timed there. The time includes the 5 s for which clustd watches the successors.

Each host has its own network and mount namespaces, with a private /etc/clustd and /run. It needs root and overlayfs.
The exit code is 1 if a command fails or takes 15 s or more."""

import argparse
import contextlib
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from typing import Any

from rig import steps
from rig.checks import Failure, check, run, until
from rig.network import Network
from rig.processes import die_with_parent, remove_cgroups
from rig.worker_cluster import cut_power

HOSTS = 3
TARGET_SECONDS = 15
PATIENCE = 120
FIRST_PORT = 3001
CLUSTER_PREFIX = f"host-bench-{os.getpid()}"
# The shell keeps the mount namespace until its standard input ends.
MOUNT = """mount -t tmpfs tmpfs /run
mkdir /run/upper /run/work
mount -t overlay -o lowerdir=/etc,upperdir=/run/upper,workdir=/run/work overlay /etc
rm -f /etc/clustd.yml
mkdir -p /etc/clustd
mount --bind "$0" /etc/clustd
echo; exec cat"""
CONFIG = """cluster:
  name: {cluster}
  id: {id}
  secret: '{secret}'
  machines: [{machines}]
state_dir: {state}
drivers:
  - {{name: worker, type: exec, run: [sleep, infinity]}}
"""


class Host:
    def __init__(self, network: Network, number: int, directory: pathlib.Path, program: str) -> None:
        self.id = f"cm-{number + 1}"
        self._network, self._number, self._directory, self._program = network, number, directory / self.id, program
        self._daemons: list[subprocess.Popen[bytes]] = []
        (self._directory / "etc").mkdir(parents=True)
        self._namespaces = subprocess.Popen([*network.enter(number), "unshare", "--mount", "sh", "-ec", MOUNT, self._directory / "etc"],
                                            stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert self._namespaces.stdout
        check(f"{self.id} cannot mount its directories", self._namespaces.stdout.readline() == b"\n")

    def _words(self, *words: str) -> list[str]:
        return ["nsenter", "--target", str(self._namespaces.pid), "--mount", "--net", self._program, *words]

    def start(self, instance: str, port: int, secret: str) -> None:
        machines = ", ".join(f"{{id: cm-{i + 1}, uri: 'ws://{Network.address(i)}:{port}'}}" for i in range(HOSTS))
        file = self._directory / "etc" / f"{instance}.yml"
        file.touch(0o600)
        file.write_text(CONFIG.format(cluster=f"{CLUSTER_PREFIX}-{instance}", id=self.id, secret=secret, machines=machines, state=self._directory / instance))
        with open(self._directory / f"{instance}.log", "wb") as log:
            self._daemons.append(subprocess.Popen(self._words("run", "--instance", instance), stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                                  start_new_session=True, preexec_fn=die_with_parent))

    def command(self, *words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(self._words(*words), stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=5 * PATIENCE, check=False)

    def expect(self, *words: str) -> str:
        done = self.command(*words)
        check(f"`clustd {' '.join(words)}` on {self.id} has exited with {done.returncode}: {done.stdout}{done.stderr}", done.returncode == 0)
        return done.stdout

    def instances(self, role: str) -> list[str]:
        rows: Any = json.loads(self.expect("host", "list", "--json"))["instances"]
        return [row["instance"] for row in rows if row["role"] == role]

    def close(self) -> None:
        cut_power(self._network, self._number)
        for process in (*self._daemons, self._namespaces):
            process.kill()  # It may not have entered its namespace yet.
            process.wait()


@contextlib.contextmanager
def open_hosts(program: str, instances: int) -> Iterator[list[Host]]:
    with Network(HOSTS) as network, tempfile.TemporaryDirectory(prefix="clustd-host-bench-") as directory, contextlib.ExitStack() as stack:
        stack.callback(remove_cgroups, f"{CLUSTER_PREFIX}-*")
        hosts = [stack.enter_context(contextlib.closing(Host(network, number, pathlib.Path(directory), program))) for number in range(HOSTS)]
        for index in range(instances):
            secret = run(program, "keygen").split()[-1]
            for host in hosts:
                host.start(f"app{index + 1}", FIRST_PORT + index, secret)
        yield hosts


def gather_masters(hosts: list[Host]) -> bool:
    """Returns True if the first host is master of every instance and may stop. Otherwise, it moves the other masters there."""
    for host in hosts:
        host.expect("host", "may-stop", "--wait", f"{PATIENCE}s")
    followers = hosts[0].instances("follower")
    for instance in followers:
        hosts[0].command("switchover", "--instance", instance, "--to", hosts[0].id)
    return not followers


def measure(program: str, instances: int, runs: int) -> bool:
    """Prints the time of each run, and returns whether all were below the target."""
    times = []
    with open_hosts(program, instances) as hosts:
        first = hosts[0]
        for _ in range(runs):
            until(f"{first.id} is master of every instance", lambda: gather_masters(hosts), 5 * PATIENCE, 1)
            begin = time.monotonic()
            first.expect("maintenance", "on", "--all")
            times.append(time.monotonic() - begin)
            print(f"master of {instances:3}: {times[-1]:5.1f} s, load {os.getloadavg()[0]:.1f} on {os.cpu_count()} cores", flush=True)
            check(f"{first.id} is still master of an instance", not first.instances("master"))
            first.expect("maintenance", "off", "--all")
    return max(times) < TARGET_SECONDS


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--program", required=True, help="clustd")
    parser.add_argument("--instances", type=int, nargs="+", default=[1, 30], metavar="N", help="default: 1 30")
    parser.add_argument("--runs", type=int, default=1, help="for each number of instances (default: %(default)s)")
    options = parser.parse_args()
    if min(options.runs, *options.instances) < 1:
        parser.error("--instances and --runs must be at least 1")
    if os.geteuid() != 0:
        parser.error("network namespaces need root")
    steps.exit_on_signals()
    results = [measure(os.path.abspath(options.program), instances, options.runs) for instances in options.instances]
    return 0 if all(results) else 1


if __name__ == "__main__":
    try:
        sys.exit(main())
    except Failure as failure:
        sys.exit(f"{sys.argv[0]}: {failure}")
