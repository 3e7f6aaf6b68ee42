// Does clustd recognize a server's unit, and provide its socket directories, in any layout?

#include "drivers/postgresql/server/socket_directories.h"
#include "drivers/postgresql/server/unit_definition.h"

#include <QTemporaryDir>
#include <QTest>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

class TestServerLayouts : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void aUnitNamesItsDataDirectory_data()
    {
        QTest::addColumn<QString>("command");
        QTest::addColumn<QString>("directory");
        const auto row = [](const char *name, const char *command, const char *directory) {
            QTest::newRow(name) << QString::fromLatin1(command) << QString::fromLatin1(directory);
        };
        row("Red Hat", "/usr/bin/postmaster -D ${PGDATA}", "/my data");
        row("Arch", "/usr/bin/postgres -D ${PGROOT}/data", "/pg/data");
        row("only PGDATA", "/opt/postgres", "/my data");
        row("the option overrides PGDATA", "postgres -D/other -p 5433", "/other");
        row("pg_ctl", "/usr/bin/pg_ctl --pgdata=/other start -w", "/other");
        row("a shell", "/bin/sh -c exec postgres -D \"$$PGROOT\" >log", "/pg");
        row("a backup", "/usr/bin/pg_basebackup -U postgres -D /other", "");
        row("a reload", "/usr/bin/pg_ctl reload", "");
        row("an exporter", "/usr/bin/postgres_exporter", "");
    }

    void aUnitNamesItsDataDirectory()
    {
        QFETCH(QString, command);
        const QList<UnitDefinition> units = UnitDefinition::parseAll(
            u"Id=old.service\nLoadState=masked\n\nId=db.service\nLoadState=loaded\n"
            u"Environment=\"PGDATA=/my data\" PGROOT=/pg\n"
            u"ExecStart={ path=x ; argv[]=%1 ; ignore_errors=no ; pid=0 }\n"_s.arg(command));
        QCOMPARE(units.size(), 1);
        QTEST(units.first().dataDirectory(), "directory");
    }

    void rootCreatesOnlyTheDirectoriesOfPostgresql()
    {
        QCOMPARE(findReservedRuntimeDirectory(u"/var/run/postgresql/a"_s), u"/run/postgresql"_s);
        QCOMPARE(findReservedRuntimeDirectory(u"/run/pgsql-17"_s), u"/run/pgsql-17"_s);
        QCOMPARE(findReservedRuntimeDirectory(u"/run/tmpfiles.d"_s), QString());
        QCOMPARE(findReservedRuntimeDirectory(u"/etc/run/postgresql"_s), QString());
    }

    void everySocketDirectoryIsCreated()
    {
        const QTemporaryDir folder;
        const QStringList paths{folder.filePath(u"a/b"_s), folder.filePath(u"c, d"_s)};
        ServerConfig config = ServerConfig::fromText({});
        QCOMPARE(listSocketDirectories(config), QStringList{u"/run/postgresql"_s});
        config.set(
            u"unix_socket_directories"_s, u"%1 , ., @name, \"%2\""_s.arg(paths[0], paths[1]));
        QCOMPARE(listSocketDirectories(config), paths);
        createSocketDirectories({}, config);
        for (const QString &path : paths)
            QVERIFY(QFileInfo(path).permission(QFile::ExeOther));
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestServerLayouts)
#include "tst_server_layouts.moc"
