"""Ends a round: all machines come back, the service must return, and the cluster must become complete again.

Until the service is available, the administrator only repeats unfinished commands and ends the pauses and maintenances that were
ordered. After that, the administrator also repairs the files that were edited, and removes machines that are gone.
"""

import itertools

import config_text
from cluster import Round, wait_until
from history import Outcome, Recovery
from hosts import CONFIG
from observer import now
from terminal import Job

STABLE_TIME = 1.0  # The cluster counts as complete when it has looked so for this many seconds.
ATTEMPTS_MIN = 5  # Slow commands must not use up the whole bound.


def recover(administrator):
    cluster = administrator.cluster
    cluster.bring_all_back()
    cluster.say("all machines are back")
    recovery = Recovery(now(), now() + cluster.bound)
    if _restore_service(cluster, recovery):
        recovery.problem = _complete(administrator)
    else:
        recovery.problem = "the service is down"
    recovery.end = now()
    cluster.audit()
    cluster.snapshot()
    cluster.history.recoveries.append(recovery)
    if not recovery.problem:
        cluster.say(_summary(cluster))
        cluster.in_maintenance -= {host.name for host in cluster.members()}
        cluster.round = Round(now())
        administrator.spares.trim()


def _restore_service(cluster, recovery):
    # A lease from before may keep the service up for a moment.
    recovery.begin += cluster.failover_within * (cluster.round.has_faults or bool(cluster.in_maintenance))
    for attempt in itertools.count():
        if wait_until(lambda: cluster.is_served(recovery.begin), min(now() + 2 * cluster.failover_within, recovery.deadline)):
            return True
        if now() >= recovery.deadline:
            return False
        # Maintenance alone must not stop the service. With a fault it may, if the machine with the newest data is in maintenance.
        _end_orders(cluster, ends_maintenance=cluster.round.has_faults)
        for job in list(cluster.unfinished):
            # A forced leave waits for no election, so the cluster gets time for one first.
            if job.kind != "purge" or attempt >= 4:
                _repeat(cluster, job, recovery)


def _repeat(cluster, job, recovery):
    """The bound starts again after the repetition that finishes a command."""
    if cluster.run(job):
        recovery.deadline = now() + cluster.bound


def _end_orders(cluster, ends_maintenance=True):
    ended = set()
    for host in cluster.members():
        status = cluster.status(host)
        if not status:
            continue
        if status["paused"] and cluster.round.has_pause and "" not in ended and cluster.run(Job("resume", host, "clustd resume")):
            ended.add("")
        for name in sorted({node["id"] for node in status["nodes"] if node["maintenance"]} & cluster.in_maintenance - ended):
            if ends_maintenance and cluster.run(Job("maintenance off", host, f"clustd maintenance off {name}")):
                ended.add(name)


def _complete(administrator):
    """Returns why the cluster has not become complete, or an empty string."""
    cluster = administrator.cluster
    row = cluster.history.writes[-1].row
    deadline = now() + cluster.bound
    for attempt in itertools.count():
        _end_orders(cluster)
        if cluster.standalone() and not any(job.kind == "init" for job in cluster.unfinished):
            # The cluster has ended, so there is nothing to join or to configure any more.
            cluster.unfinished = [job for job in cluster.unfinished if job.kind not in ("join", "apply")]
        for job in list(cluster.unfinished):
            if job.kind != "purge" or cluster.is_served(now() - 1) or attempt >= 4:
                cluster.run(job)
        # A repetition may be refused for good if the first attempt had not begun anything.
        if all(job.outcome is Outcome.REFUSED or job.kind == "apply" for job in cluster.unfinished):
            _purge_leftovers(administrator)
            _repair_files(administrator, attempt)
        elif attempt >= 2:
            _repair_files(administrator, attempt)  # The command may be waiting for a dead machine to be removed.
        pause = min(attempt + 1, 4) * cluster.failover_within
        if wait_until(lambda: not _problem(cluster, row), now() + pause, 0.25) and not wait_until(lambda: _problem(cluster, row), now() + STABLE_TIME, 0.25):
            cluster.unfinished.clear()
            return ""
        is_down_for_good = attempt >= 1 and not cluster.is_served(now() - cluster.bound)
        if (is_down_for_good or (now() >= deadline and attempt >= ATTEMPTS_MIN)) and (problem := _problem(cluster, row)):
            return problem


def _purge_leftovers(administrator):
    """Removes clustd from the hosts that only think that they belong to a cluster."""
    cluster = administrator.cluster
    for host in sorted(cluster.strays, key=str) + (cluster.members() if cluster.standalone() else []):
        cluster.run(administrator.purge_job(host))
    cluster.strays.clear()


def _repair_files(administrator, attempt):
    cluster = administrator.cluster
    members = cluster.members()
    if not cluster.round.has_edits or not _file_problem(members):
        return
    lines = [config_text.entries(host.read(CONFIG)).get(host.address) or f"    - {{uri: 'ws://{host.address}:3001', id: '{host.name}'}}\n" for host in members]
    hosts = [host for host in members if host not in cluster.round.stale] or members
    cluster.run(administrator.apply_job(hosts[attempt % len(hosts)], f"with exactly {', '.join(host.name for host in members)}",
                                        lambda text: config_text.with_entries(text, lines)))


def _file_problem(members):
    for host in members:
        text = host.read(CONFIG)
        if set(config_text.entries(text)) != {member.address for member in members}:
            return f"the file of {host} lists {', '.join(config_text.entries(text))}, while the members are {', '.join(map(str, members))}"
        if config_text.settings(text) != config_text.settings(members[0].read(CONFIG)):
            return f"the files of {host} and {members[0]} differ"
    return ""


def _problem(cluster, row):
    """Returns what keeps the cluster from being complete, or an empty string. Every replica must have reached `row`."""
    for job in cluster.unfinished:
        if job.outcome is not Outcome.REFUSED:
            return f"`{job}` on {job.host} is unfinished after {job.attempts} attempts"
    if not cluster.is_served(now() - cluster.failover_within):
        return "the service is down again"
    members = cluster.members()
    if cluster.strays or (members and cluster.standalone()):
        return "clustd still runs on a host outside the cluster"
    if not members:
        return "" if cluster.standalone() else "no host runs the service"
    master, status = cluster.master()
    if not master:
        return "there is no active master"
    problems = (_member_problem(cluster, host, master, row) for host in members)
    return _file_problem(members) or next(filter(None, problems), "") or _protection_problem(cluster, master, status)


def _member_problem(cluster, host, master, row):
    status = cluster.status(host)
    if not status or status["master"] != master.name:
        return f"{host} does not follow the master {master}"
    if sorted(node["id"] or "" for node in status["nodes"]) != sorted(member.name for member in cluster.members()):
        return f"the status of {host} lists {', '.join(node['id'] or node['uri'] for node in status['nodes'])}"
    if status["paused"]:
        return f"{host} is paused"
    for node in status["nodes"]:
        if node["maintenance"] or node.get("learner"):
            return f"{host} reports {node['id']} as {'in maintenance' if node['maintenance'] else 'a learner'}"
    if not cluster.is_witness(host) and cluster.observers[host].newest_row < row:
        return f"the database of {host} has not caught up"
    return ""


def _protection_problem(cluster, master, status):
    size, voters = len(cluster.members()), status["set"]["voters"]
    if status["new_set"] or len(voters) != (size if size >= 3 else 1):
        return f"{size} machines have the voters {', '.join(voters)}"
    if size >= 3 and not status["can_lose"]:
        return "the cluster can lose no machine"
    is_wanted = size >= 3 and config_text.is_synchronous(master.read(CONFIG))
    if cluster.observers[master].is_synchronous(status) != is_wanted:
        return f"replication is {'not' if is_wanted else 'still'} synchronous"
    return ""


def _summary(cluster):
    master, status = cluster.master()
    if not master:
        return f"complete: {cluster.standalone()} runs the service without clustd"
    names = ", ".join(str(host) + " (witness)" * cluster.is_witness(host) for host in cluster.members())
    return f"complete: {names}; {master} is master with token {status['token']}" + ", synchronous" * cluster.observers[master].is_synchronous(status)
