#include "election/hand_over.h"

namespace clustd::election {

std::string mandateRefusal(
    const HandOverAsked &asked, const Situation &here, const NodeId &self, bool isPaused)
{
    if (here.phase == Phase::None)
        return here.master ? "this machine is not master; " + here.master->value() + " is"
                           : "this machine is not master, and no master is known";
    if (here.phase == Phase::Fencing)
        return "it is already being stopped by force";
    if (here.phase == Phase::Suspended)
        return "the service is suspended until a majority answers";
    if (here.phase == Phase::Stopping)
        return "a handover is already in progress";
    if (isPaused && !asked.byPerson)
        return "the cluster is paused"; // C4: during a pause, only an operator moves the master.
    if (asked.to == self)
        return self.value() + " is already master";
    return {};
}

std::string successorRefusal(
    const HandOverAsked &asked, const PeerTable &peers, Duration reach, Instant now)
{
    if (asked.to) {
        const Peer *peer = peers.find(*asked.to);
        if (!peer)
            return asked.to->value() + " is unknown";
        if (!peer->isHeardWithin(reach, now))
            return asked.to->value() + " is not reachable";
        if (!peer->isEligible)
            return asked.to->value() + " is not eligible";
        if (needsAbleSuccessor(asked.reason) && !peer->canServe())
            return asked.to->value() + " cannot run the service";
    }
    const Peer *first = peers.firstEligible(reach, now);
    if (needsSuccessor(asked.reason) && !first)
        return "no other eligible machine is reachable";
    if (needsAbleSuccessor(asked.reason) && !first->canServe())
        return "no other reachable machine can run the service";
    return {};
}

std::optional<NodeId> successorAmong(
    const PeerTable &peers, const std::optional<NodeId> &to, Duration reach, Instant now)
{
    const Peer *asked = to ? peers.find(*to) : nullptr;
    if (asked && asked->isEligible && asked->isHeardWithin(reach, now))
        return asked->id;
    const Peer *first = peers.firstEligible(reach, now);
    return first ? std::optional(first->id) : std::nullopt;
}

} // namespace clustd::election
