#pragma once

#include "arguments.h"

#include <QString>
#include <QStringList>
#include <QTextStream>

#include <cstdio>

namespace clustd::daemon {

/// What a command asks a person at a terminal. Without one, or with --yes or --json, nobody is
/// asked. Thread: main; blocks.
class Questions
{
public:
    /// @param arguments of a command that has yesOption()
    explicit Questions(const Arguments &arguments);

    [[nodiscard]] static QCommandLineOption yesOption();
    [[nodiscard]] bool isAnybodyThere() const { return m_isInteractive; }
    /// The input has ended instead of an answer.
    [[nodiscard]] bool isCancelled() const { return m_isCancelled; }

    /// Empty where nobody is there.
    [[nodiscard]] QString ask(const QString &question);
    [[nodiscard]] bool askYesOrNo(const QString &question, bool defaultAnswer);
    /// Says what is about to happen. False: the person does not want it.
    [[nodiscard]] bool confirm(const QStringList &changes);

private:
    const bool m_isInteractive;
    QTextStream m_input{stdin}; ///< One for all, since it reads ahead
    bool m_isCancelled = false;
};

} // namespace clustd::daemon
