// Does a service still run once, with rising tokens, while files are changed on one machine after
// the other, and is what a former run has left found under the names that it had?

#include "support/daemon_cluster.h"

#include <QDir>
#include <QFile>
#include <QJsonArray>

#include <csignal>

using namespace clustd::test;
using namespace Qt::Literals::StringLiterals;

namespace {

QString job(int i, const QString &runOn)
{
    return u"drivers:\n  - {name: job, type: exec, run_on: %1, run: ['%2', 'FOLDER/stamps-cm-%3']}\n"_s
        .arg(runOn, DaemonCluster::stampService())
        .arg(i + 1);
}

qsizetype jobsOf(const DaemonCluster &cluster, int i)
{
    return DaemonCluster::processesOf(u"%1/stamps-%2"_s.arg(cluster.folder(), cluster.id(i)))
        .size();
}

} // namespace

class TestDaemonChangedFiles : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void anotherRunOnStopsFirstAndStartsThen()
    {
        DaemonCluster cluster(
            {.machines = 2, .drivers = [](int i) { return job(i, u"others"_s); }});
        QCOMPARE(cluster.startOnFirst(), QString());
        QTRY_VERIFY_WITH_TIMEOUT(cluster.command(0, {u"status"_s}).out.contains("started"), kWait);
        const auto change = [&cluster](int i, const QString &from, const QString &to) {
            cluster.replaceInConfig(i, u"run_on: "_s + from, u"run_on: "_s + to);
            return cluster.command(i, {u"reload"_s}).out;
        };
        QVERIFY(change(0, u"others"_s, u"master"_s).contains("waits until it has stopped on cm-2"));
        QTRY_VERIFY_WITH_TIMEOUT(cluster.alarms(1).contains(u"reload-waits"_s), kWait);
        QCOMPARE(jobsOf(cluster, 0), 0);
        // The file was accepted, so `invite` and `doctor` must not ask for another reload.
        const CommandResult again = cluster.command(0, {u"reload"_s, u"--dry-run"_s, u"--json"_s});
        QVERIFY2(
            again.code == 0 && again.json().value(u"changes"_s).toArray().isEmpty(), again.out);
        const CommandResult compared = cluster.command(0, {u"check"_s, u"--peers"_s});
        QVERIFY2(compared.out.contains("drivers.job.run_on: others there, master in this file"),
            compared.out);
        QVERIFY(!change(1, u"others"_s, u"master"_s).contains("waits"));
        QTRY_VERIFY_WITH_TIMEOUT(jobsOf(cluster, 0) == 1 && jobsOf(cluster, 1) == 0, kWait);
        QTRY_COMPARE_WITH_TIMEOUT(cluster.alarms(1), QStringList(), kWait);
        QTRY_VERIFY_WITH_TIMEOUT(cluster.command(1, {u"status"_s}).out.contains("started"), kWait);

        // And back, the follower first.
        QVERIFY(change(1, u"master"_s, u"others"_s).contains("waits until it has stopped on cm-1"));
        QVERIFY(!change(0, u"master"_s, u"others"_s).contains("waits"));
        QTRY_COMPARE_WITH_TIMEOUT(cluster.runs().size(), 3U, kWait);
        const std::vector<DaemonCluster::Run> runs = cluster.runs();
        for (const DaemonCluster::Run &a : runs) {
            for (const DaemonCluster::Run &b : runs)
                QVERIFY(a.pid == b.pid || a.lastNs < b.firstNs || b.lastNs < a.firstNs);
        }
    }

    void tokensRiseWhenAllGetAnotherStateFolder()
    {
        DaemonCluster cluster({});
        QCOMPARE(cluster.startOnFirst(), QString());
        for (const char *folder : {"one", "two"}) {
            const int term = cluster.status(0)[u"term"_s].toInt();
            for (int i = 0; i < 3; ++i)
                cluster.cutPower(i);
            for (int i = 0; i < 3; ++i) {
                cluster.writeConfig(i);
                cluster.replaceInConfig(i, u"log: "_s,
                    u"state_dir: %1-%2\nlog: "_s.arg(QLatin1StringView(folder)).arg(i));
            }
            cluster.startAll();
            QVERIFY(cluster.waitForMaster() >= 0);
            QVERIFY(cluster.status(0)[u"term"_s].toInt() > term);
        }
        QVERIFY(!QFile::exists(cluster.folder() + u"/one-0/vote"_s));
    }

    void whatRanEverywhereIsFoundUnderItsFormerName_data()
    {
        QTest::addColumn<QString>("before");
        QTest::addColumn<QString>("after");
        QTest::newRow("driver") << u"name: job"_s << u"name: task"_s;
        QTest::newRow("machine") << u"id: cm-1"_s << u"id: web-1"_s;
    }

    void whatRanEverywhereIsFoundUnderItsFormerName()
    {
        QFETCH(QString, before);
        QFETCH(QString, after);
        // Without a second machine nobody is master, so there is no fence plan.
        DaemonCluster cluster(
            {.machines = 2, .drivers = [](int) {
                 return u"drivers:\n  - {name: job, type: exec, run_on: all, stop: 'true', start: "
                        u"\"setsid '%1' "
                        u"FOLDER/stamps-cm-1 </dev/null >/dev/null 2>&1 &\"}\n"_s.arg(
                            DaemonCluster::stampService());
             }});
        const auto jobs = [&cluster] {
            QList<qint64> pids;
            for (const DaemonCluster::Run &run : cluster.runs())
                pids += run.pid;
            return pids;
        };
        cluster.start(0);
        QTRY_COMPARE_WITH_TIMEOUT(jobs().size(), 1, kWait);
        const QString mark = cluster.folder() + u"/stamps-cm-1"_s;
        const qint64 first = jobs().constFirst();
        QList<qint64> own = DaemonCluster::processesOf(cluster.configFile(0));
        for (const int signal : {SIGSTOP, SIGKILL}) {
            for (const qint64 pid : std::as_const(own))
                ::kill(pid_t(pid), signal);
        }
        QVERIFY(cluster.waitEnded(0, std::chrono::milliseconds(kWait)) || !cluster.isRunning(0));
        QVERIFY(DaemonCluster::processesOf(mark).contains(first));

        cluster.replaceInConfig(0, before, after);
        cluster.start(0);
        QTRY_COMPARE_WITH_TIMEOUT(jobs().size(), 2, kWait);
        QVERIFY(!DaemonCluster::processesOf(mark).contains(first));
    }

    void aMarkCannotBeGuessed()
    {
        DaemonCluster cluster({.machines = 2, .drivers = [](int) {
                                   return u"drivers:\n  - {name: job, type: exec, run_on: all, "
                                          u"stop: 'true', start: 'echo "
                                          u"$CLUSTD_DRIVER_MARK >>FOLDER/marks'}\n"_s;
                               }});
        const auto marks = [&cluster] {
            QFile file(cluster.folder() + u"/marks"_s);
            return file.open(QIODevice::ReadOnly) ? file.readAll().trimmed().split('\n')
                                                  : QByteArrayList();
        };
        for (int run = 1; run <= 2; ++run) {
            cluster.start(0);
            QTRY_VERIFY_WITH_TIMEOUT(
                marks().size() == run && !marks().constLast().isEmpty(), kWait);
            cluster.cutPower(0);
            QVERIFY(QDir(cluster.folder() + u"/state-cm-1"_s).removeRecursively());
        }
        const auto machineIn = [](const QByteArray &mark) { return mark.split('/').value(1); };
        QVERIFY(machineIn(marks().at(0)) != machineIn(marks().at(1)));
    }
};

QTEST_GUILESS_MAIN(TestDaemonChangedFiles)
#include "tst_daemon_changed_files.moc"
