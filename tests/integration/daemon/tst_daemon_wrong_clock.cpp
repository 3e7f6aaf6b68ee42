// Is the history of a failover in the right order when the machines' wall clocks disagree?

#include "support/daemon_cluster.h"

#include <QDateTime>
#include <QJsonDocument>
#include <QTest>

using namespace clustd::test;
using namespace Qt::Literals::StringLiterals;

class TestDaemonWrongClock : public QObject
{
    Q_OBJECT

    /// Returns the events that machine @p i knows, in the order of their times.
    static QList<QJsonObject> history(const DaemonCluster &cluster, int i)
    {
        QList<QJsonObject> events;
        const QByteArrayList lines = cluster.command(i, {u"events"_s, u"--json"_s}).out.split('\n');
        for (const QByteArray &line : lines) {
            if (!line.isEmpty())
                events += QJsonDocument::fromJson(line).object();
        }
        return events;
    }

    static QStringList masters(const QList<QJsonObject> &events)
    {
        QStringList machines;
        for (const QJsonObject &event : events) {
            if (event[u"event"] == u"active"_s)
                machines += event[u"node"].toString();
        }
        return machines;
    }

private Q_SLOTS:
    void aMasterWhoseClockIsAnHourAheadComesBeforeItsSuccessor()
    {
        // The daemon runs as another user, who must be able to read the library.
        const QTemporaryDir directory;
        const QString library = directory.filePath(u"wrong_clock.so"_s);
        QVERIFY(QFile::copy(QStringLiteral(CLUSTD_BINARY_DIR "/tests/wrong_clock.so"), library));
        QVERIFY(QFile::setPermissions(directory.path(), QFile::Permissions(0x7755)));
        DaemonCluster cluster({.enter = [library](int i) {
            return DaemonCluster::withPreloaded(library, {})
                + QStringList{u"WRONG_CLOCK_SECONDS=%1"_s.arg(i == 0 ? 3600 : 0)};
        }});
        QCOMPARE(cluster.startOnFirst(), QString());
        for (const int i : {1, 2})
            QTRY_COMPARE_WITH_TIMEOUT(masters(history(cluster, i)), QStringList{u"cm-1"_s}, kWait);
        cluster.cutPower(0);
        const int successor = cluster.waitForSuccessor(0);
        QVERIFY(successor > 0);

        const QList<QJsonObject> events = history(cluster, successor);
        QCOMPARE(masters(events), QStringList({u"cm-1"_s, cluster.id(successor)}));
        for (const QJsonObject &event : events) {
            const auto time = QDateTime::fromString(event[u"time"].toString(), Qt::ISODateWithMs);
            QVERIFY(QDateTime::currentDateTimeUtc().secsTo(time) < 600);
            QCOMPARE(
                event[u"clock_offset_ms"].toInteger() < -3'000'000, event[u"node"] == u"cm-1"_s);
        }
    }
};

QTEST_GUILESS_MAIN(TestDaemonWrongClock)
#include "tst_daemon_wrong_clock.moc"
