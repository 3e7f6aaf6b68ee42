#include "control/story_builder.h"

#include "control/diagnosis.h"

#include <algorithm>

namespace clustd::control {

using namespace Qt::Literals::StringLiterals;
using Kind = Story::Kind;

namespace {

constexpr std::int64_t kQuietMs = 30'000; ///< So long after its last event a story is over
constexpr std::int64_t kQuietUnsettledMs = 60'000; ///< While nobody serves, or a service is failed
constexpr std::int64_t kLengthMaxMs = 600'000; ///< What never comes to rest is told in parts
constexpr std::size_t kEventsMax = 1000;
constexpr std::size_t kMarkEvery = 64; ///< Events
/// A machine that was away for a moment only may be missed when it is back already.
constexpr std::int64_t kMissedLateMs = 2000;
/// A verdict follows the event that caused it within this time.
constexpr std::int64_t kVerdictDelayMaxMs = 5000;

bool isOf(const Story &story, const QString &machine)
{
    return story.machines.contains(machine);
}

/// Where a machine is, or was, not to be heard.
bool isOfConnection(const Story &story)
{
    return story.kind == Kind::Role || story.kind == Kind::Connection;
}

/// Still without what it tells of: a machine, or a master.
bool isUnderWay(const Story &story)
{
    return isOfConnection(story) && !story.isBack && story.to.isEmpty();
}

bool isRoleUnderWay(const Story &story)
{
    return story.kind == Kind::Role && story.to.isEmpty();
}

bool isUnsettled(const Story &story)
{
    return isRoleUnderWay(story) || (story.kind == Kind::Service && !story.isWell);
}

} // namespace

void StoryBuilder::add(const TimelineEvent &event)
{
    if (size() % kMarkEvery == 0)
        mark();
    closeQuiet(event.timeMs);
    if (const std::optional<QString> served = m_state.gaps.meet(event)) {
        const std::uint32_t underWay = find(isRoleUnderWay);
        if (underWay != kNone)
            m_stories[underWay].to = *served;
    }
    const std::uint32_t late = storyOfTermBefore(event);
    const std::uint32_t story = late == kNone ? placeOf(event) : late;
    const std::optional<Gap> gap = m_state.gaps.take(event);
    if (story != kNone)
        learn(m_stories[story], event, gap);
    if (event.kind == EventKind::Active) {
        m_state.term = event.term;
        m_state.restartedMaster.clear();
        for (const std::uint32_t number : m_state.open)
            endOutage(m_stories[number], event.timeMs);
    } else if (event.kind == EventKind::Started && event.node == m_state.gaps.serving()) {
        m_state.restartedMaster = event.node;
    }
    if (event.kind == EventKind::LinkUp || event.kind == EventKind::Started) {
        // Whichever story tells of it: no later return counts from an absence before.
        for (const QString &machine : {event.node, event.word("peer"_L1)}) {
            m_state.downSince.remove(machine);
            m_state.unreachable.removeAll(machine);
            m_state.backAt.insert(machine, event.timeMs);
        }
    }
    if (event.kind == EventKind::VerdictChanged) {
        m_state.isVerdictAlone = story == kNone;
        learnUnreachable(event);
    }
    m_storyOf.push_back(story);
}

const Story *StoryBuilder::storyOf(std::size_t event) const
{
    const std::uint32_t story = m_storyOf[event];
    return story == kNone || m_stories[story].events.size() < 2 ? nullptr : &m_stories[story];
}

std::size_t StoryBuilder::settled() const
{
    return m_state.open.empty() ? size() : m_stories[m_state.open.front()].events.front();
}

void StoryBuilder::mark()
{
    Mark made{size(), m_stories.size(), m_state, {}};
    for (const std::uint32_t story : m_state.open)
        made.open.push_back(m_stories[story]);
    m_marks.push_back(std::move(made));
}

std::size_t StoryBuilder::rewind(std::size_t size)
{
    if (size >= m_storyOf.size())
        return m_storyOf.size();
    while (m_marks.back().events > size)
        m_marks.pop_back();
    const Mark &back = m_marks.back();
    m_storyOf.resize(back.events);
    m_stories.resize(back.stories);
    m_state = back.state;
    for (std::size_t i = 0; i < back.open.size(); ++i)
        m_stories[m_state.open[i]] = back.open[i];
    // The next event makes this mark again.
    m_marks.pop_back();
    return m_storyOf.size();
}

void StoryBuilder::closeQuiet(std::int64_t now)
{
    const auto isOver = [&](std::uint32_t number) {
        const Story &story = m_stories[number];
        const std::int64_t quietMs = isUnsettled(story) ? kQuietUnsettledMs : kQuietMs;
        const bool isOld = now - story.lastMs > quietMs || now - story.beginMs > kLengthMaxMs;
        // An outage may last for hours without an event.
        const bool isClosed
            = (isOld && !story.unservedSinceMs) || story.events.size() >= kEventsMax;
        if (isClosed && story.wentDown && !story.isBack && story.machines.size() == 1
            && (story.hasStopped || story.missed.contains(story.machines.front()))
            && m_state.backAt.value(story.machines.front()) < story.beginMs)
            m_state.downSince.insert(story.machines.front(), story.beginMs);
        return isClosed;
    };
    m_state.open.erase(
        std::remove_if(m_state.open.begin(), m_state.open.end(), isOver), m_state.open.end());
}

/// The newest open story that @p test is true for.
template <typename Test> std::uint32_t StoryBuilder::find(Test test) const
{
    const auto found = std::find_if(m_state.open.rbegin(), m_state.open.rend(),
        [&](std::uint32_t story) { return test(m_stories[story]); });
    return found == m_state.open.rend() ? kNone : *found;
}

std::uint32_t StoryBuilder::about(const QString &machine) const
{
    return find([&machine](const Story &story) { return isOf(story, machine); });
}

std::uint32_t StoryBuilder::open(Kind kind, const QStringList &machines)
{
    const auto number = static_cast<std::uint32_t>(m_stories.size());
    Story story;
    story.kind = kind;
    story.machines = machines;
    m_stories.push_back(std::move(story));
    m_state.open.push_back(number);
    return number;
}

bool StoryBuilder::isOfHandOver(EventKind kind)
{
    return kind == EventKind::SwitchoverRequested || kind == EventKind::MaintenanceOn
        || kind == EventKind::Stopping || kind == EventKind::Demoting
        || kind == EventKind::Inactive;
}

/// Where the clock of a new master is behind, it is active before anybody asks the old one to hand
/// over: the terms tell what came first.
std::uint32_t StoryBuilder::storyOfTermBefore(const TimelineEvent &event) const
{
    if (!isOfHandOver(event.kind) || event.term >= m_state.term)
        return kNone;
    return find([&event](const Story &story) {
        return story.kind == Kind::Role && event.term < story.term && isOf(story, event.node)
            && event.timeMs - story.lastMs < kClocksMs;
    });
}

std::uint32_t StoryBuilder::placeOf(const TimelineEvent &event)
{
    const QString &node = event.node;
    const bool isServing = node == m_state.gaps.serving();
    const auto orElse
        = [](std::uint32_t first, std::uint32_t second) { return first == kNone ? second : first; };
    switch (event.kind) {
    case EventKind::TermChanged:
    case EventKind::MasterElected:
    case EventKind::Promoting:
    case EventKind::Active:
        return roleStory(event, event.term > m_state.term);
    case EventKind::Demoting:
    case EventKind::Fencing:
    case EventKind::Inactive:
        return roleStory(event, isServing);
    case EventKind::ServiceSuspended: {
        const std::uint32_t story
            = find([&node](const Story &one) { return isOf(one, node) && isUnderWay(one); });
        return story == kNone ? open(Kind::Connection, {node}) : story;
    }
    case EventKind::ServiceResumed:
        return orElse(find([](const Story &one) { return one.wasSuspended && !one.suspendedMs; }),
            about(node));
    case EventKind::SwitchoverRequested:
        return roleStory(event, true);
    case EventKind::MaintenanceOn:
        return isServing && !event.word("by"_L1).isEmpty() ? roleStory(event, true) : kNone;
    case EventKind::MasterReleased:
    case EventKind::MasterDied: {
        const QString master = event.word("node"_L1);
        return master == m_state.gaps.serving() ? roleStory(event, true)
                                                : orElse(about(master), roleStory(event, false));
    }
    case EventKind::Released:
    case EventKind::CandidacyLost:
    case EventKind::Notified:
        return roleStory(event, false);
    case EventKind::MasterLost:
        return linkStory(event, event.word("node"_L1));
    case EventKind::LinkUp:
    case EventKind::LinkDown:
        return linkStory(event, event.word("peer"_L1));
    case EventKind::Stopping:
        return isServing ? roleStory(event, true) : daemonStory(event);
    case EventKind::Started:
    case EventKind::QuorumLost:
        return daemonStory(event);
    case EventKind::QuorumRegained:
        return orElse(about(node), find(isOfConnection));
    case EventKind::DaemonReplaced:
    case EventKind::Stalled:
        return about(node);
    case EventKind::DriverStarted:
    case EventKind::DriverStopped:
    case EventKind::DriverFailed:
    case EventKind::ServiceUnhealthy:
    case EventKind::ServiceHealthy:
        return serviceStory(event);
    case EventKind::DrainStarted:
    case EventKind::DrainEnded:
        return roleStory(event, false);
    case EventKind::VerdictChanged:
        return verdictStory(event);
    case EventKind::Paused:
    case EventKind::Resumed: {
        const Kind kind = event.kind == EventKind::Paused ? Kind::Paused : Kind::Resumed;
        const std::uint32_t story = find([kind](const Story &one) { return one.kind == kind; });
        return story == kNone ? open(kind, {}) : story;
    }
    // What asks for a person, or was asked for by one and led to nothing else, is not hidden.
    case EventKind::LinkRefused:
    case EventKind::MaintenanceOff:
    case EventKind::ConfigReloaded:
    case EventKind::ConfigRefused:
    case EventKind::ProcessKilled:
    case EventKind::DrainFailed:
    case EventKind::Joined:
    case EventKind::Alarm:
    case EventKind::AlarmCleared:
    case EventKind::Other:
        break;
    }
    return kNone;
}

/// @param isNews it begins a change of role; else it can only belong to one
std::uint32_t StoryBuilder::roleStory(const TimelineEvent &event, bool isNews)
{
    if (const std::uint32_t underWay = find(isRoleUnderWay); underWay != kNone)
        return underWay;
    if (!isNews) {
        const std::uint32_t own = about(event.node);
        return own != kNone ? own
                            : find([](const Story &story) { return story.kind == Kind::Role; });
    }
    // What has befallen the master is how this story begins.
    const QString master = m_state.gaps.serving();
    const std::uint32_t begun = find([&](const Story &story) {
        const bool isOver = story.isWell
            || (story.isBack && !(story.wentDown && event.timeMs - story.lastMs < kMissedLateMs));
        return story.kind != Kind::Role && isOf(story, master) && !isOver;
    });
    if (begun == kNone)
        return open(Kind::Role, master.isEmpty() ? QStringList() : QStringList{master});
    m_stories[begun].kind = Kind::Role;
    m_stories[begun].machines = {master};
    return begun;
}

/// A machine starts, stops, or says that it hears too few others.
std::uint32_t StoryBuilder::daemonStory(const TimelineEvent &event)
{
    const QString &node = event.node;
    std::uint32_t story = event.kind == EventKind::Started
        ? about(node)
        : find([&node](const Story &one) { return isOf(one, node) && isUnderWay(one); });
    // Whoever is left over loses the quorum, too.
    if (story == kNone && event.kind == EventKind::QuorumLost)
        story = find(isUnderWay);
    return story == kNone ? open(Kind::Connection, {node}) : story;
}

/// A connection is lost by two, and one of them is to blame: the one that the majority's verdict
/// names, or else the one that others have lost too. A machine that reports several losses may be
/// the survivor, so its own reports never count against it.
std::uint32_t StoryBuilder::linkStory(const TimelineEvent &event, const QString &peer)
{
    QStringList two{event.node, peer};
    const bool isPeerNamed = m_state.unreachable.contains(peer);
    if (event.kind != EventKind::MasterLost
        && isPeerNamed != m_state.unreachable.contains(event.node))
        two = QStringList{isPeerNamed ? peer : event.node};
    const auto isOfOne = [&two](const Story &story) {
        return isOfConnection(story)
            && (isOf(story, two.last()) || story.machines == QStringList{two.first()});
    };
    const bool isUp = event.kind == EventKind::LinkUp;
    const bool isOfMaster = !isUp && peer == m_state.gaps.serving();
    const std::uint32_t number = find([&](const Story &story) {
        // That the new master is lost is no part of how it became master.
        const bool isItsRise = isOfMaster && story.kind == Kind::Role && story.to == peer;
        return isOfOne(story) && !isItsRise && (isUp || !story.isBack);
    });
    if (number != kNone) {
        QStringList &machines = m_stories[number].machines;
        machines.removeIf([&two](const QString &machine) { return !two.contains(machine); });
        return number;
    }
    if (event.kind == EventKind::MasterLost && peer != m_state.gaps.serving())
        return roleStory(event, false);
    const auto wasDown = std::find_if(two.begin(), two.end(),
        [this](const QString &machine) { return m_state.downSince.contains(machine); });
    return open(Kind::Connection, isUp && wasDown != two.end() ? QStringList{*wasDown} : two);
}

std::uint32_t StoryBuilder::serviceStory(const TimelineEvent &event)
{
    const QString &node = event.node;
    const std::uint32_t own = find([&node](const Story &story) {
        return isRoleUnderWay(story) || (story.kind == Kind::Service && isOf(story, node));
    });
    if (own != kNone)
        return own;
    const bool isFailure
        = event.kind == EventKind::DriverFailed || event.kind == EventKind::ServiceUnhealthy;
    return isFailure ? open(Kind::Service, {node}) : about(node);
}

std::uint32_t StoryBuilder::verdictStory(const TimelineEvent &event)
{
    const std::optional<VerdictChange> change = parseVerdictEvent(event.detail());
    if (!change)
        return kNone;
    const QString &node = event.node;
    const std::uint32_t ongoing = find([&node](const Story &story) {
        return isRoleUnderWay(story) || (story.unservedSinceMs && isOf(story, node))
            || (story.wasSuspended && isUnderWay(story));
    });
    if (ongoing != kNone)
        return ongoing;
    if (change->diagnosis.verdict == Verdict::NotServed) {
        const std::uint32_t failure = find([&node](const Story &story) {
            return story.kind == Kind::Service && isOf(story, node);
        });
        return failure == kNone ? open(Kind::Service, {node}) : failure;
    }
    const QString code = event.word("code"_L1);
    // This verdict may be the first sign of a failover.
    if (const QString master = m_state.gaps.serving();
        code == u"electing" && !master.isEmpty() && master != node) {
        const std::uint32_t loss = find(
            [&master](const Story &story) { return isOf(story, master) && isUnderWay(story); });
        return loss == kNone ? open(Kind::Connection, {master}) : loss;
    }
    // A story already implies these problems. Any other one is news, and gets its own line, as does
    // its end.
    static const QStringList implied{u"electing"_s, u"link-broken"_s, u"machine-starting"_s,
        u"machine-unreachable"_s, u"no-quorum"_s, u"paused"_s, u"service-starting"_s,
        u"service-stopping"_s, u"waiting-for-machines"_s};
    if (code.isEmpty() ? m_state.isVerdictAlone : !implied.contains(code))
        return kNone;
    return find(
        [&event](const Story &story) { return event.timeMs - story.lastMs <= kVerdictDelayMaxMs; });
}

} // namespace clustd::control
