#!/usr/bin/env python3
"""After a change of data directory, does an outdated copy need consent, and do commits continue during the base backups?

Usage: tst_postgresql_directories.py CLUSTD [unittest's arguments]"""

import unittest

from fixtures import TestPostgresql, main
from rig.checks import run
from rig.postgresql import until, version


@unittest.skipIf(version() < 14, "before PostgreSQL 14, pg_upgrade cannot restore a table from single-user mode")
class TestNewDirectories(TestPostgresql):
    keys = "    synchronous: true\n"

    def await_ok(self):
        until("the status OK", lambda: all(machine.command("status").stdout.startswith("OK") for machine in self.machines))

    def stop_all(self):
        primary = self.primary()
        self.assertEqual(primary.command("pause", "--for", "1h").returncode, 0)
        for machine in sorted(self.machines, key=lambda one: one is not primary):
            machine.command("stop")
            machine.daemon.wait(60)

    def resume_all(self):
        self.start(self.keys)
        until("the end of the pause", lambda: self.machines[0].command("resume").returncode == 0)

    @staticmethod
    def upgrade(machine, target):
        run(*machine.enter(machine.programs / "initdb", "-D", target, "-N", user="postgres"))
        run(*machine.enter("env", "-C", machine.own, machine.programs / "pg_upgrade", "-b", machine.programs, "-d", machine.data, "-D", target, user="postgres"))
        run("cp", machine.data / "pg_hba.conf", target)

    def test_an_outdated_copy_needs_consent_and_then_commits_alone(self):
        first, second, third = self.machines
        self.await_ok()
        self.stop_all()
        self.upgrade(first, first.own / "new")
        self.resume_all()
        self.writer.goes_on()
        primary = self.primary()
        until("a commit mark of the next tenure", lambda: f" {primary.status()['token']}@" in (primary.folder / "state/db.mark").read_text())

        self.stop_all()
        for machine in self.machines:
            machine.data = machine.own / "new"
        first.refuse(second, third)
        self.resume_all()
        until("the remedy", lambda: "To keep those commits" in second.command("status").stdout)
        status = second.command("status").stdout
        self.assertIn("--to cm-1 --accept-loss", status)
        self.assertNotRegex(status, "--to cm-[23]")

        self.writer.confirmed.clear()
        self.assertEqual(first.command("switchover", "--to", first.id, "--accept-loss", "--wait", "50s").returncode, 0)
        self.writer.goes_on()
        self.assertIn("commits have only one copy, on cm-1", third.command("status").stdout)

        first.refuse(third)
        until("a second copy", lambda: "only one copy" not in first.command("status").stdout)
        refused = first.command("rebuild", second.id)
        self.assertIn("--accept-downtime", refused.stderr)
        first.refuse(None)
        self.await_ok()
        self.assert_nothing_is_lost()


if __name__ == "__main__":
    main("nft")
