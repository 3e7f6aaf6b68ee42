#!/usr/bin/env python3
"""Does a late volume cost nothing, is an empty one rebuilt, and can restored data and roles be used?

tst_postgresql_volumes.py CLUSTD    exit code 77: not without root, or without PostgreSQL"""

import shutil
import subprocess

from fixtures import TestPostgresql, main
from rig.checks import run
from rig.postgresql import until


def create_directory(path):
    run("install", "-d", "-m", "700", "-o", "postgres", path)


class TestLateVolumes(TestPostgresql):
    def mount(self, *words):
        run("mount", *words)
        self.addCleanup(subprocess.run, ["umount", "--quiet", "--lazy", words[-1]], check=False)

    def prepare(self):
        self.gate = self.folder / "gate"
        self.gate.touch()
        # When this command fails, clustd falls back on pg_basebackup.
        self.keys = f"    copy: 'until [ -e {self.gate} ]; do sleep 0.1; done; false'\n"

    def set_aside(self, machine, path):
        """Leaves an empty mount point, and returns where the contents are."""
        machine.cut_power()
        volume = path.rename(machine.own / "volume")
        create_directory(path)
        return volume

    def await_alarm(self, machine, text):
        until(f"the alarm '{text}'", lambda: text in machine.alarm("replica-not-whole"))

    def test_a_stale_machine_waits_for_late_data_and_wal(self):
        first, second, stale = self.machines
        stale.cut_power()
        self.writer.goes_on()
        late = [(machine, path, self.set_aside(machine, path)) for machine, path in ((first, first.data), (second, second.data / "pg_wal"))]
        for machine in self.machines:
            machine.start()
        for machine, path, _ in late:
            self.await_alarm(machine, f"{path} are missing")
        until("the election is overdue", lambda: any(problem["code"] == "election-failed" for problem in stale.status().get("problems", [])))
        self.assertIsNone(self.primary())
        stale.cut_power()
        for machine, path, volume in late:
            self.mount("--bind", volume, path)
            until("its server", lambda: machine.ask("SELECT 1"))
        self.writer.goes_on()
        stale.start()
        self.assert_nothing_is_lost()
        self.assertEqual([self.generation(machine) for machine in self.machines], [0, 0, 0])

    def test_a_known_volume_is_awaited_and_an_empty_one_is_rebuilt(self):
        replica = self.machines[1]
        volume = self.set_aside(replica, replica.data)
        self.mount("-t", "tmpfs", "tmpfs", replica.data)
        run("cp", "-aT", volume, replica.data)
        replica.start()
        until("its server", lambda: replica.ask("SELECT 1"))
        replica.cut_power()
        run("umount", "--lazy", replica.data)
        replica.start()
        self.await_alarm(replica, "is not mounted")
        until("its decision not to clone", lambda: "is not mounted" in replica.alarm("replica-not-streaming"))
        self.assertEqual(list(replica.data.iterdir()), [])
        self.mount("-t", "tmpfs", "-o", "uid=postgres,mode=700", "tmpfs", replica.data)
        self.assert_nothing_is_lost()
        self.assertEqual(self.generation(replica), 1)

    def test_a_volume_arrives_during_and_after_a_base_backup(self):
        replica = self.machines[1]
        volume = self.set_aside(replica, replica.data)
        self.gate.unlink()
        replica.start()
        self.await_alarm(replica, "needs a base backup")
        self.mount("--bind", volume, replica.data)
        until("its server", lambda: replica.ask("SELECT 1"))
        self.assertEqual(self.generation(replica), 0)

        replica.cut_power()
        run("umount", "--lazy", replica.data)
        self.gate.touch()
        replica.start()
        until("its server on the base backup", lambda: replica.ask("SELECT 1") and not replica.alarm("replica-not-whole"))
        self.mount("--bind", volume, replica.data)
        until("that it notices the volume", lambda: self.generation(replica) == 2)
        self.assert_nothing_is_lost()


class TestRestores(TestPostgresql):
    keys = "    synchronous: true\n"

    def switch_over(self, target, *options):
        moved = target.command("switchover", "--to", target.id, "--wait", "50s", *options)
        self.assertEqual(moved.returncode, 0, moved.stderr)

    def await_ok(self):
        self.await_replicas(2)
        until("the status OK", lambda: all(machine.command("status").stdout.startswith("OK") for machine in self.machines))

    def test_restored_roles_and_a_snapshot_of_the_primary(self):
        first, second, _ = self.machines
        self.writer.end()
        self.await_ok()
        snapshot = first.own / "snapshot"
        run(*first.enter(first.programs / "pg_basebackup", "-h", first.own, "-D", snapshot, "-c", "fast", "-N", user="postgres"))
        first.ask("INSERT INTO written VALUES (-1)")
        first.ask("ALTER ROLE clustd SET clustd.history = '77@1000,id-f'")
        self.switch_over(second)
        self.await_ok()
        self.assertNotIn("77@", (second.folder / "state/db.history").read_text())

        self.assertEqual(first.command("pause", "--for", "1h").returncode, 0)
        for machine in self.machines:
            machine.command("stop")
            machine.daemon.wait(60)
        shutil.rmtree(first.data)
        snapshot.rename(first.data)
        for machine in self.machines:
            machine.start()
        until("the restored server", lambda: first.ask("SELECT 1") and all(machine.status() for machine in self.machines))
        self.switch_over(first, "--accept-loss")
        self.assertEqual(first.command("resume").returncode, 0)
        self.await_ok()
        self.assertEqual([machine.ask("SELECT count(*) FROM written WHERE number = -1") for machine in self.machines], ["0"] * 3)
        self.assertFalse(any(machine.has_raised("commits-missing") for machine in self.machines))


if __name__ == "__main__":
    main()
