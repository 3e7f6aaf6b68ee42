#!/usr/bin/env python3
"""Does the script rolling-update choose the right order, run the test for the hosts, and complete an interrupted run? As root:

    tst_update_script.py --program build/dev/bin/clustd --only order|releases

Only ssh is a stand-in. Exit codes: 0 passed, 1 failed, 77 not possible here."""

import functools
import os
import shlex
import signal
import sys

import update_site
from rig import debian_host, hosts
from rig.checks import check
from rig.shell import expect, invite, status, until
from update_site import COMMAND, begin, finish, holding, phase_of, state_of, succeeds

STOPPED, WITHDRAWN = ("stopped-update", "stopped"), (None, "withdrawn")
NEEDS_CONSENT = """#!/bin/bash
[[ $1 != switchover || $* == *--accept-slot-loss* ]] && exec /usr/bin/clustd "$@"
echo '{"needs_consent":true}'; echo 'clustd: a slot is lost' >&2; exit 1
"""


class Site(update_site.Site):
    def __init__(self, lab):
        super().__init__(lab)
        self.workstation = lab.add_host("workstation", host_type=lambda *arguments: debian_host.DebianHost(self.machines[0].disk.parents[1] / "base", *arguments))
        self.workstation.boot()
        expect(self.workstation, "rm /usr/bin/timeout")  # macOS lacks it.

    def start(self, machines, *options, command=COMMAND):
        return begin(self.workstation, shlex.join(["rolling-update", *options, command, *(host.address for host in machines)]))

    def update(self, machines, *options, command=COMMAND, code=0, text=""):
        finish(self.start(machines, *options, command=command), code, text)

    def expect(self, commands, states=None):
        found = self.take_commands()
        check(f"the command has run on {[host.name for host in found]}", found == commands)
        self.expect_states(states or {})


def is_master(host):
    """Returns a command for --verify."""
    return f"ssh {host.address} clustd is-master"


def three_hosts_run_a_worker(site):
    site.form()


def the_hosts_are_compared_with_the_cluster(site):
    master, first, second = site.roles()
    site.update([master, first], "--dry-run", "--timeout", "1m", "--instance", "web",
                text=f"Order: {first.address} {master.address}. These voters are not among the hosts: {second.name}.")
    site.update([first], "--verify", "typo", code=1, text="cannot be run")
    site.update([first, site.workstation], "--timeout", "1", code=1, text="no status")
    for arguments in ("", "true", "--ssh", f"true {first.address} --no-reboot"):
        expect(site.workstation, f"rolling-update {arguments}", 2, "Usage")
    site.update([first], "--timeout", "soon", code=2, text="such as 90s")
    site.expect([])


def a_refusal_changes_no_host(site):
    master, first, second = site.roles()
    expect(second, "clustd maintenance on --reason 'new disk'")
    site.update([first, second], code=1, text="somebody else's maintenance")
    expect(second, "clustd maintenance off; clustd pause")
    site.update([first], code=1, text="paused")
    expect(second, "clustd resume")
    master.box.write("programs/clustd", NEEDS_CONSENT, 0o755)
    site.update([first, master], code=1, text=f"{master.address}: a slot is lost")
    site.update([first, master], "--dry-run", "--accept-slot-loss")
    master.box.write("programs/clustd", "#!/bin/sh\necho 'Usage: clustd host may-stop|is-back|list'\n", 0o755)
    site.update([first, master], code=1, text="too old for this script")
    os.remove(master.box.path("programs/clustd"))
    site.expect([])


def a_cancelled_run_begins_nothing(site):
    master, _, second = site.roles()
    expect(second, "systemctl stop clustd")
    script = site.start([master])
    until("the host waits", lambda: phase_of(master) == "leaving")
    os.killpg(script.pid, signal.SIGINT)
    finish(script, 1, f"{master.address} is left as master, not in maintenance")
    check("the host still waits", phase_of(master) == "ended")
    expect(second, "systemctl start clustd")
    site.await_rest()
    site.expect([])


def the_master_is_last_and_moves_once(site):
    master, first, _ = site.roles()
    reporting = site.lab.add_host()
    reporting.boot()
    expect(reporting, f"{invite(master)} --yes; clustd status --wait 1m; clustd maintenance on --kind reporting")
    for host in (*site.machines, reporting):
        until(f"{host} lists the replica", functools.partial(succeeds, host, f"grep {reporting.name} {hosts.CONFIG}"))
        expect(host, f"sed -i '/{reporting.name}/s/}}/, role: standby}}/' {hosts.CONFIG}; clustd reload")
    site.await_rest()
    term, boots = status(master)["term"], (master.boots + 1, first.boots + 1)
    site.update([master, first, reporting], "--verify", 'echo "$CLUSTD_HOST" >>/exchange/tests')
    site.expect([first, reporting, master])
    check("the reporting replica has lost its maintenance", state_of(reporting) == ("reporting", None))
    check("the service did not move once, to an updated host", status(master)["term"] == term + 1 and succeeds(first, "clustd is-master"))
    check("a host was not rebooted once", (master.boots, first.boots) == boots)
    check("the test does not know its host", set(site.workstation.box.read("exchange/tests").split()) == {master.address, first.address, reporting.address})


def a_new_master_is_postponed(site):
    master, first, second = site.roles()
    with holding(first):
        script = site.start([first, second, master], "--no-reboot", command=f"{COMMAND}; [ $CLUSTD_HOST = {first.name} ]")
        until("the command runs", lambda: phase_of(first) == "command")
        expect(master, f"clustd switchover --to {second.name}")
    finish(script, 1, f"stopped at {master.address}")
    site.expect([first, master], {master: STOPPED})


def a_killed_run_is_completed_with_the_stopped_host_first(site):
    stopped = next(host for host in site.machines if state_of(host) == STOPPED)
    other = next(host for host in site.roles()[1:] if host is not stopped)
    with holding(stopped):
        script = site.start([other, stopped], "--no-reboot")
        until("the command runs", lambda: phase_of(stopped) == "command")
        os.killpg(script.pid, signal.SIGKILL)
        script = site.start([other, stopped], "--no-reboot")
        until("the second run waits", lambda: "earlier update" in script.stdout.readline())
    finish(script)
    site.expect([stopped, stopped, other])


def a_failed_test_returns_the_service(site):
    master, first, _ = site.roles()
    site.update([master], "--no-reboot", "--verify", is_master(master), code=1, text=f"{master.address} is left as master, not in maintenance")
    site.expect([], {master: WITHDRAWN})
    script = site.start([master], "--no-reboot", "--verify", is_master(master))
    until("the service has moved", lambda: status(first).get("master") not in (None, master.name))
    os.killpg(script.pid, signal.SIGINT)
    finish(script, 1, f"{master.address} is left as master, not in maintenance")
    site.expect([])


def a_test_that_fails_now_and_then_stops_the_script(site):
    _, first, second = site.roles()
    test = "echo >>/exchange/count; [ $(($(wc -l </exchange/count) % 3)) != 0 ]"
    site.update([first, second], "--no-reboot", "--verify", test, code=1, text=f"{first.address} is left as follower, in maintenance")
    site.expect([first], {first: STOPPED})
    expect(first, "clustd maintenance off --all")


def a_failed_successor_returns_the_service(site):
    master, *followers = site.roles()
    script = site.start([master], "--no-reboot")
    until("the successor is watched", lambda: phase_of(master) == "leaving" and "Watching" in master.read("/var/lib/clustd-update/log"))
    for host in followers:
        expect(host, "echo false >/etc/release; ! systemctl -q is-active worker || systemctl kill worker")
    finish(script, 1, "the service has failed on its new master")
    check("the service has not returned", site.roles()[0] is master)
    site.expect([], {master: WITHDRAWN})


def the_update_may_be_the_cure(site):
    """The test fails until the service has moved."""
    master, first, _ = site.roles()
    site.update([master, first], "--no-reboot", "--verify", is_master(first), command=f"{COMMAND}; echo true >/etc/release", text="may be the cure")
    site.expect([first, master])


def a_host_does_not_return(site):
    master, first, second = site.roles()
    first.returns = False
    site.update([first, second], "--timeout", "5", code=1, text=f"stopped at {first.address}")
    site.update([second], "--timeout", "1", code=1, text=f"{first.name} is unreachable")
    site.expect([first])
    check("the service has moved", site.roles()[0] is master)


STORIES = {
    "order": [three_hosts_run_a_worker, the_hosts_are_compared_with_the_cluster, a_refusal_changes_no_host, a_cancelled_run_begins_nothing,
              a_new_master_is_postponed, a_killed_run_is_completed_with_the_stopped_host_first, the_master_is_last_and_moves_once],
    "releases": [three_hosts_run_a_worker, a_failed_test_returns_the_service, a_test_that_fails_now_and_then_stops_the_script,
                 a_failed_successor_returns_the_service, the_update_may_be_the_cure, a_host_does_not_return],
}

if __name__ == "__main__":
    sys.exit(update_site.play(__doc__, STORIES, Site))
