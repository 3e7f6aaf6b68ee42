#include "util/event_kind.h"

#include <algorithm>
#include <array>

namespace clustd {
namespace {

struct Row
{
    EventKind kind;
    EventName name;
    Severity severity;
};

using K = EventKind;
using S = Severity;

/// In the order of the kinds. Of several with one name the first is meant where no reason is given.
constexpr std::array kRows{
    Row{K::Started, {"started", ""}, S::Info},
    Row{K::DaemonReplaced, {"daemon-replaced", ""}, S::Warning},
    Row{K::Stopping, {"stopping", ""}, S::Info},
    Row{K::LinkUp, {"link-up", ""}, S::Info},
    Row{K::LinkDown, {"link-down", ""}, S::Warning},
    Row{K::LinkRefused, {"link-refused", ""}, S::Warning},
    Row{K::TermChanged, {"term-changed", ""}, S::Debug},
    Row{K::MasterElected, {"master-elected", ""}, S::Info},
    Row{K::MasterLost, {"master-lost", "silent"}, S::Warning},
    Row{K::MasterReleased, {"master-lost", "released"}, S::Info},
    Row{K::MasterDied, {"master-lost", "died"}, S::Warning},
    Row{K::Promoting, {"promoting", ""}, S::Info},
    Row{K::Active, {"active", ""}, S::Info},
    Row{K::Demoting, {"demoting", ""}, S::Info},
    Row{K::Inactive, {"inactive", ""}, S::Info},
    Row{K::Fencing, {"fencing", ""}, S::Warning},
    Row{K::ServiceSuspended, {"service-suspended", ""}, S::Warning},
    Row{K::ServiceResumed, {"service-resumed", ""}, S::Info},
    Row{K::Released, {"released", ""}, S::Debug},
    Row{K::CandidacyLost, {"released", "candidacy"}, S::Debug},
    Row{K::QuorumLost, {"quorum-lost", ""}, S::Warning},
    Row{K::QuorumRegained, {"quorum-regained", ""}, S::Info},
    Row{K::DriverStarted, {"driver-started", ""}, S::Info},
    Row{K::DriverStopped, {"driver-stopped", ""}, S::Info},
    Row{K::DriverFailed, {"driver-failed", ""}, S::Warning},
    Row{K::ProcessKilled, {"process-killed", ""}, S::Warning},
    Row{K::DrainStarted, {"drain-started", ""}, S::Info},
    Row{K::DrainEnded, {"drain-ended", ""}, S::Info},
    Row{K::DrainFailed, {"drain-failed", ""}, S::Warning},
    Row{K::Stalled, {"stalled", ""}, S::Warning},
    Row{K::ServiceUnhealthy, {"service-unhealthy", ""}, S::Warning},
    Row{K::ServiceHealthy, {"service-healthy", ""}, S::Info},
    Row{K::MaintenanceOn, {"maintenance-on", ""}, S::Info},
    Row{K::MaintenanceOff, {"maintenance-off", ""}, S::Info},
    Row{K::SwitchoverRequested, {"switchover-requested", ""}, S::Info},
    Row{K::Paused, {"paused", ""}, S::Info},
    Row{K::Resumed, {"resumed", ""}, S::Info},
    Row{K::ConfigReloaded, {"config-reloaded", ""}, S::Info},
    Row{K::ConfigRefused, {"config-refused", ""}, S::Warning},
    Row{K::Joined, {"joined", ""}, S::Info},
    Row{K::Alarm, {"alarm", ""}, S::Warning},
    Row{K::AlarmCleared, {"alarm-cleared", ""}, S::Info},
    Row{K::Notified, {"notified", ""}, S::Info},
    Row{K::VerdictChanged, {"verdict-changed", ""}, S::Info},
    Row{K::Other, {"", ""}, S::Info},
};
static_assert(isIndexedByKind(kRows));

} // namespace

EventName nameOf(EventKind kind)
{
    return kRows[std::size_t(kind)].name;
}

Severity severityOf(EventKind kind)
{
    return kRows[std::size_t(kind)].severity;
}

EventKind eventKindOf(std::string_view name, std::string_view reason)
{
    const auto isNamed = [name](const Row &row) { return name == row.name.name; };
    const auto first = std::find_if(kRows.begin(), kRows.end(), isNamed);
    const auto exact = std::find_if(first, kRows.end(),
        [&](const Row &row) { return isNamed(row) && reason == row.name.reason; });
    return exact != kRows.end() ? exact->kind : first != kRows.end() ? first->kind : K::Other;
}

} // namespace clustd
