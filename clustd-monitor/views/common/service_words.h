#pragma once

#include "control/machine_health.h"

#include <QCoreApplication>

namespace clustd::monitor {

/// The facts of control/service_facts.h in the user's language. Each text is printable, and is
/// empty if it does not apply.
struct ServiceWords
{
    Q_DECLARE_TR_FUNCTIONS(clustd::monitor::ServiceWords)
public:
    /// "virtual IP 10.0.0.100 on cm-1"
    [[nodiscard]] static QString addresses(const control::ClusterStatus &status);
    /// "asynchronous replication"
    [[nodiscard]] static QString replication(const control::ClusterStatus &status);
    /// "primary", "replica, 56 MB behind" or "copying the data: 26 %"
    [[nodiscard]] static QString dataRole(const QString &role, const control::DriverRow &driver);
    /// "unreachable since 14:27:03"
    [[nodiscard]] static QString downSince(const QString &isoTime);
    /// Returns an empty string if @p health is unknown.
    [[nodiscard]] static QString health(control::MachineHealth health);
    /// Returns downSince() or dataRole(), whichever applies to @p node.
    [[nodiscard]] static QString machine(const control::NodeRow &node);
};

} // namespace clustd::monitor
