// Does the first word of a status say the worst of what is so?

#include "control/election_text.h"
#include "control/status_text.h"
#include "control/verdict.h"
#include "unit/control/sample_status.h"

#include <QTest>

#include <functional>

using namespace clustd::control;
using namespace Qt::Literals::StringLiterals;

class TestVerdict : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void theTablesOmitWhatASilentMachineLastReported()
    {
        ClusterStatus status = sampleStatus();
        status.nodes[1].link = u"suspect"_s;
        status.nodes[1].drivers[0].state = u"started"_s;
        const QString text = statusText(status, {}).simplified();
        QVERIFY2(text.contains(u"cm-2 voter unreachable - suspect"), qPrintable(text));
        QCOMPARE(text.count(u"exec started"), 1);
    }

    void theWorstIsSaid_data()
    {
        using Change = std::function<void(ClusterStatus &)>;
        const Change noMaster = [](ClusterStatus &status) { status.master.reset(); };
        const Change noQuorum = [](ClusterStatus &status) { status.quorum.reachable = 1; };
        const Change notActive = [](ClusterStatus &status) { status.active = false; };
        const Change paused = [](ClusterStatus &status) { status.paused = true; };
        const Change weak = [](ClusterStatus &status) { status.canLose = 0; };
        const Change missing = [](ClusterStatus &status) { status.nodes[2].link = u"down"_s; };
        const Change unhealthy = [](ClusterStatus &status) { status.nodes[0].healthy = false; };
        const Change withoutMail = [](ClusterStatus &status) {
            status.alarms = {{u"driver-down"_s, u"cm-1"_s, u"mail: it has ended"_s}};
            status.nodes[0].drivers[0].state = u"failed"_s;
        };
        const Change unhealthyElsewhere = [](ClusterStatus &status) {
            status.alarms = {{u"service-unhealthy"_s, u"cm-2"_s, u"web: its check failed"_s}};
        };

        QTest::addColumn<QList<Change>>("changes");
        QTest::addColumn<Verdict>("verdict");
        const Change lost = [](ClusterStatus &status) {
            status.self = u"cm-2"_s;
            status.nodes[0].state = u"unreachable"_s;
        };
        QTest::newRow("the master cannot be reached")
            << QList<Change>{notActive, lost} << Verdict::NoMaster;
        const auto outage = [](std::int64_t ms, const QString &failedOn) {
            return Change([=](ClusterStatus &status) {
                status.outage = OutageRow{{}, ms, failedOn, {}};
            });
        };
        const Change hearsay = [](ClusterStatus &status) {
            status.hearsay = HearsayRow{u"cm-2"_s, u"cm-3"_s};
        };
        QTest::newRow("starts, a moment after a failover")
            << QList<Change>{notActive, outage(1500, {})} << Verdict::Starting;
        QTest::newRow("starts and starts")
            << QList<Change>{notActive, outage(6000, {})} << Verdict::NotServed;
        QTest::newRow("has failed elsewhere, and not passed its check here")
            << QList<Change>{outage(100, u"cm-3"_s)} << Verdict::NotServed;
        QTest::newRow("another machine hears the master")
            << QList<Change>{noMaster, hearsay} << Verdict::Degraded;
        QTest::newRow("another machine hears that it fails")
            << QList<Change>{noMaster, hearsay, outage(100, u"cm-2"_s)} << Verdict::NotServed;
        QTest::newRow("as it should be") << QList<Change>{} << Verdict::Ok;
        QTest::newRow("a machine is missing") << QList<Change>{missing} << Verdict::Degraded;
        QTest::newRow("none more may go") << QList<Change>{weak} << Verdict::Degraded;
        QTest::newRow("runs, and fails its check")
            << QList<Change>{unhealthy} << Verdict::NotServed;
        QTest::newRow("does without a driver") << QList<Change>{withoutMail} << Verdict::Degraded;
        QTest::newRow("unhealthy elsewhere")
            << QList<Change>{unhealthyElsewhere} << Verdict::Degraded;
        QTest::newRow("paused and weak") << QList<Change>{paused, weak} << Verdict::Paused;
        QTest::newRow("starting and paused")
            << QList<Change>{notActive, paused} << Verdict::Starting;
        QTest::newRow("fails") << QList<Change>{unhealthy, paused} << Verdict::NotServed;
        QTest::newRow("fails at its start")
            << QList<Change>{unhealthy, notActive} << Verdict::NotServed;
        QTest::newRow("alone") << QList<Change>{noQuorum, unhealthy} << Verdict::NoQuorum;
        QTest::newRow("nobody") << QList<Change>{noMaster, noQuorum, unhealthy}
                                << Verdict::NoMaster;
    }
    void theWorstIsSaid()
    {
        QFETCH(QList<std::function<void(ClusterStatus &)>>, changes);
        QFETCH(Verdict, verdict);
        ClusterStatus status = sampleStatus();
        for (const auto &change : changes)
            change(status);
        QCOMPARE(int(verdictOf(status)), int(verdict));
    }

    void theActiveMasterHoldsItsLeaseNow()
    {
        ClusterStatus status = sampleStatus();
        QVERIFY(isActiveMaster(status));
        status.leaseMsLeft = 0;
        QVERIFY(!isActiveMaster(status));
        status.leaseMsLeft.reset(); // As in a naive election
        QVERIFY(isActiveMaster(status));
        status.self = u"cm-2"_s;
        QVERIFY(!isActiveMaster(status));
        status = sampleStatus();
        status.active = false;
        QVERIFY(!isActiveMaster(status));
        status.master.reset();
        QVERIFY(!isActiveMaster(status));
    }

    void aMasterThatIsNotHeardWasOne()
    {
        ClusterStatus status = sampleStatus();
        status.self = u"cm-3"_s;
        status.quorum.reachable = 1;
        status.nodes[0].link = u"up"_s;
        QVERIFY(statusLine(status, {}).startsWith(u"NO QUORUM: cm-1 is master"));
        status.nodes[0].link = u"suspect"_s;
        QVERIFY(statusLine(status, {}).startsWith(u"NO QUORUM: cm-1 was master"));
        status.quorum.reachable = 2;
        status.nodes[0].state = u"unreachable"_s;
        QVERIFY(statusLine(status, {}).startsWith(u"NO MASTER: cm-1 was master"));
        QVERIFY(!statusLine(status, {}).contains(u"since"));
    }

    void rolesComeFromTheCommittedSet()
    {
        ClusterStatus status = sampleStatus();
        status.set.voters = {{u"cm-1"_s, u"voter"_s}, {u"cm-2"_s, u"witness"_s}};
        status.nodes[0].role = u"standby"_s;
        QCOMPARE(committedRole(status.nodes[0], status), u"voter"_s);
        QCOMPARE(committedRole(status.nodes[1], status), u"witness"_s);
        QCOMPARE(committedRole(status.nodes[2], status), u"standby"_s);
    }

    void anElectionIsInProgressOnlyWhileItCanSucceed()
    {
        ClusterStatus status = sampleStatus();
        status.master.reset();
        status.outage = OutageRow{status.since, 1000, {}, {}};
        QCOMPARE(electionStateText(status, {}), u"waiting for the next election"_s);
        status.nodes[0].state = u"candidate"_s;
        QCOMPARE(electionStateText(status, {}), u"an election is in progress"_s);
        QVERIFY(!electionStateText(status, u"cm-2 has newer data"_s).contains(u"in progress"));
        status.outage->forMs = 5000;
        QCOMPARE(electionStateText(status, {}), u"no machine has won an election"_s);
        status.outage->failedOn = u"cm-2"_s;
        QVERIFY(electionStateText(status, {}).startsWith(u"the service failed on cm-2"));
        QVERIFY(statusDetails(status).contains(u"remedy  Repair the service on cm-2"));
    }

    void theFencingLabelIsSeparateFromItsText()
    {
        const QString text = statusDetails(sampleStatus());
        QVERIFY2(text.contains(u"\nfencing (if a service survives SIGKILL): "), qPrintable(text));
    }

    void aMajorityOfLearnersHasAReasonAndARemedy()
    {
        ClusterStatus status = sampleStatus();
        status.master.reset();
        status.nodes[1].learner = status.nodes[2].learner = true;
        QVERIFY(electionStateText(status, {}).contains(u"cm-2, cm-3 are new or restored"));
        QVERIFY(statusDetails(status).contains(u"--accept-loss"));
        status.nodes[2].uptimeS = 1; // The election has only just become possible.
        QVERIFY(statusDetails(status).contains(u"remedy  Wait"));
    }

    void withoutAMasterTheRemedyNamesTheMachine()
    {
        ClusterStatus status = sampleStatus();
        status.master.reset();
        status.active = false;
        status.keepsData = true; // The driver is of type exec.
        status.nodes[2].link = u"down"_s;
        status.outage = OutageRow{status.since, 1000, {}, {}};
        QVERIFY(statusDetails(status).contains(u"remedy  Wait")); // An election may be under way.
        status.outage->forMs = 5000;
        QVERIFY(statusDetails(status).contains(u"remedy  Start or reconnect cm-3; if the newest"));
        QVERIFY(statusDetails(status).contains(u"--to cm-2 --accept-loss"));
        for (const QString &state : {u"stopped"_s, u"starting"_s}) {
            status.nodes[1].drivers
                = {DriverRow{u"db"_s, u"postgresql"_s, state, state == u"starting", {}}};
            QVERIFY(!statusDetails(status).contains(u"--to cm-2 --accept-loss"));
        }
        status.nodes[1].drivers.clear();
        status.keepsData = false;
        QVERIFY(!statusDetails(status).contains(u"--accept-loss"));
        status.nodes[1].maintenance = true;
        QVERIFY(statusDetails(status).contains(u"remedy  Run 'clustd maintenance off cm-2'"));
    }
};

QTEST_APPLESS_MAIN(TestVerdict)
#include "tst_verdict.moc"
