#!/usr/bin/env python3
"""Does a cluster with `type: check` work from `init` to `leave --all`, with a witness and through a network outage? (R8, R9)

    tst_systemd_checks.py --program build/dev/bin/clustd

Exit codes: 0 passed, 1 failed, 77 not possible here (not root, no systemd, no namespaces).
"""

import shlex
import sys

from rig import hosts, steps
from rig.hosts import CONFIG
from rig.shell import expect, invite, run, status, until

VIP = f"{hosts.NETWORK}.100"
CHECK = "test ! -e '/var/down: #%1'"
INIT = f"clustd init --yes --vip {VIP}/24 --check"
COPIES = "  - {name: copies, type: check, check: '! cat /var/healing', user: nobody, redundancy: true, on_failure: ignore, on_witness: true}\n"


def set_up(lab):
    first, second, witness = (lab.add_host() for _ in range(3))
    for host in lab.hosts:
        host.boot()
    expect(witness, "touch '/var/down: #%1'")
    expect(first, f"{INIT} {shlex.quote(CHECK)}")
    expect(first, f"{INIT} {shlex.quote(CHECK)} --if-needed")
    expect(first, f"{INIT} true --if-needed", 1, "no driver runs the check")
    expect(first, f"{INIT} {shlex.quote(CHECK)} --redundancy --if-needed", 1, "with 'redundancy: true'")
    expect(second, f"{INIT.removesuffix('--check')} --redundancy", 2, "needs a check")
    expect(second, invite(first))
    expect(witness, f"{invite(first)} --witness")
    first.write(CONFIG, first.read(CONFIG) + COPIES)
    expect(first, "clustd apply --yes && clustd status --wait 100s && clustd check --peers")


def the_witness_counts_for_redundancy(lab):
    first, _, witness = lab.hosts
    expect(witness, "echo the arbiter is down >/var/healing")
    until("the alarm", lambda: "the arbiter is down" in run(first, "clustd status").stdout)
    expect(first, "clustd maintenance on", 1, "copies fails on cm-3")
    expect(witness, "rm /var/healing; clustd status --wait 100s")


def checks_continue_during_an_outage(lab):
    first, second, _ = lab.hosts
    expect(first, "clustd switchover --if-needed --to cm-1")
    until("the service can be suspended", lambda: status(first).get("suspends"))
    lab.unplug_all()
    expect(first, "touch '/var/down: #%1'")
    until("the alarm", lambda: "check-failed" in run(first, "clustd status").stdout)
    lab.plug_in_all()
    until("the address moves", lambda: expect(second, f"ip -o address show to {VIP}"))


def a_cluster_without_redundancy_can_be_dissolved(lab):
    second = lab.hosts[1]
    expect(second, "touch /var/healing")
    until("the alarm", lambda: "redundancy-lost" in run(second, "clustd status").stdout)
    expect(second, "clustd leave --all --yes")


STORY = [set_up, the_witness_counts_for_redundancy, checks_continue_during_an_outage, a_cluster_without_redundancy_can_be_dissolved]

if __name__ == "__main__":
    parser = steps.parser(__doc__, STORY)
    parser.add_argument("--program", required=True)
    sys.exit(hosts.play(STORY, parser.parse_args()))
