#pragma once

#include "drivers/contract/driver_state_file.h"
#include "drivers/exec/promotable_driver.h"

#include <optional>

namespace clustd::drivers {

/// Drives a service that replicates its own data (`type: exec` with `promote` and `demote`). The
/// `demote` command makes the service a replica of the master, and runs again for each new master.
/// The optional `position` command prints the local replication position. The election compares
/// that position together with the term of the master that wrote the data.
class ReplicatedDriver final : public PromotableDriver
{
    Q_OBJECT
public:
    ReplicatedDriver(DriverConfig config, ProcessScope scope, QObject *parent = nullptr);

    void start(const Activation &activation, Done done) override;
    void stop(const Activation &activation, Done done) override;
    void fence(
        const Activation &activation, Duration within, Duration killWithin, Done done) override;
    void take(const DriverOrder &command) override;
    void setTopology(const Topology &topology);
    void readData(const DataRead &then) override;

protected:
    void complete(ChildSpec &spec, const char *action, Duration within) const override;

private:
    void followCurrentMaster();
    void storeTermOfLastDataWriter(Term token);
    Result<void> writeTermFile(Term token);
    void retryFollowing(const QString &reason);

    /// The fencing token and lease that were passed to the last start().
    Activation m_activation;
    Topology m_topology;
    QString m_followedMasterHost; ///< The host that the service was last told to replicate from.
    bool m_isStartOrStopRunning = false;
    QTimer m_followRetryTimer;
    const DriverStateFile m_lastWriterTermFile;
    /// The term of the master that last wrote the local data. That master is either this machine or
    /// the one that it replicated from.
    Term m_lastWriterTerm;
    bool m_isTermFileOutdated = false; ///< m_lastWriterTerm could not be stored yet.
    std::optional<DataCopy> m_lastReplicaState;
    DataRead m_queuedPositionRequest;
    QString m_positionCommandOutput; ///< The last line that the `position` command printed.
    CommandRun *m_positionCommand = nullptr;
};

} // namespace clustd::drivers
