#!/usr/bin/env python3
"""Three hosts with systemd and Debian's Docker: does exactly one copy of a Compose project run, whatever dies, hangs or is typed?

    tst_systemd_container.py --program build/dev/bin/clustd --service build/dev/tests/stamp_service

Exit codes: 0 passed, 1 failed, 77 not possible here (not root, no systemd, no namespaces, no Docker).
"""

import functools
import os
import shutil
import sys

from rig import steps, three_hosts
from rig.checks import check, until
from rig.three_hosts import good, hosts, ip, run, status
from rig.units import KILLS, UNITS

DROP_IN = """\
[Unit]
DefaultDependencies=no
[Service]
StandardOutput=append:/exchange/log
StandardError=append:/exchange/log
"""
NET = "10.79.0"
PROJECT = """\
version: "2.4"
services:
  app:
    image: tiny
    command: /programs/stamp_service /exchange/stamps --ignore-term
    restart: always
    stop_grace_period: 1s
    network_mode: none
    volumes: [/usr:/usr:ro, /programs:/programs:ro, /exchange:/exchange]
  helper:
    image: tiny
    command: sleep 100000
    restart: unless-stopped
    stop_grace_period: 1s
    depends_on: [app]
    network_mode: none
    volumes: [/usr:/usr:ro]
"""
# An image of nothing but links: the programs are those of the host.
IMAGE = "d=$(mktemp -d); for n in bin sbin lib lib64; do ln -s usr/$n $d/$n; done; tar -C $d -c . | docker import - tiny"
# Seconds until a preflight check has a result: the pause of 10 s after a fault, two Compose commands that may take 20 s each, and
# five Docker queries that may take 5 s each. An idle host needs 3 s for the commands, and a loaded one has needed 20 s.
PREFLIGHT_MAX = 75
GAP = 100e6  # ns without a stamp: another life


def prepare(box):
    box.write("units/clustd.service.d/test.conf", DROP_IN)
    for unit in ("docker.service", "docker.socket", "containerd.service"):
        os.makedirs(box.path(f"units/{unit}.d"))
        box.write(f"units/{unit}.d/test.conf", "[Unit]\nDefaultDependencies=no\n")
    box.write("programs/daemon.json", '{"bridge": "none", "iptables": false, "ip-forward": false, "ip-masq": false, "storage-driver": "vfs"}')


def lives():
    """[(first, last, host)] of the project's runs, in order. All containers have process 1, so a pause tells two of them apart."""
    found = []
    for host in hosts:
        stamps = sorted(int(line.split()[2]) for line in host.read("exchange/stamps").splitlines() if len(line.split()) == 3)
        for stamp in stamps:
            if found and found[-1][2] is host and stamp - found[-1][1] < GAP:
                found[-1][1] = stamp
            else:
                found.append([stamp, stamp, host])
    return sorted(found, key=lambda life: life[0])


def never_two():
    for (_, last, one), (first, _, other) in zip(lives(), lives()[1:]):
        check(f"two copies for {(last - first) / 1e6:.0f} ms, on {hosts.index(one) + 1} and {hosts.index(other) + 1}", last < first)


def is_master(index):
    now = status(hosts[index])
    return now.get("master") == f"cm-{index + 1}" and now["active"] and any(
        node["id"] == now["master"] and node["healthy"] for node in now["nodes"])


def await_master():
    """@return its host, once it serves"""
    return hosts[until("a master that serves", lambda: [i for i in range(3) if is_master(i)])[0]]


def moves_from(host):
    """@return the next master"""
    until("another machine serves", lambda: [i for i in range(3) if hosts[i] is not host and is_master(i)])
    until("it stamps", lambda: lives()[-1][2] is not host)
    runs = lives()
    print(f"    nobody served for {(runs[-1][0] - runs[-2][1]) / 1e6:.0f} ms")
    never_two()
    return runs[-1][2]


@functools.cache
def container_name(project, service):
    is_compose_1 = good(hosts[0], "docker-compose version --short").startswith("1.")
    return ("_" if is_compose_1 else "-").join((project, service, "1"))


def running(box):
    return run(box, "docker ps --format '{{.Names}}'").stdout.split()


def kill_clustd(box):
    """Guard, daemon and runner at once, as `kill -9 -1` would."""
    box.systemctl("kill", "--signal=KILL", "clustd.service")


def set_up(first):
    three_hosts.connect(first, NET, prepare)
    for index, box in enumerate(hosts):
        run(box, f"hostname cm-{index + 1}")
        good(box, "ln -s /run /var/run; mkdir -p /etc/docker /srv/web; cp /programs/daemon.json /etc/docker/; systemctl start docker")
        good(box, IMAGE)
        box.write("exchange/compose.yml", PROJECT)
        good(box, "cp /exchange/compose.yml /srv/web/docker-compose.yml; cd /srv/web && docker-compose up --no-start")
    process = "docker inspect -f '{{.State.Pid}}' " + container_name("web", "app")
    before = good(first, f"cd /srv/web && docker-compose up -d >&2 && {process}")
    init = f"clustd init --vip {NET}.100/24 --compose /srv/web"
    refusal = run(first, f"{init} --yes")
    check(f"init accepts local data: {refusal.stderr}", refusal.returncode == 1 and "bind mount /exchange" in refusal.stderr)
    made = good(first, f"{init} --accept-local-data")
    check("what ran was restarted", good(first, process) == before)
    for box, line in zip(hosts[1:], [line.strip() for line in made.splitlines() if "clustd join" in line], strict=True):
        check("join does not list the local data", "follow the service: bind mount /exchange;" in good(box, f"exec 2>&1; {line}"))
    await_master()


def moves_by_order(_):
    master = await_master()
    good(master, "clustd switchover")
    moves_from(master)
    check("containers are left", running(master) == [])


def one_that_crashes_is_started_again(_):
    """By clustd, since Docker no longer does it; the other one goes on."""
    master = await_master()
    term = status(master)["term"]
    helper = good(master, "docker inspect -f '{{.State.Pid}}' " + container_name("web", "helper"))
    before = len(lives())
    good(master, "kill -9 " + good(master, "docker inspect -f '{{.State.Pid}}' " + container_name("web", "app")))
    until("it runs again", lambda: len(lives()) > before)
    until("both run", lambda: len(running(master)) == 2)
    check("nobody is told", container_name("web", "app") + " ended with exit code 137 -> started again" in master.read("exchange/log"))
    check("the other one was restarted too", helper == good(master, "docker inspect -f '{{.State.Pid}}' " + container_name("web", "helper")))
    check("the role has moved", status(master)["term"] == term)


def is_replaced_by_hand(_):
    """What `docker compose up` makes of a changed file is taken over."""
    master = await_master()
    term = status(master)["term"]
    good(master, "sed -i 's/sleep 100000/sleep 200000/' /srv/web/docker-compose.yml; cd /srv/web && docker-compose up -d")
    until("it is the new one", lambda: "200000" in run(master, "docker inspect -f '{{.State.Running}} {{.Args}}' " + container_name("web", "helper")).stdout)
    until("its policy is off", lambda: run(master, "docker inspect -f '{{.HostConfig.RestartPolicy.Name}}' " + container_name("web", "helper")).stdout.strip() == "no")
    check("the role has moved", is_master(hosts.index(master)) and status(master)["term"] == term)


def is_fenced_after_an_unseen_replacement(_):
    """clustd's queries hang, so neither the runner nor the guard has heard of the new container."""
    for fence in (lambda _: set_ports("nomaster"), kill_clustd):
        master = await_master()
        master.write("exchange/docker", '#!/bin/sh\n[ "$1" != ps ] || exec sleep 60\nexec /exchange/real-docker "$@"\n')
        client = good(master, "command -v docker").strip()
        good(master, f"cp {client} /exchange/real-docker; chmod +x /exchange/docker")
        inside = f"nsenter --mount --target {master.show('MainPID')}"
        good(master, f"{inside} mount --bind /exchange/docker {client}")
        good(master, "cd /srv/web && docker-compose up -d --force-recreate --no-deps app")
        fence(master)
        until("its containers end", lambda box=master: running(box) == [])
        set_ports("master eth0")
        good(master, "systemctl restart clustd.service")
    await_master()
    never_two()


def is_killed_whole(_):
    master = await_master()
    kill_clustd(master)
    moves_from(master)


def is_killed_whole_while_docker_hangs(_):
    master = await_master()
    good(master, "systemctl kill --signal=STOP docker.service containerd.service")
    kill_clustd(master)
    moves_from(master)
    good(master, "systemctl kill --signal=CONT docker.service containerd.service")
    until("Docker sees that nothing runs", lambda: running(master) == [])


def is_killed_while_it_starts(_):
    """At moments that lie between the first word to Docker and the last."""
    for after in (0.0, 0.2, 0.4, 0.8):
        master = await_master()
        good(master, "clustd switchover --wait 0s")
        heir = until("another machine begins", lambda old=master: next((host for i, host in enumerate(hosts)
            if host is not old and status(host).get("master") == f"cm-{i + 1}"), None))
        run(heir, f"sleep {after}")
        kill_clustd(heir)
        await_master()
        never_two()


def is_cut_off(_):
    master = await_master()
    if master is hosts[0]:  # Its network is the bridge of all.
        good(master, "clustd switchover")
        master = moves_from(master)
    port = f"port{hosts.index(master)}"
    ip(hosts[0], f"link set {port} nomaster")
    heir = moves_from(master)
    ip(hosts[0], f"link set {port} master eth0")
    until("it follows again", lambda: status(master).get("master") == f"cm-{hosts.index(heir) + 1}")


def is_frozen(box):
    return "frozen 1" in run(box, "cat /sys/fs/cgroup/system.slice/docker-*.scope/cgroup.events").stdout


def set_ports(words):
    for port in ("port1", "port2"):
        ip(hosts[0], f"link set {port} {words}")


def await_steady_master():
    until("a cluster without alarms", lambda: run(hosts[0], "clustd status").returncode == 0)
    master = await_master()
    until("it can be suspended", lambda: status(master).get("suspends"))
    return master


def resumes_after_an_outage(_):
    master = await_steady_master()
    process = "docker inspect -f '{{.State.Pid}}' " + container_name("web", "app")
    before = good(master, process)
    set_ports("nomaster")
    until("it is frozen", lambda: is_frozen(master))
    # Only followers that have noticed the outage wait for the last master (U6).
    until("the others have lost it", lambda: not any(status(host)["master"] for host in hosts if host is not master))
    set_ports("master eth0")
    until("it is thawed", lambda: not is_frozen(master))
    check("it was restarted", await_master() is master and good(master, process) == before)


def is_killed_while_it_is_suspended(_):
    for kill in KILLS.values():
        master = await_steady_master()
        set_ports("nomaster")
        until("it is frozen", lambda: is_frozen(master) and "suspended" in run(master, "clustd status").stdout)
        before = master.read("exchange/stamps")
        good(master, kill)
        until("its containers end", lambda: running(master) == [])
        check("it has run again", master.read("exchange/stamps") == before)
        set_ports("master eth0")
    await_steady_master()
    never_two()


def a_job_ends_the_suspension(_):
    """The job is no part of the frozen project, and would run beside the next master."""
    master = await_steady_master()
    set_ports("nomaster")
    until("it is frozen", lambda: is_frozen(master) and "suspended" in run(master, "clustd status").stdout)
    run(master, "cd /srv/web && docker-compose run -d --rm --no-deps helper")  # It fails if the job is killed while it starts.
    until("its containers end", lambda: running(master) == [])
    check("the suspension has ended for another reason", "started while the project was suspended" in master.read("exchange/log"))
    set_ports("master eth0")
    good(master, "systemctl restart clustd.service")  # This clears the alarm of a fence that had to wait for Docker.
    await_master()


def engine_comes_back(_):
    """As at a boot: on a machine that was master, with `restart: always` in the file."""
    master = await_master()
    # A preflight check that failed during an earlier step's outage counts until the next check, which can be a minute later.
    until("a possible successor", lambda: run(master, "clustd switchover --dry-run").returncode == 0, 90)
    good(master, "clustd switchover")
    heir = moves_from(master)
    good(master, "systemctl restart docker.service")
    until("Docker answers", lambda: run(master, "docker ps").returncode == 0)
    check("it runs on two machines", running(master) == [] and len(running(heir)) == 2)
    before = len(lives())
    good(heir, "systemctl restart docker.service")
    until("it runs again, here or there", lambda: len(lives()) > before)
    await_master()
    never_two()


def is_rebooted(_):
    """After a power cut, and Docker is there before clustd."""
    master = await_master()
    good(master, "systemctl kill --signal=KILL clustd.service docker.service containerd.service; systemctl stop --no-block clustd.service; "
         "for group in $(find /sys/fs/cgroup -type d -name 'docker*'); do echo 1 >$group/cgroup.kill; done; systemctl stop docker.socket docker.service "
         "containerd.service; rm -rf /run/docker /run/containerd; systemctl start docker.service")
    heir = moves_from(master)
    check("Docker has started it", running(master) == [])
    good(master, "systemctl start clustd.service")
    until("it follows", lambda: status(master).get("master") == f"cm-{hosts.index(heir) + 1}")
    check("it runs twice", running(master) == [] and len(running(heir)) == 2)


def cannot_be_started_elsewhere(_):
    """That is said before anybody needs it: when clustd starts there, and later about once a minute."""
    master = await_master()
    other = next(host for host in hosts if host is not master)
    alarms = lambda: [alarm for alarm in status(master).get("alarms", []) if alarm["code"] == "cannot-serve"]
    good(other, "cd /srv/web && cp docker-compose.yml kept && echo 'services: [' >docker-compose.yml; systemctl restart clustd.service")
    until("an alarm", alarms, PREFLIGHT_MAX)
    check(f"it does not name the folder: {alarms()}", "/srv/web" in alarms()[0]["text"])
    until("systemd shows the alarm", lambda: "alarms" in master.show("StatusText"))
    good(other, "cd /srv/web && mv kept docker-compose.yml")
    until("the alarm ends", lambda: not alarms(), PREFLIGHT_MAX)
    until("systemd shows that it has ended", lambda: master.show("StatusText").endswith("can lose 1"))


def is_cleaned_away(_):
    """What a cleaning job takes from a waiting machine is made again."""
    master = await_master()
    other = next(host for host in hosts if host is not master)
    good(other, "docker container prune -f; systemctl restart clustd.service")
    until("they are back", lambda: len(run(other, "docker ps -aq").stdout.split()) == 2, PREFLIGHT_MAX)
    check("they run", running(other) == [])


def engine_stays_stopped(_):
    """Whoever connects to docker.socket starts it."""
    master = await_master()
    # A command that clustd has begun before the stop would connect too, so the engine waits for those commands.
    master.write("exchange/await-clients", "while ps -eww -o cgroup:300=,args= | grep '[c]lustd.service' | grep -v 'docker events' | grep -q docker; do sleep 0.05; done")
    drop_in = "/run/systemd/system/docker.service.d/await-clients.conf"
    good(master, f"mkdir -p $(dirname {drop_in}); printf '[Service]\\nExecStop=/bin/sh /exchange/await-clients\\n' >{drop_in}; systemctl daemon-reload")
    good(master, f"systemctl stop docker.service && rm {drop_in} && systemctl daemon-reload")
    moves_from(master)
    said = run(master, "clustd doctor").stdout
    check(f"doctor does not say so: {said}", "Docker does not respond" in said)
    check("it was started", run(master, "systemctl is-active docker.service").stdout.strip() == "inactive")
    good(master, "systemctl start docker.service")
    until("it serves again", lambda: run(master, f"clustd switchover --to cm-{hosts.index(master) + 1}").returncode == 0, 60)
    never_two()


def is_started_where_it_must_not(_):
    master = await_master()
    other = next(host for host in hosts if host is not master)
    good(master, "clustd pause")
    until("the pause is heard", lambda: status(other)["paused"])
    good(other, "cd /srv/web && docker-compose up -d")
    check("it was not left alone during a pause", len(running(other)) == 2)
    until("an alarm", lambda: any(alarm["code"] == "second-copy" for alarm in status(master).get("alarms", [])))
    good(master, "clustd resume")
    until("it is stopped afterwards", lambda: running(other) == [])
    run(other, "cd /srv/web && docker-compose up -d")  # Compose may fail, because its containers are killed.
    until("it is stopped again", lambda: running(other) == [])
    check("the master has noticed", len(running(master)) == 2)
    until("it says so", lambda: "started outside clustd" in other.read("exchange/log"))


def is_known_by_its_name(_):
    """And not by the folder in which it was brought up: of another project there, nothing is touched."""
    master = await_master()
    other = next(host for host in hosts if host is not master)
    good(other, "mkdir /root/web; cp /srv/web/docker-compose.yml /root/web; cd /root/web && docker-compose up -d --force-recreate --no-deps helper; rm -r /root/web")
    good(other, "cd /srv/web && docker-compose -p staging up -d --no-deps helper")
    until("only the other project is left", lambda: running(other) == [container_name("staging", "helper")])


def begins_anew_with_further_files(first):
    """Only the options say what it needs; no other machine has ever seen them."""
    project = ('version: "2.4"\nservices:\n  app: {image: tiny, command: "sleep ${NAP:?}", stop_signal: SIGKILL, network_mode: none, '
        'volumes: ["/usr:/usr:ro"]}\n')
    for box in hosts:
        box.write("exchange/compose.yml", project)
        good(box, "systemctl stop clustd; rm -rf /etc/clustd /var/lib/clustd/*; docker ps -aq | xargs -r docker rm -f; mkdir /srv/shop; "
            "cp /exchange/compose.yml /srv/shop/live.yml; echo NAP=4711 >/srv/shop/live.env")
    good(first, "cd /srv/shop && docker-compose -f live.yml --env-file live.env up -d")
    made = good(first, "clustd init --compose /srv/shop")
    for box, line in zip(hosts[1:], [line.strip() for line in made.splitlines() if "clustd join" in line], strict=True):
        good(box, line)
    until("it moves", lambda: run(first, "clustd switchover --to cm-2").returncode == 0 or is_master(1))
    check("another project runs", "sleep 4711" in good(hosts[1], "docker ps --no-trunc") and running(first) == [])


def a_failed_init_hands_the_containers_back(first):
    """Only `app` runs beforehand, and a unit cannot start."""
    service = 'image: tiny, restart: always, stop_signal: SIGKILL, network_mode: none, volumes: ["/usr:/usr:ro"]'
    first.write("exchange/compose.yml", f'version: "2.4"\nservices:\n  app: {{{service}, command: sleep 4711}}\n  idle: {{{service}, command: sleep 4712}}\n')
    for box in hosts:
        good(box, "systemctl stop clustd; rm -rf /etc/clustd /var/lib/clustd/*; docker ps -aq | xargs -r docker rm -f")
    good(first, "mkdir /srv/half; cd /srv/half; cp /exchange/compose.yml docker-compose.yml; docker-compose up -d app")
    first.write("exchange/broken.service", "[Unit]\nDefaultDependencies=no\n[Service]\nExecStartPre=/bin/false\nExecStart=/bin/sleep infinity\n")
    for unit in ("dbus.socket", "dbus.service"):
        first.write(f"exchange/{unit}", UNITS[unit])
    good(first, "cp /exchange/broken.service /exchange/dbus.s* /etc/systemd/system; systemctl daemon-reload; systemctl start dbus")
    failed = run(first, "clustd init --service broken --compose /srv/half", timeout=180)
    check(f"init: {failed.stderr}", failed.returncode == 1 and "init is undone" in failed.stderr)
    check(f"running: {running(first)}", running(first) == [container_name("half", "app")])
    check("the restart policy is lost", "always" in good(first, "docker inspect -f '{{.HostConfig.RestartPolicy.Name}}' " + container_name("half", "app")))


STORY = [set_up, moves_by_order, one_that_crashes_is_started_again, is_replaced_by_hand, is_killed_whole, is_killed_whole_while_docker_hangs,
    is_fenced_after_an_unseen_replacement, is_killed_while_it_starts, is_cut_off, resumes_after_an_outage, is_killed_while_it_is_suspended,
    a_job_ends_the_suspension, engine_comes_back, is_rebooted, cannot_be_started_elsewhere, is_cleaned_away,
    engine_stays_stopped, is_started_where_it_must_not, is_known_by_its_name, begins_anew_with_further_files,
    a_failed_init_hands_the_containers_back]


if __name__ == "__main__":
    steps.skip_unless(shutil.which("dockerd") and shutil.which("docker-compose"), "Docker")
    sys.exit(three_hosts.play(__doc__, STORY, prepare))
