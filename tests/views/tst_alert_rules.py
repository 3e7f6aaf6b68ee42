#!/usr/bin/env python3
"""Do the alert rules and the dashboard tell clusters with one name apart, also when machines are silent?"""

import json
import shutil
import unittest

from prometheus import REMOVED, RESOURCES, alerts, evaluate
from rig import steps

STALLED = 'clustd_up{cluster="clustd"} 0\n'


def machine(identity, verdict="OK", active=0, margin=1):
    values = {"up": 1, "quorum_margin": margin, "can_lose": max(margin, 0), "machines": 3}
    return ("".join(f'clustd_{name}{{cluster="clustd"}} {value}\n' for name, value in values.items())
            + f'clustd_active{{cluster="clustd",group="main"}} {active}\nclustd_verdict{{cluster="clustd",verdict="{verdict}"}} 1\n'
            + (f'clustd_cluster_info{{cluster="clustd",cluster_id="{identity}"}} 1\n' if identity else ""))


def cluster(identity, verdict="OK", active=1):
    return [machine(identity, verdict, active), machine(identity, verdict), machine(identity, verdict)]


A, B, SILENT = cluster("a"), cluster("b"), [None] * 3
ISOLATED = machine("a", "NO MASTER", margin=-1)
JOINING = machine("", "NO MASTER", margin=-1)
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
    "a machine waits to join": (A[:2], A[:2] + [JOINING], []),
    "a cluster fails while a machine waits to join": (A[:2], [ISOLATED, ISOLATED, JOINING], ["ClustdNoMaster a"]),
    "a cluster has two masters while a machine waits to join": (A[:2], [A[0], A[0], JOINING], ["ClustdTwoMasters a"]),
    "a second cluster never forms": (A, A + [JOINING] * 3, ["ClustdNoMaster"]),
}


def firing(minutes, severity="critical", interval=1):
    return sorted(f"{one['alertname']} {one.get('cluster_id', '')}".strip() for one in alerts(minutes, interval) if one["severity"] == severity)


class TestAlertRules(unittest.TestCase):
    def test_healthy_clusters_are_quiet(self):
        self.assertEqual(alerts([A + B] * 8), [])

    def test_changes(self):
        for name, (before, after, expected) in CHANGES.items():
            with self.subTest(name):
                self.assertEqual(firing([before] * 2 + [after] * 8), expected)

    def test_a_silent_cluster_is_not_forgotten(self):
        self.assertEqual(firing([A + B] + [A + SILENT] * 26 * 15, interval=4), ["ClustdNoMaster b"])

    def test_a_gap_in_the_data_does_not_hide_a_silent_cluster(self):
        self.assertEqual(firing([A + B] + [[]] * 30 + [A + SILENT] * 3), ["ClustdNoMaster b"])

    def test_a_machine_that_waits_to_join_is_no_unfinished_upgrade(self):
        self.assertEqual(firing([A[:2] + [JOINING]] * 26 * 15, "info", interval=4), [])

    def test_an_alternating_verdict_fires(self):
        self.assertEqual(firing([cluster("a", "NO MASTER", 0), cluster("a", "NOT SERVED")] * 2), ["ClustdNoMaster a"])

    def test_each_cluster_gets_one_warning(self):
        self.assertEqual(firing([cluster("b", "PAUSED") + [machine("a", "DEGRADED", 1, 0)]] * 8, "warning"), ["ClustdDegraded b", "ClustdNoRedundancy a"])

    def test_the_dashboard_shows_each_cluster(self):
        panels = json.loads((RESOURCES / "clustd-dashboard.json").read_text())["panels"]
        queries = {panel["title"]: panel["targets"][0]["expr"] for panel in panels}
        minutes = [A + B + cluster("c"), A + cluster("b", "NOT SERVED") + SILENT]

        def show(query, identity):
            return evaluate(query.replace("$cluster_id", identity).replace("$cluster", "clustd"), minutes)

        self.assertCountEqual([(one.get("cluster_id"), one["verdict"]) for one in show(queries["Verdict"], ".*")],
                              [("a", "OK"), ("b", "NOT SERVED"), ("c", "no master answers")])
        everything = show(" or ".join(f"({query})" for query in queries.values()), "b")
        self.assertEqual({one.get("instance") or one["cluster_id"] for one in everything}, {"b", "host3", "host4", "host5"})


if __name__ == "__main__":
    steps.skip_unless(shutil.which("promtool"), "promtool")
    unittest.main()
