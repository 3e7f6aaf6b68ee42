#pragma once

#include <QByteArray>
#include <QProcessEnvironment>
#include <QStringList>

#include <chrono>

namespace clustd {

struct ProgramOptions
{
    std::chrono::milliseconds timeout; ///< The program is killed after this time.
    bool mergesErrorOutput = false;
    bool isDetached = false; ///< Run in "/" and in a new session, which ^C does not reach.
    QProcessEnvironment environment = QProcessEnvironment::InheritFromParent;
};

struct ProgramResult
{
    enum class End { Exited, Crashed, TimedOut, NotStarted };

    End end = End::NotStarted;
    int exitCode = 0;
    QString failure; ///< The reason, unless the program has exited by itself
    QByteArray output;
    QByteArray errorOutput;

    [[nodiscard]] bool hasFinished() const { return end == End::Exited || end == End::Crashed; }
    [[nodiscard]] bool hasSucceeded() const { return end == End::Exited && exitCode == 0; }
};

/// Runs a program without a shell and without input, and blocks until it has ended. Thread: any.
[[nodiscard]] ProgramResult runToEnd(const QStringList &argv, const ProgramOptions &options);

} // namespace clustd
