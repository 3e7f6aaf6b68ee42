#!/usr/bin/env python3
"""Do the archive and the .rpm work on a system that is older than any that they are for: install, serve through a power cut, upgrade and go?

Three clean machines of Debian 11, each with a systemd of its own; the third has the .rpm, the others the archive. The service stamps the time while it runs. As root:

    tst_portable.py --packages build/package-trixie-amd64

Exit codes: 0 passed, 1 failed, 77 not possible here."""

import os
import re
import shutil
import signal
import sys

from cluster import CONFIG, COUNT, package_parser, play
from common_steps import all_killed, has_more_instances, installs, members_of_the_group_are_let_in, services, starts
from machines import Machine
from rig import network
from rig.checks import check, run, until

HERE = os.path.dirname(os.path.abspath(__file__))
OWN = "/usr/libexec/clustd"
# Whom only a library of the system knows, as sssd's does on Red Hat.
USER, USER_ID = "dba", 4711
# As postgresql.org's packages for Red Hat have it
DATA, PROGRAMS = "/var/lib/pgsql/13/data", "/usr/pgsql-13/bin"


class PortableMachine(Machine):
    packages = "clustd-*.tar.gz"
    program = f"{OWN}/clustd"

    @staticmethod
    def needs(_):
        return ["rpm", "libnss-extrausers", "libnss-myhostname", "postgresql"]

    def has_rpm(self):
        return self.name == "cm-3"

    def install(self, file, expected=0):
        """@param file the archive, which has the .rpm beside it"""
        if self.has_rpm():
            self.add(file.replace(".tar.gz", ".rpm"), "clustd.rpm")
            # Debian has none of the packages that an .rpm may name.
            line = "rpm --force-debian --nodeps -U /programs/clustd.rpm"
        else:
            self.add(file, "clustd.tar.gz")
            # As an ordinary user of a hardened machine unpacks it
            unpack = "(umask 077 && tar --no-same-permissions -xzf /programs/clustd.tar.gz)"
            line = f"cd /root && rm -rf clustd-* && {unpack} && clustd-*/install"
        done = self.enter("sh", "-c", line, timeout=300)
        check(f"{self.name}: {line}: {done.returncode}: {done.stdout}{done.stderr}", done.returncode == expected)
        return done.stdout + done.stderr

    def remove(self):
        line = "rpm --force-debian -e clustd" if self.has_rpm() else f"{OWN}/uninstall"
        done = self.enter("sh", "-c", line, timeout=300)
        check(f"{self.name}: {line}: {done.stdout}{done.stderr}", done.returncode == 0)
        left = self.enter("sh", "-c", "cat /proc/[0-9]*/comm | grep -E '^(clustd|stamp|postgres)'; find /usr /etc/needrestart /etc/systemd/system/*.wants -name '*clustd*'").stdout
        check(f"{self.name}: something is left: {left}", not left)
        check("configuration or state are gone", self.enter("ls", CONFIG, "/var/lib/clustd/vote").returncode == 0)


def is_like_red_hat(base):
    shutil.rmtree(os.path.join(base, "etc/postgresql"))
    os.rename(os.path.join(base, "usr/lib/postgresql/13"), base + os.path.dirname(PROGRAMS))
    with open(os.path.join(base, "etc/nsswitch.conf"), "a", encoding="utf-8") as file:
        file.write("passwd: files extrausers\n")
    os.makedirs(os.path.join(base, "var/lib/extrausers"), exist_ok=True)
    with open(os.path.join(base, "var/lib/extrausers/passwd"), "w", encoding="utf-8") as file:
        file.write(f"{USER}:x:{USER_ID}:{USER_ID}::/:/bin/sh\n")


def runs_the_systems_own_programs(cluster):
    """As a user that only a library of the system knows, and with none of the libraries that clustd has brought."""
    for machine in cluster.machines:
        machine.enter("chmod", "a+rwx", "/exchange")
        machine.put(CONFIG, cluster.config + f"  - {{name: maps, type: exec, start: cat /proc/self/maps >/exchange/maps, stop: 'true', user: {USER}}}\n")
        machine.done("reload")
        machine.done("status", "--connect", f"ws://{machine.name}:3001")  # A name that only a library of the system knows
    master = cluster.settled()
    maps = until("the program has run", lambda: master.read("exchange/maps"))
    owner = os.stat(master.path("exchange/maps")).st_uid
    check(f"it ran as {owner} with {maps}", owner == USER_ID and "/libc" in maps and OWN not in maps)
    for machine in cluster.machines:
        machine.put(CONFIG, cluster.config)
        machine.done("reload")


def has_a_database(cluster):
    """One machine's, found by its data directory, gets a replica on each of the others."""
    first, *others = cluster.machines
    for machine in cluster.machines:
        machine.enter("install", "-d", "-o", "postgres", "-g", "postgres", os.path.dirname(DATA))
    made = first.enter("su", "-", "postgres", "-c", f"{PROGRAMS}/initdb -D {DATA}")
    check(f"initdb: {made.stderr}", made.returncode == 0)
    words = [word for i in range(1, COUNT) for word in ("--machine", network.Network.address(i))]
    said = first.done("-i", "sql", "init", "--postgresql", DATA, *words)
    for machine, line in zip(others, re.findall(r"^ +clustd (.* join .*)$", said, re.M), strict=True):
        machine.done(*line.split())
    ask = f"{PROGRAMS}/psql -XAtc \"SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'\""
    until("both replicas follow", lambda: first.enter("su", "-", "postgres", "-c", ask).stdout == "2\n", 60)


def power_cut(cluster):
    old = cluster.moves("power cut", lambda master: master.power_off())
    old.start()
    until("it is back after the boot", lambda: old.show("ActiveState") == "active")


def newer_rpm(archive, folder):
    """The same files under a higher version."""
    tree = os.path.join(folder, os.path.basename(archive).replace(".tar.gz", ""), "root")
    run("tar", "-C", folder, "-xzf", archive)
    for name in ("files", "uninstall"):
        os.remove(f"{tree}{OWN}/{name}")
    target = os.path.join(folder, "newer.rpm")
    run("rpmbuild", "-bb", "--define", f"_topdir {folder}/rpm", "--define", f"_rpmdir {folder}", "--define", "_build_name_fmt newer.rpm",
        "--define", f"tree {tree}", "--define", "clustd_version 99.1", "--define", "bundled clustd-test", "--define", "_binary_payload w1.gzdio",
        os.path.join(HERE, "../../resources/portable/clustd.spec"))
    return target


def upgraded(cluster):
    """What an earlier version had and this one has not goes."""
    archive = os.path.join(cluster.folder, "newer.tar.gz")
    os.symlink(os.path.abspath(cluster.package), archive)
    newer_rpm(cluster.package, cluster.folder)
    old = cluster.machines[0]
    old.enter("sh", "-c", f"touch /usr/share/clustd-earlier && echo usr/share/clustd-earlier >>{OWN}/files")
    before = services(cluster)
    cluster.upgrade(archive)
    check(f"services were restarted: {before} {services(cluster)}", services(cluster) == before)
    check("a file of the earlier version is left", old.enter("ls", "/usr/share/clustd-earlier").returncode != 0)


def begins_anew_after_the_upgrade(cluster):
    """The master's guard is still that of before, and the folder of its file is gone."""
    machine = cluster.settled()
    guard = machine.show("MainPID")
    runners = machine.enter("sh", "-c", "grep -lx clustd-runner /proc/[0-9]*/comm | cut -d/ -f3").stdout.split()
    machine.kill(signal.SIGKILL, runners)
    until("the guard has noticed", lambda: "restart the runner" in machine.enter("journalctl", "-u", "clustd", "--since=-20s").stdout)
    until("it answers again", lambda: machine.clustd("status").returncode == 0)
    said = machine.enter("journalctl", "-u", "clustd", "--no-pager").stdout
    check(f"not by the same guard: {said[-2000:]}", runners and machine.show("MainPID") == guard)
    check(f"Qt or the loader complain: {said[-2000:]}", not re.search("shared libraries|locale|TLS backend", said))


def removed(cluster):
    cluster.moves("removal on the master", lambda master: master.remove())
    for machine in cluster.machines:
        if machine.enter("ls", OWN).returncode == 0:
            machine.remove()


STORY = [installs, starts, members_of_the_group_are_let_in, runs_the_systems_own_programs, power_cut, all_killed, has_more_instances, has_a_database, upgraded,
    begins_anew_after_the_upgrade, removed]


if __name__ == "__main__":
    parser = package_parser(__doc__, STORY)
    parser.set_defaults(release="bullseye")
    options = parser.parse_args()
    sys.exit(play(STORY, options, prepare=is_like_red_hat, keeps_disks=True, kind=PortableMachine))
