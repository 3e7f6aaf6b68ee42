#!/usr/bin/env python3
"""How much does a former primary fetch after a power cut under pgbench, compared with a base backup?

The first round retains twice as much WAL as the database holds, and the second only four segments. The reference is `clustd rebuild`.
Needs root, PostgreSQL, and about twelve times the database's size in $TMPDIR. Exits with 1 if a round exceeds the limit.
"""

import argparse
import pathlib
import signal
import sys
from collections.abc import Callable

from database_cluster import DatabaseCluster, open_cluster
from killed_backend_bench import fill
from power_cut_bench import has_recovered, keep_logs, pgbench
from rig.checks import Failure, check, run, until
from rig.postgresql import PATIENCE, Machine
from rig.processes import send_signal

SEGMENT_MEGABYTES = 16


def received_megabytes(machine: Machine) -> int:
    return int(run(*machine.enter("cat", "/proc/net/dev")).split("eth0:")[1].split()[0]) >> 20


def measure_repair(cluster: DatabaseCluster, machine: Machine, begin: Callable[[], object]) -> tuple[int, str]:
    """Returns the megabytes that the machine receives until it is a replica again, and the method of its repair."""
    log = machine.folder / "log"
    received, logged = received_megabytes(machine), len(log.read_text())
    begin()
    until("the repair ends", lambda: "replicates from" in log.read_text()[logged:].partition("repair the replica")[2] and has_recovered(cluster),
          10 * PATIENCE)
    return received_megabytes(machine) - received, "base backup" if "base backup" in log.read_text()[logged:] else "rewind"


def retain_wal(cluster: DatabaseCluster, megabytes: int) -> None:
    primary = cluster.primary()
    for machine in cluster.machines:
        for sql in (f"ALTER SYSTEM SET wal_keep_size = {megabytes}", "ALTER SYSTEM SET wal_recycle = off", "SELECT pg_reload_conf()"):
            machine.ask(sql)
    while int(primary.ask("SELECT count(*) FROM pg_ls_waldir()") or 0) * SEGMENT_MEGABYTES < megabytes:
        primary.ask("SELECT pg_logical_emit_message(false, '', ''); SELECT pg_switch_wal()")
    primary.ask("CHECKPOINT")


def cut_power_under_load(cluster: DatabaseCluster) -> Machine:
    """Returns the former primary, which has commits that no replica has received."""
    primary = cluster.primary()
    run(*pgbench(cluster, "--no-vacuum", "--client=4", "--rate=500", "--time=15"))
    send_signal([int(pid) for pid in (primary.ask("SELECT pid FROM pg_stat_replication") or "").split()], signal.SIGSTOP)
    run(*pgbench(cluster, "--no-vacuum", "--transactions=20"))
    cluster.network.unplug(primary.index, False)
    primary.cut_power()
    until("a new primary", lambda: any(machine.follower_count() for machine in cluster.machines), PATIENCE)
    cluster.network.unplug(primary.index, True)
    return primary


def measure(cluster: DatabaseCluster, megabytes: int, limit: float) -> None:
    fill(cluster, megabytes)
    replica = next(machine for machine in cluster.machines if machine is not cluster.primary())
    reference, _ = measure_repair(cluster, replica, lambda: replica.command("rebuild"))
    print(f"a base backup fetches {reference} MB", flush=True)
    for retained in (2 * megabytes, 4 * SEGMENT_MEGABYTES):
        retain_wal(cluster, retained)
        machine = cut_power_under_load(cluster)
        fetched, method = measure_repair(cluster, machine, machine.start)
        print(f"with wal_keep_size = {retained}MB, a {method} fetches {fetched} MB: {fetched / reference:.2f} times as much", flush=True)
        check("the repair exceeds the limit", fetched <= limit * reference)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--program", type=pathlib.Path, required=True, help="clustd")
    parser.add_argument("--megabytes", type=int, default=1024, help="the size of the database")
    parser.add_argument("--limit", type=float, default=1.2, help="the highest acceptable ratio to a base backup")
    options = parser.parse_args()
    with open_cluster(options.program, is_synchronous=False, has_pooler=False) as cluster:
        try:
            measure(cluster, options.megabytes, options.limit)
        except Failure as failure:
            print(f"FAILED: {failure}\nlogs: {keep_logs(cluster)}")
            return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
