#pragma once

#include "support/election_by_hand.h"

#include <map>

namespace clustd::test {

/// Runs a real election engine as the active master n1. The test scripts what the followers and the
/// local database report. Time is simulated.
class ScriptedCluster
{
public:
    struct Follower
    {
        bool isReachable = true;
        bool isEligible = true;
        std::optional<Membership> membership = Membership{}; ///< An earlier release sends none.
        std::optional<DataPosition> position;
        Heartbeat lastHeartbeat;
    };

    static constexpr Term kToken{6};
    static constexpr DataRules kAsynchronous{false, 10, 1};
    static constexpr DataRules kSynchronous{true, 10, 1};

    /// @param data describes the database of every machine, if the service has one.
    explicit ScriptedCluster(std::optional<DataRules> data = {})
    {
        becomeActive(hand);
        machine.data = data;
        hand.step(machine);
        for (const Member &member : hand.set->members()) {
            if (member.id == hand.self.machine)
                continue;
            Follower &follower = followers[member.id.value()];
            if (data) {
                follower.membership->wantsSynchronous = data->isSynchronous;
                follower.position = primaryPosition;
            }
        }
        runFor(2s);
    }

    /// Advances the time, and returns the effects of that period.
    Effects runFor(Duration span)
    {
        m_effects = {};
        for (const Duration end = hand.now() + span; hand.now() < end;) {
            hand.setNow(hand.now() + 50ms);
            deliver(Timeout{});
            if (const auto rule = hand.situation().commitRule; rule && *rule != m_confirmedRule) {
                m_confirmedRule = *rule;
                deliver(ReplicationSeen{++m_reportCount, rule->acknowledgingMachines, *rule});
            }
        }
        return m_effects;
    }

    [[nodiscard]] Instant now() const { return hand.at(hand.now()); }
    Membership &membership(const char *name) { return followers.at(name).membership.value(); }

    ElectionByHand hand;
    SelfChanged machine;
    std::map<std::string, Follower> followers;
    /// The local database does not answer while this is empty.
    std::optional<DataPosition> primaryPosition = DataPosition{kToken, 100};

private:
    void deliver(const Event &event) { respondTo(hand.step(event)); }

    void respondTo(const Effects &effects)
    {
        ElectionByHand::add(m_effects, effects);
        if (effects.moveCancelled)
            m_effects.moveCancelled = effects.moveCancelled;
        if (effects.persist)
            respondTo(hand.persisted());
        if (effects.isDataWanted && primaryPosition)
            deliver(DataRead{*primaryPosition, true, now()});
        for (const Envelope &envelope : effects.send) {
            if (const auto *heartbeat = std::get_if<Heartbeat>(&envelope.message))
                acknowledge(envelope.to.machine.value(), *heartbeat);
        }
    }

    void acknowledge(const std::string &name, const Heartbeat &heartbeat)
    {
        Follower &follower = followers.at(name);
        if (!follower.isReachable)
            return;
        follower.lastHeartbeat = heartbeat;
        NodeStatus status;
        status.term = heartbeat.term;
        status.eligible = follower.isEligible;
        status.wanted = hand.set->members();
        status.state = "follower";
        status.set = heartbeat.set;
        status.membership = follower.membership;
        respondTo(hand.tell(node(name.c_str()), status));
        respondTo(hand.tell(node(name.c_str()),
            HeartbeatAck{heartbeat.term, heartbeat.seq, true, heartbeat.set, follower.position}));
    }

    Effects m_effects;
    CommitRule m_confirmedRule;
    std::uint64_t m_reportCount = 0;
};

} // namespace clustd::test
