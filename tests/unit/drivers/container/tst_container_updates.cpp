// Is a missed update of files or images reported, and nothing else?

#include "drivers/container/container_updates.h"

#include <QDir>
#include <QTemporaryDir>
#include <QTest>

#include <memory>

using namespace clustd::drivers;
using namespace Qt::Literals::StringLiterals;

class TestContainerUpdates : public QObject
{
    Q_OBJECT

    std::unique_ptr<QTemporaryDir> m_directory;
    QByteArray m_path;
    ContainerUpdates m_project;

    void write(const QString &name, const QByteArray &text) const
    {
        QFile file(m_directory->filePath(name));
        QVERIFY(file.open(QIODevice::WriteOnly));
        QVERIFY(file.setPermissions(QFile::ReadOwner | QFile::WriteOwner | QFile::ExeOwner));
        file.write(text);
    }
    void define(const QByteArray &app, const QByteArray &db = "1") const
    {
        write(u"compose.yaml"_s,
            "services:\n  app:\n    user: " + app + "\n  db:\n    user: " + db + '\n');
    }
    [[nodiscard]] Finding fault() const
    {
        return m_project.compareFiles({u"c1"_s}).value_or(Finding());
    }

private Q_SLOTS:
    void init()
    {
        m_directory = std::make_unique<QTemporaryDir>();
        m_path = qgetenv("PATH");
        qputenv("PATH", m_directory->path().toLocal8Bit() + ':' + m_path);
        qputenv("DOCKER_HOST", "unix://" + m_directory->filePath(u"socket"_s).toLocal8Bit());
        for (const QString &name : {u"docker"_s, u"docker-compose"_s})
            write(name,
                "#!/bin/sh\n"
                "cd \"${0%/*}\"; case $* in\n"
                "*'-f - config'*) cat >/dev/null; echo app resolved ;;\n"
                "*--hash*) echo app unresolved ;;\n"
                "*config-hash*) cat label ;;\n"
                "*config) cat compose.yaml; echo \"$OF_THE_SHELL\" ;;\n"
                "*version*) echo 2.26.1 ;;\n"
                "container*) echo c1 sha256:1 docker.io/library/app ;;\n"
                "image*) cat images ;;\n"
                "esac\n");
        write(u"label"_s, "c1 app other\n");
        define("1");
        Container app;
        app.id = u"c1"_s;
        app.composeService = u"app"_s;
        app.createdAt = QDateTime::currentDateTimeUtc().addDays(-1);
        m_project = {u"web"_s, {}, {}, {app}};
        m_project.scope.place = m_project.settings.projectDirectory = m_directory->path();
    }

    void cleanup()
    {
        qputenv("PATH", m_path);
        qunsetenv("OF_THE_SHELL");
    }

    void newerFilesCountUnlessTheResolvedHashMatches()
    {
        m_project.settings.composeOptions = {u"-p"_s, u"shop"_s};
        QCOMPARE(fault().health, Health::Fault);
        QVERIFY(fault().remedy.contains(u"compose -p shop up --no-start --force-recreate app'"));
        write(u"label"_s, ""); // Docker gives no answer.
        QCOMPARE(fault().what, QString());
        write(u"label"_s, "c1 app resolved\n");
        QCOMPARE(fault().what, QString());
    }

    void withShellVariablesOnlyAChangeOfTheServiceCounts()
    {
        QDateTime &createdAt = m_project.containers.first().createdAt;
        createdAt = createdAt.addDays(2);
        QCOMPARE(fault().what, QString());
        createdAt = createdAt.addDays(-2);
        define("1", "2");
        QCOMPARE(fault().what, QString());
        define("2");
        QCOMPARE(fault().health, Health::Fault);
        QVERIFY(fault().what.startsWith(u"the containers of app are older than the files"));
        write(u"compose.yaml"_s, "services:\n  app:\n    user: 1\n");
        qputenv("OF_THE_SHELL", "    hostname: mine");
        QCOMPARE(fault().what, QString());
    }

    void theFaultIsNewAfterTheContainersHaveRun()
    {
        const QString before = fault().what;
        m_project.containers.first().startedAt = QDateTime::currentDateTimeUtc();
        QVERIFY(fault().what != before);
    }

    void aRunningContainerCountsIfItWasStartedWithOlderSettings()
    {
        ContainerUpdates::Files files = m_project.followFiles({});
        QVERIFY(files.warning.value_or(Finding()).remedy.contains(u"up --no-start"));
        Container &app = m_project.containers.first();
        app.pid = 1;
        app.startedAt = app.createdAt;
        files = m_project.followFiles(files);
        QVERIFY(!files.warning);
        app.startedAt = app.createdAt.addDays(2);
        files = m_project.followFiles(files);
        QVERIFY(files.warning.value_or(Finding()).remedy.endsWith(u"up -d' on this machine"));
        write(u"label"_s, "c1 app resolved\n");
        QVERIFY(!m_project.followFiles(files).warning);
    }

    void aNewerImageIsAWarning()
    {
        write(u"images"_s, R"({"Id": "sha256:1", "Created": "1", "RepoTags": ["app:latest"]})");
        QVERIFY(!m_project.compareImages().warning);
        write(u"images"_s, R"({"Id": "sha256:2", "Created": "2", "RepoTags": ["app:latest"]})");
        QCOMPARE(m_project.compareImages().warning.value_or(Finding()).health, Health::Warning);
    }

    void onlyAPulledImageHasDigests()
    {
        const auto digests = [this](const QByteArray &more) {
            write(
                u"images"_s, R"({"Id": "sha256:1", "RepoDigests": ["app@sha256:1"])" + more + '}');
            return ServiceImage::fromLine(m_project.compareImages().report.images.value(0)).digests;
        };
        QCOMPARE(digests(""), QStringList(u"1"_s));
        QCOMPARE(digests(R"(, "Comment": "Imported from -")"), QStringList());
        QCOMPARE(digests(R"(, "Config": {"Labels": {"com.docker.compose.project": "web"}})"),
            QStringList());
        QCOMPARE(
            digests(R"(, "Config": {"Labels": {"com.docker.compose.image.builder": "classic"}})"),
            QStringList());
    }
};

QTEST_GUILESS_MAIN(TestContainerUpdates)
#include "tst_container_updates.moc"
