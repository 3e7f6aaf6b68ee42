#pragma once

#include "config/config.h"

#include <QStringList>

namespace clustd::daemon {

/// Differs with each boot of this machine.
[[nodiscard]] QString bootId();

/// What the service manager keeps for this unit until a reboot; empty: there is none.
[[nodiscard]] QString runtimeDirectory();

/// What the packaged unit for this configuration file has, for a person's shell, which knows
/// nothing of the service manager.
[[nodiscard]] QString unitsRuntimeDirectory(const QString &file);

/// Where the fence plan is kept (G1): in the service manager's runtime folder, which a reboot
/// empties, else beside the state under the number of this boot.
[[nodiscard]] QString planDirectory(const config::Config &config);

/// The same where there is no service manager, for the state folder @p state.
[[nodiscard]] QString planDirectoryIn(const QString &state);
/// All in the service manager's runtime folder, under whichever ids.
[[nodiscard]] QStringList plansOfUnit();

/// Where a command looks for it: there, and where the packaged unit keeps it. None for a
/// configuration that does not tell its machine.
[[nodiscard]] QStringList planDirectories(const config::Config &config);

/// Removes the plans of former boots beside the state, since nothing of them can be running. Only
/// `run` clears up.
void removeOldPlans(const config::Config &config);

} // namespace clustd::daemon
