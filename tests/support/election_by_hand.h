#pragma once

#include "election/election.h"
#include "election/transition.h"

#include <QByteArray>
#include <QTest>

#include <algorithm>
#include <utility>

/// One election driven by hand: the test says what happens and when, and looks at what comes out.
/// No other machine runs, nothing is carried, no time passes by itself.
namespace clustd::test {

using namespace clustd::election;
using namespace std::chrono_literals;
using Kind = ServiceCommand::Kind;

constexpr Instant at(Duration sinceStart)
{
    return Instant(sinceStart);
}

inline NodeIncarnation node(const char *machine, std::uint64_t incarnation = 1)
{
    return {NodeId{machine}, Incarnation{incarnation}};
}

/// A cluster that has had a master.
inline constexpr Identity kIdentity{4711, true};

inline SharedVoterSet voterSet(
    Epoch epoch, std::vector<Member> members, Identity identity = kIdentity)
{
    return std::make_shared<const VoterSet>(epoch, std::move(members), identity);
}

inline std::vector<Member> voters(std::initializer_list<const char *> ids)
{
    std::vector<Member> members;
    for (const char *id : ids)
        members.push_back({NodeId{id}, false});
    return members;
}

/// F = 2 s with round numbers: H 200, L 1200, D 500, P 1250, S 100, C 200, question 100 ms.
inline Timing roundTiming()
{
    TimingOverrides by;
    by.rtt = 10ms;
    by.write = 5ms;
    by.promise = 1250ms;
    return Timing::derive(2s, by);
}

class ElectionByHand
{
public:
    struct Setup
    {
        const char *self = "n1";
        std::vector<Member> set = voters({"n1", "n2", "n3"});
        Epoch epoch{Term{3}, 1};
        Identity identity = kIdentity; ///< S6
        Term term{5};
        std::optional<NodeIncarnation> votedFor;
        bool hasFile = true;
        std::optional<std::vector<Member>> wanted; ///< Nothing: as `set`
        MachineRole role = MachineRole::Voter;
        bool isNaive = false;
        bool isRegister = false; ///< A register decides (E1)
        std::uint64_t incarnation = 1;
        Instant start{100s};
        std::optional<DurableState> stored; ///< In place of set, epoch, identity, term and vote
        std::optional<IncarnationMemory> resumed;
        std::optional<Commitment> leftover; ///< J3
    };

    ElectionByHand()
        : ElectionByHand(Setup{})
    {
    }

    explicit ElectionByHand(const Setup &setup)
        : self(node(setup.self, setup.incarnation))
        , set(setup.stored ? setup.stored->set : voterSet(setup.epoch, setup.set, setup.identity))
        , m_start(setup.start)
        , m_isRegister(setup.isRegister)
    {
        Options options;
        options.self = self;
        options.timing = timing;
        if (setup.hasFile)
            m_file = setup.stored.value_or(DurableState{setup.term, setup.votedFor, set,
                setup.isNaive || setup.isRegister ? Commitment{}
                                                  : Commitment{timing.promise, kByVotes, {}}});
        options.stored = m_file;
        options.registerKey = "/clustd/web";
        options.registerEndpoints = "a,b,c";
        options.leftover = setup.leftover;
        options.resumed = setup.resumed;
        m_memory = setup.resumed;
        options.wanted = wants(setup.wanted.value_or(setup.set), setup.role);
        options.trace = true;
        m_election = setup.isNaive ? makeNaiveElection(std::move(options), m_start)
            : m_isRegister         ? makeRegisterElection(std::move(options), m_start)
                                   : makeElectionEngine(std::move(options), m_start);
    }

    /// What the file of this machine says when it names @p members.
    [[nodiscard]] WantedChanged wants(
        std::vector<Member> members, MachineRole role = MachineRole::Voter) const
    {
        WantedChanged wanted;
        for (const Member &member : members) {
            if (member.id != self.machine)
                wanted.others.push_back(member.id);
        }
        wanted.wanted = std::move(members);
        wanted.role = role;
        return wanted;
    }

    // ---- time: milliseconds since the start of this incarnation

    [[nodiscard]] Instant at(Duration sinceStart) const { return m_start + sinceStart; }
    [[nodiscard]] Duration now() const { return m_now - m_start; }
    /// Only moves the time; nothing is stepped.
    void setNow(Duration sinceStart) { m_now = m_start + sinceStart; }
    /// Goes to that time and wakes the election on the way as often as it asked for.
    Effects wakeUntil(Duration sinceStart)
    {
        Effects all;
        const Instant end = at(sinceStart);
        while (m_wakeAt <= end) {
            m_now = std::max(m_now, m_wakeAt);
            add(all, step(Timeout{}));
        }
        m_now = end;
        add(all, step(Timeout{}));
        return all;
    }
    [[nodiscard]] Instant wakeAt() const { return m_wakeAt; }

    // ---- events

    Effects step(const Event &event)
    {
        Effects effects = m_election->step(event, m_now);
        if (effects.persist)
            m_lastWrite = *effects.persist;
        if (effects.remember)
            m_memory = effects.remember;
        m_wakeAt = effects.wakeAt;
        return effects;
    }
    Effects tell(const NodeIncarnation &from, Message message)
    {
        return step(
            Received{from, m_isRegister ? Incarnation{} : self.incarnation, std::move(message)});
    }
    /// All writes so far are on disk.
    Effects persisted()
    {
        if (m_lastWrite.write != 0)
            m_file = m_lastWrite.state;
        return step(Persisted{m_lastWrite.write});
    }
    /// Gossip of a machine that could be master.
    Effects status(const NodeIncarnation &from, bool isEligible = true, std::int64_t priority = 100,
        LastRun lastRun = LastRun::Good)
    {
        NodeStatus status;
        status.term = m_election->view(m_now).term;
        status.eligible = isEligible;
        status.priority = priority;
        status.service.lastRun = lastRun;
        status.wanted = set->members();
        status.state = "follower";
        status.set = set;
        return tell(from, status);
    }
    Effects heartbeat(const NodeIncarnation &from, Term term, std::uint64_t seq = 1)
    {
        return tell(from, Heartbeat{term, seq, set});
    }

    [[nodiscard]] View view() const { return m_election->view(m_now); }
    [[nodiscard]] Situation situation() const { return m_election->situation(); }

    // ---- the end of this process

    /// What it said last that is to be remembered.
    [[nodiscard]] const std::optional<IncarnationMemory> &memory() const { return m_memory; }
    [[nodiscard]] const std::optional<DurableState> &file() const { return m_file; }
    /// Why nobody could go on now; empty if somebody could.
    [[nodiscard]] QByteArray refusal() const
    {
        return QByteArray::fromStdString(goOnRefusal(m_memory.value(), m_file, timing));
    }
    /// Another process that goes on as this incarnation, @p later. Its times count from then.
    [[nodiscard]] ElectionByHand goOn(Duration later) const
    {
        Setup setup;
        setup.self = self.machine.value().c_str();
        setup.incarnation = self.incarnation.value();
        setup.start = m_now + later;
        setup.stored = m_file;
        setup.resumed = m_memory;
        setup.isRegister = m_isRegister;
        return ElectionByHand(setup);
    }

    const Timing timing = roundTiming();
    const NodeIncarnation self;
    const SharedVoterSet set; ///< That of the start

    /// Adds what came out later; the last wake counts.
    static void add(Effects &all, Effects more)
    {
        const auto append = [](auto &to, auto &from) {
            to.insert(to.end(), std::make_move_iterator(from.begin()),
                std::make_move_iterator(from.end()));
        };
        if (more.persist)
            all.persist = std::move(more.persist);
        append(all.deadlines, more.deadlines);
        append(all.send, more.send);
        append(all.service, more.service);
        all.isDataWanted = all.isDataWanted || more.isDataWanted;
        append(all.answers, more.answers);
        append(all.notices, more.notices);
        append(all.trace, more.trace);
        if (more.call)
            all.call = std::move(more.call);
        if (more.publish)
            all.publish = std::move(more.publish);
        if (more.remember)
            all.remember = std::move(more.remember);
        all.wakeAt = more.wakeAt;
    }

private:
    const Instant m_start;
    const bool m_isRegister;
    Instant m_now = m_start;
    Instant m_wakeAt = m_start;
    DurableWrite m_lastWrite;
    std::optional<DurableState> m_file;
    std::optional<IncarnationMemory> m_memory;
    std::unique_ptr<Election> m_election;
};

/// All messages of type @p Body among those that left, in their order.
template <typename Body> std::vector<Body> sent(const Effects &effects)
{
    std::vector<Body> found;
    for (const Envelope &envelope : effects.send) {
        if (const auto *body = std::get_if<Body>(&envelope.message))
            found.push_back(*body);
    }
    return found;
}

/// The only message of type @p Body to @p machine; fails the test if there is none or another one.
template <typename Body> Body sentTo(const char *machine, const Effects &effects)
{
    std::vector<Body> found;
    for (const Envelope &envelope : effects.send) {
        const auto *body = std::get_if<Body>(&envelope.message);
        if (body && envelope.to.machine.value() == machine)
            found.push_back(*body);
    }
    if (found.size() != 1) {
        QTest::qFail("not exactly one such message", __FILE__, __LINE__);
        return {};
    }
    return found.front();
}

inline bool hasNotice(const Effects &effects, EventKind kind)
{
    return std::any_of(effects.notices.begin(), effects.notices.end(),
        [kind](const Notice &notice) { return notice.kind == kind; });
}

inline bool hasAlarm(const Effects &effects, ElectionAlarm alarm)
{
    return std::any_of(
        effects.notices.begin(), effects.notices.end(), [alarm](const Notice &notice) {
            return notice.kind == EventKind::Alarm && notice.alarm == alarm;
        });
}

inline bool hasCommand(const Effects &effects, ServiceCommand::Kind kind)
{
    return std::any_of(effects.service.begin(), effects.service.end(),
        [kind](const ServiceCommand &command) { return command.kind == kind; });
}

/// Votes and heartbeats that were answered with yes or no, for a one-line comparison: "granted",
/// "promised", "older-set", ...
template <typename Reply> QByteArray verdict(const Reply &reply)
{
    return reply.granted ? "granted" : reply.why ? toText(*reply.why) : "no reason";
}

// ---- the usual ways

/// Past V3, with @p others just heard.
inline void settle(ElectionByHand &hand, std::initializer_list<const char *> others = {"n2", "n3"})
{
    hand.step(Timeout{});
    hand.setNow(hand.timing.promise - 1ms);
    for (const char *other : others)
        hand.status(node(other), other[0] == 'n');
    hand.setNow(hand.timing.promise);
}

/// A machine that is first in order asks, stands and wins with the vote of n2. Its RequestVote left
/// at the time of return.
inline Term winElection(ElectionByHand &hand)
{
    settle(hand);
    const Effects asked = hand.step(Timeout{});
    const std::vector<PreVote> question = sent<PreVote>(asked);
    if (question.empty()) {
        QTest::qFail("no pre-vote", __FILE__, __LINE__);
        return {};
    }
    hand.tell(
        node("n2"), PreVoteReply{question.front().nonce, hand.view().term, true, {}, {}, hand.set});
    hand.persisted();
    const Term term = hand.view().term;
    hand.tell(node("n2"), VoteReply{term, true, {}, hand.set});
    if (hand.view().role != Role::Master)
        QTest::qFail("not elected", __FILE__, __LINE__);
    return term;
}

/// As winElection(), and the service runs.
inline Term becomeActive(ElectionByHand &hand)
{
    const Term term = winElection(hand);
    hand.step(ServiceStarted{term});
    if (hand.view().phase != Phase::Active)
        QTest::qFail("not active", __FILE__, __LINE__);
    return term;
}

inline HeartbeatAck ack(const ElectionByHand &hand, const Heartbeat &heartbeat)
{
    return {heartbeat.term, heartbeat.seq, true, hand.set};
}

} // namespace clustd::test
