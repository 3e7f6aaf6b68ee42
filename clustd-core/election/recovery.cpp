#include "election/recovery.h"

#include "election/mutation.h"
#include "election/quorum.h"

#include <algorithm>

namespace clustd::election {
namespace {

bool contains(const std::vector<NodeId> &list, const NodeId &id)
{
    return std::find(list.begin(), list.end(), id) != list.end();
}

void addOnce(std::vector<NodeId> &list, const NodeId &id)
{
    if (!contains(list, id))
        list.push_back(id);
}

/// J3: the master of a transitional set can go on to a set of one without the other member's
/// knowledge.
bool mayBeSingle(const VoterSet &set)
{
    return set.size() == 1 || set.policy().isTransitional;
}

} // namespace

Recover Recovery::nextQuestion()
{
    return Recover{m_firstNonce + m_questions++};
}

std::vector<NodeId> Recovery::required(const WantedChanged &file, const NodeId &self) const
{
    std::vector<NodeId> ids;
    for (const NodeId &id : file.others)
        addOnce(ids, id);
    if (!mutated(Mutation::RecoveryOfOwnFileOnly)) {
        for (const NodeId &id : m_known)
            addOnce(ids, id);
    }
    // Who is dialled, though it names nobody, is known there.
    const bool isAlone = ids.empty() && file.complete;
    for (const Stranger &stranger : m_strangers) {
        if (isCredible(stranger, self) || (isAlone && stranger.set))
            addOnce(ids, stranger.id);
    }
    std::erase_if(ids, [&](const NodeId &id) { return id == self || contains(m_gone, id); });
    std::sort(ids.begin(), ids.end());
    return ids;
}

void Recovery::noteSet(const SharedVoterSet &set)
{
    constexpr std::size_t kClustersMax = 8;
    if (!set)
        return;
    for (const Member &member : set->members())
        addOnce(m_known, member.id);
    const auto same = std::find_if(m_newestSets.begin(), m_newestSets.end(),
        [&](const SharedVoterSet &known) { return known->identity() == set->identity(); });
    if (same == m_newestSets.end()) {
        if (m_newestSets.size() < kClustersMax)
            m_newestSets.push_back(set);
    } else if ((*same)->epoch() < set->epoch()) {
        *same = set;
    }
}

void Recovery::noteStranger(const NodeId &id, const SharedVoterSet &set)
{
    constexpr std::size_t kOutsidersMax = 16;
    const auto known = std::find_if(m_strangers.begin(), m_strangers.end(),
        [&](const Stranger &stranger) { return stranger.id == id; });
    if (known != m_strangers.end())
        known->set = set;
    else if (set && m_strangers.size() < kOutsidersMax)
        m_strangers.push_back({id, set});
}

/// Fewer than a majority of voters lose their files (A2). Where this machine and those that never
/// voted are a majority of the stranger's set, nobody can have voted in it. The exception is the
/// only voter, which can be replaced (J3).
bool Recovery::isCredible(const Stranger &stranger, const NodeId &self) const
{
    if (!stranger.set || !stranger.set->contains(self))
        return false;
    if (stranger.set->epoch().term > Term{} && mayBeSingle(*stranger.set))
        return true;
    return !isMajority(*stranger.set, [&](const NodeId &id) {
        const RecoverReply *reply = answerOf(id);
        return id == self || (reply && (!reply->hasFile || reply->term == Term{}));
    });
}

void Recovery::noteAnswer(const NodeId &from, const RecoverReply &reply)
{
    if (reply.nonce < m_firstNonce || reply.nonce - m_firstNonce >= m_questions)
        return;
    m_longestPromise = std::max(m_longestPromise, std::min(reply.promise, kPromiseMax));
    noteSet(reply.set);
    for (Answer &answer : m_answers) {
        if (answer.from == from) {
            answer.reply = reply;
            return;
        }
    }
    m_answers.push_back({from, reply});
}

void Recovery::adopt(const std::vector<NodeId> &gone)
{
    for (const NodeId &id : gone)
        addOnce(m_gone, id);
}

const RecoverReply *Recovery::answerOf(const NodeId &id) const
{
    const auto it = std::find_if(m_answers.begin(), m_answers.end(),
        [&](const Answer &answer) { return answer.from == id; });
    return it == m_answers.end() ? nullptr : &it->reply;
}

std::optional<DurableState> Recovery::heardOf(const Identity &cluster) const
{
    DurableState state;
    for (const Answer &answer : m_answers) {
        if (!answer.reply.set || !answer.reply.set->identity().contradicts(cluster))
            state.term = std::max(state.term, answer.reply.term);
    }
    for (const SharedVoterSet &set : m_newestSets) {
        if (!set->identity().contradicts(cluster)
            && (!state.set || state.set->epoch() < set->epoch()))
            state.set = set;
    }
    return state.set ? std::optional(state) : std::nullopt;
}

std::optional<Identity> Recovery::onlyCluster() const
{
    Identity only;
    for (const SharedVoterSet &set : m_newestSets) {
        if (only.contradicts(set->identity()))
            return std::nullopt;
        if (set->identity().isSettled)
            only = set->identity();
    }
    return only;
}

/// (c): nobody ever voted, and all were told of the same machines.
bool Recovery::isFirstStart(const WantedChanged &file, const NodeId &self) const
{
    if (!file.complete || !file.wanted)
        return false;
    const std::vector<NodeId> ids = required(file, self);
    return std::all_of(ids.begin(), ids.end(), [&](const NodeId &id) {
        const RecoverReply *reply = answerOf(id);
        return reply && (!reply->hasFile || reply->term == Term{}) && reply->wanted == file.wanted;
    });
}

bool Recovery::knowsOfMaster() const
{
    return std::ranges::any_of(
        m_newestSets, [](const SharedVoterSet &set) { return set->epoch().term > Term{}; });
}

bool Recovery::isKnownAsOnlyVoter(const NodeId &self) const
{
    const std::optional<Identity> cluster = onlyCluster();
    const std::optional<DurableState> state = cluster ? heardOf(*cluster) : std::nullopt;
    return state && state->term > Term{} && state->set->contains(self) && mayBeSingle(*state->set);
}

bool Recovery::replacesOnlyVoter(const NodeId &self) const
{
    return isKnownAsOnlyVoter(self) && !contains(m_gone, self)
        && !mutated(Mutation::OnlyVoterReplaced);
}

bool Recovery::isBarredFromFirstStart(const WantedChanged &file, const NodeId &self) const
{
    return m_hasLeft && isFirstStart(file, self) && !contains(m_gone, self)
        && !mutated(Mutation::LeavingForgotten);
}

bool Recovery::isListening(const WantedChanged &file, const NodeId &self, Instant now) const
{
    return required(file, self).empty() && m_gone.empty() && now < m_start + kListenForOthers
        && !mutated(Mutation::NobodyNamedIsNobodyThere);
}

std::optional<Recovery::Outcome> Recovery::outcome(
    const WantedChanged &file, const NodeId &self, Instant now) const
{
    // S6: a master of another cluster may answer as well; then a person must decide.
    const Answer *master = nullptr;
    for (const Answer &answer : m_answers) {
        if (!answer.reply.leased || !answer.reply.hasFile || !answer.reply.set)
            continue;
        if (master && master->reply.set->identity().contradicts(answer.reply.set->identity()))
            return std::nullopt;
        master = &answer;
    }
    if (master)
        return Outcome{*heardOf(master->reply.set->identity()),
            "(a) " + master->from.value() + " is master and holds its lease"};

    const std::optional<Identity> cluster = onlyCluster();
    if (!cluster || replacesOnlyVoter(self) || isBarredFromFirstStart(file, self))
        return std::nullopt;
    std::optional<DurableState> state = heardOf(*cluster);
    // J3: the machines that are gone may have elected the previous machine of this name.
    const bool hasVoted = (state && state->term > Term{})
        || std::ranges::any_of(
            m_strangers, [&](const Stranger &stranger) { return isCredible(stranger, self); });
    const bool isAdopted = hasVoted && !m_gone.empty();
    const std::uint64_t skipped
        = isAdopted && !mutated(Mutation::AdoptedTermContinues) ? kTermsSkippedByAdoption : 0;
    if (state)
        state->term = Term{state->term.value() + skipped};
    const std::vector<NodeId> ids = required(file, self);
    const auto hasFile = [this](const NodeId &id) {
        const RecoverReply *reply = answerOf(id);
        return reply && reply->hasFile;
    };
    if (mutated(Mutation::RecoveryFromMajority) && state
        && isMajority(*state->set, [&](const NodeId &id) { return id == self || hasFile(id); }))
        return Outcome{*state, "a majority has a state file"};
    const bool isFileComplete = file.complete || mutated(Mutation::RecoveryOfOwnFileOnly);
    if (isFileComplete && !ids.empty() && state && std::all_of(ids.begin(), ids.end(), hasFile))
        return Outcome{*state, "recovered the current term from the other machines"};

    if (isFirstStart(file, self) && !isListening(file, self, now)) {
        auto set = std::make_shared<const VoterSet>(Epoch{}, *file.wanted);
        // T4: where something else than votes decided, there were terms without voters.
        Term term;
        for (const Answer &answer : m_answers)
            term = std::max(term, answer.reply.term);
        return Outcome{{Term{term.value() + skipped}, std::nullopt, std::move(set)},
            "all configured machines answered and none has ever voted: first start"};
    }
    return std::nullopt;
}

std::vector<NodeId> Recovery::waitingFor(const WantedChanged &file, const NodeId &self) const
{
    const bool someoneHasFile = std::any_of(m_answers.begin(), m_answers.end(),
        [](const Answer &answer) { return answer.reply.hasFile && answer.reply.term > Term{}; });
    std::vector<NodeId> ids = required(file, self);
    std::erase_if(ids, [&](const NodeId &id) {
        const RecoverReply *reply = answerOf(id);
        return reply && (reply->hasFile || (!someoneHasFile && reply->wanted == file.wanted));
    });
    if (replacesOnlyVoter(self) || isBarredFromFirstStart(file, self))
        ids.push_back(self);
    return ids;
}

} // namespace clustd::election
