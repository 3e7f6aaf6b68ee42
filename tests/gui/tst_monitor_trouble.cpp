// Is the monitor of use in the moments for which one opens it, and careful with tokens and clicks?
// clazy:excludeall=lambda-in-connect (each context object here ends before what the lambda writes)

#include "common/headline.h"
#include "common/troubles.h"
#include "gui/timeline_fixture.h"
#include "support/daemon_cluster.h"
#include "tables/machines_view.h"
#include "timeline/timeline_view.h"
#include "unit/control/sample_status.h"
#include "window/connect_dialog.h"
#include "window/header_view.h"
#include "window/header_words.h"
#include "window/known_clusters.h"
#include "window/main_window.h"
#include "window/sole_monitor.h"

#include <QClipboard>
#include <QLineEdit>
#include <QMessageBox>
#include <QPushButton>
#include <QSettings>
#include <QSignalSpy>
#include <QTemporaryDir>
#include <QTest>

#include <csignal>

using namespace clustd;
using namespace clustd::monitor;
using namespace Qt::Literals::StringLiterals;
using clustd::test::DaemonCluster;
using clustd::test::kWait;

class TestMonitorTrouble : public QObject
{
    Q_OBJECT

    static crypto::Credentials tokenFor(const DaemonCluster &daemons, const QString &role)
    {
        return *crypto::parseToken(daemons.command(0, {u"token"_s, role, u"gui"_s}).out.trimmed());
    }

    static QUrl addressOf(const DaemonCluster &daemons, int i)
    {
        return QUrl(u"ws://127.0.0.1:%1"_s.arg(daemons.port(i)));
    }

private Q_SLOTS:
    void aSilentMachineIsLeftAndTheOthersAreRemembered()
    {
        DaemonCluster daemons({});
        QCOMPARE(daemons.startOnFirst(), QString());
        const crypto::Credentials token = tokenFor(daemons, u"observer"_s);
        QSettings settings(daemons.folder() + u"/settings.ini"_s, QSettings::IniFormat);
        const auto open = [&](MainWindow &window) {
            window.known()->open(
                {{}, u"clustd"_s, {addressOf(daemons, 2).toString()}, u"/gui.token"_s},
                {{addressOf(daemons, 2)}, token.clone()});
        };
        MainWindow window(&settings);
        open(window);
        QTRY_VERIFY_WITH_TIMEOUT(window.header()->headline().contains(u"cm-1 is master"), kWait);
        QStringList whileOld;
        QStringList notices;
        bool wasLost = false; // The link has run into its own, long timeout.
        const QObject here;
        const Cluster *cluster = window.book().at(0);
        connect(cluster, &Cluster::stateChanged, &here, [&] {
            if (cluster->isStale())
                whileOld << window.header()->headline();
            wasLost = wasLost || cluster->state() == ConnectionState::Lost;
        });
        connect(window.tray(), &Tray::noticed, &here,
            [&notices](const QString &, const QString &text) { notices << text; });
        daemons.signalGuard(2, SIGSTOP);
        daemons.signalChild(2, SIGSTOP);
        QTRY_VERIFY_WITH_TIMEOUT(cluster->status()->self != u"cm-3" && !cluster->isStale(), kWait);
        QVERIFY(!wasLost);
        QVERIFY2(whileOld.value(0).contains(u"cm-1 was master"), qPrintable(whileOld.value(0)));

        MainWindow later(&settings);
        open(later);
        QTRY_VERIFY_WITH_TIMEOUT(later.header()->headline().contains(u"cm-1 is master"), kWait);

        QCOMPARE(daemons.command(0, {u"switchover"_s, u"--to"_s, u"cm-2"_s}).code, 0);
        QTRY_VERIFY_WITH_TIMEOUT(notices.join(u'\n').contains(u"Switchover cm-1 → cm-2"), kWait);
    }

    void anUnlockedAdminSeesWhatDriversPrint()
    {
        DaemonCluster::Options options;
        options.machines = 1;
        options.drivers = [](int) {
            return u"drivers:\n  - {name: web, type: exec, start: 'echo it answers 500; false', stop: 'true'}\n"_s;
        };
        DaemonCluster daemons(options);
        daemons.startAll();
        ClusterBook book;
        const Cluster *cluster
            = book.add({}, {{addressOf(daemons, 0)}, tokenFor(daemons, u"observer"_s)});
        const auto says = [cluster](const QString &words) {
            const auto &status = cluster->status();
            return status && !status->nodes[0].drivers.empty()
                && control::withOutput({}, status->nodes[0].drivers[0].output).contains(words);
        };
        QTRY_VERIFY_WITH_TIMEOUT(says(u"admins only"_s), kWait);
        book.setAdmin(cluster, tokenFor(daemons, u"admin"_s));
        QTRY_VERIFY_WITH_TIMEOUT(says(u"it answers 500"_s), kWait);
        book.setAdmin(cluster, std::nullopt);
        QTRY_VERIFY_WITH_TIMEOUT(says(u"admins only"_s), kWait);

        // A token that is refused locks again, and the watching goes on.
        const auto keys
            = crypto::ClusterKeys::derive("another secret of another cluster 0123456789", "clustd");
        book.setAdmin(cluster, *keys->credentialsFor(crypto::PeerRole::Admin, "gui"));
        QTRY_VERIFY_WITH_TIMEOUT(!book.admin(cluster), kWait);
        QTRY_VERIFY_WITH_TIMEOUT(!cluster->connection()->server().isEmpty(), kWait);
    }

    void theHeadlineCountsFromTheFailureAndTellsNamesApart()
    {
        control::ClusterStatus status = control::sampleStatus();
        const QString begin = u"datenbank-rechenzentrum-frankfurt-"_s;
        for (control::NodeRow &node : status.nodes)
            node.id = begin + node.id + u"-primaer"_s;
        status.master = status.nodes[0].id;
        status.active = false;
        status.outage = {u"2026-01-01T13:00:00.000Z"_s, 31'000, status.nodes[2].id, u"web"_s};
        const Headline headline = Headline::of(status);
        QCOMPARE(headline.tone, Tone::Bad);
        QCOMPARE(headline.more, u"web failed on cm-3, starting on cm-1"_s);
        QCOMPARE(headline.since, status.outage->since);
    }

    void aMachineThatRefusesHasPower()
    {
        control::ClusterStatus status = control::sampleStatus();
        status.nodes[2].link = u"down"_s;
        status.nodes[2].detail = u"lost: Connection refused"_s;
        QVERIFY(troublesOf(status).at(0).text.endsWith(u"systemctl start clustd"));
    }

    void aLineThatIsCutSaysSo()
    {
        const QStringList parts{u"<b>first</b>"_s, u"a second part that is long"_s};
        QCOMPARE(fittedLine(parts, QFont(), 2000), parts.join(u" · "_s));
        const QString cut = fittedLine(parts, QFont(),
            QFontMetrics(QFont()).horizontalAdvance(u"first · a second part that"_s));
        QVERIFY2(cut.startsWith(u"<b>first</b> · a sec") && cut.endsWith(u'…'), qPrintable(cut));
    }

    void aPastedTokenIsNeverReadable_data()
    {
        QTest::addColumn<QString>("name");
        QTest::newRow("address") << u"address"_s;
        QTest::newRow("file") << u"tokenFile"_s;
    }
    void aPastedTokenIsNeverReadable()
    {
        QFETCH(QString, name);
        ConnectDialog dialog;
        auto *field = dialog.findChild<QLineEdit *>(name);
        field->setText(u"clustd2:3001"_s);
        field->selectAll();
        QApplication::clipboard()->setText(u"clustd2:observer:secret"_s);
        field->paste();
        QCOMPARE(field->text(), u"clustd2:3001"_s);
        QCOMPARE(dialog.findChild<QLineEdit *>(u"token"_s)->text(), u"clustd2:observer:secret"_s);
    }

    void findAndRemoveWorkFromAnywhere()
    {
        MainWindow window(nullptr);
        window.show();
        Cluster *cluster = window.book().add({u"key"_s, u"web"_s, {}, {}}, tests::nobody());
        QTest::keyClick(window.header(), Qt::Key_F, Qt::ControlModifier);
        QCOMPARE(window.focusWidget(), window.timeline()->searchField());
        window.showTab(1);
        window.header()->setFocus();
        QTest::keyClick(window.header(), Qt::Key_F, Qt::ControlModifier);
        QCOMPARE(window.focusWidget(), window.machines()->filterField());

        window.known()->askToRemove(cluster);
        const auto *question = window.findChild<QMessageBox *>();
        QVERIFY(question);
        question->defaultButton()->click();
        QCOMPARE(window.book().count(), 1);
    }

    void aSecondStartCallsTheFirst()
    {
        const QTemporaryDir folder;
        const SoleMonitor first(folder.path(), u"a.ini"_s);
        const QSignalSpy called(&first, &SoleMonitor::called);
        const SoleMonitor second(folder.path(), u"a.ini"_s);
        QVERIFY(first.isFirst() && !second.isFirst());
        QVERIFY(SoleMonitor(folder.path(), u"b.ini"_s).isFirst());
        QVERIFY(second.callFirst());
        QTRY_COMPARE(called.size(), 1);
    }
};

QTEST_MAIN(TestMonitorTrouble)
#include "tst_monitor_trouble.moc"
