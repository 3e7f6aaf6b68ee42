#!/usr/bin/env python3
"""Does a driver of type systemd start and stop a unit of a real systemd, and is there never a second
one, whatever dies? The unit bears SIGTERM, so that it takes five seconds to stop, and has
Restart=always without a pause: the worst there is. In namespaces of its own (see rig/sandbox).
The unit has no start gate, because the configuration is not in /etc/clustd.

    tst_systemd_driver.py --program build/dev/bin/clustd --service build/dev/tests/stamp_service

Exit codes: 0 passed, 1 failed, 77 not possible here (not root, no systemd, no namespaces).
"""

import os
import re
import signal
import sys
import time

from judge import judge
from rig import three_hosts
from rig.checks import check, until
from rig.three_hosts import kill
from rig.units import UNITS

CONFIG = """\
server: {bind_address: 127.0.0.1, bind_port: 3001, remote_address: "ws://127.0.0.1:3001"}
cluster:
  id: cm-1
  secret: cTXDhq9lLmr46BR5MTXc39KUaaFjZXzYNhtA8BNNbtr5GPdpjCVBx7NaSj2cOgiI
  machines: []
state_dir: /var/lib/clustd
drivers:
  - {name: web, type: systemd, unit: web, timeouts: {start: 10s, stop: 1s}}
"""


def clustd(box, *arguments):
    return box.enter("/programs/clustd", *arguments, "--config", "/programs/clustd.yml")


def state(box, unit="web.service"):
    return box.systemctl("show", "-P", "ActiveState", unit).stdout.strip()


def another_run(box, before):
    """One that stays: Restart= may bring the unit back for the moment until systemd is told to stop it."""
    def settled():
        run = box.serving()
        if run in (None, before):
            return False
        time.sleep(0.5)
        return box.serving() == run and state(box) == "active"
    until("another run of the unit", settled)
    judge(box)


def starts_the_unit(box):
    check("dbus does not start", box.systemctl("start", "dbus.socket").returncode == 0)
    doctor = clustd(box, "doctor").stdout
    check(f"doctor does not warn of Restart=: {doctor}", "Restart=always" in doctor)
    started = box.systemctl("start", "clustd.service")
    check(f"clustd does not start: {started.stderr}", started.returncode == 0)
    until("the unit runs", box.serving)


def failures(box):
    return clustd(box, "events", "--json").stdout.count("driver-failed")


def knows_of_its_end(box):
    """Killed: it is restarted at once, by systemd or by clustd."""
    before = box.serving()
    main = box.systemctl("show", "-P", "MainPID", "web.service").stdout.strip()
    box.kill(signal.SIGKILL, [int(main)])
    another_run(box, before)
    runs = sorted(box.stamps().values())
    print(f"    nobody served for {(runs[-1][0] - box.stamps()[before][1]) / 1e6:.0f} ms")


def counts_what_keeps_ending(box):
    """A service that systemd restarts again and again does not work, though it is up at each look."""
    before = failures(box)

    def has_failed():
        main = box.systemctl("show", "-P", "MainPID", "web.service").stdout.strip()
        if main not in ("", "0"):
            box.kill(signal.SIGKILL, [int(main)])
        return failures(box) > before
    until("a failure", has_failed)
    another_run(box, None)


def bears_a_restart_by_hand(box):
    before, counted = box.serving(), failures(box)
    check("not restarted", box.systemctl("restart", "web.service").returncode == 0)
    another_run(box, before)
    check("taken for a failure", failures(box) == counted)


def daemon_dies(box):
    before = box.serving()
    kill(box, signal.SIGKILL, ["clustd-runner"])
    another_run(box, before)


def daemon_hangs(box):
    """As when the cable is out: the lease ends, and the unit takes longer than that to stop."""
    before = box.serving()
    daemon = [pid for pid, name in box.members().items() if name in ("clustd-runner", "clustd")]
    box.kill(signal.SIGSTOP, daemon)
    hung = time.clock_gettime_ns(time.CLOCK_BOOTTIME)
    until("the old run has ended", lambda: box.serving() != before)
    last = box.stamps()[before][1]
    # L = 1.2 s after the last renewal.
    check(f"served {(last - hung) / 1e6:.0f} ms after the daemon hung", last - hung < 1.3e9)
    another_run(box, before)


def all_die_together(box):
    before = box.serving()
    box.kill(signal.SIGKILL, list(box.members()))
    another_run(box, before)


def without_a_bus(box):
    """The bus is gone: the unit goes on, and is stopped all the same when the daemon dies."""
    before = box.serving()
    box.systemctl("stop", "dbus.socket", "dbus.service")
    time.sleep(2)  # some looks without an answer
    check("the unit was restarted or stopped for want of a bus", box.serving() == before)
    kill(box, signal.SIGKILL, ["clustd-runner"])
    until("the unit was stopped without a bus", lambda: state(box) in ("inactive", "failed"))
    check("dbus does not start", box.systemctl("start", "dbus.socket").returncode == 0)
    another_run(box, before)


def systemd_executes_itself_anew(box):
    before = box.serving()
    check("no daemon-reexec", box.systemctl("daemon-reexec").returncode == 0)
    until("systemd responds again", lambda: state(box) == "active")
    time.sleep(1)
    check("the unit was restarted", box.serving() == before)
    box.kill(signal.SIGKILL, [int(box.systemctl("show", "-P", "MainPID", "web.service").stdout)])
    another_run(box, before)


def refuses_an_enabled_unit(box):
    check("not enabled", box.systemctl("enable", "web.service").returncode == 0)
    doctor = clustd(box, "doctor").stdout
    check(f"doctor: {doctor}", "systemctl disable web.service" in doctor)
    check("clustd does not start again", box.systemctl("restart", "clustd.service").returncode == 0)
    until("a refusal", lambda: "systemctl disable web.service" in clustd(box, "events", "--json").stdout)
    check("started all the same", state(box) != "active")
    check("not disabled", box.systemctl("disable", "web.service").returncode == 0)
    until("the unit runs again", box.serving)


def names_what_a_script_lacks(box):
    """systemd says of it that the script is not there."""
    folder = "/etc/systemd/system/web.service.d"
    script = f"""
mkdir {folder}
printf '[Service]\\nRestart=no\\nExecStart=\\nExecStart=/exchange/job\\n' >{folder}/job.conf
echo '#!/usr/bin/no-such-python' >/exchange/job
chmod 755 /exchange/job
systemctl daemon-reload
systemctl kill --signal=KILL web.service"""
    check("not changed", box.enter("sh", "-ec", script).returncode == 0)
    until("the reason", lambda: "/exchange/job: it needs the interpreter /usr/bin/no-such-python" in clustd(box, "events", "--json").stdout)
    check("not changed back", box.enter("sh", "-ec", f"rm -r {folder}; systemctl daemon-reload").returncode == 0)
    until("the unit runs again", box.serving)


def takes_over_running_units(box):
    """A reload adopts a unit of the master. A start of clustd adopts one that runs everywhere, even while it is starting."""
    def invocation(unit):
        return box.systemctl("show", "-P", "InvocationID", unit).stdout

    def await_driver(name, phase):
        until(f"{name} is {phase}", lambda: re.search(rf"^{name} .* {phase}\b", clustd(box, "status").stdout, re.M))

    box.write("programs/clustd.yml", CONFIG)
    box.begin()
    box.enter("touch", "/run/ready")
    box.systemctl("start", "slow")
    before = invocation("slow")
    box.write("programs/clustd.yml", CONFIG + "  - {name: slow, type: systemd, unit: slow}\n")
    check("the reload fails", clustd(box, "reload").returncode == 0)
    await_driver("slow", "started")
    check("the reload has restarted the unit", invocation("slow") == before)
    box.systemctl("stop", "clustd")
    check("the adopted unit outlives the tenure", state(box, "slow") != "active")

    box.enter("rm", "/run/ready")
    box.systemctl("start", "--no-block", "slow")
    until("the unit is starting", lambda: state(box, "slow") == "activating")
    before = invocation("slow")
    box.write("programs/clustd.yml", CONFIG + "  - {name: slow, type: systemd, unit: slow, run_on: all}\n")
    box.systemctl("start", "clustd")
    await_driver("slow", "starting")
    box.enter("touch", "/run/ready")
    await_driver("slow", "started")
    check("the start of clustd has restarted the unit", invocation("slow") == before)
    box.write("programs/clustd.yml", CONFIG)
    box.begin()


def stops_with_clustd(box):
    check("clustd does not stop", box.systemctl("stop", "clustd.service").returncode == 0)
    check(f"the unit is {state(box)}", state(box) in ("inactive", "failed"))


def runs_only_on_the_master(box):
    """Here nobody is: another machine is missing. What runs is stopped, and so is what somebody starts."""
    check("the unit does not start by hand", box.systemctl("start", "web.service").returncode == 0)
    until("the unit runs", box.serving)
    box.write("programs/clustd.yml", CONFIG.replace("machines: []", 'machines: ["ws://127.0.0.1:3002"]'))
    check("the state stays", box.enter("rm", "/var/lib/clustd/vote").returncode == 0)
    box.systemctl("start", "--no-block", "clustd.service")
    until("what ran was stopped", lambda: state(box) in ("inactive", "failed"))

    def is_told():
        # While clustd still stops what ran, a start by hand is stopped along with it.
        box.systemctl("start", "--no-block", "web.service")
        return "started outside clustd" in clustd(box, "events", "--severity", "warning", "--json").stdout

    until("an event", is_told)
    until("it was stopped again", lambda: state(box) in ("inactive", "failed"))
    judge(box)


def rests_beside_a_failed_job(box):
    """A query loads the stopped timer, and systemd then signals a change of its job. That signal must not cause the next query."""
    def has_a_quiet_second():
        monitor = box.enter("timeout", "1", "dbus-monitor", "--system", "--profile", "type=method_call,member=GetAll")
        check(f"dbus-monitor: {monitor.stderr}", monitor.returncode == 124)
        return "NameLost" in monitor.stdout and "GetAll" not in monitor.stdout  # A client loses its name when it becomes a monitor.

    box.systemctl("stop", "clustd.service")
    box.enter("rm", "-f", "/var/lib/clustd/vote")
    follower = CONFIG.replace("machines: []", 'machines: ["ws://127.0.0.1:3002"]')
    box.write("programs/clustd.yml", follower + "  - {name: job, type: systemd, unit: job.timer}\n")
    check("the timer does not start", box.systemctl("start", "job.timer").returncode == 0)
    box.systemctl("start", "--no-block", "clustd.service")
    until("the timer is stopped", lambda: state(box, "job.timer") == "inactive")
    until("clustd has finished its start", has_a_quiet_second)
    box.systemctl("start", "job.service")
    until("clustd leaves systemd alone", has_a_quiet_second)
    check("the job has not failed, so the test shows nothing", state(box, "job.service") == "failed")
    box.systemctl("start", "job.timer")
    until("the timer is stopped again", lambda: state(box, "job.timer") == "inactive", patience=5)


STORY = [starts_the_unit, knows_of_its_end, counts_what_keeps_ending, bears_a_restart_by_hand, daemon_dies,
    daemon_hangs, all_die_together, without_a_bus, systemd_executes_itself_anew, refuses_an_enabled_unit,
    names_what_a_script_lacks, takes_over_running_units, stops_with_clustd, runs_only_on_the_master, rests_beside_a_failed_job]


def prepare(box):
    box.write("units/slow.service", "[Unit]\nDefaultDependencies=no\n[Service]\nExecStart=/bin/sleep infinity\n"
        "ExecStartPre=/bin/sh -c 'until [ -e /run/ready ]; do sleep 0.1; done'\n")
    box.write("units/job.service", "[Unit]\nDefaultDependencies=no\n[Service]\nType=oneshot\nExecStart=/bin/false\n")
    box.write("units/job.timer", "[Unit]\nDefaultDependencies=no\n[Timer]\nOnCalendar=*-02-29 03:00\n")
    for name, text in UNITS.items():
        box.write(os.path.join("units", name), text)
    box.write("programs/clustd.yml", CONFIG)


if __name__ == "__main__":
    sys.exit(three_hosts.play(__doc__, STORY, prepare))
