#pragma once

#include "mastership/policy_loop.h"
#include "node/delay_record.h"
#include "node/peers.h"
#include "node/reach.h"
#include "node/role_change.h"

namespace clustd::node {

/// What the cluster goes through, as opposed to what this machine does: who hears whom, whether
/// there is a master that only this machine misses, and since when nobody is served. For people
/// alone; no decision rests on it. The master's word counts, else that of a machine that hears it.
///
/// Thread: the cluster thread.
class Lookout
{
public:
    /// All outlive this.
    Lookout(const OwnMachine &self, const Peers &peers, const mastership::ElectionLoop &election,
        const mastership::PolicyLoop &policy, RoleChange &change);

    /// With each step of the election, and after noteReport(). True: the others are to be told.
    [[nodiscard]] bool look();
    void noteReport(const mastership::ServiceReport &report);
    void noteBeat(const NodeId &from, Term term, std::uint64_t seq);
    void noteWrite(Duration took) { m_delays.recordWrite(took); }

    /// Adds what the others need for the same.
    void addToDetail(PeerDetail &detail, const election::View &view) const;
    [[nodiscard]] std::optional<control::OutageRow> outage() const;
    [[nodiscard]] std::optional<control::HearsayRow> hearsay() const;
    /// Only for a quorum election that has a voter set.
    [[nodiscard]] Reach reach(const election::View &view) const;
    [[nodiscard]] bool isOfQuorum() const;

private:
    struct Outage
    {
        Instant since;
        QDateTime wallSince;
        QString failedOn = {};
        QString driver = {};

        friend bool operator==(const Outage &, const Outage &) = default;
    };

    void beginOutage(Instant since);
    void updateOutageFromGap();
    void updateOutageAsMaster(election::Phase phase);
    void adoptOutageFrom(const HeardPeer &peer, bool isActive);
    [[nodiscard]] bool updateSight();
    [[nodiscard]] Sight sight(const election::View &view) const;
    [[nodiscard]] election::Pace paceOf(const HeardPeer &peer) const;
    /// A machine that hears a master which this one does not; nothing: there is none.
    [[nodiscard]] std::optional<NodeId> peerThatHearsMaster() const;

    const OwnMachine &m_self;
    const Peers &m_peers;
    const mastership::ElectionLoop &m_election;
    const mastership::PolicyLoop &m_policy;
    RoleChange &m_change;
    DelayRecord m_delays;
    std::optional<Outage> m_outage;
    std::optional<Outage> m_reportedOutage;
    election::Phase m_phase = election::Phase::None;
    bool m_hasPassedChecks = false; ///< The service has passed its checks in the present mandate
    Instant m_handledGapSince{}; ///< Of the last gap whose cause was looked at
    Sight m_reportedSight;
    Instant m_sightUpdatedAt{};
};

} // namespace clustd::node
