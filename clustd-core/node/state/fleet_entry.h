#pragma once

#include "node/state/peer_detail.h"
#include "storage/journal.h"

/// Decides what a machine writes to its entry in etcd. Every write is delivered to every machine,
/// so anything that all N machines report at once costs N * N deliveries. Thread: any.
namespace clustd::node {

/// Whether an entry reports that the machine has stalled or could not reach etcd. An overload or
/// outage causes these symptoms on all machines at once, and reporting them would prolong it.
enum class Symptoms {
    Reported,
    VerdictsOnly, ///< For the one machine that records the verdict while there is no master.
    Omitted ///< Also omits verdicts, which every machine records while it knows of no other.
};

/// Returns false for the events that every machine observes for itself.
[[nodiscard]] bool isSharedThroughEtcd(const QString &event);

/// Returns the `detail` map of this machine's entry, including its newest events.
[[nodiscard]] QCborMap buildFleetEntry(
    PeerDetail own, const storage::Journal &journal, Symptoms symptoms, const QDateTime &now);

/// Returns whether the follower @p self would tell its peers anything new by replacing the entry
/// @p written with @p current. Peers extrapolate the uptime, and learn of outages from the master.
[[nodiscard]] bool hasNewsForFleet(
    const QCborMap &written, const QCborMap &current, const QString &self);

} // namespace clustd::node
