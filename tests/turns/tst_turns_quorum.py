#!/usr/bin/env python3
"""With `election: quorum`, do only as many hosts get a turn as the cluster can lose, and does a turn last until it is ended? As root:

    tst_turns_quorum.py --program build/dev/bin/clustd --service build/dev/tests/stamp_service

Exit codes: 0 passed, 1 failed, 77 not possible here."""

import signal
import sys

import turn_cluster
from rig import checks, steps
from rig.checks import check
from turn_cluster import NEEDED, TAKE_TURN, id_of, until

ROUNDS = 3
UNDONE_WITHIN = 28  # Seconds; less than the shortest of the command's timeouts for a recovery.


def three_hosts_may_stop(cluster):
    cluster.await_all_may_stop()


def one_of_three_gets_the_turn(cluster):
    for _ in range(ROUNDS):
        cluster.play_round(1)


def a_reason_makes_no_turn(cluster):
    """In earlier releases, these texts changed what a maintenance meant."""
    for reason in ("x (whole host)", "rolling-update (1)"):
        cluster.await_all_may_stop()
        machine, other = cluster.followers()
        cluster.await_answer([machine], "maintenance", "on", "--reason", reason)
        cluster.expect_kinds({machine: "plain"})
        until(f"{id_of(other)} sees the maintenance", lambda: cluster.row(machine, other).get("maintenance"))
        cluster.await_answer([other], *TAKE_TURN)
        cluster.expect_kinds({machine: "plain", other: "host"})
        cluster.end_turns([machine, other])


@steps.required
def a_follower_takes_a_turn(cluster):
    cluster.holder = cluster.followers()[0]
    cluster.take_turn(cluster.holder)


def await_refusals_because_of_holder(cluster):
    """A machine that has just started is an obstacle too, so this first waits until the cluster is healthy."""
    cluster.await_answer(cluster.machines, "host", "is-back", "--ignore-maintenance")
    cluster.await_answer(cluster.others(cluster.holder), "host", "may-stop", code=NEEDED)
    cluster.expect_kinds({cluster.holder: "host"})


def a_plain_maintenance_keeps_the_turn(cluster):
    cluster.await_answer([cluster.holder], "maintenance", "on", "--reason", "new disk")
    await_refusals_because_of_holder(cluster)


def no_machine_leaves_beside_the_holder(cluster):
    [machine] = cluster.others(cluster.holder, cluster.serving().machine)
    until(f"{id_of(machine)} sees the turn", lambda: cluster.row(cluster.holder, machine).get("maintenance_kind") == "host")
    files = [cluster.path(one, "yml").read_text() for one in cluster.machines]
    cluster.await_answer([machine], "leave", "--yes", code=1, text="try again when that turn has ended")
    check("a configuration file has changed", files == [cluster.path(one, "yml").read_text() for one in cluster.machines])
    cluster.expect_kinds({cluster.holder: "host"})


def the_turn_survives_power_cuts(cluster):
    """The holder and the master are off at once, so neither can learn of the turn from the other's memory."""
    master = cluster.serving().machine
    for machine in (cluster.holder, master):
        cluster.power_off(machine)
    for machine in (cluster.holder, master):
        cluster.boot(machine)
    cluster.serving()
    await_refusals_because_of_holder(cluster)
    cluster.expect_refusals(cluster.others(cluster.holder))


def the_end_of_the_turn_frees_the_others(cluster):
    cluster.end_turns([cluster.holder])
    cluster.await_all_may_stop()


def an_unfinished_turn_is_not_shared(cluster):
    """The first command may still undo its maintenance, so a second one on that host must not rely on it."""
    master = cluster.serving().machine
    with cluster.begin_command(master, *TAKE_TURN) as first:
        until("the maintenance begins", lambda: cluster.kind(master))
        first.send_signal(signal.SIGSTOP)
        try:
            cluster.expect(master, *TAKE_TURN, code=NEEDED, text="another command on this host")
        finally:
            first.send_signal(signal.SIGCONT)
    cluster.end_turns([master])


def a_link_that_the_new_master_lacks_counts(cluster):
    """The voter behind that link stays in the old term, and only its link to the third machine is up."""
    cluster.await_all_may_stop()
    third = cluster.serving().machine
    successor, cut_off = cluster.others(third)
    cluster.network.drop("link", [(successor, cut_off), (cut_off, successor)])
    cluster.await_answer([third], "switchover", "--to", id_of(successor))
    cluster.expect_refusals([third])
    cluster.network.heal("link")


def the_last_candidate_gives_its_turn_up(cluster):
    """The successor loses power, and the third machine is in maintenance. The service must not stay down for a timeout."""
    cluster.await_all_may_stop()
    master = cluster.serving().machine
    successor, voter = cluster.others(master)
    cluster.await_answer([voter], "maintenance", "on")
    until("the master sees the maintenance", lambda: cluster.row(voter, master).get("maintenance"))
    with cluster.begin_command(master, *TAKE_TURN) as command:
        until("the successor serves", lambda: cluster.status(master).get("master") == id_of(successor))
        command.send_signal(signal.SIGSTOP)
        cluster.power_off(successor)
        command.send_signal(signal.SIGCONT)
        checks.until("the maintenance is undone", lambda: cluster.kind(master) is None, UNDONE_WITHIN, 0.1)
    check("the command has succeeded", command.returncode != 0)


def five_hosts_may_stop(cluster):
    cluster.await_all_may_stop()


def two_of_five_get_a_turn(cluster):
    cluster.play_round(2)


def the_turn_of_a_dead_holder_is_freed(cluster):
    """Five machines could lose a second one, but an update admits no other turn."""
    holder = cluster.followers()[0]
    others = cluster.others(holder)
    cluster.take_turn(holder, "--kind", "update")
    for machine in others:
        until(f"{id_of(machine)} sees the turn", lambda: cluster.row(holder, machine).get("maintenance_kind") == "update")
    cluster.power_off(holder)
    for machine in others:
        until(f"{id_of(machine)} misses the holder", lambda: cluster.row(holder, machine).get("link") == "down")
    cluster.await_answer(others, "host", "may-stop", code=NEEDED, text=f"clustd maintenance off {id_of(holder)}")
    cluster.expect(others[0], "maintenance", "off", id_of(holder))
    cluster.await_answer(others, "host", "may-stop")


STORIES = {
    3: [three_hosts_may_stop, one_of_three_gets_the_turn, a_reason_makes_no_turn, a_follower_takes_a_turn, a_plain_maintenance_keeps_the_turn,
        no_machine_leaves_beside_the_holder, the_turn_survives_power_cuts, the_end_of_the_turn_frees_the_others,
        an_unfinished_turn_is_not_shared, a_link_that_the_new_master_lacks_counts, the_last_candidate_gives_its_turn_up],
    5: [five_hosts_may_stop, two_of_five_get_a_turn, the_turn_of_a_dead_holder_is_freed],
}

if __name__ == "__main__":
    sys.exit(turn_cluster.play(__doc__, STORIES, failover_within="4s"))
