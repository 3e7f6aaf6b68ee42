"""The steps that several tests of the packages share."""

import re
import signal
import time

from cluster import CONFIG, COUNT, DRIVERS, DROP_IN, all_at_once
from rig import network, steps
from rig.checks import check, until

INSTANCES = ["db", "web"]


@steps.required
def installs(cluster):
    """Nothing runs before there is a configuration, and who starts it all the same hears why it cannot."""
    def work(machine):
        machine.install(cluster.package)
        state = machine.systemctl("is-enabled", "clustd").stdout.strip(), machine.show("ActiveState")
        check(f"{machine.name}: after the installation it is {state}", state == ("disabled", "inactive"))
        check("it starts without a configuration", machine.systemctl("start", "clustd").returncode != 0)
        said = machine.enter("journalctl", "-u", "clustd", "--no-pager").stdout
        check(f"it does not say what is missing: {said}", "no configuration" in said)
        machine.systemctl("reset-failed", "clustd")

    all_at_once(cluster.machines, work)


@steps.required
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
        check(f"no line for {machine.name}: {said}", line)
        machine.done(*line[1].split())
    cluster.config = first.enter("cat", CONFIG).stdout + DRIVERS
    for machine in cluster.machines:
        machine.put(CONFIG, cluster.config)
        machine.done("reload")
    master = cluster.settled()
    took = time.monotonic() - begun
    check(f"a cluster only after {took:.0f} s", took < 60)
    cluster.rows.append(("init, join, join, drivers", f"{took:.1f} s", f"{master.name} serves"))
    for machine in cluster.machines:
        check("does not start at boot", machine.systemctl("is-enabled", "clustd").returncode == 0)
        status = until(f"systemctl status on {machine.name} names the master",
            lambda: re.search(rf'Status: ".*master {master.name}.*', machine.systemctl("status", "clustd").stdout))
        print(f"  systemctl status on {machine.name}: {status[0]}")
        users = machine.enter("sh", "-c", "for p in /proc/[0-9]*; do [ \"$(cat $p/comm)\" = clustd ] && stat -c %U $p; done").stdout.split()
        check(f"{machine.name}: what listens runs as {users}", users == ["clustd"])


def members_of_the_group_are_let_in(cluster):
    """Without root, and nobody else."""
    machine = cluster.machines[0]
    machine.enter("useradd", "--groups", "clustd", "alice")
    machine.enter("useradd", "bob")
    for user, is_let_in in (("alice", True), ("bob", False)):
        done = machine.enter("setpriv", f"--reuid={user}", f"--regid={user}", "--init-groups", "clustd", "status")
        check(f"{user}: {done.stdout}{done.stderr}", (done.returncode == 0) == is_let_in)


def all_killed(cluster):
    """SIGKILL to guard, daemon, fencer and service at one moment."""
    old = cluster.moves("kill -9 of everything", lambda master: master.kill(signal.SIGKILL, master.members()))
    until("systemd has started it again", lambda: old.show("ActiveState") == "active")


@steps.required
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
    until("both run somewhere", lambda: len(services(cluster)) == 1 + len(INSTANCES))


def services(cluster):
    """Their processes: (machine, number)."""
    line = "for p in /proc/[0-9]*; do [ \"$(cat $p/comm)\" = stamp_service ] && echo $p; done"
    return {(machine.name, found) for machine in cluster.machines for found in machine.enter("sh", "-c", line).stdout.split()}
