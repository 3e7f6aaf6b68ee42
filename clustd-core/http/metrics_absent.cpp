// Replaces metrics.cpp in a build without prometheus-cpp.

#include "http/metrics.h"

namespace clustd::http {

bool hasMetrics()
{
    return false;
}

struct Tally::Families
{
};

Tally::Tally(const QString &cluster)
    : m_cluster(cluster.toStdString())
    , m_families(std::make_unique<Families>())
{
}

Tally::~Tally() = default;

void Tally::count(const control::EventEntry & /*entry*/)
{
}

void Tally::countRefused(const QString & /*reason*/, int /*count*/)
{
}

std::string metricsText(const control::ClusterStatus & /*status*/,
    const std::vector<control::LinkRow> & /*links*/, const Tally & /*tally*/,
    const PlannedWorkSummary & /*work*/)
{
    return {};
}

std::string stalledMetricsText(const Tally & /*tally*/)
{
    return {};
}

} // namespace clustd::http
