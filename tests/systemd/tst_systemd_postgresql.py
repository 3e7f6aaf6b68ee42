#!/usr/bin/env python3
"""Three hosts with systemd and PostgreSQL: do `clustd init --postgresql` on one and the lines that it prints on the others make a
database with two replicas, under the restrictions of clustd's unit?

    tst_systemd_postgresql.py --program build/dev/bin/clustd --service build/dev/tests/stamp_service

Exit codes: 0 passed, 1 failed, 77 not possible here (not root, no systemd, no namespaces, no PostgreSQL).
"""

import os
import sys

import three_hosts
from three_hosts import hosts, run
from tst_systemd import SKIP, check, until
from tst_systemd_init import NET, address, prepare

VERSION = max((int(name) for name in os.listdir("/usr/lib/postgresql") if name.isdigit()), default=0) if os.path.isdir("/usr/lib/postgresql") else 0
CLUSTER = f"{VERSION}/main"


def connects_three_hosts(first):
    three_hosts.connect(first, NET, prepare)
    for index, box in enumerate(hosts):
        # As Debian's package leaves a host: a cluster that the system starts.
        made = run(box, f"hostname db-{index + 1}; ln -s /run /var/run; echo 127.0.0.1 localhost >/etc/hosts; mkdir -p /etc/postgresql /var/lib/postgresql /var/log/postgresql /run/postgresql; "
                        "mount -t tmpfs -o size=400m tmpfs /var/lib/postgresql; chown postgres: /var/lib/postgresql /etc/postgresql /var/log/postgresql /run/postgresql; "
                        f"pg_createcluster --start-conf=auto {VERSION} main")
        check(f"pg_createcluster: {made.stdout}{made.stderr}", made.returncode == 0)
    ready = run(hosts[0], f"pg_ctlcluster --skip-systemctl-redirect {VERSION} main start && runuser -u postgres -- psql -c 'CREATE TABLE mine AS SELECT 42 AS answer' || cat /var/log/postgresql/*")
    check(f"a table: {ready.stdout}{ready.stderr}", "SELECT 1" in ready.stdout)


def becomes_a_database(first):
    made = run(first, f"clustd init --machine {address(1)} --machine {address(2)} --postgresql {CLUSTER}")
    check(f"init: {made.stdout}{made.stderr}", made.returncode == 0)
    lines = [line.strip() for line in made.stdout.splitlines() if line.strip().startswith("clustd join ")]
    for box, line in zip(hosts[1:], lines):
        joined = run(box, line)
        check(f"join: {joined.stdout}{joined.stderr}", joined.returncode == 0)
    ask = "runuser -u postgres -- psql -XAtc 'SELECT pg_is_in_recovery(), answer FROM mine'"
    until("two replicas of the first host's data", lambda: sorted(run(box, ask).stdout.strip() for box in hosts) == ["f|42", "t|42", "t|42"])
    check("the system would start it, too", "manual" in run(first, f"cat /etc/postgresql/{CLUSTER}/start.conf").stdout)


def moves(first):
    moved = run(first, "clustd switchover --wait 30s")
    check(f"switchover: {moved.stdout}{moved.stderr}", moved.returncode == 0)
    until("a healthy cluster", lambda: run(first, "clustd status").returncode == 0)


def names_a_folder_that_the_unit_forbids(first):
    """As a tablespace on a disk of its own is one."""
    link = f"/var/lib/postgresql/{CLUSTER}/pg_tblspc/99999"
    doctor = run(first, f"install -d -o postgres /srv/more; ln -s /srv/more {link}; clustd doctor; rm {link}")
    check(f"no line for the unit: {doctor.stdout}{doctor.stderr}", "'ReadWritePaths=/srv/more'" in doctor.stdout)
    settings = f"/etc/postgresql/{CLUSTER}/postgresql.conf"
    doctor = run(first, f"install -d -o postgres /srv/backups; echo repo1-path=/srv/backups >/etc/pgbackrest.conf; "
                        f"echo \"archive_command = 'pgbackrest archive-push %p'\" >>{settings}; clustd doctor")
    check(f"no line for pgBackRest: {doctor.stdout}{doctor.stderr}", "'ReadWritePaths=/srv/backups'" in doctor.stdout)


if __name__ == "__main__":
    if not VERSION:
        print("skipped: needs PostgreSQL")
        sys.exit(SKIP)
    sys.exit(three_hosts.play(__doc__, [connects_three_hosts, becomes_a_database, moves, names_a_folder_that_the_unit_forbids], prepare))
