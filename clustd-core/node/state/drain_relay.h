#pragma once

#include "mastership/policy_loop.h"
#include "mastership/services.h"
#include "node/state/peers.h"

#include <QObject>
#include <QTimer>

#include <functional>
#include <map>

namespace clustd::node {

/// Passes the messages of drains between this machine's drivers and its peers, and lets planned
/// moves wait for these drains. It affects no decision of the election.
/// Thread: the cluster thread.
class DrainRelay : public QObject
{
    Q_OBJECT
public:
    /// All references must outlive this object.
    /// @param isHealthy returns whether this machine's services work and its checks pass
    DrainRelay(const OwnMachine &self, mesh::Mesh &mesh, const Peers &peers,
        const mastership::ElectionLoop &election, mastership::Services &services,
        std::function<bool()> isHealthy);

    /// Whether this machine takes part in a drain, as the old or the new master.
    [[nodiscard]] bool isActive() const { return !m_drains.empty(); }
    /// Whether a planned move must wait. A failing master hands over at once.
    [[nodiscard]] bool holdsMoves() const { return isActive() && m_isHealthy(); }
    /// Calls @p then once: as soon as holdsMoves() is false, or else after @p patience.
    void awaitEnd(Duration patience, const std::function<void()> &then);

    /// Returns how long the move that begins with @p stop may drain. See drivers::AnnounceMove.
    [[nodiscard]] Duration drainMaxFor(const election::ServiceCommand &stop) const;
    /// clustd begins to shut down. All drains from now on share one drivers::kDrainDurationMax.
    void beginShutdown();
    /// Ends the drains of which this machine is the old master.
    void abort(const QString &why);

Q_SIGNALS:
    /// isActive() has changed.
    void changed();

private:
    struct Drain
    {
        drivers::DrainMessage last; ///< As this machine's driver has sent it.
        Instant sentAt;
    };
    struct Waiter
    {
        Instant until;
        std::function<void()> then;
    };

    void handleReport(const drivers::News &news);
    void handleContent(const election::NodeIncarnation &peer, const wire::Content &content);
    void send(const drivers::DrainMessage &message);
    void update();

    const OwnMachine &m_self;
    mesh::Mesh &m_mesh;
    const Peers &m_peers;
    const mastership::ElectionLoop &m_election;
    mastership::Services &m_services;
    const std::function<bool()> m_isHealthy;
    std::map<QString, Drain> m_drains; ///< By driver.
    std::optional<NodeId> m_oldMaster; ///< The last machine that has reported a drain.
    std::vector<Waiter> m_waiters;
    std::optional<Instant> m_shutdownBeganAt;
    bool m_wasActive = false;
    QTimer m_updateTimer;
};

} // namespace clustd::node
