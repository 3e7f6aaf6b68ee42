// Do people hear each thing once, from the right machine, and also when that one dies?

#include "control/maintenance_reasons.h"
#include "notify/notification_policy.h"
#include "unit/control/sample_status.h"

#include <QDateTime>
#include <QTest>

#include <functional>
#include <map>
#include <set>

using namespace clustd;
using namespace clustd::notify;
using control::ClusterStatus;
using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

/// Three machines that see the same, each with a policy of its own. What one has told is an event
/// that all learn.
class Cluster
{
public:
    ClusterStatus status = control::sampleStatus();
    bool isServing = true; ///< The master, if it is alive
    std::map<QString, Readiness> readiness{{u"cm-1"_s, Readiness::Ready},
        {u"cm-2"_s, Readiness::Ready}, {u"cm-3"_s, Readiness::Ready}};
    std::set<QString> dyingAsItTells;
    QStringList told; ///< "cm-2: new-master cm-2"
    std::deque<control::EventEntry> timeline;
    std::map<QString, std::chrono::seconds> clockAhead;

    void pass(std::chrono::seconds span)
    {
        for (const Instant end = m_now + span; m_now < end;) {
            m_now += 1s;
            const auto alive = readiness;
            for (const auto &[id, state] : alive)
                step(id);
        }
    }
    void restart(const QString &id)
    {
        m_policies.erase(id);
        policyOf(id).begin(timeline);
    }
    /// Begins a maintenance of cm-3 that leaves the cluster without redundancy.
    void beginMaintenance(const control::OrderRow &order)
    {
        pass(5s);
        status.nodes[2].maintenance = status.nodes[2].mayBlockFailover = true;
        status.nodes[2].maintenanceOrder = order;
        status.nodes[2].maintenanceKind = control::kindOfReason(order.reason);
        status.canLose = 0;
    }
    void electAgain(const std::optional<QString> &master)
    {
        status.master = master;
        if (master)
            ++status.term;
    }

private:
    NotificationPolicy &policyOf(const QString &id)
    {
        return m_policies.try_emplace(id, id, NotificationPolicy::Patience()).first->second;
    }
    void step(const QString &id)
    {
        std::vector<Notifier> notifiers;
        for (const auto &[machine, state] : readiness)
            notifiers.push_back({machine, state});
        status.self = id;
        status.active = isServing && status.master && readiness.contains(*status.master);
        const std::optional<News> news = policyOf(id).step(status, notifiers, m_now,
            QDateTime::fromSecsSinceEpoch(m_now.time_since_epoch() / 1s, Qt::UTC));
        if (!news)
            return;
        if (dyingAsItTells.contains(id)) {
            readiness.erase(id);
            return;
        }
        QStringList words{id + u':', toText(news->occasion), news->master};
        for (const control::AlarmRow &alarm : news->alarms)
            words += alarm.code;
        words.removeAll(QString());
        told += words.join(u' ');
        control::EventEntry entry;
        const Instant clock = m_now + clockAhead[id];
        entry.time = QDateTime::fromMSecsSinceEpoch(clock.time_since_epoch() / 1ms, Qt::UTC)
                         .toString(Qt::ISODateWithMs);
        entry.term = status.term;
        entry.node = id;
        entry.event = u"notified"_s;
        entry.detail = toDetail(*news);
        timeline.push_back(entry);
        for (auto &[machine, policy] : m_policies)
            policy.learn(entry);
    }

    Instant m_now{1000s};
    std::map<QString, NotificationPolicy> m_policies;
};

} // namespace

class TestNotificationPolicy : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void allIsWellIsNoNews()
    {
        Cluster cluster;
        cluster.pass(120s);
        QCOMPARE(cluster.told, QStringList());
    }

    void aFailingRedundancyCheckSendsOneNotificationIfItLasts()
    {
        Cluster cluster;
        for (const std::chrono::seconds span : {5s, 600s}) {
            cluster.status = control::sampleStatus();
            cluster.pass(120s);
            QCOMPARE(cluster.told, QStringList());
            cluster.status.canLose = 0;
            cluster.status.alarms = {{u"redundancy-lost"_s, u"cm-2"_s, u"files"_s}};
            cluster.pass(span);
        }
        QCOMPARE(cluster.told, QStringList{u"cm-1: protection-lost redundancy-lost"_s});
    }

    void aMaintenanceWithARebootIsNoNews()
    {
        Cluster cluster;
        cluster.beginMaintenance({{}, u"rolling-update (7)"_s, {}});
        cluster.status.alarms = {{u"cannot-serve"_s, u"cm-3"_s, {}}};
        cluster.pass(600s);
        cluster.restart(u"cm-1"_s);
        cluster.status.alarms = {{u"redundancy-lost"_s, u"cm-2"_s, {}}};
        cluster.status.nodes[2].link = u"down"_s;
        cluster.pass(300s);
        cluster.status.nodes[2] = control::sampleStatus().nodes[2];
        cluster.pass(50s); // The machine catches up.
        cluster.status = control::sampleStatus();
        cluster.pass(120s);
        QCOMPARE(cluster.told, QStringList());
    }

    void aFailureDuringAMaintenanceIsReported_data()
    {
        using Fault = std::function<void(ClusterStatus &)>;
        QTest::addColumn<Fault>("fault");
        QTest::addColumn<QString>("told");
        const auto row = [](const char *name, const Fault &fault, const char *told) {
            QTest::newRow(name) << fault << u"cm-1: "_s + QString::fromUtf8(told);
        };
        row(
            "another machine fails", [](auto &status) { status.nodes[1].link = u"down"_s; },
            "protection-lost");
        row(
            "another service fails", [](auto &status) { status.nodes[1].healthy = false; },
            "protection-lost");
        row(
            "another machine has an alarm",
            [](auto &status) {
                status.alarms = {{u"slow-disk"_s, u"cm-2"_s, {}}};
            },
            "alarm slow-disk");
        row(
            "the machine has a critical alarm",
            [](auto &status) {
                status.alarms = {{u"two-masters"_s, u"cm-3"_s, {}}};
            },
            "alarm two-masters");
        row(
            "commits block",
            [](auto &status) {
                status.outage = {{}, 30'000, {}, {}, u"commits-blocked"_s};
            },
            "alarm commits-blocked");
        row(
            "the machine does not recover",
            [](auto &status) { status.nodes[2].maintenance = false; }, "protection-lost");
    }

    void aFailureDuringAMaintenanceIsReported()
    {
        QFETCH(const std::function<void(ClusterStatus &)>, fault);
        QFETCH(const QString, told);
        Cluster cluster;
        cluster.beginMaintenance({});
        cluster.pass(120s);
        fault(cluster.status);
        cluster.pass(80s);
        QCOMPARE(cluster.told, QStringList{told});
    }

    void aMaintenanceDoesNotExplainAnotherMachineThatCannotTakeOver()
    {
        Cluster cluster;
        cluster.beginMaintenance({});
        cluster.status.alarms = {{u"state-disk"_s, u"cm-2"_s, {}}};
        cluster.pass(80s);
        QVERIFY2(cluster.told.join(u';').contains(u"protection-lost"),
            qPrintable(cluster.told.join(u';')));
    }

    void aMaintenanceThatIsOverdueIsReported_data()
    {
        QTest::addColumn<QString>("reason");
        QTest::addColumn<QString>("until");
        QTest::addColumn<bool>("isDown");
        QTest::addColumn<int>("quietMinutes");
        QTest::addColumn<QStringList>("told");
        const QStringList lost{u"cm-1: protection-lost"_s};
        const QStringList both = QStringList{u"cm-1: alarm update-unfinished"_s} + lost;
        const QString run = u"rolling-update (7)"_s;
        QTest::newRow("forgotten") << QString() << QString() << false << 30 << lost;
        QTest::newRow("past --for")
            << QString() << u"1970-01-01T02:16:45.000Z"_s << true << 120 << lost;
        QTest::newRow("the script has stopped")
            << u"rolling-update (stopped)"_s << QString() << false << 0 << both;
        QTest::newRow("the script was killed") << run << QString() << false << 30 << both;
        QTest::newRow("the host does not return") << run << QString() << true << 10 << both;
    }

    void aMaintenanceThatIsOverdueIsReported()
    {
        QFETCH(const QString, reason);
        QFETCH(const QString, until);
        QFETCH(const bool, isDown);
        QFETCH(const int, quietMinutes);
        QFETCH(const QStringList, told);
        Cluster cluster;
        cluster.beginMaintenance({{}, reason, until});
        if (isDown)
            cluster.status.nodes[2].link = u"down"_s;
        cluster.pass(quietMinutes * 1min);
        QCOMPARE(cluster.told, QStringList());
        cluster.pass(20s);
        QCOMPARE(cluster.told, told);
    }

    void anUpdateThatBlocksOthersIsReportedWithoutAMaintenance()
    {
        for (const auto stage : {election::UpdateStage::Running, election::UpdateStage::Stopped}) {
            Cluster cluster;
            cluster.status.nodes[2].updateStage = stage;
            cluster.pass(stage == election::UpdateStage::Running ? 30min : 0min);
            QCOMPARE(cluster.told, QStringList());
            cluster.pass(20s);
            QCOMPARE(cluster.told, QStringList{u"cm-1: alarm update-unfinished"_s});
        }
    }

    void everyClientOutageIsReportedOnceWithoutDelay()
    {
        Cluster cluster;
        for (int count = 1; count <= 2; ++count) {
            cluster.status.outage.reset();
            cluster.pass(30s);
            cluster.status.outage = {{}, 30'000, {}, {}, u"commits-blocked"_s};
            for (const std::chrono::seconds span : {1s, 120s}) {
                cluster.pass(span);
                QCOMPARE(cluster.told, QStringList(count, u"cm-1: alarm commits-blocked"_s));
            }
        }
    }

    void aSwitchoverIsReportedOnceTheReplicasFollowOrAreOverdue()
    {
        for (const bool doFollow : {true, false}) {
            Cluster cluster;
            cluster.pass(5s);
            cluster.status.canLose = 0;
            cluster.status.needsCopies = true;
            for (const QString &master : {u"cm-2"_s, u"cm-3"_s}) {
                cluster.electAgain(master);
                cluster.pass(8s);
            }
            QCOMPARE(cluster.told, QStringList());
            cluster.status.canLose = doFollow ? 1 : 0;
            cluster.pass(doFollow ? 1s : 3s);
            QCOMPARE(cluster.told, QStringList{u"cm-3: new-master cm-3"_s});
        }
    }

    void aSlotThatIsBeingCopiedIsReportedOnlyWhenOverdue()
    {
        Cluster cluster;
        cluster.pass(5s);
        cluster.electAgain(u"cm-2"_s);
        cluster.status.alarms = {{u"slot-not-ready"_s, u"cm-1"_s, {}}};
        cluster.status.canLose = 0;
        cluster.status.needsCopies = true;
        cluster.pass(5s);
        QCOMPARE(cluster.told, QStringList());
        cluster.status.canLose = 1;
        cluster.pass(4min);
        QCOMPARE(cluster.told, QStringList{u"cm-2: new-master cm-2"_s});
        cluster.pass(1min);
        QCOMPARE(cluster.told.size(), 2);
        QVERIFY(cluster.told.last().contains(u"slot-not-ready"));
    }

    void aNewMasterIsToldOnceByItself()
    {
        Cluster cluster;
        cluster.pass(5s);
        cluster.readiness.erase(u"cm-1"_s);
        cluster.electAgain(std::nullopt);
        cluster.pass(3s); // No failover takes longer: no news yet.
        cluster.electAgain(u"cm-2"_s);
        cluster.isServing = false;
        cluster.pass(3s);
        QCOMPARE(cluster.told, QStringList());
        cluster.isServing = true;
        cluster.pass(5s);
        // Back again, it knows only what it has slept through.
        cluster.readiness[u"cm-1"_s] = Readiness::Ready;
        cluster.pass(60s);
        QCOMPARE(cluster.told, QStringList{u"cm-2: new-master cm-2"_s});
    }

    void anotherOneTellsWhatADeadOneHasNot()
    {
        Cluster cluster;
        cluster.pass(5s);
        cluster.dyingAsItTells = {u"cm-2"_s};
        cluster.electAgain(u"cm-2"_s);
        cluster.pass(2s);
        QVERIFY(!cluster.readiness.contains(u"cm-2"_s));
        cluster.electAgain(std::nullopt);
        cluster.pass(2s);
        cluster.electAgain(u"cm-3"_s);
        cluster.pass(60s);
        QCOMPARE(cluster.told, QStringList{u"cm-3: new-master cm-3"_s});

        // Where it was not the master, the role need not move for that.
        Cluster other;
        other.pass(5s);
        other.dyingAsItTells = {u"cm-1"_s};
        other.electAgain(std::nullopt);
        other.pass(20s);
        QCOMPARE(other.told, QStringList{u"cm-2: no-master"_s});
    }

    void aRoleThatWentAndCameBackHasMoved()
    {
        Cluster cluster;
        cluster.pass(5s);
        for (auto &[id, state] : cluster.readiness)
            state = Readiness::Busy;
        cluster.electAgain(u"cm-2"_s);
        cluster.pass(5s);
        cluster.electAgain(u"cm-1"_s);
        cluster.pass(5s);
        QCOMPARE(cluster.told, QStringList());
        for (auto &[id, state] : cluster.readiness)
            state = Readiness::Ready;
        cluster.pass(5s);
        QCOMPARE(cluster.told, QStringList{u"cm-1: new-master cm-1"_s});
    }

    void noMasterIsToldOnceItLastsAndSoIsItsEnd()
    {
        Cluster cluster;
        cluster.pass(5s);
        cluster.electAgain(std::nullopt);
        cluster.pass(10s);
        QCOMPARE(cluster.told, QStringList());
        cluster.pass(100s);
        QCOMPARE(cluster.told, QStringList{u"cm-1: no-master"_s});
        cluster.electAgain(u"cm-1"_s); // As before, but people do not know that.
        cluster.pass(100s);
        QCOMPARE(cluster.told.mid(1), QStringList{u"cm-1: new-master cm-1"_s});
        // A master without a majority is an old one.
        cluster.status.quorum.reachable = 1;
        cluster.pass(20s);
        QCOMPARE(cluster.told.mid(2), QStringList{u"cm-1: no-master"_s});
    }

    void protectionIsToldWhenItIsLostAndRegained()
    {
        Cluster cluster;
        cluster.pass(20s);
        cluster.status.canLose = 0;
        cluster.pass(9s); // A daemon was restarted.
        cluster.status.canLose = 1;
        cluster.pass(20s);
        QCOMPARE(cluster.told, QStringList());
        for (int crash = 0; crash < 5; ++crash) { // One that never stays for long
            cluster.status.canLose = 0;
            cluster.pass(30s);
            cluster.status.canLose = 1;
            cluster.pass(50s);
        }
        QCOMPARE(cluster.told, QStringList{u"cm-1: protection-lost"_s});
        cluster.pass(60s);
        QCOMPARE(cluster.told.mid(1), QStringList{u"cm-1: protection-regained"_s});
    }

    void slowPreflightChecksAreNoLossOfProtection()
    {
        Cluster cluster;
        cluster.pass(20s);
        cluster.status.canLose = 0;
        cluster.status.nodes.back().isUnchecked = true;
        cluster.pass(100s);
        QCOMPARE(cluster.told, QStringList());
        cluster.pass(100s);
        QCOMPARE(cluster.told, QStringList{u"cm-1: protection-lost"_s});
    }

    void clocksThatDifferRepeatNothing()
    {
        Cluster cluster;
        cluster.clockAhead[u"cm-1"_s] = 3600s;
        cluster.pass(5s);
        cluster.electAgain(std::nullopt);
        cluster.pass(20s);
        cluster.electAgain(u"cm-1"_s);
        cluster.pass(20s);
        cluster.readiness.erase(u"cm-1"_s);
        cluster.electAgain(std::nullopt);
        cluster.pass(20s);
        cluster.electAgain(u"cm-2"_s);
        cluster.pass(60s);
        QCOMPARE(cluster.told,
            (QStringList{u"cm-1: no-master"_s, u"cm-1: new-master cm-1"_s, u"cm-2: no-master"_s,
                u"cm-2: new-master cm-2"_s}));
    }

    void aLateFenceIsReportedAtOnce()
    {
        Cluster cluster;
        cluster.pass(5s);
        cluster.status.alarms = {{u"fence-late"_s, u"cm-3"_s, u"web had not stopped"_s, {}}};
        cluster.pass(2s);
        QCOMPARE(cluster.told, QStringList{u"cm-1: alarm fence-late"_s});
    }

    void anAlarmIsToldAfterAMinuteAndNotAgainWhenItFlickers()
    {
        Cluster cluster;
        cluster.pass(5s);
        const std::vector<control::AlarmRow> alarms{{u"slow-disk"_s, u"cm-3"_s, u"slow"_s, {}}};
        cluster.status.alarms = alarms;
        cluster.pass(59s);
        cluster.status.alarms.clear();
        cluster.pass(5s);
        cluster.status.alarms = alarms;
        cluster.pass(59s);
        QCOMPARE(cluster.told, QStringList());
        cluster.pass(60s);
        const QStringList once{u"cm-1: alarm slow-disk"_s};
        QCOMPARE(cluster.told, once);
        cluster.status.alarms.clear();
        cluster.pass(300s);
        cluster.status.alarms = alarms;
        cluster.pass(120s);
        QCOMPARE(cluster.told, once);
        cluster.status.alarms.clear();
        cluster.pass(700s);
        cluster.status.alarms = alarms;
        cluster.pass(120s);
        QCOMPARE(cluster.told, once + once);
    }

    void whoCannotTellIsPassedOver_data()
    {
        QTest::addColumn<Readiness>("first");
        QTest::addColumn<Readiness>("others");
        QTest::addColumn<QStringList>("told");
        const QStringList byFirst{u"cm-1: no-master"_s};
        const QStringList byNext{u"cm-2: no-master"_s};
        QTest::newRow("all can") << Readiness::Ready << Readiness::Ready << byFirst;
        QTest::newRow("it has no way") << Readiness::None << Readiness::Ready << byNext;
        QTest::newRow("its ways fail") << Readiness::Failing << Readiness::Ready << byNext;
        QTest::newRow("all ways fail") << Readiness::Failing << Readiness::Failing << byFirst;
        QTest::newRow("another one is telling")
            << Readiness::Ready << Readiness::Busy << QStringList();
        QTest::newRow("nobody is asked to") << Readiness::None << Readiness::None << QStringList();
    }
    void whoCannotTellIsPassedOver()
    {
        QFETCH(Readiness, first);
        QFETCH(Readiness, others);
        QFETCH(QStringList, told);
        Cluster cluster;
        cluster.pass(5s);
        cluster.readiness = {{u"cm-1"_s, first}, {u"cm-2"_s, others}, {u"cm-3"_s, others}};
        cluster.electAgain(std::nullopt);
        cluster.pass(30s);
        QCOMPARE(cluster.told, told);
    }

    void whatWasToldIsKnownAfterARestart()
    {
        Cluster cluster;
        cluster.pass(5s);
        cluster.status.alarms = {{u"slow-disk"_s, u"cm-3"_s, u"slow"_s, {}}};
        cluster.status.canLose = 0;
        cluster.electAgain(u"cm-2"_s);
        cluster.pass(120s);
        QCOMPARE(cluster.told.size(), 3);
        for (const QString &id : {u"cm-1"_s, u"cm-2"_s, u"cm-3"_s})
            cluster.restart(id);
        cluster.pass(300s);
        QCOMPARE(cluster.told.size(), 3);
    }

    /// The power failed everywhere, and nobody could tell anything.
    void aRoleThatMovedWhileAllWereDownIsTold()
    {
        Cluster cluster;
        control::EventEntry active;
        active.time = u"2026-01-01T00:00:00.000Z"_s;
        active.node = u"cm-3"_s;
        active.event = u"active"_s;
        cluster.timeline = {active};
        for (const QString &id : {u"cm-1"_s, u"cm-2"_s, u"cm-3"_s})
            cluster.restart(id);
        cluster.pass(60s);
        QCOMPARE(cluster.told, QStringList{u"cm-1: new-master cm-1"_s});
    }
};

QTEST_APPLESS_MAIN(TestNotificationPolicy)
#include "tst_notification_policy.moc"
