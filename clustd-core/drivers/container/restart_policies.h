#pragma once

#include "drivers/container/container.h"
#include "drivers/contract/driver_note.h"

#include <QHash>

namespace clustd::drivers {

/// Remembers each container's `restart:` policy from before clustd disabled it in Docker. The
/// record survives a reboot.
class RestartPolicies
{
public:
    RestartPolicies(const ProcessScope &scope, const QString &driver);

    /// Records the policies of @p containers and forgets all other containers. The record is on
    /// disk when this returns.
    void record(const Containers &containers);
    /// Whether the original policy would make Docker restart @p container after it has exited.
    [[nodiscard]] bool wouldRestart(const Container &container) const;
    [[nodiscard]] QStringList ids() const { return m_policies.keys(); }

private:
    DriverNote m_file;
    QHash<QString, QString> m_policies; ///< The original policy by container ID.
};

} // namespace clustd::drivers
