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
        const QTemporaryDir directory;
        PsqlSession session;
        ThirdPartySlotMonitor watch(
            session, {u"c"_s, u"cm-1"_s, directory.path()}, u"db"_s, nullptr);
        QMap<QString, QString> alarms;
        connect(&watch, &ThirdPartySlotMonitor::alarmed, this,
            [&alarms](const QString &code, const clustd::control::AlarmMessage &what) {
                alarms[code] = what.text();
            });

        session.setPsqlCommand(psqlWithSlot(u"debezium|logical||lost"_s));
        watch.syncFromPrimary(u"cm-1"_s, session);
        QTRY_VERIFY(alarms.value(u"slot-lost"_s).contains(u"debezium has fallen behind"));

        session.setPsqlCommand(psqlWithSlot(u"debezium|logical|0/3A|idle"_s));
        watch.syncFromPrimary(u"cm-1"_s, session);
        QTRY_VERIFY(alarms.value(u"slot-lost"_s).contains(u"idle_replication_slot_timeout"));

        session.setPsqlCommand(psqlWithSlot(u"debezium|logical|0/3A|reserved"_s));
        watch.syncFromPrimary(u"cm-1"_s, session);
        QTRY_COMPARE(alarms.value(u"slot-lost"_s), QString());
    }

    /// Each machine raises this alarm, and a remedy without a place is shown for that machine.
    void theRemedyForAMissingSlotNamesTheNewPrimary()
    {
        const QTemporaryDir directory;
        PsqlSession local;
        PsqlSession primary;
        ThirdPartySlotMonitor watch(local, {u"c"_s, u"cm-1"_s, directory.path()}, u"db"_s, nullptr);
        QString remedy;
        connect(&watch, &ThirdPartySlotMonitor::alarmed, this,
            [&remedy](const QString &, const clustd::control::AlarmMessage &what) {
                remedy += what.remedy;
            });
        local.setPsqlCommand(psqlWithSlot({}));
        primary.setPsqlCommand(psqlWithSlot(u"other|logical|0/3A|reserved"_s));

        watch.recordLocalPrimarySlots({u"debezium"_s});
        watch.syncFromPrimary(u"cm-2"_s, primary);

        QTRY_VERIFY(remedy.startsWith(u"create it on cm-2;"));
    }

    /// The slot's client follows the primary, so starting it would not free the WAL on a replica.
    void aReplicaIsToldToDropTheSlotsThatStillRetainWal()
    {
        const QTemporaryDir directory;
        PsqlSession local;
        PsqlSession primary;
        ThirdPartySlotMonitor watch(local, {u"c"_s, u"cm-1"_s, directory.path()}, u"db"_s, nullptr);
        QString text;
        connect(&watch, &ThirdPartySlotMonitor::alarmed, this,
            [&text](const QString &, const clustd::control::AlarmMessage &what) {
                text += what.text();
            });
        const QString slot = u"debezium|logical|0/3A|reserved"_s;
        local.setPsqlCommand(psqlWithSlot({}, {slot, u"invalidated|logical||lost"_s}));
        primary.setPsqlCommand(psqlWithSlot(slot));

        watch.syncFromPrimary(u"cm-2"_s, primary);

        QTRY_VERIFY(text.contains(u"this replica, SELECT pg_drop_replication_slot('debezium')"));
        QVERIFY(!text.contains(u"invalidated"));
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
