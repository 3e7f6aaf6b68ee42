// Requesters, their requests, passing on. Whose turn it is: control_turns.cpp; what each method
// does: control_requests.cpp; what subscribers are told: control_subscriptions.cpp.

#include "serving/control_server.h"

#include "control/map_reader.h"
#include "control/remedy.h"
#include "serving/requester.h"
#include "storage/journal.h"
#include "util/log_categories.h"
#include "wire/codec.h"

#include <QCborArray>
#include <QPointer>

#include <algorithm>

namespace clustd::serving {

using namespace std::chrono_literals;
using namespace Qt::Literals::StringLiterals;
using control::EventEntry;
using crypto::PeerRole;

Audience audienceOf(PeerRole role)
{
    switch (role) {
    case PeerRole::Node:
    case PeerRole::Admin:
        return Audience::Act;
    case PeerRole::Observer:
        return Audience::Look;
    case PeerRole::Joiner:
        return Audience::Join;
    case PeerRole::Driver:
        break;
    }
    return Audience::None;
}

namespace {

bool mayAsk(PeerRole role, Audience audience)
{
    const Audience own = audienceOf(role);
    return own == audience || (own == Audience::Act && audience == Audience::Look);
}

} // namespace

ControlServer::ControlServer(
    ControlBackend &backend, ControlLinks &links, const Clock &clock, QObject *parent)
    : QObject(parent)
    , m_backend(backend)
    , m_links(links)
    , m_clock(clock)
{
    m_flush.setSingleShot(true);
    connect(&m_flush, &QTimer::timeout, this, &ControlServer::flush);
    m_flushToMachines.setSingleShot(true);
    connect(&m_flushToMachines, &QTimer::timeout, this, &ControlServer::flushToMachines);
    m_nextSubscription.setSingleShot(true);
    connect(&m_nextSubscription, &QTimer::timeout, this, &ControlServer::askForNextJournal);
    m_turn.setSingleShot(true);
    connect(&m_turn, &QTimer::timeout, this, &ControlServer::takeTurn);
    connect(&m_tick, &QTimer::timeout, this, &ControlServer::tick);
    connect(&backend.journal(), &storage::Journal::grown, this, &ControlServer::armFlush);
    m_tick.setTimerType(Qt::VeryCoarseTimer); // One wake-up for all that is regular
    m_tick.start(1s);
}

ControlServer::~ControlServer() = default;

// ---- requesters
// -------------------------------------------------------------------------------------------------------

void ControlServer::addClient(const mesh::ClientInfo &client)
{
    auto requester = std::make_shared<Requester>();
    requester->client = client.id;
    requester->role = client.role;
    requester->name = client.name;
    m_clients[client.id] = std::move(requester);
}

void ControlServer::removeClient(mesh::ClientId client)
{
    const auto it = m_clients.find(client);
    if (it == m_clients.end())
        return;
    it->second->isGone = true;
    m_clients.erase(it);
    forwardCancellations();
}

void ControlServer::addMachine(const election::NodeIncarnation &machine)
{
    if (const auto known = m_machines.find(machine.machine); known != m_machines.end())
        removeMachine(known->second->machine);
    auto requester = std::make_shared<Requester>();
    requester->machine = machine;
    requester->role = PeerRole::Node;
    requester->name = QString::fromStdString(machine.machine.value());
    m_machines[machine.machine] = requester;
    askForWantedJournals();
}

void ControlServer::removeMachine(const election::NodeIncarnation &machine)
{
    const auto it = m_machines.find(machine.machine);
    if (it == m_machines.end() || it->second->machine != machine)
        return;
    const std::shared_ptr<Requester> requester = it->second;
    requester->isGone = true;
    m_machines.erase(it);

    std::vector<Reply> unanswered;
    for (auto passed = m_passedOn.begin(); passed != m_passedOn.end();) {
        if (passed->second.to == machine) {
            unanswered.push_back(std::move(passed->second.reply));
            passed = m_passedOn.erase(passed);
        } else {
            ++passed;
        }
    }
    for (const Reply &reply : unanswered) {
        reply(std::unexpected(wire::ResponseError{u"failed"_s,
            u"the link to %1 was lost before it answered; it may have carried out the request "
            u"anyway"_s.arg(requester->name),
            {}}));
    }
}

void ControlServer::handleClient(mesh::ClientId client, const wire::Content &content)
{
    if (const auto it = m_clients.find(client); it != m_clients.end())
        handle(std::shared_ptr<Requester>(it->second), content);
}

void ControlServer::handleMachine(
    const election::NodeIncarnation &machine, const wire::Content &content)
{
    const auto it = m_machines.find(machine.machine);
    if (it != m_machines.end() && it->second->machine == machine)
        handle(std::shared_ptr<Requester>(it->second), content);
}

void ControlServer::handle(
    const std::shared_ptr<Requester> &requester, const wire::Content &content)
{
    if (const auto *request = std::get_if<wire::Request>(&content)) {
        handleRequest(requester, *request);
    } else if (!requester->isMachine()) {
        return; // Clients have nothing else to say that would be for us.
    } else if (const auto *response = std::get_if<wire::Response>(&content)) {
        handleResponse(requester, *response);
    } else if (const auto *progress = std::get_if<wire::Progress>(&content)) {
        const auto it = m_passedOn.find(progress->id);
        if (it != m_passedOn.end() && it->second.to == requester->machine && it->second.progress)
            it->second.progress(progress->text);
    } else if (const auto *event = std::get_if<wire::ClientEvent>(&content);
               event && event->name == u"journal" && m_backend.counts(requester->machine)) {
        std::vector<EventEntry> entries;
        control::MapReader reader(event->body);
        const QList<QCborMap> maps = reader.maps(u"entries"_s);
        for (const QCborMap &map : maps) {
            if (Result<EventEntry> entry = control::eventFromCbor(map))
                entries.push_back(std::move(*entry));
        }
        m_backend.journal().merge(requester->name, entries);
    }
}

bool ControlServer::send(const Requester &requester, const wire::Content &content)
{
    if (requester.isGone)
        return false;
    const wire::Encoded encoded{wire::encode(content)};
    return requester.client ? m_links.sendToClient(*requester.client, encoded)
                            : m_links.sendToMachine(requester.machine, encoded);
}

// ---- requests
// ------------------------------------------------------------------------------------------------------

void ControlServer::handleRequest(
    const std::shared_ptr<Requester> &requester, const wire::Request &request)
{
    if (requester->open.size() >= kOpenRequestsMax) {
        const QString why = u"too many requests are pending (limit: %1)"_s.arg(kOpenRequestsMax);
        send(*requester, wire::Response{request.id, {}, wire::ResponseError{u"busy"_s, why, {}}});
        return;
    }
    if (requester->open.contains(request.id)) {
        // Answering under this number would answer the other one.
        qCDebug(lcControl).noquote()
            << requester->text() << "reused the id of a pending request -> ignored";
        return;
    }
    requester->open.insert(request.id);
    requester->waiting.push_back(request);
    queue(requester);
}

void ControlServer::carryOut(
    const std::shared_ptr<Requester> &requester, const wire::Request &request)
{
    const Call call{requester, request};
    const Method *method = findMethod(request.method);
    if (!method) {
        refuse(call, u"unknown-method"_s,
            u"this release does not support the request '%1'"_s.arg(request.method.left(64)));
        return;
    }
    if (!request.onBehalfOf.isEmpty()) {
        // A machine has checked whom it speaks for; that it speaks for somebody who may is checked
        // again here.
        const bool isPassedOn = requester->isMachine() && request.onBehalfOf.startsWith(u"admin/")
            && crypto::isName(request.onBehalfOf.mid(6).toStdString());
        if (!isPassedOn) {
            refuse(call, u"forbidden"_s,
                u"only a cluster member may forward a request, and only for an admin"_s);
            return;
        }
    }
    if (!mayAsk(requester->role, method->audience)) {
        qCInfo(lcControl).noquote() << request.method << "asked by" << requester->text()
                                    << "-> denied: not permitted for this role";
        refuse(call, u"forbidden"_s,
            u"'%1' is not permitted for the role '%2'"_s.arg(
                request.method, QString::fromLatin1(crypto::toText(requester->role))));
        return;
    }
    if (method->audience == Audience::Act && requester->isMachine()
        && !m_backend.counts(requester->machine)) {
        refuse(call, u"forbidden"_s,
            u"%2 does not know %1 as a machine of this cluster: add it to cluster.machines in "
            u"every file, or ask a machine that belongs to the cluster"_s.arg(
                requester->name, m_backend.journal().node()));
        return;
    }
    if (method->audience == Audience::Act) {
        qCInfo(lcControl).noquote() << request.method << "asked by" << call.asker();
    }
    (this->*method->handler)(
        {requester, method->audience == Audience::Join ? request : withKnownNames(request)});
}

void ControlServer::answer(const Call &call, const Answer &answer)
{
    const quint64 id = call.request.id;
    if (call.requester->open.erase(id) == 0)
        return;
    call.requester->cancelled.erase(id);
    if (answer) {
        send(*call.requester, wire::Response{id, *answer, {}});
        return;
    }
    wire::ResponseError error = answer.error();
    if (error.message.contains(u"'clustd ")) // Other refusals need not pay for a status.
        error.message = control::forInstance(error.message, m_backend.status().instance);
    send(*call.requester, wire::Response{id, {}, error});
}

void ControlServer::refuse(const Call &call, const QString &code, const QString &message)
{
    answer(call, std::unexpected(wire::ResponseError{code, message, {}}));
}

/// The backend's way to answer @p request. A `not-master` of a client's request is passed on to
/// that master instead.
Reply ControlServer::replyTo(const Call &call, qint64 waitMs)
{
    return [server = QPointer<ControlServer>(this), call, waitMs](const Answer &answer) {
        if (!server)
            return;
        if (!answer && answer.error().code == u"not-master" && !call.requester->isMachine()) {
            const QString master = answer.error().detail.value(u"master"_s).toString();
            if (server->m_machines.contains(NodeId{master.toStdString()})) {
                server->passOn(call, master, waitMs);
                return;
            }
            if (server->askElsewhere(call, master, waitMs))
                return;
        }
        server->answer(call, answer);
    };
}

// ---- passing on
// ----------------------------------------------------------------------------------------------------

bool ControlServer::askElsewhere(const Call &call, const QString &machine, qint64 waitMs)
{
    return m_backend.askElsewhere(machine, call.request, call.requester->text(),
        std::chrono::milliseconds(waitMs) + kPassOnExtra,
        [server = QPointer<ControlServer>(this), call](const Answer &answer) {
            if (server)
                server->answer(call, answer);
        });
}

void ControlServer::passOn(const Call &call, const QString &machine, qint64 waitMs)
{
    if (call.requester->isMachine()) {
        // What was passed on once is not passed on again, or two machines could play ball with it.
        refuse(call, u"refused"_s,
            u"this machine does not forward requests that were already forwarded"_s);
        return;
    }
    const auto to = m_machines.find(NodeId{machine.toStdString()});
    if (to == m_machines.end() && askElsewhere(call, machine, waitMs))
        return;
    if (to == m_machines.end()) {
        refuse(call, u"failed"_s,
            u"cannot forward the request: %1 is not connected to this machine"_s.arg(machine));
        return;
    }
    const auto progress = [server = QPointer<ControlServer>(this), call](const QString &text) {
        if (server && call.requester->open.contains(call.request.id))
            server->send(*call.requester, wire::Progress{call.request.id, text});
    };
    const Reply reply = [server = QPointer<ControlServer>(this), call](const Answer &answer) {
        if (server)
            server->answer(call, answer);
    };
    if (!ask(to->second, call.request.method, call.request.params, call.requester->text(),
            std::chrono::milliseconds(waitMs) + kPassOnExtra, reply, progress))
        return refuse(
            call, u"busy"_s, u"the link to %1 does not accept more requests now"_s.arg(machine));
    m_passedOn.at(m_nextRequest - 1).isCancelled = call.cancellation();
}

void ControlServer::forwardCancellations()
{
    std::vector<std::pair<NodeId, quint64>> due; // A failed send may change m_passedOn.
    for (auto &[id, passed] : m_passedOn) {
        if (passed.isCancelled && passed.isCancelled()) {
            passed.isCancelled = {};
            due.emplace_back(passed.to.machine, id);
        }
    }
    for (const auto &[machine, id] : due) {
        if (const auto to = m_machines.find(machine); to != m_machines.end())
            send(*to->second,
                wire::Request{m_nextRequest++, u"cancel"_s, {{u"request"_s, qint64(id)}}, {}});
    }
}

bool ControlServer::ask(const std::shared_ptr<Requester> &machine, const QString &method,
    const QCborMap &params, const QString &onBehalfOf, std::chrono::milliseconds timeout,
    Reply reply, std::function<void(const QString &)> progress)
{
    const auto open = std::count_if(m_passedOn.begin(), m_passedOn.end(),
        [&](const auto &entry) { return entry.second.to == machine->machine; });
    if (static_cast<std::size_t>(open) >= kOpenRequestsMax)
        return false;
    const quint64 id = m_nextRequest++;
    if (!send(*machine, wire::Request{id, method, params, onBehalfOf}))
        return false;
    m_passedOn[id]
        = {machine->machine, m_clock.now() + timeout, std::move(reply), std::move(progress)};
    return true;
}

void ControlServer::handleResponse(
    const std::shared_ptr<Requester> &requester, const wire::Response &response)
{
    const auto it = m_passedOn.find(response.id);
    if (it == m_passedOn.end() || it->second.to != requester->machine)
        return;
    const Reply reply = std::move(it->second.reply);
    m_passedOn.erase(it);
    if (response.error)
        reply(std::unexpected(*response.error));
    else
        reply(response.data);
}

void ControlServer::giveUpOverdue()
{
    const Instant now = m_clock.now();
    std::vector<Reply> overdue;
    for (auto it = m_passedOn.begin(); it != m_passedOn.end();) {
        if (it->second.deadline <= now) {
            overdue.push_back(std::move(it->second.reply));
            it = m_passedOn.erase(it);
        } else {
            ++it;
        }
    }
    for (const Reply &reply : overdue)
        reply(std::unexpected(
            wire::ResponseError{u"timeout"_s, u"the other machine did not answer in time"_s, {}}));
}

} // namespace clustd::serving
