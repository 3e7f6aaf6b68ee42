#pragma once

#include "drivers/contract/news.h"
#include "mastership/check_rules.h"
#include "mastership/policy_loop.h"
#include "node/state/alarms.h"
#include "node/state/peers.h"
#include "node/state/persistent_settings.h"

#include <map>

namespace clustd::node {

/// Collects the results of the `type: check` drivers of all machines, and applies rules R8 and R9
/// (mastership/check_rules.h). Thread: the cluster thread.
class ClusterChecks : public QObject
{
    Q_OBJECT
public:
    /// All references must outlive this object.
    ClusterChecks(const OwnMachine &self, const Peers &peers,
        const mastership::ElectionLoop &election, mastership::PolicyLoop &policy, Alarms &alarms,
        PersistentSettings &settings);

    void recordResult(const drivers::CheckRan &result);
    /// Applies the rules. Call it when a peer or the configuration changes, and about once a
    /// second.
    void update();

    /// Adds this machine's results to @p detail, which must already have the other drivers' rows.
    void fillDetail(PeerDetail &detail) const;
    /// Records that @p detail is being sent to the peers.
    void recordAnnounced(const PeerDetail &detail);
    [[nodiscard]] bool arePassing() const { return m_judged.arePassing; }
    /// See control::ClusterStatus::redundancyGap.
    [[nodiscard]] const QString &redundancyGap() const { return m_clusterGap.text; }
    [[nodiscard]] const QString &redundancyGapMachine() const { return m_clusterGap.machine; }

Q_SIGNALS:
    /// Emitted when the peers and clients need a new status.
    void changed();

private:
    struct DescribedGap
    {
        QString text; ///< Empty if there is no gap.
        QString machine;

        friend bool operator==(const DescribedGap &, const DescribedGap &) = default;
        friend bool operator<(const DescribedGap &left, const DescribedGap &right)
        {
            return left.text != right.text ? left.text < right.text : left.machine < right.machine;
        }
    };

    [[nodiscard]] mastership::MachineChecks updateOwnChecks();
    void storePassedChecks();
    [[nodiscard]] bool hasNeverPassed(const QString &driver) const;
    void updateAlarm(const QString &code, bool isRedundancy, control::AlarmMessage advice);
    [[nodiscard]] const HeardPeer *currentStatusOf(const mesh::PeerView &peer) const;
    [[nodiscard]] mastership::MachineChecks checksOf(const mesh::PeerView &peer) const;

    const OwnMachine &m_self;
    const Peers &m_peers;
    const mastership::ElectionLoop &m_election;
    mastership::PolicyLoop &m_policy;
    Alarms &m_alarms;
    PersistentSettings &m_settings;

    std::map<QString, drivers::CheckRan> m_results;
    mastership::MachineChecks m_own;
    mastership::ChecksJudged m_judged;
    mastership::RedundancyWatch m_redundancy;
    DescribedGap m_ownGap;
    DescribedGap m_announcedGap;
    /// Ends when all machines have announced that they see no gap, so that they give the same
    /// answer.
    DescribedGap m_clusterGap;
    bool m_awaitsResults = false;
    bool m_isAnyPeerWaiting = false;
};

} // namespace clustd::node
