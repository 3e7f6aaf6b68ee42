#pragma once

#include "election/election.h"
#include "util/clock.h"
#include "util/event_kind.h"

#include <QCborMap>
#include <QString>

#include <optional>

namespace clustd::node {

/// Why the role comes to this machine, and since when nobody serves: what the event `active` says.
/// A master that has stopped tells its successor, in its last word; of one that is lost, only its
/// last heartbeat is known.
///
/// Thread: the cluster thread.
class RoleChange
{
public:
    /// @param clock outlives this
    RoleChange(NodeId self, const Clock &clock)
        : m_self(std::move(self))
        , m_clock(clock)
    {
    }

    // ---- this machine as master

    /// With each step of the election.
    void note(const election::Situation &situation);
    /// A person has asked for what comes next.
    void noteOrder(const QString &by, const QString &reason);
    void noteStop(const election::ServiceCommand &command);
    /// The service has failed here, or works again.
    void noteService(bool isFailing);
    /// What the last word of a mandate says; nothing: none has just ended.
    [[nodiscard]] std::optional<election::MandateEnd> lastEnd() const;

    // ---- the others

    void noteEnd(const NodeId &master, const election::MandateEnd &end);
    /// @param kind MasterLost, MasterReleased or MasterDied
    /// @param since when it was last known to serve
    void noteLoss(const NodeId &master, EventKind kind, Instant since);
    void recordOtherMasterActive() { m_gap.reset(); }
    /// Another machine has heard @p master serve until @p at, while this one did not.
    void recordServedUntil(const NodeId &master, Instant at);

    /// The detail of the event `active`, now.
    [[nodiscard]] QCborMap detail() const;

    /// Nobody serves.
    struct Gap
    {
        NodeId from; ///< Who served last
        Instant since;
        election::MandateEnd end;
    };
    [[nodiscard]] const std::optional<Gap> &gap() const { return m_gap; }

private:
    const NodeId m_self;
    const Clock &m_clock;
    election::Phase m_phase = election::Phase::None;
    std::optional<Instant> m_failingSince;
    election::MandateEnd m_tenureEnd; ///< Of the present mandate, as far as it is known
    std::optional<Instant> m_tenureEndedAt; ///< Of the last one
    std::optional<Gap> m_gap;
};

} // namespace clustd::node
