#include "control/causes.h"

#include <vector>

namespace clustd::control {

using namespace Qt::Literals::StringLiterals;
using K = EventKind;

namespace {

/// Nothing is looked for further back: what is older has led to other things since.
constexpr std::int64_t kLookBackMs = 600'000;
constexpr std::int64_t kAtOnceMs = 15'000; ///< Where one thing follows from another by itself
constexpr std::size_t kSearchedMax = 5000;

/// A set of kinds.
using Kinds = std::uint64_t;
static_assert(int(K::Other) < 64);

template <typename... Kind> constexpr Kinds kinds(Kind... kind)
{
    return ((Kinds(1) << unsigned(kind)) | ...);
}

constexpr Kinds kLosses = kinds(K::MasterLost, K::MasterReleased, K::MasterDied);

/// What to look for before an event.
struct Clue
{
    Kinds wanted = 0;
    QString node = {}; ///< Where it happened; empty: anywhere
    QString about = {}; ///< The machine that it names; empty: any
    std::int64_t withinMs = kAtOnceMs;
    Kinds unless = 0; ///< None is meant that happened before one of these
};

/// Somebody stands for election, votes or is elected: the master before was lost.
std::vector<Clue> cluesOfElection(const TimelineEvent &event)
{
    const Kinds active = kinds(K::Active);
    return {{.wanted = kLosses, .node = event.node, .withinMs = kLookBackMs, .unless = active},
        {.wanted = kLosses, .withinMs = kLookBackMs, .unless = active},
        {.wanted = kinds(K::Inactive, K::Fencing, K::Demoting), .unless = active},
        {.wanted = kinds(K::LinkDown), .node = event.node, .unless = active | kinds(K::LinkUp)},
        {.wanted = kinds(K::QuorumRegained, K::Resumed, K::Started)}};
}

/// In the order in which they are followed: the first that leads to something counts.
std::vector<Clue> cluesOf(const TimelineEvent &event)
{
    const QString &node = event.node;
    const QString about = event.word("node"_L1);
    const QString by = event.word("by"_L1);
    switch (event.kind) {
    case K::Active:
    case K::Promoting:
        return {{.wanted = kinds(K::MasterElected), .node = node, .about = node}};
    case K::MasterElected:
        if (about != node)
            return {{.wanted = kinds(K::MasterElected), .node = about, .about = about}};
        return cluesOfElection(event);
    case K::TermChanged:
        return cluesOfElection(event);
    case K::MasterLost:
        return {{.wanted = kinds(K::Fencing, K::QuorumLost), .node = about},
            {.wanted = kinds(K::LinkDown), .about = about, .unless = kinds(K::LinkUp)}};
    case K::MasterReleased:
        return {{.wanted = kinds(K::Inactive), .node = about},
            {.wanted = kinds(K::LinkDown), .about = about}};
    case K::Inactive:
        return {{.wanted = kinds(K::Demoting, K::Fencing), .node = node, .withinMs = kLookBackMs}};
    case K::Released:
        return {{.wanted = kinds(K::Inactive, K::Started), .node = node}};
    case K::CandidacyLost:
        return {{.wanted = kinds(K::TermChanged), .node = node}};
    case K::Demoting:
        return {{.wanted
            = kinds(K::SwitchoverRequested, K::MaintenanceOn, K::Stopping, K::ServiceUnhealthy),
            .node = node,
            .withinMs = kLookBackMs,
            .unless = kinds(K::Active, K::ServiceHealthy)}};
    case K::ServiceResumed:
        return {{.wanted = kinds(K::ServiceSuspended), .node = node, .withinMs = kLookBackMs}};
    case K::ServiceSuspended:
    case K::Fencing:
        return {{.wanted = kinds(K::QuorumLost, K::Stalled, K::ServiceSuspended),
                    .node = node,
                    .unless = kinds(K::ServiceResumed)},
            {.wanted = kinds(K::LinkDown), .node = node, .unless = kinds(K::LinkUp)}};
    case K::QuorumLost:
        return {
            {.wanted = kinds(K::LinkDown, K::Stalled), .node = node, .unless = kinds(K::LinkUp)}};
    case K::QuorumRegained:
        return {{.wanted = kinds(K::LinkUp), .node = node}};
    case K::LinkDown: {
        const QString peer = event.word("peer"_L1);
        return {{.wanted = kinds(K::Stopping, K::Stalled), .node = peer},
            {.wanted = kinds(K::Stopping, K::Stalled), .node = node}};
    }
    case K::LinkUp:
        return {{.wanted = kinds(K::Started), .node = event.word("peer"_L1)},
            {.wanted = kinds(K::Started), .node = node}};
    case K::DriverStarted:
    case K::DriverStopped:
        return {{.wanted = kinds(K::Promoting, K::Demoting, K::Fencing, K::ServiceUnhealthy,
                     K::ConfigReloaded, K::Started),
            .node = node,
            .withinMs = kLookBackMs,
            .unless = kinds(K::Active)}};
    case K::ServiceUnhealthy:
        return {{.wanted = kinds(K::DriverFailed), .node = node}};
    case K::ServiceHealthy:
        return {{.wanted = kinds(K::DriverStarted, K::Demoting), .node = node}};
    case K::SwitchoverRequested:
        if (by != u"unhealthy")
            return {};
        return {{.wanted = kinds(K::ServiceUnhealthy), .node = node, .withinMs = kLookBackMs}};
    case K::MaintenanceOff:
        if (!by.isEmpty())
            return {};
        return {{.wanted = kinds(K::MaintenanceOn), .node = node, .withinMs = kLookBackMs}};
    // On a machine that did not receive the command itself, `by` names the peer that passed it on.
    case K::Paused:
    case K::Resumed:
        if (by.contains(u'/') || by.contains(u' '))
            return {};
        return {{.wanted = kinds(event.kind), .node = by}};
    case K::Notified:
    case K::VerdictChanged:
        return {{.wanted = kLosses | kinds(K::Active, K::QuorumLost, K::Alarm)}};
    case K::Started:
    case K::DaemonReplaced:
    case K::Stopping:
    case K::LinkRefused:
    case K::MasterDied:
    case K::DriverFailed:
    case K::Stalled:
    case K::MaintenanceOn:
    case K::ConfigReloaded:
    case K::ConfigRefused:
    case K::ProcessKilled:
    case K::DrainStarted:
    case K::DrainEnded:
    case K::DrainFailed:
    case K::Joined:
    case K::Alarm:
    case K::AlarmCleared:
    case K::Other:
        break;
    }
    return {};
}

/// Their terms tell what came first, whatever the clocks say.
constexpr Kinds kOfTerm = kLosses
    | kinds(
        K::SwitchoverRequested, K::Demoting, K::Fencing, K::Inactive, K::Active, K::MasterElected);

std::optional<std::size_t> latest(const TimelineAt &timeline, std::size_t before, std::size_t from,
    const TimelineEvent &asked, const Clue &clue)
{
    const std::size_t end = before > kSearchedMax ? before - kSearchedMax : 0;
    for (std::size_t i = from; i > end; --i) {
        const TimelineEvent event = timeline(i - 1);
        if (event.timeMs < asked.timeMs - clue.withinMs)
            break;
        const bool isOfTerm = (kinds(event.kind) & kOfTerm) != 0;
        if (i - 1 == before || (isOfTerm ? event.term > asked.term : i > before))
            continue;
        const Kinds kind = kinds(event.kind);
        // Whoever became active, what was lost before that has had its election.
        if (event.kind == K::Active && (kind & clue.unless) != 0 && (clue.wanted & kLosses) != 0
            && event.term < asked.term)
            break;
        const bool isMeant = (kind & (clue.wanted | clue.unless)) != 0
            && (clue.node.isEmpty() || event.node == clue.node)
            && (clue.about.isEmpty() || event.word("node"_L1) == clue.about
                || event.word("peer"_L1) == clue.about);
        if (isMeant && (kind & clue.unless) != 0)
            break;
        if (isMeant)
            return i - 1;
    }
    return std::nullopt;
}

} // namespace

std::optional<std::size_t> causeOf(const TimelineAt &timeline, std::size_t event, std::size_t size)
{
    const TimelineEvent asked = timeline(event);
    std::size_t after = event;
    while (after + 1 < size && timeline(after + 1).timeMs <= asked.timeMs + kClocksMs)
        ++after;
    for (const Clue &clue : cluesOf(asked)) {
        const bool isOfOther = !clue.node.isEmpty() && clue.node != asked.node;
        const std::size_t from = isOfOther && after > event ? after + 1 : event;
        if (const auto found = latest(timeline, event, from, asked, clue))
            return found;
    }
    return std::nullopt;
}

ChainEnd endOfChain(const TimelineEvent &first)
{
    using Ask = ChainEnd::Ask;
    if (const QString by = first.word("by"_L1); by.contains(u'/'))
        return {Ask::Person, by};
    const Kinds kind = kinds(first.kind);
    if (first.kind == K::LinkDown)
        return {Ask::Machine, first.word("peer"_L1)};
    if ((kind & kLosses) != 0)
        return {Ask::Machine, first.word("node"_L1)};
    if ((kind & kinds(K::DaemonReplaced, K::Stalled, K::Fencing, K::QuorumLost)) != 0)
        return {Ask::Machine, first.node};
    if ((kind & kinds(K::DriverFailed, K::ServiceUnhealthy)) != 0)
        return {Ask::Service, first.node};
    return {};
}

QString chainEndText(const ChainEnd &end)
{
    const QString known = u"this is the first known cause"_s;
    if (end.whom.isEmpty())
        return known;
    switch (end.ask) {
    case ChainEnd::Ask::Nobody:
        return known;
    case ChainEnd::Ask::Person:
        return u"the root cause is a request by %1"_s.arg(end.whom);
    case ChainEnd::Ask::Machine:
        return u"this is the first known cause; check the power and network of %1, and run "
               u"'journalctl -u clustd' there"_s.arg(end.whom);
    case ChainEnd::Ask::Service:
        return u"this is the first known cause; for details, read the service's log on %1"_s.arg(
            end.whom);
    }
    return {};
}

} // namespace clustd::control
