#pragma once

#include "control/control_api.h"

#include <QHash>
#include <QStringList>

namespace clustd::monitor {

/// What tells machines apart, for places too small for long names: the words that all of them begin
/// or end with are left out. Beside "db-frankfurt-rack12-node08", "db-frankfurt-rack12-node07" is
/// "node07". Short names stay as they are, and so does one that is alone; an address (of a machine
/// that was never met) loses its scheme.
///
/// Thread: any.
/// @return a short name for each of @p names, no two the same unless the full ones are
[[nodiscard]] QHash<QString, QString> shortNames(const QStringList &names);

/// @p text with the machines in it called by their short names; what is still long loses its
/// middle.
[[nodiscard]] QString withShortNames(QString text, const QStringList &names);
[[nodiscard]] QString withShortNames(const QString &text, const control::ClusterStatus &status);

} // namespace clustd::monitor
