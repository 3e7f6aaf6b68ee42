#!/usr/bin/env python3
"""Do `leave`, `join`, `invite`, `apply` and `maintenance off` report only what the master has confirmed (J7)?
After each refusal the test follows the remedy, and checks that one primary serves every row.

    tst_systemd_membership.py --program build/dev/bin/clustd

Exit codes: 0 passed, 1 failed, 77 not possible here (not root, no systemd, no namespaces, no PostgreSQL).
"""

import sys

from rig import hosts, steps
from rig.checks import check
from rig.hosts import CONFIG, PSQL
from rig.shell import expect, invite, run, status, until

# With this directory in its PATH, a command fails at the step that starts or stops clustd.
BROKEN = "PATH=/exchange/broken:$PATH"
BROKEN_SYSTEMCTL = '#!/bin/sh\ncase "$*" in *able*clustd*|*start*clustd*) exit 1;; esac\nexec /usr/bin/systemctl "$@"\n'


def voters(host):
    return status(host).get("set", {}).get("voters", {})


def rows_as_primary(host):
    return run(host, f"{PSQL} 'SELECT count(*) FROM orders HAVING NOT pg_is_in_recovery()'").stdout


class Story:
    def __init__(self, lab):
        self.lab = lab
        self.rows = 0
        self.first, self.second, self.third = (lab.add_host() for _ in range(3))
        for host in lab.hosts:
            host.boot()
            host.box.write("exchange/systemctl", BROKEN_SYSTEMCTL)
            expect(host, "install -D /exchange/systemctl /exchange/broken/systemctl")
            until("the database runs", lambda: run(host, f"{PSQL} 'SELECT 1'").returncode == 0)

    def check_serves_every_row(self, primary):
        """Also commits another row."""
        until(f"{primary} serves {self.rows} rows", lambda: rows_as_primary(primary) == str(self.rows))
        check("there is a second primary", not any(rows_as_primary(host) for host in self.lab.hosts if host.is_on and host is not primary))
        expect(primary, f"{PSQL} 'INSERT INTO orders VALUES (1)'")
        self.rows += 1

    def switch_over(self, target):
        until("a master serves", lambda: status(target).get("active"))
        if status(target)["master"] != target.name:
            until(f"{target} can take over", lambda: run(target, f"clustd switchover --dry-run --to {target.name}").returncode == 0)
            expect(target, f"clustd switchover --to {target.name}")
        self.check_serves_every_row(target)

    def leave_undoes_an_init_that_nobody_has_joined(self):
        expect(self.first, f"clustd init --postgresql {hosts.CLUSTER} --machine {self.second.address} --machine {self.third.address}")
        expect(self.first, "clustd leave", 0, "runs as a primary")
        expect(self.first, f"{PSQL} 'CREATE TABLE orders (id int)'")
        expect(self.first, f"clustd init --postgresql {hosts.CLUSTER}")
        self.check_serves_every_row(self.first)

    @steps.required
    def leave_undoes_an_unfinished_join(self):
        expect(self.second, f"{BROKEN} {invite(self.first)}", 7)
        expect(self.second, "clustd leave")
        expect(self.second, invite(self.first), 0, "has joined")

    @steps.required
    def the_only_voter_keeps_its_vote_without_its_configuration(self):
        self.switch_over(self.second)
        line = invite(self.second, self.first.name)
        expect(self.first, f"rm {CONFIG}; systemctl stop clustd")
        expect(self.first, f"{line} --replace-data")
        until("a master serves again", lambda: status(self.first).get("active"))
        self.switch_over(self.second)

    def a_stopped_replica_does_not_dissolve_the_cluster(self):
        until("the replica can take over", lambda: run(self.second, "clustd switchover --dry-run").returncode == 0)
        expect(self.first, "systemctl stop clustd")
        expect(self.first, "clustd leave", 4, "start it and try again")
        expect(self.first, "systemctl start clustd")
        until("the voter follows a master", lambda: status(self.first).get("active"))
        self.switch_over(self.second)

    def invite_needs_the_join_key(self):
        expect(self.first, "rm /var/lib/clustd/join-key")
        expect(self.first, "clustd invite --new", 1, "run 'clustd apply'")
        expect(self.first, "clustd apply")

    @steps.required
    def a_join_that_the_master_ignores_is_unfinished(self):
        line = invite(self.first) + " --witness"
        expect(self.third, f"{BROKEN} {line}", 7)
        expect(self.second, "clustd apply --new-join-key")
        expect(self.third, line, 7, "has not admitted this machine")
        self.second.write(CONFIG, self.third.read(CONFIG))
        expect(self.second, "clustd reload; clustd apply")
        expect(self.third, line, 0, "has joined")
        until("three machines vote", lambda: len(voters(self.second)) == 3)
        self.check_serves_every_row(self.second)

    def a_departure_is_cancelled_completely_or_not_at_all(self):
        expect(self.third, f"{BROKEN} clustd leave", 7)
        expect(self.third, "clustd maintenance off", 1, "too late")
        expect(self.third, "clustd apply")
        expect(self.second, f"clustd maintenance off {self.third.name}")
        until("three machines vote", lambda: len(voters(self.second)) == 3)
        check("leave is still unfinished", "unfinished" not in status(self.third))
        expect(self.third, "systemctl stop clustd")
        expect(self.third, "clustd leave", 4, "--force")
        expect(self.third, invite(self.second) + " --witness --if-needed", 0, "has been started")
        self.check_serves_every_row(self.second)

    @steps.required
    def a_witness_stays_a_witness_at_another_address(self):
        until("replication is synchronous", lambda: status(self.second).get("synchronous"))
        expect(self.third, "systemctl stop clustd")
        self.third.power_off()
        replacement = self.lab.add_host()
        replacement.name = self.third.name
        replacement.boot()
        expect(replacement, invite(self.second, f"--new {replacement.name}"))
        until("the witness votes", lambda: voters(replacement).get(replacement.name) == "witness" and status(replacement).get("can_lose"))
        self.switch_over(self.first)

    def apply_removes_no_database_without_a_master(self):
        """The removed machine has the newest data, so it must be elected, and the other one must replicate from it."""
        expect(self.second, "systemctl stop clustd")
        self.check_serves_every_row(self.first)
        self.first.set_cut_off(True)
        expect(self.second, "systemctl start clustd")
        before = self.second.read(CONFIG)
        expect(self.second, f"install -m 600 {CONFIG} /var/lib/new.yml; sed -i '/{self.first.address}:/d' /var/lib/new.yml")
        for option in ("--dry-run", "--yes"):
            expect(self.second, f"clustd apply /var/lib/new.yml {option}", 1, f"{self.first.name} cannot be removed")
        expect(self.second, "clustd apply /var/lib/new.yml --dry-run --force")
        check("the configuration has changed", self.second.read(CONFIG) == before)
        expect(self.second, f"clustd apply --without {self.first.name}")
        until("the master has stepped down", lambda: (now := status(self.first)) and not now.get("master"))
        self.first.set_cut_off(False)
        self.switch_over(self.second)

    STEPS = (leave_undoes_an_init_that_nobody_has_joined, leave_undoes_an_unfinished_join, the_only_voter_keeps_its_vote_without_its_configuration,
             a_stopped_replica_does_not_dissolve_the_cluster, invite_needs_the_join_key, a_join_that_the_master_ignores_is_unfinished,
             a_departure_is_cancelled_completely_or_not_at_all, a_witness_stays_a_witness_at_another_address,
             apply_removes_no_database_without_a_master)


if __name__ == "__main__":
    parser = steps.parser(__doc__, Story.STEPS)
    parser.add_argument("--program", required=True)
    sys.exit(hosts.play(Story.STEPS, parser.parse_args(), Story, has_postgresql=True))
