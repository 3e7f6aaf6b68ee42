#pragma once

#include "drivers/processes/command.h"

#include <QStringView>

namespace clustd::drivers {

/// Who ends a service for others, at its own pace.
struct AskedManager
{
    QStringView program; ///< "systemctl"; null: no such is asked
    QStringView atOnce; ///< How it is told not to wait: "systemctl kill -s KILL"
};

/// The service manager (systemctl, docker ...) that @p stop asks to end the service and never tells
/// to do it at once, as far as its text says.
///
/// Such a command leaves processes to the manager that are none of clustd's: when the lease runs
/// out, the guard can only repeat the request, and a service that takes longer than that to end
/// meets a second one (guarantee 1 rests on A3 of docs/RULES.md).
[[nodiscard]] AskedManager managerThatIsOnlyAsked(const Command &stop);

/// Docker, Podman or another engine, where @p run is only its client: the containers are the
/// engine's, and outlive it. Null: it is none.
[[nodiscard]] QStringView engineBehind(const Command &run);

/// The units that @p start has systemd start, as it names them: "nginx.service".
[[nodiscard]] QStringList unitsStartedBy(const Command &start);

} // namespace clustd::drivers
