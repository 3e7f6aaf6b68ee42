#include "drivers/chain/machine_examination.h"

#include "drivers/chain/driver_changes.h"
#include "drivers/contract/driver_type.h"
#include "drivers/contract/earlier_drivers.h"
#include "drivers/contract/timer_limits.h"
#include "util/clock.h"
#include "util/find_by.h"

#include <algorithm>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr Duration kPreflightIntervalMin = 10s;
/// The interval between preflight checks is the duration of the last check times this factor. This
/// limits the load, because checks may run costly scripts.
constexpr int kPreflightIntervalMultiplier = 500;
constexpr Duration kPreflightIntervalMax = 60s;
constexpr std::chrono::milliseconds kPreflightRecheckDelay = 3s;
constexpr int kInconclusiveChecksMax = 5;

} // namespace

MissingPrerequisites lackingFor(const std::vector<DriverConfig> &drivers, const ProcessScope &scope,
    bool mayOthersStop, const std::vector<DriverConfig> &fullList)
{
    QList<control::AlarmMessage> faults;
    bool mayFilesAppear = false;
    bool isSilence = true;
    for (const DriverConfig &driver : drivers) {
        if (driver.runOn == RunOn::Others)
            continue;
        const bool isNeeded = driver.onFailure == OnFailure::Handover;
        for (const Finding &one : isNeeded
                ? examineInList(fullList.empty() ? drivers : fullList, driver, scope)
                : QList<Finding>()) {
            const bool mayResolveAtStart
                = (one.isMissingFile && (mayFilesAppear || !driver.waitFor.empty()))
                || (one.isRequiredResourceBusy && mayOthersStop);
            if (one.health != Health::Fault || one.isFaultUncertain || mayResolveAtStart)
                continue;
            const control::AlarmMessage fault{one.what, one.remedy, {driver.name}};
            if (one.remedy.isEmpty()) // After a fix, it would read as a part of that fix.
                faults.prepend(fault);
            else
                faults += fault;
            isSilence = isSilence && one.isSilence;
        }
        mayFilesAppear = mayFilesAppear || driver.type->mayBringFiles(driver.own);
    }
    return {control::AlarmMessage::join(faults), isSilence && !faults.isEmpty()};
}

Duration nextPreflightDelay(bool hasFault, Duration took)
{
    return hasFault ? kPreflightIntervalMin
                    : std::clamp<Duration>(kPreflightIntervalMultiplier * took,
                        kPreflightIntervalMin, kPreflightIntervalMax);
}

MachineExamination::MachineExamination(std::vector<DriverConfig> drivers, ProcessScope scope,
    std::function<QString()> additionalCheck, QObject *parent)
    : QObject(parent)
    , m_drivers(std::move(drivers))
    , m_processScope(std::move(scope))
    , m_findNonDriverFault(std::move(additionalCheck))
    , m_pendingCheck(this)
    , m_nextCheckTimer(this)
{
    m_nextCheckTimer.setSingleShot(true);
    connect(&m_nextCheckTimer, &QTimer::timeout, this, &MachineExamination::startCheck);
    m_nextCheckTimer.start(0);
}

void MachineExamination::setDrivers(const std::vector<DriverConfig> &drivers)
{
    m_drivers = drivers;
    repeat();
}

void MachineExamination::repeat()
{
    m_pendingCheck.forget();
    m_lastReportedFault.reset();
    if (!m_isServiceRunning)
        m_nextCheckTimer.start(0);
}

void MachineExamination::setServing(bool isServing)
{
    if (std::exchange(m_isServiceRunning, isServing) == isServing)
        return;
    if (isServing)
        m_nextCheckTimer.stop();
    else
        // The service has stopped, so resume the preflight checks. Delay the first one: if clustd
        // is shutting down, the process can then exit before a check starts.
        m_nextCheckTimer.start(kPreflightRecheckDelay);
}

void MachineExamination::examineFresh(const std::vector<DriverConfig> &drivers)
{
    std::vector<DriverConfig> newOrChanged;
    std::copy_if(drivers.begin(), drivers.end(), std::back_inserter(newOrChanged),
        [this](const DriverConfig &driver) {
            return std::none_of(
                m_drivers.begin(), m_drivers.end(), [&driver](const DriverConfig &old) {
                    // Returns true if the driver needs no preflight check, because the reload keeps
                    // it running (goesOn()). A driver without processes, such as a virtual IP,
                    // keeps running even when its settings change. Such a driver therefore skips
                    // the check only if its settings are unchanged.
                    return goesOn(old, driver)
                        && (driver.type->hasProcesses() || old.own == driver.own);
                });
        });
    const bool isAnyLeaving = newOrChanged.size() + m_drivers.size() > drivers.size();
    // On the master, the unchanged drivers have already created whatever they provide.
    const std::vector<DriverConfig> fullList = m_isServiceRunning ? newOrChanged : drivers;
    checkPrerequisitesOnWorker(newOrChanged, fullList, isAnyLeaving, false,
        [this, newOrChanged, fullList, isAnyLeaving](const MissingPrerequisites &first) {
            if (!first.isCheckInconclusive) {
                Q_EMIT freshExamined(first.what.text());
                return;
            }
            checkPrerequisitesOnWorker(newOrChanged, fullList, isAnyLeaving, false,
                [this](const MissingPrerequisites &second) {
                    Q_EMIT freshExamined(second.what.text());
                });
        });
}

void MachineExamination::startCheck()
{
    m_pendingCheck.forget();
    const bool mayOthersStop = findBy(m_drivers, &DriverConfig::runOn, RunOn::Others);
    checkPrerequisitesOnWorker(m_drivers, {}, mayOthersStop, true,
        m_pendingCheck.whileOn([this, since = clusterNow()](const MissingPrerequisites &found) {
            if (m_isServiceRunning)
                return;
            const QString other = m_findNonDriverFault ? m_findNonDriverFault() : QString();
            const MissingPrerequisites combined{
                found.what.isEmpty() ? other : control::AlarmMessage::join({found.what, other}),
                false};
            handleResult(other.isEmpty() ? found : combined, clusterNow() - since);
        }));
}

void MachineExamination::handleResult(const MissingPrerequisites &missing, Duration took)
{
    m_consecutiveInconclusiveChecks
        = missing.isCheckInconclusive ? m_consecutiveInconclusiveChecks + 1 : 0;
    const bool isNewFault
        = !missing.what.isEmpty() && m_lastReportedFault == control::AlarmMessage();
    const bool isTolerated = missing.isCheckInconclusive
        && m_consecutiveInconclusiveChecks < kInconclusiveChecksMax
        && m_lastReportedFault != missing.what;
    if (isTolerated || (isNewFault && !std::exchange(m_isAwaitingFaultRecheck, true))) {
        m_nextCheckTimer.start(kPreflightRecheckDelay);
        return;
    }
    m_isAwaitingFaultRecheck = false;
    m_nextCheckTimer.start(timerSpan(nextPreflightDelay(!missing.what.isEmpty(), took)));
    if (m_lastReportedFault != missing.what) {
        m_lastReportedFault = missing.what;
        Q_EMIT examined(missing.what);
    }
}

void MachineExamination::checkPrerequisitesOnWorker(const std::vector<DriverConfig> &drivers,
    const std::vector<DriverConfig> &fullList, bool mayOthersStop, bool areDriversInUse,
    std::function<void(const MissingPrerequisites &)> then)
{
    ProcessScope scope = m_processScope;
    scope.isReadOnly = !areDriversInUse;
    scope.isInRunner = true;
    m_workerPool.start([this, drivers, fullList, scope, mayOthersStop, then = std::move(then)] {
        const MissingPrerequisites missing = lackingFor(drivers, scope, mayOthersStop, fullList);
        QMetaObject::invokeMethod(
            this, [then, missing] { then(missing); }, Qt::QueuedConnection);
    });
}

} // namespace clustd::drivers
