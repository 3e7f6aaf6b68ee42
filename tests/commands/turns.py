"""A round in which all hosts run `maintenance on --all` at once, as unattended updates do. Each host that succeeds reboots."""

import judge
import plan
from cluster import COMMAND_TIMEOUT, wait_until
from history import Outcome, TurnRace
from observer import now
from planned_moves import LEASE_LOST
from recovery import recover
from status_watch import ask, count_events
from terminal import Job

RACES_PER_ROUND = 2
SIZES = (3, 3, 4, 5, 5)


class Turns:
    def __init__(self, administrator):
        self._administrator, self._cluster = administrator, administrator.cluster

    def play_round(self, seed, number):
        cluster = self._cluster
        self._resize(plan.generator(seed, number, "size"))
        for index in range(RACES_PER_ROUND):
            # A smaller cluster grants a turn although it cannot lose the host.
            if len(cluster.members()) < 3 or judge.violations(cluster.history):
                return
            holders = self._race([])
            # The turns have to outlast the reboots.
            if holders and plan.generator(seed, number, index).random() < 0.5 and not judge.violations(cluster.history):
                holders = self._race(holders)
            if judge.violations(cluster.history):
                return
            for host in holders:
                wait_until(lambda: cluster.run(Job("maintenance off --all", host, "clustd maintenance off --all")), now() + cluster.bound, 1)
            recover(self._administrator)

    def _resize(self, rng):
        cluster = self._cluster
        missing = rng.choice(SIZES) - len(cluster.members())
        for _ in range(abs(missing)):
            self._administrator.play(plan.Move(("join" if missing > 0 else "replica_leaves",)), rng)
            recover(self._administrator)
            if cluster.history.recoveries[-1].problem:
                return

    def _race(self, earlier_holders):
        """All other hosts ask. A host goes down as soon as it has its turn, and boots when the service has worked without it. Returns all holders."""
        cluster = self._cluster
        hosts = [host for host in cluster.members() if host not in earlier_holders]
        _, status = wait_until(lambda: cluster.master()[0] and cluster.master(), now() + cluster.bound) or (None, None)
        if not status:
            return earlier_holders
        # Just after a recovery, a preflight check may still be pending.
        is_free = not earlier_holders and wait_until(lambda: all(code == 0 for _, code, _ in ask(hosts, "host may-stop")),
                                                     now() + 5 * cluster.failover_within, 0.5)
        leases_lost = self._count_lost_leases()
        holders, begin = list(earlier_holders), now()
        attempts = cluster.begin([Job("maintenance on --all", host, "clustd maintenance on --all") for host in hosts])
        while attempts:
            ended = wait_until(lambda: [one for one in attempts if not one.is_running()], begin + COMMAND_TIMEOUT, 0.05) or attempts
            cluster.finish(ended)
            attempts = [one for one in attempts if one not in ended]
            for host in (one.job.host for one in ended if one.job.outcome is Outcome.DONE):
                holders.append(host)
                self._administrator.faults.shut_down(host)
        race = TurnRace(begin, tuple(status["set"]["voters"]), tuple(host.name for host in holders),
                        is_free and self._count_lost_leases() == leases_lost, now() + cluster.failover_within, now() + cluster.bound)
        wait_until(lambda: cluster.is_served(race.leases_end), race.deadline)
        cluster.history.turn_races.append(race)
        cluster.bring_all_back()
        for host in holders:
            cluster.run(Job("is-back", host, f"clustd host is-back --ignore-maintenance --wait {cluster.bound:.0f}s"))
        return holders

    def _count_lost_leases(self):
        return sum(count_events(host, *LEASE_LOST) for host in self._cluster.members())
