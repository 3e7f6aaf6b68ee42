#!/usr/bin/env python3
"""Does the service stop after a crash of clustd while a process in clustd's unit survives SIGKILL? (G11, G12)

    tst_systemd_hung_processes.py --program build/dev/bin/clustd

Exit codes: 0 passed, 1 failed, 77 not possible here (not root, no systemd, no namespaces, no FUSE).
"""

import pathlib
import sys

from rig import hosts, units
from rig.checks import check, until
from rig.shell import expect, run, status
from rig.units import KILLS
from tst_systemd_mounts import PREPARE, UNITS, Log, play_with_fuse, write_drivers

ADDRESS = f"{hosts.NETWORK}.100"
DETACHED = "type: exec, start: 'setsid sleep {} </dev/null >/dev/null 2>&1 &', stop: 'true'"
SERVICES = [f"name: replica, run_on: all, {DETACHED.format(7001)}", f"name: address, type: vip, interface: eth0, address: {ADDRESS}/24",
            f"name: worker, {DETACHED.format(7002)}", "name: web, type: systemd, unit: web"]
SLOW_CHECK = "name: watch, type: check, on_failure: ignore, check_interval: 200ms, timeouts: {check: 10m}"
HUNG_CHECK = f"{SLOW_CHECK}, check: 'stat -f /srv/files'"
# The processes are stopped first, so that none of them can react to the death of another.
KILL_OWN_PROCESSES = "own=$(pgrep '^clustd'); kill -STOP $own; kill -9 $own || true"


class Story:
    def __init__(self, lab):
        self.host = lab.add_host()

    def set_up(self):
        host = self.host
        host.box.write("programs/mount.hanging", pathlib.Path(__file__).with_name("hanging_fuse.py").read_text(), 0o755)
        host.box.write("units/clustd.service.d/vip.conf", units.UNIT.with_name("vip.conf").read_text())
        host.boot()
        for name, text in (("files", UNITS["files.service"]), ("web", "[Service]\nExecStart=/bin/sleep 7003\n")):
            host.write(f"/etc/systemd/system/{name}.service", f"{units.NO_EARLY_UNITS}StartLimitIntervalSec=0\n{text}")
        host.set_up(f"{PREPARE}; mkdir -p /etc/clustd; ln -s /bin/true /etc/clustd/stop; systemctl start files")
        host.write(hosts.CONFIG, units.CONFIG.replace("machines: []", "machines: []\n  failover_within: 4s"))

    def override(self, settings=""):
        """Without a restart, only the end of the unit can have stopped the services."""
        self.host.write("/etc/systemd/system/clustd.service.d/story.conf", f"[Service]\nRestart=no\n{settings}\n")
        self.host.set_up("systemctl daemon-reload")

    def running(self):
        """Returns a line for each of SERVICES that is active."""
        return run(self.host, f"pgrep -af 'sleep 700[123]$' || true; ip -o address show to {ADDRESS}").stdout.splitlines()

    def start(self):
        expect(self.host, "systemctl start clustd")
        until("all services run", lambda: status(self.host).get("active") and len(self.running()) == len(SERVICES))

    def configure(self, *drivers):
        self.override()
        expect(self.host, "rm -f /exchange/hang; systemctl stop clustd")
        write_drivers(self.host, *SERVICES, *drivers)
        self.start()

    def hang(self, program):
        expect(self.host, "touch /exchange/hang")
        until(f"{program} hangs", lambda: run(self.host, f"pgrep --older 1 -x {program}").stdout)

    def crash(self, command):
        expect(self.host, command)
        until(f"all services stop after {command!r}", lambda: not self.running())

    def await_end(self, survivor):
        until("the end of the unit", lambda: self.host.box.show("ActiveState") == "failed")
        check(f"{survivor} has not survived SIGKILL", run(self.host, f"pgrep --runstates D -x {survivor}").stdout)

    def a_check_that_has_not_timed_out(self):
        for command in (KILLS["guard"], KILL_OWN_PROCESSES, KILLS["all of clustd"]):
            self.configure(HUNG_CHECK)
            self.hang("stat")
            self.crash(command)
            self.await_end("stat")
            self.start()

    def a_check_that_hangs_while_it_exits(self):
        """The kernel cannot move such a process to another cgroup."""
        self.configure(f"{SLOW_CHECK}, check: 'exec tail -f /dev/null 3</srv/files/data'")
        until("the check has opened the file", lambda: run(self.host, "pgrep -x tail").stdout)
        self.hang("tail")
        self.crash(KILL_OWN_PROCESSES)
        self.await_end("tail")
        self.start()

    def a_hung_notification_is_no_missed_deadline(self):
        self.configure()
        expect(self.host, f"sed -i '/^drivers:/i notify: {{command: stat -f /srv/files}}' {hosts.CONFIG}; clustd reload; touch /exchange/hang")
        run(self.host, "timeout 2 clustd notify test")
        self.hang("stat")
        log = Log(self.host)
        expect(self.host, f"sed -i /^notify:/d {hosts.CONFIG}; {KILLS['runner']}")
        log.expect("everything has stopped -> restart")
        log.check_fenced_in_time()

    def a_hung_service_does_not_keep_the_others_running(self):
        self.configure("name: reader, type: exec, run: 'while sleep 0.1; do stat -f /srv/files >/dev/null; done'")
        self.hang("stat")
        log = Log(self.host)
        self.crash(KILL_OWN_PROCESSES)
        log.expect("survives SIGKILL")
        check("the hung service counts as stopped", ": everything has stopped" not in log)

    def the_last_retry_does_not_blame_a_working_command(self):
        self.configure("name: broken, type: exec, start: 'true', stop: 'test ! -e /exchange/hang'",
                       "name: slow, type: exec, start: 'true', stop: 'sleep 0.4'")
        self.override("ExecStopPost=\nExecStopPost=/programs/clustd fence --within 20s")
        log = Log(self.host)
        self.crash(f"touch /exchange/hang; {KILL_OWN_PROCESSES}")
        log.expect("cannot be carried out")
        check("the message names the wrong driver", "cannot be carried out: broken" in log)

    def a_check_program_on_the_hung_mount(self):
        self.configure()
        write_drivers(self.host, *SERVICES, "name: idle, type: exec, run: [sleep, '1000'], check: 'true || /etc/clustd/checks/run'")
        expect(self.host, "ln -s ../../srv/files /etc/clustd/checks; systemctl stop clustd; touch /exchange/hang")
        self.start()
        log = Log(self.host)
        expect(self.host, KILLS["runner"])
        log.expect("everything has stopped -> restart")
        log.check_fenced_in_time()

    def a_drop_in_that_replaces_the_fence_command(self):
        self.configure()
        self.override("ExecStopPost=\nExecStopPost=/bin/sh -c 'timeout 60 /programs/clustd fence --json | grep true && echo the wrapper goes on'")
        log = Log(self.host)
        self.crash(KILL_OWN_PROCESSES)
        log.expect("the wrapper goes on")

    def a_stop_program_on_the_hung_mount(self):
        """The guard's child hangs in exec, where it must not keep the fence plan locked."""
        self.configure("name: late, type: exec, start: 'true', stop: [/etc/clustd/stop], timeouts: {stop: 1s}")
        log = Log(self.host)
        expect(self.host, f"ln -sfT /srv/files/stop /etc/clustd/stop; touch /exchange/hang; {KILLS['runner']}")
        log.expect('fence command of "late" timed out')
        self.crash(KILL_OWN_PROCESSES)
        log.expect("was left by a guard that was killed")
        expect(self.host, "rm /exchange/hang; ln -sfT /bin/true /etc/clustd/stop")

    def the_address_does_not_wait_for_a_slow_stop_command(self):
        self.configure("name: late, type: exec, start: 'true', stop: 'while test -e /exchange/hang; do sleep 0.1; done', timeouts: {stop: 70s}")
        self.override("ExecStopPost=\nExecStopPost=/programs/clustd fence --within 10m")
        log = Log(self.host)
        self.crash(f"touch /exchange/hang; {KILL_OWN_PROCESSES}")
        check("the address has waited for the command", "timed out" not in log)

    def a_fence_command_while_clustd_runs_kills_nothing(self):
        self.configure()
        self.override("ExecStop=\nExecStop=-/programs/clustd fence --within 10ms\nExecStop=/programs/clustd stop")
        log = Log(self.host)
        expect(self.host, "systemctl stop clustd")
        log.expect("web: stop succeeded")

    def a_sandbox_that_cannot_be_set_up(self):
        """systemd cannot start `clustd fence`, so the runner must be left to stop the services."""
        self.configure()
        self.override("ReadWritePaths=/missing /srv -/srv/files/data")
        warnings = [line for line in run(self.host, "clustd doctor").stdout.splitlines() if "ReadWritePaths= of" in line]
        check(f"doctor does not warn of exactly the path on the mount: {warnings}", ["/srv/files/data" in line for line in warnings] == [True])
        self.crash(KILLS["guard"])

    STEPS = [set_up, a_check_that_has_not_timed_out, a_check_that_hangs_while_it_exits, a_hung_notification_is_no_missed_deadline,
             a_hung_service_does_not_keep_the_others_running,
             the_last_retry_does_not_blame_a_working_command, a_check_program_on_the_hung_mount, a_drop_in_that_replaces_the_fence_command,
             a_stop_program_on_the_hung_mount, the_address_does_not_wait_for_a_slow_stop_command,
             a_fence_command_while_clustd_runs_kills_nothing, a_sandbox_that_cannot_be_set_up]


if __name__ == "__main__":
    sys.exit(play_with_fuse(__doc__, Story))
