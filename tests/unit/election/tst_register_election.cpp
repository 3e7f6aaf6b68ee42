// Who is master where a register decides, until when, and what becomes of late answers (E1-E11)?

#include "support/election_by_hand.h"

using namespace clustd;
using namespace clustd::test;

namespace {

/// The register, in the test's hand.
struct Register
{
    RegisterState state;
    std::uint64_t revision = 0;

    void hold(MasterRecord record) { state = {++revision, std::move(record)}; }
    RegisterSeen take(const RegisterCall &call)
    {
        if (call.write && call.write->expected == state)
            hold(call.write->record);
        return {call.number, state};
    }
};

MasterRecord heldBy(const char *machine, Term term = Term{9}, std::uint64_t renewal = 1)
{
    return {node(machine), term, renewal, false, {}, roundTiming().promise};
}

MasterRecord releasedBy(const char *machine, std::optional<NodeId> successor = {})
{
    return {node(machine), Term{9}, 1, true, std::move(successor)};
}

ElectionByHand machine(const char *id = "n1")
{
    ElectionByHand::Setup setup;
    setup.self = id;
    setup.isRegister = true;
    return ElectionByHand(setup);
}

/// Goes to that time; the register answers every call at once.
Effects run(ElectionByHand &hand, Register &reg, Duration until)
{
    Effects all;
    const auto carry = [&](Effects effects) {
        while (effects.call) {
            const RegisterSeen seen = reg.take(*effects.call);
            ElectionByHand::add(all, std::move(effects));
            effects = hand.step(seen);
        }
        ElectionByHand::add(all, std::move(effects));
    };
    while (hand.wakeAt() <= hand.at(until)) {
        hand.setNow(std::max(hand.now(), hand.wakeAt() - hand.at(0ms)));
        carry(hand.step(Timeout{}));
    }
    hand.setNow(until);
    carry(hand.step(Timeout{}));
    return all;
}

/// Active since P, with a lease from then.
Term becomeMaster(ElectionByHand &hand, Register &reg)
{
    run(hand, reg, hand.timing.promise);
    const Term token = hand.view().token;
    hand.step(ServiceStarted{token});
    hand.persisted();
    if (hand.view().phase != Phase::Active)
        QTest::qFail("not active", __FILE__, __LINE__);
    return token;
}

} // namespace

class TestRegisterElection : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void e3AnEmptyRegisterIsAValueToo()
    {
        ElectionByHand hand = machine();
        Register reg;
        run(hand, reg, 1249ms);
        QVERIFY(!reg.state.record);
        const Effects won = run(hand, reg, 1250ms);
        QCOMPARE(reg.state.record->holder, hand.self);
        QCOMPARE(reg.state.record->term, Term{6}); // Above that of its file
        QVERIFY(hasCommand(won, Kind::Start));
        QVERIFY(hasNotice(won, EventKind::MasterElected));
    }

    void e3OthersCountFromWhatTheyReceivedLast()
    {
        ElectionByHand hand = machine();
        Register reg;
        run(hand, reg, 0ms);
        reg.hold(heldBy("n2"));
        hand.setNow(100ms);
        hand.step(RegisterSeen{0, reg.state});
        QCOMPARE(hand.view().master, std::optional(node("n2")));
        reg.hold(heldBy("n2", Term{9}, 2));
        hand.setNow(900ms);
        hand.step(RegisterSeen{0, reg.state});
        run(hand, reg, 2149ms);
        QCOMPARE(reg.state.record->holder, node("n2"));
        const Effects won = run(hand, reg, 2150ms);
        QVERIFY(hasNotice(won, EventKind::MasterLost));
        QCOMPARE(reg.state.record->term, Term{10});
        QCOMPARE(hand.view().master, std::optional(hand.self));
    }

    void t3AValueWithoutAPromiseOutlastsEveryLease()
    {
        ElectionByHand hand = machine();
        Register reg;
        run(hand, reg, 0ms);
        reg.hold({node("n2"), Term{9}, 1, false, {}, Duration::zero()});
        hand.setNow(100ms);
        hand.step(RegisterSeen{0, reg.state});
        run(hand, reg, kPromiseMax + 99ms);
        QCOMPARE(reg.state.record->holder, node("n2"));
        run(hand, reg, kPromiseMax + 100ms);
        QCOMPARE(reg.state.record->holder, hand.self);
    }

    void e2TheLeaseRunsFromTheSendingOfWhatHasSucceeded()
    {
        ElectionByHand hand = machine();
        Register reg;
        becomeMaster(hand, reg);
        const RegisterCall renewal = hand.wakeUntil(1450ms).call.value();
        hand.setNow(1470ms);
        const Effects renewed = hand.step(reg.take(renewal));
        QCOMPARE(renewed.deadlines.size(), std::size_t(1));
        QCOMPARE(renewed.deadlines.front().deadline, hand.at(1450ms + 1200ms));
        QVERIFY(!hasCommand(hand.wakeUntil(1450ms + 699ms), Kind::Fence));
        QVERIFY(hasCommand(hand.wakeUntil(1450ms + 700ms), Kind::Fence));
    }

    void e2AWriteWithoutAnAnswerCountsOnceItIsFound()
    {
        ElectionByHand hand = machine();
        Register reg;
        becomeMaster(hand, reg);
        const RegisterCall lost = hand.wakeUntil(1450ms).call.value();
        (void)reg.take(lost); // It has arrived, and its answer has not.
        QCOMPARE(hand.view().leaseUntil, std::optional(hand.at(2450ms)));
        const RegisterCall next = hand.wakeUntil(1475ms).call.value();
        QVERIFY(next.write->expected == lost.write->expected);
        const Effects found = hand.step(reg.take(next));
        QCOMPARE(reg.state.record->renewal, lost.write->record.renewal);
        QCOMPARE(found.deadlines.front().deadline, hand.at(1450ms + 1200ms));
    }

    void e2AWatchedChangeIsAsGoodAsAnAnswer()
    {
        ElectionByHand hand = machine();
        Register reg;
        becomeMaster(hand, reg);
        (void)reg.take(hand.wakeUntil(1450ms).call.value());
        const Effects renewed = hand.step(RegisterSeen{0, reg.state});
        QCOMPARE(renewed.deadlines.front().deadline, hand.at(2650ms));
    }

    void e4TheOrderDecidesAndWhoIsGoneHasNoPlaceInIt()
    {
        ElectionByHand hand = machine("n3");
        Register reg;
        run(hand, reg, 0ms);
        hand.status(node("n1"));
        hand.status(node("n2"));
        QCOMPARE(hand.step(Timeout{}).answers.size(), std::size_t(0));
        reg.hold(releasedBy("n9"));
        hand.setNow(100ms);
        hand.step(RegisterSeen{0, reg.state});
        run(hand, reg, 299ms);
        QCOMPARE(reg.state.record->holder, node("n9"));
        // Two turns of 100 ms without n1: one.
        hand.step(reg.take(hand.step(PeerExpired{NodeId{"n1"}}).call.value()));
        QCOMPARE(reg.state.record->holder, node("n3"));
    }

    void e4WhatItSaysOfItselfIsToldWhenItChanges()
    {
        ElectionByHand hand = machine();
        Register reg;
        const Effects first = run(hand, reg, 0ms);
        QVERIFY(first.publish && first.publish->eligible);
        QVERIFY(!run(hand, reg, 500ms).publish);
        SelfChanged self;
        self.maintenance = true;
        const Effects changed = hand.step(self);
        QCOMPARE(changed.publish->state, std::string("maintenance"));
        QVERIFY(!changed.publish->eligible);
        run(hand, reg, 5s);
        QVERIFY(!reg.state.record);
    }

    void e4ThatTheServiceHasWorkedTheMasterAloneTells()
    {
        ElectionByHand hand = machine();
        Register reg;
        run(hand, reg, 0ms);
        NodeStatus master;
        master.term = master.service.workedIn = Term{9};
        QVERIFY(!hand.step(Received{node("n2"), {}, master}).publish);
        // Else whoever comes later would learn it from nobody.
        const Effects won = run(hand, reg, hand.timing.promise);
        QCOMPARE(won.publish->service.workedIn, Term{9});
        SelfChanged self;
        self.service.workedIn = Term{10};
        QCOMPARE(hand.step(self).publish->service.workedIn, Term{10});
    }

    void e5WhatIsKnownTooLateIsGivenBack()
    {
        ElectionByHand hand = machine();
        Register reg;
        run(hand, reg, 1249ms);
        const RegisterCall bid = hand.wakeUntil(1250ms).call.value();
        QVERIFY(bid.write);
        (void)reg.take(bid);
        hand.setNow(1950ms);
        const Effects late = hand.step(RegisterSeen{bid.number, reg.state});
        QVERIFY(late.service.empty());
        QVERIFY(late.call->write->record.isReleased);
        QCOMPARE(hand.view().role, Role::Follower);
    }

    void e5ACandidateWithoutAnAnswerLooksFirst()
    {
        ElectionByHand hand = machine();
        Register reg;
        run(hand, reg, 1249ms);
        QVERIFY(hand.wakeUntil(1250ms).call->write);
        QCOMPARE(hand.view().role, Role::Candidate);
        QVERIFY(!hand.wakeUntil(1275ms).call->write);
    }

    void e6TheSuccessorIsNamedAndGoesFirst()
    {
        ElectionByHand hand = machine();
        Register reg;
        const Term token = becomeMaster(hand, reg);
        hand.status(node("n2"));
        const Effects asked
            = hand.step(HandOverAsked{1, HandOverReason::Switchover, NodeId{"n2"}, true});
        QVERIFY(asked.answers.front().accepted);
        QVERIFY(hasCommand(asked, Kind::Stop));
        run(hand, reg, 1900ms);
        QVERIFY(!reg.state.record->isReleased); // The lease is renewed while it stops.
        const Effects stopped = hand.step(ServiceStopped{token});
        QVERIFY(hand.view().isWriting);
        hand.step(reg.take(stopped.call.value()));
        QVERIFY(!hand.view().isWriting);
        QVERIFY(reg.state.record->isReleased);
        QCOMPARE(reg.state.record->successor, std::optional(NodeId{"n2"}));

        ElectionByHand successor = machine("n2");
        const RegisterCall look = successor.status(node("n1")).call.value();
        successor.step(reg.take(successor.step(reg.take(look)).call.value()));
        QCOMPARE(reg.state.record->holder, node("n2"));
        QCOMPARE(reg.state.record->term, Term{token.value() + 1});
    }

    void e6TheOthersWaitTwoTurns()
    {
        ElectionByHand hand = machine();
        Register reg;
        reg.hold(releasedBy("n9", NodeId{"n2"}));
        run(hand, reg, 199ms);
        QVERIFY(reg.state.record->isReleased);
        run(hand, reg, 200ms);
        QCOMPARE(reg.state.record->holder, node("n1"));
    }

    void e6AStopThatOvertakesTheLeaseIsForced()
    {
        ElectionByHand hand = machine();
        Register reg;
        const Term token = becomeMaster(hand, reg);
        hand.step(HandOverAsked{1, HandOverReason::Shutdown, {}, true});
        QVERIFY(hasCommand(hand.wakeUntil(1950ms), Kind::Fence));
        hand.step(StopFailed{token});
        QVERIFY(!hand.view().alarms.empty());
        hand.step(ServiceStopped{token});
        QVERIFY(hand.view().alarms.empty());
    }

    void e6AHandOverIsRefusedWithAReason_data()
    {
        QTest::addColumn<QString>("to");
        QTest::addColumn<QString>("why");
        QTest::newRow("nobody else") << QString() << QStringLiteral("no other eligible");
        QTest::newRow("itself") << QStringLiteral("n1") << QStringLiteral("already master");
        QTest::newRow("never heard") << QStringLiteral("n7") << QStringLiteral("unknown");
        QTest::newRow("gone") << QStringLiteral("n2") << QStringLiteral("not reachable");
        QTest::newRow("may not") << QStringLiteral("n3") << QStringLiteral("not eligible");
        QTest::newRow("can not") << QStringLiteral("n4")
                                 << QStringLiteral("cannot run the service");
    }

    void e6AHandOverIsRefusedWithAReason()
    {
        QFETCH(QString, to);
        QFETCH(QString, why);
        ElectionByHand hand = machine();
        Register reg;
        const auto ask = [&] {
            const auto wanted
                = to.isEmpty() ? std::nullopt : std::optional(NodeId{to.toStdString()});
            return hand.step(HandOverAsked{1, HandOverReason::Switchover, wanted, false})
                .answers.front();
        };
        run(hand, reg, 0ms);
        QVERIFY(QString::fromStdString(ask().why).contains(QStringLiteral("not master")));
        becomeMaster(hand, reg);
        hand.status(node("n2"));
        hand.status(node("n3"), false);
        if (to == u"n4")
            hand.status(node("n4"), true, 100, LastRun::CannotStart);
        hand.step(PeerExpired{NodeId{"n2"}});
        QVERIFY2(QString::fromStdString(ask().why).contains(why), ask().why.c_str());
        hand.step(PauseChanged{true});
        QVERIFY(QString::fromStdString(ask().why).contains(QStringLiteral("paused")));
        hand.step(FenceNow{"test"});
        QVERIFY(QString::fromStdString(ask().why).contains(QStringLiteral("by force")));
    }

    void e7ARenewalFoundAfterTheStopMakesNobodyActive()
    {
        ElectionByHand hand = machine();
        Register reg;
        const Term token = becomeMaster(hand, reg);
        const RegisterCall renewal = hand.wakeUntil(1450ms).call.value();
        hand.step(FenceNow{"test"});
        hand.step(ServiceStopped{token});
        const Effects late = hand.step(reg.take(renewal));
        QCOMPARE(hand.view().phase, Phase::None);
        QVERIFY(late.service.empty());
        // Its release had compared what was there before the renewal.
        const Effects again = hand.wakeUntil(1500ms);
        hand.step(reg.take(again.call.value()));
        QVERIFY(reg.state.record->isReleased);
        QCOMPARE(reg.state.record->term, token);
    }

    void e7AFormerIncarnationOfThisMachineIsReleasedWhenItIsDead()
    {
        ElectionByHand hand = machine();
        Register reg;
        reg.hold({node("n1", 77), Term{9}, 1, false, {}});
        run(hand, reg, 100ms);
        QVERIFY(!reg.state.record->isReleased);
        hand.step(reg.take(hand.step(FormerIncarnationDead{Incarnation{77}}).call.value()));
        QVERIFY(reg.state.record->isReleased);
        QVERIFY(!reg.state.record->successor);
    }

    void e8AnotherProcessLooksAndThenRenews()
    {
        ElectionByHand before = machine();
        Register reg;
        const Term token = becomeMaster(before, reg);
        QCOMPARE(before.refusal(), QByteArray());
        ElectionByHand hand = before.goOn(100ms); // At 1350 ms of the first one.
        const Effects first = hand.step(Timeout{});
        QCOMPARE(hand.view().phase, Phase::Active);
        QCOMPARE(first.deadlines.front().deadline, hand.at(1200ms - 100ms));
        QVERIFY(!first.call->write);
        const Effects renewal = hand.step(reg.take(first.call.value()));
        const Effects renewed = hand.step(reg.take(renewal.call.value()));
        QCOMPARE(renewed.deadlines.front().deadline, hand.at(1200ms));
        QCOMPARE(reg.state.record->term, token);
    }

    void e8WhatTheProcessBeforeWroteLateRenewsNothing()
    {
        ElectionByHand before = machine();
        Register reg;
        becomeMaster(before, reg);
        const RegisterCall late = before.wakeUntil(1450ms).call.value();
        ElectionByHand hand = before.goOn(50ms);
        const RegisterCall look = hand.step(Timeout{}).call.value();
        const RegisterCall renewal = hand.step(reg.take(look)).call.value();
        (void)reg.take(late);
        const Effects refused = hand.step(reg.take(renewal));
        QVERIFY(refused.deadlines.empty());
        QVERIFY(refused.call->write->expected == reg.state);
    }

    void e8NobodyGoesOnWhileTheServiceStarts()
    {
        ElectionByHand hand = machine();
        Register reg;
        run(hand, reg, 1250ms);
        QVERIFY(!hand.refusal().isEmpty());
        hand.persisted();
        QVERIFY(!hand.refusal().isEmpty());
    }

    void e9AnotherHolderMeansStop()
    {
        ElectionByHand hand = machine();
        Register reg;
        becomeMaster(hand, reg);
        reg.hold(heldBy("n2", Term{99}));
        const Effects seen = hand.step(RegisterSeen{0, reg.state});
        QVERIFY(hasCommand(seen, Kind::Fence));
        QVERIFY(hasAlarm(seen, ElectionAlarm::TwoMasters));
        hand.step(ServiceStopped{hand.view().token});
        QCOMPARE(hand.view().alarms.size(), 1U);
        hand.wakeUntil(hand.now() + 61s);
        QVERIFY(hand.view().alarms.empty());
    }

    void e9AMasterWritesItsDeletedValueAgain()
    {
        ElectionByHand hand = machine();
        Register reg;
        const Term token = becomeMaster(hand, reg);
        reg.state = {};
        run(hand, reg, 1450ms);
        QCOMPARE(reg.state.record->holder, hand.self);
        QCOMPARE(reg.state.record->term, token);
        QCOMPARE(hand.view().phase, Phase::Active);
    }

    void e9WhoSeesAnOldBackupWaitsAndStaysAboveItsTerms()
    {
        ElectionByHand hand = machine();
        Register reg;
        reg.revision = 50;
        reg.hold(heldBy("n2", Term{40}));
        run(hand, reg, 1000ms);
        reg.revision = 10;
        reg.hold(releasedBy("n3"));
        run(hand, reg, 2400ms);
        QCOMPARE(reg.state.record->holder, hand.self);
        QCOMPARE(reg.state.record->term, Term{41});
    }

    void e10WhoHearsNothingAsksAndIsThenNotEligible()
    {
        ElectionByHand hand = machine();
        Register reg;
        run(hand, reg, 0ms);
        QVERIFY(!hand.wakeUntil(599ms).call);
        QVERIFY(!hand.wakeUntil(600ms).call->write);
        QVERIFY(hand.view().isEligible);
        QVERIFY(hasNotice(hand.wakeUntil(1250ms), EventKind::QuorumLost));
        QCOMPARE(hand.view().whyNotEligible, std::string("the register does not answer"));
        QVERIFY(hand.step(RegisterFailed{1}).service.empty());
        const Effects back = run(hand, reg, 1800ms);
        QVERIFY(hasNotice(back, EventKind::QuorumRegained));
        QCOMPARE(reg.state.record->holder, hand.self);
    }

    void e10WhoIsFarBackInTheOrderCanWait()
    {
        ElectionByHand hand = machine("n5");
        Register reg;
        reg.hold(heldBy("n1"));
        run(hand, reg, 0ms);
        for (const char *other : {"n1", "n2", "n3"})
            hand.status(node(other));
        QVERIFY(!hand.wakeUntil(600ms).call);
        const Effects looks = hand.wakeUntil(800ms);
        QVERIFY(looks.call && looks.call->canWait && !looks.call->write);
        QVERIFY(!hand.step(PeerExpired{NodeId{"n3"}}).call);
        const Effects next = hand.wakeUntil(900ms);
        QVERIFY(next.call && !next.call->canWait);
    }

    void e11TwoOfThreeSignsIdentifyTheRegister_data()
    {
        QTest::addColumn<QByteArray>("elector");
        QTest::addColumn<QByteArray>("endpoints");
        QTest::addColumn<bool>("hasValue");
        QTest::addColumn<bool>("isOwn");
        const QByteArray sameId = "etcd 1 /clustd/web";
        const QByteArray otherId = "etcd 2 /clustd/web";
        const QByteArray here = "a,b,c";
        const QByteArray elsewhere = "a,b,d";
        QTest::newRow("deleted keys") << sameId << here << false << true;
        QTest::newRow("replaced member") << sameId << elsewhere << true << true;
        QTest::newRow("restore") << otherId << here << true << true;
        QTest::newRow("earlier release") << sameId << QByteArray() << false << true;
        QTest::newRow("earlier release, moved") << otherId << QByteArray() << true << false;
        QTest::newRow("copy elsewhere") << otherId << elsewhere << true << false;
        QTest::newRow("new etcd, same names") << otherId << here << false << false;
        QTest::newRow("new etcd, default ID") << sameId << elsewhere << false << false;
        QTest::newRow("prefix") << QByteArray("etcd 1 /x/clustd/web") << here << true << false;
        QTest::newRow("renamed quorum") << QByteArray(kByVotes) << QByteArray() << false << false;
    }
    void e11TwoOfThreeSignsIdentifyTheRegister()
    {
        QFETCH(QByteArray, elector);
        QFETCH(QByteArray, endpoints);
        QFETCH(bool, hasValue);
        QFETCH(bool, isOwn);
        ElectionByHand::Setup setup;
        setup.isRegister = true;
        setup.hasFile = false;
        setup.leftover.emplace().elector = elector.toStdString();
        setup.leftover->endpoints = endpoints.toStdString();
        setup.leftover->formerTerm = Term{20};
        ElectionByHand hand(setup);
        Register reg;
        if (hasValue)
            reg.hold(heldBy("n2"));
        hand.step(RegisterSeen{0, reg.state, "1"});
        QCOMPARE(hasCommand(run(hand, reg, 10s), Kind::Start), isOwn);
        hand.step(Adopted{});
        run(hand, reg, 20s);
        QCOMPARE(hand.view().token, Term{21});
    }

    void e11AMasterStopsWhenAnotherEtcdAnswers()
    {
        ElectionByHand hand = machine();
        Register reg;
        hand.step(RegisterSeen{0, {}, "1"});
        becomeMaster(hand, reg);
        const RegisterCall renewal = hand.wakeUntil(1450ms).call.value();
        const Effects effects = hand.step(RegisterSeen{renewal.number, {}, "2"});
        QVERIFY(hasCommand(effects, Kind::Fence));
        QVERIFY(!effects.call);
    }

    void t4AMachineThatAppearsLaterIsStored()
    {
        ElectionByHand hand = machine();
        Register reg;
        hand.step(RegisterSeen{0, {}, "1"});
        becomeMaster(hand, reg);
        hand.step(Received{node("n2"), {}, NodeStatus{}});
        const Effects later = run(hand, reg, 4s);
        QVERIFY(later.persist);
        QCOMPARE(later.persist->state.commitment.others, std::vector{NodeId{"n2"}});
    }

    void c4UnderAPauseOnlyAPersonMovesTheRole()
    {
        ElectionByHand hand = machine();
        Register reg;
        run(hand, reg, 0ms);
        hand.step(PauseChanged{true});
        run(hand, reg, 3s);
        QVERIFY(!reg.state.record);
        reg.hold(releasedBy("n2", NodeId{"n1"}));
        hand.step(reg.take(hand.step(RegisterSeen{0, reg.state}).call.value()));
        QCOMPARE(hand.view().master, std::optional(hand.self));
    }

    void theOrderOfSuccessionNamesThisMachineToo()
    {
        const Timing timing = roundTiming();
        Options options;
        options.self = node("n2");
        options.timing = timing;
        const std::unique_ptr<Election> election
            = makeRegisterElection(std::move(options), Instant(0ms));
        (void)election->step(RegisterSeen{0, {}}, Instant(0ms));
        NodeStatus status;
        status.eligible = true;
        (void)election->step(Received{node("n1"), {}, status}, Instant(0ms));
        const std::vector<Successor> order = election->succession(Instant(0ms));
        QCOMPARE(order.size(), std::size_t(2));
        QCOMPARE(order.back().id, NodeId{"n2"});
        QVERIFY(election->counts(node("x1")));
    }
};

QTEST_APPLESS_MAIN(TestRegisterElection)
#include "tst_register_election.moc"
