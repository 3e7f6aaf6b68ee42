#!/usr/bin/env python3
"""What the monitor costs while it watches a cluster in which nothing happens, with 3 and with 30 machines.

    bench/monitor_idle.py BUILD_FOLDER [--machines 3,30] [--seconds 30]

Its window is shown off screen, 1366x768, on the topology. Asserts nothing: machines differ.
"""
import argparse
import os
import pathlib
import signal
import subprocess
import sys
import time

from cluster_bench import WINDOWS, cpu_seconds, head, memory_mib, show
from live_cluster import LiveCluster
from rig.checks import Failure


def measure(build, machines, seconds):
    cluster = LiveCluster(build, "idle", [f"cm-{i + 1}" for i in range(machines)])
    monitor = None
    try:
        cluster.start_all()
        monitor = subprocess.Popen(
            [build / "bin/clustd-monitor", *cluster.seen_from(0), "--settings", cluster.folder / "monitor.ini", "--size", "1366x768"],
            stdin=subprocess.DEVNULL, stderr=subprocess.DEVNULL, env={**os.environ, "QT_QPA_PLATFORM": "offscreen"})
        time.sleep(10)
        if monitor.poll() is not None:
            raise Failure(f"the monitor ended with {monitor.returncode}")
        shares = []
        for _ in range(WINDOWS):
            before, began = cpu_seconds(monitor.pid), time.monotonic()
            time.sleep(seconds / WINDOWS)
            shares.append(100 * (cpu_seconds(monitor.pid) - before) / (time.monotonic() - began))
        show(f"{machines} machines: CPU", shares, "%")
        show(f"{machines} machines: PSS", [memory_mib(monitor.pid)["Pss"]], "MiB")
    finally:
        if monitor:
            monitor.kill()
            monitor.wait()
        cluster.close()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("--machines", type=lambda text: [int(word) for word in text.split(",")], default=[3, 30])
    parser.add_argument("--seconds", type=float, default=30)
    options = parser.parse_args()
    head("Idle monitor")
    for machines in options.machines:
        measure(options.build.resolve(), machines, options.seconds)


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    try:
        main()
    except Failure as failure:
        sys.exit(f"monitor_idle: {failure}")
    except KeyboardInterrupt:
        sys.exit(130)
