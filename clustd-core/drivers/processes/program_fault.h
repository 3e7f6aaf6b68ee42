#pragma once

#include "drivers/contract/finding.h"

#include <QList>
#include <QString>
#include <QStringList>

#include <functional>

namespace clustd::drivers {

struct Command;

/// Explains why the kernel refuses to execute a program, in cases where the system's error message
/// misleads. For example, the system reports a missing interpreter as a missing script. Returns an
/// empty string if no such cause is found.
///
/// Thread: any. Reads the beginning of the file.
/// @param baseDirectory the base directory for a relative path
/// @param isUnknown selects the paths that must not be accessed, and that count as executable
[[nodiscard]] QString programFault(const QString &program, const QString &baseDirectory,
    const std::function<bool(const QString &)> &isUnknown = {});

/// Checks each program of a command with programFault(). Returns the name of the first program that
/// cannot be executed and the reason, or an empty string if there is none.
[[nodiscard]] QString programFaultIn(const Command &command, const QString &baseDirectory);

/// Returns true if the command names a program on a mount that can hang. A thread that inspects
/// such a program can make its whole process survive SIGKILL (G11).
[[nodiscard]] bool hasRemoteProgram(const Command &command, const QString &baseDirectory);

/// Returns a warning for each file that a user other than root or this process's user can modify.
/// Such a user could use the file to run code with the privileges of this process.
/// @param name the name of the driver or setting that runs the files
[[nodiscard]] QList<Finding> changeableByOthers(
    const QString &subject, const QString &name, const QStringList &files);

/// Returns the paths of the programs that a command runs. Programs that do not exist are omitted.
[[nodiscard]] QStringList programFiles(const Command &command, const QString &baseDirectory);

} // namespace clustd::drivers
