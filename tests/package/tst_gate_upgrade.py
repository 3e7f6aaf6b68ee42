#!/usr/bin/env python3
"""Can the master always restart its systemd unit while the package moves to and from a release without start gates? (G16)

    tst_gate_upgrade.py --packages build/package --earlier clustd_0.9.0_amd64.deb

Exit codes: 0 passed, 1 failed, 77 not possible here."""

import os
import sys

from cluster import CONFIG, package_parser, play, repacked
from rig.checks import check, until

WORKER = "[Service]\nExecStart=/programs/stamp_service /exchange/stamps\nRestart=always\n[Install]\nWantedBy=multi-user.target\n"
DOWNGRADE = "apt-get install -y --allow-downgrades /programs/earlier.deb"
FIND_GATES = "find /etc/systemd /usr/local/lib -name '*start-gate*'"
STATUS = "/proc/$(systemctl show -P MainPID clustd)/exe status --wait 60s --for served"  # The installed program may be broken.
REPLACE_PROGRAM = "dpkg-deb -x /programs/{}.deb /tmp/unpacked; mv /tmp/unpacked/usr/bin/clustd /usr/bin/; rm -r /tmp/unpacked"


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
    shell(machine, f"{DOWNGRADE}; systemctl enable --now worker; clustd init --yes --service worker; "
                   f"sed -i '/^cluster:/a\\  failover_within: 6s' {CONFIG}; systemctl restart clustd")


def an_upgrade_fails(cluster):
    broken = repacked(cluster.package, "0.10.0", cluster.folder, [("usr/bin/clustd", "/bin/false")])
    machine = survives(cluster, lambda machine: check("the upgrade works", "NOT restarted" in machine.install(broken)))
    check("the earlier runner has a gate", not has_gate(machine))


def an_upgrade_restarts_clustd_and_installs_the_gate(cluster):
    machine, = cluster.machines
    check("clustd was not restarted", "clustd is restarted" in machine.install(cluster.package))
    until("the gate", lambda: has_gate(machine))
    survives(cluster, lambda machine: check("doctor misses the gate", "has no start gate" not in machine.clustd("doctor").stdout))


def a_downgrade_removes_the_gate(cluster):
    machine, = cluster.machines
    shell(machine, "systemctl enable worker; systemctl revert worker")
    check("revert has deleted the gate", has_gate(machine))
    await_service(machine)
    shell(machine, f"{DOWNGRADE} 2>&1 | grep 'disabled worker.service'; ! systemctl is-enabled worker")
    check("files are left", not shell(machine, FIND_GATES))
    survives(cluster, lambda machine: check("the gate is left", not has_gate(machine)))


def a_dependency_strands_no_gate_at_a_downgrade(cluster):
    machine, = cluster.machines
    machine.upgrade(cluster.package)
    restart_with_gate(machine)
    machine.put("/etc/systemd/system/app.target", "[Unit]\nWants=worker.service\n")
    await_service(machine)
    shell(machine, f"systemctl start app.target; {DOWNGRADE} 2>&1 | grep 'app.target can start it'")
    check("files are left", not shell(machine, FIND_GATES))
    shell(machine, "systemctl stop app.target; rm /etc/systemd/system/app.target; systemctl daemon-reload; systemctl restart clustd")
    survives(cluster, lambda machine: check("the gate is left", not has_gate(machine)))


def a_program_that_is_replaced_by_hand_finds_the_gate_open(cluster):
    machine, = cluster.machines
    machine.upgrade(cluster.package)
    shell(machine, "clustd pause")
    restart_with_gate(machine)
    shell(machine, REPLACE_PROGRAM.format("earlier"))
    check("the earlier program does not refuse a live upgrade", machine.clustd("upgrade").returncode == 1)
    shell(machine, "systemctl restart clustd; clustd resume")
    survives(cluster, lambda machine: shell(machine, "cmp /usr/bin/clustd /proc/$(systemctl show -P MainPID clustd)/exe"))
    shell(machine, REPLACE_PROGRAM.format("clustd"))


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


STORY = [starts_with_the_earlier_release, an_upgrade_fails, an_upgrade_restarts_clustd_and_installs_the_gate, a_downgrade_removes_the_gate,
         a_dependency_strands_no_gate_at_a_downgrade, a_program_that_is_replaced_by_hand_finds_the_gate_open,
         the_unit_starts_by_hand_after_a_removal, a_removal_leaves_a_unit_that_was_taken_back]

if __name__ == "__main__":
    parser = package_parser(__doc__, STORY)
    parser.add_argument("--earlier", required=True, type=os.path.abspath, help="the package of version 0.9.0")
    OPTIONS = parser.parse_args()
    sys.exit(play(STORY, OPTIONS, count=1))
