"""The checks of a run. Each is a pure function of the history, and yields one sentence per violation."""

import collections
import itertools
import math

from history import Outcome

# These alarms report that a guarantee was broken.
FORBIDDEN_ALARMS = ("commits-missing", "two-masters")
# `max_lag` bounds the loss of the commits that are this many seconds old when their master's tenure ends.
PROTECTED_AGE = 5
CRITICAL_WORDS, CRITICAL_EXIT_CODE = ("NOT SERVED", "NO MASTER", "NO QUORUM"), 6


def one_service(history):
    """The service never ran on two machines."""
    latest = {}  # For each host, the latest end of its spans so far.
    for span in sorted(history.primaries + history.tenures, key=lambda span: span.begin):
        for host, end in latest.items():
            if host != span.host and min(end, span.end) > span.begin:
                yield f"the service ran on {host} and {span.host} from {span.begin:.2f} to {min(end, span.end):.2f} s"
                return
        latest[span.host] = max(span.end, latest.get(span.host, 0))


def rising_tokens(history):
    """Within a cluster, each new master had a higher fencing token."""
    previous = {}
    # The order of the questions counts, since an observer may be slow to read an answer.
    for tenure in sorted((one for one in history.tenures if one.end > one.begin), key=lambda one: one.end):
        before = previous.get(tenure.cluster)
        if before:
            is_same_master = (before.host, before.boot) == (tenure.host, tenure.boot)
            if tenure.token < before.token or (tenure.token == before.token and not is_same_master):
                yield f"{tenure.host} had token {tenure.token} at {tenure.begin:.1f} s, after {before.host} had token {before.token}"
        previous[tenure.cluster] = tenure


def synchronous_writes(history):
    """Returns the writes whose master reported synchronous replication both before and after them."""
    tenures = [tenure for tenure in history.tenures if tenure.is_synchronous]
    return [write for write in list(history.writes)
            if any(one.host == write.host and one.begin <= write.sent and write.committed <= one.end for one in tenures)]


def no_lost_write(history):
    """No write is missing that was committed while the status reported synchronous replication."""
    protected = synchronous_writes(history)
    for audit in history.audits:
        lost = [write for write in protected if write.committed < audit.time and write.row not in audit.rows]
        if lost:
            yield (f"{audit.host} lacks {len(lost)} synchronous writes at {audit.time:.1f} s; "
                   f"{lost[0].host} committed the first at {lost[0].committed:.2f} s, {lost[-1].host} the last at {lost[-1].committed:.2f} s")
            return


def losses(history):
    """Returns (audit, writes) for each series of consecutive writes of one host that was lost, with the first audit that lacked it."""
    found = {}
    for audit in history.audits if history.is_replicated else ():
        earlier = (write for write in history.writes if write.committed < audit.time)
        for (_, is_kept), group in itertools.groupby(earlier, lambda write: (write.host, write.row in audit.rows)):
            if not is_kept:
                lost = list(group)
                found.setdefault((lost[0].row, lost[-1].row), (audit, lost))
    return list(found.values())


def wal_size(lost):
    """Returns a lower bound of the bytes from the end of a history that lacks these writes to the last of them."""
    return max(0, lost[-1].wal_before - lost[0].wal_after) if lost else 0


def time_as_master(history, host, begin, end):
    """Returns the longest time between `begin` and `end` for which the host was seen as the active master with one token."""
    seconds = collections.Counter()
    for tenure in history.tenures:
        if tenure.host == host and tenure.end > begin:
            seconds[tenure.cluster, tenure.token] += max(0, min(end, tenure.end) - max(begin, tenure.begin))
    return max(seconds.values(), default=0)


def loss_is_bounded(history):
    """No primary's history ended more than `max_lag` before a commit that had the protected age when its master's tenure ended."""
    for audit, lost in losses(history):
        old = [write for write in lost if time_as_master(history, write.host, write.committed, lost[-1].committed) >= PROTECTED_AGE]
        if wal_size(old) > history.max_lag:
            yield (f"{audit.host} lacks {len(lost)} writes that {lost[0].host} committed from {lost[0].committed:.2f} to {lost[-1].committed:.2f} s; "
                   f"those that were {PROTECTED_AGE} s old by then span {wal_size(old) >> 10} kB of WAL, but max_lag is {history.max_lag >> 10} kB")


def attributable_refusals(history):
    """Yields (command, end) for each refused command after which nothing else could have changed files or voters until `end`.

    The effects of other commands may be delayed, but they are over once the cluster has been seen complete.
    """
    changes = [one for one in history.commands if one.changes_cluster and one.outcome is not Outcome.REFUSED]
    for command in history.commands:
        if command.outcome is not Outcome.REFUSED:
            continue
        complete = max((one.end for one in history.recoveries if not one.problem and one.end <= command.begin), default=0)
        end = min((one.begin for one in changes if one.end > complete), default=math.inf)
        if end > command.end:
            yield command, end


def refusals_change_nothing(history):
    """A refused command changed neither the voter set nor a file, then or later."""
    for command, end in attributable_refusals(history):
        what = f"`{command.text}` on {command.host} was refused at {command.end:.1f} s"
        before = [one.files for one in history.snapshots if one.time <= command.begin][-1]
        changed = sorted({key for one in history.snapshots if command.begin < one.time <= end
                          for key in one.files.keys() & before.keys() if one.files[key] != before[key]})
        if changed:
            yield f"{what}, but changed " + ", ".join(f"{path} on {host}" for host, path in changed)
        earlier = [one for one in history.tenures if one.begin <= command.begin]
        if earlier:
            voters = max(earlier, key=lambda one: one.begin).voters
            other = next((one for one in history.tenures if command.begin < one.begin <= end and one.voters != voters), None)
            if other:
                yield f"{what}, but the voters changed from {', '.join(voters)} to {', '.join(other.voters)} at {other.begin:.1f} s"


def is_served(history, begin, deadline, without=None):
    return any(write.sent >= begin and write.committed <= deadline and write.host != without for write in reversed(history.writes))


def can_lose_was_true(history):
    """When the status said that a machine could be lost, the service survived the loss."""
    for removal in history.removals:
        if not is_served(history, removal.leases_end, removal.deadline, without=removal.host):
            yield (f"the status said 'can lose {removal.can_lose}', but without {removal.host} "
                   f"nothing was committed from {removal.leases_end:.1f} to {removal.deadline:.1f} s")


def majority_serves(history):
    """The previous master and a majority needed no other machine, even if replicas lagged or data were mounted late."""
    for majority in history.majorities:
        if not is_served(history, majority.begin, majority.deadline):
            yield (f"a majority with the previous master was back ({', '.join(majority.hosts)}), "
                   f"but nothing was committed from {majority.begin:.1f} to {majority.deadline:.1f} s")


def caught_up_replicas_count(history):
    """Soon after the replicas had caught up, the cluster could lose a machine again."""
    for catch_up in history.catch_ups:
        if not catch_up.can_lose:
            yield f"all replicas had caught up at {catch_up.begin:.1f} s, but the cluster could lose no machine until {catch_up.deadline:.1f} s"


def service_returns(history):
    """Once all machines were back, the service was available in time, and repeating the unfinished commands completed them."""
    for recovery in history.recoveries:
        if not is_served(history, recovery.begin, recovery.deadline):
            yield f"all machines were back, but nothing was committed from {recovery.begin:.1f} to {recovery.deadline:.1f} s"
        elif recovery.problem:
            yield f"all machines were back at {recovery.begin:.1f} s, but at {recovery.end:.1f} s {recovery.problem}"


def planned_moves_are_safe(history):
    """A planned move, whether it was done or refused, left a primary with every write of the previous one, in either replication mode."""
    for move in history.moves:
        if not move.audit:
            yield f"{move.master} was master before {move.text}, and then there was no primary until {move.deadline:.1f} s"
            continue
        lost = [write for write in list(history.writes) if write.host == move.master and write.sent >= move.primary_since
                and write.committed < move.audit.time and write.row not in move.audit.rows]
        if lost and history.is_replicated:
            yield (f"after {move.text}, {move.audit.host} lacks {len(lost)} writes "
                   f"that {move.master} committed from {lost[0].committed:.2f} to {lost[-1].committed:.2f} s")


def is_synchronous_after(history, blackout):
    return any(one.is_synchronous and one.end >= blackout.end and one.begin <= blackout.deadline for one in history.tenures)


def mode_survives(history):
    """Replication was synchronous again after a power cut of all machines."""
    for blackout in history.blackouts:
        if not is_synchronous_after(history, blackout):
            yield f"replication was synchronous before all machines lost power, but not from {blackout.end:.1f} to {blackout.deadline:.1f} s"


def is_about_unrelated_database(history, alarm):
    """A witness joins without replacing its database. When it gets another role, clustd must protect what another cluster wrote there."""
    return (alarm.code == "commits-missing" and f"the database on {alarm.machine} was written in another cluster" in alarm.text
            and any(span.host == alarm.machine and span.begin <= alarm.time <= span.end for span in history.former_witnesses))


def no_forbidden_alarm(history):
    """No machine reported missing commits or a second master."""
    for code in FORBIDDEN_ALARMS:
        if alarm := next((one for one in history.alarms if one.code == code and not is_about_unrelated_database(history, one)), None):
            yield f"{alarm.machine} raised {code} at {alarm.time:.1f} s: {alarm.text}"


def judged_verdicts(history):
    """A minority cannot tell whether the others serve, so it may be critical while the client works."""
    return [one for one in history.verdicts if one.is_in_majority or not one.client_works]


def verdict_was_true(history):
    """The verdict was critical exactly when the client could not work. One reading may differ, because a busy host can stall a daemon."""
    for one in judged_verdicts(history):
        is_outage = not one.client_works
        wrong = [(word, code) for word, code in one.readings if (word in CRITICAL_WORDS, code) != (is_outage, CRITICAL_EXIT_CODE * is_outage)]
        if len(wrong) > 1:
            yield (f"the client {'could not work' if is_outage else 'worked'} from {one.begin:.1f} to {one.end:.1f} s, "
                   f"but {one.host} said {wrong[-1][0]} (exit {wrong[-1][1]})")


def is_promise_broken(cut):
    return cut.can_lose > 0 and not cut.served_by and not cut.met_hidden_fault


def client_survives(history):
    """With `can_lose` of 1 or more, the client worked again after a power cut, without an operator."""
    for cut in filter(is_promise_broken, history.power_cuts):
        yield f"the status said 'can lose {cut.can_lose}', but the client did not work again after {cut.victim} lost power at {cut.time:.1f} s"


def is_conditional(reply):
    """The forecast says that the failover depends on the vote of a replica that is stopped or in maintenance."""
    return "takes over only if" in reply["why"]


def is_forecast_true(forecast, cut):
    reply = forecast.reply
    if not reply["master"]:
        return not (cut.served_by or cut.elected) or (cut.may_be_blocked and is_conditional(reply))
    named = {reply["master"], *reply.get("newest_of", ())}
    may_serve = named.union(reply.get("tried_first", ()))
    if cut.met_hidden_fault:
        return bool(may_serve.intersection(cut.elected))
    if cut.served_by:
        return cut.served_by in may_serve
    has_warned = forecast.exit_code != 0 or "commits would wait" in reply["why"]
    return has_warned and bool(may_serve.intersection(cut.elected or [cut.master]))


def wrong_forecasts(cut):
    return [] if cut.was_lease_lost else [one for one in cut.forecasts if not is_forecast_true(one, cut)]


def whatif_was_true(history):
    """`whatif` named the machine that took over, or said that the newest replica would. If the client did not work again, it had warned."""
    for cut in history.power_cuts:
        for forecast in wrong_forecasts(cut)[:1]:
            yield (f"after {cut.victim} lost power at {cut.time:.1f} s, the cluster elected {' and '.join(cut.elected) or 'no machine'} and "
                   f"{cut.served_by or 'no machine'} served the client, but whatif on {forecast.host} had said: {forecast}")


def prediction_counts(history):
    """Returns a line that says how many predictions of each kind were checked, and how many were exempt."""
    verdicts = judged_verdicts(history)
    promises = [cut for cut in history.power_cuts if cut.can_lose]
    hidden = sum(cut.met_hidden_fault and not cut.served_by for cut in promises)
    replies = [one.reply for cut in history.power_cuts if not cut.was_lease_lost for one in cut.forecasts]
    conditional = sum(map(is_conditional, replies))
    replies = [one for one in replies if not is_conditional(one)]
    return (f"{len(verdicts)} verdicts ({sum(not one.client_works for one in verdicts)} in an outage), {len(promises) - hidden} times 'can lose', "
            f"{len(replies)} whatif ({sum(not one['master'] for one in replies)} 'no master', {sum('newest_of' in one for one in replies)} 'newest replica') "
            f"at {len(history.power_cuts)} power cuts; exempt: {hidden} hidden faults, {conditional} conditional whatif, "
            f"{sum(cut.was_lease_lost for cut in history.power_cuts)} lost leases, {history.unsteady_states} unsteady states")


def turns_are_limited(history):
    """The hosts without a turn included a majority of the voters. This does not rely on the status's own `can_lose`."""
    for race in history.turn_races:
        away = [name for name in race.holders if name in race.voters]
        if 2 * len(away) >= len(race.voters):
            yield f"after the requests at {race.begin:.1f} s, {len(away)} of {len(race.voters)} voters had a turn: {', '.join(away)}"


def one_host_gets_a_turn(history):
    """If all hosts of a healthy cluster asked at once, one of them succeeded."""
    for race in history.turn_races:
        if race.must_succeed and not race.holders:
            yield f"every host could stop at {race.begin:.1f} s, but none got a turn"


def service_survives_turns(history):
    """The service worked while the hosts with a turn were off."""
    for race in history.turn_races:
        if not is_served(history, race.leases_end, race.deadline):
            yield (f"with the turns of {', '.join(race.holders) or 'no host'}, "
                   f"nothing was committed from {race.leases_end:.1f} to {race.deadline:.1f} s")


def turn_counts(history):
    """Returns a line that says how often how many hosts had a turn."""
    counts = collections.Counter((len(race.voters), len(race.holders)) for race in history.turn_races)
    return ", ".join(f"{count} times {holders} with {voters} voters" for (voters, holders), count in sorted(counts.items())) or "none"


CHECKS = (one_service, rising_tokens, no_lost_write, loss_is_bounded, refusals_change_nothing, can_lose_was_true, majority_serves,
          caught_up_replicas_count, service_returns, planned_moves_are_safe, mode_survives, no_forbidden_alarm,
          verdict_was_true, client_survives, whatif_was_true, turns_are_limited, one_host_gets_a_turn, service_survives_turns)


def violations(history):
    """Returns (name of the check, sentence) for each violation."""
    return [(check.__name__, text) for check in CHECKS for text in check(history)]
