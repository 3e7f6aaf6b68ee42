#!/usr/bin/env python3
"""How long do the clients of a database wait when its primary is lost?

Usage: postgresql_bench.py BUILD_DIR [--rounds 5] [--asynchronous] [--pooler | --patroni default|fastest]
Three machines, each in a network namespace, and a client in a fourth: it writes a row every 10 ms over a floating address, with the
connection string of docs/drivers/postgresql.md. Prints for each way to lose the primary the longest time between two
confirmed writes, in seconds: median, and all. --pooler: through PgBouncer, on the client's machine.
--patroni: Patroni manages the database instead of clustd. Needs root and PostgreSQL."""

import argparse
import os
import pathlib
import signal
import statistics
import subprocess
import sys
import threading
import time
from collections.abc import Sequence

from database_cluster import CLIENT, CONNECTION, POOLER, DatabaseCluster, open_cluster
from patroni_cluster import DefaultPatroni, FastestPatroni
from rig.checks import until
from rig.postgresql import PATIENCE, bin_dir

INTERVAL = 0.01
PATRONI: dict[str, type[DatabaseCluster]] = {"default": DefaultPatroni, "fastest": FastestPatroni}


class Client(threading.Thread):
    """Writes one row after the other, and connects again when that fails."""

    steady_commits = 100  # After this many commits, a fault is over.

    def __init__(self, enter: Sequence[str], where: str) -> None:
        """`enter` is the command that enters the client's network namespace."""
        super().__init__(daemon=True)
        self.command = [*enter, f"{bin_dir()}/psql", "-XAt", "-v", "ON_ERROR_STOP=1", where]
        self.last = time.monotonic()
        self.longest = 0.0
        self.count = self.number = 0
        self.is_over = False
        self.psql: subprocess.Popen[str] | None = None

    def run(self) -> None:
        while not self.is_over:
            try:
                with subprocess.Popen(self.command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True,
                                      bufsize=1) as self.psql:
                    self.write(self.psql)
                    self.psql.kill()
            except OSError:
                pass

    def write(self, psql: subprocess.Popen[str]) -> None:
        """Until the connection is lost."""
        assert psql.stdin and psql.stdout
        while True:
            self.number += 1
            psql.stdin.write(f"INSERT INTO written VALUES ({self.number});\n")
            if psql.stdout.readline().strip() != "INSERT 0 1":
                return
            self.confirm()
            time.sleep(INTERVAL)

    def end(self) -> None:
        self.is_over = True
        if self.psql:
            self.psql.kill()
            self.join()

    def confirm(self) -> None:
        now = time.monotonic()
        self.longest = max(self.longest, now - self.last)
        self.last = now
        self.count += 1

    def gap(self) -> float:
        """Since the last call, once it writes steadily again."""
        before = self.count
        until("the client writes again", lambda: self.count > before + self.steady_commits, PATIENCE)
        longest, self.longest = self.longest, 0.0
        return longest


def power_cut(cluster: DatabaseCluster, client: Client) -> float:
    machine = cluster.primary()
    cluster.network.unplug(machine.index, False)
    machine.cut_power()
    gap = client.gap()
    cluster.network.unplug(machine.index, True)
    cluster.boot(machine)
    return gap


def server_killed(cluster: DatabaseCluster, client: Client) -> float:
    os.kill(int((cluster.primary().data / "postmaster.pid").read_text(encoding="utf-8").split()[0]), signal.SIGKILL)
    return client.gap()


def switchover(cluster: DatabaseCluster, client: Client) -> float:
    cluster.switch_over()
    return client.gap()


def measure(cluster: DatabaseCluster, client: Client, rounds: int) -> None:
    for fault in (power_cut, server_killed, switchover):
        gaps = []
        for number in range(rounds):
            cluster.primary()
            time.sleep(cluster.loop_wait * (number + 0.5) / rounds)  # Varies the moment of the fault within the polling cycle.
            client.gap()
            gaps.append(fault(cluster, client))
        print(f"{fault.__name__}: {statistics.median(gaps):.2f}  ({', '.join(f'{gap:.2f}' for gap in sorted(gaps))}), load {os.getloadavg()[0]:.1f}", flush=True)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--asynchronous", action="store_true")
    group = parser.add_mutually_exclusive_group()
    group.add_argument("--pooler", action="store_true")
    group.add_argument("--patroni", choices=PATRONI, help="measure Patroni with these settings instead of clustd")
    options = parser.parse_args()
    with open_cluster(options.build / "bin/clustd", not options.asynchronous, options.pooler, PATRONI.get(options.patroni, DatabaseCluster)) as cluster:
        client = Client(cluster.network.enter(CLIENT), f"{POOLER} dbname=postgres" if options.pooler else CONNECTION)
        client.start()
        try:
            measure(cluster, client, options.rounds)
        finally:
            client.end()
    return 0


if __name__ == "__main__":
    sys.exit(main())
