#pragma once

#include "drivers/contract/finding.h"

#include <QList>
#include <QString>
#include <QStringList>

namespace clustd::drivers {

struct Command;

/// Explains why the kernel refuses to execute @p program, in cases where the system's message
/// misleads. For example, a missing interpreter is reported as a missing script. Returns an empty
/// string if no such cause is found.
///
/// Thread: any. Reads the beginning of the file.
/// @param folder the base directory for a relative path
[[nodiscard]] QString programFault(const QString &program, const QString &folder);

/// Returns the name and programFault() of the first program in @p command that has a fault, or an
/// empty string.
[[nodiscard]] QString programFaultIn(const Command &command, const QString &folder);

/// Returns a warning for each of @p files that a user other than root or the current user can
/// modify. Such a user could run code with the privileges of this process.
/// @param name the name of the driver or setting that runs the files
[[nodiscard]] QList<Finding> changeableByOthers(
    const QString &subject, const QString &name, const QStringList &files);

/// Returns the paths of the programs that @p command runs, omitting those that do not exist.
[[nodiscard]] QStringList programFiles(const Command &command, const QString &folder);

} // namespace clustd::drivers
