// The methods of docs/PROTOCOL.md, Requests: from parameters to the backend and back.

#include "control/link_pages.h"
#include "control/map_reader.h"
#include "control/remedy.h"
#include "control/request_limits.h"
#include "control/verdict.h"
#include "serving/control_server.h"
#include "serving/requester.h"
#include "storage/journal.h"
#include "util/enum_names.h"
#include "wire/codec.h"

#include <QCborArray>

#include <algorithm>

namespace clustd::serving {

using namespace Qt::Literals::StringLiterals;
using control::EventEntry;
using control::MapReader;
using election::MaintenanceKind;

namespace {

constexpr qint64 kEventsDefault = 200;
constexpr qint64 kEventsMax = 1000;
/// Bytes of one reply, far below what a client takes in one message.
constexpr qsizetype kReplyBytesMax = 512 * 1024;
constexpr qint64 kWaitMsMax = control::kSwitchoverWaitMax / std::chrono::milliseconds(1);
constexpr qint64 kForMsMax = 10000LL * 3600 * 1000; ///< The longest time of a command line

/// What a machine does before it answers, when nothing was asked to wait.
constexpr qint64 kUsualWaitMs = 2000;
constexpr qint64 kStepDownWaitMs = control::kStepDownWaitMax / std::chrono::milliseconds(1);

QString readName(MapReader &reader, const QString &key)
{
    QString name = reader.textOrNull(key).value_or(QString());
    if (!name.isEmpty() && !crypto::isName(name.toStdString()))
        reader.fail(key, u"not the id of a machine"_s);
    return name;
}

QStringList readNames(MapReader &reader, const QString &key)
{
    QStringList names = reader.texts(key);
    for (const QString &name : names) {
        if (!crypto::isName(name.toStdString()))
            reader.fail(key, u"not a list of ids"_s);
    }
    names.removeDuplicates();
    return names;
}

std::optional<std::int64_t> readForMs(MapReader &reader)
{
    const std::optional<qint64> forMs = reader.integerOrNull(u"for_ms"_s, 1);
    if (forMs && *forMs > kForMsMax)
        reader.fail(u"for_ms"_s, u"longer than 10000h"_s);
    return forMs ? std::optional<std::int64_t>(*forMs) : std::nullopt;
}

std::optional<bool> readWitness(MapReader &reader, const wire::Request &request)
{
    const bool isWitness = reader.boolean(u"witness"_s);
    return request.params.contains(u"witness"_s) ? std::optional(isWitness) : std::nullopt;
}

/// In the order of ApprovalRequest::Command.
const QStringList kApprovedCommands{u"maintenance"_s, u"leave"_s, u"join"_s, u"rebuild"_s};

MaintenanceKind readKind(MapReader &reader, MaintenanceKind usual)
{
    const std::optional<QString> name = reader.textOrNull(u"kind"_s);
    const std::optional<MaintenanceKind> kind = name ? valueNamed<MaintenanceKind>(*name) : usual;
    if (!kind)
        reader.fail(u"kind"_s, u"is not a kind of maintenance"_s);
    return kind.value_or(usual);
}

election::LossKinds readAcceptedLosses(MapReader &reader)
{
    const bool acceptsSlotLoss = reader.boolean(u"accept_slot_loss"_s);
    return {reader.boolean(u"accept_unlogged_loss"_s), acceptsSlotLoss, acceptsSlotLoss};
}

} // namespace

const ControlServer::Method *ControlServer::findMethod(const QString &name) const
{
    static const Method order{{}, Audience::Act, &ControlServer::order};
    static const std::vector<Method> methods{
        {u"get_master"_s, Audience::Look, &ControlServer::getMaster},
        {u"get_cluster"_s, Audience::Look, &ControlServer::getCluster},
        {u"get_links"_s, Audience::Look, &ControlServer::getLinks},
        {u"subscribe"_s, Audience::Look, &ControlServer::subscribe},
        {u"events"_s, Audience::Look, &ControlServer::events},
        {u"explain"_s, Audience::Look, &ControlServer::explain},
        {u"whatif"_s, Audience::Look, &ControlServer::whatIf},
        {u"switchover"_s, Audience::Act, &ControlServer::switchover},
        {u"maintenance"_s, Audience::Act, &ControlServer::maintenance},
        {u"turn"_s, Audience::Act, &ControlServer::turn},
        {u"cancel"_s, Audience::Act, &ControlServer::cancel},
        {u"leave"_s, Audience::Act, &ControlServer::leave},
        {u"approve"_s, Audience::Act, &ControlServer::approve},
        {u"rebuild"_s, Audience::Act, &ControlServer::rebuild},
        {u"pause"_s, Audience::Act, &ControlServer::pause},
        {u"resume"_s, Audience::Act, &ControlServer::resume},
        {u"reload"_s, Audience::Act, &ControlServer::reload},
        {u"adopt"_s, Audience::Act, &ControlServer::adopt},
        {u"notify_test"_s, Audience::Act, &ControlServer::testNotify},
        {u"invite"_s, Audience::Act, &ControlServer::invite},
        {u"join"_s, Audience::Join, &ControlServer::join},
    };
    const auto it = std::find_if(methods.begin(), methods.end(),
        [&name](const Method &method) { return method.name == name; });
    if (it != methods.end())
        return &*it;
    return m_backend.takesOrder(name) ? &order : nullptr;
}

/// With the machines in it called as they call themselves: host names are the same in capitals and
/// small letters. What fits none stays, and is refused by that name.
wire::Request ControlServer::withKnownNames(wire::Request request) const
{
    QStringList known;
    const auto spelt = [this, &known](const QString &name) {
        if (known.isEmpty()) {
            const control::ClusterStatus now = m_backend.status();
            for (const control::NodeRow &node : now.nodes)
                known += node.id;
            known += now.waitingFor;
        }
        const auto same = std::find_if(known.begin(), known.end(),
            [&name](const QString &one) { return one.compare(name, Qt::CaseInsensitive) == 0; });
        return known.contains(name) || same == known.end() ? name : *same;
    };
    for (const QString &key : {u"to"_s, u"id"_s}) {
        if (const QCborValue name = request.params.value(key); name.isString())
            request.params[key] = spelt(name.toString());
    }
    for (const QString &key : {u"down"_s, u"ids"_s}) {
        QCborArray names = request.params.value(key).toArray();
        for (qsizetype i = 0; i < names.size(); ++i) {
            if (names[i].isString())
                names[i] = spelt(names[i].toString());
        }
        if (!names.isEmpty())
            request.params[key] = names;
    }
    return request;
}

control::ClusterStatus ControlServer::status() const
{
    control::ClusterStatus status = m_backend.status();
    if (!status.since.isEmpty())
        return status;
    // The newest event that made things as they are now, on the master itself or, without one,
    // anywhere.
    const auto &entries = m_backend.journal().entries();
    const auto begins = [&status](const EventEntry &entry) {
        if (!status.master)
            return entry.event == u"inactive" || entry.event == u"master-lost"
                || entry.event == u"fencing";
        return entry.node == *status.master
            && entry.event == (status.active ? u"active"_s : u"master-elected"_s);
    };
    const auto it = std::find_if(entries.rbegin(), entries.rend(), begins);
    if (it != entries.rend())
        status.since = it->time;
    return status;
}

QCborMap ControlServer::statusFor(const Requester &requester) const
{
    return control::toCbor(requester.maySeeOutput() ? status() : control::withholdOutput(status()));
}

// ---- looking
// -------------------------------------------------------------------------------------------------------

bool ControlServer::isWellFormed(const Call &call, const MapReader &reader)
{
    if (reader.fault())
        refuse(call, u"bad-params"_s, *reader.fault());
    return !reader.fault();
}

void ControlServer::getMaster(const Call &call)
{
    if (!isWellFormed(call, call.parameters({})))
        return;
    const control::ClusterStatus now = m_backend.status();
    QCborMap data{{u"master"_s, nullptr}, {u"term"_s, qint64(now.term)}, {u"uri"_s, QString()},
        {u"token"_s, qint64(now.token)}, {u"cluster"_s, qint64(m_backend.clusterNumber())}};
    if (now.master) {
        data[u"master"_s] = *now.master;
        if (const control::NodeRow *row = now.find(*now.master))
            data[u"uri"_s] = row->uri;
    }
    answer(call, data);
}

void ControlServer::getCluster(const Call &call)
{
    if (isWellFormed(call, call.parameters({})))
        answer(call, statusFor(*call.requester));
}

void ControlServer::getLinks(const Call &call)
{
    MapReader reader = call.parameters({u"after"_s});
    const QString after = readName(reader, u"after"_s);
    if (!isWellFormed(call, reader))
        return;
    answer(call, control::linksPage(m_backend.links(), after, kReplyBytesMax));
}

void ControlServer::subscribe(const Call &call)
{
    MapReader reader = call.parameters(QStringList{u"since"_s} + control::filterKeys());
    const std::optional<qint64> since = reader.integerOrNull(u"since"_s, 0);
    control::EventFilter filter = control::readFilter(reader);
    if (!isWellFormed(call, reader))
        return;
    const quint64 last = m_backend.journal().lastSeq();
    QCborMap reply;
    if (!call.requester->isMachine()) // A machine subscribes on each new link, only for events.
        reply.insert(u"cluster"_s, statusFor(*call.requester));
    reply.insert(u"next"_s, qint64(last));
    answer(call, reply);
    // A number from before a lost journal file means: all that there is.
    const quint64 from = since ? static_cast<quint64>(*since) : last;
    call.requester->subscription
        = Requester::Subscription{from > last ? 0 : from, last, std::nullopt, std::move(filter)};
}

void ControlServer::events(const Call &call)
{
    MapReader reader = call.parameters(QStringList{u"since"_s, u"limit"_s} + control::filterKeys());
    const std::optional<qint64> since = reader.integerOrNull(u"since"_s, 0);
    const qint64 limit = reader.integer(u"limit"_s, kEventsDefault, 1, kEventsMax);
    const control::EventFilter filter = control::readFilter(reader);
    if (!isWellFormed(call, reader))
        return;
    const storage::Journal &journal = m_backend.journal();
    const storage::Journal::Extent most{static_cast<std::size_t>(limit), kReplyBytesMax};
    using storage::Journal;
    const auto output
        = call.requester->maySeeOutput() ? Journal::Output::Shown : Journal::Output::Withheld;
    const Journal::Page page = since
        ? journal.after(static_cast<quint64>(*since), most, Journal::Whose::All, output, filter)
        : journal.newest(most, Journal::Whose::All, output, filter);
    call.requester->open.erase(call.request.id);
    send(*call.requester,
        wire::encodeResponse(call.request.id,
            wire::CborBytes::map({{"entries", wire::CborBytes::array(page.entries)},
                {"next", std::int64_t(page.next)}, {"lost", page.lost}})));
}

void ControlServer::explain(const Call &call)
{
    MapReader reader = call.parameters({u"seq"_s});
    const std::optional<qint64> seq = reader.integerOrNull(u"seq"_s, 0);
    if (!isWellFormed(call, reader))
        return;
    const QStringList lines
        = m_backend.explain(seq ? std::optional(static_cast<quint64>(*seq)) : std::nullopt);
    if (seq && lines.isEmpty()) {
        refuse(call, u"not-found"_s, u"event %1 is not in this machine's event log"_s.arg(*seq));
        return;
    }
    answer(call, QCborMap{{u"lines"_s, QCborArray::fromStringList(lines)}});
}

void ControlServer::whatIf(const Call &call)
{
    MapReader reader = call.parameters({u"down"_s});
    const QStringList down = readNames(reader, u"down"_s);
    if (!isWellFormed(call, reader))
        return;
    const control::ClusterStatus now = m_backend.status();
    for (const QString &id : down) {
        if (!now.find(id)) {
            refuse(call, u"not-found"_s, u"there is no machine '%1' in this cluster"_s.arg(id));
            return;
        }
    }
    const ControlBackend::WhatIf after = m_backend.whatIf(down);
    QCborMap result{{u"master"_s, after.master ? QCborValue(*after.master) : QCborValue(nullptr)},
        {u"why"_s, after.why}};
    if (!after.obstacle.isEmpty())
        result[u"obstacle"_s] = after.obstacle;
    if (!after.newestOf.isEmpty())
        result[u"newest_of"_s] = QCborArray::fromStringList(after.newestOf);
    if (!after.triedFirst.isEmpty())
        result[u"tried_first"_s] = QCborArray::fromStringList(after.triedFirst);
    if (!now.redundancyGap.isEmpty()) {
        result[u"redundancy_gap"_s] = now.redundancyGap;
        result[u"why"_s] = u"%1; but the data may be unavailable, because %2"_s.arg(
            after.why, now.redundancyGap);
    }
    result[u"why"_s] = control::forInstance(result.value(u"why"_s).toString(), now.instance);
    answer(call, result);
}

// ---- acting
// --------------------------------------------------------------------------------------------------------

void ControlServer::switchover(const Call &call)
{
    MapReader reader = call.parameters({u"to"_s, u"reason"_s, u"wait_ms"_s, u"dry_run"_s,
        u"accept_loss"_s, u"accept_slot_loss"_s, u"accept_unlogged_loss"_s, u"ignore_preflight"_s});
    SwitchoverRequest asked;
    asked.to = readName(reader, u"to"_s);
    if (asked.to.isEmpty() && call.request.params[u"to"_s].isString())
        reader.fail(u"to"_s, u"is empty; omit it to let clustd choose the machine"_s);
    asked.reason = reader.text(u"reason"_s, control::kReasonLengthMax);
    asked.waitMs = reader.integer(u"wait_ms"_s, 0, 0, kWaitMsMax);
    asked.dryRun = reader.boolean(u"dry_run"_s);
    asked.acceptsLoss = reader.boolean(u"accept_loss"_s);
    asked.acceptedLosses = readAcceptedLosses(reader);
    asked.ignoresPreflight = reader.boolean(u"ignore_preflight"_s);
    if (asked.acceptsLoss && asked.to.isEmpty())
        reader.fail(u"to"_s, u"is required with accept_loss"_s);
    asked.asker = call.asker();
    asked.isCancelled = call.cancellation();
    if (isWellFormed(call, reader))
        m_backend.switchover(asked, replyTo(call, asked.waitMs));
}

void ControlServer::maintenance(const Call &call)
{
    MapReader reader
        = call.parameters({u"on"_s, u"id"_s, u"for_ms"_s, u"reason"_s, u"ignore_redundancy"_s,
            u"to"_s, u"accept_slot_loss"_s, u"accept_unlogged_loss"_s, u"kind"_s});
    MaintenanceRequest asked;
    if (!reader.has(u"on"_s))
        reader.fail(u"on"_s, u"is required"_s);
    asked.on = reader.boolean(u"on"_s);
    const bool needsRedundancy = !reader.boolean(u"ignore_redundancy"_s) && asked.on;
    // `off` may name the holder of a turn in another cluster, as CLUSTER/ID.
    const QStringList path = call.request.params.value(u"id"_s).toString().split(u'/');
    asked.id = !asked.on && path.size() == 2 && crypto::isName(path[1].toStdString())
        ? reader.text(u"id"_s, control::kReasonLengthMax)
        : readName(reader, u"id"_s);
    asked.to = readName(reader, u"to"_s);
    asked.acceptedLosses = readAcceptedLosses(reader);
    asked.forMs = readForMs(reader);
    asked.reason = reader.text(u"reason"_s, control::kReasonLengthMax);
    asked.asker = call.asker();
    asked.isCancelled = call.cancellation();
    if (asked.on) // `--reason reporting` is a documented spelling of that kind.
        asked.kind = readKind(reader,
            asked.reason == u"reporting" ? MaintenanceKind::Reporting : MaintenanceKind::Plain);
    if (!isWellFormed(call, reader) || (!asked.on && freesTurn(call, asked.id)))
        return;
    const qint64 waitMs = asked.on ? kStepDownWaitMs : kUsualWaitMs;
    if (isMeantForUs(call, asked.id, waitMs)) {
        if (const QString why = control::redundancyRefusal(m_backend.status());
            needsRedundancy && !why.isEmpty())
            return refuse(call, u"refused"_s, why);
        asked.id = m_backend.journal().node();
        m_backend.maintenance(asked, replyTo(call, waitMs));
    }
}

/// Each machine remembers the turn of an absent one, so all are told.
bool ControlServer::freesTurn(const Call &call, const QString &id)
{
    if (id.isEmpty() || !m_backend.freeTurn(id, replyTo(call, kUsualWaitMs)))
        return false;
    if (call.requester->isMachine())
        return true;
    for (const auto &[other, machine] : auto(m_machines))
        ask(
            machine, call.request.method, call.request.params, call.requester->text(),
            std::chrono::milliseconds(kUsualWaitMs), [](const Answer &) {}, [](const QString &) {});
    return true;
}

void ControlServer::turn(const Call &call)
{
    MapReader reader = call.parameters({u"kind"_s, u"ignore_redundancy"_s, u"accept_slot_loss"_s});
    const TurnRequest asked{readKind(reader, MaintenanceKind::Host),
        {.ignoresRedundancy = reader.boolean(u"ignore_redundancy"_s),
            .acceptsDowntime = true,
            .acceptsSlotLoss = reader.boolean(u"accept_slot_loss"_s)},
        call.cancellation()};
    if (!election::isTurn(asked.kind))
        reader.fail(u"kind"_s, u"is not a kind of turn"_s);
    if (isWellFormed(call, reader))
        m_backend.claimTurn(asked, replyTo(call, kStepDownWaitMs));
}

bool ControlServer::askStatus(const NodeId &machine, const Reply &reply)
{
    const auto to = m_machines.find(machine);
    return to != m_machines.end()
        && ask(to->second, u"get_cluster"_s, {}, {}, std::chrono::milliseconds(kUsualWaitMs), reply,
            [](const QString &) {});
}

void ControlServer::cancel(const Call &call)
{
    MapReader reader = call.parameters({u"request"_s});
    const std::optional<qint64> only = reader.integerOrNull(u"request"_s, 0);
    if (!isWellFormed(call, reader))
        return;
    for (const quint64 id : call.requester->open) {
        if (!only || id == quint64(*only))
            call.requester->cancelled.insert(id);
    }
    forwardCancellations();
    answer(call, QCborMap());
}

void ControlServer::leave(const Call &call)
{
    MapReader reader = call.parameters({u"dry_run"_s, u"force"_s});
    const LeaveRequest asked{
        reader.boolean(u"dry_run"_s), reader.boolean(u"force"_s), call.asker()};
    if (isWellFormed(call, reader))
        m_backend.leave(asked, replyTo(call, kUsualWaitMs));
}

void ControlServer::approve(const Call &call)
{
    if (!call.requester->isMachine())
        return refuse(call, u"forbidden"_s, u"only members may request approval"_s);
    MapReader reader
        = call.parameters({u"command"_s, u"machine"_s, u"dry_run"_s, u"addresses"_s, u"witness"_s});
    const qsizetype command
        = kApprovedCommands.indexOf(reader.textOrNull(u"command"_s).value_or(QString()));
    if (command < 0)
        reader.fail(u"command"_s, u"is not one of "_s + kApprovedCommands.join(u", "_s));
    const QString id = readName(reader, u"machine"_s);
    const bool isDryRun = reader.boolean(u"dry_run"_s);
    const QStringList addresses = reader.texts(u"addresses"_s);
    const std::optional<bool> isWitness = readWitness(reader, call.request);
    if (isWellFormed(call, reader))
        m_backend.approve({ApprovalRequest::Command(command), id, isDryRun, addresses, isWitness},
            replyTo(call, kUsualWaitMs));
}

bool ControlServer::askApproval(
    const NodeId &master, const ApprovalRequest &request, const Reply &reply)
{
    const auto to = m_machines.find(master);
    QCborMap params{{u"command"_s, kApprovedCommands.at(qsizetype(request.command))},
        {u"machine"_s, request.id}, {u"dry_run"_s, request.isDryRun},
        {u"addresses"_s, QCborArray::fromStringList(request.addresses)}};
    if (request.isWitness)
        params[u"witness"_s] = *request.isWitness;
    return to != m_machines.end()
        && ask(to->second, u"approve"_s, params, {}, std::chrono::milliseconds(kUsualWaitMs), reply,
            [](const QString &) {});
}

void ControlServer::rebuild(const Call &call)
{
    MapReader reader = call.parameters({u"id"_s, u"accept_downtime"_s});
    const QString id = readName(reader, u"id"_s);
    const bool acceptsDowntime = reader.boolean(u"accept_downtime"_s);
    if (isWellFormed(call, reader) && isMeantForUs(call, id, kUsualWaitMs))
        m_backend.rebuild(acceptsDowntime, call.asker(), replyTo(call, kUsualWaitMs));
}

void ControlServer::order(const Call &call)
{
    MapReader reader = call.parameters({u"id"_s});
    const QString id = readName(reader, u"id"_s);
    if (isWellFormed(call, reader) && isMeantForUs(call, id, kUsualWaitMs))
        m_backend.order(call.request.method, call.asker(), replyTo(call, kUsualWaitMs));
}

/// What is meant for another machine is passed on, or refused. @param id empty: this one
bool ControlServer::isMeantForUs(const Call &call, const QString &id, qint64 waitMs)
{
    if (id.isEmpty() || id == m_backend.journal().node())
        return true;
    if (m_machines.contains(NodeId{id.toStdString()})) {
        passOn(call, id, waitMs);
    } else if (call.requester->isMachine() || !askElsewhere(call, id, waitMs)) {
        const bool isKnown = m_backend.status().find(id) != nullptr;
        refuse(call, isKnown ? u"failed"_s : u"not-found"_s,
            isKnown ? u"%1 is not connected to this machine"_s.arg(id)
                    : u"there is no machine '%1' in this cluster"_s.arg(id));
    }
    return false;
}

void ControlServer::pause(const Call &call)
{
    MapReader reader = call.parameters({u"for_ms"_s, u"reason"_s});
    PauseRequest asked;
    asked.forMs = readForMs(reader);
    asked.reason = reader.text(u"reason"_s, control::kReasonLengthMax);
    asked.asker = call.asker();
    if (isWellFormed(call, reader))
        m_backend.pause(asked, replyTo(call, kUsualWaitMs));
}

void ControlServer::resume(const Call &call)
{
    if (isWellFormed(call, call.parameters({})))
        m_backend.resume(call.asker(), replyTo(call, kUsualWaitMs));
}

void ControlServer::reload(const Call &call)
{
    MapReader reader = call.parameters({u"dry_run"_s});
    const bool dryRun = reader.boolean(u"dry_run"_s);
    if (isWellFormed(call, reader))
        m_backend.reload(dryRun, call.asker(), replyTo(call, kUsualWaitMs));
}

void ControlServer::adopt(const Call &call)
{
    MapReader reader = call.parameters({u"ids"_s});
    const QStringList ids = readNames(reader, u"ids"_s);
    if (isWellFormed(call, reader))
        m_backend.adopt(ids, call.asker(), replyTo(call, kUsualWaitMs));
}

void ControlServer::testNotify(const Call &call)
{
    if (isWellFormed(call, call.parameters({})))
        m_backend.testNotify(replyTo(call, kUsualWaitMs));
}

void ControlServer::invite(const Call &call)
{
    // Any other admin could revive an old join command, and fetch the secret with it.
    if (call.requester->isMachine() || call.requester->name != u"cli")
        return refuse(call, u"forbidden"_s,
            u"only root, or the user that runs clustd, may invite a machine"_s);
    MapReader reader = call.parameters({u"names"_s, u"for_ms"_s, u"open"_s, u"replaces"_s});
    const QStringList names = readNames(reader, u"names"_s);
    if (names.isEmpty())
        reader.fail(u"names"_s, u"must not be empty"_s);
    const qint64 most = control::kInvitationMax / std::chrono::milliseconds(1);
    const qint64 forMs = reader.integer(u"for_ms"_s, most, 1, most);
    const bool isOpen = reader.boolean(u"open"_s);
    const QStringList replaces = readNames(reader, u"replaces"_s);
    if (isWellFormed(call, reader))
        m_backend.invite(
            {names, forMs, isOpen, replaces}, call.asker(), replyTo(call, kUsualWaitMs));
}

void ControlServer::join(const Call &call)
{
    constexpr qsizetype kPortsMost = 4;
    // The approval by a distant master is followed by the port probes.
    constexpr qint64 kJoinWaitMs = 2 * kUsualWaitMs;
    MapReader reader = call.parameters(
        {u"id"_s, u"host"_s, u"addresses"_s, u"name"_s, u"nonce"_s, u"ports"_s, u"witness"_s});
    const auto text
        = [&reader](const QString &key) { return reader.textOrNull(key).value_or(QString()); };
    Joiner joiner{text(u"id"_s), text(u"host"_s), reader.texts(u"addresses"_s),
        readName(reader, u"name"_s), readName(reader, u"nonce"_s)};
    for (const QString &port : reader.texts(u"ports"_s).mid(0, kPortsMost))
        joiner.ports += port.toUShort();
    joiner.isWitness = readWitness(reader, call.request);
    if (isWellFormed(call, reader))
        m_backend.join(call.requester->name, joiner, replyTo(call, kJoinWaitMs));
}

} // namespace clustd::serving
