#!/usr/bin/env python3
"""Does the script rolling-update keep one machine down at most, and does a second run complete a killed one? As root:

    tst_update_script.py --program build/dev/bin/clustd --service build/dev/tests/stamp_service

The daemons are real. ssh, systemctl and sleep are stand-ins, which the test can hold at a named point.
Exit codes: 0 passed, 1 failed, 77 not possible here."""

import contextlib
import functools
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import uuid

from rig import ROOT, checks, steps
from rig.checks import check
from rig.network import Network
from rig.processes import send_signal
from rig.worker_cluster import open_workers

SCRIPT = ROOT / "resources/scripts/rolling-update"
HOSTS = ["alpha", "beta", "gamma", "delta"]  # These differ from the machines' ids.
*VOTERS, REPORTING = HOSTS
COMMAND = 'echo "$HOST update" >>"$LAB/done"; point command; echo finished'
STOPPED = "rolling-update (stopped)"
STAND_INS = {
    # Without the trap, bash ignores a SIGINT that arrives while its child is exiting.
    "point": """trap 'exit 130' INT
if [ "$1" = "$HOLD" ] && mv "$LAB/armed" "$LAB/held" 2>/dev/null; then while [ -e "$LAB/held" ]; do /bin/sleep 0.05; done; fi""",
    "sleep": 'point "sleep-$1"; exec /bin/sleep 0.1',
    "systemctl": """[ "$*" = reboot ] && echo "$HOST reboot" >>"$LAB/done" && touch "$LAB/$HOST/rebooting" || exit
[ ! -e "$LAB/never-returns" ] || exec /bin/sleep infinity""",
    # As with sshd, the remote command outlives its client, and loses only its output.
    "ssh": """set -o pipefail
for word; do HOST=$line line=$word; done
export HOST
script=$(cat)
step=${script##*run_step }
point "before-${step%% *}"
[ -d "$LAB/$HOST" ] || { echo "ssh: Could not resolve hostname $HOST" >&2; exit 255; }
[ ! -e "$LAB/$HOST/off" ] || { point off; echo "ssh: connect to host $HOST: No route to host" >&2; exit 255; }
. "$LAB/$HOST/environment"
setsid -w $ENTER unshare --mount sh -ec "mount --bind $LAB/$HOST/run /run
    mount --bind $LAB/$HOST/boot_id /proc/sys/kernel/random/boot_id; $line" <<<"$script" | cat
""",
}
until = functools.partial(checks.until, patience=90)


class Site:
    def __init__(self, cluster, directory):
        self.cluster, self.directory = cluster, directory
        self.runs = []
        self.hosts_return = True
        for name, text in STAND_INS.items():
            (directory / name).write_text(f"#!/bin/bash\n{text}\n")
            (directory / name).chmod(0o755)
        (directory / "clustd").symlink_to(OPTIONS.program)
        for machine, host in enumerate(HOSTS):
            (directory / host / "run").mkdir(parents=True)
            (directory / host / "boot_id").write_text(f"{uuid.uuid4()}\n")
            (directory / host / "environment").write_text(
                f"ENTER='{' '.join(cluster.network.enter(machine))}'\nexport CLUSTD_CONFIG={cluster.path(machine, 'yml')}\n")

    def clustd(self, host, *words):
        done = self.cluster.command(HOSTS.index(host), *words)
        check(f"{host}: {done}", done.returncode == 0)

    def roles(self):
        """Returns the master, and then the followers."""
        master = HOSTS[self.cluster.serving().machine]
        return [master, *(host for host in VOTERS if host != master)]

    def is_master(self, host):
        """Returns a command for --verify that passes while the host is master."""
        return f"clustd is-master --config {self.cluster.path(HOSTS.index(host), 'yml')} || ! point test-failed"

    def maintenance(self):
        """Returns the reasons of the running hosts that are in maintenance."""
        nodes = {host: node for machine, host in enumerate(HOSTS) for node in self.cluster.status(machine).get("nodes", []) if node["link"] == "self"}
        return {host: node["maintenance_order"]["reason"] for host, node in nodes.items() if node["maintenance"]}

    def take_actions(self):
        """Returns the updates and reboots since the last call."""
        file = self.directory / "done"
        file.touch()
        actions = file.read_text().splitlines()
        file.unlink()
        return actions

    def advance_reboots(self):
        """Takes each reboot one stage further. A host accepts SSH before its daemon runs."""
        for machine, host in enumerate(HOSTS):
            files = self.directory / host
            if (files / "rebooting").exists():
                check("two hosts are down", not list(self.directory.glob("*/off")))
                (files / "rebooting").rename(files / "off")
                self.cluster.power_off(machine)
            elif (files / "off").exists() and self.hosts_return:
                for file in files.glob("run/clustd-*"):
                    file.unlink()
                (files / "boot_id").write_text(f"{uuid.uuid4()}\n")
                (files / "off").unlink()
                self.cluster.boot(machine)

    def start(self, *arguments, hold=""):
        """Starts the script. With `hold`, returns when the script has reached that point."""
        if hold:
            (self.directory / "armed").touch()
        environment = os.environ | {"PATH": f"{self.directory}:{os.environ['PATH']}", "LAB": str(self.directory), "HOLD": hold}
        run = subprocess.Popen(["env", "--default-signal=INT", SCRIPT, *arguments], env=environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                               stderr=subprocess.STDOUT, text=True, start_new_session=True)
        self.runs.append(run)
        if hold:
            until(f"the script reaches {hold}", lambda: self.advance_reboots() or (self.directory / "held").exists() or run.poll() is not None)
            check(f"the script has ended before {hold}: {run.poll() is None or run.stdout.read()}", run.poll() is None)
        return run

    def proceed(self):
        (self.directory / "held").unlink(missing_ok=True)

    def finish(self, run, code=0, text=""):
        until("the script ends", lambda: self.advance_reboots() or run.poll() is not None)
        output = run.stdout.read()
        check(f"{run.args[3:]} has exited with {run.returncode}:\n{output}", run.returncode == code and text in output)

    def update(self, *arguments, code=0, text=""):
        self.finish(self.start(*arguments), code, text)

    def expect(self, actions, maintenance=None):
        check(f"the actions were {(found := self.take_actions())}", found == actions)
        check(f"the maintenance is {(found := self.maintenance())}", found == {REPORTING: "reporting"} | (maintenance or {}))

    def close(self):
        self.proceed()
        for run in self.runs:
            if run.poll() is None:
                os.killpg(run.pid, signal.SIGKILL)


def id_of(host):
    return f"cm-{HOSTS.index(host) + 1}"


def both_actions(*hosts):
    return [f"{host} {action}" for host in hosts for action in ("update", "reboot")]


def three_voters_have_a_reporting_replica(site):
    site.cluster.wait_until_redundant()
    site.clustd(REPORTING, "maintenance", "on", "--reason", "reporting")


def the_master_is_last_and_moves_once(site):
    master, *followers = site.roles()
    before = len(site.cluster.runs())
    site.update(COMMAND, master, *followers, REPORTING)
    site.expect(both_actions(*followers, REPORTING, master))
    check(f"the service ran as {site.cluster.runs()}", len(site.cluster.runs()) == before + 1)


def the_hosts_are_compared_with_the_cluster(site):
    master, first, second = site.roles()
    site.update("--dry-run", "--timeout", "1m", "--instance", "web", COMMAND, master, first,
                text=f"Order: {first} {master}. These voters are not among the hosts: {id_of(second)}.")
    (site.directory / "alias").symlink_to(master)
    site.update(COMMAND, first, master, "alias", code=1, text=f"{master} and alias are the same machine")
    site.update(COMMAND, first, "typo", code=1, text="Could not resolve hostname typo")
    site.update("--verify", "typo", COMMAND, first, code=1, text="cannot be run")
    site.expect([])


def a_move_that_needs_consent_changes_no_host(site):
    master, first, _ = site.roles()
    program = site.directory / "clustd"
    program.unlink()
    program.write_text(f"""#!/bin/bash
[[ $1 != switchover || $* == *--accept-slot-loss* ]] && exec {OPTIONS.program} "$@"
echo '{{"needs_consent":true}}'; echo 'clustd: a slot is lost' >&2; exit 1
""")
    program.chmod(0o755)
    site.update(COMMAND, first, master, code=1, text=f"{master}: a slot is lost")
    site.update("--dry-run", "--accept-slot-loss", COMMAND, first, master)
    program.unlink()
    program.symlink_to(OPTIONS.program)
    site.expect([])


def a_cancelled_run_begins_nothing(site):
    master, _, second = site.roles()
    site.cluster.power_off(HOSTS.index(second))
    until("the link is down", lambda: any(node["link"] == "down" for node in site.cluster.status(HOSTS.index(master))["nodes"]))
    run = site.start(COMMAND, master, hold="sleep-2")
    os.killpg(run.pid, signal.SIGINT)
    site.finish(run, 1, f"{master} is left as master, not in maintenance")
    site.proceed()
    site.cluster.boot(HOSTS.index(second))
    site.cluster.wait_until_redundant()
    site.expect([])
    check("the service has moved", site.roles()[0] == master)


def a_failed_test_returns_the_service(site):
    """The test passes only on the first master. The second run must not mistake its failure for an earlier fault."""
    master, first, _ = site.roles()
    arguments = "--no-reboot", "--verify", site.is_master(master), COMMAND, master, first
    site.update(*arguments, code=1, text=f"{master} is left as master, not in maintenance")
    site.expect([f"{first} update"])
    run = site.start(*arguments[:3], COMMAND, master, hold="test-failed")
    os.killpg(run.pid, signal.SIGKILL)
    site.proceed()
    site.update(*arguments, code=1, text=f"{master} is left as master, not in maintenance")
    site.expect([])


def a_test_that_failed_before_counts_from_the_move(site):
    master, first, _ = site.roles()
    site.update("--no-reboot", "--verify", site.is_master(first), COMMAND, master, first, text="may be the cure")
    site.expect([f"{first} update", f"{master} update"])


def a_test_that_fails_after_a_host_stops_the_script(site):
    _, first, second = site.roles()
    site.update("--no-reboot", "--verify", 'test ! -e "$LAB/done"', COMMAND, first, second, code=1, text="failed its test after the update")
    site.expect([f"{first} update"], {first: STOPPED})
    site.update("--no-reboot", "true", first)


def a_new_master_is_postponed(site):
    master, first, second = site.roles()
    run = site.start("--no-reboot", COMMAND, first, second, master, hold="command")
    site.clustd(master, "switchover", "--to", id_of(second))
    site.proceed()
    site.finish(run)
    site.expect([f"{host} update" for host in (first, master, second)])


def a_second_run_completes_a_killed_one(site):
    for point in ("before-watch", "before-update", "command", "before-reboot", "off", "before-restarted", "before-release", "before-back"):
        master, follower, _ = site.roles()
        host = master if point in ("before-watch", "off") else follower
        site.hosts_return = point != "off"
        run = site.start(COMMAND, host, hold=point)
        os.killpg(run.pid, signal.SIGKILL)
        site.take_actions()
        second = site.start(COMMAND, host)
        site.proceed()
        site.hosts_return = True
        site.finish(second)
        site.expect(both_actions(host))


def a_reboot_may_kill_its_own_step(site):
    _, first, _ = site.roles()
    (site.directory / "never-returns").touch()
    site.update(COMMAND, first)
    (site.directory / "never-returns").unlink()
    site.expect(both_actions(first))


def two_runs_take_one_machine_down(site):
    _, first, second = site.roles()
    earlier = site.start(COMMAND, first, hold="before-reboot")
    site.update("--timeout", "1", COMMAND, second, code=1, text="rolling update")
    site.update("--no-reboot", "true", first)
    site.proceed()
    site.finish(earlier, 1, "another run or an administrator")
    site.expect([f"{first} update"])


def a_claimed_host_keeps_others_from_their_turn(site):
    _, first, second = site.roles()
    run = site.start(COMMAND, first, hold="before-update")
    refused = site.cluster.command(HOSTS.index(second), "host", "may-stop")
    check(f"a second host may stop: {refused}", refused.returncode == 6 and "rolling update" in refused.stdout)
    site.clustd(second, "maintenance", "on", "--reason", "rolling-update (a reason is only text)")
    site.proceed()
    site.finish(run)
    site.clustd(second, "maintenance", "off")
    site.expect(both_actions(first))


def a_failed_command_is_repeated_first(site):
    _, first, second = site.roles()
    site.update("exit 75", second, first, code=1, text="exit code 75")
    site.expect([], {second: STOPPED})
    site.update("--no-reboot", COMMAND, first, second)
    site.expect([f"{second} update", f"{first} update"])


def a_host_does_not_return(site):
    _, first, second = site.roles()
    site.hosts_return = False
    site.update("--timeout", "3", COMMAND, first, second, code=1, text=f"stopped at {first}")
    site.update("--timeout", "1", COMMAND, second, code=1, text=f"{id_of(first)} ")
    site.expect(both_actions(first))
    site.hosts_return = True
    site.update("--no-reboot", "true", first)
    site.expect([])


def no_reboot_after_the_loss_of_another_machine(site):
    _, first, second = site.roles()
    run = site.start("--timeout", "5", COMMAND, first, hold="command")
    site.cluster.power_off(HOSTS.index(second))
    until("the link is down", lambda: any(node["link"] == "down" for node in site.cluster.status(HOSTS.index(first))["nodes"]))
    site.proceed()
    site.finish(run, 1, "in the step 'reboot'")
    site.cluster.boot(HOSTS.index(second))
    site.cluster.wait_until_redundant()
    site.update("--no-reboot", "true", first)
    site.expect([f"{first} update"])


def other_maintenance_and_a_pause_are_respected(site):
    master, first, _ = site.roles()
    site.clustd(first, "maintenance", "on", "--reason", "new disk")
    site.update(COMMAND, *HOSTS, code=1, text="somebody else's maintenance")
    site.expect([], {first: "new disk"})
    site.clustd(first, "maintenance", "off")
    site.clustd(master, "pause")
    site.update(COMMAND, master, code=1, text="paused")
    site.clustd(master, "resume")
    for arguments in ([], [COMMAND], ["--ssh"], [COMMAND, first, "--no-reboot"]):
        site.update(*arguments, code=2, text="Usage")
    site.update("--timeout", "soon", COMMAND, first, code=2, text="such as 90s")
    site.expect([])


@steps.required
def a_failed_successor_ends_the_maintenance(site):
    master, *followers = site.roles()
    run = site.start(COMMAND, master, hold="before-watch")
    for host in followers:
        site.cluster.path(HOSTS.index(host), "stamps.broken").touch()
    stamp = site.cluster.path(site.cluster.serving().machine, "stamps").read_text().splitlines()[-2]
    send_signal([int(stamp.split()[0])], signal.SIGKILL)
    until("the service is down", lambda: site.cluster.command(HOSTS.index(master), "status").returncode == 6)
    site.proceed()
    site.finish(run, 1, "the service has failed on its new master")
    site.expect([])
    check("the service has not returned", site.roles()[0] == master)


def the_update_repairs_the_successors(site):
    master, *followers = site.roles()
    site.update("--no-reboot", 'rm -f "${CLUSTD_CONFIG%yml}stamps.broken"', master, *followers)
    site.expect([])
    check("the service has not moved", site.roles()[0] != master)


STORY = [three_voters_have_a_reporting_replica, the_master_is_last_and_moves_once, the_hosts_are_compared_with_the_cluster, a_cancelled_run_begins_nothing,
         a_move_that_needs_consent_changes_no_host, a_failed_test_returns_the_service, a_test_that_failed_before_counts_from_the_move,
         a_test_that_fails_after_a_host_stops_the_script, a_new_master_is_postponed, a_second_run_completes_a_killed_one, a_reboot_may_kill_its_own_step,
         two_runs_take_one_machine_down, a_claimed_host_keeps_others_from_their_turn, a_failed_command_is_repeated_first, a_host_does_not_return,
         no_reboot_after_the_loss_of_another_machine, other_maintenance_and_a_pause_are_respected, a_failed_successor_ends_the_maintenance,
         the_update_repairs_the_successors]


def main():
    steps.skip_unless(os.geteuid() == 0 and subprocess.run(["unshare", "--mount", "--net", "true"], check=False).returncode == 0, "root and namespaces")
    steps.exit_on_signals()
    with tempfile.TemporaryDirectory(prefix="clustd-update-") as name, Network(len(HOSTS)) as network:
        service = pathlib.Path(name, "service")
        service.write_text(f'#!/bin/sh\n[ ! -e "$1.broken" ] && exec {OPTIONS.service} "$1"\n')
        service.chmod(0o755)
        with open_workers(network, OPTIONS.program, str(service), voters=len(VOTERS)) as cluster, \
                contextlib.closing(Site(cluster, pathlib.Path(name))) as site:
            if code := steps.run(STORY, OPTIONS, site, cluster.runs):
                cluster.print_logs()
            return code


if __name__ == "__main__":
    parser = steps.parser(__doc__, STORY)
    parser.add_argument("--program", required=True, type=os.path.abspath, help="clustd")
    parser.add_argument("--service", required=True, type=os.path.abspath, help="stamp_service of the tests")
    OPTIONS = parser.parse_args()
    sys.exit(main())
