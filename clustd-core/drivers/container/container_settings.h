#pragma once

#include "drivers/checks/service_check.h"

#include <QStringList>

namespace clustd::drivers {

/// The settings of `type: container`. Exactly one of `folder` and `container` is set.
struct ContainerSettings
{
    QString folder; ///< Absolute path of the Compose project's directory.
    /// Options for every Compose command. If empty, they are taken from the newest container's
    /// labels.
    QStringList options;
    QString container; ///< The name of a single container.
    ServiceCheck check;
    /// True if `timeouts.stop` is configured. Otherwise the containers' own grace periods are added
    /// to the default.
    bool isStopTimeGiven = false;

    [[nodiscard]] bool isProject() const { return !folder.isEmpty(); }
    friend bool operator==(const ContainerSettings &, const ContainerSettings &) = default;
};

} // namespace clustd::drivers
