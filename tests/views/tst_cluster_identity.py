#!/usr/bin/env python3
"""Is cluster_id equal on all members, different between clusters with one name, and the same after a restart with a new secret?

tst_cluster_identity.py CLUSTD"""

import os
import pathlib
import shutil
import subprocess
import sys
import unittest

from cluster import PATIENCE, Cluster
from rig import steps
from rig.checks import until
from rig.postgresql import bin_dir

PROGRAM = pathlib.Path(sys.argv.pop(1)).resolve()


class TestIdentity(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster())
        self.cluster.create(PROGRAM, 4)

    def identity(self, machines, election):
        self.cluster.machines = self.cluster.connected = machines
        self.cluster.start(election=election)
        identities = {until("the identity", lambda: one.status().get("cluster_id"), PATIENCE) for one in machines}
        self.assertEqual(len(identities), 1)
        for machine in machines:
            machine.cut_power()
        return identities.pop()

    def check(self, election):
        first, second = self.cluster.machines[:2], self.cluster.machines[2:]
        for machine, namesake in zip(second, first):
            machine.id = namesake.id
        identity = self.identity(first, election)
        self.assertNotEqual(self.identity(second, election), identity)
        self.assertEqual(self.identity(first, election), identity)

    def test_quorum(self):
        self.check(lambda machine: "election: quorum")

    def test_naive(self):
        self.check(lambda machine: "election: naive")

    def test_etcd(self):
        # Each machine uses another endpoint, and each cluster another prefix.
        urls = [f"http://{self.cluster.network.address(4)}:{2400 + i}" for i in range(4)]
        self.cluster.spawn("etcd", "--data-dir", self.cluster.folder / "etcd", "--listen-client-urls", ",".join(urls), "--advertise-client-urls", urls[0],
                           stderr=subprocess.DEVNULL)
        self.check(lambda machine: f"election: etcd, etcd: {{endpoints: ['{urls[machine.index]}'], prefix: /site{machine.index // 2}}}")


if __name__ == "__main__":
    steps.skip_unless(os.geteuid() == 0 and bin_dir() and shutil.which("etcd"), "root, PostgreSQL, etcd")
    unittest.main()
