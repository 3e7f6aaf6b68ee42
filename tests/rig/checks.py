"""Conditions that must hold, now or soon, and programs that must succeed."""

import subprocess
import time
from collections.abc import Callable
from typing import TypeVar

T = TypeVar("T")


class Failure(Exception):
    """A check has failed, or the rig could not be set up."""


class Timeout(Failure):
    """A condition has not become true in time."""


def check(what: str, is_true: object) -> None:
    if not is_true:
        raise Failure(what)


def until(what: str, condition: Callable[[], T | None], patience: float = 30, interval: float = 0.02) -> T:
    """Returns the first true value of the condition, or raises Timeout after `patience` seconds."""
    begin = asked = time.monotonic()
    while not (value := condition()):
        now = time.monotonic()
        if now - begin > patience:
            raise Timeout(f"not within {patience:g} s: {what}")
        # A condition that starts programs would occupy a whole core, so it is polled less often as the wait goes on.
        time.sleep(max(interval, min(4 * (now - asked), (now - begin) / 5, 0.25)))
        asked = time.monotonic()
    return value


def run(*words: object, text: str = "", timeout: float = 600) -> str:
    """Runs a program on this host with `text` as its input, and returns its output."""
    done = subprocess.run([str(word) for word in words], input=text, capture_output=True, text=True, timeout=timeout, check=False)
    check(f"{' '.join(done.args)}: {done.stderr.strip()[-2000:] or done.returncode}", done.returncode == 0)
    return done.stdout
