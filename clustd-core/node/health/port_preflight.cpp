#include "node/health/port_preflight.h"

#include "config/addresses.h"
#include "node/health/port_survey.h"
#include "node/node_text.h"
#include "util/threads.h"

#include <QThread>

#include <algorithm>
#include <utility>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr Duration kPortSurveyInterval = 35s;
constexpr Duration kPortSurveyRepeatDelay = 2s;
/// A new master needs this long to confirm what its predecessor had reported.
constexpr Duration kFollowerSurveyDelay = 20s;
/// A renewed certificate needs some time to reach all machines.
constexpr Duration kOutdatedCertificateDelay = 5min;

SurveyedMachine surveyedMachine(const NodeId &id, const PeerDetail &detail)
{
    SurveyedMachine machine{text(id), QUrl(detail.uri).host()};
    for (const control::DriverRow &row : detail.drivers) {
        if (row.isUp() && !row.isPending)
            machine.workingDrivers += row.name;
    }
    return machine;
}

} // namespace

PortPreflight::PortPreflight(
    const OwnMachine &self, const Peers &peers, const mastership::ElectionLoop &election)
    : m_self(self)
    , m_peers(peers)
    , m_election(election)
    , m_observer(std::make_unique<PortObserver>())
{
}

PortPreflight::~PortPreflight()
{
    if (!m_worker)
        return;
    m_worker->requestInterruption();
    m_worker->quit();
    m_worker->wait();
}

control::AlarmMessage PortPreflight::warning() const
{
    const bool isDue = m_warnedSince != kNever
        && m_self.clock.now() >= m_warnedSince + kOutdatedCertificateDelay;
    return isDue ? m_warnings.confirmed().value(0) : QString();
}

bool PortPreflight::update(const QUrl &address)
{
    const std::vector<PortRow> before = m_ownPorts;
    const election::Situation situation = m_election.situation();
    const bool isMaster = situation.phase == election::Phase::Active;
    const HeardPeer *master
        = situation.master && !isMaster ? m_peers.find(*situation.master) : nullptr;
    const bool isServed = isMaster || (master != nullptr && master->status.state == "active");
    if (const Term term = isServed ? situation.term : Term{}; term != m_term)
        beginTerm(term, isMaster);
    if (m_worker && m_worker->isFinished()) {
        m_worker.reset();
        if (m_result)
            record(*m_result);
    }
    // A master that is still starting has no ports, and an operator may need to move it.
    const bool isMasterStarting = situation.phase != election::Phase::None
        || (master != nullptr && master->status.state == "promoting");
    m_isPending = m_isPending && !isMasterStarting && hasPortsToSurvey(address);
    const Instant now = m_self.clock.now();
    const bool hasNews = master != nullptr && master->detail.ports != m_heardPorts;
    if (isServed && !m_worker && now >= m_notBefore && (now >= m_dueAt || hasNews))
        startSurvey(address, master);
    return m_ownPorts != before;
}

void PortPreflight::expedite()
{
    m_isPending = true;
    m_result.reset();
    m_dueAt = m_notBefore = {};
}

bool PortPreflight::hasPortsToSurvey(const QUrl &address) const
{
    // Machines on one host's loopback interface share their ports.
    return !m_self.isWitness() && !m_self.advise && !config::isOnLoopback(address)
        && std::ranges::any_of(m_self.config.drivers, isPortSurveyed);
}

void PortPreflight::beginTerm(Term term, bool isMaster)
{
    m_term = term;
    m_result.reset();
    m_ownPorts.clear();
    m_closedPorts = {};
    if (isMaster)
        m_faults = m_warnings = {};
    const Duration followerDelay = m_isPending ? Duration::zero() : kFollowerSurveyDelay;
    m_dueAt = m_notBefore
        = m_self.clock.now() + (isMaster ? kPortSurveyRepeatDelay : followerDelay);
}

void PortPreflight::startSurvey(const QUrl &address, const HeardPeer *master)
{
    const config::Config &config = m_self.config;
    m_heardPorts = master != nullptr ? master->detail.ports : std::vector<PortRow>();
    if (!hasPortsToSurvey(address) || (master != nullptr && m_heardPorts.empty()))
        return record({});
    PortSurveyPlan plan{config.cluster.name, config.drivers, {m_self.id(), address.host()}};
    plan.masterPorts = m_heardPorts;
    for (const auto &[id, peer] : m_peers.all()) {
        if (master != nullptr ? &peer == master : m_peers.isUp(id))
            plan.others.push_back(surveyedMachine(id, peer.detail));
    }
    m_result = std::make_shared<PortSurvey>();
    const auto survey = master != nullptr ? surveyPortsAsFollower : surveyPortsAsMaster;
    m_worker.reset(QThread::create([survey, plan, result = m_result, observer = m_observer.get()] {
        *result = survey(plan, *observer);
    }));
    startThread(*m_worker);
}

void PortPreflight::record(PortSurvey survey)
{
    const auto keyOf
        = [](const PortRow &row, const QString &id) { return u"%1 %2"_s.arg(id).arg(row.port); };
    QStringList closed;
    for (const PortRow &row : survey.ports) {
        for (const QString &id : row.closedOn)
            closed += keyOf(row, id);
    }
    m_closedPorts.record(closed);
    closed = m_closedPorts.confirmed();
    for (PortRow &row : survey.ports)
        row.closedOn.removeIf([&](const QString &id) { return !closed.contains(keyOf(row, id)); });
    m_ownPorts = std::move(survey.ports);
    m_faults.record(survey.faults);
    m_warnings.record(survey.warnings);
    m_isPending = m_isPending && !m_faults.isSettled();

    const Instant now = m_self.clock.now();
    m_warnedSince = m_warnings.confirmed().isEmpty() ? kNever : std::min(m_warnedSince, now);
    m_notBefore = now + kPortSurveyRepeatDelay;
    const bool isSettled
        = m_closedPorts.isSettled() && m_faults.isSettled() && m_warnings.isSettled();
    m_dueAt = isSettled ? now + kPortSurveyInterval : m_notBefore;
    if (survey.nextExpiry.isValid())
        m_dueAt = std::min(m_dueAt,
            now
                + std::chrono::seconds(
                    QDateTime::currentDateTimeUtc().secsTo(survey.nextExpiry) + 1));
}

} // namespace clustd::node
