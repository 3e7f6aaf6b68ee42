"""Ends a round: all machines come back, the service must return, and the cluster must become complete again.

Until the service is available, the administrator only repeats unfinished commands and ends the pauses and maintenances that were
ordered. After that, the administrator also repairs the files that were edited, and removes machines that are gone.
"""

import itertools
import random

import config_text
import judge
from cluster import Round, wait_until
from history import Alarm, Blackout, Outcome, Recovery
from observer import now
from rig.hosts import CONFIG
from terminal import Job

STABLE_TIME = 1.0  # The cluster counts as complete when it has looked so for this many seconds.
ATTEMPTS_MIN = 5  # Slow commands must not use up the whole bound.
CLEAN_STOP_WAIT = 120  # Rule D13, in seconds.


def recover(administrator):
    cluster = administrator.cluster
    cluster.bring_all_back()
    cluster.say("all machines are back")
    recovery = Recovery(now(), now() + cluster.bound)
    if _restore_service(administrator, recovery):
        _await_synchronous_mode(cluster)
        recovery.problem = _complete(administrator)
    else:
        recovery.problem = "the service is down"
    recovery.end = now()
    cluster.audit()
    cluster.snapshot()
    cluster.history.recoveries.append(recovery)
    if not recovery.problem:
        cluster.say(_summary(cluster))
        for span in cluster.history.former_witnesses:
            span.end = min(span.end, now())
        cluster.in_maintenance -= {host.name for host in cluster.members()}
        master, status = cluster.master()
        cluster.round = Round(now(), bool(master and status.get("synchronous")))
        administrator.faults.backups.drop_outdated()
        administrator.spares.trim()


def _await_synchronous_mode(cluster):
    """This precedes the repair of the files, after which the machines would agree on the mode again."""
    this_round = cluster.round
    if this_round.has_blackout and this_round.was_synchronous and not this_round.has_changes and not this_round.vacancies:
        _end_orders(cluster)
        blackout = Blackout(now(), now() + cluster.bound)
        wait_until(lambda: judge.is_synchronous_after(cluster.history, blackout), blackout.deadline)
        cluster.history.blackouts.append(blackout)


def _finish_address_changes(administrator, attempt):
    """A join command expires when the inviting daemon restarts, so the administrator asks for a new one."""
    cluster = administrator.cluster
    for host in cluster.round.moved:
        if host.address not in config_text.entries(host.read(CONFIG)):
            cluster.unfinished = [job for job in cluster.unfinished if job.host is not host]
            for job in administrator.rejoin(random.Random(attempt), host):
                cluster.run(job)


def _finish_role_changes(cluster):
    """Drivers start or end on a machine only when clustd restarts. A previous witness may hold an unrelated database."""
    if _file_problem(cluster.members()):
        return
    for host in cluster.members():
        if host in cluster.round.restarts:
            cluster.round.restarts.remove(host)
            if cluster.lab.has_postgresql and not cluster.is_witness(host):
                host.install_drop_in()
            cluster.systemctl(host, "restart")
        elif cluster.round.has_new_role and (status := cluster.status(host)):
            alarms = [Alarm(now(), host.name, one["code"], one["text"]) for one in status["alarms"] if one["node"] == host.name and "clustd rebuild" in one["text"]]
            if any(one.code == "replica-not-whole" or judge.is_about_unrelated_database(cluster.history, one) for one in alarms):
                cluster.run(Job("rebuild", host, "clustd rebuild"))


def _restore_service(administrator, recovery):
    cluster = administrator.cluster
    # A lease from before may keep the service up for a moment.
    recovery.begin += cluster.failover_within * (cluster.round.has_faults or bool(cluster.in_maintenance))
    for attempt in itertools.count():
        if wait_until(lambda: cluster.is_served(recovery.begin), min(now() + 2 * cluster.failover_within, recovery.deadline)):
            return True
        if _waits_for_lost_machine(cluster):
            recovery.deadline = max(recovery.deadline, recovery.begin + CLEAN_STOP_WAIT + cluster.bound)
        if now() >= recovery.deadline:
            return False
        # Maintenance alone must not stop the service. With a fault it may, if the machine with the newest data is in maintenance.
        _end_orders(cluster, ends_maintenance=cluster.round.has_faults)
        _finish_address_changes(administrator, attempt)
        _finish_role_changes(cluster)
        for job in list(cluster.unfinished):
            # A forced leave waits for no election, so the cluster gets time for one first.
            if job.kind != "purge" or attempt >= 4:
                _repeat(cluster, job, recovery)


def _waits_for_lost_machine(cluster):
    """Whether a machine that was stopped cleanly waits for one that will never return."""
    statuses = filter(None, map(cluster.status, cluster.members()))
    awaited = {name for status in statuses for node in status["nodes"] for name in node.get("waits_for", ())}
    return bool(awaited - {host.name for host in cluster.members()})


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


def _reset_failed_starts(cluster):
    for host in cluster.members():
        if any(node["id"] == host.name and node.get("failed_starts") for node in (cluster.status(host) or {}).get("nodes", ())):
            cluster.run(Job("reset-failed", host, f"clustd reset-failed {host.name}"))


def _complete(administrator):
    """Returns why the cluster has not become complete, or an empty string."""
    cluster = administrator.cluster
    row = cluster.history.writes[-1].row
    deadline = now() + cluster.bound
    for attempt in itertools.count():
        _end_orders(cluster)
        _reset_failed_starts(cluster)
        _finish_address_changes(administrator, attempt)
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
        _finish_role_changes(cluster)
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
    is_moving = any(host.address not in config_text.entries(host.read(CONFIG)) for host in cluster.round.moved)
    if not cluster.round.has_edits or not _file_problem(members) or is_moving:
        return
    lines = [config_text.entries(host.read(CONFIG)).get(host.address) or config_text.entry(host.name, host.address) for host in members]
    hosts = [host for host in members if host not in cluster.round.stale] or members
    cluster.run(administrator.apply_job(hosts[attempt % len(hosts)], f"with exactly {', '.join(host.name for host in members)}",
                                        lambda text: _with_valid_layout(config_text.with_entries(text, lines))))


def _with_valid_layout(text):
    """The machines that are left may lack a voter."""
    roles = config_text.roles(text)
    for address, role in roles.items():
        if role == "standby" and "voter" not in roles.values():
            text = config_text.with_role(text, address, "voter")
    return text


def _file_problem(members):
    for host in members:
        text = host.read(CONFIG)
        if set(config_text.entries(text)) != {member.address for member in members}:
            return f"the file of {host} lists {', '.join(config_text.entries(text))}, while the members are {', '.join(map(str, members))}"
        if any(part(text) != part(members[0].read(CONFIG)) for part in (config_text.settings, config_text.roles)):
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
    if files := host.progress_files():
        return f"{host} still has {', '.join(files)}"
    if status["paused"]:
        return f"{host} is paused"
    for node in status["nodes"]:
        if node.get("failed_starts"):
            return f"{host} remembers a failed start on {node['id']}"
        if node["maintenance"] or node.get("learner"):
            return f"{host} reports {node['id']} as {'in maintenance' if node['maintenance'] else 'a learner'}"
    if cluster.history.is_replicated and not cluster.is_witness(host) and cluster.observers[host].newest_row < row:
        return f"the database of {host} has not caught up"
    return ""


def _protection_problem(cluster, master, status):
    wanted = {host.name: cluster.role(host) for host in cluster.members() if cluster.role(host) != "standby"}
    size, voters = len(wanted), status["set"]["voters"]
    if status["new_set"] or (voters != wanted if size >= 3 else len(voters) != 1):
        return f"the files ask for the voters {wanted}, but the set has {voters}"
    if size >= 3 and not status["can_lose"]:
        return "the cluster can lose no machine"
    is_wanted = size >= 3 and config_text.is_synchronous(master.read(CONFIG))
    if bool(status.get("synchronous")) != is_wanted:
        return f"replication is {'not' if is_wanted else 'still'} synchronous"
    return ""


def _summary(cluster):
    master, status = cluster.master()
    if not master:
        return f"complete: {cluster.standalone()} runs the service without clustd"
    names = ", ".join(str(host) + f" ({cluster.role(host)})" * (cluster.role(host) != "voter") for host in cluster.members())
    return f"complete: {names}; {master} is master with token {status['token']}" + ", synchronous" * bool(status.get("synchronous"))
