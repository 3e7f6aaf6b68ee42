#!/usr/bin/env python3
"""Do the clients behind PgBouncer see no error when the primary moves?

tst_pgbouncer.py CLUSTD    exit code 77: not without root, PostgreSQL and PgBouncer"""

import subprocess

from fixtures import ThreeMachines, main
from rig.network import Network
from rig.postgresql import bin_dir, start_pooler, until

ADDRESS = Network.address(0).rsplit(".", 1)[0] + ".100"
POOLER = f"host={Network.address(0)} port=6432 user=app"


class TestPgbouncer(ThreeMachines):
    def setUp(self):
        super().setUp()
        pooler = start_pooler(self.folder, self.network.enter(0), ADDRESS, "")
        self.addCleanup(pooler.wait)
        self.addCleanup(pooler.kill)
        self.machines[0].create()
        for machine in self.machines:
            machine.configure(self.machines, self.secret, f"  - {{name: address, type: vip, address: {ADDRESS}/24, interface: eth0}}\n"
                              f"  - {{name: pooler, type: pgbouncer, poolers: ['{POOLER}'], databases: [postgres, template1]}}\n")
            machine.start()
        self.await_replicas()

    def await_replicas(self):
        return until("a primary and two replicas", lambda: next((machine for machine in self.machines if machine.follower_count() == 2), None))

    def ask(self, sql, database="postgres"):
        answer = subprocess.run(self.machines[0].enter(bin_dir() / "psql", "-XAtc", sql, f"{POOLER} dbname={database}"), capture_output=True, text=True,
                                timeout=60, check=False)
        return answer.stdout.strip() or answer.stderr

    def test_a_switchover_costs_no_transaction(self):
        self.await_replicas().ask("GRANT ALL ON SCHEMA public TO app")
        pgbench = self.machines[0].enter(bin_dir() / "pgbench", "-h", Network.address(0), "-p", "6432", "-U", "app")
        subprocess.run([*pgbench, "-i", "-q", "postgres"], check=True, capture_output=True)
        with subprocess.Popen([*pgbench, "-n", "-N", "-c", "5", "-R", "100", "-T", "12", "postgres"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True) as load:
            for _ in range(2):
                moved = self.await_replicas().command("switchover", "--wait", "20s")
                self.assertEqual(moved.returncode, 0, moved.stderr)
            said = load.communicate()[0]
        self.assertNotRegex(said, "error|aborted")

    def test_usual_settings_are_mended_or_named(self):
        primary = self.await_replicas()
        self.assertIn("tcp_keepidle = 1", until("the advice", lambda: primary.alarm("pooler-settings")))
        until("a short wait after a crash", lambda: "server_login_retry|0.1" in self.ask("SHOW CONFIG", "pgbouncer"))

    def test_a_machine_that_starts_holds_nobody(self):
        """It stops what a former daemon may have left."""
        primary = self.await_replicas()
        machine = next(one for one in self.machines[1:] if one is not primary)
        machine.cut_power()
        machine.start()
        self.await_replicas()
        self.assertEqual(self.ask("SELECT 1"), "1")


if __name__ == "__main__":
    main("pgbouncer")
