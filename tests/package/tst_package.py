#!/usr/bin/env python3
"""Do the packages install, upgrade and go as an administrator expects, and does the service never run twice meanwhile?

Three clean machines, each with a systemd of its own; the service stamps the time while it runs. As root:

    tst_package.py --packages build/package

Exit codes: 0 passed, 1 failed, 77 not possible here."""

import argparse
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import time

from cluster import CONFIG, COUNT, DRIVERS, DROP_IN, all_at_once, lab, network, play, repacked


INSTANCES = ["db", "web"]


def installs(cluster):
    """Nothing runs before there is a configuration, and who starts it all the same hears why it cannot."""
    def work(machine):
        machine.install(cluster.package)
        state = machine.systemctl("is-enabled", "clustd").stdout.strip(), machine.show("ActiveState")
        lab.check(f"{machine.name}: after the installation it is {state}", state == ("disabled", "inactive"))
        lab.check("it starts without a configuration", machine.systemctl("start", "clustd").returncode != 0)
        said = machine.enter("journalctl", "-u", "clustd", "--no-pager").stdout
        lab.check(f"it does not say what is missing: {said}", "no configuration" in said)
        machine.systemctl("reset-failed", "clustd")

    all_at_once(cluster.machines, work)


def pages_lead_somewhere(cluster):
    """The manual is read on the server, where the sources are not."""
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run(["dpkg-deb", "-x", cluster.package, folder], check=True)
        pages = list(pathlib.Path(folder, "usr/share/doc/clustd").rglob("*.md"))
        broken = [f"{page.name}: {link}" for page in pages for link in re.findall(r"\]\((?!https?:)([^)#]+)", page.read_text(encoding="utf-8"))
                  if not (page.parent / link).exists()]
        lab.check(f"links that lead nowhere: {broken}", pages and not broken)


def starts(cluster):
    """As the README has it: init on one, the lines that it prints on the others, then what is to run."""
    first, *others = cluster.machines
    for machine in cluster.machines:
        for unit in ("clustd", "clustd@"):
            machine.put(f"/etc/systemd/system/{unit}.service.d/paths.conf", DROP_IN)
        machine.systemctl("daemon-reload")
    begun = time.monotonic()
    words = [word for i in range(1, COUNT) for word in ("--machine", network.Network.address(i))]
    said = first.done("init", *words)
    for i, machine in enumerate(others, 1):
        line = re.search(rf"^On {re.escape(network.Network.address(i))}:\n +clustd (join .*)$", said, re.M)
        lab.check(f"no line for {machine.name}: {said}", line)
        machine.done(*line[1].split())
    cluster.config = first.enter("cat", CONFIG).stdout + DRIVERS
    for machine in cluster.machines:
        machine.put(CONFIG, cluster.config)
        machine.done("reload")
    master = cluster.settled()
    took = time.monotonic() - begun
    lab.check(f"a cluster only after {took:.0f} s", took < 60)
    cluster.rows.append(("init, join, join, drivers", f"{took:.1f} s", f"{master.name} serves"))
    for machine in cluster.machines:
        lab.check("does not start at boot", machine.systemctl("is-enabled", "clustd").returncode == 0)
        status = lab.until(f"systemctl status on {machine.name} names the master",
            lambda: re.search(rf'Status: ".*master {master.name}.*', machine.systemctl("status", "clustd").stdout))
        print(f"  systemctl status on {machine.name}: {status[0]}")
        users = machine.enter("sh", "-c", "for p in /proc/[0-9]*; do [ \"$(cat $p/comm)\" = clustd ] && stat -c %U $p; done").stdout.split()
        lab.check(f"{machine.name}: what listens runs as {users}", users == ["clustd"])


def members_of_the_group_are_let_in(cluster):
    """Without root, and nobody else."""
    machine = cluster.machines[0]
    machine.enter("useradd", "--groups", "clustd", "alice")
    machine.enter("useradd", "bob")
    for user, is_let_in in (("alice", True), ("bob", False)):
        done = machine.enter("setpriv", f"--reuid={user}", f"--regid={user}", "--init-groups", "clustd", "status")
        lab.check(f"{user}: {done.stdout}{done.stderr}", (done.returncode == 0) == is_let_in)


def all_killed(cluster):
    """SIGKILL to guard, daemon, fencer and service at one moment."""
    old = cluster.moves("kill -9 of everything", lambda master: master.kill(signal.SIGKILL, master.members()))
    lab.until("systemd has started it again", lambda: old.show("ActiveState") == "active")


def restarted_with_a_faulty_file(cluster):
    def work(master):
        master.put(CONFIG, "server: {bind_port: 70000}\n")
        lab.check("a restart with a faulty file succeeds", master.systemctl("restart", "clustd").returncode != 0)

    old = cluster.moves("restart with a faulty file", work)
    lab.check("not shown as failed", "clustd.service" in old.systemctl("--failed").stdout)
    old.put(CONFIG, cluster.config)
    lab.check("it does not start again", old.systemctl("start", "clustd").returncode == 0)


def upgraded_with_a_faulty_file(cluster):
    """What runs goes on running, and that is said."""
    def work(master):
        guard = master.show("MainPID")
        master.put(CONFIG, cluster.config + "  - {name: x, type: nonsense}\n")
        said = master.install(repacked(cluster.package, "99.1", cluster.folder))
        lab.check(f"it does not say what is wrong: {said}", "NOT restarted" in said and "nonsense" in said)
        lab.check("the daemon is another", master.show("MainPID") == guard)
        master.put(CONFIG, cluster.config)

    cluster.stays("upgrade with a faulty file", work)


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
        lab.check(f"{machine.name}: {done.stderr}", done.returncode == 0)

    cluster.stays("a follower becomes another user's", work)


def has_more_instances(cluster):
    """Two more services, each with a clustd and a master of its own."""
    first, *others = cluster.machines
    words = [word for i in range(1, COUNT) for word in ("--machine", network.Network.address(i))]
    for name in INSTANCES:
        said = first.done("-i", name, "init", *words)
        for machine, line in zip(others, re.findall(r"^ +clustd (.* join .*)$", said, re.M), strict=True):
            machine.done(*line.split())
        config = first.enter("cat", f"/etc/clustd/{name}.yml").stdout + DRIVERS.replace("/stamps", f"/stamps-{name}")
        for machine in cluster.machines:
            machine.put(f"/etc/clustd/{name}.yml", config)
            machine.done("-i", name, "reload")
    lab.until("both run somewhere", lambda: len(services(cluster)) == 1 + len(INSTANCES))


def services(cluster):
    """Their processes: (machine, number)."""
    line = "for p in /proc/[0-9]*; do [ \"$(cat $p/comm)\" = stamp_service ] && echo $p; done"
    return {(machine.name, found) for machine in cluster.machines for found in machine.enter("sh", "-c", line).stdout.split()}


def upgraded(cluster):
    before = services(cluster)
    cluster.upgrade(repacked(cluster.package, "99.2", cluster.folder))
    lab.check(f"services were restarted: {before} {services(cluster)}", services(cluster) == before)
    for machine in cluster.machines:
        lab.check("not every instance serves", machine.clustd("status", "--all").returncode == 0)


def upgraded_as_another_user(cluster):
    cluster.upgrade(repacked(cluster.package, "99.3", cluster.folder))


def removed(cluster):
    """The other two go on; what the machine knows stays until it is purged."""
    def work(master):
        done = master.enter("apt-get", "remove", "-y", "clustd", timeout=300)
        lab.check(f"apt-get remove: {done.stdout}{done.stderr}", done.returncode == 0)

    old = cluster.moves("removal on the master", work)
    left = old.enter("sh", "-c", "cat /proc/[0-9]*/comm | grep -E '^(clustd|stamp)'").stdout
    lab.check(f"still running: {left}", not left)
    lab.check("configuration or state are gone", old.enter("ls", CONFIG, "/var/lib/clustd/vote").returncode == 0)
    purge = old.enter("apt-get", "purge", "-y", "clustd", timeout=300)
    lab.check(f"apt-get purge: {purge.stdout}{purge.stderr}", purge.returncode == 0)
    lab.check(f"it does not say what it deletes: {purge.stdout}",
        all(f"Removing {place}:" in purge.stdout for place in ("/etc/clustd", "/var/lib/clustd")))
    lab.check("something is left", not old.enter("sh", "-c", "ls -d /etc/clustd /var/lib/clustd /usr/lib/systemd/system/clustd*").stdout)


STORY = [pages_lead_somewhere, installs, starts, members_of_the_group_are_let_in, all_killed, restarted_with_a_faulty_file,
    upgraded_with_a_faulty_file, has_more_instances, upgraded, run_as_another_user, upgraded_as_another_user, removed]


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--packages", required=True, help="folder with clustd_*.deb")
    parser.add_argument("--release", default="bookworm", help="the release of Debian that they are for")
    options = parser.parse_args()
    sys.exit(play(STORY, options.packages, options.release))
