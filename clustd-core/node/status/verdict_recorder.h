#pragma once

#include "control/control_api.h"
#include "util/instant.h"

#include <QCborMap>

#include <optional>

namespace clustd::node {

/// Decides when this machine records the event `verdict-changed`. All machines share their events,
/// so only one records it: the master, or else the first machine that is reachable.
class VerdictRecorder
{
public:
    /// Returns the detail of the event if this machine must record one now.
    [[nodiscard]] std::optional<QCborMap> update(const control::ClusterStatus &status, Instant now);
    /// Notes that another machine records the verdict now.
    void reset() { *this = {}; }

private:
    QCborMap m_recorded;
    Instant m_quietUntil = Instant::min();
};

} // namespace clustd::node
