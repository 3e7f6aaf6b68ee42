#include "wire/field_reader.h"

#include "crypto/key_schedule.h"

#include <algorithm>

namespace clustd::wire {

using namespace election;

namespace {

constexpr std::pair<Refusal, const char *> kRefusals[] = {{Refusal::Promised, "promised"},
    {Refusal::Engaged, "engaged"}, {Refusal::Starting, "starting"}, {Refusal::Amnesia, "amnesia"},
    {Refusal::OlderSet, "older-set"}, {Refusal::OlderTerm, "older-term"}, {Refusal::Voted, "voted"},
    {Refusal::Released, "released"}, {Refusal::NotAVoter, "not-a-voter"},
    {Refusal::ReadingData, "reading-data"}, {Refusal::OlderData, "older-data"}};

} // namespace

/// The last valid list of members that was decoded. Peers nearly always send the same one.
struct FieldReader::DecodedMembers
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

std::int64_t FieldReader::i(std::string_view key)
{
    const CborItem item = m_map.find(key);
    return check(item.isInteger()) ? item.toInteger() : 0;
}

bool FieldReader::b(std::string_view key)
{
    const CborItem item = m_map.find(key);
    return check(item.isBool()) && item.toBool();
}

QByteArray FieldReader::bytes(std::string_view key)
{
    const CborItem item = m_map.find(key);
    const QCborValue value = item ? item.toCbor() : QCborValue();
    check(value.isByteArray());
    return value.toByteArray();
}

QCborMap FieldReader::map(std::string_view key)
{
    const CborItem item = m_map.find(key);
    return check(item.isMap()) ? item.toCbor().toMap() : QCborMap();
}

std::uint64_t FieldReader::asU(const CborItem &item)
{
    return check(item.isInteger() && item.toInteger() >= 0) ? std::uint64_t(item.toInteger()) : 0;
}

std::string_view FieldReader::asText(const CborItem &item)
{
    return check(item.isText() && item.toText().size() <= kTextMax) ? item.toText()
                                                                    : std::string_view();
}

QString FieldReader::asString(const CborItem &item)
{
    return asText(item).empty() ? QString() : item.toString();
}

NodeId FieldReader::asId(std::string_view text)
{
    const std::string name(text);
    return check(crypto::isName(name)) ? NodeId{name} : NodeId{};
}

std::optional<NodeId> FieldReader::id(std::string_view key)
{
    const CborItem item = present(key);
    return item.isNull() ? std::nullopt : std::optional(asId(asText(item)));
}

std::optional<ReleasedIncarnation> FieldReader::released()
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

std::optional<Nomination> FieldReader::nomination()
{
    if (!has("successor"))
        return std::nullopt;
    return Nomination{asId(t("successor")), flag("accept_loss")};
}

WantedMembers FieldReader::members(const CborItem &item, DecodedMembers &last)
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

WantedMembers FieldReader::wanted()
{
    const CborItem item = present("wanted");
    thread_local DecodedMembers s_wanted;
    return item.isNull() ? WantedMembers{} : members(item, s_wanted);
}

election::Identity FieldReader::identity(const CborItem &set)
{
    const CborItem settled = set.find("identity");
    const CborItem number = settled ? settled : set.find("proposed_identity");
    if (!number)
        return {};
    const election::Identity identity{asU(number), bool(settled)};
    check(identity.number != 0);
    return identity;
}

election::SetPolicy FieldReader::policy(const CborItem &set)
{
    FieldReader fields(set);
    election::SetPolicy policy;
    if (fields.has("synchronous"))
        policy.replication = fields.b("synchronous") ? election::Replication::Synchronous
                                                     : election::Replication::Asynchronous;
    policy.floor = fields.data("floor").value_or(DataPosition{});
    policy.isTransitional = fields.flag("transitional");
    check(fields.isOk());
    return policy;
}

std::optional<std::uint64_t> FieldReader::generation()
{
    return has("generation") ? std::optional(u("generation")) : std::nullopt;
}

std::optional<election::Membership> FieldReader::membership()
{
    const CborItem item = m_map.find("membership");
    if (!item || !check(item.isMap()))
        return std::nullopt;
    FieldReader fields(item);
    election::Membership membership{fields.flag("learner"), fields.flag("leaving")};
    membership.isDefaultPending = fields.flag("default_pending");
    if (fields.has("synchronous"))
        membership.wantsSynchronous = fields.b("synchronous") || membership.isDefaultPending;
    if (fields.flag("restarting"))
        membership.restart = election::PlannedRestart::UnderWay;
    else if (fields.flag("restart_waits"))
        membership.restart = election::PlannedRestart::Waiting;
    membership.dataGeneration = fields.generation().value_or(0);
    membership.isInQuietStart = fields.flag("quiet_start");
    membership.lacksOnlyWrites = fields.flag("lacks_writes");
    membership.hasNoData = fields.flag("no_data");
    membership.isDatabaseOutdated = fields.flag("outdated");
    check(fields.isOk());
    return membership;
}

SharedVoterSet FieldReader::set()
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
    if (!check(
            std::ranges::any_of(*voters, [](const Member &member) { return !member.isWitness; })))
        return nullptr;
    // Every message of every peer carries the set, nearly always the same one: all then share
    // one copy.
    thread_local SharedVoterSet s_last;
    if (!s_last || s_last->epoch() != epoch || s_last->identity() != setIdentity
        || s_last->policy() != setPolicy || s_last->members() != *voters)
        s_last = std::make_shared<const VoterSet>(epoch, *voters, setIdentity, setPolicy);
    return s_last;
}

std::optional<DataPosition> FieldReader::data(std::string_view key)
{
    const CborItem item = m_map.find(key);
    if (!item || !check(item.isArray() && item.size() == 2))
        return std::nullopt;
    std::vector<std::uint64_t> parts;
    item.forEachItem([&](const CborItem &part) { parts.push_back(asU(part)); });
    return DataPosition{Term{parts[0]}, parts[1]};
}

std::optional<Pace> FieldReader::pace()
{
    return has("heartbeat_us") ? std::optional(Pace{micros("heartbeat_us"), promise()})
                               : std::nullopt;
}

std::optional<MandateEnd> FieldReader::mandateEnd()
{
    const CborItem item = m_map.find("end");
    if (!item || !check(item.isMap()))
        return std::nullopt;
    FieldReader end(item);
    MandateEnd result{std::string(end.t("cause")), std::string(end.t("by")),
        std::string(end.t("reason")), end.micros("unserved_us")};
    check(end.isOk());
    return result;
}

std::optional<Refusal> FieldReader::why()
{
    const std::string_view text = t("why");
    for (const auto &[refusal, name] : kRefusals) {
        if (text == name)
            return refusal;
    }
    return std::nullopt; // A newer release may know more reasons; they are for people.
}

Duration FieldReader::micros(std::string_view key)
{
    const std::uint64_t us = u(key);
    constexpr std::uint64_t kMost = std::uint64_t(3600) * 1'000'000;
    return std::chrono::microseconds(std::int64_t(std::min(us, kMost)));
}

bool FieldReader::check(bool condition)
{
    m_isOk = m_isOk && condition;
    return condition;
}

CborItem FieldReader::present(std::string_view key)
{
    const CborItem item = m_map.find(key);
    check(bool(item));
    return item;
}

} // namespace clustd::wire
