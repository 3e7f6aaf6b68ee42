// Does a machine keep to what others rely on when its own file says something else than theirs, or
// than it did before? (T3, T4)

#include "election/transition.h"
#include "support/election_by_hand.h"

using namespace clustd;
using namespace clustd::test;

namespace {

DurableState stored(Commitment commitment, std::vector<Member> set = voters({"n1", "n2", "n3"}))
{
    return {Term{5}, {}, voterSet({Term{3}, 1}, std::move(set)), std::move(commitment)};
}

ElectionByHand machineWith(const DurableState &state)
{
    ElectionByHand::Setup setup;
    setup.stored = state;
    return ElectionByHand(setup);
}

Transition from(const char *elector, std::initializer_list<const char *> others = {})
{
    Commitment commitment{Duration::zero(), elector, {}};
    for (const char *id : others)
        commitment.others.emplace_back(id);
    return {stored(commitment), "etcd 7 clustd/web", NodeId{"n1"}};
}

} // namespace

class TestSharedSettings : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void t3APromiseLastsAsLongAsTheMastersLeaseNeeds()
    {
        ElectionByHand hand;
        settle(hand);
        const Duration slow = 3 * hand.timing.promise;
        hand.tell(node("n2"), Heartbeat{Term{6}, 1, hand.set, slow});
        hand.persisted();
        QCOMPARE(hand.view().promiseUntil, hand.at(hand.now() + slow));
        // And no longer than a quick one's, whatever this machine's file says.
        hand.tell(node("n3"), Heartbeat{Term{7}, 1, hand.set, 100ms});
        QCOMPARE(hand.view().promiseUntil, hand.at(hand.now() + 100ms));
    }

    void t3ALongerPromiseIsOnDiskBeforeAnybodyReliesOnIt()
    {
        ElectionByHand hand;
        settle(hand);
        hand.heartbeat(node("n2"), Term{6});
        hand.persisted();
        const Effects effects
            = hand.tell(node("n2"), Heartbeat{Term{6}, 2, hand.set, 2 * hand.timing.promise});
        QVERIFY(sent<HeartbeatAck>(effects).empty());
        QCOMPARE(effects.persist->state.commitment.promise, 2 * hand.timing.promise);
        QCOMPARE(sent<HeartbeatAck>(hand.persisted()).size(), std::size_t(1));
    }

    void v3TheNextIncarnationWaitsAsLongAsThisOneHasPromised()
    {
        const Duration longer = 5 * roundTiming().promise;
        ElectionByHand hand = machineWith(stored({longer, kByVotes, {}}));
        settle(hand);
        const PreVote question{1, {}, hand.set};
        QCOMPARE(verdict(sentTo<PreVoteReply>("n2", hand.tell(node("n2"), question))),
            QByteArray("starting"));
        hand.setNow(longer);
        QCOMPARE(verdict(sentTo<PreVoteReply>("n2", hand.tell(node("n2"), question))),
            QByteArray("granted"));
    }

    void t4AMajorityOfTheVotersHasToMove()
    {
        Transition moved = from(kByVotes);
        QVERIFY(!moved.isOver());
        QCOMPARE(moved.waitingFor().size(), std::size_t(2));
        moved.noteHere(NodeId{"n4"});
        QVERIFY(!moved.isOver());
        moved.noteHere(NodeId{"n3"});
        QVERIFY(moved.isOver());
        QVERIFY(moved.waitingFor().empty());
    }

    void t4WhoHasGoneBackDoesNotCount()
    {
        Transition transition = from(kNaively, {"n2", "n3"});
        transition.noteHere(NodeId{"n2"});
        transition.noteGone(NodeId{"n2"});
        transition.noteHere(NodeId{"n3"});
        QCOMPARE(transition.waitingFor(), std::vector{NodeId{"n2"}});
    }

    void t4WhereNobodyVotedAllHaveToMove()
    {
        Transition moved = from(kNaively, {"n2", "n3"});
        moved.noteHere(NodeId{"n3"});
        QVERIFY(!moved.isOver());
        moved.giveUp({NodeId{"n2"}});
        QVERIFY(moved.isOver());
    }

    void t4WhoWasAloneOrStoredNothingWaitsForNobody()
    {
        QVERIFY(from(kNaively).isOver());
        QVERIFY(from("").isOver());
        QVERIFY(from("etcd 7 clustd/web", {"n2"}).isOver());
        QVERIFY(!from("etcd 8 clustd/web", {"n2"}).isOver()); // Other servers
        QVERIFY(Transition(std::nullopt, kByVotes, NodeId{"n1"}).isOver());
    }

    void t4WhoSpeaksOverALinkHasNotComeToTheRegister()
    {
        ElectionByHand::Setup setup;
        setup.isRegister = true;
        setup.stored = stored({Duration::zero(), kByVotes, {}});
        ElectionByHand hand(setup);
        hand.step(RegisterSeen{0, {}, "7"});
        QVERIFY(hand.view().isMoving);
        NodeStatus voter;
        voter.set = hand.set;
        hand.step(Received{node("n2"), hand.self.incarnation, voter});
        QVERIFY(hand.view().isMoving);
        hand.tell(node("n2"), NodeStatus{});
        QVERIFY(!hand.view().isMoving);
    }

    void t4WhoWasNaiveNeitherVotesNorStandsUntilTheOtherVotesToo()
    {
        ElectionByHand hand = machineWith(stored({Duration::zero(), kNaively, {NodeId{"n2"}}}));
        hand.step(Timeout{});
        hand.setNow(hand.timing.promise);
        hand.status(node("n3"));
        QVERIFY(hand.view().isMoving);
        QVERIFY(!hand.view().isEligible);
        const PreVote question{1, {}, hand.set};
        QCOMPARE(verdict(sentTo<PreVoteReply>("n3", hand.tell(node("n3"), question))),
            QByteArray("starting"));
        NodeStatus naive; // In naive mode there is no set.
        naive.state = "active";
        hand.tell(node("n2"), naive);
        QVERIFY(hand.view().isMoving);
        hand.status(node("n2"));
        QVERIFY(!hand.view().isMoving);
        hand.persisted();
        QCOMPARE(hand.file()->commitment.elector, std::string(kByVotes));
    }

    /// etcd may have decided without any machine in the file, so no voters are stored either.
    void t4MachinesWithoutVotersAgreeOnThemAndKeepTheTerm()
    {
        DurableState state = stored({Duration::zero(), "etcd 7 clustd/web", {NodeId{"n2"}}});
        state.set = voterSet({}, {{NodeId{"n1"}, true}}, {});
        ElectionByHand::Setup setup;
        setup.stored = state;
        setup.wanted = voters({"n1", "n2"});
        ElectionByHand hand(setup);
        const Effects asked = hand.wakeUntil(hand.timing.promise);
        const Recover question = sentTo<Recover>("n2", asked);
        // It has agreed already, and waits for this machine: T4.
        NodeStatus other;
        other.set = voterSet({}, voters({"n1", "n2"}), {});
        hand.tell(node("n2"), other);
        QVERIFY(hand.view().isRecovering);
        RecoverReply reply{question.nonce, Term{7}, false, false, other.set->members(), other.set};
        hand.tell(node("n2"), reply);
        QVERIFY(!hand.view().isRecovering);
        QCOMPARE(hand.view().term, Term{7});
        QCOMPARE(hand.view().set->size(), std::size_t(2));
    }
};

QTEST_APPLESS_MAIN(TestSharedSettings)
#include "tst_shared_settings.moc"
