#include "control/machine_health.h"

#include <algorithm>
#include <iterator>

namespace clustd::control {

using namespace Qt::Literals::StringLiterals;

MachineHealth healthOf(const NodeRow &node, const Diagnosis &diagnosis)
{
    // Nothing checks a suspended service.
    if (node.state == u"unreachable" || node.state == u"suspended" || node.version.isEmpty())
        return MachineHealth::Unknown;
    if (!node.healthy)
        return MachineHealth::Unhealthy;
    if (node.state == u"active" && diagnosis.verdict == Verdict::NotServed)
        return MachineHealth::NotServing;
    if (node.learner)
        return MachineHealth::Joining;
    if (node.lagging)
        return MachineHealth::Lagging;
    return node.failedStarts.isEmpty() && problemsOf(node, diagnosis).empty()
        ? MachineHealth::Healthy
        : MachineHealth::Warning;
}

QString toText(MachineHealth health)
{
    switch (health) {
    case MachineHealth::Unknown:
        break;
    case MachineHealth::Unhealthy:
        return u"unhealthy"_s;
    case MachineHealth::NotServing:
        return u"not serving"_s;
    case MachineHealth::Joining:
        return u"joining"_s;
    case MachineHealth::Lagging:
        return u"lagging"_s;
    case MachineHealth::Warning:
        return u"warning"_s;
    case MachineHealth::Healthy:
        return u"healthy"_s;
    }
    return u"-"_s;
}

std::vector<Problem> problemsOf(const NodeRow &node, const Diagnosis &diagnosis)
{
    std::vector<Problem> problems;
    std::ranges::copy_if(
        diagnosis.problems, std::back_inserter(problems), [&node](const Problem &problem) {
            return problem.level != Problem::Level::Advice && problem.machines.contains(node.id);
        });
    return problems;
}

const Problem *startObstacleOf(
    const DriverRow &driver, const NodeRow &node, const Diagnosis &diagnosis)
{
    const auto found = std::ranges::find_if(diagnosis.problems, [&](const Problem &problem) {
        if (!problem.machines.contains(node.id))
            return false;
        if (problem.code == u"start-failed")
            return (node.failedStarts + node.ignoredFailedStarts).contains(driver.name);
        return problem.code == u"cannot-serve" && problem.drivers.contains(driver.name);
    });
    return found == diagnosis.problems.end() ? nullptr : &*found;
}

bool isUnready(const DriverRow &driver, const NodeRow &node, const Diagnosis &diagnosis)
{
    return driver.isPending || startObstacleOf(driver, node, diagnosis) != nullptr;
}

} // namespace clustd::control
