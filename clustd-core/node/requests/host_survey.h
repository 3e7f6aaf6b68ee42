#pragma once

#include "node/changes/etcd_turns.h"
#include "node/status/cluster_view.h"
#include "serving/control_server.h"

#include <functional>

namespace clustd::node {

/// This machine's status, with what the other machines or etcd have said since the survey began.
struct HostSurvey
{
    control::ClusterStatus status;
    EtcdTurns::Snapshot etcd = {}; ///< Empty unless etcd elects the master.
};
using Surveyed = std::function<void(const Result<HostSurvey> &)>;

/// Asks each reachable machine for its maintenance and its claim (H3). One that does not answer is
/// shown as unreachable. @p done is called once. Thread: the cluster thread.
void surveyMachines(const ClusterView &view, serving::ControlServer &control, const Surveyed &done);

/// Asks etcd for the turns and for its members (H4). @p done is called once, later.
void surveyEtcd(const ClusterView &view, EtcdTurns &turns, const Surveyed &done);

} // namespace clustd::node
