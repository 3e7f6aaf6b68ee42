// Health checks and periodic monitoring of the running server.

#include "drivers/postgresql/postgresql_driver.h"
#include "drivers/processes/process_table.h"

#include <algorithm>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

void PostgresqlDriver::checkStart(const Activation & /*activation*/, Done done)
{
    // A start may take hours, during which the cluster lacks this replica.
    m_follower.lag().setNotStreamingReason(m_sessionRefusal.isEmpty()
            ? u"the server here is still starting; see its log"_s
            : m_sessionRefusal);
    m_follower.lag().updateStreamingAlarm(false);
    const auto server = m_server.directory().readPostmasterInfo();
    if (!server || !server->isAcceptingConnections || server->pid != servicePid())
        return reportLater(done, Outcome::failed(u"the server does not accept connections yet"_s));
    pointSessionsAtServer(*server);
    if (m_activation.isOfMaster())
        return reportLater(done, Outcome::ok());
    // A server on a full disk starts, but refuses every session. It cannot be queried for its
    // position, and cannot be told to replicate, so it votes as one that has not started (D15).
    m_server.query(
        u"SELECT 1;"_s, m_actions.bindToStep([this, done](const Result<QStringList> &rows) {
            const QString refusal
                = rows ? QString() : u"the server accepts no session: "_s + rows.error().text();
            if (std::exchange(m_sessionRefusal, refusal) != refusal)
                Q_EMIT rowChanged();
            // The launch continues, but the health check decides from now on when to restart.
            if (!rows)
                m_actions.finish(Outcome::ok());
            done(rows ? Outcome::ok() : Outcome::failed(refusal));
        }));
}

void PostgresqlDriver::pointSessionsAtServer(const DataDirectory::PostmasterInfo &server)
{
    const ChildSpec spec = m_server.psqlSpec(u"host='%1' port=%2 user='%3'"_s.arg(
        server.socketDirectory, QString::number(server.port), m_server.userName()));
    m_server.session().setPsqlCommand(spec);
    m_server.slowSession().setPsqlCommand(spec);
    m_moveLossScan.setPsqlCommand(spec);
    m_connectionProbe.setTarget({spec, servicePid(),
        u"%1/.s.PGSQL.%2"_s.arg(server.socketDirectory, QString::number(server.port))});
}

/// Checks the health of a running replica or primary by querying it. In every other state the check
/// passes, even while the driver restarts the server, for example after pg_rewind. A restart that
/// hangs is detected by `timeouts.start` instead. Only a starting replica that refuses sessions
/// fails.
void PostgresqlDriver::check(const Activation &activation, Done done)
{
    if (!m_actions.isServerUp()) {
        if (m_actions.step() == Step::StoppedUntilMasterKnown && isUnmanagedServerRunning())
            stopUnmanagedServer(clusterNow() + config().timeouts.stop, [this] { prepareStart(); });
        if (m_actions.step() == Step::StoppedUntilMasterKnown
            || (m_actions.step() == Step::StoppedOrFailed && !m_database.hasUsableData()))
            m_follower.lag().updateStreamingAlarm(false);
        reportLater(
            done, m_sessionRefusal.isEmpty() ? Outcome::ok() : Outcome::failed(m_sessionRefusal));
        return;
    }
    if (m_connectionProbe.isPostmasterHung())
        return failHungServer(done);
    m_server.query(queries::replicationProgress(),
        [this, isOfMaster = activation.isOfMaster(), askedAt = ticksNow(), done](
            const Result<queries::ReplicationProgress> &row) {
            if (!row) {
                detectCrash();
                done(Outcome::failed(row.error().text()));
                return;
            }
            m_shutdownStallMonitor.recordServerUp(askedAt);
            if (m_actions.step() == Step::RunningAsPrimary)
                m_crashRecoveryMonitor.recordPrimaryUp();
            if (m_actions.isServerUp())
                m_connectionProbe.start(config().timeouts.check);
            onReplicationProgress(*row);
            if (isOfMaster && row->isReplica)
                done(Outcome::failed(u"the server is a replica"_s));
            else if (isOfMaster && m_server.areWritesStalled(row->receivedPosition))
                done(Outcome::failed(m_server.disk().hangDescription()));
            else
                done(Outcome::ok());
        });
}

void PostgresqlDriver::detectCrash()
{
    if (m_actions.step() != Step::RunningAsPrimary)
        return;
    m_crashRecoveryMonitor.detectCrash();
    if (m_crashRecoveryMonitor.isProgressing())
        m_connectionProbe.stop(); // The next check that passes starts it again.
}

/// Treats the server as crashed, because only SIGKILL will end it. During a pause, only the check
/// fails, since an operator may be debugging the server.
void PostgresqlDriver::failHungServer(const Done &done)
{
    const QString why = u"the postmaster hangs: it has started no backend for %1 s"_s.arg(
        PostmasterWatch::kHangTimeout.count());
    reportLater(done, Outcome::failed(why));
    if (isPaused())
        return;
    m_isPostmasterHung = true;
    Q_EMIT ended(why, {});
}

void PostgresqlDriver::onReplicationProgress(const queries::ReplicationProgress &row)
{
    m_follower.recordProgress(row);
    m_persistentState.generation().recordProgress(
        m_server.directory(), std::max(row.receivedPosition, row.replayedPosition), clusterNow());
    m_commitProtection.recordReceivedLsn(quint64(row.receivedPosition));
    m_server.restoreHbaRulesIfFileChanged();
    if (m_actions.step() != Step::RunningAsReplica)
        return;
    if (!row.isReplica)
        onUnexpectedPromotion();
    else if (isServerDirectoryHidden())
        restartServer(u"other data were mounted over the running server's directory"_s);
    else if (row.isReplayPaused || m_areLimitsRaisedToMatchPrimary
        || !m_settingsMismatchMessage.isEmpty())
        restartIfLimitsBelowPrimary();
}

/// Handles a replica that someone has promoted without clustd. It is restarted as a replica, so
/// that there is no second primary. While the cluster is paused, only an alarm is raised.
void PostgresqlDriver::onUnexpectedPromotion()
{
    if (isPaused()) {
        Q_EMIT alarmed(u"second-primary"_s,
            u"somebody has promoted the replica here, and it is accepting writes, which will be "
            u"DISCARDED -> clustd makes it a replica again when the pause ends"_s);
        return;
    }
    restartServer(u"somebody has promoted the replica here"_s);
    Q_EMIT alarmed(u"second-primary"_s, {});
}

} // namespace clustd::drivers
