#!/usr/bin/env python3
"""Does a fence stop many units in time, whoever carries it out, and does it report when it was late? (G5, G13, G14)

    tst_systemd_fence.py --program build/dev/bin/clustd --service build/dev/tests/stamp_service [--partitions N] [--load N] [--failover-within 2s]

Exit codes: 0 passed, 1 failed, 77 not possible here (not root, no systemd, no namespaces).
"""

import contextlib
import os
import shutil
import signal
import subprocess
import sys

from rig import hosts, steps, units
from rig.checks import check
from rig.hosts import CONFIG
from rig.shell import expect, invite, run, status, until
from rig.units import KILLS, RUNNER

PARTS = [f"part{number}" for number in range(8)]
WRITER = "/programs/stamp_service /exchange/stamps --ignore-term"
MISSED_DEADLINE = "not everything has stopped"
STOP_RUNNER = f"kill -STOP {RUNNER}"
# In a nested cgroup, one process keeps changing its PID, and another ends its main thread.
EVASIVE = """\
import ctypes, os, pathlib, signal, threading, time
signal.signal(signal.SIGTERM, signal.SIG_IGN)
# As a subreaper, the main process keeps the orphans from flooding systemd.
signal.signal(signal.SIGCHLD, signal.SIG_IGN)
ctypes.CDLL(None).prctl(36, 1, 0, 0, 0)
if os.fork():
    signal.pause()
nested = pathlib.Path("/sys/fs/cgroup/system.slice/part0.service/a/b")
nested.mkdir(parents=True, exist_ok=True)
(nested / "cgroup.procs").write_text("0")
if os.fork():
    threading.Thread(target=time.sleep, args=[1000]).start()
    ctypes.CDLL(None).pthread_exit(None)
open("/run/evade").read()
while not os.fork():
    pass
os._exit(0)
"""
# Each of these processes needs some time to exit, and they sleep on each other's locks meanwhile.
CROWD = """\
import mmap, os, signal
signal.signal(signal.SIGTERM, signal.SIG_IGN)
memory = mmap.mmap(-1, 200 << 20)
for _ in range(140):
    if not os.fork():
        break
memory[::4096]
open("/run/crowd", "a").write(".")
signal.pause()
"""


@contextlib.contextmanager
def busy_processes(per_core):
    """Each has a session of its own, so that Linux gives it a full share of the CPUs."""
    with contextlib.ExitStack() as stack:
        for _ in range(per_core * os.cpu_count()):
            process = stack.enter_context(subprocess.Popen(["sh", "-c", "while :; do :; done"], start_new_session=True))
            stack.callback(process.kill)
        yield


def log(host):
    return host.box.read("exchange/log")


def has_stopped(host):
    return set(run(host, f"systemctl is-active {' '.join(PARTS)}").stdout.split()) <= {"failed", "inactive"}


def change_unit(host, text, unit="part0"):
    host.write(f"/etc/systemd/system/{unit}.service", f"{units.NO_EARLY_UNITS}StartLimitIntervalSec=0\n[Service]\nRestart=always\n{text}\n")


class Story:
    def __init__(self, lab, options):
        self.options = options
        self.has_units = False
        self.hosts = [lab.add_host() for _ in range(3)]

    def await_master(self, among=None):
        def serves(host):
            now = status(host)
            return (now.get("master") == host.name and now["active"] and (among or now.get("can_lose"))
                    and (not self.has_units or run(host, f"systemctl is-active {PARTS[-1]}").returncode == 0))

        return until("a master that serves", lambda: next(filter(serves, among or self.hosts), None))

    def configure(self, unit=f"ExecStart={WRITER}", driver="", suspend="false", cleanup="essential"):
        master = self.await_master()
        for host in self.hosts:
            change_unit(host, unit)
            expect(host, "systemctl daemon-reload")
        drivers = "".join(f"  - {{name: {part}, type: systemd, unit: {part}, suspend: {suspend}, cleanup: {cleanup}, timeouts: {{stop: 300ms}}}}\n" for part in PARTS)
        master.write(CONFIG, master.read(CONFIG).split("  - {name: part0")[0].rstrip() + f"\n{drivers}{driver}\n")
        expect(master, "clustd apply --yes && clustd switchover")
        self.has_units = True

    @contextlib.contextmanager
    def lost_master(self, command=""):
        """Partitions the master, runs the command there, and yields it once another machine serves."""
        old = self.await_master()
        others = [host for host in self.hosts if host is not old]
        for host in self.hosts:
            host.box.write("exchange/stamps", "")
        expect(old, "rm -f /run/cleaned")
        old.set_cut_off(True)
        expect(old, command or "true")
        new = self.await_master(others)
        yield old
        before, after = ([int(line.split()[-1]) for line in host.box.read("exchange/stamps").splitlines()] for host in (old, new))
        check(f"{old} wrote beside its successor after {command!r}", max(before, default=0) < min(after))
        old.set_cut_off(False)

    def check_no_deadline_was_missed(self):
        check("a deadline was missed", not any(MISSED_DEADLINE in log(host) for host in self.hosts))

    def set_up(self):
        for host in self.hosts:
            shutil.copy(self.options.service, host.box.path("programs/stamp_service"))
            host.box.write("programs/evasive.py", EVASIVE)
            host.box.write("programs/crowd.py", CROWD)
            host.boot()
            for part in PARTS:
                change_unit(host, f"ExecStart={WRITER}", part)
        first = self.hosts[0]
        expect(first, f"clustd init --yes --vip {hosts.NETWORK}.100/24")
        settings = f"/^cluster:/a\\  failover_within: {self.options.failover_within}\n/^drivers:/i notify: {{command: cat >>/run/clustd/told}}"
        expect(first, f"sed -i '{settings}' {CONFIG}; systemctl restart clustd")
        self.await_master([first])
        for host in self.hosts[1:]:
            expect(host, invite(first))

    def eight_units_stop_in_time(self):
        for suspend in ("false", "true"):
            self.configure(suspend=suspend)
            with busy_processes(self.options.load):
                for _ in range(self.options.partitions):
                    with self.lost_master():
                        self.check_no_deadline_was_missed()

    def a_crowd_is_frozen_before_systemd_kills_it(self):
        self.configure("ExecStartPre=rm -f /run/crowd\nExecStart=python3 /programs/crowd.py")
        for _ in range(self.options.partitions):
            master = self.await_master()
            until("the crowd", lambda: run(master, "cat /run/crowd").stdout.count(".") == 141)
            with self.lost_master() as old:
                check("the runner has not finished its fence", "has not renewed" not in log(old))

    def a_slow_systemd_is_no_missed_deadline(self):
        self.configure()
        old = self.await_master()
        other = next(host for host in self.hosts if host is not old)
        # A unit that systemd restarted before it read the request would rightly count as late.
        expect(old, "sed -i s/Restart=always/Restart=no/ /etc/systemd/system/part?.service; systemctl daemon-reload")
        os.kill(old.box.init, signal.SIGSTOP)
        old.set_cut_off(True)
        until("another master", lambda: status(other).get("master") not in (None, "", old.name))
        os.kill(old.box.init, signal.SIGCONT)
        until("all units have stopped", lambda: has_stopped(old))
        self.check_no_deadline_was_missed()
        expect(old, "sed -i s/Restart=no/Restart=always/ /etc/systemd/system/part?.service; systemctl daemon-reload")
        old.set_cut_off(False)

    def an_evasive_service_is_killed_and_cleaned_up(self):
        for host in self.hosts:
            expect(host, "mkfifo /run/evade")
        self.configure("ExecStart=python3 /programs/evasive.py\nExecStopPost=sh -c 'sleep 0.1; touch /run/cleaned'\nDelegate=yes")
        for command in ("", STOP_RUNNER, KILLS["guard"], KILLS["all of clustd"]):
            expect(self.await_master(), "echo >/run/evade")
            with self.lost_master(command) as old:
                until("all units have stopped", lambda: has_stopped(old))
                expect(old, "test -e /run/cleaned")
                self.check_no_deadline_was_missed()

    def a_dispensable_clean_up_is_killed(self):
        self.configure(f"ExecStart={WRITER}\nExecStopPost=-sleep 100\nExecStopPost=-sleep 100", cleanup="dispensable")
        with self.lost_master() as old:
            until("all units have stopped", lambda: has_stopped(old))
            self.check_no_deadline_was_missed()

    def a_slow_command_revives_no_unit_and_raises_an_alarm(self):
        self.configure(driver="  - {name: slow, type: exec, start: 'true', stop: 'while test -e /run/slow; do sleep 0.1; done'}")
        for command in (KILLS["runner"], KILLS["all of clustd"]):
            counts = {host: log(host).count(MISSED_DEADLINE) for host in self.hosts}
            with self.lost_master(f"touch /run/slow; {command}") as old:
                until("the missed deadline", lambda: log(old).count(MISSED_DEADLINE) > counts[old])
                check("a unit runs", has_stopped(old))
                expect(old, "rm /run/slow")
            master = self.await_master()
            until("the alarm", lambda: "slow had not stopped" in run(master, "clustd status").stdout)
            until("the notification", lambda: any(f"fence-late on {old.name}" in run(host, "cat /run/clustd/told").stdout for host in self.hosts))
            expect(old, "systemctl restart clustd; clustd status --wait 60s")

    STEPS = [set_up, eight_units_stop_in_time, a_slow_systemd_is_no_missed_deadline, an_evasive_service_is_killed_and_cleaned_up,
             a_dispensable_clean_up_is_killed, a_slow_command_revives_no_unit_and_raises_an_alarm]


def main():
    parser = steps.parser(__doc__, Story.STEPS)
    parser.add_argument("--crowd", action="store_true", help="fence a unit with 141 processes instead, which needs an idle host")
    parser.add_argument("--program", required=True)
    parser.add_argument("--service", required=True)
    parser.add_argument("--failover-within", default="6s", help="the default leaves time for ExecStopPost= beside other tests")
    parser.add_argument("--partitions", type=int, default=1, help="so many with suspension, and so many without")
    parser.add_argument("--load", type=int, default=0, help="busy processes per core during those partitions")
    options = parser.parse_args()
    chosen = [Story.set_up, Story.a_crowd_is_frozen_before_systemd_kills_it] if options.crowd else Story.STEPS
    return hosts.play(chosen, options, lambda lab: Story(lab, options))


if __name__ == "__main__":
    sys.exit(main())
