#pragma once

#include "yaml/findings.h"
#include "yaml/section.h"

#include <QDateTime>

namespace clustd::config {

/// Returns a warning for each certificate in @p files that has expired or expires soon. Each
/// warning names the configuration key of the file. In a CA bundle, only the certificate that
/// expires last is checked: the others are assumed to be old CAs that are being phased out.
/// Thread: any. Reads the files on each call.
/// @see endsSoon()
[[nodiscard]] QList<yaml::Finding> endingCertificates(
    const QList<yaml::RenewedFile> &files, const QDateTime &now);

} // namespace clustd::config
