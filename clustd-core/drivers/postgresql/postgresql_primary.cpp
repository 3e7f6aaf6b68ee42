// A replica becomes the primary, or a primary goes on.

#include "drivers/postgresql/postgresql_driver.h"
#include "drivers/postgresql/shared_sql.h"
#include "util/log_categories.h"

#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kPromotionPollInterval = 10ms;
constexpr Duration kBlockingQueryGrace = 100ms; ///< So long they may hold up a promotion

/// A server that archives renames the last WAL file of its former timeline to NAME.partial. After
/// two promotions within one file, it then cannot send the end of the timeline before that, and a
/// replica that was away asks for ever. So the file is there under its own name too, marked as
/// archived. No link: the server would reuse both names, and write to one file by them.
constexpr auto kKeepPartialWalScript = R"(cd "$1" && for f in *.partial; do
    n=${f%.partial}
    [ -e "$f" ] && [ ! -e "$n" ] || continue
    cp "$f" xlogtemp.clustd && sync xlogtemp.clustd && touch "archive_status/$n.done" &&
        mv xlogtemp.clustd "$n"
done)";

} // namespace

void PostgresqlDriver::promote()
{
    m_isRebuildRequested = false; // These data are the cluster's now.
    setStep(Step::Promoting);
    beginPromotion();
}

void PostgresqlDriver::beginPromotion()
{
    readPosition(inStep([this](const std::optional<Position> &position) {
        if (!position) // Right after its start it reads what lies on disk.
            scheduleInStep(kPromotionPollInterval, [this] { beginPromotion(); });
        else if (position->isPaused)
            compareSettings([this, position](bool isTooSmall) {
                if (isTooSmall) // Its promotion would end it.
                    relaunch(u"the former primary had larger settings"_s);
                else
                    promoteFrom(*position);
            });
        else
            promoteFrom(*position);
    }));
}

/// The new mastership is noted first: what is written from now on belongs to it, even if the power
/// fails before the data say so.
void PostgresqlDriver::promoteFrom(const Position &position)
{
    WriteHistory history = position.history;
    if (history.last() != m_activation.token)
        history.add({m_activation.token, position.end});
    m_memory.record(CopyMemory::Role::Primary, m_controlData->system, history);
    (void)m_dataDirectory.endRestore(); // Of a replica that an earlier release has started
    m_localSession.ask(commitRuleUpdateSql() + u"SELECT pg_promote(false);"_s,
        config().timeouts.check, inStep([this](const Result<QStringList> &result) {
            if (result)
                awaitPromotion(clusterNow() + config().timeouts.start);
            else
                fail(u"cannot be promoted: "_s + result.error().text(), lastFatalLogLine());
        }));
}

/// A server that reloads its configuration while it is promoted takes wal_retrieve_retry_interval
/// longer.
QString PostgresqlDriver::commitRuleUpdateSql()
{
    const QString rule = SynchronousStandbys::standbyNamesFor(m_commitRule);
    const bool isPresent = std::exchange(m_appliedStandbyNames, rule) == rule;
    return isPresent ? QString() : SynchronousStandbys::applySql(rule);
}

/// Queries of readers end where they hold it up: PostgreSQL would let them, for up to
/// max_standby_streaming_delay.
void PostgresqlDriver::awaitPromotion(Instant until)
{
    const Instant now = clusterNow();
    const bool isGraceOver = now >= until - config().timeouts.start + kBlockingQueryGrace;
    const QString end = isGraceOver ? endQueries() + u';' : QString();
    m_localSession.ask(afterStatements(end, queries::isInRecovery()), config().timeouts.check,
        inStep([this, until](const Result<bool> &isInRecovery) {
            const bool isPastDeadline = clusterNow() >= until;
            if (!isInRecovery)
                fail(isInRecovery.error().text(), lastFatalLogLine());
            else if (!*isInRecovery)
                recordTenure();
            else if (isPastDeadline && !isGettingOn())
                fail(u"is still a replica"_s);
            else
                scheduleInStep(kPromotionPollInterval, [=, this] {
                    awaitPromotion(isPastDeadline ? clusterNow() + config().timeouts.start : until);
                });
        }));
}

/// The first write of this mastership: by it every copy knows whose data it has. Nobody waits for
/// the replicas here; whoever writes next does.
void PostgresqlDriver::recordTenure()
{
    m_localSession.ask(afterStatements(commitRuleUpdateSql(), queries::tenureStart()),
        config().timeouts.check, inStep([this](const Result<queries::TenureStart> &tenure) {
            if (!tenure) {
                fail(tenure.error().text(), lastFatalLogLine());
                return;
            }
            // All is replayed, so the data know it best.
            const Term token = m_activation.token;
            WriteHistory history = tenure->history;
            if (history.last() == Term{}) // Somebody may have dropped the role that keeps it.
                history = m_memory.historyOf(m_controlData->system);
            if (history.last() != token)
                history.add({token, tenure->position});
            m_localSession.ask(ReplicationRole::noting(history), config().timeouts.check,
                inStep([this, history](const Result<QStringList> &written) {
                    if (!written) {
                        fail(written.error().text(), lastFatalLogLine());
                        return;
                    }
                    m_memory.record(CopyMemory::Role::Primary, m_controlData->system, history);
                    m_memory.setDivergence({});
                    m_memory.clearPositionBeforeRepair();
                    if (!restartWithOwnSettings())
                        enterPrimaryRole();
                }));
        }));
}

/// A replica must run with settings as large as its primary's. If each promoted replica kept them,
/// they could never be lowered again. It has no clients yet, so this restart costs the least.
bool PostgresqlDriver::restartWithOwnSettings()
{
    // With fewer prepared transactions than its data hold, the server would not start.
    if (!m_hasRaisedSettings || !m_serverOptions.filter(u"max_prepared_transactions="_s).isEmpty()
        || std::exchange(m_ownSettingsRestartToken, m_activation.token) == m_activation.token)
        return false;
    qCInfo(lcDrivers).noquote() << config().name
            + u": it runs with the larger settings of the former primary -> restart it with its own"_s;
    m_isRestartingWithOwnSettings = true;
    detachFromServer();
    setStep(Step::Repairing);
    ExecDriver::stop(m_activation, whenOperationEnds([this](const Outcome &) { prepareStart(); }));
    return true;
}

void PostgresqlDriver::enterPrimaryRole()
{
    const bool isNew = !m_isResumed || m_isRestartingWithOwnSettings;
    m_isResumed = m_isRestartingWithOwnSettings = false;
    if (!std::exchange(m_settingsAlarmText, {}).isEmpty())
        Q_EMIT alarmed(u"settings-differ"_s, {});
    setStep(Step::Primary);
    m_followedConninfo.clear();
    reportRepairTrouble({});
    finishAction(Outcome::ok());
    m_replicationRole.begin(m_memory.historyOf(m_controlData->system));
    // Before a checkpoint, a copy that was rewound could not start.
    m_slowSession.ask(
        u"CHECKPOINT;"_s, 1h, inStep([this](const auto &) { m_repair.removeLeftovers(); }));
    m_auxiliaryTool.cancel();
    m_auxiliaryTool.start(
        toolSpec({u"/bin/sh"_s, u"-c"_s, QString::fromLatin1(kKeepPartialWalScript), u"sh"_s,
            m_dataDirectory.path() + u"/pg_wal"_s}),
        u"cp"_s, 10min, [](const auto &) {});
    recordMasterPort(settings().port);
    if (!m_slotName.isEmpty())
        m_failoverSlots.begin();
    m_serverWatch.begin(true);
    // The rule may have changed since it was written for this server.
    if (const QString statements = commitRuleUpdateSql(); !statements.isEmpty())
        m_localSession.ask(statements, config().timeouts.check, [](const auto &) {});
    if (isNew)
        m_synchronousStandbys.begin();
    else
        m_synchronousStandbys.resume();
}

} // namespace clustd::drivers
