"""The steps and the entry point that the tests with an emulated machine share."""

import json
import re
import shutil
import subprocess

from virtual import Machine, VirtualMachine, image
from cluster import package_parser, play
from rig import steps
from rig.checks import Timeout, check, until

# The emulated machine stalls for seconds. On a slow host, it needs about 5 s to replace its daemon, and the lease must outlast that.
KEYS = "  failover_within: 20s\n"


def emulated(cluster):
    return cluster.machines[-1]


def await_eligibility(cluster, machine):
    """Waits until the machine has cleaned up and has passed its preflight checks."""
    def dry_run():
        return cluster.machines[0].clustd("switchover", "--to", machine.name, "--dry-run")

    try:
        until(f"a switchover to {machine.name} is possible", lambda: dry_run().returncode == 0, machine.settles_within)
    except Timeout as timeout:
        raise Timeout(f"{timeout}: {dry_run().stderr}") from None


def lead(cluster):
    """Makes the emulated machine master."""
    machine = emulated(cluster)
    if cluster.settled() is not machine:
        until("the waiting after its start is over", lambda: any(node["id"] == machine.name and node["uptime_s"] > 25
            for node in json.loads(cluster.machines[0].done("status", "--json"))["nodes"]), 60)
        await_eligibility(cluster, machine)
        moved = cluster.machines[0].enter("clustd", "switchover", "--to", machine.name, "--wait", "110s", timeout=120)
        check(f"the switchover failed: {moved.stdout}{moved.stderr}", moved.returncode == 0)
    until(f"{machine.name} serves", lambda: cluster.settled() is machine, 60)
    return machine


def fails(cluster, what, work):
    """Lets it fail as master: another one takes over, says for how long nobody served, and the old one follows it."""
    machine = lead(cluster)
    cluster.moves(what, work)
    gap = float(cluster.rows[-1][1].split()[0]) / 1000
    machine.boot_again()
    cluster.settled()
    for one in cluster.machines:
        why = one.done("status")
        check(f"{one.name} takes it for a switchover: {why}", "switchover" not in why)
    story = [line for line in cluster.machines[0].done("events", "--stories").splitlines() if "Failover" in line][-1]
    # A service may outlive the clustd from whose last word that is counted.
    told = re.search(r"([0-9.]+) s without service", story)
    check(f"{gap:.1f} s without service, and the story says: {story}", told and -1 < float(told[1]) - gap < 3)


def may_fail(machine, *command):
    """A command of which the machine may not survive to tell."""
    try:
        machine.enter(*command, timeout=10)
    except subprocess.TimeoutExpired:
        pass


def is_rebooted(cluster):
    machine = lead(cluster)
    cluster.moves("reboot", lambda it: may_fail(it, "systemctl", "reboot"))
    machine.boot_again()
    cluster.settled()


def loses_its_power(cluster):
    """Just after it has become master, and with it its last events."""
    fails(cluster, "power cut", lambda machine: machine.process.kill())
    log = emulated(cluster).enter("journalctl", "-b", "-u", "clustd", "--no-pager").stdout
    check(f"the journal is not clean: {log}", "not events" not in log)


def main(doc, story, more=(), kind=Machine):
    """@param more packages for the emulated machine @param kind of the two others"""
    options = package_parser(doc, story).parse_args()
    for tool in ("qemu-system-x86_64", "mke2fs", "ssh"):
        steps.skip_unless(shutil.which(tool), tool)

    def with_a_kernel(package, cables):
        address = cables.address(2)
        return VirtualMachine("cm-3", image(options.release, package, address, more), cables.bridge, address)

    return play(story, options, last=with_a_kernel, kind=kind)
