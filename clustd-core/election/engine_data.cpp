// Ensures that a machine with the most recent data becomes master (rules D1, D2, D4, D5 and D8).

#include "election/election_engine.h"
#include "election/first_copy.h"
#include "election/trace_text.h"

#include <algorithm>

namespace clustd::election {

/// While no master is known, this machine reads and publishes its data position, which determines
/// the order of candidates.
void ElectionEngine::considerData()
{
    // A candidate's promise to itself does not count, because no other machine writes meanwhile. A
    // machine that is recovering lost state (V4) also publishes its position, for the first start
    // (D8).
    const bool isBound = m_mandate || (m_now < m_promise.freeForAll() && !m_candidacy);
    if (!m_machine.data || isBound) {
        m_freeSince = kNever;
        m_heldQuestion.reset();
        std::optional<DataPosition> now;
        if (m_machine.data && m_mandate)
            now = DataPosition{m_mandate->token, 0};
        m_machine.service.origin = 0;
        // The token tells the replicas which master's writes they receive. Send it at once, because
        // commits may be waiting for them.
        if (std::exchange(m_machine.service.data, now) != now && now)
            sendToAll(ownStatus());
    } else if (m_freeSince == kNever) {
        m_freeSince = m_now;
        m_machine.service.data.reset();
        m_machine.service.origin = 0;
        m_effects.isDataWanted = true;
    }
}

void ElectionEngine::on(const DataRead &event)
{
    if (!m_machine.data)
        return;
    m_dataRead = event;
    if (isLeading() && event.isWhole && event.isReplicating
        && event.position.token == m_mandate->token)
        m_mandate->barriers.add(event.position, event.askedAt);
    trackRestart(event);
    ServiceRecord &service = m_machine.service;
    const DataPosition counted = countedPosition(event.position);
    if (event.askedAt >= m_freeSince
        && (service.data != counted || service.origin != event.origin)) {
        service.data = counted;
        service.origin = event.origin;
        trace([&] {
            return "own data: " + number(event.position.token) + "/"
                + std::to_string(event.position.offset) + (event.isWhole ? "" : ", not whole");
        });
        sendToAll(ownStatus());
    }
    if (m_heldRequest && event.askedAt >= m_heldRequest->arrivedAt) {
        const HeldRequest held = *std::exchange(m_heldRequest, std::nullopt);
        answerRequest(held.from, held.message, held.arrivedAt);
    }
    if (m_heldQuestion && event.askedAt >= m_freeSince) {
        const HeldQuestion held = *std::exchange(m_heldQuestion, std::nullopt);
        answerQuestion(held.from, held.message);
    }
}

/// Why this machine refuses its vote to @p asker, whose data are at @p position, or nothing if the
/// data are recent enough (D1). A local position read before @p since may be stale, and must be
/// read again (D2).
std::optional<Refusal> ElectionEngine::dataRefusal(
    const NodeIncarnation &asker, const std::optional<DataPosition> &position, Instant since) const
{
    // The holder of this machine's promise had the most recent data when the promise was given.
    const bool isPromised = m_promise.holder() == asker && m_now < m_promise.until();
    if (isPromised || mutated(Mutation::DataIgnored))
        return std::nullopt;
    if (refusesAsLearner(asker.machine, position))
        return Refusal::OlderData;
    if (!m_machine.data)
        return std::nullopt;
    if (!m_dataRead || (m_dataRead->askedAt < since && !mutated(Mutation::OldReadingCounts)))
        return Refusal::ReadingData;
    const DataPosition own = countedPosition(m_dataRead->position);
    if (position && position != kLossAccepted && isUnwritten(*position) && isUnwritten(own)
        && !mutated(Mutation::EmptyCopyWins)) {
        const Peer *peer = m_peers.find(asker.machine);
        const FirstCopy theirs{*position, peer ? peer->service.origin : 0};
        if (FirstCopy{own, m_dataRead->origin}.yieldsTo(theirs))
            return std::nullopt;
        if (theirs.origin != m_dataRead->origin)
            return Refusal::OlderData;
    }
    // This machine would not replicate from a master that its configuration does not list, so
    // commits would block. If it has the same data, it is the better master (J1).
    const bool isListed
        = !m_wanted.complete || std::ranges::count(m_wanted.others, asker.machine) > 0;
    if (!isListed && isSynchronous() && position == own && standingRefusal().empty())
        return Refusal::OlderData;
    if (position && *position >= own)
        return std::nullopt;
    // A machine that cannot be a candidate itself tolerates a candidate that lags by up to max_lag.
    return position && mayLack(*position, own) && !standingRefusal().empty()
        ? std::nullopt
        : std::optional(Refusal::OlderData);
}

/// Whether a master at @p behind is acceptable although @p newest exists. Asynchronous replication
/// tolerates a loss of up to max_lag (D6).
bool ElectionEngine::mayLack(const DataPosition &behind, const DataPosition &newest) const
{
    const bool hasFloor = behind >= m_set->policy().floor || mutated(Mutation::NoFloor);
    return !isSynchronous() && hasFloor && behind.token == newest.token
        && newest.offset - behind.offset <= m_machine.data->maxLag;
}

/// Whether no master of this cluster has written to the data at @p position (D8). Before the first
/// master, any token in the data comes from a previous cluster.
bool ElectionEngine::isUnwritten(const DataPosition &position) const
{
    return position.token == Term{} || m_set->epoch().term == Term{};
}

/// Why this machine may not become the first master with data that this cluster has never written
/// to (D8). Empty if it may. A machine must not win merely because another is down or slow.
std::string ElectionEngine::firstStartRefusal() const
{
    const std::optional<DataPosition> &position = m_machine.service.data;
    if (!m_machine.data || !position || !isUnwritten(*position) || m_now < m_lossAcceptedUntil
        || mutated(Mutation::EmptyCopyWins))
        return {};
    const FirstCopy own{*position, m_machine.service.origin};
    std::string missing;
    std::string newer;
    if (!m_wanted.complete || !m_wanted.wanted)
        missing = "a machine of the configuration was never seen, and may have data";
    for (const NodeId &id : m_wanted.others) {
        if (isWitnessByFile(id))
            continue;
        const Peer *peer = m_peers.find(id);
        const bool isHeard = peer && hears(id);
        if (isHeard && peer->service.data) {
            const FirstCopy theirs{*peer->service.data, peer->service.origin};
            if (!isUnwritten(theirs.position))
                return id.value() + " has newer data";
            const bool isLagTolerable
                = own.position.offset != 0 && mayLack(own.position, theirs.position);
            if (own.isEmpty() && !theirs.isEmpty())
                newer = id.value() + " has data, and this machine has none yet";
            else if (!own.isRivalOf(theirs) && !theirs.yieldsTo(own) && !isLagTolerable)
                newer = id.value() + " has newer data";
        } else if (std::find(m_gone.begin(), m_gone.end(), id) != m_gone.end()) {
            continue;
        } else if (isHeard) {
            missing = id.value() + " has not said yet what data it has";
        } else {
            missing = id.value()
                + " does not answer, and may have the only data: if it is gone for good, 'clustd "
                  "switchover --to "
                + m_self.machine.value() + " --accept-loss' starts without it";
        }
    }
    // An operator created the cluster on this machine with this database (`clustd init`, S7), so
    // there is no need to wait for other machines.
    if (m_set->size() == 1 && m_set->contains(m_self.machine) && !own.isEmpty()
        && m_set->epoch().term != Term{} && !isLearner())
        missing.clear();
    const std::string rivals = missing.empty() ? rivalsText() : std::string();
    return !rivals.empty() ? rivals : !newer.empty() ? newer : missing;
}

bool ElectionEngine::isWitnessByFile(const NodeId &id) const
{
    const WantedMembers &wanted = m_wanted.wanted;
    return wanted && std::any_of((*wanted).begin(), (*wanted).end(), [&id](const Member &member) {
        return member.id == id && member.isWitness;
    });
}

/// An error message if two machines hold unrelated databases that this cluster has never written to
/// (D8), otherwise empty. All machines give the same message, including those without data.
std::string ElectionEngine::rivalsText() const
{
    const NodeId *first = nullptr;
    FirstCopy copy;
    std::string rivals;
    const auto consider = [&](const NodeId &id, const ServiceRecord &record) {
        if (!record.data || record.origin == 0 || !isUnwritten(*record.data))
            return;
        const FirstCopy other{*record.data, record.origin};
        if (!first) {
            first = &id;
            copy = other;
        } else if (rivals.empty() && copy.isRivalOf(other)) {
            rivals = first->value() + " and " + id.value()
                + " hold different databases: 'clustd switchover --to ID --accept-loss' decides "
                  "which one stays";
        }
    };
    consider(m_self.machine, m_machine.service);
    for (const Peer &peer : m_peers.all()) {
        if (hears(peer.id))
            consider(peer.id, peer.service);
    }
    return rivals;
}

/// The highest fencing token in any machine's data. A new term must exceed it: the data may be
/// older than the state directories (V4), and old data must not outrank future writes.
Term ElectionEngine::highestToken() const
{
    Term highest;
    // Other machines reject a larger jump of the term.
    const Term credible{m_term.value() + kTermJumpMax / 2};
    const auto consider = [&](const std::optional<DataPosition> &data) {
        if (data && data->token <= credible)
            highest = std::max(highest, data->token);
    };
    consider(m_machine.service.data);
    // A learner reports no token, but as master it would append to data that carry one.
    if (isLearner() && m_dataRead)
        consider(m_dataRead->position);
    for (const Peer &peer : m_peers.all())
        consider(peer.service.data);
    return highest;
}

/// An operator has accepted data loss. This machine campaigns at once, even if the cluster is
/// paused.
void ElectionEngine::on(const LossAccepted &event)
{
    if (m_mandate || m_candidacy || m_recovery || m_master)
        return;
    m_lossAcceptedUntil = m_calledUntil = event.until;
    m_question.reset();
    startTurn(0);
}

std::optional<DataPosition> ElectionEngine::claimedData() const
{
    return m_machine.data && m_now < m_lossAcceptedUntil ? kLossAccepted : m_machine.service.data;
}

void ElectionEngine::on(const ReplicationSeen &event)
{
    if (event.number == m_replication.number)
        return;
    m_replication = event;
    m_replicationAt = m_now;
    considerSetChange();
}

/// The voter set to move towards: the configured set, in which a machine is a witness until it has
/// every committed write (D4). If only two machines have data and the replica is lost, it becomes a
/// witness so that the master can commit alone.
std::vector<Member> ElectionEngine::aimedMembers() const
{
    std::vector<Member> members = *m_wanted.wanted;
    if (!isSynchronous())
        return members;
    const auto copies = std::count_if(
        members.begin(), members.end(), [](const Member &member) { return !member.isWitness; });
    // A standby is not in the voter set, so a change of the set cannot keep it from being elected.
    const bool hasStandbys = m_wanted.others.size() + 1 > members.size();
    // The master itself may still be a witness if it was elected with --accept-loss.
    const Member *own = m_set->find(m_self.machine);
    const bool mayCommitAlone
        = copies == 2 && !hasStandbys && m_replication.number != 0 && own && !own->isWitness;
    const bool isLate = m_now >= m_replicationAt + m_timing.failoverWithin;
    for (Member &member : members) {
        const auto &whole = m_replication.whole;
        if (member.isWitness || member.id == m_self.machine
            || std::find(whole.begin(), whole.end(), member.id) != whole.end())
            continue;
        const Member *present = m_set->find(member.id);
        member.isWitness
            = !present || present->isWitness || (mayCommitAlone && (isLate || !hears(member.id)));
    }
    return members;
}

/// Whether this master is the only electable machine. That remains true until it changes the voter
/// set itself, because no other master's set is in effect.
bool ElectionEngine::isAlone() const
{
    const auto &members = m_set->members();
    // The voters of a synchronous set refuse to elect standbys in this state. With any other set,
    // as under an earlier release, the cluster must have no standbys.
    return isLeading() && (m_set->isSynchronous() || m_wanted.others.size() + 1 == members.size())
        && std::all_of(members.begin(), members.end(), [this](const Member &member) {
               return member.isWitness || member.id == m_self.machine;
           });
}

std::uint64_t ElectionEngine::aloneSince() const
{
    const bool isHeld = !m_oldSet || mutated(Mutation::AloneBeforeHeld);
    return m_replication.number != 0 && isAlone() && isHeld && isSetOfOwnTerm()
        ? m_replication.number
        : 0;
}

} // namespace clustd::election
