#pragma once

#include "http/backend.h"

#include <memory>
#include <string>
#include <vector>

/// What Prometheus reads. docs/HTTP.md has the table, which a test compares with this.
namespace clustd::http {

inline constexpr char kMetricsType[] = "text/plain; version=0.0.4; charset=utf-8";

/// Returns false in a build without prometheus-cpp, which counts nothing.
[[nodiscard]] bool hasMetrics();

/// Counts what happens on this machine from its events, since the daemon's start.
/// Thread: the one that decides.
class Tally
{
public:
    /// @param cluster a label of every metric
    explicit Tally(const QString &cluster);
    ~Tally();
    Tally(const Tally &) = delete;
    Tally &operator=(const Tally &) = delete;

    /// An event of this machine itself.
    void count(const control::EventEntry &entry);
    /// Connections; of many at once there is one event now and then.
    void countRefused(const QString &reason, int count);

    struct Families;
    [[nodiscard]] const Families &families() const { return *m_families; }
    [[nodiscard]] const std::string &cluster() const { return m_cluster; }

private:
    const std::string m_cluster;
    std::unique_ptr<Families> m_families;
};

/// Everything, in the text format of Prometheus.
[[nodiscard]] std::string metricsText(const control::ClusterStatus &status,
    const std::vector<control::LinkRow> &links, const Tally &tally,
    const PlannedWorkSummary &work = {});
/// What is known while the thread that decides stands still. Thread: any.
[[nodiscard]] std::string stalledMetricsText(const Tally &tally);

} // namespace clustd::http
