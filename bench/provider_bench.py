#!/usr/bin/env python3
"""Runs the providers' example files with real daemons on loopback, against the mocks of provider_mocks.py.

moves:  switchovers with late, failed, rate-limited and locked requests; the address must end at the master each time.
        Then the API goes down: the master must stay and raise an alarm. The examples' intervals are shortened.
idle:   counts the requests of an undisturbed cluster with the examples' own intervals.
"""
import argparse
import concurrent.futures
import contextlib
import json
import os
import pathlib
import re
import shutil
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import Any

from provider_mocks import DIALECTS, TOKEN, Dialect, Faults, Provider, aws_stand_in
from rig.checks import Failure

EXAMPLES = pathlib.Path(__file__).resolve().parent.parent / "resources" / "examples"
SECRET = "XOnsCeWRwrZ1kZl5eROA5KAtjkKTJcFvU1p6USJfiyp4hIu7ZyjasFM9HNRhmULh"
MACHINES = ("web-1", "web-2", "web-3")
FAULTS = ("late", "failed", "limited", "locked")
SHORT_MOVE_TIMEOUT = 3  # Seconds
WAIT_SECONDS = 90


def seconds_of(key: str, text: str) -> int:
    """The duration that KEY has in the configuration TEXT, or 0."""
    found = re.search(rf"{key}: (\d+)([sm])", text)
    return int(found[1]) * (60 if found[2] == "m" else 1) if found else 0


def shortened(text: str) -> str:
    """The example with shorter times. It keeps the ratio of look_every to move_timeout."""
    if move_timeout := seconds_of("move_timeout", text):
        look_every = seconds_of("look_every", text) * SHORT_MOVE_TIMEOUT // move_timeout
        text = re.sub(r"move_timeout: \w+", f"move_timeout: {SHORT_MOVE_TIMEOUT}s", text)
        return re.sub(r"look_every: \w+", f"look_every: {look_every}s", text)
    return re.sub(r"check_interval: \w+", "check_interval: 500ms", text)


class ProviderCluster:
    """Three daemons that run one example against its mock."""

    def __init__(self, program: str, provider: Provider, text: str) -> None:
        self.program = program
        self.provider = provider
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="clustd-provider-"))
        self.daemons: list[subprocess.Popen[bytes]] = []
        # Each cluster has a loopback address of its own, on which no outgoing connection takes a port.
        port = provider.server.server_port
        self.host = f"127.63.{port // 256}.{port % 256}"
        with contextlib.ExitStack() as stack:
            self.ports = [stack.enter_context(socket.create_server((self.host, 0))).getsockname()[1] for _ in MACHINES]
        self.write("aws", aws_stand_in(provider.url), 0o700)
        for i, name in enumerate(MACHINES):
            self.write(f"{name}-provider.token", TOKEN)
            self.write(f"{name}-instance-id", provider.dialect.targets[i] + "\n")
        self.configure(text)

    def write(self, name: str, text: str, mode: int = 0o600) -> None:
        (self.folder / name).write_text(text)
        (self.folder / name).chmod(mode)

    def configure(self, text: str) -> None:
        """Points the example at loopback. The vip driver is left out, since it needs a network of its own."""
        text = re.sub(r"  - name: address.*\n(    .*\n)+", "", text)
        if self.provider.dialect.base_url:
            text = text.replace(self.provider.dialect.base_url, self.provider.url)
        text = text.replace("'aws ec2 ", f"'{self.folder}/aws ec2 ")
        text = text.replace("/usr/local/bin/my-service --port 8080", "/bin/sleep 86400")
        text = text.replace("replace-this-text-by-the-output-of-clustd-keygen", SECRET)
        for i, port in enumerate(self.ports):
            text = text.replace(f"10.0.0.{i + 1}:3001", f"{self.host}:{port}")
        if re.search(r"https://|type: vip|ws://10\.|(?<!/)aws ec2", text):
            raise Failure("the example would reach beyond the mock")
        for name, port in zip(MACHINES, self.ports):
            own = text.replace("cluster:\n", f"cluster:\n  id: {name}\n  failover_within: 10s\n")
            own = own.replace("/etc/clustd/", f"{self.folder}/{name}-").replace("/var/lib/clustd", f"{self.folder}/{name}")
            self.write(f"{name}.yml", f"{own}server: {{bind_address: {self.host}, bind_port: {port}}}\n")

    def start(self) -> None:
        for name in MACHINES:
            with open(self.folder / f"{name}.log", "wb") as log:
                self.daemons.append(subprocess.Popen(
                    [self.program, "run", "--config", f"{self.folder}/{name}.yml"], stdin=subprocess.DEVNULL, stdout=log,
                    stderr=log, env={"PATH": os.defpath}))
        self.wait("a master is active and the others follow", self.is_settled)
        self.wait_for_address(self.master())

    def stop(self) -> None:
        for daemon in self.daemons:
            daemon.terminate()
        for daemon in self.daemons:
            daemon.wait(WAIT_SECONDS)

    def command(self, *words: str, machine: int = 0) -> subprocess.CompletedProcess[str]:
        return subprocess.run([self.program, *words, "--config", f"{self.folder}/{MACHINES[machine]}.yml"],
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=WAIT_SECONDS, check=False)

    def must(self, *words: str, machine: int = 0) -> None:
        done = self.command(*words, machine=machine)
        if done.returncode:
            raise Failure(f"clustd {' '.join(words)}: {done.stdout}{done.stderr}")

    def status(self) -> dict[str, Any]:
        status: dict[str, Any] = json.loads(self.command("status", "--json").stdout or "{}")
        return status

    def is_settled(self) -> bool:
        return sorted(node["state"] for node in self.status().get("nodes", [])) == ["active", "follower", "follower"]

    def master(self) -> int:
        return MACHINES.index(self.status()["master"])

    def switch_over(self, to: int) -> None:
        self.wait("the other machines can take over", self.is_settled)
        self.must("switchover", "--to", MACHINES[to], "--wait", "60s")

    def wait(self, what: str, condition: Callable[[], bool], interval: float = 0.3) -> None:
        end = time.monotonic() + WAIT_SECONDS
        while not condition():
            if self.provider.invalid:
                raise Failure(f"invalid request: {self.provider.invalid[0]}")
            if time.monotonic() > end or any(daemon.poll() is not None for daemon in self.daemons):
                raise Failure(f"waited in vain until {what}")
            time.sleep(interval)

    def wait_for_address(self, machine: int) -> None:
        provider = self.provider
        self.wait(f"{MACHINES[machine]} has the address",
                  lambda: provider.holder == provider.dialect.targets[machine] and not provider.is_locked, 0.02)


@contextlib.contextmanager
def running(program: str, dialect: Dialect, text: str) -> Iterator[ProviderCluster]:
    """Keeps the logs if the block fails."""
    with contextlib.closing(Provider(dialect, operation_seconds=0.4)) as provider:
        cluster = ProviderCluster(program, provider, text)
        try:
            cluster.start()
            yield cluster
        except Failure as failure:
            raise Failure(f"{failure}; logs in {cluster.folder}") from failure
        finally:
            cluster.stop()
        shutil.rmtree(cluster.folder)


def move(cluster: ProviderCluster, fault: str) -> float:
    """One move with a fault. Returns the seconds from the switchover, or the late request, to the right assignment."""
    provider = cluster.provider
    targets = provider.dialect.targets
    first = cluster.master()
    to = (first + 1) % len(MACHINES)
    if fault == "late":
        # The request of a short-lived master arrives after its successor has got the address.
        provider.faults = Faults(held_target=targets[to])
        cluster.switch_over(to)
        cluster.wait("its request is in transit", lambda: provider.in_transit > 0, 0.02)
        to = (to + 1) % len(MACHINES)
        cluster.switch_over(to)
        cluster.wait_for_address(to)
        provider.faults.release.set()
        cluster.wait("the late request has arrived", lambda: provider.in_transit == 0, 0.02)
        provider.faults = Faults()
    else:
        provider.faults = {"failed": Faults(errors=2, failed_operations=1), "limited": Faults(limited=3)}.get(fault, Faults())
        if fault == "locked":
            provider.begin_operation(targets[first])
    since = time.monotonic()
    if fault != "late":
        cluster.switch_over(to)
    cluster.wait_for_address(to)
    took = time.monotonic() - since
    if cluster.master() != to:
        raise Failure(f"the service has left {MACHINES[to]} after a {fault} request")
    return took


def outage(cluster: ProviderCluster, text: str) -> None:
    """While the API is down, a new master must stay master and raise an alarm, also with `on_failure: handover`."""
    is_webhook = "type: webhook" in text
    alarm = "assignment-unconfirmed" if is_webhook else "driver-down"
    if is_webhook:
        cluster.configure(text + "    on_failure: handover\n")
        for machine in range(len(MACHINES)):
            cluster.must("reload", machine=machine)
    before = cluster.status()
    to = (MACHINES.index(before["master"]) + 1) % len(MACHINES)
    cluster.provider.faults = Faults(is_down=True)
    cluster.switch_over(to)
    term = cluster.status()["term"]
    cluster.wait(f"the alarm {alarm} is raised", lambda: alarm in json.dumps(cluster.status()))
    requests = cluster.provider.requests
    cluster.wait("the master has tried again", lambda: cluster.provider.requests >= requests + 2)
    cluster.provider.faults = Faults()
    cluster.wait_for_address(to)
    cluster.wait("the alarm is cleared", lambda: alarm not in json.dumps(cluster.status()))
    if (cluster.master(), cluster.status()["term"]) != (to, term):
        raise Failure("the service moved while the API was down")


def measure_moves(program: str, dialect: Dialect, moves: int) -> str:
    text = shortened((EXAMPLES / f"{dialect.example}.yml").read_text())
    times: dict[str, list[float]] = {}
    with running(program, dialect, text) as cluster:
        for number in range(moves):
            fault = FAULTS[number % len(FAULTS)]
            times.setdefault(fault, []).append(move(cluster, fault))
        outage(cluster, text)
    figures = ", ".join(f"{fault} {statistics.median(took):.1f}/{max(took):.1f}" for fault, took in times.items())
    return f"{moves} of {moves} moves ended at the master; seconds (median/max): {figures}; an outage moved nothing"


def measure_idle(program: str, dialect: Dialect, seconds: int) -> str:
    text = (EXAMPLES / f"{dialect.example}.yml").read_text()
    with running(program, dialect, text) as cluster:
        # A move is followed by more frequent read-backs, for twice move_timeout after it was confirmed.
        time.sleep(2 * seconds_of("move_timeout", text) + 15)
        after_move = cluster.provider.requests
        time.sleep(seconds)
        requests = cluster.provider.requests - after_move
        cluster.wait_for_address(cluster.master())
    per_hour = requests * 3600 / seconds
    if dialect.requests_per_hour and per_hour >= dialect.requests_per_hour / 10:
        raise Failure(f"{per_hour:.0f} requests an hour are a tenth or more of {dialect.requests_per_hour}")
    return (f"{after_move} requests for the first move; {requests} in {seconds} idle seconds, or {per_hour:.0f} an hour "
            f"(allowance: {dialect.requests_per_hour or 'unknown'})")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", help="the clustd program")
    parser.add_argument("--moves", type=int, default=50, help="for each provider; 0 skips them")
    parser.add_argument("--idle-seconds", type=int, default=300, help="0 skips the idle measurement")
    parser.add_argument("--only", choices=[dialect.example for dialect in DIALECTS])
    options = parser.parse_args()
    program = os.path.abspath(options.program)
    has_failed = False
    with concurrent.futures.ThreadPoolExecutor(2 * len(DIALECTS)) as pool:
        runs = {pool.submit(measure, program, dialect, amount): dialect.example
                for measure, amount in ((measure_moves, options.moves), (measure_idle, options.idle_seconds)) if amount
                for dialect in DIALECTS if options.only in (None, dialect.example)}
        for run in concurrent.futures.as_completed(runs):
            try:
                print(f"{runs[run]}: {run.result()}", flush=True)
            except Failure as failure:
                print(f"{runs[run]}: FAILED: {failure}", flush=True)
                has_failed = True
    return int(has_failed)


if __name__ == "__main__":
    sys.exit(main())
