#include "model/event_weight.h"

namespace clustd::monitor {
namespace {

struct Row
{
    EventKind kind;
    EventWeight weight;
    EventGroup group;
};

using K = EventKind;
using W = EventWeight;
using G = EventGroup;

/// In the order of the kinds.
constexpr std::array kRows{
    Row{K::Started, W::Good, G::Daemon},
    Row{K::DaemonReplaced, W::Notable, G::Daemon},
    Row{K::Stopping, W::Notable, G::Daemon},
    Row{K::LinkUp, W::Good, G::Links},
    Row{K::LinkDown, W::Warning, G::Links},
    Row{K::LinkRefused, W::Warning, G::Links},
    Row{K::TermChanged, W::Quiet, G::Mastership},
    Row{K::MasterElected, W::Notable, G::Mastership},
    Row{K::MasterLost, W::Grave, G::Mastership},
    Row{K::MasterReleased, W::Notable, G::Mastership},
    Row{K::MasterDied, W::Grave, G::Mastership},
    Row{K::Promoting, W::Quiet, G::Mastership},
    Row{K::Active, W::Notable, G::Mastership},
    Row{K::Demoting, W::Quiet, G::Mastership},
    Row{K::Inactive, W::Notable, G::Mastership},
    Row{K::Fencing, W::Grave, G::Mastership},
    Row{K::ServiceSuspended, W::Grave, G::Mastership},
    Row{K::ServiceResumed, W::Good, G::Mastership},
    Row{K::Released, W::Quiet, G::Mastership},
    Row{K::CandidacyLost, W::Quiet, G::Mastership},
    Row{K::QuorumLost, W::Grave, G::Mastership},
    Row{K::QuorumRegained, W::Good, G::Mastership},
    Row{K::DriverStarted, W::Quiet, G::Drivers},
    Row{K::DriverStopped, W::Quiet, G::Drivers},
    Row{K::DriverFailed, W::Grave, G::Drivers},
    Row{K::ProcessKilled, W::Warning, G::Drivers},
    Row{K::DrainStarted, W::Quiet, G::Drivers},
    Row{K::DrainEnded, W::Quiet, G::Drivers},
    Row{K::DrainFailed, W::Warning, G::Drivers},
    Row{K::Stalled, W::Warning, G::Daemon},
    Row{K::ServiceUnhealthy, W::Grave, G::Drivers},
    Row{K::ServiceHealthy, W::Good, G::Drivers},
    Row{K::MaintenanceOn, W::Notable, G::Orders},
    Row{K::MaintenanceOff, W::Notable, G::Orders},
    Row{K::SwitchoverRequested, W::Notable, G::Orders},
    Row{K::Paused, W::Warning, G::Orders},
    Row{K::Resumed, W::Good, G::Orders},
    Row{K::ConfigReloaded, W::Notable, G::Orders},
    Row{K::ConfigRefused, W::Warning, G::Orders},
    Row{K::Joined, W::Notable, G::Orders},
    Row{K::Alarm, W::Warning, G::Alarms},
    Row{K::AlarmCleared, W::Good, G::Alarms},
    Row{K::Notified, W::Quiet, G::Alarms},
    Row{K::VerdictChanged, W::Notable, G::Alarms},
    Row{K::Other, W::Quiet, G::Daemon},
};
static_assert(isIndexedByKind(kRows));

const Row &rowOf(EventKind kind)
{
    return kRows[static_cast<std::size_t>(kind)];
}

} // namespace

EventWeight weightOf(EventKind kind)
{
    return rowOf(kind).weight;
}

EventGroup groupOf(EventKind kind)
{
    return rowOf(kind).group;
}

} // namespace clustd::monitor
