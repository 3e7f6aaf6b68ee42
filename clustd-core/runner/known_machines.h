#pragma once

#include "config/config.h"
#include "drivers/contract/replication.h"

#include <QStringList>

#include <optional>

namespace clustd::runner {

/// The machines of the file, by which root judges what the daemon says of them: whoever has broken
/// into that must not choose from where a database is fetched. Thread: any one.
class KnownMachines
{
public:
    void load(const config::Config &config);

    /// @p said, without a master that the file does not have: its data are not copied then.
    /// Nothing: no daemon would say this.
    [[nodiscard]] std::optional<drivers::Topology> confirm(drivers::Topology reported) const;

private:
    QString m_self;
    QString m_ownHost;
    QStringList m_hosts; ///< At which the others are reached
    /// The most machines that any file has listed. After a departure, the daemon may name that many
    /// until it has reloaded too.
    qsizetype m_countMax = 1;
};

} // namespace clustd::runner
