// Do the commands that promise to change nothing keep that promise? The configuration gains a
// Compose project whose containers are missing, and a stand-in plays Docker.

#include "support/daemon_cluster.h"

#include <QDirIterator>
#include <QFile>
#include <QTest>

using namespace Qt::Literals::StringLiterals;
using clustd::test::CommandResult;
using clustd::test::DaemonCluster;

class TestDaemonReadOnly : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void nothingChanges()
    {
        const QTemporaryDir docker;
        QVERIFY(QDir(docker.path()).mkpath(u"all"_s) && QDir(docker.path()).mkpath(u"project"_s));
        for (const QString &name : {u"docker"_s, u"docker-compose"_s})
            QVERIFY(QFile::copy(
                QFINDTESTDATA("../../unit/drivers/container/docker"), docker.filePath(name)));
        write(docker.filePath(u"project/name"_s), "web");
        write(docker.filePath(u"image-tiny"_s), {});
        write(docker.filePath(u"config"_s), "services:\n  app:\n    image: tiny\n");
        const QByteArray path = qgetenv("PATH");
        const auto restore = qScopeGuard([&path] { qputenv("PATH", path); });
        qputenv("PATH", QFile::encodeName(docker.path()) + ':' + path);

        DaemonCluster::Options options;
        options.machines = 1;
        DaemonCluster cluster(options);
        QCOMPARE(cluster.startOnFirst(), QString());
        cluster.replaceInConfig(0, u"drivers:\n"_s,
            u"drivers:\n  - {name: web, type: container, compose: %1/project}\n"_s.arg(
                docker.path()));

        const QTemporaryDir reports;
        const QStringList lines{u"status"_s, u"links"_s, u"events"_s, u"doctor"_s,
            u"check --file-only"_s, u"reload --dry-run"_s, u"apply --dry-run"_s,
            u"report --output "_s + reports.filePath(u"report.tar.gz"_s)};
        const QMap<QString, QByteArray> before = filesIn(cluster.folder());
        for (const QString &line : lines) {
            const CommandResult result = cluster.command(0, line.split(u' '));
            QVERIFY2(result.code == 0 || result.code == 1, line.toUtf8() + result.err);
            QVERIFY2(QDir(docker.filePath(u"all"_s)).isEmpty(), qPrintable(line));
            QVERIFY2(filesIn(cluster.folder()) == before, qPrintable(line));
        }
        // Only this command says that it creates missing containers.
        QCOMPARE(cluster.command(0, {u"check"_s}).code, 0);
        QVERIFY(!QDir(docker.filePath(u"all"_s)).isEmpty());
    }

private:
    static void write(const QString &path, const QByteArray &text)
    {
        QFile file(path);
        QVERIFY(file.open(QIODevice::WriteOnly));
        QCOMPARE(file.write(text), text.size());
    }

    /// The configuration and the join key. The running daemon writes the other files by itself.
    static QMap<QString, QByteArray> filesIn(const QString &folder)
    {
        QMap<QString, QByteArray> files;
        QDirIterator all(folder, {u"*.yml"_s, u"*.old"_s, u"join-*"_s, u"admissions"_s},
            QDir::Files, QDirIterator::Subdirectories);
        while (all.hasNext()) {
            if (QFile file(all.next()); file.open(QIODevice::ReadOnly))
                files[file.fileName()] = file.readAll();
        }
        return files;
    }
};

QTEST_GUILESS_MAIN(TestDaemonReadOnly)
#include "tst_daemon_read_only.moc"
