#pragma once

#include "config/config_loader.h"
#include "util/log_categories.h"

namespace clustd::daemon {

/// Logs the warnings of a configuration that was read at startup or for a reload.
inline void logWarnings(const config::Loaded &loaded)
{
    for (const yaml::Finding &warning : loaded.findings.warnings)
        qCWarning(lcConfig).noquote() << warning.text(loaded.file);
}

} // namespace clustd::daemon
