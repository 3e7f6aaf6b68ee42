#pragma once

#include "config/config_loader.h"

#include <QMap>

#include <vector>

/// Keeps the values that drivers take from their services' files (drivers::ReadsServiceFiles) from
/// changing merely because a process cannot read those files. Thread: any that may block.
namespace clustd::config {

using ResolvedValues = QMap<QString, QStringList>; ///< The key is the driver's name.

[[nodiscard]] ResolvedValues collectResolvedValues(const Config &config);
/// Drivers that @p values lacks stay as they are.
void applyResolvedValues(Config &config, const ResolvedValues &values);
/// Lets each driver of @p loaded whose files are unreadable keep its @p previous values.
void keepUnreadableValues(Loaded &loaded, const std::vector<drivers::DriverConfig> &previous);

} // namespace clustd::config
