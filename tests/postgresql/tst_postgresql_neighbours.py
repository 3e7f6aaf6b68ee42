#!/usr/bin/env python3
"""Do writes go on beside reports, backups and security rules, and on disks that hang?

tst_postgresql_neighbours.py CLUSTD    exit code 77: not without root, or without PostgreSQL"""

import os
import subprocess
import unittest

from fixtures import TestPostgresql, main
from rig.postgresql import frozen, give_disk_in_file, until, version


class TestNeighbours(TestPostgresql):
    keys = "    synchronous: true\n    timeouts: {stop: 10m}\n"  # Whatever waits for that fails the test.

    def prepare(self):
        with open(self.machines[0].data / "postgresql.conf", "a", encoding="utf-8") as file:
            file.write("wal_level = logical\nmax_standby_streaming_delay = -1\nwal_receiver_timeout = 0\narchive_mode = on\narchive_command = 'sleep 1000'\n")

    def replicas(self):
        primary = self.primary()
        return [machine for machine in self.machines if machine is not primary]

    def switch_over(self):
        moved = self.primary().command("switchover", "--wait", "50s")
        self.assertEqual(moved.returncode, 0, moved.stderr)

    def test_a_switchover_beside_an_archive_that_hangs_slots_and_hardening(self):
        old = self.primary()
        old.ask("SELECT pg_create_physical_replication_slot('barman', true)")
        place = "SELECT restart_lsn FROM pg_replication_slots WHERE slot_name = 'barman'"
        old.ask("SELECT pg_replication_slot_advance('barman', pg_current_wal_flush_lsn())")
        until("twins of the slot", lambda: {machine.ask(place) for machine in self.machines} == {old.ask(place)})
        before = old.ask(place)
        old.ask("REVOKE ALL ON DATABASE postgres FROM PUBLIC, clustd; GRANT CONNECT ON DATABASE postgres TO app; "
                "ALTER ROLE clustd NOLOGIN CONNECTION LIMIT 0 VALID UNTIL '2020-01-01' PASSWORD 'other'")
        self.switch_over()
        self.writer.goes_on()
        self.await_replicas(2)
        new = self.primary()
        self.assertEqual(new.ask(place), before)
        self.assertIn("the archive does not answer", (old.folder / "log").read_text())

        new.ask("SELECT pg_drop_replication_slot('barman')")
        new.ask("DROP OWNED BY clustd; DROP ROLE clustd; SELECT pg_terminate_backend(pid) FROM pg_stat_replication")
        until("the end of the twins", lambda: [machine.ask(place) for machine in self.machines] == 3 * [""])
        self.await_replicas(2)
        self.assert_nothing_is_lost()

    def test_reports_end_when_commits_would_wait_for_them(self):
        old, replicas = self.primary(), self.replicas()
        old.ask("CREATE TABLE reported AS SELECT 1")
        for machine in replicas:
            until("the table", lambda: machine.ask("SELECT count(*) FROM reported") == "1")  # pylint: disable=cell-var-from-loop
            report = machine.begin_report()
            self.addCleanup(report.wait)
            self.addCleanup(report.kill)
            until("the report", lambda: machine.ask("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'") == "1")  # pylint: disable=cell-var-from-loop
        old.ask("TRUNCATE reported")
        self.writer.goes_on()
        old.cut_power()
        self.writer.goes_on()

    def test_a_replica_that_has_missed_two_promotions_within_one_file_of_wal_follows(self):
        """A server that archives renames that file each time."""
        self.writer.end()
        away = self.replicas()[0]
        others = [machine for machine in self.machines if machine is not away]
        away.cut_power()
        self.primary().ask("INSERT INTO written VALUES (-1)")
        for _ in range(2):
            timeline = "SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)"
            before = self.primary().ask(timeline)
            for machine in others:
                machine.cut_power()
            for machine in others:
                machine.start()
            until("the next timeline", lambda: (one := self.primary()) and one.ask(timeline) not in (None, before))  # pylint: disable=cell-var-from-loop
            self.await_replicas(1)
        away.start()
        self.await_replicas(2)

    @unittest.skipIf(version() < 15, "before PostgreSQL 15, a database does not note the version of its collation")
    def test_another_sort_order_and_a_lost_slot_are_named(self):
        old = self.primary()
        old.ask("CREATE DATABASE shop TEMPLATE template0 ENCODING 'UTF8' LOCALE 'C' LOCALE_PROVIDER icu ICU_LOCALE 'de'")
        old.ask("UPDATE pg_database SET datcollversion = '1.0' WHERE datname = 'shop'")  # As under the system's former release
        replica = self.replicas()[0]
        self.assertIn("shop (1.0, here", until("the sort order", lambda: replica.alarm("collation-differs")))
        old.ask("SELECT pg_create_logical_replication_slot('debezium', 'pgoutput')")
        self.assertRegex(replica.command("maintenance", "on", old.id).stderr, "loses the logical slot debezium.*accept_slot_loss")
        until("the move", lambda: replica.command("switchover", "--dry-run", "--accept-slot-loss").returncode == 0)
        self.assertEqual(replica.command("switchover", "--accept-slot-loss").returncode, 0)
        for code in ("slot-lost", "slot-unused"):
            self.assertIn("slot debezium,", until(code, lambda: old.alarm(code)))  # pylint: disable=cell-var-from-loop

    @unittest.skipUnless(os.path.exists("/dev/loop-control"), "needs loop devices")
    def test_another_machine_takes_over_when_the_disk_of_the_wal_hangs(self):
        old = self.primary()
        disk, wal = old.own / "wal", old.data / "pg_wal"
        give_disk_in_file(disk, self.folder / "wal.img", 1000)
        self.addCleanup(subprocess.run, ["umount", "--lazy", disk], check=True)
        old.command("stop")
        old.daemon.wait(60)
        subprocess.run(["sh", "-ec", f"cp -a {wal}/. {disk}; rm -r {wal}; ln -s {disk} {wal}"], check=True)
        old.start()
        self.await_replicas(2)
        until("the role there", lambda: self.primary() is old or old.command("switchover", "--to", old.id, "--wait", "50s").returncode == 0)
        self.await_replicas(2)
        with frozen(disk):
            self.assertIn(str(disk), until("the alarm", lambda: old.alarm("disk-hangs")))
            until("another primary", lambda: any(machine.ask("SELECT pg_is_in_recovery()") == "f" for machine in self.machines if machine is not old))
            self.writer.psql.kill()  # Its session hangs with the disk, and there is no address that moves.
            self.writer.goes_on()
        self.await_replicas(2)
        until("its end", lambda: not old.alarm("disk-hangs"))
        self.assert_nothing_is_lost()


if __name__ == "__main__":
    main()
