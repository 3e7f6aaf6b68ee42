// Do real daemons stay safe, and report the truth, while an administrator works on them and on
// etcd?

#include "support/daemon_cluster.h"
#include "support/etcd_cluster.h"

#include <QJsonArray>
#include <QJsonDocument>
#include <QTest>

using namespace Qt::Literals::StringLiterals;
using namespace clustd::test;

class TestEtcdOperations : public QObject
{
    Q_OBJECT

    std::optional<EtcdCluster> m_etcd;
    std::optional<DaemonCluster> m_fleet;

    /// Prepares three machines, and starts the first @p started of them. Machine 0 is master.
    bool start(int started, int members = 1, bool hasLogin = false)
    {
        m_etcd.emplace(EtcdCluster::Options{members});
        if (!m_etcd->waitUntilHealthy() || (hasLogin && !m_etcd->enableUsers()))
            return false;
        DaemonCluster::Options options;
        options.etcd = m_etcd->yaml();
        options.failoverWithin = u"5s"_s;
        m_fleet.emplace(options);
        m_fleet->start(0);
        if (m_fleet->waitForMaster() != 0)
            return false;
        for (int i = 1; i < started; ++i)
            m_fleet->start(i);
        return QTest::qWaitFor(
            [&] { return countInState(0, u"follower"_s) == started - 1; }, kWait);
    }

    int countInState(int viewer, const QString &state)
    {
        const QJsonArray nodes = m_fleet->status(viewer).value(u"nodes").toArray();
        return int(std::count_if(nodes.begin(), nodes.end(),
            [&](const QJsonValue &node) { return node[u"state"] == state; }));
    }

    int canLose() { return m_fleet->status(0).value(u"can_lose").toInt(-1); }

    QByteArray entryOf(int machine)
    {
        const QString name = m_fleet->status(0).value(u"cluster").toString();
        return m_etcd->ctl({u"get"_s, u"/clustd/%1/machines/%2"_s.arg(name, m_fleet->id(machine))})
            .value_or(QByteArray());
    }

    bool stop(int machine)
    {
        return m_fleet->command(machine, {u"stop"_s}).code == 0
            && m_fleet->waitEnded(machine, std::chrono::milliseconds(kWait)) == 0;
    }

private Q_SLOTS:
    void initTestCase()
    {
        if (const QString missing = EtcdCluster::missing(); !missing.isEmpty())
            QSKIP(qPrintable(missing));
    }

    void cleanup()
    {
        const QString violation = m_fleet ? m_fleet->judge() : QString();
        m_fleet.reset();
        QCOMPARE(violation, QString());
    }

    void aRenamedClusterWaitsForOneConfirmation()
    {
        QVERIFY(start(2));
        for (const int i : {1, 0}) {
            QVERIFY(stop(i));
            m_fleet->replaceInConfig(i, u"cluster:\n"_s, u"cluster:\n  name: shop\n"_s);
            m_fleet->start(i);
            QTRY_VERIFY_WITH_TIMEOUT(
                m_fleet->command(i, {u"status"_s}).out.contains("clustd adopt"), kWait);
        }
        QCOMPARE(m_fleet->command(1, {u"adopt"_s, u"--yes"_s}).code, 0);
        QCOMPARE(m_fleet->waitForMaster(), 1);
        QTRY_COMPARE_WITH_TIMEOUT(canLose(), 1, kWait);
    }

    void anEntryIsRestoredWithdrawnAndNeverOverwritten()
    {
        QVERIFY(start(3));
        const CommandResult compared = m_fleet->command(0, {u"check"_s, u"--peers"_s});
        QVERIFY2(compared.code == 0 && compared.out.contains(m_fleet->id(2).toUtf8()),
            compared.out.constData());
        QVERIFY(m_etcd->ctl({u"del"_s, u"--prefix"_s, u"/clustd/"_s}));
        QTRY_VERIFY_WITH_TIMEOUT(!entryOf(1).isEmpty() && !entryOf(2).isEmpty(), kWait);
        QVERIFY(stop(2));
        QCOMPARE(entryOf(2), QByteArray());
        QTRY_COMPARE_WITH_TIMEOUT(m_fleet->status(0).value(u"nodes").toArray().size(), 2, kWait);

        m_fleet->replaceInConfig(2, u"id: "_s + m_fleet->id(2), u"id: "_s + m_fleet->id(1));
        m_fleet->replaceInConfig(
            2, u"cluster:\n"_s, u"state_dir: %1/clone\ncluster:\n"_s.arg(m_fleet->folder()));
        m_fleet->start(2);
        QTRY_VERIFY_WITH_TIMEOUT(m_fleet->alarms(0).contains(u"duplicate-id"_s), kWait);
        QVERIFY(entryOf(1).contains(':' + QByteArray::number(m_fleet->port(1)) + '"'));
        QVERIFY(stop(2));
        QVERIFY(!entryOf(1).isEmpty());
        QTRY_VERIFY_WITH_TIMEOUT(!m_fleet->alarms(0).contains(u"duplicate-id"_s), kWait);
    }

    void aMachineWithAnotherSecretDoesNotCount()
    {
        QVERIFY(start(2));
        m_fleet->replaceInConfig(1, kSecret, kOtherSecret);
        QCOMPARE(m_fleet->command(1, {u"reload"_s}).code, 0);
        QTRY_VERIFY_WITH_TIMEOUT(m_fleet->alarms(0).contains(u"cannot-serve"_s), kWait);
        QTRY_COMPARE_WITH_TIMEOUT(canLose(), 0, kWait);
        m_fleet->replaceInConfig(
            1, u"cluster:\n"_s, u"cluster:\n  previous_secrets: ['%1']\n"_s.arg(kSecret));
        QCOMPARE(m_fleet->command(1, {u"reload"_s}).code, 0);
        QTRY_COMPARE_WITH_TIMEOUT(canLose(), 1, kWait);
    }

    void anOutageOfWritesIsReportedAndCleanedUp()
    {
        QVERIFY(start(1, 1, true));
        // A file stands for a service that an operator can start by hand.
        QTemporaryDir directory;
        QFile running(directory.filePath(u"running"_s));
        m_fleet->replaceInConfig(1, u"drivers:\n"_s,
            u"drivers:\n  - {name: job, type: exec, start: 'touch %1', stop: 'rm -f %1', "
            u"check: 'test -e %1'}\n"_s.arg(running.fileName()));
        m_fleet->start(1);
        QTRY_COMPARE_WITH_TIMEOUT(countInState(0, u"follower"_s), 1, kWait);
        QCOMPARE(m_fleet->command(1, {u"maintenance"_s, u"on"_s}).code, 0);
        const auto permit = [this](const QString &access) {
            return m_etcd->ctl({u"role"_s, u"grant-permission"_s, u"clustd"_s, u"--prefix=true"_s,
                access, u"/clustd/"_s});
        };
        QVERIFY(permit(u"read"_s));
        QTRY_VERIFY_WITH_TIMEOUT(entryOf(1).isEmpty(), kWait);
        QVERIFY(m_fleet->command(1, {u"status"_s}).out.contains("cannot write to etcd"));
        QVERIFY(m_fleet->command(1, {u"doctor"_s}).out.contains("cannot write to"));
        QVERIFY(running.open(QIODevice::WriteOnly));
        QVERIFY(permit(u"readwrite"_s));
        QTRY_VERIFY_WITH_TIMEOUT(!QFile::exists(running.fileName()), kWait);
        QTRY_VERIFY_WITH_TIMEOUT(!entryOf(1).isEmpty(), kWait);
    }

    void aMasterWhoseLeaseHasExpiredIsNotShown()
    {
        QVERIFY(start(2, 1, true));
        QVERIFY(m_etcd->ctl({u"role"_s, u"grant-permission"_s, u"clustd"_s, u"--prefix=true"_s,
            u"read"_s, u"/clustd/"_s}));
        QTRY_VERIFY_WITH_TIMEOUT(m_fleet->status(1).value(u"master").toString().isEmpty(), kWait);
        QCOMPARE(countInState(1, u"active"_s), 0);
        // The master could not correct its entry, which outlasts the lease.
        QVERIFY(entryOf(0).contains("\"active\""));
    }

    void deadMembersCountAndPeersAreUnknownWithoutEtcd()
    {
        QVERIFY(start(3, 3));
        QCOMPARE(canLose(), 1);
        const int leader = m_etcd->leader();
        m_etcd->kill((leader + 1) % 3);
        QTRY_VERIFY_WITH_TIMEOUT(m_fleet->alarms(1).contains(u"etcd-member-down"_s), kWait);
        QCOMPARE(canLose(), 0);
        m_etcd->kill(leader);
        QTRY_COMPARE_WITH_TIMEOUT(countInState(2, u"unreachable"_s), 2, kWait);
    }
};

QTEST_GUILESS_MAIN(TestEtcdOperations)
#include "tst_etcd_operations.moc"
