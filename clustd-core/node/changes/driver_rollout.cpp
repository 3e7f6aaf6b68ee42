#include "node/changes/driver_rollout.h"

#include "drivers/chain/driver_changes.h"
#include "drivers/check_only/check_settings.h"
#include "node/node_text.h"
#include "util/find_by.h"

#include <algorithm>
#include <utility>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;
using drivers::RunOn;

namespace {

constexpr Duration kRestartWaitAlarmDelay = std::chrono::seconds(30);
constexpr Duration kRestartCheckInterval = std::chrono::seconds(5);

} // namespace

DriverRollout::DriverRollout(const OwnMachine &self, const Peers &peers,
    const mastership::ElectionLoop &election, Alarms &alarms)
    : m_self(self)
    , m_peers(peers)
    , m_election(election)
    , m_alarms(alarms)
{
}

void DriverRollout::want(const Drivers &reloaded)
{
    m_pendingDriverConfigs
        = reloaded == m_self.config.drivers ? std::nullopt : std::optional(reloaded);
    m_needsElectionForNewDatabase = changesDatabaseLocation();
    m_waitingSince = m_self.clock.now();
    m_hasRestartCheckFailed = false;
    m_allHaveNewDatabaseSince = kNever;
}

std::optional<DriverRollout::Drivers> DriverRollout::look()
{
    const std::optional<NodeId> master = m_election.situation().master;
    const HeardPeer *masterPeer = master ? m_peers.find(*master) : nullptr;
    updateDriversMismatchAlarm();
    if (!m_pendingDriverConfigs) {
        m_alarms.set(false, u"reload-waits"_s, m_self.id(), {});
        m_needsElectionForNewDatabase = m_needsElectionForNewDatabase && !master;
        return std::nullopt;
    }
    if (!changesDatabaseLocation() && driverMoveWaitReason().isEmpty()) {
        if (!isRestartDue())
            return take();
        // It is normal for a database server to wait for its turn in a rolling restart. Raise the
        // alarm `reload-waits` only if the wait is long.
        if (!m_hasRestartCheckFailed
            && m_self.clock.now() < m_waitingSince + kRestartWaitAlarmDelay)
            return std::nullopt;
    }
    if (changesDatabaseLocation()) {
        // The reload adds a database or changes its data directory. This normally waits for a new
        // election, so that the machine with the data becomes master (D9). Apply the reload now if
        // that election has already taken place.
        if (masterPeer != nullptr && !masterPeer->detail.needsElectionForNewDatabase
            && peerHasNewDatabaseConfig(masterPeer->detail))
            return take();
        const bool isAgreed = machinesLackingNewDatabaseConfig().isEmpty();
        m_allHaveNewDatabaseSince
            = isAgreed ? std::min(m_allHaveNewDatabaseSince, m_self.clock.now()) : kNever;
    }
    m_alarms.set(true, u"reload-waits"_s, m_self.id(), waitMessage());
    return std::nullopt;
}

std::optional<DriverRollout::Drivers> DriverRollout::take()
{
    m_allHaveNewDatabaseSince = kNever;
    m_alarms.set(false, u"reload-waits"_s, m_self.id(), {});
    return std::exchange(m_pendingDriverConfigs, std::nullopt);
}

bool DriverRollout::beginRestartCheck()
{
    if (!isRestartDue() || !m_election.situation().mayRestart
        || m_self.clock.now() < m_nextRestartCheckAt)
        return false;
    m_nextRestartCheckAt = kNever;
    return true;
}

std::optional<DriverRollout::Drivers> DriverRollout::finishRestartCheck(
    bool isFileValid, bool hasFileChanged)
{
    const bool hasPassed = isFileValid && !(hasFileChanged && m_hasRestartCheckFailed);
    m_hasRestartCheckFailed = !hasPassed;
    m_nextRestartCheckAt
        = m_self.clock.now() + (hasPassed ? Duration::zero() : kRestartCheckInterval);
    return hasPassed && isRestartDue() && m_election.situation().mayRestart ? take() : look();
}

bool DriverRollout::isUnfinished(const std::vector<control::DriverRow> &rows) const
{
    const auto matches = [](const control::DriverRow &row, const drivers::DriverConfig &driver) {
        return row.name == driver.name && (row.keys.empty() || row.keys == driver.written);
    };
    return m_pendingDriverConfigs
        || (!rows.empty() && !m_self.isWitness()
            && !std::ranges::equal(rows, drivers::withoutChecks(m_self.config.drivers), matches));
}

bool DriverRollout::isDataDue() const
{
    if (m_allHaveNewDatabaseSince == kNever)
        return false;
    // A reload has named a new database on every machine, so the master must step down for a new
    // election (D9). It first waits three heartbeats, so that the others also see that the reload
    // is complete. Otherwise they would enter the election with the old database's data position.
    const bool isMaster = m_election.situation().phase == election::Phase::Active;
    return !isMaster
        || m_self.clock.now() >= m_allHaveNewDatabaseSince + 3 * m_self.config.timing.heartbeat;
}

bool DriverRollout::isRestartDue() const
{
    const drivers::DriverConfig *reloaded
        = m_pendingDriverConfigs ? findReplicatedDataDriver(*m_pendingDriverConfigs) : nullptr;
    if (reloaded == nullptr || m_self.isWitness() || changesDatabaseLocation())
        return false;
    return !drivers::goesOn(*m_self.dataDriver(), *reloaded) && driverMoveWaitReason().isEmpty();
}

control::AlarmMessage DriverRollout::waitMessage() const
{
    if (!m_pendingDriverConfigs)
        return {};
    if (isRestartDue() && m_hasRestartCheckFailed)
        return {u"the restart of %1 is postponed, because a configuration file now has an "
                u"error"_s.arg(m_self.dataDriver()->name),
            u"run 'clustd reload' here, and correct the error that it reports"_s};
    if (isRestartDue())
        return u"%1 restarts when it is this machine's turn: one server at a time, the primary "
               u"last"_s.arg(m_self.dataDriver()->name);
    if (!changesDatabaseLocation())
        return driverMoveWaitReason();
    const QString driver = findReplicatedDataDriver(*m_pendingDriverConfigs)->name;
    const QStringList missing = machinesLackingNewDatabaseConfig();
    if (missing.isEmpty())
        return u"adding %1 triggers an election, so that the machine with the data becomes "
               u"master%2"_s.arg(driver,
                   m_election.view().isPaused ? u": that waits for 'clustd resume'"_s : QString());
    return u"driver %1 waits until all machines have it, so that the one with the data becomes "
           u"master: copy the configuration to %2 and run 'clustd reload' there%3"_s.arg(driver,
               missing.join(u", "_s),
               m_self.dataDriver() == nullptr
                   ? QString()
                   : u"; if only this machine's data_dir has moved, restart clustd here"_s);
}

bool DriverRollout::changesDatabaseLocation() const
{
    const drivers::DriverConfig *reloaded
        = m_pendingDriverConfigs ? findReplicatedDataDriver(*m_pendingDriverConfigs) : nullptr;
    const drivers::DriverConfig *present = m_self.dataDriver();
    return reloaded != nullptr && !m_self.isWitness()
        && (present == nullptr || dataDirectoryHash(*present) != dataDirectoryHash(*reloaded));
}

/// Returns true if the peer has already applied the database configuration that is still pending on
/// this machine. That can happen when the peer's daemon restarts, for example.
bool DriverRollout::peerHasNewDatabaseConfig(const PeerDetail &detail) const
{
    const drivers::DriverConfig &reloaded = *findReplicatedDataDriver(*m_pendingDriverConfigs);
    const control::DriverRow *row
        = findBy(detail.drivers, &control::DriverRow::name, reloaded.name);
    return row != nullptr && (m_self.dataDriver() == nullptr || row->keys == reloaded.written);
}

QStringList DriverRollout::machinesLackingNewDatabaseConfig() const
{
    QStringList missing;
    for (const mesh::PeerView &peer : m_peers.machinesWithLinkState()) {
        const auto &listed = m_self.config.cluster.machines;
        const bool isWitness = std::any_of(listed.begin(), listed.end(), [&peer](const auto &one) {
            return one.uri == peer.uri && one.role == election::MachineRole::Witness;
        });
        const HeardPeer *peerState = m_peers.isUp(peer.id) ? m_peers.find(peer.id) : nullptr;
        const bool hasNewConfig = peerState != nullptr
            && (peerState->detail.needsElectionForNewDatabase
                || peerState->detail.role == u"witness"
                || peerHasNewDatabaseConfig(peerState->detail));
        if (!isWitness && !hasNewConfig)
            missing += peer.id == NodeId{} ? peer.uri.toString() : text(peer.id);
    }
    return missing;
}

/// Returns why a changed `run_on` setting cannot take effect yet, or an empty string if it can.
/// When `run_on` changes from `master` to `others` or back, the driver moves between machines. It
/// must stop on the previous machines before it starts on this one.
QString DriverRollout::driverMoveWaitReason() const
{
    const std::optional<NodeId> master = m_election.situation().master;
    const bool isMaster = master == m_self.nodeId();
    for (const drivers::DriverConfig &reloaded : *m_pendingDriverConfigs) {
        const auto &present = m_self.config.drivers;
        const auto old = std::find_if(present.begin(), present.end(),
            [&reloaded](const drivers::DriverConfig &one) { return one.name == reloaded.name; });
        const bool startsHere = old != present.end()
            && (isMaster ? old->runOn == RunOn::Others && reloaded.runOn == RunOn::Master
                         : old->runOn == RunOn::Master && reloaded.runOn == RunOn::Others);
        if (!startsHere)
            continue;
        for (const auto &[id, peerState] : m_peers.all()) {
            const control::DriverRow *row
                = findBy(peerState.detail.drivers, &control::DriverRow::name, reloaded.name);
            if (row != nullptr && row->state != u"stopped" && m_peers.isUp(id)
                && (isMaster || master == id))
                return u"driver %1 waits until it has stopped on %2, where run_on differs: copy "
                       u"the configuration there and run 'clustd reload'"_s.arg(
                           reloaded.name, text(id));
        }
    }
    return {};
}

/// Raises `drivers-mismatch` on the master if a driver's `run_on` differs between this machine and
/// a peer. A reload delays a changed `run_on` until it is safe, but a daemon restart applies it at
/// once. The driver may then run on more machines than intended.
void DriverRollout::updateDriversMismatchAlarm()
{
    const QString code = u"drivers-mismatch"_s;
    if (m_election.situation().role != election::Role::Master || m_pendingDriverConfigs)
        return m_alarms.set(false, code, m_self.id(), {});
    QString differs;
    for (const auto &[id, peerState] : m_peers.all()) {
        for (const drivers::DriverConfig &driver : m_self.config.drivers) {
            const control::DriverRow *row
                = findBy(peerState.detail.drivers, &control::DriverRow::name, driver.name);
            if (row == nullptr || !m_peers.isUp(id))
                continue;
            const auto peerRunOn = row->keys.find(u"run_on"_s);
            if (peerRunOn != row->keys.end() && peerRunOn->second != toText(driver.runOn))
                differs = u"%1 has run_on: %2 on %3, and %4 on %5, so it may run on more machines "
                          u"than intended: copy one configuration to all machines, and run 'clustd "
                          u"reload' on each"_s.arg(driver.name, peerRunOn->second, text(id),
                              toText(driver.runOn), m_self.id());
        }
    }
    m_alarms.set(!differs.isEmpty(), code, m_self.id(), differs);
}

} // namespace clustd::node
