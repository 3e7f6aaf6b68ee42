// Stops a replica for a repair, and keeps its vote safe while its server is down (D5, D15).

#include "drivers/postgresql/replica/follower.h"
#include "util/log_categories.h"

#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

/// Stops the server and then repairs its data directory.
/// @param what the reason for the repair, which is logged and shown in an alarm
/// @param repair starts the repair once the server is down; onRepairFinished() is called at its end
void Follower::stopAndRepair(const QString &what, const Continuation &repair)
{
    m_repair.updateSettings(m_server.settings());
    const auto stop = [this, what, repair, term = m_masterWriteHistory.lastEntryTerm()] {
        qCWarning(lcDrivers).noquote()
            << u"%1: %2 -> repair the replica"_s.arg(m_server.driverName(), what);
        reportRepairProblem({what});
        m_control.stopServer([this, repair, term] {
            m_masterProbe.start();
            // The check for lost commits (D11) holds only for the master that was compared.
            if (term == m_topology.fencingToken)
                repair();
            else
                onRepairFinished(false);
        });
    };
    if (m_actions.step() != Step::RunningAsReplica) {
        if (!m_database.findAbsence() && !retryUnlessStored(m_database.checkForReplacedData()))
            return;
        // A machine that never had data has acknowledged no commits, so it votes with an empty
        // position during the repair. A stopped replica has acknowledged at most what the master
        // has.
        std::optional<DataCopy> position;
        if (!m_persistentState.hasEverHadData())
            position = DataCopy();
        else if (!m_database.findAbsence() && m_persistentState.isManagedSystemId(m_masterSystemId))
            position = DataCopy{m_masterWriteHistory.lastEntryTerm(), m_masterWalEnd};
        if (!position || retryUnlessStored(m_persistentState.recordPositionBeforeRepair(*position)))
            stop();
        return;
    }
    // Save the current WAL position. The machine votes with the saved position until the repaired
    // replica has caught up (D5).
    m_database.queryPosition(
        m_actions.bindToStep([this, stop](const std::optional<LocalDataPosition> &position) {
            if (!position)
                return scheduleMasterPoll(kMasterPollRetryDelay);
            if (retryUnlessStored(m_persistentState.recordPositionBeforeRepair(
                    m_database.toReportedPosition(*position))))
                stop();
        }));
}

void Follower::takeBaseBackup(const QString &why, BaseBackupJob::LocalDataState existingData)
{
    if (!retryUnlessStored(m_server.location().claim()))
        return;
    stopAndRepair(why, [this, existingData] {
        m_isRebuilding = std::exchange(m_isRebuildRequested, false);
        m_repair.startBaseBackup(masterEndpoint(), existingData);
    });
}

/// Requests a new base backup. A base backup that is in progress starts over.
void Follower::requestReplicaRebuild()
{
    if (m_actions.step() == Step::RunningAsPrimary || m_actions.step() == Step::Promoting)
        return;
    m_isRebuildRequested = true;
    if (m_repair.isRunning()) {
        m_repair.cancel();
    } else if (m_actions.step() == Step::Launching) {
        // The server is still starting, and may wait forever for WAL that no longer exists. Abort
        // that start. Mark the data as unusable, so that a base backup replaces them.
        if (retryUnlessStored(m_persistentState.markDataUnusable()))
            m_control.abortBlockingWork();
    } else {
        scheduleMasterPoll(0ms);
    }
}

bool Follower::needsMasterProbe() const
{
    if (m_topology.master.isEmpty() || m_topology.master == m_server.machine())
        return false;
    const bool isDown
        = m_actions.step() == Step::Launching || m_actions.step() == Step::StoppedOrFailed;
    return m_repair.isRunning() || (isDown && !m_database.voteBound().position());
}

void Follower::recordVoteBound(const queries::MasterServerState &master)
{
    const Term tenure = master.writeHistory.lastEntryTerm();
    if (tenure != m_topology.fencingToken
        || !m_persistentState.isManagedSystemId(master.systemIdentifier))
        return;
    election::VoteBound &bound = m_database.voteBound();
    bound.recordMasterPosition(
        {tenure, master.flushedPosition}, m_persistentState.lastRecordedTenure());
    // Foreign WAL can end beyond the master's. If this write fails, the higher position is safe.
    if (const auto &position = bound.position())
        (void)m_persistentState.limitPositionBeforeRepairTo({position->token, position->offset});
}

/// The local data may be the best that remain, and an operator can choose them only if they run.
void Follower::cancelRepairIfDataAreIntact()
{
    if (!m_repair.isRunning() || !m_persistentState.hasEverHadData() || !m_database.hasUsableData())
        return;
    qCWarning(lcDrivers).noquote()
        << u"%1: the primary on %2 does not answer -> cancel the repair, and start on the unchanged data"_s
               .arg(m_server.driverName(), m_topology.master);
    m_isRebuildRequested = m_isRebuildRequested || m_isRebuilding;
    reportRepairProblem({});
    m_repair.cancel();
}

/// Continues after a repair. If the driver received a command such as stop during the repair, that
/// command runs now. Otherwise the server starts, provided that its data are usable.
void Follower::onRepairFinished(bool isRepaired)
{
    m_isRebuilding = false;
    if (isRepaired) {
        m_persistentState.recordFinishedRepair(m_masterSystemId, m_masterWriteHistory);
        m_primarySettingsSync.recordAutoConfBaseline(m_topology.master);
        m_database.forgetInspection();
    } else {
        m_wasRewindAttempted = false;
    }
    if (m_actions.hasQueuedAction())
        m_actions.runQueuedAction();
    else if (m_database.hasUsableData())
        m_control.prepareStart();
    else {
        m_actions.setStep(Step::StoppedOrFailed);
        scheduleMasterPoll(0ms);
    }
}

void Follower::reportRepairProblem(const RepairProblem &problem)
{
    Q_EMIT alarmed(u"replica-not-whole"_s, problem.alarm());
}

} // namespace clustd::drivers
