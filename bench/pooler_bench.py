#!/usr/bin/env python3
"""What do the clients behind PgBouncer notice of a switchover?

Usage: pooler_bench.py BUILD_DIR [--rounds 10] [--rate 1000]
Three machines, each in a network namespace, with `synchronous: true`; PgBouncer and pgbench in a fourth. pgbench begins so many
transactions a second, each of which changes a row and adds one, while the master changes. Prints how many there were, how many failed,
and the longest wait at each switchover: median, and all. Needs root, PostgreSQL and PgBouncer."""

import argparse
import pathlib
import shutil
import statistics
import subprocess
import sys
import time

from database_cluster import CLIENT, DatabaseCluster, open_cluster
from rig.network import Network
from rig.postgresql import bin_dir

BETWEEN = 3.0  # seconds from one switchover to the next


def transactions(folder: pathlib.Path) -> "list[tuple[float, float]]":
    """When each ended, and how long it took from when it should have begun."""
    lines = [line.split() for log in folder.glob("pgbench_log.*") for line in log.read_text(encoding="utf-8").splitlines()]
    return [(int(words[4]) + int(words[5]) / 1e6, int(words[2]) / 1e6) for words in lines if words[2].isdigit()]


def measure(cluster: DatabaseCluster, folder: pathlib.Path, rounds: int, rate: int) -> int:
    pgbench = [*cluster.network.enter(CLIENT), f"{bin_dir()}/pgbench", "-h", Network.address(CLIENT), "-p", "6432", "-U", "app"]
    cluster.primary().ask("GRANT ALL ON SCHEMA public TO app")
    subprocess.run([*pgbench, "-i", "-q", "postgres"], check=True, capture_output=True)
    length = str(int((BETWEEN + 1) * (rounds + 1)))
    begun = []
    with subprocess.Popen([*pgbench, "-n", "-N", "-c", "20", "-j", "2", "-R", str(rate), "-T", length, "-l", "postgres"], cwd=folder,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as load:
        for _ in range(rounds):
            time.sleep(BETWEEN)
            begun.append(time.time())
            cluster.switch_over()
        said = load.communicate()[0]
    done = transactions(folder)
    longest = sorted(max(took for end, took in done if 0 < end - begin < BETWEEN) for begin in begun)
    failed = [line for line in said.splitlines() if "error" in line or "aborted" in line]
    print(f"{len(done)} transactions, {len(failed)} errors; the longest at each switchover: {statistics.median(longest):.2f} s "
          f"({', '.join(f'{one:.2f}' for one in longest)})", *failed[:5], sep="\n")
    return 1 if failed else 0


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("--rounds", type=int, default=10)
    parser.add_argument("--rate", type=int, default=1000)
    options = parser.parse_args()
    if not shutil.which("pgbouncer"):
        raise SystemExit("needs PgBouncer")
    with open_cluster(options.build / "bin/clustd", is_synchronous=True, has_pooler=True) as cluster:
        return measure(cluster, cluster.folder, options.rounds, options.rate)


if __name__ == "__main__":
    sys.exit(main())
