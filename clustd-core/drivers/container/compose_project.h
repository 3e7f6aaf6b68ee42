#pragma once

#include "drivers/container/container_settings.h"
#include "drivers/contract/process_scope.h"
#include "util/descriptor.h"

#include <QList>
#include <QStringList>

namespace clustd::drivers {

/// What Compose makes of a project's files, as `docker compose config` prints it.
struct ComposeProject
{
    struct Service
    {
        QString name;
        QString image; ///< Empty: it is built, and Compose names it
        bool isBuilt = false;
        bool hasProfiles = false; ///< Compose 2 prints only those whose profile is on
        QString networkOf = {}; ///< X of `network_mode: service:X`
    };
    /// A network or volume that Compose expects, and does not make.
    struct External
    {
        QString kind; ///< As Docker's commands call it: "network", "volume"
        QString name;
    };

    QList<Service> services;
    QList<External> externals;
    /// One of its volumes may be a disk that the master uses. To make a container, Docker mounts
    /// its volumes.
    bool mayShareVolumes = false;

    /// @param lines Compose's warnings may be among them
    [[nodiscard]] static ComposeProject read(const QStringList &lines);
};

/// Only one at a time makes the containers of a project, of all threads and processes of this
/// machine: Compose fails where two do. Ends with its process.
class ProjectLock
{
public:
    ProjectLock(const ContainerSettings &own, const ProcessScope &scope);

    /// Does not wait. Harmless again. @return false: somebody else has it
    bool tryLock();
    void release() { m_file.reset(); }

private:
    QByteArray m_path;
    Descriptor m_file;
};

} // namespace clustd::drivers
