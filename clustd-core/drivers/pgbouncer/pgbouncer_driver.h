#pragma once

#include "drivers/contract/pending_action.h"
#include "drivers/pgbouncer/pooler_config.h"
#include "drivers/processes/account.h"
#include "drivers/processes/tool_run.h"

#include <QTimer>

#include <map>
#include <memory>
#include <vector>

namespace clustd::drivers {

/// The configuration of a driver with `type: pgbouncer`.
struct PgbouncerSettings
{
    QStringList poolers; ///< libpq connection strings without a database name.
    QStringList databases; ///< The databases to pause; empty means all.
    QString psql;
    std::optional<Account> account;

    friend bool operator==(const PgbouncerSettings &, const PgbouncerSettings &) = default;
};

/// Pauses the clients of a database in PgBouncer during a switchover. It sends PAUSE before the
/// master's other drivers stop, and RESUME after they have all started, so it must be the last
/// driver.
///
/// Open transactions have until timeouts.stop to finish; then the switchover proceeds. A RESUME
/// that failed is repeated at each check. The master also polls each pooler's settings, and raises
/// an alarm for those that would prolong a failover.
class PgbouncerDriver final : public Driver
{
    Q_OBJECT
public:
    /// @param config the driver's configuration, whose member `own` holds PgbouncerSettings
    PgbouncerDriver(DriverConfig config, ProcessScope scope, QObject *parent = nullptr);

    void start(const Activation &activation, Done done) override;
    void stop(const Activation &activation, Done done) override;
    void fence(
        const Activation &activation, Duration within, Duration killWithin, Done done) override;
    void sweep(Duration killWithin, Done done) override;
    [[nodiscard]] bool hasCheck() const override { return true; }
    void check(const Activation &activation, Done done) override;
    void cutShort() override;
    void killNow() override { cutShort(); }
    [[nodiscard]] bool canOutliveUs() const override { return false; }

private:
    struct Console
    {
        std::unique_ptr<ToolRun> psql = std::make_unique<ToolRun>();
        PoolerConfig config; ///< The pooler's settings at the last poll.
    };
    /// One database of one pooler. Each needs its own connection, because PAUSE returns only when
    /// the database's transactions have ended.
    struct Pooler
    {
        QString address;
        QString database; ///< Empty means all databases.
        std::unique_ptr<ToolRun> psql;
        bool mayBePaused = false; ///< True until a RESUME is confirmed.
        QString error;
    };
    [[nodiscard]] const PgbouncerSettings &ownSettings() const
    {
        return config().own.as<PgbouncerSettings>();
    }
    [[nodiscard]] ChildSpec psqlSpecFor(const QString &address, const QString &command) const;
    void readSettings();
    void onSettingsRead(const QString &address, const QStringList &lines);
    void reportSettingsAdvice(const QString &what);
    void stopPollingSettings();
    void sendCommand(Pooler &pooler, const QString &command);
    void resumePausedPoolers();
    void finishIfAllAnswered();
    void onPauseTimeout();

    std::vector<std::unique_ptr<Pooler>> m_poolers;
    /// The admin consoles by pooler address, while this machine is master.
    std::map<QString, Console> m_consoles;
    QTimer m_settingsTimer;
    QString m_reportedAdvice;
    bool m_isActive = false; ///< Only a driver that was started sends PAUSE when it stops.
    PendingAction m_action; ///< The driver action that has not completed yet.
    bool m_isChecking = false;
    /// RESUME is sent again at the first check after becoming master.
    bool m_mustRepeatResume = false;
};

/// The host and port of a connection string, without the rest, which may hold a password.
[[nodiscard]] QString poolerHostAndPort(const QString &connection);

} // namespace clustd::drivers
