#pragma once

#include <QList>
#include <QStringList>

namespace clustd::drivers {

/// The host resources that a container needs, such as ports, networks and files. Docker itself
/// checks them only when it starts the container.
struct ContainerRequirements
{
    /// A network that was removed after the container was created or last ran.
    struct MissingNetwork
    {
        QString name;
        /// True if a network of the same name was created again. The container still refers to the
        /// ID of the removed network.
        bool hasBeenRecreated = false;
        /// Options for `docker network connect` that restore the container's settings on this
        /// network.
        QStringList dockerNetworkConnectOptions;
    };
    struct PublishedPort
    {
        QString protocol; ///< "tcp" or "udp".
        QString bindAddress; ///< The host address to bind; empty for all addresses.
        quint16 number = 0;

        /// True if a process on this machine listens on the port.
        [[nodiscard]] bool isInUse() const;
    };

    QString containerId;
    QString composeService;
    QList<MissingNetwork> missingNetworks;
    QList<PublishedPort> publishedPorts;
    QStringList
        requiredHostPaths; ///< Devices and mount sources without which the container cannot start.
    /// Mount sources that Docker creates as empty directories if they are missing.
    QStringList autoCreatedMountSources;
    bool needsNvidia = false;

    /// Parses Docker's description of networks and containers, and returns each container's
    /// requirements.
    /// @param lines one line "network NAME ID" per network, then one line of JSON per container
    [[nodiscard]] static QList<ContainerRequirements> parseInspectOutput(const QStringList &lines);
};

} // namespace clustd::drivers
