#!/usr/bin/env python3
"""Do clustd's replication slots heal, and do subscribers wait exactly while commits do?

tst_postgresql_slots.py CLUSTD    exit code 77: not without root, or without PostgreSQL"""

import os
import signal
import subprocess
import unittest

from fixtures import TestPostgresql, main
from rig.postgresql import until, version

AWAITING = "clustd_awaiting_replicas"
SETTING = "SHOW synchronized_standby_slots"
REPLICA_SLOTS = "FROM pg_replication_slots WHERE slot_name LIKE 'clustd_cm%'"
HAS_COPY = "SELECT synced AND NOT temporary AND invalidation_reason IS NULL FROM pg_replication_slots WHERE slot_name = 'sub'"


class Slots(TestPostgresql):
    keys = "    synchronous: true\n"

    def prepare(self):
        with open(self.machines[0].data / "postgresql.conf", "a", encoding="utf-8") as file:
            file.write("wal_level = logical\n")

    def setUp(self):
        super().setUp()
        self.writer.end()
        self.first = self.primary()
        self.replicas = [machine for machine in self.machines if machine is not self.first and machine.role == "voter"]
        if self.keys:
            until("synchronous commits", lambda: self.first.status().get("synchronous") and self.first.status()["verdict"] == "OK")
        self.first.ask("CREATE TABLE told (word text)")

    def subscribe(self):
        self.assertIn("sub", self.first.ask("SELECT pg_create_logical_replication_slot('sub', 'test_decoding', false, false, true)"))

    @staticmethod
    def receives(primary, word):
        """Writes a row without waiting for replicas, and returns whether the client of the failover slot gets it."""
        primary.ask(f"SET synchronous_commit = local; INSERT INTO told VALUES ('{word}')")
        return word in (primary.ask("SET statement_timeout = '1s'; SELECT data FROM pg_logical_slot_get_changes('sub', NULL, NULL)") or "")

    def await_copies(self):
        until("the copies of the slot", lambda: self.receives(self.first, "any") and all(one.ask(HAS_COPY) == "t" for one in self.replicas))

    def block_replication(self):
        subprocess.run(self.first.enter("nft", "-f", "-"), text=True, check=True,
                       input="table ip refused { chain in { type filter hook input priority 0; tcp dport 5432 drop; }\n}\n")
        until("no stream", lambda: self.first.follower_count() == 0)


@unittest.skipUnless(version() >= 17, "needs PostgreSQL 17")
class TestSlots(Slots):
    def test_absent_replicas_hold_back_subscribers_but_not_vacuum(self):
        self.subscribe()
        self.await_copies()
        self.first.ask("SELECT pg_create_logical_replication_slot('clustd_cdc', 'test_decoding')")
        backups = [(one.folder / "log").read_text().count("base backup") for one in self.replicas]
        self.block_replication()
        until("the setting", lambda: self.first.ask(SETTING) == AWAITING)
        self.assertFalse(self.receives(self.first, "early"))
        until("empty slots", lambda: self.first.ask(f"SELECT count(*), count(restart_lsn) {REPLICA_SLOTS}") == "2|0")
        self.assertEqual(self.first.ask("SELECT slot_type FROM pg_replication_slots WHERE slot_name = 'clustd_cdc'"), "logical")
        self.assertFalse(self.receives(self.first, "still early"))
        self.first.ask("SET synchronous_commit = local; DELETE FROM told")
        self.first.ask("VACUUM (TRUNCATE false) told")  # A truncation would wait for the replicas.
        self.assertEqual(self.first.ask("SELECT relpages > 0 AND relallvisible = relpages FROM pg_class WHERE relname = 'told'"), "t")
        self.assertIsNotNone(self.first.ask("SET debug_parallel_query = on; SELECT count(*) FROM told"))
        self.first.ask("SELECT pg_switch_wal()")
        self.first.ask("CHECKPOINT")

        self.first.refuse(None)
        self.await_replicas(2)
        self.await_copies()
        self.assertEqual([(one.folder / "log").read_text().count("base backup") for one in self.replicas], backups)
        self.assertEqual([one.ask(SETTING) for one in self.replicas], 2 * [AWAITING])  # It holds from the moment of a promotion.
        self.first.cut_power()
        self.await_replicas(1)
        until("the subscriber on the new primary", lambda: self.receives(self.primary(), "after"))

    def test_invalidated_slots_are_replaced(self):
        self.block_replication()
        for setting in ("wal_keep_size", "max_slot_wal_keep_size"):
            self.first.ask(f"ALTER SYSTEM SET {setting} = 0")
        self.first.ask("SELECT pg_reload_conf()")

        def is_invalidated():
            self.first.ask("SELECT pg_logical_emit_message(false, 'fill', ''), pg_switch_wal()")
            self.first.ask("CHECKPOINT")
            return self.first.ask(f"SELECT count(*) {REPLICA_SLOTS} AND wal_status <> 'lost'") == "0"
        until("the invalidation", is_invalidated)
        for setting in ("wal_keep_size", "max_slot_wal_keep_size"):
            self.first.ask(f"ALTER SYSTEM SET {setting} = '512MB'")
        self.first.ask("SELECT pg_reload_conf()")
        self.first.refuse(None)
        self.await_replicas(2)
        self.subscribe()
        until("the subscriber", lambda: self.receives(self.first, "healed"))

    @unittest.skipUnless(version() >= 18, "needs PostgreSQL 18")
    def test_copies_of_a_physical_slot_outlast_the_idle_timeout(self):
        state = "SELECT wal_status FROM pg_replication_slots WHERE slot_name = 'barman'"
        idle_since = "SELECT inactive_since FROM pg_replication_slots WHERE slot_name = 'barman'"
        replica = self.replicas[0]
        self.first.ask("SELECT pg_create_physical_replication_slot('barman', true)")
        created = until("the copy", lambda: replica.ask(idle_since))
        until("a use of the copy, although the original stands still", lambda: replica.ask(idle_since) not in (created, ""))

        def is_lost(machine):
            self.first.ask("CHECKPOINT")
            machine.ask("CHECKPOINT")
            return machine.ask(state) == "lost"
        replica.ask("ALTER SYSTEM SET idle_replication_slot_timeout = 1")
        replica.ask("SELECT pg_reload_conf()")
        until("the invalidation", lambda: is_lost(replica))
        replica.ask("ALTER SYSTEM RESET idle_replication_slot_timeout")
        replica.ask("SELECT pg_reload_conf()")
        until("a new copy", lambda: replica.ask(state) == "reserved")

        self.first.ask("ALTER SYSTEM SET idle_replication_slot_timeout = 1")
        self.first.ask("SELECT pg_reload_conf()")
        until("the invalidation of the original", lambda: is_lost(self.first))
        self.assertIn("idle_replication_slot_timeout", until("the alarm", lambda: self.first.alarm("slot-lost")))
        until("a copy that retains no WAL", lambda: replica.ask(state.replace("wal_status", "restart_lsn IS NULL")) == "t")


@unittest.skipUnless(version() >= 17, "needs PostgreSQL 17")
class TestSlotsWithWitness(Slots):
    has_witness = True

    def test_subscribers_go_on_while_the_primary_commits_alone(self):
        self.subscribe()
        self.replicas[0].cut_power()
        until("the subscriber", lambda: self.receives(self.first, "alone"))
        started = self.first.ask("SELECT pg_postmaster_start_time()")
        os.kill(int((self.first.data / "postmaster.pid").read_text(encoding="utf-8").split()[0]), signal.SIGINT)
        until("the restart", lambda: self.first.ask("SELECT pg_postmaster_start_time()") not in (None, started))
        until("the subscriber", lambda: self.receives(self.first, "restarted"))
        self.replicas[0].start()
        until("the setting", lambda: self.first.ask(SETTING) == "clustd_" + self.replicas[0].id.replace("-", "_"))


@unittest.skipUnless(version() >= 17, "needs PostgreSQL 17")
class TestAsynchronousSlots(Slots):
    keys = ""

    def test_subscribers_do_not_wait_for_absent_replicas(self):
        self.subscribe()
        self.block_replication()
        until("the subscriber", lambda: self.receives(self.first, "alone"))


if __name__ == "__main__":
    main()
