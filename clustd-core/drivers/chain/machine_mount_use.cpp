// The part of MachineDrivers that finds other programs on the master's mounts, so that a failback
// can wait for them (R6).

#include "drivers/chain/machine_drivers.h"
#include "drivers/chain/mount_freeing.h"
#include "drivers/contract/mount_provider.h"
#include "drivers/contract/stop_by_command.h"

#include <array>
#include <span>

namespace clustd::drivers {
namespace {

constexpr std::chrono::seconds kMountUsePollInterval{5};

} // namespace

void MachineDrivers::recordServiceCgroups(const guard::FencePlan &plan)
{
    using Kind = guard::FencePlan::StepKind;
    m_serviceCgroups.clear();
    for (const guard::FencePlan::Step &step : plan.steps()) {
        if (step.kind != Kind::KillCgroup && step.kind != Kind::StopUnits
            && step.kind != Kind::StopUserUnits)
            continue;
        std::array<const char *, guard::FencePlan::kMaxWords + 1> words{};
        for (const char *word : std::span(words).first(plan.words(step, words))) {
            if (*word == '/')
                m_serviceCgroups += word;
        }
    }
}

/// Calls @p done once the rows of all mounts have been reported.
void MachineDrivers::checkMountUse(const std::function<void()> &done)
{
    ServiceProcesses service{m_serviceCgroups, {}};
    std::vector<ManagedDriver *> mounts;
    for (ManagedDriver *driver : m_list.at(RunOn::Master)) {
        if (stopCommandOwnerOf(driver->driver()) != StopCommandOwner::Nobody)
            service.starts += driver->startPeriod();
        if (driver->phase() == Phase::Started && !providedMount(driver->config()).isEmpty())
            mounts.push_back(driver);
    }
    if (mounts.empty())
        return done();
    const auto pending = std::make_shared<std::size_t>(mounts.size());
    for (ManagedDriver *mount : mounts) {
        describeForeignMountUsers(*mount, service, [=, this](const QString &users) {
            mount->setForeignMountUsers(users);
            if (!users.isEmpty())
                m_mountUseTimer.start(kMountUsePollInterval);
            if (--*pending > 0)
                return;
            Q_EMIT said(Rows{rows()});
            done();
        });
    }
}

} // namespace clustd::drivers
