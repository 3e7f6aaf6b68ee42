#!/usr/bin/env python3
"""How long does a move keep the clients waiting that are already connected, and what does it cost to track them?

moves   Three servers in network namespaces run a service everywhere. Idle connections wait at the virtual IP during a switchover or a
        power cut. Each trial has a new cluster. It needs nginx and nftables, and keepalived for that contender.
nginx   The hosts of web_bench.py run Debian's nginx everywhere or on the master only, and clients read streams. It needs systemd.
cost    The CPU time and the memory of all of the master's clustd processes, with reset_connections on and off.
sockets The master's CPU time and a switchover, while other programs there have many sockets at the machine's own address.
drivers A switchover and a fence with many vip drivers. The client uses the last one, which stops first and starts last.

The downtime of new connections is the longest gap between the answers to a client that connects every 10 ms. The connected clients reconnect
at once, with the kernel's connect timeouts. "connected" is the time from the fault until the new master has served the last of them, and "lag"
is the part of that time after the end of the downtime. A client hangs if it is not served within --patience. An extra term is an election
that the move does not explain. All parts need root."""

import argparse
import contextlib
import functools
import os
import pathlib
import re
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import NamedTuple

import connected_load
import lan as lans
import web_bench
from connected_load import read_samples
from polling_client import AnswerLog, PollingClient
from rig import steps
from rig.checks import Failure, Timeout, check, run, until
from rig.hosts import Host, Lab
from rig.processes import die_with_parent, send_signal
from rig.sandbox import skip_without_sandboxes

FAULTS = ("switchover", "power cut")
CONTENDERS = ("on", "off", "keepalived")
LOAD = [sys.executable, "-B", connected_load.__file__]
NUMBER = 100  # The last byte of the virtual IP
FIRST_PORT = 7000
PORT_CONNECTIONS_MAX = 10_000  # Each port has its own processes, which keeps them within the limits on files and source ports.
COVERED_AGE = 2  # Seconds after which a connection is covered
STREAM_SITE = """server {
    listen 80 default_server;
    add_header X-Server $hostname;
    location = / { return 200 ok; }
    location = /stream { root /var/www; limit_rate 1k; }
}
"""


class Trial(NamedTuple):
    """Times are in seconds. `connected` and `lag` are None if a client hangs."""

    downtime: float
    connected: float | None
    lag: float | None
    hanging: int
    extra_terms: int = 0


class Load(NamedTuple):
    """The logs of the client processes, with the number of connections of each."""

    logs: dict[pathlib.Path, int]

    def count_unserved(self, without: int | None = None) -> int:
        """Connections to the server `without` do not count as served."""
        latest = [samples[-1].connections for samples in map(read_samples, self.logs) if samples]
        return sum(self.logs.values()) - sum(count for counts in latest for server, count in enumerate(counts) if server != without)

    def await_service(self, unserved_max: int = 0) -> None:
        until("the clients are served", lambda: self.count_unserved() <= unserved_max, 120, 0.2)

    def last_change(self) -> float:
        return max(read_samples(log)[-1].moment for log in self.logs)


def measure_move(poller: AnswerLog, load: Load, master: int, fault: Callable[[], object], patience: float) -> Trial:
    since = time.monotonic()
    fault()
    with contextlib.suppress(Timeout):
        until("the clients have moved", lambda: load.count_unserved(without=master) == 0, patience, 0.25)
    until("the service returns", lambda: poller.is_steady(1), 60, 0.1)
    answers = poller.answers(since - 0.05)
    downtime, returned = max((later - earlier, later) for earlier, later in zip([since - 0.05, *answers], answers))
    if hanging := load.count_unserved(without=master):
        return Trial(downtime, None, None, hanging)
    return Trial(downtime, load.last_change() - since, load.last_change() - returned, 0)


def summarize(times: list[float | None]) -> str:
    known = sorted(round(1000 * seconds) for seconds in times if seconds is not None)
    return f"{statistics.median(known):.0f} ms of {known}" if known else "-"


def report(title: str, trials: list[Trial]) -> None:
    print(f"{title}: new connections {summarize([trial.downtime for trial in trials])}; "
          f"connected {summarize([trial.connected for trial in trials])}; lag {summarize([trial.lag for trial in trials])}; "
          f"hanging {[trial.hanging for trial in trials]}; extra terms {[trial.extra_terms for trial in trials]}; "
          f"load average {os.getloadavg()[0]:.1f}", flush=True)


class Site:
    """A contender on a Lan, with a service on every server that has room for `capacity` connections."""

    def __init__(self, lan: lans.Lan, program: str, contender: str, capacity: int, earlier_drivers: str = "") -> None:
        self.lan = lan
        vip_keys = ", reset_connections: false" if contender == "off" else ""
        self.contender: lans.Clustd | lans.Keepalived = (lans.Keepalived(lan, NUMBER, is_tuned=False) if contender == "keepalived"
                                                         else lans.Clustd(lan, program, NUMBER, "2s", vip_keys=vip_keys, earlier_drivers=earlier_drivers))
        for host in lans.SERVERS:
            run(*lan.enter(host), "sysctl", "net.core.somaxconn=65535", "net.ipv4.tcp_max_syn_backlog=65535")
            lan.start(host, "nginx", lan.nginx(host))
            for port in self._shares(capacity):
                lan.start(host, f"serve{port}", [*LOAD, "serve", f"cm-{host + 1}", str(port)])
            self.contender.start(host)
        self.master = until("a server has the virtual IP", lambda: lan.holders(NUMBER), 60, 0.1)[0]
        until("a machine may fail", self.is_redundant, 60, 0.3)
        self._first_term = self._term(self.master)

    @staticmethod
    def _shares(connections: int) -> dict[int, int]:
        """Returns the number of connections for each port."""
        return {port: min(PORT_CONNECTIONS_MAX, connections - first)
                for port, first in enumerate(range(0, connections, PORT_CONNECTIONS_MAX), FIRST_PORT)}

    def is_redundant(self) -> bool:
        contender = self.contender
        return isinstance(contender, lans.Keepalived) or all(contender.status(host).get("can_lose") for host in lans.SERVERS)

    def _term(self, host: int) -> int:
        return 0 if isinstance(self.contender, lans.Keepalived) else int(self.contender.status(host)["term"])

    def count_terms(self) -> int:
        """Returns how many terms have begun since the start. keepalived has none."""
        return self._term((self.master + 1) % len(lans.SERVERS)) - self._first_term

    def connect(self, connections: int, rate: int = 0, host: int = lans.CLIENT, number: int = NUMBER) -> Load:
        """Connects from `host` to the address that ends with `number`."""
        shares = self._shares(connections)
        for port, count in shares.items():
            self.lan.start(host, f"load{port}", [*LOAD, "connect", f"{lans.PREFIX}{number}", str(port), str(count), f"--rate={rate // len(shares)}"])
        return Load({self.lan.folder / f"{host}-load{port}.log": count for port, count in shares.items()})

    def prepare(self, fault: str) -> Callable[[], object]:
        """A power cut only stops the processes, because closing their sockets would take CPU time from the other servers."""
        pids = self.lan.processes("", [self.master])

        def cut_power() -> None:
            self.lan.cut_off([self.master])
            send_signal(pids, signal.SIGSTOP)

        return cut_power if fault == "power cut" else lambda: self.contender.hand_over(self.master)


def try_move(options: argparse.Namespace, contender: str, connections: int, fault: str) -> Trial:
    with lans.open_lan() as lan:
        site = Site(lan, options.program, contender, connections)
        poller, load = PollingClient(lan, NUMBER), site.connect(connections)
        load.await_service()
        time.sleep(options.age)
        until("steady service", lambda: poller.is_steady(1), 60, 0.1)
        check(f"the master has changed needlessly with {connections} connections", lan.holders(NUMBER) == [site.master])
        trial = measure_move(poller, load, site.master, site.prepare(fault), options.patience)
        return trial._replace(extra_terms=max(0, site.count_terms() - 1))


def measure_moves(options: argparse.Namespace) -> None:
    contenders = options.only or CONTENDERS
    check("keepalived is not installed; choose the others with --only", "keepalived" not in contenders or shutil.which("keepalived"))
    for connections in options.connections:
        for contender in contenders:
            for fault in options.fault or FAULTS:
                report(f"{contender}, {connections} connections, {fault}", [try_move(options, contender, connections, fault) for _ in range(options.runs)])


@contextlib.contextmanager
def open_streams(lab: Lab, count: int) -> Iterator[Load]:
    path = lab.memory / "streams"
    command = ["nsenter", f"--net=/proc/{lab.hosts[-1].box.init}/ns/net", *LOAD, "connect", web_bench.VIP, "80", str(count), "--path=/stream"]
    with open(path, "wb") as log, subprocess.Popen(command, stdout=log, preexec_fn=die_with_parent) as process:
        try:
            yield Load({path: count})
        finally:
            process.kill()


def try_nginx(options: argparse.Namespace, servers: list[Host], poller: AnswerLog, fault: str) -> Trial:
    master = web_bench.await_master(servers, poller)
    with open_streams(master.lab, options.streams) as load:
        load.await_service()
        time.sleep(options.age)
        switch_over: Callable[[], object] = functools.partial(master.set_up, "clustd switchover")
        trial = measure_move(poller, load, servers.index(master), master.power_off if fault == "power cut" else switch_over, options.patience)
    if not master.is_on:
        master.boot()
    return trial


def measure_nginx(options: argparse.Namespace) -> None:
    skip_without_sandboxes()
    for placement in options.only or ("everywhere", "master-only"):
        with tempfile.TemporaryDirectory(prefix="clustd-lab-") as directory, contextlib.closing(Lab(pathlib.Path(directory), options.program)) as lab:
            servers = [lab.add_host() for _ in range(3)]
            web_bench.set_up(servers, is_everywhere=placement == "everywhere",
                             preparation=f"truncate -s 10M /var/www/stream; echo '{STREAM_SITE}' >/etc/nginx/sites-available/default")
            with web_bench.open_client(lab) as poller:
                for fault in options.fault or FAULTS:
                    report(f"nginx {placement}, {options.streams} streams, {fault}", [try_nginx(options, servers, poller, fault) for _ in range(options.runs)])


def cpu_seconds(pids: list[int]) -> float:
    return sum(int(file.read_text().split()[0]) for pid in pids for file in pathlib.Path(f"/proc/{pid}/task").glob("*/schedstat")) / 1e9


def anonymous_megabytes(pids: list[int]) -> float:
    """The program's own pages are left out, because all servers share them here."""
    rollups = "".join(pathlib.Path(f"/proc/{pid}/smaps_rollup").read_text() for pid in pids)
    return sum(map(int, re.findall(r"^Pss_Anon: +(\d+)", rollups, re.M))) * 1024 / 1e6


def measure_cpu_percent(pids: list[int], seconds: float) -> float:
    begin, before = time.monotonic(), cpu_seconds(pids)
    time.sleep(seconds)
    return 100 * (cpu_seconds(pids) - before) / (time.monotonic() - begin)


def measure_cost(options: argparse.Namespace) -> None:
    cases = [(count, 0) for count in options.connections] + [(5 * options.rate, options.rate)] * (options.rate > 0)
    for connections, rate in cases:
        for contender in options.only or ("on", "off"):
            with lans.open_lan() as lan:
                site = Site(lan, options.program, contender, connections)
                site.connect(connections, rate).await_service(unserved_max=rate)
                time.sleep(options.settle)
                pids = lan.processes(str(NUMBER), [site.master])
                percents = sorted(round(measure_cpu_percent(pids, options.seconds), 3) for _ in range(options.runs))
                print(f"{contender}, {connections} connections, {rate} new per second: {statistics.median(percents):.3f} % of a core of {percents}; "
                      f"{anonymous_megabytes(pids):.1f} MB; extra terms {site.count_terms()}; load average {os.getloadavg()[0]:.1f}", flush=True)


def measure_switchovers(site: Site, poller: AnswerLog, runs: int) -> str:
    """Each switchover leaves the site's first master, to which the service then returns."""
    assert isinstance(site.contender, lans.Clustd)
    clustd, pids = site.contender, site.lan.processes(str(NUMBER))

    def move(source: int, target: int) -> tuple[float, float, float]:
        until("steady service", lambda: site.is_redundant() and poller.is_steady(2), 120, 0.5)
        since, before = time.monotonic(), cpu_seconds(pids)
        clustd.hand_over(source, "--to", f"s{target}")
        duration = time.monotonic() - since
        until("the service returns", lambda: poller.is_steady(1), 120, 0.1)
        return duration, poller.longest_gap(since), cpu_seconds(pids) - before

    other, trials = (site.master + 1) % len(lans.SERVERS), []
    for _ in range(runs):
        trials.append(move(site.master, other))
        move(other, site.master)
    durations, downtimes, cpu_times = (summarize(list(column)) for column in zip(*trials))
    return f"switchover command {durations}; downtime {downtimes}; CPU time of all servers until 1 s later {cpu_times}"


def measure_sockets(options: argparse.Namespace) -> None:
    with lans.open_lan() as lan:
        site = Site(lan, options.program, "on", options.sockets // 2)
        site.connect(options.sockets // 2, host=site.master, number=site.master + 1).await_service()
        check("the master has changed needlessly", lan.holders(NUMBER) == [site.master])
        percent = measure_cpu_percent(lan.processes(str(NUMBER), [site.master]), options.seconds)
        print(f"{options.sockets} other sockets: {percent:.2f} % of a core; {measure_switchovers(site, PollingClient(lan, NUMBER), options.runs)}; "
              f"load average {os.getloadavg()[0]:.1f}", flush=True)


def measure_drivers(options: argparse.Namespace) -> None:
    for count in options.interfaces:
        names = ["eth0", *(f"v{i}" for i in range(1, count))]
        drivers = "  - {name: service, type: exec, run: [sleep, infinity]}\n"  # It cannot be suspended, so a partition causes a fence.
        drivers += "".join(f"  - {{name: net{i}, type: vip, address: 10.80.{i}.100/24, interface: {names[i % count]}}}\n" for i in range(options.drivers - 1))
        with lans.open_lan() as lan:
            for host in lans.SERVERS:
                run("ip", "-n", lan.namespace(host), "-batch", "-", text="".join(
                    f"link add {name} type veth peer name peer{name}\nlink set peer{name} up\nlink set {name} up\n" for name in names[1:]))
            site, poller = Site(lan, options.program, "on", 0, drivers), PollingClient(lan, NUMBER)
            switchovers = measure_switchovers(site, poller, options.runs)
            until("a machine may fail", site.is_redundant, 120, 0.5)
            lan.cut_off([site.master])
            until("a successor serves", lambda: set(lan.holders(NUMBER)) - {site.master} and poller.is_steady(3), 120, 0.5)
            is_late = "not everything has stopped" in (lan.folder / f"{site.master}-{NUMBER}.log").read_text()
            print(f"{options.drivers} vip drivers on {count} interfaces: {switchovers}; the fence is {'LATE' if is_late else 'in time'}; "
                  f"load average {os.getloadavg()[0]:.1f}", flush=True)


def positive(text: str) -> int:
    if int(text) < 1:
        raise argparse.ArgumentTypeError("must be at least 1")
    return int(text)


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parts = parser.add_subparsers(dest="part", required=True)
    moves, nginx, cost = parts.add_parser("moves"), parts.add_parser("nginx"), parts.add_parser("cost")
    sockets, drivers = parts.add_parser("sockets"), parts.add_parser("drivers")
    for part, measure, choices in ((moves, measure_moves, CONTENDERS), (nginx, measure_nginx, ("everywhere", "master-only")), (cost, measure_cost, ("on", "off")),
                                   (sockets, measure_sockets, ()), (drivers, measure_drivers, ())):
        part.set_defaults(measure=measure)
        part.add_argument("--program", required=True, type=lambda path: str(pathlib.Path(path).resolve()), help="clustd")
        part.add_argument("--runs", type=positive, default=7)
        if choices:
            part.add_argument("--only", action="append", choices=choices, help="default: all")
    for part in moves, nginx:
        part.add_argument("--fault", action="append", choices=FAULTS, help="default: both")
        part.add_argument("--age", type=float, default=COVERED_AGE, help="seconds from the last connection to the fault")
        part.add_argument("--patience", type=float, default=20, help="seconds after which a client hangs")
    moves.add_argument("--connections", type=positive, nargs="+", default=[100, 10_000, 100_000])
    nginx.add_argument("--streams", type=positive, default=5)
    cost.add_argument("--connections", type=int, nargs="*", default=[0, 10_000, 100_000])
    cost.add_argument("--rate", type=int, default=1000, help="new connections per second in the last case, each open for 5 s; 0 omits it")
    cost.add_argument("--settle", type=float, default=12, help="seconds before the first run")
    for part in cost, sockets:
        part.add_argument("--seconds", type=positive, default=10, help="length of a measurement of CPU time")
    sockets.add_argument("--sockets", type=positive, default=100_000)
    drivers.add_argument("--drivers", type=positive, default=250)
    drivers.add_argument("--interfaces", type=positive, nargs="+", default=[1, 50])
    return parser.parse_args()


def main() -> None:
    options = parse_options()
    steps.exit_on_signals()
    options.measure(options)


if __name__ == "__main__":
    try:
        main()
    except Failure as failure:
        sys.exit(f"{sys.argv[0]}: {failure}")
