#include "wire/codec.h"

#include "wire/cbor_bytes.h"
#include "wire/cbor_document.h"

#include <algorithm>

namespace clustd::wire {

using namespace Qt::Literals::StringLiterals;
using namespace election;
using crypto::CloseReason;
using crypto::PeerRole;

namespace {

constexpr std::size_t kTextMax = 4096;
/// The longest honest request is a list of ids.
constexpr std::size_t kItemsMaxFromClient = 1000;

constexpr std::pair<Refusal, const char *> kRefusals[] = {{Refusal::Promised, "promised"},
    {Refusal::Engaged, "engaged"}, {Refusal::Starting, "starting"}, {Refusal::Amnesia, "amnesia"},
    {Refusal::OlderSet, "older-set"}, {Refusal::OlderTerm, "older-term"}, {Refusal::Voted, "voted"},
    {Refusal::Released, "released"}, {Refusal::NotAVoter, "not-a-voter"},
    {Refusal::ReadingData, "reading-data"}, {Refusal::OlderData, "older-data"}};

// ---- writing

CborBytes u(std::uint64_t n)
{
    return std::int64_t(n);
}
CborBytes cbor(const Term &term)
{
    return u(term.value());
}
CborBytes cbor(const std::vector<Member> &members)
{
    std::vector<CborBytes::Entry> entries;
    entries.reserve(members.size());
    for (const Member &member : members)
        entries.emplace_back(member.id.value(), member.isWitness ? "witness" : "voter");
    return CborBytes::map(std::move(entries));
}
/// Every status repeats the list, so the last encoding is kept.
CborBytes cbor(const WantedMembers &members)
{
    thread_local std::pair<WantedMembers, CborBytes> s_last{WantedMembers(), nullptr};
    if (s_last.first != members)
        s_last = {members, members ? cbor(*members) : nullptr};
    return s_last.second;
}
CborBytes cbor(const DataPosition &position)
{
    return CborBytes::array({cbor(position.token), u(position.offset)});
}
/// A flag that is false is left out, as earlier releases leave it out.
void addFlag(std::vector<CborBytes::Entry> &entries, const char *key, bool isSet)
{
    if (isSet)
        entries.emplace_back(key, true);
}
CborBytes cbor(const election::Membership &membership)
{
    std::vector<CborBytes::Entry> entries;
    addFlag(entries, "learner", membership.isLearner);
    addFlag(entries, "leaving", membership.isLeaving);
    if (membership.wantsSynchronous)
        entries.emplace_back("synchronous", *membership.wantsSynchronous);
    addFlag(entries, "restart_waits", membership.restart == election::PlannedRestart::Waiting);
    addFlag(entries, "restarting", membership.restart == election::PlannedRestart::UnderWay);
    if (membership.dataGeneration != 0)
        entries.emplace_back("generation", u(membership.dataGeneration));
    addFlag(entries, "quiet_start", membership.isInQuietStart);
    addFlag(entries, "lacks_writes", membership.lacksOnlyWrites);
    return CborBytes::map(std::move(entries));
}
CborBytes encodeSet(const SharedVoterSet &set)
{
    if (!set)
        return nullptr;
    std::vector<CborBytes::Entry> entries{{"term", cbor(set->epoch().term)},
        {"n", u(set->epoch().n)}, {"voters", cbor(set->members())}};
    if (const election::Identity &identity = set->identity(); identity.number != 0)
        entries.emplace_back(
            identity.isSettled ? "identity" : "proposed_identity", u(identity.number));
    const election::SetPolicy &policy = set->policy();
    if (policy.replication != election::Replication::Unspecified)
        entries.emplace_back("synchronous", set->isSynchronous());
    if (policy.floor != DataPosition{})
        entries.emplace_back("floor", cbor(policy.floor));
    addFlag(entries, "transitional", policy.isTransitional);
    return CborBytes::map(std::move(entries));
}
/// Nearly every message repeats the set, which is immutable, so the last encoding is kept.
CborBytes cbor(const SharedVoterSet &set)
{
    thread_local std::pair<SharedVoterSet, CborBytes> s_last{nullptr, nullptr};
    if (s_last.first != set)
        s_last = {set, encodeSet(set)};
    return s_last.second;
}
CborBytes upTo(const Term &term)
{
    return term == kForEver ? nullptr : cbor(term);
}
CborBytes cbor(const std::optional<ReleasedIncarnation> &released)
{
    if (!released)
        return nullptr;
    return CborBytes::array({released->node.machine.value(), u(released->node.incarnation.value()),
        upTo(released->upTo)});
}
CborBytes cbor(const std::optional<NodeId> &id)
{
    return id ? CborBytes(id->value()) : nullptr;
}
CborBytes cbor(const std::optional<Refusal> &why)
{
    return why ? election::toText(*why) : "";
}

CborBytes micros(Duration span)
{
    const auto us = std::chrono::duration_cast<std::chrono::microseconds>(span).count();
    return std::max<std::int64_t>(us, 0);
}

/// Left out by machines without data, and by those of an earlier release.
void add(std::vector<CborBytes::Entry> &entries, const std::optional<DataPosition> &data)
{
    if (data)
        entries.emplace_back("data", cbor(*data));
}

void add(std::vector<CborBytes::Entry> &entries, const std::optional<Nomination> &nomination)
{
    if (!nomination)
        return;
    entries.emplace_back("successor", nomination->successor.value());
    addFlag(entries, "accept_loss", nomination->acceptsLoss);
}

/// T3. Left out by machines of an earlier release.
void addPromise(std::vector<CborBytes::Entry> &entries, Duration promise)
{
    if (promise > Duration::zero())
        entries.emplace_back("promise_us", micros(promise));
}

CborBytes toMap(const Heartbeat &m)
{
    std::vector<CborBytes::Entry> entries{
        {"msg", "heartbeat"}, {"term", cbor(m.term)}, {"seq", u(m.seq)}, {"set", cbor(m.set)}};
    addPromise(entries, m.promise);
    addFlag(entries, "asks_position", m.asksPosition);
    addFlag(entries, "caught_up", m.isCaughtUp);
    addFlag(entries, "may_restart", m.mayRestart);
    addFlag(entries, "resuming", m.isResuming);
    if (m.caughtUpGeneration)
        entries.emplace_back("generation", u(*m.caughtUpGeneration));
    return CborBytes::map(std::move(entries));
}
CborBytes toMap(const HeartbeatAck &m)
{
    std::vector<CborBytes::Entry> entries{{"msg", "heartbeat-ack"}, {"term", cbor(m.term)},
        {"seq", u(m.seq)}, {"ok", m.ok}, {"set", cbor(m.set)}};
    add(entries, m.data);
    return CborBytes::map(std::move(entries));
}
CborBytes toMap(const PreVote &m)
{
    std::vector<CborBytes::Entry> entries{{"msg", "pre-vote"}, {"nonce", u(m.nonce)},
        {"released", cbor(m.released)}, {"set", cbor(m.set)}};
    add(entries, m.data);
    add(entries, m.nomination);
    return CborBytes::map(std::move(entries));
}
CborBytes toMap(const PreVoteReply &m)
{
    std::vector<CborBytes::Entry> entries{{"msg", "pre-vote-reply"}, {"nonce", u(m.nonce)},
        {"term", cbor(m.term)}, {"granted", m.granted}, {"why", cbor(m.why)},
        {"free_in_us", micros(m.freeIn)}, {"set", cbor(m.set)}};
    addFlag(entries, "learner", m.isLearner);
    return CborBytes::map(std::move(entries));
}
CborBytes toMap(const RequestVote &m)
{
    std::vector<CborBytes::Entry> entries{{"msg", "request-vote"}, {"term", cbor(m.term)},
        {"released", cbor(m.released)}, {"set", cbor(m.set)}};
    add(entries, m.data);
    add(entries, m.nomination);
    addPromise(entries, m.promise);
    return CborBytes::map(std::move(entries));
}
CborBytes toMap(const VoteReply &m)
{
    std::vector<CborBytes::Entry> entries{{"msg", "vote-reply"}, {"term", cbor(m.term)},
        {"granted", m.granted}, {"why", cbor(m.why)}, {"set", cbor(m.set)}};
    addFlag(entries, "learner", m.isLearner);
    return CborBytes::map(std::move(entries));
}
CborBytes toMap(const election::Released &m)
{
    std::vector<CborBytes::Entry> entries{{"msg", "released"},
        {"incarnation", u(m.incarnation.value())}, {"up_to", upTo(m.upTo)},
        {"successor", cbor(m.successor)}, {"set", cbor(m.set)}};
    if (const std::optional<MandateEnd> &end = m.end)
        entries.emplace_back("end",
            CborBytes::map({{"cause", end->cause}, {"by", end->by}, {"reason", end->reason},
                {"unserved_us", micros(end->unserved)}}));
    addFlag(entries, "accept_loss", m.acceptsLoss);
    return CborBytes::map(std::move(entries));
}
CborBytes toMap(const Recover &m)
{
    return CborBytes::map({{"msg", "recover"}, {"nonce", u(m.nonce)}});
}
CborBytes toMap(const RecoverReply &m)
{
    std::vector<CborBytes::Entry> entries{{"msg", "recover-reply"}, {"nonce", u(m.nonce)},
        {"term", cbor(m.term)}, {"has_file", m.hasFile}, {"leased", m.leased},
        {"wanted", cbor(m.wanted)}, {"set", cbor(m.set)}};
    addPromise(entries, m.promise);
    return CborBytes::map(std::move(entries));
}
CborBytes toMap(const NodeStatusMessage &message)
{
    const NodeStatus &m = message.status;
    std::vector<CborBytes::Entry> entries{{"msg", "node-status"}, {"term", cbor(m.term)},
        {"released", cbor(m.released)}, {"eligible", m.eligible}, {"wanted", cbor(m.wanted)},
        {"priority", m.priority}, {"state", m.state}, {"master", cbor(m.master)},
        {"paused", m.paused}, {"set", cbor(m.set)}};
    const election::ServiceRecord &service = m.service;
    if (service.lastRun != election::LastRun::Good) {
        // Who does not know the third key counts on that machine last, too.
        const bool isNow = service.lastRun == election::LastRun::CannotStart;
        entries.emplace_back("last_run", election::toText(service.lastRun));
        entries.emplace_back("failed_in", cbor(isNow ? election::kAtPresent : service.failedIn));
        if (isNow)
            entries.emplace_back("cannot_start", cbor(service.failedIn));
    }
    if (service.workedIn != Term{})
        entries.emplace_back("worked_in", cbor(service.workedIn));
    if (service.wasUnhealthyLately)
        entries.emplace_back("unhealthy_lately", true);
    if (service.isDoubted)
        entries.emplace_back("doubted", true);
    add(entries, service.data);
    add(entries, m.nomination);
    if (service.origin != 0) // May use all 64 bits
        entries.emplace_back("origin", std::int64_t(service.origin));
    if (m.quiet)
        entries.emplace_back("quiet_us", micros(*m.quiet));
    if (m.pace) {
        entries.emplace_back("heartbeat_us", micros(m.pace->heartbeat));
        addPromise(entries, m.pace->promise);
    }
    if (m.membership)
        entries.emplace_back("membership", cbor(*m.membership));
    if (message.detail)
        entries.emplace_back("detail", CborBytes(QCborValue(*message.detail)));
    return CborBytes::map(std::move(entries));
}
CborBytes toMap(const Ping &m)
{
    return CborBytes::map({{"msg", "ping"}, {"seq", u(m.seq)}, {"t1", u(m.t1)}});
}
CborBytes toMap(const Pong &m)
{
    return CborBytes::map(
        {{"msg", "pong"}, {"seq", u(m.seq)}, {"t1", u(m.t1)}, {"t2", u(m.t2)}, {"t3", u(m.t3)}});
}
CborBytes toMap(const Ready &m)
{
    std::vector<CborBytes> features(m.features.begin(), m.features.end());
    std::vector<CborBytes::Entry> entries{
        {"event", "ready"}, {"software", m.software}, {"features", CborBytes::array(features)}};
    if (m.uri)
        entries.emplace_back("uri", *m.uri);
    if (m.role)
        entries.emplace_back("role", *m.role);
    if (m.priority)
        entries.emplace_back("priority", *m.priority);
    return CborBytes::map(std::move(entries));
}
CborBytes toMap(const Bye &m)
{
    return CborBytes::map({{"event", "bye"}, {"reason", m.reason}});
}
CborBytes toMap(const Request &m)
{
    QCborMap params = m.params;
    if (!m.onBehalfOf.isEmpty())
        params[u"for"_s] = m.onBehalfOf;
    return CborBytes::map(
        {{"req_id", u(m.id)}, {"method", m.method}, {"params", CborBytes(QCborValue(params))}});
}
CborBytes toMap(const Response &m)
{
    if (!m.error)
        return CborBytes::map({{"res_id", u(m.id)}, {"data", CborBytes(QCborValue(m.data))}});
    QCborMap error = m.error->detail;
    error[u"code"_s] = m.error->code;
    error[u"message"_s] = m.error->message;
    return CborBytes::map({{"res_id", u(m.id)}, {"error", CborBytes(QCborValue(error))}});
}
CborBytes toMap(const Progress &m)
{
    return CborBytes::map({{"event", "progress"}, {"req_id", u(m.id)}, {"text", m.text}});
}
CborBytes toMap(const ClientEvent &m)
{
    QCborMap map = m.body;
    map[u"event"_s] = m.name;
    return CborBytes(QCborValue(map));
}
CborBytes toMap(const Unknown &m)
{
    return CborBytes::map({{"event", m.name}});
}

// ---- reading

/// The last valid list of members that was decoded. Peers nearly always send the same one.
struct DecodedMembers
{
    std::vector<Member> inWireOrder;
    WantedMembers sorted;

    [[nodiscard]] bool matches(const CborItem &map) const
    {
        bool isSame = sorted && map.size() == inWireOrder.size();
        std::size_t index = 0;
        map.forEachEntry([&](std::string_view id, const CborItem &role) {
            isSame = isSame && id == inWireOrder[index].id.value()
                && role.toText() == (inWireOrder[index].isWitness ? "witness" : "voter");
            ++index;
        });
        return isSame;
    }
};

/// Takes fields out of a map; after the first that is missing or of another type, isOk() is false
/// and values mean nothing.
class Fields
{
public:
    explicit Fields(const CborItem &map)
        : m_map(map)
    {
    }
    [[nodiscard]] bool isOk() const { return m_isOk; }
    [[nodiscard]] bool has(std::string_view key) const { return bool(m_map.find(key)); }

    std::uint64_t u(std::string_view key) { return asU(m_map.find(key)); }
    std::int64_t i(std::string_view key)
    {
        const CborItem item = m_map.find(key);
        return check(item.isInteger()) ? item.toInteger() : 0;
    }
    bool b(std::string_view key)
    {
        const CborItem item = m_map.find(key);
        return check(item.isBool()) && item.toBool();
    }
    std::string_view t(std::string_view key) { return asText(m_map.find(key)); }
    QString string(std::string_view key) { return asString(m_map.find(key)); }
    QCborMap map(std::string_view key)
    {
        const CborItem item = m_map.find(key);
        return check(item.isMap()) ? item.toCbor().toMap() : QCborMap();
    }

    std::uint64_t asU(const CborItem &item)
    {
        return check(item.isInteger() && item.toInteger() >= 0) ? std::uint64_t(item.toInteger())
                                                                : 0;
    }
    std::string_view asText(const CborItem &item)
    {
        return check(item.isText() && item.toText().size() <= kTextMax) ? item.toText()
                                                                        : std::string_view();
    }
    QString asString(const CborItem &item)
    {
        return asText(item).empty() ? QString() : item.toString();
    }
    NodeId asId(std::string_view text)
    {
        const std::string name(text);
        return check(crypto::isName(name)) ? NodeId{name} : NodeId{};
    }
    std::optional<NodeId> id(std::string_view key)
    {
        const CborItem item = present(key);
        return item.isNull() ? std::nullopt : std::optional(asId(asText(item)));
    }
    Term term() { return Term{u("term")}; }
    Term upTo(const CborItem &item) { return item.isNull() ? kForEver : Term{asU(item)}; }
    Term upTo(std::string_view key) { return upTo(present(key)); }

    std::optional<ReleasedIncarnation> released()
    {
        const CborItem item = present("released");
        if (item.isNull() || !check(item.isArray() && item.size() == 3))
            return std::nullopt;
        ReleasedIncarnation released;
        int index = 0;
        item.forEachItem([&](const CborItem &part) {
            if (index == 0)
                released.node.machine = asId(asText(part));
            else if (index == 1)
                released.node.incarnation = Incarnation{asU(part)};
            else
                released.upTo = upTo(part);
            ++index;
        });
        return released;
    }
    std::optional<Nomination> nomination()
    {
        if (!has("successor"))
            return std::nullopt;
        return Nomination{asId(t("successor")), flag("accept_loss")};
    }
    WantedMembers members(const CborItem &item, DecodedMembers &last)
    {
        std::vector<Member> members;
        if (!check(item.isMap()))
            return members;
        if (last.matches(item))
            return last.sorted;
        members.reserve(item.size());
        item.forEachEntry([&](std::string_view id, const CborItem &role) {
            const bool isWitness = role.toText() == "witness";
            check(isWitness || role.toText() == "voter");
            members.push_back({asId(id), isWitness});
        });
        WantedMembers sorted = VoterSet({}, members).members();
        if (isOk())
            last = {std::move(members), sorted};
        return sorted;
    }
    WantedMembers wanted()
    {
        const CborItem item = present("wanted");
        thread_local DecodedMembers s_wanted;
        return item.isNull() ? WantedMembers{} : members(item, s_wanted);
    }
    /// S6; releases before it write neither key.
    election::Identity identity(const CborItem &set)
    {
        const CborItem settled = set.find("identity");
        const CborItem number = settled ? settled : set.find("proposed_identity");
        if (!number)
            return {};
        const election::Identity identity{asU(number), bool(settled)};
        check(identity.number != 0);
        return identity;
    }
    bool flag(std::string_view key) { return has(key) && b(key); }
    /// J1, J5. Earlier releases write none of these keys.
    election::SetPolicy policy(const CborItem &set)
    {
        Fields fields(set);
        election::SetPolicy policy;
        if (fields.has("synchronous"))
            policy.replication = fields.b("synchronous") ? election::Replication::Synchronous
                                                         : election::Replication::Asynchronous;
        policy.floor = fields.data("floor").value_or(DataPosition{});
        policy.isTransitional = fields.flag("transitional");
        check(fields.isOk());
        return policy;
    }
    std::optional<std::uint64_t> generation()
    {
        return has("generation") ? std::optional(u("generation")) : std::nullopt;
    }
    std::optional<election::Membership> membership()
    {
        const CborItem item = m_map.find("membership");
        if (!item || !check(item.isMap()))
            return std::nullopt;
        Fields fields(item);
        election::Membership membership{fields.flag("learner"), fields.flag("leaving")};
        if (fields.has("synchronous"))
            membership.wantsSynchronous = fields.b("synchronous");
        if (fields.flag("restarting"))
            membership.restart = election::PlannedRestart::UnderWay;
        else if (fields.flag("restart_waits"))
            membership.restart = election::PlannedRestart::Waiting;
        membership.dataGeneration = fields.generation().value_or(0);
        membership.isInQuietStart = fields.flag("quiet_start");
        membership.lacksOnlyWrites = fields.flag("lacks_writes");
        check(fields.isOk());
        return membership;
    }
    SharedVoterSet set()
    {
        const CborItem item = present("set");
        if (item.isNull() || !check(item.isMap()))
            return nullptr;
        const Epoch epoch{Term{asU(item.find("term"))}, asU(item.find("n"))};
        thread_local DecodedMembers s_voters;
        const WantedMembers voters = members(item.find("voters"), s_voters);
        const election::Identity setIdentity = identity(item);
        const election::SetPolicy setPolicy = policy(item);
        // No rule makes a set in which nobody could be master, and a state file does not hold one.
        if (!check(std::ranges::any_of(
                *voters, [](const Member &member) { return !member.isWitness; })))
            return nullptr;
        // Every message of every peer carries the set, nearly always the same one: all then share
        // one copy.
        thread_local SharedVoterSet s_last;
        if (!s_last || s_last->epoch() != epoch || s_last->identity() != setIdentity
            || s_last->policy() != setPolicy || s_last->members() != *voters)
            s_last = std::make_shared<const VoterSet>(epoch, *voters, setIdentity, setPolicy);
        return s_last;
    }
    std::optional<DataPosition> data(std::string_view key = "data")
    {
        const CborItem item = m_map.find(key);
        if (!item || !check(item.isArray() && item.size() == 2))
            return std::nullopt;
        std::vector<std::uint64_t> parts;
        item.forEachItem([&](const CborItem &part) { parts.push_back(asU(part)); });
        return DataPosition{Term{parts[0]}, parts[1]};
    }
    /// T3; 0: left out by a machine of an earlier release.
    Duration promise() { return has("promise_us") ? micros("promise_us") : Duration::zero(); }
    std::optional<Pace> pace()
    {
        return has("heartbeat_us") ? std::optional(Pace{micros("heartbeat_us"), promise()})
                                   : std::nullopt;
    }
    /// Left out by machines of an earlier release.
    std::optional<MandateEnd> mandateEnd()
    {
        const CborItem item = m_map.find("end");
        if (!item || !check(item.isMap()))
            return std::nullopt;
        Fields end(item);
        MandateEnd result{std::string(end.t("cause")), std::string(end.t("by")),
            std::string(end.t("reason")), end.micros("unserved_us")};
        check(end.isOk());
        return result;
    }
    std::optional<Refusal> why()
    {
        const std::string_view text = t("why");
        for (const auto &[refusal, name] : kRefusals) {
            if (text == name)
                return refusal;
        }
        return std::nullopt; // A newer release may know more reasons; they are for people.
    }
    Duration micros(std::string_view key)
    {
        const std::uint64_t us = u(key);
        constexpr std::uint64_t kMost = std::uint64_t(3600) * 1'000'000;
        return std::chrono::microseconds(std::int64_t(std::min(us, kMost)));
    }
    bool check(bool condition)
    {
        m_isOk = m_isOk && condition;
        return condition;
    }

private:
    CborItem present(std::string_view key)
    {
        const CborItem item = m_map.find(key);
        check(bool(item));
        return item;
    }
    const CborItem m_map;
    bool m_isOk = true;
};

std::optional<Content> message(std::string_view name, Fields &f)
{
    if (name == "heartbeat")
        return Heartbeat{f.term(), f.u("seq"), f.set(), f.promise(), f.flag("asks_position"),
            f.flag("caught_up"), f.flag("may_restart"), f.flag("resuming"), f.generation()};
    if (name == "heartbeat-ack")
        return HeartbeatAck{f.term(), f.u("seq"), f.b("ok"), f.set(), f.data()};
    if (name == "pre-vote")
        return PreVote{f.u("nonce"), f.released(), f.set(), f.data(), f.nomination()};
    if (name == "pre-vote-reply")
        return PreVoteReply{f.u("nonce"), f.term(), f.b("granted"), f.why(), f.micros("free_in_us"),
            f.set(), f.flag("learner")};
    if (name == "request-vote")
        return RequestVote{f.term(), f.released(), f.set(), f.data(), f.promise(), f.nomination()};
    if (name == "vote-reply")
        return VoteReply{f.term(), f.b("granted"), f.why(), f.set(), f.flag("learner")};
    if (name == "released")
        return election::Released{Incarnation{f.u("incarnation")}, f.upTo("up_to"),
            f.id("successor"), f.set(), f.mandateEnd(), f.flag("accept_loss")};
    if (name == "recover")
        return Recover{f.u("nonce")};
    if (name == "recover-reply")
        return RecoverReply{f.u("nonce"), f.term(), f.b("has_file"), f.b("leased"), f.wanted(),
            f.set(), f.promise()};
    return std::nullopt;
}

/// Left out where there is nothing to say, and by machines of an earlier release.
election::ServiceRecord serviceRecord(Fields &f)
{
    using election::LastRun;
    election::ServiceRecord record;
    if (f.has("last_run")) {
        record.lastRun = f.t("last_run") == election::toText(LastRun::DidNotStart)
            ? LastRun::DidNotStart
            : LastRun::Died;
        record.failedIn = Term{f.u("failed_in")};
    }
    if (f.has("cannot_start")) {
        record.lastRun = LastRun::CannotStart;
        record.failedIn = Term{f.u("cannot_start")};
    }
    if (f.has("worked_in"))
        record.workedIn = Term{f.u("worked_in")};
    record.wasUnhealthyLately = f.has("unhealthy_lately") && f.b("unhealthy_lately");
    record.isDoubted = f.flag("doubted");
    record.data = f.data();
    if (f.has("origin"))
        record.origin = std::uint64_t(f.i("origin"));
    return record;
}

std::optional<Content> readMessage(PeerRole sender, Fields &f)
{
    const std::string_view name = f.t("msg");
    if (name == "ping")
        return Ping{f.u("seq"), f.u("t1")};
    if (name == "pong")
        return Pong{f.u("seq"), f.u("t1"), f.u("t2"), f.u("t3")};
    if (name == "node-status") {
        NodeStatusMessage m;
        m.status = NodeStatus{f.term(), f.released(), f.b("eligible"), f.wanted(), f.i("priority"),
            std::string(f.t("state")), f.id("master"), f.b("paused"), f.set(), serviceRecord(f),
            f.has("quiet_us") ? std::optional(f.micros("quiet_us")) : std::nullopt, f.pace(),
            f.membership(), f.nomination()};
        if (f.has("detail"))
            m.detail = f.map("detail");
        f.check(sender == PeerRole::Node);
        return m;
    }
    auto known = message(name, f);
    if (!known)
        return Unknown{f.string("msg")};
    f.check(sender == PeerRole::Node);
    return known;
}

std::optional<Content> readEvent(const CborItem &map, PeerRole sender, bool isFirst, Fields &f)
{
    const std::string_view name = f.t("event");
    f.check(isFirst == (name == "ready"));
    if (name == "ready") {
        Ready ready;
        ready.software = f.string("software");
        const CborItem features = map.find("features");
        f.check(features.isArray());
        features.forEachItem(
            [&](const CborItem &feature) { ready.features << f.asString(feature); });
        if (sender == PeerRole::Node) {
            ready.uri = f.string("uri");
            ready.role = f.string("role");
            ready.priority = f.i("priority");
        }
        return ready;
    }
    if (name == "bye")
        return Bye{f.string("reason")};
    if (name == "progress")
        return Progress{f.u("req_id"), f.string("text")};
    if (name == "hello" || name == "cluster" || name == "journal") {
        QCborMap body = map.toCbor().toMap();
        body.remove(u"event"_s);
        return ClientEvent{f.string("event"), body};
    }
    return Unknown{f.string("event")};
}

std::optional<Content> readRequest(Fields &f)
{
    Request request;
    request.id = f.u("req_id");
    request.method = f.string("method");
    if (f.has("params"))
        request.params = f.map("params");
    if (request.params.contains(u"for"_s)) {
        const QCborValue asker = request.params.take(u"for"_s);
        request.onBehalfOf = asker.toString();
        f.check(asker.isString() && request.onBehalfOf.toUtf8().size() <= qsizetype(kTextMax));
    }
    return request;
}

std::optional<Content> readResponse(const CborItem &map, Fields &f)
{
    Response response;
    response.id = f.u("res_id");
    f.check(f.has("data") != f.has("error"));
    if (f.has("data")) {
        response.data = f.map("data");
        return response;
    }
    ResponseError out;
    out.detail = f.map("error");
    Fields e(map.find("error"));
    out.code = e.string("code");
    out.message = e.string("message");
    f.check(e.isOk());
    out.detail.remove(u"code"_s);
    out.detail.remove(u"message"_s);
    response.error = out;
    return response;
}

} // namespace

QByteArray encode(const Content &content)
{
    return std::visit(
        [](const auto &m) {
            if constexpr (std::is_same_v<std::decay_t<decltype(m)>, Encoded>)
                return m.plaintext;
            else
                return toMap(m).bytes();
        },
        content);
}

Encoded encodeResponse(std::uint64_t id, const CborBytes &data)
{
    return {CborBytes::map({{"res_id", u(id)}, {"data", data}}).bytes()};
}

Encoded encodeEvent(std::string_view name, std::string_view key, const CborBytes &value)
{
    return {CborBytes::map({{"event", name}, {key, value}}).bytes()};
}

crypto::Outcome<Content> decode(const QByteArray &plaintext, PeerRole sender, bool isFirst)
{
    const auto malformed = tl::unexpected<CloseReason>(CloseReason::Malformed);
    const auto document = CborDocument::read(plaintext);
    if (!document || !document->root().isMap())
        return malformed;
    // A tree of values costs a thousand times what it takes to count them.
    if (sender != PeerRole::Node && document->itemCount() > kItemsMaxFromClient)
        return malformed;
    const CborItem map = document->root();
    Fields fields(map);
    const bool isMessage = fields.has("msg");
    const bool isEvent = fields.has("event");
    // A progress event names a request too; it is told by its "event".
    const bool isRequest = fields.has("req_id") && map.find("event").toText() != "progress";
    const int kinds = int(isMessage) + int(isEvent) + int(isRequest) + int(fields.has("res_id"));
    if (kinds != 1 || (isFirst && !isEvent))
        return malformed;
    std::optional<Content> content = isMessage ? readMessage(sender, fields)
        : isEvent                              ? readEvent(map, sender, isFirst, fields)
        : isRequest                            ? readRequest(fields)
                                               : readResponse(map, fields);
    if (!fields.isOk() || !content)
        return malformed;
    return std::move(*content);
}

} // namespace clustd::wire
