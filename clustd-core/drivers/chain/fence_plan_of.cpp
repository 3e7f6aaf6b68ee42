#include "drivers/chain/fence_plan_of.h"

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

Result<guard::FencePlan> fencePlanOf(const std::vector<DriverConfig> &drivers,
    const ProcessScope &scope, const Activation &activation,
    const std::function<const Driver *(const DriverConfig &)> &running)
{
    guard::FencePlan plan;
    for (auto driver = drivers.rbegin(); driver != drivers.rend(); ++driver) {
        const bool isOfMaster
            = driver->runOn == RunOn::Master || driver->runOn == RunOn::Promotable;
        const Driver *known = running ? running(*driver) : nullptr;
        if (!isOfMaster
            || (known != nullptr ? known->addFence(plan, activation)
                                 : driver->type->addFence(plan, *driver, scope, activation)))
            continue;
        return fail(ErrorCode::Config, u"drivers"_s,
            u"the fence plan is too large: driver %3 exceeds the total limit of %1 steps and %2 "
            u"bytes of stop commands and environment"_s.arg(guard::FencePlan::kMaxSteps)
                .arg(guard::FencePlan::kMaxTextBytes)
                .arg(driver->name),
            u"use fewer drivers or addresses, or move long commands and variables into scripts"_s);
    }
    return plan;
}

} // namespace clustd::drivers
