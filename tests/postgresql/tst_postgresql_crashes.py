#!/usr/bin/env python3
"""Does a crashed primary keep the commits that only it has, and does the status show that clients cannot connect?

tst_postgresql_crashes.py CLUSTD    exit code 77: not without root, or without PostgreSQL"""

import contextlib
import fcntl
import os
import signal
import subprocess
import time

from fixtures import TestPostgresql, main
from rig.postgresql import until

RECOVERY_SECONDS = 6  # longer than the check's retries and a restart in place


@contextlib.contextmanager
def delayed_recovery(machine):
    """Holds a lease on a file that each recovery opens. The kernel breaks the lease after 45 s."""
    machine.ask("CHECKPOINT")  # A pending checkpoint would replace the file.
    signal.signal(signal.SIGIO, signal.SIG_IGN)
    with open(machine.data / "pg_logical/replorigin_checkpoint", "rb") as file:
        fcntl.fcntl(file, fcntl.F_SETLEASE, fcntl.F_WRLCK)
        yield


def postmaster(machine):
    return int((machine.data / "postmaster.pid").read_text().split()[0])


class TestCrashes(TestPostgresql):
    has_witness = True

    def prepare(self):
        with open(self.machines[0].data / "postgresql.conf", "a", encoding="utf-8") as file:
            file.write("max_connections = 12\n")

    def test_a_slow_recovery_keeps_unreplicated_commits(self):
        primary, replica, _ = self.machines
        term = primary.status()["term"]
        child = int(primary.ask("SELECT pid FROM pg_stat_activity WHERE backend_type = 'walwriter'"))
        for victim in (child, postmaster(primary)):
            primary.refuse(replica)
            primary.ask("SELECT pg_terminate_backend(pid) FROM pg_stat_replication")
            self.writer.goes_on()
            with delayed_recovery(primary):
                os.kill(victim, signal.SIGKILL)
                time.sleep(RECOVERY_SECONDS)
                until("the reason", lambda: "recovering from a crash" in replica.command("status").stdout.partition("\n")[0])
                for command in (["switchover"], ["maintenance", "on"]):
                    self.assertIn("recovering from a crash", primary.command(*command).stderr)
            primary.refuse(None)
            self.await_replicas(1)
            until("the end of the alarm", lambda: not primary.alarm("crash-recovery"))
        self.assertEqual(primary.status()["term"], term)
        self.assert_nothing_is_lost()

    def test_refused_connections_only_raise_an_alarm(self):
        primary, replica, _ = self.machines
        servers = [postmaster(primary), postmaster(replica)]
        settings = replica.data / "postgresql.conf"
        intact = settings.read_text()
        settings.write_text(intact + "session_preload_libraries = 'misspelt'\n")
        os.kill(servers[1], signal.SIGHUP)
        with contextlib.ExitStack() as sessions:
            def add_session():
                words = primary.enter(primary.programs / "psql", "-X", f"host={primary.host} user=app dbname=postgres")
                return sessions.enter_context(subprocess.Popen(words, stdin=subprocess.PIPE, stderr=subprocess.DEVNULL))

            until("the full primary", lambda: add_session() and "reserved slots" in primary.alarm("connections-failing"))
            until("the replica's alarm", lambda: "misspelt" in replica.alarm("connections-failing"))
            self.assertEqual(primary.status()["verdict"], "DEGRADED")
        settings.write_text(intact)
        os.kill(servers[1], signal.SIGHUP)
        until("the end of the alarms", lambda: not any(machine.alarm("connections-failing") for machine in (primary, replica)))
        self.assertEqual([postmaster(primary), postmaster(replica)], servers)


if __name__ == "__main__":
    main("nft")
