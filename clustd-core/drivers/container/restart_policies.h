#pragma once

#include "drivers/container/container.h"
#include "drivers/contract/driver_note.h"

#include <QHash>

namespace clustd::drivers {

/// What `restart:` said of each container before clustd took it over from Docker. Kept over
/// restarts of this machine.
class RestartPolicies
{
public:
    RestartPolicies(const ProcessScope &scope, const QString &driver);

    /// All that there are now: others are forgotten. On disk when this returns.
    void record(const Containers &containers);
    /// Whether Docker would start @p container again, which has ended by itself.
    [[nodiscard]] bool wouldRestart(const Container &container) const;
    [[nodiscard]] QStringList ids() const { return m_policies.keys(); }

private:
    DriverNote m_file;
    QHash<QString, QString> m_policies; ///< By id
};

} // namespace clustd::drivers
