#pragma once

#include "drivers/container/container.h"
#include "drivers/contract/driver_state_file.h"

namespace clustd::drivers {

/// Remembers ComposeSource::configHash of each service's newest container, also after that
/// container has been removed. The hashes are kept in a file and survive a reboot.
class ServiceHashes
{
public:
    ServiceHashes(const ProcessScope &scope, const QString &driver);

    /// @param containers in order of creation
    void record(const Containers &containers);
    /// Returns an empty text if the service has had no container with a comparable hash.
    [[nodiscard]] QString of(const QString &service) const { return m_hashes.value(service); }

    /// Records which of the hashes Compose also computes without the variables of any shell.
    /// @param computed the output of serviceHashesCommand()
    void recordReproducible(const QStringList &computed) const;
    /// Returns true if the service's newest container is known to have needed no shell variable.
    [[nodiscard]] bool isReproducible(const QString &service) const;

private:
    DriverStateFile m_file;
    DriverStateFile m_reproducibleFile; ///< A worker thread writes it, so it is not cached.
    QMap<QString, QString> m_hashes; ///< By service name.
};

} // namespace clustd::drivers
