#pragma once

#include <QFile>

namespace clustd::test {

inline constexpr const char *kNoOcfAgents
    = "the OCF agents are not installed (Debian: resource-agents)";

[[nodiscard]] inline bool hasOcfAgents()
{
    return QFile::exists(QStringLiteral("/usr/lib/ocf/resource.d/heartbeat/Dummy"));
}

} // namespace clustd::test
