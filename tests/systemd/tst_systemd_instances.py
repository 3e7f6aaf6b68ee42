#!/usr/bin/env python3
"""Three hosts with systemd and three services, each with a clustd and a preferred machine of its own: does each move alone?

    tst_systemd_instances.py --program build/dev/bin/clustd --service build/dev/tests/stamp_service

Exit codes: 0 passed, 1 failed, 77 not possible here (not root, no systemd, no namespaces).
"""

import json
import os
import shutil
import sys

from rig import ROOT, steps, three_hosts
from rig.checks import check, until
from rig.three_hosts import good, hosts, ip, run

DROP_IN = """\
[Unit]
DefaultDependencies=no
[Service]
ReadWritePaths=/exchange
StandardOutput=append:/exchange/log
StandardError=append:/exchange/log
"""
NET = "10.78.0"
# In the order of their preferred machines.
NAMES = ["db", "web", "bot"]


def prepare(box):
    os.remove(box.path("programs/clustd.yml"))
    shutil.copy(box.path("units/clustd.service"), box.path("units/clustd@.service"))
    os.makedirs(box.path("units/clustd@.service.d"))
    shutil.copy(os.path.join(ROOT, "resources/systemd/instance.conf"), box.path("units/clustd@.service.d"))
    box.write("units/clustd@.service.d/test.conf", DROP_IN)


def status(name, box=None):
    answer = run(box or hosts[0], f"clustd -i {name} status --json")
    return json.loads(answer.stdout) if answer.stdout else {}


def await_master(name, index, box=None):
    # One step stalls the master of web, which rightly raises this alarm if the stall is long enough.
    allowed = {"near-miss"} if name == "web" else set()
    until(f"{name} is served by cm-{index + 1}",
        lambda: (now := status(name, box)).get("master") == f"cm-{index + 1}" and {alarm["code"] for alarm in now["alarms"]} <= allowed and all(
            one["healthy"] for one in now["nodes"] if one["id"] == now["master"]))


def mandate(name, box=None):
    now = status(name, box)
    return now["master"], now["term"]


def reconfigure(name, old, new):
    for box in hosts:
        good(box, f"sed -i 's/{old}/{new}/' /etc/clustd/{name}.yml; clustd -i {name} reload")


def set_up(first):
    three_hosts.connect(first, NET, prepare)
    for index, box in enumerate(hosts):
        run(box, f"hostname cm-{index + 1}")
    for index, name in enumerate(NAMES):
        made = good(first, f"clustd -i {name} init --prefer cm-{index + 1} --vip {NET}.{100 + index}/24")
        lines = [line.strip() for line in made.splitlines() if f"clustd -i {name} join" in line]
        for box, line in zip(hosts[1:], lines, strict=True):
            good(box, line)


@steps.required
def each_is_on_its_machine(_):
    for index, name in enumerate(NAMES):
        reconfigure(name, "failback: 5m", "failback: 100ms")
        await_master(name, index)
        addresses = hosts[index].enter("ip", "-o", "addr", "show", "dev", "eth0").stdout
        check(f"{name} has no address there: {addresses}", f" {NET}.{100 + index}/" in addresses)
        ports = {node["uri"].rsplit(":", 1)[1] for node in status(name)["nodes"]}
        check(f"{name} has the ports {ports}", ports == {str(3001 + index)})
    all_of_them = good(hosts[0], "clustd status --all")
    check(f"not a line for each: {all_of_them}", sorted(line.split()[:2] for line in all_of_them.splitlines())
        == sorted([name, "OK:"] for name in NAMES))
    until("each knows the others of its machine", lambda: sorted(status("db")["instances"]) == ["bot", "web"])
    for command in ("pause", "status", "status --json", "whatif --down cm-1"):
        said = run(hosts[0], f"clustd -i db {command}").stdout
        check(f"{command} does not name the instance: {said}", "'clustd -i db resume'" in said and "'clustd resume'" not in said)
    good(hosts[0], "clustd -i db resume")


def host_list(box):
    """Returns the role and the state of each instance."""
    return {fields[0]: tuple(fields[3:5]) for fields in (line.split("\t") for line in good(box, "clustd host list").splitlines())}


def a_whole_host_leaves_and_returns(first):
    second, third = hosts[1:]
    listed = good(first, "clustd status")
    check(f"status does not list the instances: {listed}", all(name in listed for name in NAMES))
    check("a command advises init", "clustd -i bot" in run(first, "clustd links").stderr)
    idle = {"db": ("master", "active"), "web": ("follower", "active"), "bot": ("follower", "active")}
    check(f"the list is {host_list(first)}", host_list(first) == idle)

    good(first, "clustd host may-stop --reboot --wait 30s; echo 'typo: 1' >>/etc/clustd/web.yml; clustd host may-stop")
    refused = run(first, "clustd host may-stop --reboot")
    check(f"a typo allows a reboot: {refused}", refused.returncode == 6 and refused.stdout.startswith("web: clustd could not start"))
    good(first, "sed -i '$d' /etc/clustd/web.yml")

    for box in second, third:
        good(box, "clustd -i db maintenance on")
    refused = run(first, "clustd maintenance on --all")
    check(f"a needed host leaves: {refused}", refused.returncode == 6 and "db: no other machine can take over" in refused.stderr and host_list(first) == idle)
    for box in second, third:
        good(box, "clustd maintenance off --all")

    interrupted = run(first, "clustd maintenance on --all & until clustd host list | grep -q maintenance; do sleep 0.05; done; kill $!; wait $!")
    check(f"an interrupted command is not undone: {interrupted}", interrupted.returncode != 0
          and {state for _, state in host_list(first).values()} == {"active"})
    until("a move that had begun is followed by the failback", lambda: host_list(first) == idle)

    good(first, "clustd maintenance on --all --prefer cm-9,cm-3")
    check(f"the list is {host_list(first)}", set(host_list(first).values()) == {("follower", "maintenance")})
    check("the preference has no effect", status("db")["master"] == "cm-3")
    check("the wrong host may stop", [run(box, "clustd host may-stop").returncode for box in (first, third)] == [0, 6])
    check("a host in maintenance is back", run(first, "clustd host is-back").returncode == 6)
    good(first, "systemctl stop clustd@bot")
    check("a stopped instance is overlooked", "bot: clustd is not running" in run(first, "clustd host is-back --ignore-maintenance").stdout)
    good(first, "systemctl start clustd@bot && clustd host is-back --ignore-maintenance --wait 30s")
    good(first, "clustd maintenance off --all && clustd host is-back --wait 30s")
    await_master("db", 0)


def a_failed_successor_undoes_all_moves(first):
    reconfigure("bot", "failback: 100ms", "failback: 5m")
    good(first, "clustd -i bot switchover --to cm-1")
    for box in hosts:
        start = "true" if box is first else "false"
        good(box, f"echo '  - {{name: app, type: exec, start: /bin/{start}, stop: /bin/true}}' >>/etc/clustd/db.yml; clustd -i db reload")
    before = host_list(first)
    failed = run(first, "clustd maintenance on --all --prefer cm-2")
    check(f"the host is not as before: {failed}", failed.returncode == 7 and "bot: cm-1 is now out of maintenance, and is master again" in failed.stderr
        and host_list(first) == before)
    for box in hosts:
        good(box, "sed -i '$d' /etc/clustd/db.yml; clustd -i db reload; clustd -i db reset-failed; clustd -i db maintenance off")
    reconfigure("bot", "failback: 5m", "failback: 100ms")
    for index, name in enumerate(NAMES):
        await_master(name, index)


def any_user_can_ask_for_the_master(_):
    nobody = "setpriv --reuid=65534 --regid=65534 --clear-groups"
    for box, own in zip(hosts, NAMES):
        for name in [*NAMES, "config"]:
            answer = run(box, f"{nobody} clustd -i {name} is-master")
            check(f"{name} on the master of {own}: {answer}", (answer.returncode, answer.stderr) == (int(name != own), ""))
    good(hosts[0], f"{nobody} test -r /run/clustd/db/is-master.* -a ! -w /run/clustd/db/is-master.* -a ! -w /run/clustd/db")
    # The lease is still valid when the question is asked.
    hung = run(hosts[1], f"systemctl kill --signal=STOP clustd@web; {nobody} clustd -i web is-master")
    hosts[1].systemctl("kill", "--signal=CONT", "clustd@web.service")
    check(f"a hung clustd: {hung}", hung.returncode == 1)
    until("cm-2 says yes again", lambda: run(hosts[1], f"{nobody} clustd -i web is-master").returncode == 0)
    await_master("web", 1)


def one_is_killed_alone(_):
    before, killed = [mandate(name) for name in ("db", "bot")], mandate("web")
    hosts[1].systemctl("kill", "--signal=KILL", "clustd@web.service")
    until("there is another mandate", lambda: status("web")["term"] > killed[1])
    await_master("web", 1)
    check("the others have noticed", before == [mandate(name) for name in ("db", "bot")])


def one_that_does_not_stop_is_fenced_alone(_):
    """Its service ignores SIGTERM."""
    stuck = "  - {name: stuck, type: exec, run: /programs/stamp_service /exchange/stamps --ignore-term, timeouts: {stop: 300ms}}"
    for box in hosts:
        good(box, f"echo '{stuck}' >>/etc/clustd/bot.yml; clustd -i bot reload")
    await_master("bot", 2)
    before = [mandate(name) for name in ("db", "web")]
    good(hosts[2], "clustd -i bot maintenance on")
    until("another machine serves", lambda: status("bot")["master"] not in (None, "cm-3") and status("bot")["active"])
    stamps = "for p in /proc/[0-9]*; do [ \"$(cat $p/comm)\" = stamp_service ] && echo $p; done"
    check("the former one still runs", not run(hosts[2], stamps).stdout)
    check("the others have noticed", before == [mandate(name) for name in ("db", "web")])


def avoids_the_other(_):
    """By id it would be cm-1's turn."""
    reconfigure("web", "  prefer:", "  avoid: [db]\\n  prefer:")
    until("cm-1 is the last choice", lambda: min(
        status("web")["nodes"], key=lambda node: node["priority"])["id"] == "cm-1")
    before = mandate("db")
    ip(hosts[0], "link set port1 nomaster")
    until("it has moved", lambda: status("web").get("master") not in (None, "cm-2"))
    check("it did not avoid cm-1", status("web")["master"] == "cm-3")
    check("db has noticed", before == mandate("db"))


def comes_back(_):
    """It has lost the service twice, so `failback` waits for a minute, or for somebody who says that it is repaired."""
    ip(hosts[0], "link set port1 master eth0")
    until("cm-2 says why it waits", lambda: "failback-waits" in [alarm["code"] for alarm in status("web")["alarms"]])
    good(hosts[1], "clustd -i web maintenance off")
    await_master("web", 1)


def gives_way(_):
    """Better beside the other than not at all."""
    good(hosts[2], "clustd -i web maintenance on")
    good(hosts[0], "clustd -i web maintenance on cm-2")
    until("it is on the one that is left", lambda: status("web")["master"] == "cm-1")


def what_has_one_owner_stays_with_it(first):
    """The floating address of db: not for a new instance, not by a reload, not by a restart."""
    made = run(first, f"clustd -i new init --machine {NET}.2 --machine {NET}.3 --vip {NET}.100/24")
    check(f"init: {made.returncode} {made.stderr}", made.returncode == 3 and f"{NET}.100 is also used by /etc/clustd/db.yml" in made.stderr)
    good(first, f"sed -i 's/{NET}.101/{NET}.100/' /etc/clustd/web.yml")
    for line in ("clustd -i web reload", "systemctl restart clustd@web"):
        check(line, run(first, line).returncode != 0)
    check("no reason in the log", "web.yml:" in first.read("exchange/log") and "is also used by /etc/clustd/db.yml" in first.read("exchange/log"))
    check("db has noticed", status("db")["master"] == "cm-1")
    good(first, f"sed -i 's/{NET}.100/{NET}.101/' /etc/clustd/web.yml; systemctl restart clustd@web")


def one_conflict_excuses_no_other(first):
    """The file of db is edited to claim the address of web, and another one that web then wants too."""
    more = f"  - {{name: more, type: vip, address: {NET}.110/24, interface: eth0}}"
    good(first, f"cd /etc/clustd; cp db.yml web.yml /root; sed -i 's/{NET}.100/{NET}.101/' db.yml; echo '{more}' >>db.yml")
    good(first, f"clustd -i web reload --dry-run && echo '{more}' >>/etc/clustd/web.yml")
    refused = run(first, "clustd -i web reload --dry-run")
    check(f"the second conflict is accepted: {refused.stderr}", refused.returncode != 0 and f"{NET}.110 is also used by" in refused.stderr)
    good(first, "cp db.yml web.yml /etc/clustd")


def one_has_the_watchdog(first):
    """`check` names the one that has it."""
    good(first, "echo 'watchdog: /dev/watchdog' >>/etc/clustd/db.yml; echo 'watchdog: /dev/watchdog' >>/etc/clustd/web.yml")
    said = run(first, "clustd -i web check").stderr
    check(f"not a word of db: {said}", "/dev/watchdog is also used by /etc/clustd/db.yml" in said)


STORY = [set_up, each_is_on_its_machine, a_whole_host_leaves_and_returns, a_failed_successor_undoes_all_moves, any_user_can_ask_for_the_master,
    one_is_killed_alone, one_that_does_not_stop_is_fenced_alone, avoids_the_other, comes_back, gives_way,
    what_has_one_owner_stays_with_it, one_conflict_excuses_no_other, one_has_the_watchdog]


if __name__ == "__main__":
    sys.exit(three_hosts.play(__doc__, STORY, prepare))
