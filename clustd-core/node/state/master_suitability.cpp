#include "node/state/master_suitability.h"

#include "drivers/check_only/check_settings.h"
#include "drivers/contract/driver_type.h"
#include "drivers/contract/duty.h"
#include "drivers/contract/mount_provider.h"
#include "util/find_by.h"

#include <algorithm>
#include <utility>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;

mastership::RoleSettings MasterSuitability::now() const
{
    const storage::Settings &stored = m_settings.current();
    const QDateTime now = QDateTime::currentDateTimeUtc();
    mastership::RoleSettings result{stored.maintenance.holds(now), priority(),
        m_self.config.cluster.failback, stored.failures.isLate(now), stored.pause.holds(now)};
    result.isDataDue = m_isElectionDueForNewDatabase;
    const control::AlarmMessage failedTest = doubt();
    result.doubt = failedTest.fact.toStdString();
    result.doubtRemedy = failedTest.remedy.toStdString();
    result.doubtedDrivers = failedTest.driversAsStd();
    result.isUnchecked = isUnchecked();
    result.hasUnstatedRisk = !m_self.unstatedRisks.empty();
    result.isDeparting = result.maintenance && stored.maintenance.isDeparture;
    result.isRestartDue = m_isDatabaseRestartPending;
    result.lacksDrivers = m_self.config.cluster.role != election::MachineRole::Voter
        && !std::ranges::all_of(m_self.config.drivers, drivers::isCheckOnly)
        && m_services.drivers().empty();
    for (const control::DriverRow &row : m_services.drivers()) {
        if (!row.isPending)
            continue;
        const auto configured
            = std::ranges::find(m_self.config.drivers, row.name, &drivers::DriverConfig::name);
        if (configured != m_self.config.drivers.end()
            && configured->onFailure == drivers::OnFailure::Handover
            && !drivers::providedMount(*configured).isEmpty())
            result.isMountPending = true;
    }
    const drivers::DriverConfig *driver = m_self.isWitness() ? nullptr : m_self.dataDriver();
    if (driver == nullptr)
        return result;
    const auto data = driver->type->data(driver->own);
    result.data = election::DataRules{data->isSynchronous, data->candidateLagBytesMax,
        dataDirectoryHash(*driver), data->isModeImplied};
    const std::vector<control::DriverRow> drivers = m_services.drivers();
    result.isDataLate = !m_isSynchronous
        && std::any_of(drivers.begin(), drivers.end(),
            [](const control::DriverRow &one) { return one.isLate; });
    result.isReplicaRunning = std::ranges::any_of(
        drivers, [](const control::DriverRow &one) { return one.lagBytes.has_value(); });
    return result;
}

control::AlarmMessage MasterSuitability::doubt() const
{
    if (m_self.isWitness())
        return {};
    for (const control::DriverRow &row : m_services.drivers()) {
        if (const auto alarm = row.alarms.find(drivers::kCannotServeAlarm);
            alarm != row.alarms.end())
            return alarm->second.ofDriver(row.name);
        if (!m_settings.current().failedStarts.contains(row.name))
            continue;
        // Most providers reveal only at a start that a token may read but not write.
        const auto *driver = findBy(m_self.config.drivers, &drivers::DriverConfig::name, row.name);
        if (driver != nullptr && driver->type->directsClients(driver->own) && row.healthy
            && row.state == u"stopped")
            return {u"%1: its last start did not move the clients"_s.arg(row.name),
                u"check the provider and the write access of this machine, and run 'clustd "
                u"reset-failed %1'"_s.arg(m_self.id()),
                {row.name}};
    }
    return m_etcdFault.isEmpty() ? m_portFault : m_etcdFault;
}

bool MasterSuitability::setPortFault(const control::AlarmMessage &fault)
{
    return std::exchange(m_portFault, fault) != fault;
}

std::int64_t MasterSuitability::priority() const
{
    const std::vector<control::DriverRow> drivers = m_services.drivers();
    const bool isDelayed = std::any_of(drivers.begin(), drivers.end(),
        [](const control::DriverRow &one) { return one.isDelayed; });
    return m_hasLowestPriority || isDelayed ? config::kPriorityLowest
                                            : m_self.config.cluster.priority;
}

bool MasterSuitability::setLast(bool isLastChoice)
{
    return std::exchange(m_hasLowestPriority, isLastChoice) != isLastChoice;
}

bool MasterSuitability::setDataDue(bool isDue)
{
    return std::exchange(m_isElectionDueForNewDatabase, isDue) != isDue;
}

bool MasterSuitability::setRestartDue(bool isDue)
{
    return std::exchange(m_isDatabaseRestartPending, isDue) != isDue;
}

bool MasterSuitability::setSynchronous(bool isSynchronous)
{
    return std::exchange(m_isSynchronous, isSynchronous) != isSynchronous;
}

} // namespace clustd::node
