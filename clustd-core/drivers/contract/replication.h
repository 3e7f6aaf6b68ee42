#pragma once

#include "util/strong_id.h"

#include <QByteArray>
#include <QString>
#include <QStringList>

#include <functional>
#include <optional>
#include <tuple>

/// What drivers of services that replicate their data are told, and tell. See D1 to D8 in
/// docs/RULES.md.
namespace clustd::drivers {

/// Who replicates from whom.
struct Topology
{
    QString master; ///< Empty: none is known
    QString host; ///< Where the others reach it
    Term token; ///< Of its mastership; 0: not known yet
    QStringList machines; ///< All that keep data, in order
    /// D4: the number of the last CopiesSeen if the master may confirm writes alone; 0: it may not.
    quint64 aloneSince = 0;
    QByteArray password; ///< By which their servers know each other; letters and digits
    qint64 written = 0; ///< control::DriverRow::writtenBytes of the master, as heard last
    /// D8: a person has chosen the master's database, knowing of the one on this machine.
    bool isChosen = false;

    /// Without the password, which is known where drivers run.
    [[nodiscard]] auto fields()
    {
        return std::tie(master, host, token, machines, aloneSince, written, isChosen);
    }
    friend bool operator==(const Topology &, const Topology &) = default;
};

/// The replicas that a commit waits for while this machine is master. The election derives it from
/// the voter set (J1); the driver's own `synchronous` key is only a request. See
/// election::CommitRule.
struct CommitRule
{
    QStringList members;
    quint32 acks = 0; ///< 0: replication is asynchronous.

    [[nodiscard]] bool isSynchronous() const { return acks > 0; }
    [[nodiscard]] auto fields() { return std::tie(members, acks); }
    friend bool operator==(const CommitRule &, const CommitRule &) = default;
};

/// How far the copy on this machine reaches.
struct DataCopy
{
    Term token; ///< Of the master that wrote the newest
    quint64 offset = 0;
    bool isWhole = true; ///< False: it is being mended, and this is how far it reached before
    /// Which database it is, the same in all copies; 0: it holds nothing yet, or nobody can tell
    quint64 origin = 0;
    bool isReplicating = true; ///< See election::DataRead.

    friend bool operator==(const DataCopy &, const DataCopy &) = default;
};
using DataRead = std::function<void(const DataCopy &)>;

/// D4: a master's word on who has every write that it has ever confirmed.
struct CopiesSeen
{
    quint64 number = 0; ///< From 1 on
    QStringList whole; ///< Machines
    CommitRule rule = {}; ///< The rule that every commit obeys from now on.

    friend bool operator==(const CopiesSeen &, const CopiesSeen &) = default;
};

/// What a type of driver says of the data that it keeps.
struct DataKept
{
    bool isSynchronous = false;
    quint64 maxLag = 0; ///< Bytes
    bool saysLag = false; ///< `lag_bytes` is there wherever a replica can be read
    bool canRebuild = false; ///< It heeds the order RebuildCopy

    friend bool operator==(const DataKept &, const DataKept &) = default;
};

} // namespace clustd::drivers
