#!/usr/bin/python3
"""How many HTTP requests does a planned move fail, and how long does a new connection wait?

Three Debian hosts run nginx with the manual's settings, and a backend. A fourth runs the clients of drain_clients.py, of which 16 nearly always
have a slow request in flight. The downtime is the longest gap between the answers to a further client, which connects every 10 ms.
A connection whose SYN is lost in that gap waits for a second, so the repeated SYNs are counted too.

drain           `clustd switchover` in a cluster from `init --everywhere --drain 15s`
reset           the same without `--drain`
keepalived      a restart of keepalived on its master
rolling-update  the script reboots all three hosts of the cluster `drain`

It needs root, mmdebstrap and python3-pycurl. With `drain` and `rolling-update`, the exit code is 1 if a request has failed."""

import argparse
import collections
import contextlib
import dataclasses
import functools
import json
import os
import pathlib
import shutil
import statistics
import sys
import time
from typing import Any

from drain_clients import BIG_FILE, HOME_PAGE, Outcome, running_clients
from rig import ROOT, debian_host
from rig.checks import Failure, check, run, until
from rig.hosts import CONFIG, Host, Lab
from rig.network import Relay
from rig.sandbox import ROOT_SHELL
from web_bench import VIP, polling

PACKAGES = ["keepalived", "nftables", "nginx", "openssh-server", "openssl", "procps", "python3", "systemd-sysv"]
DRAIN_SECONDS = 15
FILES = {
    "etc/nginx/sites-available/default": f"""server {{
    listen 80 default_server;
    listen 443 ssl http2 default_server;
    ssl_certificate site.crt;
    ssl_certificate_key site.key;
    keepalive_time 2s; keepalive_timeout 5s; client_header_timeout 5s;
    root /var/www/html;
    access_log off;
    client_max_body_size 10m;
    location = / {{ return 200 {HOME_PAGE.decode()}; }}
    location = /big {{ limit_rate 1m; }}
    location /slow/ {{ proxy_pass http://127.0.0.1:8000; }}
}}
""",
    "etc/systemd/system/backend.service":
        "[Unit]\nBefore=nginx.service\n[Service]\nExecStart=python3 /opt/drain_backend.py\n[Install]\nWantedBy=multi-user.target\n",
    "etc/keepalived/keepalived.conf":
        f"vrrp_instance web {{\n state BACKUP\n nopreempt\n interface eth0\n virtual_router_id 7\n virtual_ipaddress {{\n  {VIP}/24\n }}\n}}\n",
}
PREPARE = """
touch /dev/null # The root has no devices until it boots.
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=web -keyout /etc/nginx/site.key -out /etc/nginx/site.crt
ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/test-key
install -D -m 644 /etc/ssh/test-key.pub /root/.ssh/authorized_keys
echo "* $(cat /etc/ssh/ssh_host_ed25519_key.pub)" >/etc/ssh/ssh_known_hosts
echo 'IdentityFile /etc/ssh/test-key' >/etc/ssh/ssh_config.d/test.conf
systemctl disable keepalived e2scrub_reap
systemctl enable backend
"""


def prepare_root(root: pathlib.Path) -> None:
    for path, text in FILES.items():
        (root / path).write_text(text)
    (root / "var/www/html/big").write_bytes(BIG_FILE)
    shutil.copy(ROOT / "bench/drain_backend.py", root / "opt")
    shutil.copytree(ROOT / "resources/scripts", root / "usr/local/bin", dirs_exist_ok=True)
    run("chroot", root, "sh", "-ec", PREPARE)


@dataclasses.dataclass(frozen=True)
class Move:
    outcomes: list[Outcome]
    downtime_ms: int
    repeated_syns: int


class Site:
    def __init__(self, lab: Lab, options: argparse.Namespace) -> None:
        self.lab, self.contender = lab, options.contender
        self.servers = [lab.add_host() for _ in range(3)]
        self.client = lab.add_host("client")
        self.url = f"{'https' if options.http2 else 'http'}://{VIP}"
        for host in lab.hosts:
            host.port = f"p{host.serial}"  # The relay expects this name.
            host.boot()
        for host in self.servers:
            host.set_up("systemctl start backend nginx" + " keepalived" * (self.contender == "keepalived"))
        if self.contender != "keepalived":
            self._create_cluster(options.failover_within)

    def _create_cluster(self, failover_within: str) -> None:
        first = self.servers[0]
        drain = f"--drain {DRAIN_SECONDS}s" * (self.contender != "reset")
        first.set_up(f"clustd init --yes --vip {VIP}/24 --service nginx --everywhere {drain}")
        first.set_up(f"sed -i '/^cluster:/a\\  failover_within: {failover_within}' {CONFIG}; systemctl restart clustd; clustd status --wait 1m --for served")
        for host in self.servers[1:]:
            host.set_up(json.loads(first.set_up("clustd invite --json --new 2>/dev/null"))["invitations"][0]["command"])

    def delay_cables(self, relay: Relay, milliseconds: float) -> None:
        """Each packet passes two cables, so each cable gets half of the delay."""
        switch = self.lab.switches[0]
        relay.prioritize()
        for host in self.lab.hosts:
            switch.ip(f"link add d{host.serial} up type veth peer name e{host.serial}", f"link set e{host.serial} up")
            relay.ask(f"on {host.serial} {milliseconds / 2} 0 0")
            switch.ip(f"link set {host.port} nomaster", f"link set d{host.serial} master {switch.name}")

    def find_master(self, candidates: list[Host]) -> Host:
        return until("a host has the virtual IP", lambda: next((host for host in candidates if f" {VIP}/" in host.set_up("ip -o address show eth0")), None))

    def await_readiness(self) -> Host:
        """Returns the master, once it can hand over."""
        if self.contender == "keepalived":
            time.sleep(5)  # A restarted keepalived reports nothing that shows when it has heard the master.
        else:
            self.servers[0].set_up("clustd status --wait 2m")
        return self.find_master(self.servers)

    def count_repeated_syns(self) -> int:
        names, values = pathlib.Path(f"/proc/{self.client.box.init}/net/netstat").read_text().splitlines()[:2]
        return int(values.split()[names.split().index("TCPSynRetrans")])

    def measure_move(self) -> Move:
        master, earlier_syns = self.await_readiness(), self.count_repeated_syns()
        with running_clients(self.url, self.client.box.init) as outcomes:
            with polling(self.lab, self.client) as answers:
                until("the site answers", lambda: answers.answers(0))
                begin = time.monotonic()
                master.set_up("systemctl restart keepalived" if self.contender == "keepalived" else "clustd switchover")
                self.find_master([host for host in self.servers if host is not master])
                moved = time.monotonic()
                until("the new master answers", lambda: answers.answers(moved + 0.1))
                downtime = answers.longest_gap(begin)
            time.sleep(DRAIN_SECONDS + 2 if self.contender == "drain" else 3)
        return Move(outcomes, round(1000 * downtime), self.count_repeated_syns() - earlier_syns)

    def measure_rolling_update(self) -> list[Outcome]:
        self.await_readiness()
        with running_clients(self.url, self.client.box.init) as outcomes:
            script = [*self.client.box.nsenter(), *ROOT_SHELL, "-c", f"rolling-update true {' '.join(host.address for host in self.servers)}"]
            print(run(*script, timeout=1800), end="")
        check("a host has not rebooted exactly once", all(host.boots == 2 for host in self.servers))
        return outcomes


def report(title: str, outcomes: list[Outcome]) -> int:
    """Returns the number of failed requests."""
    failures = collections.Counter(f"{one.kind} {one.error}" for one in outcomes if one.error)
    print(f"{title}: {failures.total()} of {len(outcomes)} requests failed", *(f"{count} {what}" for what, count in sorted(failures.items())), sep="; ", flush=True)
    return failures.total()


def measure(site: Site, count: int) -> int:
    """Returns the number of failed requests."""
    if site.contender == "rolling-update":
        return report(site.contender, site.measure_rolling_update())
    moves, failures = [], []
    for number in range(1, count + 1):
        moves.append(move := site.measure_move())
        failures.append(report(f"move {number}, downtime {move.downtime_ms} ms, {move.repeated_syns} repeated SYNs", move.outcomes))
    print(f"{site.contender}: {sum(len(move.outcomes) for move in moves)} requests")
    for name, values in (("failed requests", failures), ("downtime in ms", [move.downtime_ms for move in moves]),
                         ("repeated SYNs", [move.repeated_syns for move in moves])):
        print(f"{name} per move: median {statistics.median(values):g} of {sorted(values)}")
    return sum(failures)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("contender", choices=("drain", "reset", "keepalived", "rolling-update"))
    parser.add_argument("--program", required=True, help="clustd")
    parser.add_argument("--moves", type=int, default=20)
    parser.add_argument("--http2", action="store_true", help="use TLS and HTTP/2")
    parser.add_argument("--delay", type=float, default=0, metavar="MS", help="the one-way delay between any two hosts")
    parser.add_argument("--failover-within", default="2s", metavar="TIME", help="raise it on a busy host")
    options = parser.parse_args()
    if options.moves < 1 or options.delay < 0:
        parser.error("--moves must be at least 1, and --delay at least 0")
    if options.delay and options.contender == "rolling-update":
        parser.error("a reboot replaces the host's cable, so --delay does not apply to rolling-update")
    with contextlib.ExitStack() as stack:
        root = stack.enter_context(debian_host.temporary_root(options.program, PACKAGES))
        prepare_root(root)
        host_type: Any = functools.partial(debian_host.RebootingHost, root)
        site = Site(stack.enter_context(contextlib.closing(Lab(root.parent, options.program, host_type=host_type))), options)
        if options.delay:
            site.delay_cables(stack.enter_context(contextlib.closing(Relay(f"/proc/{os.getpid()}/ns/net"))), options.delay)
        failures = measure(site, options.moves)
    return int(failures > 0 and options.contender in ("drain", "rolling-update"))


if __name__ == "__main__":
    try:
        sys.exit(main())
    except Failure as failure:
        sys.exit(f"{sys.argv[0]}: {failure}")
