#pragma once

#include <QString>

/// Words of others (of machines, services, files, people) as text that shows what it is. What a
/// terminal, a log or a screen would obey, or would not show at all, is spelled out, whoever wrote
/// it. Thread: any.
namespace clustd {

/// A log keeps the columns that a service's output has; a message says which blank it was.
enum class Tabs { Kept, SpelledOut };

/// @p text as one line: "\n", "\t" and "\u001b" in place of what would be obeyed. JSON on one line
/// stays JSON and means the same.
[[nodiscard]] QString visible(QStringView text, Tabs tabs = Tabs::SpelledOut);

/// visible() for text of several lines, which keeps them.
[[nodiscard]] QString visibleLines(const QString &text);

/// @p text at its length, for columns and cells: a dot in place of each letter that would be
/// obeyed.
[[nodiscard]] QString printable(const QString &text);

} // namespace clustd
