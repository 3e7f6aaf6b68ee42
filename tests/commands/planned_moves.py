"""Records what the judge needs to know about a command that may move the service while no new fault strikes."""

import json
import time

from cluster import wait_until
from history import PlannedMove
from observer import now

KINDS = ("switchover", "drill", "maintenance on", "leave")
EVENT_LOG = "/var/lib/clustd/events.jsonl"
LEASE_LOST = ("fencing", "service-suspended")


class MoveWatch:
    """Create it before the jobs start. It records nothing unless the master has outlasted the latest fault and nothing else is in progress."""

    def __init__(self, cluster, jobs, has_fault):
        self._cluster, self._move = cluster, None
        this_round = cluster.round
        if has_fault or any(job.kind not in KINDS for job in jobs) or cluster.unfinished or this_round.has_pause or this_round.has_old_file:
            return
        master, _ = cluster.steady_master(cluster.last_fault)
        if master and cluster.observers[master].is_primary:
            since = max(span.begin for span in cluster.history.primaries if span.host == str(master))
            self._move = PlannedMove(" and ".join(f"`{job}` on {job.host}" for job in jobs), str(master), since)
            self._begin_ms = time.clock_gettime(time.CLOCK_BOOTTIME) * 1000

    def conclude(self):
        """Waits for a primary and its rows. Call it before any fault is injected or repaired. Later calls do nothing."""
        cluster, move, self._move = self._cluster, self._move, None
        if not move:
            return
        # `maintenance on` returns before the master has handed over.
        begin = now()
        wait_until(lambda: self._has_settled(begin), begin + 3 * cluster.failover_within)
        begin, move.deadline = now(), now() + cluster.bound

        def audit():
            cluster.audit()
            return next((one for one in cluster.history.audits if one.time >= begin), None)

        wait_until(lambda: audit() or self._was_lease_lost(), move.deadline)
        move.audit = audit()
        if not self._was_lease_lost():
            cluster.history.moves.append(move)

    def _has_settled(self, since):
        master, status = self._cluster.master()
        if not master:
            return self._cluster.standalone()
        is_handing_over = any(node["maintenance"] for node in status["nodes"] if node["id"] == master.name)
        return self._cluster.observers[master].status_asked >= since and not is_handing_over

    def _was_lease_lost(self):
        """On a busy host, a failover can coincide with the command, and a failover promises less."""
        lines = (line for host in self._cluster.lab.hosts for line in (host.read(EVENT_LOG) or "").splitlines(True) if line.endswith("}\n"))
        events = (json.loads(line) for line in lines if any(f'"{name}"' in line for name in LEASE_LOST))
        return any(event["event"] in LEASE_LOST and int(event["boot_ms"]) >= self._begin_ms for event in events)
