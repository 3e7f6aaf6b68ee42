#!/usr/bin/env python3
"""What does synchronous replication cost?

Prints the time of a commit in both modes, measured with pgbench and with flushes to the disk. Then prints how long a
failed replica blocks commits in a cluster of two voters and a witness. Needs root and PostgreSQL."""

import argparse
import os
import pathlib
import re
import signal
import statistics
import sys

from database_cluster import CLIENT, CONNECTION, DatabaseCluster, open_cluster
from postgresql_bench import Client
from rig.checks import run, until
from rig.postgresql import PATIENCE, Machine, bin_dir
from rig.processes import send_signal


class FlushingCluster(DatabaseCluster):
    def boot(self, machine: Machine) -> None:
        file = machine.folder / "config.yml"
        file.write_text(file.read_text(encoding="utf-8").replace("fsync: 'off'", "fsync: 'on'"), encoding="utf-8")
        super().boot(machine)


class WitnessCluster(DatabaseCluster):
    replica_count = 1

    def set_up(self, is_synchronous: bool, has_pooler: bool) -> None:
        self.machines[2].role = "witness"
        super().set_up(is_synchronous, has_pooler)


def measure_commits(program: pathlib.Path, is_synchronous: bool, seconds: int) -> None:
    with open_cluster(program, is_synchronous, False, FlushingCluster) as cluster:
        script = cluster.folder / "insert.sql"
        script.write_text("INSERT INTO written VALUES ((random() * 1e15)::bigint) ON CONFLICT DO NOTHING;\n", encoding="utf-8")
        for sessions in (1, 16):
            report = run(*cluster.network.enter(CLIENT), f"{bin_dir()}/pgbench", "-n", "-f", script, "-c", sessions, "-T", seconds, CONNECTION)
            [latency] = re.findall(r"latency average = (.*)", report)
            [rate] = re.findall(r"tps = (\d+)", report)
            print(f"synchronous: {str(is_synchronous).lower()}, {sessions} sessions: {latency}, {rate} commits a second", flush=True)


def power_cut(cluster: DatabaseCluster, replica: Machine, client: Client) -> float:
    cluster.network.unplug(replica.index, False)
    replica.cut_power()
    gap = client.gap()
    cluster.network.unplug(replica.index, True)
    cluster.boot(replica)
    return gap


def server_hangs(_: DatabaseCluster, replica: Machine, client: Client) -> float:
    receiver = [int(replica.ask("SELECT pid FROM pg_stat_wal_receiver") or "")]
    send_signal(receiver, signal.SIGSTOP)
    gap = client.gap()
    send_signal(receiver, signal.SIGCONT)
    return gap


def measure_replica_failures(program: pathlib.Path, rounds: int) -> None:
    with open_cluster(program, True, False, WitnessCluster) as cluster:
        client = Client(cluster.network.enter(CLIENT), CONNECTION)
        client.start()
        try:
            for fault in (power_cut, server_hangs):
                gaps = []
                for _ in range(rounds):
                    primary = cluster.primary()
                    until("the replica can take over", lambda: primary.status().get("can_lose") == 1, PATIENCE)
                    client.gap()
                    gaps.append(fault(cluster, cluster.machines[1 - primary.index], client))
                print(f"replica, {fault.__name__}: {statistics.median(gaps):.2f} s ({min(gaps):.2f} to {max(gaps):.2f})", flush=True)
        finally:
            client.end()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--program", required=True, type=pathlib.Path)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=int, default=10, help="of each run of pgbench")
    options = parser.parse_args()
    for is_synchronous in (False, True):
        measure_commits(options.program, is_synchronous, options.seconds)
    measure_replica_failures(options.program, options.rounds)
    print(f"load {os.getloadavg()[0]:.1f}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
