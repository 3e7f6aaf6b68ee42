"""Faults that test `max_lag`: replicas that fall far behind, bulk loads, and power failures after which only some machines or disks return."""

import judge
from cluster import wait_until
from history import CatchUp, Majority
from observer import now
from spares import PSQL

# Both loads end by themselves after about 10 s. The first writes up to 4 MB per second.
BULK_LOAD = """DROP TABLE IF EXISTS bulk; CREATE TABLE bulk (filler text); COMMIT;
    FOR batch IN 1..200 LOOP INSERT INTO bulk SELECT repeat(chr(120), 1000) FROM generate_series(1, 200); {commit} PERFORM pg_sleep(0.05); END LOOP;"""
WAL_SWITCHES = "FOR switch IN 1..14 LOOP PERFORM pg_switch_wal(), pg_sleep(0.7); END LOOP;"


class LagFaults:
    """Each method that is named after a fault of the plan takes the random generator, the master and its status."""

    def __init__(self, cluster, faults):
        self._cluster, self._faults = cluster, faults

    def inject(self, kind, rng):
        cluster = self._cluster
        # On a busy host, the master may be suspended for a moment.
        wait_until(lambda since=now(): cluster.is_served(since), now() + 3 * cluster.failover_within)
        master, status = cluster.steady_master(cluster.last_fault)
        if master and cluster.lab.has_postgresql:
            getattr(self, kind)(rng, master, status)

    def all_lag(self, rng, master, status):
        """No replica receives WAL any more, but the master keeps its majority."""
        for _ in self._replicas(master):
            voters = status["set"]["voters"]
            present = sum(host.name in voters and not host.is_away for host in self._cluster.members())
            self._faults.inject(rng.choice(("lag", "lag", "stall")) if present - 1 > len(voters) / 2 else "stall", rng)

    def exceed_max_lag(self, rng, master, _):
        """The master commits more than `max_lag`, and serves until those commits are old enough to be protected."""
        cluster, observer = self._cluster, self._cluster.observers[master]
        if not cluster.is_asynchronous:
            return
        size = int(rng.choice((1.3, 2, 4)) * cluster.history.max_lag)
        self._faults.count("exceed_max_lag", f"{master} commits {size >> 10} kB")
        observer.bulk_bytes_left = size
        wait_until(lambda: observer.bulk_bytes_left <= 0 or not observer.is_primary, now() + cluster.bound)
        is_written, observer.bulk_bytes_left = observer.bulk_bytes_left <= 0, 0
        written = now()
        cluster.round.has_old_lag = is_written and wait_until(
            lambda: judge.time_as_master(cluster.history, str(master), written, now()) >= judge.PROTECTED_AGE, written + 3 * judge.PROTECTED_AGE)

    def bulk_load(self, rng, master, _):
        commit = rng.choice(("COMMIT;", ""))
        self._faults.count("bulk_load", f"{master} begins a bulk load in {'many transactions' if commit else 'one transaction'}")
        self._start_load(rng, master, BULK_LOAD.format(commit=commit))

    def wal_switches(self, rng, master, _):
        self._faults.count("wal_switches", f"{master} keeps switching to a new WAL segment")
        self._start_load(rng, master, WAL_SWITCHES)

    def master_fails(self, rng, master, _):
        """A partitioned master goes on writing until its lease ends, so under load it loses more than `max_lag` of recent WAL."""
        self._faults.take_away(master, rng.choice(("power_cut", "partition", "partition")), checks_claim=True)
        self._faults.allow_election()

    def master_restarts(self, _, master, __):
        """The master's next tenure must still know which replicas lag."""
        self._faults.take_away(master, "power_cut")
        self._cluster.bring_back(master)
        self._faults.allow_election()

    def catch_up(self, _, master, status):
        cluster = self._cluster
        cluster.bring_all_back()
        row = cluster.history.writes[-1].row
        have_caught_up = wait_until(lambda: all(cluster.observers[host].newest_row >= row for host in self._replicas(master)), now() + cluster.bound)
        if not have_caught_up or len(status["set"]["voters"]) < 3:
            return
        cluster.round.has_stall = cluster.round.has_old_lag = False
        cluster.say("all replicas have caught up")
        begin, deadline = now(), now() + judge.PROTECTED_AGE + 5 * cluster.failover_within
        can_lose = wait_until(lambda: (cluster.master()[1] or {}).get("can_lose", 0), deadline)
        if (cluster.master()[1] or {}).get("token") == status["token"]:
            cluster.history.catch_ups.append(CatchUp(begin, deadline, can_lose))

    def master_returns(self, rng, master, status):
        """After a blackout, the previous master needs the votes of the replicas that lag."""
        hosts = self._bare_majority(rng, master, status, prefers_impaired=True)
        self._faults.cut_all_power()
        for host in rng.sample(hosts, len(hosts)):
            self._cluster.bring_back(host)
        self._expect_service(hosts)

    def late_mount(self, rng, master, status):
        """After a blackout, a majority boots before its data volumes are mounted. The administrator mounts them and restarts clustd."""
        cluster = self._cluster
        hosts = self._bare_majority(rng, master, status, prefers_impaired=False)
        late = [host for host in hosts if not cluster.is_witness(host)]
        # A machine that may be elected stays off, because the others would rightly take a base backup from it.
        stale = [host for host in self._replicas(master) if host.is_impaired and host not in hosts and cluster.round.has_old_lag and rng.random() < 0.5]
        self._faults.cut_all_power()
        for host in late:
            keeps_directory = rng.random() < 0.7
            self._faults.count("late_mount", f"the data directory of {host} is {'empty' if keeps_directory else 'absent'}")
            host.unmount_data(keeps_directory)
        for host in hosts + stale:
            cluster.bring_back(host)
        self._faults.allow_election()
        for host in late:
            cluster.say(f"the data of {host} are mounted, unchanged")
            host.mount_data()
        for host in late:
            cluster.systemctl(host, "restart")
        self._expect_service(hosts)

    def _replicas(self, master):
        return [host for host in self._cluster.members() if host is not master and not self._cluster.is_witness(host)]

    def _bare_majority(self, rng, master, status, prefers_impaired):
        voters = status["set"]["voters"]
        others = [host for host in self._cluster.members() if host is not master and host.name in voters]
        # Among five voters, a synchronous commit needs three with data (D3).
        needs_data = status.get("synchronous", False) and len(voters) == 5
        others.sort(key=lambda host: (needs_data and self._cluster.is_witness(host), host.is_impaired != prefers_impaired, rng.random()))
        return [master, *others[:len(voters) // 2]]

    def _expect_service(self, hosts):
        cluster = self._cluster
        majority = Majority(tuple(map(str, hosts)), now(), now() + cluster.bound)
        wait_until(lambda: cluster.is_served(majority.begin), majority.deadline)
        cluster.history.majorities.append(majority)
        cluster.audit()

    def _start_load(self, rng, master, statements):
        """Returns while the load runs. Sometimes its beginning is older than the protected age by then."""
        master.set_up(f"{PSQL} 'DO $$ BEGIN {statements} END $$' >>/exchange/log 2>&1 &")
        since = now() + rng.choice((0.5, 2, judge.PROTECTED_AGE + 1))
        wait_until(lambda: self._cluster.is_served(since), since + self._cluster.failover_within)
