#!/usr/bin/env python3
"""Do stop commands share one deadline, and does a fence free a mount? (G17, G18)

    tst_systemd_stop_commands.py --program build/dev/bin/clustd

Exit codes: 0 passed, 1 failed, 77 not possible here (not root, no systemd, no namespaces).
"""

import sys

import tst_systemd_mounts
from rig import hosts, steps, units
from rig.checks import check, until
from rig.shell import expect, run
from rig.units import RUNNER
from tst_systemd_mounts import Log, shows

FAILOVER_WITHIN = 16
SECRET = "cTXDhq9lLmr46BR5MTXc39KUaaFjZXzYNhtA8BNNbtr5GPdpjCVBx7NaSj2cOgiI"
ADDRESS = f"{hosts.NETWORK}.100"
# In a fence, the command runs the script /exchange/NAME.
STOP = "stop: 'test $CLUSTD_ACTION != fence || { echo NAME >>/exchange/stops; sh /exchange/NAME; }'"
DRIVERS = ["name: data, type: systemd, unit: srv-data.mount", f"name: address, type: vip, interface: eth0, address: {ADDRESS}/24",
           f"name: last, type: exec, start: 'cd /srv/data; setsid sleep 7001 </dev/null >/dev/null 2>&1 &', {STOP.replace('NAME', 'last')}",
           f"name: first, type: exec, start: 'setsid sleep 7002 </dev/null >/dev/null 2>&1 &', {STOP.replace('NAME', 'first')}, "
           "check: 'test ! -e /exchange/broken && pgrep -f \"^sleep 7002\"', check_interval: 200ms, timeouts: {start: 2s}"]
MAP_AND_CLOSE = ("import ctypes, os; file = os.open('/srv/data/file', os.O_RDONLY); ctypes.CDLL(None).mmap(None, 1, 1, 1, file, 0); "
                 "os.close(file); open('/exchange/mapped', 'w'); ctypes.CDLL(None).pause()")
USERS = {
    "shell": "ExecStart=/bin/sh -c 'cd /srv/data; exec sleep 8001'",
    "reader": "PrivateMounts=yes\nExecStart=/bin/sh -c 'exec setpriv --reuid 65534 --regid 65534 --clear-groups sleep 8002 </srv/data/file'",
    "mapper": f'ExecStart=/usr/bin/python3 -c "{MAP_AND_CLOSE}"',
}
# The mount is a bind mount of /srv/disk, so this process uses the same device and the same files.
BYSTANDER = {"bystander": "WorkingDirectory=/srv/disk\nExecStart=/bin/sleep 8003"}


def is_mounted(host):
    return run(host, "mountpoint -q /srv/data").returncode == 0


def running_units(host):
    return [name for name in USERS | BYSTANDER if expect(host, f"systemctl show -P MainPID {name}") != "0"]


def killed_processes(host):
    return [line for line in run(host, "cat /var/lib/clustd/events.jsonl").stdout.splitlines() if '"process-killed"' in line]


def has_recorded_kills(host, since):
    return len(killed_processes(host)) == since + len(USERS)


class Story(tst_systemd_mounts.Story):
    def set_up(self):
        machines = ", ".join(f"{{uri: 'ws://{host.address}:3001', id: {host.name}}}" for host in self.hosts)
        for host in self.hosts:
            host.box.write("units/clustd.service.d/vip.conf", units.UNIT.with_name("vip.conf").read_text())
            host.box.write("units/clustd.service.d/story.conf", "[Service]\nReadWritePaths=/exchange\n")
            host.boot()
            host.set_up("mount --make-rshared /; mkdir -p /etc/clustd /srv/files /srv/disk /srv/data; echo text >/srv/disk/file")
            host.write(hosts.CONFIG, f"cluster:\n  name: web\n  secret: {SECRET}\n  failover_within: 2s\n  machines: [{machines}]\nstate_dir: /var/lib/clustd\n")
            host.write("/etc/systemd/system/srv-data.mount", f"{units.NO_EARLY_UNITS}[Mount]\nWhat=/srv/disk\nWhere=/srv/data\nOptions=bind\n")
            for name, text in (USERS | BYSTANDER).items():
                host.write(f"/etc/systemd/system/{name}.service", f"{units.NO_EARLY_UNITS}[Service]\n{text}\n")
            host.set_up("touch /exchange/first /exchange/last; systemctl daemon-reload")
        self.configure(*DRIVERS, timing=(f"{FAILOVER_WITHIN}s", ""))

    def prepare(self, first="", last=""):
        """Returns the master, on which the mount is in use, and its log."""
        master = self.await_master()
        master.box.write("exchange/first", first)
        master.box.write("exchange/last", last)
        expect(master, f"rm -f /exchange/stops /exchange/mapped; systemctl start {' '.join(USERS | BYSTANDER)}")
        until("the mount is in use", lambda: run(master, "test -e /exchange/mapped && pgrep -f '^sleep 8001' && pgrep -f '^sleep 8002'").returncode == 0)
        return master, Log(master)

    def check_fenced(self, master, stops):
        check("the mount is left", not is_mounted(master))
        check("the fence has not killed exactly the mount's users", running_units(master) == ["bystander"])
        check("a process or the address is left", not run(master, f"pgrep -f '^sleep 700[12]'; ip -o address show to {ADDRESS}").stdout)
        check(f"the stop commands have not run as {stops}", master.box.read("exchange/stops").split() == stops)

    def a_planned_move_names_the_users_of_the_mount(self):
        master, log = self.prepare()
        move = master.start("clustd switchover")
        until("the status names the shell", lambda: shows(master, "/srv/data is in use by sleep (pid"))
        check("a planned move has killed a process", len(running_units(master)) == 4 and "SIGKILL" not in log)
        expect(master, f"systemctl stop {' '.join(USERS)}")
        until("the move", lambda: self.await_master() is not master)
        move.wait(60)

    def a_failback_waits_for_other_users_of_the_mount(self):
        master, log = self.prepare()
        preferred = next(host for host in self.hosts if host is not master)
        for host in self.hosts:
            expect(host, f"sed -i 's/^  failover_within: .*/&\\n  prefer: [{preferred.name}]\\n  failback: 1s/' {hosts.CONFIG}; clustd reload")
        log.expect("-> postpone the failback")
        check("the status does not name the users", shows(master, "/srv/data is in use by sleep (pid"))
        check("the failback has not waited", len(running_units(master)) == 4 and self.await_master() is master)
        expect(master, f"systemctl stop {' '.join(USERS)}")
        until("the failback", lambda: self.await_master() is preferred)
        for host in self.hosts:
            expect(host, f"sed -i '/^  prefer:/d; /^  failback:/d' {hosts.CONFIG}; clustd reload")

    def the_guard_alone_meets_the_rule_of_the_manual(self):
        """CONFIGURATION.md asks for a failover_within of eight times the total duration of the stop commands."""
        total = FAILOVER_WITHIN / 8
        master, log = self.prepare(f"sleep {total * 0.8}", f"sleep {total * 0.1}")
        since = len(killed_processes(master))
        expect(master, f"kill -STOP {RUNNER}")
        log.expect("carried out at attempt 1: everything has stopped")
        check("the guard has missed its deadline", "not everything has stopped" not in log)
        self.check_fenced(master, ["first", "last"])
        until("an event for each killed process", lambda: has_recorded_kills(master, since))

    def the_runner_repeats_only_a_failed_command(self):
        """The first command outlasts the time at which the guard would take over a silent runner, and at which the unmount's turn begins."""
        master, log = self.prepare(f"cd /srv/data; sleep {FAILOVER_WITHIN / 8 * 1.2}", "test -e /exchange/failed || ! touch /exchange/failed")
        since = len(killed_processes(master))
        master.set_cut_off(True)
        log.expect("data: fence succeeded")
        log.expect("last: fence succeeded")
        log.expect("first: fence succeeded")
        log.check_fenced_in_time()
        self.check_fenced(master, ["first", "last", "last"])
        until("an event for each killed process", lambda: has_recorded_kills(master, since))
        master.set_cut_off(False)

    def a_hung_command_keeps_nothing_alive(self):
        master, log = self.prepare("while test -s /exchange/first; do sleep 0.1; done")
        master.set_cut_off(True)
        log.expect("not everything has stopped")
        log.expect("data: fence succeeded")
        self.check_fenced(master, ["first", "last"])
        master.box.write("exchange/first", "")
        master.set_cut_off(False)
        until("the alarm", lambda: shows(master, "first had not stopped when the lease"))
        self.check_fenced(master, ["first", "last"])

    def a_killed_command_does_not_count(self):
        """The command hides the death of its child, and succeeds once the mount is gone."""
        master, log = self.prepare("sh -c 'test -e /srv/data/file && cd /srv/data && exec sleep 60'; true")
        master.set_cut_off(True)
        log.expect("not everything has stopped")
        log.expect("data: fence succeeded")
        master.set_cut_off(False)
        until("the alarm", lambda: shows(master, "first had not stopped when the lease"))

    def a_failed_service_does_not_wait_for_the_users_of_the_mount(self):
        master, _ = self.prepare()
        expect(master, f"sed -i 's/unit: srv-data.mount/&, timeouts: {{stop: 2s}}/' {hosts.CONFIG}; clustd reload; touch /exchange/broken")
        until("the failover", lambda: self.await_master() is not master)
        check("the mount is left", not is_mounted(master))
        check("the stop has not killed exactly the mount's users", running_units(master) == ["bystander"])

    STEPS = [set_up, a_planned_move_names_the_users_of_the_mount, a_failback_waits_for_other_users_of_the_mount,
             the_guard_alone_meets_the_rule_of_the_manual, the_runner_repeats_only_a_failed_command, a_hung_command_keeps_nothing_alive,
             a_killed_command_does_not_count, a_failed_service_does_not_wait_for_the_users_of_the_mount]


if __name__ == "__main__":
    parser = steps.parser(__doc__, Story.STEPS)
    parser.add_argument("--program", required=True)
    sys.exit(hosts.play(Story.STEPS, parser.parse_args(), Story))
