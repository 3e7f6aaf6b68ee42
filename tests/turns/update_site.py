"""Hosts with systemd that come back after a reboot, for the tests of `clustd host update` and rolling-update.

Their master runs the unit `worker`, which starts only if the script /etc/release succeeds."""

import contextlib
import functools
import json
import subprocess

from rig import ROOT, checks, debian_host, hosts, steps
from rig.checks import check
from rig.shell import await_master, expect, invite, run, status, until

WORKER = "[Service]\nExecStartPre=/bin/sh /etc/release\nExecStart=/bin/sleep infinity\n"
# It records itself, and waits while the test holds it.
COMMAND = "date +%s.%N >>/exchange/commands; while [ -e /exchange/hold ]; do sleep 0.1; done"


class Site:
    def __init__(self, lab):
        self.lab = lab
        self.machines = [lab.add_host() for _ in range(3)]
        for host in self.machines:
            host.boot()

    def form(self):
        first, *others = self.machines
        expect(first, "systemctl start worker; clustd init --yes --service worker")
        expect(first, f"sed -i '/^cluster:/a\\  failover_within: 6s' {hosts.CONFIG}; systemctl restart clustd; clustd status --wait 1m --for served")
        for host in others:
            expect(host, f"{invite(first)} --yes")
        self.await_rest()

    def await_rest(self):
        for host in self.machines:
            until(f"{host} is back", functools.partial(succeeds, host, "clustd host is-back && clustd host may-stop"))

    def roles(self):
        """Returns the master, and then the followers."""
        master = await_master([host for host in self.machines if host.is_on])
        return [master, *(host for host in self.machines if host is not master)]

    def boots(self):
        return [host.boots for host in self.machines]

    def take_commands(self):
        """Returns the hosts on which COMMAND has run since the last call, in that order."""
        runs = [(float(line), host) for host in self.lab.hosts for line in host.box.read("exchange/commands").split()]
        for host in self.lab.hosts:
            host.box.write("exchange/commands", "")
        return [host for _, host in sorted(runs, key=lambda one: one[0])]

    def expect_states(self, wanted):
        """`wanted` maps each host that is not simply in service to the kind of its maintenance and the stage of its update."""
        found = {host: state for host in self.machines if host.is_on and (state := state_of(host)) != (None, None)}
        check(f"the states are { {host.name: state for host, state in found.items()} }", found == wanted)


def succeeds(host, line):
    """The host may be rebooting."""
    with contextlib.suppress(checks.Failure, OSError):
        return host.is_on and run(host, line).returncode == 0
    return False


def state_of(host):
    row = until(f"{host} answers", lambda: next((node for node in status(host).get("nodes", ()) if node["link"] == "self"), None))
    return row.get("maintenance_kind", "plain") if row["maintenance"] else None, row.get("update")


def phase_of(host):
    return json.loads(host.read("/var/lib/clustd-update/job.json") or "{}").get("phase")


def begin(host, line):
    return host.start(f"exec {line}", stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)


def finish(process, code=0, text=""):
    output = process.communicate(timeout=500)[0]
    check(f"{process.args[-1]} has exited with {process.returncode}:\n{output}", process.returncode == code and text in output)


@contextlib.contextmanager
def holding(host):
    """Keeps COMMAND from ending on the host."""
    host.box.write("exchange/hold", "")
    try:
        yield
    finally:
        (host.disk.parents[1] / "exchange/hold").unlink()


def play(doc, stories, site_type=Site):
    """Runs the story that --only names, and returns the exit code."""
    parser = steps.parser(doc, [step for story in stories.values() for step in story])
    parser.add_argument("--program", required=True, help="clustd")
    parser.add_argument("--only", required=True, choices=stories, help="the story")
    options = parser.parse_args()
    with debian_host.temporary_root(options.program, debian_host.PACKAGES) as root:
        (root / "etc/systemd/system/worker.service").write_text(WORKER)
        (root / "etc/release").write_text("true\n")
        checks.run("install", *(ROOT / "resources/scripts").iterdir(), root / "usr/local/bin")
        return hosts.play(stories[options.only], options, site_type, host_type=functools.partial(debian_host.RebootingHost, root))
