#!/usr/bin/env python3
"""Is a former primary repaired by the cheaper method, even if the archive has a newer timeline? Does it keep its log?

tst_postgresql_repair.py CLUSTD    exit code 77: not without root, or without PostgreSQL"""

import shutil
import subprocess

from fixtures import ThreeMachines, main
from rig.postgresql import until


class TestRepair(ThreeMachines):
    def setUp(self):
        super().setUp()
        first, _, witness = self.machines
        witness.role = "witness"
        first.create()
        self.archive = self.folder / "archive"
        self.archive.mkdir()
        shutil.chown(self.archive, "postgres")
        # With small segments, the retained WAL is smaller than an empty database.
        subprocess.run(first.enter(first.programs / "pg_resetwal", "--wal-segsize=1", first.data, user="postgres"), check=True, capture_output=True)
        with open(first.data / "postgresql.auto.conf", "a", encoding="utf-8") as file:
            file.write(f"archive_mode = on\narchive_command = 'cp %p {self.archive}/new$$ && mv {self.archive}/new$$ {self.archive}/%f'\n"
                       f"restore_command = 'cp {self.archive}/%f %p 2>/dev/null'\n"
                       "logging_collector = on\nlog_directory = 'messages'\nlog_filename = 'server.log'\n")
        self.start()

    @staticmethod
    def await_replica(primary):
        until("a replica that can take over", lambda: primary.follower_count() == 1 and primary.status().get("can_lose")
              and primary.ask("SELECT replay_lsn = pg_current_wal_lsn() FROM pg_stat_replication") == "t")

    def diverge(self, primary, replica):
        """The primary writes a row and a checkpoint that the replica lacks, and loses power."""
        self.await_replica(primary)
        for machine in primary, replica:
            machine.ask(f"DO $$BEGIN RAISE LOG 'written in {machine.data}'; END$$")
        primary.refuse(replica)
        primary.ask("SELECT pg_terminate_backend(pid) FROM pg_stat_replication")
        until("the end of replication", lambda: primary.follower_count() == 0)
        self.assertEqual(primary.ask("INSERT INTO written VALUES (1); CHECKPOINT").split()[-1], "CHECKPOINT")
        histories = set(self.archive.glob("*.history"))
        primary.cut_power()
        primary.refuse(None)
        until("the new timeline in the archive", lambda: set(self.archive.glob("*.history")) > histories)

    def rejoin(self, machine, primary):
        """Returns what the machine has logged until it is a replica again."""
        logged = len((machine.folder / "log").read_text())
        machine.start()
        self.await_replica(primary)
        self.assertEqual(machine.ask("SELECT count(*) FROM written"), "0")
        self.assertEqual(machine.ask("SHOW recovery_target_timeline"), "latest")
        server_log = "".join(file.read_text() for file in (machine.data / "messages").iterdir())
        self.assertIn(f"written in {machine.data}", server_log)
        self.assertNotIn(f"written in {primary.data}", server_log)
        return (machine.folder / "log").read_text()[logged:]

    def test_a_former_primary_rejoins(self):
        first, second, _ = self.machines
        self.diverge(first, second)
        # A start on the newest timeline fails, and leaves that timeline's files in pg_wal.
        segment = second.ask("SELECT pg_walfile_name(pg_switch_wal())")
        until("the new timeline's first segment", (self.archive / segment).exists)
        subprocess.run(first.enter("cp", *self.archive.glob("00000002*"), first.data / "pg_wal", user="postgres"), check=True)
        (first.data / "dump.sql").write_text("keep")
        log = self.rejoin(first, second)
        self.assertEqual((first.data / "dump.sql").read_text(), "keep")
        (first.data / "dump.sql").unlink()
        self.assertIn("pg_rewind: Done", log)
        self.assertNotIn("base backup", log)

        self.diverge(second, first)
        (second.data / "notes").write_text("keep")
        first.ask("SELECT pg_logical_emit_message(false, '', ''); SELECT pg_switch_wal();" * 40)
        self.assertIn("pg_rewind would fetch", self.rejoin(second, first))
        self.assertEqual((second.data / "notes").read_text(), "keep")
        self.assertEqual(list(second.own.glob("data.*")), [])

        first.command("stop")
        first.daemon.wait(60)
        self.assertNotIn("repair the replica", self.rejoin(first, second))


if __name__ == "__main__":
    main("nft")
