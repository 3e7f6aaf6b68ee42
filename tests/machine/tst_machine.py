#!/usr/bin/env python3
"""Does a cluster keep its promises where a kernel panics, a power supply fails, and a watchdog resets what hangs?

One machine with a kernel of its own, emulated, and two of tests/package; the service stamps the time while it runs. As root:

    tst_machine.py --packages build/package

Exit codes: 0 passed, 1 failed, 77 not possible here."""

import sys

from emulated_steps import KEYS, emulated, fails, is_rebooted, lead, loses_its_power, main, may_fail
from cluster import CONFIG, DRIVERS, all_at_once, config_of
from rig.checks import check, until

LAST_NETS = "watchdog: /dev/watchdog\nlast_resort: reset\n"
BESIDE = "[Unit]\nDefaultDependencies=no\n[Service]\nExecStart=/bin/sleep infinity\n"
# For the test's own files; what the package recommends must work without.
DROP_IN = "[Service]\nReadWritePaths=/exchange\nDeviceAllow=char-virtio-portsdev rw\n"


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
        check(f"{machine.name}: {done.stderr}", done.returncode == 0)
    lead(cluster)
    check("there is an alarm", "ALARM" not in emulated(cluster).done("status"))
    emulated(cluster).enter("sync")  # Else the first reset takes it away


def bears_a_busy_systemd(cluster):
    """One slow answer takes no machine out."""
    machine = emulated(cluster)
    lead(cluster)
    cluster.machines[0].done("switchover", "--to", cluster.machines[0].name)
    for _ in range(3):
        machine.enter("sh", "-c", "systemctl daemon-reload & systemctl daemon-reload & clustd reload; wait")
    check("it cannot serve", "cannot-serve" not in machine.done("status"))


def uses_a_new_library(cluster):
    """As after an upgrade of Qt, when needrestart looks for whoever still has the old file."""
    lead(cluster)
    replace = "file=$(readlink -f /usr/lib/*/libQt6Core.so.6); cp $file $file.new; mv $file.new $file; needrestart -r a"
    # What listens on the network; the rest follows once another machine is master.
    stale = "for p in /proc/[0-9]*; do [ \"$(cat $p/comm)\" = clustd ] && grep -l 'Qt6Core.*(deleted)' $p/maps; done"

    def renew(machine):
        said = machine.enter("sh", "-c", replace)
        until(f"clustd uses the new file: {said.stdout}{said.stderr}", lambda: not machine.enter("sh", "-c", stale).stdout)

    cluster.stays("needrestart after a new library", renew)


def panics(cluster):
    fails(cluster, "kernel panic", lambda it: may_fail(it, "sh", "-c", "echo 1 >/proc/sys/kernel/sysrq; echo c >/proc/sysrq-trigger"))


def hangs(cluster):
    """Nobody is left who could stop the service but the watchdog."""
    fails(cluster, "clustd stopped as a whole", lambda it: may_fail(it, "sh", "-c",
        "for p in /proc/[0-9]*; do case $(cat $p/comm) in clustd*) kill -STOP ${p#/proc/} ;; esac; done"))


STORY = [starts_as_packaged, bears_a_busy_systemd, uses_a_new_library, is_rebooted, loses_its_power, panics, hangs]


if __name__ == "__main__":
    sys.exit(main(__doc__, STORY))
