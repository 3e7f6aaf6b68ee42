#!/usr/bin/env python3
"""Does max_lag bound the loss of an asynchronous failover, and does the status promise only failovers that can happen?

tst_postgresql_lag.py CLUSTD    exit code 77: not without root, or without PostgreSQL"""

import os
import shutil
import signal

from fixtures import TestPostgresql, ThreeMachines, main
from rig.postgresql import PATIENCE, until

ROWS = "SELECT count(*) FROM large"
MAX_LAG = 1 << 20


def stored_floor(machine):
    lines = (machine.folder / "state/vote").read_text().splitlines()
    return max((int(line.split()[2]) for line in lines if line.startswith("floor ")), default=0)


def aged_mark(machine):
    fields = (machine.folder / "state/db.mark").read_text().split(" ")
    return int(fields[5]) if len(fields) > 5 else 0


class TestLagLimit(TestPostgresql):
    keys = "    max_lag: 1MB\n"
    has_witness = True

    def setUp(self):
        super().setUp()
        self.writer.end()
        self.first, self.replica, self.witness = self.machines
        until("a replica that can take over", lambda: self.first.status().get("can_lose") == 1)
        self.replica.cut_power()

    def write_and_lose_power(self):
        self.first.ask("CREATE TABLE large AS SELECT repeat('x', 1000) FROM generate_series(1, 5000)")
        required = int(self.first.ask("SELECT pg_current_wal_flush_lsn() - '0/0'")) - MAX_LAG
        until("the floor on the witness", lambda: stored_floor(self.witness) >= required)
        until("the commit mark", lambda: aged_mark(self.first) >= required)
        self.first.cut_power()
        self.witness.cut_power()

    def test_a_replica_that_was_off_takes_over_only_after_catching_up(self):
        self.write_and_lose_power()
        self.replica.start()
        self.witness.start()
        for machine in (self.replica, self.witness):
            until("the reason and the remedy", lambda: all(text in machine.command("status").stdout for text in ("max_lag", "--accept-loss")))
        self.assertIsNone(self.primary())

        self.first.start()
        until("all rows on the replica", lambda: self.replica.ask(ROWS) == "5000")
        until("a replica that can take over", lambda: self.first.status().get("can_lose") == 1)
        self.first.cut_power()
        until("the failover", lambda: self.primary() is self.replica)
        self.first.start()
        self.await_replicas(1)
        self.assertFalse(self.first.has_raised("commits-missing"))

    def test_the_former_primary_keeps_its_commits_if_the_floor_was_lost(self):
        vote, snapshot = self.witness.folder / "state/vote", self.folder / "vote"
        shutil.copy(vote, snapshot)
        self.write_and_lose_power()
        shutil.copy(snapshot, vote)
        self.replica.start()
        self.witness.start()
        until("the election of the stale replica", lambda: self.primary() is self.replica)

        self.first.start()
        until("the alarm", lambda: self.first.alarm("commits-missing"))
        moved = self.first.command("switchover", "--to", self.first.id, "--accept-loss", "--wait", "50s")
        self.assertEqual(moved.returncode, 0, moved.stderr)
        until("all rows on the replica", lambda: self.replica.ask(ROWS) == "5000")


class TestSiteShutdown(TestPostgresql):
    has_witness = True

    def restart_without_the_primary(self):
        primary, replica, witness = self.machines
        for machine in (replica, primary, witness):
            machine.daemon.terminate()
            self.assertEqual(machine.daemon.wait(PATIENCE), 0)
            if machine is replica:
                primary.ask("INSERT INTO large VALUES (1)")
        replica.start()
        witness.start()
        for machine in (replica, witness):
            until("the reason for the wait", lambda: f"{replica.id} is waiting up to 2 minutes for {primary.id}" in machine.command("status").stdout)

    def test_the_replica_waits_for_the_primary_unless_the_loss_is_accepted(self):
        primary, replica, witness = self.machines
        self.writer.end()
        primary.ask("CREATE TABLE large (number int)")
        self.restart_without_the_primary()
        primary.start()
        until("the last row on the replica", lambda: replica.ask(ROWS) == "1")
        until("the end of the record", lambda: "clean_stop" not in (replica.folder / "state/settings.json").read_text())

        self.restart_without_the_primary()
        until("the replica's server", lambda: replica.ask(ROWS) == "1")
        moved = witness.command("switchover", "--to", replica.id, "--accept-loss", "--wait", "50s")
        self.assertEqual(moved.returncode, 0, moved.stderr)
        self.assertIs(self.primary(), replica)


class TestMaintenance(TestPostgresql):
    keys = "    synchronous: true\n"

    def test_a_failover_that_maintenance_can_block_is_not_promised(self):
        primary, ahead, behind = self.machines
        until("synchronous replication", lambda: (status := primary.status()).get("synchronous") and status["can_lose"] == 1)
        self.assertEqual(ahead.command("maintenance", "on").returncode, 0)
        for machine in self.machines:
            until("the warning", lambda: f"no more machines: {ahead.id} is in maintenance, and blocks" in machine.command("status").stdout)
        remedy = f"'clustd maintenance off {ahead.id}'"
        self.assertIn(remedy, primary.command("whatif", primary.id).stdout)

        primary.refuse(behind)
        primary.ask("CREATE TABLE large AS SELECT repeat('x', 1000) FROM generate_series(1, 10000)")
        primary.cut_power()
        until("the remedy", lambda: remedy in behind.command("status").stdout)
        self.assertEqual(behind.command("maintenance", "off", ahead.id).returncode, 0)
        until("the failover", lambda: self.primary() is ahead)
        self.assertEqual(ahead.ask(ROWS), "10000")


class TestStoppedReplica(TestPostgresql):
    def test_a_failover_that_needs_its_vote_is_not_promised(self):
        primary, running, stopped = self.machines
        until("a replica that can take over", lambda: primary.status().get("can_lose") == 1)
        with open(stopped.data / "postgresql.conf", "a", encoding="utf-8") as file:
            file.write("shared_preload_libraries = missing\n")
        os.kill(int((stopped.data / "postmaster.pid").read_text().split()[0]), signal.SIGINT)
        for machine in self.machines:
            until("the warning", lambda: f"no more machines: the replica on {stopped.id} has stopped" in machine.command("status").stdout)
        until("the forecast", lambda: f"{running.id} takes over only if {stopped.id}" in primary.command("whatif", primary.id).stdout)


class TestFailingMaster(TestPostgresql):
    def prepare(self):
        test = f"test ! -e {self.folder}/broken-$CLUSTD_NODE"
        self.keys = f"    synchronous: true\n  - {{name: web, type: exec, start: '{test}', check: '{test}', stop: 'true'}}\n"

    def test_it_waits_for_a_replica_that_cannot_replicate(self):
        primary, replica, lost = self.machines
        until("a replica that can take over", lambda: primary.status().get("can_lose") == 1)
        primary.refuse(replica)
        self.writer.goes_on()
        lost.cut_power()
        (self.folder / f"broken-{primary.id}").touch()
        until("the back-off", lambda: "a replica lacks the newest data" in primary.alarm("service-unhealthy"))
        primary.refuse(None)
        until("the failover", lambda: replica.ask("SELECT pg_is_in_recovery()") == "f")
        lost.start()
        self.await_replicas(2)
        self.writer.goes_on()
        self.assert_nothing_is_lost()


class TestFirewall(ThreeMachines):
    def test_a_replica_without_a_base_backup_is_no_successor(self):
        primary, replica, witness = self.machines
        witness.role = "witness"
        primary.create()
        primary.refuse(replica)
        self.start()
        until("the alarm", lambda: any(alarm["code"] == "replica-not-streaming" for alarm in primary.status().get("alarms", [])))
        self.assertEqual(primary.status()["can_lose"], 0)
        self.assertIn("no master", primary.command("whatif", primary.id).stdout)
        primary.refuse(None)
        until("a replica that can take over", lambda: primary.status()["can_lose"] == 1)


if __name__ == "__main__":
    main()
