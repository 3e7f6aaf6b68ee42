#!/usr/bin/env python3
"""Is a broken configuration file reported while the server runs, and does clustd leave that server running?

tst_postgresql_files.py CLUSTD    exit code 77: not without root, or without Debian's PostgreSQL"""

from fixtures import TestDebian, main
from rig.postgresql import until

TYPO = "sed -i '$a host all app all ldap ldapbindpasswd=two w0rds' pg_hba.conf"
UNDO_TYPO = "sed -i '$d' pg_hba.conf"


def edit(machine, script):
    machine.run("sh", "-ec", f"cd /etc/postgresql/{machine.version}/main; {script}")


def started_at(machine):
    return machine.ask("SELECT pg_postmaster_start_time()")


class TestFiles(TestDebian):
    def reload(self, machine, keys=""):
        machine.configure(self.machines, self.secret, keys)
        done = machine.command("reload")
        return done.returncode, done.stdout + done.stderr

    def test_no_optional_restart_meets_a_broken_file(self):
        first, second, third = self.machines
        first.create()
        self.start()
        self.await_replicas()
        starts = [started_at(machine) for machine in self.machines]
        unchanged = self.reload(first)
        edit(first, "chmod 600 postgresql.conf")
        self.assertEqual(self.reload(first), unchanged)

        restarting = "    max_lag: 20MB\n"
        auto_conf = f"/var/lib/postgresql/{first.version}/main/postgresql.auto.conf"
        for fault, repair, reason in (
                (TYPO, UNDO_TYPO, r"line \d+ of /etc/.*/pg_hba.conf"),
                ("chmod 0 pg_hba.conf", "chmod 640 pg_hba.conf", "pg_hba.conf: Permission denied"),
                ("mv pg_hba.conf saved", "mv saved pg_hba.conf", "pg_hba.conf: No such file"),
                ("chmod 0 postgresql.conf", "chmod 600 postgresql.conf", "postgresql.conf: Permission denied"),
                ("install -m 600 /dev/null conf.d/a.conf", "rm conf.d/a.conf", "a.conf: Permission denied"),
                (f"chmod 0 {auto_conf}", f"chmod 600 {auto_conf}", "auto.conf: Permission denied")):
            edit(first, fault)
            code, output = self.reload(first, restarting)
            self.assertNotEqual(code, 0, fault)
            self.assertRegex(output, reason)
            self.assertEqual(self.reload(first), unchanged)
            edit(first, repair)

        # This restart waits for its turn, and the file breaks in the meantime.
        first.configure(self.machines, self.secret, restarting)
        edit(first, f"{first.program} reload --config {first.folder}/config.yml; {TYPO}")
        edit(second, "cp -p pg_hba.conf saved; : >pg_hba.conf")
        edit(third, "chown root: postgresql.conf; chmod 600 postgresql.conf")
        self.assertEqual(self.reload(third, "    parameters: {work_mem: 9MB, wal_log_hints: on}\n    copy: exit 1\n")[0], 0)
        until("the postponed restart", lambda: "postponed" in first.alarm("reload-waits"))
        first.configure(self.machines, self.secret)  # Without a reload, this must not release the restart.
        until("the alarm about the typo", lambda: "pg_hba.conf is invalid" in first.alarm("settings-invalid"))
        until("the alarm about the empty file", lambda: "pg_hba.conf has no rules" in second.alarm("settings-invalid"))
        until("the alarm about the unreadable file", lambda: "postgresql.conf: Permission denied" in third.alarm("settings-invalid"))
        self.assertNotIn("w0rds", str(first.status()))
        self.assertIn("pg_hba.conf is invalid", first.command("doctor").stdout)
        self.assertEqual([started_at(machine) for machine in self.machines], starts)

        edit(second, "mv saved pg_hba.conf")
        edit(third, "chown postgres: postgresql.conf")
        until("the deferred parameter", lambda: third.ask("SHOW work_mem") == "9MB")
        self.assertEqual(started_at(first), starts[0])
        first.configure(self.machines, self.secret, restarting)
        edit(first, UNDO_TYPO)
        until("the restart", lambda: started_at(first) not in (None, starts[0]))
        until("the end of the alarms", lambda: not any(machine.alarm("settings-invalid") for machine in self.machines))

    def test_only_safety_stops_a_primary_with_a_broken_file(self):
        first, second, _ = self.machines
        first.create()
        first.set_in_file("max_connections = 120")
        self.start("    synchronous: true\n")
        self.await_replicas()
        start = started_at(second)
        edit(second, TYPO)
        done = first.command("switchover", "--to", second.id)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIs(self.primary(), second)
        self.assertEqual(started_at(second), start)
        self.assertEqual(second.ask("SHOW max_connections"), "120")

        self.await_replicas()
        until("synchronous replication", lambda: second.ask("SHOW synchronous_standby_names"))
        (second.data / "postgresql.auto.conf").chmod(0)
        second.ask("SELECT pg_reload_conf()")
        until("another primary", lambda: self.primary() not in (None, second))


if __name__ == "__main__":
    main("pg_createcluster")
