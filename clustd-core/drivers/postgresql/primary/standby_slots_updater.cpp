#include "drivers/postgresql/primary/standby_slots_updater.h"

#include "drivers/postgresql/sql/shared_sql.h"

#include <algorithm>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kStandbySlotsPollInterval = 500ms;

} // namespace

QString chooseStandbySlots(
    const QList<queries::ReplicaSlotUse::Stream> &streams, const CommitRule &rule)
{
    QStringList slotNames;
    QStringList applicationNames;
    for (const queries::ReplicaSlotUse::Stream &stream : streams) {
        slotNames += stream.slotName;
        applicationNames += stream.applicationName;
    }
    const auto streamingMembers = std::ranges::count_if(rule.members, [&](const QString &member) {
        return applicationNames.contains(truncateToIdentifierLength(member));
    });
    return std::cmp_less(streamingMembers, rule.requiredAckCount)
        ? queries::kAwaitingReplicasSlot.toString()
        : slotNames.join(u", "_s);
}

StandbySlotsUpdater::StandbySlotsUpdater(
    SqlSession &server, std::function<CommitRule()> ruleInForce, QObject *parent)
    : QObject(parent)
    , m_localSession(server)
    , m_ruleInForce(std::move(ruleInForce))
    , m_pollTimer(this)
{
    connect(&m_pollTimer, &QTimer::timeout, this, &StandbySlotsUpdater::poll);
}

void StandbySlotsUpdater::startPolling()
{
    m_pollTimer.start(kStandbySlotsPollInterval);
    poll();
}

void StandbySlotsUpdater::poll()
{
    if (!m_pollTimer.isActive())
        return;
    m_localSession.runQuery(
        queries::replicaSlotUse(), 5s, [this](const Result<queries::ReplicaSlotUse> &use) {
            if (!use || !m_pollTimer.isActive()
                || !queries::namesOnlyReplicaSlots(use->synchronizedStandbySlots))
                return;
            const QString names = chooseStandbySlots(use->streams, m_ruleInForce());
            if (names == use->synchronizedStandbySlots)
                return;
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
