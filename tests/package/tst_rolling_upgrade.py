#!/usr/bin/env python3
"""Does a cluster of an earlier release keep serving while it is upgraded machine by machine, and do old and new machines work together?

Three clean machines, each with a systemd of its own; the service stamps the time while it runs. As root:

    tst_rolling_upgrade.py --packages build/package --earlier REVISION

The first run builds the package of that revision.
Exit codes: 0 passed, 1 failed, 77 not possible here."""

import functools
import re
import signal
import subprocess
import sys

from cluster import CONFIG, DROP_IN, all_at_once, config_of, package_parser, play
from rig import ROOT, steps
from rig.checks import check, until

UNIT = "clustd.service"


def starts_with_the_earlier_release(options, cluster):
    package = subprocess.check_output([ROOT / ".dev/earlier-package", options.earlier, options.release], text=True).strip()
    all_at_once(cluster.machines, lambda machine: machine.install(package))
    secret = cluster.machines[0].done("keygen").strip()
    for machine in cluster.machines:
        machine.put(CONFIG, config_of(cluster, machine, secret))
        machine.put(f"/etc/systemd/system/{UNIT}.d/paths.conf", DROP_IN)
        machine.systemctl("daemon-reload")
        done = machine.systemctl("enable", "--now", "clustd")
        check(f"{machine.name}: {done.stderr}", done.returncode == 0)
    cluster.settled()


def agree(cluster):
    """Old and new machines see the same master, and nothing to complain of."""
    master = cluster.settled()
    for machine in cluster.machines:
        until(f"{machine.name} sees a healthy cluster with master {master.name}",
            lambda machine=machine: machine.clustd("status").stdout.startswith(f"OK: {master.name} is master"))


@steps.required
def followers_are_upgraded(cluster):
    """First one new machine among two old ones, then one old machine, the master, among two new ones."""
    for machine in [machine for machine in cluster.machines if machine is not cluster.master()]:
        cluster.stays(f"upgrade of {machine.name}", lambda _, machine=machine: machine.upgrade(cluster.package))
        agree(cluster)


def the_role_moves_between_releases(cluster):
    """As it may on any day until somebody upgrades the last machine."""
    last = cluster.moves("switchover from old to new", lambda old: old.done("switchover"))
    agree(cluster)
    cluster.moves("switchover from new to old", lambda new: new.done("switchover", "--to", last.name))
    agree(cluster)
    cluster.moves("kill -9 of everything on the old one", lambda old: old.kill(signal.SIGKILL, old.members()))
    agree(cluster)
    cluster.moves("switchover to the old one again", lambda new: new.done("switchover", "--to", last.name))


def runner_protocol(*revision):
    """Returns the version in that revision, or in the checkout. A revision without a runner has none."""
    found = subprocess.run(["git", "-C", ROOT, "grep", "-h", "kProtocolVersion = ", *revision, "--", "clustd-core/runner"], stdout=subprocess.PIPE, text=True, check=False)
    return re.findall(r"= (.*);", found.stdout)


def the_master_is_upgraded(options, cluster):
    """The service keeps running if the old runner understands the new daemon. Otherwise the master hands over."""
    expect = cluster.stays if runner_protocol(options.earlier) == runner_protocol() else cluster.moves
    expect("upgrade of the old master", lambda old: old.upgrade(cluster.package))
    agree(cluster)


if __name__ == "__main__":
    story = [starts_with_the_earlier_release, followers_are_upgraded, the_role_moves_between_releases, the_master_is_upgraded]
    parser = package_parser(__doc__, story)
    parser.add_argument("--earlier", required=True, help="the revision of an earlier release")
    options = parser.parse_args()
    first, last = (functools.update_wrapper(functools.partial(step, options), step) for step in (story[0], story[-1]))
    sys.exit(play([first, *story[1:-1], last], options))
