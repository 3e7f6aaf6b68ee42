// Which voter set does the master issue next (S2, J5)?

#include "election/voter_set_changer.h"
#include "engine_components.h"

using namespace clustd;
using namespace clustd::test;

class TestVoterSetChanger : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void departureFromThreeVotersLeavesTheMaster()
    {
        EngineComponents rig;
        VoterSetChanger changer(
            rig.clock, rig.outbox, rig.votes, rig.cluster, rig.local, rig.replicas);
        Mandate mandate = rig.becomeMaster();
        rig.hear(rig.n3).membership.isLeaving = true;
        QVERIFY(changer.desiredMembers() == voters({"n1", "n2"}));
        QVERIFY(changer.withoutPair(mandate, changer.desiredMembers()) == voters({"n1"}));
    }

    void setOfTwoWaitsForThePartnersAcknowledgement()
    {
        EngineComponents rig;
        VoterSetChanger changer(
            rig.clock, rig.outbox, rig.votes, rig.cluster, rig.local, rig.replicas);
        Mandate mandate = rig.becomeMaster();
        rig.hear(rig.n2);
        rig.hear(rig.n3);
        QVERIFY(changer.stepTowards(mandate, voters({"n1"})));
        QVERIFY(rig.cluster.set() == rig.stored.set);
        QVERIFY(changer.endWaitForPartner());
        rig.hear(rig.n2).ackedAt = rig.hear(rig.n3).ackedAt = rig.clock.now();
        QVERIFY(changer.stepTowards(mandate, voters({"n1"})));
        QVERIFY(rig.cluster.set()->policy().isTransitional);
    }

    void requestToReissueEndsWithTheTenure()
    {
        EngineComponents rig;
        VoterSetChanger changer(
            rig.clock, rig.outbox, rig.votes, rig.cluster, rig.local, rig.replicas);
        Mandate mandate = rig.becomeMaster();
        mandate.heartbeatTerm = Term{6};
        changer.requestReissue();
        changer.endTenure();
        QVERIFY(!changer.reissueIfDue(mandate));
        changer.requestReissue();
        QVERIFY(changer.reissueIfDue(mandate));
        QVERIFY(rig.cluster.set()->epoch().term == Term{6});
    }
};

QTEST_GUILESS_MAIN(TestVoterSetChanger)
#include "tst_voter_set_changer.moc"
