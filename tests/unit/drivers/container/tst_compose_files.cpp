// Does the container driver follow the Compose files, and does it create a container only with the
// values that its variables had?

#include "drivers/container/compose_project.h"
#include "drivers/container/container_updates.h"
#include "drivers/container/service_hashes.h"
#include "unit/drivers/container/container_fixture.h"

#include <QSignalSpy>
#include <QTest>

using namespace clustd;
using namespace clustd::drivers;
using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

class TestComposeFiles : public QObject, ContainerFixture
{
    Q_OBJECT

    static constexpr const char *kServices
        = "services:\n  web-db-1:\n    image: tiny\n  web-app-1:\n    image: tiny\n";

    /// Lets the driver see the application's container with this hash, and then removes it.
    void pruneApplication(const QByteArray &hash)
    {
        create(u"web-app-1"_s, "no", "web");
        write(u"all/web-app-1/hash"_s, hash);
        QCOMPARE(m_hand->stop(), u"ok"_s);
        QVERIFY(QDir(path(u"all/web-app-1"_s)).removeRecursively());
    }

private Q_SLOTS:
    void init()
    {
        setUp();
        write(u"image-tiny"_s);
    }
    void cleanup() { tearDown(); }

    /// The files have the format that commit 2a97f500 writes.
    void opensStoredHashes()
    {
        write(u"stack.hashes"_s, "app 4f2a\ndb 91c0\n");
        write(u"stack.reproducible"_s, "db 91c0\n");
        ProcessScope scope;
        scope.place = path(u"."_s);
        const ServiceHashes hashes(scope, u"stack"_s);
        QCOMPARE(hashes.of(u"app"_s), u"4f2a"_s);
        QVERIFY(!hashes.isReproducible(u"app"_s));
        QVERIFY(hashes.isReproducible(u"db"_s));
    }

    void readsTheRestartPolicy_data()
    {
        QTest::addColumn<QString>("keys");
        QTest::addColumn<QString>("policy");
        QTest::newRow("none") << u"image: app"_s << QString();
        QTest::newRow("no") << u"restart: \"no\""_s << QString();
        QTest::newRow("unless-stopped") << u"restart: unless-stopped"_s << u"unless-stopped"_s;
        QTest::newRow("with attempts") << u"restart: on-failure:3"_s << u"on-failure"_s;
        QTest::newRow("deploy") << u"deploy:\n      restart_policy:\n        condition: any\n"
                                   u"    restart: 'no'"_s
                                << u"always"_s;
        QTest::newRow("a variable") << u"environment:\n      restart: always"_s << QString();
    }

    void readsTheRestartPolicy()
    {
        QFETCH(QString, keys);
        QFETCH(QString, policy);
        const auto project
            = ComposeProject::parse((u"services:\n  app:\n    "_s + keys).split(u'\n'));
        QCOMPARE(project.services.size(), 1);
        QCOMPARE(project.services.first().restartPolicy, policy);
    }

    void aJobIsAServiceWhoseCompletionIsAwaited()
    {
        const auto project
            = ComposeProject::parse({u"services:"_s, u"  db: {}"_s, u"  init.1: {}"_s, u"  web:"_s,
                u"    depends_on:"_s, u"      db:"_s, u"        condition: service_healthy"_s,
                u"      init.1:"_s, u"        condition: service_completed_successfully"_s});
        QCOMPARE(project.services.size(), 3);
        for (const ComposeProject::Service &service : project.services)
            QCOMPARE(service.isJob, service.name == u"init.1");
    }

    /// An updater has copied the policy "no", which clustd had set.
    void thePolicyOfTheFileIsAppliedAndStored()
    {
        makeProject("web");
        write(u"config"_s, kServices + "    restart: always\n"_ba);
        for (const QString &name : {u"web-db-1"_s, u"web-app-1"_s})
            create(name, "no", "web");
        QCOMPARE(m_hand->start(), u"ok"_s);
        const pid_t first = pidOf(u"web-app-1"_s);
        QCOMPARE(::kill(first, SIGKILL), 0); // The stand-in reports the exit code 0.
        QTRY_VERIFY_WITH_TIMEOUT(
            pidOf(u"web-app-1"_s) != first && isRunning(u"web-app-1"_s), 20000);
        QVERIFY(read(u"web.containers"_s).contains("web-app-1 always"));
    }

    void aCrashOnAFullDiskIsAFailureWithDockersReason()
    {
        makeBot("always");
        QCOMPARE(m_hand->start(), u"ok"_s);
        QSignalSpy ended(m_hand->driver.get(), &Driver::ended);
        write(u"full"_s);
        QCOMPARE(::kill(pidOf(u"bot"_s), SIGKILL), 0);
        QTRY_COMPARE_WITH_TIMEOUT(ended.size(), 1, 30000);
        QCOMPARE(ended[0][0].toString(),
            u"Docker cannot start bot: Error response from daemon: no space left on device"_s);
        QVERIFY(m_hand->output.filter(u"was stopped"_s).isEmpty());
    }

    void aContainerIsCreatedOnlyWithItsVariables_data()
    {
        QTest::addColumn<QByteArray>("entry");
        QTest::addColumn<QByteArray>("envFile");
        QTest::addColumn<QByteArray>("hash"); // The files alone give "plain".
        QTest::addColumn<bool>("isCreated");
        QTest::newRow("from the shell") << "${SECRET}"_ba
                                        << ""_ba
                                        << "shell"_ba << false;
        QTest::newRow("without braces") << "$SECRET"_ba
                                        << ""_ba
                                        << "shell"_ba << false;
        QTest::newRow("instead of a default") << "${SECRET:-x}"_ba
                                              << ""_ba
                                              << "shell"_ba << false;
        QTest::newRow("passed through") << "null"_ba
                                        << ""_ba
                                        << "shell"_ba << false;
        QTest::newRow("empty in .env") << "${SECRET}"_ba
                                       << "SECRET=\n"_ba
                                       << "shell"_ba << false;
        QTest::newRow("never created") << "${SECRET}"_ba
                                       << ""_ba
                                       << ""_ba << false;
        QTest::newRow("never set") << "${SECRET}"_ba
                                   << ""_ba
                                   << "plain"_ba << true;
        QTest::newRow("a default") << "${SECRET:-x}"_ba
                                   << ""_ba
                                   << "plain"_ba << true;
        QTest::newRow("a default, never created") << "${SECRET:-x}"_ba
                                                  << ""_ba
                                                  << ""_ba << true;
        QTest::newRow("in .env") << "${SECRET}"_ba
                                 << "SECRET=x\n"_ba
                                 << "older"_ba << true;
        QTest::newRow("no variable") << "$$SECRET"_ba
                                     << ""_ba
                                     << "older"_ba << true;
    }

    void aContainerIsCreatedOnlyWithItsVariables()
    {
        QFETCH(QByteArray, entry);
        QFETCH(QByteArray, envFile);
        QFETCH(QByteArray, hash);
        QFETCH(bool, isCreated);
        makeProject("web");
        create(u"web-db-1"_s, "no", "web");
        const QByteArray file = kServices + "    environment:\n      SECRET: "_ba;
        const bool isBlank = envFile.isEmpty() && (entry == "${SECRET}" || entry == "$SECRET");
        write(u"config"_s,
            (isBlank ? "level=warning msg=The \\\"SECRET\\\" variable is not set." : "") + "\n"_ba
                + file + (entry == "null" ? "null\n" : "x\n"));
        write(u"uninterpolated"_s, file + entry + '\n');
        write(u"hashes"_s, "web-app-1 plain\n");
        write(u"folder/.env"_s, envFile);
        pruneApplication(hash);

        const QString refusal = u"containers of web-app-1, because it has no value for SECRET"_s;
        const QString fault = lacking();
        QVERIFY2(isCreated ? fault.isEmpty() : fault.contains(refusal), qPrintable(fault));
        QCOMPARE(QDir(path(u"all/web-app-1"_s)).exists(), isCreated);
        QVERIFY(QDir(path(u"all/web-app-1"_s)).removeRecursively());
        const QString started = m_hand->start();
        QVERIFY2(isCreated ? started == u"ok" : started.contains(refusal), qPrintable(started));
        QCOMPARE(isRunning(u"web-app-1"_s), isCreated);
    }

    void theVariablesOfAnExistingContainerBlockNothing()
    {
        makeProject("web");
        create(u"web-app-1"_s, "no", "web");
        const QByteArray file = kServices + "    user: $NAME\n"_ba;
        write(u"config"_s, "The NAME variable is not set.\n" + file);
        write(u"uninterpolated"_s, file);
        QCOMPARE(m_hand->start(), u"ok"_s);
        QVERIFY(isRunning(u"web-db-1"_s) && isRunning(u"web-app-1"_s));
    }

    void anOptionalVariableBlocksNothingAfterTheFilesHaveChanged()
    {
        makeProject("web");
        write(u"config"_s, kServices);
        for (const QString &file : {u"uninterpolated"_s, u"folder/compose.yml"_s})
            write(file, kServices + "    user: ${NAME:-app}\n"_ba);
        write(u"hashes"_s, "web-app-1 plain\n");
        pruneApplication("plain");
        Container application;
        application.composeService = u"web-app-1"_s;
        ContainerUpdates::of(m_hand->config, m_hand->scope, {}, {application})
            .recordReproducibleServices();
        write(u"hashes"_s, "web-app-1 newer\n");
        QCOMPARE(m_hand->start(), u"ok"_s);
        QVERIFY(isRunning(u"web-app-1"_s));
    }

    void aStartNeedsNoRegistry_data()
    {
        QTest::addColumn<bool>("hasImage");
        QTest::addColumn<bool>("hasContainer");
        QTest::newRow("the image is here") << true << false;
        QTest::newRow("the containers are here") << false << true;
        QTest::newRow("neither") << false << false;
    }

    void aStartNeedsNoRegistry()
    {
        QFETCH(bool, hasImage);
        QFETCH(bool, hasContainer);
        makeProject("web");
        write(u"config"_s, kServices);
        write(u"folder/compose.yml"_s); // It is newer than the containers.
        write(u"offline"_s);
        create(u"web-db-1"_s, "no", "web");
        if (hasContainer)
            create(u"web-app-1"_s, "no", "web");
        QVERIFY(hasImage || QFile::remove(path(u"image-tiny"_s)));
        const QString started = m_hand->start();
        QVERIFY2(hasImage || hasContainer ? started == u"ok" : started.endsWith(u"no registry"),
            qPrintable(started));
    }
};

QTEST_GUILESS_MAIN(TestComposeFiles)
#include "tst_compose_files.moc"
