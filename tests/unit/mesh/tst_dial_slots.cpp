// Are dials limited and ordered, and does every machine get its turn whatever the others do?

#include "mesh/dial_slots.h"

#include <QTest>

using namespace clustd;
using namespace clustd::mesh;
using namespace std::chrono_literals;

class TestDialSlots : public QObject
{
    Q_OBJECT
    using Rank = DialState::Rank;
    using Progress = DialState::Progress;
    using Indexes = std::vector<std::size_t>;
    static constexpr Instant kDialTime{1h};

private Q_SLOTS:
    void dialsTheMasterAndVotersFirst()
    {
        std::vector<DialState> machines(3, {Rank::Standby, true});
        machines.resize(8, {Rank::Voter, true});
        machines.push_back({Rank::Master, true});
        QCOMPARE(selectDials(machines, kDialTime), (Indexes{8, 3, 4, 5}));
    }

    void onlyTheMasterNeedsNoSlot()
    {
        std::vector<DialState> machines(4, {Rank::Voter, false, Progress::Unanswered, kDialTime});
        machines.push_back({Rank::Voter, true});
        QVERIFY(selectDials(machines, kDialTime).empty());
        machines.back().rank = Rank::Master;
        QCOMPARE(selectDials(machines, kDialTime), Indexes{4});
    }

    void aFinishedAttemptFreesItsSlotAtOnce()
    {
        std::vector<DialState> machines(4, {Rank::Voter, false, Progress::Accepted, kDialTime});
        machines.resize(8, {Rank::Voter, true});
        machines[1].progress = Progress::Idle;
        QCOMPARE(selectDials(machines, kDialTime), Indexes{4});
    }

    void fiveVotersNeverWait()
    {
        const std::vector<DialState> peers(4, {Rank::Voter, true, Progress::Accepted, kDialTime});
        QCOMPARE(selectDials(peers, kDialTime), (Indexes{0, 1, 2, 3}));
    }

    void standbysLeaveASlotForAVoter()
    {
        const std::vector<DialState> machines(20, {Rank::Standby, true});
        QCOMPARE(selectDials(machines, kDialTime), (Indexes{0, 1, 2}));
    }

    void aNewDialPrecedesTheRetriesOfDeadVoters()
    {
        std::vector<DialState> machines(20, {Rank::Voter, true, Progress::Unanswered, kDialTime});
        machines.push_back({Rank::Voter, true});
        QCOMPARE(selectDials(machines, kDialTime + kDialSlotTime), (Indexes{20, 0, 1, 2}));
    }

    void slowHandshakesHoldOnlyHalfOfTheSlots()
    {
        std::vector<DialState> machines(20, {Rank::Voter, false, Progress::Accepted, kDialTime});
        machines.resize(30, {Rank::Voter, true});
        QCOMPARE(selectDials(machines, kDialTime + kDialSlotTime), (Indexes{20, 21}));
    }

    void pacedMachinesTakeTurnsAndDelayNoOther()
    {
        std::vector<DialState> machines(10, {Rank::Voter, true, Progress::Idle, {}, true});
        machines.push_back({Rank::Voter, true});
        QCOMPARE(selectDials(machines, kDialTime), (Indexes{0, 10}));
        machines[0].dialledAt = kDialTime;
        QCOMPARE(selectDials(machines, kDialTime + kDialSlotTime), Indexes{10});
        QCOMPARE(selectDials(machines, kDialTime + kPacedDialInterval), (Indexes{1, 10}));
    }

    void anOutageHasABoundedRateAndStarvesNobody()
    {
        std::vector<DialState> machines(7, {Rank::Voter, true, Progress::Unanswered});
        machines.resize(30, {Rank::Standby, true, Progress::Unanswered});
        machines[0].rank = Rank::Master;
        for (Instant now = kDialTime; now < kDialTime + 5s; now += kDialSlotTime) {
            const Indexes selected = selectDials(machines, now);
            QCOMPARE(selected.size(), std::size_t(kDialSlots));
            for (const std::size_t i : selected)
                machines[i].dialledAt = now;
        }
        for (const DialState &machine : machines)
            QVERIFY(
                machine.dialledAt >= kDialTime + (machine.rank == Rank::Standby ? 0ms : 4800ms));
    }
};

QTEST_APPLESS_MAIN(TestDialSlots)
#include "tst_dial_slots.moc"
