#include "drivers/chain/fence_plan_of.h"

#include <algorithm>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

Result<guard::FencePlan> fencePlanOf(const std::vector<DriverConfig> &drivers,
    const ProcessScope &scope, const Activation &activation,
    const std::function<const Driver *(const DriverConfig &)> &running)
{
    guard::FencePlan plan;
    auto excess = drivers.rend();
    for (const auto add : {&Driver::addFence, &Driver::addCompactFence}) {
        plan.clear();
        excess
            = std::find_if_not(drivers.rbegin(), drivers.rend(), [&](const DriverConfig &driver) {
                  if (driver.runOn != RunOn::Master && driver.runOn != RunOn::Promotable)
                      return true;
                  const Driver *known = running ? running(driver) : nullptr;
                  return known != nullptr ? (known->*add)(plan, activation)
                                          : driver.type->addFence(plan, driver, scope, activation);
              });
        if (excess == drivers.rend())
            return plan;
    }
    return fail(ErrorCode::Config, u"drivers"_s,
        u"the fence plan is too large: driver %3 exceeds the total limit of %1 steps and %2 "
        u"bytes of stop commands and environment"_s.arg(guard::FencePlan::kMaxSteps)
            .arg(guard::FencePlan::kMaxTextBytes)
            .arg(excess->name),
        u"use fewer drivers or addresses, or move long commands and variables into scripts"_s);
}

} // namespace clustd::drivers
