// When, and to whom, does the role go back to a preferred machine?

#include "mastership/failback.h"

#include <QTest>

namespace clustd::mastership {

using namespace std::chrono_literals;

class TestFailback : public QObject
{
    Q_OBJECT

private:
    static constexpr Duration kAfter = 30s;
    static Instant at(Duration span) { return Instant{} + span; }
    static election::Successor heir(const char *id, std::int64_t priority)
    {
        election::Successor successor;
        successor.id = NodeId{id};
        successor.priority = priority;
        return successor;
    }
    static std::optional<NodeId> id(const char *name) { return NodeId{name}; }

private Q_SLOTS:
    void goesToAPreferredMachineThatStayedForSoLong()
    {
        Failback failback;
        const std::vector<election::Successor> heirs{heir("n1", 200)};
        QCOMPARE(failback.due(heirs, 100, kAfter, at(0s)), std::nullopt);
        QCOMPARE(failback.due(heirs, 100, kAfter, at(kAfter - 1ns)), std::nullopt);
        QCOMPARE(failback.due(heirs, 100, kAfter, at(kAfter)), id("n1"));
    }

    void anEquallyPreferredMachineIsNoReason()
    {
        Failback failback;
        const std::vector<election::Successor> heirs{heir("n1", 100)};
        QCOMPARE(failback.due(heirs, 100, kAfter, at(0s)), std::nullopt);
        QCOMPARE(failback.due(heirs, 100, kAfter, at(2 * kAfter)), std::nullopt);
    }

    void whereTheServiceFailedItDoesNotGoBack()
    {
        Failback failback;
        std::vector<election::Successor> heirs{heir("n1", 200)};
        heirs[0].lastRun = election::LastRun::Died;
        QCOMPARE(failback.due(heirs, 100, kAfter, at(0s)), std::nullopt);
        QCOMPARE(failback.due(heirs, 100, kAfter, at(kAfter)), std::nullopt);
        heirs[0] = heir("n1", 200);
        heirs[0].wasUnhealthyLately = true;
        QCOMPARE(failback.due(heirs, 100, kAfter, at(2 * kAfter)), std::nullopt);
        heirs[0].wasUnhealthyLately = false;
        QCOMPARE(failback.due(heirs, 100, kAfter, at(3 * kAfter)), std::nullopt);
        QCOMPARE(failback.due(heirs, 100, kAfter, at(4 * kAfter)), id("n1"));
    }

    void anUnlistedMachineIsSkipped()
    {
        Failback failback;
        std::vector<election::Successor> heirs{heir("n1", 300), heir("n2", 200)};
        heirs[0].isUnlisted = true;
        QCOMPARE(failback.due(heirs, 100, kAfter, at(0s)), std::nullopt);
        QCOMPARE(failback.due(heirs, 100, kAfter, at(kAfter)), id("n2"));
    }

    void aBreakBeginsTheSpanAnew()
    {
        Failback failback;
        const std::vector<election::Successor> heirs{heir("n1", 200)};
        QCOMPARE(failback.due(heirs, 100, kAfter, at(0s)), std::nullopt);
        QCOMPARE(failback.due({}, 100, kAfter, at(10s)), std::nullopt);
        QCOMPARE(failback.due(heirs, 100, kAfter, at(11s)), std::nullopt);
        QCOMPARE(failback.due(heirs, 100, kAfter, at(10s + kAfter)), std::nullopt);
        QCOMPARE(failback.due(heirs, 100, kAfter, at(11s + kAfter)), id("n1"));
    }

    void theMostPreferredOfThoseThatStayedIsChosen()
    {
        Failback failback;
        const election::Successor early = heir("n1", 200);
        const election::Successor late = heir("n2", 300);
        const election::Successor earlyToo = heir("n3", 250);
        QCOMPARE(failback.due({early, earlyToo}, 100, kAfter, at(0s)), std::nullopt);
        QCOMPARE(failback.due({early, late, earlyToo}, 100, kAfter, at(1s)), std::nullopt);
        QCOMPARE(failback.due({early, late, earlyToo}, 100, kAfter, at(kAfter)), id("n3"));
    }

    void ofEquallyPreferredOnesTheLowestIdIsChosen()
    {
        Failback failback;
        const std::vector<election::Successor> heirs{heir("n1", 200), heir("n2", 200)};
        QCOMPARE(failback.due(heirs, 100, kAfter, at(0s)), std::nullopt);
        QCOMPARE(failback.due(heirs, 100, kAfter, at(kAfter)), id("n1"));
    }

    void afterAnAnswerTheSpanBeginsAnew()
    {
        // A hand-over that was refused is not asked for again at every tick.
        Failback failback;
        const std::vector<election::Successor> heirs{heir("n1", 200)};
        QCOMPARE(failback.due(heirs, 100, kAfter, at(0s)), std::nullopt);
        QCOMPARE(failback.due(heirs, 100, kAfter, at(kAfter)), id("n1"));
        QCOMPARE(failback.due(heirs, 100, kAfter, at(kAfter + 1s)), std::nullopt);
        QCOMPARE(failback.due(heirs, 100, kAfter, at(2 * kAfter + 1s)), id("n1"));
    }
};

} // namespace clustd::mastership

QTEST_GUILESS_MAIN(clustd::mastership::TestFailback)
#include "tst_failback.moc"
