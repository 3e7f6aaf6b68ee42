#pragma once

#include "config/config.h"
#include "yaml/key_report.h"

#include <QByteArrayList>

#include <vector>

/// Interprets the drivers' key `files`. Paths are bytes, because a file's name need not be UTF-8.
/// Thread: any.
namespace clustd::config {

/// `clustd sync` writes a file under this name, and then renames it.
inline constexpr const char *kSyncTemporaryName = ".clustd-sync.tmp";

/// Returns true if @p path is @p directory or lies below it.
[[nodiscard]] bool isAtOrBelow(const QByteArray &path, const QByteArray &directory);

/// One path of `files`, with the exceptions of its driver.
struct ListedPath
{
    QString driver;
    QByteArray path;
    QByteArrayList exceptions = {};

    /// Returns true if an exception matches @p entry itself. Its parents are not tested.
    [[nodiscard]] bool excludes(const QByteArray &entry) const;
    /// Returns true if @p entry belongs to this tree, is written without "..", and is no exception.
    [[nodiscard]] bool covers(const QByteArray &entry) const;
};

/// Returns the listed paths of all drivers. A witness has none.
[[nodiscard]] std::vector<ListedPath> listedPaths(const Config &config);

/// Returns why @p path must never be copied between machines, or an empty string.
[[nodiscard]] QString whyNotSynchronized(const QByteArray &path, const Config &config);

void checkListedFiles(const Config &config, const yaml::KeyReport &report);

} // namespace clustd::config
