"""A WorkerCluster whose hosts take turns. Each command is typed on a host, and finds its instance through CLUSTD_CONFIG."""

import concurrent.futures
import glob
import json
import os
import shutil
import subprocess

from rig import checks, steps
from rig.checks import Failure, Timeout, check
from rig.network import Network
from rig.worker_cluster import PATIENCE, WorkerCluster, open_workers

NEEDED = 6  # The exit code for a host that must not go down, or that is not back.
TAKE_TURN = ("maintenance", "on", "--all")
LEASE_LOST = ("fencing", "service-suspended")
ATTEMPTS_MAX = 3


def until(what, condition):
    return checks.until(what, condition, PATIENCE, 0.1)


def id_of(machine):
    return f"cm-{machine + 1}"


def describe(machine, done):
    return f"`clustd {' '.join(done.args)}` on {id_of(machine)} has exited with {done.returncode}: {done.stdout}{done.stderr}"


def matches(done, code, text):
    return done.returncode == code and text in done.stdout + done.stderr


class TurnCluster(WorkerCluster):
    """Use play()."""

    def _invocation(self, machine, words):
        """`--all` excludes `--config`."""
        return {"args": [*self.network.enter(machine), self._program, *words], "stdin": subprocess.DEVNULL,
                "env": os.environ | {"CLUSTD_CONFIG": str(self.path(machine, "yml"))}}

    def begin_command(self, machine, *words):
        return subprocess.Popen(**self._invocation(machine, words), stdout=subprocess.DEVNULL)

    def command(self, machine, *words):
        done = subprocess.run(**self._invocation(machine, words), capture_output=True, text=True, timeout=3 * PATIENCE, check=False)
        done.args = words
        return done

    def expect(self, machine, *words, code=0, text=""):
        done = self.command(machine, *words)
        check(describe(machine, done), matches(done, code, text))

    def await_answer(self, machines, *words, code=0, text=""):
        """Repeats a command until each of the machines has given this answer."""
        for machine in machines:
            answers = []
            try:
                until(f"exit code {code} and '{text}'", lambda: answers.append(self.command(machine, *words)) or matches(answers[-1], code, text))
            except Timeout as timeout:
                raise Failure(f"{timeout}; {describe(machine, answers[-1])}") from None

    def await_all_may_stop(self):
        self.await_answer(self.machines, "host", "may-stop")

    def others(self, *machines):
        return [machine for machine in self.machines if machine not in machines]

    def followers(self):
        return self.others(self.serving().machine)

    def row(self, machine, seen_by):
        return next((node for node in self.status(seen_by).get("nodes", ()) if node["id"] == id_of(machine)), {})

    def kind(self, machine):
        """Returns the kind of the machine's maintenance, or None. It waits for a daemon that is starting."""
        row = until(f"{id_of(machine)} answers", lambda: self.row(machine, machine))
        return row.get("maintenance_kind", "plain") if row["maintenance"] else None

    def expect_kinds(self, wanted):
        """Checks that exactly these machines are in maintenance. All daemons must run."""
        found = {machine: kind for machine in self.machines if (kind := self.kind(machine))}
        check(f"the maintenances are {found}, not {wanted}", found == wanted)

    def stop(self, machine):
        daemon = self._daemons.pop(machine)
        daemon.terminate()
        daemon.wait(PATIENCE)

    def count_lost_leases(self):
        lines = (line for machine in self.machines for line in (self.path(machine, "state") / "events.jsonl").read_text().splitlines(True))
        return sum(json.loads(line)["event"] in LEASE_LOST for line in lines if line.endswith("}\n"))

    def ask_at_once(self, machines, *options):
        with concurrent.futures.ThreadPoolExecutor(len(machines)) as pool:
            return dict(zip(machines, pool.map(lambda machine: self.command(machine, *TAKE_TURN, *options), machines)))

    def take_turns(self, machines, wanted, *options):
        """Has the machines of a healthy cluster ask at once, and returns the `wanted` number of them that succeed.

        More must never succeed. Fewer may if the test's host was so busy that a master lost its lease, and then the machines ask again.
        """
        for _ in range(ATTEMPTS_MAX):
            self.await_all_may_stop()
            lost_before = self.count_lost_leases()
            answers = self.ask_at_once(machines, *options)
            holders = [machine for machine, done in answers.items() if done.returncode == 0]
            transcript = "".join(f"\n{describe(*answer)}" for answer in answers.items())
            check(f"{len(holders)} hosts have a turn, but only {wanted} may:{transcript}", len(holders) <= wanted)
            if len(holders) == wanted and all(done.returncode in (0, NEEDED) for done in answers.values()):
                return holders
            check(f"{wanted} should succeed, and the others exit with {NEEDED}:{transcript}", self.count_lost_leases() > lost_before)
            print(f"a master has lost its lease, so the hosts ask again:{transcript}", flush=True)
            self.end_turns(machines)
        raise Failure(f"a master has lost its lease in each of {ATTEMPTS_MAX} attempts")

    def take_turn(self, machine, *options):
        self.take_turns([machine], 1, *options)

    def end_turns(self, machines):
        for machine in machines:
            self.expect(machine, "maintenance", "off", "--all")

    def expect_refusals(self, machines):
        """Each host waits 10 s for its turn before it gives up."""
        for machine, done in self.ask_at_once(machines).items():
            check(describe(machine, done), matches(done, NEEDED, "Nothing was changed"))

    def play_round(self, wanted):
        """All hosts ask at once. The refused ones must be left as they were."""
        holders = self.take_turns(self.machines, wanted)
        self.expect_kinds(dict.fromkeys(holders, "host"))
        self.serving()
        self.end_turns(holders)


def play(doc, stories, failover_within, cluster_type=TurnCluster, programs=()):
    """Runs each story on a new cluster, and returns the exit code. `stories` maps a number of machines to a story."""
    parser = steps.parser(doc, [step for story in stories.values() for step in story])
    parser.add_argument("--program", required=True, help="clustd")
    parser.add_argument("--service", required=True, help="stamp_service of the tests")
    options = parser.parse_args()
    steps.skip_unless(os.geteuid() == 0 and subprocess.run(["unshare", "--net", "true"], check=False).returncode == 0, "root and network namespaces")
    steps.skip_unless(not glob.glob("/etc/clustd/*.yml") and not os.path.exists("/etc/clustd.yml"), "a host without instances, which `--all` would select")
    for program in programs:
        steps.skip_unless(shutil.which(program), program)
    steps.exit_on_signals()
    for size, story in stories.items():
        if not steps.select(story, options):
            continue
        with Network(size) as network, open_workers(network, options.program, options.service, failover_within, cluster_type=cluster_type) as cluster:
            if code := steps.run(story, options, cluster, cluster.runs):
                cluster.print_logs()
                return code
    return 0
