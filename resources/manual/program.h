#pragma once

#include "commands/command.h"

#include <QCommandLineOption>
#include <QList>
#include <QString>

#include <vector>

namespace clustd::manual {

struct Subcommand
{
    QString name;
    QString summary; ///< An imperative without a full stop
    QString details; ///< May be empty
    QString arguments; ///< As in daemon::Command::argumentsSyntax
    QList<QCommandLineOption> options; ///< All that it takes
    QString group; ///< The heading in the list of commands.
    QList<daemon::Example> examples;
};

/// What a program takes, as its own tables say it.
struct Program
{
    QString name;
    QList<QCommandLineOption> options; ///< Before a command, or of a program without commands
    std::vector<Subcommand> commands; ///< May be empty
};

[[nodiscard]] Program clustdProgram();

} // namespace clustd::manual
