// Do single machines keep the rules J1 to J4? The simulator's membership family tests whole
// clusters.

#include "election/join_name_reservations.h"
#include "election/recovery.h"
#include "election/vote_tally.h"
#include "support/election_by_hand.h"

namespace clustd::election {

using namespace test;

namespace {

ElectionByHand::Setup storedWith(std::vector<Member> members, SetPolicy policy)
{
    ElectionByHand::Setup setup;
    setup.set = members;
    setup.stored = DurableState{Term{5}, std::nullopt,
        std::make_shared<const VoterSet>(Epoch{Term{3}, 1}, std::move(members), kIdentity, policy),
        Commitment{roundTiming().promise, kByVotes, {}}};
    return setup;
}

void configureDatabase(ElectionByHand &hand, bool wantsSynchronous)
{
    SelfChanged machine;
    machine.data = DataRules{wantsSynchronous, 10, 1};
    hand.step(machine);
}

/// Lets a machine without a vote recover from the answers of @p others.
void recoverFrom(ElectionByHand &hand, std::initializer_list<const char *> others)
{
    const std::vector<Recover> questions = sent<Recover>(hand.wakeUntil(1300ms));
    QVERIFY(!questions.empty());
    for (const char *other : others)
        hand.tell(
            node(other), RecoverReply{questions.back().nonce, Term{5}, true, false, {}, hand.set});
    hand.persisted();
}

bool isPreVoteGranted(ElectionByHand &hand, const DataPosition &position)
{
    const Effects effects = hand.tell(node("n2"), PreVote{1, {}, hand.set, position});
    return sent<PreVoteReply>(effects).at(0).granted;
}

Approval approvalFor(ElectionByHand &hand, ApprovalAsked::Command command, const char *machine)
{
    return hand.step(ApprovalAsked{command, NodeId{machine}}).approval.value();
}

} // namespace

class TestMembershipRules : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void theSetDecidesWhetherCommitsWait_data()
    {
        QTest::addColumn<int>("voterCount");
        QTest::addColumn<int>("replication");
        QTest::addColumn<bool>("wantsSynchronous");
        QTest::addColumn<int>("acks");
        const int unspecified = int(Replication::Unspecified);
        QTest::newRow("an old file") << 3 << int(Replication::Synchronous) << false << 1;
        QTest::newRow("one new file") << 3 << int(Replication::Asynchronous) << true << 0;
        QTest::newRow("five voters") << 5 << int(Replication::Synchronous) << true << 2;
        QTest::newRow("a single voter") << 1 << unspecified << true << 0;
        QTest::newRow("a set of an earlier release") << 3 << unspecified << true << 1;
    }

    void theSetDecidesWhetherCommitsWait()
    {
        QFETCH(int, voterCount);
        QFETCH(int, replication);
        QFETCH(bool, wantsSynchronous);
        QFETCH(int, acks);
        std::vector<Member> members = voters({"n1", "n2", "n3", "n4", "n5"});
        members.resize(std::size_t(voterCount));
        ElectionByHand::Setup setup = storedWith(members, {Replication(replication)});
        setup.wanted = voters({"n1", "n2", "n3", "n4"});
        ElectionByHand hand(setup);
        configureDatabase(hand, wantsSynchronous);
        const SharedCommitRule rule = hand.situation().commitRule;
        QCOMPARE(rule ? int(rule->requiredAckCount) : 0, acks);
    }

    void aLearnersVoteCountsOnlyIfAllGrant()
    {
        VoteTally tally(voterSet({}, voters({"n1", "n2", "n3"})));
        tally.count(NodeId{"n1"});
        tally.count(NodeId{"n2"}, true);
        QVERIFY(!tally.isWon());
        tally.count(NodeId{"n3"}, true);
        QVERIFY(tally.isWon());
    }

    void aMajorityOfLearnersElectsNobodyInASynchronousSet()
    {
        VoteTally tally(
            storedWith(voters({"n1", "n2", "n3"}), {Replication::Synchronous}).stored->set);
        tally.count(NodeId{"n1"});
        tally.count(NodeId{"n2"}, true);
        tally.count(NodeId{"n3"}, true);
        QVERIFY(!tally.isWon());
    }

    void aLearnerRefusesACandidateBelowTheFloor()
    {
        const DataPosition floor{Term{3}, 500};
        ElectionByHand::Setup setup
            = storedWith(voters({"n1", "n2"}), {Replication::Asynchronous, floor, true});
        setup.stored->commitment.isLearner = true;
        ElectionByHand hand(setup);
        configureDatabase(hand, true);
        hand.wakeUntil(1300ms);
        NodeStatus status;
        status.membership.emplace();
        hand.tell(node("n2"), status);
        hand.step(DataRead{{}, true, hand.at(hand.now())});
        QVERIFY(!isPreVoteGranted(hand, {Term{3}, 499}));
        QVERIFY(isPreVoteGranted(hand, floor));
    }

    void anUnlistedVoterIsElectedOnlyForNewerData()
    {
        ElectionByHand::Setup setup
            = storedWith(voters({"n1", "n2", "n3"}), {Replication::Synchronous});
        setup.wanted = voters({"n1", "n3"});
        ElectionByHand hand(setup);
        configureDatabase(hand, true);
        hand.wakeUntil(1300ms);
        hand.status(node("n2"));
        hand.step(DataRead{{Term{3}, 500}, true, hand.at(hand.now())});
        hand.persisted();
        QVERIFY(!isPreVoteGranted(hand, {Term{3}, 500}));
        QVERIFY(isPreVoteGranted(hand, {Term{3}, 501}));
    }

    void everyLostVoteMakesALearner_data()
    {
        QTest::addColumn<bool>("hasCommitment");
        QTest::addColumn<bool>("wasLearner");
        QTest::newRow("a new host") << false << false;
        QTest::newRow("only the vote was deleted") << true << false;
        QTest::newRow("the vote of a learner was deleted") << true << true;
    }

    void everyLostVoteMakesALearner()
    {
        QFETCH(bool, hasCommitment);
        QFETCH(bool, wasLearner);
        ElectionByHand::Setup setup;
        setup.hasFile = false;
        if (hasCommitment)
            setup.leftover.emplace().isLearner = wasLearner;
        ElectionByHand hand(setup);
        configureDatabase(hand, true);
        recoverFrom(hand, {"n2", "n3"});
        QVERIFY(hand.file());
        QVERIFY(hand.file()->commitment.isLearner);
    }

    void aLearnerStaysOneUntilTheMasterSaysThatItHasCaughtUp()
    {
        ElectionByHand::Setup setup = storedWith(voters({"n1", "n2", "n3"}), {});
        setup.stored->commitment.isLearner = true;
        ElectionByHand hand(setup);
        configureDatabase(hand, true);
        Heartbeat heartbeat{Term{5}, 1, hand.set};
        hand.tell(node("n2"), heartbeat);
        QCOMPARE(hand.view().learners.size(), std::size_t(1));
        heartbeat.isCaughtUp = true;
        hand.tell(node("n2"), heartbeat);
        hand.persisted();
        QVERIFY(!hand.file()->commitment.isLearner);
    }

    void aReplacedDatabaseMakesALearnerUntilThatGenerationHasCaughtUp()
    {
        ElectionByHand hand(storedWith(voters({"n1", "n2", "n3"}), {}));
        configureDatabase(hand, true);
        const auto isLearnerAfterReading = [&hand](std::uint64_t generation) {
            hand.step(DataRead{{Term{3}, 500}, true, hand.at(hand.now()), 1, true, generation});
            hand.persisted();
            return hand.file()->commitment.isLearner;
        };
        QVERIFY(!isLearnerAfterReading(7));
        QVERIFY(isLearnerAfterReading(8));

        Heartbeat heartbeat{Term{5}, 1, hand.set};
        heartbeat.isCaughtUp = true;
        heartbeat.caughtUpGeneration = 7;
        hand.tell(node("n2"), heartbeat);
        QVERIFY(!hand.view().learners.empty());
        heartbeat.caughtUpGeneration = 8;
        hand.tell(node("n2"), heartbeat);
        QVERIFY(!isLearnerAfterReading(8));
    }

    void aWitnessKeepsTheFloorExceptForANewDatabase()
    {
        const DataPosition floor{Term{3}, 500};
        std::vector<Member> members = voters({"n1", "n2", "n3"});
        members.front().isWitness = true;
        ElectionByHand hand(storedWith(members, {Replication::Asynchronous, floor}));
        hand.wakeUntil(1300ms);
        QVERIFY(!isPreVoteGranted(hand, {Term{3}, 499}));
        QVERIFY(isPreVoteGranted(hand, floor));
        QVERIFY(isPreVoteGranted(hand, {Term{}, 20}));
    }

    void theOnlyVoterIsReplacedByAdoptionWithAHigherTerm()
    {
        ElectionByHand::Setup setup;
        setup.hasFile = false;
        setup.set = voters({"n1"});
        setup.wanted = voters({"n1", "n2"});
        ElectionByHand hand(setup);
        recoverFrom(hand, {"n2"});
        QVERIFY(hand.view().waitingFor == std::vector{NodeId{"n1"}});
        hand.step(Adopted{{NodeId{"n1"}}});
        QCOMPARE(hand.view().term.value(), 5 + kTermsSkippedByAdoption);
    }

    void aMachineThatHasLeftStartsNoClusterByItself()
    {
        ElectionByHand::Setup setup;
        setup.hasFile = false;
        setup.set = voters({"n1"});
        setup.leftover.emplace().hasLeft = true;
        ElectionByHand hand(setup);
        hand.wakeUntil(2 * kListenForOthers);
        QVERIFY(hand.view().isRecovering);
        hand.step(Adopted{{NodeId{"n1"}}});
        QVERIFY(!hand.view().isRecovering);
    }

    void theMasterApprovesOneCommandAtATime()
    {
        using Command = ApprovalAsked::Command;
        ElectionByHand hand;
        becomeActive(hand);
        QVERIFY(
            approvalFor(hand, Command::Maintenance, "n2").verdict == Approval::Verdict::Approved);
        QVERIFY(
            approvalFor(hand, Command::Maintenance, "n3").verdict == Approval::Verdict::Pending);
        hand.status(node("n2"), false);
        QVERIFY(
            approvalFor(hand, Command::Maintenance, "n3").verdict == Approval::Verdict::Approved);
        hand.status(node("n3"), false);
        QVERIFY(
            approvalFor(hand, Command::Maintenance, "n1").verdict == Approval::Verdict::Pending);
        hand.wakeUntil(hand.now() + 2 * hand.timing.heartbeat);
        QVERIFY(
            approvalFor(hand, Command::Maintenance, "n1").verdict == Approval::Verdict::Refused);
    }

    void aNameIsReservedForOneHost()
    {
        JoinNameReservations claims;
        QVERIFY(!claims.reserveOrGetHolderAddress("debian", "10.0.0.2", at(0s)));
        QVERIFY(!claims.reserveOrGetHolderAddress("debian", "10.0.0.2", at(1s)));
        QCOMPARE(claims.reserveOrGetHolderAddress("Debian", "10.0.0.4", at(2s)).value(),
            std::string("10.0.0.2"));
        QVERIFY(!claims.reserveOrGetHolderAddress(
            "debian", "10.0.0.4", at(1s + JoinNameReservations::kLifetime)));
    }

    void aReservationEndsWhenItsMachineIsRemovedFromTheConfiguration()
    {
        JoinNameReservations claims;
        QVERIFY(!claims.reserveOrGetHolderAddress("cm-3", "10.0.0.3", at(0s)));
        for (const bool isListed : {false, true}) {
            claims.releaseRemoved([isListed](const std::string &) { return isListed; });
            QVERIFY(claims.reserveOrGetHolderAddress("cm-3", "10.0.0.4", at(1s)));
        }
        claims.releaseRemoved([](const std::string &) { return false; });
        QVERIFY(!claims.reserveOrGetHolderAddress("cm-3", "10.0.0.4", at(1s)));
    }

    void aReservationEndsWhenItsMachineLeaves()
    {
        JoinNameReservations claims;
        QVERIFY(!claims.reserveOrGetHolderAddress("cm-3", "10.0.0.3", at(0s)));
        claims.release("CM-3");
        QVERIFY(!claims.reserveOrGetHolderAddress("cm-3", "10.0.0.4", at(1s)));
    }
};

} // namespace clustd::election

QTEST_GUILESS_MAIN(clustd::election::TestMembershipRules)
#include "tst_membership_rules.moc"
