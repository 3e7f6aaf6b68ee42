#include "drivers/postgresql/failover_slots.h"

#include "drivers/postgresql/monitoring_queries.h"

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kStandbySlotsPollInterval = 500ms;

} // namespace

FailoverSlots::FailoverSlots(PsqlSession &server, QObject *parent)
    : QObject(parent)
    , m_localSession(server)
    , m_timer(this)
{
    connect(&m_timer, &QTimer::timeout, this, &FailoverSlots::updateStandbySlots);
}

void FailoverSlots::begin()
{
    m_timer.start(kStandbySlotsPollInterval);
}

void FailoverSlots::updateStandbySlots()
{
    m_localSession.ask(queries::synchronizedStandbySlotsUpdate(), 5s,
        [this](const Result<queries::SynchronizedStandbySlotsUpdate> &change) {
            if (!change || !change->isNeeded || !m_timer.isActive())
                return;
            const QString &names = change->slotNames;
            m_localSession.ask(names.isEmpty()
                    ? u"ALTER SYSTEM RESET synchronized_standby_slots; SELECT pg_reload_conf();"_s
                    : u"ALTER SYSTEM SET synchronized_standby_slots = %1; SELECT pg_reload_conf();"_s
                          .arg(names),
                5s, [](const auto &) {});
        });
}

} // namespace clustd::drivers
