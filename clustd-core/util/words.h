#pragma once

#include <QString>
#include <QStringList>

/// The words that people write and read: names, near misses, quotations.
/// Thread: any.
namespace clustd {

/// `[A-Za-z0-9._-]{1,64}`: ids, cluster names, names of drivers and of token holders.
[[nodiscard]] bool isName(QStringView text);

/// What people and their tools write where something is to be left out: none, off, and what YAML
/// reads as a no (no, false, null, ~); in any case of letters.
[[nodiscard]] bool meansNone(QStringView text);

/// Which of @p known the reader probably meant by @p word, or an empty string when none is near: at
/// most a third of the letters differ (insertions, deletions, changes, swaps of neighbours).
[[nodiscard]] QString nearestWord(const QString &word, const QStringList &known);

/// The order in which people count: cm-2 before cm-10. Of names that are otherwise the same, the
/// one with fewer zeros first.
[[nodiscard]] bool isBefore(QStringView a, QStringView b);

/// So much of a value is shown in a message.
inline constexpr qsizetype kValueShown = 80;

/// @p text with control characters made visible and cut to a readable length, in single quotes, for
/// messages about what a file or a peer said. Not for secrets.
[[nodiscard]] QString quoted(const QString &text);

} // namespace clustd
