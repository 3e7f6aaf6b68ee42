#pragma once

#include "control/control_api.h"

#include <QStringList>

#include <vector>

namespace clustd::node {

/// Returns the alarm `image-mismatch`, or an empty message if no difference is known.
/// @param rows the drivers of this machine
/// @param masterImages the master's PeerDetail::images
[[nodiscard]] control::AlarmMessage describeImageMismatch(
    const std::vector<control::DriverRow> &rows, const QStringList &masterImages);

} // namespace clustd::node
