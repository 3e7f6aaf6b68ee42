#pragma once

#include "election/election.h"
#include "util/clock.h"
#include "util/event_kind.h"

#include <QCborMap>
#include <QString>

#include <optional>

namespace clustd::node {

/// Tracks why the master changes and since when the service has been down. The next master records
/// the cause and the downtime in its `active` event. A master that steps down reports both in its
/// final message. If a master fails instead, only the time of its last heartbeat is known.
/// Thread: the cluster thread.
class MasterChangeTracker
{
public:
    /// @p clock must outlive this object.
    MasterChangeTracker(NodeId self, const Clock &clock)
        : m_self(std::move(self))
        , m_clock(clock)
    {
    }

    // ---- this machine as master

    /// Ends the downtime when this machine becomes the active master, and starts a new downtime
    /// when it stops being active. Call it after each step of the election.
    void note(const election::Situation &situation);
    /// Records which operator has asked this master to step down, and the operator's reason.
    void noteOrder(const QString &by, const QString &reason);
    /// Records why this master steps down, if @p command stops or fences the service. Ignores other
    /// commands.
    void noteStop(const election::ServiceCommand &command);
    /// Records that the service has failed on this machine, or works again.
    void noteService(bool isFailing);
    /// Returns why this machine stopped being master, if that happened within the last few seconds.
    /// Otherwise returns nothing.
    [[nodiscard]] std::optional<election::MandateEnd> lastEnd() const;

    // ---- another machine as master

    /// Records the final message of @p master, which says why it has stepped down.
    void noteEnd(const NodeId &master, const election::MandateEnd &end);
    /// Records that the master on another machine was lost, which starts a period of downtime.
    /// @param kind MasterLost, MasterReleased or MasterDied
    /// @param since the last time at which that master was known to be active
    void noteLoss(const NodeId &master, EventKind kind, Instant since);
    void recordPeerIsActiveMaster() { m_downtime.reset(); }
    /// Records a peer's report that @p master was still active at time @p at. The downtime then
    /// counts from no earlier than @p at, even if this machine lost contact with the master sooner.
    void recordMasterSeenActive(const NodeId &master, Instant at);

    /// Returns the fields for the journal event `active`: the previous master, the cause of the
    /// change and the length of the downtime.
    [[nodiscard]] QCborMap detail() const;

    /// A period of downtime, in which no master is active.
    struct Downtime
    {
        NodeId previousMaster; ///< The last active master.
        Instant startedAt;
        election::MandateEnd tenureEndReason;
    };
    [[nodiscard]] const std::optional<Downtime> &currentDowntime() const { return m_downtime; }

private:
    const NodeId m_self;
    const Clock &m_clock;
    election::Phase m_phase = election::Phase::None;
    std::optional<Instant> m_serviceFailingSince;
    /// The reason why this machine is ceasing to be master, as far as the reason is known.
    election::MandateEnd m_stepDownReason;
    /// The time at which this machine last stopped being master.
    std::optional<Instant> m_steppedDownAt;
    std::optional<Downtime> m_downtime;
};

} // namespace clustd::node
