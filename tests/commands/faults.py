"""Injects faults, and decides when a machine may lose its state without breaking clustd's assumptions."""

import enum
import signal

from cluster import wait_until
from history import Removal
from hosts import DATABASE_UNIT, SETUP_TIMEOUT
from observer import now


class Loss(enum.Enum):
    """Whether a majority of the voters keeps its state and the committed data if a machine loses its own."""

    FORBIDDEN = enum.auto()
    WHILE_HEALTHY = enum.auto()  # Only if no other fault strikes first.
    ALLOWED = enum.auto()


class Faults:
    def __init__(self, cluster):
        self._cluster = cluster

    def inject(self, kind, rng, attempts=()):
        """Injects a fault between commands, or while `attempts` run."""
        cluster = self._cluster
        if kind == "interrupt":
            return self.interrupt(rng.choice(attempts), is_hangup=rng.random() < 0.25)
        away = [host for host in cluster.lab.hosts if host.is_away]
        if kind == "bring_back":
            return cluster.bring_back(rng.choice(away))
        master, _ = cluster.master()
        # The master and the hosts on which commands run are the most interesting victims.
        victims = cluster.members() + [master] + [attempt.job.host for attempt in attempts] * 2
        victims = [host for host in victims if host and host.is_on and not (kind == "partition" and host.is_cut_off)]
        if not victims:
            return None
        victim = rng.choice(victims)
        if kind == "reboot":
            return self._reboot(victim, attempts)
        if kind == "swap":
            # The machines that have missed writes return just when the one that has them all is gone.
            self.take_away(master or victim, "power_cut")
            for host in away:
                cluster.bring_back(host)
            # They get time for an election among themselves.
            since = now()
            return wait_until(lambda: cluster.is_served(since), since + 2 * cluster.failover_within)
        return self.take_away(victim, kind, checks_claim=not attempts and rng.random() < 0.7)

    def interrupt(self, attempt, is_hangup=False):
        if attempt.interrupt(signal.SIGHUP if is_hangup else signal.SIGINT):
            self._count("interrupt", f"{attempt.job.host}: {'the ssh connection is lost' if is_hangup else '^C'}")

    def take_away(self, host, kind, checks_claim=False):
        cluster = self._cluster
        can_lose = self._claim() if checks_claim and not host.is_away else 0
        claim = f" (can lose {can_lose})" if can_lose else ""
        if kind == "partition":
            self._count(kind, f"{host} is cut off{claim}")
            host.set_cut_off(True)
        else:
            self._count(kind, f"{host} loses power{claim}")
            cluster.power_off(host)
        cluster.last_event = now()
        if can_lose:
            removal = Removal(str(host), can_lose, now() + cluster.failover_within, now() + cluster.bound)
            wait_until(lambda: cluster.is_served(removal.leases_end, without=removal.host), removal.deadline)
            cluster.history.removals.append(removal)

    def loss_of(self, host):
        """At most one machine loses its state in a round, and only before anything else has changed the members or the copies."""
        cluster, this_round = self._cluster, self._cluster.round
        tenures = cluster.history.tenures
        if this_round.has_changes or this_round.vacancies or not tenures:
            return Loss.FORBIDDEN
        recent = [tenure for tenure in tenures if max(tenure.begin, tenure.end) >= this_round.begin] or tenures[-1:]
        voters = recent[-1].voters
        has_witness = any(cluster.is_witness(member) for member in cluster.members())
        was_master = any(tenure.host == str(host) for tenure in recent)
        if len(voters) >= 3 and not has_witness and all(tenure.is_synchronous for tenure in recent):
            return Loss.ALLOWED
        # Beside a witness, a replica that becomes master may be the only one to have its writes.
        can_write_alone = has_witness and not cluster.is_witness(host)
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

    def _claim(self):
        """Returns the master's `can lose`, once it has had time to notice the latest event. A paused cluster promises nothing."""
        cluster = self._cluster
        quiet = max(now(), cluster.last_event + 1.5 * cluster.failover_within)

        def fresh_status():
            master, status = cluster.master()
            return status if master and cluster.observers[master].status_asked >= quiet else None

        status = wait_until(fresh_status, quiet + 1, 0.02)
        return status["can_lose"] if status and not cluster.round.has_pause else 0

    def _reboot(self, host, attempts):
        self._count("reboot", f"{host} reboots")
        for attempt in attempts:
            if attempt.job.host is host:
                attempt.interrupt(signal.SIGHUP)
        host.start(f"systemctl stop clustd {DATABASE_UNIT} 2>/dev/null").wait(SETUP_TIMEOUT)
        self._cluster.power_off(host)
        self._cluster.boot(host)

    def _count(self, kind, text):
        self._cluster.faults[kind] += 1
        self._cluster.round.has_faults = True
        self._cluster.say(text)
