// Do all machines show that one of them has missed an apply, until it has the file too?

#include "integration/daemon/empty_hosts.h"

using namespace clustd::test;
using namespace Qt::Literals::StringLiterals;

class TestDaemonMissedApply : public QObject
{
    Q_OBJECT

    /// The machines for which machine @p i shows the alarm.
    static QStringList leftBehind(const EmptyHosts &hosts, int i)
    {
        QStringList machines;
        const QJsonObject status = hosts.clustd(i, {u"status"_s, u"--json"_s}).json();
        const QJsonArray alarms = status[u"alarms"_s].toArray();
        for (const QJsonValue alarm : alarms) {
            if (alarm[u"code"_s] == u"missed-apply"_s)
                machines += alarm[u"node"_s].toString();
        }
        return machines;
    }

    static void join(EmptyHosts &hosts, int i)
    {
        const QStringList line = hosts.invite({u"--new"_s}).value(0);
        const CommandResult joined
            = hosts.clustd(i, line + QStringList{u"--address"_s, hosts.member(i)});
        QVERIFY2(joined.code == 0, joined.err);
        hosts.start(i);
        QTRY_COMPARE_WITH_TIMEOUT(hosts.contents(0), hosts.contents(i), kWait);
        QTRY_VERIFY_WITH_TIMEOUT(
            !hosts.clustd(0, {u"reload"_s, u"--dry-run"_s}).out.contains("machines"), kWait);
    }

private Q_SLOTS:
    void aMachineThatWasDownIsReported()
    {
        EmptyHosts hosts(3);
        QCOMPARE(hosts.clustd(0, {u"init"_s, u"--address"_s, hosts.member(0)}).code, 0);
        hosts.start(0);
        QTRY_COMPARE_WITH_TIMEOUT(hosts.clustd(0, {u"is-master"_s}).code, 0, kWait);
        join(hosts, 1);
        hosts.stop(1);
        QFile file(hosts.file(0));
        QVERIFY(file.open(QIODevice::Append));
        file.write("notify: {command: 'true'}\n");
        file.close();
        const QStringList apply{u"apply"_s, u"--ssh"_s, hosts.ssh()};
        const CommandResult partial
            = hosts.clustd(0, apply + QStringList{u"--without"_s, u"cm-2"_s});
        QVERIFY2(partial.code == 0, partial.err);

        // Neither a restart nor a machine that joins hides it, and the new machine is not blamed.
        hosts.start(1);
        join(hosts, 2);
        for (int i = 0; i < 3; ++i)
            QTRY_COMPARE_WITH_TIMEOUT(leftBehind(hosts, i), QStringList{u"cm-2"_s}, kWait);

        QFile copy(hosts.file(1));
        QVERIFY(copy.open(QIODevice::WriteOnly));
        copy.write(hosts.contents(0));
        copy.close();
        QCOMPARE(leftBehind(hosts, 1), QStringList{u"cm-2"_s});
        QCOMPARE(hosts.clustd(1, {u"reload"_s}).code, 0);
        for (int i = 0; i < 3; ++i)
            QTRY_COMPARE_WITH_TIMEOUT(leftBehind(hosts, i), QStringList(), kWait);
    }
};

QTEST_GUILESS_MAIN(TestDaemonMissedApply)
#include "tst_daemon_missed_apply.moc"
