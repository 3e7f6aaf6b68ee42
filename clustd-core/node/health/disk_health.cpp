#include "node/health/disk_health.h"

#include "mastership/policy_events.h"

#include <algorithm>
#include <utility>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

static_assert(mastership::kStorageHandOverDelay > storage::DiskWatch::kInterval + 2s);

DiskHealth::DiskHealth(storage::StateStore &store, Alarms &alarms, const QString &machine,
    const election::Timing &timing, const Clock &clock)
    : m_store(store)
    , m_alarms(alarms)
    , m_machineId(machine)
    , m_writeDurationMax(timing.write)
    , m_clock(clock)
    , m_diskProbeTracker(std::max(timing.failoverWithin, Duration(1s)), timing.write)
{
    connect(&store, &storage::StateStore::written, this,
        [this](quint64 /*write*/, std::chrono::nanoseconds took) {
            m_diskProbeTracker.noteVote(took);
            updateSlowDiskAlarm();
        });
    connect(&store, &storage::StateStore::probed, this, [this](const QString &why) {
        m_diskProbeTracker.done(why, m_clock.now());
        look();
        updateSlowDiskAlarm();
    });
}

void DiskHealth::look()
{
    const Instant now = m_clock.now();
    if (m_diskProbeTracker.takeDue(now))
        m_store.probe();
    QString problem = m_diskProbeTracker.trouble(now);
    if (!problem.isEmpty())
        problem = u"%1 is not reliable: %2; until then this machine cannot be master"_s.arg(
            m_store.directory(), problem);
    if (std::exchange(m_reportedDiskProblem, problem) != problem)
        Q_EMIT changed(problem);
}

void DiskHealth::updateSlowDiskAlarm()
{
    const std::optional<Duration> took = m_diskProbeTracker.slowVote();
    m_alarms.set(took.has_value(), u"slow-disk"_s, m_machineId,
        {u"storing the vote took %1 ms, longer than timing.write (%2 ms): elections may "
         u"take longer than failover_within"_s.arg(took.value_or(Duration{}) / 1ms)
                .arg(m_writeDurationMax / 1ms),
            u"use a faster disk for state_dir or raise failover_within"_s});
}

} // namespace clustd::node
