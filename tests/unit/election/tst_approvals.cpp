// How long does an approved command block other commands (J4)?

#include "election/approvals.h"
#include "engine_components.h"

using namespace clustd;
using namespace clustd::test;

class TestApprovals : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void reservationLastsUntilTheStatusShowsTheCommand()
    {
        EngineComponents rig;
        VoterSetChanger changer(
            rig.clock, rig.outbox, rig.votes, rig.cluster, rig.local, rig.replicas);
        Approvals approvals(rig.clock, rig.cluster, rig.local, rig.replicas, changer);
        approvals.reserve({ApprovalAsked::Command::Leave, rig.n2});
        Peer &peer = rig.hear(rig.n2);
        approvals.applyReservation(peer);
        QVERIFY(!peer.isEligible);
        QVERIFY(approvals.reservedMachine() == rig.n2);
        peer.membership.isLeaving = true;
        approvals.applyReservation(peer);
        QVERIFY(!approvals.reservedMachine());
        QVERIFY(approvals.hasJustReserved());
    }

    void reservationExpires()
    {
        EngineComponents rig;
        VoterSetChanger changer(
            rig.clock, rig.outbox, rig.votes, rig.cluster, rig.local, rig.replicas);
        Approvals approvals(rig.clock, rig.cluster, rig.local, rig.replicas, changer);
        approvals.reserve({ApprovalAsked::Command::Leave, rig.n2});
        rig.advance(rig.timing.failoverWithin);
        QVERIFY(!approvals.reservedMachine());
    }

    void newMasterWaitsForItsPredecessorsApprovals()
    {
        EngineComponents rig;
        VoterSetChanger changer(
            rig.clock, rig.outbox, rig.votes, rig.cluster, rig.local, rig.replicas);
        Approvals approvals(rig.clock, rig.cluster, rig.local, rig.replicas, changer);
        approvals.beginTenure();
        QVERIFY(approvals.hasJustReserved());
        QVERIFY(!approvals.reservedMachine());
        rig.advance(rig.timing.failoverWithin / 2);
        QVERIFY(!approvals.hasJustReserved());
    }

    void reservationEndsWithTheTenure()
    {
        EngineComponents rig;
        VoterSetChanger changer(
            rig.clock, rig.outbox, rig.votes, rig.cluster, rig.local, rig.replicas);
        Approvals approvals(rig.clock, rig.cluster, rig.local, rig.replicas, changer);
        approvals.reserve({ApprovalAsked::Command::Leave, rig.n2});
        approvals.endTenure();
        QVERIFY(!approvals.reservedMachine());
        QVERIFY(!approvals.hasJustReserved());
    }
};

QTEST_GUILESS_MAIN(TestApprovals)
#include "tst_approvals.moc"
