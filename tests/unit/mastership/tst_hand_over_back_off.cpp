// Does a re-elected master hand over less often, without delaying a hand-over that may work (R14)?

#include "mastership/hand_over_back_off.h"

#include <QTest>

namespace clustd::mastership {

using namespace std::chrono_literals;
using election::Phase;
using election::Successor;

class TestHandOverBackOff : public QObject
{
    Q_OBJECT

    static Successor replica(const char *name, bool isReplicating = false)
    {
        Successor successor;
        successor.id = NodeId{name};
        successor.isReplicating = isReplicating;
        return successor;
    }

    void observe(Phase phase, const std::optional<NodeId> &master, bool isFailing)
    {
        election::Situation situation;
        situation.phase = phase;
        situation.master = master;
        m_backOff.update(situation, isFailing, m_now);
    }

    /// Hands over as soon as @p successor is due, and is re-elected. Returns the seconds waited.
    int handOverInVain(const Successor &successor)
    {
        int seconds = 0;
        for (; m_backOff.due({successor}, m_now).empty(); ++seconds, m_now += 1s)
            observe(Phase::Starting, m_self, true);
        m_backOff.recordHandOver({successor}, m_now);
        observe(Phase::Stopping, m_self, true);
        observe(Phase::None, {}, false);
        observe(Phase::Starting, m_self, false);
        return seconds;
    }

    const NodeId m_self{"a"};
    HandOverBackOff m_backOff;
    Instant m_now{1h};

private Q_SLOTS:
    void init()
    {
        m_backOff = {};
        for (const int seconds : {0, 1, 2, 4, 8, 16, 32, 64, 128, 256, 512})
            QCOMPARE(handOverInVain(replica("b")), seconds);
    }

    void anUntriedMachineDoesNotWait() { QCOMPARE(handOverInVain(replica("c")), 0); }

    void aRepairedReplicaHasItsOwnDelay()
    {
        QCOMPARE(handOverInVain(replica("b", true)), 0);
        QCOMPARE(handOverInVain(replica("b", true)), 1);
        QCOMPARE(handOverInVain(replica("b")), 1023);
    }

    void aNewMasterEndsOnlyItsOwnDelay()
    {
        observe(Phase::None, NodeId{"c"}, false);
        QCOMPARE(handOverInVain(replica("b")), 1024);
        observe(Phase::None, NodeId{"b"}, false);
        QCOMPARE(handOverInVain(replica("b")), 0);
    }

    void aReturningVoterEndsTheDelayButResetsItOnlyOnce()
    {
        const Successor withWitness = replica("b");
        Successor withoutWitness = withWitness;
        withoutWitness.missingVoters = {NodeId{"witness"}};
        const auto handOverAfterUpdate = [this](const Successor &successor) {
            m_backOff.updateVoters({successor}, m_now);
            return handOverInVain(successor);
        };
        // The witness was present at the last hand-over, so its absence explains nothing.
        m_backOff.updateVoters({withoutWitness}, m_now);
        m_backOff.updateVoters({withWitness}, m_now);
        QCOMPARE(handOverAfterUpdate(withoutWitness), 1024);
        QCOMPARE(handOverAfterUpdate(withoutWitness), 2048);
        for (const int seconds : {0, 1, 2})
            QCOMPARE(handOverAfterUpdate(withWitness), seconds);
        QCOMPARE(handOverAfterUpdate(withoutWitness), 4);
        for (const int seconds : {0, 16})
            QCOMPARE(handOverAfterUpdate(withWitness), seconds);
    }

    void onlyALastingRecoveryEndsTheBackOff()
    {
        for (const Duration shortfall : {1s, 0s}) {
            QVERIFY(m_backOff.due({replica("b")}, m_now).empty());
            observe(Phase::Active, m_self, false);
            m_now += HandOverBackOff::kResetAfter - shortfall;
            observe(Phase::Active, m_self, true);
        }
        QCOMPARE(handOverInVain(replica("b")), 0);
        QCOMPARE(handOverInVain(replica("b")), 1);
    }
};

} // namespace clustd::mastership

QTEST_GUILESS_MAIN(clustd::mastership::TestHandOverBackOff)
#include "tst_hand_over_back_off.moc"
