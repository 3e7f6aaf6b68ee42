#include "node/file_comparison.h"

#include "files/file_digests.h"

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;

std::map<QString, control::AlarmMessage> FileComparison::update(
    const std::vector<files::MachineDigests> &machines, Instant now)
{
    auto before = std::exchange(m_differsSince, {});
    std::map<QString, control::AlarmMessage> alarms;
    const files::MachineDigests &own = machines.front();
    for (const files::MachineDigests &other : machines) {
        std::vector<files::FileDifference> lasting;
        for (const files::FileDifference &difference : files::differencesBetween(own, other)) {
            const auto since = before.try_emplace({other.machine, difference.path}, now).first;
            m_differsSince.insert(*since);
            if (now - since->second >= kTolerated)
                lasting.push_back(difference);
        }
        if (lasting.empty())
            continue;
        const Error advice = files::describeDifferences(lasting, own.machine, other.machine);
        alarms[other.machine] = {advice.what, advice.remedy};
    }
    return alarms;
}

} // namespace clustd::node
