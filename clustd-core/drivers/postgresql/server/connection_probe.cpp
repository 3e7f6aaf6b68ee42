#include "drivers/postgresql/server/connection_probe.h"

#include "drivers/processes/scoped_file_system_user.h"

#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr std::chrono::seconds kConnectionProbeInterval{5};
constexpr std::chrono::seconds kConnectionRetryDelay{1};

/// clustd connects as a superuser, so it also gets the slots that ordinary clients cannot use.
constexpr auto kReservedSlotSql
    = "SELECT 'reserved' FROM pg_stat_get_activity(NULL) WHERE backend_type = 'client backend' "
      "HAVING count(*) > current_setting('max_connections')::int "
      "- current_setting('superuser_reserved_connections')::int "
      "- coalesce(current_setting('reserved_connections', true)::int, 0);";

} // namespace

ConnectionProbe::ConnectionProbe(QObject *parent)
    : AlarmSource(parent)
    , m_psql(this)
    , m_probeTimer(this)
    , m_postmasterTimer(this)
{
    m_probeTimer.setSingleShot(true);
    connect(&m_probeTimer, &QTimer::timeout, this, &ConnectionProbe::probe);
    connect(&m_postmasterTimer, &QTimer::timeout, this, [this] {
        const ScopedFileSystemUser user(m_target.psql.account);
        m_postmaster.poll(m_target.server, m_target.socketPath);
    });
}

void ConnectionProbe::setTarget(Target target)
{
    m_target = std::move(target);
    m_target.psql.argv.last() += u" connect_timeout=0"_s; // Only m_timeout applies.
}

void ConnectionProbe::start(Duration timeout)
{
    m_timeout = timeout;
    if (!std::exchange(m_isEnabled, true))
        m_probeTimer.start(kConnectionProbeInterval);
}

void ConnectionProbe::stop()
{
    m_isEnabled = false;
    ++m_generation;
    m_psql.cancel();
    recordResult({});
    m_probeTimer.stop();
}

void ConnectionProbe::probe()
{
    m_psql.start(
        m_target.psql, u"the connection attempt"_s, m_timeout,
        [this, generation = m_generation](const Result<QStringList> &lines) {
            if (generation != m_generation)
                return;
            if (!lines)
                recordResult(lines.error().text());
            else if (lines->contains(u"reserved"_s))
                recordResult(u"only the reserved slots of max_connections are free"_s);
            else
                recordResult({});
        },
        kReservedSlotSql);
}

void ConnectionProbe::recordResult(const QString &failure)
{
    // A single failure may be due to a suspension or to a burst of clients.
    if (!failure.isEmpty() && !m_postmasterTimer.isActive()) {
        m_postmasterTimer.start(PostmasterWatch::kPollInterval);
        m_probeTimer.start(kConnectionRetryDelay);
        return;
    }
    if (failure.isEmpty()) {
        m_postmasterTimer.stop();
        m_postmaster = {};
    }
    m_probeTimer.start(kConnectionProbeInterval);
    reportAlarm(u"connections-failing"_s,
        failure.isEmpty() ? QString() : u"new clients cannot connect: "_s + failure);
}

} // namespace clustd::drivers
