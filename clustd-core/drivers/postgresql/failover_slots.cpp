#include "drivers/postgresql/failover_slots.h"

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kStandbySlotsLookEvery = 500ms;

/// The value that it should have, if it has another one of clustd's.
constexpr auto kWantedStandbySlots
    = "SELECT wanted FROM (SELECT coalesce(string_agg(slot_name, ', ' ORDER BY slot_name), '') AS "
      "wanted, current_setting('synchronized_standby_slots') AS present FROM pg_replication_slots "
      "JOIN pg_stat_replication ON pid = active_pid WHERE slot_name LIKE 'clustd\\_%' AND state = "
      "'streaming') s WHERE wanted <> present AND present ~ '^(clustd_\\w+(, )?)*$';";

} // namespace

FailoverSlots::FailoverSlots(PsqlSession &server, QObject *parent)
    : QObject(parent)
    , m_server(server)
    , m_timer(this)
{
    connect(&m_timer, &QTimer::timeout, this, &FailoverSlots::look);
}

void FailoverSlots::begin()
{
    m_timer.start(kStandbySlotsLookEvery);
}

void FailoverSlots::look()
{
    m_server.ask(
        QString::fromLatin1(kWantedStandbySlots), 5s, [this](const Result<QStringList> &lines) {
            if (!lines || lines->isEmpty() || !m_timer.isActive())
                return;
            const QString names = lines->first(); // Letters, digits and '_'
            m_server.ask(names.isEmpty()
                    ? u"ALTER SYSTEM RESET synchronized_standby_slots; SELECT pg_reload_conf();"_s
                    : u"ALTER SYSTEM SET synchronized_standby_slots = %1; SELECT pg_reload_conf();"_s
                          .arg(names),
                5s, [](const auto &) {});
        });
}

} // namespace clustd::drivers
