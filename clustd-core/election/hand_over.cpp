#include "election/hand_over.h"

#include "election/mutation.h"

namespace clustd::election {

std::string mandateRefusal(
    const HandOverAsked &requested, const Situation &situation, const NodeId &self, bool isPaused)
{
    if (situation.phase == Phase::None)
        return situation.master ? "this machine is not master; " + situation.master->value() + " is"
                                : "this machine is not master, and no master is known";
    if (situation.phase == Phase::Fencing)
        return "the service is already being stopped by force";
    if (situation.phase == Phase::Suspended)
        return "the service is suspended until a majority answers";
    if (situation.phase == Phase::Stopping)
        return "a handover is already in progress";
    if (isPaused && !requested.byPerson)
        return "the cluster is paused"; // C4: during a pause, only an operator moves the master.
    if (requested.to == self)
        return self.value() + " is already master";
    return {};
}

MoveVerdict judgePreflight(
    const HandOverAsked &requested, const NodeId &successor, const ServiceRecord &record)
{
    if (requested.ignoresPreflight)
        return {};
    // A master that is itself in trouble has nothing to lose by a doubted or unchecked successor.
    const bool isVoluntary
        = isPlanned(requested.reason) && requested.reason != HandOverReason::FailedCheck;
    // An earlier failure may have been repaired, so the pending result comes first.
    if (record.isUnchecked && isVoluntary && !mutated(Mutation::MoveBeforePreflight))
        return {successor.value() + " has not finished its preflight checks", true, std::nullopt,
            PreflightObstacle::Pending};
    const bool heedsDoubt = isVoluntary ? !mutated(Mutation::MoveDespiteDoubt)
                                        : mutated(Mutation::DoubtBlocksFailover);
    if (record.lastRun == LastRun::CannotStart ? needsAbleSuccessor(requested.reason)
                                               : record.isDoubted && heedsDoubt)
        return {successor.value() + " cannot run the service", false, std::nullopt,
            PreflightObstacle::Failed};
    return {};
}

MoveVerdict successorRefusal(
    const HandOverAsked &requested, const PeerTable &peers, Duration reach, Instant now)
{
    if (requested.to) {
        const Peer *peer = peers.find(*requested.to);
        if (!peer)
            return {requested.to->value() + " is unknown"};
        if (!peer->isHeardWithin(reach, now))
            return {requested.to->value() + " is not reachable"};
        if (!peer->isEligible)
            return {requested.to->value() + " is not eligible"};
        return judgePreflight(requested, peer->id, peer->service);
    }
    const Peer *first = peers.firstEligible(reach, now);
    if (!first)
        return {needsSuccessor(requested.reason) ? "no other eligible machine is reachable" : ""};
    MoveVerdict verdict = judgePreflight(requested, first->id, first->service);
    if (verdict.preflight == PreflightObstacle::Failed)
        verdict.obstacle = "no other reachable machine can run the service";
    return verdict;
}

std::optional<NodeId> successorAmong(
    const PeerTable &peers, const std::optional<NodeId> &to, Duration reach, Instant now)
{
    const Peer *requested = to ? peers.find(*to) : nullptr;
    if (requested && requested->isEligible && requested->isHeardWithin(reach, now))
        return requested->id;
    const Peer *first = peers.firstEligible(reach, now);
    return first ? std::optional(first->id) : std::nullopt;
}

} // namespace clustd::election
