// Does a server report only the failover slots that would survive its promotion?

#include "drivers/postgresql/monitors/failover_slot_monitor.h"

#include <QProcess>
#include <QScopeGuard>
#include <QTest>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

/// A server that has the slot `cdc`, and answers at once.
struct SessionWithSlot final : SqlSession
{
    void setPsqlCommand(const ChildSpec & /*spec*/) override { }
    void runQuery(const QString &sql, Duration /*timeout*/, RowsCallback then) override
    {
        then(sql.contains(u"pg_stat_wal_receiver") ? positions : QStringList{u"cdc"_s});
    }
    [[nodiscard]] bool isIdle() const override { return true; }
    void close(const QString & /*why*/) override { }

    QStringList positions; ///< The primary's position and the replayed one, while it streams.
};

} // namespace

class TestFailoverSlotMonitor : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void aCopyCountsOnceTheReplicaHasReplayedWhatItMissed()
    {
        SessionWithSlot session;
        FailoverSlotMonitor monitor(session, nullptr);
        monitor.startPolling(0, false);
        QCOMPARE(monitor.usableSlots(), QStringList());
        session.positions = QStringList{u"500|100"_s};
        monitor.poll();
        QCOMPARE(monitor.usableSlots(), QStringList());
        session.positions = QStringList{u"900|500"_s}; // A busy primary is always ahead.
        monitor.poll();
        QCOMPARE(monitor.usableSlots(), QStringList{u"cdc"_s});
        monitor.stopPolling();
        monitor.startPolling(0, false);
        QCOMPARE(monitor.usableSlots(), QStringList());
    }

    void aPrimaryReportsAtOnceAndAPauseKeepsTheReport()
    {
        SessionWithSlot session;
        FailoverSlotMonitor monitor(session, nullptr);
        monitor.startPolling(0, true);
        monitor.pausePolling();
        QCOMPARE(monitor.usableSlots(), QStringList{u"cdc"_s});
    }

    void aPostmasterWithoutAWorkerIsWoken()
    {
        QProcess postmaster;
        postmaster.start(
            u"/bin/sh"_s, {u"-c"_s, u"trap 'exit 7' USR1; exec 3<&0; cat <&3 & echo up; wait"_s});
        const auto end = qScopeGuard([&postmaster] {
            postmaster.closeWriteChannel();
            postmaster.waitForFinished();
        });
        QVERIFY(postmaster.waitForReadyRead());
        SessionWithSlot session;
        FailoverSlotMonitor monitor(session, nullptr);
        monitor.startPolling(pid_t(postmaster.processId()), false);
        const QList<QTimer *> timers = monitor.findChildren<QTimer *>();
        for (QTimer *timer : timers)
            timer->setInterval(10);
        QTRY_COMPARE(postmaster.exitCode(), 7);
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestFailoverSlotMonitor)
#include "tst_failover_slot_monitor.moc"
