#!/usr/bin/env python3
"""How do three machines with the default settings behave when they are at different sites?

  failover   the downtime of a service after its master loses power
  etcd       the time that etcd takes to elect a leader on the same links
  calm       the interruptions while no machine fails, with all three machines and with two survivors

Each line of the output has its own network, and several run at the same time. Needs root and etcd-server.
Exits with 1 if a measurement fails or misses its target.
"""

import argparse
import functools
import multiprocessing
import multiprocessing.connection
import os
import random
import shutil
import statistics
import sys
import time
from collections.abc import Callable
from typing import NamedTuple

from rig import steps
from rig.checks import Failure, check
from rig.wan import Wan
from rig.worker_cluster import open_workers
from wan_etcd import SETTLE_SECONDS, time_elections

MACHINES = 3


class Link(NamedTuple):
    round_trip_ms: float
    loss_percent: float


Measurement = Callable[[Wan, Link, argparse.Namespace], str]
FAILOVER_LINKS = [Link(round_trip, loss) for round_trip in (20, 90, 160, 250) for loss in (0, 1)]
CALM_LINKS = [Link(160, 1), Link(250, 1)]


def parse_link(text: str) -> Link:
    round_trip, _, loss = text.partition(":")
    return Link(float(round_trip), float(loss or 0))


def summarize(seconds: list[float]) -> str:
    return f"median {statistics.median(seconds):.2f} s ({min(seconds):.2f} to {max(seconds):.2f})"


def measure_failover(wan: Wan, link: Link, options: argparse.Namespace) -> str:
    downtimes = []
    with open_workers(wan, options.program, options.service, options.failover_within) as cluster:
        for _ in range(options.runs):
            cluster.wait_until_redundant()
            time.sleep(SETTLE_SECONDS + random.random())  # Varies the moment of the fault between two heartbeats.
            master = cluster.serving().machine
            cluster.power_off(master)
            successor = cluster.serving(seconds=1)  # A shorter tenure counts as downtime.
            downtimes.append(successor.first - max(run.last for run in cluster.runs() if run.machine == master))
            cluster.boot(master)
    if link in FAILOVER_LINKS and options.failover_within == "2s":
        target = 2 if link.round_trip_ms <= 160 else 2.5
        check(f"{summarize(downtimes)} exceeds the target of {target} s", statistics.median(downtimes) <= target)
    return summarize(downtimes)


def measure_etcd(wan: Wan, _: Link, options: argparse.Namespace) -> str:
    return summarize(time_elections(wan, options.runs))


def measure_calm(wan: Wan, link: Link, options: argparse.Namespace, has_lost_one: bool = False) -> str:
    with open_workers(wan, options.program, options.service, options.failover_within) as cluster:
        cluster.wait_until_redundant()
        if has_lost_one:
            cluster.power_off(cluster.serving().machine)
        began = cluster.serving(seconds=1).first
        time.sleep(options.calm_seconds)
        cluster.serving()
        runs = [run for run in cluster.runs() if run.first >= began]
        interruptions = list(zip(runs, runs[1:]))
        moves = sum(before.machine != after.machine for before, after in interruptions)
        downtime = sum(after.first - before.last for before, after in interruptions)
        result = f"{len(interruptions)} interruptions, {moves} changes of master, {downtime:.1f} s of downtime in {options.calm_seconds} s"
        if link == CALM_LINKS[0] and not has_lost_one:
            check(result, moves == 0)
        return result


def report(name: str, measure: Measurement, link: Link, options: argparse.Namespace) -> None:
    label = f"{name:<16}{link.round_trip_ms:4g} ms, {link.loss_percent:g} % loss:"
    try:
        with Wan(MACHINES) as wan:
            wan.set_link(range(MACHINES), *link)
            print(f"{label} {measure(wan, link, options)}, load {os.getloadavg()[0]:.1f}", flush=True)
    except Failure as failure:
        sys.exit(f"{label} FAILED: {failure}")


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--program", required=True, help="clustd")
    parser.add_argument("--service", required=True, help="stamp_service of the tests")
    parser.add_argument("--only", action="append", choices=("failover", "etcd", "calm"), help="may be repeated; default: all")
    parser.add_argument("--link", action="append", type=parse_link, metavar="MS[:PERCENT]", help="round trip and loss; may be repeated")
    parser.add_argument("--runs", type=int, default=7, help="power cuts on each network")
    parser.add_argument("--jobs", type=int, default=9, help="networks at a time; use 3 for an unoptimized build on two cores")
    parser.add_argument("--calm-seconds", type=int, default=300)
    parser.add_argument("--failover-within", default="2s")
    options = parser.parse_args()
    options.only = options.only or ["failover", "etcd", "calm"]
    if min(options.runs, options.jobs, options.calm_seconds) < 1:
        parser.error("--runs, --jobs and --calm-seconds must be at least 1")
    if os.geteuid() != 0:
        parser.error("network namespaces require root")
    for program in [options.program, options.service, *{"etcd"}.intersection(options.only)]:
        if not shutil.which(program):
            parser.error(f"{program} is missing; build or install it first")
    return options


def main() -> int:
    options = parse_options()
    plan: list[tuple[str, Measurement, list[Link]]] = [
        ("calm", measure_calm, CALM_LINKS), ("calm survivors", functools.partial(measure_calm, has_lost_one=True), CALM_LINKS),
        ("failover", measure_failover, FAILOVER_LINKS), ("etcd", measure_etcd, FAILOVER_LINKS)]
    steps.exit_on_signals()
    os.nice(-10)  # The delays should come from the network, not from other work on this host.
    jobs = [multiprocessing.get_context("fork").Process(target=report, args=(name, measure, link, options), daemon=True)
            for name, measure, links in plan if name.split()[0] in options.only for link in options.link or links]
    for job in jobs:
        if len(running := multiprocessing.active_children()) >= options.jobs:
            multiprocessing.connection.wait([other.sentinel for other in running])
        job.start()
        time.sleep(1)  # Clusters that start together would compete for the CPU in every round.
    for job in jobs:
        job.join()
    return int(any(job.exitcode for job in jobs))


if __name__ == "__main__":
    sys.exit(main())
