#pragma once

#include "election/effects.h"
#include "util/result.h"

#include <QByteArray>
#include <QObject>
#include <QString>

#include <chrono>
#include <optional>

namespace clustd::storage {

/// The durable vote of this machine and the small files beside it. Either they are written from
/// this process (VoteStore), or by way of the one that may (runner::RemoteStore).
///
/// Nothing here blocks but load() and loadFile(). Thread: the cluster thread. Owner: Node.
/// Errors: a failed write of the vote is reported by failed(); the daemon must end then, without
/// trying again: what a disk holds after a failed fsync is unknown (Rebello et al. 2020, "Can
/// applications recover from fsync failures?").
class StateStore : public QObject
{
    Q_OBJECT
public:
    using QObject::QObject;

    /// The stored state, nothing when there is no file (V4). Only before the first write. Errors:
    /// Storage for a damaged one.
    [[nodiscard]] virtual Result<std::optional<election::DurableState>> load() = 0;
    /// A small file of the folder (maintenance, pause), empty when there is none. Only before the
    /// first write.
    [[nodiscard]] virtual QByteArray loadFile(const QString &name) const = 0;

    /// Starts a durable write; written() follows. Of several waiting, only the newest reaches the
    /// disk.
    virtual void write(const election::DurableWrite &write) = 0;
    /// S6: the stored vote is not this cluster's. It is kept as `vote.foreign` for a person to look
    /// at, nothing is stored any more, and failed() follows: the next incarnation finds no vote
    /// (V4).
    virtual void setAside(const QString &why) = 0;
    /// Writes a small file, with no answer but fileFailed(), which ends nothing.
    virtual void writeFile(const QString &name, const QByteArray &bytes) = 0;

    /// Stores a small file and looks how much room is left; probed() follows, behind whatever
    /// waits.
    virtual void probe() = 0;

    [[nodiscard]] virtual QString directory() const = 0;

Q_SIGNALS:
    void written(quint64 write, std::chrono::nanoseconds took);
    void failed(const QString &why);
    void fileFailed(const QString &name, const QString &why);
    void fileWritten(const QString &name);
    /// @param why the folder takes no writes, or soon will not, with the remedy; empty: it does
    void probed(const QString &why);
};

} // namespace clustd::storage
