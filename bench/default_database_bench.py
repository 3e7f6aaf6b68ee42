#!/usr/bin/env python3
"""How much longer does a power cut last for a client that writes to PostgreSQL than for one that reads from nginx?

Both clusters are set up with `init` and `join`, and keep their defaults: replication is synchronous and encrypted.
It needs root, systemd, nginx and PostgreSQL."""

import argparse
import contextlib
import multiprocessing
import pathlib
import re
import statistics
import sys
import tempfile
import time

import web_bench
from database_cluster import MANUAL_PARAMETERS
from postgresql_bench import Client
from rig import hosts, steps
from rig.checks import until
from rig.hosts import Host, Lab
from rig.sandbox import skip_without_sandboxes
from web_bench import VIP


def measure_nginx(lab: Lab, runs: int) -> None:
    servers = [lab.add_host() for _ in range(3)]
    web_bench.set_up(servers)
    with web_bench.open_client(lab) as client:
        report("nginx, power cut", [web_bench.measure(servers, client, "power cut") for _ in range(runs)])


def set_up_database(servers: list[Host]) -> None:
    for host in servers:
        host.boot()
        host.set_up(f"until {hosts.PSQL} 'SELECT 1'; do sleep 0.2; done")
    first = servers[0]
    first.set_up(f"{hosts.PSQL} 'CREATE ROLE app LOGIN; CREATE TABLE written (number bigint); GRANT ALL ON written TO app'")
    first.set_up(f"echo 'host all app {hosts.NETWORK}.0/24 trust' >>{hosts.SETTINGS}/pg_hba.conf")
    output = first.set_up(f"clustd init --yes --vip {VIP}/24 --postgresql {hosts.CLUSTER}")
    for host, join in zip(servers[1:], re.findall(r"clustd join ws://.*", output), strict=True):
        host.set_up(join)


def measure_fault(servers: list[Host], client: Client, fault: str) -> float:
    """Returns the longest time between two commits, in seconds."""
    master = until("a host has the virtual IP", lambda: [host for host in servers if web_bench.holds_address(host)])[0]
    master.set_up("clustd status --wait 2m")
    time.sleep(1.5)  # A machine that has just started does not vote yet (V3).
    client.gap()
    if fault == "power cut":
        master.power_off()
    else:
        master.set_up("clustd switchover")
    gap = client.gap()
    if not master.is_on:
        master.boot()
    return gap


def measure_database(lab: Lab, runs: int) -> None:
    servers = [lab.add_host() for _ in range(3)]
    set_up_database(servers)
    host = lab.add_host("client")
    host.boot()
    client = Client(["nsenter", f"--net=/proc/{host.box.init}/ns/net"], f"host={VIP} user=app dbname=postgres {MANUAL_PARAMETERS}")
    client.start()
    try:
        for fault in ("power cut", "switchover"):
            report(f"PostgreSQL, {fault}", [measure_fault(servers, client, fault) for _ in range(runs)])
    finally:
        client.end()


def report(what: str, seconds: list[float]) -> None:
    print(f"{what}: median {statistics.median(seconds):.2f} s ({min(seconds):.2f} to {max(seconds):.2f})", flush=True)


def run_lab(program: str, runs: int, has_postgresql: bool) -> None:
    steps.exit_on_signals()
    with tempfile.TemporaryDirectory(prefix="clustd-lab-") as directory, contextlib.closing(Lab(pathlib.Path(directory), program, has_postgresql)) as lab:
        (measure_database if has_postgresql else measure_nginx)(lab, runs)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--program", required=True, help="clustd")
    parser.add_argument("--runs", type=int, default=7)
    options = parser.parse_args()
    skip_without_sandboxes()
    for has_postgresql in (False, True):
        # A lab moves its process into new namespaces.
        lab = multiprocessing.Process(target=run_lab, args=(options.program, options.runs, has_postgresql))
        lab.start()
        lab.join()
        if lab.exitcode != 0:
            return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
