#pragma once

#include "election/data_position.h"
#include "election/move_losses.h"
#include "util/strong_id.h"

#include <QByteArray>
#include <QString>
#include <QStringList>

#include <functional>
#include <optional>
#include <tuple>
#include <vector>

/// Data exchanged with the drivers of services that replicate their data. See rules D1 to D8 in
/// docs/RULES.md.
namespace clustd::drivers {

/// The replication topology: the current master and the machines that replicate from it.
struct Topology
{
    QString master; ///< The master's name; empty if no master is known.
    QString host; ///< The address at which replicas reach the master.
    Term fencingToken; ///< The master's fencing token; 0 if not known yet.
    /// The names of all machines that keep a replica of the data, including the master.
    QStringList machines;
    /// The sequence number of the CaughtUpReplicasReport that a majority has approved; 0 if none.
    /// The approval lets the master commit without waiting for a replica (rule D4). It expires when
    /// the driver issues a newer report.
    quint64 reportApprovedForCommitAlone = 0;
    /// The password with which the database servers authenticate to each other; letters and digits
    /// only.
    QByteArray password;
    /// The master's position in its log, in bytes, according to the master's latest status message.
    qint64 masterWritePosition = 0;
    /// True if the machines had unrelated databases at the first start, and an operator has chosen
    /// to keep the master's database (rule D8).
    bool didOperatorChooseMasterDatabase = false;
    quint64 clusterNumber = 0; ///< The number of the cluster (rule S6); 0 until it is settled.
    /// Names the secret from which the runner derives the password. During a rotation, that is the
    /// previous secret until all connected machines have the new one, so that any can take over.
    QByteArray keyId = {};
    /// The age from which max_lag bounds the loss of an asynchronous commit (rule D12).
    qint64 lossWindowMs = 0;

    /// The serialized fields. The password is omitted, because the runner already has it.
    [[nodiscard]] auto fields()
    {
        return std::tie(master, host, fencingToken, machines, reportApprovedForCommitAlone,
            masterWritePosition, didOperatorChooseMasterDatabase, clusterNumber, keyId,
            lossWindowMs);
    }
    friend bool operator==(const Topology &, const Topology &) = default;
};

/// Specifies which replicas, and how many of them, must acknowledge a commit while this machine is
/// master. The election derives it from the voter set and from the replication mode that is stored
/// with that set. It does not use the local configuration, which may differ between machines (rule
/// J1).
struct CommitRule
{
    QStringList members;
    quint32 requiredAckCount
        = 0; ///< Acknowledgements that a commit needs; 0 if replication is asynchronous.

    [[nodiscard]] bool isSynchronous() const { return requiredAckCount > 0; }
    [[nodiscard]] auto fields() { return std::tie(members, requiredAckCount); }
    friend bool operator==(const CommitRule &, const CommitRule &) = default;
};

/// The position and state of the replicated data on this machine.
struct DataCopy
{
    Term token; ///< Term of the master that wrote the most recent record.
    quint64 offset = 0;
    /// True if the data is usable, so that this machine may become master. It is false, for
    /// example, during a rewind or a base backup. `token` and `offset` keep their earlier values
    /// until that operation ends.
    bool isWhole = true;
    /// Identifies the database, and is equal on all its replicas. 0 if the database is empty or its
    /// identity is unknown.
    quint64 origin = 0;
    /// True if this server is the running primary, or is replicating from the current master. A
    /// PostgreSQL replica counts as replicating only if it has received WAL since its last start.
    bool isReplicating = true;
    /// Changes whenever the database is replaced or restored by anybody but clustd, which makes
    /// this machine a learner (rule J3). It stays 0 if the driver cannot tell.
    quint64 generation = 0;
    std::vector<election::Tenure> history = {}; ///< See election::DataRead, as for the next.
    election::Tenure markedTenure = {};

    friend bool operator==(const DataCopy &, const DataCopy &) = default;
};
using DataRead = std::function<void(const DataCopy &)>;

/// The master's report of which replicas have every committed write. The election uses it to decide
/// whether the master may commit without waiting for a replica (rule D4).
struct CaughtUpReplicasReport
{
    quint64 sequenceNumber = 0; ///< Sequence number of the report, starting at 1.
    QStringList caughtUpMachines; ///< The machines that have every committed write.
    /// The commit rule that the database enforces from this report onwards.
    CommitRule enforcedCommitRule = {};

    friend bool operator==(const CaughtUpReplicasReport &, const CaughtUpReplicasReport &)
        = default;
};

/// Describes how a driver type replicates its data.
struct DataKept
{
    bool isSynchronous = false;
    /// With asynchronous replication, the largest lag at which a replica can still become master.
    quint64 candidateLagBytesMax = 0;
    /// True if the driver always provides a value for the replication lag once its replica accepts
    /// read queries. While that value is missing, the HTTP health checks report the replica as
    /// still starting.
    bool saysLag = false;
    bool canRebuildReplica = false; ///< True if the driver supports the command RebuildCopy.
    bool isModeImplied = false; ///< True if `isSynchronous` is only the default.
    /// What a planned move may lose (rule M10). Unless that is everything, the driver must answer
    /// the command FindLosses.
    election::LossKinds acceptedLosses = election::LossKinds::all();

    friend bool operator==(const DataKept &, const DataKept &) = default;
};

} // namespace clustd::drivers
