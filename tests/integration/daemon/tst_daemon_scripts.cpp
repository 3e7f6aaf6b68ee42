// Can scripts go by the exit codes of a running cluster?

#include "support/daemon_cluster.h"

#include <QFile>
#include <QJsonDocument>
#include <QProcess>
#include <QTest>

using namespace Qt::Literals::StringLiterals;
using clustd::test::CommandResult;
using clustd::test::DaemonCluster;
using clustd::test::kWait;
using Fault = DaemonCluster::Fault;

class TestDaemonScripts : public QObject
{
    Q_OBJECT

private:
    /// -1: it printed something.
    [[nodiscard]] int isMaster(int i) const
    {
        const CommandResult result = m_cluster->command(i, {u"is-master"_s});
        return result.out.isEmpty() && result.err.isEmpty() ? result.code : -1;
    }
    [[nodiscard]] QList<QJsonObject> events(const QStringList &choice) const
    {
        const CommandResult result
            = m_cluster->command(1, QStringList{u"events"_s, u"--json"_s} + choice);
        QList<QJsonObject> events;
        for (const QByteArray &line : result.out.split('\n')) {
            if (!line.isEmpty())
                events += QJsonDocument::fromJson(line).object();
        }
        return events;
    }

    std::unique_ptr<DaemonCluster> m_cluster; ///< For all tests, in their order

private Q_SLOTS:
    void initTestCase()
    {
        m_cluster = std::make_unique<DaemonCluster>(DaemonCluster::Options());
        QCOMPARE(m_cluster->startOnFirst(), QString());
    }
    void init()
    {
        if (!m_cluster)
            QSKIP("An earlier test has failed.");
    }
    void cleanup()
    {
        if (QTest::currentTestFailed())
            m_cluster.reset(); // It prints its logs.
    }

    void eventsAreChosenWhereTheyAre()
    {
        const QStringList started{u"--since"_s, u"1h"_s, u"--event"_s, u"driver-started"_s,
            u"--machine"_s, u"cm-1"_s, u"--driver"_s, u"stamp"_s};
        QTRY_COMPARE_WITH_TIMEOUT(events(started).size(), 1, kWait);
        QCOMPARE(events(started).first()[u"node"_s].toString(), u"cm-1"_s);
        QVERIFY(events({u"--until"_s, u"1h"_s}).isEmpty());

        // It ends with its reader, who waits for the only line that it will ever print.
        QProcess follower;
        follower.start(u"/bin/sh"_s,
            {u"-c"_s,
                u"\"$0\" events --json --follow --event maintenance-on --config \"$1\" | grep -m1 ."_s,
                QStringLiteral(CLUSTD_PROGRAM), m_cluster->configFile(1)});
        QCOMPARE(m_cluster->command(2, {u"maintenance"_s, u"on"_s}).code, 0);
        QTRY_COMPARE_WITH_TIMEOUT(follower.state(), QProcess::NotRunning, kWait);
        QCOMPARE(QJsonDocument::fromJson(follower.readAllStandardOutput())[u"node"].toString(),
            u"cm-3"_s);
        QCOMPARE(m_cluster->command(2, {u"maintenance"_s, u"off"_s}).code, 0);
    }

    void onlyTheActiveMasterSaysSo()
    {
        for (int i = 0; i < 3; ++i)
            QCOMPARE(isMaster(i), i == 0 ? 0 : 1);

        // For users who may not read the configuration.
        QFile token(m_cluster->folder() + u"/cron.token"_s);
        QVERIFY(token.open(QIODevice::WriteOnly));
        token.write(m_cluster->command(0, {u"token"_s, u"observer"_s, u"cron"_s}).out);
        token.close();
        for (int i = 0; i < 2; ++i) {
            const CommandResult asked = m_cluster->command(2,
                {u"is-master"_s, u"--token-file"_s, token.fileName(), u"--connect"_s,
                    u"ws://127.0.0.1:%1"_s.arg(m_cluster->port(i))});
            QCOMPARE(asked.code, i);
            QCOMPARE(asked.out + asked.err, QByteArray());
        }

        // One that hangs answers nobody, and has lost its lease by the time another one serves.
        m_cluster->strike(0, Fault::HangDaemon);
        const int next = m_cluster->waitForSuccessor(0);
        QVERIFY(next > 0);
        QCOMPARE(isMaster(next), 0);
        QCOMPARE(isMaster(0), 1);
    }

    void statusTellsApartHowBadItIs()
    {
        const auto exact = [this] {
            return m_cluster->command(1, {u"status"_s, u"--exit-code"_s}).code;
        };
        QTRY_COMPARE_WITH_TIMEOUT(exact(), 0, kWait);
        m_cluster->cutPower(2);
        QTRY_COMPARE_WITH_TIMEOUT(exact(), 8, kWait);
        QCOMPARE(m_cluster->command(1, {u"status"_s}).code, 0);
        const QByteArray examined = m_cluster->command(1, {u"doctor"_s, u"--json"_s}).out;
        const QJsonDocument doctor = QJsonDocument::fromJson(examined);
        QCOMPARE(doctor[u"verdict"].toString(), u"DEGRADED"_s);
        QVERIFY2(doctor[u"problems"][0].isObject() && !examined.contains("may fail"),
            examined.constData());
        // Who cannot be asked is told of by another one.
        const auto gone = m_cluster->command(2, {u"status"_s});
        QCOMPARE(gone.code, 4);
        QVERIFY2(gone.out.contains(" is master of "), gone.out.constData());
        QVERIFY(m_cluster->command(2, {u"events"_s}).out.contains("master-elected"));
        m_cluster->cutPower(0);
        QTRY_COMPARE_WITH_TIMEOUT(exact(), 6, kWait);
    }

    void theDoctorAsksTheDaemonOfARelativePath()
    {
        QProcess doctor;
        doctor.setWorkingDirectory(m_cluster->folder());
        doctor.start(QStringLiteral(CLUSTD_PROGRAM), {u"doctor"_s, u"--config"_s, u"cm-2.yml"_s});
        QVERIFY(doctor.waitForFinished(kWait));
        const QByteArray out = doctor.readAllStandardOutput();
        QVERIFY2(out.contains("daemon         running;"), out.constData());
    }

    void aReportHasWhatTheDaemonSaysAndNotWhatDriversPrinted()
    {
        DaemonCluster::Options options;
        options.machines = 1;
        options.drivers = [](int) {
            return u"drivers:\n"
                   "  - {name: web, type: exec, start: 'true', stop: 'true', check_interval: "
                   "200ms, "
                   "check: 'echo hunter2; exit 3', on_failure: ignore}\n"_s;
        };
        DaemonCluster cluster(options);
        cluster.startAll();
        const auto failures = [&cluster] {
            return cluster.command(0, {u"events"_s, u"--event"_s, u"driver-failed"_s}).out;
        };
        QTRY_VERIFY_WITH_TIMEOUT(failures().contains("hunter2"), kWait);
        const auto report = [&cluster](const QStringList &more) {
            const QString archive = cluster.folder() + u"/report%1.tar.gz"_s.arg(more.size());
            if (cluster
                    .command(0, QStringList{u"report"_s, u"--output"_s, archive} + more, 2 * kWait)
                    .code
                != 0)
                return QByteArray();
            QProcess tar;
            tar.start(u"tar"_s, {u"-xOzf"_s, archive});
            tar.waitForFinished();
            return tar.readAllStandardOutput();
        };
        const QByteArray usual = report({});
        QVERIFY2(usual.contains("cm-1 is master of clustd"), usual.constData());
        QVERIFY(usual.contains("exited with code 3"));
        // The file of its configuration shows commands as they stand.
        QCOMPARE(usual.count("hunter2"), 1);
        QVERIFY(report({u"--with-output"_s}).count("hunter2") > 1);
    }
};

QTEST_GUILESS_MAIN(TestDaemonScripts)
#include "tst_daemon_scripts.moc"
