// Does a machine that cannot take part in elections yet tell the operator why (V4, T4)?

#include "support/election_by_hand.h"

using namespace clustd;
using namespace clustd::test;

class TestRecoveryAlarms : public QObject
{
    Q_OBJECT

    static QByteArray alarmText(const ElectionByHand &hand)
    {
        for (const Notice &notice : hand.view().alarms) {
            if (notice.alarm == ElectionAlarm::Recovering)
                return QByteArray::fromStdString(notice.text);
        }
        return {};
    }

    static ElectionByHand::Setup withoutStateFile()
    {
        ElectionByHand::Setup setup;
        setup.hasFile = false;
        return setup;
    }

    static void answerRecovery(
        ElectionByHand &hand, const SharedVoterSet &setOfN2, const SharedVoterSet &setOfN3)
    {
        const std::uint64_t nonce = sentTo<Recover>("n2", hand.wakeUntil(1300ms)).nonce;
        hand.tell(node("n2"), RecoverReply{nonce, Term{5}, true, false, {}, setOfN2});
        hand.tell(node("n3"), RecoverReply{nonce, Term{5}, true, false, {}, setOfN3});
        hand.wakeUntil(1500ms);
    }

private Q_SLOTS:
    void aSingleMachineWaitsForAnExistingCluster()
    {
        ElectionByHand::Setup setup = withoutStateFile();
        setup.set = voters({"n1"});
        ElectionByHand hand(setup);
        hand.wakeUntil(1500ms);
        QVERIFY(hand.view().isRecovering);
        QVERIFY(alarmText(hand).contains("waits for an existing cluster"));
        hand.wakeUntil(60s);
        QVERIFY(!hand.view().isRecovering);
        QVERIFY(alarmText(hand).isEmpty());
    }

    void theReplacementOfTheOnlyVoterWaitsForTheOperator()
    {
        ElectionByHand hand(withoutStateFile());
        const SharedVoterSet set = voterSet({Term{3}, 1}, voters({"n1"}));
        answerRecovery(hand, set, set);
        QVERIFY(hand.view().isRecovering);
        QVERIFY(alarmText(hand).contains("the previous n1 was the only voter"));
    }

    void answersFromDifferentClustersAreReported()
    {
        ElectionByHand hand(withoutStateFile());
        answerRecovery(hand, hand.set, voterSet({Term{3}, 1}, hand.set->members(), {99, true}));
        QVERIFY(hand.view().isRecovering);
        QVERIFY(alarmText(hand).contains("machines of different clusters answer"));
        QVERIFY(alarmText(hand).contains("on those machines -> this machine cannot vote"));
    }

    void aChangeToTheNaiveElectionWaitsUntilThePreviousVotersAreDeclaredLost()
    {
        ElectionByHand::Setup setup;
        setup.stored = ElectionByHand().file();
        setup.isNaive = true;
        setup.wanted = voters({"n1", "n2"});
        ElectionByHand hand(setup);
        hand.wakeUntil(10s);
        hand.persisted();
        QCOMPARE(hand.view().role, Role::Follower);
        QVERIFY(alarmText(hand).contains("until they use the same method"));
        hand.step(Adopted{{NodeId{"n2"}, NodeId{"n3"}}});
        hand.persisted();
        QVERIFY(alarmText(hand).isEmpty());
        QCOMPARE(hand.file().value().commitment.elector, kNaively);
    }
};

QTEST_GUILESS_MAIN(TestRecoveryAlarms)
#include "tst_recovery_alarms.moc"
