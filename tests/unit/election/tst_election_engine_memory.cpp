// How does another process go on as the same incarnation, and when can it not (G8)?

#include "support/election_by_hand.h"

using namespace clustd;
using namespace clustd::test;

namespace {

using Unfinished = IncarnationMemory::Unfinished;

/// n3 is last in order, so it does not stand by itself while a test talks to it.
ElectionByHand follower()
{
    ElectionByHand::Setup setup;
    setup.self = "n3";
    return ElectionByHand(setup);
}

QByteArray askedBy(const char *machine, ElectionByHand &hand, std::uint64_t incarnation = 1)
{
    return verdict(sentTo<PreVoteReply>(
        machine, hand.tell(node(machine, incarnation), PreVote{77, std::nullopt, hand.set})));
}

} // namespace

class TestElectionEngineMemory : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void v1APromiseIsKept()
    {
        ElectionByHand before = follower();
        settle(before, {"n1", "n2"});
        before.heartbeat(node("n1"), Term{5});
        ElectionByHand hand = before.goOn(50ms);
        hand.step(Timeout{});
        QCOMPARE(askedBy("n1", hand), QByteArray("granted"));
        QCOMPARE(askedBy("n2", hand), QByteArray("promised"));
        // It is remembered as longer by three heartbeats.
        const Duration end = hand.timing.promise + 3 * hand.timing.heartbeat - 50ms;
        hand.setNow(end - 1ms);
        QCOMPARE(askedBy("n2", hand), QByteArray("promised"));
        hand.setNow(end);
        QCOMPARE(askedBy("n2", hand), QByteArray("granted"));
    }

    void v3WhoHasPromisedNothingVotesAtOnce()
    {
        ElectionByHand before = follower();
        settle(before, {"n1", "n2"});
        before.step(Timeout{});
        ElectionByHand hand = before.goOn(50ms);
        QCOMPARE(askedBy("n2", hand), QByteArray("granted"));
    }

    void v3AnIncarnationThatWasStartingIsStillStarting()
    {
        ElectionByHand first = follower();
        first.step(Timeout{});
        first.setNow(400ms);
        ElectionByHand second = first.goOn(100ms);
        second.step(Timeout{});
        second.setNow(100ms);
        ElectionByHand hand = second.goOn(100ms); // Twice in a row
        hand.setNow(hand.timing.promise - 701ms);
        QCOMPARE(askedBy("n2", hand), QByteArray("starting"));
        hand.setNow(hand.timing.promise - 700ms);
        QCOMPARE(askedBy("n2", hand), QByteArray("granted"));
    }

    void v2AVoteIsThatOfTheFile()
    {
        ElectionByHand before = follower();
        settle(before, {"n1", "n2"});
        before.tell(node("n1"), RequestVote{Term{6}, std::nullopt, before.set});
        // The process dies before the write is done: no answer has left, and the promise stands.
        ElectionByHand hand = before.goOn(50ms);
        QCOMPARE(hand.view().term, Term{5});
        QVERIFY(hand.view().promisedTo == node("n1"));
        QCOMPARE(askedBy("n2", hand), QByteArray("promised"));
        before.persisted();
        QCOMPARE(before.goOn(50ms).view().term, Term{6});
    }

    void v6WhatWasReleasedIsRemembered()
    {
        ElectionByHand before = follower();
        settle(before, {"n1", "n2"});
        before.tell(node("n1"), Released{Incarnation{1}, kForEver, std::nullopt, before.set});
        before.step(FormerIncarnationDead{Incarnation{77}});
        ElectionByHand hand = before.goOn(50ms);
        QCOMPARE(askedBy("n1", hand), QByteArray("released"));
        QCOMPARE(askedBy("n1", hand, 2), QByteArray("granted"));
        // G3: every new link is told which former incarnations of this machine are dead.
        const Released dead = sentTo<Released>("n2", hand.step(PeerUp{node("n2")}));
        QCOMPARE(dead.incarnation, Incarnation{77});
        QCOMPARE(dead.upTo, kForEver);
    }

    /// Its status says that it gave the term up while the disk still hangs.
    void v6ATermThatWasGivenUpIsNotStoodForAgain()
    {
        const auto stand = [](ElectionByHand &hand, const Effects &asked) {
            const PreVote question = sentTo<PreVote>("n2", asked);
            hand.tell(node("n2"), PreVoteReply{question.nonce, Term{5}, true, {}, {}, hand.set});
            return hand.view().term;
        };
        ElectionByHand before;
        settle(before);
        QCOMPARE(stand(before, before.step(Timeout{})), Term{6});
        const Effects givenUp = before.step(PauseChanged{true});
        QCOMPARE(sentTo<NodeStatus>("n2", givenUp).released->upTo, Term{6});
        ElectionByHand hand = before.goOn(50ms);
        QCOMPARE(hand.view().term, Term{5});
        QCOMPARE(stand(hand, hand.status(node("n2"))), Term{7}); // It hears a majority again.
    }

    void m1AMasterGoesOnWithItsLeaseAndRenewsItAtOnce()
    {
        ElectionByHand before;
        const Term token = becomeActive(before);
        const std::optional<Instant> until = before.view().leaseUntil;
        ElectionByHand hand = before.goOn(300ms);
        const Effects first = hand.step(Timeout{});
        QVERIFY(first.service.empty());
        QVERIFY(first.notices.empty());
        QCOMPARE(first.deadlines.size(), std::size_t{1});
        QVERIFY(first.deadlines.front().deadline == until);
        QCOMPARE(hand.view().phase, Phase::Active);
        QCOMPARE(hand.view().token, token);
        QCOMPARE(hand.view().leaseUntil, until);

        hand.setNow(10ms);
        const Heartbeat beat = sentTo<Heartbeat>("n2", hand.step(PeerUp{node("n2")}));
        QCOMPARE(beat.term, token);
        hand.setNow(12ms);
        const Effects renewed = hand.tell(node("n2"), ack(hand, beat));
        QCOMPARE(renewed.deadlines.size(), std::size_t{1});
        QCOMPARE(renewed.deadlines.front().deadline, hand.at(10ms + hand.timing.lease));
        // From now on a link is no reason for a heartbeat.
        QVERIFY(sent<Heartbeat>(hand.step(PeerUp{node("n3")})).empty());
    }

    void m1AnAnswerToTheFormerProcessRenewsNothing()
    {
        ElectionByHand before;
        becomeActive(before);
        before.setNow(before.now() + 200ms);
        const Heartbeat last = sentTo<Heartbeat>("n2", before.step(Timeout{}));
        ElectionByHand hand = before.goOn(50ms);
        const Effects first = hand.step(Timeout{});
        QVERIFY(sentTo<Heartbeat>("n2", first).seq > last.seq);
        QVERIFY(hand.tell(node("n2"), ack(hand, last)).deadlines.empty());
        // Nor does a vote that was held back.
        QVERIFY(hand.tell(node("n2"), VoteReply{last.term, true, {}, hand.set}).deadlines.empty());
    }

    void m3AMasterWhoseLeaseIsNotRenewedStops()
    {
        ElectionByHand before;
        const Term token = becomeActive(before);
        ElectionByHand hand = before.goOn(100ms);
        const Duration guardActs = *hand.view().leaseUntil - hand.at(0ms) - hand.timing.fence / 2;
        QVERIFY(!hasCommand(hand.wakeUntil(guardActs - 1ms), Kind::Fence));
        QVERIFY(hasCommand(hand.wakeUntil(guardActs), Kind::Fence));
        QCOMPARE(hand.memory()->unfinished, Unfinished::Mandate);
        const Effects stopped = hand.step(ServiceStopped{token});
        QCOMPARE(sentTo<Released>("n2", stopped).upTo, token);
    }

    void whatIsUnderWayIsNotGoneOnWith()
    {
        const QByteArray ofMandate("the master's service, lease or voter set was about to change");
        ElectionByHand hand;
        settle(hand);
        const std::vector<PreVote> question = sent<PreVote>(hand.step(Timeout{}));
        QCOMPARE(hand.refusal(), QByteArray()); // A pre-vote has changed nothing.
        hand.tell(
            node("n2"), PreVoteReply{question.front().nonce, Term{5}, true, {}, {}, hand.set});
        QCOMPARE(hand.refusal(), QByteArray("an election was in progress"));
        hand.persisted();
        QCOMPARE(hand.refusal(), QByteArray("an election was in progress"));
        hand.tell(node("n2"), VoteReply{Term{6}, true, {}, hand.set});
        QCOMPARE(hand.refusal(), ofMandate); // The service starts.
        hand.step(ServiceStarted{Term{6}});
        QCOMPARE(hand.refusal(), QByteArray());
        // M4: it asks for a new mandate.
        NodeStatus status;
        status.term = Term{9};
        status.set = hand.set;
        hand.tell(node("n3"), status);
        QCOMPARE(hand.refusal(), ofMandate);
        hand.persisted();
        QCOMPARE(hand.refusal(), ofMandate);
        hand.tell(node("n2"), VoteReply{Term{10}, true, {}, hand.set});
        QCOMPARE(hand.refusal(), QByteArray());
        QCOMPARE(hand.goOn(10ms).view().token, Term{6});
        hand.status(node("n2"));
        hand.step(HandOverAsked{1, HandOverReason::Switchover, {}, true});
        QCOMPARE(hand.refusal(), ofMandate); // The service stops.
        hand.step(ServiceStopped{Term{6}});
        QCOMPARE(hand.refusal(), QByteArray());
        QCOMPARE(hand.goOn(10ms).view().phase, Phase::None);
    }

    void onlyNewsIsSaid()
    {
        ElectionByHand hand = follower();
        QVERIFY(hand.step(Timeout{}).remember.has_value());
        settle(hand, {"n1", "n2"});
        QVERIFY(!hand.step(Timeout{}).remember);
        QVERIFY(!hand.status(node("n1")).remember);
        const Effects acknowledged = hand.heartbeat(node("n1"), Term{5});
        const Promise said = acknowledged.remember->promise;
        QVERIFY(said.until() > hand.at(hand.now() + hand.timing.promise));
        QVERIFY(!hand.goOn(1ms).step(Timeout{}).remember);
        // The promise is renewed with each heartbeat, and said again before it is longer than that.
        int news = 0;
        for (int i = 0; i < 8; ++i) {
            hand.setNow(hand.now() + hand.timing.heartbeat);
            news += hand.heartbeat(node("n1"), Term{5}).remember.has_value() ? 1 : 0;
        }
        QCOMPARE(news, 2);
    }

    void theNaiveElectionRemembersNothing()
    {
        ElectionByHand::Setup setup;
        setup.set = voters({"n1", "n2"});
        setup.isNaive = true;
        ElectionByHand hand(setup);
        QVERIFY(!hand.wakeUntil(5s).remember);
    }
};

QTEST_GUILESS_MAIN(TestElectionEngineMemory)
#include "tst_election_engine_memory.moc"
