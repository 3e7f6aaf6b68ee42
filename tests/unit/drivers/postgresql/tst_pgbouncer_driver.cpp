// Does the driver resume every pooler that it pauses, or else raise an alarm?

#include "config/config_loader.h"
#include "drivers/contract/type_provisioning.h"
#include "drivers/pgbouncer/pgbouncer_driver.h"
#include "drivers/pgbouncer/pgbouncer_provisioning.h"
#include "unit/config/sample_config.h"

#include <QFile>
#include <QTemporaryDir>
#include <QTest>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

class TestPgbouncerDriver : public QObject
{
    Q_OBJECT

    std::optional<QTemporaryDir> m_directory;
    QMap<QString, control::AlarmMessage> m_alarms;

    /// Returns a driver's configuration whose psql records its arguments and then runs @p script.
    DriverConfig configWithPsql(const QByteArray &script, PgbouncerSettings settings)
    {
        QFile psql(m_directory->filePath(u"psql"_s));
        if (psql.open(QIODevice::WriteOnly))
            psql.write("#!/bin/sh\necho \"$*\" >>\"$0.log\"\n" + script + '\n');
        psql.setPermissions(
            QFileDevice::ReadOwner | QFileDevice::WriteOwner | QFileDevice::ExeOwner);
        settings.psqlPath = psql.fileName();
        settings.psqlAccount.reset();
        DriverConfig config;
        config.name = u"pool"_s;
        config.own = Settings(settings);
        return config;
    }

    static QByteArray failWith(const QByteArray &error)
    {
        return "echo '" + error + "' >&2; exit 1";
    }

    static PgbouncerSettings twoPoolers()
    {
        return {{u"host=one"_s, u"host=two"_s}, {u"shop"_s}, {}, std::nullopt};
    }

    [[nodiscard]] QStringList sent(const QString &command) const
    {
        QFile log(m_directory->filePath(u"psql.log"_s));
        return log.open(QIODevice::ReadOnly)
            ? QString::fromUtf8(log.readAll()).split(u'\n').filter(command)
            : QStringList();
    }

    std::unique_ptr<PgbouncerDriver> makeDriver(const DriverConfig &config)
    {
        auto driver = std::make_unique<PgbouncerDriver>(
            config, ProcessScope{u"c"_s, u"cm-1"_s, m_directory->path()});
        connect(driver.get(), &Driver::alarmed, this,
            [this](
                const QString &code, const control::AlarmMessage &what) { m_alarms[code] = what; });
        return driver;
    }

private Q_SLOTS:
    void init()
    {
        m_directory.emplace();
        m_alarms.clear();
    }

    void onlyAPoolerThatTheNextMasterReachesIsPaused_data()
    {
        QTest::addColumn<QByteArray>("entry");
        QTest::addColumn<bool>("isPaused");
        for (const char *entry : {"host=/run/postgresql", "host=@pooler", "port=6432",
                 "host = 127.0.1.1", "host=::1", "host=localhost", "host=db hostaddr=127.0.0.1",
                 "host=10.0.0.100", "host=vip-name", "host=new-psql", "service=local"})
            QTest::newRow(entry) << QByteArray(entry) << false;
        for (const char *entry :
            {"host=10.0.0.10", "host=localhost-b", "service=pooler", "host=own-name"})
            QTest::newRow(entry) << QByteArray(entry) << true;
    }

    void onlyAPoolerThatTheNextMasterReachesIsPaused()
    {
        QFETCH(QByteArray, entry);
        QFETCH(bool, isPaused);
        const config::Loaded loaded = config::parseConfig(config::kSample
                + "drivers:\n  - {name: ip, type: vip, address: 10.0.0.100/24, interface: eth0}\n"
                  "  - {name: pool, type: pgbouncer, poolers: ['"
                + entry + "']}\n",
            u"config.yml"_s);
        QVERIFY2(loaded.config.has_value(), qPrintable(loaded.faultText()));
        const QByteArray conninfo
            = "case \"$*\" in *conninfo*) case \"$*\" in\n"
              "*vip-name*) echo 'You are connected on host \"vip-name\" (address \"10.0.0.100\") "
              "at port \"1\".';;\n"
              "*new-psql*) printf 'Database|pgbouncer\\nHost|new-psql\\nHost "
              "Address|127.0.0.1\\n';;\n"
              "*service=local*) echo 'You are connected via socket in \"/tmp\" at port \"1\".';;\n"
              "*own-name*) echo \"on host \\\"$(uname -n)\\\" (address \\\"127.0.1.1\\\") at "
              "port\";;\n"
              "*) echo 'You are connected on host \"db\" (address \"10.0.0.10\") at port "
              "\"1\".';;\n"
              "esac; esac\n";
        DriverConfig config
            = configWithPsql(conninfo, loaded.config->drivers.back().own.as<PgbouncerSettings>());
        config.timeouts.stop = std::chrono::minutes(1);
        const auto driver = makeDriver(config);
        int done = 0;
        driver->start({}, [&done](const Outcome &) { ++done; });
        QTRY_COMPARE(done, 1);
        QTRY_COMPARE(sent(u"PAUSE pgbouncer"_s).size(), 1);
        QTRY_VERIFY(!driver->isPreflightPending());
        QCOMPARE(m_alarms.value(u"pooler-settings"_s).isEmpty(), isPaused);
        Activation ending;
        ending.isRoleEnding = true;
        driver->cutShort();
        driver->stop(ending, [&done](const Outcome &) { ++done; });
        QTRY_COMPARE(done, 2);
        QCOMPARE(sent(u"11 -c PAUSE"_s).size(), isPaused ? 1 : 0);
    }

    void onlyARejectionCountsAsAFailedLogin()
    {
        for (const char *error : {"fe_sendauth: no password supplied", "FATAL:  not allowed",
                 "FATAL:  SASL authentication failed", "FATAL:  SSL required"})
            QVERIFY2(isLoginRejected(QString::fromLatin1(error)), error);
        for (const char *error : {"Connection refused", "timeout expired",
                 "FATAL:  no more connections allowed", "FATAL:  pooler is shutting down"})
            QVERIFY2(!isLoginRejected(QString::fromLatin1(error)), error);
    }

    void aRejectedLoginRaisesTheAlarmOfTheRole()
    {
        const auto driver = makeDriver(configWithPsql(
            failWith("psql: error: fe_sendauth: no password supplied"), twoPoolers()));
        driver->setDuty({Duty::Role::Follower});
        QTRY_VERIFY(m_alarms.value(kCannotServeAlarm).text().contains(u"host=two"_s));
        QVERIFY(m_alarms.value(kCannotServeAlarm).text().contains(u".pgpass on cm-1"_s));
        QVERIFY(sent(u"RESUME"_s).isEmpty());

        driver->setDuty({Duty::Role::Master});
        driver->start({}, [](const Outcome &) {});
        QTRY_VERIFY(m_alarms.value(u"pooler-settings"_s).text().contains(u"rejects"_s));
        QVERIFY(m_alarms.value(kCannotServeAlarm).isEmpty());
    }

    void dissolvingTheClusterResumesEveryPooler_data()
    {
        QTest::addColumn<QByteArray>("script");
        QTest::addColumn<bool>("succeeds");
        QTest::addColumn<bool>("warns");
        QTest::newRow("paused") << QByteArray() << true << false;
        QTest::newRow("not paused")
            << failWith("ERROR:  database shop is not paused") << true << false;
        QTest::newRow("down") << failWith("psql: error: Connection refused") << true << true;
        QTest::newRow("rejected") << failWith("ERROR:  admin access needed") << false << true;
    }

    void dissolvingTheClusterResumesEveryPooler()
    {
        QFETCH(QByteArray, script);
        QFETCH(bool, succeeds);
        QFETCH(bool, warns);
        const Result<QString> result
            = pgbouncerProvisioning().handServiceBackToOs(configWithPsql(script, twoPoolers()), {});
        QCOMPARE(result.has_value(), succeeds);
        QCOMPARE((result ? *result : result.error().text()).contains(u"PAUSED"_s), warns);
        QCOMPARE(sent(u"RESUME \"shop\""_s).size(), 2);
    }

    void checkJudgesARefusedResume_data()
    {
        QTest::addColumn<QByteArray>("refusal");
        QTest::addColumn<bool>("isHealthy");
        QTest::newRow("not paused") << QByteArray("ERROR:  database shop is not paused") << true;
        QTest::newRow("no client has used it yet")
            << QByteArray("ERROR:  no such database: shop") << true;
        QTest::newRow("no pooler")
            << QByteArray("psql: error: connection to server failed") << false;
    }

    void checkJudgesARefusedResume()
    {
        QFETCH(QByteArray, refusal);
        QFETCH(bool, isHealthy);
        const auto driver = makeDriver(configWithPsql(failWith(refusal), twoPoolers()));

        QList<Outcome> outcomes;
        const auto record = [&outcomes](const Outcome &outcome) { outcomes += outcome; };
        driver->start({}, record);
        QTRY_COMPARE(outcomes.size(), 1);
        driver->check({}, record);
        QTRY_COMPARE(outcomes.size(), 2);
        QCOMPARE(outcomes.constLast().isOk, isHealthy);
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestPgbouncerDriver)
#include "tst_pgbouncer_driver.moc"
