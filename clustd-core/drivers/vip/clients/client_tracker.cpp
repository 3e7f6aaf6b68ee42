#include "drivers/vip/clients/client_tracker.h"

#include "drivers/vip/clients/client_worker.h"
#include "drivers/vip/clients/nat_connections.h"
#include "drivers/vip/drain/drain_key.h"
#include "util/capability.h"
#include "util/threads.h"

#include <QAbstractEventDispatcher>
#include <QThread>

#include <utility>

#include <linux/capability.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using AddressState = HeldAddresses::State;

/// The thread of the ClientWorker. It lives as long as the drivers' thread, so that a reload never
/// waits for it. Its destructor lets the last move finish.
class ClientThread : public QObject
{
public:
    explicit ClientThread(QObject *parent)
        : QObject(parent)
    {
        m_worker->moveToThread(&m_thread);
        connect(&m_thread, &QThread::finished, m_worker, &QObject::deleteLater);
        connect(m_worker, &ClientWorker::connectionsChanged, this, [this](const QByteArray &piece) {
            if (!trackers.isEmpty())
                Q_EMIT trackers.constFirst()->connectionsChanged(piece);
            else // Nobody will ask for more, and the next start sends every page again.
                post([](ClientWorker &worker) { worker.requestChanges(false); });
        });
        connect(m_worker, &ClientWorker::limitChanged, this, [this](bool isExceeded) {
            if (!trackers.isEmpty())
                Q_EMIT trackers.constFirst()->limitChanged(isExceeded);
        });
        connect(&m_worker->drains(), &Drains::said, this, [this](const News &news) {
            if (!trackers.isEmpty())
                Q_EMIT trackers.constFirst()->drainReported(news);
        });
        connect(&m_worker->drains(), &Drains::connectionsCounted, this,
            [this](const QString &driver, std::optional<qint64> count) {
                if (std::exchange(drainingCounts[driver], count) == count)
                    return;
                for (ClientTracker *tracker : std::as_const(trackers))
                    Q_EMIT tracker->drainChanged();
            });
        connect(&m_worker->drains(), &Drains::forwardingEnded, this, [this](const QString &driver) {
            for (ClientTracker *tracker : std::as_const(trackers))
                Q_EMIT tracker->forwardingEnded(driver);
        });
        m_thread.setObjectName(u"clients"_s);
        startThread(m_thread);
    }
    ~ClientThread() override
    {
        post(&ClientWorker::quitAfterMove);
        m_thread.wait();
    }

    /// The one for the drivers of the calling thread. Null until it is first needed.
    static QPointer<ClientThread> &current()
    {
        static thread_local QPointer<ClientThread> shared;
        return shared;
    }

    void post(const std::function<void(ClientWorker &)> &job)
    {
        QMetaObject::invokeMethod(
            m_worker, [worker = m_worker, job] { job(*worker); }, Qt::QueuedConnection);
    }

    QList<ClientTracker *> trackers;
    /// By driver. A drain outlasts the tracker of a driver that a reload replaces.
    QHash<QString, std::optional<qint64>> drainingCounts;

private:
    QThread m_thread;
    ClientWorker *m_worker = new ClientWorker;
};

ClientTracker::ClientTracker(QObject *parent)
    : QObject(parent)
    , m_waitTimer(this)
{
    m_waitTimer.setSingleShot(true);
    m_waitTimer.setTimerType(Qt::PreciseTimer);
    connect(&m_waitTimer, &QTimer::timeout, this, &ClientTracker::endWait);
}

ClientTracker::~ClientTracker()
{
    if (m_thread.isNull())
        return;
    release([] {});
    m_thread->trackers.removeOne(this);
}

/// A driver is created on another thread than the one on which it runs, so this cannot happen in
/// the constructor.
ClientThread &ClientTracker::sharedThread()
{
    QPointer<ClientThread> &shared = ClientThread::current();
    if (m_thread.isNull()) {
        if (shared.isNull())
            shared = new ClientThread(QAbstractEventDispatcher::instance());
        m_thread = shared;
        m_thread->trackers += this;
    }
    return *m_thread;
}

QList<Finding> ClientTracker::examine(const QString &driver)
{
    QList<Finding> notes;
    const auto addNote = [&](const QString &option, const QString &effect) {
        notes.push_back({u"driver"_s, Health::Ok,
            u"%1: the kernel lacks %2, so %3"_s.arg(driver, option, effect), {}});
    };
    TcpSockets sockets;
    if (!sockets.canList())
        addNote(u"CONFIG_INET_TCP_DIAG"_s, u"connected clients are not told of a move"_s);
    else if (!sockets.canDestroy())
        addNote(u"CONFIG_INET_DIAG_DESTROY"_s,
            u"after a planned move, connected clients wait for the new master to wake them"_s);
    if (NatConnections::isTracking() && !NatConnections().canList() && hasCapability(CAP_NET_ADMIN))
        addNote(u"CONFIG_NF_CT_NETLINK"_s,
            u"the clients of ports that Docker publishes are not told of a move"_s);
    return notes;
}

void ClientTracker::hold(std::shared_ptr<HeldAddresses> held)
{
    if (const auto previous = std::exchange(m_held, std::move(held)))
        previous->state = AddressState::Superseded;
    sharedThread().post([held = m_held](ClientWorker &worker) { worker.hold(held); });
}

void ClientTracker::setSuspended(bool isSuspended)
{
    if (m_held && m_held->state != AddressState::Removed)
        m_held->state = isSuspended ? AddressState::Suspended : AddressState::Held;
}

void ClientTracker::wakeClients()
{
    if (m_held)
        sharedThread().post(&ClientWorker::wakeClients);
}

void ClientTracker::beginMove(
    PlannedMove move, std::chrono::milliseconds timeout, std::function<void()> then)
{
    if (!isHeld() || (!m_held->isTracked && move.databasePorts.empty()))
        return then();
    // Only a file that was in use before an upgrade can exceed the limit.
    const auto hasDrainKey
        = [](const ClientTracker *one) { return one->m_held && one->m_held->hasDrainKey; };
    if (std::ranges::count_if(sharedThread().trackers, hasDrainKey) > kDrainingDriversMax)
        move.drain = {};
    awaitWorker([held = m_held, move](ClientWorker &worker,
                    QDeadlineTimer deadline) { worker.beginMove(held, move, deadline); },
        timeout, std::move(then));
}

void ClientTracker::recordOffer(const DrainMessage &message)
{
    m_offer = message;
    m_offerExpiry.setRemainingTime(kDrainSilenceTimeout);
}

/// Only the direct successor forwards. A later master has come by a failover, which must not wait,
/// and must wake the clients of the master that has failed.
void ClientTracker::acceptOffer(std::chrono::milliseconds timeout, std::function<void()> then)
{
    const std::optional<DrainMessage> offer = std::exchange(m_offer, std::nullopt);
    if (!offer || offer->kind != DrainMessage::Kind::Draining || m_offerExpiry.hasExpired()
        || !m_held || !m_held->isTracked || offer->token.value() + 1 != m_held->token.value())
        return then();
    awaitWorker(
        [held = m_held, offer = *offer](ClientWorker &worker, QDeadlineTimer deadline) {
            worker.drains().beginIncoming(*held, offer, deadline);
        },
        timeout, std::move(then));
}

/// The job's deadline leaves it time to undo a failure before the driver goes on.
void ClientTracker::awaitWorker(const std::function<void(ClientWorker &, QDeadlineTimer)> &job,
    std::chrono::milliseconds timeout, std::function<void()> then)
{
    m_afterWait = std::move(then);
    m_waitTimer.start(timeout);
    ClientThread *shared = &sharedThread();
    shared->post([shared, self = QPointer(this), job, wait = ++m_waitCount,
                     deadline = QDeadlineTimer(timeout * 3 / 4)](ClientWorker &worker) {
        job(worker, deadline);
        QMetaObject::invokeMethod(
            shared,
            [self, wait] {
                if (!self.isNull() && self->m_waitCount == wait)
                    self->endWait();
            },
            Qt::QueuedConnection);
    });
}

void ClientTracker::endWait()
{
    m_waitTimer.stop();
    if (const auto then = std::exchange(m_afterWait, {}))
        then();
}

void ClientTracker::release(const std::function<void()> &remove)
{
    const bool wasHeld
        = m_held && m_held->state.exchange(AddressState::Removed) != AddressState::Removed;
    remove();
    if (wasHeld)
        sharedThread().post([held = m_held](ClientWorker &worker) { worker.release(held); });
}

std::optional<qint64> ClientTracker::drainingConnections(const QString &driver) const
{
    return m_thread.isNull() ? std::nullopt : m_thread->drainingCounts.value(driver);
}

void ClientTracker::handle(const DriverOrder &order)
{
    // A driver that a reload adds gets commands at once. It may have to report a running drain.
    if (!ClientThread::current().isNull())
        sharedThread();
    const auto *read = std::get_if<ReadConnections>(&order);
    const auto *wake = std::get_if<WakeClients>(&order);
    const auto *drain = std::get_if<DrainMessage>(&order);
    // Every driver receives the command, but the worker needs it only once.
    if ((read == nullptr && wake == nullptr && drain == nullptr)
        || sharedThread().trackers.constFirst() != this)
        return;
    if (read != nullptr)
        m_thread->post(
            [read = *read](ClientWorker &worker) { worker.requestChanges(read.isFirst); });
    else if (drain != nullptr)
        m_thread->post([drain = *drain](ClientWorker &worker) { worker.drains().handle(drain); });
    else
        m_thread->post([wake = *wake](ClientWorker &worker) {
            worker.addClientsToWake(wake.token, wake.piece);
        });
}

} // namespace clustd::drivers
