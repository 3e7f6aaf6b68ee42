#!/usr/bin/env python3
"""Does a replica vote while its server cannot start? Is it repaired if the archive gives it an abandoned timeline?

tst_postgresql_origins.py CLUSTD    exit code 77: not without root, or without PostgreSQL"""

import shutil
import subprocess

from fixtures import TestPostgresql, main
from rig.postgresql import until


class TestOrigins(TestPostgresql):
    def prepare(self):
        first = self.machines[0]
        self.archive = self.folder / "archive"
        self.archive.mkdir()
        shutil.chown(self.archive, "postgres")
        subprocess.run(first.enter(first.programs / "pg_resetwal", "--wal-segsize=1", first.data, user="postgres"), check=True, capture_output=True)
        # Only the first timeline is archived. A replica gets nothing until the file 'open' exists.
        with open(first.data / "postgresql.auto.conf", "a", encoding="utf-8") as file:
            file.write(f"archive_mode = on\narchive_command = 'case %f in 00000001*) cp %p {self.archive}/new && mv {self.archive}/new {self.archive}/%f; esac'\n"
                       f"restore_command = 'test -e {self.archive}/open && cp {self.archive}/%f %p 2>/dev/null'\n")

    @staticmethod
    def occupy_wal_senders(primary):
        """Returns sessions that leave no WAL sender for a replica. clustd's own sessions may use WAL senders too."""
        limit, sessions = primary.ask("SHOW max_wal_senders"), []

        def are_all_used_locally():
            if primary.ask("SELECT count(*) FROM pg_stat_replication WHERE client_port = -1") == limit:
                return True
            primary.ask("SELECT pg_terminate_backend(pid) FROM pg_stat_replication WHERE client_port <> -1")
            psql = primary.enter(primary.programs / "psql", "-Xh", primary.own, "dbname=postgres replication=database", user="postgres")
            sessions.append(subprocess.Popen(psql, stdin=subprocess.PIPE, stderr=subprocess.DEVNULL))
            return False
        until("no free WAL sender", are_all_used_locally)
        return sessions

    def test_a_broken_replica_votes_and_drops_abandoned_wal(self):
        first, second, third = self.machines
        self.writer.end()
        until("replicas that can take over", lambda: first.status().get("can_lose"))
        third.command("stop")
        third.daemon.wait(60)
        third.data.chmod(0o777)
        third.start()
        until("a failed start", lambda: "invalid permissions" in (third.folder / "log").read_text())
        until("the broken replica's daemon", lambda: third.status().get("master") == first.id)

        first.refuse(second)
        first.ask("SELECT pg_terminate_backend(pid) FROM pg_stat_replication")
        until("the end of replication", lambda: first.follower_count() == 0)
        first.ask("INSERT INTO written VALUES (-1)")
        segment = first.ask("SELECT pg_walfile_name(pg_switch_wal())")
        until("the abandoned WAL in the archive", (self.archive / segment).exists)
        first.cut_power()
        until("a failover with the broken replica's vote", lambda: second.ask("INSERT INTO written VALUES (-2)"))

        # The replica compares its history and follows, but gets the archive's WAL before any other.
        senders = self.occupy_wal_senders(second)
        history = second.data / "pg_wal/00000002.history"  # With a copy of it, the replica would skip that WAL.
        hidden = history.rename(second.own / "history")
        third.data.chmod(0o700)
        until("the comparison", lambda: second.host in (third.ask("SHOW primary_conninfo") or ""))
        hidden.rename(history)
        (self.archive / "open").touch()
        until("a repair", lambda: "has writes that the master does not have" in (third.folder / "log").read_text())
        for sender in senders:
            sender.communicate()
        until("the master's rows", lambda: third.ask("SELECT number FROM written WHERE number < 0") == "-2")


if __name__ == "__main__":
    main("nft")
