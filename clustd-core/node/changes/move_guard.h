#pragma once

#include "election/move_losses.h"
#include "mastership/hand_overs.h"
#include "mastership/services.h"
#include "serving/control_backend.h"
#include "util/clock.h"

#include <functional>
#include <optional>
#include <vector>

namespace clustd::node {

/// Applies rule M10 to this master's moves. It asks the database what a move would lose, and delays
/// the move, while the service runs, as long as waiting can help. The election still decides
/// whether a machine may take over (M7).
///
/// Thread: the cluster thread. Owner: RoleRequests.
class MoveGuard : public QObject
{
    Q_OBJECT
public:
    struct Sources
    {
        /// Returns the present circumstances of a move to a machine, except for its reason. Only
        /// the driver's keys count as consent.
        std::function<election::MoveCircumstances(const std::optional<NodeId> &)> circumstances;
        /// Returns the machines that could take over, the best one first.
        std::function<std::vector<NodeId>()> candidates;
        /// Asks the election whether it would accept a switchover.
        std::function<void(const serving::SwitchoverRequest &, const mastership::HandOvers::Then &)>
            askElection;
    };
    struct Move
    {
        election::HandOverReason reason = election::HandOverReason::Switchover;
        election::LossKinds accepted = {};
        std::optional<NodeId> to = {}; ///< If absent, the first candidate counts.
        Duration timeout = {}; ///< Of the database's scan, which always gets a few seconds.
        serving::IsCancelled isCancelled = [] { return false; }; ///< Ends the scan early.
    };
    /// Receives the refusal with its remedy, or an empty string.
    using Then = std::function<void(const QString &refusal)>;
    /// Continues with a request that has the chosen successor and the remaining time.
    using Proceed = std::function<void(const serving::SwitchoverRequest &)>;

    MoveGuard(NodeId self, mastership::Services &services, const Clock &clock, Sources sources);

    [[nodiscard]] static Move moveOf(const serving::SwitchoverRequest &request);
    /// Judges @p move by a new scan. If the rule needs none, it calls @p then at once.
    void check(const Move &move, const Then &then);
    /// Calls @p proceed once the rule allows the move, or else answers through @p reply.
    void await(const serving::SwitchoverRequest &request, serving::Reply reply, Proceed proceed);
    /// Call it about once a second.
    void poll();

private:
    using Scanned = std::function<void(const drivers::LossesFound &)>;
    struct PendingScan
    {
        Move move;
        Instant until;
        Scanned then;
    };
    struct Waiting
    {
        serving::SwitchoverRequest request;
        serving::Reply reply;
        Proceed proceed;
        Instant begunAt;
        Move move;
        drivers::LossesFound report = {};
    };

    [[nodiscard]] election::LossVerdict judge(
        const Move &move, const election::LossFindings &findings) const;
    void scan(const Move &move, const Scanned &then);
    void handleReport(const drivers::News &news);
    void attempt(const Waiting &waiting);
    void chooseSuccessor(Waiting waiting, const NodeId &successor);
    void retryOrRefuse(Waiting waiting);
    [[nodiscard]] serving::SwitchoverRequest remainderOf(
        const Waiting &waiting, const std::optional<NodeId> &to) const;

    const NodeId m_self;
    mastership::Services &m_services;
    const Clock &m_clock;
    const Sources m_sources;
    drivers::LossesFound m_report; ///< The latest report of the scan in progress.
    std::vector<PendingScan> m_scans;
    std::vector<Waiting> m_retries;
};

} // namespace clustd::node
