// Can anything that a token allows cost the master its lease, or keep the operator out?

#include "crypto/cluster_secret.h"
#include "support/daemon_guests.h"
#include "support/flood.h"

#include <QTcpSocket>
#include <QTest>

using namespace clustd;
using namespace Qt::Literals::StringLiterals;
using crypto::PeerRole;
using test::DaemonCluster;
using test::Flood;
using test::giveHistory;
using test::HandClient;
using test::kWait;
using test::tokenOf;
using test::uriOf;

namespace {

} // namespace

class TestDaemonRequests : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void noTokenCostsTheMasterItsLease_data()
    {
        QTest::addColumn<QString>("role");
        QTest::addColumn<QString>("method");
        QTest::addColumn<QCborMap>("params");
        QTest::newRow("an observer asks for the timeline")
            << u"observer"_s << u"events"_s << QCborMap{{u"since"_s, 0}, {u"limit"_s, 1000}};
        QTest::newRow("an observer subscribes from the beginning")
            << u"observer"_s << u"subscribe"_s << QCborMap{{u"since"_s, 0}};
        QTest::newRow("an admin reloads the file")
            << u"admin"_s << u"reload"_s << QCborMap{{u"dry_run"_s, true}};
    }

    /// 50 requests on each of four connections, which come again when they were answered or closed.
    void noTokenCostsTheMasterItsLease()
    {
        QFETCH(QString, role);
        QFETCH(QString, method);
        QFETCH(QCborMap, params);
        DaemonCluster cluster({});
        giveHistory(cluster, 1500);
        QCOMPARE(cluster.startOnFirst(), QString());
        const QJsonValue term = cluster.status(1)[u"term"_s];

        Flood flood({.uri = uriOf(cluster, 0),
            .credentials = tokenOf(cluster, role, u"eve"_s),
            .answers = 50,
            .attack = Flood::asking(50, method, params)});
        // The flood lasts for more than two leases.
        // Another machine is asked, which answers at once.
        QVERIFY(!QTest::qWaitFor(
            [&] { return cluster.activeMaster(1) != u"cm-1"; }, 3 * 2000 * test::kPatience));
        QVERIFY(flood.frames() > 20);

        QCOMPARE(cluster.status(1)[u"term"_s], term);
        QCOMPARE(cluster.runs().size(), std::size_t(1));
        // The operator is served beside it.
        QCOMPARE(cluster.activeMaster(0), u"cm-1"_s);
    }

    void theOperatorGetsInBesideIdleAdmins_data()
    {
        QTest::addColumn<QString>("name");
        QTest::newRow("of other names") << QString();
        QTest::newRow("of the name that commands have") << u"cli"_s;
    }

    void theOperatorGetsInBesideIdleAdmins()
    {
        QFETCH(QString, name);
        DaemonCluster cluster(DaemonCluster::Options{.machines = 1});
        QCOMPARE(cluster.startOnFirst(), QString());
        std::vector<std::unique_ptr<HandClient>> idle;
        // All places that there are.
        for (int i = 0; i < (name.isEmpty() ? 2 : 1); ++i) {
            const QString own = name.isEmpty() ? u"admin%1"_s.arg(i) : name;
            // `clustd token` refuses the name "cli", but earlier releases did not.
            const auto keys = crypto::keysOf(test::kSecret.toUtf8(), "clustd");
            QVERIFY(keys);
            const auto token = [&] {
                return std::move(
                    *keys->credentialsFor(PeerRole::Admin, own.toStdString() + "+aaaaaaaa"));
            };
            for (int n = 0; n < 4; ++n) {
                // The name in a token says more than its holder.
                idle.push_back(std::make_unique<HandClient>(
                    uriOf(cluster, 0), PeerRole::Admin, token().name, token()));
                QTRY_VERIFY_WITH_TIMEOUT(idle.back()->hasSession(), kWait);
                idle.back()->sendReady();
            }
        }
        for (int i = 0; i < 5; ++i)
            QCOMPARE(cluster.command(0, {u"status"_s}).code, 0);
    }

    void theOperatorGetsInBesideStrangers()
    {
        DaemonCluster cluster(DaemonCluster::Options{.machines = 1});
        QCOMPARE(cluster.startOnFirst(), QString());
        std::vector<std::unique_ptr<QTcpSocket>> strangers(400);
        // They come again as quickly as they are thrown out.
        const auto comeAgain = [&] {
            for (auto &stranger : strangers) {
                if (stranger && stranger->state() != QAbstractSocket::UnconnectedState)
                    continue;
                stranger = std::make_unique<QTcpSocket>();
                stranger->connectToHost(QHostAddress(QHostAddress::LocalHost), cluster.port(0));
            }
        };
        QTimer again;
        connect(&again, &QTimer::timeout, this, comeAgain);
        again.start(1);
        for (int i = 0; i < 5; ++i) {
            QProcess status;
            status.start(QStringLiteral(CLUSTD_PROGRAM),
                {u"status"_s, u"--config"_s, cluster.configFile(0)});
            QTRY_COMPARE_WITH_TIMEOUT(status.state(), QProcess::NotRunning, kWait);
            QCOMPARE(status.exitCode(), 0);
        }
    }
};

QTEST_GUILESS_MAIN(TestDaemonRequests)
#include "tst_daemon_requests.moc"
