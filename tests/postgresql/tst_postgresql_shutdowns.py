#!/usr/bin/env python3
"""Does every stop of a server end, whatever has crashed or stalled, and do open sessions notice it?

tst_postgresql_shutdowns.py CLUSTD    exit code 77: not without root, or without PostgreSQL"""

import contextlib
import os
import signal
import subprocess

from fixtures import TestPostgresql, main
from rig.network import Network
from rig.postgresql import PATIENCE, until, version

ADDRESS = Network.address(99)


def crash_with_endless_recovery(machine):
    """Kills a child of the server. Each recovery then blocks on the returned pipe, which replaces an optional file."""
    machine.ask("CHECKPOINT")  # A pending checkpoint would replace the pipe.
    pipe = machine.data / "pg_logical/replorigin_checkpoint"
    pipe.unlink(missing_ok=True)
    os.mkfifo(pipe)
    pipe.chmod(0o644)
    os.kill(int(machine.ask("SELECT pid FROM pg_stat_activity WHERE backend_type = 'background writer'")), signal.SIGKILL)
    return pipe


def open_if_read(pipe):
    with contextlib.suppress(OSError):
        return os.open(pipe, os.O_WRONLY | os.O_NONBLOCK)
    return None


class TestShutdowns(TestPostgresql):
    # Whatever waits for the timeout fails the test.
    keys = f"    synchronous: true\n    timeouts: {{stop: 10m}}\n  - {{name: address, type: vip, address: {ADDRESS}/24, interface: eth0}}\n"

    def spawn(self, machine, program, *words):
        process = self.enterContext(subprocess.Popen(machine.enter(machine.programs / program, *words, user="postgres"),
                                                     stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True))
        self.addCleanup(process.kill)
        return process

    def test_a_crash_recovery_holds_up_neither_a_restart_nor_a_failover(self):
        old = self.primary()
        replica = self.machines[old.index - 1]
        pipe = crash_with_endless_recovery(replica)
        self.addCleanup(os.close, until("the recovery", lambda: open_if_read(pipe)))
        pipe.unlink()
        until("the restarted replica", lambda: replica.ask("SELECT 1"))
        self.await_replicas(2)

        crash_with_endless_recovery(old)
        until("another primary", lambda: self.primary() not in (None, old))
        if version() >= 14:  # An earlier libpq tries no other host while a server is starting.
            self.writer.goes_on()
        old.cut_power()
        self.writer.goes_on()
        (old.data / pipe.relative_to(replica.data)).unlink()
        old.start()
        self.await_replicas(2)
        self.assert_nothing_is_lost()

    def test_a_switchover_ends_sessions_and_a_stalled_base_backup(self):
        old = self.primary()
        session = self.spawn(self.machines[old.index - 1], "psql", "-Xc", "SELECT pg_sleep(600)", f"host={ADDRESS} user=app dbname=postgres")
        until("the session", lambda: old.ask("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'") == "1")
        # The backup logs in as the replicas do, so its user does not tell it from them.
        rules = old.data / "pg_hba.conf"
        rules.write_text("local replication clustd trust\n" + rules.read_text())
        old.ask("SELECT pg_reload_conf()")
        backup = self.spawn(old, "pg_basebackup", "-D", old.own / "backup", "-c", "fast", "--max-rate=32k",
                            "-d", f"host={old.own} user=clustd options=--wal_sender_timeout=0")
        until("its WAL stream", lambda: old.ask("SELECT 1 FROM pg_stat_replication WHERE application_name = 'pg_basebackup' AND state = 'streaming'"))
        with open(f"/proc/{backup.pid}/task/{backup.pid}/children", encoding="ascii") as children:
            for pid in (backup.pid, int(children.read())):
                os.kill(pid, signal.SIGSTOP)

        moved = old.command("switchover", "--wait", "50s")
        self.assertEqual(moved.returncode, 0, moved.stderr)
        self.assertIn("terminating connection", session.communicate(timeout=PATIENCE)[1])
        self.await_replicas(2)
        self.assert_nothing_is_lost()


if __name__ == "__main__":
    main()
