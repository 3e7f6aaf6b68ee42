#!/usr/bin/env python3
"""Does a database survive what happens to its machines, with every confirmed write?

tst_postgresql.py CLUSTD    exit code 77: not without root, or without PostgreSQL"""

import contextlib
import os
import pathlib
import re
import shutil
import signal
import subprocess
import unittest

from fixtures import TestPostgresql, main
from rig.postgresql import bin_dir, until, version


class TestAsynchronous(TestPostgresql):
    def test_files_that_disagree_raise_an_alarm_although_no_mode_is_stored(self):
        self.writer.end()
        machine = self.machines[1]
        machine.configure(self.machines, self.secret, "    synchronous: true\n")
        self.assertEqual(machine.command("reload").returncode, 0)
        until("the alarm", lambda: "is true on cm-2, but not on" in (machine.folder / "log").read_text(errors="replace"))
        self.assertTrue(machine.alarm("synchronous-differs"))

    @unittest.skipUnless(version() >= 17, "needs PostgreSQL 17")
    def test_logical_slots_for_failover_survive_it(self):
        for machine in self.machines:
            machine.ask("ALTER SYSTEM SET wal_level = logical")
            machine.ask("SELECT pg_reload_conf()")
        until("logical WAL on the replicas", lambda: [machine.ask("SHOW wal_level") for machine in self.machines].count("logical") == 2)
        self.await_replicas(2)
        self.primary().command("switchover", "--wait", "20s")
        until("logical WAL", lambda: [machine.ask("SHOW wal_level") for machine in self.machines] == 3 * ["logical"])
        self.await_replicas(2)
        old = self.primary()
        self.assertIn("sub", old.ask("SELECT pg_create_logical_replication_slot('sub', 'test_decoding', false, false, true)"))
        old.ask("CREATE TABLE told (word text)")
        taken = "SELECT data FROM pg_logical_slot_get_changes('sub', NULL, NULL) WHERE data LIKE '%told%'"

        def is_kept():
            """By the replicas, once its user gets on."""
            old.ask("INSERT INTO told VALUES ('before')")
            old.ask(taken)
            return all(machine.ask("SELECT synced AND NOT temporary FROM pg_replication_slots WHERE slot_name = 'sub'") == "t"
                       for machine in self.machines if machine is not old)
        until("the slot on the replicas", is_kept)
        until("its user waits for both replicas", lambda: old.ask("SHOW synchronized_standby_slots").count("clustd_") == 2)
        old.cut_power()
        self.writer.goes_on()
        new = self.primary()
        new.ask("INSERT INTO told VALUES ('after')")
        self.assertIn("after", new.ask(taken.replace("get_changes", "peek_changes")))
        self.writer.goes_on()
        old.start()
        self.await_replicas(2)
        # A peek does not advance the slot, so it is older than the previous primary's data, and the new copy there stays unusable.
        for option in ("--dry-run", "--wait=2s"):
            self.assertRegex(new.command("switchover", "--to", old.id, option).stderr, "failover slot sub .*--accept-slot-loss")
        for machine in self.machines:
            until(f"the alarm on {machine.id}", lambda m=machine: ("slot-not-ready", old.id) in [(one["code"], one["node"]) for one in m.status()["alarms"]])
        self.assertIn(f"{old.id} has the alarm slot-not-ready", new.command("host", "may-stop").stdout)
        until("the copy", lambda: new.ask(taken) is not None and new.command("switchover", "--to", old.id, "--dry-run").returncode == 0)
        self.assertEqual(old.alarm("slot-not-ready"), "")
        self.assertEqual(new.command("switchover", "--to", old.id).returncode, 0)
        self.assertIsNotNone(old.ask(taken))

    def test_changed_settings_restart_no_primary(self):
        primary = self.primary()
        begun = "SELECT pg_postmaster_start_time()"
        starts = {machine: machine.ask(begun) for machine in self.machines}
        for machine in self.machines:
            file = machine.folder / "config.yml"
            file.write_text(file.read_text().replace("parameters: {", "parameters: {work_mem: 9MB, "))
            self.assertEqual(machine.command("reload").returncode, 0)
            until("the setting", lambda: machine.ask("SHOW work_mem") == "9MB")  # pylint: disable=cell-var-from-loop
            self.assertEqual(machine.ask(begun), starts[machine])
        primary.ask("ALTER SYSTEM SET max_connections = 133")
        primary.ask("SELECT pg_reload_conf()")
        until("it on the replicas", lambda: [machine.ask("SHOW max_connections") for machine in self.machines].count("133") == 2)
        until("the word about it", lambda: "max_connections would be changed by a restart. To fix: run 'clustd switchover'" in primary.alarm("pending-restart"))
        self.await_replicas(2)
        self.assertEqual(primary.ask(begun), starts[primary])
        primary.command("switchover", "--wait", "20s")
        until("it everywhere", lambda: [machine.ask("SHOW max_connections") for machine in self.machines] == 3 * ["133"])
        self.await_replicas(2)

        # A replica must keep the larger value, but the next primary need not.
        primary = self.primary()
        for machine in self.machines:
            machine.ask("ALTER SYSTEM SET max_connections = 120")
            if machine is not primary:
                machine.cut_power()
                machine.start()
                until("the larger value", lambda: machine.alarm("settings-differ"))  # pylint: disable=cell-var-from-loop
                self.await_replicas(2)
        until("a successor", lambda: primary.command("switchover", "--dry-run").returncode == 0)
        primary.command("switchover", "--wait", "20s")
        self.assertEqual(self.primary().ask("SHOW max_connections"), "120")
        until("it everywhere", lambda: [machine.ask("SHOW max_connections") for machine in self.machines] == 3 * ["120"])
        self.await_replicas(2)

        # With this no server starts, and no trial shows it: one replica finds out, the other two servers go on.
        for machine in self.machines:
            machine.ask("ALTER SYSTEM SET log_directory = '/missing/log'")
            machine.ask("ALTER SYSTEM SET logging_collector = on")
            machine.ask("SELECT pg_reload_conf()")
        until("the reason", lambda: "could not open log file" in self.machines[0].command("status").stdout)
        self.assertEqual([machine.ask("SELECT 1") for machine in self.machines].count("1"), 2)

    def test_the_former_primary_follows_after_a_switchover(self):
        old = self.primary()
        old.ask("ALTER SYSTEM SET log_checkpoints = on")
        old.ask("SELECT pg_reload_conf()")
        old.ask("CREATE TABLE large AS SELECT 1 AS number")
        old.ask("INSERT INTO large SELECT generate_series(1, 300000)")  # More than a thousand pages
        moved = old.command("switchover", "--wait", "30s")
        self.assertEqual(moved.returncode, 0, moved.stderr)
        self.assertIsNot(self.primary(), old)
        at_its_end = re.findall(r"checkpoint starting: shutdown.*?wrote (\d+) buffers", (old.folder / "log").read_text(), re.DOTALL)
        self.assertLess(int(at_its_end[-1]), 200, "what lay in memory was written while nobody was served")
        self.await_replicas(2)
        self.writer.goes_on()
        self.assertEqual([machine.ask("SHOW synchronous_standby_names") for machine in self.machines], [""] * 3)
        self.assert_nothing_is_lost()

    def test_an_order_is_answered_although_the_primary_has_much_to_write(self):
        old = self.primary()
        busy = [pid for pid in old.processes() if b"checkpointer" in pathlib.Path(f"/proc/{pid}/cmdline").read_bytes()]
        self.assertEqual(len(busy), 1)
        os.kill(busy[0], signal.SIGSTOP)
        try:
            ordered = old.command("switchover", "--wait", "0")
        finally:
            with contextlib.suppress(ProcessLookupError):  # It may have been fenced by now
                os.kill(busy[0], signal.SIGCONT)
        self.assertEqual(ordered.returncode, 0, ordered.stderr)
        until("another primary", lambda: self.primary() not in (None, old))

    def replica_without_power(self):
        replica = next(machine for machine in self.machines if machine is not self.primary())
        replica.cut_power()
        return replica

    def test_a_copy_that_knows_a_timeline_from_before_its_end_follows(self):
        replica = self.replica_without_power()
        (replica.data / "pg_wal/00000002.history").write_text("1\t0/2000028\tparted\n", encoding="utf-8")
        replica.start()
        self.await_replicas(2)
        self.assert_nothing_is_lost()

    def test_a_copy_that_forgets_all_settings_follows_again(self):
        replica = self.replica_without_power()
        with open(replica.data / "postgresql.conf", "a", encoding="utf-8") as settings:
            settings.write("primary_slot_name = 'of_a_former_tool'\n")
        replica.start()
        self.await_replicas(2)
        replica.ask("ALTER SYSTEM RESET ALL")
        replica.ask("SELECT pg_reload_conf()")
        until("its end", lambda: self.primary().follower_count() == 1)
        self.await_replicas(2)

    def test_a_copy_whose_server_does_not_start_is_made_anew(self):
        replica = self.replica_without_power()
        (replica.data / "global/pg_filenode.map").unlink()
        replica.start()
        until("its reason", lambda: "pg_filenode.map" in (replica.folder / "log").read_text())
        self.assertEqual(self.primary().command("rebuild", replica.id).returncode, 0)
        self.await_replicas(2)
        self.assert_nothing_is_lost()

    @unittest.skipIf(version() < 15, "before PostgreSQL 15, a server does not say that it waits for WAL")
    def test_a_copy_that_lacks_wal_gets_it_from_the_primary(self):
        replica = self.replica_without_power()
        for segment in (replica.data / "pg_wal").glob("[0-9A-F]" * 24):
            segment.unlink()
        # Its server starts before it has heard of a master.
        index, log = self.machines.index(replica), replica.folder / "log"
        self.network.drop("late", [pair for i in range(3) if i != index for pair in ((i, index), (index, i))])
        log.write_text("")
        replica.start()
        until("its start", lambda: "starting PostgreSQL" in log.read_text())
        self.network.heal("late")
        self.await_replicas(2)
        self.assert_nothing_is_lost()

    def test_equal_timelines_do_not_hide_that_histories_have_parted(self):
        """Two machines are promoted one after the other and know nothing of each other, so both make the same timeline."""
        first = self.primary()
        self.writer.end()
        others = [machine for machine in self.machines if machine is not first]
        # The next primary reaches no replica.
        for machine in others:
            subprocess.run(machine.enter("nft", "-f", "-"), input="table ip pg {\n chain in { type filter hook input priority 0; tcp dport 5432 drop; }\n}\n",
                           text=True, check=True)
        first.cut_power()
        second = until("a second primary", self.primary)
        self.assertIsNotNone(until("its own write", lambda: second.ask("INSERT INTO written VALUES (-2) RETURNING number")))
        second.cut_power()
        for machine in others:
            subprocess.run(machine.enter("nft", "delete", "table", "ip", "pg"), check=True)
        first.start()
        third = until("a third primary", self.primary)
        self.assertIsNotNone(until("its own write", lambda: third.ask("INSERT INTO written VALUES (-3) RETURNING number")))
        second.start()
        self.await_replicas(2)
        self.assertEqual([machine.ask("SELECT count(*) FROM written WHERE number = -2") for machine in self.machines], ["0"] * 3)
        until("the third's write on all", lambda: all(machine.ask("SELECT count(*) FROM written WHERE number = -3") == "1" for machine in self.machines))
        self.assertTrue(list(second.own.glob("data.replaced-*")))


class TestWitness(TestPostgresql):
    keys = f"    copy: '{bin_dir()}/pg_basebackup -D $CLUSTD_DATA_DIR -h $CLUSTD_MASTER_HOST -U clustd'\n"
    has_witness = True

    def test_the_replica_takes_over_and_the_witness_keeps_no_data(self):
        old = self.primary()
        old.cut_power()
        self.writer.goes_on()
        old.start()
        self.await_replicas(1)
        self.assertFalse(self.machines[2].data.exists())

    def test_a_replica_that_receives_nothing_does_not_take_over(self):
        """Nobody but the primary has the rest, and the replica looks well by itself."""
        primary = self.primary()
        replica = next(machine for machine in self.machines[:2] if machine is not primary)
        primary.refuse(replica)
        until("the alarm", lambda: "replica-not-streaming" in [alarm["code"] for alarm in primary.status()["alarms"]])
        primary.ask("CREATE TABLE large AS SELECT repeat('x', 1000) FROM generate_series(1, 50000)")
        until("what it lacks", lambda: any(driver.get("lag_bytes", 0) > 40 << 20 for node in replica.status()["nodes"] for driver in node["drivers"]))
        primary.cut_power()
        until("the reason", lambda: "its data are further behind than max_lag" in replica.command("status").stdout)
        until("the remedy", lambda: "--accept-loss'" in replica.command("status").stdout)
        self.assertEqual(replica.ask("SELECT pg_is_in_recovery()"), "t")
        primary.refuse(None)
        primary.start()
        self.writer.goes_on()
        until("all that was written", lambda: replica.ask("SELECT count(*) FROM large") == "50000")


class TestSynchronous(TestPostgresql):
    is_asynchronous = False

    def test_no_confirmed_write_is_lost_when_primaries_lose_power(self):
        for _ in range(2):
            old = self.primary()
            old.cut_power()
            self.writer.goes_on()
            old.start()
            self.await_replicas(2)
        # What an interrupted rewind has left is not started.
        replica = next(machine for machine in self.machines if machine is not self.primary())
        replica.cut_power()
        (replica.folder / "state/db.rewinding").touch()
        replica.start()
        self.await_replicas(2)
        self.assertIn("this machine has no usable data, and needs a base backup -> repair", (replica.folder / "log").read_text(errors="replace"))
        self.assertEqual([self.generation(machine) for machine in self.machines], [0, 0, 0])
        self.assert_nothing_is_lost()

    def test_a_master_does_not_serve_data_that_were_restored_during_its_tenure(self):
        old = self.primary()
        until("two whole replicas", lambda: old.status().get("can_lose") == 1)
        backup = old.own / "backup"
        subprocess.run(old.enter(old.programs / "pg_basebackup", "-h", old.own, "-D", backup, "-c", "fast", "-N", user="postgres"), check=True)
        self.writer.goes_on()
        until("a later stamp", lambda: (old.folder / "state/db.stamp").read_text() > (backup / "clustd.stamp").read_text())
        server = int((old.data / "postmaster.pid").read_text().split()[0])
        old.data.rename(old.own / "previous")
        backup.rename(old.data)
        os.kill(server, signal.SIGQUIT)
        until("another primary", lambda: self.primary() not in (None, old))
        self.await_replicas(2)
        self.writer.goes_on()
        self.assert_nothing_is_lost()

    def test_a_master_is_elected_if_the_wal_ends_with_a_large_record(self):
        self.writer.end()
        # Nothing commits, so the WAL writer flushes only whole pages, and the second record stays incomplete.
        first_end = self.primary().ask("SELECT min(pg_logical_emit_message(false, 'large', repeat('x', 1000000))) FROM generate_series(1, 2)")
        until("the first record on all machines", lambda: all(
            machine.ask(f"SELECT NOT pg_is_in_recovery() OR pg_last_wal_replay_lsn() >= '{first_end}'") == "t" for machine in self.machines))
        for machine in sorted(self.machines, key=lambda one: one is self.primary()):
            machine.cut_power()
        for machine in self.machines:
            machine.start()
        self.await_replicas(2)
        self.assert_nothing_is_lost()

    def test_a_promotion_cancels_a_pending_rebuild(self):
        old = self.primary()
        old.cut_power()
        for machine in self.machines:
            if machine is not old:
                machine.command("rebuild")  # It is accepted until the machine misses the master.
        self.writer.goes_on()
        promoted = self.primary()
        old.start()
        self.await_replicas(2)
        until("a switchover", lambda: promoted.command("switchover", "--to", old.id, "--wait", "30s").returncode == 0)
        self.await_replicas(2)
        self.assertNotIn("an operator has asked to replace the local data with a base backup", (promoted.folder / "log").read_text(errors="replace"))
        self.assert_nothing_is_lost()

    def test_status_counts_copies(self):
        """One is damaged and cannot be fetched: after the next loss commits would wait, though there are votes enough."""
        primary = self.primary()
        until("two whole replicas", lambda: primary.status().get("can_lose") == 1)
        replica = next(machine for machine in self.machines if machine is not primary)
        replica.cut_power()
        primary.refuse(replica)
        (replica.folder / "state/db.rewinding").touch()
        replica.start()
        until("its link", lambda: primary.status()["quorum"]["reachable"] == 3)
        for machine in self.machines:
            until(f"the truth on {machine.id}", lambda: "can lose no more machines: commits would wait" in machine.command("status").stdout)  # pylint: disable=cell-var-from-loop
        self.writer.goes_on()
        primary.refuse(None)
        until("two whole replicas again", lambda: primary.status()["can_lose"] == 1)

    def test_status_says_that_commits_wait(self):
        def codes():
            return [alarm["code"] for alarm in primary.status().get("alarms", [])]

        primary = self.primary()
        subprocess.run(primary.enter("nft", "-f", "-"), input="table ip pg {\n chain in { type filter hook input priority 0; tcp dport 5432 drop; }\n}\n",
                       text=True, check=True)
        primary.ask("SELECT pg_terminate_backend(pid) FROM pg_stat_replication")
        until("the alarm", lambda: "no-synchronous-standby" in codes())
        until("the outage", lambda: primary.status().get("outage", {}).get("code") == "commits-blocked", 60)
        self.assertEqual(primary.command("status").returncode, 6)
        self.assertEqual(primary.command("is-master").returncode, 0)
        subprocess.run(primary.enter("nft", "delete", "table", "ip", "pg"), check=True)
        until("its end", lambda: "no-synchronous-standby" not in codes() and "outage" not in primary.status())
        self.writer.goes_on()


class TestSynchronousWithWitness(TestPostgresql):
    is_asynchronous = False
    has_witness = True

    @staticmethod
    def voters(machine):
        return machine.status()["set"]["voters"]  # In force: a majority holds it.

    def lose_the_newest_data(self):
        """The replica misses writes, and then it is all that is left. @return the primary without power, the replica"""
        first = self.primary()
        second = next(machine for machine in self.machines[:2] if machine is not first)
        second.cut_power()
        self.writer.goes_on()
        first.cut_power()
        second.start()
        until("the reason why it does not take over", lambda: "lack confirmed writes" in second.command("status").stdout)
        return first, second

    def test_the_primary_goes_on_alone_and_nobody_else_takes_over_without_its_writes(self):
        first, second = self.lose_the_newest_data()
        first.start()
        self.await_replicas(1)
        self.writer.goes_on()
        until("the replica may take over again", lambda: self.voters(first)[second.id] == "voter")
        first.cut_power()
        self.writer.goes_on()
        self.assertIs(self.primary(), second)
        first.start()
        self.await_replicas(1)
        self.assert_nothing_is_lost()

    def test_a_restored_or_recreated_replica_waits_for_the_primary(self):
        first, second, witness = self.machines
        backup = second.own / "backup"
        self.assertIs(self.primary(), first)

        def is_learner():
            return any(node.get("learner") for node in witness.status().get("nodes", []) if node["id"] == second.id)

        second.cut_power()
        subprocess.run(["cp", "-a", second.data, backup], check=True)
        second.start()
        for replace in (lambda: backup.rename(second.data), second.create):
            self.await_replicas(1)
            until("the replica may take over", lambda: first.status().get("can_lose") == 1 and not is_learner())
            self.writer.goes_on()
            for machine in reversed(self.machines):
                machine.cut_power()
            shutil.rmtree(second.data)
            replace()
            second.start()
            witness.start()
            until("the replica is a learner", is_learner)
            until("the election is overdue", lambda: f"Start or reconnect {first.id}" in second.command("status").stdout)
            self.assertIsNone(self.primary())
            first.start()
            self.writer.goes_on()
            self.assertIs(self.primary(), first)
        # The re-created database has a table, so clustd replaces it only on request.
        until("the rebuild", lambda: second.command("rebuild").returncode == 0)
        self.await_replicas(1)
        until("the replica has caught up", lambda: not is_learner())
        self.assert_nothing_is_lost()
        self.assertEqual([self.generation(first), self.generation(second)], [0, 2])

    def test_a_third_voter_without_data_blocks_no_commits(self):
        primary, third = self.primary(), self.machines[2]
        primary.refuse(third)
        for machine in self.machines:
            file = machine.folder / "config.yml"
            file.write_text(file.read_text().replace("role: witness", "role: voter"))
            self.assertEqual(machine.command("reload").returncode, 0)
        until("three voters", lambda: [node["role"] for node in primary.status()["nodes"]] == 3 * ["voter"])
        replica = next(machine for machine in self.machines[:2] if machine is not primary)
        replica.cut_power()
        until("a lone primary", lambda: primary.status()["set"]["voters"][replica.id] == "witness")
        self.writer.goes_on()
        replica.start()
        until("the promise of a failover", lambda: (status := primary.status())["can_lose"] == 1 and status.get("synchronous"))
        self.assertEqual(primary.status()["set"]["voters"][third.id], "witness")
        replica.refuse(third)
        primary.cut_power()
        until("the failover", lambda: self.primary() is replica)
        self.writer.goes_on()
        primary.start()
        self.assert_nothing_is_lost()

    def test_a_person_may_accept_the_loss(self):
        _, second = self.lose_the_newest_data()
        until("nobody is master", lambda: not self.machines[2].status()["master"])
        moved = self.machines[2].command("switchover", "--to", second.id, "--accept-loss")
        self.assertEqual(moved.returncode, 0, moved.stderr)
        self.writer.goes_on()


if __name__ == "__main__":
    main()
