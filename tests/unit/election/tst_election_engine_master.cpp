// What does a machine do from the moment it wins until everything has stopped (M1-M6, V4a, G2)?

#include "support/election_by_hand.h"

using namespace clustd;
using namespace clustd::test;

namespace {

/// n1 is active with term 6; its request left at 1250 ms, so without an acknowledgement it fences
/// at 1950.
constexpr Duration kAsked = 1250ms;
constexpr Duration kFenceAt = kAsked + 700ms;

/// The next heartbeat that is sent, with the time set to then.
Heartbeat nextHeartbeat(ElectionByHand &hand)
{
    while (hand.now() < 60s) {
        hand.setNow(std::max(hand.now(), hand.wakeAt() - hand.at(0ms)));
        const std::vector<Heartbeat> beats = sent<Heartbeat>(hand.step(Timeout{}));
        if (!beats.empty())
            return beats.front();
    }
    QTest::qFail("no heartbeat", __FILE__, __LINE__);
    return {};
}

/// The lease of 6 is renewed by n2, who is heard and eligible, until @p sinceStart.
void holdUntil(ElectionByHand &hand, Duration sinceStart)
{
    while (hand.now() < sinceStart) {
        const Heartbeat beat = nextHeartbeat(hand);
        hand.tell(node("n2"), ack(hand, beat));
        hand.status(node("n2"));
    }
}

HandOverAsked switchover(std::optional<NodeId> to = {})
{
    HandOverAsked asked;
    asked.request = 12;
    asked.to = std::move(to);
    asked.byPerson = true;
    return asked;
}

QByteArray answerOf(const Effects &effects)
{
    if (effects.answers.size() != 1)
        return "no answer";
    const Answer &answer = effects.answers.front();
    return answer.accepted ? QByteArray("accepted") : QByteArray::fromStdString(answer.why);
}

} // namespace

class TestElectionEngineMaster : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    // ---- M1, M2

    void m2WinnerStartsUnderItsTokenAndLease()
    {
        ElectionByHand hand;
        const std::uint64_t nonce = [&] {
            settle(hand);
            return sentTo<PreVote>("n2", hand.step(Timeout{})).nonce;
        }();
        hand.tell(node("n2"), PreVoteReply{nonce, Term{5}, true, {}, {}, hand.set});
        hand.persisted();
        hand.setNow(kAsked + 40ms);
        const Effects won = hand.tell(node("n2"), VoteReply{Term{6}, true, {}, hand.set});
        QVERIFY(hasCommand(won, Kind::Start));
        // M1: from the time of sending its requests, not of the vote.
        QCOMPARE(won.service.front().deadline, hand.at(kAsked + hand.timing.lease));
        QCOMPARE(won.service.front().token, Term{6});
        QCOMPARE(sent<Heartbeat>(won).size(), std::size_t(2));
        QCOMPARE(sent<Heartbeat>(won).front().term, Term{6});
        QVERIFY(hasNotice(won, EventKind::MasterElected));

        hand.step(ServiceStarted{Term{5}});
        QCOMPARE(hand.view().phase, Phase::Starting);
        QVERIFY(hasNotice(hand.step(ServiceStarted{Term{6}}), EventKind::Active));
    }

    void m2AGuardThatIsReadyTooLateStartsNothing()
    {
        ElectionByHand hand;
        winElection(hand);
        hand.setNow(kFenceAt);
        const Effects effects = hand.step(ServiceStarted{Term{6}});
        QVERIFY(!hasNotice(effects, EventKind::Active));
        QVERIFY(hasCommand(effects, Kind::Fence));
        QCOMPARE(sentTo<Released>("n2", hand.step(ServiceStopped{Term{6}})).upTo, Term{6});
    }

    void m1RenewsByTheTimeOfSending()
    {
        ElectionByHand hand;
        becomeActive(hand);
        const Heartbeat beat = nextHeartbeat(hand);
        const Duration sentAt = hand.now();
        hand.setNow(sentAt + 190ms);
        const Effects effects = hand.tell(node("n2"), ack(hand, beat));
        QCOMPARE(effects.deadlines.size(), std::size_t(1));
        QCOMPARE(effects.deadlines.front().deadline, hand.at(sentAt + hand.timing.lease));
        QCOMPARE(effects.deadlines.front().token, Term{6});
        // Again, and one for a heartbeat of before: no news.
        QVERIFY(hand.tell(node("n2"), ack(hand, beat)).deadlines.empty());
    }

    void m1WhatIsNoAcknowledgementRenewsNothing_data()
    {
        QTest::addColumn<int>("which");
        QTest::newRow("a refusal") << 0;
        QTest::newRow("one of another term") << 1;
        QTest::newRow("one of a heartbeat never sent") << 2;
        QTest::newRow("one for a former incarnation") << 3;
        QTest::newRow("one of a machine that does not vote") << 4;
    }

    void m1WhatIsNoAcknowledgementRenewsNothing()
    {
        QFETCH(int, which);
        ElectionByHand hand;
        becomeActive(hand);
        HeartbeatAck reply = ack(hand, nextHeartbeat(hand));
        NodeIncarnation from = node("n2");
        Incarnation asked = hand.self.incarnation;
        if (which == 0)
            reply.ok = false;
        else if (which == 1)
            reply.term = Term{5};
        else if (which == 2)
            reply.seq += 5;
        else if (which == 3)
            asked = Incarnation{99};
        else
            from = node("n7");
        QVERIFY(hand.step(Received{from, asked, reply}).deadlines.empty());
        QCOMPARE(*hand.view().leaseUntil, hand.at(kAsked + hand.timing.lease));
    }

    void m1LateGrantCountsFromTheRequest()
    {
        ElectionByHand::Setup setup;
        setup.set = voters({"n1", "n2", "n3", "n4", "n5"});
        ElectionByHand hand(setup);
        settle(hand, {"n2", "n3", "n4", "n5"});
        const std::uint64_t nonce = sentTo<PreVote>("n2", hand.step(Timeout{})).nonce;
        for (const char *voter : {"n2", "n3"})
            hand.tell(node(voter), PreVoteReply{nonce, Term{5}, true, {}, {}, hand.set});
        hand.persisted();
        for (const char *voter : {"n2", "n3"})
            hand.tell(node(voter), VoteReply{Term{6}, true, {}, hand.set});
        QCOMPARE(hand.view().role, Role::Master);
        const Heartbeat beat = nextHeartbeat(hand);
        QVERIFY(hand.tell(node("n2"), ack(hand, beat)).deadlines.empty());
        hand.tell(node("n4"), VoteReply{Term{6}, true, {}, hand.set});
        QCOMPARE(*hand.view().leaseUntil, hand.at(kAsked + hand.timing.lease));
        QVERIFY(!hand.tell(node("n4"), ack(hand, beat)).deadlines.empty());
    }

    // ---- M3

    void m3FencesAtTheMoment()
    {
        ElectionByHand hand;
        becomeActive(hand);
        QVERIFY(!hasCommand(hand.wakeUntil(kFenceAt - 1ms), Kind::Fence));
        QVERIFY(hand.wakeAt() <= hand.at(kFenceAt));
        const Effects effects = hand.wakeUntil(kFenceAt);
        QVERIFY(hasCommand(effects, Kind::Fence));
        QVERIFY(hasNotice(effects, EventKind::Fencing));
    }

    void m3AnAcknowledgementAtTheMomentComesTooLate()
    {
        ElectionByHand hand;
        becomeActive(hand);
        const Heartbeat beat = nextHeartbeat(hand);
        hand.setNow(kFenceAt);
        const Effects effects = hand.tell(node("n2"), ack(hand, beat));
        QVERIFY(hasCommand(effects, Kind::Fence));
        QVERIFY(effects.deadlines.empty());
    }

    void m3ThereIsNoWayBack()
    {
        ElectionByHand hand;
        becomeActive(hand);
        const Heartbeat beat = nextHeartbeat(hand);
        hand.wakeUntil(kFenceAt);
        QVERIFY(hand.tell(node("n2"), ack(hand, beat)).deadlines.empty());
        const Effects later = hand.wakeUntil(kFenceAt + 1s);
        QVERIFY(sent<Heartbeat>(later).empty());
        QCOMPARE(hand.view().phase, Phase::Fencing);
        QVERIFY(sent<Released>(later).empty());
        // Nothing is granted while anything may still run.
        QCOMPARE(verdict(sentTo<PreVoteReply>(
                     "n2", hand.tell(node("n2"), PreVote{4, std::nullopt, hand.set}))),
            QByteArray("engaged"));
    }

    void m3ReleasedWhenAllHasStoppedAndTwoTurnsLater()
    {
        ElectionByHand hand;
        becomeActive(hand);
        hand.wakeUntil(kFenceAt);
        QVERIFY(hand.step(ServiceStopped{Term{5}}).send.empty());
        hand.status(node("n2"), false);
        const Duration stopped = kFenceAt + 50ms;
        hand.setNow(stopped);
        hand.status(node("n2"), false);
        const Effects effects = hand.step(ServiceStopped{Term{6}});
        const Released released = sentTo<Released>("n2", effects);
        QCOMPARE(released.incarnation, hand.self.incarnation);
        QCOMPARE(released.upTo, Term{6});
        QVERIFY(!released.successor);
        QVERIFY(hasNotice(effects, EventKind::Inactive));
        QVERIFY(!hand.view().promisedTo);
        // Rank 0, but two extra turns.
        QVERIFY(sent<PreVote>(hand.wakeUntil(stopped + 2 * hand.timing.stagger - 1ms)).empty());
        QVERIFY(!sent<PreVote>(hand.wakeUntil(stopped + 2 * hand.timing.stagger)).empty());
    }

    void g4FenceNowIsTheSameWay()
    {
        ElectionByHand hand;
        QVERIFY(hand.step(FenceNow{"the guard is gone"}).service.empty());
        becomeActive(hand);
        QVERIFY(hasCommand(hand.step(FenceNow{"the guard is gone"}), Kind::Fence));
        QVERIFY(hand.step(FenceNow{"the guard is gone"}).service.empty());
    }

    // ---- M4

    void m4HigherNumberRenewsTheMandate()
    {
        ElectionByHand hand;
        becomeActive(hand);
        NodeStatus status;
        status.term = Term{9};
        status.set = hand.set;
        const Effects seen = hand.tell(node("n3"), status);
        QVERIFY(seen.persist);
        QCOMPARE(seen.persist->state.term, Term{10});
        QVERIFY(seen.persist->state.votedFor == hand.self);
        QVERIFY(seen.service.empty());
        // The old term goes on while the disk is slow.
        QCOMPARE(nextHeartbeat(hand).term, Term{6});
        const Effects written = hand.persisted();
        QVERIFY(sent<PreVote>(written).empty());
        const std::vector<RequestVote> requests = sent<RequestVote>(written);
        QCOMPARE(requests.size(), std::size_t(2));
        QCOMPARE(requests.front().term, Term{10});
        // Asked again every H.
        const Heartbeat beat = nextHeartbeat(hand);
        QCOMPARE(beat.term, Term{6});
        hand.tell(node("n2"), ack(hand, beat));
        QCOMPARE(sent<RequestVote>(hand.wakeUntil(hand.now() + hand.timing.heartbeat)).size(),
            std::size_t(2));

        const Effects won = hand.tell(node("n2"), VoteReply{Term{10}, true, {}, hand.set});
        QCOMPARE(sent<Heartbeat>(won).front().term, Term{10});
        QVERIFY(sent<Released>(won).empty());
        QVERIFY(won.service.empty());
        QCOMPARE(hand.view().token, Term{6});
        QCOMPARE(hand.view().phase, Phase::Active);
    }

    void m4NumbersCountInAnyMessageButAHeartbeat_data()
    {
        QTest::addColumn<int>("which");
        QTest::newRow("a refused heartbeat") << 0;
        QTest::newRow("a request for votes") << 1;
        QTest::newRow("an answer to an old question") << 2;
        QTest::newRow("a refused vote") << 3;
        QTest::newRow("Released") << 4;
        QTest::newRow("an answer of a state file") << 5;
    }

    void m4NumbersCountInAnyMessageButAHeartbeat()
    {
        QFETCH(int, which);
        ElectionByHand hand;
        becomeActive(hand);
        const Message messages[] = {HeartbeatAck{Term{9}, 1, false, hand.set},
            RequestVote{Term{9}, std::nullopt, hand.set},
            PreVoteReply{1, Term{9}, true, {}, {}, hand.set},
            VoteReply{Term{9}, false, Refusal::Promised, hand.set},
            Released{Incarnation{1}, Term{9}, std::nullopt, hand.set},
            RecoverReply{1, Term{9}, true, false, {}, hand.set}};
        hand.tell(node("n3"), messages[which]);
        QCOMPARE(hand.view().term, Term{10});
        QCOMPARE(hand.view().phase, Phase::Active);
    }

    void m4WhatIsNotHigherChangesNothing()
    {
        ElectionByHand hand;
        becomeActive(hand);
        QVERIFY(!hand.tell(node("n3"), HeartbeatAck{Term{6}, 1, false, hand.set}).persist);
        QVERIFY(!hand.tell(node("n3"), Released{Incarnation{1}, kForEver, {}, hand.set}).persist);
        QVERIFY(!hand.step(Received{node("n3"), Incarnation{99},
                               HeartbeatAck{Term{9}, 1, false, hand.set}})
                     .persist); // To a former incarnation
        QCOMPARE(hand.view().term, Term{6});
    }

    void m4HeartbeatOfAHigherTermFences()
    {
        ElectionByHand hand;
        becomeActive(hand);
        const Effects lower = hand.heartbeat(node("n3"), Term{5});
        QVERIFY(!sentTo<HeartbeatAck>("n3", lower).ok);
        const Effects higher = hand.heartbeat(node("n3"), Term{7});
        QVERIFY(hasCommand(higher, Kind::Fence));
        QVERIFY(hasAlarm(higher, ElectionAlarm::TwoMasters));
        QVERIFY(sent<HeartbeatAck>(higher).empty());
        QCOMPARE(hand.view().term, Term{6});
    }

    /// The machine follows another one within moments; people are to see why it stopped.
    void m4TwoMastersAreShownForAMinute()
    {
        ElectionByHand hand;
        becomeActive(hand);
        hand.heartbeat(node("n3"), Term{7});
        hand.step(ServiceStopped{Term{6}});
        hand.heartbeat(node("n2"), Term{8});
        QCOMPARE(hand.view().alarms.size(), 1U);
        hand.wakeUntil(hand.now() + 61s);
        QVERIFY(hand.view().alarms.empty());
    }

    void m4RenewalThatFailsEndsInFencing()
    {
        ElectionByHand hand;
        becomeActive(hand);
        hand.tell(node("n3"), HeartbeatAck{Term{9}, 1, false, hand.set});
        hand.persisted();
        const Effects effects = hand.wakeUntil(kFenceAt);
        QVERIFY(hasCommand(effects, Kind::Fence));
        QVERIFY(sent<Released>(effects).empty());
        // A vote that comes now changes nothing any more.
        QVERIFY(sent<Heartbeat>(hand.tell(node("n2"), VoteReply{Term{10}, true, {}, hand.set}))
                    .empty());
        // Up to the highest that it asked votes for.
        QCOMPARE(sentTo<Released>("n2", hand.step(ServiceStopped{Term{6}})).upTo, Term{10});
    }

    void m4RenewalIsRenewedForAStillHigherNumber()
    {
        ElectionByHand hand;
        becomeActive(hand);
        hand.tell(node("n3"), HeartbeatAck{Term{9}, 1, false, hand.set});
        hand.persisted();
        hand.tell(node("n3"), HeartbeatAck{Term{12}, 1, false, hand.set});
        hand.persisted();
        hand.tell(node("n2"), VoteReply{Term{10}, true, {}, hand.set});
        QVERIFY(sent<Heartbeat>(hand.tell(node("n2"), VoteReply{Term{13}, true, {}, hand.set}))
                    .front()
                    .term
            == Term{13});
    }

    void v1EngagedMachineGrantsNothing()
    {
        ElectionByHand hand;
        becomeActive(hand);
        const PreVoteReply reply
            = sentTo<PreVoteReply>("n3", hand.tell(node("n3"), PreVote{4, std::nullopt, hand.set}));
        QCOMPARE(verdict(reply), QByteArray("engaged"));
        QCOMPARE(reply.freeIn, hand.timing.lease); // Until q + L
        QCOMPARE(verdict(sentTo<VoteReply>(
                     "n3", hand.tell(node("n3"), RequestVote{Term{6}, std::nullopt, hand.set}))),
            QByteArray("engaged"));
    }

    // ---- M5, M6

    void m5StopsWhileTheLeaseIsRenewedThenNamesTheSuccessor()
    {
        ElectionByHand hand;
        becomeActive(hand);
        holdUntil(hand, 1700ms);
        const Effects asked = hand.step(switchover(NodeId{"n2"}));
        QCOMPARE(answerOf(asked), QByteArray("accepted"));
        QCOMPARE(asked.answers.front().request, std::uint64_t(12));
        QVERIFY(hasCommand(asked, Kind::Stop));
        QVERIFY(sent<Released>(asked).empty());
        // However long the drivers take.
        holdUntil(hand, 8s);
        QCOMPARE(hand.view().phase, Phase::Stopping);
        const Effects stopped = hand.step(ServiceStopped{Term{6}});
        const Released released = sentTo<Released>("n3", stopped);
        QCOMPARE(released.upTo, Term{6});
        QVERIFY(released.successor == NodeId{"n2"});
        QVERIFY(sent<Heartbeat>(stopped).empty());
        // M6: the former master too lets two turns pass, and its rank.
        hand.status(node("n2"), false);
        const Duration end = hand.now();
        QVERIFY(sent<PreVote>(hand.wakeUntil(end + 199ms)).empty());
        QVERIFY(!sent<PreVote>(hand.wakeUntil(end + 200ms)).empty());
    }

    void m5SuccessorIsTheFirstInOrderWhereNoneWasAskedFor()
    {
        ElectionByHand hand;
        becomeActive(hand);
        holdUntil(hand, 1700ms);
        hand.status(node("n3"), true, 500);
        QCOMPARE(answerOf(hand.step(switchover())), QByteArray("accepted"));
        QVERIFY(
            sentTo<Released>("n2", hand.step(ServiceStopped{Term{6}})).successor == NodeId{"n3"});
    }

    void m5WhoIsNoLongerEligibleIsNotTheSuccessor()
    {
        ElectionByHand hand;
        becomeActive(hand);
        holdUntil(hand, 1700ms);
        hand.status(node("n3"));
        hand.step(switchover(NodeId{"n3"}));
        hand.status(node("n3"), false);
        QVERIFY(
            sentTo<Released>("n2", hand.step(ServiceStopped{Term{6}})).successor == NodeId{"n2"});
        QVERIFY(!sent<Released>(hand.step(ServiceStopped{Term{6}})).size());
    }

    void m5RefusalsSayWhy_data()
    {
        QTest::addColumn<QByteArray>("why");
        QTest::newRow("itself") << QByteArray("n1 is already master");
        QTest::newRow("nobody knows it") << QByteArray("n9 is unknown");
        QTest::newRow("not heard for 2 H") << QByteArray("n3 is not reachable");
        QTest::newRow("not eligible") << QByteArray("n2 is not eligible");
        QTest::newRow("none eligible") << QByteArray("no other eligible machine is reachable");
        QTest::newRow("paused") << QByteArray("the cluster is paused");
        QTest::newRow("twice") << QByteArray("a handover is already in progress");
        QTest::newRow("fencing") << QByteArray("the service is already being stopped by force");
    }

    void m5RefusalsSayWhy()
    {
        QFETCH(QByteArray, why);
        ElectionByHand hand;
        becomeActive(hand);
        holdUntil(hand, 1700ms);
        const QByteArray first = why.first(2);
        HandOverAsked asked = switchover();
        if (first == "n1" || first == "n9" || first == "n3" || first == "n2")
            asked.to = NodeId{first.toStdString()};
        if (why.endsWith("eligible") || why.startsWith("no other"))
            hand.status(node("n2"), false);
        if (why.endsWith("paused")) {
            hand.step(PauseChanged{true});
            asked.byPerson = false;
        }
        if (why.contains("in progress"))
            hand.step(switchover());
        if (why.contains("by force"))
            hand.step(FenceNow{"a test"});
        const Effects effects = hand.step(asked);
        QCOMPARE(answerOf(effects), why);
        QVERIFY(!hasCommand(effects, Kind::Stop));
    }

    void m5WhatWorksIsNotGivenToWhoCannotRunIt_data()
    {
        QTest::addColumn<int>("reason");
        QTest::addColumn<bool>("isAccepted");
        QTest::newRow("a person wants it elsewhere") << int(HandOverReason::Switchover) << false;
        QTest::newRow("maintenance") << int(HandOverReason::Maintenance) << false;
        QTest::newRow("the guard is silent") << int(HandOverReason::Unguarded) << false;
        QTest::newRow("it works here no longer") << int(HandOverReason::Unhealthy) << true;
        QTest::newRow("it ends here anyway") << int(HandOverReason::Shutdown) << true;
    }

    void m5WhatWorksIsNotGivenToWhoCannotRunIt()
    {
        QFETCH(int, reason);
        QFETCH(bool, isAccepted);
        ElectionByHand hand;
        becomeActive(hand);
        holdUntil(hand, 1700ms);
        hand.status(node("n2"), true, 100, LastRun::CannotStart);
        hand.status(node("n3"), false);
        HandOverAsked asked = switchover();
        asked.reason = HandOverReason(reason);
        QCOMPARE(answerOf(hand.step(asked)),
            isAccepted ? QByteArray("accepted")
                       : QByteArray("no other reachable machine can run the service"));
        if (isAccepted) // It tries, as nobody else can.
            QVERIFY(sentTo<Released>("n2", hand.step(ServiceStopped{Term{6}})).successor
                == NodeId{"n2"});
    }

    void m5ATrialIsOnlyAnswered()
    {
        ElectionByHand hand;
        becomeActive(hand);
        holdUntil(hand, 1700ms);
        hand.status(node("n3"), true, 500);
        HandOverAsked asked = switchover();
        asked.isTrial = true;
        const Effects effects = hand.step(asked);
        QCOMPARE(answerOf(effects), QByteArray("accepted"));
        QVERIFY(effects.answers.front().successor == NodeId{"n3"});
        QVERIFY(!hasCommand(effects, Kind::Stop));
        QCOMPARE(answerOf(hand.step(switchover())), QByteArray("accepted"));
    }

    void m5FollowerRefuses()
    {
        ElectionByHand hand;
        settle(hand);
        QCOMPARE(answerOf(hand.step(switchover())),
            QByteArray("this machine is not master, and no master is known"));
        hand.heartbeat(node("n3"), Term{5});
        QCOMPARE(
            answerOf(hand.step(switchover())), QByteArray("this machine is not master; n3 is"));
    }

    void m5ShutdownGoesInAnyCaseAndAPersonEvenInAPause()
    {
        ElectionByHand hand;
        becomeActive(hand);
        hand.status(node("n2"), false);
        hand.status(node("n3"), false);
        hand.step(PauseChanged{true});
        HandOverAsked asked;
        asked.reason = HandOverReason::Shutdown;
        asked.byPerson = true;
        QCOMPARE(answerOf(hand.step(asked)), QByteArray("accepted"));
        QVERIFY(!sentTo<Released>("n2", hand.step(ServiceStopped{Term{6}})).successor);
    }

    void m5WhatCannotBeStoppedKeepsTheLease()
    {
        ElectionByHand hand;
        becomeActive(hand);
        holdUntil(hand, 1700ms);
        hand.step(switchover());
        const Effects failed = hand.step(StopFailed{Term{6}});
        QVERIFY(hasAlarm(failed, ElectionAlarm::StopFailed));
        QVERIFY(failed.send.empty());
        QVERIFY(!hasAlarm(hand.step(StopFailed{Term{6}}), ElectionAlarm::StopFailed)); // Once
        holdUntil(hand, 5s);
        QCOMPARE(hand.view().phase, Phase::Stopping);
        QCOMPARE(hand.view().alarms.size(), std::size_t(1));
        // A person got it to stop after all.
        const Effects stopped = hand.step(ServiceStopped{Term{6}});
        QCOMPARE(sentTo<Released>("n2", stopped).upTo, Term{6});
        QVERIFY(hasNotice(stopped, EventKind::AlarmCleared));
    }

    void m5LeaseThatIsLostMeanwhileIsFenced()
    {
        ElectionByHand hand;
        becomeActive(hand);
        hand.step(switchover());
        const Effects effects = hand.wakeUntil(kFenceAt);
        QVERIFY(hasCommand(effects, Kind::Fence));
        QVERIFY(!sentTo<Released>("n2", hand.step(ServiceStopped{Term{6}})).successor);
    }

    void m6TheSuccessorGoesAtOnceTheOthersTwoTurnsLater_data()
    {
        QTest::addColumn<QByteArray>("successor");
        QTest::addColumn<int>("after");
        QTest::newRow("it is the successor") << QByteArray("n2") << 0;
        QTest::newRow("another one is") << QByteArray("n1") << 300; // Rank 1 and two turns
        QTest::newRow("none was named") << QByteArray() << 100;
    }

    void m6TheSuccessorGoesAtOnceTheOthersTwoTurnsLater()
    {
        QFETCH(QByteArray, successor);
        QFETCH(int, after);
        ElectionByHand::Setup setup;
        setup.self = "n2";
        ElectionByHand hand(setup);
        settle(hand, {"n1", "n3"});
        hand.heartbeat(node("n3"), Term{5});
        hand.status(node("n1"));
        Released released{Incarnation{1}, Term{5}, std::nullopt, hand.set};
        if (!successor.isEmpty())
            released.successor = NodeId{successor.toStdString()};
        const Duration begin = hand.now();
        Effects effects = hand.tell(node("n3"), released);
        if (after > 0) {
            QVERIFY(sent<PreVote>(hand.wakeUntil(begin + std::chrono::milliseconds(after) - 1ms))
                        .empty());
            effects = hand.wakeUntil(begin + std::chrono::milliseconds(after));
        }
        QCOMPARE(sent<PreVote>(effects).size(), std::size_t(2));
        // It carries the release, so that whoever did not hear of it is freed by the question
        // itself.
        QVERIFY(
            (sent<PreVote>(effects).front().released == ReleasedIncarnation{node("n3"), Term{5}}));
    }

    void m6StatusRepeatsTheReleaseUntilTheNextMandate()
    {
        ElectionByHand hand;
        becomeActive(hand);
        QVERIFY(!sentTo<NodeStatus>("n2", hand.step(PeerUp{node("n2")})).released);
        hand.step(FenceNow{"a test"});
        hand.step(ServiceStopped{Term{6}});
        QVERIFY((sentTo<NodeStatus>("n2", hand.step(PeerUp{node("n2")})).released
            == ReleasedIncarnation{hand.self, Term{6}}));
    }

    /// A switchover straight after another was refused, since its new successor was 'active' still.
    void whoHasStoppedSaysSoAtOnce()
    {
        ElectionByHand hand;
        becomeActive(hand);
        hand.status(node("n2"));
        hand.step(HandOverAsked{1, HandOverReason::Switchover, NodeId{"n2"}, true});
        const NodeStatus said
            = sentTo<NodeStatus>("n2", hand.step(ServiceStopped{hand.view().token}));
        QCOMPARE(said.state, std::string("follower"));
        QVERIFY(said.eligible);
    }

    // ---- what others ask of a master

    void v4aLeasedOnlyAfterALaterHeartbeatWasAcknowledged()
    {
        ElectionByHand hand;
        becomeActive(hand);
        const Heartbeat before = nextHeartbeat(hand);
        hand.setNow(hand.now() + 10ms);
        QVERIFY(sent<RecoverReply>(hand.tell(node("n3", 2), Recover{31})).empty());
        QVERIFY(sent<RecoverReply>(hand.tell(node("n2"), ack(hand, before))).empty());
        const Heartbeat after = nextHeartbeat(hand);
        const RecoverReply reply
            = sentTo<RecoverReply>("n3", hand.tell(node("n2"), ack(hand, after)));
        QVERIFY(reply.leased);
        QVERIFY(reply.hasFile);
        QCOMPARE(reply.nonce, std::uint64_t(31));
        QCOMPARE(reply.term, Term{6});
        // Answered once.
        QVERIFY(sent<RecoverReply>(hand.tell(node("n2"), ack(hand, nextHeartbeat(hand)))).empty());
    }

    void v4aWhoIsFencingIsNotLeased()
    {
        ElectionByHand hand;
        becomeActive(hand);
        hand.step(FenceNow{"a test"});
        const RecoverReply reply
            = sentTo<RecoverReply>("n3", hand.tell(node("n3", 2), Recover{31}));
        QVERIFY(!reply.leased);
        QVERIFY(reply.hasFile);
    }

    /// Found by ./dev sim --seed 37766: a voter with a new disk did not ask the machine that the
    /// new set leaves out, with which it had elected somebody.
    void v4bASetThatNobodyIsKnownToHoldIsNotWhatOthersLearn()
    {
        ElectionByHand hand;
        becomeActive(hand);
        const SharedVoterSet former = voterSet(Epoch{Term{5}, 9}, hand.set->members());
        hand.tell(node("n2"), Released{Incarnation{7}, Term{5}, std::nullopt, former});
        hand.wakeUntil(hand.now() + hand.timing.heartbeat);
        QCOMPARE(hand.view().set->epoch().term, Term{6});
        hand.persisted();
        hand.step(FenceNow{"a test"});
        hand.step(ServiceStopped{Term{6}});
        const Effects answer = hand.tell(node("n3", 2), Recover{31});
        QCOMPARE(sentTo<RecoverReply>("n3", answer).set->epoch(), hand.set->epoch());
        // Somebody else's newer set is another matter.
        const SharedVoterSet next = voterSet(Epoch{Term{7}, 20}, hand.set->members());
        hand.tell(node("n2"), Heartbeat{Term{7}, 1, next});
        hand.persisted();
        const Effects later = hand.tell(node("n3", 2), Recover{32});
        QCOMPARE(sentTo<RecoverReply>("n3", later).set->epoch(), next->epoch());
    }

    void machinesThatComeBackAreAnnouncedTo()
    {
        ElectionByHand hand;
        becomeActive(hand);
        holdUntil(hand, 3s); // n3 was heard at 1249 ms
        QVERIFY(!hasCommand(hand.status(node("n3")), Kind::Reassert));
        QVERIFY(hasCommand(hand.wakeUntil(hand.now() + hand.timing.heartbeat), Kind::Reassert));
    }
};

QTEST_GUILESS_MAIN(TestElectionEngineMaster)
#include "tst_election_engine_master.moc"
