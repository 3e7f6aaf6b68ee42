#pragma once

#include "files/sync_store.h"

/// Changes the listed files. Each entry is replaced atomically, and only while it is in the state
/// that the plan expects. Thread: any; blocks. Errors: System, Refused.
namespace clustd::files {

/// Copies the file @p path, which must have the content of @p state, to the new file @p copy.
[[nodiscard]] Result<void> copyOut(
    const QByteArray &root, const QByteArray &path, const FileState &state, const QByteArray &copy);

/// Returns true if the entry at @p path has an ACL, a default ACL or capabilities.
[[nodiscard]] bool hasAcl(const QByteArray &path);

/// Fails if an account or the parent directory that @p change needs is missing, or if the number
/// of a nameless owner belongs to an account here.
[[nodiscard]] Result<void> checkChange(const FileChange &change);

/// Applies one change. It deletes no directory that still has entries.
/// @param content the file that holds the new content, if there is any
[[nodiscard]] Result<void> applyChange(const FileChange &change, const QByteArray &content);

/// Saves all that @p changes replace or delete, and marks the copy as unfinished. Returns the path
/// of the backup.
[[nodiscard]] Result<QString> backUp(
    const SyncStore &store, const std::vector<FileChange> &changes);

/// Returns the paths that the unfinished copies change.
[[nodiscard]] QByteArrayList unfinishedPaths(const SyncStore &store);

/// Removes the temporary entries that killed copies have left.
void removeLeftovers(const SyncStore &store);

/// Undoes the unfinished copies, except where somebody has changed an entry since.
[[nodiscard]] Result<void> restoreUnfinished(const SyncStore &store);

} // namespace clustd::files
