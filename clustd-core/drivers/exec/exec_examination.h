#pragma once

#include "drivers/contract/finding.h"
#include "drivers/contract/process_scope.h"
#include "drivers/exec/exec_settings.h"
#include "drivers/processes/start_needs.h"

#include <QList>

namespace clustd::drivers {

/// Whether this process could do what the commands of the driver @p name need: their programs are
/// there, also those that a shell text names, and it has the rights that these are known to need.
[[nodiscard]] QList<Finding> examineExec(
    const QString &name, const ExecSettings &own, const ProcessScope &scope);

/// Returns a fault if `run` or `start` passes a missing script to an interpreter.
[[nodiscard]] QList<Finding> examineScript(
    const ExecSettings &own, const ProcessScope &scope, StartNeeds needs);

} // namespace clustd::drivers
