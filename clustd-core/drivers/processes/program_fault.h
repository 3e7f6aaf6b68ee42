#pragma once

#include "drivers/contract/finding.h"

#include <QList>
#include <QString>
#include <QStringList>

namespace clustd::drivers {

struct Command;

/// Why the system refuses to execute the file @p program, where its own text misleads: of a script
/// whose interpreter is missing it says that the script is. Empty: nothing of that kind.
/// Thread: any; reads the file's beginning.
/// @param folder where a relative path starts
[[nodiscard]] QString programFault(const QString &program, const QString &folder);

/// The fault of the first program that @p command runs and for which there is a reason; with its
/// name.
[[nodiscard]] QString programFaultIn(const Command &command, const QString &folder);

/// Warnings where others than root and this user may change one of @p files: what they write there
/// runs with the rights of this process. @param name of what runs them
[[nodiscard]] QList<Finding> changeableByOthers(
    const QString &subject, const QString &name, const QStringList &files);

/// The programs of @p command as files, as far as they are there.
[[nodiscard]] QStringList programFiles(const Command &command, const QString &folder);

} // namespace clustd::drivers
