#!/usr/bin/env python3
"""Do the commands and settings of docs/POSTGRESQL-REPLICAS.md work, and do the replicas follow a failover?

The recipes share one cluster and one failover to save time. The machines have no systemd and no SSH, so the test lists cm-4 from the
start, and distributes the configuration itself.

tst_postgresql_recipes.py CLUSTD    exit code 77: not without root, PostgreSQL or pgBackRest"""

import pathlib
import re
import shutil
import textwrap
import unittest

from fixtures import TestDebian, main
from rig import checks
from rig.postgresql import is_pgbackrest_too_old, until, version

PAGE = pathlib.Path(__file__).resolve().parents[2] / "docs/POSTGRESQL-REPLICAS.md"
VIRTUAL_IP = "  - {name: address, type: vip, address: 10.99.77.100/24, interface: eth0}\n"


def blocks_under(heading, page=PAGE):
    """Returns the code blocks of a section, with the addresses and the PostgreSQL version of this test."""
    section = page.read_text(encoding="utf-8").split(f"## {heading}")[1].split("\n##")[0]
    section = re.sub(r"\b15(?=[ /]main)", str(version()), re.sub(r"\b10\.[01]\.0\.", "10.99.77.", section))
    return [textwrap.dedent(block) for block in re.findall(r"^ *```\w+\n(.*?)^ *```$", section, re.M | re.S)]


def run_block(machine, block):
    prelude = f'cd /; clustd() {{ "{machine.program}" "$@" --config "{machine.folder}/config.yml"; }}\n'
    checks.run(*machine.enter("env", "_SYSTEMCTL_SKIP_REDIRECT=1", "sh", "-ec", prelude + block))


def await_answer(machine, sql, expected):
    until(f"'{expected}' from '{sql}' on {machine.id}", lambda: machine.ask(sql) == expected)


@unittest.skipIf(is_pgbackrest_too_old(), "needs a later pgBackRest")
class TestRecipes(TestDebian):
    machine_count = 5

    def setUp(self):
        super().setUp()
        self.remote = self.machines.pop()
        self.first, self.second, self.restored, self.reporting = self.machines
        repository = self.folder / "backups"
        repository.mkdir()
        shutil.chown(repository, "postgres", "postgres")
        config = self.folder / "pgbackrest.conf"
        config.write_text(f"[global]\nrepo1-path={repository}\nrepo1-bundle=y\ncompress-type=lz4\nlog-path=/var/log/postgresql\nlock-path=/run/postgresql\n"
                          f"[main]\npg1-path=/var/lib/postgresql/{version()}/main\npg1-socket-path=/run/postgresql\n", encoding="utf-8")
        key, certificate = self.folder / "server.key", self.folder / "server.crt"
        checks.run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=db", "-keyout", key, "-out", certificate)
        shutil.chown(key, "postgres")
        for machine in self.machines:
            machine.set_in_file("ssl = on", f"ssl_key_file = '{key}'", f"ssl_cert_file = '{certificate}'")
            machine.run("mount", "--bind", config, "/etc/pgbackrest.conf")
        self.first.create()

    def await_ok(self):
        def is_ok(status):
            return status.get("verdict") == "OK" and status.get("synchronous") and self.first.follower_count() == 3
        until("OK", lambda: is_ok(self.first.status()))

    def start_with_pgbackrest(self):
        keys, backup, rebuild = blocks_under("Create replicas with pgBackRest")
        self.start(textwrap.indent(keys + "synchronous: true\n", "    ") + VIRTUAL_IP)
        self.await_ok()
        run_block(self.first, backup)
        self.first.ask("INSERT INTO written VALUES (1)")
        segment = self.first.ask("SELECT pg_walfile_name(pg_switch_wal())")
        await_answer(self.first, f"SELECT last_archived_wal >= '{segment}' FROM pg_stat_archiver", "t")
        run_block(self.first, rebuild)
        # A base backup from the primary would begin after this segment.
        until("WAL from the archive", lambda: f'restored log file "{segment}"' in (self.restored.folder / "log").read_text(errors="replace"))
        self.await_ok()
        self.assertIn("pgBackRest", (self.restored.data / "backup_label.old").read_text())

    def set_up_reporting_replica(self):
        maintenance, entry, setting = blocks_under("Add a reporting replica")
        run_block(self.first, maintenance)
        for machine in self.machines:
            file = machine.folder / "config.yml"
            file.write_text(re.sub(r"- \{.*id: cm-4.*\n", entry, file.read_text()))
            run_block(machine, "clustd reload")
        self.reporting.set_in_file(setting)
        self.reporting.ask("SELECT pg_reload_conf()")
        await_answer(self.first, "SELECT sync_state, backend_xmin IS NOT NULL FROM pg_stat_replication WHERE application_name = 'cm-4'", "async|t")
        until("three voters", lambda: self.first.status()["quorum"]["voters"] == 3)

    def restore_a_backup_without_clustd(self, source):
        """Follows "Test a backup" of POSTGRESQL.md on the machine outside the cluster."""
        backup = self.folder / "backups" / source.id
        source.run("runuser", "-u", "postgres", "--", "pg_basebackup", "-D", backup, "-c", "fast", "-N")
        self.assertIn("synchronous_standby_names", (backup / "postgresql.auto.conf").read_text())
        commands, = blocks_under("Test a backup", PAGE.with_name("POSTGRESQL.md"))
        data = f"/var/lib/postgresql/{version()}/main"
        run_block(self.remote, f"pg_ctlcluster {version()} main stop -m immediate; rm -r {data}; mv {backup} {data}; cd {data}\n"
                               f"{commands}pg_ctlcluster {version()} main start")
        self.assertEqual(self.remote.ask("INSERT INTO written VALUES (9)"), "INSERT 0 1")

    def set_up_unmanaged_standby(self):
        """Returns the command that promotes it."""
        role, rule, settings, copy, promotion = blocks_under("Keep an unmanaged standby")
        run_block(self.first, role)
        for machine in self.machines:
            run_block(machine, f"echo '{rule}' >>/etc/postgresql/{version()}/main/pg_hba.conf")
            machine.ask("SELECT pg_reload_conf()")
        self.remote.set_in_file(settings)
        run_block(self.remote, copy)
        return promotion

    def test_the_replicas_follow_a_failover(self):
        self.start_with_pgbackrest()
        self.restore_a_backup_without_clustd(self.first)
        self.restore_a_backup_without_clustd(self.second)
        promotion = self.set_up_unmanaged_standby()
        self.set_up_reporting_replica()
        for machine in self.machines:
            await_answer(machine, "SELECT slot_name FROM pg_replication_slots", "site2")
        self.await_ok()
        self.assertIn("maintenance", self.first.command("switchover", "--to", self.reporting.id, "--dry-run").stderr)
        self.assertIn("\tstandby\treporting\tcm-1,cm-2,cm-3\tcurrent\t", self.reporting.command("host", "list").stdout)

        # An unmanaged standby cannot follow a new primary that has less WAL than it.
        await_answer(self.first, "SELECT count(*) FROM pg_stat_replication WHERE flush_lsn = pg_current_wal_flush_lsn()", "4")
        self.first.cut_power()
        self.first.run("ip", "link", "set", "eth0", "down")  # Its namespace would still answer at the virtual IP.
        primary = until("a new primary", self.primary)
        self.assertIn(primary, (self.second, self.restored))
        primary.ask("INSERT INTO written VALUES (2)")
        for machine in (self.second, self.restored, self.reporting, self.remote):
            await_answer(machine, "SELECT count(*) FROM written", "2")
        await_answer(primary, "SELECT active FROM pg_replication_slots WHERE slot_name = 'site2'", "t")

        for machine in self.machines:
            machine.cut_power()
        run_block(self.remote, promotion)
        self.assertEqual(self.remote.ask("INSERT INTO written VALUES (3)"), "INSERT 0 1")


if __name__ == "__main__":
    main("pg_createcluster", "pgbackrest", "openssl")
