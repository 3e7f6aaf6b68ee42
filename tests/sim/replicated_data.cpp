#include "sim/replicated_data.h"

#include "election/absent_data.h"
#include "election/mutation.h"
#include "sim/sim_cluster.h"

#include <algorithm>
#include <utility>

namespace clustd::sim {

using election::DataPosition;

namespace {

constexpr Duration kOnTheWay = std::chrono::milliseconds(1); ///< From the daemon to the service

} // namespace

ReplicatedData::ReplicatedData(SimCluster &cluster)
    : m_cluster(cluster)
    , m_replicas(cluster.size())
    , m_confirmations(cluster.size())
    , m_isProtectionExpected(cluster.plan().hasData())
{
    constexpr std::uint64_t kMost = 1'000'000;
    std::uint64_t first = 0;
    bool isOne = true;
    for (std::size_t machine = 0; machine < m_replicas.size(); ++machine) {
        const FirstData &data = cluster.plan().machines[machine].data;
        Replica &copy = m_replicas[machine];
        copy.origin = data.database;
        copy.blank = data.length;
        for (std::size_t i = 1; copy.origin != 0 && i <= data.length; ++i)
            copy.log.push_back({data.token, copy.origin * kMost + i});
        m_count = std::max(m_count, (copy.origin + 1) * kMost);
        isOne = isOne && (copy.origin == 0 || first == 0 || copy.origin == first);
        first = first == 0 ? copy.origin : first;
        if (copy.log.size() > m_confirmed.size())
            m_confirmed = copy.log;
    }
    // D8: nothing of it may be lost, unless a person has to choose.
    if (!isOne)
        m_confirmed.clear();
}

void ReplicatedData::begin()
{
    m_cluster.after(m_cluster.random().upTo(m_cluster.plan().timing.heartbeat / 4), [this] {
        tick();
        begin();
    });
}

DataPosition ReplicatedData::positionOf(const Replica &copy)
{
    if (copy.log.empty())
        return {Term{}, copy.blank};
    if (!election::mutated(election::Mutation::ReplayedTokenCounts))
        return {copy.log.back().token, copy.log.size()};
    return {copy.replayed == 0 ? Term{} : copy.log[copy.replayed - 1].token, copy.log.size()};
}

std::vector<election::Tenure> ReplicatedData::historyOf(const Log &log)
{
    std::vector<election::Tenure> history;
    for (auto first = log.begin(); first != log.end();
         first = std::ranges::upper_bound(first, log.end(), first->token, {}, &Entry::token))
        history.push_back({first->token, first->number});
    return history;
}

/// Each entry names the one history that it is part of.
bool ReplicatedData::isPrefix(const Log &part, const Log &whole)
{
    return part.empty() || (part.size() <= whole.size() && whole[part.size() - 1] == part.back());
}

ReplicatedData::Copy ReplicatedData::read(std::size_t machine) const
{
    const Replica &replica = m_replicas[machine];
    const DataPosition now = positionOf(replica);
    if (replica.isAbsent)
        return {election::AbsentData{now.token, now.token == replica.promotedIn}.toPosition(),
            false, 0, false, replica.generation, {}, replica.markedTenure};
    if (replica.isBroken)
        return {replica.bound.position().value_or(now), false, 0, false, replica.generation};
    const bool isForgotten = election::mutated(election::Mutation::TouchedCopyForgets);
    return {isForgotten ? now : std::max(now, replica.before), replica.isWhole && !isDown(machine),
        replica.origin, !replica.isBrought && !replica.log.empty() && !isDown(machine),
        replica.generation, historyOf(replica.log), replica.markedTenure};
}

void ReplicatedData::setBroken(std::size_t machine, bool isBroken)
{
    m_replicas[machine].isBroken = isBroken;
    if (!isBroken)
        m_replicas[machine].bound.recordServerStarted();
    m_cluster.machine(machine).setReplicaRunning(!isBroken);
}

bool ReplicatedData::knowsPosition(std::size_t machine) const
{
    return !m_replicas[machine].isBroken || m_replicas[machine].bound.position()
        || election::VoteBound::mayVoteWithOwnLog(
            m_confirmations[machine].rule.requiredAckCount > 0);
}

void ReplicatedData::promote(std::size_t machine, Term token)
{
    Replica &replica = m_replicas[machine];
    if (replica.isBroken)
        m_cluster.judge().report(6, m_cluster.now(), "a replica that cannot start became master");
    if (!isPrefix(m_confirmed, replica.log))
        m_cluster.judge().report(6, m_cluster.now(),
            "n" + std::to_string(machine + 1) + " became master without "
                + std::to_string(m_confirmed.size()) + " confirmed writes; it has "
                + std::to_string(replica.log.size()));
    if (!replica.log.empty() && replica.log.back().token >= token)
        m_cluster.judge().report(6, m_cluster.now(),
            "n" + std::to_string(machine + 1) + " writes under token "
                + std::to_string(token.value()) + ", and has data of "
                + std::to_string(replica.log.back().token.value()));
    if (replica.origin == 0)
        replica.origin = ++m_count;
    replica.isBrought = false;
    replica.promotedIn = token;
    replica.log.push_back({token, ++m_count});
    replica.replayed = replica.log.size();
    Confirmation &own = m_confirmations[machine];
    own.isWaiting = true;
    own.wholeFrom = replica.log.size();
    own.whole.clear();
    own.recentSizes.clear();
    own.reportedRule = {};
    tell(machine);
}

void ReplicatedData::shutDown(std::size_t machine)
{
    const Log &log = m_replicas[machine].log;
    for (std::size_t other = 0; other < m_cluster.size(); ++other) {
        Replica &copy = m_replicas[other];
        if (isReached(machine, other) && copy.isWhole && !copy.log.empty()
            && isPrefix(copy.log, log))
            copy.log = log;
    }
}

void ReplicatedData::expectNoLoss()
{
    m_confirmed = std::ranges::max_element(m_replicas, {}, &ReplicatedData::positionOf)->log;
}

void ReplicatedData::replaceDisk(std::size_t machine, std::optional<Term> token)
{
    Replica &copy = m_replicas[machine] = {};
    if (!token)
        return;
    copy.isBrought = true;
    copy.origin = ++m_count;
    for (std::uint64_t length = 1 + m_cluster.random().below(10'000); length > 0; --length)
        copy.log.push_back({*token, ++m_count});
    copy.replayed = copy.log.size();
}

void ReplicatedData::restore(std::size_t machine, bool isNoticed)
{
    Replica &copy = m_replicas[machine];
    if (!copy.log.empty())
        copy.log.resize(1 + m_cluster.random().below(copy.log.size()));
    copy.replayed = copy.log.size();
    copy.before = {};
    copy.generation += isNoticed ? 1 : 0;
}

void ReplicatedData::recreate(std::size_t machine, bool hasContent)
{
    const Replica previous = std::move(m_replicas[machine]);
    replaceDisk(machine, hasContent ? std::optional(Term{}) : std::nullopt);
    m_replicas[machine].generation = previous.generation + 1;
    m_replicas[machine].markedTenure = previous.markedTenure;
}

void ReplicatedData::upgrade(std::size_t machine)
{
    m_replicas[machine].origin = ++m_count;
    ++m_replicas[machine].generation;
}

void ReplicatedData::dropLastTenure(std::size_t machine)
{
    Replica &copy = m_replicas[machine];
    std::erase_if(copy.log,
        [last = copy.log.back().token](const Entry &entry) { return entry.token == last; });
    copy.replayed = copy.log.size();
    copy.before = {};
}

void ReplicatedData::restart(std::size_t machine)
{
    m_cluster.say(machine, "its database server restarts");
    for (std::size_t other = 0; other < m_replicas.size(); ++other) {
        if (other != machine && isDown(other))
            m_cluster.judge().report(5, m_cluster.now(),
                "the servers of n" + std::to_string(machine + 1) + " and n"
                    + std::to_string(other + 1) + " are down for a planned restart at once");
    }
    const Duration within = m_cluster.plan().timing.failoverWithin;
    m_replicas[machine].downUntil = m_cluster.now() + within / 4 + m_cluster.random().upTo(within);
    m_restarts.push_back(machine);
}

bool ReplicatedData::isDown(std::size_t machine) const
{
    return m_replicas[machine].isAbsent || m_replicas[machine].isBroken
        || m_cluster.now() < m_replicas[machine].downUntil;
}

/// Whether the commit rule of @p master names @p other.
bool ReplicatedData::isCounted(std::size_t master, std::size_t other) const
{
    return other != master
        && std::ranges::count(
               m_confirmations[master].rule.acknowledgingMachines, m_cluster.machine(other).id())
        > 0;
}

bool ReplicatedData::isReached(std::size_t master, std::size_t other) const
{
    return isConnected(master, other) && !isDown(other);
}

bool ReplicatedData::isConnected(std::size_t master, std::size_t other) const
{
    const Machine &copy = m_cluster.machine(other);
    return other != master && copy.keepsData() && copy.isPowered() && !copy.isFrozen()
        && !m_replicas[other].isBlocked && !copy.isServing()
        && !m_cluster.network().isCut(master, other) && !m_cluster.network().isCut(other, master);
}

void ReplicatedData::tell(std::size_t master)
{
    Confirmation &own = m_confirmations[master];
    ++own.number;
    m_cluster.machine(master).tellReplication({own.number, own.whole, own.reportedRule});
}

void ReplicatedData::follow(std::size_t machine, const election::Situation &situation)
{
    Confirmation &own = m_confirmations[machine];
    own.isProtected = situation.areCommitsProtected;
    if (std::exchange(own.saidAlone, situation.aloneSince) != situation.aloneSince)
        m_cluster.after(
            kOnTheWay, [&own, since = situation.aloneSince] { own.aloneSince = since; });
    if (std::exchange(own.sentRule, situation.commitRule) == situation.commitRule)
        return;
    m_cluster.after(kOnTheWay, [this, machine, &own, sent = situation.commitRule] {
        const election::CommitRule rule = sent ? *sent : election::CommitRule();
        if (rule == own.rule)
            return;
        own.isWaiting = own.isWaiting || own.rule.requiredAckCount == 0;
        own.rule = rule;
        own.wholeFrom = m_replicas[machine].log.size();
    });
}

void ReplicatedData::considerCopies(std::size_t master)
{
    Confirmation &own = m_confirmations[master];
    const Log &log = m_replicas[master].log;
    std::vector<NodeId> whole;
    std::size_t nearCount = 0;
    for (std::size_t other = 0; other < m_cluster.size(); ++other) {
        const Replica &copy = m_replicas[other];
        if (!isCounted(master, other) || !isReached(master, other) || !copy.isWhole
            || !isPrefix(copy.log, log))
            continue;
        ++nearCount;
        if (own.isWaiting && copy.log.size() >= own.wholeFrom)
            whole.push_back(m_cluster.plan().machines[other].id);
    }
    const election::CommitRule obeyed = own.isWaiting ? own.rule : election::CommitRule();
    if (whole != own.whole || obeyed != own.reportedRule) {
        own.whole = whole;
        own.reportedRule = obeyed;
        tell(master);
    }
    const bool areEnoughNear = nearCount >= own.rule.requiredAckCount;
    if (own.isWaiting && !areEnoughNear && own.aloneSince == own.number) {
        own.isWaiting = false;
    } else if (!own.isWaiting && areEnoughNear) {
        own.isWaiting = true;
        own.wholeFrom = log.size();
    }
}

void ReplicatedData::tick()
{
    for (std::size_t master = 0; master < m_cluster.size(); ++master) {
        const Machine &machine = m_cluster.machine(master);
        const bool isPrimary
            = machine.isServing() || (m_keepsPrimaryRunning && m_cluster.master() == master);
        if (!isPrimary || !machine.keepsData() || machine.isFrozen()
            || m_replicas[master].log.empty() || isDown(master))
            continue;
        Log &log = m_replicas[master].log;
        if (!m_isIdle)
            log.push_back({log.back().token, ++m_count});
        for (std::size_t other = 0; other < m_cluster.size(); ++other) {
            if (isReached(master, other))
                copyTo(other, m_replicas[master]);
            else if (Replica &copy = m_replicas[other]; copy.isBroken && isConnected(master, other))
                copy.bound.recordMasterPosition(
                    positionOf(m_replicas[master]), positionOf(copy).token);
        }
        considerCopies(master);
        confirm(master);
        confirmAgedWrites(master);
    }
}

void ReplicatedData::copyTo(std::size_t machine, const Replica &master)
{
    Random &random = m_cluster.random();
    Replica &copy = m_replicas[machine];
    if (!copy.isWhole) {
        if (random.chance(1, 10)) {
            copy.log = master.log;
            copy.origin = master.origin;
            copy.replayed = copy.log.size();
            copy.isWhole = true;
        }
    } else if (copy.log.empty() || !isPrefix(copy.log, master.log)) {
        if (std::exchange(copy.isBrought, false))
            copy.log.clear(); // It has confirmed nothing here.
        copy.before = std::max(copy.before, positionOf(copy));
        copy.isWhole = false;
        if (!copy.log.empty())
            copy.log.resize(random.below(copy.log.size()));
        copy.replayed = std::min(copy.replayed, copy.log.size());
    } else if (random.chance(3, 4)) {
        const std::size_t most = master.log.size() - copy.log.size();
        const std::size_t count = random.chance(1, 2) ? most : random.below(most + 1);
        copy.log.insert(copy.log.end(), master.log.begin() + std::ptrdiff_t(copy.log.size()),
            master.log.begin() + std::ptrdiff_t(copy.log.size() + count));
        replay(copy);
    }
}

/// A long query, a delay on purpose or a person holds it up for as long as they like.
void ReplicatedData::replay(Replica &copy)
{
    Random &random = m_cluster.random();
    if (m_cluster.now() < copy.replaysFrom)
        return;
    if (random.chance(1, 100))
        copy.replaysFrom
            = m_cluster.now() + random.upTo(m_cluster.plan().timing.failoverWithin * 10);
    else
        copy.replayed = copy.log.size();
}

/// D3, D4. What is older than the master's first write counts with that (Ongaro 2014, §3.6.2).
void ReplicatedData::confirm(std::size_t master)
{
    const Log &log = m_replicas[master].log;
    const Confirmation &own = m_confirmations[master];
    if (!m_isProtectionExpected && !own.isProtected)
        return;
    std::vector<std::size_t> reached{log.size()};
    for (std::size_t machine = 0; machine < m_replicas.size(); ++machine) {
        const Replica &copy = m_replicas[machine];
        if (isCounted(master, machine) && copy.isWhole && isPrefix(copy.log, log))
            reached.push_back(copy.log.size());
    }
    std::sort(reached.begin(), reached.end(), std::greater<>());
    const std::size_t acks = own.isWaiting ? own.rule.requiredAckCount : 0;
    const std::size_t far = acks < reached.size() ? reached[acks] : 0;
    if (far <= m_confirmed.size() || log[far - 1].token != log.back().token)
        return;
    m_confirmed.assign(log.begin(), log.begin() + std::ptrdiff_t(far));
    const election::Tenure tenure = historyOf(log).back();
    for (Replica &copy : m_replicas) {
        if (copy.log.size() >= far && isPrefix(copy.log, log))
            copy.markedTenure = tenure;
    }
}

/// D12, with the time that the manual states.
void ReplicatedData::confirmAgedWrites(std::size_t master)
{
    if (!m_lossMax)
        return;
    const election::Timing &timing = m_cluster.plan().timing;
    const Log &log = m_replicas[master].log;
    auto &sizes = m_confirmations[master].recentSizes;
    // Writes do not age while the service is suspended.
    if (!sizes.empty() && m_cluster.now() > sizes.back().first + timing.heartbeat)
        sizes.clear();
    sizes.emplace_back(m_cluster.now(), log.size());
    const Duration age = std::chrono::seconds(3) + timing.failoverWithin;
    for (; sizes.front().first + age <= m_cluster.now(); sizes.pop_front()) {
        while (m_confirmed.size() + *m_lossMax < sizes.front().second)
            m_confirmed.push_back(log[m_confirmed.size()]);
    }
}

} // namespace clustd::sim
