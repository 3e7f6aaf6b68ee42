// Does the diagnosis rank the problems, and explain every verdict?

#include "control/client_outage.h"
#include "control/diagnosis.h"
#include "control/service_facts.h"
#include "control/status_text.h"
#include "control/successors.h"
#include "unit/control/sample_status.h"
#include "util/find_by.h"

#include <QFile>
#include <QJsonDocument>
#include <QRandomGenerator>
#include <QTest>

#include <algorithm>
#include <functional>

using namespace clustd::control;
using namespace Qt::Literals::StringLiterals;

class TestDiagnosis : public QObject
{
    Q_OBJECT

    static QString codesOf(const ClusterStatus &status)
    {
        QStringList codes;
        for (const Problem &problem : diagnose(status).problems)
            codes << problem.code;
        return codes.join(u' ');
    }

    static ClusterStatus randomStatus(QRandomGenerator &random)
    {
        const auto rarely = [&random] { return random.bounded(9) == 0; };
        ClusterStatus status = sampleStatus();
        status.self = u"cm-3"_s;
        for (NodeRow &node : status.nodes) {
            node.link = rarely() ? u"suspect"_s : rarely() ? u"refused"_s : u"up"_s;
            for (const QString &state : {u"starting"_s, u"suspended"_s, u"demoting"_s})
                node.state = rarely() ? state : node.state;
            for (bool *flag : {&node.maintenance, &node.lagging, &node.learner,
                     &node.mayBlockFailover, &node.drivers[0].isPending})
                *flag = rarely();
            node.healthy = !rarely();
            status.quorum.reachable -= int(rarely());
        }
        status.active = !rarely();
        status.paused = rarely();
        status.needsCopies = rarely();
        status.canLose = random.bounded(2);
        if (rarely())
            status.master.reset();
        if (!status.master && rarely())
            status.hearsay = HearsayRow{u"cm-1"_s, u"cm-2"_s};
        if (rarely())
            status.outage = {{}, random.bounded(9000), rarely() ? u"cm-2"_s : QString(), {}};
        if (rarely())
            status.redundancyGap = u"the redundancy check files fails on cm-2"_s;
        if (rarely())
            status.waitingFor = {u"cm-2"_s};
        if (rarely())
            status.alarms = {{rarely() ? u"near-miss"_s : u"slow-disk"_s, u"cm-2"_s, u"slow"_s}};
        return status;
    }

    static ClusterStatus learnersWithoutMaster()
    {
        ClusterStatus status = sampleStatus();
        status.master.reset();
        status.active = false;
        status.keepsData = true;
        status.outage = OutageRow{status.since, 60'000, {}, {}};
        for (NodeRow &node : status.nodes) {
            node.state = u"follower"_s;
            node.learner = true;
        }
        return status;
    }

    /// cm-1 is in maintenance, the service does not start on cm-2, and cm-3 is a witness.
    static ClusterStatus failedSuccessorStatus()
    {
        ClusterStatus status = sampleStatus();
        status.master = u"cm-2"_s;
        status.active = false;
        status.outage = OutageRow{status.since, 1000, u"cm-2"_s, u"web"_s};
        status.alarms = {{u"service-unhealthy"_s, u"cm-2"_s, u"web: exit 1"_s}};
        status.nodes[0].state = u"maintenance"_s;
        status.nodes[0].maintenance = true;
        status.nodes[1].healthy = false;
        status.nodes[2].role = u"witness"_s;
        return status;
    }

    static QString firstRemedy(const ClusterStatus &status)
    {
        return diagnose(status).problems.at(0).remedy;
    }

    /// cm-2 is in a plain maintenance in @p status. Its turns get other remedies.
    static void checkRemediesOfTurns(ClusterStatus status, bool isEndAdvised)
    {
        using clustd::election::MaintenanceKind;
        const auto remediesFor = [&status](MaintenanceKind kind) {
            status.nodes[1].maintenanceKind = kind;
            QString remedies;
            for (const Problem &problem : diagnose(status).problems)
                remedies += problem.remedy;
            return remedies;
        };
        const QString end = u"on cm-2, run 'clustd maintenance off --all' there"_s;
        const bool endsPlain = remediesFor(MaintenanceKind::Plain).contains(u"off cm-2");
        QVERIFY(isEndAdvised || !endsPlain);
        status.instance = u"db"_s;
        QCOMPARE(remediesFor(MaintenanceKind::Host).contains(end), endsPlain);
        for (const MaintenanceKind kind :
            {MaintenanceKind::Update, MaintenanceKind::StoppedUpdate}) {
            const QString remedies = remediesFor(kind);
            QVERIFY2(!remedies.contains(u"off cm-2"), qPrintable(remedies));
            if (kind == MaintenanceKind::Update || verdictOf(status) <= Verdict::Degraded)
                QVERIFY2(!remedies.contains(end), qPrintable(remedies));
        }
    }

    [[nodiscard]] static Problem problemOf(const ClusterStatus &status, const QString &code)
    {
        const std::vector<Problem> problems = diagnose(*statusFromCbor(toCbor(status))).problems;
        const auto found = std::ranges::find(problems, code, &Problem::code);
        return found == problems.end() ? Problem() : *found;
    }

private Q_SLOTS:
    void namesComeFromTheTextOnlyIfAnEarlierReleaseSentNoFields()
    {
        ClusterStatus status = sampleStatus();
        status.redundancyGap = u"the redundancy check files fails on cm-2"_s;
        status.alarms = {{u"check-failed"_s, u"cm-2"_s, u"old: exit 1"_s},
            {u"cannot-serve"_s, u"cm-2"_s, u"cannot run the service: a: no disk; b: no port"_s}};
        QCOMPARE(problemOf(status, u"redundancy-unconfirmed"_s).machines, QStringList{u"cm-2"_s});
        QVERIFY(problemOf(status, u"check-failed"_s).remedy.contains(u"test old check"));
        QCOMPARE(problemOf(status, u"cannot-serve"_s).drivers, (QStringList{u"a"_s, u"b"_s}));

        status.redundancyGapMachine = u"cm-3"_s;
        status.alarms[0].drivers = QStringList{u"new"_s};
        status.alarms[1].drivers = QStringList();
        QCOMPARE(problemOf(status, u"redundancy-unconfirmed"_s).machines, QStringList{u"cm-3"_s});
        QVERIFY(problemOf(status, u"check-failed"_s).remedy.contains(u"test new check"));
        QCOMPARE(problemOf(status, u"cannot-serve"_s).drivers, QStringList());
    }

    void aCheckThatHasNeverPassedNeedsNoRepair()
    {
        ClusterStatus status = sampleStatus();
        status.redundancyGap = u"the redundancy check copies has not passed on cm-2"_s;
        std::vector<DriverRow> &drivers = status.nodes[1].drivers;
        drivers = {{u"api"_s, u"check"_s, u"started"_s, false, {}},
            {u"copies"_s, u"check"_s, u"started"_s, true, {}}};
        status.nodes[1].healthy = false;
        drivers[0].hasNeverPassed = drivers[1].isRedundancy = drivers[1].isPending = true;
        QVERIFY(problemOf(status, u"machine-unhealthy"_s).remedy.startsWith(u"Set up the service"));
        QCOMPARE(problemOf(status, u"redundancy-unconfirmed"_s).cause, status.redundancyGap);

        drivers[1].hasNeverPassed = true;
        QCOMPARE(problemOf(status, u"redundancy-unconfirmed"_s).remedy,
            u"Keep all machines running until the service on cm-2 is set up."_s);
        drivers.push_back({u"web"_s, u"exec"_s, u"failed"_s, false, {}});
        QVERIFY(problemOf(status, u"machine-unhealthy"_s).remedy.startsWith(u"Repair"));
    }

    void aFailedServiceIsCuredByAHealthyMachineInMaintenance()
    {
        QCOMPARE(firstRemedy(failedSuccessorStatus()),
            u"Run 'clustd maintenance off cm-1' if that machine is ready for use. Repair the service on cm-2; 'clustd events' shows how it failed."_s);
        const std::vector<std::function<void(ClusterStatus &)>> obstacles{
            [](ClusterStatus &status) { status.nodes[0].healthy = false; },
            [](ClusterStatus &status) { status.nodes[0].lagging = true; },
            [](ClusterStatus &status) { status.nodes[0].link = u"down"_s; },
            [](ClusterStatus &status) { status.nodes[0].failedStarts << u"web"_s; },
            [](ClusterStatus &status) { status.paused = true; },
            [](ClusterStatus &status) { status.master = u"cm-3"_s; }};
        for (const auto &apply : obstacles) {
            ClusterStatus status = failedSuccessorStatus();
            apply(status);
            QVERIFY2(
                !firstRemedy(status).contains(u"maintenance off"), qPrintable(firstRemedy(status)));
        }
    }

    void aMissingMasterIsCuredByTheHealthyMachineInMaintenance()
    {
        ClusterStatus status = failedSuccessorStatus();
        status.master.reset();
        status.nodes[0].healthy = false;
        status.nodes[1].link = u"down"_s;
        status.nodes[2].role = u"voter"_s;
        status.nodes[2].maintenance = true;
        QCOMPARE(firstRemedy(status), u"Run 'clustd maintenance off cm-3'."_s);
    }

    void aSilentVirtualIpIsCuredByTheOnlySuccessor()
    {
        ClusterStatus status = sampleStatus();
        status.outage = OutageRow{status.since, 9000, {}, {}, kAddressDownCode, u"10.0.0.100"_s};
        status.nodes[1].maintenance = true;
        QVERIFY(firstRemedy(status).startsWith(u"Check the firewall"));
        status.nodes[2].role = u"witness"_s;
        QVERIFY(firstRemedy(status).startsWith(
            u"Run 'clustd maintenance off cm-2' and 'clustd switchover --to cm-2'"));
    }

    void theServiceIsStrandedOnlyIfNoMachineIsLeftToTry()
    {
        ClusterStatus status = failedSuccessorStatus();
        QVERIFY(isServiceStranded(status));
        status.nodes[2].role = u"voter"_s;
        QVERIFY(!isServiceStranded(status));
        status.nodes[2].failedStarts << u"web"_s;
        QVERIFY(isServiceStranded(status));
        status.alarms.clear(); // The master has not decided yet, or hands over.
        QVERIFY(!isServiceStranded(status));
    }

    void noRemedyEndsTheMaintenanceOfAReportingReplicaOrADepartingMachine()
    {
        QRandomGenerator random(2);
        int advised = 0;
        for (int i = 0; i < 3000; ++i) {
            ClusterStatus ordinary = randomStatus(random);
            ordinary.keepsData = true;
            ordinary.nodes[1].maintenance = true;
            if (random.bounded(9) == 0)
                ordinary.nodes[2].waitsFor << u"cm-2"_s;
            const auto isAdvised = [](const ClusterStatus &status) {
                return std::ranges::any_of(diagnose(status).problems, [](const Problem &problem) {
                    return problem.remedy.contains(u"maintenance off cm-2")
                        || problem.remedy.contains(u"--to cm-2");
                });
            };
            advised += int(isAdvised(ordinary));
            ClusterStatus standby = ordinary;
            standby.nodes[1].role = u"standby"_s;
            QVERIFY(!isAdvised(standby));
            ClusterStatus stillVoting = ordinary;
            stillVoting.nodes[1].maintenanceKind = clustd::election::MaintenanceKind::Reporting;
            QVERIFY(!isAdvised(stillVoting));
            ClusterStatus departing = ordinary;
            departing.alarms.push_back({u"leave-unfinished"_s, u"cm-2"_s, u"it has begun"_s});
            QVERIFY(!isAdvised(departing));
            checkRemediesOfTurns(ordinary, isAdvised(ordinary));
        }
        QVERIFY(advised > 100);
    }

    void aHealthyFollowerIsNotSaidToBeUnableToRunTheService()
    {
        ClusterStatus status = sampleStatus();
        status.canLose = 0;
        status.alarms = {{u"cannot-serve"_s, u"cm-3"_s, u"there is no unit"_s}};
        QCOMPARE(diagnose(status).problems.at(0).cause,
            u"no other machine can take over (cm-2 is not ready yet, cm-3 cannot run the service)"_s);
    }

    void everyVerdictHasADocumentedProblemInTheFirstLine()
    {
        QFile page(QStringLiteral(CLUSTD_SOURCE_DIR "/docs/STATUS.md"));
        QVERIFY(page.open(QIODevice::ReadOnly));
        const QString manual = QString::fromUtf8(page.readAll());
        QRandomGenerator random(1);
        for (int i = 0; i < 3000; ++i) {
            const ClusterStatus status = randomStatus(random);
            const Diagnosis diagnosis = diagnose(status);
            QVERIFY(diagnosis == diagnose(normalized(status)));
            QVERIFY(std::ranges::is_sorted(diagnosis.problems, std::greater(), &Problem::level));
            for (const Problem &problem : diagnosis.problems) {
                QVERIFY(!problem.cause.isEmpty() && !problem.remedy.isEmpty());
                QVERIFY2(problem.isAlarm || manual.contains(u"`%1`"_s.arg(problem.code)),
                    qPrintable(problem.code));
            }
            if (diagnosis.verdict == Verdict::Ok) {
                QVERIFY(status.canLose > 0);
                continue;
            }
            QVERIFY(diagnosis.worst());
            QVERIFY(statusLine(status).contains(diagnosis.worst()->cause));
            QCOMPARE(diagnosis.worst()->level == Problem::Level::Critical,
                diagnosis.verdict >= Verdict::NotServed);
        }
    }

    void theWaitAfterAShutdownOffersTheNewestReplica()
    {
        ClusterStatus status = sampleStatus();
        status.master.reset();
        status.active = false;
        status.nodes[0].link = u"down"_s;
        status.nodes[1].waitsFor = QStringList{u"cm-1"_s, u"cm-3"_s};
        status.nodes[2].waitsFor = QStringList{u"cm-1"_s};
        const Problem first = diagnose(status).problems.front();
        QCOMPARE(first.code, u"waiting-for-newer-data"_s);
        QVERIFY(first.remedy.startsWith(u"Start cm-1;"_s));
        QVERIFY(first.remedy.contains(u"--to cm-3 --accept-loss"_s));
    }

    void alarmsRankByTheirEffect()
    {
        ClusterStatus status = sampleStatus();
        status.nodes[2].link = u"down"_s;
        for (const QString &code : {u"near-miss"_s, u"slow-disk"_s, u"address-conflict"_s})
            status.alarms.push_back({code, u"cm-2"_s, u"fact (a; b); more -> more. More"_s});
        QCOMPARE(codesOf(status), u"address-conflict machine-unreachable slow-disk near-miss"_s);
        const Problem first = diagnose(status).problems.front();
        QCOMPARE(first.cause, u"cm-2: fact (a; b); more -> more. More"_s);
        QVERIFY(first.remedy.startsWith(u"Remove the address from"));
    }

    void aSlowLinkExplainsLostRedundancyAndAFailedElection()
    {
        ClusterStatus status = sampleStatus();
        status.alarms = {{u"link-slow"_s, u"cm-2"_s,
            u"cm-2 is far away. To fix: allow more time on all machines"_s}};
        status.canLose = 0;
        QCOMPARE(codesOf(status), u"link-slow"_s);
        status.master.reset();
        for (NodeRow &node : status.nodes)
            node.uptimeS = 3600;
        const Problem first = diagnose(status).problems.front();
        QCOMPARE(first.code, u"election-failed"_s);
        QVERIFY(first.cause.endsWith(u"cm-2 is far away"));
        QVERIFY(first.remedy.startsWith(u"Allow more time on all machines. Run"));
    }

    void oneLaggingReplicaIsAdviceAndTwoAreAProblem()
    {
        ClusterStatus status = sampleStatus();
        status.nodes[1].lagging = true;
        QCOMPARE(codesOf(status), u"replica-lagging"_s);
        QCOMPARE(diagnose(status).word, u"OK"_s);
        status.nodes[2].lagging = true;
        status.canLose = 0;
        QCOMPARE(codesOf(status), u"no-successor"_s);
    }

    void aStalledPrimaryIsNotGivenUpAtOnce()
    {
        ClusterStatus status = sampleStatus();
        status.self = u"cm-2"_s;
        status.keepsData = true;
        status.nodes[0].link = u"suspect"_s;
        QCOMPARE(codesOf(status), u"electing machine-unreachable"_s);
        status.nodes[1].lagging = status.nodes[2].lagging = true;
        QCOMPARE(diagnose(status).problems.front().remedy, u"Start or reconnect cm-1."_s);
    }

    void aPrimaryThatMayCommitAloneHasOneCopy()
    {
        ClusterStatus status = sampleStatus();
        status.replication = u"synchronous"_s;
        status.set.voters
            = {{u"cm-1"_s, u"voter"_s}, {u"cm-2"_s, u"witness"_s}, {u"cm-3"_s, u"voter"_s}};
        QCOMPARE(codesOf(status), QString());
        status.set.voters[u"cm-3"_s] = u"witness"_s;
        status.canLose = 0;
        QCOMPARE(codesOf(status), u"replica-missing"_s);
        QCOMPARE(diagnose(status).problems.front().cause, u"commits have only one copy, on cm-1"_s);
    }

    void tooManyWitnessesAreNamedWhateverElseIsWrong()
    {
        ClusterStatus status = sampleStatus();
        status.synchronous = status.needsCopies = true;
        status.canLose = 0;
        const auto remedy = [&status] {
            const std::vector<Problem> problems = diagnose(status).problems;
            const Problem *found = clustd::findBy(problems, &Problem::code, u"too-many-witnesses");
            return found ? found->remedy : QString();
        };
        for (const QString &id : {u"cm-5"_s, u"cm-4"_s}) {
            QCOMPARE(remedy(), QString());
            NodeRow witness = status.nodes.back();
            witness.id = id;
            witness.role = u"witness"_s;
            status.nodes.push_back(witness);
        }
        QCOMPARE(codesOf(status), u"too-many-witnesses"_s);
        QCOMPARE(remedy(), u"On the witness cm-5, run 'clustd leave'."_s);

        status.nodes[1].state = u"unreachable"_s;
        QCOMPARE(remedy(), u"On the witness cm-5, run 'clustd leave'."_s);
        status.nodes.back().state = u"unreachable"_s;
        QVERIFY(remedy().startsWith(u"Delete the witness cm-4 from"));

        status.synchronous = false;
        QCOMPARE(remedy(), QString());
        status.synchronous = true;
        status.nodes[1].role = u"standby"_s; // The survivor of two voters commits alone (D4).
        QCOMPARE(remedy(), QString());
    }

    void consentIsOfferedOnlyForTheNewestDatabase()
    {
        ClusterStatus status = learnersWithoutMaster();
        const auto offers = [&status] {
            return diagnose(status).problems.front().remedy.count(u"--accept-loss"_s);
        };
        QCOMPARE(offers(), 3);
        status.nodes[0].hasNoData = true;
        status.nodes[1].hasOlderData = true;
        QCOMPARE(offers(), 1);
        QVERIFY(diagnose(status).problems.front().remedy.contains(u"--to cm-3"));
        status.nodes[2].hasNoData = true;
        QVERIFY(diagnose(status).problems.front().remedy.contains(u"--to cm-2"));
        status.nodes[1].hasNoData = true;
        QCOMPARE(offers(), 0);
    }

    void anOutdatedDatabaseIsNamedWithTheWayBack()
    {
        ClusterStatus status = learnersWithoutMaster();
        status.nodes[0].isDatabaseOutdated = true;
        status.nodes[1].hasNoData = status.nodes[2].hasNoData = true;
        const Problem problem = diagnose(status).problems.front();
        QVERIFY(problem.cause.contains(u"the database on cm-1 lacks commits"));
        QVERIFY(problem.remedy.startsWith(u"To keep those commits, name the data directory"));
    }

    void theRemedyNamesAPrimaryThatHasCommittedAlone()
    {
        ClusterStatus status = learnersWithoutMaster();
        QVERIFY(!diagnose(status).problems.front().remedy.contains(u"alone"));
        status.set.voters
            = {{u"cm-1"_s, u"witness"_s}, {u"cm-2"_s, u"voter"_s}, {u"cm-3"_s, u"witness"_s}};
        QVERIFY(diagnose(status).problems.front().remedy.contains(u"Only cm-2 has received"));
    }

    void differentMajorVersionsExplainAFailedElection()
    {
        ClusterStatus status = learnersWithoutMaster();
        for (NodeRow &node : status.nodes)
            node.drivers[0].majorVersion = 18;
        QCOMPARE(codesOf(status), u"election-failed"_s);
        status.nodes[2].drivers[0].majorVersion = 15;
        QCOMPARE(codesOf(status), u"election-failed database-versions-differ"_s);
        const Problem problem = diagnose(status).problems.front();
        QVERIFY(problem.cause.endsWith(u"15 on cm-3; 18 on cm-1, cm-2"));
        QVERIFY(!problem.remedy.contains(u"--accept-loss"));
    }

    void theRemedyForDifferentVersionsKeepsTheMaster()
    {
        ClusterStatus status = learnersWithoutMaster();
        status.master = status.nodes[1].id;
        status.nodes[0].drivers[0].majorVersion = 18;
        status.nodes[1].drivers[0].majorVersion = 15;
        const auto problems = diagnose(status).problems;
        const auto found
            = std::ranges::find(problems, u"database-versions-differ"_s, &Problem::code);
        QVERIFY(found != problems.end());
        QVERIFY(found->remedy.startsWith(u"Name the master's version 15"));
    }

    void aMachineThatCannotVoteYetIsNotMissing()
    {
        ClusterStatus status = sampleStatus();
        status.quorum = {1, 1, 1};
        status.canLose = 0;
        status.alarms = {{u"link-slow"_s, u"cm-3"_s, u"slow"_s}};
        QCOMPARE(codesOf(status), u"link-slow"_s);
        status.nodes.pop_back();
        QCOMPARE(codesOf(status), u"link-slow too-few-voters"_s);
    }

    void outputReachesOnlyAdmins()
    {
        ClusterStatus status = sampleStatus();
        status.nodes[0].healthy = false;
        status.nodes[0].drivers[0]
            = {u"web"_s, u"exec"_s, u"failed"_s, false, u"exit 1"_s, u"hunter2"_s};
        QVERIFY(diagnose(status).problems.front().output == u"hunter2"_s);
        QVERIFY(!QJsonDocument(toJson(withholdOutput(status))).toJson().contains("hunter2"));
        QVERIFY(!verdictEventDetail(status).toCborValue().toCbor().contains("hunter2"));
        QVERIFY(!statusLine(status).contains(u"hunter2"));
    }
};

QTEST_APPLESS_MAIN(TestDiagnosis)
#include "tst_diagnosis.moc"
