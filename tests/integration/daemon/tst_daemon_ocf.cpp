// Is ocf:heartbeat:Stateful of Debian's resource-agents promoted on the master and nowhere else,
// whatever happens to that machine, and started on the others?

#include "support/daemon_cluster.h"

#include <QDeadlineTimer>
#include <QFile>
#include <QJsonArray>
#include <QTest>

#include <sys/stat.h>

using namespace Qt::Literals::StringLiterals;
using clustd::test::CommandResult;
using clustd::test::DaemonCluster;
using clustd::test::kWait;
using Fault = DaemonCluster::Fault;

namespace {

/// Three daemons, each with an agent whose role stands in a file.
class PromotableCluster : public DaemonCluster
{
public:
    PromotableCluster()
        : DaemonCluster(options())
    {
    }

    /// "promoted", "started" or "stopped".
    [[nodiscard]] QString role(int i) const
    {
        QFile state(file(i));
        const QByteArray text = state.open(QIODevice::ReadOnly) ? state.readAll().trimmed() : "";
        return text == "master" ? u"promoted"_s : text == "slave" ? u"started"_s : u"stopped"_s;
    }
    /// Waits (bounded) until machine @p i alone is promoted, and the others are started; empty, or
    /// what is not so. Never may two be promoted.
    [[nodiscard]] QString awaitPromoted(int i) const
    {
        const QDeadlineTimer deadline(kWait);
        QStringList roles;
        while (!deadline.hasExpired()) {
            roles = {role(0), role(1), role(2)};
            if (roles.count(u"promoted"_s) > 1)
                return u"two at once: "_s + roles.join(u", "_s);
            if (roles[i] == u"promoted" && roles.count(u"started"_s) == 2)
                return {};
            QTest::qWait(1);
        }
        return roles.join(u", "_s);
    }
    /// A stop removes the file.
    [[nodiscard]] ino_t inode(int i) const
    {
        struct stat found
        {
        };
        return ::stat(QFile::encodeName(file(i)).constData(), &found) == 0 ? found.st_ino : 0;
    }
    /// What machine @p i says of all.
    [[nodiscard]] QStringList shown(int i) const
    {
        QStringList states;
        for (const QJsonValue node : status(i)[u"nodes"_s].toArray())
            states += node[u"drivers"_s][0][u"state"_s].toString();
        return states;
    }

private:
    [[nodiscard]] QString file(int i) const { return folder() + u"/state-%1"_s.arg(i); }
    static Options options()
    {
        Options options;
        // The agent is a script that takes its time, and a fence must give it that.
        options.failoverWithin = u"%1s"_s.arg(6 * clustd::test::kPatience);
        options.drivers = [](int i) {
            return u"drivers:\n  - name: pair\n    type: ocf\n    agent: ocf:heartbeat:Stateful\n"
                   "    promotable: true\n    check_interval: 200ms\n"
                   "    parameters: {state: FOLDER/state-%1}\n"_s.arg(i);
        };
        return options;
    }
};

} // namespace

class TestDaemonOcf : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void anotherIsPromoted_data()
    {
        QTest::addColumn<Fault>("fault");
        QTest::newRow("SIGKILL of the daemon") << Fault::KillDaemon;
        QTest::newRow("SIGKILL of the guard") << Fault::KillGuard;
        QTest::newRow("SIGKILL of all but the fencer") << Fault::KillAllButFencer;
        QTest::newRow("a hung daemon") << Fault::HangDaemon;
        QTest::newRow("SIGTERM") << Fault::EndDaemon;
    }
    void anotherIsPromoted()
    {
        QFETCH(Fault, fault);
        PromotableCluster cluster;
        QCOMPARE(cluster.startOnFirst(), QString());
        QCOMPARE(cluster.awaitPromoted(0), QString());

        cluster.strike(0, fault);
        const int next = cluster.waitForSuccessor(0);
        QVERIFY(next > 0);
        // The old one comes back, and stays what it is then.
        if (fault != Fault::KillDaemon && fault != Fault::HangDaemon) {
            QTRY_COMPARE_WITH_TIMEOUT(cluster.role(next), u"promoted"_s, kWait);
            QVERIFY(cluster.role(0) != u"promoted");
            (void)cluster.waitEnded(0, std::chrono::milliseconds(kWait));
            cluster.start(0);
        }
        QCOMPARE(cluster.awaitPromoted(next), QString());
        QStringList roles(3, u"started"_s);
        roles[next] = u"promoted"_s;
        QTRY_COMPARE_WITH_TIMEOUT(cluster.shown(3 - next), roles, kWait);
    }

    void aSwitchoverStopsNothing()
    {
        PromotableCluster cluster;
        QCOMPARE(cluster.startOnFirst(), QString());
        QCOMPARE(cluster.awaitPromoted(0), QString());
        const QList<ino_t> before{cluster.inode(0), cluster.inode(1), cluster.inode(2)};
        for (const int next : {2, 0}) {
            // One that has just started can take nothing over.
            QTRY_COMPARE_WITH_TIMEOUT(
                cluster.status(1)[u"nodes"_s][next][u"state"_s].toString(), u"follower"_s, kWait);
            // The new master learns with its next word that the former one may be master again.
            QVERIFY(QTest::qWaitFor(
                [&] {
                    return cluster.command(1, {u"switchover"_s, u"--to"_s, cluster.id(next)}).code
                        == 0;
                },
                kWait));
            QCOMPARE(cluster.awaitPromoted(next), QString());
        }
        QCOMPARE((QList<ino_t>{cluster.inode(0), cluster.inode(1), cluster.inode(2)}), before);
        CommandResult status;
        QVERIFY2(QTest::qWaitFor(
                     [&] {
                         status = cluster.command(1, {u"status"_s});
                         return status.out.contains("promoted");
                     },
                     kWait),
            (status.out + status.err).constData());
    }
};

QTEST_GUILESS_MAIN(TestDaemonOcf)
#include "tst_daemon_ocf.moc"
