#!/usr/bin/env python3
"""Does synchronous PostgreSQL keep replicating when the secret is rotated, and does the previous password stop working?

    tst_systemd_rotation.py --program build/dev/bin/clustd

Exit codes: 0 passed, 1 failed, 77 not possible here (not root, no systemd, no namespaces, no PostgreSQL).
"""

import re
import sys

from rig import hosts, steps
from rig.checks import check
from rig.hosts import CONFIG, PSQL
from rig.shell import expect, invite, run, status, until


def replication_password(replica):
    path = re.search("passfile='(.*?)'", expect(replica, f"{PSQL} 'SHOW primary_conninfo'"))[1]
    check("a server outside clustd's unit cannot find the password", run(replica, f"test -e {path}").returncode != 0)
    return expect(replica, f"cat /proc/$(systemctl show -P MainPID clustd)/root{path}").strip().split(":")[-1]


class Story:
    def __init__(self, lab):
        self.hosts = [lab.add_host() for _ in range(3)]
        self.primary, *self.replicas = self.hosts

    def senders(self):
        """Returns the primary's WAL senders, without those of base backups and repairs."""
        rows = expect(self.primary, f"{PSQL} 'SELECT pid, application_name, state FROM pg_stat_replication'").splitlines()
        return {row.split("|")[0] for row in rows for host in self.replicas if row.endswith(f"|{host.name}|streaming")}

    def check_commits_after_reconnect(self):
        before = set(expect(self.primary, f"{PSQL} 'SELECT pid FROM pg_stat_get_wal_senders() WHERE pg_terminate_backend(pid)'").split())
        until("both replicas connect again", lambda: len(self.senders() - before) == 2)
        expect(self.primary, f"{PSQL} 'INSERT INTO orders VALUES (1)'")

    def accepts(self, password):
        return run(self.replicas[0], f"PGPASSWORD={password} psql -wh {self.primary.address} -U clustd postgres -c 'SELECT 1'").returncode == 0

    def await_password_change(self, previous):
        until("the replicas have another password", lambda: previous not in map(replication_password, self.replicas))
        until("the primary accepts only that one", lambda: not self.accepts(previous) and self.accepts(replication_password(self.replicas[0])))

    def write_new_secret(self, targets):
        secret = expect(self.primary, "clustd keygen")
        for host in targets:
            host.write(CONFIG, re.sub(r"  secret: (\S+).*(\n  previous_secrets:.*)?", rf"  secret: '{secret}'\n  previous_secrets: [\1]", host.read(CONFIG)))

    def set_up(self):
        for host in self.hosts:
            host.boot()
            until("the database runs", lambda host=host: run(host, f"{PSQL} 'SELECT 1'").returncode == 0)
        expect(self.primary, f"{PSQL} 'CREATE TABLE orders (id int)'; clustd init --postgresql {hosts.CLUSTER}")
        for host in self.replicas:
            expect(host, invite(self.primary))
        until("replication is synchronous", lambda: status(self.primary).get("synchronous") and len(self.senders()) == 2)

    def apply_changes_the_password_without_an_interruption(self):
        previous, senders = replication_password(self.replicas[0]), self.senders()
        check("the current password is refused", self.accepts(previous))
        self.write_new_secret([self.primary])
        expect(self.primary, "clustd apply --yes")
        self.await_password_change(previous)
        check("replication was interrupted", self.senders() == senders)
        self.check_commits_after_reconnect()

    def replicas_restart_with_the_new_secret(self):
        previous = replication_password(self.replicas[0])
        self.write_new_secret(self.hosts)
        for host in self.replicas:
            expect(host, "systemctl restart clustd")
            self.check_commits_after_reconnect()
        expect(self.primary, "clustd reload")
        self.await_password_change(previous)
        self.check_commits_after_reconnect()

    def the_master_fails_halfway(self):
        previous = replication_password(self.replicas[0])
        self.write_new_secret(self.hosts)
        expect(self.replicas[0], "clustd reload")
        until("the cluster can lose a machine", lambda: status(self.primary).get("can_lose"))
        failed = self.primary
        failed.power_off()
        self.primary = until("a failover",
                             lambda: next((host for host in self.replicas if (now := status(host)).get("master") == host.name and now["active"]), None))
        self.replicas = [host for host in self.hosts if host is not self.primary]
        expect(self.primary, f"{PSQL} 'INSERT INTO orders VALUES (1)'")
        failed.boot()
        until("the previous master replicates", lambda: len(self.senders()) == 2)
        for host in self.hosts:
            expect(host, "clustd reload")
        self.await_password_change(previous)
        self.check_commits_after_reconnect()

    STEPS = (set_up, apply_changes_the_password_without_an_interruption, replicas_restart_with_the_new_secret, the_master_fails_halfway)


if __name__ == "__main__":
    parser = steps.parser(__doc__, Story.STEPS)
    parser.add_argument("--program", required=True)
    sys.exit(hosts.play(Story.STEPS, parser.parse_args(), Story, has_postgresql=True))
