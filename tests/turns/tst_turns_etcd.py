#!/usr/bin/env python3
"""With `election: etcd` and a member of etcd on each of three hosts, does only one host get a turn, and does etcd keep its majority? As root:

    tst_turns_etcd.py --program build/dev/bin/clustd --service build/dev/tests/stamp_service

Exit codes: 0 passed, 1 failed, 77 not possible here."""

import json
import re
import shutil
import subprocess
import sys

import turn_cluster
from rig.checks import check
from rig.network import Network
from rig.worker_cluster import PATIENCE
from turn_cluster import NEEDED, TurnCluster, id_of, until

ROUNDS = 2
KEY = "/clustd/turns"
IS_BACK = ("host", "is-back", "--ignore-maintenance")


def url_of(machine, port=2379):
    return f"http://{Network.address(machine)}:{port}"


def member_of(machine):
    return f"etcd-{machine + 1}"


class EtcdCluster(TurnCluster):
    def __init__(self, *arguments):
        super().__init__(*arguments)
        self._members = {}
        election = f"  election: etcd\n  etcd: {{endpoints: {[url_of(machine) for machine in self.machines]}}}\n"
        for machine in self.machines:
            file = self.path(machine, "yml")
            file.write_text(re.sub(r"  role: .*\n  machines:\n(    - .*\n)+", election, file.read_text()))

    def start(self, machine):
        if machine not in self._members:
            self.start_member(machine)
        super().start(machine)

    def power_off(self, machine):
        super().power_off(machine)
        if machine in self._members:
            self.kill_member(machine)

    def start_member(self, machine):
        """Neither a slow disk nor a busy CPU of the test's host should cost etcd its leader."""
        peers = ",".join(f"{member_of(one)}={url_of(one, 2380)}" for one in self.machines)
        with open(self.path(machine, "etcd-log"), "ab") as log:
            self._members[machine] = subprocess.Popen(
                [*self.network.enter(machine), "env", "-i", shutil.which("etcd"), "--name", member_of(machine), "--data-dir", self.path(machine, "etcd"),
                 "--listen-client-urls", url_of(machine), "--advertise-client-urls", url_of(machine), "--listen-peer-urls", url_of(machine, 2380),
                 "--initial-advertise-peer-urls", url_of(machine, 2380), "--initial-cluster", peers, "--unsafe-no-fsync", "--election-timeout", "4000"],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)

    def kill_member(self, machine):
        member = self._members.pop(machine)
        member.kill()
        member.wait()

    def etcdctl(self, machine, *words):
        """Asks the member on that machine until it answers."""
        def ask():
            done = subprocess.run([*self.network.enter(machine), "env", "-i", shutil.which("etcdctl"), "--endpoints", url_of(machine), *words],
                                  capture_output=True, text=True, timeout=PATIENCE, check=False)
            return done if done.returncode == 0 else None

        return until(f"etcdctl {' '.join(words)} succeeds", ask).stdout

    def etcd_follower(self):
        """Returns a machine whose member can die without an election in etcd."""
        statuses = ((machine, json.loads(self.etcdctl(machine, "endpoint", "status", "-w", "json"))[0]["Status"]) for machine in self.machines)
        return next(machine for machine, status in statuses if status.get("leader") != status["header"]["member_id"])

    def recorded_holders(self):
        entries = json.loads(self.etcdctl(0, "get", "--print-value-only", KEY).strip() or "{}")
        return [machine for machine in self.machines if f"{self.name}/{id_of(machine)}" in entries]

    def await_recorded(self, holders):
        until(f"{KEY} lists exactly {[id_of(holder) for holder in holders]}", lambda: self.recorded_holders() == holders)


def three_hosts_may_stop(cluster):
    cluster.await_all_may_stop()


def one_of_three_gets_the_turn(cluster):
    for _ in range(ROUNDS):
        cluster.play_round(1)


def the_key_lists_the_holder_until_its_turn_ends(cluster):
    holder = cluster.followers()[0]
    cluster.take_turn(holder)
    check(f"{KEY} lacks the holder", holder in cluster.recorded_holders())
    cluster.end_turns([holder])
    cluster.await_recorded([])


def a_dead_member_stops_the_other_hosts_at_once(cluster):
    cluster.await_all_may_stop()
    victim = cluster.etcd_follower()
    cluster.kill_member(victim)
    for machine in cluster.others(victim):
        cluster.expect(machine, "host", "may-stop", code=NEEDED)
    cluster.await_answer(cluster.others(victim), "host", "may-stop", code=NEEDED, text=f"its member {member_of(victim)} is down")
    cluster.start_member(victim)


def a_host_is_back_only_with_its_member(cluster):
    cluster.await_all_may_stop()
    holder = cluster.etcd_follower()
    cluster.take_turn(holder)
    cluster.await_answer([holder], *IS_BACK)
    cluster.kill_member(holder)
    cluster.expect(holder, *IS_BACK, code=NEEDED)
    cluster.await_answer([holder], *IS_BACK, code=NEEDED, text=f"the etcd member {member_of(holder)} on this host is down")
    cluster.start_member(holder)
    cluster.await_answer([holder], *IS_BACK)
    cluster.end_turns([holder])


def the_turn_of_another_cluster_counts_until_it_is_freed(cluster):
    entry = "/clustd/other/machines/cm-1"
    member = json.loads(cluster.etcdctl(0, "endpoint", "status", "-w", "json"))[0]["Status"]["header"]["member_id"]
    cluster.etcdctl(0, "put", entry, "{}")
    cluster.etcdctl(0, "put", KEY, json.dumps({"other/cm-1": {"kind": "host", "members": [str(member)]}}))
    cluster.await_answer([1], "host", "may-stop", code=NEEDED, text="clustd maintenance off other/cm-1")
    cluster.expect(1, "maintenance", "off", "other/cm-1", code=1, text="other/cm-1 is running")
    cluster.etcdctl(0, "del", entry)
    cluster.expect(1, "maintenance", "off", "other/cm-1")
    cluster.await_answer([1], "host", "may-stop")


def stop_a_holder(cluster):
    """Returns the holder, once the others miss it. Its member goes on running, so only the turn is an obstacle."""
    holder = cluster.followers()[0]
    cluster.take_turn(holder)
    cluster.stop(holder)
    cluster.await_answer(cluster.others(holder), "host", "may-stop", code=NEEDED, text=f"clustd maintenance off {id_of(holder)}")
    return holder


def the_turn_outlasts_the_holders_daemon(cluster):
    holder = stop_a_holder(cluster)
    cluster.expect_refusals(cluster.others(holder))
    check(f"{KEY} lacks the holder", holder in cluster.recorded_holders())
    cluster.start(holder)
    cluster.expect_kinds({holder: "host"})
    cluster.await_answer([holder], *IS_BACK)
    cluster.end_turns([holder])


def a_stopped_update_is_recorded_without_a_maintenance(cluster):
    machine = cluster.followers()[0]
    cluster.stop(machine)
    (cluster.path(machine, "state") / "settings.json").write_text('{"schema": 1, "update": "stopped"}')
    cluster.start(machine)
    cluster.await_recorded([machine])
    cluster.expect_kinds({})
    cluster.end_turns([machine])
    cluster.await_recorded([])


def the_turn_of_an_absent_holder_is_freed(cluster):
    holder = stop_a_holder(cluster)
    others = cluster.others(holder)
    cluster.expect(others[0], "maintenance", "off", id_of(holder))
    cluster.await_recorded([])
    cluster.await_answer(others, "host", "may-stop")


STORY = [three_hosts_may_stop, one_of_three_gets_the_turn, the_key_lists_the_holder_until_its_turn_ends, a_dead_member_stops_the_other_hosts_at_once,
         a_host_is_back_only_with_its_member, the_turn_of_another_cluster_counts_until_it_is_freed, the_turn_outlasts_the_holders_daemon,
         a_stopped_update_is_recorded_without_a_maintenance, the_turn_of_an_absent_holder_is_freed]

if __name__ == "__main__":
    sys.exit(turn_cluster.play(__doc__, {3: STORY}, failover_within="8s", cluster_type=EtcdCluster, programs=("etcd", "etcdctl")))
