#pragma once

#include "node/explanations.h"
#include "node/view_sources.h"

#include <vector>

namespace clustd::node {

/// What people see of the cluster from this machine, and what this machine says of itself to the
/// others: made anew each time, from the facts of the other parts and nothing else.
/// Thread: the cluster thread.
class ClusterView
{
public:
    /// @param facts, reasons outlive this
    ClusterView(const ViewSources &sources, const Explanations &explanations)
        : m_sources(sources)
        , m_explanations(explanations)
    {
    }

    [[nodiscard]] control::ClusterStatus status() const;
    /// "master cm-1 (term 7) ...": for the service manager and `clustd status`.
    [[nodiscard]] QString line() const;
    /// The links as this machine and the others see them.
    [[nodiscard]] std::vector<control::LinkRow> links() const;
    [[nodiscard]] quint64 clusterNumber() const;
    [[nodiscard]] PeerDetail ownDetail() const;

private:
    [[nodiscard]] QString ownState(const election::View &view) const;
    [[nodiscard]] std::vector<control::AlarmRow> ownAlarms(const election::View &view) const;
    [[nodiscard]] control::NodeRow ownRow(const election::View &view) const;
    [[nodiscard]] control::NodeRow peerRow(const mesh::PeerView &peer) const;
    void fillMaster(control::ClusterStatus &status, const election::View &view) const;
    [[nodiscard]] bool isDisconnected(const NodeId &id) const;
    void fillOutage(control::ClusterStatus &status) const;
    void fillFailureTolerance(control::ClusterStatus &status, const election::View &view) const;

    const ViewSources &m_sources;
    const Explanations &m_explanations;
};

} // namespace clustd::node
