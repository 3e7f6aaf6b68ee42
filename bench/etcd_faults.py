"""What does a fault of etcd, or of the way to it, cost a service under clustd, and what under `etcdctl lock`?

Three machines, three clients for each of two ways to use `etcdctl lock`, and three members of etcd, each in a network namespace. The three
services run at the same time and meet the same faults. Called by etcd_fleet.py --faults.
"""

import os
import signal
import statistics
import subprocess
import time

from etcd_rig import Etcd, Fleet, Folder, Stamps
from rig.checks import run, until
from rig.network import Network
from rig.processes import MARK, boot_ns, die_with_parent

FAULT_SECONDS = 3
SETTLE_SECONDS = 6
SLOW_MICROSECONDS = 700_000  # For each write of the leader's disk


class NamedHosts:
    """Names for the hosts of a network: three each for machines, both kinds of locks, and etcd: m0, l0, c0, e0, ... "b" is the bridge."""

    names = [f"{kind}{i}" for kind in "mlce" for i in range(3)]

    def __init__(self, network):
        self._network = network
        run("ip", "-n", network.bridge, "addr", "add", f"{network.address(len(self.names))}/24", "dev", "br0")
        for name in self.names:
            run(*self.enter(name), "nft", "add table inet cut; add chain inet cut input { type filter hook input priority 0; }; "
                "add chain inet cut output { type filter hook output priority 0; }")

    def address(self, name):
        return Network.address(self.names.index(name))

    def enter(self, name):
        return ["ip", "netns", "exec", self._network.bridge if name == "b" else self._network.name(self.names.index(name))]

    def cut(self, name, kind, ways=("input", "output")):
        """@p name no longer hears, or is heard by, all of a kind."""
        others = ", ".join(self.address(other) for other in self.names if other[0] == kind and other != name)
        rules = {"input": "saddr", "output": "daddr"}
        run(*self.enter(name), "nft", "; ".join(f"add rule inet cut {way} ip {rules[way]} {{ {others} }} drop" for way in ways))

    def heal(self):
        for name in self.names:
            run(*self.enter(name), "nft", "flush table inet cut")


# In a loop, since it ends when the lock is lost. The first is a supervisor as one would write it: it stops the service as soon as etcdctl,
# which then prints a key, has ended. The second leaves that to etcdctl.
LOCKS = {
    "l": "{lock} | {{ read -r key || exit; {service} & cat >/dev/null; kill -9 $!; wait; }}",
    "c": "{lock} -- {service}",
}


class Locks:
    """Three clients that run a service under a lock of etcd's, in the way that @p kind names."""

    def __init__(self, kind, build, folder, etcd, network, ttl):
        self.clients = []
        place = folder / kind
        place.mkdir()
        for i in range(3):
            command = LOCKS[kind].format(lock=f"etcdctl --endpoints {','.join(etcd.urls)} lock --ttl={ttl} {kind}",
                                         service=f"{build}/tests/stamp_service {place}/stamps-{i}")
            with open(folder / f"log-{kind}-{i}", "ab") as log:
                self.clients.append(subprocess.Popen(
                    [*network.enter(f"{kind}{i}"), "sh", "-c", f"while :; do ( {command} ); sleep 0.1; done"],
                    stdout=log, stderr=log, stdin=subprocess.DEVNULL, preexec_fn=die_with_parent,
                    env={**os.environ, "ETCDCTL_API": "3", MARK: f"{folder.name}/{kind}{i}"}))

    def close(self):
        """The processes themselves end with those of the fleet, whose mark they carry."""
        for client in self.clients:
            client.wait(10)


class Rig:
    def __init__(self, build, folder, network, within):
        self.folder, self.network = folder, NamedHosts(network)
        self.etcd = self.fleet = None
        self.locks = []
        try:
            network = self.network
            self.etcd = Etcd(folder, lambda member: network.address(f"e{member}"),
                             lambda member: network.enter("b" if member is None else f"e{member}"))
            self.fleet = Fleet(build, 3, within, folder, self.etcd, lambda i: network.address(f"m{i}"), lambda i: network.enter(f"m{i}"))
            for i in range(3):
                self.fleet.start(i)
            self.locks = [Locks(kind, build, folder, self.etcd, network, within) for kind in LOCKS]
            self.fleet.wait_served(60)
        except BaseException:
            self.close()
            raise

    def close(self):
        if self.fleet:
            self.fleet.close()
        for lock in self.locks:
            lock.close()
        if self.etcd:
            self.etcd.close()

    def holders(self):
        """The namespaces in which the services run."""
        newest = lambda folder: max(folder.glob("stamps-*"), key=lambda file: file.stat().st_mtime).name[-1]
        return [f"m{newest(self.folder)}", *(kind + newest(self.folder / kind) for kind in LOCKS)]

    def leader(self):
        return until("etcd has a leader", self.etcd.leader, 30, 0.05)[0]


def kill_members(rig, members):
    for member in members:
        rig.etcd.kill(member)
    time.sleep(FAULT_SECONDS)
    for member in members:
        rig.etcd.start(member)


def kill_follower(rig):
    kill_members(rig, [(rig.leader() + 1) % 3])


def kill_leader(rig):
    kill_members(rig, [rig.leader()])


def kill_all(rig):
    kill_members(rig, range(3))


def stop_leader(rig):
    leader = rig.leader()
    rig.etcd.signal(leader, signal.SIGSTOP)
    time.sleep(FAULT_SECONDS)
    rig.etcd.signal(leader, signal.SIGCONT)


def slow_disk(rig):
    leader = rig.leader()
    strace = subprocess.Popen(["strace", "-f", "-qq", "-o", "/dev/null", "-e", "trace=fdatasync", "-e",
                               f"inject=fdatasync:delay_enter={SLOW_MICROSECONDS}", "-p", str(rig.etcd.pids()[leader])],
                              stderr=subprocess.DEVNULL, preexec_fn=die_with_parent)
    time.sleep(2 * FAULT_SECONDS)
    strace.terminate()
    strace.wait(20)


def cut(kind, ways=("input", "output")):
    def fault(rig):
        for holder in rig.holders():
            rig.network.cut(holder, kind, ways)
        time.sleep(2 * FAULT_SECONDS)
        rig.network.heal()
    return fault


FAULTS = {
    "follower": ("a member of etcd killed, not its leader", kill_follower),
    "leader": ("etcd's leader killed", kill_leader),
    "stop": (f"etcd's leader stopped for {FAULT_SECONDS} s (SIGSTOP)", stop_leader),
    "disk": (f"the disk of etcd's leader takes {SLOW_MICROSECONDS / 1e6} s for each write", slow_disk),
    "cut": ("the master cut from etcd, not from the other machines", cut("e")),
    "deaf": ("the master hears nothing from etcd, which hears it", cut("e", ("input",))),
    "others": ("the master cut from the other machines, not from etcd", cut("m")),
    "all": (f"all of etcd killed for {FAULT_SECONDS} s", kill_all),
}


def run_fault(build, fault, rounds, within):
    """For clustd and each kind of lock: all gaps, and all times of two at once, in seconds."""
    results = [([], []) for _ in range(1 + len(LOCKS))]
    with Folder() as folder, Network(len(NamedHosts.names)) as network:
        rig = Rig(build, folder, network, within)
        try:
            for _ in range(rounds):
                time.sleep(SETTLE_SECONDS + within)
                began = boot_ns()
                fault(rig)
                time.sleep(SETTLE_SECONDS + within)
                for (gaps, overlaps), place in zip(results, (folder, *(folder / kind for kind in LOCKS))):
                    stamps = Stamps(place.glob("stamps-*"), began)
                    gaps.append(stamps.longest_gap())
                    overlaps.append(stamps.together())
        finally:
            rig.close()
    return results


def run_all(build, rounds, kinds, within):
    """Prints for each fault the longest gap of each round, as median and maximum, and the longest time with two services.

    @param within failover_within and the lease of the lock in seconds; etcd grants none under 2"""
    print("| fault | clustd | `etcdctl lock`, and a script that stops the service | `etcdctl lock NAME -- SERVICE` |\n"
          "|---|---|---|---|", flush=True)
    for kind in kinds:
        name, fault = FAULTS[kind]
        cells = []
        for gaps, overlaps in run_fault(build, fault, rounds, within):
            two = f"**two for {max(overlaps):.1f} s**" if max(overlaps) > 0 else "never two"
            cells.append(f"{statistics.median(gaps):.1f} s, at most {max(gaps):.1f} s; {two}")
        print(f"| {name} | " + " | ".join(cells) + " |", flush=True)
