#!/usr/bin/env python3
"""Does `clustd init` take a service over wherever its files are, and does it hand the service back if it does not start?"""

import json
import sys

from rig import ROOT, hosts, steps
from rig.checks import check
from rig.hosts import AS_POSTGRES, CLUSTER, DATABASE_UNIT, PSQL
from rig.shell import expect, invite, run, until
from rig.units import NO_EARLY_UNITS

VIP = f"{hosts.NETWORK}.100"
INIT = f"clustd init --vip {VIP}/24"
PROGRAMS = f"{AS_POSTGRES} /usr/lib/postgresql/{hosts.VERSION}/bin"
DROP_INS = "/etc/systemd/system/clustd.service.d"
DATA = "/home/db/data"
WRITE = f"{PSQL} 'INSERT INTO orders VALUES (1)'"
IS_ROLE_DISABLED = f"{PSQL} \"SELECT rolcanlogin FROM pg_roles WHERE rolname = 'clustd'\" | grep -x f"
IS_UNDONE = f"! systemctl is-active clustd && ! systemctl is-enabled clustd && test ! -e {hosts.CONFIG} && ! ls -a /etc/clustd | grep unfinished"


def make_read_only_for_clustd(host, path):
    expect(host, f"mkdir -p {DROP_INS}; printf '[Service]\\nReadOnlyPaths={path}\\n' >{DROP_INS}/obstacle.conf; systemctl daemon-reload")


def remove_obstacle(host):
    expect(host, f"rm -f {DROP_INS}/obstacle.conf; systemctl daemon-reload")


def has_vip(host):
    return VIP in expect(host, "ip -o address")


def set_up(lab):
    for host in lab.add_host(), lab.add_host():
        host.boot()
        expect(host, f"systemctl start {DATABASE_UNIT}; mkdir -p /opt; for path in /home /opt /usr/local; do mount -t tmpfs -o mode=755 tmpfs $path; done; "
                     "install -d -o postgres /home/db /opt/db /opt/later /usr/local/db")
    expect(lab.hosts[0], f"{PSQL} 'CREATE TABLE orders (id int)'")


def a_unit_that_would_break_needs_an_option(lab):
    host = lab.hosts[0]
    oneshot = "Type=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\nExecStop=/bin/sleep 0"
    for name, text in {"declared.service": "[Service]\nStateDirectory=shop\nExecStart=/bin/sleep infinity",
                       "open.service": "[Service]\nType=forking\nRemainAfterExit=yes\nExecStart=/bin/sh -c 'sleep infinity 3>/var/lib/orders &'\nExecStop=/bin/true",
                       "share.service": f"[Service]\n{oneshot}", "srv-disk.mount": "[Mount]\nWhat=tmpfs\nWhere=/srv/disk\nType=tmpfs",
                       "closed.service": "[Service]\nExecStart=/bin/sleep infinity",
                       "declared.timer": "[Timer]\nOnCalendar=daily"}.items():
        host.write(f"/etc/systemd/system/{name}", f"{NO_EARLY_UNITS}{text}\n")
    expect(host, "systemctl daemon-reload; systemctl start open; mkdir /var/lib/closed; echo 1 >/var/lib/closed/db")
    init = "clustd init --yes --no-check --service"
    for unit, reason in ("declared", "/var/lib/shop"), ("open", "/var/lib/orders"), ("share", "--last-resort"), ("srv-disk.mount", "--last-resort"):
        expect(host, f"{init} {unit}", 1, reason)
    expect(host, f"{init} closed --everywhere", 1, "/var/lib/closed")
    expect(host, f"systemctl start share; {init} share", 1, "--last-resort")
    expect(host, f"{init} share --last-resort reset", 1, "cannot reset itself")
    expect(host, IS_UNDONE)
    trial = "rm -rf /tmp/trial; mkdir /tmp/trial; clustd init --yes --config /tmp/trial/config.yml --no-start --service"
    for options in "declared --everywhere --accept-local-data", "declared.timer", "open --accept-local-data", "share --last-resort alarm", "share --last-resort reset":
        expect(host, f"{trial} {options}")
    expect(host, "grep -x 'last_resort: reset' /tmp/trial/config.yml; systemctl stop open share")


def units_and_addresses_return_to_their_states(lab):
    host = lab.hosts[0]
    for name, extra in (("web", ""), ("idle", ""), ("broken", "ExecStartPre=/bin/false")):
        host.write(f"/etc/systemd/system/{name}.service", f"{NO_EARLY_UNITS}[Service]\nExecStart=/bin/sleep infinity\n{extra}\n[Install]\nWantedBy=multi-user.target\n")
    expect(host, f"systemctl enable --now web; ip address add {VIP}/24 dev eth0")
    reply = json.loads(expect(host, f"{INIT} --vip {hosts.NETWORK}.101/24 --service web --service idle --service broken --json", 1))
    check(f"the reply: {reply}", "broken.service" in reply["error"] and not reply["started"])
    expect(host, IS_UNDONE)
    states = expect(host, "systemctl is-active web idle; systemctl is-enabled web idle").split()
    check(f"the units: {states}", states == ["active", "inactive", "enabled", "disabled"])
    check("the addresses are not as before", has_vip(host) and f"{hosts.NETWORK}.101" not in expect(host, "ip -o address"))
    expect(host, f"ip address del {VIP}/24 dev eth0")


def a_killed_init_resumes_and_returns_the_database_to_its_unit(lab):
    host = lab.hosts[0]
    make_read_only_for_clustd(host, hosts.DATA)
    line = f"{INIT} --postgresql {CLUSTER}"
    expect(host, f"{line} >/dev/null 2>&1 & until systemctl -q is-active clustd; do kill -0 $!; done; kill -KILL $!")
    until("clustd has stopped the server", lambda: run(host, WRITE).returncode)
    expect(host, line, 1, "Read-only file system")
    expect(host, f"{WRITE}; systemctl is-active {DATABASE_UNIT}; grep ^auto {hosts.SETTINGS}/start.conf; {IS_UNDONE}")
    check("the virtual IP was added", not has_vip(host))


@steps.required
def a_database_without_a_unit_gets_its_options_back(lab):
    """The server starts under clustd, but cannot use its tablespace."""
    for host in lab.hosts:
        expect(host, f"systemctl stop {DATABASE_UNIT}")
    host = lab.hosts[0]
    expect(host, f"{PROGRAMS}/initdb --no-sync --wal-segsize=1 --waldir=/opt/db/wal {DATA}; "
                 f"printf '%s\\n' logging_collector=on \"log_directory='/opt/db/log'\" >>{DATA}/postgresql.conf; "
                 f"{PROGRAMS}/pg_ctl -D {DATA[1:]} -l /opt/db/start.log -o '-c work_mem=7MB' start; "
                 f"{PSQL} \"CREATE TABLESPACE early LOCATION '/usr/local/db'\"; {PSQL} 'CREATE TABLE orders (id int) TABLESPACE early'")
    make_read_only_for_clustd(host, "/usr/local/db")
    expect(host, f"{INIT} --postgresql {DATA}", 1, "/usr/local/db cannot be written to")
    expect(host, f"{WRITE}; {PSQL} 'SHOW work_mem'; {IS_UNDONE}", text="7MB")
    expect(host, IS_ROLE_DISABLED)
    remove_obstacle(host)


@steps.required
def the_files_may_be_anywhere(lab):
    first, second = lab.hosts
    expect(first, f"echo listen_addresses=localhost >>{DATA}/postgresql.conf; {INIT} --postgresql {DATA} --listen-on-all; {WRITE}", text="overrides listen_addresses")
    expect(second, invite(first))
    until("the base backup", lambda: run(second, f"{PSQL} 'TABLE orders'").stdout)
    expect(first, f"{PSQL} \"CREATE TABLESPACE later LOCATION '/opt/later'\"; {PSQL} 'CREATE TABLE more TABLESPACE later AS SELECT 42'")
    until("the replica has the new tablespace", lambda: run(second, f"{PSQL} 'TABLE more'").stdout == "42")


def leave_announces_the_restart(lab):
    host = lab.hosts[0]
    expect(host, "echo n | script -qec 'clustd leave --all' /dev/null", 1, "will NOT start at boot")
    expect(host, f"systemctl is-active clustd; clustd leave --all --yes; {WRITE}; {IS_UNDONE}")
    expect(host, IS_ROLE_DISABLED)
    expect(lab.hosts[1], f"head -n 1 {DATA}/pg_hba.conf", text="clustd all reject")


def an_upgrade_replaces_only_an_unedited_drop_in(lab):
    host = lab.hosts[1]
    path = f"{DROP_INS}/postgresql.conf"
    earlier = (ROOT / "tests/systemd/postgresql-e89682c4.conf").read_text()
    current = (ROOT / "resources/systemd/postgresql.conf").read_text()
    for before, after in ((earlier + "# edited\n",) * 2, (earlier, current)):
        host.write(path, before)
        expect(host, "clustd upgrade")
        check(f"the drop-in: {host.read(path)}", host.read(path) == after)


def a_unit_of_any_name_is_replaced_and_restored(lab):
    """A script hides the first host's data directory. The second host's unit is enabled, but stopped. Both provide the socket directory."""
    first, second = lab.hosts
    data, server = "/opt/db/moved", f"/usr/lib/postgresql/{hosts.VERSION}/bin/postgres"
    first.write("/etc/start-store", f"exec {server} -D {data}\n")
    second.write("/etc/store.env", f'PGDATA="{data}/"\n')
    for host, start in (first, "/bin/sh /etc/start-store"), (second, f"{server}\nEnvironmentFile=/etc/store.env"):
        host.write("/etc/systemd/system/store.service", f"{NO_EARLY_UNITS}[Service]\nType=notify\nUser=postgres\nRestart=always\nExecStart={start}\n"
                                                        "RuntimeDirectory=postgresql store/sockets\nRuntimeDirectoryMode=2750\n[Install]\nWantedBy=multi-user.target\n")
        expect(host, f"{PROGRAMS}/pg_ctl -D {DATA} stop || true; rm -rf /run/postgresql; systemctl enable store")
    expect(first, f"{PROGRAMS}/initdb --no-sync --wal-segsize=1 {data}; chmod a+r /etc/start-store; systemctl start store; {PSQL} 'CREATE TABLE orders (id int)'")
    is_released = "test ! -e /etc/systemd/system/store.service.d"
    is_restored = f"{WRITE}; systemctl is-active store; systemctl is-enabled store; {is_released}"
    make_read_only_for_clustd(first, data)
    expect(first, f"{INIT} --postgresql {data} --yes", 1, "store.service will be started by clustd")
    expect(first, is_restored)
    remove_obstacle(first)

    expect(first, f"{INIT} --postgresql {data} --yes; {WRITE}")
    expect(second, invite(first) + " --yes")
    until("the base backup", lambda: run(second, f"{PSQL} 'TABLE orders'").stdout)
    expect(second, "stat -c %U:%a /run/postgresql /run/store /run/store/sockets | xargs", text="postgres:750 root:755 postgres:750")
    for host in lab.hosts:
        expect(host, "systemctl show -P ActiveState,UnitFileState store | xargs", text="inactive disabled")
    expect(first, f"clustd leave --all --yes; {is_restored}")
    expect(second, f"{is_released}; systemctl is-enabled store", 1, "disabled")


STORY = [set_up, a_unit_that_would_break_needs_an_option,
         units_and_addresses_return_to_their_states, a_killed_init_resumes_and_returns_the_database_to_its_unit,
         a_database_without_a_unit_gets_its_options_back, the_files_may_be_anywhere, an_upgrade_replaces_only_an_unedited_drop_in, leave_announces_the_restart,
         a_unit_of_any_name_is_replaced_and_restored]

if __name__ == "__main__":
    parser = steps.parser(__doc__, STORY)
    parser.add_argument("--program", required=True)
    sys.exit(hosts.play(STORY, parser.parse_args(), has_postgresql=True))
