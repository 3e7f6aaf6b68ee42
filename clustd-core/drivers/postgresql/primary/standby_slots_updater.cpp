#include "drivers/postgresql/primary/standby_slots_updater.h"

#include "drivers/postgresql/sql/monitoring_queries.h"

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kStandbySlotsPollInterval = 500ms;

} // namespace

StandbySlotsUpdater::StandbySlotsUpdater(SqlSession &server, QObject *parent)
    : QObject(parent)
    , m_localSession(server)
    , m_pollTimer(this)
{
    connect(
        &m_pollTimer, &QTimer::timeout, this, &StandbySlotsUpdater::updateSynchronizedStandbySlots);
}

void StandbySlotsUpdater::startPolling()
{
    m_pollTimer.start(kStandbySlotsPollInterval);
}

void StandbySlotsUpdater::updateSynchronizedStandbySlots()
{
    m_localSession.runQuery(queries::computeSynchronizedStandbySlots(), 5s,
        [this](const Result<queries::SynchronizedStandbySlotsUpdate> &change) {
            if (!change || !change->isNeeded || !m_pollTimer.isActive())
                return;
            const QString &names = change->slotNames;
            m_localSession.runQuery(names.isEmpty()
                    ? u"ALTER SYSTEM RESET synchronized_standby_slots;"_s
                    : u"ALTER SYSTEM SET synchronized_standby_slots = %1;"_s.arg(names),
                5s, [this](const Result<QStringList> &written) {
                    // A reload with an unreadable postgresql.auto.conf ends synchronous
                    // replication.
                    if (written && m_pollTimer.isActive())
                        m_localSession.runQuery(
                            u"SELECT pg_reload_conf();"_s, 5s, [](const auto &) {});
                });
        });
}

} // namespace clustd::drivers
