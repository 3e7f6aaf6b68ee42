#pragma once

#include "control/alarm_message.h"
#include "files/digest_row.h"
#include "util/instant.h"

#include <chrono>
#include <map>
#include <utility>

namespace clustd::node {

/// Finds the listed paths that have differed between this machine and another for a while, or
/// that a machine cannot read. Followers keep the times too, so that a switchover does not restart
/// them.
class FileComparison
{
public:
    /// A deployment needs some time to reach all machines.
    static constexpr std::chrono::minutes kTolerated{5};

    /// Returns the text of the alarm `files-differ` for each machine that needs it.
    /// @param machines this machine, and then the others
    [[nodiscard]] std::map<QString, control::AlarmMessage> update(
        const std::vector<files::MachineDigests> &machines, Instant now);

private:
    std::map<std::pair<QString, QString>, Instant> m_differsSince; ///< By machine and path.
};

} // namespace clustd::node
