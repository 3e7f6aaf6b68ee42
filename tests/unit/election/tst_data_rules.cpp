// D1 to D8: whose data a voter minds, as of when, and when a master may do without the others.

#include "support/election_by_hand.h"

namespace clustd::election {

using namespace test;

namespace {

constexpr DataPosition kOwn{Term{5}, 100};

/// A voter with data, free to vote, that has read them.
ElectionByHand voter(bool isSynchronous = true)
{
    ElectionByHand hand;
    SelfChanged machine;
    machine.data = DataRules{isSynchronous, 10};
    hand.step(machine);
    hand.wakeUntil(1300ms);
    hand.status(node("n2"));
    hand.step(DataRead{kOwn, true, hand.at(hand.now())});
    return hand;
}

PreVote preVote(const ElectionByHand &hand, std::optional<DataPosition> data)
{
    return {4, std::nullopt, hand.set, data};
}

/// What a machine says of its data while no master is known.
struct Said
{
    std::optional<DataPosition> position;
    std::uint64_t origin = 0;
};
constexpr std::uint64_t kShop = 1; ///< Databases
constexpr std::uint64_t kTest = 2;
constexpr Said kNothing{DataPosition{Term{}, 300}, 0}; ///< An empty server has an offset, too
constexpr Said kUsed{DataPosition{Term{}, 100}, kShop};
constexpr Said kSilent{};

Effects say(ElectionByHand &hand, const char *machine, const Said &said, bool isEligible = true)
{
    NodeStatus status;
    status.term = hand.view().term;
    status.eligible = isEligible;
    status.wanted = hand.set->members();
    status.set = hand.set;
    status.service.data = said.position;
    status.service.origin = said.origin;
    return hand.tell(node(machine), status);
}

/// As voter(), with @p own data and nobody else heard since.
ElectionByHand machineWith(
    const Said &own, const ElectionByHand::Setup &setup = {}, bool isSynchronous = true)
{
    ElectionByHand hand(setup);
    SelfChanged machine;
    machine.data = DataRules{isSynchronous, 10};
    hand.step(machine);
    hand.wakeUntil(1300ms);
    hand.step(DataRead{*own.position, true, hand.at(hand.now()), own.origin});
    return hand;
}

ElectionByHand::Setup neverHadAMaster()
{
    ElectionByHand::Setup setup;
    setup.epoch = {};
    setup.term = {};
    setup.identity = {};
    return setup;
}

std::optional<Refusal> refusalOf(ElectionByHand &hand, std::optional<DataPosition> data)
{
    return sentTo<PreVoteReply>("n2", hand.tell(node("n2"), preVote(hand, data))).why;
}

} // namespace

class TestDataRules : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void d1OlderDataGetNoVote_data()
    {
        QTest::addColumn<quint64>("token");
        QTest::addColumn<quint64>("offset");
        QTest::addColumn<bool>("isGranted");
        QTest::newRow("the same") << quint64(5) << quint64(100) << true;
        QTest::newRow("more") << quint64(5) << quint64(101) << true;
        QTest::newRow("a later master's, though less") << quint64(6) << quint64(1) << true;
        QTest::newRow("less") << quint64(5) << quint64(99) << false;
        QTest::newRow("an earlier master's, though more") << quint64(4) << quint64(500) << false;
    }

    void d1OlderDataGetNoVote()
    {
        QFETCH(quint64, token);
        QFETCH(quint64, offset);
        QFETCH(bool, isGranted);
        ElectionByHand hand = voter();
        const auto refusal = refusalOf(hand, DataPosition{Term{token}, offset});
        QCOMPARE(refusal.has_value(), !isGranted);
        QVERIFY(isGranted || refusal == Refusal::OlderData);
    }

    void d1WhoHasNoneGetsNoVoteAndWhoKeepsNoneMindsNone()
    {
        ElectionByHand hand = voter();
        QVERIFY(refusalOf(hand, std::nullopt) == Refusal::OlderData);
        hand.step(SelfChanged{});
        QVERIFY(!refusalOf(hand, std::nullopt));
    }

    void d2AVoteWaitsForAReadingThatBeganAfterTheRequest()
    {
        ElectionByHand hand = voter();
        hand.setNow(1400ms);
        const Instant asked = hand.at(1400ms);
        const DataPosition theirs{Term{5}, 150};
        const RequestVote request{Term{6}, std::nullopt, hand.set, theirs};
        const Effects held = hand.tell(node("n2"), request);
        QVERIFY(held.isDataWanted);
        QVERIFY(sent<VoteReply>(held).empty());
        hand.setNow(1405ms);
        // What was on its way when the request came says nothing.
        QVERIFY(sent<VoteReply>(hand.step(DataRead{kOwn, true, asked - 1ms})).empty());
        // The former master had this machine confirm more than the candidate has.
        const Effects late = hand.step(DataRead{{Term{5}, 151}, true, asked});
        QVERIFY(sentTo<VoteReply>("n2", late).why == Refusal::OlderData);
    }

    void d2WhoIsAskedWhileItReadsIsAskedAgainBeforeTheNextInLineStands()
    {
        ElectionByHand hand;
        SelfChanged machine;
        machine.data = DataRules{true, 10};
        hand.step(machine);
        hand.wakeUntil(1300ms);
        const auto reply = sentTo<PreVoteReply>("n2", hand.tell(node("n2"), preVote(hand, kOwn)));
        QVERIFY(reply.why == Refusal::ReadingData);
        QVERIFY(reply.freeIn < hand.timing.stagger);
        // And it answers once more as soon as it can.
        const Effects read = hand.step(DataRead{kOwn, true, hand.at(hand.now())});
        QVERIFY(sentTo<PreVoteReply>("n2", read).granted);
        QVERIFY(sent<PreVoteReply>(hand.step(DataRead{kOwn, true, hand.at(hand.now())})).empty());
    }

    void d2ACandidateSaysHowFarItsDataReach()
    {
        ElectionByHand hand = voter();
        const Effects asked = hand.wakeUntil(1600ms);
        QVERIFY(sentTo<PreVote>("n2", asked).data == kOwn);
    }

    /// Replicas follow nobody before they know under which token it writes.
    void d1AMasterSaysAtOnceUnderWhichTokenItWrites()
    {
        ElectionByHand hand;
        const Term term = winElection(hand);
        SelfChanged machine;
        machine.data = DataRules{true, 0};
        const std::vector<NodeStatus> said = sent<NodeStatus>(hand.step(machine));
        const DataPosition begun{term, 0};
        QVERIFY(!said.empty() && said.back().service.data == begun);
        QCOMPARE(hand.situation().masterToken, term);
        QVERIFY(sent<NodeStatus>(hand.step(Timeout{})).empty());
    }

    /// n2 has the other copy and falls silent; n3 is the witness.
    void d4TheMasterWritesAloneOnceAMajorityHoldsASetWithoutTheOtherCopy()
    {
        ElectionByHand::Setup setup;
        setup.set = voters({"n1", "n2", "n3"});
        setup.set.back().isWitness = true;
        ElectionByHand hand(setup);
        becomeActive(hand);
        SelfChanged machine;
        machine.data = DataRules{true, 0};
        hand.step(machine);
        hand.step(ReplicationSeen{1, {}});
        SharedVoterSet held = hand.set;
        const auto isOtherAWitness = [&] { return hand.view().set->find(NodeId{"n2"})->isWitness; };
        std::vector<const char *> answering{"n3"};
        // As long as n3 does not hold the new set, nobody knows of it.
        const auto holdFor = [&](Duration span, bool isStored) {
            for (const Duration end = hand.now() + span; hand.now() < end;) {
                const auto beats = sent<Heartbeat>(hand.wakeUntil(hand.now() + 100ms));
                const DataPosition position{hand.situation().masterToken, 100};
                hand.step(DataRead{position, true, hand.at(hand.now())});
                for (const char *other : answering) {
                    NodeStatus status;
                    status.term = hand.view().term;
                    status.wanted = hand.set->members();
                    status.set = hand.set;
                    if (node(other) == node("n2"))
                        status.membership.emplace().wantsSynchronous = true;
                    hand.tell(node(other), status);
                    for (const Heartbeat &beat : beats)
                        hand.tell(
                            node(other), HeartbeatAck{beat.term, beat.seq, true, held, position});
                }
                hand.persisted();
                if (isStored)
                    held = hand.view().set;
            }
        };
        QVERIFY(!isOtherAWitness());
        holdFor(1200ms, false);
        QCOMPARE(hand.situation().aloneSince, std::uint64_t(0));
        holdFor(1200ms, true);
        QVERIFY(isOtherAWitness());
        QCOMPARE(hand.situation().aloneSince, std::uint64_t(1));

        // It is back, and counts again only once it has everything.
        answering.push_back("n2");
        holdFor(600ms, true);
        QVERIFY(isOtherAWitness());
        hand.step(ReplicationSeen{2, {NodeId{"n2"}}, *hand.situation().commitRule});
        holdFor(600ms, true);
        QVERIFY(!isOtherAWitness());
        QCOMPARE(hand.situation().aloneSince, std::uint64_t(0));
    }

    void d5ACopyThatIsMendedDoesNotStand()
    {
        ElectionByHand hand = voter();
        hand.step(DataRead{kOwn, false, hand.at(hand.now())});
        QCOMPARE(hand.view().whyNotEligible, std::string("its replica is not consistent"));
        QVERIFY(refusalOf(hand, DataPosition{Term{5}, 99}) == Refusal::OlderData);
    }

    void d5ItIsAskedAgainUntilTheCopyIsWhole()
    {
        ElectionByHand hand = voter();
        hand.step(DataRead{kOwn, false, hand.at(hand.now())});
        hand.heartbeat(node("n3"), Term{6});
        hand.persisted();
        QVERIFY(hand.wakeUntil(hand.now() + 300ms).isDataWanted);
        hand.step(DataRead{kOwn, true, hand.at(hand.now())});
        QVERIFY(hand.view().isEligible);
        QVERIFY(!hand.wakeUntil(hand.now() + 300ms).isDataWanted);
    }

    void d6WhoDoesNotStandHoldsUpNobodyForLittle()
    {
        ElectionByHand hand = voter(false);
        QVERIFY(refusalOf(hand, DataPosition{Term{5}, 95}) == Refusal::OlderData);
        SelfChanged machine;
        machine.data = DataRules{false, 10};
        machine.maintenance = true;
        hand.step(machine);
        QVERIFY(!refusalOf(hand, DataPosition{Term{5}, 95}));
        QVERIFY(refusalOf(hand, DataPosition{Term{5}, 89}) == Refusal::OlderData);
    }

    void d6APersonMayAcceptThatSomethingIsLost()
    {
        ElectionByHand hand = voter();
        QVERIFY(refusalOf(hand, DataPosition{Term{4}, 500}) == Refusal::OlderData);
        QVERIFY(!refusalOf(hand, kLossAccepted));
        hand.step(LossAccepted{hand.at(hand.now() + 10s)});
        const auto claimed
            = [&hand] { return sent<PreVote>(hand.wakeUntil(hand.now() + 300ms)).at(0).data; };
        QVERIFY(claimed() == kLossAccepted);
        hand.heartbeat(node("n2"), Term{6});
        hand.persisted();
        hand.tell(node("n2"), Released{Incarnation{1}, Term{6}, std::nullopt, hand.set});
        hand.setNow(hand.now() + 1300ms);
        hand.status(node("n2"));
        hand.step(DataRead{kOwn, true, hand.at(hand.now())});
        QVERIFY(claimed() == kOwn);
    }

    /// Else people only see that an election goes on.
    void d1WhoeverIsRefusedForItsDataSaysSo()
    {
        ElectionByHand hand = voter();
        hand.status(node("n2"));
        const auto nonce = sent<PreVote>(hand.wakeUntil(hand.now() + 300ms)).at(0).nonce;
        QCOMPARE(hand.view().heldUpBy, std::string());
        hand.tell(
            node("n2"), PreVoteReply{nonce, Term{1}, false, Refusal::ReadingData, 10ms, hand.set});
        QCOMPARE(
            hand.view().heldUpBy, std::string("n2 does not know its replication position yet"));
        hand.tell(
            node("n2"), PreVoteReply{nonce, Term{1}, false, Refusal::OlderData, {}, hand.set});
        QCOMPARE(hand.view().heldUpBy, std::string("n2 has newer data"));
        hand.tell(node("n2"), PreVoteReply{nonce, Term{1}, true, {}, {}, hand.set});
        QCOMPARE(hand.view().heldUpBy, std::string());
    }

    void d1WhatHeldUpOneElectionIsNotSaidOfTheNext()
    {
        ElectionByHand hand = voter();
        hand.status(node("n2"));
        const auto nonce = sent<PreVote>(hand.wakeUntil(hand.now() + 300ms)).at(0).nonce;
        hand.tell(
            node("n2"), PreVoteReply{nonce, Term{1}, false, Refusal::OlderData, {}, hand.set});
        QVERIFY(!hand.view().heldUpBy.empty());
        hand.heartbeat(node("n2"), Term{6});
        hand.persisted();
        hand.tell(node("n2"), Released{Incarnation{1}, Term{6}, {}, hand.set});
        QVERIFY(!hand.view().master);
        QCOMPARE(hand.view().heldUpBy, std::string());
    }

    void d7TheSuccessorAsksAtOnceThoughAllReadTheirDataFirst_data()
    {
        QTest::addColumn<QByteArray>("successor");
        QTest::addColumn<int>("turns");
        QTest::newRow("this machine") << QByteArray("n1") << 0;
        QTest::newRow("another one") << QByteArray("n3") << 2;
    }

    void d7TheSuccessorAsksAtOnceThoughAllReadTheirDataFirst()
    {
        QFETCH(QByteArray, successor);
        QFETCH(int, turns);
        ElectionByHand hand = voter();
        hand.heartbeat(node("n2"), Term{6});
        hand.persisted();
        hand.status(node("n3"), false);
        const Effects freed = hand.tell(node("n2"),
            Released{Incarnation{1}, Term{6}, NodeId{successor.toStdString()}, hand.set});
        QVERIFY(freed.isDataWanted);
        // However long that takes: it is woken by what was read, and else once per heartbeat.
        int steps = 0;
        for (const Duration end = hand.now() + 150ms; hand.wakeAt() <= hand.at(end); ++steps) {
            hand.setNow(hand.wakeAt() - hand.at(0ms));
            QVERIFY(sent<PreVote>(hand.step(Timeout{})).empty());
        }
        QVERIFY(steps <= 2);
        hand.setNow(hand.now() + 1ms);
        const Duration readAt = hand.now();
        const Effects read = hand.step(DataRead{kOwn, true, hand.at(readAt)});
        QCOMPARE(sent<PreVote>(read).empty(), turns != 0);
        if (turns == 0)
            return;
        // Where the successor's data are too old, nobody waits for it any longer than that.
        const Duration due = readAt + turns * hand.timing.stagger;
        QVERIFY(sent<PreVote>(hand.wakeUntil(due - 1ms)).empty());
        QVERIFY(!sent<PreVote>(hand.wakeUntil(due)).empty());
    }

    void d8WhatTheOthersHaveDecidesWhoMayBeTheFirst_data()
    {
        QTest::addColumn<Said>("own");
        QTest::addColumn<Said>("n2");
        QTest::addColumn<Said>("n3");
        QTest::addColumn<QByteArray>("refusal");
        const QByteArray stands;
        const QByteArray rivals
            = "n1 and n3 hold different databases: 'clustd switchover --to ID --accept-loss' "
              "decides which one stays";
        const Said former{DataPosition{Term{57}, 10}, kShop};
        QTest::newRow("all are empty") << kNothing << kNothing << kNothing << stands;
        QTest::newRow("only this one is used") << kUsed << kNothing << kNothing << stands;
        QTest::newRow("copies of one database") << kUsed << kUsed << kNothing << stands;
        QTest::newRow("one has not said it yet")
            << kUsed << kSilent << kNothing
            << QByteArray("n2 has not reported its data position yet");
        QTest::newRow("another one is used")
            << kNothing << kNothing << kUsed
            << QByteArray("n3 has data, and this machine has none yet");
        QTest::newRow("and not all have said it")
            << kNothing << kSilent << kUsed
            << QByteArray("n3 has data, and this machine has none yet");
        QTest::newRow("two databases elsewhere")
            << kNothing << kUsed << Said{kUsed.position, kTest}
            << QByteArray("n2 and n3 hold different databases: 'clustd switchover --to ID "
                          "--accept-loss' decides which one stays");
        QTest::newRow("two databases")
            << kUsed << kNothing << Said{kUsed.position, kTest} << rivals;
        QTest::newRow("two databases, one with data of a former cluster")
            << former << kNothing << Said{kUsed.position, kTest} << rivals;
        QTest::newRow("a former cluster's, and empty ones")
            << former << kNothing << kNothing << stands;
    }

    void d8WhatTheOthersHaveDecidesWhoMayBeTheFirst()
    {
        QFETCH(Said, own);
        QFETCH(Said, n2);
        QFETCH(Said, n3);
        QFETCH(QByteArray, refusal);
        for (const bool isSynchronous : {true, false}) {
            ElectionByHand hand = machineWith(own, neverHadAMaster(), isSynchronous);
            say(hand, "n2", n2, false);
            say(hand, "n3", n3, false);
            QCOMPARE(QByteArray::fromStdString(hand.view().whyNotEligible), refusal);
            const Effects later = hand.wakeUntil(hand.now() + hand.timing.heartbeat);
            QCOMPARE(sent<PreVote>(later).empty(), !refusal.isEmpty());
        }
    }

    /// As `type: exec` has them: nobody can tell which database it is.
    void d8WhereSomethingMayBeLostItIsNotEverything_data()
    {
        QTest::addColumn<quint64>("own");
        QTest::addColumn<bool>("isSynchronous");
        QTest::addColumn<bool>("isEligible");
        QTest::newRow("nothing of it is here") << quint64(0) << false << false;
        QTest::newRow("nearly all") << quint64(1) << false << true;
        QTest::newRow("nearly all, and nothing may be lost") << quint64(1) << true << false;
    }

    void d8WhereSomethingMayBeLostItIsNotEverything()
    {
        QFETCH(quint64, own);
        QFETCH(bool, isSynchronous);
        QFETCH(bool, isEligible);
        ElectionByHand hand
            = machineWith({DataPosition{Term{}, own}}, neverHadAMaster(), isSynchronous);
        say(hand, "n2", {DataPosition{Term{}, 8}});
        say(hand, "n3", {DataPosition{}});
        QCOMPARE(hand.view().isEligible, isEligible);
    }

    void d8AMachineThatIsOffMayHaveTheOnlyData()
    {
        ElectionByHand::Setup setup;
        setup.set = voters({"n1", "n2", "n3"});
        setup.set.back().isWitness = true;
        ElectionByHand hand = machineWith(kNothing, setup);
        hand.status(node("n3"), false);
        QCOMPARE(QByteArray::fromStdString(hand.view().whyNotEligible),
            QByteArray("n2 does not answer, and may have the only data: if it is permanently lost, "
                       "'clustd switchover --to n1 --accept-loss' starts without it"));
        say(hand, "n2", {kOwn, kShop});
        QCOMPARE(
            QByteArray::fromStdString(hand.view().whyNotEligible), QByteArray("n2 has newer data"));
        // The witness is not asked what it has.
        say(hand, "n2", kNothing);
        QCOMPARE(QByteArray::fromStdString(hand.view().whyNotEligible), QByteArray());
        // What a mastership has written is there, whatever the others have.
        hand.step(DataRead{kOwn, true, hand.at(hand.now()), kShop});
        say(hand, "n2", {kUsed.position, kTest});
        QVERIFY(hand.view().isEligible);
    }

    void d8AnEmptyCopyIsLookedAtUntilItHasBeenReplaced()
    {
        ElectionByHand hand = machineWith(kNothing);
        hand.heartbeat(node("n2"), Term{6});
        hand.persisted();
        QVERIFY(hand.wakeUntil(hand.now() + 300ms).isDataWanted);
        hand.step(DataRead{kNothing.position.value(), false, hand.at(hand.now())});
        QVERIFY(!hand.view().isEligible);
        hand.step(DataRead{{Term{6}, 1}, true, hand.at(hand.now())});
        QVERIFY(hand.view().isEligible);
        QVERIFY(!hand.wakeUntil(hand.now() + 300ms).isDataWanted);
    }

    void d8AWitnessTellsWhyNobodyLeads()
    {
        ElectionByHand::Setup setup = neverHadAMaster();
        setup.set = voters({"n1", "n2", "n3"});
        setup.set.front().isWitness = true;
        ElectionByHand hand(setup);
        hand.wakeUntil(1300ms);
        say(hand, "n2", kUsed);
        say(hand, "n3", kUsed);
        QCOMPARE(QByteArray::fromStdString(hand.view().whyNotEligible), QByteArray("witness"));
        say(hand, "n3", {kUsed.position, kTest});
        QVERIFY(hand.view().whyNotEligible.starts_with("n2 and n3 hold different databases"));
    }

    void d8AnEmptyCopyGivesWayToAUsedOne_data()
    {
        QTest::addColumn<Said>("own");
        QTest::addColumn<Said>("theirs");
        QTest::addColumn<bool>("isGranted");
        const DataPosition more{Term{}, 101};
        QTest::newRow("whatever its offset") << kNothing << kUsed << true;
        QTest::newRow("but no used one to an empty one") << kUsed << kNothing << false;
        QTest::newRow("nor to another database") << kUsed << Said{more, kTest} << false;
        QTest::newRow("copies of one compare") << kUsed << Said{more, kShop} << true;
        QTest::newRow("and so do empty ones") << kNothing << Said{more, 0} << false;
    }

    void d8AnEmptyCopyGivesWayToAUsedOne()
    {
        QFETCH(Said, own);
        QFETCH(Said, theirs);
        QFETCH(bool, isGranted);
        ElectionByHand hand = machineWith(own);
        say(hand, "n2", theirs);
        QCOMPARE(!refusalOf(hand, theirs.position), isGranted);
        QVERIFY(!refusalOf(hand, kLossAccepted));
    }

    void d8APersonDecidesWhichDatabaseStays()
    {
        ElectionByHand hand = machineWith(kUsed, neverHadAMaster());
        say(hand, "n2", {kUsed.position, kTest}, false);
        say(hand, "n3", kNothing, false);
        QVERIFY(!hand.view().isEligible);
        const Effects asked = hand.step(LossAccepted{hand.at(hand.now() + 10s)});
        QVERIFY(hand.view().isEligible);
        QVERIFY(sentTo<PreVote>("n2", asked).data == kLossAccepted);
    }

    /// The state folders are new, the data are not.
    void termsAreAboveTheTokensOfAllData_data()
    {
        QTest::addColumn<quint64>("own");
        QTest::addColumn<quint64>("other");
        QTest::addColumn<quint64>("term");
        QTest::newRow("its own") << quint64(57) << quint64(3) << quint64(58);
        QTest::newRow("another's") << quint64(57) << quint64(80) << quint64(81);
        QTest::newRow("no election reaches this")
            << quint64(57) << quint64(kTermJumpMax) << quint64(58);
    }

    void termsAreAboveTheTokensOfAllData()
    {
        QFETCH(quint64, own);
        QFETCH(quint64, other);
        QFETCH(quint64, term);
        ElectionByHand hand = machineWith({DataPosition{Term{own}, 1}, kShop});
        const PreVote question
            = sentTo<PreVote>("n2", say(hand, "n2", {DataPosition{Term{other}, 1}, kShop}, false));
        hand.tell(node("n3"), PreVoteReply{question.nonce, Term{1}, true, {}, {}, hand.set});
        QCOMPARE(hand.view().term, Term{term});
    }
};

} // namespace clustd::election

QTEST_GUILESS_MAIN(clustd::election::TestDataRules)
#include "tst_data_rules.moc"
