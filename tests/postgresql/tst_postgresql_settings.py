#!/usr/bin/env python3
"""Does clustd stay in control of a server whose own files contradict it?

tst_postgresql_settings.py CLUSTD    exit code 77: not without root, or without Debian's PostgreSQL"""

import pathlib
import re

from fixtures import TestDebian, main
from rig.postgresql import until


def stop(machine):
    machine.command("stop")
    machine.daemon.wait(60)


class TestSettings(TestDebian):
    def switch_to(self, machine):
        until("a successor", lambda: machine.command("switchover", "--to", machine.id, "--dry-run").returncode == 0)
        moved = machine.command("switchover", "--to", machine.id, "--wait", "30s")
        self.assertEqual(moved.returncode, 0, moved.stderr)
        self.await_replicas()

    def test_edited_paths_give_no_second_primary_and_no_stale_data(self):
        first, second, third = self.machines
        old, new = f"/var/lib/postgresql/{first.version}/main", "/var/lib/postgresql/moved"
        first.create()
        (first.data / "lost+found").mkdir(0o700)
        third.set_in_file("unix_socket_directories = '., /run/postgresql'")
        self.start()
        self.assertIn(f"cannot read {old}/lost+found", first.command("doctor").stdout)
        until("the remedy", lambda: f"on the primary ({first.host})" in second.alarm("replica-not-whole"))
        (first.data / "lost+found").rmdir()
        self.await_replicas()

        first.run("runuser", "-u", "postgres", "--", "sh", "-ec",
                  f"pg_basebackup -c fast -D {new}; echo 'host all app 10.99.77.0/24 trust' >/etc/postgresql/rules; touch /etc/postgresql/promote")
        first.set_in_file(f"data_directory = '{new}'", "hba_file = '/etc/postgresql/rules'")
        if int(first.version) < 16:
            first.set_in_file("promote_trigger_file = '/etc/postgresql/promote'")
        self.switch_to(second)
        self.assertEqual(first.ask("SHOW data_directory"), old)
        self.assertIn(new, until("the alarm", lambda: first.alarm("data-directory-differs")))

        stop(first)
        first.start()
        until("the refusal", lambda: f"{new} may lack commits, because a server has also used {old}" in second.command("status").stdout)
        self.assertIsNone(first.ask("SELECT 1"))
        stop(first)
        first.run("sh", "-ec", f"rm -r {new}; cp -a {old} {new}")
        first.start()
        self.await_replicas()
        self.assertEqual(first.ask("SHOW data_directory"), new)
        self.assertEqual((first.folder / "state/db.generation").read_text().split()[0], "0")

        self.assertEqual(second.command("pause").returncode, 0)
        second.run("runuser", "-u", "postgres", "--", "sh", "-ec", f"{second.programs}/pg_ctl -D {old} stop; cp -a {old} {new}")
        second.set_in_file(f"data_directory = '{new}'", "listen_addresses = '*'")
        second.run("pg_ctlcluster", "--skip-systemctl-redirect", second.version, "main", "start")
        self.assertEqual(second.ask("INSERT INTO written VALUES (1)"), "INSERT 0 1")
        until("replication", lambda: first.ask("TABLE written") == third.ask("TABLE written") == "1")
        second.command("resume")
        until("another primary", lambda: self.primary() in (first, third))
        until("the refusal", lambda: f"{old} may lack commits, because a server has also used {new}" in first.command("status").stdout)
        self.assertIsNone(second.ask("SELECT 1"))

    def test_edited_settings_are_restored_or_reported(self):
        first, second, third = self.machines
        first.create()
        first.run("install", "-o", "postgres", "/dev/null", f"/var/lib/postgresql/{first.version}/main/clustd.passfile")
        self.start()
        self.await_replicas()
        conninfo = second.ask("SHOW primary_conninfo")
        password = pathlib.Path(re.search("passfile='(.*?)'", conninfo)[1]).read_bytes().strip().split(b":")[-1]
        self.assertEqual([file for file in second.data.iterdir() if file.is_file() and password in file.read_bytes()], [])
        self.assertFalse((first.data / "clustd.passfile").exists())

        stop(third)
        third.set_in_file("restore_command = 'while [ ! -e /etc/postgresql/go ]; do sleep 0.1; done; false'")
        third.start()
        first.ask("ALTER SYSTEM RESET ALL")
        second.ask(f"ALTER SYSTEM SET primary_conninfo = $${conninfo} application_name=cm-9$$")
        second.ask("ALTER SYSTEM SET work_mem = '77MB'")
        second.ask("SELECT pg_reload_conf()")
        until("the slow start", lambda: "still starting" in third.alarm("replica-not-streaming"))
        third.run("touch", "/etc/postgresql/go")
        until("wal_keep_size", lambda: "wal_keep_size" in (first.data / "postgresql.auto.conf").read_text())
        until("the replica's own name", lambda: "cm-9" not in (second.data / "postgresql.auto.conf").read_text())
        until("the difference", lambda: "work_mem" in second.alarm("differs-from-primary"))

        self.switch_to(second)
        until("no difference on the primary", lambda: not second.alarm("differs-from-primary"))
        until("the missed change", lambda: "work_mem" in first.alarm("differs-from-primary"))
        for machine in (first, third):
            machine.ask("ALTER SYSTEM SET work_mem = '77MB'")
        until("the end of the alarm", lambda: "differs-from-primary" not in second.command("status").stdout)


if __name__ == "__main__":
    main("pg_createcluster")
