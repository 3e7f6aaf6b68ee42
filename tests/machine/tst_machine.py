#!/usr/bin/env python3
"""Does a cluster keep its promises where a kernel panics, a power supply fails, and a watchdog resets what hangs?

One machine with a kernel of its own, emulated, and two of tests/package; the service stamps the time while it runs. As root:

    tst_machine.py --packages build/package

Exit codes: 0 passed, 1 failed, 77 not possible here."""

import argparse
import json
import re
import shutil
import subprocess
import sys

from virtual import Machine, VirtualMachine, image, lab
from cluster import CONFIG, DRIVERS, SKIP, all_at_once, config_of, play

KEYS = "  failover_within: 10s\n"  # An emulated machine is held up for seconds
LAST_NETS = "watchdog: /dev/watchdog\nlast_resort: reset\n"
BESIDE = "[Unit]\nDefaultDependencies=no\n[Service]\nExecStart=/bin/sleep infinity\n"
# For the test's own files; what the package recommends must work without.
DROP_IN = "[Service]\nReadWritePaths=/exchange\nDeviceAllow=char-virtio-portsdev rw\n"


def emulated(cluster):
    return cluster.machines[-1]


def lead(cluster):
    """Makes the emulated machine master."""
    machine = emulated(cluster)
    if cluster.settled() is not machine:
        lab.until("the waiting after its start is over", lambda: any(node["id"] == machine.name and node["uptime_s"] > 25
            for node in json.loads(cluster.machines[0].done("status", "--json"))["nodes"]), 60)
        lab.until("it has cleaned up", lambda: cluster.machines[0].clustd("switchover", "--to", machine.name, "--dry-run").returncode == 0,
            machine.settles_within)
        cluster.machines[0].done("switchover", "--to", machine.name, "--wait", "110s")
    lab.until(f"{machine.name} serves", lambda: cluster.settled() is machine, 60)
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
        lab.check(f"{one.name} takes it for a switchover: {why}", "switchover" not in why)
    story = [line for line in cluster.machines[0].done("events", "--stories").splitlines() if "Failover" in line][-1]
    # A service may outlive the clustd from whose last word that is counted.
    told = re.search(r"([0-9.]+) s without service", story)
    lab.check(f"{gap:.1f} s without service, and the story says: {story}", told and -1 < float(told[1]) - gap < 3)


def may_fail(machine, *command):
    """A command of which the machine may not survive to tell."""
    try:
        machine.enter(*command, timeout=10)
    except subprocess.TimeoutExpired:
        pass


# ---- the story


def starts_as_packaged(cluster):
    """A watchdog and a reset of last resort need nothing but the package's own unit."""
    all_at_once(cluster.machines, lambda machine: machine.install(cluster.package))
    secret = cluster.machines[0].done("keygen").strip()
    for machine in cluster.machines:
        keys = KEYS + (LAST_NETS if machine is emulated(cluster) else "")
        machine.put(CONFIG, config_of(cluster, machine, secret, DRIVERS + "  - {name: beside, type: systemd, unit: beside}\n", keys))
        machine.put("/etc/systemd/system/beside.service", BESIDE)
        machine.put("/etc/systemd/system/clustd.service.d/test.conf", DROP_IN)
        machine.systemctl("daemon-reload")
        done = machine.systemctl("enable", "--now", "clustd")
        lab.check(f"{machine.name}: {done.stderr}", done.returncode == 0)
    lead(cluster)
    lab.check("there is an alarm", "ALARM" not in emulated(cluster).done("status"))
    emulated(cluster).enter("sync")  # Else the first reset takes it away


def bears_a_busy_systemd(cluster):
    """One slow answer takes no machine out."""
    machine = emulated(cluster)
    lead(cluster)
    cluster.machines[0].done("switchover", "--to", cluster.machines[0].name)
    for _ in range(3):
        machine.enter("sh", "-c", "systemctl daemon-reload & systemctl daemon-reload & clustd reload; wait")
    lab.check("it cannot serve", "cannot-serve" not in machine.done("status"))


def uses_a_new_library(cluster):
    """As after an upgrade of Qt, when needrestart looks for whoever still has the old file."""
    lead(cluster)
    replace = "file=$(readlink -f /usr/lib/*/libQt6Core.so.6); cp $file $file.new; mv $file.new $file; needrestart -r a"
    # What listens on the network; the rest follows once another machine is master.
    stale = "for p in /proc/[0-9]*; do [ \"$(cat $p/comm)\" = clustd ] && grep -l 'Qt6Core.*(deleted)' $p/maps; done"

    def renew(machine):
        said = machine.enter("sh", "-c", replace)
        lab.until(f"clustd uses the new file: {said.stdout}{said.stderr}", lambda: not machine.enter("sh", "-c", stale).stdout)

    cluster.stays("needrestart after a new library", renew)


def is_rebooted(cluster):
    machine = lead(cluster)
    cluster.moves("reboot", lambda it: may_fail(it, "systemctl", "reboot"))
    machine.boot_again()
    cluster.settled()


def loses_its_power(cluster):
    """Just after it has become master, and with it its last events."""
    fails(cluster, "power cut", lambda machine: machine.process.kill())
    log = emulated(cluster).enter("journalctl", "-b", "-u", "clustd", "--no-pager").stdout
    lab.check(f"the journal is not clean: {log}", "not events" not in log)


def panics(cluster):
    fails(cluster, "kernel panic", lambda it: may_fail(it, "sh", "-c", "echo 1 >/proc/sys/kernel/sysrq; echo c >/proc/sysrq-trigger"))


def hangs(cluster):
    """Nobody is left who could stop the service but the watchdog."""
    fails(cluster, "clustd stopped as a whole", lambda it: may_fail(it, "sh", "-c",
        "for p in /proc/[0-9]*; do case $(cat $p/comm) in clustd*) kill -STOP ${p#/proc/} ;; esac; done"))


STORY = [starts_as_packaged, bears_a_busy_systemd, uses_a_new_library, is_rebooted, loses_its_power, panics, hangs]


def main(doc, story, more=(), kind=Machine):
    """@param more packages for the emulated machine @param kind of the two others"""
    parser = argparse.ArgumentParser(description=doc.splitlines()[0])
    parser.add_argument("--packages", required=True, help="folder with clustd_*.deb")
    parser.add_argument("--release", default="bookworm", help="of Debian, for which they are")
    options = parser.parse_args()
    for tool in ("qemu-system-x86_64", "mke2fs", "ssh"):
        if not shutil.which(tool):
            print(f"skipped: needs {tool}")
            return SKIP

    def with_a_kernel(package, cables):
        address = cables.address(2)
        return VirtualMachine("cm-3", image(options.release, package, address, more), cables.bridge, address)

    return play(story, options.packages, options.release, last=with_a_kernel, kind=kind)


if __name__ == "__main__":
    sys.exit(main(__doc__, STORY))
