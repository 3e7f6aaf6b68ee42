#!/usr/bin/env python3
"""Is a suspended unit as safe as a stopped one under a real systemd, and does a whole application survive an outage? (G9, G10)

    tst_systemd_suspension.py --program build/dev/bin/clustd --service build/dev/tests/stamp_service [--kills N] [--outages S,S]

Exit codes: 0 passed, 1 failed, 77 not possible here (not root, no systemd, no namespaces, no PostgreSQL, no nginx).
"""

import itertools
import shutil
import subprocess
import sys
import time

from rig import hosts, steps, units
from rig.checks import check
from rig.hosts import CONFIG, PSQL
from rig.shell import expect, invite, run, status, until
from rig.units import KILLS, RUNNER

UNITS = {
    "web.service": "[Service]\nExecStart=/programs/stamp_service /exchange/stamps --ignore-term\nExecReload=/bin/true\nTimeoutStopSec=1\n",
    "worker.service": "PartOf=web.service\n[Service]\nExecStart=/bin/sleep 1000\n",
    "helper.service": "StopWhenUnneeded=yes\n[Service]\nExecStart=/bin/sleep 1000\n",
    "job.service": "[Service]\nType=oneshot\nExecStart=/programs/stamp_service /exchange/job --ignore-term\n",
    "job.timer": "[Timer]\nOnCalendar=2099-01-01\n",
    "nginx.service.d/test.conf": "",
}
PREPARE_NGINX = "mkdir -p /etc/nginx /var/log/nginx /var/lib/nginx; echo 'pid /run/nginx.pid; events {} http { server { return 200; } }' >/etc/nginx/nginx.conf"
SIGNAL_ONLY = "ExecStop=/bin/kill -TERM $MAINPID\n"
VARIANTS = ["", SIGNAL_ONLY + "Restart=always\n", SIGNAL_ONLY, "Restart=always\n"]
VIP = f"{hosts.NETWORK}.100"
TIMER = "  - {name: job, type: systemd, unit: job.timer}\n"
# With PartOf=, the timer's stop always waits for the job's. Without it, that depends on when systemd runs its queue.
JOB_DEPENDENCIES = ["", "PartOf=job.timer\n"]
# The first program fills its pipe several times a second. The second exits if it ever runs without the virtual IP.
COMPANIONS = f"""\
  - {{name: chatty, type: exec, run_on: all, run: "while printf %20000s; do echo >>/run/clustd/chatty; sleep 0.1; done"}}
  - {{name: sender, type: exec, suspend: true, run: [python3, -c, "import socket, time\\nwhile 1: socket.socket().bind(('{VIP}', 0)); time.sleep(0.01)"]}}
"""


def writes(host, file="stamps"):
    return host.box.read(f"exchange/{file}").count("\n")


def unit_state(host, unit):
    return expect(host, f"systemctl show -P ActiveState {unit}")


def is_held(host, unit="web"):
    return run(host, f"cat /sys/fs/cgroup/system.slice/{unit}.service/clustd-frozen/cgroup.freeze").stdout == "1"


def change_unit(host, text):
    host.write("/etc/systemd/system/web.service.d/variant.conf", f"[Service]\n{text}")
    expect(host, "systemctl daemon-reload")


class Story:
    def __init__(self, lab, options):
        self.lab, self.options = lab, options
        self.hosts = [lab.add_host() for _ in range(3)]

    def await_master(self, among=None):
        def serves(host):
            now = status(host)
            return now.get("master") == host.name and now["active"] and (among or now.get("can_lose"))

        return until("a master that serves", lambda: next(filter(serves, among or self.hosts), None))

    def create_cluster(self, options):
        expect(self.hosts[0], f"clustd init --yes {options}")
        if self.options.failover_within:
            expect(self.hosts[0], f"sed -i '/^  failover_within:/d; /^cluster:/a\\  failover_within: {self.options.failover_within}' {CONFIG}; systemctl restart clustd")
            self.await_master(self.hosts[:1])
        for host in self.hosts[1:]:
            expect(host, invite(self.hosts[0]))

    def replace(self, old):
        """Partitions the master, and returns when another machine serves."""
        old.set_cut_off(True)
        self.await_master([host for host in self.hosts if host is not old])

    def end_suspension(self, command, variant=""):
        """The old service must write nothing, whichever way its suspension ends. Without a command, the partition heals."""
        old = self.await_master()
        change_unit(old, variant)
        self.replace(old)
        check(f"{old} has not suspended the unit", is_held(old))
        before = writes(old)
        if command:
            expect(old, command)
        else:
            old.set_cut_off(False)
        until("the unit stops before the suspension's limit", lambda: unit_state(old, "web") in ("failed", "inactive"), patience=20)
        old.set_cut_off(False)
        self.await_master()
        check(f"{writes(old) - before} writes after {command!r} with {variant!r}", writes(old) == before)

    def set_up(self):
        for host in self.hosts:
            shutil.copy(self.options.service, host.box.path("programs/stamp_service"))
            host.boot()
            host.set_up(f"cd /etc/systemd/system; mkdir web.service.d job.service.d nginx.service.d; {PREPARE_NGINX}")
            for name, text in UNITS.items():
                host.write(f"/etc/systemd/system/{name}", f"{units.NO_EARLY_UNITS}StartLimitIntervalSec=0\n{text}")
            host.set_up("systemctl daemon-reload")
        self.create_cluster("--service web")

    def commands_name_the_obstacle(self):
        master = self.await_master()
        for text, reason in (("ExecStopPost=/bin/true", "ExecStopPost="), ("ExecStop=/bin/umount /mnt", "ExecStop="), ("ExecStartPre=-/usr/bin/docker pull x", "docker"),
                             ("[Unit]\nWants=helper.service", "helper.service stops with"), ("[Unit]\nWants=worker.service", "worker.service stops with")):
            change_unit(master, text)
            expect(master, "clustd check", text=reason)
        for command in ("reload", "apply --yes"):
            expect(master, f"clustd {command}", text="web cannot be suspended: worker.service")
        change_unit(master, SIGNAL_ONLY)
        expect(master, "clustd check", text="the service is suspended")

    def a_unit_that_has_changed_is_stopped(self):
        old = self.await_master()
        change_unit(old, "ExecStopPost=/bin/touch /exchange/cleaned\n")
        expect(old, "systemctl start worker")
        self.replace(old)
        check("the unit is frozen", not is_held(old))
        until("the worker stops", lambda: unit_state(old, "worker") == "inactive")
        expect(old, "test -e /exchange/cleaned")
        old.set_cut_off(False)

    def routine_commands_thaw_nothing(self):
        self.end_suspension("systemctl reload web; systemctl stop web")
        self.end_suspension("timeout 15 systemctl restart clustd", "Restart=always\n")

    def a_healed_partition_thaws_nothing(self):
        self.end_suspension("", VARIANTS[1])

    def kills_thaw_nothing(self):
        for number, victim in zip(range(self.options.kills), itertools.cycle(KILLS)):
            self.end_suspension(KILLS[victim], VARIANTS[(number + number // len(KILLS)) % len(VARIANTS)])

    def an_upgrade_follows_the_suspension(self):
        master = self.await_master()
        change_unit(master, "")
        daemon, service = f"pgrep -P {RUNNER} -x clustd", "systemctl show -P MainPID web"
        before = {command: expect(master, command) for command in (daemon, service)}
        self.lab.unplug_all()
        until("the suspension", lambda: is_held(master))
        expect(master, "systemctl reload web; clustd upgrade", text="when the suspension ends")
        self.lab.plug_in_all()
        until("another daemon", lambda: run(master, daemon).stdout not in ("", before[daemon]))
        check("the service was restarted", self.await_master() is master and expect(master, service) == before[service])

    @steps.required
    def an_application_survives_outages(self):
        for host in self.hosts:
            expect(host, "systemctl stop clustd; rm -rf /etc/clustd/* /var/lib/clustd/*")
        self.create_cluster(f"--vip {VIP}/24 --postgresql {hosts.CLUSTER} --service nginx")
        master = self.await_master()
        master.write(CONFIG, master.read(CONFIG).replace("drivers:\n", f"drivers:\n{TIMER}") + COMPANIONS)
        expect(master, "clustd apply --yes && clustd status --wait 100s")
        until("all drivers have started", lambda: unit_state(master, "job.timer") == "active" and run(master, "pgrep -x python3").stdout and status(master).get("suspends"))
        client = next(host for host in self.hosts if host is not master)
        identity = f"{PSQL} 'SELECT pg_postmaster_start_time()'; systemctl show -P MainPID nginx; pgrep -x python3"
        before = expect(master, identity)
        with client.start(f"timeout 300 psql -XAtq -h {VIP} -U postgres", stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1) as session:
            def backend():
                session.stdin.write("SELECT pg_backend_pid();\n")
                return int(session.stdout.readline())

            first_backend = backend()
            for seconds, dependency in zip(self.options.outages, itertools.cycle(JOB_DEPENDENCIES)):
                master.write("/etc/systemd/system/job.service.d/variant.conf", f"[Unit]\n{dependency}")
                expect(master, "systemctl daemon-reload")
                count = writes(master, "job")
                expect(master, "systemctl start --no-block job.service")
                until("the job runs", lambda: writes(master, "job") > count)
                end = time.monotonic() + seconds
                self.lab.unplug_all()
                until("the job is killed, and the outage is over", lambda: unit_state(master, "job.service") == "failed" and time.monotonic() >= end)
                check("the timer runs without a lease", unit_state(master, "job.timer") == "inactive")
                expect(master, "rm /run/clustd/chatty")
                until("the program that runs everywhere", lambda: run(master, "test -e /run/clustd/chatty").returncode == 0)
                self.lab.plug_in_all()
                check("the master has changed", self.await_master() is master)
                check("a process or the session was lost", expect(master, identity) == before and backend() == first_backend)
                until("the report", lambda: "job.service was interrupted" in run(master, "clustd status").stdout)
                expect(master, "systemctl is-active job.timer && clustd status --wait 60s")

    def a_database_without_a_virtual_ip_is_killed_soon(self):
        master = self.await_master()
        head = master.read(CONFIG).split("drivers:")[0]
        master.write(CONFIG, f"{head}drivers:\n  - {{name: db, type: postgresql, connection: sslmode=prefer, cluster: {hosts.CLUSTER}}}\n")
        expect(master, "clustd apply --yes && clustd status --wait 100s && clustd check", text="suspended for up to 3s")
        until("the other drivers have stopped", lambda: unit_state(master, "job.timer") == "inactive" and status(master).get("suspends"))
        self.replace(master)
        until("the kill", lambda: "the limit for a database without a virtual IP" in master.box.read("exchange/log"))

    STEPS = [set_up, commands_name_the_obstacle, a_unit_that_has_changed_is_stopped, routine_commands_thaw_nothing, a_healed_partition_thaws_nothing,
             kills_thaw_nothing, an_upgrade_follows_the_suspension, an_application_survives_outages, a_database_without_a_virtual_ip_is_killed_soon]


def main():
    parser = steps.parser(__doc__, Story.STEPS)
    parser.add_argument("--program", required=True)
    parser.add_argument("--service", required=True)
    parser.add_argument("--failover-within", default="3s", help="leaves a busy host more time to suspend; empty for the default")
    parser.add_argument("--kills", type=int, default=len(KILLS))
    parser.add_argument("--outages", type=lambda text: [float(word) for word in text.split(",")], default=[1, 5])
    options = parser.parse_args()
    steps.skip_unless(shutil.which("nginx"), "nginx")
    return hosts.play(Story.STEPS, options, lambda lab: Story(lab, options), has_postgresql=True)


if __name__ == "__main__":
    sys.exit(main())
