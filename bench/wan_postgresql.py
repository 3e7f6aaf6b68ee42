#!/usr/bin/env python3
"""Does synchronous PostgreSQL keep every commit through repeated power cuts when its machines are at different sites?

After a switchover and after each power cut, the primary must have every row whose commit the client has seen. The client has no delay
to any machine and follows a virtual IP, so the times include neither its own distance nor a DNS update.
Needs root and PostgreSQL. Exits with 1 if a round fails, and then keeps the logs.
"""

import argparse
import os
import pathlib
import statistics
import sys
import time

from database_cluster import CLIENT, CONNECTION, DatabaseCluster, open_cluster
from postgresql_bench import INTERVAL, Client, power_cut, switchover
from power_cut_bench import has_recovered, keep_logs
from rig.checks import Failure, check, until
from rig.postgresql import PATIENCE
from rig.wan import Wan
from wan_bench import summarize


class RecordingClient(Client):
    steady_commits = 30

    def __init__(self, wan: Wan) -> None:
        super().__init__(wan.enter(CLIENT), CONNECTION)
        self.committed: list[int] = []
        self._durations: list[float] = []

    def confirm(self) -> None:
        self.committed.append(self.number)
        self._durations.append(time.monotonic() - self.last - INTERVAL)
        super().confirm()

    def measure_commit_ms(self) -> float:
        self.gap()
        return 1000 * statistics.median(self._durations[-self.steady_commits:])


def verify(cluster: DatabaseCluster, client: RecordingClient) -> int:
    """Returns the number of commits that it has found."""
    until("both replicas stream, and the cluster can lose a machine", lambda: has_recovered(cluster), 3 * PATIENCE, 1)
    committed = set(client.committed)
    rows = until("the primary returns its rows", lambda: cluster.primary().ask("SELECT number FROM written"), PATIENCE)
    lost = committed - set(map(int, rows.split()))
    check(f"committed rows are lost: {sorted(lost)}", not lost)
    return len(committed)


def measure(cluster: DatabaseCluster, wan: Wan, client: RecordingClient, options: argparse.Namespace) -> None:
    verify(cluster, client)
    print(f"commit without delay: {client.measure_commit_ms():.1f} ms", flush=True)
    wan.set_link(range(CLIENT), options.round_trip, options.loss)
    print(f"commit over {options.round_trip:g} ms: {client.measure_commit_ms():.1f} ms", flush=True)
    downtimes = []
    for fault in [switchover, *[power_cut] * options.rounds]:
        client.gap()
        downtimes.append(fault(cluster, client))
        began = time.monotonic()
        print(f"{fault.__name__}: {downtimes[-1]:.2f} s; all {verify(cluster, client)} commits are present; "
              f"redundant again after {time.monotonic() - began:.0f} s; load {os.getloadavg()[0]:.1f}", flush=True)
    print(f"passed: {options.rounds} power cuts; {summarize(downtimes[1:])}")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--program", type=pathlib.Path, required=True, help="clustd")
    parser.add_argument("--rounds", type=int, default=10)
    parser.add_argument("--round-trip", type=float, default=90, metavar="MS")
    parser.add_argument("--loss", type=float, default=0, metavar="PERCENT")
    options = parser.parse_args()
    if options.rounds < 1:
        parser.error("--rounds must be at least 1")
    with open_cluster(options.program, is_synchronous=True, has_pooler=False, network_type=Wan) as cluster:
        assert isinstance(cluster.network, Wan)
        client = RecordingClient(cluster.network)
        client.start()
        try:
            measure(cluster, cluster.network, client, options)
        except Failure as failure:
            print(f"FAILED: {failure}\nlogs: {keep_logs(cluster)}")
            return 1
        finally:
            client.end()
    return 0


if __name__ == "__main__":
    sys.exit(main())
