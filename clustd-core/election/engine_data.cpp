// D1, D2, D4, D5, D8: of the machines with data, one with the newest becomes master.

#include "election/election_engine.h"
#include "election/first_copy.h"
#include "election/trace_text.h"

#include <algorithm>

namespace clustd::election {

/// While no master is known this machine says how far its data reach, for the order of succession.
void ElectionEngine::considerData()
{
    // A candidate is bound to itself, and nobody else writes. Under V4, too, the others want to
    // know what there is (D8).
    const bool isBound = m_mandate || (m_now < m_promise.freeForAll() && !m_candidacy);
    if (!m_machine.data || isBound) {
        m_freeSince = kNever;
        m_heldQuestion.reset();
        std::optional<DataPosition> now;
        if (m_machine.data && m_mandate)
            now = DataPosition{m_mandate->token, 0};
        m_machine.service.origin = 0;
        // By this the others know whose writes they get. Commits may wait for them.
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

/// D1, D2: what was read before @p since may have grown.
std::optional<Refusal> ElectionEngine::dataRefusal(
    const NodeIncarnation &asker, const std::optional<DataPosition> &position, Instant since) const
{
    // Whoever holds the promise had the newest data when it got it.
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
    // J1: this machine would not replicate from a master that its file does not list, and commits
    // would wait. Where it has the same data, it is the better master.
    const bool isListed
        = !m_wanted.complete || std::ranges::count(m_wanted.others, asker.machine) > 0;
    if (!isListed && isSynchronous() && position == own && standingRefusal().empty())
        return Refusal::OlderData;
    if (position && *position >= own)
        return std::nullopt;
    // A machine that does not stand itself holds up nobody for less than that.
    return position && mayLack(*position, own) && !standingRefusal().empty()
        ? std::nullopt
        : std::optional(Refusal::OlderData);
}

/// D6: where something may be lost anyway, that much may.
bool ElectionEngine::mayLack(const DataPosition &behind, const DataPosition &newest) const
{
    const bool hasFloor = behind >= m_set->policy().floor || mutated(Mutation::NoFloor);
    return !isSynchronous() && hasFloor && behind.token == newest.token
        && newest.offset - behind.offset <= m_machine.data->maxLag;
}

/// D8: no mastership of this cluster has written it. Before there was one, the token is a former
/// cluster's.
bool ElectionEngine::isUnwritten(const DataPosition &position) const
{
    return position.token == Term{} || m_set->epoch().term == Term{};
}

/// D8: why a copy that no mastership has written does not make this machine the first master; empty
/// if it may. None wins because another machine is off or slow.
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
    // S7: a person has begun the cluster here, with this database.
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

/// D8: two machines hold databases that have nothing to do with each other, and no mastership has
/// written either; empty: it is not so. The same on all machines, those without data included.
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

/// Terms are above all tokens in the data: those may be older than the state folders (V4), and what
/// they count under must not outweigh what is written from now on.
Term ElectionEngine::highestToken() const
{
    Term highest;
    const Term credible{m_term.value() + kTermJumpMax / 2}; // The others take no larger jump.
    const auto consider = [&](const std::optional<DataPosition> &data) {
        if (data && data->token <= credible)
            highest = std::max(highest, data->token);
    };
    consider(m_machine.service.data);
    if (isLearner() && m_dataRead) // It reports no token, but would go on writing after its own.
        consider(m_dataRead->position);
    for (const Peer &peer : m_peers.all())
        consider(peer.service.data);
    return highest;
}

/// It asks at once, and the pause is no reason not to.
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

/// D4: the wanted set, in which a machine is a witness until it has every write that was confirmed.
/// Where only two have data, the other one becomes a witness so that this master need not wait.
std::vector<Member> ElectionEngine::aimedMembers() const
{
    std::vector<Member> members = *m_wanted.wanted;
    if (!isSynchronous())
        return members;
    const auto copies = std::count_if(
        members.begin(), members.end(), [](const Member &member) { return !member.isWitness; });
    // A standby is in no set, so nobody could keep it from the role.
    const bool hasStandbys = m_wanted.others.size() + 1 > members.size();
    const Member *own = m_set->find(m_self.machine); // A witness still, where loss was accepted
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

/// Nobody else can be master until this one changes the set: another master's is not in force.
bool ElectionEngine::isAlone() const
{
    const auto &members = m_set->members();
    // The voters of a synchronous set refuse standbys then. Earlier releases do not.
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
