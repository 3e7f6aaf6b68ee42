#pragma once

#include "mastership/services.h"
#include "node/changes/driver_rollout.h"
#include "node/state/alarms.h"
#include "node/state/event_log.h"
#include "node/state/own_machine.h"
#include "node/state/setup.h"
#include "util/result.h"

#include <deque>
#include <functional>
#include <optional>

namespace clustd::node {

/// Handles requests to reload the configuration, and reports what has changed. On the active
/// master, it refuses new drivers that fail their preflight check. Thread: the cluster thread.
class ConfigReloader : public QObject
{
    Q_OBJECT
public:
    using ReadConfigFunction = decltype(Setup::reread);
    /// A function that applies a new configuration to the running daemon. It may append messages
    /// for the user to its second argument.
    /// @return true if a change takes effect only after the daemon restarts
    using ApplyConfigFunction
        = std::function<bool(const config::Config &newConfig, QStringList &lines)>;
    /// A callback that receives the result of a reload: one line of text for each change. A failed
    /// reload has the error code ErrorCode::Config or ErrorCode::Refused.
    using ReloadResultHandler = std::function<void(const Result<QStringList> &)>;

    /// Passes on why the handover that a configuration causes is refused (M10), or an empty string.
    using MoveCheck
        = std::function<void(const config::Config &, const std::function<void(const QString &)> &)>;

    /// All references must outlive this object.
    ConfigReloader(const OwnMachine &self, const DriverRollout &rollout,
        mastership::Services &services, EventLog &events, Alarms &alarms, ReadConfigFunction reread,
        ApplyConfigFunction apply, MoveCheck checkMove);

    /// Reloads the configuration without blocking. Reloads run one at a time.
    /// @param onFinished is called once, possibly before this function returns
    void reload(bool isDryRun, ReloadResultHandler onFinished);
    /// Returns the configuration keys that the current reload changes. The list is valid only while
    /// the reload's ReloadResultHandler runs.
    [[nodiscard]] const QStringList &changedKeys() const { return m_changedKeys; }
    /// Stops waiting for the new drivers' preflight check if its deadline has passed. The reload
    /// then continues, because a timeout does not count as a failed check. Call this function about
    /// once a second.
    void look();

private:
    void readConfig();
    void handleConfigRead(const Result<FreshConfig> &newConfig);
    void checkDrivers(const FreshConfig &newConfig);
    void startPreflight();
    void handlePreflightResult(const QString &problems);
    [[nodiscard]] QStringList acceptConfig(const FreshConfig &newConfig);
    void finishReload(const Result<QStringList> &result);

    enum class Preflight { Idle, Running, TimedOut };
    struct PendingReload
    {
        bool isDryRun = false;
        ReloadResultHandler onFinished;
    };

    const OwnMachine &m_self;
    const DriverRollout &m_rollout;
    mastership::Services &m_services;
    EventLog &m_events;
    Alarms &m_alarms;
    const ReadConfigFunction m_configReader;
    const ApplyConfigFunction m_applyConfig;
    const MoveCheck m_checkMove;
    /// The queue of reload requests. The first one is in progress.
    std::deque<PendingReload> m_pendingReloads;
    /// The reloaded configuration whose drivers are undergoing the preflight check. Empty if no
    /// check is running.
    std::optional<FreshConfig> m_configAwaitingPreflight;
    Preflight m_preflight = Preflight::Idle;
    Instant m_preflightDeadline{};
    QStringList m_changedKeys;
};

} // namespace clustd::node
