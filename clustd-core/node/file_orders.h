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

/// Handles requests to reload the configuration, and reports what has changed. On the active
/// master, it refuses new drivers that fail their preflight check. Thread: the cluster thread.
class FileOrders : public QObject
{
    Q_OBJECT
public:
    using Reread = decltype(Setup::reread);
    /// Applies the settings that can change at run time, and may add messages to @p lines. Returns
    /// true if another change needs a restart.
    using ApplyConfig = std::function<bool(const config::Config &fresh, QStringList &lines)>;
    /// Receives one readable line for each change. Errors: Config, Refused.
    using ReloadHandler = std::function<void(const Result<QStringList> &)>;

    /// All references must outlive this object.
    FileOrders(const OwnMachine &self, const DriverRollout &rollout, mastership::Services &services,
        EventLog &events, Alarms &alarms, Reread reread, ApplyConfig apply);

    /// Reloads run one at a time and never block. @p onFinished is called once, possibly before
    /// this function returns.
    void reload(bool isDryRun, ReloadHandler onFinished);
    /// Returns the configuration keys that the reload changes. Valid while its handler runs.
    [[nodiscard]] const QStringList &changedKeys() const { return m_changedKeys; }
    /// Ends a preflight check that has timed out. Call it about once a second.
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
    std::deque<PendingReload> m_pendingReloads; ///< The first reload is in progress.
    /// Set while the preflight check of the new drivers runs, at most until m_preflightDeadline.
    std::optional<FreshConfig> m_configUnderPreflight;
    Instant m_preflightDeadline{};
    QStringList m_changedKeys;
};

} // namespace clustd::node
