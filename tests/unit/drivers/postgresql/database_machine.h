#pragma once

#include "drivers/contract/builtin_types.h"
#include "drivers/postgresql/postgresql_driver.h"
#include "unit/drivers/postgresql/fake_postgresql.h"

#include <QTest>

#include <csignal>
#include <memory>

namespace clustd::drivers {

using namespace std::chrono_literals;

/// The real driver on a FakePostgresql.
class DatabaseMachine : public FakePostgresql
{
public:
    explicit DatabaseMachine(const QString &name = u"n1"_s)
    {
        PostgresqlSettings settings;
        settings.dataDirectory = path(u"data"_s);
        settings.binDirectory = path({});
        settings.hbaFile = path(u"pg_hba.conf"_s);
        settings.serverProcessSettings.run.argv = QStringList{path(u"postgres"_s)};
        settings.serverProcessSettings.stopSignal = SIGINT;
        DriverConfig config;
        config.name = u"db"_s;
        config.type = postgresqlType();
        config.own = Settings(settings);
        config.timeouts.start = config.timeouts.stop = config.timeouts.check = 1min;
        driver = std::make_unique<PostgresqlDriver>(config,
            ProcessScope{u"test"_s, name, path({}), false},
            [this](QObject *parent) { return newSession(parent); });
        QObject::connect(driver.get(), &Driver::ended, driver.get(),
            [this](const QString &why) { unexpectedEnds += why; });
    }

    [[nodiscard]] static bool eventually(const std::function<bool()> &condition)
    {
        return QTest::qWaitFor(condition, 20000);
    }
    [[nodiscard]] bool reaches(const QString &operation) const
    {
        return eventually([&] { return operations().contains(operation); });
    }
    [[nodiscard]] bool follows(const QString &host) const
    {
        return eventually([&] { return followedHost == host; });
    }
    /// Waits until each action has been answered once, and returns the last outcome.
    [[nodiscard]] QString outcome() const
    {
        return eventually([this] { return pendingActions == 0; }) ? m_outcome : u"no answer"_s;
    }
    [[nodiscard]] PersistentReplicationState storedState() const
    {
        return {driver->scope(), u"db"_s};
    }
    /// The position of a stopped server, if the driver reports one.
    [[nodiscard]] std::optional<DataCopy> stoppedPosition() const
    {
        const auto position = std::make_shared<std::optional<DataCopy>>();
        driver->readData([position](const DataCopy &read) { *position = read; });
        return *position;
    }

    /// Announces the master of the next term, whose writes begin at @p startLsn.
    void elect(const QString &master, int startLsn)
    {
        masterHistory += u",%1@%2"_s.arg(++m_term).arg(startLsn);
        driver->take(Topology{master, master, Term{m_term}, {u"n1"_s, u"n3"_s, u"n2"_s}, 0, "pw"});
    }
    void startAsReplica() { driver->start({}, newAction()); }
    void stop() { driver->stop({}, newAction()); }
    void fence() { driver->fence({}, 0s, 10s, newAction()); }

    /// Sets the driver to work on @p task, and returns whether it has reached @p heldOperation.
    [[nodiscard]] bool runUntil(const QString &task, const QString &heldOperation)
    {
        hold(heldOperation);
        if (task == u"first start")
            QFile::remove(path(u"data/standby.signal"_s));
        if (task == u"clone")
            QDir(path(u"data"_s)).removeRecursively();
        elect(task == u"promotion" ? u"n1"_s : u"n2"_s, task == u"repair" ? 400 : 500);
        if (task == u"promotion")
            driver->start({Term{m_term}, u"n1"_s, u"n1"_s, {}, {}}, newAction());
        else
            startAsReplica();
        if (task == u"stop" && outcome() == u"ok")
            stop();
        const bool isReached = reaches(heldOperation);
        QCoreApplication::sendPostedEvents(); // Deliver the outcome of a finished start.
        return isReached;
    }

    int pendingActions = 0;
    QStringList unexpectedEnds;
    std::unique_ptr<Driver> driver;

private:
    Driver::Done newAction()
    {
        ++pendingActions;
        return [this](const Outcome &result) {
            --pendingActions;
            m_outcome = result.isOk ? u"ok"_s : u"failed: "_s + result.why;
        };
    }

    quint64 m_term = 1;
    QString m_outcome;
};

} // namespace clustd::drivers
