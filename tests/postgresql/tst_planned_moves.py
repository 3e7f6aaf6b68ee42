#!/usr/bin/env python3
"""Does a planned move keep every write of a busy server, and is it refused if it could not? (M7, M8)

tst_planned_moves.py CLUSTD    exit code 77: not without root, PostgreSQL or Redis
CLUSTD_TEST_SWITCHOVERS sets the number of switchovers under load."""

import os
import pathlib
import re
import subprocess
import tempfile
import textwrap

from fixtures import TestPostgresql, ThreeMachines, main
from rig.postgresql import PATIENCE, until

SWITCHOVERS = int(os.environ.get("CLUSTD_TEST_SWITCHOVERS", "3"))
EXEC_PAGE = pathlib.Path(__file__).resolve().parents[2] / "docs/drivers/exec.md"


class TestPostgresqlMoves(TestPostgresql):
    def switch_over(self, to, *options):
        moved = to.command("switchover", "--to", to.id, *options)
        self.assertEqual(moved.returncode, 0, moved.stderr)
        self.assertIs(self.primary(), to)

    def test_switchovers_under_pgbench_lose_nothing(self):
        def pgbench(machine, *words):
            return machine.enter(machine.programs / "pgbench", "-h", machine.own, *words, "postgres", user="postgres")

        subprocess.run(pgbench(self.primary(), "-i"), check=True, capture_output=True)
        for _ in range(SWITCHOVERS):
            old = self.primary()
            before = old.ask("SELECT count(*) FROM pgbench_history")
            with subprocess.Popen(pgbench(old, "-n", "-c", 4, "-T", PATIENCE), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL):
                until("the load", lambda: old.ask("SELECT count(*) FROM pgbench_history") != before)
                self.switch_over(self.machines[(old.index + 1) % 3])
            self.await_replicas(2)
        self.assert_nothing_is_lost()

    def test_a_stalled_replica_takes_over_only_with_consent(self):
        primary = self.primary()
        stalled, other = (machine for machine in self.machines if machine is not primary)
        self.assertEqual(other.command("maintenance", "on").returncode, 0)
        started = primary.ask("SELECT pg_postmaster_start_time()")
        primary.refuse(stalled)
        primary.ask(f"SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_replication WHERE application_name = '{stalled.id}'")
        self.writer.goes_on()
        for words in (["switchover", "--wait", "5s"], ["maintenance", "on"]):
            refused = primary.command(*words)
            self.assertNotEqual(refused.returncode, 0)
            self.assertIn(f"clustd switchover --to {stalled.id} --accept-loss", refused.stderr)
        self.assertEqual(primary.ask("SELECT pg_postmaster_start_time()"), started)
        self.switch_over(stalled, "--accept-loss")
        self.await_replicas(2)

    def test_a_blocked_wal_sender_does_not_hold_up_the_shutdown(self):
        primary = self.primary()
        stalled, other = (machine for machine in self.machines if machine is not primary)
        sender = primary.ask(f"SELECT pid FROM pg_stat_replication WHERE application_name = '{stalled.id}'")
        primary.refuse(stalled)
        # This WAL fills the socket, so the terminated sender blocks on its error message.
        primary.ask("SELECT pg_logical_emit_message(true, 'filler', repeat('x', 10000000))")
        primary.ask(f"SELECT pg_terminate_backend({sender})")
        self.switch_over(other)
        primary.refuse(None)
        self.await_replicas(2)
        self.assert_nothing_is_lost()

    def test_a_replica_that_missed_a_change_of_role_follows_the_next_master(self):
        old = self.primary()
        new, outdated = (machine for machine in self.machines if machine is not old)
        for machine in (old, new):
            file = machine.folder / "config.yml"
            file.write_text(file.read_text().replace(f"id: {old.id}, role: voter", f"id: {old.id}, role: witness"))
            self.assertEqual(machine.command("reload").returncode, 0)
        until("the alarm", lambda: "role-mismatch" in outdated.command("status").stdout)
        self.switch_over(new)
        self.await_replicas(2)
        self.assert_nothing_is_lost()


class TestRedisMoves(ThreeMachines):
    """Runs the example of docs/drivers/exec.md."""

    def setUp(self):
        super().setUp()
        example = textwrap.dedent(re.search(r" *drivers:\n +- name: cache\n[^`]*\n", EXEC_PAGE.read_text())[0])
        example = re.sub(r" +(user|env): .*\n", "", example)  # These servers do not use Debian's files.
        # The hook runs when the master has decided to stop, and before Redis is demoted.
        self.hook = self.folder / "hook"
        self.hook.write_text("")
        example += f"  - {{name: hook, type: exec, start: 'true', stop: 'sh {self.hook}'}}\n"
        for machine in self.machines:
            machine.configure(self.machines, self.secret)
            file = machine.folder / "config.yml"
            options = f"--dir {machine.folder} --protected-mode no --repl-diskless-sync-delay 0"
            file.write_text(file.read_text().split("drivers:")[0] + example.replace("/etc/redis/redis.conf", options))
            machine.start()

    def redis(self, machine, *words):
        return subprocess.run(machine.enter("redis-cli", *words), capture_output=True, text=True, timeout=PATIENCE, check=False).stdout.strip()

    def await_master(self):
        def is_master(machine):
            info = self.redis(machine, "info", "replication")
            status = machine.status()  # `can_lose` is 0 until the redundancy check has passed everywhere.
            return "role:master" in info and info.count("state=online") == 2 and status.get("active") and status["can_lose"] == 1

        return until("a master with two replicas", lambda: next(filter(is_master, self.machines), None))

    def test_switchovers_under_load_lose_nothing(self):
        for _ in range(SWITCHOVERS):
            old = self.await_master()
            before = self.redis(old, "get", "counter")
            with tempfile.TemporaryFile("w+") as replies:
                client = subprocess.Popen(old.enter("redis-cli", "-r", 10**6, "-i", 0.0005, "incr", "counter"), stdout=replies, stderr=subprocess.DEVNULL)
                until("the load", lambda: self.redis(old, "get", "counter") != before)
                moved = old.command("switchover")
                client.kill()
                client.wait()
                self.assertEqual(moved.returncode, 0, moved.stderr)
                replies.seek(0)
                acknowledged = max(int(line) for line in replies if line.strip().isdigit())
            self.assertGreaterEqual(int(self.redis(self.await_master(), "get", "counter")), acknowledged)

    def test_the_master_serves_again_if_replication_stalls_during_the_stop(self):
        self.check_move_is_called_off("switchover")

    def test_maintenance_fails_if_the_move_is_called_off(self):
        self.check_move_is_called_off("maintenance", "on")

    def test_leave_fails_if_the_move_is_called_off(self):
        master = self.await_master()
        (master.folder / "state/join-key").write_text("A" * 22)  # `leave` requires one.
        self.check_move_is_called_off("leave", "--yes")
        self.assertNotIn("unfinished", master.status())
        until("three voters", lambda: master.status()["quorum"]["voters"] == 3)

    def check_move_is_called_off(self, *words):
        master = self.await_master()
        block = "table ip stall { chain out { type filter hook output priority 0; oif != lo tcp sport 6379 drop; }; }"
        self.hook.write_text(f"nft '{block}' && redis-cli set last write\n")
        moved = master.command(*words)
        self.assertNotEqual(moved.returncode, 0)
        self.assertIn("is behind the master", moved.stderr)
        subprocess.run(master.enter("nft", "delete table ip stall"), check=True)
        self.assertIs(self.await_master(), master)
        until("the last write everywhere", lambda: all(self.redis(machine, "get", "last") == "write" for machine in self.machines))


if __name__ == "__main__":
    main("redis-server")
