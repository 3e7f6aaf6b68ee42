#!/usr/bin/env python3
"""Do the packages install, upgrade and go as an administrator expects, and does the service never run twice meanwhile?

Three clean machines, each with a systemd of its own; the service stamps the time while it runs. As root:

    tst_package.py --packages build/package

Exit codes: 0 passed, 1 failed, 77 not possible here."""

import pathlib
import re
import subprocess
import sys
import tempfile

from cluster import CONFIG, package_parser, play, repacked
from common_steps import INSTANCES, all_killed, has_more_instances, installs, members_of_the_group_are_let_in, services, starts
from rig import steps
from rig.checks import check


def pages_lead_somewhere(cluster):
    """The manual is read on the server, where the sources are not."""
    with tempfile.TemporaryDirectory() as folder:
        for package in (cluster.package, *pathlib.Path(cluster.package).parent.glob("clustd-monitor_*.deb")):
            subprocess.run(["dpkg-deb", "-x", package, folder], check=True)
        pages = list(pathlib.Path(folder, "usr/share/doc").rglob("*.md"))
        broken = [f"{page.name}: {link}" for page in pages for link in re.findall(r"\]\((?!https?:)([^)#]+)", page.read_text(encoding="utf-8"))
                  if not (page.parent / link).exists()]
        check(f"links that lead nowhere: {broken}", pages and not broken)
        check("the package contains a Python cache", not list(pathlib.Path(folder).rglob("__pycache__")))


def restarted_with_a_faulty_file(cluster):
    def work(master):
        master.put(CONFIG, "server: {bind_port: 70000}\n")
        check("a restart with a faulty file succeeds", master.systemctl("restart", "clustd").returncode != 0)

    old = cluster.moves("restart with a faulty file", work)
    check("not shown as failed", "clustd.service" in old.systemctl("--failed").stdout)
    old.put(CONFIG, cluster.config)
    check("it does not start again", old.systemctl("start", "clustd").returncode == 0)


def upgraded_with_a_faulty_file(cluster):
    """What runs goes on running, and that is said."""
    def work(master):
        guard = master.show("MainPID")
        master.put(CONFIG, cluster.config + "  - {name: x, type: nonsense}\n")
        said = master.install(repacked(cluster.package, "99.1", cluster.folder))
        check(f"it does not say what is wrong: {said}", "NOT restarted" in said and "nonsense" in said)
        check("the daemon is another", master.show("MainPID") == guard)
        master.put(CONFIG, cluster.config)

    cluster.stays("upgrade with a faulty file", work)


@steps.required
def run_as_another_user(cluster):
    """A follower that is not root's is upgraded like the others."""
    def work(master):
        machine = next(machine for machine in cluster.machines if machine is not master)
        machine.systemctl("disable", "--now", "clustd", *(f"clustd@{name}" for name in INSTANCES))
        machine.put("/etc/systemd/system/clustd.service.d/user.conf", "[Service]\nUser=daemon\n")
        machine.enter("chown", "daemon", CONFIG)
        machine.enter("chmod", "-R", "a+rwX", "/exchange")
        machine.systemctl("daemon-reload")
        done = machine.systemctl("start", "clustd")
        check(f"{machine.name}: {done.stderr}", done.returncode == 0)

    cluster.stays("a follower becomes another user's", work)


def upgraded(cluster):
    before = services(cluster)
    cluster.upgrade(repacked(cluster.package, "99.2", cluster.folder))
    check(f"services were restarted: {before} {services(cluster)}", services(cluster) == before)
    for machine in cluster.machines:
        check("not every instance serves", machine.clustd("status", "--all").returncode == 0)


def upgraded_as_another_user(cluster):
    cluster.upgrade(repacked(cluster.package, "99.3", cluster.folder))


def removed(cluster):
    """The other two go on; what the machine knows stays until it is purged."""
    def work(master):
        done = master.enter("apt-get", "remove", "-y", "clustd", timeout=300)
        check(f"apt-get remove: {done.stdout}{done.stderr}", done.returncode == 0)

    old = cluster.moves("removal on the master", work)
    left = old.enter("sh", "-c", "cat /proc/[0-9]*/comm | grep -E '^(clustd|stamp)'").stdout
    check(f"still running: {left}", not left)
    check("configuration or state are gone", old.enter("ls", CONFIG, "/var/lib/clustd/vote").returncode == 0)
    purge = old.enter("apt-get", "purge", "-y", "clustd", timeout=300)
    check(f"apt-get purge: {purge.stdout}{purge.stderr}", purge.returncode == 0)
    check(f"it does not say what it deletes: {purge.stdout}",
        all(f"Removing {place}:" in purge.stdout for place in ("/etc/clustd", "/var/lib/clustd")))
    check("something is left", not old.enter("sh", "-c", "ls -d /etc/clustd /var/lib/clustd /usr/lib/systemd/system/clustd*").stdout)


STORY = [pages_lead_somewhere, installs, starts, members_of_the_group_are_let_in, all_killed, restarted_with_a_faulty_file,
    upgraded_with_a_faulty_file, has_more_instances, upgraded, run_as_another_user, upgraded_as_another_user, removed]


if __name__ == "__main__":
    sys.exit(play(STORY, package_parser(__doc__, STORY).parse_args()))
