#include "drivers/postgresql/synchronous_standbys.h"

#include "drivers/postgresql/commit_wait.h"
#include "drivers/postgresql/shared_sql.h"
#include "util/log_categories.h"

#include <QRegularExpression>

#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kReplicaPollInterval = 100ms;
constexpr std::chrono::milliseconds kSettingPollInterval = 20ms;
constexpr Duration kQueryTimeout = 5s;
constexpr Duration kReloadTimeout = 1s;
constexpr Duration kCheckpointTimeout = 1h;
/// How long commits may be blocked by missing replicas before an alarm is raised. Replicas normally
/// connect to a new primary in less than this time.
constexpr Duration kCommitDelayAlarmAfter = 5s;

} // namespace

SynchronousStandbys::SynchronousStandbys(
    PsqlSession &localSession, PsqlSession &slowSession, QString driver, QObject *parent)
    : QObject(parent)
    , m_localSession(localSession)
    , m_slowSession(slowSession)
    , m_driverName(std::move(driver))
    , m_pollTimer(this)
{
    connect(&m_pollTimer, &QTimer::timeout, this, &SynchronousStandbys::pollReplicas);
}

QString SynchronousStandbys::standbyNamesFor(const CommitRule &rule)
{
    QStringList names;
    for (const QString &machine : rule.members)
        names += truncatedServerName(machine);
    return rule.isSynchronous()
        ? u"ANY %1 (\"%2\")"_s.arg(rule.requiredAckCount).arg(names.join(u"\", \""_s))
        : QString();
}

bool SynchronousStandbys::isSetByClustd(const QString &value)
{
    static const QRegularExpression form(u"^ANY \\d+ \\((\"[^\"]+\"(, )?)+\\)$"_s);
    return form.match(value).hasMatch();
}

QString SynchronousStandbys::applySql(const QString &names)
{
    return u"ALTER SYSTEM SET synchronous_standby_names = %1; SELECT pg_reload_conf(); "_s.arg(
        sqlLiteral(names));
}

void SynchronousStandbys::setRule(const CommitRule &rule)
{
    const CommitRule before = std::exchange(m_rule, rule);
    if (before == rule)
        return;
    // When replication changes from asynchronous to synchronous, commits must wait for replicas. An
    // approval to commit alone (D4) from an earlier synchronous period is no longer valid.
    const bool doCommitsWait = m_doCommitsWaitForReplicas || !before.isSynchronous();
    if (!m_isPrimary) {
        m_doCommitsWaitForReplicas = doCommitsWait;
        return;
    }
    m_wereStandbyNamesEverLoaded = false;
    m_commitsLastUnblockedAt = clusterNow();
    m_pollTimer.start(kReplicaPollInterval);
    m_doCommitsWaitForReplicas = doCommitsWait;
    applyStandbyNames(doCommitsWait);
}

void SynchronousStandbys::begin()
{
    m_wasBeginCalled = true;
    m_doCommitsWaitForReplicas = true;
    m_lastReport = {m_lastReport.sequenceNumber + 1, {}};
    Q_EMIT copiesSeen(m_lastReport);
    resume();
}

void SynchronousStandbys::resume()
{
    // If begin() was never called, this object was created by a configuration reload. Start from
    // scratch, so that commits wait for replicas even if they did not before the reload.
    if (!m_wasBeginCalled) {
        begin();
        return;
    }
    m_isPrimary = true;
    if (!m_rule.isSynchronous())
        return;
    m_commitsLastUnblockedAt = clusterNow();
    m_areStandbyNamesLoaded = m_wereStandbyNamesEverLoaded = false;
    m_pollTimer.start(kReplicaPollInterval);
    awaitStandbyNamesLoaded(clusterNow() + kReloadTimeout);
}

void SynchronousStandbys::end()
{
    m_isPrimary = false;
    m_pollTimer.stop();
    ++m_generation;
    if (std::exchange(m_isDelayReported, false))
        Q_EMIT delayed(false);
}

void SynchronousStandbys::applyStandbyNames(bool doCommitsWait)
{
    const bool before = std::exchange(m_doCommitsWaitForReplicas, doCommitsWait);
    m_areStandbyNamesLoaded = false;
    m_synchronousSinceWalPosition.reset();
    ++m_generation;
    m_localSession.ask(applySql(wantedStandbyNames()), kQueryTimeout,
        [this, before, generation = m_generation](const Result<QStringList> &result) {
            if (generation != m_generation)
                return;
            if (!result)
                m_doCommitsWaitForReplicas = before; // The next poll tries again.
            awaitStandbyNamesLoaded(clusterNow() + kReloadTimeout);
        });
}

/// Waits until the server has loaded `synchronous_standby_names`, then runs a checkpoint. Commits
/// wait for replicas only once the checkpointer process has seen the new value, and a running
/// checkpoint can delay that. The end of a new checkpoint proves that the checkpointer has seen it.
/// @param until if the server does not have the value by this deadline, the value is written again
void SynchronousStandbys::awaitStandbyNamesLoaded(Instant until)
{
    const quint64 generation = ++m_generation;
    m_synchronousSinceWalPosition.reset();
    const Query<bool> query
        = queries::hasSettings({{u"synchronous_standby_names"_s, wantedStandbyNames()}});
    m_slowSession.ask(
        query, kQueryTimeout, [this, generation, until](const Result<bool> &isApplied) {
            if (generation != m_generation)
                return;
            if (!isApplied || !*isApplied) {
                QTimer::singleShot(kSettingPollInterval, this, [this, generation, until] {
                    if (generation != m_generation)
                        return;
                    if (clusterNow() < until)
                        awaitStandbyNamesLoaded(until);
                    else
                        restoreStandbyNames();
                });
                return;
            }
            m_areStandbyNamesLoaded = m_wereStandbyNamesEverLoaded = true;
            if (!m_doCommitsWaitForReplicas || !m_rule.isSynchronous())
                return;
            m_slowSession.ask(queries::checkpoint(), kCheckpointTimeout,
                [this, generation, until](const Result<quint64> &end) {
                    if (generation != m_generation)
                        return;
                    if (end)
                        m_synchronousSinceWalPosition = *end;
                    else
                        // Retry the checkpoint. Until one succeeds, no replica is reported as
                        // having all commits.
                        QTimer::singleShot(kSettingPollInterval, this, [this, generation, until] {
                            if (generation == m_generation)
                                awaitStandbyNamesLoaded(until);
                        });
                });
        });
}

void SynchronousStandbys::restoreStandbyNames()
{
    // If the server has never loaded the intended value, nobody has changed it outside clustd. The
    // value differs only because the commit rule has changed since the server started, so write it
    // without a warning.
    if (!m_wereStandbyNamesEverLoaded) {
        applyStandbyNames(m_doCommitsWaitForReplicas);
        return;
    }
    qCWarning(lcDrivers).noquote()
        << u"%1: synchronous_standby_names is not as clustd has set it -> set it again"_s.arg(
               m_driverName);
    applyStandbyNames(m_doCommitsWaitForReplicas);
    Q_EMIT restored();
}

void SynchronousStandbys::pollReplicas()
{
    m_localSession.ask(
        queries::standbys(), kQueryTimeout, [this](const Result<queries::Standbys> &standbys) {
            if (standbys && m_pollTimer.isActive())
                handleReplicaStates(*standbys);
        });
}

void SynchronousStandbys::handleReplicaStates(const queries::Standbys &standbys)
{
    if (m_areStandbyNamesLoaded && !m_rule.isSynchronous()) { // Synchronous replication has ended.
        m_pollTimer.stop();
        updateDelayAlarm(true);
        m_lastReport = {m_lastReport.sequenceNumber + 1, {}};
        Q_EMIT copiesSeen(m_lastReport);
        return;
    }
    if (m_areStandbyNamesLoaded && standbys.synchronousNames != wantedStandbyNames()) {
        restoreStandbyNames();
        return;
    }
    const ReplicaSummary replicas
        = summarizeReplicas(standbys, m_rule.members, m_synchronousSinceWalPosition);
    updateDelayAlarm(replicas.isAnyNearlyCaughtUp);
    const CommitRule obeyed = m_synchronousSinceWalPosition ? m_rule : CommitRule();
    if (replicas.caughtUpMachines != m_lastReport.caughtUpMachines
        || obeyed != m_lastReport.enforcedCommitRule) {
        m_lastReport = {m_lastReport.sequenceNumber + 1, replicas.caughtUpMachines, obeyed};
        Q_EMIT copiesSeen(m_lastReport);
    }
    const CommitWaitStep step
        = nextCommitWaitStep({.areCommitsSynchronous = m_doCommitsWaitForReplicas,
            .isAnyReplicaNearlyCaughtUp = replicas.isAnyNearlyCaughtUp,
            .latestReplicaReportSequence = m_lastReport.sequenceNumber,
            .commitAloneReportSequence = m_reportNumberAllowingUnreplicatedCommits});
    if (step == CommitWaitStep::NoChange)
        return;
    const bool isBack = step == CommitWaitStep::WaitForReplicas;
    qCInfo(lcDrivers).noquote() << m_driverName
            + (isBack
                    ? u": a replica is back -> commits wait for it again"_s
                    : u": no replica has the data, and no other machine can become master -> "
                      u"synchronous replication is suspended; commits are on this machine only"_s);
    applyStandbyNames(isBack);
}

/// Emits delayed() when commits become blocked by missing replicas, and when they are unblocked.
/// The operator needs this alarm, because to clients the database just appears to hang.
void SynchronousStandbys::updateDelayAlarm(bool isAnyNearlyCaughtUp)
{
    const Instant now = clusterNow();
    if (isAnyNearlyCaughtUp || !m_doCommitsWaitForReplicas)
        m_commitsLastUnblockedAt = now;
    const bool isDelayed = now - m_commitsLastUnblockedAt >= kCommitDelayAlarmAfter;
    if (std::exchange(m_isDelayReported, isDelayed) != isDelayed)
        Q_EMIT delayed(isDelayed);
}

} // namespace clustd::drivers
