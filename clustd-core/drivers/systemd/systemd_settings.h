#pragma once

#include "drivers/checks/service_check.h"

namespace clustd::drivers {

/// The keys of `type: systemd`.
struct SystemdSettings
{
    QString unit; ///< With its type: "nginx.service"
    bool isOfUser = false; ///< Of the service manager of the user that clustd runs as
    ServiceCheck check; ///< Empty: healthy while systemd says that it is active
    bool isStartTimeGiven
        = false; ///< timeouts.start stands in the file; else the unit's own counts
    bool isStopTimeGiven = false;
    bool isCleanUpDispensable = false; ///< A fence may kill the unit's ExecStopPost=.

    friend bool operator==(const SystemdSettings &, const SystemdSettings &) = default;
};

} // namespace clustd::drivers
