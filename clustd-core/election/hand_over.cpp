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

bool isBarredByPreflight(const HandOverAsked &requested, const ServiceRecord &successor)
{
    if (requested.ignoresPreflight)
        return false;
    if (successor.lastRun == LastRun::CannotStart)
        return needsAbleSuccessor(requested.reason);
    // A master that is itself in trouble has nothing to lose by a doubted successor.
    const bool isVoluntary
        = isPlanned(requested.reason) && requested.reason != HandOverReason::FailedCheck;
    return successor.isDoubted
        && (isVoluntary ? !mutated(Mutation::MoveDespiteDoubt)
                        : mutated(Mutation::DoubtBlocksFailover));
}

std::string successorRefusal(
    const HandOverAsked &requested, const PeerTable &peers, Duration reach, Instant now)
{
    if (requested.to) {
        const Peer *peer = peers.find(*requested.to);
        if (!peer)
            return requested.to->value() + " is unknown";
        if (!peer->isHeardWithin(reach, now))
            return requested.to->value() + " is not reachable";
        if (!peer->isEligible)
            return requested.to->value() + " is not eligible";
        if (isBarredByPreflight(requested, peer->service))
            return requested.to->value() + " cannot run the service";
        return {};
    }
    const Peer *first = peers.firstEligible(reach, now);
    if (needsSuccessor(requested.reason) && !first)
        return "no other eligible machine is reachable";
    if (first && isBarredByPreflight(requested, first->service))
        return "no other reachable machine can run the service";
    return {};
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
