#!/usr/bin/env python3
"""Measures real daemons on loopback: idle cost at 3 and at 20 machines, and the gap of each kind of failover.

Usage: cluster_bench.py BUILD_DIR [--failovers 20] [--idle-seconds 20] [--only idle|gaps|writes] [--faults WORD[,WORD]]
Prints one line a figure: min, median, max. Everything it started is ended when it ends, however it ends.

The machine is shared by all daemons of the cluster and by whatever else runs on it: figures are of one run and
noisy. A gap is as the service saw it: from the last stamp on one machine to the first on another, by CLOCK_BOOTTIME,
so it holds the stop, the wait for the lease, the election and the start.
"""

import argparse
import contextlib
import functools
import json
import os
import pathlib
import random
import shutil
import signal
import socket
import statistics
import subprocess
import sys
import tempfile
import time

from rig import processes
from rig.checks import Failure, check
from rig.processes import MARK, children

SECRET = "XOnsCeWRwrZ1kZl5eROA5KAtjkKTJcFvU1p6USJfiyp4hIu7ZyjasFM9HNRhmULh"
WINDOWS = 5  # Of an idle measurement; the quietest shows what the daemon costs by itself


def free_ports(count):
    """Below those that the kernel gives to the daemons' own connections."""
    ports = []
    while len(ports) < count:
        port = random.randrange(10000, 32000)
        with socket.socket() as probe:
            if port not in ports and probe.connect_ex(("127.0.0.1", port)) != 0:
                ports.append(port)
    return ports


def marked(mark):
    """The processes that carry our mark, wherever they have gone in the tree."""
    return [process.pid for process in processes.marked(mark)]


def end_marked(mark):
    check(f"the processes of {mark} do not end", not processes.end_marked(mark))


@functools.cache
def installed(build):
    """The program as a package manager writes it, from the first byte to the last. As the linker leaves it, its pages
    lie scattered in memory, and each wake-up costs a third more."""
    program = build / "installed" / "clustd"
    program.parent.mkdir(exist_ok=True)
    program.unlink(missing_ok=True)
    shutil.copy(build / "bin" / "clustd", program)
    return str(program)


class LoopbackCluster:
    def __init__(self, build, machines, failover_within="2s", service=True, restarts="3 in 60s", drivers=None):
        self.program = installed(build)
        self.stamp = str(build / "tests" / "stamp_service")
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="clustd-bench-"))
        self.ports = free_ports(machines)
        self.guards = [None] * machines
        voters = min(machines, 7)
        role = lambda n: "voter" if n < voters else "standby"
        for i in range(machines):
            others = "".join(f"    - {{uri: 'ws://127.0.0.1:{port}', id: {self.name(n)}, role: {role(n)}}}\n"
                             for n, port in enumerate(self.ports) if n != i)
            driver = (f"drivers:\n  - name: stamp\n    type: exec\n    run: ['{self.stamp}', '{self.stamps_of(i)}']\n"
                      f"    restarts: {restarts}\n"
                      if service else "")
            if drivers:
                driver = drivers(i)
            file = pathlib.Path(self.config(i))
            file.write_text(
                f"server:\n  bind_address: 127.0.0.1\n  bind_port: {self.ports[i]}\n"
                f"  remote_address: ws://127.0.0.1:{self.ports[i]}\n"
                f"cluster:\n  id: {self.name(i)}\n  secret: '{SECRET}'\n  role: {role(i)}\n"
                f"  failover_within: {failover_within}\n  machines:\n{others}{driver}"
                f"state_dir: {self.folder}/state-{i}\nlog: {{level: warning}}\n")
            file.chmod(0o600)

    @staticmethod
    def name(i):
        return f"cm-{i + 1:02}"

    def config(self, i):
        return str(self.folder / f"{self.name(i)}.yml")

    def stamps_of(self, i):
        return self.folder / f"stamps-{i}"

    def mark(self, i):
        return f"{self.folder.name}/{i}"

    def start(self, i):
        with open(self.folder / f"log-{i}", "ab") as log:
            self.guards[i] = subprocess.Popen([self.program, "run", "--config", self.config(i)], stdout=log, stderr=log,
                                              stdin=subprocess.DEVNULL, start_new_session=True,
                                              env={**os.environ, MARK: self.mark(i)})

    def fail(self, what):
        kept = pathlib.Path(tempfile.mkdtemp(prefix="clustd-bench-failed-"))
        for log in self.folder.glob("log-*"):
            shutil.copy(log, kept)
        return Failure(f"{what}; logs in {kept}")

    def status(self, i):
        done = subprocess.run([self.program, "status", "--json", "--config", self.config(i)], capture_output=True,
                              timeout=20, check=False)
        try:
            return json.loads(done.stdout)
        except ValueError:
            return {}

    def wait_master(self, limit=60, among=None, differs=None):
        end = time.monotonic() + limit
        while time.monotonic() < end:
            for i in among or range(len(self.guards)):
                s = self.status(i)
                if s.get("active") and s.get("master") and s["master"] != differs:
                    return int(s["master"].split("-")[1]) - 1
            time.sleep(0.05)
        raise self.fail(f"no master within {limit} s")

    def wait_reachable(self, i, count, limit=60):
        end = time.monotonic() + limit
        while time.monotonic() < end:
            if sum(n["link"] in ("up", "self") for n in self.status(i).get("nodes", [])) >= count:
                return
            time.sleep(0.1)
        raise self.fail("not all machines are linked")

    def child(self, i):
        return (children(self.guards[i].pid) or [0])[0]

    def power_off(self, i):
        """Guard, daemon and service at one moment: stopped first, so that none sees another one go."""
        pids = marked(self.mark(i))
        for sig in (signal.SIGSTOP, signal.SIGKILL):
            for pid in pids:
                try:
                    os.kill(pid, sig)
                except ProcessLookupError:
                    pass
        end_marked(self.mark(i))
        if self.guards[i]:
            self.guards[i].wait(10)
        self.guards[i] = None

    def stamps(self, i):
        """Nanoseconds of CLOCK_BOOTTIME at which the service ran on a machine, in order."""
        try:
            lines = self.stamps_of(i).read_text().splitlines()
        except OSError:
            return []
        return [int(words[2]) for words in map(str.split, lines) if len(words) == 3]

    def forget_stamps(self, among):
        for i in among:
            self.stamps_of(i).unlink(missing_ok=True)

    def serving(self, i):
        """The process of the service's last stamp on a machine."""
        return int(self.stamps_of(i).read_text().splitlines()[-1].split()[0])

    def close(self):
        for i in range(len(self.guards)):
            self.power_off(i)
        shutil.rmtree(self.folder, ignore_errors=True)


def cpu_seconds(pid):
    """What all threads of a process ran, to the nanosecond; the ticks of /proc/PID/stat are too coarse."""
    return sum(int((task / "schedstat").read_text().split()[0]) for task in pathlib.Path(f"/proc/{pid}/task").iterdir()) / 1e9


def memory_mib(pid):
    values = {}
    for line in pathlib.Path(f"/proc/{pid}/smaps_rollup").read_text().splitlines()[1:]:
        words = line.split()
        values[words[0].rstrip(":")] = int(words[1]) / 1024
    return values


def head(title):
    print(f"\n{title:<52} {'min':>10} {'median':>10} {'max':>10}", flush=True)


def show(name, values, unit, target_below=None):
    median = statistics.median(values)
    line = f"{name:<52} {min(values):>10.3f} {median:>10.3f} {max(values):>10.3f} {unit:<4}"
    if target_below is not None:
        line += f"  target < {target_below:g}: {'ok' if median < target_below else 'MISSED'}"
    print(line, flush=True)


def wake_up():
    """Microseconds of CPU that it costs here and now to wake a process up that then does next to nothing."""
    samples = []
    for _ in range(50):
        before = time.process_time_ns()
        time.sleep(0.02)
        samples.append((time.process_time_ns() - before) / 1000)
    return samples


def idle(build, machines, seconds, with_http=False, instances=1, failover_within="2s"):
    """What each daemon costs a machine, with all its processes. @param instances: as many clusters on the same machines"""
    cpu_target, memory_target = (0.25, 10) if machines == 3 else (None, None)
    name = f"{machines} machines" + (" with HTTP" if with_http else "") + (f", {instances} instances" if instances > 1 else "") + f", {failover_within}"
    ports = free_ports(machines)
    clusters = [LoopbackCluster(build, machines, failover_within, service=False,
                        drivers=(lambda i: f"http: {{bind: '127.0.0.1:{ports[i]}'}}\n") if with_http else None)
                for _ in range(instances)]
    try:
        for cluster in clusters:
            for i in range(machines):
                cluster.start(i)
        for cluster in clusters:
            cluster.wait_master(limit=180)
            cluster.wait_reachable(0, machines, limit=180)
        time.sleep(10)  # Until the service has proved itself and the last news of the start is told
        daemons = [marked(cluster.mark(i)) for cluster in clusters for i in range(machines)]
        shares = []
        for _ in range(WINDOWS):
            before = [sum(map(cpu_seconds, pids)) for pids in daemons]
            began = time.monotonic()
            time.sleep(seconds / WINDOWS)
            took = time.monotonic() - began
            shares += [100 * (sum(map(cpu_seconds, pids)) - b) / took for pids, b in zip(daemons, before)]
        show(f"{name}: CPU", shares, "%", cpu_target)
        show(f"{name}: PSS", [sum(memory_mib(pid)["Pss"] for pid in pids) for pids in daemons], "MiB", memory_target)
    finally:
        for cluster in clusters:
            cluster.close()


def idle_writes(build, seconds):
    """What each machine writes to a disk that holds only its state directory, including the file system's journal."""
    cluster = LoopbackCluster(build, 3, service=False)
    with contextlib.ExitStack() as undo:
        undo.callback(cluster.close)
        counters = []
        for i in range(3):
            image, state = cluster.folder / f"disk-{i}", cluster.folder / f"state-{i}"
            state.mkdir()
            subprocess.run(["mkfs.ext4", "-q", "-b", "4096", "-E", "lazy_itable_init=0,lazy_journal_init=0", image, "256M"],
                           stdout=subprocess.DEVNULL, check=True)
            subprocess.run(["mount", "-o", "loop", image, state], check=True)
            undo.callback(subprocess.run, ["umount", state], check=True)
            undo.callback(cluster.power_off, i)
            device = state.stat().st_dev
            counters.append(pathlib.Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat"))
            cluster.start(i)
        cluster.wait_master()
        cluster.wait_reachable(0, 3)
        time.sleep(45)  # Until the kernel has written back the files of the start
        sectors = lambda: [int(counter.read_text().split()[6]) for counter in counters]
        before = sectors()
        time.sleep(seconds)
        show("an idle machine, per day", [(a - b) / 2048 * 86400 / seconds for a, b in zip(sectors(), before)], "MiB", 200)


def power_cut_of_many(build, instances):
    """All lose their master in one moment."""
    clusters = [LoopbackCluster(build, 3) for _ in range(instances)]
    try:
        for cluster in clusters:
            for i in range(3):
                cluster.start(i)
        masters = []
        for cluster in clusters:
            cluster.wait_master(limit=180)
            cluster.wait_reachable(0, 3)
            masters.append(cluster.wait_master())
        for cluster, i in zip(clusters, masters):
            cluster.forget_stamps(among=others(i))
        pids = [pid for cluster, i in zip(clusters, masters) for pid in marked(cluster.mark(i))]
        for sig in (signal.SIGSTOP, signal.SIGKILL):
            for pid in pids:
                os.kill(pid, sig)
        values = [gap_after(cluster, i)[0] for cluster, i in zip(clusters, masters)]
        show(f"{instances} instances lose a machine", values, "ms", 2000)
    finally:
        for cluster in clusters:
            cluster.close()


def switchover(cluster, i):
    subprocess.run([cluster.program, "switchover", "--wait", "30s", "--config", cluster.config(i)], capture_output=True,
                   timeout=60, check=False)


FAULTS = {
    "child": ("kill -9 of the runner", lambda c, i: os.kill(c.child(i), signal.SIGKILL)),
    "guard": ("kill -9 of the guard", lambda c, i: os.kill(c.guards[i].pid, signal.SIGKILL)),
    "power": ("power cut: guard, daemon and service at once", lambda c, i: c.power_off(i)),
    "stop": ("SIGSTOP of the runner", lambda c, i: os.kill(c.child(i), signal.SIGSTOP)),
    "term": ("SIGTERM", lambda c, i: os.kill(c.guards[i].pid, signal.SIGTERM)),
    "switchover": ("switchover", switchover),
}


def others(master):
    return [i for i in range(3) if i != master]


def one_gap(cluster, fault, master):
    cluster.forget_stamps(among=others(master))
    fault(cluster, master)
    return gap_after(cluster, master)


def gap_after(cluster, master):
    """Milliseconds without the service, and the machine that has it then."""
    end = time.monotonic() + 30
    while not (first := [(cluster.stamps(i)[0], i) for i in others(master) if cluster.stamps(i)]):
        if time.monotonic() > end:
            raise cluster.fail("the service came up nowhere else within 30 s")
        time.sleep(0.02)
    begin, successor = min(first)
    gap = (begin - cluster.stamps(master)[-1]) / 1e6
    if gap <= 0:
        raise cluster.fail(f"the service was on two machines for {-gap:.1f} ms")
    return gap, successor


# How often a service may be restarted in its place; the next failure moves it.
SERVICE_DIES = {
    "service": ("kill -9 of the service, restarted in place", "100 in 60s"),
    "service-moves": ("kill -9 of the service, moved", "0"),
}


def service_gaps(build, rounds, name, restarts):
    values = []
    cluster = LoopbackCluster(build, 3, restarts=restarts)
    try:
        for i in range(3):
            cluster.start(i)
        master = cluster.wait_master()
        cluster.wait_reachable(master, 3)
        for _ in range(rounds):
            time.sleep(7)  # It must have worked here for 5 s, or its failure weighs more
            moves = restarts == "0"
            if moves:
                values.append(one_gap(cluster, lambda c, i: os.kill(c.serving(i), signal.SIGKILL), master)[0])
                master = cluster.wait_master(limit=30)
                continue
            before = len(cluster.stamps(master))
            pid = cluster.serving(master)
            os.kill(pid, signal.SIGKILL)
            end = time.monotonic() + 30
            while cluster.serving(master) == pid:
                if time.monotonic() > end:
                    raise cluster.fail("the service was not restarted within 30 s")
                time.sleep(0.02)
            stamps = cluster.stamps(master)[before - 1:]
            values.append(max(b - a for a, b in zip(stamps, stamps[1:])) / 1e6)
        show(f"gap, {name}", values, "ms")
    finally:
        cluster.close()


def gaps(build, rounds, faults):
    for word in faults:
        if word in SERVICE_DIES:
            service_gaps(build, rounds, *SERVICE_DIES[word])
            continue
        name, fault = FAULTS[word]
        values = []
        cluster = LoopbackCluster(build, 3)
        try:
            for i in range(3):
                cluster.start(i)
            master = cluster.wait_master()
            cluster.wait_reachable(master, 3)
            time.sleep(3)
            for _ in range(rounds):
                gap, successor = one_gap(cluster, fault, master)
                values.append(gap)
                # A guard restarts a daemon that dies again and again later each time; every round is the first death.
                if word != "switchover":
                    cluster.power_off(master)
                    cluster.start(master)
                master = cluster.wait_master(limit=30, among=[successor])
                cluster.wait_reachable(master, 3)
                time.sleep(3)  # Past V3's promise of the machine that came back, so that rounds are alike
            show(f"gap, {name}", values, "ms")
        finally:
            cluster.close()


def main():
    known = [*FAULTS, *SERVICE_DIES]
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("--idle-seconds", type=float, default=20)
    parser.add_argument("--failovers", type=int, default=20, help="of each kind")
    parser.add_argument("--faults", type=lambda text: text.split(","), default=known, help=",".join(known))
    parser.add_argument("--only", choices=["idle", "gaps", "writes"], help="writes needs root, and runs only on request")
    options = parser.parse_args()
    unknown = [word for word in options.faults if word not in known]
    if unknown:
        parser.error(f"no such fault: {', '.join(unknown)}; there are {', '.join(known)}")
    build = options.build.resolve()
    if options.only == "writes":
        head("Writes to ext4")
        return idle_writes(build, max(options.idle_seconds, 120))
    if options.only != "gaps":
        head("Idle daemons")
        # An idle daemon wakes up some 20 times a second for its heartbeats; this is the part of it that is none of its own.
        show("for comparison, one wake-up of any process", wake_up(), "us")
        # 32 daemons that start together saturate two cores.
        for machines, with_http, instances in ((3, False, 1), (3, True, 1), (3, False, 3), (3, False, 10), (20, False, 1)):
            idle(build, machines, options.idle_seconds, with_http, instances)
        idle(build, 3, options.idle_seconds, failover_within="5s")
    if options.only != "idle":
        head(f"Gaps of {options.failovers} failovers each, failover_within: 2s")
        gaps(build, options.failovers, options.faults)
        power_cut_of_many(build, 10)


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    try:
        main()
    except Failure as failure:
        sys.exit(f"bench: {failure}")
    except KeyboardInterrupt:
        sys.exit(130)
