// Whose word counts (S5)? A machine that neither file nor voter set names may hold the secret and
// say anything: it is told how things are, and nothing that it says changes them.

#include "support/election_by_hand.h"

using namespace clustd;
using namespace clustd::test;

namespace {

const NodeIncarnation kStranger = node("x9", 7);

/// Newer than anything that is known, as invented as the rest.
SharedVoterSet inventedSet()
{
    return voterSet({Term{900}, 1}, voters({"n1", "x9"}));
}

NodeStatus inventedStatus()
{
    NodeStatus status;
    status.term = Term{900};
    status.released = ReleasedIncarnation{node("n1"), kForEver};
    status.eligible = true;
    status.priority = 1000;
    status.state = "active";
    status.master = kStranger.machine;
    status.set = inventedSet();
    status.wanted = status.set->members();
    return status;
}

/// What a machine holds and would say, in one line.
QByteArray stateOf(const ElectionByHand &hand)
{
    const View view = hand.view();
    return "role " + QByteArray::number(int(view.role)) + " term "
        + QByteArray::number(qulonglong(view.term.value())) + " set "
        + QByteArray::number(qulonglong(view.set->epoch().term.value())) + " promised to "
        + (view.promisedTo ? view.promisedTo->machine.value().c_str() : "nobody") + " master "
        + (view.master ? view.master->machine.value().c_str() : "none") + " alarms "
        + QByteArray::number(qulonglong(view.alarms.size()));
}

} // namespace

class TestElectionEngineStrangers : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void nothingThatItSaysIsTakenIn_data()
    {
        QTest::addColumn<Message>("message");
        const SharedVoterSet set = inventedSet();
        QTest::newRow("heartbeat") << Message(Heartbeat{Term{900}, 1, set});
        QTest::newRow("heartbeat of an absurd term")
            << Message(Heartbeat{Term{std::uint64_t(1) << 60U}, 1, set});
        QTest::newRow("acknowledgement") << Message(HeartbeatAck{Term{900}, 1, false, set});
        QTest::newRow("pre-vote") << Message(
            PreVote{1, ReleasedIncarnation{node("n1"), kForEver}, set});
        QTest::newRow("request for a vote")
            << Message(RequestVote{Term{900}, ReleasedIncarnation{node("n1"), kForEver}, set});
        QTest::newRow("refused vote") << Message(VoteReply{Term{900}, false, Refusal::Voted, set});
        QTest::newRow("released") << Message(
            Released{kStranger.incarnation, Term{900}, NodeId{"n2"}, set});
        QTest::newRow("answer to a recovery")
            << Message(RecoverReply{1, Term{900}, true, true, {}, set});
        QTest::newRow("status") << Message(inventedStatus());
    }

    void nothingThatItSaysIsTakenIn()
    {
        QFETCH(Message, message);
        // A follower that has promised to n1.
        ElectionByHand::Setup setup;
        setup.self = "n2";
        ElectionByHand follower(setup);
        settle(follower, {"n1", "n3"});
        follower.heartbeat(node("n1"), Term{5});
        const QByteArray before = stateOf(follower);
        follower.step(PeerUp{kStranger});
        const Effects effects = follower.tell(kStranger, message);
        QCOMPARE(stateOf(follower), before);
        QVERIFY(!effects.persist);
        QVERIFY(effects.notices.empty());
        QVERIFY(effects.send.empty());

        ElectionByHand master;
        becomeActive(master);
        const QByteArray asMaster = stateOf(master);
        master.step(PeerUp{kStranger});
        const Effects toMaster = master.tell(kStranger, message);
        QCOMPARE(stateOf(master), asMaster);
        QVERIFY(!toMaster.persist);
        QVERIFY(toMaster.service.empty());
    }

    void itIsToldHowThingsAre()
    {
        ElectionByHand hand;
        becomeActive(hand);
        (void)sentTo<NodeStatus>("x9", hand.step(PeerUp{kStranger}));
        const Effects later = hand.wakeUntil(hand.now() + hand.timing.heartbeat);
        QVERIFY(!sent<Heartbeat>(later).empty());
        QVERIFY(std::any_of(later.send.begin(), later.send.end(), [](const Envelope &envelope) {
            return envelope.to.machine == kStranger.machine
                && std::holds_alternative<Heartbeat>(envelope.message);
        }));
    }

    void itsQuestionIsAnswered()
    {
        ElectionByHand::Setup setup;
        setup.self = "n2";
        ElectionByHand hand(setup);
        settle(hand, {"n1", "n3"});
        QVERIFY(sentTo<RecoverReply>("x9", hand.tell(kStranger, Recover{5})).hasFile);
    }

    void howManyAreSpokenToIsBounded()
    {
        ElectionByHand hand;
        settle(hand);
        for (int i = 0; i < 100; ++i)
            hand.step(PeerUp{{NodeId{"x" + std::to_string(i)}, Incarnation{1}}});
        QVERIFY(hand.wakeUntil(hand.now() + hand.timing.heartbeat).send.size() < 60);
    }

    /// S2: an added machine is to be answering before it votes.
    void aMachineOfTheFileCountsBeforeItIsInTheSet()
    {
        ElectionByHand hand;
        settle(hand);
        hand.step(hand.wants(voters({"n1", "n2", "n3", "n4"})));
        hand.status(node("n4"));
        const Effects effects = hand.tell(node("n4"), RequestVote{Term{6}, {}, hand.set});
        QCOMPARE(verdict(sentTo<VoteReply>("n4", hand.persisted())), QByteArray("granted"));
        QVERIFY(effects.persist);
    }

    void aMachineThatWasTakenOutIsAStrangerAndLearnsIt()
    {
        ElectionByHand::Setup setup;
        setup.self = "n2";
        ElectionByHand hand(setup);
        settle(hand, {"n1", "n3"});
        hand.step(hand.wants(voters({"n1", "n2"})));
        // Still a voter: the set in force names it.
        NodeStatus status;
        status.term = Term{5};
        status.set = voterSet({Term{5}, 2}, voters({"n1", "n2"}));
        status.wanted = status.set->members();
        hand.tell(node("n1"), status);
        hand.persisted();
        QCOMPARE(hand.view().set->size(), std::size_t(2));

        QVERIFY(sent<VoteReply>(hand.tell(node("n3"), RequestVote{Term{9}, {}, hand.set})).empty());
        QCOMPARE(hand.view().term, Term{5});
        const Effects later = hand.wakeUntil(hand.now() + 2 * hand.timing.heartbeat);
        QVERIFY(std::any_of(later.send.begin(), later.send.end(), [](const Envelope &envelope) {
            const auto *told = std::get_if<NodeStatus>(&envelope.message);
            return envelope.to.machine == NodeId{"n3"} && told && told->set->size() == 2;
        }));
    }

    /// A standby is in no set. Editing a file moves no service.
    void aMasterThatIsTakenOutOfTheFileStaysMasterUntilItHandsOver()
    {
        ElectionByHand::Setup setup;
        setup.self = "n2";
        ElectionByHand hand(setup);
        settle(hand, {"n1", "n3"});
        WantedChanged withStandby = hand.wants(voters({"n1", "n2", "n3"}));
        withStandby.others.push_back(NodeId{"s1"});
        hand.step(withStandby);
        hand.heartbeat(node("s1"), Term{6});
        hand.persisted();
        hand.step(hand.wants(voters({"n1", "n2", "n3"})));

        QVERIFY(sentTo<HeartbeatAck>("s1", hand.heartbeat(node("s1"), Term{6}, 2)).ok);
        hand.tell(node("s1"), Released{Incarnation{1}, Term{6}, {}, hand.set});
        QVERIFY(sent<HeartbeatAck>(hand.heartbeat(node("s1"), Term{7}, 3)).empty());
        QCOMPARE(hand.view().term, Term{6});
    }
};

QTEST_GUILESS_MAIN(TestElectionEngineStrangers)
#include "tst_election_engine_strangers.moc"
