#pragma once

#include "drivers/container/container.h"
#include "drivers/contract/driver_state_file.h"

#include <QHash>

namespace clustd::drivers {

/// Stores each container's original `restart:` policy, because clustd sets the policy in Docker to
/// "no". The policies are kept in a file and survive a reboot.
class OriginalRestartPolicies
{
public:
    OriginalRestartPolicies(const ProcessScope &scope, const QString &driver);

    /// Stores each Container::originalRestartPolicy, and forgets all other containers. The policies
    /// are remembered even if the file cannot be written, and the next call tries again.
    Result<void> record(const Containers &containers);
    /// If Docker reports "no", this may be clustd's override, so the stored policy applies.
    [[nodiscard]] QString policyOf(const Container &one) const
    {
        return one.isRestartedByDocker() ? one.restartPolicy
                                         : m_policyByContainerId.value(one.id, one.restartPolicy);
    }
    [[nodiscard]] QStringList containerIds() const { return m_policyByContainerId.keys(); }

private:
    DriverStateFile m_file;
    bool m_isFileOutdated = false;
    /// Each container's original restart policy, by container ID.
    QHash<QString, QString> m_policyByContainerId;
};

} // namespace clustd::drivers
