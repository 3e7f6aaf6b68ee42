#!/usr/bin/env python3
"""Does one copy of a container run where its host is rebooted, or loses its power? With Docker, then with Podman in a unit.

The machines are those of tst_machine.py. As root:

    tst_machine_container.py --packages build/package

Exit codes: 0 passed, 1 failed, 77 not possible here."""

import sys

from emulated_steps import KEYS, emulated, is_rebooted, lead, loses_its_power, main
from virtual import Machine, needs_of
from cluster import CONFIG, all_at_once, config_of
from rig import steps
from rig.checks import check

MORE = ["docker.io", "docker-compose", "podman"]
# The judge tells runs apart by their process numbers. Outside /dev, a device would keep the number of the last boot.
PROJECT = """\
services:
  app:
    image: stamp
    command: /stamp_service /dev/stamps
    restart: always
    pid: host
    network_mode: none
    security_opt: [apparmor=unconfined]  # Its tools are only recommended, so not installed
    %s
"""
# As docs/drivers/container.md has it. Podman runs on the emulated machine alone.
UNIT = "[Unit]\nDefaultDependencies=no\n[Service]\nExecStart=/programs/stamp_service /exchange/stamps\n"
PODMAN_UNIT = """\
[Service]
Type=notify
NotifyAccess=all
Delegate=yes
ExecStart=podman run -d --rm --name bot --replace --cgroups=split --sdnotify=conmon --pid=host --network=none \
--device /dev/virtio-ports/stamps:/dev/stamps stamp /stamp_service /dev/stamps
"""
ENGINE = '{"bridge": "none", "iptables": false, "ip-forward": false, "ip-masq": false, "storage-driver": "vfs"}'
IMAGE = "tar -C /programs -c stamp_service | %s import - stamp"


class Host(Machine):
    @staticmethod
    def needs(package):
        return needs_of(package) + MORE[:2]


def good(machine, line):
    done = machine.enter("sh", "-c", line)
    check(f"{machine.name}: {line}: {done.stdout}{done.stderr}", done.returncode == 0)
    return done.stdout


def drive(cluster, driver):
    secret = cluster.machines[0].done("keygen").strip()
    for machine in cluster.machines:
        machine.put(CONFIG, config_of(cluster, machine, secret, f"drivers:\n  - {driver}\n", KEYS))
        good(machine, "systemctl daemon-reload; systemctl enable --now clustd")
    lead(cluster)
    emulated(cluster).enter("sync")


def nothing_ran_at_its_boot(cluster):
    """Docker is up before clustd, and the file says `restart: always`."""
    machine = emulated(cluster)
    check("the container was started", not machine.boots[-1][1] and not good(machine, "docker ps -q"))


def starts_with_docker(cluster):
    def prepare(machine):
        machine.install(cluster.package)
        is_emulated = machine is emulated(cluster)
        machine.put("/srv/web/compose.yml",
            PROJECT % ("devices: [/dev/virtio-ports/stamps:/dev/stamps]" if is_emulated else "volumes: [/exchange/stamps:/dev/stamps]"))
        if not is_emulated:
            machine.put("/etc/docker/daemon.json", ENGINE)
            for unit in ("docker.service", "docker.socket", "containerd.service"):
                machine.put(f"/etc/systemd/system/{unit}.d/test.conf", "[Unit]\nDefaultDependencies=no\n")
            good(machine, "touch /exchange/stamps; systemctl daemon-reload; systemctl start docker")
        good(machine, IMAGE % "docker")
        good(machine, "cd /srv/web && docker-compose up --no-start")

    all_at_once(cluster.machines, prepare)
    drive(cluster, "{name: web, type: container, compose: /srv/web, timeouts: {check: 30s}}")


@steps.required
def starts_with_podman(cluster):
    for machine in cluster.machines:
        good(machine, "systemctl stop clustd; rm -rf /var/lib/clustd/*")
        machine.put("/etc/systemd/system/bot.service", PODMAN_UNIT if machine is emulated(cluster) else UNIT)
    good(emulated(cluster), IMAGE % "podman")
    drive(cluster, "{name: bot, type: systemd, unit: bot}")


def serves_again(cluster):
    lead(cluster)


FAULTS = [is_rebooted, nothing_ran_at_its_boot, loses_its_power, nothing_ran_at_its_boot, serves_again]
STORY = [starts_with_docker, *FAULTS, starts_with_podman, *FAULTS]

if __name__ == "__main__":
    sys.exit(main(__doc__, STORY, MORE, Host))
