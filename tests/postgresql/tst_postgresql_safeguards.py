#!/usr/bin/env python3
"""Can a typo, an ordinary role or the database's user make clustd do harm?

tst_postgresql_safeguards.py CLUSTD    exit code 77: not without root, or without Debian's PostgreSQL"""

from fixtures import TestDebian, main
from rig.postgresql import until

TRAP = """GRANT CREATE ON SCHEMA public TO app; SET ROLE app;
CREATE FUNCTION public.unnest(text[]) RETURNS SETOF text LANGUAGE plpgsql AS
$$BEGIN RAISE 'clustd has called a function of an ordinary role'; END$$"""


def restart(machine):
    machine.command("stop")
    machine.daemon.wait(60)
    machine.start()


class TestSafeguards(TestDebian):
    def test_files_and_roles_are_not_trusted(self):
        first, second, third = self.machines
        first.create()
        self.assertTrue(first.ask(TRAP))
        (first.data / "unreadable").mkdir(0o700)  # pg_basebackup fails too, so the alarm recurs.
        self.start("    copy: 'echo ERROR: the key is $((4700 + 11))x; exit 1'\n")
        until("the alarm", lambda: "the copy command has failed" in (alarm := second.alarm("replica-not-whole")) and "4711x" not in alarm)
        self.assertIn("4711x", (second.folder / "log").read_text())
        (first.data / "unreadable").rmdir()
        self.await_replicas()

        parent = f"/var/lib/postgresql/{second.version}"
        second.set_in_file(f"data_directory = '{parent}'")
        restart(second)
        until("the refusal", lambda: f"{parent} holds no database" in second.alarm("replica-not-whole"))
        self.assertIn("it contains 'main'", second.command("doctor").stdout)

        third.run("sh", "-ec", f"cd /etc/postgresql/{third.version}/main; chown root: postgresql.conf; install -d -o nobody /var/lib/postgresql/other;"
                               "echo \"data_directory = '/var/lib/postgresql/other'\" >conf.d/other.conf")
        self.assertIn("does not belong to the database's user", third.command("doctor").stdout)

        second.set_in_file(f"data_directory = '{parent}/main'")
        restart(second)
        self.await_replicas()
        self.assertEqual((second.folder / "state/db.generation").read_text().split()[0], "0")

    def test_settings_that_prevent_a_start_are_refused_or_reported(self):
        first, second, _ = self.machines
        first.create()
        self.start("    parameters: {work_mem: 64mb, temp_buffers: 9MB}\n")
        self.await_replicas()
        self.assertIn("runs without work_mem", first.alarm("settings-invalid"))
        self.assertEqual(first.ask("SHOW temp_buffers"), "9MB")
        self.assertEqual(first.command("check", "--file-only").returncode, 0)  # An upgrade runs this check.
        second.set_in_file("maintenance_work_mem = 1gb")

        rejected = {"work_mem: 32mb": "Valid units", "wrok_mem: 1MB": "unrecognized configuration parameter", "'work mem': 1": "syntax error",
                    "shared_preload_libraries: missing": '"missing"', "max_connections: 2": "must be less than",
                    "ssl: 'on', ssl_cert_file: missing.crt": "missing.crt", "unix_socket_directories: /missing": "/missing"}
        for parameters, reason in rejected.items():
            first.configure(self.machines, self.secret, f"    parameters: {{{parameters}}}\n")
            for command in ("check", "reload"):
                done = first.command(command)
                self.assertNotEqual(done.returncode, 0, parameters)
                self.assertIn(reason, done.stderr)

        first.configure(self.machines, self.secret, "    parameters: {shared_preload_libraries: pg_stat_statements, my.setting: x}\n")
        self.assertEqual(first.command("check").returncode, 0)
        for machine in self.machines:
            machine.configure(self.machines, self.secret, "    parameters: {work_mem: 64MB}\n")
            done = machine.command("reload")
            self.assertEqual(done.returncode, 0, done.stderr)
        until("the corrected value", lambda: first.ask("SHOW work_mem") == "64MB" and not first.alarm("settings-invalid"))
        until("the alarm about the file", lambda: "maintenance_work_mem" in second.alarm("settings-invalid"))
        self.assertEqual(second.ask("SELECT 1"), "1")
        second.set_in_file("maintenance_work_mem = 1GB")
        until("the end of that alarm", lambda: not second.alarm("settings-invalid"))


if __name__ == "__main__":
    main("pg_createcluster")
