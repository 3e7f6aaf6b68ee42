#!/usr/bin/env python3
"""Do the clients behind PgBouncer see no error when the primary moves?

tst_pgbouncer.py CLUSTD    exit code 77: not without root, PostgreSQL and PgBouncer"""

import signal
import subprocess

from fixtures import ThreeMachines, main
from rig.network import Network
from rig.postgresql import bin_dir, start_pooler, until

ADDRESS = Network.address(0).rsplit(".", 1)[0] + ".100"
POOLER = f"host={Network.address(0)} port=6432 user=app"


class Pooled(ThreeMachines):
    databases = ""

    def setUp(self):
        super().setUp()
        self.pooler = pooler = start_pooler(self.folder, self.network.enter(0), ADDRESS, "")
        self.addCleanup(pooler.wait)
        self.addCleanup(pooler.kill)
        self.machines[0].create()
        for machine in self.machines:
            machine.configure(self.machines, self.secret, f"  - {{name: address, type: vip, address: {ADDRESS}/24, interface: eth0}}\n"
                              f"  - {{name: pooler, type: pgbouncer, poolers: ['{POOLER}'], {self.databases}}}\n")
            machine.start()
        self.await_replicas()

    def await_replicas(self):
        return until("a primary and two replicas", lambda: next((machine for machine in self.machines if machine.follower_count() == 2), None))

    def ask(self, sql, database="postgres"):
        answer = subprocess.run(self.machines[0].enter(bin_dir() / "psql", "-XAtc", sql, f"{POOLER} dbname={database}"), capture_output=True, text=True,
                                timeout=60, check=False)
        return answer.stdout.strip() or answer.stderr


class TestPgbouncer(Pooled):
    databases = "databases: [postgres, template1]"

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


class TestAllDatabases(Pooled):
    def switch_over(self):
        moved = self.await_replicas().command("switchover", "--wait", "20s")
        self.assertEqual(moved.returncode, 0, moved.stderr)

    def test_only_a_shutdown_outlasts_a_switchover(self):
        self.ask("PAUSE", "pgbouncer")
        self.switch_over()
        self.assertEqual(self.ask("SELECT 1"), "1")
        self.switch_over()
        self.assertEqual(self.ask("SELECT 1"), "1")
        self.assertIn("suspend_timeout|10", self.ask("SHOW CONFIG", "pgbouncer"))
        self.await_replicas()
        sleeper = self.machines[0].enter(bin_dir() / "psql", "-XAtc", "SELECT pg_sleep(100)", f"{POOLER} dbname=postgres")
        with subprocess.Popen(sleeper, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL):
            until("the transaction is open", lambda: "|active|" in self.ask("SHOW SERVERS", "pgbouncer"))
            self.pooler.send_signal(signal.SIGINT)
            self.switch_over()
        self.pooler.wait(20)


if __name__ == "__main__":
    main("pgbouncer")
