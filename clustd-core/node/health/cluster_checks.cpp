#include "node/health/cluster_checks.h"

#include "drivers/check_only/check_settings.h"
#include "drivers/contract/timer_limits.h"
#include "node/node_text.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;
using drivers::CheckState;
using mastership::CheckReport;
using mastership::MachineChecks;
using mastership::RedundancyGap;

namespace {

CheckReport reportOfCheck(const drivers::DriverConfig &driver, const CheckState &state)
{
    const auto &own = driver.own.as<drivers::CheckSettings>();
    return {driver.name.toStdString(), driver.onFailure == drivers::OnFailure::Handover,
        own.isRedundancy, own.runsOnWitness, state};
}

CheckReport reportOfCheck(const CheckReportRow &row, Instant receivedAt)
{
    const auto timeOf = [receivedAt](std::int64_t msAgo) {
        return receivedAt - std::clamp<std::chrono::milliseconds>(msAgo * 1ms, 0ms, 24h);
    };
    return {row.name.toStdString(), row.decidesMaster, row.isRedundancy, row.runsOnWitness,
        {CheckState::Verdict(row.verdict), row.failures, timeOf(row.sinceMsAgo),
            timeOf(row.ranMsAgo)}};
}

/// Returns the longest time from the start of one run to the result of the next.
Duration resultLifetime(const drivers::DriverConfig &driver)
{
    return driver.checkInterval + 2 * (driver.timeouts.check + drivers::kKillWithin);
}

QString redundancyGapText(const RedundancyGap &gap)
{
    const QString pattern = gap.kind == RedundancyGap::Kind::Failed
        ? u"the redundancy check %1 fails on %2"_s
        : gap.kind == RedundancyGap::Kind::Missing
        ? u"the redundancy check %1 has not passed on %2"_s
        : u"the redundancy check %1 must pass once more on %2"_s;
    return pattern.arg(text(gap.check), text(gap.machine));
}

} // namespace

ClusterChecks::ClusterChecks(const OwnMachine &self, const Peers &peers,
    const mastership::ElectionLoop &election, mastership::PolicyLoop &policy, Alarms &alarms,
    PersistentSettings &settings)
    : m_self(self)
    , m_peers(peers)
    , m_election(election)
    , m_policy(policy)
    , m_alarms(alarms)
    , m_settings(settings)
{
}

void ClusterChecks::recordResult(const drivers::CheckRan &result)
{
    const drivers::CheckRan before = std::exchange(m_results[result.driver], result);
    update();
    if (m_isAnyPeerWaiting || before.state.verdict != result.state.verdict
        || before.why != result.why || (before.state.failures > 0) != (result.state.failures > 0))
        Q_EMIT changed();
}

void ClusterChecks::recordAnnounced(const PeerDetail &detail)
{
    const DescribedGap gap{detail.redundancyGap, detail.redundancyGapMachine};
    if (std::exchange(m_announcedGap, gap) != gap)
        QMetaObject::invokeMethod(this, &ClusterChecks::update, Qt::QueuedConnection);
}

void ClusterChecks::update()
{
    const Instant now = m_self.clock.now();
    const auto before = std::tuple(m_judged, m_ownGap, m_clusterGap, m_awaitsResults);
    m_own = updateOwnChecks();
    storePassedChecks();
    std::vector<MachineChecks> machines{m_own};
    // A witness's file need not list the drivers, so the peers' checks are expected too.
    std::vector<CheckReport> expected;
    for (const drivers::DriverConfig &driver : drivers::checksAmong(m_self.config.drivers, false))
        expected.push_back(reportOfCheck(driver, {}));
    DescribedGap announcedGap;
    m_isAnyPeerWaiting = false;
    // Listing hundreds of machines every second is expensive, and pointless without any check.
    const bool hasChecks = !expected.empty() || !m_announcedGap.text.isEmpty()
        || std::ranges::any_of(m_peers.all(), [](const auto &peer) {
               const PeerDetail &detail = peer.second.detail;
               return !detail.checks.empty() || !detail.redundancyGap.isEmpty();
           });
    for (const mesh::PeerView &peer :
        hasChecks ? m_peers.machinesWithLinkState() : std::vector<mesh::PeerView>()) {
        machines.push_back(checksOf(peer));
        for (const CheckReport &check : machines.back().checks) {
            if (std::ranges::count(expected, check.name, &CheckReport::name) == 0)
                expected.push_back(check);
        }
        if (const HeardPeer *heard = currentStatusOf(peer)) {
            announcedGap = std::max({announcedGap, m_announcedGap,
                DescribedGap{heard->detail.redundancyGap, heard->detail.redundancyGapMachine}});
            m_isAnyPeerWaiting = m_isAnyPeerWaiting || heard->detail.awaitsCheckResults;
        }
    }
    // If a check fails on several machines, every machine must name the same one.
    std::ranges::sort(machines, {}, [](const MachineChecks &one) { return one.id.value(); });
    const std::optional<RedundancyGap> gap = m_redundancy.update(expected, machines, now);
    m_ownGap = gap ? DescribedGap{redundancyGapText(*gap), text(gap->machine)} : DescribedGap();
    m_clusterGap = gap ? m_ownGap : announcedGap;
    const bool mayHandOver = m_election.situation().role == election::Role::Master
        && std::ranges::any_of(m_own.checks, [](const CheckReport &check) {
               return check.decidesMaster && check.state.failures > 0;
           });
    m_awaitsResults = mayHandOver || (gap && gap->kind == RedundancyGap::Kind::Outdated);
    m_judged = mastership::judgeChecks(m_own, machines, now);

    updateAlarm(
        u"check-failed"_s, false, {u"clustd restarts nothing"_s, u"repair what the check tests"_s});
    updateAlarm(u"redundancy-lost"_s, true,
        {u"the data may not survive the loss of a machine"_s,
            u"keep all machines running, and repair the replication unless it catches up"_s});
    if (before != std::tie(m_judged, m_ownGap, m_clusterGap, m_awaitsResults)) {
        m_policy.tell(m_judged);
        Q_EMIT changed();
    }
}

/// Drops the results of removed checks, and turns stale results into failures.
MachineChecks ClusterChecks::updateOwnChecks()
{
    const Instant now = m_self.clock.now();
    MachineChecks own{m_self.nodeId(), m_self.isWitness()};
    const std::map<QString, drivers::CheckRan> previous = std::exchange(m_results, {});
    for (const drivers::DriverConfig &driver :
        drivers::checksAmong(m_self.config.drivers, own.isWitness)) {
        drivers::CheckRan &result = m_results[driver.name];
        result = previous.contains(driver.name)
            ? previous.at(driver.name)
            : drivers::CheckRan{driver.name, {.since = now, .ranAt = now}};
        if (!result.state.hasFailed() && now - result.state.ranAt > resultLifetime(driver)) {
            result.state.recordRun(false, 0, now, now);
            result.why = u"check has stopped delivering results"_s;
        }
        own.checks.push_back(reportOfCheck(driver, result.state));
    }
    return own;
}

/// After a reboot, a failing check must not look like that of a service that is not set up yet.
void ClusterChecks::storePassedChecks()
{
    for (const CheckReport &check : m_own.checks) {
        if (const QString name = text(check.name); check.state.isPassing() && hasNeverPassed(name))
            m_settings.modifyAndSave([&name](auto &settings) { settings.passedChecks += name; });
    }
}

bool ClusterChecks::hasNeverPassed(const QString &driver) const
{
    return !m_settings.current().passedChecks.contains(driver);
}

void ClusterChecks::updateAlarm(
    const QString &code, bool isRedundancy, control::AlarmMessage advice)
{
    QStringList reasons;
    QStringList failed;
    QStringList outputs;
    for (const CheckReport &check : m_own.checks) {
        if (!check.state.hasFailed() || check.isRedundancy != isRedundancy)
            continue;
        const drivers::CheckRan &result = m_results.at(text(check.name));
        reasons += result.driver + u": "_s + result.why;
        failed += result.driver;
        outputs += result.output;
    }
    if (!failed.isEmpty()
        && std::ranges::all_of(failed, [this](const QString &one) { return hasNeverPassed(one); }))
        advice = {u"the check has never passed on this machine"_s,
            (isRedundancy ? u"keep all machines running, and "_s : QString())
                + u"set up the service here if it does not run yet"_s};
    outputs.removeAll(QString());
    outputs.removeDuplicates();
    m_alarms.set(!reasons.isEmpty(), code, m_self.id(),
        {reasons.join(u"; "_s) + u" -> "_s + advice.fact, advice.remedy, failed},
        outputs.join(u"; "_s));
}

/// Returns null if the peer's last status no longer says anything about its checks.
const HeardPeer *ClusterChecks::currentStatusOf(const mesh::PeerView &peer) const
{
    const HeardPeer *heard = m_peers.isUp(peer.id) ? m_peers.find(peer.id) : nullptr;
    if (heard == nullptr || !heard->detailReceivedAt || heard->incarnation != peer.incarnation)
        return nullptr;
    // With etcd, a machine publishes only changes, and its entry expires when it falls silent.
    const bool isSilent = m_self.config.cluster.election != config::ElectionMode::Etcd
        && m_self.clock.now() - heard->statusReceivedAt
            > m_self.config.timing.failoverWithin + heard->status.quiet.value_or(0s);
    return isSilent ? nullptr : heard;
}

MachineChecks ClusterChecks::checksOf(const mesh::PeerView &peer) const
{
    MachineChecks machine{
        peer.id == NodeId{} ? NodeId{peer.uri.toString().toStdString()} : peer.id};
    for (const config::Machine &listed : m_self.config.cluster.machines) {
        if (listed.uri == peer.uri)
            machine.isWitness = listed.role == election::MachineRole::Witness;
    }
    if (const HeardPeer *heard = currentStatusOf(peer)) {
        machine.isWitness = heard->detail.role == u"witness";
        for (const CheckReportRow &row : heard->detail.checks)
            machine.checks.push_back(reportOfCheck(row, *heard->detailReceivedAt));
    }
    return machine;
}

void ClusterChecks::fillDetail(PeerDetail &detail) const
{
    const Instant now = m_self.clock.now();
    detail.supportsChecks = true;
    detail.isHealthy = detail.isHealthy && !m_judged.hasFailed;
    detail.awaitsCheckResults = m_awaitsResults;
    detail.redundancyGap = m_ownGap.text;
    detail.redundancyGapMachine = m_ownGap.machine;
    const std::vector<drivers::DriverConfig> &configured = m_self.config.drivers;
    for (const CheckReport &check : m_own.checks) {
        const CheckState &state = check.state;
        const drivers::CheckRan &result = m_results.at(text(check.name));
        detail.checks.push_back({result.driver, check.decidesMaster, check.isRedundancy,
            check.runsOnWitness, std::int64_t(state.verdict), state.failures,
            (now - state.since) / 1ms, (now - state.ranAt) / 1ms});

        control::DriverRow row{result.driver, u"check"_s, u"started"_s, !state.hasFailed(), {}};
        row.isRedundancy = check.isRedundancy;
        row.hasLastRunFailed = state.failures > 0;
        if (!state.isPassing()) {
            row.isPending = !state.hasFailed();
            row.detail = result.why.isEmpty() ? u"check has no result yet"_s : result.why;
            row.output = result.output;
            row.hasNeverPassed = hasNeverPassed(result.driver);
        }
        const auto driver = std::ranges::find(configured, row.name, &drivers::DriverConfig::name);
        if (driver != configured.end())
            row.keys = driver->written;
        const auto position = std::min(driver - configured.begin(), std::ssize(detail.drivers));
        detail.drivers.insert(detail.drivers.begin() + position, std::move(row));
    }
}

} // namespace clustd::node
