#pragma once

#include "util/shell_word.h"

#include <QString>

namespace clustd {

/// Returns @p text as one word of a POSIX shell. Use it for every path in a printed command.
[[nodiscard]] inline QString shellQuoted(const QString &text)
{
    return QString::fromStdString(toShellWord(text.toStdString()));
}

} // namespace clustd
