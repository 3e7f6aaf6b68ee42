// Three machines in network namespaces: is there one master at most, and one in the end, whichever
// way the network between them is cut? Needs root, ip and nft.

#include "support/daemon_cluster.h"
#include "support/test_network.h"

#include <QJsonArray>
#include <QTest>

#include <unistd.h>

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;
using clustd::test::CommandResult;
using clustd::test::DaemonCluster;
using clustd::test::kPatience;
using clustd::test::kWait;
using clustd::test::TestNetwork;

class TestDaemonCut : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void initTestCase()
    {
        if (const QString why = TestNetwork::make(m_network); !why.isEmpty())
            QSKIP(qPrintable(why));
    }
    void cleanupTestCase() { m_network.reset(); }
    void cleanup()
    {
        if (m_network)
            QVERIFY(m_network->heal());
    }

    void theMajorityElectsAnotherOneAndTheOldOneFollows_data()
    {
        QTest::addColumn<QString>("cut");
        QTest::newRow("the master's cable is pulled") << u"cable"_s;
        QTest::newRow("the master hears nobody") << u"deaf"_s;
        QTest::newRow("nobody hears the master") << u"mute"_s;
        QTest::newRow("all that it sends and hears is dropped") << u"both"_s;
    }

    void theMajorityElectsAnotherOneAndTheOldOneFollows()
    {
        QFETCH(QString, cut);
        DaemonCluster cluster(m_network->options());
        QCOMPARE(cluster.startOnFirst(), QString());

        for (const int other : {1, 2}) {
            if (cut == u"deaf" || cut == u"both")
                QVERIFY(m_network->deafen(0, other));
            if (cut == u"mute" || cut == u"both")
                QVERIFY(m_network->mute(0, other));
        }
        if (cut == u"cable")
            QVERIFY(m_network->setCable(0, false));
        const int next = cluster.waitForSuccessor(0);
        QVERIFY(next > 0);
        QTRY_COMPARE_WITH_TIMEOUT(cluster.runs().size(), size_t(2), kWait);
        QCOMPARE(cluster.judge(), QString());
        QTRY_VERIFY_WITH_TIMEOUT(cluster.status(0)[u"master"_s].isNull(), kWait);
        const int term = cluster.status(1)[u"term"_s].toInt();

        QVERIFY(m_network->heal());
        QTRY_COMPARE_WITH_TIMEOUT(cluster.activeMaster(0), cluster.id(next), kWait);
        QTRY_COMPARE_WITH_TIMEOUT(cluster.runs().size(), size_t(2), kWait);
        QTRY_COMPARE_WITH_TIMEOUT(cluster.status(0)[u"term"_s].toInt(), term, kWait);
        QCOMPARE(cluster.judge(), QString());
    }

    void whoIsAskedAndCutOffLetsAnotherOneTell()
    {
        DaemonCluster::Options options = m_network->options();
        QStringList from;
        options.enter
            = [&from, inside = options.enter](int i) { return from.isEmpty() ? inside(i) : from; };
        DaemonCluster cluster(options);
        QCOMPARE(cluster.startOnFirst(), QString());
        const int firstTerm = cluster.status(0)[u"term"_s].toInt();
        for (const int other : {1, 2})
            QVERIFY(m_network->deafen(0, other) && m_network->mute(0, other));
        const int next = cluster.waitForSuccessor(0);
        QVERIFY(next > 0);
        const QByteArray successor = cluster.id(next).toUtf8();
        const int term = cluster.status(next)[u"term"_s].toInt();
        QTRY_VERIFY_WITH_TIMEOUT(cluster.status(0)[u"master"_s].isNull(), kWait);

        from = m_network->outside();
        const QStringList asked{
            u"--connect"_s, u"ws://%1:%2"_s.arg(TestNetwork::address(0)).arg(cluster.port(0))};
        const CommandResult status = cluster.command(0, QStringList{u"status"_s} + asked);
        QCOMPARE(status.code, 6);
        QVERIFY2(status.out.contains(successor + " is master"), status.out.constData());
        QVERIFY2(
            status.out.indexOf(successor + " is master") < status.out.indexOf("As cm-1 sees it"),
            status.out.constData());
        const CommandResult events = cluster.command(0, QStringList{u"events"_s} + asked);
        QCOMPARE(events.code, 0);
        QVERIFY2(events.out.contains(successor + "      term " + QByteArray::number(term)),
            events.out.constData());
        QVERIFY2(events.out.contains("cm-1      term " + QByteArray::number(firstTerm)),
            events.out.constData());
        // It goes on until it is ended, and moves to a machine that sees more.
        const CommandResult watched
            = cluster.command(0, QStringList{u"watch"_s} + asked, 3000 * kPatience);
        QVERIFY2(watched.out.contains(successor + " is master"), watched.out.constData());
        // What a script reads is what it asked.
        QVERIFY(cluster.command(0, QStringList{u"status"_s, u"--json"_s} + asked)
                    .json()[u"master"_s]
                    .isNull());
    }

    void whoIsCutFromOneOnlyChangesNothing_data()
    {
        QTest::addColumn<int>("one");
        QTest::addColumn<int>("other");
        QTest::newRow("the master and the last") << 0 << 2;
        QTest::newRow("the master and the next") << 0 << 1;
        QTest::newRow("the two others") << 1 << 2;
    }

    void whoIsCutFromOneOnlyChangesNothing()
    {
        QFETCH(int, one);
        QFETCH(int, other);
        DaemonCluster cluster(m_network->options());
        QCOMPARE(cluster.startOnFirst(), QString());
        const int term = cluster.status(0)[u"term"_s].toInt();

        QVERIFY(m_network->deafen(one, other) && m_network->mute(one, other));
        const QString peer = cluster.id(other);
        const auto isHeard = [&] {
            const QJsonArray rows = cluster.status(one)[u"nodes"_s].toArray();
            return std::any_of(rows.begin(), rows.end(), [&](const QJsonValue &row) {
                return row[u"id"_s].toString() == peer && row[u"link"_s].toString() == u"up";
            });
        };
        QTRY_VERIFY_WITH_TIMEOUT(!isHeard(), kWait);
        const auto uptime = [&] { return cluster.status(0)[u"nodes"_s][0][u"uptime_s"_s].toInt(); };
        const int from = uptime();
        QTRY_VERIFY_WITH_TIMEOUT(uptime() >= from + 4 * kPatience, kWait);
        QCOMPARE(cluster.activeMaster(0), u"cm-1"_s);
        QVERIFY(m_network->heal());
        QTRY_VERIFY_WITH_TIMEOUT(isHeard(), kWait);
        QCOMPARE(cluster.waitForMaster(), 0);
        QCOMPARE(cluster.status(0)[u"term"_s].toInt(), term);
        QCOMPARE(cluster.runs().size(), size_t(1));
    }

    void largePacketsThatVanishCostNoLinkAndNoFailover()
    {
        DaemonCluster cluster(m_network->options());
        QCOMPARE(cluster.startOnFirst(), QString());
        // What a machine that comes back is told of.
        const QString reason = u"a long story "_s.repeated(30);
        for (int i = 0; i < 15; ++i) {
            QCOMPARE(cluster.command(0, {u"pause"_s, u"--reason"_s, reason}).code, 0);
            QCOMPARE(cluster.command(0, {u"resume"_s}).code, 0);
        }
        QVERIFY(m_network->swallowAbove(600));
        cluster.cutPower(2);
        cluster.start(2);
        QTRY_COMPARE_WITH_TIMEOUT(cluster.activeMaster(2), u"cm-1"_s, kWait);
        const auto knowsTheStory = [&] {
            return cluster.command(2, {u"events"_s, u"--json"_s}).out.count("a long story") > 100;
        };
        QTRY_VERIFY_WITH_TIMEOUT(knowsTheStory(), kWait);

        cluster.strike(0, DaemonCluster::Fault::CutPower);
        QVERIFY(cluster.waitForSuccessor(0) > 0);
        for (const int i : {1, 2})
            QVERIFY2(!cluster.log(i).contains(u"nothing received"_s), qPrintable(cluster.log(i)));
        QCOMPARE(cluster.judge(), QString());
    }

private:
    std::unique_ptr<TestNetwork> m_network;
};

QTEST_GUILESS_MAIN(TestDaemonCut)
#include "tst_daemon_cut.moc"
