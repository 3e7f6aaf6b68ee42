#pragma once

#include "node/status/cluster_identity.h"
#include "node/status/explanations.h"
#include "node/status/view_sources.h"

#include <vector>

namespace clustd::node {

/// Builds the cluster status that users see on this machine. Also builds the PeerDetail, which is
/// the status information that this machine sends to its peers. The class keeps no state: it
/// computes each result from the other components.
/// Thread: the cluster thread.
class ClusterView
{
public:
    /// All arguments must outlive this object.
    ClusterView(const ViewSources &sources, const Explanations &explanations,
        const ClusterIdentity &identity)
        : m_sources(sources)
        , m_explanations(explanations)
        , m_identity(identity)
    {
    }

    [[nodiscard]] control::ClusterStatus status() const;
    /// Returns a one-line summary, such as "master cm-1, term 7; ...", for the service manager and
    /// `clustd status`.
    [[nodiscard]] static QString line(const control::ClusterStatus &now);
    /// Returns the network connections between machines: this machine's own, and the ones that its
    /// peers report.
    [[nodiscard]] std::vector<control::LinkRow> links() const;
    [[nodiscard]] PeerDetail ownDetail() const;

private:
    [[nodiscard]] QString localStateText(const election::View &view) const;
    [[nodiscard]] std::vector<control::AlarmRow> localAlarms(const election::View &view) const;
    [[nodiscard]] control::NodeRow localNodeRow(const election::View &view) const;
    void markSilence(control::NodeRow &row, const NodeId &id, const HeardPeer &heard,
        const election::View &view) const;
    [[nodiscard]] control::NodeRow peerNodeRow(
        const mesh::PeerView &peer, const election::View &view) const;
    void fillMasterFields(control::ClusterStatus &status, const election::View &view) const;
    [[nodiscard]] bool isDisconnected(const NodeId &id) const;
    void fillOutageFields(control::ClusterStatus &status) const;
    void fillFailureTolerance(control::ClusterStatus &status, const election::View &view) const;

    const ViewSources &m_sources;
    const Explanations &m_explanations;
    const ClusterIdentity &m_identity;
};

} // namespace clustd::node
