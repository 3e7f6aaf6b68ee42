#pragma once

#include "exit_code.h"

#include <QCommandLineOption>
#include <QList>
#include <QString>
#include <QStringList>

#include <vector>

namespace clustd::daemon {

class Arguments;

/// An example for `clustd NAME --help` and the manual page.
struct Example
{
    QString purpose; ///< One sentence that fits on a line.
    QString commandLine; ///< As it is typed into a shell.
};

/// One word after `clustd`, as a value: what it is called, what it takes, what it does.
///
/// To add one: a file commands/<name>.cpp with `Command <name>Command()`, its entry in
/// command_table.cpp and its source in CMakeLists.txt. The frame parses, answers --help and refuses
/// wrong use before run() is called.
struct Command
{
    QString name = {};
    QString summary = {}; ///< One line for the list of commands: an imperative without a full stop
    QString details = {}; ///< Further sentences for `clustd NAME --help`; may be empty
    /// The arguments as in the usage line: "[FILE]", "on|off [ID]". A comma parts one form from the
    /// next. Completions are made from it: words in lower case are offered as they stand.
    QString argumentsSyntax = {};
    int argumentsMin = 0;
    int argumentsMax = 0;
    QList<QCommandLineOption> options = {}; ///< The command's own, beside the global ones
    /// The options that use all of their values. Any other keeps its last value, with a warning.
    QStringList repeatableOptions = {};
    /// The command acts on this machine alone: --connect and --token-file are refused, lest it do
    /// here what is meant for another machine.
    bool isLocal = false;

    /// Does the work and says how the process ends. Thread: main. A QCoreApplication exists, and no
    /// other thread was started, unless runsBeforeApplication.
    ExitCode (*run)(const Arguments &arguments) = nullptr;

    /// For a command that forks before anything of Qt lives: run() is called without a
    /// QCoreApplication and makes its own from Arguments::argc() and argv().
    bool runsBeforeApplication = false;
    /// For the daemon: SIGHUP and what means nothing to it stay held back (util/process_start.h)
    /// until it hears them. Every other command ends by them.
    bool holdsSignals = false;

    QString group = {}; ///< The heading in the list of commands. Set in command_table.cpp.
    QList<Example> examples = {}; ///< At least one. Set in command_table.cpp.
};

} // namespace clustd::daemon
