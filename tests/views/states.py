"""The states in which all views must agree. Each begins with a healthy cluster whose master is cm-1."""

import dataclasses
from collections.abc import Callable

from cluster import PATIENCE
from rig.checks import run, until


def lose(*indexes):
    return lambda cluster: cluster.unplug(*indexes)


def fail(driver):
    return lambda cluster: (cluster.folder / driver).touch()


def maintain(name):
    return lambda cluster: cluster.command("maintenance", "on", name)


def reach(verdict):
    return lambda cluster: cluster.await_verdict(verdict)


def pause(cluster):
    cluster.command("pause")


def outrun_replicas(cluster):
    primary = cluster.machines[0]
    until("both replicas report their lag", lambda: primary.follower_count() == 2 and primary.command("status").stdout.count("0 MB behind") == 2, PATIENCE)
    run(*primary.enter("nft", "-f", "-"), text='table ip slow { chain out { type filter hook output priority 0; oifname "eth0" tcp sport 5432 drop; }\n}\n')
    primary.ask("CREATE TABLE large AS SELECT repeat('x', 1000) FROM generate_series(1, 20000)")
    until("both replicas lag", lambda: all(sum("lagging" in node for node in one.status()["nodes"]) == 2 for one in cluster.machines)
          and " 0 MB behind" not in primary.command("status").stdout, PATIENCE)


def all_raise(code):
    return lambda status: sum(alarm["code"] == code for alarm in status["alarms"]) == 3


@dataclasses.dataclass
class State:
    steps: list
    verdict: str | None  # None if no machine answers
    code: str | None = None
    cause: str = ""  # The first problem's cause contains this text, as does its remedy the next.
    remedy: str = ""
    service: str = "web"
    size: int = 3
    unready: str | None = None  # The machine whose driver "web" is not ready.
    is_steady: bool = True  # Otherwise the master keeps changing.
    is_planned: bool = False  # A maintenance explains the state, so a daemon holds back the alerts until it is overdue.
    is_complete: Callable = lambda status: True  # Whether a status shows the fault on every machine that has it.

    @property
    def severity(self):
        """The exit code of a Nagios plugin."""
        return {"OK": 0, "DEGRADED": 1, "PAUSED": 1}.get(self.verdict, 2)


NO_FOLLOWERS = [maintain("cm-2"), maintain("cm-3"), reach("DEGRADED")]
STATES = {
    "healthy": State([], "OK"),
    "failed-over": State([lose(0)], "DEGRADED", "machine-unreachable", "cm-1 is unreachable", "network"),
    "suspended": State([lose(1, 2)], "NO QUORUM", "service-suspended", "cm-1 has suspended", "Restore the network"),
    "no-quorum": State([lose(0, 2)], "NO MASTER", "no-quorum", "1 of 3 voters", "cm-1, cm-3"),
    "redundancy-check-fails": State([fail("storage")], "DEGRADED", "redundancy-unconfirmed", "storage", "Keep all machines running", "redundancy",
                                    is_complete=all_raise("redundancy-lost")),
    "check-fails-everywhere": State([fail("storage")], "NOT SERVED", "service-failed", "storage failed on cm-1", "Repair", "check", is_complete=all_raise("check-failed")),
    "starts-nowhere": State([fail("web")], "NOT SERVED", "service-failed", "web failed on", "Repair", is_steady=False, is_complete=lambda status: not any(node["healthy"] for node in status["nodes"])),
    "unready-follower": State([fail("preflight-cm-2")], "DEGRADED", "cannot-serve", "preflight", "cm-2", "preflight", unready="cm-2"),
    "one-in-maintenance": State([maintain("cm-3")], "OK"),
    "paused": State([pause], "PAUSED", "paused", "paused", "clustd resume"),
    "paused-master-lost": State([pause, reach("PAUSED"), lose(0)], "NO MASTER", "paused-without-master", "paused", "clustd resume"),
    "followers-in-maintenance": State(NO_FOLLOWERS, "DEGRADED", "no-successor", "cm-3 is in maintenance", "maintenance off", is_planned=True),
    "maintenance-master-lost": State([*NO_FOLLOWERS, lose(0)], "NO MASTER", "no-candidate", "cm-1 is unreachable", "maintenance off"),
    "replicas-lag": State([outrun_replicas], "DEGRADED", "no-successor", "max_lag", "catch up", "postgresql"),
    "lag-primary-lost": State([outrun_replicas, lose(0)], "NO MASTER", "no-candidate", "max_lag", "--accept-loss", "postgresql"),
    "one-of-nine-down": State([lose(8)], "DEGRADED", "machine-unreachable", "cm-9 is unreachable", "network", size=9),
    "all-down": State([lose(0, 1, 2)], None),
}
