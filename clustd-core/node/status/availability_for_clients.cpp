// The part of AvailabilityTracker that decides whether clients can use a service that runs.

#include "control/client_outage.h"
#include "drivers/postgresql/primary/commit_progress.h"
#include "node/state/alarms.h"
#include "node/status/availability_tracker.h"
#include "util/find_by.h"

#include <algorithm>
#include <utility>

namespace clustd::node {

using namespace std::chrono_literals;
using namespace Qt::Literals::StringLiterals;

namespace {

/// Returns what the reachable probers say about the master of @p term.
std::vector<AddressReport> collectAddressReports(const Peers &peers, Term term)
{
    std::vector<AddressReport> reports;
    for (const auto &[id, peer] : peers.all()) {
        const PeerDetail &detail = peer.detail;
        if (!peers.isUp(id) || !detail.virtualIpDowntimeReport)
            continue;
        if (detail.addresses && detail.addresses->term == term.value())
            reports.push_back(*detail.addresses);
    }
    return reports;
}

} // namespace

bool AvailabilityTracker::updateClientOutage(const Alarms &alarms,
    const QStringList &provenAddresses, const std::vector<control::DriverRow> &drivers)
{
    const election::Situation situation = m_election.situation();
    if (situation.phase == election::Phase::Active) {
        const Instant now = m_self.clock.now();
        if (alarms.find(u"no-synchronous-standby"_s, m_self.id()) == nullptr)
            m_commitsBlockedSince.reset();
        else if (!m_commitsBlockedSince)
            m_commitsBlockedSince = now - drivers::kCommitsBlockedAlarmDelay;
        const bool areCommitsBlocked
            = now - m_commitsBlockedSince.value_or(now) >= control::kClientOutageDelay;
        const QString address
            = findDeadAddress(provenAddresses, collectAddressReports(m_peers, situation.term),
                m_ownClientOutage ? m_ownClientOutage->address : QString());
        const auto stranding = std::ranges::find_if(drivers, [](const control::DriverRow &row) {
            return row.alarms.contains(control::kPointsElsewhereAlarm);
        });
        const QString driver = stranding != drivers.end() ? stranding->name : QString();
        const bool isAddressDown = !address.isEmpty() || !driver.isEmpty();
        if (!isAddressDown && !areCommitsBlocked) {
            m_ownClientOutage.reset();
        } else {
            if (!m_ownClientOutage) {
                m_ownClientOutageStart = now - control::kClientOutageDelay;
                const QDateTime start
                    = QDateTime::currentDateTimeUtc().addSecs(-control::kClientOutageDelay / 1s);
                m_ownClientOutage.emplace().since = start.toString(Qt::ISODateWithMs);
            }
            m_ownClientOutage->code
                = isAddressDown ? control::kAddressDownCode : control::kCommitsBlockedCode;
            m_ownClientOutage->driver = driver;
            m_ownClientOutage->address = address;
        }
    }
    const std::optional<control::OutageRow> outage = clientOutage();
    const QString cause = outage ? QString(outage->code + outage->address) : QString();
    // Only in quorum mode does a machine learn of the master from another follower.
    return std::exchange(m_reportedClientOutageCause, cause) != cause
        && (isOfQuorum() || situation.phase != election::Phase::None);
}

} // namespace clustd::node
