#pragma once

#include "files/sync_plan.h"

#include <chrono>

namespace clustd::files {

/// The directory `sync` in the state directory, which only root can read. This object holds its
/// lock, so that two commands never work at once, and a half-finished copy never enters the
/// history.
///
/// Thread: any; blocks. Errors: System, Storage.
class SyncStore
{
public:
    /// Errors: also Refused, if the lock is still taken after @p patience.
    [[nodiscard]] static Result<SyncStore> open(
        const QString &stateDirectory, std::chrono::milliseconds patience);

    [[nodiscard]] QString path(const QString &name) const { return m_directory + u'/' + name; }
    /// Returns an empty history if the file is missing or damaged; differences are then conflicts.
    [[nodiscard]] FileHistory history() const;
    [[nodiscard]] Result<void> saveHistory(const FileHistory &history) const;
    /// Adds the versions in @p trees to the stored history, unless a copy is unfinished.
    [[nodiscard]] Result<void> recordVersions(const std::vector<ScannedTree> &trees) const;

    /// Returns the backup directories of the copies that have begun but not ended, oldest first.
    [[nodiscard]] QStringList unfinishedBackups() const;
    [[nodiscard]] Result<void> setUnfinishedBackups(const QStringList &names) const;

    /// Replaces the subdirectory @p name with an empty one. It refuses if @p bytes would fill the
    /// disk, because clustd could then no longer store its votes.
    [[nodiscard]] Result<void> makeDirectory(const QString &name, qint64 bytes) const;
    void removeDirectory(const QString &name) const;
    /// Makes everything in the subdirectory @p name survive a power cut.
    [[nodiscard]] Result<void> flush(const QString &name) const;

private:
    QString m_directory;
    Descriptor m_lock;
};

} // namespace clustd::files
