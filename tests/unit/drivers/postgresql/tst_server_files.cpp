// What a PostgreSQL server has on disk tells what it is: settings, control data, WAL.

#include "drivers/postgresql/config/installation_locator.h"
#include "drivers/postgresql/config/server_config.h"
#include "drivers/postgresql/files/control_data.h"
#include "drivers/postgresql/files/wal_end.h"
#include "drivers/postgresql/server/server_options.h"
#include "drivers/postgresql/server/server_parameters.h"

#include <QDir>
#include <QFile>
#include <QTemporaryDir>
#include <QTest>

#include <cstring>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

class TestServerFiles : public QObject
{
    Q_OBJECT

    QTemporaryDir m_folder;
    static constexpr quint64 kSegment = 16ULL << 20U;

    QString write(const QString &name, const QByteArray &text)
    {
        QString path = m_folder.filePath(name);
        [&] {
            QVERIFY(QDir().mkpath(QFileInfo(path).path()));
            QFile file(path);
            QVERIFY(file.open(QIODevice::WriteOnly));
            QCOMPARE(file.write(text), text.size());
        }();
        return path;
    }
    /// A file of WAL whose first page names @p position.
    void writeWal(const QString &name, quint64 position)
    {
        QByteArray page(40, '\0');
        std::memcpy(page.data() + 8, &position, sizeof position);
        write(u"pg_wal/"_s + name, page);
    }
    static ControlData control(int connections)
    {
        ControlData data;
        data.minHotStandbySettings[u"max_connections"_s] = connections;
        return data;
    }

private Q_SLOTS:
    void aDelayOrAWeakCommitIsUnsafeForSynchronousReplication()
    {
        const auto isUnsafe = [](const QByteArray &line) {
            const ServerConfig config = ServerConfig::fromText(line + '\n');
            return hasWeakSynchronousCommit(config) || hasReplayDelay(config);
        };
        QVERIFY(!isUnsafe("work_mem = 8MB"));
        QVERIFY(!isUnsafe("recovery_min_apply_delay = '0min'"));
        QVERIFY(!isUnsafe("synchronous_commit = remote_apply"));
        QVERIFY(isUnsafe("recovery_min_apply_delay = '1h'"));
        QVERIFY(isUnsafe("recovery_min_apply_delay = '0.5h'"));
        QVERIFY(isUnsafe("synchronous_commit = local"));
    }

    void settingsAreReadAsTheServerReadsThem()
    {
        const QString file = write(u"postgresql.conf"_s,
            "#port = 1\nPort=5433 # the second\ndata_directory '/srv/it''s'\nport = 5434\n"
            "include_dir 'conf.d'\ninclude_if_exists = 'none.conf'\ninclude 'more/own.conf'\n"
            "listen_addresses = ''\n");
        write(u"conf.d/20-b.conf"_s, "port = 5436\nwork_mem = 8MB\n");
        write(u"conf.d/10-a.conf"_s, "port = 5435\n");
        write(u"conf.d/30-c.conf.off"_s, "port = 1\n");
        write(u"more/own.conf"_s, "hba_file = '/srv/hba.conf'\ninclude 'own.conf'\n");
        ServerConfig config(file, {});
        QCOMPARE(config.intValue(u"port"_s, 0), 5436);
        QCOMPARE(config.value(u"data_directory"_s), u"/srv/it's"_s);
        QCOMPARE(config.value(u"hba_file"_s), u"/srv/hba.conf"_s);
        QVERIFY(config.contains(u"listen_addresses"_s) && !config.contains(u"wal_level"_s));
        write(u"data/postgresql.auto.conf"_s, "port = '5437'\n");
        config.readAutoConf(m_folder.filePath(u"data"_s));
        QCOMPARE(config.intValue(u"port"_s, 0), 5437);
        QCOMPARE(ServerConfig(m_folder.filePath(u"none"_s), {}).intValue(u"port"_s, 7), 7);
    }

    void parametersComeAndGoWithTheFile()
    {
        PostgresqlSettings settings;
        settings.dataDirectory = m_folder.filePath(u"own"_s);
        settings.serverParameters
            = {{u"Work_Mem"_s, u"8MB"_s}, {u"log_line_prefix"_s, u"a\\b'c\nd"_s}};
        write(u"own/postgresql.auto.conf"_s, "clustd.parameters = 'jit,work_mem'\njit = 'off'\n");
        const DataDirectory::AutoConfSettings lines = autoConfChangesForParameters(settings);
        QCOMPARE(lines[u"work_mem"_s], u"8MB"_s);
        QVERIFY(lines.contains(u"jit"_s) && lines[u"jit"_s].isEmpty());
        QVERIFY(lines[u"wal_keep_size"_s].chopped(2).toInt() >= 512);
        QVERIFY(DataDirectory(settings.dataDirectory, std::nullopt).updateAutoConf(lines));
        ServerConfig config(m_folder.filePath(u"own/postgresql.auto.conf"_s), {});
        QVERIFY(!config.contains(u"jit"_s));
        QCOMPARE(config.value(u"clustd.parameters"_s),
            u"log_line_prefix,max_slot_wal_keep_size,wal_keep_size,work_mem"_s);
        // What somebody has set in postgresql.conf stays.
        write(u"own/postgresql.conf"_s, "wal_keep_size = 3GB\n");
        QVERIFY(autoConfChangesForParameters(settings).value(u"wal_keep_size"_s).isEmpty());
    }

    void controlDataNameWhatAReplicaNeeds()
    {
        const QStringList lines{u"Database system identifier:           7721968849635991634"_s,
            u"Database cluster state:               in archive recovery"_s,
            u"Latest checkpoint location:           1/1500830"_s,
            u"Latest checkpoint's TimeLineID:       2"_s, u"wal_level setting:    replica"_s,
            u"max_connections setting:              200"_s,
            u"max_locks_per_xact setting:           64"_s,
            u"Bytes per WAL segment:                16777216"_s};
        const auto data = ControlData::fromLines(lines);
        QVERIFY(data);
        QCOMPARE(data->systemIdentifier, u"7721968849635991634"_s);
        QCOMPARE(data->checkpointLsn, 0x101500830ULL);
        QCOMPARE(data->minHotStandbySettings.value(u"max_connections"_s), 200);
        QVERIFY(!data->lastRanAsPrimary());
        QVERIFY(!ControlData::fromLines({u"pg_controldata: could not open file"_s}));
    }

    void theNewestWalIsThatOfTheNewestTimeline()
    {
        const DataDirectory folder(m_folder.path(), {});
        QVERIFY(!WalFile::findNewestInUse(folder, kSegment));
        writeWal(u"000000010000000000000009"_s, 9 * kSegment);
        writeWal(u"000000020000000000000007"_s, 7 * kSegment);
        writeWal(u"000000020000000100000000"_s, 256 * kSegment);
        writeWal(u"000000020000000100000001"_s, 3 * kSegment); // Kept for later
        const auto last = WalFile::findNewestInUse(folder, kSegment);
        QVERIFY(last);
        QCOMPARE(last->timeline, 2U);
        QCOMPARE(last->startLsn, 256 * kSegment);
        QCOMPARE(last->name(), u"000000020000000100000000"_s);
        write(u"pg_wal/00000002.history"_s, "1\t0/3000148\tno recovery target specified\n");
        QCOMPARE(readNewestTimelineStartLsn(folder), 0x3000148ULL);

        ControlData reached;
        reached.walSegmentSize = kSegment;
        reached.timeline = 1;
        reached.minRecoveryLsn = 0x3000148;
        QCOMPARE(findOwnTimeline(folder, reached), std::optional(2U));
        reached.checkpointLsn = 0x3000148; // Timeline 2 lacks this checkpoint.
        QCOMPARE(findOwnTimeline(folder, reached), std::optional(1U));
    }

    void aRecordEndsBehindTheHeadersThatItCrosses_data()
    {
        QTest::addColumn<QString>("from");
        QTest::addColumn<int>("size");
        QTest::addColumn<QString>("kind");
        QTest::addColumn<quint64>("end");
        QTest::newRow("aligned") << u"0/01B37868"_s << 405 << u"COMMIT"_s << 0x1b37a00ULL;
        QTest::newRow("next page") << u"0/01B39FF8"_s << 16 << u"INSERT"_s << 0x1b3a020ULL;
        QTest::newRow("next file") << u"0/01FFFFF8"_s << 16 << u"INSERT"_s << 0x2000030ULL;
        QTest::newRow("fills its page") << u"0/01B39FF8"_s << 8 << u"INSERT"_s << 0x1b3a000ULL;
        QTest::newRow("leaves its file") << u"0/01B37868"_s << 24 << u"SWITCH"_s << 0x2000000ULL;
    }
    void aRecordEndsBehindTheHeadersThatItCrosses()
    {
        QFETCH(QString, from);
        QFETCH(int, size);
        QFETCH(QString, kind);
        QFETCH(quint64, end);
        const WalFile file{1, kSegment, kSegment};
        const QString line
            = u"rmgr: Heap        len (rec/tot):     59/%1, tx:        724, lsn: %2, "
              u"prev 0/01B377E8, desc: %3 off 108 flags 0x00"_s.arg(size, 6)
                  .arg(from, kind);
        QCOMPARE(file.parseWaldumpRecordEndLsn(line), std::optional(end));
        QVERIFY(!file.parseWaldumpRecordEndLsn(u"first record is after 0/1000000, at 0/1000028"_s));
    }

    void whatAReplicaCannotLiveWithIsOutweighed()
    {
        ServerConfig config(
            write(u"bad.conf"_s,
                "wal_level = minimal\nmax_wal_senders = 0\nsynchronous_commit = off\n"
                "recovery_target_time = '2020-01-01'\nmax_connections = 100\n"),
            {});
        PostgresqlSettings settings;
        settings.isSynchronous = true;
        const QStringList replica
            = serverCommandLineOptions(ServerStartMode::Replica, settings, config, control(200));
        for (const char *option : {"hot_standby=on", "wal_level=replica", "max_wal_senders=10",
                 "synchronous_commit=on", "recovery_target_time=", "max_connections=200"})
            QVERIFY2(replica.contains(QString::fromLatin1(option)), option);
        const QStringList primary
            = serverCommandLineOptions(ServerStartMode::Primary, settings, config, control(200));
        QVERIFY(!primary.contains(u"max_connections=200"_s));
        // Whoever restores to a moment has named it there.
        const QStringList restored = serverCommandLineOptions(
            ServerStartMode::PointInTimeRecovery, settings, config, control(200));
        QVERIFY(!restored.contains(u"recovery_target_time="_s));
        QCOMPARE(describeSettingsLowerThanPrimary(config, control(200)),
            QStringList{u"max_connections is 100 here and 200 on the primary"_s});
        QVERIFY(describeSettingsLowerThanPrimary(config, control(50)).isEmpty());
        config.set(u"synchronous_commit"_s, u"remote_apply"_s);
        QVERIFY(serverCommandLineOptions(ServerStartMode::Primary, settings, config, control(1))
                    .contains(u"synchronous_commit=remote_apply"_s));
    }

    void programsAreFoundWhereThePackagesHaveThem_data()
    {
        QTest::addColumn<QStringList>("files");
        QTest::addColumn<QString>("data");
        QTest::addColumn<QString>("programs");
        const QString debian = u"usr/lib/postgresql/15/bin/postgres"_s;
        const QString other = u"usr/pgsql-16/bin/postgres"_s;
        const QString redHat = u"usr/pgsql-15/bin/postgres"_s;
        const QString only = u"usr/bin/postgres"_s;
        const auto row
            = [](const char *name, const QStringList &files, const QString &data,
                  const QString &programs) { QTest::newRow(name) << files << data << programs; };
        row("Debian", {debian}, u"/var/lib/postgresql/15/main"_s, u"/usr/lib/postgresql/15/bin"_s);
        row("by the path", {redHat, other}, u"/var/lib/pgsql/15/data"_s, u"/usr/pgsql-15/bin"_s);
        row("by the data", {redHat, other}, u"/srv/db"_s, u"/usr/pgsql-15/bin"_s);
        row("the newest", {redHat, other}, u"/srv/none"_s, u"/usr/pgsql-16/bin"_s);
        row("Red Hat's own", {only}, u"/var/lib/pgsql/data"_s, u"/usr/bin"_s);
        row("of another version", {only, other}, u"/srv/db"_s, u"/usr/bin"_s);
        row("none", {}, u"/srv/db"_s, u"/usr/lib/postgresql/15/bin"_s);
    }
    void programsAreFoundWhereThePackagesHaveThem()
    {
        QFETCH(QStringList, files);
        QFETCH(QString, data);
        const QString root = QString::fromLatin1(QTest::currentDataTag()) + u'/';
        write(root + u"srv/db/PG_VERSION"_s, "15\n");
        for (const QString &file : files)
            QVERIFY(
                QFile::setPermissions(write(root + file, {}), QFile::ReadOwner | QFile::ExeOwner));
        QTEST(InstallationLocator(m_folder.filePath(root)).findBinDirectory(data, {}), "programs");
    }

    void whatStartsAServerAtBootIsFound()
    {
        const QString unit = InstallationLocator::redHatSystemdUnit(u"/var/lib/pgsql/15/data"_s);
        QCOMPARE(unit, u"postgresql-15.service"_s);
        QCOMPARE(InstallationLocator::redHatSystemdUnit(u"/var/lib/pgsql/data"_s),
            u"postgresql.service"_s);
        QCOMPARE(InstallationLocator::redHatSystemdUnit(u"/srv/pgsql/15/data"_s), QString());
        const InstallationLocator places(m_folder.path());
        QVERIFY(!places.isUnitEnabled(unit));
        const QString wants = u"etc/systemd/system/multi-user.target.wants/"_s;
        QVERIFY(QDir(m_folder.path()).mkpath(wants));
        QVERIFY(QFile::link(u"/usr/lib/systemd/system/"_s + unit, m_folder.filePath(wants + unit)));
        QVERIFY(places.isUnitEnabled(unit));
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestServerFiles)
#include "tst_server_files.moc"
