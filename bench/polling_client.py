#!/usr/bin/env python3
"""A client that opens a new HTTP connection every 10 ms. As a program, it prints the time of each answer."""

import asyncio
import contextlib
import os
import pathlib
import sys
import time

import lan as lans

PERIOD = 0.01
TIMEOUT = 0.3


class AnswerLog:
    """Reads the output of this program."""

    def __init__(self, log: pathlib.Path) -> None:
        self._log = log

    def answers(self, since: float) -> list[float]:
        lines = self._log.read_text().split("\n")[:-1]
        return [moment for moment in map(float, lines) if moment >= since]

    def is_steady(self, seconds: float) -> bool:
        since = time.monotonic() - seconds
        return self.longest_gap(since) < TIMEOUT

    def longest_gap(self, since: float) -> float:
        moments = [since, *self.answers(since), time.monotonic()]
        return max(later - earlier for earlier, later in zip(moments, moments[1:]))


class PollingClient(AnswerLog):
    def __init__(self, lan: lans.Lan, number: int) -> None:
        super().__init__(lan.folder / f"{lans.CLIENT}-poll{number}.log")
        lan.start(lans.CLIENT, f"poll{number}", [sys.executable, "-B", __file__, f"{lans.PREFIX}{number}"])


async def request(address: str) -> None:
    reader, writer = await asyncio.open_connection(address, 80)
    try:
        writer.write(b"GET / HTTP/1.0\r\n\r\n")
        if b" 200 " in await reader.read():
            print(time.monotonic(), flush=True)
    finally:
        writer.transport.abort()


async def attempt(address: str) -> None:
    with contextlib.suppress(OSError, asyncio.TimeoutError):
        await asyncio.wait_for(request(address), TIMEOUT)


async def poll(address: str) -> None:
    pending: set[asyncio.Task[None]] = set()
    while True:
        task = asyncio.create_task(attempt(address))
        pending.add(task)
        task.add_done_callback(pending.discard)
        await asyncio.sleep(PERIOD)


if __name__ == "__main__":
    os.sched_setscheduler(0, os.SCHED_RR, os.sched_param(1))  # A busy host must not look like downtime.
    asyncio.run(poll(sys.argv[1]))
