#include "drivers/postgresql/primary/synchronous_standbys.h"

#include "drivers/postgresql/primary/commit_wait.h"
#include "drivers/postgresql/sql/shared_sql.h"
#include "util/log_categories.h"

#include <QRegularExpression>

#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kReplicaPollInterval = 100ms;
constexpr std::chrono::milliseconds kStandbyNamesPollInterval = 20ms;
constexpr Duration kQueryTimeout = 5s;
constexpr Duration kStandbyNamesReloadTimeout = 1s;
constexpr Duration kCheckpointTimeout = 1h;

} // namespace

SynchronousStandbys::SynchronousStandbys(
    SqlSession &localSession, SqlSession &slowSession, QString driver, QObject *parent)
    : QObject(parent)
    , m_localSession(localSession)
    , m_longRunningQuerySession(slowSession)
    , m_driverName(std::move(driver))
    , m_pollTimer(this)
{
    connect(&m_pollTimer, &QTimer::timeout, this, &SynchronousStandbys::pollReplicas);
}

QString SynchronousStandbys::formatStandbyNames(const CommitRule &rule)
{
    QStringList names;
    for (const QString &machine : rule.members)
        names += truncateToIdentifierLength(machine);
    return rule.isSynchronous()
        ? u"ANY %1 (\"%2\")"_s.arg(rule.requiredAckCount).arg(names.join(u"\", \""_s))
        : QString();
}

bool SynchronousStandbys::isFormattedByClustd(const QString &value)
{
    static const QRegularExpression form(u"^ANY \\d+ \\((\"[^\"]+\"(, )?)+\\)$"_s);
    return form.match(value).hasMatch();
}

QString SynchronousStandbys::buildStandbyNamesSql(const QString &names)
{
    return u"ALTER SYSTEM SET synchronous_standby_names = %1; SELECT pg_reload_conf(); "_s.arg(
        sqlLiteral(names));
}

/// A needless reload would delay a running promotion by wal_retrieve_retry_interval.
QString SynchronousStandbys::standbyNamesUpdateSql()
{
    const QString rule = formatStandbyNames(m_synchronousCommitRule);
    const bool isPresent = std::exchange(m_appliedStandbyNames, rule) == rule;
    return isPresent ? QString() : buildStandbyNamesSql(rule);
}

void SynchronousStandbys::setCommitRule(const CommitRule &rule)
{
    const CommitRule before = std::exchange(m_synchronousCommitRule, rule);
    if (before == rule)
        return;
    // When synchronous replication is turned on, commits always start out waiting for replicas. Any
    // earlier approval to commit alone (D4) is no longer valid.
    const bool doCommitsWait = m_doCommitsWaitForReplicas || !before.isSynchronous();
    if (!m_isPrimary) {
        m_doCommitsWaitForReplicas = doCommitsWait;
        return;
    }
    m_hasServerLoadedStandbyNames = false;
    restartAlarmDelay();
    m_pollTimer.start(kReplicaPollInterval);
    m_doCommitsWaitForReplicas = doCommitsWait;
    setCommitsWaitForReplicas(doCommitsWait);
}

void SynchronousStandbys::startForNewTenure()
{
    m_wasEverStarted = true;
    m_doCommitsWaitForReplicas = true;
    m_lastCaughtUpReport = {m_lastCaughtUpReport.sequenceNumber + 1, {}};
    Q_EMIT caughtUpReplicasReported(m_lastCaughtUpReport);
    resumeAfterServerRestart();
}

void SynchronousStandbys::resumeAfterServerRestart()
{
    // A configuration reload can create this object in the middle of a tenure. Treat that case as a
    // new tenure, because the object does not know whether the primary may commit alone.
    if (!m_wasEverStarted) {
        startForNewTenure();
        return;
    }
    m_isPrimary = true;
    m_commitProgress = {};
    m_stalledReplicas = {};
    if (!m_synchronousCommitRule.isSynchronous())
        return;
    m_commitsLastUnblockedAt = clusterNow();
    m_areStandbyNamesLoaded = m_hasServerLoadedStandbyNames = false;
    m_pollTimer.start(kReplicaPollInterval);
    if (m_appliedStandbyNames == wantedStandbyNames())
        awaitStandbyNamesLoaded(clusterNow() + kStandbyNamesReloadTimeout);
    else // The rule has changed during the start or the promotion.
        setCommitsWaitForReplicas(m_doCommitsWaitForReplicas);
}

void SynchronousStandbys::stop()
{
    m_isPrimary = false;
    m_pollTimer.stop();
    ++m_queryGeneration;
    if (std::exchange(m_isCommitsBlockedAlarmRaised, false))
        Q_EMIT commitsBlockedChanged(false);
}

void SynchronousStandbys::setCommitsWaitForReplicas(bool doCommitsWait)
{
    const bool before = std::exchange(m_doCommitsWaitForReplicas, doCommitsWait);
    m_areStandbyNamesLoaded = false;
    m_synchronousCommitStartLsn.reset();
    ++m_queryGeneration;
    m_localSession.runQuery(buildStandbyNamesSql(wantedStandbyNames()), kQueryTimeout,
        [this, before, generation = m_queryGeneration](const Result<QStringList> &result) {
            if (generation != m_queryGeneration)
                return;
            // A write that has timed out may still reach the file, where any reload would activate
            // it, so it is undone. The next poll tries again.
            if (!result && m_doCommitsWaitForReplicas != before) {
                m_doCommitsWaitForReplicas = before;
                setCommitsWaitForReplicas(before);
            } else {
                awaitStandbyNamesLoaded(clusterNow() + kStandbyNamesReloadTimeout);
            }
            if (!result && !wantedStandbyNames().isEmpty())
                Q_EMIT standbyNamesWriteFailed();
        });
}

/// Polls until the server has loaded `synchronous_standby_names`, then requests a checkpoint if
/// commits must wait for replicas. PostgreSQL enforces the setting only after its checkpointer
/// process has loaded it. A completed checkpoint proves that this has happened.
/// @param until if a check after this time finds another value, clustd writes the setting again.
void SynchronousStandbys::awaitStandbyNamesLoaded(Instant until)
{
    const quint64 generation = ++m_queryGeneration;
    m_synchronousCommitStartLsn.reset();
    const Query<bool> query
        = queries::doSettingsMatch({{u"synchronous_standby_names"_s, wantedStandbyNames()}});
    const auto checkAgain = [this, generation, until] {
        QTimer::singleShot(kStandbyNamesPollInterval, this, [this, generation, until] {
            if (generation == m_queryGeneration)
                awaitStandbyNamesLoaded(until);
        });
    };
    const bool isOverdue = clusterNow() >= until;
    // Each server process reloads at a time of its own. Only the session of pollReplicas() can tell
    // from when on the polls must show the new value.
    m_localSession.runQuery(query, kQueryTimeout,
        [this, generation, checkAgain, isOverdue](const Result<bool> &isApplied) {
            if (generation != m_queryGeneration)
                return;
            if (!isApplied || !*isApplied) {
                if (isApplied && isOverdue)
                    restoreStandbyNames();
                else
                    checkAgain();
                return;
            }
            m_areStandbyNamesLoaded = m_hasServerLoadedStandbyNames = true;
            if (!m_doCommitsWaitForReplicas || !m_synchronousCommitRule.isSynchronous())
                return;
            m_longRunningQuerySession.runQuery(queries::checkpointAndReadPosition(),
                kCheckpointTimeout, [this, generation, checkAgain](const Result<quint64> &end) {
                    if (generation != m_queryGeneration)
                        return;
                    if (end)
                        m_synchronousCommitStartLsn = *end;
                    else // Only a completed checkpoint proves that commits now wait for replicas.
                        checkAgain();
                });
        });
}

void SynchronousStandbys::restoreStandbyNames()
{
    // The server's `synchronous_standby_names` differs from the intended value. If the server has
    // never had the intended value, the cause is a new commit rule, not a change outside clustd. In
    // that case, write the value without a warning.
    if (!m_hasServerLoadedStandbyNames) {
        setCommitsWaitForReplicas(m_doCommitsWaitForReplicas);
        return;
    }
    qCWarning(lcDrivers).noquote()
        << u"%1: synchronous_standby_names was changed outside clustd -> restore it"_s.arg(
               m_driverName);
    setCommitsWaitForReplicas(m_doCommitsWaitForReplicas);
    Q_EMIT standbyNamesSettingRestored();
}

void SynchronousStandbys::pollReplicas()
{
    m_localSession.runQuery(queries::streamingStatus(), kQueryTimeout,
        [this](const Result<queries::StreamingStatus> &standbys) {
            if (standbys && m_pollTimer.isActive())
                handleReplicaStates(*standbys);
        });
}

void SynchronousStandbys::handleReplicaStates(const queries::StreamingStatus &standbys)
{
    if (m_areStandbyNamesLoaded
        && !m_synchronousCommitRule.isSynchronous()) { // Synchronous replication has ended.
        m_pollTimer.stop();
        updateCommitsBlockedAlarm(true);
        m_lastCaughtUpReport = {m_lastCaughtUpReport.sequenceNumber + 1, {}};
        Q_EMIT caughtUpReplicasReported(m_lastCaughtUpReport);
        return;
    }
    if (m_areStandbyNamesLoaded && standbys.synchronousStandbyNames != wantedStandbyNames()) {
        restoreStandbyNames();
        return;
    }
    // A primary that may commit alone should not wait until PostgreSQL gives up on a replica.
    const ReplicaSummary replicas
        = summarizeReplicas(m_stalledReplicas.filter(standbys, clusterNow()),
            m_synchronousCommitRule.members, m_synchronousCommitStartLsn);
    updateCommitsBlockedAlarm(
        m_commitProgress.update(standbys, m_synchronousCommitRule, clusterNow()));
    const CommitRule obeyed = m_synchronousCommitStartLsn ? m_synchronousCommitRule : CommitRule();
    if (replicas.caughtUpMachines != m_lastCaughtUpReport.caughtUpMachines
        || obeyed != m_lastCaughtUpReport.enforcedCommitRule) {
        m_lastCaughtUpReport
            = {m_lastCaughtUpReport.sequenceNumber + 1, replicas.caughtUpMachines, obeyed};
        Q_EMIT caughtUpReplicasReported(m_lastCaughtUpReport);
    }
    const CommitWaitStep step
        = nextCommitWaitStep({.areCommitsSynchronous = m_doCommitsWaitForReplicas,
            .areReplicasNearlyCaughtUp
            = replicas.nearlyCaughtUpMachines.size() >= m_synchronousCommitRule.requiredAckCount,
            .latestReplicaReportNumber = m_lastCaughtUpReport.sequenceNumber,
            .approvedReplicaReportNumber = m_reportApprovedForCommitAlone});
    if (step == CommitWaitStep::NoChange)
        return;
    const bool isBack = step == CommitWaitStep::WaitForReplicas;
    qCInfo(lcDrivers).noquote() << m_driverName
            + (isBack
                    ? u": enough replicas are back -> commits wait for them again"_s
                    : u": too few replicas have the data, and no other machine can become master "
                      u"-> "
                      u"synchronous replication is suspended; commits are on this machine only"_s);
    setCommitsWaitForReplicas(isBack);
}

void SynchronousStandbys::restartAlarmDelay()
{
    if (!m_isCommitsBlockedAlarmRaised)
        m_commitsLastUnblockedAt = clusterNow();
}

/// Emits commitsBlockedChanged() when commits become blocked by missing replicas, and when they are
/// unblocked. The operator needs this alarm, because to clients the database just appears to hang.
void SynchronousStandbys::updateCommitsBlockedAlarm(bool doCommitsComplete)
{
    const Instant now = clusterNow();
    if (doCommitsComplete || !m_doCommitsWaitForReplicas)
        m_commitsLastUnblockedAt = now;
    const bool isDelayed = now - m_commitsLastUnblockedAt >= kCommitsBlockedAlarmDelay;
    if (std::exchange(m_isCommitsBlockedAlarmRaised, isDelayed) != isDelayed)
        Q_EMIT commitsBlockedChanged(isDelayed);
}

} // namespace clustd::drivers
