#!/usr/bin/env python3
"""Does an asynchronous PostgreSQL cluster survive repeated power cuts under pgbench without an operator?

In each round, pgbench runs at a fixed rate until the primary loses power. Another machine must take over, the previous primary must
replicate again, and no machine may raise `commits-missing`. The downtime is the longest time between two commits of a second client,
which writes through the virtual IP every 10 ms. Needs root and PostgreSQL. Exits with 1 if a round fails, and then keeps the logs.
"""

import argparse
import os
import pathlib
import shutil
import statistics
import subprocess
import sys
import tempfile

from database_cluster import ADDRESS, CLIENT, CONNECTION, DatabaseCluster, open_cluster
from postgresql_bench import Client, power_cut
from rig.checks import Failure, check, run, until
from rig.postgresql import PATIENCE, bin_dir

LOAD_SECONDS = 8  # clustd protects commits once they are 5 s old, so each tenure must have older ones.


def pgbench(cluster: DatabaseCluster, *words: str) -> list[str]:
    return [*cluster.network.enter(CLIENT), f"{bin_dir()}/pgbench", *words, f"host={ADDRESS} user=app dbname=postgres"]


def has_recovered(cluster: DatabaseCluster) -> bool:
    for machine in cluster.machines:
        check(f"{machine.id} raised commits-missing", not machine.has_raised("commits-missing"))
    return any(machine.follower_count() == 2 and "can lose 1" in machine.command("status").stdout for machine in cluster.machines)


def play_round(cluster: DatabaseCluster, client: Client, rate: int) -> tuple[float, float]:
    """Returns the downtime, and the transactions per second before it. pgbench cannot reconnect, so each round starts its own."""
    command = pgbench(cluster, "--no-vacuum", "--client=4", f"--rate={rate}", "--time=3600", f"--progress={LOAD_SECONDS}")
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as load:
        try:
            assert load.stderr
            progress = load.stderr.readline()
            check(f"pgbench failed before the power cut: {progress}", progress.startswith("progress:"))
            client.gap()
            downtime = power_cut(cluster, client)
        finally:
            load.kill()
    until("the previous primary replicates, and the cluster can lose a machine", lambda: has_recovered(cluster), 2 * PATIENCE)
    return downtime, float(progress.split()[3])


def measure(cluster: DatabaseCluster, client: Client, rounds: int, rate: int) -> None:
    client.gap()
    cluster.primary().ask("GRANT ALL ON SCHEMA public TO app")
    run(*pgbench(cluster, "--initialize", "--quiet"))
    downtimes = []
    for number in range(1, rounds + 1):
        downtime, achieved = play_round(cluster, client, rate)
        downtimes.append(downtime)
        print(f"power cut {number}: {downtime:.2f} s, at {achieved:.0f} transactions per second and load {os.getloadavg()[0]:.1f}", flush=True)
    print(f"passed: {rounds} power cuts; median downtime {statistics.median(downtimes):.2f} s ({min(downtimes):.2f} to {max(downtimes):.2f})")


def keep_logs(cluster: DatabaseCluster) -> pathlib.Path:
    directory = pathlib.Path(tempfile.mkdtemp(prefix="clustd-power-cuts-"))
    for machine in cluster.machines:
        shutil.copy(machine.folder / "log", directory / f"{machine.id}.log")
        (directory / f"{machine.id}.status").write_text(machine.command("status").stdout, encoding="utf-8")
    return directory


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--program", type=pathlib.Path, required=True, help="clustd")
    parser.add_argument("--rounds", type=int, default=20)
    parser.add_argument("--rate", type=int, default=200, help="transactions per second")
    options = parser.parse_args()
    if min(options.rounds, options.rate) < 1:
        parser.error("--rounds and --rate must be at least 1")
    with open_cluster(options.program, is_synchronous=False, has_pooler=False) as cluster:
        client = Client(cluster.network.enter(CLIENT), CONNECTION)
        client.start()
        try:
            measure(cluster, client, options.rounds, options.rate)
        except Failure as failure:
            print(f"FAILED: {failure}\nlogs: {keep_logs(cluster)}")
            return 1
        finally:
            client.end()
    return 0


if __name__ == "__main__":
    sys.exit(main())
