#pragma once

#include "election/cluster_members.h"
#include "election/known_master.h"
#include "election/local_machine.h"
#include "election/planned_move.h"
#include "election/step_clock.h"

#include <optional>

namespace clustd::election {

/// The successor that the last master named when it stepped down (M6), and the election that
/// such a handover calls for.
class Nominee
{
public:
    Nominee(const StepClock &clock, const ClusterMembers &cluster, const LocalMachine &local,
        const KnownMaster &knownMaster);

    /// @param successor empty if @p release names no machine
    void record(const NodeId &successor, bool acceptsLoss, const ReleasedIncarnation &release);
    [[nodiscard]] bool isNamedBy(const ReleasedIncarnation &release) const
    {
        return m_namedSuccessor.release == release;
    }
    [[nodiscard]] Instant awaitedUntil() const { return m_namedSuccessor.awaitedUntil; }
    [[nodiscard]] bool isNamedSuccessor(const NodeId &id) const;
    /// Whether this machine lets the named successor campaign first (M6). On a busy host, reading
    /// the positions takes longer than the usual two turns.
    [[nodiscard]] bool awaitsSuccessor() const;
    /// Returns the successor of the last release, for as long as that machine is awaited (M6). A
    /// relay can overtake the release itself, and would otherwise let the first machine in the
    /// ranking win.
    [[nodiscard]] std::optional<Nomination> nominationToRelay(
        const std::optional<ReleasedIncarnation> &lastRelease) const;

    /// Allows an election until the given time, even if the cluster is paused (C4).
    void callElection(Instant until) { m_calledUntil = until; }
    void endCall() { m_calledUntil = Instant::min(); }
    [[nodiscard]] Instant calledUntil() const { return m_calledUntil; }

private:
    const StepClock &m_clock;
    const ClusterMembers &m_cluster;
    const LocalMachine &m_local;
    const KnownMaster &m_knownMaster;

    NamedSuccessor m_namedSuccessor;
    Instant m_calledUntil = Instant::min();
};

} // namespace clustd::election
