// Does the master keep its lease while a reload waits for the disk?

#include "support/daemon_cluster.h"

#include <QDir>
#include <QFile>

using namespace clustd::test;
using namespace Qt::Literals::StringLiterals;

class TestDaemonSlowReload : public QObject
{
    Q_OBJECT

    std::unique_ptr<QTemporaryDir> m_marks;
    std::unique_ptr<DaemonCluster> m_cluster;

    /// Starts three machines. The first is master, and runs with tests/support/hung_reads.cpp.
    QString startCluster()
    {
        // The daemon runs as another user, who must reach the library and the marks.
        m_marks = std::make_unique<QTemporaryDir>();
        const QString library = m_marks->filePath(u"hung_reads.so"_s);
        if (!QFile::copy(QStringLiteral(CLUSTD_BINARY_DIR "/tests/hung_reads.so"), library)
            || !QFile::setPermissions(m_marks->path(), QFile::Permissions(0x7755)))
            return u"cannot copy the library"_s;
        const auto enter = [this, library](int i) {
            return i != 0 ? QStringList()
                          : DaemonCluster::withPreloaded(library, m_cluster->folder())
                    << u"HUNG_MARKS="_s + m_marks->path();
        };
        m_cluster = std::make_unique<DaemonCluster>(DaemonCluster::Options{.enter = enter});
        return m_cluster->startOnFirst();
    }

    void hang(const QString &mark) const
    {
        QVERIFY(QFile(m_marks->filePath(mark)).open(QIODevice::WriteOnly));
    }

    /// Adds a driver and a machine, and names a file that the runner watches for renewals.
    void changeConfig() const
    {
        QFile token(m_cluster->folder() + u"/token"_s);
        QVERIFY(token.open(QIODevice::WriteOnly, QFile::ReadOwner | QFile::WriteOwner));
        token.write("0123456789abcdefghij");
        m_cluster->replaceInConfig(0, u"  machines:\n"_s,
            u"  machines:\n    - {uri: 'ws://127.0.0.2:%1', id: cm-4, role: standby}\n"_s.arg(
                m_cluster->port(0)));
        m_cluster->replaceInConfig(0, u"drivers:\n"_s,
            u"http: {token_file: token}\ndrivers:\n"
            u"  - {name: job, type: exec, start: 'touch %1/started', stop: 'true'}\n"_s.arg(
                m_cluster->folder()));
    }

    /// Waits until the service has run for longer than any lease lasts, then checks that neither
    /// the service nor the daemon @p daemon was interrupted.
    void verifyUndisturbed(qint64 daemon) const
    {
        constexpr qint64 kFailoverNs = 2'000'000'000LL * kPatience;
        QTRY_VERIFY_WITH_TIMEOUT(!m_cluster->runs().empty(), kWait);
        const qint64 since = m_cluster->runs().back().lastNs;
        QTRY_VERIFY_WITH_TIMEOUT(m_cluster->runs().back().lastNs > since + kFailoverNs, kWait);
        QCOMPARE(m_cluster->runs().size(), 1U);
        QCOMPARE(m_cluster->daemonPid(0), daemon);
        QCOMPARE(m_cluster->activeMaster(1), u"cm-1"_s);
    }

private Q_SLOTS:
    void cleanup()
    {
        m_cluster.reset();
        m_marks.reset();
    }

    void aLatePreflightResultDoesNotAnswerTheNextReload()
    {
        const QTemporaryDir root;
        QVERIFY(QDir(root.path()).mkpath(u"resource.d/test"_s));
        QFile agent(root.filePath(u"resource.d/test/Slow"_s));
        QVERIFY(agent.open(QIODevice::WriteOnly, QFile::Permissions(0x7755)));
        // Its preflight check outlasts the 3 to 4 s for which a reload waits.
        agent.write("#!/bin/sh\n[ $1 != validate-all ] || sleep 4.5\n"
                    "echo '<resource-agent><actions><action name=\"start\"/><action name=\"stop\"/>"
                    "<action name=\"monitor\"/><action "
                    "name=\"validate-all\"/></actions></resource-agent>'\n");
        agent.close();
        qputenv("OCF_ROOT", root.path().toLocal8Bit());
        QCOMPARE(startCluster(), QString());
        const QString slow = u"type: ocf, agent: 'ocf:test:Slow'"_s;
        m_cluster->replaceInConfig(
            0, u"drivers:\n"_s, u"drivers:\n  - {name: new, %1}\n"_s.arg(slow));
        QCOMPARE(m_cluster->command(0, {u"reload"_s, u"--dry-run"_s}).code, 0);
        m_cluster->replaceInConfig(0, slow, u"type: exec, run: [/nonexistent]"_s);
        QVERIFY(m_cluster->command(0, {u"reload"_s}).err.contains("/nonexistent"));
    }

    void aReadThatHangsIsRefused_data()
    {
        QTest::addColumn<QString>("process");
        QTest::newRow("in the runner") << u"runner"_s;
        QTest::newRow("in the daemon") << u"daemon"_s;
    }

    void aReadThatHangsIsRefused()
    {
        QFETCH(QString, process);
        QCOMPARE(startCluster(), QString());
        const qint64 daemon = m_cluster->daemonPid(0);
        changeConfig();
        hang(process);
        const CommandResult refused = m_cluster->command(0, {u"reload"_s});
        QVERIFY2(refused.code == 1 && refused.err.contains("takes too long"), refused.err);
        verifyUndisturbed(daemon);

        // The refused reload does not take effect when its read ends at last.
        QVERIFY(QFile::remove(m_marks->filePath(process)));
        QVERIFY(m_cluster->command(0, {u"reload"_s, u"--dry-run"_s}).out.contains("drivers.job"));
        QVERIFY(m_cluster->command(0, {u"reload"_s}).out.contains("drivers.job"));
        QTRY_VERIFY_WITH_TIMEOUT(QFile::exists(m_cluster->folder() + u"/started"_s), kWait);
    }

    void theMainThreadsOpenNoFile()
    {
        QCOMPARE(startCluster(), QString());
        const qint64 daemon = m_cluster->daemonPid(0);
        changeConfig();
        hang(u"main"_s);
        const CommandResult done = m_cluster->command(0, {u"reload"_s});
        QVERIFY2(done.code == 0 && done.out.contains("cluster.machines"), done.out + done.err);
        QTRY_VERIFY_WITH_TIMEOUT(QFile::exists(m_cluster->folder() + u"/started"_s), kWait);

        QFile token(m_cluster->folder() + u"/token"_s);
        QVERIFY(token.open(QIODevice::Append) && token.write("renewed") > 0 && token.flush());
        QTRY_VERIFY_WITH_TIMEOUT(m_cluster->log(0).contains(u"was renewed"_s), kWait);
        verifyUndisturbed(daemon);
    }

    /// The runner decides this while it reads the file, so the daemon need not wait for it later.
    void driversThatDoNotFitBesideTheOldOnesWaitForARestart()
    {
        const auto drivers = [](int) {
            return u"drivers:\n  - {name: job, type: exec, start: 'true', stop: 'true old %1'}\n"_s
                .arg(QString(9000, u'x'));
        };
        DaemonCluster cluster({.machines = 2, .drivers = drivers});
        QCOMPARE(cluster.startOnFirst(), QString());
        cluster.replaceInConfig(0, u"true old"_s, u"true new"_s);
        const CommandResult waits = cluster.command(0, {u"reload"_s});
        QVERIFY2(waits.out.contains("the fence plan is too large"), waits.out + waits.err);
        QVERIFY(cluster.alarms(0).contains(u"restart-required"_s));

        cluster.replaceInConfig(0, u"true new "_s + QString(9000, u'x'), u"true short"_s);
        const CommandResult taken = cluster.command(0, {u"reload"_s});
        QVERIFY2(taken.code == 0 && !taken.out.contains("too large"), taken.out + taken.err);
        QVERIFY(!cluster.alarms(0).contains(u"restart-required"_s));
    }
};

QTEST_GUILESS_MAIN(TestDaemonSlowReload)
#include "tst_daemon_slow_reload.moc"
