#pragma once

#include "election/barriers.h"
#include "election/effects.h"
#include "election/lag_tracker.h"
#include "election/lease.h"
#include "election/planned_move.h"
#include "election/vote_tally.h"

#include <optional>
#include <utility>
#include <vector>

namespace clustd::election {

/// M5: a hand-over under way.
struct HandOver
{
    HandOverReason reason = HandOverReason::Switchover;
    std::optional<NodeId> to; ///< The machine asked for, or the one whose position was checked
    bool acceptsLoss = false; ///< M7
    bool needsFinalCheck = false; ///< M8
};

/// M4: the mandate is being renewed under a higher number, with the lease of the old one.
struct Renewal
{
    Renewal(Term ofTerm, VoteTally votes)
        : term(ofTerm)
        , tally(std::move(votes))
    {
    }

    Term term;
    VoteTally tally;
    std::optional<Instant>
        askedAt; ///< Just before the first RequestVote; nothing while the own vote is written
};

/// U1 to U4: the lease has run out, and the master tries to get it back.
struct Suspension
{
    Instant since;
    Instant probeAt; ///< When the next probe is due.
    std::vector<NodeId> answered = {}; ///< The voters that answered since the last heartbeat.
    bool mayHeartbeat = false; ///< Each probe allows one round of heartbeats.
    Instant heartbeatsSince = kNever; ///< Since then, heartbeats have kept the promises alive.
    Instant heartbeatAt = Instant::min(); ///< The latest of them.
};

/// What an engaged machine holds, from the win until everything has stopped.
struct Mandate
{
    Mandate(Term won, Instant grantsSince, Lease firstLease)
        : token(won)
        , heartbeatTerm(won)
        , grantTerm(won)
        , grantsCountFrom(grantsSince)
        , lease(std::move(firstLease))
    {
    }

    [[nodiscard]] bool isFencing() const { return phase == Phase::Fencing; }
    [[nodiscard]] bool isLeading() const { return !isFencing() && phase != Phase::Suspended; }

    Term token; ///< The term that was won; stays through renewals
    Term heartbeatTerm; ///< Of its heartbeats; rises when a renewal is won
    Term grantTerm; ///< Late grants for this term still count for the lease (M1) ...
    Instant grantsCountFrom; ///< ... as of the first request for it
    Phase phase = Phase::Starting;
    Lease lease;
    std::optional<Renewal> renewal;
    std::optional<HandOver> handOver;
    std::optional<FinalCheck> finalCheck; ///< M8: the service has stopped already.
    Instant unseatedSince = kNever; ///< S2: since when the master has been due to leave the set.
    std::optional<Suspension> suspension; ///< It stays set while a suspended service is killed.
    bool isReassertDue = false; ///< A machine is heard again: announce the service anew
    Barriers barriers;
    LagTracker lag;
    /// J1: since when the master has wanted to end synchronous replication.
    Instant endsSynchronousSince = kNever;

    struct Asker
    {
        NodeIncarnation node;
        std::uint64_t nonce = 0;
        Instant arrivedAt;
    };
    /// V4a: they are answered once a heartbeat sent after their question was acknowledged.
    std::vector<Asker> recoverAskers;
};

} // namespace clustd::election
