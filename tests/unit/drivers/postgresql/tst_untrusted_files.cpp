// Can the database's user make root hang on a file, or choose another user or directory?

#include "drivers/postgresql/config/postgresql_settings.h"
#include "drivers/postgresql/config/server_config.h"
#include "drivers/postgresql/config/untrusted_files.h"
#include "drivers/postgresql/files/data_directory.h"

#include <QDir>
#include <QTemporaryDir>
#include <QTest>

#include <sys/stat.h>
#include <unistd.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

class TestUntrustedFiles : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void init() { m_directory = std::make_unique<QTemporaryDir>(); }

    void readingStopsAtTheLimits_data()
    {
        QTest::addColumn<QByteArray>("text");
        QTest::newRow("a pipe") << QByteArray("include 'pipe'\n");
        QTest::newRow("a device") << QByteArray("include '/dev/zero'\n");
        QTest::newRow("a large file") << QByteArray(kUntrustedFileBytesMax + 1, '#');
        QTest::newRow("a file that includes itself") << QByteArray("include 'conf'\n").repeated(10);
    }

    void readingStopsAtTheLimits()
    {
        QFETCH(QByteArray, text);
        QCOMPARE(::mkfifo(QFile::encodeName(path(u"pipe"_s)).constData(), 0600), 0);
        write(u"conf"_s, text);
        QVERIFY(!ServerConfig(path(u"conf"_s), {}).readError().isEmpty());
    }

    void theOwnerOfALinkControlsThePath()
    {
        write(u"file"_s, {});
        QVERIFY(QFile::link(path(u"file"_s), path(u"planted"_s)));
        QVERIFY(QFile::link(path(u"planted"_s), path(u"of-root"_s)));
        if (!give(u"file"_s, kVictim) || !give(u"planted"_s, kDatabase))
            QSKIP("only root can give files away");
        QCOMPARE(findUserControllingPath(path(u"file"_s)), kVictim);
        QCOMPARE(findUserControllingPath(path(u"planted"_s)), kDatabase);
        QCOMPARE(findUserControllingPath(path(u"of-root"_s)), kDatabase);
    }

    void rootMakesNoDirectoryThatTheDatabaseUserNames()
    {
        write(u"conf"_s, {});
        QVERIFY(QDir().mkpath(path(u"own"_s)));
        if (!give(u"conf"_s, kDatabase) || !give(u"own"_s, kDatabase))
            QSKIP("only root can give files away");
        PostgresqlSettings settings;
        settings.configFileOutsideDataDirectory = path(u"conf"_s);
        settings.ownerAccount = Account();
        settings.ownerAccount->uid = kDatabase;
        settings.dataDirectory = path(u"own/15/main"_s);
        QVERIFY(settings.pathValidationError().isEmpty());
        settings.dataDirectory = path(u"cron.d"_s);
        QVERIFY(settings.pathValidationError().remedy.contains(u"install -d"));
        // An included file can name the directory even if root owns the main one.
        QVERIFY(give(u"conf"_s, 0));
        settings.dataDirectory = u"/no such; directory"_s;
        QVERIFY(settings.pathValidationError().remedy.endsWith(u" '/no such; directory'"));
        QVERIFY(settings.pathValidationError().what.contains(settings.dataDirectory));
    }

    void aFileThatOthersCanWriteDoesNotCountAsRoots()
    {
        write(u"conf"_s, "text");
        if (!give(u"conf"_s, kDatabase))
            QSKIP("only root can give files away");
        QVERIFY(QFile::setPermissions(path(u"conf"_s), QFile::ReadOwner));
        QCOMPARE(readFileIfOnlyRootWrites(path(u"conf"_s)), QByteArray());
        QVERIFY(give(u"conf"_s, 0));
        QCOMPARE(readFileIfOnlyRootWrites(path(u"conf"_s)), "text"_ba);
        QVERIFY(QFile::setPermissions(path(u"conf"_s), QFile::WriteGroup));
        QCOMPARE(readFileIfOnlyRootWrites(path(u"conf"_s)), QByteArray());
    }

    void pipesAndHugeFilesInTheDataDirectoryAreRefused()
    {
        for (const QString &name : {u"PG_VERSION"_s, u"postmaster.pid"_s, u"backup_label"_s,
                 u"postgresql.auto.conf"_s, u"standby.signal"_s})
            QCOMPARE(::mkfifo(QFile::encodeName(path(name)).constData(), 0600), 0);
        const DataDirectory data(m_directory->path(), {});
        QCOMPARE(data.majorVersion(), 0);
        QVERIFY(!data.readPostmasterInfo());
        QCOMPARE(data.backupStartWalFile(), QString());
        QVERIFY(!data.updateAutoConf({}));
        QVERIFY(data.setStandbySignal(true));
        write(u"pg_hba.conf"_s, {});
        QVERIFY(QFile::resize(path(u"pg_hba.conf"_s), 100 * kUntrustedFileBytesMax));
        QVERIFY(!addRequiredHbaRules(path(u"pg_hba.conf"_s), u"postgres"_s, {}));
    }

private:
    static constexpr uid_t kDatabase = 64001;
    static constexpr uid_t kVictim = 64002;

    [[nodiscard]] QString path(const QString &name) const { return m_directory->filePath(name); }
    [[nodiscard]] bool give(const QString &name, uid_t user) const
    {
        return ::lchown(QFile::encodeName(path(name)).constData(), user, user) == 0;
    }
    void write(const QString &name, const QByteArray &text) const
    {
        QFile file(path(name));
        QVERIFY(file.open(QIODevice::WriteOnly));
        QCOMPARE(file.write(text), text.size());
    }

    std::unique_ptr<QTemporaryDir> m_directory;
};

} // namespace clustd::drivers

QTEST_APPLESS_MAIN(clustd::drivers::TestUntrustedFiles)
#include "tst_untrusted_files.moc"
