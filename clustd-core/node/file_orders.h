#pragma once

#include "mastership/services.h"
#include "node/alarms.h"
#include "node/driver_rollout.h"
#include "node/event_log.h"
#include "node/own_machine.h"
#include "node/setup.h"
#include "util/result.h"

#include <deque>
#include <functional>
#include <optional>

namespace clustd::node {

/// The file is to be read again: says what has changed, and sees to it that a master does not get
/// drivers that could not run here. Thread: the cluster thread.
class FileOrders : public QObject
{
    Q_OBJECT
public:
    using Reread = decltype(Setup::reread);
    /// Takes over what can be while all runs. True: something else needs a restart, as a line for
    /// people may say.
    using ApplyConfig = std::function<bool(const config::Config &fresh, QStringList &lines)>;
    /// What has changed, as a person reads it. Errors: Config, Refused.
    using ReloadHandler = std::function<void(const Result<QStringList> &)>;

    /// All outlive this.
    FileOrders(const OwnMachine &self, const DriverRollout &rollout, mastership::Services &services,
        EventLog &events, Alarms &alarms, Reread reread, ApplyConfig apply);

    /// Reloads run one at a time and never block. @p then is called once, possibly at once.
    void reload(bool isDryRun, ReloadHandler onFinished);
    /// To be called every second or so.
    void look();

private:
    void readConfig();
    void handleConfigRead(const Result<FreshConfig> &fresh);
    void handlePreflightResult(const QString &problems);
    [[nodiscard]] QStringList acceptConfig(const FreshConfig &fresh);
    void finishReload(const Result<QStringList> &result);

    struct PendingReload
    {
        bool isDryRun = false;
        ReloadHandler onFinished;
    };

    const OwnMachine &m_self;
    const DriverRollout &m_rollout;
    mastership::Services &m_services;
    EventLog &m_events;
    Alarms &m_alarms;
    const Reread m_reread;
    const ApplyConfig m_applyConfig;
    std::deque<PendingReload> m_pendingReloads; ///< The first one is under way
    /// Set while the preflight check of its drivers runs, at most until m_giveUpAt.
    std::optional<FreshConfig> m_configUnderPreflight;
    Instant m_preflightDeadline{};
};

} // namespace clustd::node
