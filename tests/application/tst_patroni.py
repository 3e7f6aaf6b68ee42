#!/usr/bin/env python3
"""Do the commands of docs/PATRONI.md move a database from Debian's Patroni to clustd and back, with all its rows?

The layout `debian` comes from pg_createconfig_patroni and is asynchronous; `kept` is the same, and keeps its replicas. In the layout `initdb`,
Patroni has no config_dir and no `local` rule, replication is synchronous, and the commands get the replacements that the page lists. `debian-data`
has that rule, and is in Debian's data directory, beside the unused files of Debian's cluster.
"""

import contextlib
import functools
import json
import os
import re
import shlex
import shutil
import sys

from rig import ROOT, debian_host, steps
from rig.checks import check
from rig.checks import run as run_here
from rig.hosts import CONFIG, Lab
from rig.shell import await_master, expect, run, until

PAGE = (ROOT / "docs/PATRONI.md").read_text()
PACKAGES = [*debian_host.PACKAGES, "postgresql", "patroni", "python3-etcd", "etcd-server"]
LAYOUTS = ("debian", "kept", "initdb", "debian-data")
ARCHIVE = "/var/lib/postgresql/archive"
DROP_IN = "usr/share/doc/clustd/examples/systemd/postgresql.conf"
VIP = "10.0.0.100"
PATRONICTL = "patronictl -c /etc/patroni/15-main.yml"
CHANGED_SETTINGS = {"listen_addresses", "wal_keep_size", "max_slot_wal_keep_size", "wal_log_hints", "wal_retrieve_retry_interval", "lc_messages",
                    "synchronous_standby_names", "primary_conninfo", "primary_slot_name", "ssl", "ssl_cert_file", "ssl_key_file"}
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
    section = PAGE.split(f"## {heading}\n")[1].split("\n#")[0]
    parts = re.split(r"(?m)^(\d+)\. ", section)
    return {int(number): re.findall(r"(?s)```\w+\n(.*?)\s*```", text) for number, text in zip(parts[1::2], parts[2::2])}


def initdb_config(host, site):
    return {
        "scope": "SCOPE",
        "name": host.name,
        "restapi": dict.fromkeys(("listen", "connect_address"), f"{host.address}:8008"),
        "etcd3": {"host": "10.0.0.9:2379"},
        "bootstrap": {"dcs": {"loop_wait": 2, "synchronous_mode": True}, "initdb": ["data-checksums"]},
        "postgresql": {
            **dict.fromkeys(("listen", "connect_address"), f"{host.address}:5432"),
            "data_dir": site.data_dir,
            "pg_hba": ["local all postgres peer"] * (site.layout != "initdb") + ["host all,replication all 10.0.0.0/24 md5"],
            "parameters": {"unix_socket_directories": "."},
            "bin_dir": f"/usr/lib/postgresql/{site.version}/bin",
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
        self.has_config_dir = layout in ("debian", "kept")
        self.data_dir = "/srv/pgdata" if layout == "initdb" else f"/var/lib/postgresql/{version}/main"

    def adapt(self, commands):
        if not self.has_config_dir:
            table = PAGE.split("| replace | with |")[1].split("\n\n")[0]
            for printed, replacement in re.findall(r"\| `(.*)` \| `(.*)` \|", table):
                commands = commands.replace(printed, replacement)
        return re.sub(r"\b15\b", self.version, commands).replace("/srv/pgdata", self.data_dir)

    def type(self, commands, *machines):
        return "".join(expect(host, self.adapt(commands)) for host in machines)

    def query(self, address, sql):
        return run(self.client, f"PGPASSWORD=secret psql -XAtq -h {address} -U app postgres -c '{sql}'")

    def write(self, address):
        done = self.query(address, "INSERT INTO orders VALUES (1)")
        check(f"a write at {address}: {done.stderr}", done.returncode == 0)
        self.rows += 1

    def sql(self, host, statement):
        """Runs the statement as the superuser, and connects as the page does."""
        connect = code_blocks("Migrate to clustd")[3][1].rsplit("\n", 1)[0]
        return run(host, self.adapt(connect) + f'\nrunuser -u postgres -- psql -XAtqc "{statement}"').stdout

    def await_archiving(self, primary):
        segment = self.sql(primary, "SELECT pg_walfile_name(pg_switch_wal())")
        until(f"{primary} archives {segment}", lambda: run(primary, f"test -f {ARCHIVE}/{segment}").returncode == 0)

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
        until("the leader is a primary", lambda: self.sql(leader, "SELECT pg_is_in_recovery()") == "f")


def patroni_runs_the_database(site):
    site.client.boot()
    site.type(f"echo '{ETCD}' >/etc/default/etcd; systemctl start etcd", site.client)
    first = site.machines[0]
    for count, host in enumerate(site.machines, 1):
        host.boot()
        expect(host, f"install -d -o postgres {ARCHIVE}")
        if site.layout == "debian-data":
            expect(host, f"pg_createcluster {site.version} main -- --no-sync; rm -r {site.data_dir}")
        if site.has_config_dir:
            site.type(DEBIAN_SETUP.format(address=host.address), host)
        else:
            expect(host, f"install -d -m 700 -o postgres -g postgres {site.data_dir}; echo '{json.dumps(initdb_config(host, site))}' >/etc/patroni/config.yml")
        site.type("systemctl enable --now patroni@15-main", host)
        site.await_patroni(first, count)
    site.type(f"{PATRONICTL} edit-config --force -p work_mem=7MB -p archive_mode=on -p 'archive_command=cp %p {ARCHIVE}'", first)
    site.sql(first, "CREATE USER app PASSWORD 'secret'; CREATE TABLE orders (id int); GRANT ALL ON orders TO app")
    until("the setting applies", lambda: all(site.query(host.address, "SHOW work_mem").stdout == "7MB" for host in site.machines))
    site.type(f"{PATRONICTL} restart --force 15-main", first)  # For archive_mode.
    site.await_patroni(first, 3)
    site.write(first.address)
    site.await_all_rows(first)


def start_with_kept_replicas(site, page):
    config = (ROOT / "resources/examples/postgresql.yml").read_text()
    config = re.sub("secret: .*", f"secret: '{expect(site.machines[0], 'clustd keygen')}'", site.adapt(config))
    for host in site.machines:
        expect(host, f"umask 77; echo {shlex.quote(config)} >{CONFIG}")
    first = site.machines[0]
    expect(first, "clustd check", text="add the drop-in postgresql.conf")
    expect(first, "systemctl start clustd")
    report = until("the missing drop-in is reported", lambda: "may not read" in (text := run(first, "clustd status; true").stdout) and text)
    check(f"the data directory is misjudged: {report}", not re.search("initdb|not empty", report))
    expect(first, "systemctl stop clustd")
    site.type(code_blocks("Keep the existing replicas")[2][0], *site.machines)
    await_master(site.machines)
    site.type(page[8][1], first)
    del page[7], page[8]


@steps.required
def migrates_to_clustd(site):
    page = code_blocks("Migrate to clustd")
    first, *replicas = site.machines
    site.type(page[1].pop(0), *site.machines)
    site.type(page[3].pop(0), first)
    site.type(page[3].pop(0), first)
    site.type(page[4].pop(0), *replicas, first)  # Step 5 repeats the command on the primary.
    site.type(page[6].pop(0), *site.machines)
    if site.layout == "kept":
        start_with_kept_replicas(site, page)
        replicas = joins = []
    else:
        site.type(page[7].pop(0), first)
        site.write(first.address)
        joins = re.findall(r"clustd join ws.*", site.type(page[8].pop(0), first))
        site.type(page[8].pop(0), first)
        check("Patroni's slots remain", site.query(first.address, "SELECT count(*) FROM pg_replication_slots").stdout == "0")
    site.write(VIP)
    for host, join in zip(replicas, joins, strict=True):
        expect(host, f"{join} --replace-data --listen-on-all")
    status = page[11].pop(0)
    until("the status is OK", lambda: run(first, status).stdout.startswith("OK"))
    if site.layout == "kept":
        check("a replica was copied again", not any("base backup" in host.journal(5000) for host in site.machines))
        if await_master(site.machines) is not first:
            expect(first, "clustd switchover --to cm-1")
    setting = "max_lag: 1MB" if site.layout == "debian" else "synchronous: true"
    expect(first, f"sed -i -e '/^ *synchronous:/d' -e '/type: postgresql/a\\    {setting}' {CONFIG}")
    site.type(page[12].pop(0), first)
    expect(first, "clustd status --wait 100s")
    site.type(page[13].pop(0), first)
    changed = set(re.findall(r"(?m)^< (\w+)\|", site.type(page[14].pop(0), first)))
    check(f"other settings have changed: {changed - CHANGED_SETTINGS}", changed <= CHANGED_SETTINGS)
    check(f"commands were not run: {page}", not any(page.values()))
    site.write(VIP)
    until("all machines have all rows", lambda: all(site.query(host.address, "SELECT count(*) FROM orders").stdout == str(site.rows) for host in site.machines))
    check("a setting is lost", site.query(VIP, "SHOW work_mem").stdout == "7MB")
    site.await_archiving(first)


def a_power_cut_fails_over(site):
    first, *replicas = site.machines
    expect(first, "clustd status --wait 100s")
    first.power_off()
    successor = await_master(replicas)
    first.boot()
    expect(successor, "clustd status --wait 100s")
    site.write(VIP)
    site.await_archiving(successor)
    site.await_all_rows(successor)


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
    if not site.has_config_dir:
        until("a synchronous replica", lambda: "Sync Standby" in site.type(f"{PATRONICTL} list", primary))
    site.type("systemctl disable --now patroni@15-main", primary)
    primary.power_off()
    primary.boot()
    successor = until("a new primary", lambda: next((host for host in replicas if site.query(host.address, "SELECT pg_is_in_recovery()").stdout == "f"), None))
    expect(primary, "systemctl start postgresql; ! pg_isready && ! systemctl is-enabled clustd")
    site.type("systemctl start patroni@15-main", primary)
    site.write(successor.address)
    site.await_all_rows(successor)


STORY = [patroni_runs_the_database, migrates_to_clustd, a_power_cut_fails_over, goes_back_to_patroni, patroni_fails_over_and_nothing_else_starts_the_server]


def main():
    parser = steps.parser(__doc__, STORY)
    parser.add_argument("--program", required=True, help="clustd")
    parser.add_argument("--layout", action="append", choices=LAYOUTS, help="default: all")
    options = parser.parse_args()
    with debian_host.temporary_root(options.program, PACKAGES) as root:
        run_here("chroot", root, "systemctl", "disable", "etcd", "patroni")
        run_here("install", "-D", ROOT / "resources/systemd/postgresql.conf", root / DROP_IN)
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
