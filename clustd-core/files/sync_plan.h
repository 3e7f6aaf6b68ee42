#pragma once

#include "files/file_scanner.h"

#include <QStringList>

#include <functional>

/// Decides what `clustd sync` changes on a machine. Thread: any; no I/O.
namespace clustd::files {

/// The versions that each path has had on one machine. Every path begins as absent.
class FileHistory
{
public:
    /// Appends the present versions of the trees that could be read.
    void record(const std::vector<ScannedTree> &trees);
    /// Takes over the past of each path that is now as on @p source, so that this machine can pass
    /// the change on to a third. Call it instead of record() after a copy.
    void adopt(const FileHistory &source, const Manifest &present);
    /// Returns true if this machine's version of @p path is a change that @p source has never had.
    [[nodiscard]] bool isAheadOf(const FileHistory &source, const QByteArray &path) const;
    [[nodiscard]] bool wasMountPoint(const QByteArray &path) const;

    [[nodiscard]] QJsonObject toJson() const;
    [[nodiscard]] static FileHistory fromJson(const QJsonObject &json);
    friend bool operator==(const FileHistory &, const FileHistory &) = default;

private:
    /// Each version once, with the number of times that the path has changed to it. The last is
    /// current.
    using Versions = QList<std::pair<QString, int>>;

    [[nodiscard]] Versions versionsOf(const QByteArray &path) const;
    void append(const QByteArray &path, const FileState &state);

    std::map<QByteArray, Versions> m_versions;
};

struct FileChange
{
    QByteArray root; ///< The listed path.
    QByteArray path;
    FileState before;
    FileState after;

    /// Returns "create", "replace" or "delete".
    [[nodiscard]] QString action() const;
};

/// Returns the changes that make @p target like @p source, in the order in which to apply them. A
/// listed path that is missing or empty on the source is left alone.
[[nodiscard]] std::vector<FileChange> planChanges(
    const std::vector<config::ListedPath> &listed, const Manifest &source, const Manifest &target);

/// Fails if @p change would alter who may read a file, or delete the files of an unmounted disk.
/// Errors: Refused.
/// @param wasMountPoint tells whether either machine has ever had a mount at a path
[[nodiscard]] Result<void> checkSideEffects(const FileChange &change, const Manifest &source,
    const Manifest &target, const std::function<bool(const QByteArray &)> &wasMountPoint);

} // namespace clustd::files
