#!/usr/bin/env python3
"""Does clustd notice a broken mount, and does it fence in time while a FUSE mount hangs? (R10, R11, G11)

    tst_systemd_mounts.py --program build/dev/bin/clustd

Exit codes: 0 passed, 1 failed, 77 not possible here (not root, no systemd, no namespaces, no FUSE).
"""

import os
import pathlib
import sys

from rig import hosts, steps, units
from rig.checks import check, until
from rig.hosts import CONFIG
from rig.shell import expect, invite, run, status
from rig.units import KILLS, RUNNER

UNITS = {
    "srv-files.mount": "ConditionPathExists=!/exchange/broken\n[Mount]\nWhat=files\nWhere=/srv/files\nType=hanging\n",
    "files.service": "[Service]\nType=forking\nExecStartPre=-/bin/umount -cl /srv/files\nExecStart=/sbin/mount.hanging files /srv/files\n",
    "web.service": "[Service]\nExecStart=/bin/sh -c 'grep -c /srv/files /proc/mounts >>/exchange/starts; cd /srv/files; while sleep 0.1; do test -e x; done'\n",
}
PREPARE = """mount --make-rshared /; mknod /dev/fuse c 10 229; mkdir -p /srv/files
rm /sbin; mkdir /sbin; ln -s /usr/sbin/* /programs/mount.hanging /sbin; systemctl daemon-reload"""
QUICK = "check_interval: 200ms, timeouts: {check: 500ms}"
MOUNT = f"name: files, type: systemd, unit: srv-files.mount, {QUICK}"
WEB = "name: web, type: systemd, unit: web, suspend: true"
WAITS = "wait_for: {mount: /srv/files}"
IDLE = "name: idle, type: exec, run: [sleep, '1000'], suspend: true"
FROZEN_CLIENT = ("name: files, type: systemd, unit: files, suspend: true", f"{WEB}, {WAITS}, {QUICK}")
# For steps in which the runner must finish before the guard takes over. After a failed suspension, it has only D/8 for that (G3, G9).
LONG_FENCE = ("14s", "fence: 5s")
KILL_CLIENT = "kill -9 $(cat /sys/fs/cgroup/system.slice/*files.*/cgroup.procs)"


def shows(host, text):
    return text in str(status(host))


def is_stopped(host, unit):
    return expect(host, f"systemctl show -P ActiveState {unit}") in ("inactive", "failed")


def starts(host):
    """Returns "1" for each start of the service with the mount, and "0" for each start without it."""
    return host.box.read("exchange/starts").split()


def write_drivers(host, *drivers):
    host.write(CONFIG, host.read(CONFIG).split("drivers:")[0] + "drivers:\n" + "".join(f"  - {{{driver}}}\n" for driver in drivers))


class Log:
    """What a host logs from now on."""

    def __init__(self, host):
        self.host, self.offset = host, len(host.box.read("exchange/log"))

    def __contains__(self, text):
        return text in self.host.box.read("exchange/log")[self.offset:]

    def expect(self, text):
        until(f"{self.host} logs {text!r}", lambda: text in self)

    def check_fenced_in_time(self):
        for text in ("not everything has stopped", "has not renewed", "did not stop", "survives SIGKILL"):
            check(f"{self.host} has logged {text!r}", text not in self)


class Story:
    def __init__(self, lab):
        self.lab = lab
        self.hosts = [lab.add_host() for _ in range(3)]

    def configure(self, *drivers, timing=("4s", "")):
        """Restarts the cluster with these drivers, and returns the master."""
        failover_within, overrides = timing
        for host in self.hosts:
            host.set_cut_off(False)
            write_drivers(host, *drivers)
            expect(host, f"sed -i 's/failover_within: .*/failover_within: {failover_within}/' {CONFIG}; echo 'timing: {{{overrides}}}' >>{CONFIG}")
        for line in ("rm -f /exchange/hang /exchange/broken; systemctl stop clustd; umount -qcl /srv/files || true", "systemctl start clustd"):
            for process in [host.start(line) for host in self.hosts]:
                check(line, process.wait(60) == 0)
        return self.await_master()

    def await_master(self):
        return until("a master", lambda: next((host for host in self.hosts if (now := status(host)).get("master") == host.name and now["active"]), None))

    def set_up(self):
        for host in self.hosts:
            host.box.write("programs/mount.hanging", pathlib.Path(__file__).with_name("hanging_fuse.py").read_text(), 0o755)
            host.boot()
            for name, text in UNITS.items():
                host.write(f"/etc/systemd/system/{name}", f"{units.NO_EARLY_UNITS}StartLimitIntervalSec=0\n{text}")
            host.set_up(PREPARE)
        expect(self.hosts[0], "clustd init --yes --service web")
        for host in self.hosts[1:]:
            expect(host, invite(self.hosts[0]))
        for host in self.hosts:
            # This leaves a busy host more time to fence.
            expect(host, f"sed -i '/^  failover_within:/d; /^cluster:/a\\  failover_within: 4s' {CONFIG}; rm -f /exchange/starts")

    def the_service_follows_a_shared_mount(self):
        master = self.configure(MOUNT + ", run_on: all", WEB)
        until("the service runs", lambda: starts(master)[-1:] == ["1"])
        expect(master, ": >/exchange/starts")
        log = Log(master)
        expect(master, KILL_CLIENT)
        log.expect("the mount at /srv/files is disconnected")
        until("a restart on the new mount", lambda: starts(master) == ["1"])

        expect(master, "touch /exchange/hang")
        until("the alarm", lambda: shows(master, "mount-slow"))
        check("doctor does not warn", "outside the fence" in run(master, "clustd doctor").stdout)
        check("probes pile up", expect(master, "pgrep -cx clustd-statfs") == "1")
        expect(master, "rm /exchange/hang")
        until("the alarm clears", lambda: not shows(master, "mount-slow"))

        expect(master, "touch /exchange/broken; umount -l /srv/files")
        until("a failover", lambda: self.await_master() is not master)
        expect(master, f"clustd switchover --dry-run --to {master.name}", 1, "cannot run the service")
        check(f"the service has restarted on a slow or missing mount: {starts(master)}", starts(master) == ["1"])

    def the_service_follows_a_reloaded_mount(self):
        master = self.configure(MOUNT + ", run_on: all", WEB)
        until("the service uses the mount", lambda: run(master, "pgrep -x sleep").stdout)
        for name, place in (("files", "master"), ("a", "master"), ("a", "all"), ("b", "all"), ("c", "master"), ("d", "all")):
            log = Log(master)
            write_drivers(master, MOUNT.replace("name: files", f"name: {name}") + f", run_on: {place}", WEB)
            expect(master, ": >/exchange/starts; clustd reload")
            log.expect(f"{name}: start succeeded")
            log.expect("web: start succeeded")
            check("the service has not started once, on the new mount", until("the service runs", lambda: starts(master)) == ["1"])
            check("a driver has failed", "clustd.drivers: warning" not in log)

    def only_new_drivers_wait_for_a_new_mount(self):
        master = self.configure(WEB)
        log = Log(master)
        expect(master, "touch /exchange/broken")
        for host in self.hosts:
            write_drivers(host, MOUNT + ", run_on: all", IDLE, WEB)
            expect(host, "clustd reload")
        log.expect("restarted without a failover")
        expect(master, ": >/exchange/starts; systemctl kill -s KILL web")
        until("the service runs as before the reload", lambda: starts(master) == ["0"])
        check("a new driver has started without its mount", "idle: start" not in log)
        expect(master, "rm /exchange/broken")
        log.expect("idle: start succeeded")
        check("the new mount has moved the service", self.await_master() is master)
        # The mount is in use now, so its failure counts at once.
        expect(master, "touch /exchange/broken; umount -l /srv/files")
        until("a failover", lambda: self.await_master() is not master)

    def the_service_follows_an_indirect_restart(self):
        master = self.configure("name: server, type: exec, run: [sleep, '999'], run_on: all", MOUNT + ", run_on: all", WEB)
        log = Log(master)
        expect(master, "kill -9 $(pgrep -f 'sleep 999$')")
        log.expect("files: start succeeded")
        check("the service has kept running", "web: stop succeeded" in log)
        log.expect("web: start succeeded")
        expect(master, "touch /exchange/flaky")
        log.expect("is disconnected: No route to host")
        expect(master, "rm /exchange/flaky")

    def a_file_on_a_hung_mount_blocks_nothing(self):
        master = self.configure(IDLE)
        log = Log(master)
        write_drivers(master, IDLE, "name: late, type: exec, start: 'true', stop: 'true', on_failure: ignore, "
                                    "wait_for: {file: /srv/files/x}, timeouts: {start: 500ms}")
        expect(master, "systemctl start files; touch /exchange/hang; clustd reload")
        log.expect("for the file /srv/files/x")
        expect(master, "umount -cl /srv/files; mount -t tmpfs new /srv/files; touch /srv/files/x")
        log.expect("late: start succeeded")
        expect(master, "pgrep -x clustd-stat; systemctl stop files")

    def partition_with_blocked_service(self, master):
        log = Log(master)
        expect(master, "touch /exchange/hang")
        until("the alarm", lambda: shows(master, "mount-slow"))
        master.set_cut_off(True)
        return log

    def expect_fence_by_runner(self, master, unit):
        log = self.partition_with_blocked_service(master)
        log.expect("web: fence succeeded")
        log.expect("files: fence succeeded")
        check("a unit is left", is_stopped(master, "web") and is_stopped(master, unit))
        log.check_fenced_in_time()

    def the_fence_kills_the_client_of_a_mount_unit(self):
        self.expect_fence_by_runner(self.configure(MOUNT, WEB, timing=LONG_FENCE), "srv-files.mount")

    def the_fence_kills_a_frozen_client(self):
        master = self.configure(*FROZEN_CLIENT, timing=LONG_FENCE)
        check("doctor warns of a fenced mount", "outside the fence" not in run(master, "clustd doctor").stdout)
        self.expect_fence_by_runner(master, "files")

    def the_guard_kills_a_frozen_client_if_the_runner_is_late(self):
        master = self.configure(*FROZEN_CLIENT, timing=LONG_FENCE)
        staller = master.start(f"runner={RUNNER}; until grep -q 1 /sys/fs/cgroup/system.slice/web.service/cgroup.freeze; do sleep 0.05; done; "
                               "kill -STOP $runner")
        log = self.partition_with_blocked_service(master)
        check("the runner was not stopped", staller.wait(30) == 0)
        log.expect("carried out at attempt 1: everything has stopped")
        check("the guard has missed its deadline", "not everything has stopped" not in log)
        until("both units have stopped", lambda: is_stopped(master, "web") and is_stopped(master, "files"))

    def hung_checks_delay_nothing(self):
        # The first check hangs in a grandchild with its own process group and environment. The second hangs in the shell's exec.
        drivers = [f"{IDLE}, {QUICK}, retries: 100, check: 'env -i timeout 60 stat -f /srv/files; true'",
                   f"name: watch, type: check, on_failure: ignore, {QUICK}, check: 'test ! -e /exchange/hang || exec /srv/files/x'"]
        master = self.configure(*drivers)
        log = Log(master)
        expect(master, "systemctl start files; touch /exchange/hang")
        log.expect("idle: check was not started")
        log.expect("watch: check was not started")
        check("checks pile up", expect(master, "pgrep -cx stat") == "1")
        expect(master, f"sed -i 's,exec /srv/files/x,! echo corrected,' {CONFIG}; clustd reload")
        log.expect("watch: corrected")

        self.lab.unplug_all()
        until("the suspension", lambda: "frozen 1" in run(master, "cat /sys/fs/cgroup/system.slice/clustd.service/*idle/cgroup.events").stdout)
        expect(master, KILLS["runner"])
        self.lab.plug_in_all()
        log.expect("everything has stopped -> restart")
        log.check_fenced_in_time()
        expect(master, f"sed -i 's,! echo corrected,exec /srv/files/x,; s,500ms,60s,' {CONFIG}; timeout 20 systemctl restart clustd")
        until("a check that has not timed out yet", lambda: run(master, f"pgrep -P {RUNNER} -f '^/bin/sh -c test'").stdout)
        expect(master, "timeout 20 systemctl stop clustd")

    def a_driver_needs_the_mount_that_it_waits_for(self):
        master = self.configure("name: files, type: exec, start: systemctl start files, stop: systemctl stop files", f"{IDLE}, {WAITS}, {QUICK}")
        for command, text in ((KILL_CLIENT, "is disconnected"), ("umount -l /srv/files", "nothing is mounted")):
            log = Log(master)
            expect(master, command)
            log.expect(text)
            log.expect("idle: stop succeeded")
            check("the service has started without its mount", run(master, "pgrep -x sleep").stdout == "")
            expect(master, "systemctl restart files")
            log.expect("idle: start succeeded")

    def a_shutdown_does_not_deadlock(self):
        """A local mount is ordered before all services, so its stop job waits for clustd's exit."""
        master = self.configure(MOUNT, WEB)
        expect(master, "printf '[Unit]\\nBefore=clustd.service\\n' >>/etc/systemd/system/srv-files.mount; systemctl daemon-reload")
        log = Log(master)
        expect(master, "systemctl stop --no-block clustd srv-files.mount")
        log.expect("files: stop succeeded")

    STEPS = [set_up, the_service_follows_a_shared_mount, the_service_follows_a_reloaded_mount, only_new_drivers_wait_for_a_new_mount,
             the_service_follows_an_indirect_restart, a_file_on_a_hung_mount_blocks_nothing, the_fence_kills_the_client_of_a_mount_unit, the_fence_kills_a_frozen_client,
             the_guard_kills_a_frozen_client_if_the_runner_is_late, hung_checks_delay_nothing, a_driver_needs_the_mount_that_it_waits_for,
             a_shutdown_does_not_deadlock]


def play_with_fuse(doc, story):
    parser = steps.parser(doc, story.STEPS)
    parser.add_argument("--program", required=True)
    options = parser.parse_args()
    steps.skip_unless(os.path.exists("/dev/fuse"), "FUSE")
    return hosts.play(story.STEPS, options, story)


if __name__ == "__main__":
    sys.exit(play_with_fuse(__doc__, Story))
