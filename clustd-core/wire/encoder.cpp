// Encodes each kind of message as a CBOR map.

#include "wire/cbor_bytes.h"
#include "wire/codec.h"

#include <algorithm>

namespace clustd::wire {

using namespace Qt::Literals::StringLiterals;
using namespace election;

namespace {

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
        entries.emplace_back(
            "synchronous", *membership.wantsSynchronous && !membership.isDefaultPending);
    addFlag(entries, "default_pending", membership.isDefaultPending);
    addFlag(entries, "restart_waits", membership.restart == election::PlannedRestart::Waiting);
    addFlag(entries, "restarting", membership.restart == election::PlannedRestart::UnderWay);
    if (membership.dataGeneration != 0)
        entries.emplace_back("generation", u(membership.dataGeneration));
    addFlag(entries, "quiet_start", membership.isInQuietStart);
    addFlag(entries, "lacks_writes", membership.lacksOnlyWrites);
    addFlag(entries, "no_data", membership.hasNoData);
    addFlag(entries, "outdated", membership.isDatabaseOutdated);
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
    if (service.isUnchecked)
        entries.emplace_back("unchecked", true);
    add(entries, service.data);
    add(entries, m.nomination);
    if (service.origin != 0) // May use all 64 bits
        entries.emplace_back("origin", std::int64_t(service.origin));
    if (service.markedTenure.term != Term{}) {
        entries.emplace_back("marked_term", cbor(service.markedTenure.term));
        entries.emplace_back("marked_id", std::int64_t(service.markedTenure.id));
    }
    addFlag(entries, "new_directory", service.isInNewDirectory);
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
CborBytes toMap(const Connections &m)
{
    return CborBytes::map({{"msg", "connections"}, {"piece", CborBytes(QCborValue(m.piece))}});
}
CborBytes toMap(const Drain &m)
{
    return CborBytes::map({{"msg", "drain"}, {"state", m.state}, {"driver", m.driver},
        {"term", cbor(m.token)}, {"mac", CborBytes(QCborValue(m.mac))},
        {"remaining_us", micros(m.remaining)}, {"arrived", u(m.arrived)}, {"why", m.why}});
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

} // namespace clustd::wire
