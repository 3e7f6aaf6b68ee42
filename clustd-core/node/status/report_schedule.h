#pragma once

#include "util/instant.h"

#include <cstddef>

namespace clustd::node {

/// Decides when collected changes are published. The intervals grow with the cluster, because both
/// the size of a report and the number of its readers do. Thread: any.
class ReportSchedule
{
public:
    struct Due
    {
        bool status = false; ///< For the subscribers and the service manager
        bool verdict = false; ///< For the journal
        bool observations = false; ///< For the peers
    };

    void setPeerCount(std::size_t count) { m_peerCount = int(count); }
    /// Whether simultaneous reports of all machines could delay an election.
    [[nodiscard]] bool isLargeCluster() const { return m_peerCount > 8; }
    /// The delay after a change lets related changes settle, and keeps the work out of a failover.
    void noteStatusChange(Instant now);
    /// Asks for the status and the verdict as soon as the rate allows.
    void requestRefresh(Instant now);
    /// In a large cluster without a master, the election gets one interval to itself.
    void noteObservation(Instant now, bool hasMaster);

    /// Returns what is due, and treats it as published.
    [[nodiscard]] Due takeDue(Instant now);
    /// Returns kNever if nothing is waiting.
    [[nodiscard]] Instant nextDueAt() const;

private:
    [[nodiscard]] Duration statusInterval() const;

    int m_peerCount = 0;
    Instant m_statusDueAt = kNever;
    Instant m_verdictDueAt = kNever;
    Instant m_observationsDueAt = kNever;
    Instant m_statusPublishedAt = Instant::min();
    Instant m_observationsPublishedAt = Instant::min();
};

} // namespace clustd::node
