#!/usr/bin/env python3
"""Can the master always restart its systemd unit while the package is upgraded, and can a user after its removal? (G16)

    tst_gate_upgrade.py --packages build/package --earlier clustd_0.10.0_amd64.deb

Exit codes: 0 passed, 1 failed, 77 not possible here."""

import os
import sys

from cluster import CONFIG, package_parser, play, repacked
from rig.checks import check, until

WORKER = "[Service]\nExecStart=/programs/stamp_service /exchange/stamps\nRestart=always\n[Install]\nWantedBy=multi-user.target\n"
FIND_GATES = "find /etc/systemd /usr/local/lib -name '*start-gate*'"
STATUS = "/proc/$(systemctl show -P MainPID clustd)/exe status --wait 60s --for served"  # The installed program may be broken.


def shell(machine, line):
    done = machine.enter("sh", "-ec", line, timeout=300)
    check(f"{machine.name}: {line}: {done.stdout}{done.stderr}", done.returncode == 0)
    return done.stdout.strip()


def worker(machine):
    return int(shell(machine, "systemctl show -P MainPID worker"))


def has_gate(machine):
    return "clustd" in shell(machine, "systemctl show -P DropInPaths worker")


def await_service(machine):
    until("the service runs", lambda: shell(machine, STATUS) and worker(machine))


def survives(cluster, work):
    """The worker keeps running through work(machine), and restarts after a crash."""
    machine, = cluster.machines
    await_service(machine)
    before = worker(machine)
    work(machine)
    check("the worker was restarted", worker(machine) == before)
    shell(machine, f"kill -9 {before}")
    until("another worker", lambda: machine.serving() not in (None, before))
    return machine


def restart_with_gate(machine):
    shell(machine, "systemctl restart clustd")
    until("the gate", lambda: has_gate(machine))


def starts_with_the_earlier_release(cluster):
    machine, = cluster.machines
    machine.add(OPTIONS.earlier, "earlier.deb")
    machine.put("/etc/systemd/system/worker.service", WORKER)
    shell(machine, "apt-get install -y --allow-downgrades /programs/earlier.deb; systemctl enable --now worker; clustd init --yes --service worker; "
                   f"sed -i '/^cluster:/a\\  failover_within: 6s' {CONFIG}; systemctl restart clustd")
    until("the gate", lambda: has_gate(machine))


def an_upgrade_fails(cluster):
    broken = repacked(cluster.package, "0.11.0~", cluster.folder, [("usr/bin/clustd", "/bin/false")])
    machine = survives(cluster, lambda machine: check("the upgrade works", "NOT restarted" in machine.install(broken)))
    check("the gate is gone", has_gate(machine))


def an_upgrade_restarts_clustd_and_keeps_the_gate(cluster):
    machine, = cluster.machines
    check("clustd was not restarted", "clustd is restarted" in machine.install(cluster.package))
    until("the gate", lambda: has_gate(machine))
    survives(cluster, lambda machine: check("doctor misses the gate", "has no start gate" not in machine.clustd("doctor").stdout))


def the_unit_starts_by_hand_after_a_removal(cluster):
    machine, = cluster.machines
    restart_with_gate(machine)
    shell(machine, "systemctl enable worker; apt-get remove -y clustd 2>&1 | grep 'enable --now worker.service'; "
                   "rm -rf /run/clustd; ! systemctl is-enabled worker")
    check("files are left", not shell(machine, FIND_GATES))
    shell(machine, "systemctl start worker; systemctl is-active worker")


def a_removal_leaves_a_unit_that_was_taken_back(cluster):
    machine, = cluster.machines
    shell(machine, "apt-get install -y /programs/clustd.deb")
    restart_with_gate(machine)
    shell(machine, "systemctl stop clustd; clustd gate open; systemctl enable --now worker")
    before = worker(machine)
    shell(machine, "apt-get purge -y clustd; systemctl is-enabled worker")
    check("the worker was stopped", before and worker(machine) == before)
    check("files are left", not shell(machine, FIND_GATES))


STORY = [starts_with_the_earlier_release, an_upgrade_fails, an_upgrade_restarts_clustd_and_keeps_the_gate,
         the_unit_starts_by_hand_after_a_removal, a_removal_leaves_a_unit_that_was_taken_back]

if __name__ == "__main__":
    parser = package_parser(__doc__, STORY)
    parser.add_argument("--earlier", required=True, type=os.path.abspath, help="the package of the previous release")
    OPTIONS = parser.parse_args()
    sys.exit(play(STORY, OPTIONS, count=1))
