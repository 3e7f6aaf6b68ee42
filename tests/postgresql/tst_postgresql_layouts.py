#!/usr/bin/env python3
"""Is replication synchronous without the key, and does it keep committing beside witnesses and standbys?

Usage: tst_postgresql_layouts.py CLUSTD [unittest's arguments]"""

from fixtures import TestPostgresql, main
from rig.postgresql import until


class Layout(TestPostgresql):
    is_asynchronous = False
    roles = ()

    def prepare(self):
        for machine, role in zip(self.machines, self.roles):
            machine.role = role

    def await_replicas(self, _=None):
        super().await_replicas(len(self.roles) - self.roles.count("witness") - 1)

    def await_tolerance(self, count):
        def is_reached():
            status = primary.status() if (primary := self.primary()) else {}
            return status.get("replication") == "synchronous" and status["can_lose"] == count

        until(f"synchronous replication that can lose {count}", is_reached)

    def other_voter(self):
        return next(one for one in self.machines if one.role == "voter" and one is not self.primary())

    def survive_loss_of(self, machine):
        self.await_tolerance(1)
        until("protected commits", lambda: self.primary().status().get("synchronous"))
        machine.cut_power()
        self.writer.goes_on()
        self.await_tolerance(0)
        machine.start()
        self.await_replicas()


class TestThreeVotersAndWitness(Layout):
    machine_count = 4
    roles = ("voter", "voter", "voter", "witness")

    def test_any_voter_may_fail(self):
        self.survive_loss_of(self.other_voter())
        self.survive_loss_of(self.primary())
        self.assert_nothing_is_lost()


class TestFourVotersAndWitness(TestThreeVotersAndWitness):
    machine_count = 5
    roles = ("voter", "voter", "voter", "voter", "witness")


class TestStandbyBesideWitness(Layout):
    machine_count = 4
    roles = ("voter", "voter", "witness", "standby")

    def test_either_voter_may_fail_and_the_standby_does_not_take_over(self):
        self.await_tolerance(1)
        refused = self.primary().command("switchover", "--to", "cm-4")
        self.assertIn("give it the role voter", refused.stderr)
        self.survive_loss_of(self.other_voter())
        self.survive_loss_of(self.primary())
        self.assertEqual(self.primary().role, "voter")
        self.assert_nothing_is_lost()


class TestDelayedReplica(Layout):
    roles = ("voter", "voter", "voter")
    keys = "    synchronous: false\n"

    def test_the_delay_ends_with_an_alarm_once_all_files_lack_the_key(self):
        delayed = self.other_voter()
        delayed.ask("ALTER SYSTEM SET recovery_min_apply_delay = '1h'")
        delayed.ask("SELECT pg_reload_conf()")
        started = delayed.ask("SELECT pg_postmaster_start_time()")
        delayed.configure(self.machines, self.secret)
        self.assertEqual(delayed.command("reload").returncode, 0)
        until("the restart", lambda: delayed.ask("SELECT pg_postmaster_start_time()") not in (None, started))
        self.assertEqual(delayed.ask("SHOW recovery_min_apply_delay"), "1h")
        for machine in self.machines:
            machine.configure(self.machines, self.secret)
            self.assertEqual(machine.command("reload").returncode, 0)
        until("the alarm", lambda: "recovery_min_apply_delay = 1h" in delayed.alarm("replay-delay-overridden"))
        until("the override", lambda: delayed.ask("SHOW recovery_min_apply_delay") == "0")
        self.await_tolerance(1)
        self.writer.goes_on()
        self.assert_nothing_is_lost()


if __name__ == "__main__":
    main()
