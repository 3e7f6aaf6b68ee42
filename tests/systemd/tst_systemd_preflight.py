#!/usr/bin/env python3
"""Does the status name a follower whose nginx or provider would fail the clients? Does that follower still take over?

    tst_systemd_preflight.py --program build/dev/bin/clustd

Exit codes: 0 passed, 1 failed, 77 not possible here (not root, no systemd, no namespaces, or a missing program).
"""

import http.server
import json
import shutil
import sys
import threading

from rig import checks, hosts, steps
from rig.checks import check
from rig.shell import expect, invite, run, status, until

PROVIDER = f"{hosts.NETWORK}.250"
DRIVER = (f"  - {{name: provider, type: webhook, url: 'http://{PROVIDER}/', body: '{{target}}', headers: {{Content-Type: text/plain}}, "
          "target: {cm-1: 1, cm-2: 2, cm-3: 3}, read_back: {field: server}}\n")
FIREWALL = "add table inet f; add chain inet f i { type filter hook input priority 0; }; add rule inet f i iif eth0 tcp dport 80 drop"


class Provider(http.server.BaseHTTPRequestHandler):
    holder = 0
    is_read_only = False

    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps({"server": Provider.holder}).encode())

    def do_POST(self):
        wanted = int(self.rfile.read(int(self.headers["Content-Length"])))
        if not Provider.is_read_only:
            Provider.holder = wanted
        self.send_response(403 if Provider.is_read_only else 200)
        self.end_headers()

    def log_message(self, *_):
        pass


def await_problem(host, code, machine, text=""):
    until(f"{code} on {machine}",
          lambda: any(one["code"] == code and machine in one["machines"] and text in one["cause"] for one in status(host).get("problems", [])))


@steps.required
def set_up(lab):
    checks.run("ip", "address", "add", f"{PROVIDER}/24", "dev", "side0")
    threading.Thread(target=http.server.ThreadingHTTPServer((PROVIDER, 80), Provider).serve_forever, daemon=True).start()
    first, *others = (lab.add_host() for _ in range(3))
    for host in lab.hosts:
        host.boot()
        host.install("nginx.service", "/etc/nginx")
        host.set_up("mkdir -p /var/www/html /var/log/nginx /var/lib/nginx; touch /var/www/html/index.html; systemctl enable --now nginx")
    expect(first, "clustd init --yes --service nginx --everywhere", text="nginx -t")
    for host in others:
        expect(host, invite(first))
    first.write(hosts.CONFIG, first.read(hosts.CONFIG) + DRIVER)
    expect(first, "clustd apply --yes && clustd status --wait 100s && clustd switchover --if-needed --to cm-1")
    until("the assignment", lambda: Provider.holder == 1)


def a_customized_unit_gets_no_test(lab):
    master = lab.hosts[0]
    drop_in = "/etc/systemd/system/nginx.service.d/own.conf"
    check("doctor warns of a packaged unit", "may harm" not in run(master, "clustd doctor").stdout)
    master.write(drop_in, "[Service]\nEnvironment=SITE=shop\n")
    expect(master, "systemctl daemon-reload; clustd doctor | grep '^warning *preflight'", text=drop_in)
    proposal = expect(master, "clustd init --service nginx --everywhere 2>&1", 1, "no 'preflight' is written")
    check(proposal, "unit: nginx" in proposal.replace("'", "") and "preflight:" not in proposal)
    expect(master, f"rm {drop_in}; systemctl daemon-reload")


def a_mistyped_instance_is_not_the_default_one(lab):
    expect(lab.hosts[1], "! clustd -i nope maintenance on 2>&1", text="nope.yml: does not exist")


def a_drill_fails_if_the_clients_do_not_move(lab):
    master = lab.hosts[0]
    Provider.is_read_only = True
    expect(master, "clustd status --wait 100s && clustd drill --to cm-2", 1, "provider failed on cm-2")
    await_problem(master, "cannot-serve", "cm-2", "did not move the clients")
    expect(master, "clustd reset-failed cm-2 && clustd status --wait 100s")


@steps.required
def unready_followers_are_named(lab):
    master, second, third = lab.hosts
    expect(second, f"nft '{FIREWALL}'")
    for host in master, third:
        host.write("/etc/nginx/conf.d/tuning.conf", "gzip of;\n")
    await_problem(master, "cannot-serve", "cm-2", "port 80/tcp answers on the master")
    await_problem(master, "cannot-serve", "cm-3", "preflight")
    await_problem(master, "preflight-failed", "cm-1")
    remedy = next(one["remedy"] for one in status(master)["problems"] if one["code"] == "cannot-serve" and "cm-3" in one["machines"])
    check(remedy, "key 'preflight'" in remedy and "'journalctl -u preflight-clustd-nginx' on cm-3," in remedy and remedy.count("cm-3") == 1)
    check("a failover is promised", status(master)["can_lose"] == 0)
    for command in "switchover", "switchover --to cm-2", "maintenance on":
        expect(master, f"clustd {command}", 1, "--ignore-preflight")
    expect(master, "clustd switchover --to cm-2 --ignore-preflight --dry-run")


def stranded_clients_are_an_outage(lab):
    master, second, _ = lab.hosts
    Provider.is_read_only = True
    master.power_off()
    await_problem(second, "address-down", "cm-2", "provider")
    check("the verdict is no outage", run(second, "clustd status").returncode == 6)


STORY = [set_up, a_customized_unit_gets_no_test, a_mistyped_instance_is_not_the_default_one, a_drill_fails_if_the_clients_do_not_move,
         unready_followers_are_named, stranded_clients_are_an_outage]

if __name__ == "__main__":
    parser = steps.parser(__doc__, STORY)
    parser.add_argument("--program", required=True)
    steps.skip_unless(all(map(shutil.which, ("/usr/sbin/nginx", "nft", "curl"))), "nginx, nftables and curl")
    sys.exit(hosts.play(STORY, parser.parse_args()))
