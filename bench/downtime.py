#!/usr/bin/env python3
"""Measures how long a client gets no answer from nginx at a floating address. Needs root, nginx, keepalived and nftables."""

import argparse
import pathlib
import signal
import statistics
import time

import lan as lans
from polling_client import PollingClient
from rig.checks import run, until
from rig.processes import send_signal

FAULTS = ("power cut", "switchover", "nginx killed", "daemon killed")
Contender = lans.Clustd | lans.Keepalived


def named(pids: list[int], name: str) -> list[int]:
    return [pid for pid in pids if pathlib.Path(f"/proc/{pid}/comm").read_text().strip() == name]


def boot(lan: lans.Lan, contender: Contender, host: int) -> None:
    if isinstance(contender, lans.Keepalived):
        lan.start(host, "nginx", lan.nginx(host))
    contender.start(host)


def measure_once(lan: lans.Lan, contender: Contender, client: PollingClient, fault: str) -> float:
    until("steady service", lambda: client.is_steady(4), 60, 0.05)
    master = lan.holders(contender.number)[0]
    pids = lan.processes("", [master])
    if fault == "power cut":
        lan.cut_off([master])
    since = time.monotonic() - 0.05
    if fault == "power cut":
        send_signal(pids, signal.SIGSTOP)
        send_signal(pids, signal.SIGKILL)
    elif fault == "switchover":
        contender.hand_over(master)
    else:
        send_signal(named(pids, "nginx" if fault == "nginx killed" else "clustd"), signal.SIGKILL)
    time.sleep(1)
    until("the service to return", lambda: client.is_steady(1), 60, 0.05)
    gap = client.longest_gap(since)
    if fault == "power cut":
        run("ip", "-n", lan.namespace(master), "address", "flush", "to", f"{lans.PREFIX}{contender.number}")
        lan.drop()
        boot(lan, contender, master)
        time.sleep(4)
    return gap


def measure(program: str, failover_within: str | None, faults: list[str], runs: int) -> None:
    """Without `failover_within`, it measures keepalived, which neither restarts nginx nor replaces its own process here."""
    for fault in faults if failover_within else [fault for fault in faults if "killed" not in fault]:
        gaps = []
        # clustd moves a service that keeps failing, so repeated kills each get a new cluster.
        clusters, repeats = (runs, 1) if "killed" in fault else (1, runs)
        for _ in range(clusters):
            with lans.open_lan() as lan:
                contender: Contender = (lans.Clustd(lan, program, 100, failover_within, runs_nginx=True) if failover_within
                                        else lans.Keepalived(lan, 100, is_tuned=False))
                for host in lans.SERVERS:
                    boot(lan, contender, host)
                client = PollingClient(lan, contender.number)
                gaps += [1000 * measure_once(lan, contender, client, fault) for _ in range(repeats)]
        print(f"{contender.name:<14}{fault:<15}{statistics.median(gaps):>7.0f}{min(gaps):>7.0f}{max(gaps):>7.0f}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", help="clustd")
    parser.add_argument("--runs", type=int, default=7)
    parser.add_argument("--fault", action="append", choices=FAULTS, help="default: all")
    parser.add_argument("--only", action="append", metavar="NAME", help="a failover_within, or keepalived; default: 2s, 500ms and keepalived")
    options = parser.parse_args()
    print(f"{'ms without an answer':<29}{'median':>7}{'min':>7}{'max':>7}   (10 is the client's period)")
    for name in options.only or ["2s", "500ms", "keepalived"]:
        measure(str(pathlib.Path(options.program).resolve()), None if name == "keepalived" else name, options.fault or list(FAULTS), options.runs)


if __name__ == "__main__":
    main()
