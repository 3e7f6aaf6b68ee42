#pragma once

#include "yaml/findings.h"
#include "yaml/section.h"

#include <QDateTime>

namespace clustd::config {

/// Checks the certificates in the given files (Config::renewed) for expiry. Returns one finding,
/// with its configuration key, for each certificate that has expired or expires soon
/// (util/expiry.h). In a CA bundle, only the certificate that expires last is checked, because the
/// others are being replaced.
/// Thread: any. Reads the files on each call.
[[nodiscard]] QList<yaml::Finding> endingCertificates(
    const QList<yaml::RenewedFile> &files, const QDateTime &now);

} // namespace clustd::config
