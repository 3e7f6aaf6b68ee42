// Do the commands that promise to change nothing keep that promise? The configuration gains a
// Compose project whose containers are missing, and a stand-in plays Docker. Units, and
// the questions that are asked only under systemd, are covered by tst_systemd_growing.py.

#include "integration/daemon/empty_hosts.h"

#include <QDirIterator>
#include <QFile>
#include <QTcpServer>
#include <QTest>

using namespace Qt::Literals::StringLiterals;
using clustd::test::CommandResult;
using clustd::test::DaemonCluster;
using clustd::test::EmptyHosts;

class TestDaemonReadOnly : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void cleanup() { qputenv("PATH", m_path); }

    void nothingChanges()
    {
        const QTemporaryDir docker;
        useStandIn(docker);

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

    /// Both commands examine the drivers before they give up, because the port is in use.
    void aRefusedInitOrJoinChangesNothing()
    {
        const QTemporaryDir inviter;
        useStandIn(inviter);
        EmptyHosts hosts(3);
        const auto initWords = [&](int i) {
            return QStringList{u"init"_s, u"--compose"_s, inviter.filePath(u"project"_s),
                u"--address"_s, hosts.member(i), u"--machine"_s, hosts.member(1 - i),
                u"--machine"_s, hosts.member(2)};
        };
        const CommandResult made = hosts.clustd(0, initWords(0));
        QVERIFY2(made.code == 0, made.err.constData());
        hosts.start(0);
        const QList<QStringList> lines = hosts.invite();
        QCOMPARE(lines.size(), 2);

        const QTemporaryDir docker;
        useStandIn(docker);
        QTcpServer occupant;
        QVERIFY(occupant.listen(
            QHostAddress(u"127.0.0.2"_s), hosts.member(1).section(u':', -1).toUShort()));
        for (const QStringList &words : {initWords(1), lines.at(0)}) {
            QFile::remove(docker.filePath(u"calls"_s));
            const CommandResult result = hosts.clustd(1, words);
            QVERIFY2(
                result.code == 1 && result.err.contains("nothing was"), result.err.constData());
            QVERIFY2(QFile::exists(docker.filePath(u"calls"_s)), "Docker was not examined");
            QVERIFY2(QDir(docker.filePath(u"all"_s)).isEmpty(), qPrintable(words.at(0)));
            QCOMPARE(filesIn(QFileInfo(hosts.file(1)).path(), {}).keys(), QStringList());
        }
        occupant.close();
        QCOMPARE(hosts.clustd(1, lines.at(0)).code, 0); // The join token is still valid.
    }

private:
    const QByteArray m_path = qgetenv("PATH");

    /// Programs that start from now on find a Docker of their own in @p docker.
    void useStandIn(const QTemporaryDir &docker) const
    {
        QVERIFY(QDir(docker.path()).mkpath(u"all"_s) && QDir(docker.path()).mkpath(u"project"_s));
        for (const QString &name : {u"docker"_s, u"docker-compose"_s})
            QVERIFY(QFile::copy(
                QFINDTESTDATA("../../unit/drivers/container/docker"), docker.filePath(name)));
        write(docker.filePath(u"project/name"_s), "web");
        write(docker.filePath(u"image-tiny"_s), {});
        write(docker.filePath(u"config"_s), "services:\n  app:\n    image: tiny\n");
        write(docker.filePath(u"project/compose.yml"_s), "services:\n  app:\n    image: tiny\n");
        qputenv("PATH", QFile::encodeName(docker.path()) + ':' + m_path);
    }

    static void write(const QString &path, const QByteArray &text)
    {
        QFile file(path);
        QVERIFY(file.open(QIODevice::WriteOnly));
        QCOMPARE(file.write(text), text.size());
    }

    /// By default the configuration and the join key. The running daemon writes the other files by
    /// itself.
    static QMap<QString, QByteArray> filesIn(const QString &folder,
        const QStringList &patterns = {u"*.yml"_s, u"*.old"_s, u"join-*"_s, u"admissions"_s})
    {
        QMap<QString, QByteArray> files;
        QDirIterator all(folder, patterns, QDir::Files, QDirIterator::Subdirectories);
        while (all.hasNext()) {
            if (QFile file(all.next()); file.open(QIODevice::ReadOnly))
                files[file.fileName()] = file.readAll();
        }
        return files;
    }
};

QTEST_GUILESS_MAIN(TestDaemonReadOnly)
#include "tst_daemon_read_only.moc"
