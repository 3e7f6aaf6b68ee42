#!/usr/bin/env python3
"""Do a switchover and a failover work with the default settings when the machines are 250 ms apart?"""

import os
import subprocess
import sys

from rig import steps
from rig.checks import check, until
from rig.wan import Wan
from rig.worker_cluster import PATIENCE, open_workers

ROUND_TRIP_MS = 250


def elects_a_master(cluster):
    cluster.serving(seconds=2)
    cluster.wait_until_redundant()


def switches_over_to_a_distant_machine(cluster):
    master = cluster.serving().machine
    successor = max(set(cluster.machines) - {master})  # An ordinary election would prefer the other follower.
    done = cluster.command(master, "switchover", "--to", f"cm-{successor + 1}")
    check(f"the switchover failed: {done}", done.returncode == 0)
    until("the successor serves", lambda: cluster.runs()[-1].machine == successor, PATIENCE)


def survives_a_power_cut(cluster):
    master = cluster.serving().machine
    cluster.power_off(master)
    check("a survivor serves for several leases", cluster.serving(seconds=3).machine != master)


def main():
    story = [elects_a_master, switches_over_to_a_distant_machine, survives_a_power_cut]
    parser = steps.parser(__doc__, story)
    parser.add_argument("--program", required=True, help="clustd")
    parser.add_argument("--service", required=True, help="stamp_service of the tests")
    options = parser.parse_args()
    probe = subprocess.run("unshare --net ip tuntap add mode tap", shell=True, capture_output=True, check=False)
    steps.skip_unless(os.geteuid() == 0 and probe.returncode == 0, "root, network namespaces and TAP devices")
    steps.exit_on_signals()
    with Wan(3) as wan:
        wan.set_link(range(3), ROUND_TRIP_MS)
        with open_workers(wan, options.program, options.service) as cluster:
            if code := steps.run(story, options, cluster):
                cluster.print_logs()
            return code


if __name__ == "__main__":
    sys.exit(main())
