"""Commands that root types on a host of a Lab."""

import contextlib
import functools
import json
import subprocess

from . import checks
from .checks import check

TIMEOUT = 120
until = functools.partial(checks.until, patience=TIMEOUT)


def run(host, line):
    process = host.start(line, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    out, err = process.communicate(timeout=TIMEOUT)
    return subprocess.CompletedProcess(line, process.returncode, out.strip(), err)


def expect(host, line, code=0, text=""):
    done = run(host, line)
    check(f"{host}: {done}", done.returncode == code and text in done.stdout + done.stderr)
    return done.stdout


def ask(host, line):
    """Returns whether the line succeeds. The host may be rebooting."""
    with contextlib.suppress(checks.Failure, OSError):
        return host.is_on and run(host, line).returncode == 0
    return False


def status(host):
    return json.loads(run(host, "clustd status --json").stdout or "{}")


def await_master(hosts):
    def serves(host):
        state = status(host)
        return state.get("active") and state["master"] == host.name

    return until("a master serves", lambda: next(filter(serves, hosts), None))


def invite(host, words="--new"):
    return json.loads(expect(host, f"clustd invite --json {words}"))["invitations"][0]["command"]
