// The files of a server that clustd reads and writes beside people and other programs.

#include "drivers/postgresql/files/data_directory.h"

#include <QDir>
#include <QFile>
#include <QFileInfo>
#include <QProcess>
#include <QTemporaryDir>
#include <QTest>

#include <tuple>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

class TestDataDirectory : public QObject
{
    Q_OBJECT

    QTemporaryDir m_folder;

    QString write(const QString &name, const QByteArray &text)
    {
        QFile file(m_folder.filePath(name));
        [&] { QVERIFY(file.open(QIODevice::WriteOnly)); }();
        file.write(text);
        return file.fileName();
    }
    QByteArray read(const QString &name)
    {
        QFile file(m_folder.filePath(name));
        return file.open(QIODevice::ReadOnly) ? file.readAll() : QByteArray();
    }

private Q_SLOTS:
    void replicasAreAdmittedOnce()
    {
        const QString file = write(u"pg_hba.conf"_s, "# mine\nlocal all all peer\n");
        QVERIFY(*addRequiredHbaRules(file, u"postgres"_s, {}));
        QVERIFY(!*addRequiredHbaRules(file, u"postgres"_s, {}));
        const QByteArray text = read(u"pg_hba.conf"_s);
        QVERIFY(text.contains("host replication,postgres clustd all scram-sha-256\n"));
        QVERIFY(text.endsWith("# mine\nlocal all all peer\n"));
        QVERIFY(!addRequiredHbaRules(m_folder.filePath(u"none/pg_hba.conf"_s), u"postgres"_s, {}));
        // What stands above them outweighs them.
        write(u"pg_hba.conf"_s, "host all all all reject\n" + text);
        QVERIFY(*addRequiredHbaRules(file, u"postgres"_s, {}));
        // The mark alone lets nobody in.
        write(u"pg_hba.conf"_s, text.left(text.indexOf('\n') + 1) + "local all all peer\n");
        QVERIFY(*addRequiredHbaRules(file, u"postgres"_s, {}));
    }

    void anAccessFileKeepsItsPlaceAndMode()
    {
        const QString file = write(u"rules"_s, "local all all peer\n");
        QVERIFY(
            QFile::setPermissions(file, QFile::ReadOwner | QFile::WriteOwner | QFile::ReadGroup));
        const auto mode = QFile::permissions(file);
        QVERIFY(QFile::link(file, m_folder.filePath(u"link"_s)));
        QVERIFY(*addRequiredHbaRules(m_folder.filePath(u"link"_s), u"postgres"_s, {}));
        QVERIFY(QFileInfo(m_folder.filePath(u"link"_s)).isSymLink());
        QVERIFY(read(u"rules"_s).contains("clustd"));
        QCOMPARE(QFile::permissions(file), mode);
    }

    void aRestoreEndsWhereAReplicaBegins()
    {
        QVERIFY(QDir(m_folder.path()).mkpath(u"restored"_s));
        const DataDirectory folder(m_folder.filePath(u"restored"_s), std::nullopt);
        write(u"restored/recovery.signal"_s, {});
        QVERIFY(folder.isPointInTimeRecoveryPending());
        QVERIFY(folder.setStandbySignal(true));
        QVERIFY(folder.setStandbySignal(false)); // As PostgreSQL does it when it promotes
        QVERIFY(!folder.isPointInTimeRecoveryPending());
    }

    void anotherProcessWithItsNumberIsNoServer()
    {
        for (const QString &name : {u"served"_s, u"other"_s}) {
            QVERIFY(QDir(m_folder.path()).mkpath(name));
            write(name + u"/PG_VERSION"_s, "15\n");
        }
        const DataDirectory folder(m_folder.filePath(u"served"_s), std::nullopt);
        const QString other = m_folder.filePath(u"other"_s);
        const std::tuple<QString, QString, bool> cases[]{{u"postgres"_s, folder.path(), true},
            {u"/usr/bin/postmaster"_s, folder.path() + u'/', true},
            {u"postgres"_s, m_folder.path(), true}, // That of its settings
            {u"postgres"_s, other, false}, {u"nginx"_s, folder.path(), false}};
        for (const auto &[program, named, isServed] : cases) {
            QProcess process;
            process.start(u"bash"_s,
                {u"-c"_s, u"exec -a \"$0\" sh -c 'echo; read x' sh -D \"$1\""_s, program, named});
            QVERIFY(process.waitForReadyRead());
            write(u"served/postmaster.pid"_s, QByteArray::number(process.processId()) + '\n');
            QCOMPARE(folder.isServerRunning(), isServed);
            process.kill();
            QVERIFY(process.waitForFinished());
            QVERIFY(!folder.isServerRunning());
        }
    }

    void theSystemStartsItNoMore()
    {
        const QString file = write(u"start.conf"_s, "# auto, manual or disabled\n\nauto\n");
        QVERIFY(*disableDebianAutoStart(file, {}));
        QCOMPARE(read(u"start.conf"_s), "# auto, manual or disabled\n\nmanual\n"_ba);
        QVERIFY(!*disableDebianAutoStart(file, {}));
        // Debian takes both of these for 'auto'.
        QVERIFY(*disableDebianAutoStart(m_folder.filePath(u"none"_s), {}));
        QCOMPARE(read(u"none"_s), "manual\n"_ba);
        QVERIFY(*disableDebianAutoStart(write(u"start.conf"_s, "auto # at boot\n"), {}));
        QCOMPARE(read(u"start.conf"_s), "manual # at boot\n"_ba);
    }

    void onlyClustdsOwnSettingsChangeBesideThoseOfPeople()
    {
        write(u"postgresql.auto.conf"_s,
            "# Do not edit\nwork_mem = '8MB'\nprimary_conninfo = 'host=a'\n");
        const DataDirectory folder(m_folder.path(), std::nullopt);
        QVERIFY(folder.updateAutoConf({{u"primary_conninfo"_s, u"host=b passfile='x'"_s}}));
        QCOMPARE(read(u"postgresql.auto.conf"_s),
            "# Do not edit\nwork_mem = '8MB'\nprimary_conninfo = 'host=b passfile=''x'''\n"_ba);
        QVERIFY(folder.updateAutoConf({{u"primary_conninfo"_s, u"a\\b\nc"_s}}));
        QVERIFY(read(u"postgresql.auto.conf"_s).endsWith("primary_conninfo = 'a\\\\b\\nc'\n"));
        QVERIFY(folder.updateAutoConf({{u"primary_conninfo"_s, QString()}}));
        QCOMPARE(read(u"postgresql.auto.conf"_s), "# Do not edit\nwork_mem = '8MB'\n"_ba);
    }

    void timelinesWithoutWalAreForgotten()
    {
        QVERIFY(QDir(m_folder.path()).mkpath(u"pg_wal"_s));
        for (const char *name : {"00000002.history", "00000003.history", "00000004.history",
                 "000000030000000000000001"})
            write(u"pg_wal/"_s + QString::fromLatin1(name), "1\t0/3000028\tparted\n");
        DataDirectory(m_folder.path(), std::nullopt).removeUnusedTimelineHistories(2);
        QCOMPARE(QDir(m_folder.filePath(u"pg_wal"_s)).entryList({u"*.history"_s}),
            QStringList({u"00000002.history"_s, u"00000003.history"_s}));
    }

    void aRewoundDirectoryNamesItsFirstWalFile()
    {
        QVERIFY(QDir(m_folder.path()).mkpath(u"rewound/pg_wal"_s));
        const DataDirectory folder(m_folder.filePath(u"rewound"_s), std::nullopt);
        const auto file = [](int number) {
            return u"rewound/pg_wal/0000000100000000%1"_s.arg(number, 8, 16, '0'_L1);
        };
        for (int number : {1, 2, 3, 4})
            write(file(number), "sixteen bytes ..");
        write(u"rewound/backup_label"_s,
            "START WAL LOCATION: 0/28 (file 000000010000000000000002)\nCHECKPOINT LOCATION: 0/2\n");
        QCOMPARE(folder.backupStartWalFile(), u"000000010000000000000002"_s);
        QCOMPARE(folder.walSegmentSize(), quint64(16));
    }

    void aServerIsUpWhenItTakesConnections()
    {
        QVERIFY(QDir(m_folder.path()).mkpath(u"pid"_s));
        const DataDirectory folder(m_folder.filePath(u"pid"_s), std::nullopt);
        QVERIFY(!folder.readPostmasterInfo());
        write(u"pid/postmaster.pid"_s, "812\n/srv\n1\n5433\n/run/pg\n*\n 1 2\nstarting\n");
        QVERIFY(!folder.readPostmasterInfo()->isAcceptingConnections);
        write(u"pid/postmaster.pid"_s, "812\n/srv\n1\n5433\n/run/pg\n*\n 1 2\nstandby \n");
        QVERIFY(folder.readPostmasterInfo()->isAcceptingConnections);
        QCOMPARE(folder.readPostmasterInfo()->port, quint16(5433));
        QCOMPARE(folder.readPostmasterInfo()->socketDirectory, u"/run/pg"_s);
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestDataDirectory)
#include "tst_data_directory.moc"
