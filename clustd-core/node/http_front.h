#pragma once

#include "http/backend.h"
#include "http/server.h"
#include "node/cluster_view.h"
#include "node/view_sources.h"
#include "serving/control_server.h"

#include <optional>

namespace clustd::node {

/// What load balancers, Prometheus and web pages are told of this machine. Thread: the cluster
/// thread.
class HttpFront : public QObject, public http::Backend
{
    Q_OBJECT
public:
    /// All outlive this.
    HttpFront(const ViewSources &facts, const ClusterView &clusterView,
        const serving::ControlServer &control, Alarms &alarms, http::OpenPorts ports);
    ~HttpFront() override;

    /// By the configuration as it is now.
    void serve();
    /// With each step of the election.
    void publish();
    /// An event of this machine.
    void count(const control::EventEntry &entry) { m_server.count(entry); }
    void countRefused(const QString &reason, int count) { m_server.countRefused(reason, count); }
    /// To be called every second or so.
    void look();

    [[nodiscard]] control::ClusterStatus clusterStatus() const override;
    [[nodiscard]] std::vector<control::LinkRow> clusterLinks() const override;
    [[nodiscard]] Events eventsAfter(std::optional<quint64> since, std::size_t most) const override;

private:
    void note(const Result<void> &listening);
    [[nodiscard]] http::Role role();
    [[nodiscard]] http::Standing standingAsReplica();

    const ViewSources &m_facts;
    const ClusterView &m_clusterView;
    const serving::ControlServer &m_control;
    Alarms &m_alarms;
    http::Server m_server;
    std::optional<Instant> m_dueAt; ///< A port was not free, and is tried again then
    bool m_isRecovering = true; ///< As last seen
};

} // namespace clustd::node
