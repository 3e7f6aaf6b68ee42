// Decodes a CBOR map into a message, and checks that its sender may send that message.

#include "wire/cbor_document.h"
#include "wire/codec.h"
#include "wire/field_reader.h"

namespace clustd::wire {

using namespace Qt::Literals::StringLiterals;
using namespace election;
using crypto::CloseReason;
using crypto::PeerRole;

namespace {

/// The longest honest request is a list of ids.
constexpr std::size_t kItemsMaxFromClient = 1000;

std::optional<Content> message(std::string_view name, FieldReader &f)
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
    if (name == "connections")
        return Connections{f.bytes("piece")};
    if (name == "drain")
        return Drain{f.string("state"), f.string("driver"), f.term(), f.bytes("mac"),
            f.micros("remaining_us"), f.u("arrived"), f.string("why")};
    return std::nullopt;
}

/// Left out where there is nothing to say, and by machines of an earlier release.
election::ServiceRecord serviceRecord(FieldReader &f)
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
    record.isUnchecked = f.flag("unchecked");
    record.data = f.data();
    if (f.has("origin"))
        record.origin = std::uint64_t(f.i("origin"));
    if (f.has("marked_term"))
        record.markedTenure = {Term{f.u("marked_term")}, std::uint64_t(f.i("marked_id"))};
    record.isInNewDirectory = f.flag("new_directory");
    return record;
}

std::optional<Content> readMessage(PeerRole sender, FieldReader &f)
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

std::optional<Content> readEvent(const CborItem &map, PeerRole sender, bool isFirst, FieldReader &f)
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

std::optional<Content> readRequest(FieldReader &f)
{
    Request request;
    request.id = f.u("req_id");
    request.method = f.string("method");
    if (f.has("params"))
        request.params = f.map("params");
    if (request.params.contains(u"for"_s)) {
        const QCborValue asker = request.params.take(u"for"_s);
        request.onBehalfOf = asker.toString();
        f.check(asker.isString()
            && request.onBehalfOf.toUtf8().size() <= qsizetype(FieldReader::kTextMax));
    }
    return request;
}

std::optional<Content> readResponse(const CborItem &map, FieldReader &f)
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
    FieldReader e(map.find("error"));
    out.code = e.string("code");
    out.message = e.string("message");
    f.check(e.isOk());
    out.detail.remove(u"code"_s);
    out.detail.remove(u"message"_s);
    response.error = out;
    return response;
}

} // namespace

crypto::Outcome<Content> decode(const QByteArray &plaintext, PeerRole sender, bool isFirst)
{
    const auto malformed = std::unexpected<CloseReason>(CloseReason::Malformed);
    const auto document = CborDocument::read(plaintext);
    if (!document || !document->root().isMap())
        return malformed;
    // A tree of values costs a thousand times what it takes to count them.
    if (sender != PeerRole::Node && document->itemCount() > kItemsMaxFromClient)
        return malformed;
    const CborItem map = document->root();
    FieldReader fields(map);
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
