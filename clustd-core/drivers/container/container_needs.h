#pragma once

#include <QList>
#include <QStringList>

namespace clustd::drivers {

/// What a container needs of the machine, and Docker looks for only when it starts it.
struct ContainerRequirements
{
    /// A network that was removed since the container was made, or since it last ran.
    struct LostNetwork
    {
        QString name;
        bool isRecreated = false; ///< Under another id, while the container knows the old one
        QStringList options; ///< By which `docker network connect` joins it as before
    };
    struct Port
    {
        QString protocol; ///< "tcp", "udp"
        QString address; ///< Empty: all
        quint16 number = 0;

        /// Something on this machine listens there.
        [[nodiscard]] bool isInUse() const;
    };

    QString id;
    QString service;
    QList<LostNetwork> lostNetworks;
    QList<Port> ports;
    QStringList files; ///< Devices and mounts without which it does not start
    QStringList folders; ///< Mounts in whose place Docker would make an empty folder
    bool needsNvidia = false;

    /// @param lines "network NAME ID" of each network, then each container as JSON
    [[nodiscard]] static QList<ContainerRequirements> read(const QStringList &lines);
};

} // namespace clustd::drivers
