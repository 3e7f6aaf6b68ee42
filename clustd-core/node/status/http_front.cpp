#include "node/status/http_front.h"

#include "control/successors.h"
#include "drivers/contract/driver_type.h"

#include <algorithm>
#include <utility>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;
using election::Phase;
using http::Standing;

namespace {

constexpr auto kListenAgainAfter = 5s;

std::optional<http::Endpoint> endpointOf(const std::optional<config::HttpBind> &bind)
{
    return bind ? std::optional(http::Endpoint{bind->address, bind->port}) : std::nullopt;
}

} // namespace

HttpFront::HttpFront(const ViewSources &facts, const ClusterView &clusterView,
    const serving::ControlServer &control, Alarms &alarms, http::OpenPorts ports)
    : m_facts(facts)
    , m_clusterView(clusterView)
    , m_control(control)
    , m_alarms(alarms)
    , m_server(*this, facts.self.clock, std::move(ports))
{
    connect(&facts.journal, &storage::Journal::grown, &m_server, &http::Server::noteEvents);
}

HttpFront::~HttpFront() = default;

void HttpFront::serve()
{
    const config::Config &c = m_facts.self.config;
    // First: on ports that the daemon before has left, requests wait already.
    m_server.publish(role());
    note(m_server.start({endpointOf(c.http.bind), endpointOf(c.http.agent),
        c.http.token.toStdString(), c.timing.uncappedHeartbeat, c.cluster.name, m_facts.self.id(),
        endpointOf(c.http.hostAgent)}));
}

void HttpFront::publish()
{
    if (m_server.isOn())
        m_server.publish(role());
}

void HttpFront::look()
{
    if (m_dueAt && m_facts.self.clock.now() >= *m_dueAt)
        note(m_server.retry());
}

/// A port that is taken costs no election: it is an alarm, and tried again.
void HttpFront::note(const Result<void> &listening)
{
    if (listening)
        m_dueAt.reset();
    else
        m_dueAt = m_facts.self.clock.now() + kListenAgainAfter;
    m_alarms.set(!listening, u"http-failed"_s, m_facts.self.id(),
        listening ? QString() : listening.error().text() + u" (clustd tries again every 5 s)"_s);
}

http::Role HttpFront::role()
{
    http::Role role;
    role.saidAt = m_facts.self.clock.now();
    role.isLeaving = isOutOfService();
    for (const control::DriverRow &driver : m_facts.services.drivers()) {
        if (driver.lagBytes)
            role.lagBytes = *driver.lagBytes;
    }
    const election::Situation situation = m_facts.election.situation();
    switch (situation.phase) {
    case Phase::None:
        role.standing = standingAsReplica();
        break;
    case Phase::Starting:
        role.standing = Standing::Promoting;
        break;
    case Phase::Active:
        role.standing = Standing::Active;
        role.activeUntil = situation.leaseUntil - m_facts.self.config.timing.fence;
        break;
    case Phase::Stopping:
        role.standing = Standing::Demoting;
        break;
    case Phase::Fencing:
        role.standing = Standing::Fencing;
        break;
    case Phase::Suspended:
        role.standing = Standing::Suspended;
        break;
    }
    return role;
}

/// A reporting replica is always in maintenance, but its host works.
bool HttpFront::isOutOfService() const
{
    if (m_facts.self.isHostShuttingDown || !m_facts.settings.isInMaintenance())
        return m_facts.self.isHostShuttingDown;
    const storage::Maintenance &maintenance = m_facts.settings.current().maintenance;
    return !control::isReporting(maintenance.kind, maintenance.until.isValid(),
        m_facts.self.dataDriver() != nullptr
            && m_facts.self.config.cluster.role == election::MachineRole::Standby);
}

http::Standing HttpFront::standingAsReplica()
{
    if (m_facts.self.isWitness())
        return Standing::Witness;
    const mastership::MastershipPolicy &policy = m_facts.policy.policy();
    const election::SelfChanged self = policy.self();
    if (self.maintenance)
        return Standing::Maintenance;
    // Copies a good deal, but a machine recovers only once.
    m_isRecovering = m_isRecovering && m_facts.election.view().isRecovering;
    if (m_isRecovering || !policy.isClean())
        return Standing::Starting;
    const std::vector<control::DriverRow> drivers = m_facts.services.drivers();
    const bool isHealthy = self.barred.empty() && m_facts.checks.arePassing()
        && std::all_of(drivers.begin(), drivers.end(),
            [](const control::DriverRow &driver) { return driver.healthy; });
    if (!isHealthy)
        return Standing::Unhealthy;
    const drivers::DriverConfig *data = m_facts.self.dataDriver();
    const bool isReadable = !data || !data->type->data(data->own)->saysLag
        || std::any_of(drivers.begin(), drivers.end(),
            [](const control::DriverRow &driver) { return driver.lagBytes.has_value(); });
    return isReadable ? Standing::Follower : Standing::Starting;
}

control::ClusterStatus HttpFront::clusterStatus() const
{
    return m_control.status();
}

std::vector<control::LinkRow> HttpFront::clusterLinks() const
{
    return m_clusterView.links();
}

http::PlannedWorkSummary HttpFront::plannedWork(const control::ClusterStatus &status) const
{
    m_plannedWork.observe(status, m_facts.self.clock.now(), QDateTime::currentDateTimeUtc());
    const QStringList &planned = m_plannedWork.machines();
    QStringList unfinished;
    for (const control::AlarmRow &alarm : m_plannedWork.unfinished())
        unfinished << alarm.node;
    return {planned, unfinished,
        notify::isOnlyPlannedWork(status, planned)
            && notify::problemsToActOn(status, planned).empty()};
}

http::Backend::Events HttpFront::eventsAfter(std::optional<quint64> since, std::size_t most) const
{
    const quint64 last = m_facts.journal.lastSeq();
    Events events;
    events.next = last;
    if (!since)
        return events;
    // A number that was not given yet is one of a journal that is lost: all of this one is new.
    const quint64 after = *since > last ? 0 : *since;
    const auto &entries = m_facts.journal.entries();
    auto entry = std::upper_bound(entries.begin(), entries.end(), after,
        [](quint64 seq, const control::EventEntry &one) { return seq < one.seq; });
    for (; entry != entries.end() && events.entries.size() < most; ++entry)
        events.entries.push_back(*entry);
    if (entry != entries.end())
        events.next = entry->seq - 1;
    return events;
}

} // namespace clustd::node
