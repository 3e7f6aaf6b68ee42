#pragma once

#include "drivers/checks/service_check.h"

#include <QStringList>

namespace clustd::drivers {

/// The keys of `type: container`; one of the first two is set.
struct ContainerSettings
{
    QString folder; ///< Of a Compose project, absolute
    QStringList options; ///< For each command of Compose; empty: those of the newest container
    QString container; ///< The name of a single one
    ServiceCheck check;
    bool isStopTimeGiven
        = false; ///< `timeouts.stop`; else that of the containers' own files counts

    [[nodiscard]] bool isProject() const { return !folder.isEmpty(); }
    friend bool operator==(const ContainerSettings &, const ContainerSettings &) = default;
};

} // namespace clustd::drivers
