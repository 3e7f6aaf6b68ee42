// When may a machine conclude that it is the last member, or no longer a member (J7)?

#include "election/last_machine.h"
#include "support/election_by_hand.h"

using namespace clustd;
using namespace clustd::test;

class TestLastMachine : public QObject
{
    Q_OBJECT

    const NodeId m_self{"n1"};
    const SharedVoterSet m_alone = voterSet({}, voters({"n1"}));
    const SharedVoterSet m_pair = voterSet({}, voters({"n1", "n2"}));

private Q_SLOTS:
    void theVoterSetsOverrideTheConfiguration()
    {
        View view;
        view.master = node("n1");
        QVERIFY(!isLastMachineInCluster(view, m_self, true));
        view.set = m_pair;
        QVERIFY(!isLastMachineInCluster(view, m_self, true));
        view.set = m_alone;
        QVERIFY(isLastMachineInCluster(view, m_self, false));
        view.oldSet = m_pair;
        QVERIFY(!isLastMachineInCluster(view, m_self, true));
    }

    void aVoterThatElectedAStandbyIsNotTheLastMachine()
    {
        View view;
        view.set = m_alone;
        view.votedFor = node("n2");
        QVERIFY(!isLastMachineInCluster(view, m_self, true));
        view.votedFor = node("n1");
        QVERIFY(isLastMachineInCluster(view, m_self, true));
        view.master = node("n2");
        QVERIFY(!isLastMachineInCluster(view, m_self, true));
    }

    void aLearnerIsNotTheLastMachine()
    {
        View view;
        view.set = m_alone;
        view.learners = {m_self};
        QVERIFY(!isLastMachineInCluster(view, m_self, true));
        DurableState state = firstState(m_self);
        state.commitment.isLearner = true;
        QVERIFY(!isLastMachineByStoredState(state, m_self));
    }

    void theStoredVoteDecidesAfterTheFirstTerm()
    {
        DurableState state = firstState(m_self);
        QVERIFY(isLastMachineByStoredState(state, m_self));
        state.term = Term{2};
        QVERIFY(!isLastMachineByStoredState(state, m_self));
        state.votedFor = node("n2");
        QVERIFY(!isLastMachineByStoredState(state, m_self));
        state.votedFor = node("n1");
        QVERIFY(isLastMachineByStoredState(state, m_self));
    }

    void onlyTheMasterConfirmsTheRemovalOfANonVoter()
    {
        View view;
        view.set = voterSet({}, voters({"n2", "n3"}));
        QVERIFY(!isRemovalConfirmedBy(NodeId{"n2"}, view, m_self));
        view.master = node("n2");
        QVERIFY(isRemovalConfirmedBy(NodeId{"n2"}, view, m_self));
        QVERIFY(!isRemovalConfirmedBy(NodeId{"n3"}, view, m_self));
        view.set = m_pair;
        QVERIFY(!isRemovalConfirmedBy(NodeId{"n2"}, view, m_self));
    }
};

QTEST_GUILESS_MAIN(TestLastMachine)
#include "tst_last_machine.moc"
