#!/usr/bin/env python3
"""Does the judge find each kind of violation in a small history, and accept the nearest history that has none?"""

import sys
import unittest

sys.dont_write_bytecode = True

import judge  # noqa: E402
from history import (Alarm, Audit, Blackout, CatchUp, Command, Forecast, History, Majority, Outcome, PlannedMove, PowerCut, Recovery,  # noqa: E402
                     Removal, Snapshot, Span, Tenure, TurnRace, Verdict, Write)

FILE = ("a", "config.yml")


def failed(**records):
    return [name for name, _ in judge.violations(History(**records))]


def command(begin, outcome, changes_cluster=True):
    return Command("a", "clustd leave", begin, begin + 1, outcome, changes_cluster)


class OneService(unittest.TestCase):
    def test_two_primaries_overlap(self):
        self.assertEqual(failed(primaries=[Span("a", 0, 9), Span("a", 1, 2), Span("b", 8, 12)]), ["one_service"])

    def test_a_primary_runs_beside_another_master(self):
        self.assertEqual(failed(primaries=[Span("a", 0, 9)], tenures=[Tenure("b", 5, 6)]), ["one_service"])

    def test_a_failover_is_no_overlap(self):
        self.assertEqual(failed(primaries=[Span("a", 0, 5), Span("b", 5, 9)], tenures=[Tenure("a", 0, 5)]), [])

    def test_a_single_answer_that_was_read_late_proves_nothing(self):
        self.assertEqual(failed(tenures=[Tenure("b", 5, 9, token=2), Tenure("a", 7, 4, token=1)]), [])


class Tokens(unittest.TestCase):
    def after_token_five(self, host, **second):
        return failed(tenures=[Tenure("a", 0, 1, token=5), Tenure(host, 2, 3, **second)])

    def test_a_token_falls(self):
        self.assertEqual(self.after_token_five("b", token=3), ["rising_tokens"])

    def test_a_token_is_used_again(self):
        self.assertEqual(self.after_token_five("b", token=5), ["rising_tokens"])
        self.assertEqual(self.after_token_five("a", token=5, boot=2), ["rising_tokens"])

    def test_a_master_keeps_its_token(self):
        self.assertEqual(self.after_token_five("a", token=5), [])

    def test_a_new_cluster_starts_again(self):
        self.assertEqual(self.after_token_five("a", token=2, cluster="new"), [])


class Writes(unittest.TestCase):
    def audited(self, write, rows=(), is_synchronous=True, time=20):
        return failed(tenures=[Tenure("a", 1, 9, is_synchronous=is_synchronous)], writes=[write], audits=[Audit(time, "b", frozenset(rows))])

    def test_a_synchronous_write_is_lost(self):
        self.assertEqual(self.audited(Write(1, "a", 2, 3)), ["no_lost_write"])

    def test_a_synchronous_write_is_kept(self):
        self.assertEqual(self.audited(Write(1, "a", 2, 3), rows=[1]), [])

    def test_an_asynchronous_write_may_be_lost(self):
        self.assertEqual(self.audited(Write(1, "a", 2, 3), is_synchronous=False), [])

    def test_a_write_that_outlasts_the_report_may_be_lost(self):
        self.assertEqual(self.audited(Write(1, "a", 8, 10)), [])

    def test_an_audit_need_not_have_later_writes(self):
        self.assertEqual(self.audited(Write(1, "a", 2, 3), time=2.5), [])


class LossSize(unittest.TestCase):
    """max_lag is 100 bytes. A write is given as (time, WAL position), its row is its time, and its commit record has 10 bytes."""

    BULK = ((1, 0), (2, 20), (3, 500), (8, 520))

    def audited(self, writes, rows=(1,), tenures=(Tenure("a", 0, 30),), times=(40,), others=()):
        writes = [Write(time, "a", time, time, position, position + 10) for time, position in writes]
        return failed(max_lag=100, writes=writes + list(others), tenures=list(tenures), audits=[Audit(time, "b", frozenset(rows)) for time in times])

    def test_a_large_loss_of_old_commits_is_reported_once(self):
        self.assertEqual(self.audited(self.BULK, times=(40, 50)), ["loss_is_bounded"])

    def test_the_bulk_is_kept(self):
        self.assertEqual(self.audited(self.BULK, rows=(1, 2, 3)), [])

    def test_exactly_max_lag_may_be_lost(self):
        self.assertEqual(self.audited([(2, 20), (3, 130), (8, 900)]), [])
        self.assertEqual(self.audited([(2, 20), (3, 131), (8, 900)]), ["loss_is_bounded"])

    def test_recent_commits_may_be_lost_whatever_their_size(self):
        self.assertEqual(self.audited([(2, 20), (3.1, 500), (8, 520)]), [])

    def test_commits_do_not_age_after_the_tenure(self):
        self.assertEqual(self.audited(self.BULK, tenures=[Tenure("a", 0, 7)]), [])

    def test_a_new_voter_set_does_not_end_the_tenure(self):
        self.assertEqual(self.audited(self.BULK, tenures=[Tenure("a", 0, 5), Tenure("a", 5, 9)]), ["loss_is_bounded"])

    def test_a_later_tenure_of_the_same_machine_protects_them_once_it_is_old_enough(self):
        tenures = [Tenure("a", 0, 6), Tenure("a", 20, 30, token=2)]
        self.assertEqual(self.audited([(2, 20), (3, 500), (24, 520)], tenures=tenures), [])
        self.assertEqual(self.audited([(2, 20), (3, 500), (25, 520)], tenures=tenures), ["loss_is_bounded"])

    def test_separate_losses_are_not_added(self):
        self.assertEqual(self.audited([(2, 20), (3, 100), (10, 120), (11, 140), (12, 220), (20, 240)], rows=[10]), [])

    def test_positions_of_different_primaries_are_not_compared(self):
        others = [Write(time, "c", time, time, 900, 910) for time in (11, 19)]
        self.assertEqual(self.audited([(2, 20), (8, 40)], tenures=[Tenure("a", 0, 9), Tenure("c", 10, 20, token=2)], others=others), [])

    def test_an_audit_need_not_have_later_writes(self):
        self.assertEqual(self.audited(self.BULK, times=[1.5]), [])


class Refusals(unittest.TestCase):
    def with_file_changed_at_30(self, *commands, **records):
        snapshots = [Snapshot(0, {FILE: "old"}), Snapshot(12, {FILE: "old"}), Snapshot(30, {FILE: "new"})]
        return failed(commands=list(commands), snapshots=snapshots, **records)

    def test_a_file_changes_later(self):
        self.assertEqual(self.with_file_changed_at_30(command(10, Outcome.REFUSED)), ["refusals_change_nothing"])

    def test_the_voters_change_later(self):
        tenures = [Tenure("a", 0, 20, voters=("a", "b", "c")), Tenure("a", 21, 30, voters=("a", "c"))]
        self.assertEqual(failed(commands=[command(10, Outcome.REFUSED)], snapshots=[Snapshot(0, {})], tenures=tenures), ["refusals_change_nothing"])

    def test_an_unfinished_command_may_change_files(self):
        self.assertEqual(self.with_file_changed_at_30(command(10, Outcome.UNFINISHED)), [])

    def test_another_command_explains_the_change(self):
        for begin in (5, 10, 20):
            self.assertEqual(self.with_file_changed_at_30(command(10, Outcome.REFUSED), command(begin, Outcome.DONE)), [])

    def test_a_switchover_explains_nothing(self):
        self.assertEqual(self.with_file_changed_at_30(command(10, Outcome.REFUSED), command(20, Outcome.DONE, changes_cluster=False)),
                         ["refusals_change_nothing"])

    def test_a_command_before_the_cluster_was_complete_explains_nothing(self):
        self.assertEqual(self.with_file_changed_at_30(command(1, Outcome.DONE), command(10, Outcome.REFUSED),
                                                      recoveries=[Recovery(3, 60, 5)], writes=[Write(1, "a", 4, 4)]), ["refusals_change_nothing"])


class Availability(unittest.TestCase):
    def after_removal(self, write):
        return failed(removals=[Removal("a", 1, 12, 70)], writes=[write])

    def test_another_machine_takes_over(self):
        self.assertEqual(self.after_removal(Write(1, "b", 13, 14)), [])

    def test_the_service_lasts_only_as_long_as_the_old_lease(self):
        self.assertEqual(self.after_removal(Write(1, "b", 11, 11.5)), ["can_lose_was_true"])

    def test_only_the_machine_that_was_cut_off_commits(self):
        self.assertEqual(self.after_removal(Write(1, "a", 13, 14)), ["can_lose_was_true"])

    def test_a_majority_serves(self):
        self.assertEqual(failed(majorities=[Majority(("a", "b"), 10, 70)], writes=[Write(1, "a", 15, 16)]), [])

    def test_a_majority_waits_for_the_last_machine(self):
        self.assertEqual(failed(majorities=[Majority(("a", "b"), 10, 70)], writes=[Write(1, "a", 75, 76)]), ["majority_serves"])

    def test_a_replica_that_has_caught_up_must_count_again(self):
        self.assertEqual(failed(catch_ups=[CatchUp(10, 25, 1)]), [])
        self.assertEqual(failed(catch_ups=[CatchUp(10, 25, 0)]), ["caught_up_replicas_count"])

    def test_the_service_returns(self):
        self.assertEqual(failed(recoveries=[Recovery(10, 70, 20)], writes=[Write(1, "a", 15, 16)]), [])

    def test_the_service_returns_too_late(self):
        self.assertEqual(failed(recoveries=[Recovery(10, 70, 80)], writes=[Write(1, "a", 5, 6), Write(2, "a", 69, 71)]), ["service_returns"])

    def test_a_command_cannot_be_finished(self):
        self.assertEqual(failed(recoveries=[Recovery(10, 70, 80, "`clustd leave` is unfinished")], writes=[Write(1, "a", 15, 16)]), ["service_returns"])


class PlannedMoves(unittest.TestCase):
    def moved(self, write, rows=()):
        return failed(moves=[PlannedMove("`clustd leave` on a", "a", 5, 90, Audit(20, "b", frozenset(rows)))], writes=[write])

    def test_no_primary_is_left(self):
        self.assertEqual(failed(moves=[PlannedMove("`clustd leave` on a", "a", 5, 90)]), ["planned_moves_are_safe"])

    def test_an_asynchronous_write_is_lost(self):
        self.assertEqual(self.moved(Write(1, "a", 6, 7)), ["planned_moves_are_safe"])

    def test_the_write_is_kept(self):
        self.assertEqual(self.moved(Write(1, "a", 6, 7), rows=[1]), [])

    def test_an_earlier_failover_may_have_lost_the_write(self):
        self.assertEqual(self.moved(Write(1, "a", 2, 3)), [])

    def test_the_audit_need_not_have_later_writes(self):
        self.assertEqual(self.moved(Write(1, "a", 19, 21)), [])


class Blackouts(unittest.TestCase):
    def after_blackout(self, begin, is_synchronous):
        return failed(blackouts=[Blackout(10, 70)],
                      tenures=[Tenure("a", 0, 5, is_synchronous=True), Tenure("b", begin, 90, token=2, is_synchronous=is_synchronous)])

    def test_the_mode_is_forgotten(self):
        self.assertEqual(self.after_blackout(12, False), ["mode_survives"])

    def test_the_mode_returns_only_when_the_files_are_repaired(self):
        self.assertEqual(self.after_blackout(75, True), ["mode_survives"])

    def test_the_mode_is_back_before_the_last_machine(self):
        self.assertEqual(self.after_blackout(8, True), [])


class Alarms(unittest.TestCase):
    def test_missing_commits_are_reported_once(self):
        self.assertEqual(failed(alarms=[Alarm(time, "a", "commits-missing", "") for time in (1, 2)]), ["no_forbidden_alarm"])

    def test_only_a_former_witness_may_hold_the_database_of_another_cluster(self):
        def judged(time, machine, text="the database on {} was written in another cluster"):
            return failed(former_witnesses=[Span("a", 2, 4)], alarms=[Alarm(time, machine, "commits-missing", text.format(machine))])

        self.assertEqual(judged(3, "a"), [])
        for case in ((1, "a"), (5, "a"), (3, "b"), (3, "a", "{} has commits that the primary lacks")):
            self.assertEqual(judged(*case), ["no_forbidden_alarm"], case)

    def test_a_fault_may_raise_other_alarms(self):
        self.assertEqual(failed(alarms=[Alarm(1, "a", "replica-not-streaming", "")]), [])


class Verdicts(unittest.TestCase):
    DEGRADED, DOWN = ("DEGRADED", 0), ("NOT SERVED", 6)

    def said(self, readings, client_works, is_in_majority=True):
        return failed(verdicts=[Verdict("a", 0, 50, client_works, is_in_majority, readings)])

    def test_an_outage_is_critical_on_every_machine(self):
        self.assertEqual(self.said([self.DOWN] * 3, False), [])
        self.assertEqual(self.said([self.DEGRADED] * 3, False, is_in_majority=False), ["verdict_was_true"])
        self.assertEqual(self.said([("NOT SERVED", 0)] * 3, False), ["verdict_was_true"])

    def test_only_a_minority_may_be_critical_while_the_client_works(self):
        self.assertEqual(self.said([self.DOWN] * 3, True), ["verdict_was_true"])
        self.assertEqual(self.said([self.DOWN] * 3, True, is_in_majority=False), [])

    def test_only_one_reading_may_differ(self):
        self.assertEqual(self.said([self.DEGRADED, self.DOWN, self.DEGRADED], True), [])
        self.assertEqual(self.said([self.DOWN, self.DOWN, self.DEGRADED], True), ["verdict_was_true"])


class PowerCuts(unittest.TestCase):
    def whatif(self, master, elected, served_by, exit_code=0, **conditions):
        forecast = Forecast("a", exit_code, {"master": master, "why": "", **conditions})
        return failed(power_cuts=[PowerCut(0, "a", "a", 0, (forecast,), served_by, tuple(elected))])

    def test_only_a_hidden_fault_excuses_a_broken_promise(self):
        self.assertEqual(failed(power_cuts=[PowerCut(0, "a", "a", 1, ())]), ["client_survives"])
        self.assertEqual(failed(power_cuts=[PowerCut(0, "a", "a", 1, (), met_hidden_fault=True)]), [])
        self.assertEqual(failed(power_cuts=[PowerCut(0, "a", "a", 1, (), served_by="b")]), [])

    def test_another_machine_takes_over(self):
        self.assertEqual(self.whatif("b", "c", "c"), ["whatif_was_true"])
        self.assertEqual(self.whatif("b", "c", "c", newest_of=["b", "c"]), [])
        self.assertEqual(self.whatif("b", "d", "d", newest_of=["b", "c"]), ["whatif_was_true"])

    def test_a_failover_that_happens_was_denied(self):
        self.assertEqual(self.whatif(None, "b", None, 6), ["whatif_was_true"])
        self.assertEqual(self.whatif(None, "", None, 6), [])

    def test_a_master_without_a_service_needs_a_warning(self):
        self.assertEqual(self.whatif("b", "b", None), ["whatif_was_true"])
        self.assertEqual(self.whatif("b", "b", None, 6), [])
        self.assertEqual(self.whatif("b", "", None, 6), ["whatif_was_true"])


class Turns(unittest.TestCase):
    def race(self, voters, holders, must_succeed=True, committed=5):
        return failed(turn_races=[TurnRace(0, tuple(voters), tuple(holders), must_succeed, 3, 9)], writes=[Write(1, "c", committed, committed)])

    def test_a_majority_of_the_voters_must_remain(self):
        self.assertEqual(self.race("abc", "a"), [])
        self.assertEqual(self.race("abc", "ab"), ["turns_are_limited"])
        self.assertEqual(self.race("abcd", "ab"), ["turns_are_limited"])
        self.assertEqual(self.race("abcde", "ab"), [])

    def test_a_standby_does_not_count(self):
        self.assertEqual(self.race("abc", "as"), [])

    def test_a_healthy_cluster_grants_a_turn(self):
        self.assertEqual(self.race("abc", ""), ["one_host_gets_a_turn"])
        self.assertEqual(self.race("abc", "", must_succeed=False), [])

    def test_the_service_must_work_while_the_holders_are_off(self):
        self.assertEqual(self.race("abc", "a", committed=2), ["service_survives_turns"])
        self.assertEqual(self.race("abc", "a", committed=10), ["service_survives_turns"])


if __name__ == "__main__":
    unittest.main()
