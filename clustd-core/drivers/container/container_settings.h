#pragma once

#include "drivers/checks/service_check.h"

#include <QStringList>

namespace clustd::drivers {

/// The settings of `type: container`. Exactly one of `projectDirectory` and `containerName` is set.
struct ContainerSettings
{
    QString projectDirectory; ///< Absolute path of the Compose project's directory.
    /// Command-line options for every Compose command. If the list is empty, the options are
    /// derived from the labels of the project's newest container.
    QStringList composeOptions;
    /// The name of the container, if the driver runs a single container and not a Compose project.
    QString containerName;
    ServiceCheck healthCheck;
    /// True if the configuration sets `timeouts.stop`. If it does not, the stop timeout is the
    /// default plus the containers' own grace periods.
    bool isStopTimeoutConfigured = false;

    [[nodiscard]] bool isComposeProject() const { return !projectDirectory.isEmpty(); }
    friend bool operator==(const ContainerSettings &, const ContainerSettings &) = default;
};

} // namespace clustd::drivers
