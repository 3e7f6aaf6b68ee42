// Do `clustd init` on one machine and a line on each of the others make a cluster, and does such a
// line work only once?

#include "integration/daemon/empty_hosts.h"

#include <QFileInfo>

using namespace clustd::test;
using namespace Qt::Literals::StringLiterals;

class TestDaemonJoin : public QObject
{
    Q_OBJECT

    static QStringList initWords(const EmptyHosts &hosts)
    {
        return {u"init"_s, u"--address"_s, hosts.member(0), u"--machine"_s, hosts.member(1),
            u"--machine"_s, hosts.member(2)};
    }

private Q_SLOTS:
    void aClusterFromNothing()
    {
        EmptyHosts hosts(3);
        const CommandResult made = hosts.clustd(0, initWords(hosts));
        QVERIFY2(made.code == 0, made.err.constData());
        QVERIFY(made.out.contains("clustd invite"));
        QVERIFY(!QFileInfo(hosts.file(0)).permission(QFileDevice::ReadGroup));
        QVERIFY(!QFileInfo(hosts.file(0)).permission(QFileDevice::ReadOther));
        hosts.start(0);

        const QList<QStringList> lines = hosts.invite();
        QCOMPARE(lines.size(), 2);
        for (int i = 1; i < 3; ++i) {
            const CommandResult joined = hosts.clustd(i, lines[i - 1]);
            QVERIFY2(joined.code == 0, joined.err.constData());
            QCOMPARE(hosts.contents(i), hosts.contents(0));
            QVERIFY(!QFileInfo(hosts.file(i)).permission(QFileDevice::ReadGroup));
            hosts.start(i);
        }
        const auto master = [&](int i) {
            return hosts.clustd(i, {u"status"_s, u"--json"_s}).json()[u"master"_s].toString();
        };
        QTRY_VERIFY_WITH_TIMEOUT(!master(0).isEmpty(), kWait);
        for (int i = 1; i < 3; ++i)
            QTRY_COMPARE_WITH_TIMEOUT(master(i), master(0), kWait);
        QTRY_VERIFY_WITH_TIMEOUT(hosts.invite().isEmpty(), kWait);
        const QByteArray events = hosts.clustd(2, {u"events"_s, u"--json"_s}).out;
        QCOMPARE(events.count("\"joined\""), 2);
    }

    void anInvitationIsGoodOnce()
    {
        EmptyHosts hosts(3);
        QCOMPARE(hosts.clustd(0, initWords(hosts)).code, 0);
        hosts.start(0);
        const QList<QStringList> lines = hosts.invite();
        QCOMPARE(lines.size(), 2);

        // What fails before anybody is asked leaves it good.
        QCOMPARE(hosts.clustd(0, lines[0]).code, 1);
        QStringList withoutKey = lines[0]; // It could not verify the seal.
        withoutKey.last() = withoutKey.last().section(u',', 0, 0);
        QCOMPARE(hosts.clustd(1, withoutKey).code, 2);
        QCOMPARE(hosts.clustd(1, lines[0]).code, 0);
        const CommandResult again = hosts.clustd(2, lines[0]);
        QCOMPARE(again.code, 5);
        QVERIFY2(again.err.contains("already used"), again.err.constData());
        QVERIFY2(again.err.contains("clustd invite"), again.err.constData());
        QVERIFY(hosts.contents(2).isEmpty());

        // It lets nobody do anything else.
        QFile token(QFileInfo(hosts.file(0)).absolutePath() + u"/token"_s);
        QVERIFY(token.open(QIODevice::WriteOnly));
        token.write(lines[1].last().section(u',', 0, 0).toLatin1());
        token.close();
        const CommandResult status
            = hosts.clustd(0, {u"status"_s, u"--token-file"_s, token.fileName()});
        QCOMPARE(status.code, 5);

        // Nor is it good after a restart.
        hosts.stop(0);
        hosts.start(0);
        QCOMPARE(hosts.clustd(2, lines[1]).code, 5);
        // Read from standard input no other user can see it.
        const QStringList fresh = hosts.invite({hosts.id(2)}).value(0);
        QCOMPARE(hosts.clustd(2, fresh.first(2), fresh.last().toLatin1() + '\n').code, 0);
    }

    /// What does not suit the machine is said before the token is used up.
    void aMachineThatDoesNotFitUsesUpNothing()
    {
        EmptyHosts hosts(3);
        QCOMPARE(hosts.clustd(0, initWords(hosts)).code, 0);
        hosts.start(0);
        const QStringList line = hosts.invite().value(0);
        for (const auto &[id, says] :
            {std::pair(u"cm-9"_s, "for a machine listed in cluster.machines"),
                std::pair(hosts.id(0), "cm-1 is already running")}) {
            const CommandResult refused = hosts.clustdAs(id, 1, line);
            QCOMPARE(refused.code, 1);
            QVERIFY2(refused.err.contains(says), refused.err.constData());
            QVERIFY(hosts.contents(1).isEmpty());
        }
        QCOMPARE(hosts.clustd(1, line).code, 0);
    }

    void anotherClusterKnowsNoneOfIt()
    {
        EmptyHosts hosts(3);
        EmptyHosts others(3);
        for (EmptyHosts *one : {&hosts, &others}) {
            QCOMPARE(one->clustd(0, initWords(*one)).code, 0);
            one->start(0);
        }
        QStringList line = hosts.invite().value(0);
        line[1] = others.invite().value(0)[1];
        const CommandResult refused = others.clustd(1, line);
        QCOMPARE(refused.code, 5);
        QVERIFY2(refused.err.contains("does not accept this join token"), refused.err.constData());
        QVERIFY(others.contents(1).isEmpty());
    }

    void asksOnATerminal()
    {
        EmptyHosts hosts(3);
        const QByteArray interrupt = "\x03";
        const QByteArray end = "\x04";
        const QByteArray service = "192.0.2.100/24 nginx\n";
        for (const QList<QByteArray> &answers :
            {QList<QByteArray>{interrupt}, {end}, {service, interrupt}, {service, end}}) {
            const CommandResult ended = hosts.initOnTerminal(0, answers);
            QVERIFY2(ended.code > 0, ended.out.constData());
            QCOMPARE(ended.out.contains("May nginx run on all machines"), answers.size() > 1);
            QVERIFY(hosts.contents(0).isEmpty());
        }
        const CommandResult made = hosts.initOnTerminal(0, {"\n"});
        QVERIFY2(made.code == 0, made.out.constData());
        QVERIFY(hosts.contents(0).contains(hosts.member(0).section(u'=', 1).toLatin1()));
    }

    void whatIsThereIsLeftAlone()
    {
        EmptyHosts hosts(3);
        QCOMPARE(hosts.clustd(0, initWords(hosts)).code, 0);
        const QByteArray first = hosts.contents(0);
        const CommandResult refused = hosts.clustd(0, initWords(hosts));
        QCOMPARE(refused.code, 1);
        QVERIFY2(refused.err.contains("--force"), refused.err.constData());
        QCOMPARE(hosts.contents(0), first);
        QCOMPARE(hosts.clustd(0, initWords(hosts) + QStringList{u"--force"_s}).code, 0);
        QVERIFY(hosts.contents(0) != first);
        QCOMPARE(hosts.contents(0, u".old"_s), first);
    }

    void whatIsWrongIsSaidAndNothingWritten_data()
    {
        QTest::addColumn<QStringList>("words");
        QTest::addColumn<int>("code");
        QTest::addColumn<QString>("says");
        const QStringList own{u"--address"_s, u"cm-1=127.0.0.1:3001"_s};
        const QStringList all = own + QStringList{u"--machine"_s, u"127.0.0.1:3002"_s};
        QTest::newRow("once and everywhere")
            << (own + QStringList{u"--once"_s, u"--everywhere"_s}) << 2 << u"contradict"_s;
        const QStringList drain = own + QStringList{u"--vip=10.0.0.100/24"_s, u"--drain=15s"_s};
        for (const QString &time : {u"15"_s, u"0s"_s, u"61s"_s, u"soon"_s})
            QTest::addRow("a drain of %s", qPrintable(time))
                << (own + QStringList{u"--drain"_s, time}) << 2 << u"is not a valid time"_s;
        QTest::newRow("a drain without a virtual IP")
            << (own + QStringList{u"--drain=15s"_s}) << 2 << u"add --vip"_s;
        QTest::newRow("a drain of a master-only unit")
            << (drain + QStringList{u"--service=nginx"_s}) << 2 << u"add --everywhere if"_s;
        QTest::newRow("a drain of a database")
            << (drain + QStringList{u"--postgresql=15/main"_s}) << 2 << u"with --postgresql"_s;
        QTest::newRow("no address") << (own + QStringList{u"--machine"_s, u"a b"_s}) << 2
                                    << u"'a b' is not the address of a machine"_s;
        QTest::newRow("twice the same") << (own + QStringList{u"--machine"_s, u"127.0.0.1:3001"_s})
                                        << 2 << u"is this machine"_s;
        QTest::newRow("a floating address without its prefix")
            << (all + QStringList{u"--vip"_s, u"10.0.0.100"_s, u"--interface"_s, u"lo"_s}) << 3
            << u"10.0.0.100"_s;
        QTest::newRow("no such interface")
            << (all + QStringList{u"--vip"_s, u"10.0.0.100/24"_s, u"--interface"_s, u"none0"_s})
            << 1 << u"there is no interface none0"_s;
    }

    void whatIsWrongIsSaidAndNothingWritten()
    {
        QFETCH(QStringList, words);
        QFETCH(int, code);
        QFETCH(QString, says);
        EmptyHosts hosts(1);
        const CommandResult result = hosts.clustd(0, QStringList{u"init"_s} + words);
        QVERIFY2(QString::fromUtf8(result.err).contains(says), result.err.constData());
        QCOMPARE(result.code, code);
        QVERIFY(hosts.contents(0).isEmpty());
    }
};

QTEST_GUILESS_MAIN(TestDaemonJoin)
#include "tst_daemon_join.moc"
