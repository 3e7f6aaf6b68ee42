#include "http/metrics.h"

#include "control/diagnosis.h"
#include "control/event_names.h"
#include "control/verdict.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <map>
#include <prometheus/counter.h>
#include <prometheus/gauge.h>
#include <prometheus/histogram.h>
#include <prometheus/registry.h>
#include <prometheus/text_serializer.h>
#include <set>
#include <utility>

namespace clustd::http {

using namespace Qt::Literals::StringLiterals;
using prometheus::Counter;
using prometheus::Family;
using prometheus::Gauge;
using prometheus::Histogram;
using prometheus::Labels;
using prometheus::Registry;

namespace {

constexpr const char *kUpName = "clustd_up";
constexpr const char *kUpHelp = "1 while the daemon is working, 0 while it is stalled";

/// In seconds.
const Histogram::BucketBoundaries &bucketsOfGaps()
{
    static const Histogram::BucketBoundaries kBuckets{0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 300};
    return kBuckets;
}

const Histogram::BucketBoundaries &bucketsOfActions()
{
    static const Histogram::BucketBoundaries kBuckets{
        0.01, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60};
    return kBuckets;
}

template <typename Metric>
Family<Metric> &familyOf(
    Registry &registry, const char *name, const char *help, const Labels &labels)
{
    if constexpr (std::is_same_v<Metric, Counter>)
        return prometheus::BuildCounter().Name(name).Help(help).Labels(labels).Register(registry);
    else if constexpr (std::is_same_v<Metric, Gauge>)
        return prometheus::BuildGauge().Name(name).Help(help).Labels(labels).Register(registry);
    else
        return prometheus::BuildHistogram().Name(name).Help(help).Labels(labels).Register(registry);
}

std::string serialized(const std::vector<prometheus::MetricFamily> &families)
{
    return prometheus::TextSerializer().Serialize(families);
}

/// What belongs to the one group that there is, and what to the machine.
Labels groupLabels(const std::string &cluster)
{
    return {{"cluster", cluster}, {"group", "main"}};
}

Labels machineLabels(const std::string &cluster)
{
    return {{"cluster", cluster}};
}

/// The present state. Made anew for each reader, so that what is gone leaves no series behind.
class Snapshot
{
public:
    explicit Snapshot(const std::string &cluster)
        : m_group(groupLabels(cluster))
        , m_machine(machineLabels(cluster))
    {
    }

    void ofGroup(const char *name, const char *help, double value)
    {
        familyOf<Gauge>(m_registry, name, help, m_group).Add({}).Set(value);
    }
    void ofMachine(const char *name, const char *help, double value, const Labels &labels = {})
    {
        familyOf<Gauge>(m_registry, name, help, m_machine).Add(labels).Set(value);
    }
    [[nodiscard]] std::vector<prometheus::MetricFamily> collect() const
    {
        return m_registry.Collect();
    }

private:
    const Labels m_group;
    const Labels m_machine;
    Registry m_registry;
};

void addStatus(const control::ClusterStatus &status, Snapshot &shot)
{
    const bool isMaster = status.master == status.self;
    shot.ofGroup("clustd_active", "1 while the service is active on this machine, else 0",
        isMaster && status.active);
    shot.ofGroup("clustd_suspended", "1 while the service is suspended on this machine, else 0",
        isMaster && control::isSuspended(status));
    shot.ofGroup("clustd_term", "Current term, the number of the last election",
        static_cast<double>(status.term));
    shot.ofGroup("clustd_lease_remaining_seconds",
        "Time left on the master's lease; 0 on the other machines",
        static_cast<double>(status.leaseMsLeft.value_or(0)) / 1000.0);
    const control::Quorum &quorum = status.quorum;
    const int margin = quorum.reachable - quorum.needed;
    shot.ofMachine("clustd_quorum_margin",
        "How many more voters may fail before the quorum is lost; negative if it is lost, and at "
        "most 0 unless all redundancy checks pass",
        status.brokenLinks.empty() && status.redundancyGap.isEmpty()
            ? margin
            : std::min(margin, status.canLose));
    shot.ofMachine("clustd_can_lose",
        "How many more machines may fail before the service or its data are unavailable",
        status.canLose);
    shot.ofMachine("clustd_voters_reachable", "Voters that this machine can reach, itself included",
        quorum.reachable);
    std::map<QString, int> alarms;
    for (const control::AlarmRow &alarm : status.alarms)
        ++alarms[alarm.code];
    for (const auto &[code, count] : alarms)
        shot.ofMachine("clustd_alarms",
            "Alarms that this machine shows, including those of the others", count,
            {{"code", code.toStdString()}});
    if (const control::NodeRow *self = status.find(status.self)) {
        for (const control::DriverRow &driver : self->drivers) {
            if (driver.lagBytes)
                shot.ofMachine("clustd_replica_lag_bytes",
                    "How far the replica on this machine is behind, in whole MiB",
                    static_cast<double>(*driver.lagBytes), {{"driver", driver.name.toStdString()}});
            if (driver.copy && driver.copy->totalBytes > 0)
                shot.ofMachine("clustd_copy_fetched_ratio",
                    "Fraction of the data copied so far while this machine rebuilds its replica",
                    double(driver.copy->doneBytes) / double(driver.copy->totalBytes),
                    {{"driver", driver.name.toStdString()}});
        }
        shot.ofMachine("clustd_build_info", "Always 1; the label is the running version", 1,
            {{"version", self->version.toStdString()}});
    }
}

void addDiagnosis(const control::Diagnosis &diagnosis, Snapshot &shot)
{
    shot.ofMachine("clustd_verdict", "Always 1; the label is the first word of the status", 1,
        {{"verdict", diagnosis.word.toStdString()}});
    std::set<QString> codes;
    for (const control::Problem &problem : diagnosis.problems) {
        if (codes.insert(problem.code).second)
            shot.ofMachine("clustd_problem_rank", "Rank of each current problem; 1 is the worst",
                double(codes.size()),
                {{"code", problem.code.toStdString()},
                    {"severity", control::toText(problem.level).toStdString()}});
    }
}

void addIdentity(const control::ClusterStatus &status, Snapshot &shot)
{
    if (!status.clusterId.isEmpty())
        shot.ofMachine("clustd_cluster_info", "Always 1; absent until the cluster has formed", 1,
            {{"cluster_id", status.clusterId.toStdString()}});
    shot.ofMachine("clustd_machine_info", "Always 1; the label is the id of this machine", 1,
        {{"machine", status.self.toStdString()}});
    shot.ofMachine(
        "clustd_machines", "Known machines, reachable or not", double(status.nodes.size()));
}

void addPlannedWork(const PlannedWorkSummary &work, Snapshot &shot)
{
    for (const QString &id : work.machines)
        shot.ofMachine("clustd_planned_work",
            "1 for each machine whose maintenance goes as planned", 1,
            {{"machine", id.toStdString()}});
    for (const QString &id : work.unfinished)
        shot.ofMachine("clustd_update_unfinished",
            "1 for each machine whose update has stopped or is overdue", 1,
            {{"machine", id.toStdString()}});
    shot.ofMachine("clustd_only_planned_work",
        "1 while there is planned work, and it explains every problem, else 0", work.explainsAll);
}

void addLinks(const QString &self, const std::vector<control::LinkRow> &links, Snapshot &shot)
{
    for (const control::LinkRow &link : links) {
        if (link.from != self || link.to.isEmpty())
            continue;
        const Labels peer{{"peer", link.to.toStdString()}};
        const bool isUp = link.state == u"up";
        shot.ofMachine(
            "clustd_link_up", "1 while the connection to the peer is up, else 0", isUp, peer);
        if (isUp && link.rttUs > 0)
            shot.ofMachine("clustd_link_rtt_seconds", "Smoothed round-trip time to the peer",
                static_cast<double>(link.rttUs) / 1e6, peer);
    }
}

double secondsOf(const QCborMap &detail, const QString &key)
{
    return static_cast<double>(detail[key].toInteger()) / 1000.0;
}

std::string textOf(const QCborMap &detail, const QString &key)
{
    return detail[key].toString().toStdString();
}

/// How the previous master was lost, by the event `active` of this one.
std::string lossOf(const QCborMap &active)
{
    const std::string cause = textOf(active, u"cause"_s);
    return cause == "silent" || cause == "died" || cause == "fenced" ? cause : "released";
}

} // namespace

struct Tally::Families
{
    explicit Families(const std::string &cluster)
        : elections(familyOf<Counter>(registry, "clustd_elections_total",
            "Elections in which this machine was a candidate", groupLabels(cluster)))
        , failovers(familyOf<Counter>(registry, "clustd_failovers_total",
              "Times this machine took over, by how the previous master was lost",
              groupLabels(cluster)))
        , gap(familyOf<Histogram>(registry, "clustd_failover_gap_seconds",
              "Time without an active master each time this machine took over",
              groupLabels(cluster))
                  .Add({}, bucketsOfGaps()))
        , suspensions(familyOf<Histogram>(registry, "clustd_suspension_seconds",
              "How long the service was suspended, each time that it resumed", groupLabels(cluster))
                          .Add({}, bucketsOfGaps()))
        , refused(familyOf<Counter>(registry, "clustd_handshakes_refused_total",
              "Refused connections from machines and clients, and to machines",
              machineLabels(cluster)))
        , actions(familyOf<Histogram>(registry, "clustd_driver_action_duration_seconds",
              "Duration of starts, stops and failed checks of drivers", groupLabels(cluster)))
        , stalls(familyOf<Histogram>(registry, "clustd_loop_stall_seconds",
              "Duration of daemon stalls that exceeded the heartbeat interval",
              machineLabels(cluster))
                     .Add({}, bucketsOfGaps()))
    {
        // From the beginning, so that the first one is an increase.
        for (const char *result : {"won", "lost"})
            elections.Add({{"result", result}});
        for (const char *cause : {"silent", "died", "released", "fenced"})
            failovers.Add({{"cause", cause}});
    }

    Registry registry;
    Family<Counter> &elections;
    Family<Counter> &failovers;
    Histogram &gap;
    Histogram &suspensions;
    Family<Counter> &refused;
    Family<Histogram> &actions;
    Histogram &stalls;
};

Tally::Tally(const QString &cluster)
    : m_cluster(cluster.toStdString())
    , m_families(std::make_unique<Families>(m_cluster))
{
}

Tally::~Tally() = default;

void Tally::countRefused(const QString &reason, int count)
{
    m_families->refused.Add({{"reason", reason.toStdString()}}).Increment(count);
}

void Tally::count(const control::EventEntry &entry)
{
    using K = EventKind;
    const EventKind kind = control::kindOf(entry);
    const QCborMap &detail = entry.detail;
    if (kind == K::Active && detail.contains(u"gap_us"_s)) {
        m_families->failovers.Add({{"cause", lossOf(detail)}}).Increment();
        m_families->gap.Observe(double(detail[u"gap_us"_s].toInteger()) / 1e6);
    }
    if (kind == K::Promoting)
        m_families->elections.Add({{"result", "won"}}).Increment();
    if (kind == K::CandidacyLost)
        m_families->elections.Add({{"result", "lost"}}).Increment();
    if (kind == K::ServiceResumed)
        m_families->suspensions.Observe(secondsOf(detail, u"ms"_s));
    if (kind == K::Stalled)
        m_families->stalls.Observe(secondsOf(detail, u"ms"_s));
    const bool isOfDriver
        = kind == K::DriverStarted || kind == K::DriverStopped || kind == K::DriverFailed;
    if (isOfDriver && detail.contains(u"duration_ms"_s)) {
        const Labels labels{{"driver", textOf(detail, u"driver"_s)},
            {"action", textOf(detail, u"action"_s)},
            {"result", kind == K::DriverFailed ? "failed" : "ok"}};
        m_families->actions.Add(labels, bucketsOfActions())
            .Observe(secondsOf(detail, u"duration_ms"_s));
    }
}

std::string metricsText(const control::ClusterStatus &status,
    const std::vector<control::LinkRow> &links, const Tally &tally, const PlannedWorkSummary &work)
{
    Snapshot shot(tally.cluster());
    shot.ofMachine(kUpName, kUpHelp, 1);
    addStatus(status, shot);
    addDiagnosis(control::diagnose(status), shot);
    addIdentity(status, shot);
    addPlannedWork(work, shot);
    addLinks(status.self, links, shot);
    std::vector<prometheus::MetricFamily> all = shot.collect();
    std::vector<prometheus::MetricFamily> counted = tally.families().registry.Collect();
    all.insert(all.end(), std::make_move_iterator(counted.begin()),
        std::make_move_iterator(counted.end()));
    // Whoever reads it finds things, and two readings can be compared.
    std::sort(all.begin(), all.end(), [](const auto &a, const auto &b) { return a.name < b.name; });
    return serialized(all);
}

bool hasMetrics()
{
    return true;
}

std::string stalledMetricsText(const Tally &tally)
{
    Snapshot shot(tally.cluster());
    shot.ofMachine(kUpName, kUpHelp, 0);
    return serialized(shot.collect());
}

} // namespace clustd::http
