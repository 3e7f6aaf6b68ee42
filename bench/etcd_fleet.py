#!/usr/bin/env python3
"""What do fleets with `election: etcd` cost, and how fast do they fail over?

Usage: etcd_fleet.py BUILD_DIR [--machines 3,30,100,150] [--rounds 3] [--brief] [--plain]
       etcd_fleet.py BUILD_DIR --faults [--rounds 3] [--kinds WORD,WORD] [--failover-within 10]
Needs root, for network namespaces, and Debian's etcd-server and etcd-client. An etcd of three members and all machines run on this host.
Except with --plain or --faults, etcd requires TLS and a login. Prints a Markdown table; --faults has one of its own (etcd_faults.py).

Times are those of the services, which stamp the boot clock: from the last stamp on one machine to the first on another. With many
machines a small host is busy with all of them at once. The machines start together. The script fails if they do not reach `OK`,
or if a power cut costs more than `failover_within`.
"""

import argparse
import json
import os
import pathlib
import signal
import statistics
import subprocess
import sys
import time

import etcd_faults
from cluster_bench import cpu_seconds, memory_mib
from etcd_rig import Etcd, Fleet, Folder, ProtectedEtcd, Stamps, loopback, marked_under
from rig.checks import Failure, until
from rig.processes import boot_ns

INSIDE = "CLUSTD_FLEET_INSIDE"  # In the environment of who has a network of its own already
IDLE_SECONDS = 20
SAMPLE = 20  # Machines whose processor time and memory are looked at
COLUMNS = ["machines", "`failover_within`", "first master", "`OK`", "power cut", "cut from etcd", "switchover", "leader of etcd killed",
           "processor: a machine",
           "the master", "etcd, all three", "after a failover: a machine", "etcd", "memory of a machine"]


def note(text):
    """What is known so far, for who waits."""
    print(time.strftime("%H:%M:%S"), text, file=sys.stderr, flush=True)


def cpu_of(pids):
    total = 0
    for pid in pids:
        try:
            total += cpu_seconds(pid)
        except OSError:
            pass  # Ended since
    return total


class Measurement:
    def __init__(self, build, machines, within, folder, is_plain=False):
        self.folder, self.count, self.within = folder, machines, within
        self.etcd = Etcd(folder) if is_plain else ProtectedEtcd(folder, [self.way(i) for i in range(machines)])
        self.fleet = Fleet(build, machines, self.within, folder, self.etcd, way=self.way)
        subprocess.run(["nft", "add table inet cut; add chain inet cut input { type filter hook input priority 0; }"], check=True, timeout=20)

    @staticmethod
    def way(machine):
        """Each has its own address of etcd, so that it can be cut off."""
        return loopback(100, machine)

    def close(self):
        self.fleet.close()
        self.etcd.close()

    def start(self):
        """Starts all machines. Returns the seconds until the first service ran, and until the cluster was OK."""
        began = boot_ns()
        for i in range(self.count):
            self.fleet.start(i)
        self.wait_complete()
        until("the last machine reports OK", self.is_ok, 120, 0.5)
        there = (boot_ns() - began) / 1e9
        self.fleet.wait_served(60)
        return (self.stamps(began).all[0] - began) / 1e9, there

    def is_ok(self):
        done = subprocess.run([self.fleet.program, "status", "--json", "--config", self.fleet.config(self.count - 1)],
                              capture_output=True, timeout=120, check=False)
        status = json.loads(done.stdout or "{}")
        return len(status.get("nodes", [])) == self.count and status["verdict"].upper() == "OK"

    def wait_complete(self):
        until("all machines are there", lambda: self.etcd.machines() == self.count, 60 + self.count, 1)

    def stamps(self, since):
        return Stamps(self.folder.glob("stamps-*"), since)

    def processor(self, seconds):
        """Percent of a core: median of the followers, the master, all of etcd."""
        master = self.fleet.serving_machine()
        machines = marked_under(self.folder.name)
        chosen = [str(i) for i in range(self.count) if i != master][:SAMPLE] + [str(master)]
        service = self.fleet.serving(master)
        groups = [[pid for pid in machines[i] if pid != service] for i in chosen if i in machines] + [self.etcd.pids()]
        before, began = [cpu_of(group) for group in groups], time.monotonic()
        time.sleep(seconds)
        took = time.monotonic() - began
        shares = [100 * (cpu_of(group) - b) / took for group, b in zip(groups, before)]
        return statistics.median(shares[:-2] or shares[:1]), shares[-2], shares[-1]

    def memory(self):
        """MiB of a machine that is alone on its host: what is shared counts once."""
        machines = marked_under(self.folder.name)
        master = str(self.fleet.serving_machine())
        found = []
        for pids in [pids for i, pids in machines.items() if i != master][:SAMPLE]:
            parts = sorted((memory_mib(pid) for pid in pids), key=lambda part: part["Rss"])
            found.append(parts[-1]["Rss"] + sum(part["Private_Clean"] + part["Private_Dirty"] for part in parts[:-1]))
        return statistics.median(found)

    def move(self, action):
        """Seconds without the service while @p action takes it from its machine."""
        master, began = self.fleet.wait_served(60), boot_ns()
        action(master)
        self.fleet.wait_served(60 + 2 * self.within, but=master)
        stamps = self.stamps(began - 500_000_000)
        if stamps.together() > 0:
            raise Failure(f"two services at once for {stamps.together():.3f} s")
        return stamps.longest_gap(), master

    def cut(self, master):
        way = self.way(master)
        subprocess.run(["nft", f"add rule inet cut input ip daddr {way} drop; add rule inet cut input ip saddr {way} drop"],
                       check=True, timeout=20)

    def heal(self):
        subprocess.run(["nft", "flush table inet cut"], check=True, timeout=20)

    def lose_leader(self):
        """Seconds without the service around the death of etcd's leader."""
        began = boot_ns()
        leader = until("etcd has a leader", self.etcd.leader, 30, 0.05)[0]
        self.etcd.kill(leader)
        time.sleep(2 * self.within)
        self.fleet.wait_served(60 + 2 * self.within)
        gap = self.stamps(began - 500_000_000).longest_gap()
        self.etcd.start(leader)
        time.sleep(self.within)
        return gap

    def switchover(self, master):
        subprocess.run([self.fleet.program, "switchover", "--wait", "30s", "--config", self.fleet.config(master)],
                       capture_output=True, timeout=60, check=False)


def measure(build, machines, rounds, within, is_brief, is_plain):
    with Folder() as folder:
        it = Measurement(build, machines, within, folder, is_plain)
        try:
            first, there = it.start()
            note(f"{machines} machines are OK after {there:.0f} s, the first master after {first:.1f} s")
            time.sleep(5 + it.within)
            idle, memory = it.processor(IDLE_SECONDS), it.memory()
            note(f"idle: a machine {idle[0]:.2f} %, the master {idle[1]:.2f} %, etcd {idle[2]:.1f} %; {memory:.0f} MiB")
            failovers, cuts, switchovers, leaders, busy = [], [], [], [], []
            for _ in range(rounds):
                gap, lost = it.move(it.fleet.power_off)
                if gap > within:
                    raise Failure(f"a power cut among {machines} machines cost {gap:.1f} s, more than failover_within")
                failovers.append(gap)
                if is_brief:
                    return [str(machines), f"{within} s", f"{first:.1f} s", f"{there:.0f} s", f"{gap:.2f} s"]
                busy.append(it.processor(it.within))
                note(f"failover {gap:.2f} s, then: a machine {busy[-1][0]:.2f} %, etcd {busy[-1][2]:.1f} %")
                it.fleet.start(lost)
                it.wait_complete()
                time.sleep(it.within)
                switchovers.append(it.move(it.switchover)[0])
                note(f"switchover {switchovers[-1]:.2f} s")
                time.sleep(it.within)
                cuts.append(it.move(it.cut)[0])
                it.heal()
                note(f"cut from etcd {cuts[-1]:.2f} s")
                time.sleep(2 * it.within)
                leaders.append(it.lose_leader())
                note(f"leader of etcd killed {leaders[-1]:.2f} s")
            median = statistics.median
            return [str(machines), f"{it.within} s", f"{first:.1f} s", f"{there:.0f} s", f"{median(failovers):.2f} s",
                    f"{median(cuts):.2f} s", f"{median(switchovers):.2f} s", f"{median(leaders):.2f} s", f"{idle[0]:.2f} %", f"{idle[1]:.2f} %", f"{idle[2]:.1f} %",
                    f"{median(b[0] for b in busy):.2f} %", f"{median(b[2] for b in busy):.1f} %", f"{memory:.0f} MiB"]
        finally:
            it.close()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("--machines", type=lambda text: [int(word) for word in text.split(",")], default=[3, 30, 100, 150])
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--brief", action="store_true", help="stop after the first power cut")
    parser.add_argument("--plain", action="store_true", help="use neither TLS nor a login")
    parser.add_argument("--faults", action="store_true")
    parser.add_argument("--kinds", type=lambda text: text.split(","), default=list(etcd_faults.FAULTS), help=",".join(etcd_faults.FAULTS))
    parser.add_argument("--failover-within", type=int, default=10, help="seconds")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    if not options.faults and not os.environ.get(INSIDE):
        os.environ[INSIDE] = "1"
        os.execvp("unshare", ["unshare", "--net", sys.executable, *sys.argv])
    build = options.build.resolve()
    if options.faults:
        etcd_faults.run_all(build, options.rounds, options.kinds, options.failover_within)
        return
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True, timeout=20)
    print("| " + " | ".join(COLUMNS) + " |\n|" + "---|" * len(COLUMNS), flush=True)
    for machines in options.machines:
        print("| " + " | ".join(measure(build, machines, options.rounds, options.failover_within, options.brief, options.plain)) + " |", flush=True)


if __name__ == "__main__":
    try:
        main()
    except Failure as failure:
        sys.exit(f"{sys.argv[0]}: {failure}")
