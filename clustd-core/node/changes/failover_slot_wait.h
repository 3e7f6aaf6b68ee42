#pragma once

#include "mastership/hand_overs.h"
#include "serving/control_backend.h"
#include "util/clock.h"

#include <QStringList>

#include <functional>
#include <memory>
#include <optional>
#include <vector>

namespace clustd::node {

/// Delays a switchover, while the service runs, until the successor has each of the primary's
/// failover slots. The election still decides whether that machine may take over (M7).
///
/// Thread: the cluster thread. Owner: RoleRequests.
class FailoverSlotWait
{
public:
    struct Sources
    {
        /// Returns a machine's usable slots, or nothing if it does not report them.
        std::function<std::optional<QStringList>(const NodeId &)> slotsOf;
        /// Returns the machines that could take over, the best one first.
        std::function<std::vector<NodeId>()> candidates;
        /// Asks the election whether it would accept a switchover.
        std::function<void(const serving::SwitchoverRequest &, const mastership::HandOvers::Then &)>
            askElection;
    };
    /// Continues with a request that has the chosen successor and the remaining time.
    using Proceed = std::function<void(const serving::SwitchoverRequest &)>;

    FailoverSlotWait(NodeId self, const Clock &clock, Sources sources);

    /// Returns the primary's slots that @p machine is known to lack.
    [[nodiscard]] QStringList missingOn(const NodeId &machine) const;
    /// Calls @p proceed once no slot is at risk, or else answers through @p reply. A request that
    /// is still waiting is cancelled, because its client may have been interrupted.
    void begin(const serving::SwitchoverRequest &request, serving::Reply reply, Proceed proceed);
    /// Call it about once a second.
    void poll();

private:
    struct Waiting
    {
        serving::SwitchoverRequest request;
        serving::Reply reply;
        Proceed proceed;
        Instant begunAt{};
        bool isAskingElection = false;
        bool isOver = false;
    };
    /// Shared with the election's callbacks, which may arrive after a cancellation.
    using SharedWaiting = std::shared_ptr<Waiting>;

    void check(const SharedWaiting &waiting);
    void checkSuccessor(const SharedWaiting &waiting, const NodeId &successor);
    [[nodiscard]] serving::SwitchoverRequest withRemainingTime(const Waiting &waiting) const;
    void proceedTo(Waiting &waiting, const QString &to) const;
    void refuseIfDue(Waiting &waiting, const NodeId &successor) const;

    const NodeId m_self;
    const Clock &m_clock;
    const Sources m_sources;
    SharedWaiting m_waiting;
};

} // namespace clustd::node
