// Does the status say OK only if every possible successor has the failover slots?

#include "control/diagnosis.h"
#include "node/health/failover_slot_readiness.h"
#include "unit/control/sample_status.h"

#include <QTest>

#include <map>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;

namespace {

/// The master cm-1 and cm-2 have two slots, and cm-3 lacks one of them.
struct SlotReports
{
    [[nodiscard]] control::Diagnosis diagnose() const
    {
        control::ClusterStatus shown = status;
        shown.keepsData = true;
        addSlotNotReadyAlarms(shown, [this](const QString &id) { return usable.at(id); });
        return control::diagnose(shown);
    }
    [[nodiscard]] QStringList unreadyMachines() const
    {
        QStringList machines;
        for (const control::Problem &problem : diagnose().problems) {
            if (problem.code == u"slot-not-ready")
                machines += problem.machines;
        }
        return machines;
    }

    control::ClusterStatus status = control::sampleStatus();
    std::map<QString, std::optional<QStringList>> usable{
        {u"cm-1"_s, QStringList{u"audit"_s, u"cdc"_s}},
        {u"cm-2"_s, QStringList{u"audit"_s, u"cdc"_s}}, {u"cm-3"_s, QStringList{u"audit"_s}}};
};

} // namespace

class TestFailoverSlotReadiness : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void oneReadyReplicaIsNotEnough()
    {
        SlotReports c;
        const control::Diagnosis diagnosis = c.diagnose();
        QCOMPARE(diagnosis.word, u"DEGRADED"_s);
        QCOMPARE(
            diagnosis.worst()->cause, u"cm-3 has no usable copy of the failover slot cdc yet"_s);
        QVERIFY(diagnosis.worst()->remedy.contains(u"pg_drop_replication_slot"));
        c.usable[u"cm-3"_s] = c.usable[u"cm-1"_s];
        QCOMPARE(c.diagnose().word, u"OK"_s);
    }

    void droppingTheSlotEndsTheAlarm()
    {
        SlotReports c;
        c.usable[u"cm-1"_s] = QStringList{u"audit"_s};
        QCOMPARE(c.diagnose().word, u"OK"_s);
    }

    void onlyPossibleSuccessorsNeedTheSlot()
    {
        SlotReports c;
        c.status.nodes[2].role = u"witness"_s;
        QCOMPARE(c.unreadyMachines(), QStringList());
        c.status.nodes[2].role = u"standby"_s;
        QCOMPARE(c.unreadyMachines(), QStringList{u"cm-3"_s});
        c.status.nodes[2].maintenance = true;
        QCOMPARE(c.unreadyMachines(), QStringList());
    }

    void aMissingReportCountsEvenIfTheServerRuns()
    {
        SlotReports c;
        c.usable[u"cm-3"_s].reset();
        QCOMPARE(c.unreadyMachines(), QStringList{u"cm-3"_s});
        c.status.nodes[2].dataRole = u"replica"_s;
        QCOMPARE(c.unreadyMachines(), QStringList{u"cm-3"_s});
    }

    void aFaultyReplicaShowsOnlyItsFault()
    {
        std::vector<SlotReports> clusters(4);
        clusters[0].status.nodes[2].link = u"down"_s;
        clusters[1].status.nodes[2].healthy = false;
        clusters[2].status.alarms = {{u"replica-not-whole"_s, u"cm-3"_s, {}}};
        clusters[3].status.alarms = {{u"replica-not-streaming"_s, u"cm-3"_s, {}}};
        for (const SlotReports &c : clusters) {
            QCOMPARE(c.unreadyMachines(), QStringList());
            QCOMPARE(c.diagnose().word, u"DEGRADED"_s);
        }
    }
};

} // namespace clustd::node

QTEST_GUILESS_MAIN(clustd::node::TestFailoverSlotReadiness)
#include "tst_failover_slot_readiness.moc"
