#!/usr/bin/env python3
"""Do the alert rules and the dashboard tell clusters with one name apart, also during an upgrade and when machines are silent?"""

import json
import shutil
import unittest

from prometheus import REMOVED, RESOURCES, alerts, evaluate
from rig import steps

STALLED = 'clustd_up{cluster="clustd"} 0\n'


def old(active=0, margin=1):
    """Returns the metrics of a release that exports neither a verdict nor an identity."""
    values = {"up": 1, "quorum_margin": margin, "can_lose": max(margin, 0), "voters_reachable": margin + 2}
    return f'clustd_active{{cluster="clustd",group="main"}} {active}\n' + "".join(f'clustd_{name}{{cluster="clustd"}} {value}\n' for name, value in values.items())


def new(identity, verdict="OK", active=0, margin=1):
    return (old(active, margin) + f'clustd_verdict{{cluster="clustd",verdict="{verdict}"}} 1\nclustd_machines{{cluster="clustd"}} 3\n'
            + (f'clustd_cluster_info{{cluster="clustd",cluster_id="{identity}"}} 1\n' if identity else ""))


def cluster(identity, verdict="OK", active=1):
    return [new(identity, verdict, active), new(identity, verdict), new(identity, verdict)]


A, B, OLD, SILENT = cluster("a"), cluster("b"), [old(1), old(), old()], [None] * 3
HALF = [new("a"), old(1), old()]
ISOLATED = new("a", "NO MASTER", margin=-1)
# The scrapes before and after a change, and the critical alerts that follow.
CHANGES = {
    "one of two clusters has no master": (A + B, A + cluster("b", "NO MASTER", 0), ["ClustdNoMaster b"]),
    "one of two clusters has two masters": (A + B, A + [B[0], B[0], B[1]], ["ClustdTwoMasters b"]),
    "one of two clusters is stalled": (A + B, A + [STALLED] * 3, ["ClustdNoMaster b"]),
    "a cluster is removed from the job": (A + B, A + [REMOVED] * 3, []),
    "a cluster is set up again": (A, B, []),
    "no target has ever answered": (SILENT, SILENT, ["ClustdNoMaster"]),
    "a follower is isolated": (A, A[:2] + [ISOLATED], []),
    "only Prometheus has lost the master": (A, [None] + A[1:], []),
    "a machine waits to join": (A[:2], A[:2] + [new("", "NO MASTER", margin=-1)], []),
    "an old cluster has no master": (A + OLD, A + [old()] * 3, ["ClustdNoMaster"]),
    "an old cluster is silent": (A + OLD, A + SILENT, ["ClustdNoMaster"]),
    "an old cluster has two masters": (OLD, [old(1), old(1), old()], ["ClustdTwoMasters"]),
    "a new cluster is silent beside an old one": (A + OLD, SILENT + OLD, ["ClustdNoMaster a"]),
    "the master is upgraded first": (OLD, [A[0], old(), old()], []),
    "the only upgraded machine is isolated": (HALF, [ISOLATED] + HALF[1:], []),
    "the only upgraded machine is silent": (HALF, [None] + HALF[1:], []),
    "the service fails on an old master": (HALF, [new("a", "NOT SERVED")] + HALF[1:], ["ClustdNoMaster a"]),
    "a half-upgraded cluster is silent": (HALF + B, SILENT + B, ["ClustdNoMaster a"]),
    "an old and a new machine are master": (HALF, A[:1] + HALF[1:], ["ClustdTwoMasters"]),
    "two clusters are half upgraded": (OLD + OLD, HALF + [new("b"), old(1), old()], []),
    "an old cluster fails beside a half-upgraded one": (OLD + OLD, A[:2] + [old()] * 4, ["ClustdNoMaster"]),
    "a cluster is downgraded": (A, OLD, []),
}


def firing(minutes, severity="critical", interval=1):
    return sorted(f"{one['alertname']} {one.get('cluster_id', '')}".strip() for one in alerts(minutes, interval) if one["severity"] == severity)


class TestAlertRules(unittest.TestCase):
    def test_healthy_clusters_are_quiet(self):
        self.assertEqual(alerts([A + B + OLD] * 8), [])

    def test_changes(self):
        for name, (before, after, expected) in CHANGES.items():
            with self.subTest(name):
                self.assertEqual(firing([before] * 2 + [after] * 8), expected)

    def test_a_silent_cluster_is_not_forgotten(self):
        self.assertEqual(firing([A + B] + [A + SILENT] * 26 * 15, interval=4), ["ClustdNoMaster b"])

    def test_a_gap_in_the_data_does_not_hide_a_silent_cluster(self):
        self.assertEqual(firing([A + B] + [[]] * 30 + [A + SILENT] * 3), ["ClustdNoMaster b"])

    def test_an_alternating_verdict_fires(self):
        self.assertEqual(firing([cluster("a", "NO MASTER", 0), cluster("a", "NOT SERVED")] * 2), ["ClustdNoMaster a"])

    def test_each_cluster_gets_one_warning(self):
        self.assertEqual(firing([cluster("b", "PAUSED") + [new("a", "DEGRADED", 1, 0)]] * 8, "warning"), ["ClustdDegraded b", "ClustdNoRedundancy a"])

    def test_the_dashboard_shows_each_cluster(self):
        panels = json.loads((RESOURCES / "clustd-dashboard.json").read_text())["panels"]
        queries = {panel["title"]: panel["targets"][0]["expr"] for panel in panels}
        minutes = [A + B + cluster("c") + OLD, A + cluster("b", "NOT SERVED") + SILENT + OLD]

        def show(query, identity):
            return evaluate(query.replace("$cluster_id", identity).replace("$cluster", "clustd"), minutes)

        self.assertCountEqual([(one.get("cluster_id"), one["verdict"]) for one in show(queries["Verdict"], ".*")],
                              [("a", "OK"), ("b", "NOT SERVED"), ("c", "no master answers"), (None, "active (earlier release)")])
        everything = show(" or ".join(f"({query})" for query in queries.values()), "b")
        self.assertEqual({one.get("instance") or one["cluster_id"] for one in everything}, {"b", "host3", "host4", "host5"})


if __name__ == "__main__":
    steps.skip_unless(shutil.which("promtool"), "promtool")
    unittest.main()
