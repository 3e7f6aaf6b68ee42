#pragma once

#include "election/messages.h"
#include "election/succession.h"

#include <algorithm>
#include <optional>
#include <vector>

namespace clustd::election {

/// What this machine knows of another one.
struct Peer
{
    NodeId id;
    Incarnation incarnation; ///< Of its last message; 0: never heard
    Instant heardAt = Instant::min(); ///< Any message of the election
    std::optional<Instant> quietUntil; ///< V7, by its own word; nothing: it has not said so yet
    bool isEligible = false; ///< By its last NodeStatus
    std::int64_t priority = 100;
    ServiceRecord service;
    WantedMembers wanted;
    Instant damagedAt = Instant::min(); ///< The peer's last message with an absurd term
    Instant foreignAt = Instant::min(); ///< S6: its last message from another cluster
    SharedVoterSet held; ///< S2: the set that its last acknowledgement said it holds
    /// When its incarnation and the generation of its data were first heard of.
    Instant dataKnownSince = Instant::min();
    std::optional<DataPosition> firstBarrier; ///< J3: the first one read since `dataKnownSince`.
    bool isInMaintenance = false; ///< From its last status.
    Membership membership; ///< From its last status.
    std::optional<DataPosition> reached; ///< J2: from its last acknowledgement.
    Instant ackedAt = Instant::min(); ///< When its last acknowledgement arrived.

    /// Safe for a machine that was never heard, whose heardAt must not be subtracted from anything.
    [[nodiscard]] bool isHeardWithin(Duration span, Instant now) const
    {
        return incarnation != Incarnation{} && now <= lastSign() + span;
    }
    /// What silence counts from.
    [[nodiscard]] Instant lastSign() const
    {
        return std::max(heardAt, quietUntil.value_or(heardAt));
    }
    /// Whether its replica has the master's history up to @p position.
    [[nodiscard]] bool hasReached(const DataPosition &position) const
    {
        return reached && reached->token == position.token && *reached >= position;
    }
    /// Forgets how far its data reach, because it may have other data from @p now on.
    void forgetData(Instant now)
    {
        dataKnownSince = now;
        firstBarrier.reset();
        reached.reset();
    }
    /// Nothing is known to be missing there.
    [[nodiscard]] bool canServe() const { return service.lastRun != LastRun::CannotStart; }
};

/// The other machines whose word counts (S5). In order of their ids.
class PeerTable
{
public:
    explicit PeerTable(std::size_t sizeMax = 128)
        : m_sizeMax(sizeMax)
    {
    }

    /// Makes exactly @p members the machines of this table; who stays is remembered as before.
    /// @return those that had to go
    std::vector<NodeId> keepOnly(const std::vector<NodeId> &members);
    /// Adds @p id if it is new. Null when the table is full.
    Peer *add(const NodeId &id);
    [[nodiscard]] Peer *find(const NodeId &id);
    [[nodiscard]] const Peer *find(const NodeId &id) const;
    [[nodiscard]] const std::vector<Peer> &all() const { return m_peers; }

    /// The service is known to have worked under @p token, here or elsewhere.
    void noteWorked(Term token) { m_workedIn = std::max(m_workedIn, token); }
    [[nodiscard]] Term workedIn() const { return m_workedIn; }

    /// C1: how many eligible machines heard within @p span come before @p self. One that has not
    /// said yet how far its data reach may have as much: if both took themselves for the first, the
    /// votes would be split.
    [[nodiscard]] std::size_t rankOf(const Standing &self, Duration span, Instant now) const;
    /// Whether @p peer comes before @p self in that order.
    [[nodiscard]] bool precedes(const Peer &peer, const Standing &self) const;
    /// C1: the first of them in that order; null if there is none.
    [[nodiscard]] const Peer *firstEligible(Duration span, Instant now) const;
    /// All of them, in that order.
    [[nodiscard]] std::vector<const Peer *> eligible(Duration span, Instant now) const;
    /// When rankOf() may next change by time alone.
    [[nodiscard]] Instant nextSilence(Duration span, Instant now) const;

private:
    std::size_t m_sizeMax;
    std::vector<Peer> m_peers;
    Term m_workedIn;
};

} // namespace clustd::election
