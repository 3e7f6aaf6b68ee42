#pragma once

#include "arguments.h"

#include <QString>
#include <QStringList>
#include <QTextStream>

#include <cstdio>

namespace clustd::daemon {

/// Asks the user questions at a terminal. It asks nothing without a terminal, or with --yes or
/// --json. Thread: main; blocks.
class Questions
{
public:
    /// @param arguments The parsed command line. The command must accept --yes (see yesOption()).
    explicit Questions(const Arguments &arguments);

    [[nodiscard]] static QCommandLineOption yesOption();
    [[nodiscard]] bool isAnybodyThere() const { return m_isInteractive; }
    /// Whether the input ended while an answer was expected.
    [[nodiscard]] bool isCancelled() const { return m_isCancelled; }

    /// Returns the user's answer, or an empty string if the command is not interactive.
    [[nodiscard]] QString ask(const QString &question);
    [[nodiscard]] bool askYesOrNo(const QString &question, bool defaultAnswer);
    /// Prints @p changes and asks for confirmation. Returns false if the user declines.
    [[nodiscard]] bool confirm(const QStringList &changes);

private:
    const bool m_isInteractive;
    QTextStream m_input{stdin}; ///< Shared by all questions, since it reads ahead
    bool m_isCancelled = false;
};

} // namespace clustd::daemon
