"""One sandbox, or after connect() three as hosts of one network: a bridge in the first one's namespace, with .1, .2 and .3 of `net` on eth0."""

import json
import os

from . import checks, steps
from .checks import check
from .sandbox import ROOT_SHELL, Sandbox, skip_without_sandboxes
from .switch import Switch

FILE = "/etc/clustd/config.yml"
NET = "10.77.0"
hosts = []  # The first is the sandbox that play() made


def run(box, line, timeout=60):
    """As root types it there."""
    return box.enter(*ROOT_SHELL, "-c", line, timeout=timeout)


def good(box, line, timeout=60):
    answer = run(box, line, timeout)
    check(f"{line}: {answer.returncode} {answer.stdout}{answer.stderr}", answer.returncode == 0)
    return answer.stdout


def refused(box, line, code, says):
    """Nothing may be written then."""
    answer = run(box, line)
    check(f"{line}: ended with {answer.returncode}, not {code}: {answer.stdout}{answer.stderr}",
        answer.returncode == code)
    check(f"{line}: does not say '{says}': {answer.stderr}", says in answer.stderr)
    check(f"{line}: wrote {FILE}", run(box, "ls /etc/clustd/* /etc/clustd/.*.new").stdout == "")


def status(box):
    return json.loads(run(box, "clustd status --json").stdout or "{}")


def kill(box, number, name):
    """To the processes of that name in the unit of clustd: guard, daemon (a child) and fencer."""
    pids = [pid for pid, of in box.members().items() if of in name]
    check(f"none of {name} is there: {box.members()}", pids)
    box.kill(number, pids)


def address(index):
    return f"{NET}.{index + 1}"


def ip(box, words):
    """In the network of @p box, with the process numbers of this host."""
    checks.run("nsenter", "--target", box.init, "--net", "ip", *words.split())


def connect(first, net, prepare):
    """@param prepare changes the files of the other two before they start"""
    switch = Switch("eth0", ["nsenter", "--target", first.init, "--net"])
    switch.ip(f"address add {net}.1/24 dev eth0")
    for index in (1, 2):
        box = Sandbox(first.path("programs/clustd"), first.path("programs/stamp_service"))
        hosts.append(box)
        prepare(box)
        box.start()
        switch.connect(f"port{index}", f"/proc/{box.init}/ns/net", f"{net}.{index + 1}")


def play(doc, story, prepare=lambda box: None):
    """Runs the story on the first sandbox, whose files `prepare` changes before it starts. Returns the exit code."""
    parser = steps.parser(doc, story)
    parser.add_argument("--program", required=True, help="clustd")
    parser.add_argument("--service", required=True, help="stamp_service of the tests")
    parser.add_argument("--keep", action="store_true", help="print the log of systemd at the end")
    options = parser.parse_args()
    skip_without_sandboxes()
    steps.exit_on_signals()
    os.umask(0o022)  # Programs of other users read their files in the sandbox.
    hosts.append(first := Sandbox(options.program, options.service))
    code = 1
    try:
        prepare(first)
        first.start()
        if (code := steps.run(story, options, first)) and first.init:
            print(first.systemctl("status", "clustd.service").stdout)
        return code
    finally:
        logs = [(box.read("log") + box.read("exchange/console") + box.read("exchange/log"))[-6000:] for box in hosts]
        for box in hosts:
            box.close()
        if code or options.keep:
            print(*(f"---- host {number} ----\n{log}" for number, log in enumerate(logs, 1)), sep="\n")
