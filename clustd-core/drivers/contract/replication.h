#pragma once

#include "util/strong_id.h"

#include <QByteArray>
#include <QString>
#include <QStringList>

#include <functional>
#include <optional>
#include <tuple>

/// Data exchanged with the drivers of services that replicate their data. See rules D1 to D8 in
/// docs/RULES.md.
namespace clustd::drivers {

/// The replication topology: the current master and the machines that replicate from it.
struct Topology
{
    QString master; ///< The master's name; empty if no master is known.
    QString host; ///< The address at which replicas reach the master.
    Term token; ///< The master's fencing token; 0 if not known yet.
    QStringList machines; ///< All machines that keep data, in order.
    /// If the master may commit without a replica (rule D4), the number of the last CopiesSeen
    /// report. Otherwise 0.
    quint64 aloneSince = 0;
    /// The password with which the database servers authenticate to each other; letters and digits
    /// only.
    QByteArray password;
    qint64 written = 0; ///< The master's control::DriverRow::writtenBytes, as last received.
    /// True if an operator has chosen the master's database over the one on this machine (rule D8,
    /// first start).
    bool isChosen = false;

    /// The serialized fields. The password is omitted, because the process that runs the drivers
    /// already has it.
    [[nodiscard]] auto fields()
    {
        return std::tie(master, host, token, machines, aloneSince, written, isChosen);
    }
    friend bool operator==(const Topology &, const Topology &) = default;
};

/// The replicas that a commit waits for while this machine is master. The election derives the rule
/// from the voter set (J1: committed state decides); the driver's own `synchronous` key is only a
/// request. See election::CommitRule.
struct CommitRule
{
    QStringList members;
    quint32 acks = 0; ///< Acknowledgements that a commit needs; 0 if replication is asynchronous.

    [[nodiscard]] bool isSynchronous() const { return acks > 0; }
    [[nodiscard]] auto fields() { return std::tie(members, acks); }
    friend bool operator==(const CommitRule &, const CommitRule &) = default;
};

/// The position and state of the replicated data on this machine.
struct DataCopy
{
    Term token; ///< Term of the master that wrote the most recent record.
    quint64 offset = 0;
    /// False while the replica is being repaired. The position is then the one from before the
    /// repair.
    bool isWhole = true;
    /// Identifies the database, and is equal on all its replicas. 0 if the database is empty or its
    /// identity is unknown.
    quint64 origin = 0;
    bool isReplicating = true; ///< See election::DataRead.

    friend bool operator==(const DataCopy &, const DataCopy &) = default;
};
using DataRead = std::function<void(const DataCopy &)>;

/// The master's report of which machines have every committed write (rule D4, committing alone).
struct CopiesSeen
{
    quint64 number = 0; ///< Sequence number of the report, starting at 1.
    QStringList whole; ///< The machines that have every committed write.
    CommitRule rule = {}; ///< The rule that every commit obeys from now on.

    friend bool operator==(const CopiesSeen &, const CopiesSeen &) = default;
};

/// Describes how a driver type replicates its data.
struct DataKept
{
    bool isSynchronous = false;
    quint64 maxLag = 0; ///< The permitted replication lag in bytes.
    /// True if the driver reports `lag_bytes` whenever a replica is readable.
    bool saysLag = false;
    bool canRebuild = false; ///< True if the driver supports the command RebuildCopy.

    friend bool operator==(const DataKept &, const DataKept &) = default;
};

} // namespace clustd::drivers
