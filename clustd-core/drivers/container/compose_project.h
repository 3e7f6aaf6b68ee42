#pragma once

#include "drivers/container/container_settings.h"
#include "drivers/contract/process_scope.h"
#include "util/descriptor.h"

#include <QList>
#include <QStringList>

namespace clustd::drivers {

/// A Compose project's resolved configuration, as `docker compose config` prints it.
struct ComposeProject
{
    struct Service
    {
        QString name;
        /// The service's image name. Empty if Compose builds the image and chooses its name.
        QString image;
        bool hasBuildSection = false;
        /// True if the service has a `profiles` key in the Compose file. In Compose 2,
        /// `docker compose config` lists such a service only if one of its profiles is active.
        bool belongsToProfile = false;
        /// The NAME in `network_mode: service:NAME`: the service whose network this one shares.
        QString sharesNetworkWith = {};
        int replicas = 1;
        QString restartPolicy = {}; ///< See DeclaredService::restartPolicy.
        bool isJob = false; ///< See DeclaredService::isJob.
        /// The entries of `environment` that take their value from the shell, and have none here.
        QStringList valuelessEnvironment = {};
    };
    /// A network or volume that Compose expects to exist and does not create.
    struct ExternalResource
    {
        QString kind; ///< The Docker subcommand: "network" or "volume".
        QString name;
    };

    QList<Service> services;
    QList<ExternalResource> externalResources;
    /// The variables that Compose has replaced by an empty text, because they have no default.
    QStringList blankVariables;
    /// True if one of the project's volumes may be a disk that several machines share. A follower
    /// must then not create containers. Docker mounts the volumes when it creates a container, and
    /// the master may be using the same disk.
    bool mightUseSharedStorage = false;

    /// Parses the configuration of a Compose project.
    /// @param lines the output of `docker compose config`, which may include warnings
    [[nodiscard]] static ComposeProject parse(const QStringList &lines);
};

/// Returns a service's lines in the output of `docker compose config`, or an empty text.
/// @param config the output, with a line break before `services:`
[[nodiscard]] QString composeServiceText(const QString &config, const QString &service);

/// A machine-wide file lock that lets only one thread or process at a time create a project's
/// containers. Compose fails if two do so at once. The lock is released when its process exits.
class ComposeProjectLock
{
public:
    ComposeProjectLock(const ContainerSettings &settings, const ProcessScope &scope);

    /// Takes the lock without blocking. May be called again while the lock is held.
    /// @return false if another thread or process holds the lock
    bool tryLock();
    void release() { m_file.reset(); }

private:
    QByteArray m_path;
    Descriptor m_file;
};

} // namespace clustd::drivers
