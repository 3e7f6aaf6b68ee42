#!/usr/bin/env python3
"""If a primary lacks acknowledged commits, are they kept, and does the troubleshooting guide get them back?

tst_postgresql_commits.py CLUSTD    exit code 77: not without root, or without PostgreSQL"""

import os
import shutil
import subprocess

from fixtures import TestPostgresql, main
from rig.postgresql import bin_dir, until

NOTES = "SELECT string_agg(note, ',' ORDER BY note) FROM notes"


def stored_mark(machine):
    """Returns the WAL position of the machine's commit mark."""
    file = machine.folder / "state/db.mark"
    return int(file.read_text().split(" ")[2]) if file.exists() else 0


def stop(machine):
    machine.command("stop")
    machine.daemon.wait(60)


class TestMissingCommits(TestPostgresql):
    keys = "    synchronous: true\n"

    def setUp(self):
        super().setUp()
        self.writer.end()
        self.first = self.primary()
        self.others = [machine for machine in self.machines if machine is not self.first]
        self.first.ask("CREATE TABLE notes AS SELECT 'a' AS note")
        self.await_healthy_cluster("a")

    def await_healthy_cluster(self, notes):
        until(f"the notes {notes} on all machines", lambda: all(machine.ask(NOTES) == notes for machine in self.machines))
        until("the status OK", lambda: all(machine.command("status").stdout.startswith("OK") for machine in self.machines))

    def commit(self, primary, note, marked_on=()):
        position = primary.ask(f"INSERT INTO notes VALUES ('{note}') RETURNING pg_current_wal_insert_lsn() - '0/0'").split()[0]
        until("the commit marks", lambda: all(stored_mark(machine) > int(position) for machine in marked_on))

    def assert_data_are_held(self, machine, notes):
        until("the alarm", lambda: machine.alarm("commits-missing"))
        until("the alarm in the event log", lambda: machine.has_raised("commits-missing"))
        primary = self.primary()
        until("an unhealthy replica", lambda: any(
            node["id"] == machine.id and not driver["healthy"] for node in primary.status()["nodes"] for driver in node["drivers"]))
        self.assertRegex(primary.command("status").stdout, "^DEGRADED")
        self.assertEqual(machine.ask(NOTES), notes)
        self.assertEqual(machine.ask("SELECT count(*) FROM pg_stat_wal_receiver"), "0")

    def test_commits_survive_the_election_of_a_stale_machine(self):
        # No election rule can notice that a majority was reset to snapshots, together with its state.
        for machine in self.others:
            machine.cut_power()
            subprocess.run(["cp", "-a", machine.folder, f"{machine.folder}.snapshot"], check=True)
            machine.start()
            self.await_healthy_cluster("a")
        self.commit(self.primary(), "b", marked_on=self.machines)
        for machine in self.machines:
            machine.cut_power()
        for machine in self.others:
            shutil.rmtree(machine.folder)
            os.rename(f"{machine.folder}.snapshot", machine.folder)
            machine.start()
        self.await_replicas(1)
        self.commit(self.primary(), "c", marked_on=self.others)
        self.first.start()
        self.assert_data_are_held(self.first, "a,b")

        dump = subprocess.run(self.first.enter(bin_dir() / "pg_dumpall", "-h", self.first.own, user="postgres"),
                              capture_output=True, text=True, check=True)
        self.assertIn("\na\nb\n", dump.stdout)
        moved = self.first.command("switchover", "--to", self.first.id, "--accept-loss", "--wait", "50s")
        self.assertEqual(moved.returncode, 0, moved.stderr)
        self.await_healthy_cluster("a,b")

    def test_data_of_another_cluster_are_kept_until_a_rebuild(self):
        survivor = self.others[0]
        lost = [self.first, self.others[1]]
        for machine in lost:
            machine.cut_power()
        stop(survivor)
        file = survivor.folder / "config.yml"
        config = file.read_text()
        file.write_text("".join(line for line in config.splitlines(True) if not any(f"id: {one.id}," in line for one in lost)))
        (survivor.folder / "state/vote").unlink()
        survivor.start()
        until("a cluster of one", lambda: survivor.status().get("active"))
        self.commit(survivor, "b")
        stop(survivor)

        for machine in lost:
            machine.start()
        self.await_replicas(1)
        self.commit(self.primary(), "c")
        file.write_text(config)
        for name in ("vote", "commitment"):
            (survivor.folder / "state" / name).unlink()
        survivor.start()
        self.assert_data_are_held(survivor, "a,b")
        self.assertIn("another cluster", survivor.alarm("commits-missing"))
        self.assertEqual(self.primary().command("rebuild", survivor.id).returncode, 0)
        self.await_healthy_cluster("a,c")


if __name__ == "__main__":
    main()
