#pragma once

#include "http/backend.h"
#include "http/server.h"
#include "node/status/cluster_view.h"
#include "node/status/view_sources.h"
#include "notify/planned_work.h"
#include "serving/control_server.h"

#include <optional>

namespace clustd::node {

/// Provides this machine's state over HTTP to load balancers, Prometheus and web pages.
/// Thread: the cluster thread.
class HttpFront : public QObject, public http::Backend
{
    Q_OBJECT
public:
    /// All references must outlive this object.
    HttpFront(const ViewSources &facts, const ClusterView &clusterView,
        const serving::ControlServer &control, Alarms &alarms, http::OpenPorts ports);
    ~HttpFront() override;

    /// Starts or reconfigures the HTTP server according to the current configuration.
    void serve();
    /// Tells the HTTP server this machine's current role, such as master or replica. Call it after
    /// each step of the election.
    void publish();
    /// Counts an event of this machine for the metrics.
    void count(const control::EventEntry &entry) { m_server.count(entry); }
    void countRefused(const QString &reason, int count) { m_server.countRefused(reason, count); }
    /// Tries again to listen on an HTTP port that was already in use. Call it about once a second.
    void look();

    [[nodiscard]] control::ClusterStatus clusterStatus() const override;
    [[nodiscard]] std::vector<control::LinkRow> clusterLinks() const override;
    [[nodiscard]] http::PlannedWorkSummary plannedWork(
        const control::ClusterStatus &status) const override;
    [[nodiscard]] Events eventsAfter(
        std::optional<quint64> since, std::size_t countMax) const override;

private:
    void note(const Result<void> &listening);
    [[nodiscard]] http::Role role();
    [[nodiscard]] bool isOutOfService() const;
    [[nodiscard]] http::Standing standingAsReplica();

    const ViewSources &m_facts;
    const ClusterView &m_clusterView;
    const serving::ControlServer &m_control;
    Alarms &m_alarms;
    http::Server m_server;
    /// Only readers of the metrics update it, so that a machine without any computes no status.
    mutable notify::PlannedWork m_plannedWork;
    std::optional<Instant> m_dueAt; ///< When to retry listening on a port that was in use.
    /// Caches whether this machine is still recovering lost election state (rule V4), because
    /// `election.view()` is expensive. A machine recovers only once, so false is final.
    bool m_isRecovering = true;
};

} // namespace clustd::node
