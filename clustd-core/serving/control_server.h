#pragma once

#include "mesh/mesh.h"
#include "serving/control_backend.h"
#include "util/clock.h"
#include "wire/messages.h"

#include <QObject>
#include <QTimer>

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>

namespace clustd::control {
class MapReader;
}

namespace clustd::serving {

class LocalClients;

/// What the control server sends through. The mesh in a daemon, a list in a test.
class ControlLinks
{
public:
    virtual ~ControlLinks() = default;
    /// Both: whether there is such a link and it took the content.
    virtual bool sendToClient(mesh::ClientId client, const wire::Encoded &content) = 0;
    virtual bool sendToMachine(
        const election::NodeIncarnation &machine, const wire::Encoded &content)
        = 0;
    /// Both: bytes that wait to be taken by the other side; 0 without such a link.
    [[nodiscard]] virtual qint64 queuedToClient(mesh::ClientId client) const = 0;
    [[nodiscard]] virtual qint64 queuedToMachine(
        const election::NodeIncarnation &machine) const = 0;
};

/// Answers what clients and other machines ask (docs/PROTOCOL.md, Requests): checks the role for
/// each request, its shape and the limits; does one thing at each turn of the event loop, however
/// much is asked; passes on to the master, or to the machine that is
/// meant, what only that one can do; keeps subscribers up to date; and exchanges journals with the
/// other machines.
///
/// Thread: the cluster thread.
/// Owner:  Node.
/// Errors: every request is answered exactly once, with data or an error of the protocol.
class ControlServer : public QObject
{
    Q_OBJECT
public:
    /// Serves the clients and machines of @p mesh, and the programs of this machine, whose signals
    /// it connects itself.
    /// @param local outlives this object; null: programs of this machine use the mesh
    ControlServer(
        ControlBackend &backend, mesh::Mesh &mesh, LocalClients *local, QObject *parent = nullptr);
    /// Serves whom it is told of.
    ControlServer(ControlBackend &backend, ControlLinks &links, const Clock &clock,
        QObject *parent = nullptr);
    ~ControlServer() override;

    void addClient(const mesh::ClientInfo &client);
    void removeClient(mesh::ClientId client);
    void handleClient(mesh::ClientId client, const wire::Content &content);

    void addMachine(const election::NodeIncarnation &machine);
    void removeMachine(const election::NodeIncarnation &machine);
    /// One of its links has ended while another goes on: events may be lost, and with them that we
    /// want any.
    void askForJournalAgain(const election::NodeIncarnation &machine);
    void handleMachine(const election::NodeIncarnation &machine, const wire::Content &content);

    /// Sends @p request to the machine @p master. Returns false, and never calls @p reply, if there
    /// is no usable link to it.
    [[nodiscard]] bool askApproval(
        const NodeId &master, const ApprovalRequest &request, const Reply &reply);
    /// Asks @p machine for its status. Returns false if it is not connected.
    [[nodiscard]] bool askStatus(const NodeId &machine, const Reply &reply);

    [[nodiscard]] bool hasSubscribedClients() const;
    /// Sends @p status to the subscribed clients. It replaces one that a client has not got yet.
    void publish(const control::ClusterStatus &status);
    /// Slows the exchange of events between the machines, without leaving any out.
    struct JournalPace
    {
        /// Asks newly connected machines for their events after a pause, and one at a time.
        bool spacesSubscriptions = false;
        /// Sends this machine's events to the others a second after they happen.
        bool collectsOwnEvents = false;
        /// Pauses before each machine, not only before the first.
        bool awaitsElection = false;
    };
    void setJournalPace(JournalPace pace) { m_journalPace = pace; }
    /// Sends the waiting events to the other machines at once, before the links are closed.
    void sendLastEvents();
    /// Whether all that was asked has had its turn.
    [[nodiscard]] bool isIdle() const { return m_queue.empty(); }
    /// What `get_cluster` answers: the backend's status, with `since` from the journal where it
    /// left that empty.
    [[nodiscard]] control::ClusterStatus status() const;

    static constexpr std::size_t kOpenRequestsMax = 64;
    /// New events are collected for so long.
    static constexpr std::chrono::milliseconds kFlushInterval{100};
    static constexpr std::chrono::milliseconds kPassOnExtra{
        3000}; ///< Beyond the wait that was asked for

private:
    ControlServer(ControlBackend &backend, std::unique_ptr<ControlLinks> links, QObject *parent);

    struct Requester;
    struct Call;
    struct PassedOn;
    using Handler = void (ControlServer::*)(const Call &);
    struct Method;
    using Answer = std::expected<QCborMap, wire::ResponseError>;

    [[nodiscard]] const Method *findMethod(const QString &name) const;
    [[nodiscard]] wire::Request withKnownNames(wire::Request request) const;
    void handle(const std::shared_ptr<Requester> &requester, const wire::Content &content);
    void handleRequest(const std::shared_ptr<Requester> &requester, const wire::Request &request);
    void carryOut(const std::shared_ptr<Requester> &requester, const wire::Request &request);
    void handleResponse(
        const std::shared_ptr<Requester> &requester, const wire::Response &response);
    bool send(const Requester &requester, const wire::Content &content);
    void answer(const Call &call, const Answer &answer);
    void refuse(const Call &call, const QString &code, const QString &message);
    [[nodiscard]] QCborMap statusFor(const Requester &requester) const;
    [[nodiscard]] Reply replyTo(const Call &call, qint64 waitMs);

    // control_turns.cpp
    void queue(const std::shared_ptr<Requester> &requester);
    void takeTurn();
    [[nodiscard]] Instant serveAt(const Requester &requester, Instant now) const;
    void serve(const std::shared_ptr<Requester> &requester);

    // control_requests.cpp: one for each method
    [[nodiscard]] bool isWellFormed(const Call &call, const control::MapReader &reader);
    void getMaster(const Call &call);
    void getCluster(const Call &call);
    void getLinks(const Call &call);
    void subscribe(const Call &call);
    void events(const Call &call);
    void explain(const Call &call);
    void whatIf(const Call &call);
    void switchover(const Call &call);
    void maintenance(const Call &call);
    void turn(const Call &call);
    [[nodiscard]] bool freesTurn(const Call &call, const QString &id);
    void cancel(const Call &call);
    void leave(const Call &call);
    void approve(const Call &call);
    void rebuild(const Call &call);
    void order(const Call &call);
    [[nodiscard]] bool isMeantForUs(const Call &call, const QString &id, qint64 waitMs);
    void pause(const Call &call);
    void resume(const Call &call);
    void reload(const Call &call);
    void adopt(const Call &call);
    void testNotify(const Call &call);
    void invite(const Call &call);
    void join(const Call &call);

    // Passing on
    void passOn(const Call &call, const QString &machine, qint64 waitMs);
    /// Passes a request on to a machine without a link here.
    bool askElsewhere(const Call &call, const QString &machine, qint64 waitMs);
    bool ask(const std::shared_ptr<Requester> &machine, const QString &method,
        const QCborMap &params, const QString &onBehalfOf, std::chrono::milliseconds timeout,
        Reply reply, std::function<void(const QString &)> progress);
    void forwardCancellations();
    void giveUpOverdue();

    // control_subscriptions.cpp
    void askForJournal(const std::shared_ptr<Requester> &machine);
    void askForWantedJournals();
    void askForNextJournal();
    void armFlush();
    void flush();
    void flushToMachines();
    void offerEvents(const std::shared_ptr<Requester> &requester);
    void tellNews(Requester &requester);
    void tick();

    ControlBackend &m_backend;
    std::unique_ptr<ControlLinks> m_ownLinks; ///< Only when serving a mesh
    ControlLinks &m_links;
    const Clock &m_clock;

    // Shared with replies that are still to come, which may outlive the requester: they then find
    // it gone.
    std::map<mesh::ClientId, std::shared_ptr<Requester>> m_clients;
    std::map<NodeId, std::shared_ptr<Requester>> m_machines;
    std::map<quint64, PassedOn> m_passedOn; ///< Requests of ours, by their number
    quint64 m_nextRequest = 1;
    std::deque<std::shared_ptr<Requester>> m_queue; ///< Who has something to do, each once

    QTimer m_turn;
    QTimer m_flush;
    QTimer m_flushToMachines;
    QTimer m_nextSubscription;
    QTimer m_tick;
    JournalPace m_journalPace;
    quint64 m_flushedOwnSeq = 0;
    NodeId m_lastAskedMachine;
    Instant m_flushedAt{};
};

} // namespace clustd::serving
