#pragma once

#include "etcd/server_state.h"
#include "node/state/alarms.h"
#include "node/state/own_machine.h"

namespace clustd::node {

/// Raises alarms before etcd fails: for a member that is down, a nearly full database and a
/// certificate that expires soon. Only the master polls, so the load does not grow with the fleet.
/// Thread: the cluster thread.
class EtcdHealth
{
public:
    EtcdHealth(const OwnMachine &self, Alarms &alarms)
        : m_self(self)
        , m_alarms(alarms)
    {
    }

    /// Starts the polls that are due. Call it about once a second. @p servers must not outlive
    /// this object.
    void update(etcd::Servers &servers, bool isMaster);

private:
    void noteMember(const QString &member, const Result<QJsonObject> &answer);
    void noteServers(const std::vector<etcd::ServerState> &servers);

    const OwnMachine &m_self;
    Alarms &m_alarms;
    bool m_isMaster = false;
    Instant m_probeAt = Instant::min();
    Instant m_readMetricsAt = Instant::min();
    std::map<QString, int> m_failedProbes; ///< In a row, by endpoint.
};

/// Returns whether @p host, the address or name of an etcd member, belongs to @p machine.
[[nodiscard]] bool isHostOf(const QString &host, const control::NodeRow &machine);

/// Takes each endpoint for a member, which is down if the master's polls say so.
[[nodiscard]] std::vector<control::EtcdMemberRow> guessEtcdMembers(
    const config::Etcd &etcd, const control::ClusterStatus &status);

} // namespace clustd::node
