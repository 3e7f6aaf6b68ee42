// U1 to U6: when a master suspends, resumes or kills its service, and what the others do meanwhile.

#include "support/election_by_hand.h"

namespace clustd::election {

using namespace test;

class TestSuspensionRules : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void suspendsInsteadOfFencing()
    {
        ElectionByHand hand;
        activate(hand);
        const Duration due = hand.now() + hand.timing.lease - hand.timing.fence;
        QVERIFY(hand.wakeUntil(due - 1ms).service.empty());
        const Effects effects = hand.wakeUntil(due);
        QVERIFY(hasCommand(effects, Kind::Suspend) && !hasCommand(effects, Kind::Fence));
        QVERIFY(hasNotice(effects, EventKind::ServiceSuspended));
        QVERIFY(hand.view().phase == Phase::Suspended);
    }

    void fencesAfterAStallThatOutlastedTheLease()
    {
        ElectionByHand hand;
        activate(hand);
        hand.setNow(hand.now() + hand.timing.lease);
        QVERIFY(hasCommand(hand.step(Timeout{}), Kind::Fence));
    }

    void fencesDuringARenewalOfTheMandate()
    {
        ElectionByHand hand;
        const Term term = activate(hand);
        hand.tell(node("n3"), HeartbeatAck{Term{term.value() + 3}, 1, false, hand.set});
        QVERIFY(hand.view().term > term);
        const Effects effects = hand.wakeUntil(hand.now() + hand.timing.lease);
        QVERIFY(hasCommand(effects, Kind::Fence) && !hasCommand(effects, Kind::Suspend));
    }

    void sendsHeartbeatsOnlyAfterAMajorityHasAnswered()
    {
        ElectionByHand hand;
        const Term term = suspend(hand);
        const Effects waiting = hand.wakeUntil(hand.now() + 5s);
        QVERIFY(sent<Heartbeat>(waiting).empty() && !sent<PreVote>(waiting).empty());
        QVERIFY(sentTo<Heartbeat>("n2", answerProbe(hand, term)).isResuming);
    }

    void bindsNoVoterOverASlowLink()
    {
        ElectionByHand hand;
        const Term term = suspend(hand);
        const Duration tooSlow = hand.timing.resumeRoundTripMax() + 1ms;
        QVERIFY(sent<Heartbeat>(answerProbe(hand, term, tooSlow)).empty());
    }

    void resumesWithTheSameToken()
    {
        ElectionByHand hand;
        const Term term = suspend(hand);
        const auto heartbeat = sentTo<Heartbeat>("n2", answerProbe(hand, term));
        const Effects effects = hand.tell(node("n2"), ack(hand, heartbeat));
        QVERIFY(hasCommand(effects, Kind::Resume) && hasNotice(effects, EventKind::ServiceResumed));
        QCOMPARE(effects.service.front().token, term);
        QCOMPARE(effects.deadlines.back().deadline, hand.at(hand.now() + hand.timing.lease));
    }

    void ignoresALateAcknowledgement()
    {
        ElectionByHand hand;
        const auto heartbeat = sentTo<Heartbeat>("n2", answerProbe(hand, suspend(hand)));
        hand.wakeUntil(hand.now() + hand.timing.resumeRoundTripMax() + 1ms);
        QVERIFY(hand.tell(node("n2"), ack(hand, heartbeat)).service.empty());
    }

    void killsAtAHigherTerm()
    {
        ElectionByHand hand;
        const Term term = suspend(hand);
        QVERIFY(hasCommand(answerProbe(hand, Term{term.value() + 1}), Kind::Fence));
        QCOMPARE(hand.view().term, term);
    }

    void meetsAnotherMasterWithoutAnAlarm()
    {
        ElectionByHand hand;
        const Term term = suspend(hand);
        const Effects effects = hand.heartbeat(node("n2"), Term{term.value() + 1});
        QVERIFY(hasCommand(effects, Kind::Fence) && !hasAlarm(effects, ElectionAlarm::TwoMasters));
    }

    void killsAtTheLimit()
    {
        ElectionByHand hand;
        suspend(hand);
        const Duration limit = hand.now() + hand.timing.suspension;
        QVERIFY(hand.wakeUntil(limit - 1ms).service.empty());
        QVERIFY(hasCommand(hand.wakeUntil(limit), Kind::Fence));
    }

    void aSlowCampaignDoesNotWin_data()
    {
        QTest::addColumn<int>("writeMs");
        QTest::addColumn<bool>("wins");
        QTest::newRow("within 0.73 P") << 900 << true;
        QTest::newRow("later") << 920 << false;
    }

    void aSlowCampaignDoesNotWin()
    {
        QFETCH(int, writeMs);
        QFETCH(bool, wins);
        ElectionByHand hand;
        giveSynchronousData(hand);
        std::vector<PreVote> asked;
        while (asked.empty() && hand.now() < 5s)
            asked = sent<PreVote>(hand.wakeUntil(hand.now() + 1ms));
        const auto nonce = asked.at(0).nonce;
        const Duration preVoteAt = hand.now();
        hand.tell(node("n2"), PreVoteReply{nonce, hand.view().term, true, {}, {}, hand.set});
        hand.setNow(preVoteAt + writeMs * 1ms);
        hand.step(DataRead{kPosition, true, hand.at(hand.now())});
        QVERIFY(!sent<RequestVote>(hand.persisted()).empty());
        hand.tell(node("n2"), VoteReply{hand.view().term, true, {}, hand.set});
        QCOMPARE(hand.view().role == Role::Master, wins);
    }

    void aReleaseDoesNotEndThePromiseToAResumingMaster()
    {
        for (const bool isResuming : {false, true}) {
            ElectionByHand hand;
            giveSynchronousData(hand);
            Heartbeat heartbeat{hand.view().term, 1, hand.set};
            heartbeat.isResuming = isResuming;
            hand.tell(node("n3"), heartbeat);
            hand.tell(node("n3"), Released{Incarnation{1}, heartbeat.term, {}, hand.set});
            const Effects effects = hand.tell(node("n2"), PreVote{1, {}, hand.set, kPosition});
            QCOMPARE(sentTo<PreVoteReply>("n2", effects).why == Refusal::Promised, isResuming);
        }
    }

    void waitsForTheLastMasterOnlyAfterLosingTheMajority_data()
    {
        QTest::addColumn<bool>("isTotalOutage");
        QTest::newRow("the whole network failed") << true;
        QTest::newRow("only the master failed") << false;
    }

    void waitsForTheLastMasterOnlyAfterLosingTheMajority()
    {
        QFETCH(bool, isTotalOutage);
        ElectionByHand hand;
        settle(hand);
        hand.heartbeat(node("n3"), hand.view().term);
        const Duration promiseEnd = hand.now() + hand.timing.promise;
        const auto asksBefore = [&hand](Duration end, bool hearsOther) {
            bool asks = false;
            while (hand.now() < end) {
                if (hearsOther)
                    asks = !sent<PreVote>(hand.status(node("n2"))).empty() || asks;
                asks = !sent<PreVote>(hand.wakeUntil(hand.now() + 50ms)).empty() || asks;
            }
            return asks;
        };
        QCOMPARE(asksBefore(promiseEnd + 50ms, !isTotalOutage), !isTotalOutage);
        if (!isTotalOutage)
            return;
        QVERIFY(!asksBefore(hand.now() + hand.timing.promise - 50ms, true));
        QVERIFY(asksBefore(hand.now() + 200ms, true));
    }

private:
    static constexpr DataPosition kPosition{Term{5}, 100};

    static void giveSynchronousData(ElectionByHand &hand)
    {
        SelfChanged machine;
        machine.data = DataRules{true, 0};
        hand.step(machine);
        hand.wakeUntil(1300ms);
        hand.status(node("n2"));
        hand.step(DataRead{kPosition, true, hand.at(hand.now())});
    }

    static Term activate(ElectionByHand &hand)
    {
        const Term term = becomeActive(hand);
        SelfChanged machine;
        machine.isSuspendable = true;
        hand.step(machine);
        return term;
    }

    static Term suspend(ElectionByHand &hand)
    {
        const Term term = activate(hand);
        hand.wakeUntil(hand.now() + hand.timing.lease - hand.timing.fence);
        return term;
    }

    /// Answers the next probe after @p delay.
    static Effects answerProbe(ElectionByHand &hand, Term term, Duration delay = {})
    {
        const auto nonce = sent<PreVote>(hand.wakeUntil(hand.now() + 50ms)).at(0).nonce;
        hand.wakeUntil(hand.now() + delay);
        return hand.tell(node("n2"), PreVoteReply{nonce, term, true, {}, {}, hand.set});
    }
};

} // namespace clustd::election

QTEST_APPLESS_MAIN(clustd::election::TestSuspensionRules)
#include "tst_suspension_rules.moc"
