// Does clustd notice a full disk and a lost slot, and keep autovacuum working on old versions?

#include "config/config_loader.h"
#include "drivers/postgresql/monitors/server_health_monitor.h"
#include "drivers/postgresql/monitors/third_party_slot_monitor.h"
#include "drivers/postgresql/sql/psql_session.h"
#include "unit/config/sample_config.h"

#include <QTemporaryDir>
#include <QTest>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

const QString kLost = u"slot-lost"_s;
const QString kUnused = u"slot-unused"_s;

/// The slot monitor of the machine cm-1, with the latest message of each of its alarms.
struct WatchedServer
{
    WatchedServer()
    {
        QObject::connect(&monitor, &ThirdPartySlotMonitor::alarmed, &monitor,
            [this](const QString &code, const clustd::control::AlarmMessage &message) {
                alarms[code] = message;
            });
    }

    QTemporaryDir directory;
    PsqlSession local;
    PsqlSession primary;
    QMap<QString, clustd::control::AlarmMessage> alarms;
    ThirdPartySlotMonitor monitor{local, {u"c"_s, u"cm-1"_s, directory.path()}, u"db"_s, nullptr};
};

} // namespace

class TestServerUpkeep : public QObject
{
    Q_OBJECT

    /// Stands in for psql, and answers the query for all foreign slots with @p row, and that for
    /// the unused ones with the rows @p unused.
    static ChildSpec psqlWithSlot(const QString &row, const QStringList &unused = {})
    {
        const QString script = uR"(
            while read -r word rest; do
                case "$word $rest" in
                '\echo '*) echo "$rest" ;;
                *kept*) for slot; do echo "$slot"; done ;;
                *wal_status*) echo "$0" ;;
                esac
            done)"_s;
        ChildSpec spec;
        spec.argv = QStringList{u"/bin/sh"_s, u"-c"_s, script, row} + unused;
        return spec;
    }

private Q_SLOTS:
    void aFullDiskIsReportedWhileTheServerIsDown()
    {
        const QTemporaryDir directory;
        PostgresqlSettings settings;
        settings.dataDirectory = directory.path();
        PsqlSession session;
        qint64 available = 0;
        ServerHealthMonitor watch(session, {}, settings, nullptr, [&available](const QString &) {
            return DiskSpace{u"/srv"_s, available, 1000, 900};
        });
        QStringList texts;
        connect(&watch, &ServerHealthMonitor::alarmed, this,
            [&texts](const QString &code, const clustd::control::AlarmMessage &what) {
                if (code == u"disk-nearly-full")
                    texts += what.text();
            });
        const QList<QTimer *> timers = watch.findChildren<QTimer *>();
        for (QTimer *timer : timers)
            timer->setInterval(1); // This does not start a stopped timer.

        QTRY_COMPARE(texts.size(), 1);
        QVERIFY(texts.constLast().startsWith(u"/srv has 0 % free"));
        watch.startPolling(false);
        watch.stopPolling();
        QCOMPARE(texts.size(), 1);
        available = 50; // This is half of the space outside the reserve.
        QTRY_COMPARE(texts.size(), 2);
        QCOMPARE(texts.constLast(), QString());
    }

    void aSlotThatTheServerHasInvalidatedIsLost()
    {
        WatchedServer server;

        server.local.setPsqlCommand(psqlWithSlot(u"debezium|logical||lost"_s));
        server.monitor.syncFromPrimary(u"cm-1"_s, server.local);
        QTRY_VERIFY(server.alarms[kLost].text().contains(u"debezium has fallen behind"));

        server.local.setPsqlCommand(psqlWithSlot(u"debezium|logical|0/3A|idle"_s));
        server.monitor.syncFromPrimary(u"cm-1"_s, server.local);
        QTRY_VERIFY(server.alarms[kLost].text().contains(u"idle_replication_slot_timeout"));

        server.local.setPsqlCommand(psqlWithSlot(u"debezium|logical|0/3A|reserved"_s));
        server.monitor.syncFromPrimary(u"cm-1"_s, server.local);
        QTRY_COMPARE(server.alarms[kLost].text(), QString());
    }

    /// Each machine raises this alarm, and a remedy without a place is shown for that machine.
    void theRemedyForAMissingSlotNamesTheNewPrimary()
    {
        WatchedServer server;
        server.local.setPsqlCommand(psqlWithSlot({}));
        server.primary.setPsqlCommand(psqlWithSlot(u"other|logical|0/3A|reserved"_s));

        server.monitor.recordLocalPrimarySlots({u"debezium"_s});
        server.monitor.syncFromPrimary(u"cm-2"_s, server.primary);

        QTRY_VERIFY(server.alarms[kLost].remedy.startsWith(u"create it on cm-2;"));
    }

    /// The slot's client follows the primary, so starting it would not free the WAL on a replica.
    void aReplicaIsToldToDropItsOwnSlots()
    {
        WatchedServer server;
        const QString slot = u"debezium|logical|0/3A|reserved"_s;
        const QString invalidated = u"audit|logical||lost"_s;
        server.local.setPsqlCommand(psqlWithSlot({}, {slot, invalidated}));
        server.primary.setPsqlCommand(psqlWithSlot(slot));

        server.monitor.syncFromPrimary(u"cm-2"_s, server.primary);

        QTRY_VERIFY(server.alarms[kUnused].fact.endsWith(u"retains WAL here"));
        QVERIFY(server.alarms[kUnused].remedy.contains(
            u"this replica, SELECT pg_drop_replication_slot('debezium'), "
            u"pg_drop_replication_slot('audit') on"));

        server.local.setPsqlCommand(psqlWithSlot({}, {invalidated}));
        server.monitor.syncFromPrimary(u"cm-2"_s, server.primary);
        QTRY_VERIFY(server.alarms[kUnused].fact.endsWith(u"audit, which is left over here"));
    }

    /// Debian's own value names a directory in /run, which is missing after a reboot.
    void oldDebianClustersKeepStatisticsInTheDataDirectory_data()
    {
        QTest::addColumn<QByteArray>("keys");
        QTest::addColumn<bool>("isSet");
        QTest::newRow("13") << QByteArray("cluster: 13/unit-test") << true;
        QTest::newRow("14") << QByteArray("cluster: 14/unit-test") << true;
        QTest::newRow("15 refuses the setting") << QByteArray("cluster: 15/unit-test") << false;
        QTest::newRow("the user's value wins")
            << QByteArray("cluster: 14/unit-test, parameters: {stats_temp_directory: /srv}")
            << false;
    }

    void oldDebianClustersKeepStatisticsInTheDataDirectory()
    {
        QFETCH(QByteArray, keys);
        QFETCH(bool, isSet);
        const config::Loaded loaded = config::parseConfig(
            config::kSample + "drivers: [{name: db, type: postgresql, " + keys + "}]\n",
            u"test.yml"_s);
        QVERIFY(loaded.config);
        const auto &settings = loaded.config->drivers.front().own.as<PostgresqlSettings>();
        QCOMPARE(
            settings.serverProcessSettings.run.argv.contains(u"stats_temp_directory=pg_stat_tmp"_s),
            isSet);
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestServerUpkeep)
#include "tst_server_upkeep.moc"
