#!/usr/bin/env python3
"""Do `init` and `join` encrypt and authenticate replication, and keep closed what the administrator has closed?

The database is a plain data directory without TLS, so every repair also replaces its configuration files.
"""

import re
import sys

from rig import ROOT, checks, hosts, steps
from rig.hosts import AS_POSTGRES, CONFIG, DATABASE_UNIT, PSQL
from rig.shell import expect, invite, run, status, until

VIP = f"{hosts.NETWORK}.100"
DATA = "/var/lib/postgresql/data"
PROGRAMS = f"{AS_POSTGRES} /usr/lib/postgresql/{hosts.VERSION}/bin"
INIT = f"clustd init --yes --vip {VIP}/24 --postgresql {DATA}"
WRITE = f"{PSQL} 'INSERT INTO orders VALUES (1)'"
STARTED = f"{PSQL} 'SELECT pg_postmaster_start_time()'"


def allow_nonlocal_bind(host):
    checks.run("nsenter", "--target", host.box.init, "--net", "tee", "/proc/sys/net/ipv4/ip_nonlocal_bind", text="1")


def configure(host, line, action="restart"):
    expect(host, f'echo "{line}" >>{DATA}/postgresql.conf; {PROGRAMS}/pg_ctl -D {DATA} -l {DATA}/postmaster.log {action}')


class Story:
    def __init__(self, lab):
        self.first, self.second, self.third = self.hosts = [lab.add_host() for _ in range(3)]

    def await_replicas(self, primary, is_encrypted=True):
        query = f"{PSQL} \"SELECT ssl FROM pg_stat_replication JOIN pg_stat_ssl USING (pid) WHERE state = 'streaming'\""
        until(f"two replicas stream from {primary}", lambda: run(primary, query).stdout.split() == ["t" if is_encrypted else "f"] * 2)
        until("the cluster can lose a machine", lambda: status(primary).get("can_lose"))

    def read_through_the_vip(self):
        expect(self.third, f"PGPASSWORD=app psql -XAt 'host={VIP} user=app dbname=postgres sslmode=require' -c 'SELECT 42'", text="42")

    def set_up(self):
        for host in self.hosts:
            host.boot()
            expect(host, f"systemctl stop {DATABASE_UNIT}")
        expect(self.first, f"{PROGRAMS}/initdb --no-sync --wal-segsize=1 {DATA}; echo 'hostssl all app all md5' >>{DATA}/pg_hba.conf")
        configure(self.first, "password_encryption = md5", "start")
        expect(self.first, f"{PSQL} \"CREATE TABLE orders (id int); CREATE USER app PASSWORD 'app'\"")

    @steps.required
    def init_keeps_the_addresses_and_asks_about_dormant_rules(self):
        first = self.first
        configure(first, f"listen_addresses = 'localhost, {first.address}'")
        expect(first, f"{INIT} --activate-tls-rules", 1, f"lacks the virtual IP {VIP}")
        configure(first, f"listen_addresses = 'localhost, {first.address}, {self.second.address}, {VIP}'")
        expect(first, f"{INIT} --activate-tls-rules", 1, "ip_nonlocal_bind=1")
        allow_nonlocal_bind(first)
        expect(first, INIT, 1, "hostssl all app all md5")
        expect(first, f"test ! -e {CONFIG}; {INIT} --activate-tls-rules", text="self-signed certificate")
        self.read_through_the_vip()
        expect(first, f"ip address add {hosts.NETWORK}.200/32 dev lo; pg_isready -h {hosts.NETWORK}.200", 2)

    @steps.required
    def join_needs_its_address_in_the_list(self):
        for host in self.second, self.third:
            allow_nonlocal_bind(host)
        expect(self.second, invite(self.first))
        expect(self.third, invite(self.first), 1, f"lacks this machine's address {self.third.address}")
        expect(self.first, f"sed -i 's/localhost,/& {self.third.address},/' {CONFIG}; clustd apply")
        expect(self.third, invite(self.first))
        self.await_replicas(self.first)

    def a_diverged_primary_is_rewound_over_tls(self):
        first = self.first
        first.set_cut_off(True)
        run(first, f"{PSQL} 'SET synchronous_commit = local; INSERT INTO orders VALUES (2)'")
        primary = until("a failover", lambda: next((host for host in self.hosts[1:] if (now := status(host)).get("master") == host.name and now["active"]), None))
        expect(primary, WRITE)
        self.read_through_the_vip()
        first.set_cut_off(False)
        self.await_replicas(primary)
        expect(first, f"cat {DATA}/backup_label.old", text="pg_rewind")
        expect(primary, f"clustd switchover --to {first.name}")
        self.await_replicas(first)

    def the_recipe_encrypts_an_existing_cluster(self):
        required, preferred = re.findall(r"```yaml\n *(connection: .*)\n", (ROOT / "docs/SECURITY.md").read_text())
        expect(self.first, f"sed -i '/connection:/d' {CONFIG}; clustd apply", 3, f"add '{required}'")
        for host in self.hosts:
            expect(host, f"sed -i '/connection:/d' {CONFIG}; clustd reload")
        self.await_replicas(self.master(), is_encrypted=False)
        expect(self.first, "clustd doctor | grep 'replication is unencrypted'")
        expect(self.first, f"sed -i '/type: postgresql/a\\    {preferred}' {CONFIG}; clustd apply")
        until("doctor finds TLS everywhere", lambda: "unencrypted" not in run(self.first, "clustd doctor").stdout, interval=1)
        self.await_replicas(self.master())
        started = expect(self.master(), STARTED)
        expect(self.first, f"sed -i 's/connection:.*/{required}/' {CONFIG}; clustd apply")
        until("the primary has restarted", lambda: run(self.master(), STARTED).stdout not in ("", started))
        self.await_replicas(self.master())
        expect(next(host for host in self.hosts if host is not self.master()), f"{PSQL} 'SHOW primary_conninfo'", text="channel_binding=require")

    def master(self):
        return until("a primary", lambda: next((host for host in self.hosts if run(host, f"{PSQL} 'SELECT pg_is_in_recovery()'").stdout == "f"), None))

    def leave_keeps_tls(self):
        expect(self.master(), "clustd leave --all --yes", text="keeps TLS on")
        self.read_through_the_vip()

    STEPS = (set_up, init_keeps_the_addresses_and_asks_about_dormant_rules, join_needs_its_address_in_the_list, a_diverged_primary_is_rewound_over_tls,
             the_recipe_encrypts_an_existing_cluster, leave_keeps_tls)


if __name__ == "__main__":
    parser = steps.parser(__doc__, Story.STEPS)
    parser.add_argument("--program", required=True)
    sys.exit(hosts.play(Story.STEPS, parser.parse_args(), Story, has_postgresql=True))
