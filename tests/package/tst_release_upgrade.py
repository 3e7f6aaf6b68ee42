#!/usr/bin/env python3
"""Does a machine that goes from Debian 12 to 13 under a running cluster come back with clustd, and do its services notice no more than the reboot?

Three clean machines, each with a systemd of its own; the service stamps the time while it runs. As root:

    tst_release_upgrade.py --packages build/package-bookworm-amd64 --next build/package-trixie-amd64

Both folders come from './dev package --release NAME'. Exit codes: 0 passed, 1 failed, 77 not possible here."""

import functools
import glob
import os
import shutil
import sys

from cluster import CONFIG, all_at_once, package_parser, play
from common_steps import installs, starts
from rig import steps
from rig.checks import check, run, until

SOURCES = "/etc/apt/sources.list"


def run_in(base, *words):
    """With the devices of this machine, which only the command sees there."""
    run("unshare", "--mount", "sh", "-c", 'mount --bind /dev "$0/dev" && exec chroot "$0" env DEBIAN_FRONTEND=noninteractive "$@"', base, *words, timeout=1800)


def download(packages, base):
    """What the way to Debian 13 takes, into the root below all machines, which cannot reach a mirror."""
    shutil.copytree(packages, os.path.join(base, "srv/next"), ignore=shutil.ignore_patterns("clustd"))
    here = os.path.join(base, SOURCES.lstrip("/"))
    os.rename(here, here + ".12")
    with open(here, "w", encoding="utf-8") as file:
        file.write("deb http://deb.debian.org/debian trixie main\ndeb [trusted=yes] file:/srv/next ./\n")
    new, = glob.glob(os.path.join(packages, "clustd_*.deb"))
    run_in(base, "apt-get", "update")
    for words in (["full-upgrade"], ["install", f"/srv/next/{os.path.basename(new)}"]):
        run_in(base, "apt-get", "-y", "--download-only", "--no-install-recommends", *words)
    os.rename(here, here + ".13")
    os.rename(here + ".12", here)


@steps.required
def bears_the_load(cluster):
    """The three machines share the processors here, which an upgrade of Debian needs for minutes."""
    config = cluster.config.replace("cluster:\n", "cluster:\n  failover_within: 30s\n", 1)
    check(f"no cluster in {config}", config != cluster.config)
    for machine in cluster.machines:
        machine.put(CONFIG, config)
    all_at_once(cluster.machines, lambda machine: machine.systemctl("restart", "clustd"))
    cluster.settled()


def release(machine):
    return machine.enter("sh", "-c", ". /etc/os-release; echo $VERSION_ID").stdout.strip()


def goes_on(cluster, machine):
    """As Debian's release notes have it."""
    machine.enter("cp", SOURCES + ".13", SOURCES)
    done = machine.enter("env", "DEBIAN_FRONTEND=noninteractive", "apt-get", "-y", "-o", "Dpkg::Options::=--force-confold", "--no-install-recommends",
        "full-upgrade", timeout=1800)
    check(f"{machine.name}: full-upgrade: {done.stdout[-3000:]}{done.stderr[-3000:]}", done.returncode == 0)
    check(f"{machine.name}: clustd does not run any more", machine.show("ActiveState") == "active")


def reboots(machine):
    check(f"{machine.name}: clustd does not stop", machine.systemctl("stop", "clustd").returncode == 0)
    machine.power_off()
    machine.start()
    until(f"{machine.name}: clustd is there after the reboot", lambda: machine.show("ActiveState") == "active")
    check(f"{machine.name}: no Debian 13", release(machine) == "13")
    check(f"{machine.name}: clustd is not that of Debian 13",
        machine.enter("dpkg-query", "-W", "-f=${Version}", "clustd").stdout.endswith("+debian13"))
    check(f"{machine.name}: the configuration is gone", machine.enter("ls", CONFIG).returncode == 0)


def a_follower_goes(cluster):
    """The third machine stays with Debian 12, and works with the others."""
    master = cluster.settled()
    machine = next(machine for machine in cluster.machines if machine is not master)
    cluster.stays(f"{machine.name} to Debian 13", lambda _: goes_on(cluster, machine))
    cluster.stays(f"{machine.name} reboots", lambda _: reboots(machine))


def the_master_goes(cluster):
    """Its services notice the reboot alone."""
    cluster.stays("the master to Debian 13", lambda master: goes_on(cluster, master))
    cluster.moves("the master reboots", reboots)


if __name__ == "__main__":
    story = [installs, starts, bears_the_load, a_follower_goes, the_master_goes]
    parser = package_parser(__doc__, story)
    parser.add_argument("--next", required=True, help="the same for Debian 13")
    options = parser.parse_args()
    sys.exit(play(story, options, prepare=functools.partial(download, options.next), keeps_disks=True))
