#!/usr/bin/env python3
"""A host with systemd on which a worker and a nightly job run: does `clustd init` take them over as they run, do
a second host and a witness join, and does `clustd leave` give them back?

    tst_systemd_growing.py --program build/dev/bin/clustd --service build/dev/tests/stamp_service

Exit codes: 0 passed, 1 failed, 77 not possible here (not root, no systemd, no namespaces).
"""

import concurrent.futures
import itertools
import shlex
import sys

from rig import steps, three_hosts, units
from rig.checks import check, until
from rig.three_hosts import FILE, NET, good, hosts, refused, run, status

INIT = f"clustd init --vip {NET}.100/24 --service web --service job.timer"
UNITS = {
    "keepalived.service": "[Unit]\nDefaultDependencies=no\n[Service]\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=multi-user.target\n",
    "page.service": "[Unit]\nDefaultDependencies=no\n[Service]\nExecStart=/usr/bin/python3 -m http.server --directory /run/page 80\n",
    "job.service": "[Unit]\nDefaultDependencies=no\n[Service]\nType=oneshot\nExecStart=/bin/sh -c 'echo ran >>/exchange/runs'\n",
    "job.timer": "[Unit]\nDefaultDependencies=no\n[Timer]\nOnCalendar=*-02-29 03:00\nPersistent=true\n",
}
# Before its call number $AT it sends $SIGNAL to the process group of the command, as a terminal does.
SYSTEMCTL = """\
#!/bin/sh
exec 9>/exchange/systemctl.lock && flock --shared 9
echo "$@" >>/exchange/calls
[ "$(wc -l </exchange/calls)" != "$AT" ] || kill -"$SIGNAL" -"$PPID"
exec /usr/bin/systemctl "$@"
"""
lines = []


def worker(box):
    """Its process, or 0."""
    return int(good(box, "systemctl show -P MainPID web"))


def snapshot(box):
    """The units with their states and processes, the addresses, and the configuration of systemd and clustd.

    The file .config.yml.join is left out: it only holds the nonce with which the same join command can be used again.
    """
    return good(box, "systemctl show -p Id,UnitFileState,ActiveState,MainPID web job.timer keepalived clustd; ip -4 -o address; "
        "find /etc/systemd/system /etc/clustd ! -type d ! -name .config.yml.join -printf '%p %s %T@ %l\\n' 2>/dev/null | sort")


def declined(box, line):
    """Answers 'n' on a terminal, and checks that nothing has changed. @return what the command printed"""
    state = "find /var/lib/clustd ! -type d -printf '%p %s %T@\\n' 2>/dev/null | sort"
    before = snapshot(box) + good(box, state)
    answer = run(box, f"echo n | script -qec {shlex.quote(line)} /dev/null")
    check(f"{line} was not declined: {answer.stdout}{answer.stderr}", answer.returncode == 1 and "Continue?" in answer.stdout)
    after = snapshot(box) + good(box, state)
    check(f"{line} changed {sorted(set(before.splitlines()) ^ set(after.splitlines()))}", after == before)
    return answer.stdout


def serve_page(box, title):
    good(box, f"mkdir -p /run/page && echo '<title>{title}</title>' >/run/page/index.html && systemctl start page")
    until("the page is served", lambda: good(box, "ss -Hltn sport = :80"))


def prepare(box):
    box.remove_config()
    for name, text in (units.UNITS | UNITS).items():
        box.write(f"units/{name}", text.replace(" --ignore-term", ""))


def connects(first):
    three_hosts.connect(first, NET, prepare)
    for number, box in enumerate(hosts, 1):
        good(box, f"hostname queue-{number}; systemctl start dbus")


def disturbed(box, line, signal, at):
    """@return the answer, and whether the signal was sent"""
    box.write("exchange/calls", "")
    answer = run(box, f"PATH=/exchange/bin:$PATH SIGNAL={signal} AT={at} setsid --wait env --default-signal {line}")
    # systemctl has its own session and outlives a killed command. Its step must have ended before the state is judged.
    good(box, "flock /exchange/systemctl.lock true")
    return answer, len(box.read("exchange/calls").splitlines()) >= at


def survives_a_signal_at_any_step(_):
    """A command has changed nothing, has finished, or says that it is unfinished and is finished by the same line."""
    box = hosts[1]
    box.write("exchange/systemctl", SYSTEMCTL)
    good(box, "install -D /exchange/systemctl /exchange/bin/systemctl && systemctl enable --now web")
    enabled = {"clustd init --service web": "disabled enabled", "clustd leave": "enabled disabled"}

    def state():
        return " ".join(run(box, "systemctl is-enabled web clustd").stdout.split())

    for signal in ("INT", "KILL"):
        for at in itertools.count(1):
            was_sent = False
            for line, wanted in enabled.items():
                before = state()
                answer, is_sent = disturbed(box, line, signal, at)
                was_sent = was_sent or is_sent
                what = f"{line}, SIG{signal} at call {at}: {answer.stdout}{answer.stderr}"
                if answer.returncode != 0:
                    is_unfinished = f"run '{line}' again" in run(box, "clustd status").stderr
                    check(f"half done without a word: {what}", is_unfinished or state() == before)
                    check(f"^C was not deferred: {what}", signal == "KILL" or not is_unfinished)
                    good(box, line)
                check(f"units are {state()}: {what}", state() == wanted and worker(box))
                check(f"still unfinished: {what}", "unfinished" not in run(box, "clustd status").stderr)
            if not was_sent:
                break
    good(box, "systemctl disable --now web; rm /etc/clustd/*")


def warns_of_what_it_cannot_change(_):
    """A backup of keepalived was left running."""
    box, backup = hosts[1:]
    good(box, "mkdir -p /etc/keepalived && "
        f"echo 'virtual_ipaddress {{ {NET}.100 }}' >/etc/keepalived/keepalived.conf && ip address add {NET}.100/24 dev eth0 && "
        "systemctl enable --now web && systemctl start keepalived")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        init = pool.submit(run, box, f"clustd init --vip {NET}.100/24 --service web --replace-keepalived")
        until("keepalived has ended", lambda: run(box, "systemctl is-active keepalived").returncode != 0)
        good(backup, f"ip address add {NET}.100/24 dev eth0")
        said = init.result().stderr
    check(f"no word of the backup: {said}", f"another machine has taken {NET}.100" in said)
    check(f"a warning about what the start gate prevents: {said}", "Restart=always" not in said)
    good(backup, f"ip address del {NET}.100/24 dev eth0")
    said = good(box, "clustd leave 2>&1")
    check(f"leave does not announce keepalived: {said}", "keepalived is enabled and started" in said)
    good(box, "systemctl is-active keepalived && systemctl disable --now keepalived && rm -r /etc/keepalived && "
        f"ip address del {NET}.100/24 dev eth0 && systemctl disable --now web && rm /etc/clustd/*")


def removing_the_package_keeps_a_shared_unit(_):
    """These are the lines of debian/clustd.prerm."""
    box = hosts[1]
    good(box, "systemctl enable --now web && clustd init --service web --everywhere")
    good(box, f"systemctl stop clustd && clustd stop --config {FILE} --keep-units")
    check("the unit is stopped", worker(box))
    good(box, f"clustd leave --config {FILE} --yes --force && systemctl disable --now web && rm /etc/clustd/*")


@steps.required
def begins_with_what_runs(first):
    good(first, "systemctl enable --now web && systemctl start job.timer")
    before = worker(first)
    good(first, f"mkdir -p /etc/keepalived; systemctl start keepalived; echo 'vrrp_script up {{}} virtual_ipaddress {{ {NET}.100 }}' "
        ">/etc/keepalived/keepalived.conf")
    refused(first, INIT, 1, "does not take over keepalived's vrrp_script")
    check("the question does not name keepalived", "is stopped and disabled" in declined(first, INIT))
    good(first, "systemctl stop keepalived")  # Its files stay, and all_leave() must not start it.
    said = good(first, INIT)
    check(f"init says: {said}", f"queue-1 serves web, job.timer at {NET}.100" in said)
    check("the worker was restarted", worker(first) == before)
    check("the system would start it, too", run(first, "systemctl is-enabled web").returncode == 1)
    lines.extend(line.strip() for line in said.splitlines() if "clustd join " in line)
    check(f"not two lines: {said}", len(lines) == 2)


def no_second_cluster(first):
    again = run(first, INIT)
    check(f"a second init says: {again.stderr}", again.returncode == 1 and "clustd invite" in again.stderr)
    refused(hosts[1], INIT, 1, f"another machine has {NET}.100")
    # As on a backup of keepalived that has taken the address too.
    good(hosts[1], f"ip address add {NET}.100/24 dev eth0")
    refused(hosts[1], INIT, 1, f"another machine has {NET}.100")
    good(hosts[1], f"ip address del {NET}.100/24 dev eth0")
    refused(hosts[1], f"clustd init --vip {NET}.2/24", 2, "is the only address of this machine")
    refused(hosts[1], f"clustd init --machine {NET}.1", 1, "clustd is running at")


def read_only_commands_change_nothing(first):
    """The configuration gains a unit that is enabled and stopped."""
    good(first, f"cp -p {FILE} /run/config.yml && systemctl enable keepalived && "
        f"sed -i 's/unit: .*job.timer.*/unit: keepalived/' {FILE} && ! cmp -s {FILE} /run/config.yml")
    before = snapshot(first)
    for words in ("status", "links", "events", "doctor", "check --file-only", "reload --dry-run", "apply --dry-run"):
        answer = run(first, f"clustd {words}")
        check(f"{words}: {answer.returncode} {answer.stderr}", answer.returncode in (0, 1))
        check(f"{words} changed something", snapshot(first) == before)
    good(first, f"cp -p /run/config.yml {FILE} && systemctl disable keepalived")


@steps.required
def grows(first):
    before = worker(first)
    good(hosts[1], "systemctl enable --now web")
    serve_page(first, "Shop")
    serve_page(hosts[1], "Welcome")
    warning = f'answers 200 "Welcome", but {NET}.100 answers 200 "Shop"'
    check("the question does not name the page", warning in declined(hosts[1], lines[0]))
    said = good(hosts[1], lines[0] + " 2>&1")
    check(f"no word of the page: {said}", warning in said)
    check("it does not say what is missing", "Add a third machine" in said)
    check("the worker runs twice", worker(hosts[1]) == 0)
    good(hosts[1], lines[0])
    good(hosts[2], "mkdir -p /run/systemd/system.control; ln -s /dev/null /run/systemd/system.control/web.service; systemctl daemon-reload")
    refused(hosts[2], lines[1], 1, "--witness")
    serve_page(hosts[2], "Welcome")
    said = good(hosts[2], lines[1] + " --witness 2>&1")
    check("it does not say that one may fail", "Automatic failover is available now" in said
          or "Automatic failover will be available" in said)
    check("a witness is asked for the page", "Welcome" not in said)
    until("all is well", lambda: all(run(box, "clustd status --exit-code").returncode == 0 for box in hosts))
    check("doctor asks a witness for the service", "web.service" not in run(hosts[2], "clustd doctor").stdout)
    check("the files differ", len({good(box, f"cat {FILE}") for box in hosts}) == 1)
    check("the worker was restarted", worker(first) == before)


def a_timer_makes_up_for_nothing(first):
    """The second host was master long ago."""
    good(hosts[1], "mkdir -p /var/lib/systemd/timers && touch -d 2001-01-01 /var/lib/systemd/timers/stamp-job.timer")
    good(first, "clustd switchover")
    until("the timer waits", lambda: good(hosts[1], "systemctl show -P SubState job.timer").strip() == "waiting")
    check("the job ran", good(hosts[1], "systemctl show -P ExecMainStartTimestampMonotonic job").strip() == "0"
        and not hosts[1].read("exchange/runs"))


def all_leave(first):
    good(hosts[2], "clustd leave")
    good(hosts[1], "clustd leave")
    until("the first serves", lambda: status(first).get("active") and worker(first))
    before = worker(first)
    said = good(first, "clustd leave 2>&1")
    check(f"the retired keepalived is back: {said}", "clustd did not stop it" in said and run(first, "systemctl is-active keepalived").returncode != 0)
    check("the worker was restarted", worker(first) == before)
    check("the address is gone", f" {NET}.100/" in good(first, "ip -o address"))
    good(first, "systemctl is-enabled web && systemctl is-active job.timer")
    check("the worker runs twice", worker(hosts[1]) == 0 and run(hosts[1], "systemctl is-enabled web").returncode == 1)
    for box in hosts:
        check("clustd is left", run(box, f"systemctl is-active clustd || systemctl is-enabled clustd || ls {FILE}").returncode != 0)


STORY = [connects, survives_a_signal_at_any_step, warns_of_what_it_cannot_change, removing_the_package_keeps_a_shared_unit,
    begins_with_what_runs, no_second_cluster, read_only_commands_change_nothing, grows, a_timer_makes_up_for_nothing, all_leave]


if __name__ == "__main__":
    sys.exit(three_hosts.play(__doc__, STORY, prepare))
