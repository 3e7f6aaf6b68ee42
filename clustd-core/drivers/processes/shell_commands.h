#pragma once

#include "drivers/processes/command.h"

#include <QStringList>

#include <array>
#include <vector>

/// What a command of a driver will run, as far as that can be seen without running it. For advice
/// only: a shell can always do something else.
///
/// The grammar is that of POSIX.1-2017, Shell Command Language. What only the shell can know (a
/// variable, a pattern) is left open, and reading ends where the text could be misread.
/// Thread: any.
namespace clustd::drivers {

/// One program with its arguments; a null text stands for what only the shell will know.
using SimpleCommand = QStringList;

/// Up to eight words; the rest is null.
using FewWords = std::array<QStringView, 8>;
/// Whether an argument of @p command is one of @p words.
[[nodiscard]] bool hasArgument(const SimpleCommand &command, const FewWords &words);

/// The one command that a list of words is, or all that a shell text has, also those in `$(...)`
/// and behind words such as `exec` and `nohup`. Builtins of the shell and functions of the text are
/// left out.
[[nodiscard]] std::vector<SimpleCommand> simpleCommands(const Command &command);

/// The programs that must be there, each once.
[[nodiscard]] QStringList programsOf(const Command &command);

} // namespace clustd::drivers
