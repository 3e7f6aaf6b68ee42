#!/usr/bin/env python3
"""Does `clustd host update` take one host down at a time, and does every failure end in service or in a report? As root:

    tst_host_update.py --program build/dev/bin/clustd --only turns|failures

Exit codes: 0 passed, 1 failed, 77 not possible here."""

import functools
import os
import signal
import sys

from rig import hosts
from rig.checks import check
from rig.shell import expect, run, status, until
from update_site import COMMAND, begin, finish, holding, phase_of, play, state_of, succeeds

UPDATE = "clustd host update"
STOPPED = ("stopped-update", "stopped")


def await_phase(host, phase):
    until(f"the update of {host} is in the phase {phase}", lambda: phase_of(host) == phase)


def expect_blocked(host, by):
    expect(host, f"{UPDATE} --wait 0s '{COMMAND}'", 7, f"the update of {by.name} has")


def three_hosts_run_a_worker(site):
    site.form()


def bad_requests_change_nothing(site):
    host = site.machines[1]
    for words, text in (("--reboot --reboot-if-required", "contradicts"), ("--timeout soon", "--timeout"), ("--verify ''", "is empty"),
                        ("'if true'", "syntax"), ("-i web", "all instances"), ("--ignore-maintenance", "not valid"), ("--follow true", "begins no update")):
        expect(host, f"{UPDATE} {words}", 2, text)
    expect(host, f"setpriv --reuid=clustd --regid=clustd --clear-groups {UPDATE} true", 5, "only root")
    expect(host, f"{UPDATE} --follow", text="has had no update")
    expect(host, f"{UPDATE} --reboot-if-required", text="no reboot is required")
    expect(host, "! nsenter --mount --target $(systemctl show -P MainPID clustd) touch /var/lib/clustd-update/job.json")
    site.expect_states({})


def all_hosts_ask_at_once(site):
    master = site.roles()[0]
    term, boots = status(master)["term"], [count + 1 for count in site.boots()]
    for process in [begin(host, f"{UPDATE} --reboot '{COMMAND}'") for host in site.machines]:
        process.communicate(timeout=500)  # The reboot may end it before it has said that the reboot begins.
    until("all have rebooted", lambda: site.boots() == boots)
    for host in site.machines:
        until(f"{host} is updated", functools.partial(succeeds, host, f"{UPDATE} --follow"))
    order = site.take_commands()
    check(f"the order was {[host.name for host in order]}", len(order) == len(site.machines) and order[-1] is master)
    check("the service did not move once", status(master)["term"] == term + 1)
    site.expect_states({})


def only_ctrl_c_before_the_command_cancels(site):
    _, first, second = site.roles()
    with holding(first):
        lost = begin(first, f"{UPDATE} '{COMMAND}'")
        await_phase(first, "command")
        os.killpg(lost.pid, signal.SIGKILL)
        lost.communicate()
        cancelled = begin(second, f"{UPDATE} '{COMMAND}'")
        await_phase(second, "leaving")
        os.killpg(cancelled.pid, signal.SIGINT)
        finish(cancelled, 6, "cancelled. Nothing was changed")
        cancelled = begin(second, f"{UPDATE} '{COMMAND}'")
        await_phase(second, "leaving")
        expect(second, "systemctl stop clustd-update")
        finish(cancelled, 6, "cancelled. Nothing was changed")
        expect(first, f"{UPDATE} --wait 0s true", 7, "an earlier update is still running")
        expect(first, "systemctl daemon-reexec; systemctl restart clustd")
    expect(first, f"{UPDATE} --follow", text="the host is updated")
    check("the command has run elsewhere", site.take_commands() == [first])
    site.expect_states({})


def a_request_does_not_outlast_a_slow_boot(site):
    host = site.roles()[1]
    expect(host, "systemd-run --no-block --unit slow --property Type=oneshot --property Before=clustd-update.service sleep infinity")
    expect(host, f"{UPDATE} --wait 0s '{COMMAND}'", 7, "has not started")
    expect(host, f"systemctl stop slow; systemctl start clustd-update; {UPDATE} --follow", 7)
    check("the command has run", not site.take_commands())


def a_master_whose_own_test_fails_is_repaired(site):
    master = site.roles()[0]
    expect(master, f"{UPDATE} --verify 'test -e /run/cured' 'touch /run/cured'", text="the host is updated")


def a_full_disk_is_reported(site):
    host = site.roles()[1]
    expect(host, "mount -t tmpfs -o size=1m,mode=700 tmpfs /var/lib/clustd-update")
    expect(host, f"{UPDATE} 'cat /dev/zero >/var/lib/clustd-update/ballast'", 1, "the command has failed")
    expect(host, "systemctl stop clustd-update; umount /var/lib/clustd-update; clustd maintenance off --all")
    site.expect_states({})


def a_test_must_pass_many_times_in_a_row(site):
    """Every third run fails, as behind a load balancer."""
    _, first, second = site.roles()
    test = "echo $CLUSTD_HOST >>/exchange/tests; [ -e /exchange/repaired ] || [ $(wc -l </exchange/tests) -gt 14 -a $(($(wc -l </exchange/tests) % 3)) != 0 ]"
    expect(first, f"{UPDATE} --verify '{test}'", 1, "stays in service")
    check("the test does not know its host", set(first.box.read("exchange/tests").split()) == {first.name})
    site.expect_states({first: (None, "stopped")})
    expect_blocked(second, first)
    expect(second, "clustd status", text=f"the update of {first.name} has stopped")
    first.box.write("exchange/repaired", "")
    await_phase(first, "ended")
    site.expect_states({})


def a_failed_command_keeps_the_turn_until_it_is_given_up(site):
    _, first, second = site.roles()
    boots = site.boots()
    expect(first, f"{UPDATE} --reboot 'exit 75'", 1, "exit code 75")
    site.expect_states({first: STOPPED})
    expect_blocked(second, first)
    expect(first, "clustd maintenance off --all")
    await_phase(first, "ended")
    site.expect_states({})
    check("a host has rebooted", site.boots() == boots)


def the_holder_ends_an_outage_only_after_its_command(site):
    master, holder, other = site.roles()
    with holding(holder):
        update = begin(holder, f"{UPDATE} '{COMMAND}; false'")
        await_phase(holder, "command")
        for host in (other, master):
            expect(host, "echo false >/etc/release; ! systemctl -q is-active worker || systemctl kill worker")
        until("the service has been down for long", lambda: status(holder).get("outage", {}).get("for_ms", 0) > 12000)
        check("the holder has left its maintenance", state_of(holder) == ("update", "running"))
    finish(update, 1)
    until("the holder serves", lambda: succeeds(holder, "clustd is-master"))
    site.expect_states({holder: (None, "stopped")})
    for host in (other, master):
        expect(host, "echo true >/etc/release; clustd reset-failed")
    expect_blocked(master, holder)
    expect(holder, UPDATE, text="the host is updated")
    site.expect_states({})
    site.take_commands()


def a_power_cut_before_the_command_undoes_the_turn(site):
    master = site.roles()[0]
    update = begin(master, f"{UPDATE} '{COMMAND}'")
    until("the master is in maintenance", lambda: "Watching" in (master.read("/var/lib/clustd-update/log") or "") and not site.take_commands())
    master.power_off()
    update.communicate()
    master.boot()
    await_phase(master, "ended")
    site.await_rest()
    check("the command has run", not site.take_commands())
    site.expect_states({})


def a_power_cut_in_the_command_is_reported(site):
    _, first, second = site.roles()
    with holding(first):
        update = begin(first, f"{UPDATE} '{COMMAND}'")
        until("the command runs", site.take_commands)
        first.power_off()
        update.communicate()
    first.boot()
    await_phase(first, "stopped")
    expect(first, f"{UPDATE} --follow", 1, "the command was interrupted")
    until("the stop is stored", lambda: state_of(first) == STOPPED)
    expect_blocked(second, first)
    check("the command was repeated", not site.take_commands())


def no_reboot_follows_a_fault(site):
    """The host still has its turn from the step before."""
    _, first, second = site.roles()
    boots = site.boots()
    expect(first, f"{UPDATE} --reboot 'echo typo: 1 >>{hosts.CONFIG}'", 1, "could not start after a reboot")
    with holding(first):
        update = begin(first, f"{UPDATE} --reboot --timeout 2s 'sed -i /^typo/d {hosts.CONFIG}; {COMMAND}'")
        until("the command runs", site.take_commands)
        expect(second, "systemctl stop clustd")
    finish(update, 1, "the host cannot reboot")
    check("a host has rebooted", site.boots() == boots)
    expect(second, "systemctl start clustd")


def a_power_cut_after_the_command_ends_in_service(site):
    first = site.roles()[1]
    update = begin(first, f"{UPDATE} true")
    await_phase(first, "testing")
    first.power_off()
    update.communicate()
    first.boot()
    await_phase(first, "ended")
    site.expect_states({})


def a_host_that_shuts_down_counts_as_lost(site):
    _, first, second = site.roles()
    expect(first, "clustd host may-stop --wait 1m")
    expect(second, "clustd host announce-shutdown")
    expect(first, "clustd host may-stop", 6, second.name)
    expect(second, "systemctl restart clustd")
    expect(first, "clustd host may-stop --wait 1m")


def one_machine_needs_consent(site):
    host = site.lab.add_host()
    host.boot()
    expect(host, "systemctl start worker; clustd init --yes --service worker")
    expect(host, f"{UPDATE} true", 6, "needs --accept-downtime")
    run(host, f"{UPDATE} --accept-downtime --reboot")
    until("the host is updated", lambda: host.boots == 2 and succeeds(host, f"{UPDATE} --follow && clustd is-master"))


STORIES = {
    "turns": [three_hosts_run_a_worker, bad_requests_change_nothing, all_hosts_ask_at_once, only_ctrl_c_before_the_command_cancels,
              a_request_does_not_outlast_a_slow_boot, a_full_disk_is_reported, a_test_must_pass_many_times_in_a_row,
              a_host_that_shuts_down_counts_as_lost, one_machine_needs_consent],
    "failures": [three_hosts_run_a_worker, a_failed_command_keeps_the_turn_until_it_is_given_up, the_holder_ends_an_outage_only_after_its_command,
                 a_power_cut_before_the_command_undoes_the_turn, a_power_cut_in_the_command_is_reported, no_reboot_follows_a_fault,
                 a_power_cut_after_the_command_ends_in_service, a_master_whose_own_test_fails_is_repaired],
}

if __name__ == "__main__":
    sys.exit(play(__doc__, STORIES))
