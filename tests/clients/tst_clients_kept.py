#!/usr/bin/env python3
"""Do 100 connections survive every event that leaves the virtual IP on its machine?"""

import contextlib
import itertools
import os
import pathlib
import shutil
import signal
import sys
import time

import vip_cluster
from rig.checks import check, until
from rig.processes import children
from rig.worker_cluster import PATIENCE
from tcp_clients import SERVICE_ROUTES, Connection, check_answers, check_open, talking
from topology import SERVERS
from vip_cluster import COVERED_AGE

CONNECTIONS = 100
OUTAGE = 3


def set_up(cluster):
    """All steps use the same connections, so a late tickle that one step causes fails the next."""
    vip_cluster.set_up(cluster)
    cluster.kept = [Connection(cluster.network, route) for route in itertools.islice(itertools.cycle(SERVICE_ROUTES), CONNECTIONS)]
    time.sleep(COVERED_AGE)


@contextlib.contextmanager
def keeping_connections(cluster):
    """Yields the master. Half of the connections are idle during the block, and the others keep sending requests."""
    master = cluster.await_redundancy()
    with talking(cluster.kept[:CONNECTIONS // 2]):
        yield master
        check("the master has changed", cluster.await_redundancy() == master)
    check_open(cluster.kept)
    check_answers(cluster.kept)


def outage(cluster):
    with keeping_connections(cluster) as master:
        until("the service can be suspended", lambda: cluster.status(master).get("suspends"), PATIENCE)
        with cluster.network.outage():
            time.sleep(OUTAGE)
            until("the suspension", lambda: "has suspended the service" in cluster.command(master, "status").stdout, PATIENCE)
            for machine in set(SERVERS) - {master}:  # Only followers that have noticed the outage wait for the last master (U6).
                until(f"cm-{machine + 1} has lost the master", lambda: not cluster.status(machine)["master"], PATIENCE)


def reload_with(cluster, vip_keys):
    with keeping_connections(cluster):
        cluster.configure(vip_keys)
        for machine in SERVERS:
            cluster.expect(machine, "reload")


def reload(cluster):
    reload_with(cluster, "check_interval: 2s")


def restart_of_the_vip_driver(cluster):
    reload_with(cluster, "label: 'eth0:web'")


def restart_of_an_earlier_driver(cluster):
    with keeping_connections(cluster) as master:
        pid_file = cluster.path(master, "worker")
        before = pid_file.read_text()
        os.kill(int(before), signal.SIGKILL)
        until("the driver restarts", lambda: pid_file.read_text() not in ("", before), PATIENCE)


def pause(cluster):
    with keeping_connections(cluster) as master:
        cluster.expect(master, "pause")
        check_answers(cluster.kept[CONNECTIONS // 2:])
        cluster.expect(master, "resume")


def refused_move(cluster):
    with keeping_connections(cluster) as master:
        follower = (master + 1) % len(SERVERS)
        cluster.expect(follower, "maintenance", "on")
        check("the switchover is refused", cluster.command(master, "switchover", "--to", f"cm-{follower + 1}").returncode != 0)
        cluster.expect(follower, "maintenance", "off")


def daemon_of(cluster, machine):
    """The guard's child is the runner, whose children are the daemon and the services."""
    for runner in children(cluster.guards[machine].pid):
        for pid in children(runner):
            with contextlib.suppress(OSError):
                if pathlib.Path(f"/proc/{pid}/comm").read_text() == "clustd\n":
                    return pid
    return None


def replaced_daemon(cluster):
    with keeping_connections(cluster) as master:
        before = daemon_of(cluster, master)
        os.kill(before, signal.SIGKILL)
        until("another daemon runs", lambda: daemon_of(cluster, master) not in (None, before), PATIENCE)


def live_upgrade(cluster):
    with keeping_connections(cluster) as master:
        os.replace(shutil.copy(cluster.program, f"{cluster.program}.new"), cluster.program)
        cluster.expect(master, "upgrade")
        check("the daemon runs the new file", os.path.samefile(f"/proc/{daemon_of(cluster, master)}/exe", cluster.program))
        time.sleep(COVERED_AGE)  # No step follows that would notice a late tickle.


# The upgrade comes last, because clustd takes a fault in the following minute for a failed upgrade.
STORY = [set_up, outage, reload, restart_of_the_vip_driver, restart_of_an_earlier_driver, pause, refused_move, replaced_daemon, live_upgrade]

if __name__ == "__main__":
    sys.exit(vip_cluster.play(__doc__, STORY))
