#!/usr/bin/env python3
"""Counts needless failovers. No machine fails, while clustd and keepalived each hold an address, with default and with short times.

    loss:P        the switch drops P % of the packets
    outage:MS     the switch drops all packets for MS, about every 10 s
    cut:MS        the machines that hold an address are cut off for MS, about every 10 s
    pause:MS      the processes that hold an address are stopped for MS, about every 10 s
    cpu:N         N busy processes run on each processor

Needs root, nginx, keepalived and nftables."""

import argparse
import os
import pathlib
import re
import signal
import subprocess
import threading
import time

import lan as lans
from polling_client import PollingClient
from rig.checks import until
from rig.processes import send_signal

DEFAULTS = ["outage:400", "outage:1000", "outage:5000", "outage:20000", "cut:800", "pause:900", "loss:20", "cpu:50"]


class AddressLog:
    """Records which servers hold each floating address, from the kernel's notifications."""

    def __init__(self, lan: lans.Lan, numbers: list[int]) -> None:
        self.holders: dict[int, set[int]] = {number: set() for number in numbers}
        self._changes: list[tuple[float, int, frozenset[int]]] = []
        self._lock = threading.Lock()
        for host in lans.SERVERS:
            threading.Thread(target=self._follow, args=(lan, host), daemon=True).start()

    def _follow(self, lan: lans.Lan, host: int) -> None:
        os.sched_setscheduler(0, os.SCHED_RR, os.sched_param(60))
        with subprocess.Popen([*lan.enter(host), "ip", "-o", "monitor", "address"], stdout=subprocess.PIPE, text=True) as monitor:
            for line in monitor.stdout or ():
                found = re.search(re.escape(lans.PREFIX) + r"(\d+)/", line)
                if not found or (number := int(found[1])) not in self.holders:
                    continue
                with self._lock:
                    before = self.holders[number]
                    self.holders[number] = before - {host} if line.startswith("Deleted") else before | {host}
                    if self.holders[number] != before:
                        self._changes.append((time.monotonic(), number, frozenset(self.holders[number])))

    def is_settled(self) -> bool:
        return all(len(hosts) == 1 for hosts in self.holders.values()) and time.monotonic() > self._changes[-1][0] + 4

    def summary(self, number: int, owner: int, since: float) -> str:
        """Moves, seconds on no server, and seconds on several."""
        moves, on_none, on_several, previous = 0, 0.0, 0.0, frozenset([owner])
        for moment, _, hosts in [change for change in self._changes if change[1] == number and change[0] >= since]:
            on_none += (moment - since) * (not previous)
            on_several += (moment - since) * (len(previous) > 1)
            moves += len(hosts - previous - {owner})
            owner = min(hosts) if len(hosts) == 1 else owner
            since, previous = moment, hosts
        return f"{moves} / {on_none:.1f} / {on_several:.1f}"


def load_processors(lan: lans.Lan, each: int, seconds: float) -> None:
    for _ in range(each * (os.cpu_count() or 1)):
        lan.start(lans.CLIENT, "load", ["sh", "-c", "sleep 1; while :; do :; done"])
    time.sleep(seconds)
    send_signal(lan.processes("load"), signal.SIGKILL)


def disturb(lan: lans.Lan, log: AddressLog, kind: str, value: int, seconds: float) -> list[float]:
    """Returns the times at which an intermittent disturbance ended."""
    if kind == "cpu":
        load_processors(lan, value, seconds)
        return []
    if kind == "loss":
        lan.drop(f"meta protocol ip numgen random mod 100 lt {value}")
        time.sleep(seconds)
        lan.drop()
        return []
    end = time.monotonic() + seconds
    ends = []
    while time.monotonic() < end - 5:
        pids = [pid for number, hosts in log.holders.items() for pid in lan.processes(str(number), hosts)]
        if kind == "pause":
            send_signal(pids, signal.SIGSTOP)
            time.sleep(value / 1000)
            send_signal(pids, signal.SIGCONT)
        else:
            lan.cut_off(lans.SERVERS if kind == "outage" else set().union(*log.holders.values()))
            time.sleep(value / 1000)
            lan.drop()
        ends.append(time.monotonic())
        time.sleep(max(5, 10 - value / 1000))
    return ends


def disturbance(text: str) -> tuple[str, int]:
    if not (found := re.fullmatch(r"(loss|outage|cut|pause|cpu):(\d+)", text)):
        raise argparse.ArgumentTypeError(f"'{text}' is no disturbance; see --help")
    return found[1], int(found[2])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", help="clustd")
    parser.add_argument("disturbances", nargs="*", type=disturbance, default=list(map(disturbance, DEFAULTS)))
    parser.add_argument("--seconds", type=float, default=60, help="how long each disturbance lasts")
    parser.add_argument("--failover-within", default="2s", help="of the first cluster")
    options = parser.parse_intermixed_args()
    program = str(pathlib.Path(options.program).resolve())
    with lans.open_lan() as lan:
        contenders: list[lans.Clustd | lans.Keepalived] = [
            lans.Clustd(lan, program, 101, options.failover_within), lans.Keepalived(lan, 102, is_tuned=False),
            lans.Clustd(lan, program, 103, "500ms"), lans.Keepalived(lan, 104, is_tuned=True)]
        log = AddressLog(lan, [contender.number for contender in contenders])
        for host in lans.SERVERS:
            lan.start(host, "nginx", lan.nginx(host))
            for contender in contenders:
                contender.start(host)
        clients = [PollingClient(lan, contender.number) for contender in contenders[:2]]
        print("moves / s on no server / s on several; for the first two, the longest time until a client is answered again")
        print(" " * 14 + "".join(f"{contender.name:>20}" for contender in contenders))
        for kind, value in options.disturbances:
            until("each address to settle", log.is_settled, 60, 0.05)
            since, owners = time.monotonic(), {number: min(hosts) for number, hosts in log.holders.items()}
            ends = disturb(lan, log, kind, value, options.seconds)
            until("each address to settle", log.is_settled, 60, 0.05)
            cells = [f"{log.summary(number, owner, since):>20}" for number, owner in owners.items()]
            delays = [f"{max(min(client.answers(end), default=float('inf')) - end for end in ends):7.2f} s" for client in clients if ends]
            print(f"{kind + ':' + str(value):<14}" + "".join(cells + delays), flush=True)


if __name__ == "__main__":
    main()
