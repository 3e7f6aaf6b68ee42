#pragma once

#include "drivers/postgresql/files/data_directory.h"

#include <QStringList>

namespace clustd::drivers {

/// The relative paths of everything in some entries of a directory. Links are not followed.
struct FileTree
{
    QStringList directories; ///< Parents come first.
    QStringList files;
    QStringList links;
};

/// @param root a path without symbolic links
[[nodiscard]] FileTree readFileTree(const QString &root, QStringList entries);
/// Deletes the files in @p entries. Directories and links stay, because the server may need them.
void removeTreeFiles(const QString &root, const QStringList &entries);

/// A sibling of the data directory, which holds files that a repair would delete. All state is on
/// disk, so moveBack() also completes the work of a process that was killed at any step.
///
/// Thread: any. Files are moved as the database's user, and no file is overwritten.
/// Errors: System; a part may have been moved.
class AsideDirectory
{
public:
    /// @param suffix is appended to the name of the data directory
    AsideDirectory(DataDirectory data, QString suffix);

    [[nodiscard]] QString resolvedDataPath() const;
    [[nodiscard]] QString path() const { return resolvedDataPath() + m_suffix; }
    [[nodiscard]] FileTree contents() const;
    /// Moves @p tree out of the data directory.
    [[nodiscard]] Result<void> moveIn(const FileTree &tree) const;
    /// Moves everything back to the data directory, and removes this directory.
    [[nodiscard]] Result<void> moveBack() const;

private:
    [[nodiscard]] bool exists() const;

    const DataDirectory m_data;
    const QString m_suffix;
};

} // namespace clustd::drivers
