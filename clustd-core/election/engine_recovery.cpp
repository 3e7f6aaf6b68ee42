// V4: a machine without a state file, and how others answer it.

#include "election/election_engine.h"
#include "election/trace_text.h"

#include <algorithm>

namespace clustd::election {
namespace {

const std::string &textOf(const NodeId &id)
{
    return id.value();
}

const std::string &textOf(const std::string &text)
{
    return text;
}

template <typename Word> std::string join(const std::vector<Word> &words)
{
    std::string text;
    for (const Word &word : words)
        text += (text.empty() ? "" : ", ") + textOf(word);
    return text;
}

} // namespace

/// V4: asks only after the time of V3, since an answer from before it may hide a promise that this
/// machine made in the incarnation before.
void ElectionEngine::askForState()
{
    m_askStateAt = m_clock.now() + m_timing.heartbeat;
    concludeRecovery();
    if (!m_recovery)
        return;
    if (m_recovery->questions() > 0)
        tellWhomWeWaitFor();
    const Recover question = m_recovery->nextQuestion();
    m_cluster.sendToAll(question);
    // Where there is nobody to ask, nobody needs to answer.
    concludeRecovery();
}

void ElectionEngine::tellWhomWeWaitFor()
{
    const std::vector<NodeId> missing
        = m_recovery->waitingFor(m_cluster.configured(), m_self.machine);
    std::string text = "no state file, ";
    if (m_recovery->replacesOnlyVoter(m_self.machine)) {
        m_outbox.raiseAlarm(ElectionAlarm::Recovering, m_self.machine, m_votes.term(),
            text + "and the previous " + m_self.machine.value()
                + " was the only voter and may still be running -> this machine waits. If the "
                  "previous one is permanently off, and no machines unknown here have joined it, "
                  "run 'clustd adopt' on this machine.");
        return;
    }
    if (m_recovery->isBarredFromFirstStart(m_cluster.configured(), m_self.machine)) {
        m_outbox.raiseAlarm(ElectionAlarm::Recovering, m_self.machine, m_votes.term(),
            text
                + "and this machine has left a cluster or changed its name there. That cluster may "
                  "still run the service -> this machine does "
                  "not start another cluster. Use 'clustd join' to return, or 'clustd init "
                  "--force' for a new cluster. To start one with this configuration, run 'clustd "
                  "adopt'.");
        return;
    }
    if (m_cluster.configured().complete
        && m_recovery->isListening(m_cluster.configured(), m_self.machine, m_clock.now())) {
        m_outbox.raiseAlarm(ElectionAlarm::Recovering, m_self.machine, m_votes.term(),
            text + "and the configuration names no other machine -> for "
                + milliseconds(kListenForOthers)
                + " after startup, this machine waits for an existing cluster, then creates one");
        return;
    }
    if (!m_recovery->onlyCluster()) {
        text += "machines of different clusters answer: correct the addresses in cluster.machines, "
                "or reset the machines that were moved here. The data that only they have will be "
                "LOST: save them, then delete 'vote' and 'commitment' on those machines";
    } else {
        if (!missing.empty())
            text += "no usable answer from " + join(missing);
        if (m_cluster.configured().complete && m_cluster.configured().others.empty()
            && !missing.empty())
            text += ", which know this machine but are missing from its configuration: add them to "
                    "cluster.machines and run 'clustd reload'";
        if (!m_cluster.configured().unmet.empty())
            text += (missing.empty() ? "" : ", and ")
                + ("never seen: " + join(m_cluster.configured().unmet));
        else if (missing.empty() && !m_cluster.configured().complete)
            text += "two entries of the configuration contradict each other";
        else if (missing.empty())
            text += "the configuration files name different machines, or only some machines have a "
                    "state file";
    }
    text += " -> this machine cannot vote or become master yet, and keeps trying.";
    if (!missing.empty())
        text += " If machines are permanently lost, run 'clustd adopt'.";
    if (!m_cluster.configured().unmet.empty())
        text += " Remove machines that will never join from cluster.machines in every file, and "
                "reload.";
    m_outbox.raiseAlarm(ElectionAlarm::Recovering, m_self.machine, m_votes.term(), std::move(text));
}

/// T4
void ElectionEngine::considerTransition()
{
    if (!m_transition.isOver()) {
        m_outbox.raiseAlarm(ElectionAlarm::Recovering, m_self.machine, m_votes.term(),
            m_transition.text()
                + " -> this machine cannot vote or become master until they use the same method. "
                  "If they are permanently lost, run 'clustd adopt'.");
        return;
    }
    if (!m_recovery)
        m_outbox.clearAlarm(ElectionAlarm::Recovering, m_self.machine, m_votes.term());
    const bool hasChanged = m_votes.recordElectionMethod();
    if (hasChanged && m_cluster.set()) // Without a set there is nothing to store yet (V4).
        m_outbox.requestWrite();
}

void ElectionEngine::onMessage(const Received &event, const RecoverReply &message)
{
    if (!m_recovery)
        return;
    m_recovery->noteAnswer(event.from.machine, message);
    concludeRecovery();
}

void ElectionEngine::concludeRecovery()
{
    if (!m_recovery || m_recovery->questions() == 0)
        return;
    // V3: what was promised to whoever answers may still hold.
    if (m_clock.now() < m_clock.startedAt() + m_recovery->longestPromise()
        && !mutated(Mutation::PromiseOfOwnFile))
        return;
    std::optional<Recovery::Outcome> outcome
        = m_recovery->outcome(m_cluster.configured(), m_self.machine, m_clock.now());
    if (!outcome)
        return;
    m_recovery.reset();
    m_askStateAt = kNever;
    m_cluster.initialize(std::move(outcome->state.set));
    m_local.finishRecovery();
    m_votes.setTerm(std::max(m_votes.term(), outcome->state.term), std::nullopt, false,
        "no state file, " + outcome->why);
    m_outbox.clearAlarm(ElectionAlarm::Recovering, m_self.machine, m_votes.term());
    // Two rounds: a master that lives is heard by then, and at a first start, where the order of C1
    // and not a race decides, all have said that they may stand.
    Instant standFrom = m_clock.now() + 2 * m_timing.heartbeat + m_timing.rtt;
    m_clock.scheduleTick(m_clock.now());
    if (m_votes.term() == Term{}) {
        // Whoever is not the first of all waits moreover until the time of V3 is over for the
        // machine that came last: that may be the first, and cannot stand earlier.
        const bool isFirst = std::none_of(m_cluster.peers().all().begin(),
            m_cluster.peers().all().end(), [this](const Peer &peer) {
                return comesBefore({peer.id, peer.priority, peer.service}, m_local.standing(),
                    m_cluster.peers().workedIn());
            });
        if (!isFirst && m_cluster.newestIncarnationAt() != Instant::min())
            standFrom
                += std::max(m_cluster.newestIncarnationAt() + m_timing.promise - m_clock.now(),
                    Duration::zero());
    }
    m_preVoter.holdBackUntil(standFrom);
    m_cluster.updateMembers();
}

void ElectionEngine::onMessage(const Received &event, const Recover &message)
{
    // V4a: a master answers when it knows that it still is one, see answerRecoverAskers().
    if (isLeading() || isSuspended()) {
        auto &askers = m_mandate->recoverAskers;
        const bool isKnown = std::any_of(askers.begin(), askers.end(),
            [&](const Mandate::Asker &asker) { return asker.node == event.from; });
        // The older question is answered first; an asker that asks again counts any answer.
        if (!isKnown)
            askers.push_back({event.from, message.nonce, m_clock.now()});
        return;
    }
    RecoverReply reply;
    reply.nonce = message.nonce;
    reply.term = m_votes.term();
    // T4: a set that nobody has voted with yet is no more than the file's.
    reply.hasFile = !m_recovery && (m_transition.isOver() || m_cluster.set()->epoch() != Epoch{});
    reply.wanted
        = m_cluster.configured().complete ? m_cluster.configured().wanted : WantedMembers{};
    // Where the own set has gone no further, those of the one before may have elected somebody.
    reply.set = m_cluster.provenSet() ? m_cluster.provenSet() : m_cluster.set();
    // V3: the asker may have made the same promise as this machine, to a master with longer times.
    reply.promise = std::max(m_timing.promise, m_votes.commitment().promise);
    m_outbox.send(event.from, std::move(reply));
}

/// V4a: `leased` is true only if a majority has acknowledged what was sent after the question came.
void ElectionEngine::answerRecoverAskers()
{
    auto &askers = m_mandate->recoverAskers;
    for (const Mandate::Asker &asker : askers) {
        if (m_mandate->lease.q() <= asker.arrivedAt)
            continue;
        RecoverReply reply;
        reply.nonce = asker.nonce;
        reply.term = m_votes.term();
        reply.hasFile = true;
        reply.leased = true;
        reply.wanted
            = m_cluster.configured().complete ? m_cluster.configured().wanted : WantedMembers{};
        reply.set = m_cluster.set();
        reply.promise = m_timing.promise;
        m_outbox.send(asker.node, std::move(reply));
    }
    std::erase_if(askers,
        [&](const Mandate::Asker &asker) { return m_mandate->lease.q() > asker.arrivedAt; });
}

} // namespace clustd::election
