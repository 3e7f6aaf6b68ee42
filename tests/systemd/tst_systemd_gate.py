#!/usr/bin/env python3
"""Does systemd refuse to start a unit on the wrong machine, and does everything else still start it? (G16)

    tst_systemd_gate.py --program build/dev/bin/clustd --service build/dev/tests/stamp_service [--partitions 20 --reboots 5] [--root DIRECTORY]

Exit codes: 0 passed, 1 failed, 77 not possible here (not root, no systemd, no namespaces).
"""

import functools
import itertools
import pathlib
import shutil
import sys

from rig import debian_host, hosts, steps
from rig.checks import check
from rig.hosts import CONFIG
from rig.shell import expect, invite, run, status, until
from rig.units import DROP_IN, KILLS, NO_EARLY_UNITS, RUNNER, UNIT

PERMIT = "/run/clustd/master-start-permit"
VIP = f"{hosts.NETWORK}.100"
IDLE = "[Service]\nExecStart=/bin/sleep infinity\n"
UNITS = {
    "worker.service": "[Service]\nExecStart=/programs/stamp_service /exchange/stamps\nRestart=always\nUser=nobody\nProtectSystem=strict\n"
                      "ReadWritePaths=/exchange\nSuccessExitStatus=1\n",
    "scheduler.service": "PartOf=job@a.service\n" + IDLE,  # A part of the worker would rule out its suspension.
    "reporter.service": "Requires=worker.service\n" + IDLE,
    "deploy.service": "[Service]\nExecStart=/bin/sh -c 'while :; do systemctl enable --now --no-reload worker; systemctl restart worker; sleep 0.5; done'\n",
    "job@.service": IDLE,
    "nightly.timer": "[Timer]\nOnCalendar=2099-01-01\nUnit=job@a.service\n",
    "extra.service": IDLE,
    "extra.socket": "[Socket]\nListenStream=7000\n",
    "helper.service": IDLE,
    "jail.service": IDLE + "TemporaryFileSystem=/run\n",
}


class Host(hosts.Host):
    def prepare_boot(self):
        """The sandbox's /usr is read-only, but the gates have copies there."""
        self.set_up("mkdir -p /var/local-lib; mount --bind /var/local-lib /usr/local/lib")
        super().prepare_boot()


def is_active(host, unit):
    return run(host, f"systemctl is-active {unit}").returncode == 0


def is_open(host):
    return run(host, f"test -e {PERMIT}").returncode == 0


def has_gate(host, unit):
    return "clustd-start-gate" in expect(host, f"systemctl show -P DropInPaths {unit}")


def has_address(host):
    return f" {VIP}/" in expect(host, "ip address show dev eth0")


def second_copies(host):
    return " ".join(alarm["text"] for alarm in status(host).get("alarms", []) if alarm["code"] == "second-copy")


def starts_by_hand(host, unit="job@a"):
    return expect(host, f"systemctl restart {unit}; systemctl show -P ActiveState {unit}; systemctl stop {unit}") == "active"


def runs_of(host):
    """Yields the first and the last stamp of each process of the worker."""
    lines = map(str.split, host.box.read("exchange/stamps").split("\n")[:-1])
    for _, group in itertools.groupby(lines, lambda words: words[0]):
        stamps = [int(words[2]) for words in group]
        yield stamps[0], stamps[-1], host.name


class Story:
    def __init__(self, lab, options):
        self.lab, self.options = lab, options
        self.hosts = [lab.add_host() for _ in range(3)]

    def roles(self, among=None):
        """Waits for a master whose worker runs, and returns it with another host."""
        def serves(host):
            now = status(host)
            return now.get("master") == host.name and now["active"] and (among or now.get("can_lose")) and is_active(host, "worker")

        master = until("a master that serves", lambda: next(filter(serves, among or self.hosts), None))
        return master, self.others(master)[0]

    def others(self, host):
        return [other for other in self.hosts if other is not host]

    def apply(self, *drivers):
        master, _ = self.roles()
        lines = "".join(f"echo '  - {{type: systemd, {driver}}}' >>{CONFIG}; " for driver in drivers)
        expect(master, f"sed -i '/- {{type:/d' {CONFIG}; {lines}clustd apply --yes")

    def set_up(self):
        for host in self.hosts:
            shutil.copy(self.options.service, host.box.path("programs/stamp_service"))
            host.box.write("exchange/stamps", "", 0o666)
            for name, text in UNITS.items():
                host.box.write(f"units/{name}", f"{NO_EARLY_UNITS}StartLimitIntervalSec=0\n{text}[Install]\nWantedBy=multi-user.target\n")
            host.box.write("units/job@a.service.d/part.conf", "[Unit]\nWants=scheduler.service\n")
            if self.options.root:
                shutil.copy(self.options.program, host.box.path("programs/clustd"))
                host.box.write("units/clustd.service", UNIT.read_text().replace("/usr/bin/clustd", "/programs/clustd"))
                host.box.write("units/clustd.service.d/log.conf", DROP_IN.removeprefix(NO_EARLY_UNITS))
            host.boot()
        first = self.hosts[0]
        process = "systemctl show -P MainPID worker"
        before = expect(first, f"systemctl enable --now worker; {process}")
        expect(first, f"clustd init --yes --service worker --service nightly.timer --vip {VIP}/24")
        check("init has restarted the worker", expect(first, process) == before)
        expect(first, f"sed -i '/^cluster:/a\\  failover_within: {self.options.failover_within}' {CONFIG}; systemctl restart clustd")
        self.roles([first])
        for host in self.hosts[1:]:
            expect(host, invite(first))
        # clustd waits only a few seconds for its gates, and installs them in the background after that.
        until("the gates", lambda: all(has_gate(host, "worker") for host in self.hosts))

    def a_follower_starts_nothing(self):
        master, follower = self.roles()
        for unit in ("worker", "nightly.timer", "job@a", "scheduler"):
            check(f"{unit} starts on a follower", not starts_by_hand(follower, unit))
        check("a start is blocked", starts_by_hand(master) and starts_by_hand(follower, "job@b"))
        expect(follower, "systemctl status worker", 3, "clustd gate open")
        expect(follower, "clustd gate open", 1, "clustd pause")
        expect(master, f"rm {PERMIT}")
        until("the master restores its permit", lambda: is_open(master))

    def parts_stay_stopped_or_raise_an_alarm(self):
        master, follower = self.roles()
        for host in master, follower:
            expect(host, "systemctl restart job@a scheduler")
        check("the part does not follow its unit", is_active(master, "scheduler") and not is_active(follower, "scheduler"))
        expect(master, "systemctl stop job@a")
        # clustd has not seen this part yet.
        late = "/run/systemd/system/late.service"
        expect(follower, f"sed s/job@a/worker/ /etc/systemd/system/scheduler.service >{late}; systemctl daemon-reload; systemctl start late reporter")
        until("the alarm", lambda: "late.service, reporter.service" in second_copies(master))
        until("the new part has a gate", lambda: has_gate(follower, "late"))
        for command in "check", "doctor":
            output = run(follower, f"clustd {command} 2>&1").stdout
            check(f"{command} does not name exactly the part that nothing starts: {output}",
                  output.count("nothing starts it") == 1 and "add-wants worker.service late.service" in output)
        expect(follower, "systemctl stop late reporter; systemctl start worker")
        until("the end of the alarm", lambda: not second_copies(master))
        expect(follower, f"rm {late}; systemctl daemon-reload; clustd reload")
        until("the former part has no gate", lambda: not expect(follower, "ls /etc/systemd/system /usr/local/lib/systemd/system | grep late || true"))

    def the_gate_survives_a_revert(self):
        _, follower = self.roles()
        copy = "/usr/local/lib/systemd/system/worker.service.d/zz-clustd-start-gate.conf"
        until("the copy", lambda: run(follower, f"rm {copy}").returncode == 0)
        expect(follower, "clustd reload")
        until("a new copy", lambda: run(follower, f"test -e {copy}").returncode == 0)
        expect(follower, "systemctl revert worker 2>&1", text="Removed")
        check("the worker starts on a follower", has_gate(follower, "worker") and not starts_by_hand(follower, "worker"))

    def removing_the_gate_disables_the_unit(self):
        _, host = self.roles()
        target = "multi-user.target" if self.options.root else "clustd-test.target"
        wants = f"/run/systemd/system/{target}.d/worker.conf"
        # A running clustd could repair the gates at any time.
        expect(host, "systemctl stop clustd; systemctl enable worker; systemctl add-wants job@a.service scheduler.service")
        expect(host, f"mkdir -p $(dirname {wants}); printf '[Unit]\\nWants=worker.service' >{wants}; systemctl daemon-reload")
        said = expect(host, "clustd gate remove --all 2>&1", 1, f"{target} would start it")
        check(f"the disabled unit is not named: {said}", "systemctl enable --now worker.service" in said)
        check("a unit that a boot would start has lost its gate", has_gate(host, "worker"))
        expect(host, f"rm {wants}; systemctl daemon-reload")
        expect(host, "clustd gate remove --all; clustd doctor | grep ^warning", text="worker.service has no start gate")
        expect(host, "test -L /etc/systemd/system/job@a.service.wants/scheduler.service; systemctl start clustd")
        until("the gate is back", lambda: has_gate(host, "worker"))

    def no_end_of_clustd_opens_the_gate(self):
        _, host = self.roles()
        expect(host, "clustd stop", text="clustd gate open")
        expect(host, "systemctl start clustd; systemctl stop clustd")
        check("the gate is open", not is_open(host) and not starts_by_hand(host))
        expect(host, "systemctl disable clustd; clustd gate open")
        host.power_off()
        host.boot()
        check("a boot without clustd has closed the gate", starts_by_hand(host))
        expect(host, "systemctl enable --now clustd")
        until("the gate is back", lambda: has_gate(host, "worker"))

    def a_pause_needs_an_explicit_command(self):
        master, follower = self.roles()
        expect(master, "clustd pause", text="clustd gate open")
        until("the pause", lambda: status(follower).get("paused"))
        check("a pause opens the gate", not starts_by_hand(follower))
        expect(master, "systemctl restart worker; systemctl is-active worker")
        expect(master, f"clustd gate open; test ! -s {PERMIT}")
        expect(follower, "clustd gate open; systemctl start job@a", text=f"{master.name} is master")
        until("the alarm", lambda: "job@a.service" in second_copies(master))
        expect(master, "clustd resume")
        until("clustd takes the unit back", lambda: not is_open(follower) and not is_active(follower, "job@a") and not second_copies(master))

    def a_fence_closes_even_a_manual_gate(self):
        master, follower = self.roles()
        expect(master, "clustd pause")
        runner = expect(master, f"echo {RUNNER}; echo manual >{PERMIT}; {KILLS['runner']}")
        until("another runner", lambda: expect(master, f"echo {RUNNER}") not in ("", runner) and status(master).get("paused"))
        check("the gate is open after a fence", not is_open(master))
        expect(follower, "clustd driver test worker start --force; systemctl is-active worker; clustd driver test worker stop --force")
        check("the test leaves the gate open", not is_open(follower))
        expect(master, "clustd resume")
        master, _ = self.roles()
        until("only the master's gate is open", lambda: list(filter(is_open, self.hosts)) == [master])

    def an_emergency_lasts_until_a_successful_start(self):
        master, host = self.roles()
        for one in [*self.others(master), master]:
            expect(one, "systemctl stop clustd")
        expect(host, f"mkdir -p /run/clustd && echo manual >{PERMIT}")
        check("the gate does not open without the program", starts_by_hand(host))
        expect(host, f"rm {PERMIT}; clustd gate open; systemctl start worker; ip address add {VIP}/24 dev eth0")
        process = expect(host, "systemctl show -P MainPID worker")
        faults = {f"echo 'bad: [' >>{CONFIG}": f"sed -i '$d' {CONFIG}",
                  "systemd-run --unit=squatter -p DefaultDependencies=no --socket-property=DefaultDependencies=no "
                  "--socket-property=ListenStream=3001 sleep infinity": "systemctl stop squatter.socket"}
        for fault, repair in faults.items():
            expect(host, fault)
            expect(host, "systemctl start clustd", 1)
            expect(host, f"systemctl stop clustd; {repair}")
            check(f"a failed start has changed something: {fault}", is_open(host) and has_address(host) and expect(host, "systemctl show -P MainPID worker") == process)
        expect(host, "systemctl start clustd")
        until("clustd takes both back", lambda: not (is_open(host) or has_address(host) or is_active(host, "worker")))
        for other in self.others(host):
            expect(other, "systemctl start clustd")

    def a_suspension_closes_the_gate(self):
        master, _ = self.roles()
        until("the service can be suspended", lambda: status(master).get("suspends"))
        self.lab.unplug_all()
        until("the timer is suspended", lambda: not is_active(master, "nightly.timer"))
        check("the job starts without a lease", not starts_by_hand(master))
        self.lab.plug_in_all()
        # Any machine may win the election after the outage.
        master = until("the timer runs again", lambda: next((host for host in self.hosts if is_active(host, "nightly.timer")), None))
        check("the job does not start", starts_by_hand(master))

    def gates_follow_the_configuration(self):
        for host in self.hosts:
            expect(host, "ln -s jail.service /etc/systemd/system/alias.service; systemctl daemon-reload")
        self.apply("name: extra, unit: extra", "name: jail, unit: alias")
        master, follower = self.roles()
        until("the gates", lambda: all(has_gate(host, "jail") for host in self.hosts) and is_active(master, "jail"))
        expect(master, "systemctl restart jail; systemctl is-active jail")
        # A follower stops the unit of a new driver once, which would cancel a start by hand. The socket repeats its start.
        expect(follower, "systemctl enable extra.service; systemctl enable --now extra.socket; bash -c ': </dev/tcp/127.0.0.1/7000'")
        until("the socket gives up", lambda: not is_active(follower, "extra.socket"))
        check("the socket has started its service", not is_active(follower, "extra"))
        expect(follower, "systemctl restart extra.socket; clustd doctor | grep ^warning", text="only its start gate")
        expect(follower, "systemctl add-wants extra.service helper.service; clustd doctor | grep ^error", text="pulls in helper.service")
        self.apply("name: jail, unit: alias, run_on: all")
        until("the gates are gone", lambda: all(is_active(host, "jail") and not has_gate(host, "extra") for host in self.hosts))
        expect(follower, "! systemctl is-enabled extra extra.socket && ! systemctl is-active extra extra.socket")
        check("a gate has blocked clustd", not any("was skipped" in expect(host, "clustd events") for host in self.hosts))
        self.apply()

    def deployments_never_start_a_second_worker(self):
        for host in self.hosts:
            expect(host, "systemctl enable --now deploy")
        for is_reboot in [False] * self.options.partitions + [True] * self.options.reboots:
            old, _ = self.roles()
            if is_reboot:
                old.power_off()
            old.set_cut_off(True)
            self.roles(self.others(old))
            writes = len(old.box.read("exchange/stamps"))
            if is_reboot:
                old.boot()
            check("the worker starts on the previous master", not is_open(old) and len(old.box.read("exchange/stamps")) == writes)
            old.set_cut_off(False)
        for host in self.hosts:
            expect(host, "systemctl disable --now deploy; systemctl is-enabled worker")
        runs = sorted(one for host in self.hosts for one in runs_of(host))
        for earlier, later in zip(runs, runs[1:]):
            check(f"split brain: {earlier}, {later}", earlier[1] < later[0])
        print(f"    {len(runs)} runs of the worker, without an overlap")

    def leaving_removes_the_gates(self):
        master, follower = self.roles()
        expect(follower, "systemctl enable worker")
        expect(master, "clustd leave --all --yes; systemctl is-enabled worker; systemctl is-active worker")
        expect(follower, "systemctl is-enabled worker", 1)
        for host in self.hosts:
            check(f"{host}: files are left", not expect(host, f"rm -f {PERMIT}; find /etc/systemd /usr/local/lib -name '*start-gate*'"))
            check(f"{host}: the worker does not start", starts_by_hand(host, "worker"))

    STEPS = [set_up, a_follower_starts_nothing, parts_stay_stopped_or_raise_an_alarm, the_gate_survives_a_revert, removing_the_gate_disables_the_unit,
             no_end_of_clustd_opens_the_gate, a_pause_needs_an_explicit_command, a_fence_closes_even_a_manual_gate,
             an_emergency_lasts_until_a_successful_start, a_suspension_closes_the_gate, gates_follow_the_configuration,
             deployments_never_start_a_second_worker, leaving_removes_the_gates]


def main():
    parser = steps.parser(__doc__, Story.STEPS)
    parser.add_argument("--program", required=True)
    parser.add_argument("--service", required=True)
    parser.add_argument("--failover-within", default="6s", help="the default leaves systemd time to answer beside other tests")
    parser.add_argument("--partitions", type=int, default=1)
    parser.add_argument("--reboots", type=int, default=1)
    parser.add_argument("--root", type=pathlib.Path, help="boot this complete Debian, which rig.runtime_root creates")
    options = parser.parse_args()
    host_type = functools.partial(debian_host.DebianHost, options.root.resolve()) if options.root else Host
    return hosts.play(Story.STEPS, options, lambda lab: Story(lab, options), host_type=host_type)


if __name__ == "__main__":
    sys.exit(main())
