#pragma once

#include "drivers/vip/vip_provisioning.h"
#include "provisioning/keepalived_parser.h"

/// Decides what becomes of each directive in keepalived.conf. Thread: any; no I/O.
namespace clustd::provisioning {

/// Copies keepalived's label and tracked interfaces to @p vip, and its interface if none is set.
void convertKeepalivedSettings(const KeepalivedFile &file, drivers::VirtualIp &vip);

struct KeepalivedReview
{
    QStringList obstacles; ///< The reasons why clustd must not replace keepalived.
    QStringList losses; ///< What is neither converted nor known to be irrelevant.
};

/// Compares @p file with clustd's configuration. Each message has a location and a remedy.
[[nodiscard]] KeepalivedReview reviewKeepalived(
    const KeepalivedFile &file, const QList<drivers::VirtualIp> &vips, bool hasFailback);

} // namespace clustd::provisioning
