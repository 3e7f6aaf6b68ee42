// Ensures that a machine with the most recent data becomes master (rules D1, D2, D4, D5, D8, D13).

#include "election/election_engine.h"

#include <algorithm>

namespace clustd::election {

/// Updates the data position that this machine publishes to its peers. While no master is known, it
/// reads the position from the service, because the positions determine the order of candidates.
void ElectionEngine::considerData()
{
    if (m_local.isGivingUpData() && m_cluster.configured().role == MachineRole::Witness
        && !m_local.mustKeepData(m_mandate.has_value())) {
        SelfChanged witness = m_local.state();
        witness.data.reset();
        on(witness);
    }
    // Do not publish the service's data position while a master may still be writing. That is the
    // case while this machine is master or has promised to support a master. A candidate's promise
    // to itself does not count.
    const bool isBound
        = m_mandate || (m_clock.now() < m_votes.promise().freeForAll() && !m_candidacy);
    if (!m_local.dataRules() || isBound) {
        m_heldQuestion.reset();
        std::optional<DataPosition> now;
        // A master's published position contains its fencing token, with a placeholder offset of 0.
        if (m_local.dataRules() && m_mandate)
            now = DataPosition{m_mandate->token, 0};
        // Publish the position. If this master has a new fencing token, send it to the peers at
        // once. Replicas need the token to follow this master, and synchronous commits block until
        // they do.
        if (m_local.withholdPosition(now) && now)
            m_cluster.sendToAll(ownStatus());
    } else if (m_local.freeSince() == kNever) {
        m_local.beginPublishing();
    }
}

void ElectionEngine::updateCleanStopWait()
{
    if (m_mandate)
        m_cleanStopWait.recordHeartbeat(m_self.machine, m_mandate->heartbeatTerm);
    if (!m_cleanStopWait.update())
        return;
    // Several machines may stop waiting together. They must rank each other before they campaign.
    m_preVoter.holdBackUntil(
        std::max(m_preVoter.heldBackUntil(), m_clock.now() + m_timing.stagger / 2));
    m_cluster.sendToAll(ownStatus());
}

void ElectionEngine::on(const DataRead &event)
{
    if (!m_local.dataRules())
        return;
    if (m_local.recordRead(event)) {
        const char *why = "the database on this machine was replaced or restored";
        m_outbox.trace(
            [&] { return std::string(why) + " -> it must catch up before its vote counts"; });
        m_preVoter.endCampaign();
        if (m_candidacy)
            giveUp(why);
        on(FenceNow{why}); // A tenure covers only the data with which it was won (D9).
    }
    if (m_local.areDataAbsent())
        on(FenceNow{"the database on this machine is missing"});
    m_knownMaster.reportPosition();
    if (isLeading() && event.position.token == m_mandate->token) {
        m_mandate->lag.recordPrimary(event.position, m_clock.now());
        if (event.isWhole && event.isReplicating && m_mandate->barriers.areRequested(event.askedAt))
            m_mandate->barriers.recordPrimaryPosition(event.position, event.askedAt);
    }
    m_restarts.trackRestart(event);
    if (m_local.publish(event, m_recovery))
        m_cluster.sendToAll(ownStatus());
    if (m_heldRequest && event.askedAt >= m_heldRequest->arrivedAt) {
        const HeldRequest held = *std::exchange(m_heldRequest, std::nullopt);
        answerRequest(held.from, held.message, held.arrivedAt);
    }
    if (m_heldQuestion && event.askedAt >= m_local.freeSince()) {
        const HeldQuestion held = *std::exchange(m_heldQuestion, std::nullopt);
        answerQuestion(held.from, held.message);
    }
}

/// Handles an operator's `--accept-loss`. This machine starts an election at once, even if the
/// cluster is paused.
void ElectionEngine::on(const LossAccepted &event)
{
    if (m_mandate || m_candidacy || m_recovery || m_knownMaster.current())
        return;
    m_nominee.callElection(event.until);
    m_dataJudge.acceptLoss(event.until, kForEver);
    m_preVoter.startTurn(0);
}

void ElectionEngine::on(const ReplicationSeen &event)
{
    if (m_replicas.recordReport(event))
        considerSetChange();
}

} // namespace clustd::election
