#!/usr/bin/env python3
"""Do planned moves avoid a voter that the other machines' configuration no longer lists, and is `can_lose` true meanwhile (J1, M7)?

    tst_systemd_unlisted_voter.py --program build/dev/bin/clustd

Exit codes: 0 passed, 1 failed, 77 not possible here (not root, no systemd, no namespaces, no PostgreSQL).
"""

import sys

from rig import hosts, steps
from rig.checks import check
from rig.hosts import CONFIG, PSQL
from rig.shell import expect, invite, run, status, until


class Story:
    def __init__(self, lab):
        self.hosts = [lab.add_host() for _ in range(3)]
        self.first, self.unlisted, self.third = self.hosts

    def unlist(self):
        """The voter keeps its own file, and therefore stays in the voter set (S2)."""
        for host in (self.first, self.third):
            expect(host, f"sed -i '/{self.unlisted.address}:/d' {CONFIG}; clustd reload")

    def list_again(self):
        for host in (self.first, self.third):
            host.write(CONFIG, self.unlisted.read(CONFIG))
            expect(host, "clustd reload")
        self.await_redundancy()

    def await_redundancy(self):
        until("all machines report redundancy", lambda: all(now.get("synchronous") and now["can_lose"] for now in map(status, self.hosts)))

    def check_commits_on(self, primary):
        expect(primary, f"{PSQL} 'INSERT INTO orders VALUES (1)'")

    def set_up(self):
        for host in self.hosts:
            host.boot()
            until("the database runs", lambda host=host: run(host, f"{PSQL} 'SELECT 1'").returncode == 0)
        expect(self.first, f"{PSQL} 'CREATE TABLE orders (id int)'; clustd init --postgresql {hosts.CLUSTER}")
        for host in self.hosts[1:]:
            expect(host, invite(self.first))
        self.await_redundancy()

    def a_switchover_chooses_the_listed_replica(self):
        self.unlist()
        expect(self.first, f"clustd switchover --to {self.unlisted.name}", 1, "is missing from cluster.machines")
        check("the status promises a failover", status(self.first)["can_lose"] == 0)
        expect(self.first, "clustd switchover")
        self.check_commits_on(self.third)
        self.list_again()

    def an_unlisted_master_has_no_redundancy(self):
        expect(self.unlisted, f"clustd switchover --to {self.unlisted.name}")
        self.await_redundancy()
        self.unlist()
        now = until("the alarm", lambda: "unlisted-master" in str((seen := status(self.unlisted)).get("alarms")) and seen)
        check("the status counts a replica that does not follow the master", now["can_lose"] == 0)
        self.list_again()
        self.check_commits_on(self.unlisted)

    STEPS = (set_up, a_switchover_chooses_the_listed_replica, an_unlisted_master_has_no_redundancy)


if __name__ == "__main__":
    parser = steps.parser(__doc__, Story.STEPS)
    parser.add_argument("--program", required=True)
    sys.exit(hosts.play(Story.STEPS, parser.parse_args(), Story, has_postgresql=True))
