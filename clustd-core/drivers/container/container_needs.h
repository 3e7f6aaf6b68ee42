#pragma once

#include <QList>
#include <QStringList>

namespace clustd::drivers {

/// The host resources that a container needs and that Docker checks only when it starts the
/// container.
struct ContainerRequirements
{
    /// A network that was removed after the container was created or last ran.
    struct LostNetwork
    {
        QString name;
        /// True if the network exists again, with an ID that the container does not know.
        bool isRecreated = false;
        /// Options for `docker network connect` that restore the previous settings.
        QStringList options;
    };
    struct Port
    {
        QString protocol; ///< "tcp" or "udp".
        QString address; ///< The host address to bind; empty for all addresses.
        quint16 number = 0;

        /// True if a process on this machine listens on the port.
        [[nodiscard]] bool isInUse() const;
    };

    QString id;
    QString service;
    QList<LostNetwork> lostNetworks;
    QList<Port> ports;
    QStringList files; ///< Devices and mount sources without which the container cannot start.
    /// Mount sources that Docker creates as empty directories if they are missing.
    QStringList folders;
    bool needsNvidia = false;

    /// @param lines one line "network NAME ID" per network, then one line of JSON per container
    [[nodiscard]] static QList<ContainerRequirements> read(const QStringList &lines);
};

} // namespace clustd::drivers
