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

/// The keys of `type: pgbouncer`.
struct PgbouncerSettings
{
    QStringList poolers; ///< As libpq reads them, without a database
    QStringList databases; ///< That are held; empty: all
    QString psql;
    std::optional<Account> account;

    friend bool operator==(const PgbouncerSettings &, const PgbouncerSettings &) = default;
};

/// Holds the clients of a database in PgBouncer while the role moves: PAUSE before anything of it
/// stops, RESUME once all of it works. So it comes last among the drivers.
///
/// Transactions that are under way may end within timeouts.stop; then nobody waits for them. One
/// that could not be told to go on is told again with each check. The master also reads the
/// settings of each pooler now and then, and says what a failover would suffer from.
class PgbouncerDriver final : public Driver
{
    Q_OBJECT
public:
    /// @param config its `own` holds PgbouncerSettings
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
        PoolerConfig config; ///< As it was read last
    };
    /// One for each database: PAUSE answers only when its transactions have ended.
    struct Pooler
    {
        QString address;
        QString database; ///< Empty: all
        std::unique_ptr<ToolRun> psql;
        bool mayBePaused = false; ///< Or may be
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
    std::map<QString, Console> m_consoles; ///< By address, while this is the master
    QTimer m_settingsTimer;
    QString m_reportedAdvice;
    bool m_isActive = false; ///< Whoever was not started here holds nobody.
    PendingAction m_action; ///< The stop, or the check
    bool m_isChecking = false;
    bool m_mustRepeatResume = false; ///< RESUME, at the first check as master
};

/// The host and port of a connection string, without the rest, which may hold a password.
[[nodiscard]] QString poolerHostAndPort(const QString &connection);

} // namespace clustd::drivers
