// Is the status on a terminal short, does it begin with the problem, and can its commands be
// copied?

#include "../control/sample_status.h"
#include "commands/short_status.h"
#include "control/status_text.h"

#include <QTest>

using namespace clustd::daemon;
using namespace Qt::Literals::StringLiterals;
using clustd::control::ClusterStatus;
using clustd::control::NodeRow;

namespace {

/// A primary with a virtual IP, a replica and a witness.
ClusterStatus databaseWithWitness()
{
    ClusterStatus status = clustd::control::sampleStatus();
    status.virtualIps = {u"10.0.0.100"_s};
    status.replication = u"asynchronous"_s;
    status.nodes[0].drivers = {{u"db"_s, u"postgresql"_s, u"promoted"_s, true, {}},
        {u"address"_s, u"vip"_s, u"started"_s, true, {}}};
    status.nodes[1].drivers = {{u"db"_s, u"postgresql"_s, u"started"_s, true, {}},
        {u"address"_s, u"vip"_s, u"stopped"_s, true, {}}};
    status.nodes[1].drivers[0].lagBytes = 0;
    status.nodes[2].drivers.clear();
    status.nodes[2].role = status.set.voters[u"cm-3"_s] = u"witness"_s;
    return status;
}

QStringList plainRows(const std::vector<Line> &lines)
{
    QStringList rows;
    rows.reserve(qsizetype(lines.size()));
    for (const Line &line : lines)
        rows << line.plain();
    return rows;
}

QStringList shortRows(const ClusterStatus &status, const ScreenSize &size = {})
{
    return plainRows(
        shortStatus(status, QDateTime::fromString(u"2026-01-01T12:13:30Z"_s, Qt::ISODate), size));
}

} // namespace

class TestShortStatus : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void init() { QTest::failOnWarning(QRegularExpression(u".*"_s)); }

    void showsAHealthyDatabase()
    {
        QCOMPARE(shortRows(databaseWithWitness()),
            uR"(OK: cm-1 is master of web (for 13 min); can lose 1 more machine

 Service: virtual IP 10.0.0.100; asynchronous replication
  Quorum: 3 of 3 voters reachable, 2 needed

MACHINE      ADDRESS   ROLE      STATE    DRIVERS
cm-1 (this)  10.0.0.1  master    healthy  db (primary), address
cm-2         10.0.0.2  follower  healthy  db (replica, 0 MB behind)
cm-3         10.0.0.3  witness   healthy  -)"_s.split(u'\n'));
    }

    void showsAStoppedUpdateOfAMachineThatIsInService()
    {
        ClusterStatus status = databaseWithWitness();
        status.nodes[0].updateStage = clustd::election::UpdateStage::Stopped;
        QCOMPARE(shortRows(status).constLast(),
            u"cm-1: the update has stopped, and no other host is updated meanwhile"_s);
        QVERIFY(clustd::control::statusDetails(status).contains(u"update of cm-1 has stopped"));
    }

    void longNamesAndManyDriversFitIn12Lines()
    {
        for (const int padding : {0, 20, 60}) {
            ClusterStatus status = databaseWithWitness();
            status.set.voters.clear();
            status.cluster += QString(padding, u'x');
            for (NodeRow &node : status.nodes) {
                node.id.prepend(QString(padding, u'x'));
                for (int i = 0; i < 9; ++i)
                    node.drivers.push_back(
                        {u"unit-%1"_s.arg(i), u"exec"_s, u"started"_s, true, {}});
            }
            status.master = status.self = status.nodes[0].id;
            const QStringList rows = shortRows(status);
            QVERIFY2(rows.size() <= 12, qPrintable(rows.join(u'\n')));
            QVERIFY(rows.last().contains(u"cm-3"));
            for (const QString &row : rows)
                QVERIFY2(row.size() <= 80, qPrintable(row));
        }
    }

    void aNarrowTerminalKeepsTheFacts()
    {
        for (int columns = 20; columns < 80; ++columns) {
            const QStringList rows = shortRows(databaseWithWitness(), {columns, 24});
            QVERIFY(rows.join(u' ').simplified().contains(u"healthy db (replica, 0 MB behind)"));
            for (const QString &row : rows)
                QVERIFY2(row.size() <= columns, qPrintable(row));
        }
    }

    void theProblemAndItsRemedyComeFirst()
    {
        ClusterStatus status = databaseWithWitness();
        status.paused = true;
        const QStringList rows = shortRows(status);
        QVERIFY(rows[0].startsWith(u"PAUSED: the cluster is paused"));
        QVERIFY(rows[1].startsWith(u"  Remedy: ") && rows[1].contains(u"'clustd resume'"));
        QVERIFY(rows.filter(u"can lose"_s).isEmpty());
    }

    void manyProblemsDoNotPushTheWorstOffTheScreen()
    {
        ClusterStatus status = databaseWithWitness();
        for (int i = 0; i < 30; ++i)
            status.alarms.push_back({u"access-mismatch"_s, u"cm-2"_s, u"fact %1"_s.arg(i)});
        status.alarms.push_back({u"near-miss"_s, u"cm-1"_s, u"late"_s});
        const QStringList rows = shortRows(status);
        QVERIFY(rows.size() <= 24);
        QCOMPARE(rows.filter(u"more: access-mismatch, near-miss (add --wide"_s).size(), 1);
        QVERIFY(shortRows(status, {80, 200}).filter(u"add --wide"_s).isEmpty());
    }

    void aReplicaThatReceivesNothingDoesNotLookUpToDate()
    {
        ClusterStatus status = databaseWithWitness();
        status.alarms.push_back({u"replica-not-streaming"_s, u"cm-2"_s, u"no connection"_s});
        QCOMPARE(shortRows(status).filter(u"warning  db (replica, not streaming)"_s).size(), 1);
    }

    void bothFormatsNameTheUnreadyMachineAndDriver()
    {
        ClusterStatus status = databaseWithWitness();
        const auto wideRows = [&status](const QString &pattern) {
            return clustd::control::statusText(status, {})
                .split(u'\n')
                .filter(QRegularExpression(pattern))
                .size();
        };
        status.alarms = {{u"cannot-serve"_s, u"cm-2"_s, u"cannot run the service: port 80"_s}};
        QCOMPARE(shortRows(status).filter(u"warning  db (replica, 0 MB behind)"_s).size(), 1);
        QCOMPARE(wideRows(u"^cm-2 +voter +follower +warning "_s), 1);
        QCOMPARE(wideRows(u"not ready"_s), 0);

        status.alarms[0].text = u"cannot run the service: db: no disk; address: no interface"_s;
        QCOMPARE(shortRows(status, {120, 24})
                     .filter(u"db (replica, 0 MB behind, not ready), address (not ready)"_s)
                     .size(),
            1);
        QCOMPARE(wideRows(u"^(db|address) +cm-2 .* not ready"_s), 2);
        QCOMPARE(wideRows(u"^cm-[13] .* healthy "_s), 2);

        status.alarms.clear();
        status.nodes[1].failedStarts = {u"address"_s};
        QCOMPARE(wideRows(u"^cm-2 +voter +follower +warning "_s), 1);
        QCOMPARE(wideRows(u"^address +cm-2 .* not ready"_s), 1);
    }

    void aCommandIsNeverBroken()
    {
        const QString command = u"'clustd -i db apply --ssh 'ssh -l admin' --without cm-3'"_s;
        const Line remedy(
            u"If the machines' files differ from cm-1's, run %1. Wait."_s.arg(command));
        for (int columns = 12; columns < 120; ++columns) {
            const QStringList rows = plainRows(remedy.wrapped(columns, 10));
            QCOMPARE(rows.filter(command).size(), 1);
            QCOMPARE(rows.join(u' ').simplified(), remedy.plain());
            for (const QString &row : rows)
                QVERIFY2(row.size() <= columns || row == command + u'.', qPrintable(row));
        }
    }
};

QTEST_GUILESS_MAIN(TestShortStatus)
#include "tst_short_status.moc"
