#!/usr/bin/env python3
"""How long does a client get no answer from the web server of the README's example?

Three hosts with systemd and Debian's nginx are set up with the README's `init` command, and with the join commands that it prints.
A client on a fourth host connects every 10 ms. It needs root, systemd and nginx."""

import argparse
import contextlib
import pathlib
import re
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator

import polling_client
from polling_client import AnswerLog
from rig import ROOT, steps
from rig.checks import Failure, check, until
from rig.hosts import NETWORK, Host, Lab
from rig.processes import die_with_parent
from rig.sandbox import skip_without_sandboxes

VIP = f"{NETWORK}.100"


def set_up(servers: list[Host], is_everywhere: bool = True, preparation: str = "true") -> None:
    """`preparation` is a shell line that each host runs before nginx starts."""
    for host in servers:
        host.boot()
        host.install("nginx.service", "/etc/nginx", "/var/lib/nginx", "/var/log/nginx", "/var/www")
        host.set_up(preparation)
        if is_everywhere or host is servers[0]:
            host.set_up("systemctl start nginx")
    [init] = re.findall(r"^ *(clustd init .*)$", (ROOT / "README.md").read_text(encoding="utf-8"), re.M)
    if not is_everywhere:
        init = init.replace(" --everywhere", "")
    print(init, flush=True)
    output = servers[0].set_up(init.replace("10.0.0.100", VIP) + " --yes")
    for host, join in zip(servers[1:], re.findall(r"clustd join ws://.*", output), strict=True):
        host.set_up(join)


@contextlib.contextmanager
def polling(lab: Lab, host: Host) -> Iterator[AnswerLog]:
    """Runs polling_client.py in the network of `host`."""
    path = lab.memory / "answers"
    command = ["nsenter", f"--net=/proc/{host.box.init}/ns/net", sys.executable, polling_client.__file__, VIP]
    with open(path, "wb") as log, subprocess.Popen(command, stdout=log, preexec_fn=die_with_parent) as process:
        try:
            yield AnswerLog(path)
        finally:
            process.kill()


def open_client(lab: Lab) -> contextlib.AbstractContextManager[AnswerLog]:
    host = lab.add_host("client")
    host.boot()
    return polling(lab, host)


def holds_address(host: Host) -> bool:
    return host.is_on and f" {VIP}/" in host.set_up("ip -o address")


def await_master(servers: list[Host], client: AnswerLog) -> Host:
    """Waits until the master serves steadily and may fail."""
    master = until("a host has the virtual IP", lambda: [host for host in servers if holds_address(host)])[0]
    until("a machine may fail", lambda: re.match(r"OK: .*can lose 1", master.set_up("clustd status || true")), 60, 0.3)
    time.sleep(1.5)  # A machine that has just started does not vote yet (V3).
    until("steady service", lambda: client.is_steady(1))
    return master


def measure(servers: list[Host], client: AnswerLog, fault: str) -> float:
    """Returns the longest time between two answers, in seconds."""
    master = await_master(servers, client)
    since = time.monotonic() - 0.05
    if fault == "power cut":
        master.power_off()
    else:
        master.set_up("clustd switchover")
    time.sleep(1)
    until("the service returns", lambda: client.is_steady(1), 60, 0.1)
    downtime = client.longest_gap(since)
    check(f"the virtual IP has not left {master}", not holds_address(master))
    if not master.is_on:
        master.boot()
    return downtime


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--program", required=True, help="clustd")
    parser.add_argument("--runs", type=int, default=7)
    options = parser.parse_args()
    if options.runs < 1:
        parser.error("--runs must be at least 1")
    skip_without_sandboxes()
    steps.exit_on_signals()
    with tempfile.TemporaryDirectory(prefix="clustd-lab-") as directory, contextlib.closing(Lab(pathlib.Path(directory), options.program)) as lab:
        servers = [lab.add_host() for _ in range(3)]
        set_up(servers)
        with open_client(lab) as client:
            for fault in ("power cut", "switchover"):
                times = sorted(round(1000 * measure(servers, client, fault)) for _ in range(options.runs))
                print(f"{fault}: median {statistics.median(times):.0f} ms of {times}", flush=True)


if __name__ == "__main__":
    try:
        main()
    except Failure as failure:
        sys.exit(f"{sys.argv[0]}: {failure}")
