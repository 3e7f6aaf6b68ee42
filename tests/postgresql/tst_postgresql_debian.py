#!/usr/bin/env python3
"""Is a database taken over from a machine as Debian leaves it, whatever the others hold, and does it go where people send it?

tst_postgresql_debian.py CLUSTD    exit code 77: not without root, or without Debian's PostgreSQL"""

import shutil
import subprocess
import unittest

from fixtures import TestDebian, main
from rig.network import Network
from rig.postgresql import is_pgbackrest_too_old, until


class TestFirstStart(TestDebian):
    def assert_unlogged_rows_need_consent(self, primary):
        """Ends with that consent on all machines."""
        until("a successor", lambda: primary.command("switchover", "--dry-run", "--accept-unlogged-loss").returncode == 0)
        for words in (["switchover", "--reason", "rolling-update"], ["switchover", "--dry-run"], ["maintenance", "on"], ["leave", "--yes"], ["host", "may-stop"]):
            refused = primary.command(*words)
            self.assertNotEqual(refused.returncode, 0)
            self.assertRegex(refused.stdout + refused.stderr, "public.kept in database postgres.*accept_unlogged_loss")
        self.assertEqual(primary.ask("DELETE FROM kept"), "DELETE 1")
        primary.ask("CREATE UNLOGGED SEQUENCE numbers")  # This fails before PostgreSQL 15.
        # A check that assumed this role could not read the emptied table.
        for sql in ("CREATE ROLE owner", "ALTER DATABASE postgres SET role = owner"):
            self.assertIsNotNone(primary.ask(sql))
        allowed = primary.command("switchover", "--dry-run")
        self.assertEqual(allowed.returncode, 0, allowed.stderr)
        primary.ask("SET role = none; ALTER DATABASE postgres RESET role")
        if int(primary.version) >= 15:
            primary.ask("SELECT nextval('numbers')")
            self.assertIn("public.numbers in database postgres", primary.command("switchover").stderr)
        primary.ask("INSERT INTO kept VALUES (2)")
        started = primary.ask("SELECT pg_postmaster_start_time()")
        for machine in self.machines:
            file = machine.folder / "config.yml"
            file.write_text(file.read_text().replace("    synchronous:", "    accept_unlogged_loss: true\n    synchronous:"))
            self.assertEqual(machine.command("reload").returncode, 0)
        self.assertEqual(primary.ask("SELECT pg_postmaster_start_time()"), started)

    def test_the_used_database_wins_and_goes_where_it_is_sent(self):
        self.machines[2].create()
        self.machines[0].environment = {"LANG": "C.UTF-8", "LANGUAGE": "fr"}
        self.machines[2].ask("ALTER SYSTEM SET idle_session_timeout = '1s'")
        self.machines[2].ask("CREATE UNLOGGED TABLE kept AS SELECT 1 AS number")
        self.machines[0].ask("CREATE TABLE t AS SELECT generate_series(1, 100000)")  # Most WAL is not most data.
        self.machines[0].ask("DROP TABLE t")
        self.start("    synchronous: true\nhttp: {bind: '0.0.0.0:3080'}\n")
        self.await_replicas()
        until("/replica is 200 where one can read from it", lambda: [self.replica_code(machine) for machine in self.machines] == ["200", "200", "503"])
        self.assertIs(self.primary(), self.machines[2])
        self.assertNotIn("unsafe-commits", self.machines[0].command("status").stdout)
        self.assert_unlogged_rows_need_consent(self.machines[2])
        for machine in (self.machines[1], self.machines[2], self.machines[1], self.machines[0]):
            moved = self.primary().command("switchover", "--to", machine.id, "--wait", "30s")
            self.assertEqual(moved.returncode, 0, moved.stderr)
            self.assertIs(self.primary(), machine)
            self.await_replicas()
        self.assertEqual(self.machines[0].ask("SELECT count(*) FROM written"), "0")

    def test_a_machine_says_what_it_lacks_before_it_takes_over(self):
        first, second, third = self.machines
        first.create()
        rules = f"/etc/postgresql/{first.version}/main/pg_hba.conf"
        second.run("sed", "-i", "/ app /d", rules)
        third.run("pg_dropcluster", "--stop", first.version, "main")
        self.start()
        self.assertIn("'host all app 10.99.77.0 255.255.255.0 trust'", until("the missing rule", lambda: second.alarm("differs-from-primary")))
        until("the missing cluster", lambda: f"pg_createcluster {first.version} main" in third.alarm("cannot-serve"))
        third.run("pg_createcluster", first.version, "main")
        for machine in (second, third):
            machine.run("sh", "-c", f"echo 'host all app 10.99.77.0 255.255.255.0 trust' >>{rules}")
        self.await_replicas()
        until("the end of the alarm", lambda: "differs-from-primary" not in first.command("status").stdout)
        login = first.enter(str(first.programs / "psql"), "-w", "-h", Network.address(1), "-U", "app", "-d", "postgres", "-c", "SELECT")
        until("the rule counts without a reload by hand", lambda: "pg_hba.conf" not in subprocess.run(login, capture_output=True, text=True, check=False).stderr)

        # In a pause, a stop leaves the primary where and what it is.
        first.command("pause")
        first.command("stop")
        first.daemon.wait(60)
        self.assertFalse((first.data / "standby.signal").exists())
        self.assertIsNone(self.primary())

    def test_two_used_databases_wait_for_a_person(self):
        for machine in self.machines[1:]:
            machine.create()
        self.start()
        first, second = self.machines[:2]
        until("the question", lambda: "hold different databases" in second.command("status").stdout)
        self.assertIsNone(self.primary())
        decided = first.command("switchover", "--to", second.id, "--accept-loss", "--wait", "30s")
        self.assertIn(f"{second.id} has become master", decided.stdout)
        self.assertEqual(decided.returncode, 0, decided.stderr)
        self.await_replicas()
        self.assertIs(self.primary(), second)
        self.assertIn("was elected: requested by admin/cli", second.command("status").stdout)
        self.assertTrue(list(self.machines[2].data.parent.glob("main.replaced-*")))

    def test_a_database_that_cannot_be_moved_aside_waits_for_a_person(self):
        first, second = self.machines[:2]
        data = f"/var/lib/postgresql/{first.version}/main"
        for machine in (first, second):
            machine.create()
        second.run("pg_ctlcluster", "--skip-systemctl-redirect", first.version, "main", "stop")
        second.run("sh", "-ec", f"cd /var/lib/postgresql; cp -a {data} old; mount -t tmpfs -o mode=700 tmpfs {data}; cp -a old/. {data}; "
                   f"chown postgres: {data}; rm -r old")
        self.start()
        until("the question", lambda: "hold different databases" in first.command("status").stdout)
        first.command("switchover", "--to", first.id, "--accept-loss", "--wait", "30s")
        until("the next question", lambda: "back up what you need from it" in first.command("status").stdout)
        self.assertEqual(first.command("rebuild", second.id).returncode, 0)
        self.await_replicas()


class TestCopies(TestDebian):
    def test_a_new_copy_comes_where_the_old_one_lies(self):
        first, second, third = self.machines
        data, wal, fast = f"/var/lib/postgresql/{first.version}/main", "/run/postgresql/wal", "/run/postgresql/fast"
        for machine in (second, third):
            machine.run("pg_ctlcluster", "--skip-systemctl-redirect", first.version, "main", "stop")
        second.run("sh", "-ec", f"cd /var/lib/postgresql; cp -a {data} old; mount -t tmpfs -o size=400m,mode=700 tmpfs {data}; "
                   f"mkdir {data}/lost+found; cp -a old/. {data}; chown postgres: {data}; rm -r old")
        third.run("sh", "-ec", f"mv {data}/pg_wal {wal}; ln -s {wal} {data}/pg_wal")
        for machine in self.machines:
            machine.run("install", "-d", "-o", "postgres", fast)
        first.create()
        self.start("    parameters: {wal_keep_size: 0, max_wal_size: 32MB, min_wal_size: 32MB}\n")
        self.await_replicas()
        first.ask(f"CREATE TABLESPACE fast LOCATION '{fast}'")
        first.ask("CREATE TABLE large TABLESPACE fast AS SELECT generate_series(1, 100000) AS number")
        first.ask("CREATE TABLE filling AS SELECT repeat(md5(g::text), 30) FROM generate_series(1, 170000) AS g")
        until("the same on the others", lambda: all(machine.ask("SELECT count(*) FROM filling") == "170000" for machine in (second, third)))

        # Away for too long, one after the other, since a master alone stops; on the second machine there is no room for two copies.
        for machine in (second, third):
            machine.cut_power()
            self.drop_wal(first)
            machine.start()
            self.await_replicas()
            self.assertIn("will replace the replica's data -> repair", (machine.folder / "log").read_text())
        for machine in (second, third):
            self.assertEqual(machine.ask("SELECT count(*) FROM large"), "100000")
        self.assertEqual(subprocess.run(third.enter("readlink", f"{data}/pg_wal"), capture_output=True, text=True, check=True).stdout.strip(), wal)

        third.cut_power()
        third.run("mv", data, f"{data}.damaged")
        until("the primary has dropped its connection", lambda: first.follower_count() == 1)
        third.start()
        self.await_replicas()
        self.assertEqual(first.command("rebuild").returncode, 1)
        asked = first.command("rebuild", second.id)
        self.assertEqual(asked.returncode, 0, asked.stderr)
        until("its copy is away", lambda: first.follower_count() == 1)
        self.await_replicas()

    def test_a_former_primary_gets_a_new_copy_where_the_wal_after_its_own_writes_is_gone(self):
        """Taken back, it would start and wait for that for ever."""
        self.machines[0].create()
        self.start("    parameters: {wal_keep_size: 0, max_wal_size: 32MB, min_wal_size: 32MB}\n")
        self.await_replicas()
        old = self.primary()
        others = [machine for machine in self.machines if machine is not old]
        for machine in others:
            subprocess.run(machine.enter("nft", "-f", "-"), input="table ip pg {\n chain in { type filter hook input priority 0; tcp sport 5432 drop; }\n}\n",
                           text=True, check=True)
        self.assertEqual(old.ask("INSERT INTO written VALUES (-1) RETURNING number").split()[0], "-1")
        old.cut_power()
        new = until("another primary", self.primary)  # Until then the kernel would still send it.
        for machine in others:
            subprocess.run(machine.enter("nft", "delete", "table", "ip", "pg"), check=True)
        self.drop_wal(new)
        old.start()
        self.await_replicas()
        self.assertIn("the master no longer has the required WAL", (old.folder / "log").read_text())
        self.assertEqual([machine.ask("SELECT count(*) FROM written WHERE number = -1") for machine in self.machines], ["0"] * 3)

    def test_a_backup_that_is_too_old_is_followed_by_a_copy_of_the_primary(self):
        backup = self.machines[0].folder.parent / "backup"
        backup.mkdir()
        shutil.chown(backup, "postgres", "postgres")
        self.machines[0].create()
        # Each backup ends files of WAL and makes a checkpoint: with none kept, a replica that is a moment behind would be lost, too.
        self.start("    parameters: {wal_keep_size: 48MB, max_wal_size: 32MB, min_wal_size: 32MB}\n"
                   f"    timeouts: {{start: 5s}}\n    copy: 'cp -a {backup}/data $CLUSTD_DATA_DIR'\n")
        self.await_replicas()
        primary = self.primary()
        replica = next(machine for machine in self.machines if machine is not primary)
        for wal in ("stream", "none"):  # Without any, its server does not even take connections.
            shutil.rmtree(backup / "data", ignore_errors=True)
            subprocess.run(primary.enter(primary.programs / "pg_basebackup", "-h", "/run/postgresql", "-D", backup / "data", "-c", "fast", "-X", wal, user="postgres"),
                           check=True, capture_output=True)
            self.drop_wal(primary, 7)
            until("its lag", lambda: any("lag_bytes" in driver for node in replica.status()["nodes"] if node["id"] == replica.id for driver in node["drivers"]))
            mended = (replica.folder / "log").read_text().count("-> repair the replica")
            self.assertEqual(primary.command("rebuild", replica.id).returncode, 0)
            until("its copy is away", lambda: primary.follower_count() == 1)
            self.await_replicas()
            self.assertEqual((replica.folder / "log").read_text().count("-> repair the replica"), mended + 2)

    def test_a_copy_goes_on_while_the_master_moves(self):
        """It comes from a backup, and the replicas show late what was written: so it has the next master's writes before it knows whose they are."""
        backup, gate = self.machines[0].folder.parent / "backup", self.machines[0].folder.parent / "gate"
        backup.mkdir()
        shutil.chown(backup, "postgres", "postgres")
        gate.touch()
        self.machines[0].create()
        self.start("    parameters: {recovery_min_apply_delay: 10s}\n"
                   f"    copy: 'touch {backup}/begun; until [ -e {gate} ]; do sleep 0.1; done; cp -a {backup}/data $CLUSTD_DATA_DIR'\n")
        self.await_replicas()
        old = self.primary()
        copied, other = (machine for machine in self.machines if machine is not old)

        def log(text):
            return (copied.folder / "log").read_text(errors="replace").count(text)
        subprocess.run(old.enter(old.programs / "pg_basebackup", "-h", "/run/postgresql", "-D", backup / "data", "-c", "fast", user="postgres"), check=True, capture_output=True)
        mended = log("-> repair the replica")

        def begin_copy(primary):
            gate.unlink()
            (backup / "begun").unlink()
            self.assertEqual(primary.command("rebuild", copied.id).returncode, 0)
            until("the copying", (backup / "begun").exists)
        begin_copy(old)
        old.ask("REVOKE EXECUTE ON FUNCTION pg_current_wal_flush_lsn FROM PUBLIC")  # It streams, and cannot ask yet whose writes these are.
        until("that on a replica", lambda: other.ask("SELECT has_function_privilege('clustd', 'pg_current_wal_flush_lsn()', 'EXECUTE')") == "f")
        moved = old.command("switchover", "--to", other.id, "--wait", "30s")
        self.assertEqual(moved.returncode, 0, moved.stderr)
        gate.touch()
        until("the next master's writes", lambda: log("WAL streaming at") and copied.ask("SELECT status FROM pg_stat_wal_receiver") == "streaming")
        other.ask("GRANT EXECUTE ON FUNCTION pg_current_wal_flush_lsn TO PUBLIC")
        self.await_replicas()
        self.assertEqual(log("-> repair the replica"), mended + 1)
        self.assertEqual(log("pg_rewind"), 0)

        # Now it comes from the primary, whose machine fails for good.
        shutil.rmtree(backup / "data")
        begin_copy(other)
        other.cut_power()
        until("the third master", lambda: self.primary() is old)
        gate.touch()
        until("its copy", lambda: old.follower_count() == 1)


class TestUpkeep(TestDebian):
    def test_status_names_the_version_that_waits_for_a_switchover(self):
        """As dpkg installs it, in one step; the new program is the same one, and only says that it is another."""
        programs, own = self.machines[0].programs, "/run/postgresql/bin"
        for machine in self.machines:
            machine.run("pg_ctlcluster", "--skip-systemctl-redirect", machine.version, "main", "stop")
            machine.run("sh", "-ec", f"cp -a {programs} {own}; mount --bind {own} {programs}")
        self.machines[0].run("pg_ctlcluster", "--skip-systemctl-redirect", self.machines[0].version, "main", "start")
        self.machines[0].create()
        self.start()
        self.await_replicas()
        primary = self.primary()
        running, begun = primary.ask("SHOW server_version").split()[0], "SELECT pg_postmaster_start_time()"
        starts = {machine: machine.ask(begun) for machine in self.machines}
        program = f'#!/bin/sh\n[ "$1" = --version ] && echo "postgres (PostgreSQL) 99.1 (Debian)" || exec {programs}/postgres.real "$@"\n'
        for machine in self.machines:
            subprocess.run(machine.enter("sh", "-ec", f"cd {programs}; cp postgres postgres.real; cat >new; chmod 755 new; mv new postgres"), input=program,
                           text=True, check=True)
        until("the word about it", lambda: f"PostgreSQL {running} runs, 99.1 is installed" in primary.command("status").stdout)

        until("new servers of the replicas", lambda: all(machine.ask(begun) not in (None, starts[machine]) for machine in self.machines if machine is not primary))
        self.assertEqual(primary.ask(begun), starts[primary])
        self.await_replicas()
        moved = primary.command("switchover", "--wait", "30s")
        self.assertEqual(moved.returncode, 0, moved.stderr)
        self.await_replicas()
        self.assertNotEqual(primary.ask(begun), starts[primary])
        until("the end of the alarm", lambda: "is installed" not in primary.command("status").stdout)

    @unittest.skipUnless(shutil.which("pgbackrest"), "needs pgBackRest")
    @unittest.skipIf(is_pgbackrest_too_old(), "needs a later pgBackRest")
    def test_a_restore_to_a_moment_counts_for_all(self):
        repository = self.machines[0].folder.parent / "backups"
        repository.mkdir()
        shutil.chown(repository, "postgres", "postgres")
        config = repository / "pgbackrest.conf"
        config.write_text(f"[global]\nrepo1-path={repository}\nlog-path={repository}\nlock-path={repository}\nstart-fast=y\n"
                          f"[main]\npg1-path=/var/lib/postgresql/{self.machines[0].version}/main\npg1-socket-path=/run/postgresql\n", encoding="utf-8")
        backrest = ["pgbackrest", f"--config={config}", "--stanza=main"]

        def back_up(machine, *words):
            done = subprocess.run(machine.enter(*backrest, *words, user="postgres"), capture_output=True, text=True, timeout=120, check=False)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        for machine in self.machines:
            machine.set_in_file("archive_mode = on", f"archive_command = '{' '.join(backrest)} archive-push %p'")
        self.machines[0].create()
        self.start()
        self.await_replicas()
        primary = self.machines[0]
        back_up(primary, "stanza-create")
        back_up(primary, "backup")
        # It looks for a backup that ended in an earlier second.
        later = primary.ask("SELECT date_trunc('second', clock_timestamp()) + interval '2s'")
        primary.ask("INSERT INTO written VALUES (1)")
        until("the next second", lambda: primary.ask(f"SELECT clock_timestamp() > '{later}'") == "t")
        moment = primary.ask("SELECT clock_timestamp()")
        primary.ask("DELETE FROM written")
        segment = primary.ask("SELECT pg_walfile_name(pg_switch_wal())")
        until("it in the archive", lambda: (primary.ask("SELECT last_archived_wal FROM pg_stat_archiver") or "") >= segment)
        primary.command("pause", "--for", "1h")
        for machine in self.machines:
            machine.command("stop")
            machine.daemon.wait(60)
        restored = self.machines[1]
        back_up(restored, "--type=time", f"--target={moment}", "--delta", "restore")
        for machine in self.machines:
            machine.start()
        until("all machines", lambda: restored.status().get("quorum", {}).get("reachable") == 3)
        decided = restored.command("switchover", "--to", restored.id, "--accept-loss", "--wait", "60s")
        self.assertEqual(decided.returncode, 0, decided.stderr)
        restored.command("resume")
        self.await_replicas()
        for machine in self.machines:
            until(f"the moment on {machine.id}", lambda: machine.ask("SELECT number FROM written") == "1")  # pylint: disable=cell-var-from-loop


if __name__ == "__main__":
    main("pg_createcluster")
