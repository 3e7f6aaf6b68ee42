#pragma once

#include "config/config.h"
#include "control/control_api.h"

#include <QStringList>

/// Judges the drivers that `clustd apply` has added, by the cluster's status. Thread: any.
namespace clustd::provisioning {

/// Returns the names of the drivers of @p proposed that no machine in @p before has.
[[nodiscard]] QStringList listAddedDrivers(
    const config::Config &proposed, const control::ClusterStatus &before);

struct AddedDriversReport
{
    QStringList failures; ///< One sentence for each machine on which a driver has failed.
    QStringList pending; ///< The drivers that have neither started nor failed yet.
};

[[nodiscard]] AddedDriversReport judgeAddedDrivers(
    const QStringList &names, const control::ClusterStatus &status);

} // namespace clustd::provisioning
