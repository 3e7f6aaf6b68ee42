"""The process that carries the frames of a Wan, for kernels without netem.

Usage: wan_switch.py MAC... It creates the TAP device tap<N> for each hardware address. A TAP device has no segmentation offload,
so each TCP segment is lost separately. Each line of the standard input replaces all paths, and is answered with "ok".
A line is a JSON list of [sender, receiver, one-way delay in seconds, probability of loss]. The process ends with its input.
"""

import contextlib
import fcntl
import heapq
import itertools
import json
import os
import random
import select
import signal
import struct
import sys
import time

TUNSETIFF, IFF_TAP, IFF_NO_PI = 0x400454CA, 0x0002, 0x1000
ETHERTYPE_ARP = b"\x08\x06"
FRAME_BYTES_MAX = 2048


def open_tap(name: str) -> int:
    tap = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(tap, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TAP | IFF_NO_PI))
    return tap


class WanSwitch:
    def __init__(self, addresses: list[str]) -> None:
        self._addresses = [bytes.fromhex(address.replace(":", "")) for address in addresses]
        self._taps = [open_tap(f"tap{machine}") for machine in range(len(addresses))]
        self._paths: dict[tuple[int, int], tuple[float, float]] = {}
        self._queue: list[tuple[float, int, int, bytes]] = []
        self._order = itertools.count()

    def run(self) -> None:
        while True:
            timeout = max(0.0, self._queue[0][0] - time.monotonic()) if self._queue else None
            for ready in select.select([*self._taps, sys.stdin.fileno()], [], [], timeout)[0]:
                if ready in self._taps:
                    self._enqueue(self._taps.index(ready), os.read(ready, FRAME_BYTES_MAX))
                elif line := sys.stdin.readline():
                    self._paths = {(sender, receiver): (delay, loss) for sender, receiver, delay, loss in json.loads(line)}
                    print("ok", flush=True)
                else:
                    return
            self._deliver()

    def _enqueue(self, sender: int, frame: bytes) -> None:
        is_multicast = frame[0] & 1
        for receiver, address in enumerate(self._addresses):
            if (sender, receiver) in self._paths and (is_multicast or frame.startswith(address)):
                # At a real site, the local router answers ARP.
                delay, loss = (0.0, 0.0) if frame[12:14] == ETHERTYPE_ARP else self._paths[sender, receiver]
                if random.random() >= loss:
                    heapq.heappush(self._queue, (time.monotonic() + delay, next(self._order), receiver, frame))

    def _deliver(self) -> None:
        while self._queue and self._queue[0][0] <= time.monotonic():
            _, _, receiver, frame = heapq.heappop(self._queue)
            with contextlib.suppress(OSError):  # The receiver's interface may be down.
                os.write(self._taps[receiver], frame)


if __name__ == "__main__":
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # An interrupted test still changes paths while it cleans up.
    with contextlib.suppress(PermissionError):
        os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(1))  # A busy host must not add to the delay.
    WanSwitch(sys.argv[1:]).run()
