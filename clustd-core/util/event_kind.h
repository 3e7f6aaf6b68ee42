#pragma once

#include <cstdint>
#include <string_view>

namespace clustd {

/// What happens in a cluster, as election, timeline, log and monitor know it: docs/EVENTS.md.
/// Two kinds may have one name there; the `reason` in the detail then tells them apart.
enum class EventKind : std::uint8_t {
    Started,
    DaemonReplaced, ///< Another process goes on as the same incarnation
    Stopping,
    LinkUp,
    LinkDown,
    LinkRefused,
    TermChanged,
    MasterElected,
    MasterLost, ///< The master was silent for too long
    MasterReleased, ///< `master-lost`: it has stopped, and said so
    MasterDied, ///< `master-lost`: its daemon has died, and its guard has stopped everything
    Promoting,
    Active,
    Demoting,
    Inactive,
    Fencing,
    ServiceSuspended, ///< The lease has run out, and the service is frozen.
    ServiceResumed,
    Released,
    CandidacyLost, ///< `released`: it never wins the term that it stood for
    QuorumLost,
    QuorumRegained,
    DriverStarted,
    DriverStopped,
    DriverFailed,
    ProcessKilled,
    DrainStarted,
    DrainEnded,
    DrainFailed,
    Stalled,
    ServiceUnhealthy,
    ServiceHealthy,
    MaintenanceOn,
    MaintenanceOff,
    SwitchoverRequested,
    Paused,
    Resumed,
    ConfigReloaded,
    ConfigRefused,
    Joined, ///< A new machine was given the configuration
    Alarm,
    AlarmCleared,
    Notified, ///< People were told by mail or the like
    VerdictChanged,
    Other ///< Of a newer release
};

/// How much an event matters to a person; the levels of the log.
enum class Severity : std::uint8_t {
    Debug, ///< A step on the way
    Info, ///< A role, a connection or a service has changed
    Warning ///< Somebody should look
};
[[nodiscard]] Severity severityOf(EventKind kind);

/// How a kind stands on the wire and in the journal.
struct EventName
{
    const char *name; ///< "master-lost"; empty for Other
    const char *reason; ///< "released"; empty where the name says all
};
[[nodiscard]] EventName nameOf(EventKind kind);

/// @param reason may be any text, for people too; it counts only where kinds share @p name.
[[nodiscard]] EventKind eventKindOf(std::string_view name, std::string_view reason = {});

/// Returns true if @p rows has one row for each kind, in the order of the enumeration.
template <typename Rows> constexpr bool isIndexedByKind(const Rows &rows)
{
    for (std::size_t i = 0; i < rows.size(); ++i) {
        if (rows[i].kind != EventKind(i))
            return false;
    }
    return rows.size() == std::size_t(EventKind::Other) + 1;
}

} // namespace clustd
