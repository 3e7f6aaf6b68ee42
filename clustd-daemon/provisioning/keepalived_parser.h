#pragma once

#include <QStringList>

#include <vector>

/// Reads the syntax of keepalived.conf(5), without interpreting its keywords. Thread: any; blocks.
namespace clustd::provisioning {

/// One line, with the block that follows it. The entries of a list are directives too.
struct KeepalivedDirective
{
    QString keyword;
    QStringList arguments; ///< They may contain a password.
    QString location; ///< "FILE:LINE"
    std::vector<KeepalivedDirective> children = {};

    /// Returns the directives with one of @p keywords, at any depth, in the order of the file.
    [[nodiscard]] std::vector<const KeepalivedDirective *> findAll(
        const QStringList &keywords) const;
};

struct KeepalivedFile
{
    KeepalivedDirective root;
    QStringList problems; ///< What could not be read, each with its location.
};

/// Parses @p path and its includes. It expands `$PARAMETER` and `~SEQ`, and skips the `@ID` lines
/// that do not apply to @p configId. After a problem, it reads as much of the rest as it can.
[[nodiscard]] KeepalivedFile parseKeepalivedFile(const QString &path, const QString &configId);

} // namespace clustd::provisioning
