"""Turns the moves of the plan into commands. No command here accepts a loss, except the `leave --force` that a purge runs."""

import math
import time

import config_text
import plan
from cluster import wait_until
from faults import Faults, Loss
from history import Outcome, Span
from lag_faults import LagFaults
from observer import now
from planned_moves import MoveWatch
from rig.hosts import CLUSTER, CONFIG
from spares import Spares
from terminal import Job

NEW_FILE = "/var/lib/new.yml"
# A machine without a state file and without peers listens for 10 s before it would start a cluster.
LISTENING_TIME = 12


class Administrator:
    """Each method that is named after a command of the plan returns the jobs to start, or none if the command does not apply now."""

    def __init__(self, cluster):
        self.cluster, self.faults, self.spares = cluster, Faults(cluster), Spares(cluster)
        self._lag_faults = LagFaults(cluster, self.faults)
        self._durations = {}  # How long the latest successful command of each kind took.
        self._busy = []  # The hosts of the current move.
        self._only = None  # The host on which the current move must be typed.
        self._allows_faults = True

    def situation(self):
        cluster = self.cluster
        members = cluster.members()
        return plan.Situation(len(members), sum(host.is_impaired for host in cluster.lab.hosts), len(self._open_vacancies()), len(cluster.unfinished),
                              any(config_text.is_synchronous(host.read(CONFIG)) for host in members), tuple(map(cluster.role, members)))

    def play(self, move, rng):
        """Returns False if the move does not apply."""
        if move.fault in plan.LAG_FAULTS:
            self._lag_faults.inject(move.fault, rng)
            return True
        if not move.commands:
            self.faults.inject(move.fault, rng)
            self._let_fault_last(rng)
            return True
        cluster, jobs = self.cluster, []
        self._busy, self._allows_faults = [], True
        for name in move.commands:
            jobs += getattr(self, name)(rng)
            self._busy = [job.host for job in jobs]
        self._only = None
        if not jobs:
            return False
        watch = MoveWatch(cluster, jobs, bool(move.fault))
        attempts = cluster.begin(jobs)

        def have_ended():
            return not any(attempt.is_running() for attempt in attempts)

        if move.moment is None:
            wait_until(lambda: have_ended() or jobs[0].host.progress_files(), now() + cluster.bound, 0.002)
            wait_until(have_ended, now() + rng.choice((0, 0.02, 0.1, 0.3)), 0.002)
            if move.fault == "interrupt":
                self.faults.interrupt(attempts[0])
            else:
                self.faults.take_away(jobs[0].host, move.fault)
        elif move.fault == "interrupt" or (move.fault and self._allows_faults):
            wait_until(have_ended, now() + move.moment * self._durations.get(jobs[0].kind, 1.5), 0.005)
            self.faults.inject(move.fault, rng, attempts)
        elif wait_until(have_ended, now() + 5 * cluster.failover_within, 0.02) and len(jobs) == 1:
            self._durations[jobs[0].kind] = max(now() - attempts[0].begin, self._durations.get(jobs[0].kind, 0) / 2)
        if not wait_until(have_ended, now() + 3 * cluster.failover_within, 0.05) and any(host.is_impaired for host in cluster.lab.hosts):
            watch.conclude()
            # The command may be waiting for a machine. The administrator gives up, or fetches the machine.
            if rng.random() < 0.5:
                for attempt in attempts:
                    self.faults.interrupt(attempt)
            if not wait_until(have_ended, now() + cluster.failover_within, 0.05):
                cluster.bring_all_back()
        cluster.finish(attempts)
        watch.conclude()
        if move.fault:
            self._let_fault_last(rng)
        return True

    def _let_fault_last(self, rng):
        time.sleep(plan.pause_after_fault(rng) * self.cluster.failover_within)

    def init(self, _):
        return [Job("init", self.cluster.standalone(), f"clustd init --postgresql {CLUSTER}")]

    def join(self, rng, name=None):
        cluster = self.cluster
        if len(cluster.members()) + len(self._busy) >= plan.MACHINES_MAX or not (invitation := self._invite(rng, "--new")):
            return []
        host = self.spares.take(rng, self._busy, name)
        has_witness = self._busy or cluster.unfinished or cluster.round.vacancies or any(map(cluster.is_witness, cluster.members()))
        if not cluster.lab.has_postgresql and rng.random() < 0.25:  # With PostgreSQL, `join` would notice the blocked port.
            self.faults.stall(host)
        is_witness = not has_witness and rng.random() < (0.3 if len(cluster.members()) == 2 else 0.1)
        if cluster.wants_witness is not None:
            is_witness = cluster.wants_witness and not has_witness and len(cluster.members()) >= 2
        # Without --replace-data, a host with data must be refused.
        return [self._join_job(rng, host, invitation, is_witness, replaces_data=rng.random() < 0.9)]

    def join_namesake(self, rng):
        return self.join(rng, rng.choice(self.cluster.members()).name)

    def replace(self, rng):
        cluster = self.cluster
        if not self._open_vacancies():
            victim = rng.choice(cluster.members())
            if self.faults.loss_of(victim) is Loss.FORBIDDEN:
                return []
            self.faults.destroy(victim, rng)
            if rng.random() < 0.4:
                self.faults.inject("swap", rng)
        name, address, is_witness = self._open_vacancies()[0]
        if any(host.address == address and host not in self.spares.idle() for host in cluster.lab.hosts):
            return []
        has_new_address = rng.random() < 0.25
        host = self.spares.take(rng, name=name, address=cluster.lab.new_address() if has_new_address else address)
        invitation = self._invite(rng, "--new " * has_new_address + name)
        if [cluster.role(member) for member in cluster.members()] == ["voter", "voter"] and cluster.wants_witness is None and rng.random() < 0.3:
            is_witness = not is_witness
        return [self._join_job(rng, host, invitation, is_witness, replaces_data=True)] if invitation else []

    def readdress(self, rng):
        """Follows "Change the address of a machine" in docs/MACHINES.md, which replaces the machine's data."""
        cluster = self.cluster
        for host in self._pick(rng, self._uninvolved()):
            if not cluster.round.has_old_file and self.faults.loss_of(host, is_immediate=True) is Loss.ALLOWED:
                self.faults.take_away(host, "stop")
                cluster.round.moved[host] = cluster.is_witness(host)
                cluster.round.stale.add(host)
                cluster.round.has_loss = cluster.round.has_edits = cluster.round.is_over = True
                cluster.commands["new address"] += 1
                address = cluster.lab.new_address()
                cluster.change_by_hand(host, f"its address is now {address}", lambda: host.set_address(address))
                host.is_stopped = False  # `join` starts clustd.
                return self.rejoin(rng, host)
        return []

    def rejoin(self, rng, host):
        invitation = self._invite(rng, f"--new {host.name}")
        if not invitation:
            return []
        job = self._join_job(rng, host, invitation, self.cluster.round.moved[host], replaces_data=True)
        job.line += " --force"
        return [job]

    def role(self, rng):
        """Gives a machine another role. The new layout has a voter, and at most one witness."""
        cluster, this_round = self.cluster, self.cluster.round
        if cluster.unfinished or this_round.vacancies or this_round.has_loss or this_round.has_old_file or this_round.has_new_role:
            return []
        members = cluster.members()
        [host] = rng.choices(members, [1 if cluster.role(one) == "voter" else 4 for one in members])
        others = [cluster.role(other) for other in members if other is not host]
        role = rng.choice([one for one in ("voter", "voter", "standby", "witness") if one != cluster.role(host)])
        if "voter" not in others or (role == "witness" and (role in others or cluster.wants_witness is False)):
            return []
        this_round.has_new_role = True
        if "witness" in (role, cluster.role(host)):
            this_round.restarts.add(host)
        if cluster.is_witness(host):
            cluster.history.former_witnesses.append(Span(host.name, now(), math.inf))
        cluster.commands["new role"] += 1
        return self._apply(rng, f"with {host.name} as a {role}", lambda text: config_text.with_role(text, host.address, role))

    def rotate(self, rng):
        """The previous secret stays in the file, so a cluster rotates only once."""
        cluster = self.cluster
        for host in self._pick(rng, self._uninvolved()):
            if not (cluster.unfinished or cluster.round.has_edits or config_text.is_rotated(host.read(CONFIG))):
                secret = host.set_up("clustd keygen 2>/dev/null").strip()
                cluster.round.is_over = True
                return [self.apply_job(host, "with a new secret", lambda text: config_text.with_rotated_secret(text, secret))]
        return []

    def remove(self, rng):
        """Takes a machine out of the file that is dead, that only looks dead, or that is to leave afterwards."""
        members = self.cluster.members()
        addresses = [address for _, address, _ in self._open_vacancies()] + [host.address for host in members if host.is_away]
        address = rng.choice(addresses or [host.address for host in members])
        return self._apply(rng, f"without {address}", lambda text: config_text.without_machine(text, address), but=address)

    def leave(self, rng):
        hosts = self._uninvolved()
        unlisted = [host for host in hosts if any(host.address not in config_text.entries(other.read(CONFIG)) for other in hosts)]
        return self._leave(rng, hosts + 3 * unlisted)

    def master_leaves(self, rng):
        return self._leave(rng, [host for host in self._uninvolved() if host is self.cluster.master()[0]])

    def replica_leaves(self, rng):
        return self._leave(rng, [host for host in self._uninvolved() if host is not self.cluster.master()[0] and not host.is_impaired])

    def leave_all(self, rng):
        hosts = [host for host in self._uninvolved() if not self.cluster.is_witness(host) and self.cluster.lab.has_postgresql]
        return [Job("leave", host, "clustd leave --all --yes") for host in self._pick(rng, hosts)]

    def cancel(self, rng):
        """Takes an unfinished command back, as "Interrupted commands" in docs/SETUP.md describes."""
        cluster = self.cluster
        for job in self._pick(rng, [job for job in cluster.unfinished if job.host.is_on and job.kind in ("init", "join", "leave")]):
            wait_until(lambda: cluster.status(job.host), now() + cluster.failover_within)
            cluster.round.has_edits = True
            self._allows_faults = False
            if job.kind == "leave":
                return [Job("cancel", job.host, "clustd maintenance off", cancels=job)]
            return [Job("leave", job.host, "clustd leave --yes", cancels=job)]
        return []

    def without_daemon(self, rng):
        """Stops clustd on a machine, and then types a command there."""
        for host in self._pick(rng, self._uninvolved()):
            if not host.is_stopped:
                self.faults.take_away(host, "stop")
            self._only = host
            return getattr(self, plan.pick(rng, {"leave": 6, "leave_all": 1, "apply": 1, "role": 1, "maintenance": 1, "switchover": 1, "join": 1}))(rng)
        return []

    def purge(self, rng):
        """A forced leave may end as a lost state, so it is typed only where the machine may lose it, or in a healthy cluster."""
        cluster = self.cluster
        for host in self._pick(rng, self._uninvolved()):
            if not self._may_leave(host):
                continue
            self._allows_faults = self.faults.loss_of(host) is Loss.ALLOWED
            if self._allows_faults or not (cluster.round.has_faults or cluster.round.has_changes or cluster.round.has_pause or cluster.in_maintenance):
                cluster.round.vacancies.append((host.name, host.address, cluster.is_witness(host)))
                cluster.round.has_edits = True
                return [self.purge_job(host)]
        return []

    def apply(self, rng):
        megabytes = rng.randint(5, 64)
        return self._apply(rng, f"with work_mem {megabytes}MB", lambda text: config_text.with_parameter(text, megabytes))

    def synchronous(self, rng):
        if not self.cluster.lab.has_postgresql or self.cluster.is_asynchronous:
            return []
        is_on = not self.situation().wants_synchronous
        return self._apply(rng, f"with synchronous {'on' if is_on else 'off'}", lambda text: config_text.with_synchronous(text, is_on))

    def old_file(self, rng):
        cluster = self.cluster
        for host in self._pick(rng, self._uninvolved()):
            current = host.read(CONFIG)
            own = config_text.entries(current).get(host.address)
            texts = [text for text in self._old_files() if text != current and config_text.entries(text).get(host.address) == own]
            if texts:
                self._put_back(host, rng.choice(texts))
                cluster.round.stale.add(host)
                return [Job("reload", host, "clustd reload")]
        return []

    def old_file_after_leave(self, rng):
        """A configuration tool restores the file of a machine that has left, and starts clustd there."""
        cluster = self.cluster
        names = [host.name for host in cluster.members()]
        for host in self._pick(rng, [host for host in self.spares.idle() if host.read(CONFIG + ".left") and host.name not in names]):
            texts = [text for text in self._old_files() if host.name in config_text.entries(text).get(host.address, "")]
            if texts:
                cluster.strays.add(host)
                self._put_back(host, rng.choice([texts[0], rng.choice(texts)]))
                cluster.change_by_hand(host, "systemctl enable --now clustd", lambda: host.set_up("systemctl enable --now clustd || true"))
                wait_until(lambda: cluster.observers[host].is_primary, now() + LISTENING_TIME + cluster.failover_within)
                return [Job("status", host, "clustd status")]
        return []

    def maintenance(self, rng):
        """Sometimes this runs on all machines at once, as a careless playbook does."""
        hosts = self._running()
        return [Job("maintenance on", host, f"clustd maintenance on {host.name}") for host in (hosts if rng.random() < 0.3 else self._pick(rng, hosts))]

    def master_maintenance(self, _):
        master, _ = self.cluster.master()
        return [Job("maintenance on", master, f"clustd maintenance on {master.name}")] if master else []

    def drill(self, rng):
        return [Job("drill", host, "clustd drill") for host in self._pick(rng, self._running())]

    def pause(self, rng):
        self.cluster.round.has_pause = True
        return [Job("pause", host, "clustd pause") for host in self._pick(rng, self._running())]

    def switchover(self, rng):
        target = rng.choice(["", f" --to {rng.choice(self.cluster.members()).name}"])
        return [Job("switchover", host, "clustd switchover" + target) for host in self._pick(rng, self._running())]

    def rebuild(self, rng):
        return [Job("rebuild", host, "clustd rebuild") for host in self._pick(rng, self._running())]

    def repeat(self, rng):
        """A purge is repeated only when all machines are back, because it would not wait for them."""
        return self._pick(rng, [job for job in self.cluster.unfinished if job.host.is_on and job.kind != "purge"])

    def purge_job(self, host):
        return Job("purge", host, f"clustd leave --config {CONFIG} --yes --force")

    def apply_job(self, host, what, edit, options=""):
        def prepare():
            self.cluster.say(f"{host}: {NEW_FILE} is the configuration {what}")
            host.write(NEW_FILE, edit(host.read(CONFIG) or ""))

        self.cluster.round.has_edits = True
        return Job("apply", host, f"clustd apply {NEW_FILE} --yes{options}", prepare)

    def _leave(self, rng, hosts):
        return [Job("leave", host, "clustd leave --yes") for host in self._pick(rng, list(filter(self._may_leave, hosts)))]

    def _may_leave(self, host):
        """The last machine would stop the service of an exec driver for good."""
        cluster = self.cluster
        involved = [host, *self._busy, *(job.host for job in cluster.unfinished)]
        return cluster.lab.has_postgresql or any(cluster.role(other) == "voter" for other in cluster.members() if other not in involved)

    def _apply(self, rng, what, edit, but=None):
        cluster = self.cluster
        hosts = [host for host in self._uninvolved() if host not in cluster.round.stale and host.address != but]
        for host in self._pick(rng, hosts):
            unreachable = [other.name for other in cluster.members() if not other.is_on or (other.is_stopped and other is not host) or other.is_cut_off != host.is_cut_off]
            unreachable += [name for name, _, _ in self._open_vacancies()]
            options = "".join(f" --without {name}" for name in unreachable) if rng.random() < 0.8 else ""
            return [self.apply_job(host, what, edit, options)]
        return []

    def _invite(self, rng, argument):
        """Returns the inviting host and the join command, or None."""
        for host in self._pick(rng, self._running()):
            wait_until(lambda: self.cluster.status(host), now() + self.cluster.failover_within)
            job = Job("invite", host, f"clustd invite {argument}")
            self.cluster.run(job)
            if job.outcome is Outcome.DONE and job.reply["invitations"]:
                return host, job.reply["invitations"][0]["command"]
        return None

    def _join_job(self, rng, host, invitation, is_witness, replaces_data):
        inviter, line = invitation
        if inviter.is_cut_off and rng.random() < 0.8:
            self.cluster.say(f"{host} is on the same side of the partition as {inviter}")
            host.set_cut_off(True)
        option = " --witness" if is_witness else " --replace-data" if replaces_data and self.spares.has_data(host) else ""
        self.spares.mark_used(host)
        return Job("join", host, line + option)

    def _old_files(self):
        """Returns the earlier files of this cluster. If most machines got one, they would rightly obey it, so a round has only one."""
        cluster = self.cluster
        current = cluster.members()[0].read(CONFIG)
        return [] if cluster.round.has_old_file else [text for text in cluster.old_files if config_text.secret(text) == config_text.secret(current)]

    def _put_back(self, host, text):
        self.cluster.round.has_old_file = self.cluster.round.has_edits = True
        self.cluster.commands["old file"] += 1
        what = f"an old file is put back, with {', '.join(config_text.entries(text))}, synchronous {'on' if config_text.is_synchronous(text) else 'off'}"
        self.cluster.change_by_hand(host, what, lambda: host.write(CONFIG, text))

    def _open_vacancies(self):
        cluster = self.cluster
        listed = {address for host in cluster.members() for address in config_text.entries(host.read(CONFIG))}
        hosts = cluster.members() + [job.host for job in cluster.unfinished]
        free = listed - {host.address for host in hosts}
        return [vacancy for vacancy in cluster.round.vacancies if vacancy[1] in free and all(host.name != vacancy[0] for host in hosts)]

    def _running(self):
        return [host for host in self.cluster.members() if host.is_on and self._only in (None, host) and host not in self.cluster.round.moved]

    def _uninvolved(self):
        """Returns the running members on which no other command has begun to change the membership or the file."""
        involved = self._busy + [job.host for job in self.cluster.unfinished]
        return [host for host in self._running() if host not in involved]

    @staticmethod
    def _pick(rng, items):
        """Returns a list with one of the items, or an empty list."""
        return [rng.choice(items)] if items else []
