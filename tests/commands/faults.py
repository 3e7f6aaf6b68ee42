"""Injects faults, and decides when a machine may lose its state without breaking clustd's assumptions."""

import enum
import signal

import config_text
from backups import Backups
from cluster import wait_until
from history import Removal
from observer import now
from rig.hosts import CONFIG, DATABASE_UNIT, SETUP_TIMEOUT
from spares import PSQL

DAMAGES = {
    "restore_machine": "is restored from its backup",
    "restore_data": "gets the data directory of its backup",
    "recreate_data": "gets a new, empty database",
}


class Loss(enum.Enum):
    """Whether a majority of the voters keeps its state and the committed data if a machine loses its own."""

    FORBIDDEN = enum.auto()
    WHILE_HEALTHY = enum.auto()  # Only if no other fault strikes first.
    ALLOWED = enum.auto()


class Faults:
    def __init__(self, cluster):
        self._cluster = cluster
        self.backups = Backups(cluster)

    def inject(self, kind, rng, attempts=()):
        """Injects a fault between commands, or while `attempts` run."""
        cluster = self._cluster
        if kind in DAMAGES or kind == "burn":
            return self._damage(kind, rng)
        if kind == "blackout":
            return self._restore_power(rng, self.cut_all_power())
        if kind in ("stall", "lag"):
            return self._leave_replica_behind(rng, "stall" if kind == "stall" else rng.choice(("power_cut", "partition", "stop")))
        if kind == "odd_file":
            return self._make_one_file_asynchronous(rng)
        if kind == "interrupt":
            return self.interrupt(rng.choice(attempts), is_hangup=rng.random() < 0.25)
        away = [host for host in cluster.lab.hosts if host.is_impaired]
        if kind == "bring_back":
            return cluster.bring_back(rng.choice(away)) if away else None
        master, _ = cluster.master()
        # The master and the hosts on which commands run are the most interesting victims.
        victims = cluster.members() + [master] + [attempt.job.host for attempt in attempts] * 2
        victims = [host for host in victims if host and host.is_on and not (kind == "partition" and host.is_cut_off)]
        if not victims:
            return None
        victim = rng.choice(victims)
        if kind == "stop" and victim.is_stopped:
            return None
        if kind == "reboot":
            return self._reboot(victim, attempts)
        if kind == "swap":
            # The machines that have missed writes return just when the one that has them all is gone.
            self.take_away(master or victim, "power_cut")
            for host in away:
                cluster.bring_back(host)
            return self.allow_election()
        return self.take_away(victim, kind, checks_claim=not attempts and rng.random() < 0.7)

    def interrupt(self, attempt, is_hangup=False):
        if attempt.interrupt(signal.SIGHUP if is_hangup else signal.SIGINT):
            self.count("interrupt", f"{attempt.job.host}: {'the ssh connection is lost' if is_hangup else '^C'}")

    def take_away(self, host, kind, checks_claim=False):
        cluster = self._cluster
        can_lose = self._claim() if checks_claim and not host.is_away else 0
        claim = f" (can lose {can_lose})" if can_lose else ""
        if kind == "partition":
            self.count(kind, f"{host} is cut off{claim}")
            host.set_cut_off(True)
        elif kind == "stop":
            self.count(kind, f"{host} goes on without clustd{claim}")
            host.is_stopped = True
            cluster.systemctl(host, "stop")
        else:
            self.count(kind, f"{host} loses power{claim}")
            cluster.power_off(host)
        cluster.record_fault()
        if can_lose:
            removal = Removal(str(host), can_lose, now() + cluster.failover_within, now() + cluster.bound)
            wait_until(lambda: cluster.is_served(removal.leases_end, without=removal.host), removal.deadline)
            cluster.history.removals.append(removal)

    def stall(self, host):
        self.count("stall", f"{host} cannot replicate")
        self._cluster.round.has_stall = True
        host.set_stalled(True)

    def loss_of(self, host, is_immediate=False):
        """At most one machine loses its state in a round, and only before anything else has changed the members or the copies."""
        cluster, this_round = self._cluster, self._cluster.round
        tenures = cluster.history.tenures
        if this_round.has_changes or this_round.has_loss or this_round.vacancies or not tenures:
            return Loss.FORBIDDEN
        recent = [tenure for tenure in tenures if max(tenure.begin, tenure.end) >= this_round.begin] or tenures[-1:]
        voters = recent[-1].voters
        has_witness = any(cluster.is_witness(member) for member in cluster.members())
        was_master = any(tenure.host == str(host) for tenure in recent)
        if len(voters) >= 3 and not has_witness and all(tenure.is_synchronous for tenure in recent):
            return Loss.ALLOWED
        # Beside a witness, a replica that becomes master may be the only one to have its writes.
        can_write_alone = has_witness and not cluster.is_witness(host) and not (is_immediate and self._has_other_master(host))
        if (len(voters) >= 3 or host.name not in voters) and not was_master and not can_write_alone:
            return Loss.ALLOWED
        return Loss.WHILE_HEALTHY if not this_round.has_faults and len(voters) >= 3 and self._claim() else Loss.FORBIDDEN

    def destroy(self, host, rng):
        cluster = self._cluster
        cluster.round.vacancies.append((host.name, host.address, cluster.is_witness(host)))
        cluster.round.has_edits = True
        self.take_away(host, "destruction", checks_claim=rng.random() < 0.5)
        cluster.say(f"{host} is dead for good")
        cluster.discard(host)

    def _has_other_master(self, host):
        return self._cluster.steady_master(self._cluster.last_fault)[0] not in (None, host)

    def _claim(self):
        """Returns the master's `can lose`. A paused cluster promises nothing, and the master notices a stall only by the lag that it causes."""
        cluster = self._cluster
        if cluster.round.has_pause or (cluster.round.has_stall and not cluster.round.has_old_lag):
            return 0
        _, status = cluster.steady_master(cluster.last_event)
        return status["can_lose"] if status else 0

    def allow_election(self):
        """A replica that must not be promoted gets more time to show that it would be."""
        cluster, since = self._cluster, now()
        since += cluster.failover_within * cluster.round.has_old_lag  # A partitioned master commits until its lease ends.
        wait_until(lambda: cluster.is_served(since), since + (3 if cluster.round.has_old_lag else 2) * cluster.failover_within)

    def _leave_replica_behind(self, rng, kind):
        cluster = self._cluster
        master, _ = cluster.master()
        replicas = [host for host in cluster.members() if host is not master and not host.is_impaired and not cluster.is_witness(host)]
        if not master or not replicas:
            return
        replica = rng.choice(replicas)
        if kind != "stall":
            self.take_away(replica, kind)
        else:
            self.stall(replica)
            # Otherwise the connection hangs, and the primary still lists the replica.
            if cluster.lab.has_postgresql and rng.random() < 0.8:
                master.set_up(f"""{PSQL} "SELECT pg_terminate_backend(pid) FROM pg_stat_replication WHERE client_addr = '{replica.address}'" || true""")
        wait_until(lambda since=now() + 0.5: cluster.is_served(since), now() + 2 * cluster.failover_within)

    def _make_one_file_asynchronous(self, rng):
        """One file cannot change the mode (J1), but it keeps a cluster that has forgotten the mode from agreeing on it again."""
        cluster, this_round = self._cluster, self._cluster.round
        if not this_round.was_synchronous or this_round.has_changes or this_round.has_old_file:
            return
        host = rng.choice([host for host in cluster.members() if not cluster.is_witness(host)])
        cluster.faults["odd_file"] += 1
        cluster.change_by_hand(host, "only this file gets `synchronous: false`",
                               lambda: host.write(CONFIG, config_text.with_synchronous(host.read(CONFIG), False)))
        this_round.has_changes = False
        this_round.has_old_file = this_round.has_edits = True
        this_round.stale.add(host)

    def cut_all_power(self):
        """Returns the host that was master, or None."""
        cluster = self._cluster
        master, _ = cluster.master()
        self.count("blackout", "all machines lose power")
        cluster.round.has_blackout = True
        cluster.lab.unplug_all()
        for host in cluster.lab.hosts:
            cluster.power_off(host)
        return master

    def _restore_power(self, rng, master):
        """The previous master usually stays off for now, so that the others have to decide without its data."""
        cluster = self._cluster
        late = master if rng.random() < 0.8 else None
        for host in rng.sample(cluster.lab.hosts, len(cluster.lab.hosts)):
            if host is not late:
                cluster.bring_back(host)
        self.allow_election()

    def _damage(self, kind, rng):
        """One machine loses data, usually while all are off. The most interesting victim is a replica that has every commit."""
        cluster = self._cluster
        master, _ = cluster.master()
        hosts = [host for host in cluster.members() if (self.backups.has(host) or not kind.startswith("restore"))
                 and not (cluster.is_witness(host) and kind.endswith("data"))]
        weights = [1 if host is master or host.is_impaired or cluster.is_witness(host) else 6 for host in hosts]
        victims = rng.choices(hosts, weights, k=3) if hosts else []
        victim = next((host for host in victims if self.loss_of(host, is_immediate=True) is Loss.ALLOWED), None)
        if not victim:
            return
        is_blackout = kind == "burn" or rng.random() < 0.75
        if is_blackout:
            self.cut_all_power()
        else:
            self.take_away(victim, "power_cut")
        cluster.faults[kind] += 1
        if kind == "burn":
            self.destroy(victim, rng)
        else:
            change = victim.recreate_database if kind == "recreate_data" else lambda: getattr(self.backups, kind)(victim)
            cluster.change_by_hand(victim, f"it {DAMAGES[kind]}", change)
            cluster.round.has_loss = True
        if is_blackout:
            self._restore_power(rng, master)
        elif rng.random() < 0.5:
            cluster.bring_back(victim)

    def _reboot(self, host, attempts):
        self.shut_down(host, attempts)
        self._cluster.boot(host)

    def shut_down(self, host, attempts=()):
        """The first half of a reboot."""
        self.count("reboot", f"{host} reboots")
        for attempt in attempts:
            if attempt.job.host is host:
                attempt.interrupt(signal.SIGHUP)
        host.start(f"systemctl stop clustd {DATABASE_UNIT} 2>/dev/null").wait(SETUP_TIMEOUT)
        self._cluster.power_off(host)

    def count(self, kind, text):
        self._cluster.faults[kind] += 1
        self._cluster.round.has_faults = True
        self._cluster.say(text)
