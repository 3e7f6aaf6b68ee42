#pragma once

#include "drivers/container/container.h"
#include "drivers/container/container_settings.h"
#include "drivers/contract/driver_config.h"
#include "drivers/contract/finding.h"
#include "drivers/contract/image_report.h"
#include "drivers/contract/process_scope.h"
#include "drivers/processes/child_process.h"

namespace clustd::drivers {

/// Finds the containers that have missed an update of their files or images.
/// Thread: a worker, because the comparisons block. Errors: a failed query finds nothing.
struct ContainerUpdates
{
    struct Images
    {
        ImageReport report;
        std::optional<Finding> warning; ///< Set if an image's name now refers to another image.
    };
    struct Files
    {
        QStringList inputs; ///< What the comparison depended on.
        std::optional<Finding> warning;
        bool isUp = false; ///< The remedy depends on whether the project runs.
    };

    QString driver;
    ProcessScope scope;
    ContainerSettings settings;
    Containers containers;

    [[nodiscard]] static ContainerUpdates of(const DriverConfig &config,
        const ProcessScope &processScope, const QStringList &composeOptions, Containers all);

    /// Returns a fault if the files have changed a service since its container was created. Unless
    /// the scope is read-only, records what the files say about each container that is up to date.
    /// @param relevantIds the containers that can cause the fault
    [[nodiscard]] std::optional<Finding> compareFiles(const QStringList &relevantIds) const;
    /// Repeats compareFiles() if its result may have changed. In a running project, a container
    /// counts only if it was started after the files had changed, as happens in a failover.
    [[nodiscard]] Files followFiles(const Files &before) const;
    [[nodiscard]] Images compareImages() const;
    /// Calls ServiceHashes::recordReproducible() before a change of the files can spoil the proof.
    void recordReproducibleServices() const;
};

/// Builds a command that prints lines of "SERVICE HASH" for the files, without a shell's variables.
[[nodiscard]] ChildSpec serviceHashesCommand(const ContainerSettings &settings);
/// Returns the Compose command line as an operator would type it on this machine.
[[nodiscard]] QString composeCommandLine(const QStringList &options, const QString &command);
/// Returns the Compose files and `.env` in the project's directory, and the files in its options.
[[nodiscard]] QStringList topLevelComposeFiles(const ContainerSettings &settings);

} // namespace clustd::drivers
