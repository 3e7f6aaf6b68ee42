// Does exactly what is wanted run, whatever Docker does? A stand-in refuses, hangs and dies
// half-way.

#include "drivers/chain/machine_examination.h"
#include "drivers/container/compose_project.h"
#include "drivers/container/docker_command.h"
#include "drivers/contract/checked_start.h"
#include "drivers/processes/process_table.h"
#include "unit/drivers/container/container_fixture.h"

#include <QDir>
#include <QElapsedTimer>
#include <QFile>
#include <QProcess>
#include <QSignalSpy>
#include <QTcpServer>
#include <QTest>

#include <csignal>

using namespace clustd;
using namespace clustd::drivers;
using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

class TestContainerDriver : public QObject, ContainerFixture
{
    Q_OBJECT

private Q_SLOTS:
    void init() { setUp(); }
    void cleanup() { tearDown(); }

    void readsTheKeys_data()
    {
        QTest::addColumn<QByteArray>("keys");
        QTest::addColumn<QString>("says");
        QTest::newRow("a folder") << QByteArray("compose: /srv/web") << QString();
        QTest::newRow("a container") << QByteArray("container: web-app-1") << QString();
        QTest::newRow("neither") << QByteArray("check: 'true'") << u"is missing"_s;
        QTest::newRow("both") << QByteArray("compose: /srv/web, container: bot")
                              << u"cannot be combined with compose"_s;
        QTest::newRow("a file") << QByteArray("compose: /srv/web/compose.yaml")
                                << u"name its directory, /srv/web"_s;
        QTest::newRow("relative") << QByteArray("compose: web") << u"write the whole path"_s;
        QTest::newRow("no name") << QByteArray("container: my bot")
                                 << u"not a valid container name"_s;
    }

    void readsTheKeys()
    {
        QFETCH(QByteArray, keys);
        QFETCH(QString, says);
        const config::Loaded loaded = m_hand->read("{name: web, type: container, " + keys + "}");
        QCOMPARE(loaded.config.has_value(), says.isEmpty());
        QVERIFY2(loaded.faultText().contains(says), qPrintable(loaded.faultText()));
    }

    void startsWithoutAPolicyAndStops()
    {
        makeBot("unless-stopped");
        QCOMPARE(m_hand->start(), u"ok"_s);
        QVERIFY(isRunning(u"bot"_s));
        QCOMPARE(read(u"all/bot/policy"_s), QByteArray("no"));
        QCOMPARE(m_hand->check(), u"ok"_s);
        QCOMPARE(m_hand->stop(), u"ok"_s);
        QVERIFY(!isRunning(u"bot"_s));
    }

    void makesWhatAProjectLacks()
    {
        makeProject("web");
        QCOMPARE(m_hand->start(), u"ok"_s);
        QVERIFY(isRunning(u"web-db-1"_s) && isRunning(u"web-app-1"_s));
        QCOMPARE(m_hand->stop(), u"ok"_s);
        QVERIFY(!isRunning(u"web-db-1"_s) && !isRunning(u"web-app-1"_s));
        QVERIFY(!read(u"calls"_s).contains("down"));
    }

    /// Compose repeats a password with a $ in it, and what a machine lacks becomes an alarm.
    void aMistakeIsNotForEverybody()
    {
        QVERIFY(QDir().mkpath(path(u"project"_s)));
        write(u"project/name"_s, "web");
        const QByteArray folder = path(u"project"_s).toUtf8();
        const config::Loaded loaded
            = m_hand->read("{name: web, type: container, compose: " + folder + "}");
        write(u"mistake"_s, "invalid interpolation format for services.web.environment: \"$2a$x\"");
        const QList<Finding> found = loaded.config->drivers.front().type->examine(
            loaded.config->drivers.front(), config::scopeOf(*loaded.config));
        QCOMPARE(found.size(), 1);
        QVERIFY(found.front().programOutput.contains(u"$2a$x"_s));
        const QString lacks
            = lackingFor(loaded.config->drivers, config::scopeOf(*loaded.config)).what.text();
        QVERIFY2(lacks.startsWith(u"web: Compose failed in"_s), qPrintable(lacks));
        QVERIFY2(!lacks.contains(u'$'), qPrintable(lacks));
    }

    void aWaitingMachineMakesWhatCanBeMade_data()
    {
        QTest::addColumn<QByteArray>("config");
        QTest::addColumn<bool>("isMade");
        QTest::addColumn<QString>("says");
        const QByteArray app = "services:\n  app:\n    image: tiny\n";
        QTest::newRow("all is there") << app << true << QString();
        QTest::newRow("no image is fetched") << app + "  db:\n    image: 'big:1'\n"
                                             << false << u"web: image big:1 is missing"_s;
        QTest::newRow("that of another profile is not needed")
            << app + "  db:\n    image: big\n    profiles:\n    - tools\n"
            << true << QString();
        QTest::newRow("the master's disk is not mounted")
            << app + "volumes:\n  data:\n    driver_opts:\n      device: /dev/sdb\n"
            << false << QString();
        QTest::newRow("somebody else's volume")
            << app + "volumes:\n  data:\n    external: true\n    name: shop\n"
            << false << u"web: volume shop is missing"_s;
    }

    void aWaitingMachineMakesWhatCanBeMade()
    {
        QFETCH(QByteArray, config);
        QFETCH(bool, isMade);
        QFETCH(QString, says);
        if (config.contains("profiles:") && hasComposePlugin())
            QSKIP("the Compose plugin is installed, and only Compose 1 prints inactive profiles");
        makeProject("web");
        write(u"image-tiny"_s);
        write(u"config"_s, config);
        QCOMPARE(lacking().section(u". To fix"_s, 0, 0), says);
        QCOMPARE(QFile::exists(path(u"all/web-app-1"_s)), isMade);
        QVERIFY(!isRunning(u"web-app-1"_s));
    }

    void aReadOnlyExaminationMakesNothing()
    {
        makeProject("web");
        write(u"image-tiny"_s);
        write(u"config"_s, "services:\n  app:\n    image: tiny\n");
        ProcessScope scope = m_hand->driver->scope();
        scope.isReadOnly = true;
        QCOMPARE(lackingFor({m_hand->config}, scope).what.text(), QString());
        QVERIFY(!QFile::exists(path(u"all/web-app-1"_s)));
    }

    void inAPauseNothingIsMade()
    {
        makeProject("web");
        write(u"image-tiny"_s);
        write(u"config"_s, "services:\n  app:\n    image: tiny\n");
        QCOMPARE(m_hand->stop(), u"ok"_s);
        m_hand->driver->setPaused(true);
        QTRY_VERIFY(
            !ComposeProjectLock(m_hand->config.own.as<ContainerSettings>(), m_hand->driver->scope())
                 .tryLock());
        QCOMPARE(lacking(), QString());
        QVERIFY(!QFile::exists(path(u"all/web-app-1"_s)));
    }

    void whatOnlyAStartWouldShowIsSaidBefore()
    {
        makeBot("no");
        QTcpServer other;
        QVERIFY(other.listen(QHostAddress::LocalHost));
        const QByteArray port = QByteArray::number(other.serverPort());
        const auto publishAt = [&](const QByteArray &address) {
            write(u"all/bot/json"_s,
                R"({"HostConfig": {"PortBindings": {"80/tcp": [{"HostIp": ")" + address
                    + R"(", "HostPort": ")" + port + R"("}]}}})");
        };
        publishAt("");
        QVERIFY(
            lacking().startsWith(u"web: port %1/tcp is already in use"_s.arg(other.serverPort())));
        // A driver that stops first may have it.
        QCOMPARE(
            lackingFor({m_hand->config}, m_hand->driver->scope(), true).what.text(), QString());
        // Not so clustd, which need not even run yet.
        ProcessScope scope = m_hand->driver->scope();
        scope.port = other.serverPort();
        QVERIFY(lackingFor({m_hand->config}, scope, true)
                    .what.text()
                    .contains(u"used by clustd itself"));
        publishAt("127.0.0.2");
        QCOMPARE(lacking(), QString());
        write(
            u"all/bot/json"_s, R"({"HostConfig": {"Devices": [{"PathOnHost": "/dev/no-such"}]}})");
        QVERIFY(lacking().startsWith(u"web: /dev/no-such is missing"_s));
        write(u"all/bot/json"_s, R"({"NetworkSettings": {"Networks": {"back": {}}}})");
        QVERIFY(lacking().startsWith(u"web: network back is missing"_s));
    }

    void aNetworkThatWasMadeAnewIsJoinedAsBefore()
    {
        makeBot("no");
        write(u"networks"_s, "network back 222\n");
        write(u"all/bot/json"_s,
            R"({"Id": "bot", "NetworkSettings": {"Networks": {"back": {"NetworkID": "111", )"
            R"("Aliases": ["db"], "IPAMConfig": {"IPv4Address": "172.20.0.2"}}}}})");
        QCOMPARE(lacking(), QString());
        QVERIFY(read(u"calls"_s).contains("network connect --alias=db --ip=172.20.0.2 back bot"));
    }

    void aContainerOutsideItsServiceNetworkIsCreatedAgain()
    {
        if (hasComposePlugin())
            QSKIP("the Compose plugin is installed, and only Compose 1 has this fault");
        makeProject("web");
        const QByteArray file = "services:\n  web-app-1:\n    network_mode: service:web-db-1\n"
                                "  web-db-1:\n    image: db\n";
        write(u"folder/compose.yml"_s, file);
        write(u"config"_s, file);
        for (const QString &name : {u"web-db-1"_s, u"web-app-1"_s})
            create(name, "no", "web");
        write(u"all/web-app-1/network-of"_s, "web-db-1");
        QCOMPARE(m_hand->start(), u"ok"_s);
        QVERIFY(isRunning(u"web-db-1"_s) && isRunning(u"web-app-1"_s));
        QCOMPARE(read(u"all/web-app-1/mode"_s), "container:web-db-1"_ba);
        // A container that has the right network is kept.
        QCOMPARE(m_hand->stop(), u"ok"_s);
        QCOMPARE(m_hand->start(), u"ok"_s);
        QCOMPARE(read(u"calls"_s).count("--force-recreate"), 1);
    }

    void aStandaloneComposeIsAskedForItsVersionOnce_data()
    {
        QTest::addColumn<QByteArray>("version");
        QTest::addColumn<bool>("isStartedByCompose");
        QTest::newRow("1") << "1.29.2"_ba << false;
        QTest::newRow("2") << "v2.3.3"_ba << true;
        QTest::newRow("5, after a warning") << "WARNING: 1.5 is deprecated\n5.5.0"_ba << true;
    }

    /// Compose 2 adds secrets and runs hooks only when it starts the container itself.
    void aStandaloneComposeIsAskedForItsVersionOnce()
    {
        QFETCH(QByteArray, version);
        QFETCH(bool, isStartedByCompose);
        if (hasComposePlugin())
            QSKIP("the Compose plugin is installed, and is preferred to a stand-alone program");
        write(u"version"_s, version + '\n');
        makeProject("web");
        create(u"web-app-1"_s, "no", "web");
        QCOMPARE(m_hand->start(), u"ok"_s);
        QVERIFY(isRunning(u"web-app-1"_s));
        QCOMPARE(read(u"calls"_s).contains("compose start"), isStartedByCompose);
        QCOMPARE(m_hand->stop(), u"ok"_s);
        QCOMPARE(lacking(), QString());
        QCOMPARE(m_hand->start(), u"ok"_s);
        QCOMPARE(read(u"calls"_s).count("compose version"), 1);
    }

    void aHookContainerIsStoppedAndNeverStarted()
    {
        makeProject("web");
        create(u"web-app-1"_s, "no", "web");
        // The second hook belongs to another project of the same name.
        for (const QString &name : {u"hook"_s, u"foreign"_s}) {
            create(name, "no", "web");
            write(u"all/%1/hook"_s.arg(name), name == u"hook" ? "web-app-1" : "other-service");
            byHand(u"start"_s, name);
        }
        QCOMPARE(m_hand->await([this](auto done) { m_hand->driver->sweep(5s, done); }), u"ok"_s);
        QVERIFY(!isRunning(u"hook"_s));
        QVERIFY(isRunning(u"foreign"_s));
        QCOMPARE(m_hand->start(), u"ok"_s);
        QVERIFY(isRunning(u"web-app-1"_s));
        QCOMPARE(read(u"events"_s).count("start hook"), 1);
    }

    void whatRunsIsTakenOver()
    {
        makeProject("web");
        for (const QString &name : {u"web-db-1"_s, u"web-app-1"_s}) {
            create(name, "always", "web");
            byHand(u"start"_s, name);
        }
        write(u"folder/compose.yml"_s); // Newer than they are
        const pid_t before = pidOf(u"web-app-1"_s);
        QCOMPARE(m_hand->start(), u"ok"_s);
        QVERIFY(pidOf(u"web-app-1"_s) == before && isRunning(u"web-app-1"_s));
        QVERIFY(!read(u"calls"_s).contains("compose up"));
        QVERIFY(!read(u"calls"_s).contains("compose start"));
        ::kill(before, SIGKILL);
        QTRY_VERIFY(pidOf(u"web-app-1"_s) != before && isRunning(u"web-app-1"_s));
    }

    void aServiceOfAnotherProfileIsLeftAlone()
    {
        makeProject("web");
        for (const QString &name : {u"web-db-1"_s, u"web-app-1"_s, u"tools-1"_s})
            create(name, "no", "web");
        write(u"all/tools-1/exit"_s, "3"); // It was tried once.
        write(u"all/tools-1/started"_s, "2026-01-01T00:00:00.1Z");
        QCOMPARE(m_hand->start(), u"ok"_s);
        QVERIFY(isRunning(u"web-db-1"_s) && isRunning(u"web-app-1"_s));
        QVERIFY(!isRunning(u"tools-1"_s));
        // What was started of it by hand stops with the rest.
        byHand(u"start"_s, u"tools-1"_s);
        QCOMPARE(m_hand->stop(), u"ok"_s);
        QTRY_VERIFY(!isRunning(u"tools-1"_s));
    }

    void aServiceThatComposeHoldsBackIsNotStarted()
    {
        makeProject("web");
        create(u"web-db-1"_s, "always", "web");
        create(u"web-app-1"_s, "always", "web");
        write(u"all/web-db-1/held"_s);
        QVERIFY(m_hand->start().endsWith(u"dependency failed to start"));
        QVERIFY(!isRunning(u"web-db-1"_s));
    }

    void aStartCreatesOnlyActiveServices_data()
    {
        QTest::addColumn<QByteArray>("keys");
        QTest::addColumn<bool>("isCreated");
        QTest::newRow("active") << "image: db"_ba << true;
        QTest::newRow("scale") << "scale: 0"_ba << false;
        QTest::newRow("replicas") << "deploy:\n      replicas: 0"_ba << false;
    }

    void aStartCreatesOnlyActiveServices()
    {
        QFETCH(QByteArray, keys);
        QFETCH(bool, isCreated);
        makeProject("web");
        create(u"web-app-1"_s, "always", "web");
        write(u"config"_s, "services:\n  web-db-1:\n    " + keys + '\n');
        QCOMPARE(m_hand->start(), u"ok"_s);
        QCOMPARE(isRunning(u"web-db-1"_s), isCreated);
    }

    void aFailedCheckIsExcusedOnlyDuringAnUpdate()
    {
        write(u"silent"_s);
        write(u"backend"_s);
        makeBot("always", ", check: 'test -e " + path(u"backend"_s).toUtf8() + "'");
        QCOMPARE(m_hand->start(), u"ok"_s);
        QVERIFY(QFile::remove(path(u"backend"_s)));
        QVERIFY(m_hand->check().contains(u"check exited with code 1"));
        byHand(u"stop"_s, u"bot"_s);
        QCOMPARE(m_hand->check(), u"ok"_s);
        QVERIFY(!isRunning(u"bot"_s));
    }

    void aProjectIsItsName()
    {
        makeProject("shop"); // Not that of the folder.
        for (const QByteArray &project : {"shop"_ba, "staging"_ba}) {
            create(QString::fromUtf8(project) + u"-app-1"_s, "always", project);
            byHand(u"start"_s, QString::fromUtf8(project) + u"-app-1"_s);
        }
        QCOMPARE(m_hand->await([this](auto done) { m_hand->driver->sweep(5s, done); }), u"ok"_s);
        QVERIFY(!isRunning(u"shop-app-1"_s));
        QVERIFY(isRunning(u"staging-app-1"_s));
        QCOMPARE(read(u"all/staging-app-1/policy"_s), "always"_ba);
    }

    void whatRunsUnderItsOldNameStopsToo()
    {
        makeProject("web");
        QCOMPARE(m_hand->start(), u"ok"_s);
        write(u"folder/name"_s, "shop");
        QCOMPARE(QProcess::execute(u"/bin/sh"_s,
                     {u"-c"_s, u"cd \"$1/folder\" && docker-compose up && docker-compose start"_s,
                         u"sh"_s, m_hand->folder.path()}),
            0);
        QTRY_COMPARE(read(u"all/shop-app-1/policy"_s), "no"_ba); // It is taken over.
        QCOMPARE(m_hand->stop(), u"ok"_s);
        for (const QString &name : {u"web-db-1"_s, u"web-app-1"_s, u"shop-db-1"_s, u"shop-app-1"_s})
            QVERIFY2(!isRunning(name), qPrintable(name));
    }

    void aProjectThatComposeCannotReadIsAskedForAgain()
    {
        makeProject("web");
        create(u"web-app-1"_s, "always", "web");
        byHand(u"start"_s, u"web-app-1"_s);
        QVERIFY(QFile::remove(path(u"folder/name"_s)));
        QCOMPARE(m_hand->await([this](auto done) { m_hand->driver->sweep(5s, done); }), u"ok"_s);
        QVERIFY(isRunning(u"web-app-1"_s));
        write(u"folder/name"_s, "web");
        QTRY_VERIFY_WITH_TIMEOUT(!isRunning(u"web-app-1"_s), 30000);
    }

    void oneThatEndsIsStartedAgainAsItsFileSays_data()
    {
        QTest::addColumn<QByteArray>("policy");
        QTest::addColumn<QByteArray>("code");
        QTest::addColumn<bool>("isRestarted");
        QTest::newRow("always") << QByteArray("always") << QByteArray("0") << true;
        QTest::newRow("on-failure, failed") << QByteArray("on-failure") << QByteArray("3") << true;
        QTest::newRow("on-failure, done") << QByteArray("on-failure") << QByteArray("0") << false;
        QTest::newRow("no") << QByteArray("no") << QByteArray("3") << false;
    }

    void oneThatEndsIsStartedAgainAsItsFileSays()
    {
        QFETCH(QByteArray, policy);
        QFETCH(QByteArray, code);
        QFETCH(bool, isRestarted);
        makeBot(policy);
        QCOMPARE(m_hand->start(), u"ok"_s);
        QSignalSpy ended(m_hand->driver.get(), &Driver::ended);
        const pid_t first = pidOf(u"bot"_s);
        write(u"all/bot/exit"_s, code);
        ::kill(first, SIGKILL);
        if (isRestarted) {
            QTRY_VERIFY(pidOf(u"bot"_s) != first && isRunning(u"bot"_s));
            QVERIFY(ended.isEmpty());
        } else {
            QTRY_COMPARE(ended.size(), 1);
        }
    }

    void oneThatFailsAgainAndAgainHasFailed()
    {
        makeBot("always", ", timeouts: {start: 4s}, restarts: 2 in 60s");
        QCOMPARE(m_hand->start(), u"ok"_s);
        QSignalSpy ended(m_hand->driver.get(), &Driver::ended);
        const bool hasEnded = QTest::qWaitFor(
            [&] {
                if (isRunning(u"bot"_s))
                    ::kill(pidOf(u"bot"_s), SIGKILL);
                return !ended.isEmpty();
            },
            30000);
        QVERIFY(hasEnded);
        QVERIFY2(ended[0][0].toString().contains(u"more than 2 times"),
            qPrintable(ended[0][0].toString()));
    }

    void whatSharesTheNetworkOfAnotherIsRestartedWithIt()
    {
        makeProject("web");
        create(u"web-vpn-1"_s, "always", "web");
        create(u"web-app-1"_s, "always", "web");
        write(u"all/web-app-1/mode"_s, "container:web-vpn-1 private");
        QCOMPARE(m_hand->start(), u"ok"_s);
        const pid_t before = pidOf(u"web-app-1"_s);
        ::kill(pidOf(u"web-vpn-1"_s), SIGKILL);
        QTRY_VERIFY_WITH_TIMEOUT(
            pidOf(u"web-app-1"_s) != before && isRunning(u"web-app-1"_s), 20000);
        QCOMPARE(m_hand->stop(), u"ok"_s);
    }

    void whatAnotherProfileHasIsStartedIfDockerWouldDoSo()
    {
        makeProject("web");
        create(u"web-app-1"_s, "always", "web");
        create(u"blue-1"_s, "always", "web");
        create(u"tools-1"_s, "no", "web");
        QCOMPARE(m_hand->start(), u"ok"_s);
        QVERIFY(isRunning(u"web-app-1"_s) && isRunning(u"blue-1"_s) && !isRunning(u"tools-1"_s));
    }

    void itsOwnFileSaysHowLongItMayStop_data()
    {
        QTest::addColumn<QByteArray>("grace");
        QTest::addColumn<bool>("isKilled");
        QTest::newRow("says nothing") << QByteArray() << true;
        QTest::newRow("says so") << QByteArray("20") << false;
    }

    void itsOwnFileSaysHowLongItMayStop()
    {
        QFETCH(QByteArray, grace);
        QFETCH(bool, isKilled);
        makeBot("always");
        write(u"all/bot/grace"_s, grace);
        // A container that is not killed in the first row would outlast the test.
        write(u"all/bot/slow"_s, isKilled ? "100" : "3");
        DriverConfig config = m_hand->config;
        config.timeouts.stop = 200ms; // As if that were what everybody gets.
        m_hand->driver->adjust(config);
        QCOMPARE(m_hand->start(), u"ok"_s);
        QCOMPARE(m_hand->check(), u"ok"_s);
        QElapsedTimer since;
        since.start();
        QCOMPARE(m_hand->stop(), u"ok"_s);
        QVERIFY(!isRunning(u"bot"_s));
        QVERIFY(isKilled || since.elapsed() >= 3000);
    }

    void aHealthCheckThatFailsIsHeard()
    {
        makeBot("no");
        QCOMPARE(m_hand->start(), u"ok"_s);
        write(u"all/bot/health"_s, "unhealthy");
        QCOMPARE(m_hand->check(), u"bot is unhealthy | no answer"_s);
    }

    void aHealthCheckOfAFrozenContainerIsIgnored()
    {
        makeBot("no");
        QCOMPARE(m_hand->start(), u"ok"_s);
        write(u"all/bot/health"_s, "unhealthy");
        write(u"all/bot/checked"_s, " \"2020-01-01T00:00:00.123456789Z\"");
        m_hand->driver->resume();
        QCOMPARE(m_hand->check(), u"ok"_s);
        write(u"all/bot/checked"_s,
            " \"2020-01-01T00:00:00Z\" \"2120-01-01T00:00:00.123456789+01:00\"");
        QCOMPARE(m_hand->check(), u"bot is unhealthy | no answer"_s);
    }

    void whatSomebodyElseStartsIsStopped()
    {
        makeBot("always");
        QCOMPARE(m_hand->await([this](auto done) { m_hand->driver->sweep(5s, done); }), u"ok"_s);
        QSignalSpy stopped(m_hand->driver.get(), &Driver::intruderStopped);
        // By hand, once it is heard.
        QTRY_VERIFY(QFile::exists(path(u"events"_s)));
        byHand(u"start"_s, u"bot"_s);
        QTRY_COMPARE(stopped.size(), 1);
        QVERIFY(!isRunning(u"bot"_s));
    }

    /// The pause begins and ends between two of the driver's polls.
    void containerStartedDuringShortPauseIsStoppedAfterwards()
    {
        makeBot("no");
        QCOMPARE(m_hand->await([this](auto done) { m_hand->driver->sweep(5s, done); }), u"ok"_s);
        QTRY_VERIFY(QFile::exists(path(u"events"_s)));
        const auto isProcessKnown = [this] {
            guard::FencePlan plan;
            return m_hand->driver->addFence(plan, m_hand->activation)
                && std::ranges::count(plan.steps(), pidOf(u"bot"_s), &guard::FencePlan::Step::pid)
                > 0;
        };
        QSignalSpy alarmed(m_hand->driver.get(), &Driver::alarmed);
        m_hand->driver->setPaused(true);
        byHand(u"start"_s, u"bot"_s);
        QTRY_COMPARE(alarmed.size(), 1);
        QCOMPARE(alarmed[0][0].toString(), u"second-copy"_s);
        QTRY_VERIFY(isProcessKnown());
        QVERIFY(isRunning(u"bot"_s));
        m_hand->driver->setPaused(false);
        QTRY_VERIFY(!isRunning(u"bot"_s));
        QCOMPARE(alarmed.constLast()[1].value<clustd::control::AlarmMessage>().text(), QString());
    }

    void whatHasJustBeenReplacedStopsToo_data()
    {
        QTest::addColumn<bool>("areEventsLate");
        QTest::newRow("Docker's events arrive during the stop") << false;
        QTest::newRow("Docker's events are late") << true;
    }

    void whatHasJustBeenReplacedStopsToo()
    {
        QFETCH(bool, areEventsLate);
        if (areEventsLate)
            write(u"silent"_s);
        // A record counts only for a process in a container's cgroup, which the stand-in lacks.
        write(u"unrecorded"_s);
        makeBot("no");
        QCOMPARE(m_hand->start(), u"ok"_s);
        for (const QString &verb : {u"stop"_s, u"start"_s})
            byHand(verb, u"bot"_s);
        QCOMPARE(m_hand->stop(), u"ok"_s);
        QVERIFY(!isRunning(u"bot"_s));
    }

    void inAPauseItStaysAsItIs()
    {
        makeBot("always");
        QCOMPARE(m_hand->start(), u"ok"_s);
        m_hand->driver->setPaused(true);
        QSignalSpy ended(m_hand->driver.get(), &Driver::ended);
        ::kill(pidOf(u"bot"_s), SIGKILL);
        QTRY_COMPARE(ended.size(), 1);
        QVERIFY(!isRunning(u"bot"_s));
        QSignalSpy revived(m_hand->driver.get(), &Driver::revived);
        QSignalSpy changed(m_hand->driver.get(), &Driver::runningChanged); // So the guard knows.
        byHand(u"start"_s, u"bot"_s);
        QTRY_COMPARE(revived.size(), 1);
        QVERIFY(!changed.isEmpty());
    }

    void anEngineThatHangsDoesNotKeepItAlive_data()
    {
        QTest::addColumn<bool>("isForced");
        QTest::newRow("stop") << false;
        QTest::newRow("fence") << true;
    }

    void anEngineThatHangsDoesNotKeepItAlive()
    {
        QFETCH(bool, isForced);
        makeBot("always", ", timeouts: {stop: 500ms}");
        QCOMPARE(m_hand->start(), u"ok"_s);
        write(u"hangs"_s);
        QCOMPARE(isForced ? m_hand->fence(200ms) : m_hand->stop(), u"ok"_s);
        QVERIFY(!isRunning(u"bot"_s));
    }

    void whatMayStillBeStartedIsNotSaidToHaveStopped()
    {
        makeBot("no", ", timeouts: {start: 4s, stop: 200ms}");
        QCOMPARE(m_hand->start(), u"ok"_s);
        QCOMPARE(m_hand->stop(), u"ok"_s);
        connect(m_hand->driver.get(), &Driver::runningChanged, this, [this] {
            write(u"hangs"_s);
            QMetaObject::invokeMethod(
                m_hand->driver.get(), [this] { m_hand->driver->onPlanHeld(); },
                Qt::QueuedConnection);
        });
        QVERIFY(m_hand->start().contains(u"took longer than"));
        QVERIFY(!dynamic_cast<CheckedStart &>(*m_hand->driver).keepRunningAfterFailedStart());
        QVERIFY(m_hand->fence(200ms).contains(u"may still start a container"));
        QVERIFY(QFile::remove(path(u"hangs"_s)));
        QCOMPARE(m_hand->fence(5s), u"ok"_s);
    }

    void aContainerThatFailsOnlyItsCheckStaysSupervised()
    {
        makeBot("always",
            ", timeouts: {start: 4s}, check: 'test -e " + path(u"backend"_s).toUtf8() + "'");
        QVERIFY(m_hand->start().contains(u"check exited with code 1"));
        const pid_t first = pidOf(u"bot"_s);
        QVERIFY(dynamic_cast<CheckedStart &>(*m_hand->driver).keepRunningAfterFailedStart());
        write(u"backend"_s);
        QCOMPARE(m_hand->check(), u"ok"_s);
        QVERIFY(isRunning(u"bot"_s) && first > 0 && pidOf(u"bot"_s) == first);
        QCOMPARE(::kill(first, SIGKILL), 0);
        QTRY_VERIFY_WITH_TIMEOUT(pidOf(u"bot"_s) != first && isRunning(u"bot"_s), 20'000);
        QCOMPARE(m_hand->stop(), u"ok"_s);
    }

    void saysWhyItCannotStart()
    {
        makeBot("no");
        write(u"dies"_s);
        QCOMPARE(m_hand->start(),
            u"start: Docker cannot start the containers | Error response from daemon: driver failed"_s);
        write(u"refuses"_s);
        QVERIFY(m_hand->start().startsWith(
            u"start: Docker does not respond; remedy: 'systemctl start docker'"));
    }

    /// The containers are known since this machine followed.
    void aStartWaitsForNoSecondPlan_data()
    {
        QTest::addColumn<bool>("isReplaced");
        QTest::newRow("as they were") << false;
        QTest::newRow("one more since the first plan") << true;
    }

    void aStartWaitsForNoSecondPlan()
    {
        QFETCH(bool, isReplaced);
        makeProject("web");
        create(u"web-app-1"_s, "no", "web");
        QCOMPARE(m_hand->stop(), u"ok"_s);
        guard::FencePlan plan;
        QVERIFY(m_hand->driver->addFence(plan, m_hand->activation));
        if (isReplaced)
            create(u"web-db-1"_s, "no", "web");
        bool wasTold = false;
        connect(m_hand->driver.get(), &Driver::runningChanged, this, [&] {
            wasTold = wasTold || !isRunning(u"web-app-1"_s);
            QMetaObject::invokeMethod(
                m_hand->driver.get(), [this] { m_hand->driver->onPlanHeld(); },
                Qt::QueuedConnection);
        });
        QCOMPARE(m_hand->start(), u"ok"_s);
        QCOMPARE(wasTold, isReplaced);
    }

    void theGuardKnowsItsProcess()
    {
        makeBot("no");
        QCOMPARE(m_hand->start(), u"ok"_s);
        guard::FencePlan plan;
        QVERIFY(m_hand->driver->addFence(plan, m_hand->activation));
        write(u"hangs"_s); // Killed all the same, since nothing but that is required.
        guard::FenceRun run;
        run.begin(plan, {}, clusterNow() + 3s, clusterNow());
        QTRY_VERIFY_WITH_TIMEOUT(
            run.advance(run.reapChildren(), clusterNow()) != guard::FenceRun::State::Running,
            20000);
        QCOMPARE(run.state(), guard::FenceRun::State::Stopped);
        QVERIFY(!isRunning(u"bot"_s));
    }
};

QTEST_GUILESS_MAIN(TestContainerDriver)
#include "tst_container_driver.moc"
