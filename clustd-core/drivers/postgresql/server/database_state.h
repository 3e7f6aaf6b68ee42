#pragma once

#include "drivers/postgresql/files/persistent_replication_state.h"
#include "drivers/postgresql/files/wal_end.h"
#include "drivers/postgresql/server/action_queue.h"
#include "drivers/postgresql/server/local_server.h"
#include "drivers/postgresql/server/start_step.h"
#include "drivers/postgresql/server/wal_origin.h"
#include "drivers/postgresql/sql/replication_queries.h"
#include "election/vote_bound.h"

namespace clustd::drivers {

struct LocalDataPosition
{
    WriteHistory writeHistory;
    quint64 walEndLsn = 0;
    bool isReplayPaused = false; ///< WAL replay is paused.
    bool hasReceivedWalSinceStart = false; ///< The server has received WAL since it started.
    /// With foreign WAL, `writeHistory` is the database's own, and not that of the followed master.
    WalOrigin origin = WalOrigin::Master;
    WalEvidence evidence = {};
};

/// Knows which database the data directory holds and where its WAL ends, whether or not the server
/// is running. Voters compare this position in an election (rules D1 and D2).
///
/// Thread: the driver chain's. Owner: the driver. All references must outlive this object.
class DatabaseState
{
public:
    /// @param followedTerm returns Follower::followedTerm()
    DatabaseState(LocalServer &server, PersistentReplicationState &persistentState,
        ActionQueue &actions, ServerControl &control, const Activation &activation,
        const Topology &topology, std::function<std::optional<Term>()> followedTerm);

    /// Records pg_control before a start. After an error, the server must not start.
    Result<void> recordControlData(const ControlData &control);
    void recordInspection(const queries::DatabaseInspection &found);
    void forgetInspection() { m_inspectedDataPosition.reset(); }
    void recordLaunch(ServerStartMode as);
    void recordSuccessfulLaunch();
    [[nodiscard]] election::VoteBound &voteBound() { return m_voteBound; }
    /// Returns the timeline of the master that was followed last, if the archive may have a newer
    /// one. A primary that was shut down cleanly resumes its timeline, even if a short-lived
    /// successor has created another. A replica must then not choose the latest timeline.
    [[nodiscard]] std::optional<quint32> findSupersededMasterTimeline() const;
    /// Removes the history files that could mislead the replica. Call it after recordLaunch().
    void removeUnusedTimelineHistories() const;
    /// The recovery_target_timeline of the launched replica, unless that is `latest`.
    /// Such a replica must restart to follow a master. Empty if it follows the newest timeline.
    [[nodiscard]] std::optional<quint32> pinnedTimeline() const { return m_pinnedTimeline; }
    void recordPositionAtShutdown();
    void forgetPositionAtShutdown() { m_positionAtShutdown.reset(); }
    /// Checks whether somebody has replaced or restored the data, and if so, forgets what the
    /// driver knows about them. It must succeed before a stopped server's data are used or
    /// reported. It fails while the data are absent.
    Result<void> checkForReplacedData();

    /// Whether the data directory contains a database that can be started. Returns false if the
    /// directory is empty, incomplete or marked as broken, for example after an interrupted
    /// pg_rewind.
    [[nodiscard]] bool hasUsableData() const
    {
        return m_server.directory().hasData() && !m_persistentState.isDataUnusable()
            && !findAbsence();
    }
    /// Returns what is missing of the data. The files of a running server are not checked.
    [[nodiscard]] std::optional<DataAbsence> findAbsence() const;
    [[nodiscard]] bool wasReplacedDuring(Term term) const
    {
        return term == m_tenureWithReplacedData;
    }
    [[nodiscard]] bool isNewToClustd() const { return m_inspectedDataPosition.has_value(); }
    [[nodiscard]] bool wasFoundInUse() const { return m_systemIdIfNotEmpty != 0; }
    [[nodiscard]] const std::optional<ControlData> &controlData() const { return m_controlData; }
    // The next three functions require controlData().
    [[nodiscard]] const QString &systemId() const { return m_controlData->systemIdentifier; }
    [[nodiscard]] WriteHistory recordedHistory() const
    {
        return m_persistentState.writeHistoryForSystemId(systemId());
    }
    [[nodiscard]] StartDecisionInputs collectStartDecisionInputs(bool mayLackSuccessor) const;

    /// Passes the position for elections to @p then, which is not called if it is unknown.
    void readPosition(bool isSynchronous, const DataRead &then);
    /// Queries the running server for its WAL position and write history, and passes them to
    /// @p then. Passes std::nullopt if the position is not known yet.
    void queryPosition(const std::function<void(const std::optional<LocalDataPosition> &)> &then);
    [[nodiscard]] DataCopy toReportedPosition(const LocalDataPosition &position) const;

private:
    using Step = ServerStep;
    [[nodiscard]] bool needsSingleUserInspection() const;
    [[nodiscard]] std::optional<quint32> chooseTimelineToPin() const;
    Result<void> detectManualPromotion();
    [[nodiscard]] std::optional<LocalDataPosition> positionFromQueryResult(
        const queries::LocalWalState &row);
    void judgeOrigin(LocalDataPosition &position, const queries::LocalWalState &row);
    void readReplayPoint();
    void findWalEnd(const std::function<void(quint64)> &then);
    void findWalEnd(const WalFile &file, const std::function<void(quint64)> &then);
    void readPositionFromWalOnDisk(const DataRead &then);
    void readStoppedServerPosition(bool isSynchronous, const DataRead &then);

    LocalServer &m_server;
    PersistentReplicationState &m_persistentState;
    ActionQueue &m_actions;
    ServerControl &m_control;
    const Activation &m_activation;
    const Topology &m_topology;
    const std::function<std::optional<Term>()> m_followedTerm;
    /// pg_control as it was read before the server's last start.
    std::optional<ControlData> m_controlData;
    /// The write history that the single-user inspection read from the database; the WAL position
    /// is left at 0. Empty if no inspection was needed. Only a database that is new to clustd is
    /// inspected, because clustd has no record of its history.
    std::optional<LocalDataPosition> m_inspectedDataPosition;
    /// The database's system identifier, with which the election tells unrelated databases apart.
    /// It is 0 if the database has not been inspected or is empty (no user data and no write
    /// history).
    quint64 m_systemIdIfNotEmpty = 0;
    /// The tenure during which the data were replaced. It must not continue with the new data.
    Term m_tenureWithReplacedData;
    /// The end of the WAL that was on disk before the server's last start.
    std::optional<quint64> m_walEndBeforeServerStart;
    /// The position of a primary that clustd has shut down cleanly, until its server runs again.
    std::optional<DataCopy> m_positionAtShutdown;
    /// The server has been launched since clustd's runner started.
    bool m_wasServerLaunched = false;
    bool m_hasLastLaunchSucceeded = false;
    std::optional<quint32> m_pinnedTimeline;
    election::VoteBound m_voteBound;
    WalPoint m_replayPoint; ///< The last result of queries::replayPoint() since the launch.
    bool m_isReadingReplayPoint = false;
};

} // namespace clustd::drivers
