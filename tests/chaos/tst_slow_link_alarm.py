#!/usr/bin/env python3
"""Does every machine report that a link between the two followers is too slow for a failover?"""

import os
import subprocess
import sys

from rig import steps
from rig.checks import check, until
from rig.wan import Wan
from rig.worker_cluster import PATIENCE, open_workers

DISTANT_PAIR = (1, 2)


def problems_on(cluster, machine):
    return {problem["code"]: problem for problem in cluster.status(machine).get("problems", [])}


def promises_no_failover(cluster):
    cluster.serving()
    for machine in cluster.machines:
        until("the slow link is the worst problem", lambda: list(problems_on(cluster, machine))[:1] == ["link-slow"], PATIENCE)
        check("no machine may fail", cluster.status(machine)["can_lose"] == 0)
    until("whatif names the link", lambda: "too slow" in cluster.command(0, "whatif", "--down", "cm-1").stdout, PATIENCE)


def explains_the_failed_election(cluster):
    cluster.power_off(0)
    problem = until("the election is overdue", lambda: problems_on(cluster, 1).get("election-failed"), PATIENCE)
    check(f"the link is not named: {problem}", "too slow" in problem["cause"] and "failover_within: 10s" in problem["remedy"])


def recovers_with_the_link(cluster):
    cluster.network.set_link(DISTANT_PAIR, 20)
    cluster.serving()
    until("the alarm clears", lambda: "link-slow" not in problems_on(cluster, 1), PATIENCE)


def main():
    story = [promises_no_failover, explains_the_failed_election, recovers_with_the_link]
    parser = steps.parser(__doc__, story)
    parser.add_argument("--program", required=True, help="clustd")
    parser.add_argument("--service", required=True, help="stamp_service of the tests")
    options = parser.parse_args()
    probe = subprocess.run("unshare --net ip tuntap add mode tap", shell=True, capture_output=True, check=False)
    steps.skip_unless(os.geteuid() == 0 and probe.returncode == 0, "root, network namespaces and TAP devices")
    steps.exit_on_signals()
    with Wan(3) as wan:
        wan.set_link(DISTANT_PAIR, 1000)
        with open_workers(wan, options.program, options.service) as cluster:
            if code := steps.run(story, options, cluster):
                cluster.print_logs()
            return code


if __name__ == "__main__":
    sys.exit(main())
