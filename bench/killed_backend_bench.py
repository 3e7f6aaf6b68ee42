#!/usr/bin/env python3
"""How long is a PostgreSQL database under pgbench down after one of its backends is killed?

PostgreSQL then ends all sessions and replays the WAL since its last checkpoint. Replication is asynchronous, so clustd waits. The downtime is the
longest time between two commits of a second client, which writes through the virtual IP every 10 ms. Needs root, PostgreSQL, and about
ten times the database's size in $TMPDIR. Exits with 1 if a round exceeds the limit or the cluster does not recover, and then keeps the logs.
"""

import argparse
import os
import pathlib
import signal
import subprocess
import sys

from database_cluster import CLIENT, CONNECTION, DatabaseCluster, open_cluster
from postgresql_bench import Client
from power_cut_bench import has_recovered, keep_logs, pgbench
from rig.checks import Failure, check, until
from rig.postgresql import PATIENCE

MEGABYTES_PER_SCALE = 15


def fill(cluster: DatabaseCluster, megabytes: int) -> None:
    primary = cluster.primary()
    primary.ask("GRANT ALL ON SCHEMA public TO app")
    scale = -(-megabytes // MEGABYTES_PER_SCALE)
    filled = subprocess.run(pgbench(cluster, "--initialize", "--quiet", f"--scale={scale}"), capture_output=True, text=True, check=False)
    check(f"pgbench cannot fill the database: {filled.stderr}", filled.returncode == 0)
    end = primary.ask("SELECT pg_current_wal_lsn()")
    until("the replicas have the data", lambda: primary.ask(f"SELECT count(*) FROM pg_stat_replication WHERE replay_lsn >= '{end}'") == "2", 10 * PATIENCE)


def play_round(cluster: DatabaseCluster, client: Client, load_seconds: int) -> float:
    primary = cluster.primary()
    command = pgbench(cluster, "--no-vacuum", "--client=4", "--time=86400", f"--progress={load_seconds}")
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as load:
        try:
            assert load.stderr
            progress = load.stderr.readline()
            check(f"pgbench failed before the kill: {progress}", progress.startswith("progress:"))
            client.gap()
            victim = primary.ask("SELECT min(pid) FROM pg_stat_activity WHERE application_name = 'pgbench'")
            if not victim:
                raise Failure("pgbench has no session on the primary")
            os.kill(int(victim), signal.SIGKILL)
            downtime = client.gap()
        finally:
            load.kill()
    until("both replicas stream, and the cluster can lose a machine", lambda: has_recovered(cluster), 10 * PATIENCE)
    downtime = max(downtime, client.gap())
    outcome = "recovered in place" if cluster.primary() is primary else "failed over"
    print(f"{downtime:.2f} s, {outcome}, at {progress.split()[3]} transactions per second and load {os.getloadavg()[0]:.1f}", flush=True)
    return downtime


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--program", type=pathlib.Path, required=True, help="clustd")
    parser.add_argument("--megabytes", type=int, default=1024, help="the size of the database")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--load-seconds", type=int, default=30, help="how long pgbench runs before each kill")
    parser.add_argument("--limit", type=float, default=60, help="the longest acceptable downtime, in seconds")
    options = parser.parse_args()
    if min(options.megabytes, options.rounds, options.load_seconds) < 1:
        parser.error("--megabytes, --rounds and --load-seconds must be at least 1")
    with open_cluster(options.program, is_synchronous=False, has_pooler=False) as cluster:
        client = Client(cluster.network.enter(CLIENT), CONNECTION)
        client.start()
        try:
            client.gap()
            fill(cluster, options.megabytes)
            longest = max(play_round(cluster, client, options.load_seconds) for _ in range(options.rounds))
            check(f"a downtime of {longest:.2f} s exceeds the limit", longest <= options.limit)
        except Failure as failure:
            print(f"FAILED: {failure}\nlogs: {keep_logs(cluster)}")
            return 1
        finally:
            client.end()
    print(f"passed: the longest downtime was {longest:.2f} s")
    return 0


if __name__ == "__main__":
    sys.exit(main())
