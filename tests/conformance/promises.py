"""What clustd promises for every type of driver. Each function takes a healthy Cluster, and leaves it healthy."""

import os
import shutil
import time

from adapters import Reaction
from rig.checks import check
from rig.shell import expect, run, status, until
from rig.units import RUNNER

DAEMON = f"$(pgrep -P {RUNNER} -x clustd)"


def alarmed(seen, code, text=""):
    return {alarm["node"] for alarm in seen["alarms"] if alarm["code"] == code and text in str(alarm)}


def unready_follower(cluster):
    """While no follower could serve, the status names the cause and promises no failover. A repair needs no command."""
    adapter, before = cluster.adapter, cluster.await_service()
    names = {host.name for host in cluster.followers}
    for host in cluster.followers:
        adapter.break_follower(host)
    cluster.await_status(f"both followers report '{adapter.prerequisite}', and no failover is promised",
                         lambda seen: alarmed(seen, adapter.unready_alarm, adapter.prerequisite) == names and seen["can_lose"] == 0)
    expect(cluster.master, "clustd switchover", code=1)
    for host in cluster.followers:
        adapter.repair_follower(host)
    cluster.await_status("the alarms end", lambda seen: not alarmed(seen, adapter.unready_alarm))
    expect(cluster.master, "clustd status --wait 100s")
    cluster.await_redundancy()
    cluster.check_uninterrupted(before)


def wrong_start(cluster):
    """If somebody starts the service on a follower, clustd prevents, undoes or reports that. The master keeps its service."""
    adapter, before = cluster.adapter, cluster.await_service()
    follower = cluster.followers[0]
    client = cluster.clients[follower]
    if adapter.reaction is Reaction.REPORTS:
        # A follower distrusts a check that passes at its first run, 2 s after the follower has started. A lease lasts longer.
        cluster.await_renewed_lease()
    adapter.start_by_hand(follower)
    if adapter.reaction is Reaction.REPORTS:
        client.await_request("the second copy", lambda request: request.machine == follower.name)
        cluster.await_status("the alarm", lambda seen: alarmed(seen, "second-copy") == {follower.name})
        expect(follower, adapter.stop_command)
    client.await_request("no second copy", lambda request: request.machine != follower.name)
    after = cluster.await_service()
    check("the master's service was restarted", after.process == before.process)
    cluster.await_status("the alarm ends", lambda seen: not alarmed(seen, "second-copy"))
    cluster.await_redundancy()
    cluster.check_only_answerer(before if adapter.reaction is Reaction.PREVENTS else after)


def suspension(cluster):
    """During an outage of the whole network, the service is suspended. Afterwards, the same process answers again."""
    master, before = cluster.master, cluster.await_service()
    term = cluster.await_status("the service can be suspended", lambda seen: seen.get("suspends"))["term"]
    cluster.lab.unplug_all()
    until("the suspension", lambda: "has suspended the service" in run(master, "clustd status").stdout)
    if cluster.adapter.can_silence_service:
        check("the suspended service answers", not cluster.clients[master].await_request("any result", lambda _: True).machine)
    check("is-master succeeds without a lease", run(master, "clustd is-master").returncode != 0)
    for host in cluster.followers:  # Only followers that have noticed the outage wait for the last master (U6).
        cluster.await_status(f"{host} has lost the master", lambda seen: not seen["master"], host)
    cluster.lab.plug_in_all()
    cluster.await_redundancy()
    cluster.check_only_answerer(before)
    check("the term has changed", status(master)["term"] == term)
    for event in "service-suspended", "service-resumed":
        expect(master, "clustd events --json", text=f'"event":"{event}"')


def await_successor(cluster, since):
    """Returns the first answer of another machine, which becomes the cluster's master."""
    answers = until("another machine answers", lambda: [one for one in cluster.answers_since(since) if one.machine != cluster.master.name], interval=0.1)
    first = min(answers, key=lambda request: request.ended)
    cluster.master = next(host for host in cluster.hosts if host.name == first.machine)
    cluster.await_service()
    return first


def fence(cluster):
    """A partitioned master answers no client once its successor has, not even when it returns. The same holds if only its guard still works."""
    for hangs in False, True:
        previous, since = cluster.master, time.monotonic()
        if hangs:
            expect(previous, f"kill -STOP {DAEMON} {RUNNER}")
        previous.set_cut_off(True)
        first = await_successor(cluster, since)
        cluster.clients[previous].await_request("any result", lambda _: True)
        previous.set_cut_off(False)
        cluster.await_redundancy()
        cluster.check_only_answerer(first)


def live_upgrade(cluster):
    """The master switches to a new program file. No request fails, and the service keeps its process and its term."""
    master, before = cluster.master, cluster.await_service()
    term = status(master)["term"]
    program = master.box.path("programs/clustd")
    os.replace(shutil.copy(program, f"{program}.new"), program)
    expect(master, "clustd upgrade")
    until("the daemon runs the new file", lambda: run(master, f"test /proc/{DAEMON}/exe -ef /programs/clustd").returncode == 0)
    cluster.await_renewed_lease()
    cluster.await_redundancy()
    check("the term has changed", status(master)["term"] == term)
    cluster.check_uninterrupted(before)


# The upgrade comes last, because clustd takes a fault in the following minute for a failed upgrade.
PROMISES = [unready_follower, wrong_start, suspension, fence, live_upgrade]
