#pragma once

#include "drivers/contract/driver_state_file.h"
#include "drivers/contract/replication.h"
#include "drivers/postgresql/files/alarm_source.h"
#include "drivers/postgresql/files/commit_mark.h"
#include "drivers/postgresql/primary/aged_commits.h"
#include "drivers/postgresql/primary/commit_acknowledgements.h"
#include "drivers/postgresql/sql/sql_session.h"
#include "drivers/processes/tool_run.h"

#include <QTimer>

#include <future>

namespace clustd::drivers {

/// Keeps clustd from destroying acknowledged commits without an operator's consent (D11 of
/// docs/RULES.md). It maintains this machine's CommitMark, and checks it before each repair. This
/// is a second line of defence: it knows nothing of voter sets.
///
/// Thread: the driver chain's. A separate thread writes the file. Owner: the driver.
/// Errors: failed queries and writes are retried. A failed write raises `commit-mark-unsaved`.
class CommitProtection : public AlarmSource
{
    Q_OBJECT
public:
    /// @param localSession a session with the local server
    CommitProtection(
        SqlSession &localSession, const ProcessScope &scope, QString driver, QObject *parent);
    /// Stores a changed mark, and waits a limited time for the disk.
    ~CommitProtection() override;

    void setTopology(const Topology &topology);
    void setSynchronous(bool isSynchronous) { m_isSynchronous = isSynchronous; }

    /// Advances the mark while the local server is the primary of @p tenure.
    /// @param isCommittingAlone returns whether commits without a replica are approved (D4)
    void trackAsPrimary(const QString &systemId, const WriteHistory::Entry &tenure,
        std::function<bool()> isCommittingAlone);
    /// Advances the mark while the local server follows the primary of @p tenure. The caller must
    /// have confirmed that the primary's history contains the local data.
    /// @param psqlToMaster the command that connects to the primary
    void trackAsReplica(
        const QString &systemId, const WriteHistory::Entry &tenure, const ChildSpec &psqlToMaster);
    /// Records how much WAL the replica has. It queries the primary only about WAL beyond the mark.
    void recordReceivedLsn(quint64 position) { m_receivedLsn = position; }
    void stopTracking();

    /// Returns whether @p data may be rewound or replaced, and raises or clears `commits-missing`.
    [[nodiscard]] bool checkDiscard(const DiscardInputs &data);
    /// Drops the mark, because an operator has asked to replace the local data.
    void recordConsent();
    /// Whether the local data are being kept until an operator decides.
    [[nodiscard]] bool isHoldingData() const { return isRaised(QStringLiteral("commits-missing")); }
    [[nodiscard]] const CommitMark &mark() const { return m_mark; }

private:
    void startTracking(const QString &systemId, const WriteHistory::Entry &tenure);
    void adoptClusterNumber();
    void poll();
    void queryLocalPrimary();
    void queryRemotePrimary();
    void advanceMark(const CommitAcknowledgements &acknowledgements, Instant askedAt);
    void startWriteIfChanged();
    void collectWriteResult(Duration timeout);
    void reportHold(const QString &reason);

    SqlSession &m_localSession;
    const QString m_driverName;
    const QString m_localMachine;
    const DriverStateFile m_file;
    Topology m_topology;
    bool m_isSynchronous = false;

    CommitMark m_mark;
    /// The tenure whose commits advance the mark; empty while the mark must stay as it is.
    std::optional<WriteHistory::Entry> m_trackedTenure;
    bool m_hasAdoptedClusterNumber = false; ///< The mark has the number of the tracked tenure.
    std::function<bool()> m_isCommittingAlone; ///< Set on the primary.
    std::optional<ChildSpec> m_psqlToMaster; ///< Set on a replica.
    quint64 m_receivedLsn = 0;
    AgedCommits m_agedCommits; ///< Of the tracked tenure.
    ToolRun m_masterQueryRunner;
    QTimer m_pollTimer;
    quint64 m_pollCount = 0;

    /// The mark that the file has or is being given; empty after a failed write.
    std::optional<CommitMark> m_storedMark;
    std::future<Result<void>> m_pendingWrite;
};

} // namespace clustd::drivers
