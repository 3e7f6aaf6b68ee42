#!/usr/bin/env python3
"""Do the commands of docs/PATRONI.md move a database from Debian's Patroni to clustd and back, with all its rows?

The layout `debian` comes from pg_createconfig_patroni and is asynchronous. In the layout `initdb`, Patroni creates the data
directory itself, replication is synchronous, and the commands get the replacements that the page lists.
"""

import contextlib
import functools
import json
import os
import re
import shutil
import sys

from rig import ROOT, debian_host, steps
from rig.checks import check
from rig.checks import run as run_here
from rig.hosts import CONFIG, Lab
from rig.shell import expect, run, until

PAGE = (ROOT / "docs/PATRONI.md").read_text()
PACKAGES = [*debian_host.PACKAGES, "postgresql", "patroni", "python3-etcd", "etcd-server"]
LAYOUTS = ("debian", "initdb")
VIP = "10.0.0.100"
PATRONICTL = "patronictl -c /etc/patroni/15-main.yml"
ETCD = """ETCD_LISTEN_CLIENT_URLS=http://10.0.0.9:2379
ETCD_ADVERTISE_CLIENT_URLS=http://10.0.0.9:2379
"""
DEBIAN_SETUP = """
printf 'etcd3:\\n  host: 10.0.0.9:2379\\n' >/etc/patroni/dcs.yml
sed -i -e 's/loop_wait: 10/loop_wait: 2/' -e '/^#.*host *all *all *@NETWORK@/s/#//' /etc/patroni/config.yml.in
pg_createconfig_patroni --hostip={address} --network=10.0.0.0/24 --port=5432 15 main
"""


def code_blocks(heading):
    """Returns {step number: [commands of each code block]} for a section of the page."""
    section = PAGE.split(f"\n## {heading}\n")[1].split("\n#")[0]
    parts = re.split(r"(?m)^(\d+)\. ", section)
    return {int(number): re.findall(r"(?s)```\w+\n(.*?)\s*```", text) for number, text in zip(parts[1::2], parts[2::2])}


def initdb_config(host, version):
    return {
        "scope": "SCOPE",
        "name": host.name,
        "restapi": dict.fromkeys(("listen", "connect_address"), f"{host.address}:8008"),
        "etcd3": {"host": "10.0.0.9:2379"},
        "bootstrap": {"dcs": {"loop_wait": 2, "synchronous_mode": True}, "initdb": ["data-checksums"], "pg_hba": ["host all,replication all 10.0.0.0/24 md5"]},
        "postgresql": {
            **dict.fromkeys(("listen", "connect_address"), f"{host.address}:5432"),
            "data_dir": "/srv/pgdata",
            "bin_dir": f"/usr/lib/postgresql/{version}/bin",
            "authentication": {"superuser": {"username": "postgres", "password": "secret"}, "replication": {"username": "replicator", "password": "secret"}},
        },
    }


class Migration:
    """Three database machines, and a fourth host with etcd and the client."""

    def __init__(self, lab, layout, version):
        self.layout, self.version = layout, version
        self.machines = [lab.add_host(f"cm-{number}", f"10.0.0.{number}") for number in (1, 2, 3)]
        self.client = lab.add_host("client", "10.0.0.9")
        self.rows = 0

    def adapt(self, commands):
        if self.layout == "initdb":
            table = PAGE.split("| replace | with |")[1].split("\n\n")[0]
            for printed, replacement in re.findall(r"\| `(.*)` \| `(.*)` \|", table):
                commands = commands.replace(printed, replacement)
        return re.sub(r"\b15\b", self.version, commands)

    def type(self, commands, *machines):
        return "".join(expect(host, self.adapt(commands)) for host in machines)

    def query(self, address, sql):
        return run(self.client, f"PGPASSWORD=secret psql -XAtq -h {address} -U app postgres -c '{sql}'")

    def write(self, address):
        done = self.query(address, "INSERT INTO orders VALUES (1)")
        check(f"a write at {address}: {done.stderr}", done.returncode == 0)
        self.rows += 1

    def await_all_rows(self, primary):
        for host in self.machines:
            wanted = f"{self.rows}|{'f' if host is primary else 't'}"
            until(f"{host} has all rows", lambda: self.query(host.address, "SELECT count(*), pg_is_in_recovery() FROM orders").stdout == wanted)

    def await_patroni(self, leader, count):
        def is_ready():
            members = json.loads(run(leader, self.adapt(f"{PATRONICTL} list -f json")).stdout or "[]")
            roles = {member["Member"]: member["Role"] for member in members if member["State"] in ("running", "streaming")}
            return len(roles) == count and roles.get(leader.name) == "Leader"

        until(f"Patroni runs {count} members, led by {leader}", is_ready)
        until("the leader is a primary", lambda: run(leader, "runuser -u postgres -- psql -Atc 'SELECT pg_is_in_recovery()'").stdout == "f")


def patroni_runs_the_database(site):
    site.client.boot()
    site.type(f"echo '{ETCD}' >/etc/default/etcd; systemctl start etcd", site.client)
    first = site.machines[0]
    for count, host in enumerate(site.machines, 1):
        host.boot()
        if site.layout == "debian":
            site.type(DEBIAN_SETUP.format(address=host.address), host)
        else:
            expect(host, f"install -d -m 700 -o postgres -g postgres /srv/pgdata; echo '{json.dumps(initdb_config(host, site.version))}' >/etc/patroni/config.yml")
        site.type("systemctl enable --now patroni@15-main", host)
        site.await_patroni(first, count)
    site.type(f"{PATRONICTL} edit-config --force -p work_mem=7MB", first)
    site.type("runuser -u postgres -- psql -c \"CREATE USER app PASSWORD 'secret'; CREATE TABLE orders (id int); GRANT ALL ON orders TO app\"", first)
    until("the setting applies", lambda: all(site.query(host.address, "SHOW work_mem").stdout == "7MB" for host in site.machines))
    site.write(first.address)
    site.await_all_rows(first)


@steps.required
def migrates_to_clustd(site):
    page = code_blocks("Migrate to clustd")
    first, *replicas = site.machines
    site.type(page[1].pop(0), *site.machines)
    site.type(page[3].pop(0), first)
    site.type(page[4].pop(0), *replicas, first)  # Step 5 repeats the command on the primary.
    site.type(page[6].pop(0), *site.machines)
    site.type(page[7].pop(0), first)
    site.write(first.address)
    site.type(page[7].pop(0), first)
    check("Patroni's slots remain", site.query(first.address, "SELECT count(*) FROM pg_replication_slots").stdout == "0")
    joins = re.findall(r"clustd join ws.*", site.type(page[8].pop(0), first))
    site.write(VIP)
    for host, join in zip(replicas, joins, strict=True):
        expect(host, f"{join} --replace-data --listen-on-all")
    status = page[11].pop(0)
    until("the status is OK", lambda: run(first, status).stdout.startswith("OK"))
    setting = "synchronous: true" if site.layout == "initdb" else "max_lag: 1MB"
    expect(first, f"sed -i '/type: postgresql/a\\    {setting}' {CONFIG}")
    site.type(page[12].pop(0), first)
    site.type(page[13].pop(0), first)
    check(f"commands were not run: {page}", not any(page.values()))
    site.write(VIP)
    until("all machines have all rows", lambda: all(site.query(host.address, "SELECT count(*) FROM orders").stdout == str(site.rows) for host in site.machines))
    check("a setting is lost", site.query(VIP, "SHOW work_mem").stdout == "7MB")


@steps.required
def goes_back_to_patroni(site):
    """The database stays on a machine that was one of Patroni's replicas."""
    page = code_blocks("Go back to Patroni")
    *replicas, primary = site.machines
    expect(primary, "clustd status --wait 100s")
    site.type(page[1].pop(0), primary)
    site.write(VIP)
    site.type(f"printf '%s\\n' 15-main 'Yes I am aware' | {page[2].pop(0)}", primary)
    site.type(page[3].pop(0), primary)
    site.await_patroni(primary, 1)
    until("Patroni has stored its settings", lambda: run(primary, site.adapt(f"{PATRONICTL} show-config")).returncode == 0)
    site.type(page[3].pop(0), primary)
    site.type(page[5].pop(0), *replicas)
    check(f"commands were not run: {page}", not any(page.values()))
    site.await_patroni(primary, 3)
    site.write(primary.address)
    site.await_all_rows(primary)
    until("the saved setting applies", lambda: site.query(primary.address, "SHOW work_mem").stdout == "7MB")


def patroni_fails_over_and_nothing_else_starts_the_server(site):
    *replicas, primary = site.machines
    if site.layout == "initdb":
        until("a synchronous replica", lambda: "Sync Standby" in site.type(f"{PATRONICTL} list", primary))
    site.type("systemctl disable --now patroni@15-main", primary)
    primary.power_off()
    primary.boot()
    successor = until("a new primary", lambda: next((host for host in replicas if site.query(host.address, "SELECT pg_is_in_recovery()").stdout == "f"), None))
    expect(primary, "systemctl start postgresql; ! pg_isready && ! systemctl is-enabled clustd")
    site.type("systemctl start patroni@15-main", primary)
    site.write(successor.address)
    site.await_all_rows(successor)


STORY = [patroni_runs_the_database, migrates_to_clustd, goes_back_to_patroni, patroni_fails_over_and_nothing_else_starts_the_server]


def main():
    parser = steps.parser(__doc__, STORY)
    parser.add_argument("--program", required=True, help="clustd")
    parser.add_argument("--layout", action="append", choices=LAYOUTS, help="default: both")
    options = parser.parse_args()
    with debian_host.temporary_root(options.program, PACKAGES) as root:
        run_here("chroot", root, "systemctl", "disable", "etcd", "patroni")
        version, = os.listdir(root / "usr/lib/postgresql")
        for parent in ("etc", "var/lib"):
            shutil.rmtree(root / parent / "postgresql" / version)
        with contextlib.closing(Lab(root.parent, options.program, host_type=functools.partial(debian_host.DebianHost, root))) as lab:
            for layout in options.layout or LAYOUTS:
                print(f"layout: {layout}", flush=True)
                if code := steps.run(STORY, options, Migration(lab, layout, version)):
                    for host in lab.hosts:
                        print(f"---- {host} ----\n{host.journal(30)}")
                    return code
                for host in lab.hosts:
                    lab.remove_host(host)
    return 0


if __name__ == "__main__":
    sys.exit(main())
