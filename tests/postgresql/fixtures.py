"""The base classes and the entry point of these tests. The first argument of each test is the program."""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

from rig import checks, steps
from rig.network import Network
from rig.postgresql import DebianMachine, Machine, Writer, bin_dir, run_apart, until

PROGRAM = pathlib.Path(sys.argv.pop(1)).resolve()


def main(*programs):
    steps.skip_unless(os.geteuid() == 0 and bin_dir() and all(map(shutil.which, programs)), ", ".join(["root", "PostgreSQL", *programs]))
    run_apart()
    unittest.main(verbosity=2)


class ThreeMachines(unittest.TestCase):
    machine_type = Machine
    machine_count = 3  # A test may add machines beside the three voters.
    is_asynchronous = True  # Unless a test's keys name the mode. With False, the files lack the key.

    def setUp(self):
        self.network = self.enterContext(Network(self.machine_count))
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="clustd-pg-")))
        self.folder.chmod(0o755)
        self.machines = [self.machine_type(self.network, i, self.folder, PROGRAM, bin_dir()) for i in range(self.machine_count)]
        for machine in self.machines:
            machine.is_asynchronous = self.is_asynchronous
            self.addCleanup(machine.end)
        self.addCleanup(self.print_logs_of_failure)
        self.secret = checks.run(PROGRAM, "keygen").split()[-1]

    def print_logs_of_failure(self):
        if self._outcome.result.failures or self._outcome.result.errors:
            for machine in self.machines:
                print(f"---- {machine.id}\n" + "".join(line[:240] + "\n" for line in (machine.folder / "log").read_text(errors="replace").splitlines()[-60:]))

    def start(self, keys=""):
        for machine in self.machines:
            machine.configure(self.machines, self.secret, keys)
            machine.start()


class TestPostgresql(ThreeMachines):
    keys = ""
    has_witness = False

    def setUp(self):
        super().setUp()
        self.machines[0].create()
        self.prepare()
        if self.has_witness:
            self.machines[2].role = "witness"
        self.start(self.keys)
        self.await_replicas(1 if self.has_witness else 2)
        self.await_failover_promise()
        self.writer = Writer(self.machines)
        self.writer.start()
        self.addCleanup(self.writer.end)
        self.writer.goes_on()

    def prepare(self):
        """Before clustd starts."""

    def primary(self):
        found = [machine for machine in self.machines if machine.ask("SELECT pg_is_in_recovery()") == "f"]
        self.assertLess(len(found), 2)
        return found[0] if found else None

    @staticmethod
    def generation(machine):
        """How often clustd has found the machine's database replaced."""
        return int((machine.folder / "state/db.generation").read_text().split()[0])

    def await_replicas(self, count):
        until(f"{count} replicas", lambda: (machine := self.primary()) and machine.follower_count() == count)

    def await_failover_promise(self):
        """A new synchronous primary commits alone at first (D16). Its replicas stream before they can take over."""
        if not self.is_asynchronous or "synchronous: true" in self.keys:
            until("the promise of a failover", lambda: self.primary().status().get("can_lose"))

    def assert_nothing_is_lost(self):
        """On every machine, and the same on all."""
        self.writer.end()
        confirmed = set(self.writer.confirmed)
        end = self.primary().ask("SELECT pg_current_wal_lsn()")
        copies = [machine for machine in self.machines if machine.role == "voter"]
        for machine in copies:
            until(f"{machine.id} has it all", lambda: machine.ask(
                f"SELECT NOT pg_is_in_recovery() OR pg_last_wal_replay_lsn() >= '{end}'") == "t")  # pylint: disable=cell-var-from-loop
        held = [machine.ask("SELECT string_agg(number::text, ',' ORDER BY number) FROM written") for machine in copies]
        self.assertEqual(len(set(held)), 1)
        self.assertEqual(confirmed - set(map(int, held[0].split(","))), set())


class TestDebian(ThreeMachines):
    machine_type = DebianMachine

    def primary(self):
        found = [machine for machine in self.machines if machine.ask("SELECT pg_is_in_recovery()") == "f"]
        return found[0] if len(found) == 1 else None

    def await_replicas(self):
        """Until then a switchover to them is refused."""
        def are_whole(primary):
            if primary.follower_count() != 2:
                return False
            status = primary.status()
            roles = status["set"]["voters"]  # Replicas count as witnesses while the primary commits alone (D16).
            return ("replica-not-whole" not in [alarm["code"] for alarm in status["alarms"]]
                    and all(roles.get(machine.id) != "witness" for machine in self.machines if machine.role == "voter"))
        until("two replicas", lambda: (machine := self.primary()) and are_whole(machine))

    @staticmethod
    def drop_wal(primary, files=4):
        """All until now; a replica that follows has it already."""
        for _ in range(files):
            primary.ask("SELECT pg_switch_wal()")  # Says where its record ends, but the rest of the file is sent too
            end = primary.ask("SELECT pg_current_wal_flush_lsn()")
            until("that on the replicas", lambda: primary.ask(f"SELECT bool_and(flush_lsn >= '{end}') FROM pg_stat_replication") == "t")  # pylint: disable=cell-var-from-loop
            primary.ask("CHECKPOINT")

    @staticmethod
    def replica_code(machine):
        words = machine.enter("curl", "-so", "/dev/null", "-w", "%{http_code}", f"http://{machine.host}:3080/replica")
        return subprocess.run(words, capture_output=True, text=True, timeout=20, check=False).stdout
