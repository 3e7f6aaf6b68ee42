#include "model/replay.h"

#include <algorithm>

namespace clustd::monitor {

using namespace Qt::Literals::StringLiterals;
using control::DriverRow;

namespace {

QString detailOf(const Event &event, const QString &key)
{
    return printable(event.detail().value(key).toString());
}

} // namespace

// ---- Machines

ClusterFold::Index ClusterFold::indexOf(const EventStore &store, const QString &name)
{
    if (name.isEmpty())
        return kNone;
    const auto it = m_indices.constFind(name);
    if (it != m_indices.constEnd())
        return *it;
    if (m_machines.size() >= kMachinesMax)
        return kNone;
    const auto index = static_cast<Index>(m_machines.size());
    m_machines.emplace_back();
    m_names.append(name);
    m_indices.insert(name, index);
    m_links.resize(m_machines.size());
    if (const qsizetype node = store.nodes().indexOf(name); node >= 0 && node < kNone)
        m_machines.back().storeNode = static_cast<Index>(node);
    return index;
}

ClusterFold::Index ClusterFold::reporterOf(const EventStore &store, quint16 node)
{
    if (node >= m_ofStore.size())
        m_ofStore.resize(node + std::size_t(1), kNone);
    Index &index = m_ofStore[node];
    if (index == kNone) {
        index = indexOf(store, store.nodes().value(node));
        if (index != kNone)
            m_machines[index].storeNode = node;
    }
    return index;
}

LaneState ClusterFold::stateOf(const Machine &machine)
{
    if (machine.isLost || machine.isSuperseded
        || (machine.isUnreachable && machine.phase == LaneState::Follower))
        return LaneState::Down;
    if (!machine.isRunning)
        return machine.isStopping ? LaneState::Down : LaneState::Unknown;
    if (machine.phase == LaneState::Active && machine.verdict
        && machine.verdictTerm >= machine.phaseTerm
        && machine.verdict->diagnosis.verdict == control::Verdict::NotServed)
        return LaneState::NotServed;
    if (machine.phase != LaneState::Follower)
        return machine.phase;
    return machine.isMaintained ? LaneState::Maintenance : LaneState::Follower;
}

bool ClusterFold::isOnlyNamed(const QString &machine) const
{
    const auto it = m_indices.constFind(machine);
    return it != m_indices.constEnd() && m_machines[*it].storeNode == kNone;
}

bool ClusterFold::isUp(Index index) const
{
    return isPresent(stateOf(m_machines[index]));
}

void ClusterFold::tell(Index index)
{
    Machine &machine = m_machines[index];
    const LaneState state = stateOf(machine);
    if (state == machine.told || machine.storeNode == kNone)
        return;
    machine.told = state;
    machine.downSinceMs = state == LaneState::Down ? m_nowMs : 0;
    m_changes.push_back({machine.storeNode, state, machine.term});
}

// ---- One event

void ClusterFold::apply(const EventStore &store, const Event &event)
{
    m_changes.clear();
    m_nowMs = event.timeMs;
    m_term = std::max(m_term, event.term);
    const Index reporter = reporterOf(store, event.node);
    if (reporter == kNone)
        return;
    // A reference into m_machines lasts only until a machine is named for the first time.
    {
        Machine &machine = m_machines[reporter];
        machine.term = std::max(machine.term, event.term);
        machine.isRunning = machine.isRunning || !machine.isStopping;
        machine.isSuperseded = false;
    }

    switch (event.kind) {
    case EventKind::Started:
        begin(reporter, event);
        break;
    case EventKind::Stopping:
        m_machines[reporter].isStopping = true;
        m_machines[reporter].trouble = event.text();
        break;
    case EventKind::LinkUp:
    case EventKind::LinkDown:
        noteLink(store, reporter, event);
        break;
    case EventKind::MasterElected:
        noteElected(store, reporter, event);
        break;
    case EventKind::MasterLost:
    case EventKind::MasterReleased:
    case EventKind::MasterDied:
        noteMasterLost(store, reporter, event);
        break;
    case EventKind::Promoting:
        setPhase(reporter, LaneState::Promoting, event);
        endOlderTenures(store, event);
        break;
    case EventKind::Active:
        setPhase(reporter, LaneState::Active, event);
        endOlderTenures(store, event);
        // Whoever had the role and is not heard has stopped by now: that is what the lease is for.
        for (Machine &machine : m_machines) {
            if (machine.isLost)
                machine.phase = LaneState::Follower;
        }
        break;
    case EventKind::Demoting:
        setPhase(reporter, LaneState::Demoting, event);
        break;
    case EventKind::Fencing:
        setPhase(reporter, LaneState::Fencing, event);
        break;
    case EventKind::ServiceSuspended:
        setPhase(reporter, LaneState::Suspended, event);
        break;
    case EventKind::ServiceResumed:
        setPhase(reporter, LaneState::Active, event);
        break;
    case EventKind::Inactive:
        m_machines[reporter].phase = LaneState::Follower;
        if (m_master == reporter)
            clearMaster(event.text(), event.timeMs);
        break;
    case EventKind::QuorumLost:
        m_machines[reporter].hasQuorum = false;
        break;
    case EventKind::QuorumRegained:
        m_machines[reporter].hasQuorum = true;
        break;
    case EventKind::DriverStarted:
    case EventKind::DriverStopped:
    case EventKind::DriverFailed:
    case EventKind::ServiceUnhealthy:
    case EventKind::ServiceHealthy:
        noteDriver(m_machines[reporter], event);
        break;
    case EventKind::MaintenanceOn:
        m_machines[reporter].isMaintained = true;
        break;
    case EventKind::MaintenanceOff:
        m_machines[reporter].isMaintained = false;
        break;
    case EventKind::Paused:
        m_isPaused = true;
        break;
    case EventKind::Resumed:
        m_isPaused = false;
        break;
    case EventKind::Alarm:
    case EventKind::AlarmCleared:
        noteAlarm(reporter, event);
        break;
    case EventKind::TermChanged:
        m_machines[reporter].isStarting = false;
        break;
    case EventKind::VerdictChanged:
        noteVerdict(reporter, event);
        break;
    case EventKind::DaemonReplaced: // The new daemon may be too old to record a verdict.
        m_machines[reporter].verdict.reset();
        break;
    case EventKind::LinkRefused:
    case EventKind::Released:
    case EventKind::CandidacyLost:
    case EventKind::Stalled:
    case EventKind::SwitchoverRequested:
    case EventKind::ConfigReloaded:
    case EventKind::ConfigRefused:
    case EventKind::ProcessKilled:
    case EventKind::DrainStarted:
    case EventKind::DrainEnded:
    case EventKind::DrainFailed:
    case EventKind::Joined:
    case EventKind::Notified:
    case EventKind::Other:
        break;
    }

    // A master that is told to end first stops what it runs.
    Machine &machine = m_machines[reporter];
    const bool isLeft
        = machine.isRunning && machine.isStopping && machine.phase == LaneState::Follower;
    if (isLeft) {
        machine.isRunning = false;
        lookForLost(event.timeMs);
    } else if (event.kind == EventKind::Inactive) {
        checkLost(reporter, event.timeMs);
    }
    tell(reporter);
}

/// A new incarnation: what the former one had is gone.
void ClusterFold::begin(Index index, const Event &event)
{
    Machine &machine = m_machines[index];
    machine.isRunning = true;
    machine.isStarting = true;
    machine.isStopping = false;
    machine.isLost = false;
    machine.isUnreachable = false;
    machine.hasQuorum = true;
    machine.phase = LaneState::Follower;
    machine.follows = kNone;
    machine.verdict.reset();
    machine.trouble.clear();
    machine.version = detailOf(event, u"version"_s);
    for (DriverRow &driver : machine.drivers) {
        driver.state = u"stopped"_s;
        driver.healthy = true;
        driver.detail.clear();
        driver.output = QString();
    }
    m_links.forget(index);
    m_alarms.removeIf(
        [index](QMap<QString, RaisedAlarm>::iterator it) { return it.value().reporter == index; });
    if (m_master == index)
        clearMaster(
            u"%1 was restarted: its previous daemon has ended"_s.arg(m_names[index]), event.timeMs);
}

void ClusterFold::setPhase(Index index, LaneState phase, const Event &event)
{
    Machine &machine = m_machines[index];
    machine.phase = phase;
    machine.phaseTerm = event.term;
    // Of the verdicts from before the service ran, only a failure may still hold.
    if (phase == LaneState::Active && machine.verdict) {
        const control::Problem *worst = machine.verdict->diagnosis.worst();
        if (worst && worst->code != u"service-failed"
            && machine.verdict->diagnosis.verdict >= control::Verdict::Starting)
            machine.verdict.reset();
    }
    machine.isStarting = false;
    // It says so itself, whoever hears it.
    machine.isLost = false;
    machine.isUnreachable = false;
    const bool isRising = phase == LaneState::Promoting || phase == LaneState::Active;
    if (isRising && m_master != index && event.term >= m_masterTerm)
        setMaster(index, event);
}

void ClusterFold::noteLink(const EventStore &store, Index from, const Event &event)
{
    const Index to = indexOf(store, event.detail().value(u"peer"_s).toString());
    if (to == kNone || to == from)
        return;
    m_machines[from].isStarting = false;
    Machine &peer = m_machines[to];
    if (event.kind == EventKind::LinkUp) {
        m_links.set(from, to, LinkBits::Word::Up);
        peer.isLost = false;
        peer.isSuperseded = false;
        peer.isUnreachable = false;
        peer.isRunning = true;
        peer.isStopping = false;
        peer.trouble.clear();
    } else {
        m_links.set(from, to, LinkBits::Word::Down);
        peer.trouble = detailOf(event, u"reason"_s);
        // Cut off, but still there to say so.
        if (m_machines[from].phase != LaneState::Follower)
            m_machines[from].isLost = false;
        checkLost(to, event.timeMs);
        // Machines that fail together never report each other's loss. If the reporter were merely
        // isolated, the master's verdict would have named it by now.
        const auto &own = m_machines[from].verdict;
        if (own && own->isCutOff && m_master != kNone && m_machines[m_master].verdict
            && m_links.at(to, from) != LinkBits::Word::Down) {
            const control::Problem *worst = m_machines[m_master].verdict->diagnosis.worst();
            // An earlier release names only the first of several unreachable machines.
            const control::VerdictChange &verdict = *m_machines[m_master].verdict;
            const bool mayBeNamed = verdict.unreachable.isEmpty()
                ? worst
                    && (worst->machines.contains(m_names[from])
                        || m_links.at(m_master, from) == LinkBits::Word::Down)
                : verdict.unreachable.contains(m_names[from]);
            if (from == m_master || !mayBeNamed)
                peer.isSuperseded = true;
        }
    }
    tell(to);
}

void ClusterFold::noteElected(const EventStore &store, Index reporter, const Event &event)
{
    const QString named = event.detail().value(u"node"_s).toString();
    const Index elected = named.isEmpty() ? reporter : indexOf(store, named);
    m_machines[reporter].follows = elected;
    m_machines[reporter].isUnreachable = false;
    if (elected != reporter)
        m_machines[reporter].verdict.reset();
    m_machines[reporter].isStarting = false;
    if (elected == kNone || event.term < m_masterTerm)
        return;
    const bool isNews = event.term > m_masterTerm || m_master != elected;
    // Word of a machine that has gone meanwhile.
    if (isNews && event.term == m_masterTerm && m_machines[elected].isLost)
        return;
    if (isNews)
        setMaster(elected, event);
    else if (reporter == elected)
        m_why = event.text(); // The winner knows best why.
}

/// One machine that misses the master may be cut off itself; the master has gone when nobody
/// follows it.
void ClusterFold::noteMasterLost(const EventStore &store, Index reporter, const Event &event)
{
    const QString named = event.detail().value(u"node"_s).toString();
    const Index lost = named.isEmpty() ? m_machines[reporter].follows : indexOf(store, named);
    m_machines[reporter].follows = kNone;
    if (lost == kNone || lost != m_master)
        return;
    for (std::size_t i = 0; i < m_machines.size(); ++i) {
        const auto index = static_cast<Index>(i);
        if (index != lost && m_machines[i].follows == lost && isUp(index))
            return;
    }
    clearMaster(event.text(), event.timeMs);
}

void ClusterFold::noteDriver(Machine &machine, const Event &event) const
{
    const QString name = detailOf(event, u"driver"_s);
    if (name.isEmpty())
        return;
    auto driver = std::find_if(machine.drivers.begin(), machine.drivers.end(),
        [&name](const DriverRow &row) { return row.name == name; });
    if (driver == machine.drivers.end()) {
        machine.drivers.append({name, {}, u"stopped"_s, true, {}});
        driver = machine.drivers.end() - 1;
    }
    if (const QString type = detailOf(event, u"type"_s); !type.isEmpty())
        driver->type = type;
    const bool isBad
        = event.kind == EventKind::DriverFailed || event.kind == EventKind::ServiceUnhealthy;
    driver->healthy = !isBad;
    driver->detail = isBad ? detailOf(event, u"why"_s) : QString();
    // `service-unhealthy` follows on `driver-failed` and says no more.
    if (event.kind != EventKind::ServiceUnhealthy)
        driver->output = control::outputOf(event.detail());
    if (event.kind == EventKind::DriverStarted)
        driver->state = detailOf(event, u"action"_s) == u"promote" ? u"promoted"_s : u"started"_s;
    else if (event.kind == EventKind::DriverStopped)
        driver->state = u"stopped"_s;
    else if (event.kind == EventKind::DriverFailed)
        driver->state = u"failed"_s;
}

void ClusterFold::noteAlarm(Index reporter, const Event &event)
{
    const QString code = detailOf(event, u"code"_s);
    // It only says that somebody gave his word; nothing ends it.
    if (code == u"adopted")
        return;
    const QString node = detailOf(event, u"node"_s);
    const QString key = u"%1\n%2\n%3"_s.arg(code, node).arg(reporter);
    if (event.kind == EventKind::AlarmCleared)
        m_alarms.remove(key);
    else
        m_alarms.insert(key, {reporter, {code, node, detailOf(event, u"text"_s)}});
}

void ClusterFold::setMaster(Index index, const Event &event)
{
    m_machines[index].isSuperseded = false;
    tell(index);
    m_master = index;
    m_masterTerm = event.term;
    m_sinceMs = event.timeMs;
    m_why = event.text();
}

void ClusterFold::clearMaster(const QString &why, qint64 timeMs)
{
    m_master = kNone;
    m_sinceMs = timeMs;
    m_why = why;
}

/// Whether no running machine hears it and somebody has lost it. A machine with a mandate that
/// told itself of the cut outlived it, and will tell what it does next.
bool ClusterFold::isUnheard(Index index) const
{
    const Machine &machine = m_machines[index];
    bool isMissed = false;
    for (std::size_t from = 0; from < m_machines.size(); ++from) {
        const LinkBits::Word word = m_links.at(from, index);
        if (word == LinkBits::Word::Up && isUp(static_cast<Index>(from)))
            return false;
        const bool isCutToldByBoth = machine.phase != LaneState::Follower
            && m_links.at(index, from) == LinkBits::Word::Down;
        isMissed = isMissed || (word == LinkBits::Word::Down && !isCutToldByBoth);
    }
    return isMissed;
}

void ClusterFold::checkLost(Index index, qint64 timeMs)
{
    Machine &machine = m_machines[index];
    if (machine.isLost || !isUnheard(index))
        return;
    machine.isLost = true;
    if (m_master == index)
        clearMaster(
            u"no machine can reach %1 any more: %2"_s.arg(m_names[index], machine.trouble), timeMs);
    tell(index);
    lookForLost(timeMs);
}

/// That one machine has gone may have taken the last ear from another.
void ClusterFold::lookForLost(qint64 timeMs)
{
    for (std::size_t i = 0; i < m_machines.size(); ++i) {
        if (m_machines[i].isRunning)
            checkLost(static_cast<Index>(i), timeMs);
    }
}

} // namespace clustd::monitor
