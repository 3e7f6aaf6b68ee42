// What does clustd make of what a primary, a backup program and a pooler have set and say?

#include "drivers/pgbouncer/pooler_config.h"
#include "drivers/postgresql/config/wal_archive_directories.h"
#include "drivers/postgresql/files/repair_problem.h"
#include "drivers/postgresql/monitors/replica_lag_monitor.h"
#include "drivers/postgresql/primary/primary_settings_sync.h"
#include "drivers/postgresql/primary/synchronous_standbys.h"
#include "drivers/postgresql/server/server_parameters.h"

#include <QDir>
#include <QFile>
#include <QTemporaryDir>
#include <QTest>

#include <unistd.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

class TestNeighbours : public QObject
{
    Q_OBJECT

    QTemporaryDir m_root;

    void write(const QString &name, const QByteArray &text)
    {
        QFile file(m_root.filePath(name));
        QVERIFY(QDir().mkpath(QFileInfo(file).path()) && file.open(QIODevice::WriteOnly));
        file.write(text);
    }

private Q_SLOTS:
    void whatTheMasterHasWrittenOutweighsAReceiverThatStandsStill()
    {
        constexpr qint64 kMegabyte = 1 << 20;
        ReplicaLagMonitor watch(u"cm-2"_s, 16 * kMegabyte, nullptr);
        const ReplicaLagMonitor::WalProgress frozen{
            true, true, kMegabyte, kMegabyte, kMegabyte, {}, false};
        watch.recordProgress(frozen);
        QVERIFY(!watch.isMaxLagExceeded());
        Topology topology;
        topology.master = u"cm-1"_s;
        topology.masterWritePosition = 60 * kMegabyte;
        watch.setTopology(topology);
        watch.recordProgress(frozen);
        QVERIFY(watch.isMaxLagExceeded());
        QCOMPARE(watch.replayLagBytes(), std::optional(59 * kMegabyte));
    }

    void aReplicaTakesOverChangesButNothingOfOneMachine()
    {
        const auto before = ServerConfig::fromText("jit = 'off'\nshared_buffers = '1GB'\n");
        const auto now = ServerConfig::fromText(
            "shared_buffers = '1GB'\nwork_mem = '8MB'\narchive_command = ''\n"
            "ssl_cert_file = 'cm-1.pem'\nprimary_conninfo = 'host=a'\nmax_wal_size = '2GB'\n");
        const auto own = ServerConfig::fromText(
            "jit = 'off'\nshared_buffers = '4GB'\nclustd.parameters = 'max_wal_size'\n");
        const DataDirectory::AutoConfSettings changes = autoConfChangesToApply(before, now, own);
        QCOMPARE(changes.keys(), QStringList({u"archive_command"_s, u"jit"_s, u"work_mem"_s}));
        QVERIFY(changes[u"jit"_s].isNull());
        QVERIFY(!changes[u"archive_command"_s].isNull());
        QCOMPARE(changes[u"work_mem"_s], u"8MB"_s);
    }

    void sslIsNotEnabledWithoutItsFiles()
    {
        const auto none = ServerConfig::fromText({});
        const auto now = ServerConfig::fromText(
            "ssl = 'on'\nssl_cert_file = 'a.pem'\nssl_key_file = 'a.key'\njit = 'off'\n");
        QCOMPARE(autoConfChangesToApply(none, now, none).keys(), QStringList{u"jit"_s});
    }

    void subscribersWaitFromTheLaunchUnlessTheUserDecides()
    {
        const QString name = u"synchronized_standby_slots"_s;
        const auto none = ServerConfig::fromText("");
        const auto ours = ServerConfig::fromText("synchronized_standby_slots = 'clustd_cm_2'");
        const auto users = ServerConfig::fromText("synchronized_standby_slots = 'clustd_a, b'");
        const auto isRemoved = [&name](const DataDirectory::AutoConfSettings &lines) {
            return lines.contains(name) && lines.value(name).isNull();
        };
        for (const ServerConfig &config : {none, ours})
            QCOMPARE(slotSettingsForLaunch(true, config, none).value(name),
                u"clustd_awaiting_replicas"_s);
        QVERIFY(isRemoved(slotSettingsForLaunch(false, ours, none)));
        QVERIFY(isRemoved(slotSettingsForLaunch(true, ours, users)));
        QVERIFY(!slotSettingsForLaunch(true, users, none).contains(name));
    }

    void onlyARemedyAsksTheOperatorToAct()
    {
        QCOMPARE(RepairProblem().alarm().text(), QString());
        QVERIFY(RepairProblem{u"a -> b: no such link"_s}.alarm().text().contains(
            u"is repairing the replica"));
        const RepairProblem full{u"the disk is full"_s, u"make room"_s};
        QCOMPARE(full.alarm().text(),
            u"the disk is full. This machine cannot become master. To fix: make room"_s);
    }

    void aPoolerSettingThatIsNoNumberIsNotZero()
    {
        QCOMPARE(PoolerConfig({u"tcp_keepidle|0|0|yes"_s}, {}).recommendedChanges().size(), 1);
        QVERIFY(PoolerConfig({u"tcp_keepidle"_s}, {}).recommendedChanges().isEmpty());
    }

    void foldersOfBackupProgramsAreFoundInTheirFiles()
    {
        write(u"etc/pgbackrest.conf"_s,
            "[global]\nrepo1-type=s3\nrepo1-path=/bucket\nrepo2-path = /srv/backups\n"
            "repo3-host=far\nrepo3-path=/far\n#spool-path=/no\n");
        Account user;
        user.uid = ::geteuid();
        user.gid = ::getegid();
        user.home = "/home";
        QCOMPARE(walArchiveDirectories(
                     u"pgbackrest --log-path=/srv/log archive-push %p"_s, {}, m_root.path()),
            QStringList({u"/srv/log"_s, u"/var/spool/pgbackrest"_s, u"/srv/backups"_s}));
        write(u"home/.walg.json"_s, "{\"WALG_FILE_PREFIX\": \"/srv/wal\"}");
        QCOMPARE(walArchiveDirectories(u"wal-g wal-push %p"_s, user, m_root.path()),
            QStringList{u"/srv/wal"_s});
        QVERIFY(walArchiveDirectories(u"true"_s, user, m_root.path()).isEmpty());
    }

    void unsuitablePoolerSettingsAreNamed_data()
    {
        QTest::addColumn<QStringList>("lines");
        QTest::addColumn<QStringList>("databases");
        QTest::addColumn<QString>("remedy");
        const auto database = [](const char *name, const char *mode) {
            return u"%1|10.0.0.1|5432|%1||20|0|0|%2|0|0|0|0"_s.arg(
                QLatin1StringView(name), QLatin1StringView(mode));
        };
        const QString session = u"pool_mode|session|session|yes"_s;
        const QString transaction = u"pool_mode|transaction|session|yes"_s;
        const QString console = database("pgbouncer", "statement");
        const QStringList all;
        QTest::newRow("shared port")
            << QStringList{u"so_reuseport|1|0|no"_s} << all << u"so_reuseport = 0"_s;
        QTest::newRow("keepalives off")
            << QStringList{u"tcp_keepalive|0|1|yes"_s, u"tcp_keepidle|1|0|yes"_s} << all
            << u"tcp_keepalive = 1"_s;
        QTest::newRow("session mode") << QStringList{session, console} << all << u"pool_mode"_s;
        QTest::newRow("overridden by the database")
            << QStringList{session, console, database("shop", "transaction")} << all << QString();
        QTest::newRow("a database named session")
            << QStringList{transaction, database("session", "")} << all << QString();
        const QStringList mixed{transaction, database("shop", ""), database("jobs", "session")};
        QTest::newRow("one database in session mode") << mixed << all << u"pool_mode"_s;
        QTest::newRow("which is not paused") << mixed << QStringList{u"shop"_s} << QString();
    }

    void unsuitablePoolerSettingsAreNamed()
    {
        QFETCH(QStringList, lines);
        QFETCH(QStringList, databases);
        QFETCH(QString, remedy);
        const auto changes = PoolerConfig(lines, databases).recommendedChanges();
        QCOMPARE(changes.size(), remedy.isEmpty() ? 0 : 1);
        QVERIFY(changes.isEmpty() || changes.first().remedy.contains(remedy));
    }

    void aLongNameIsCutAsTheServerCutsIt()
    {
        QCOMPARE(SynchronousStandbys::formatStandbyNames({{u"a"_s, QString(64, u'b')}, 1}),
            u"ANY 1 (\"a\", \"%1\")"_s.arg(QString(63, u'b')));
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestNeighbours)
#include "tst_neighbours.moc"
