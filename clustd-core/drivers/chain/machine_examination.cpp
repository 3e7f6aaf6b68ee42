#include "drivers/chain/machine_examination.h"

#include "drivers/chain/driver_changes.h"
#include "drivers/contract/driver_type.h"
#include "drivers/contract/timer_limits.h"
#include "util/clock.h"

#include <algorithm>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr Duration kExamineEvery = 10s;
constexpr int kExamineShare
    = 500; ///< Agents are scripts: one part in so many of the time is theirs
constexpr Duration kExamineLatest = 60s;
constexpr std::chrono::milliseconds kExamineSoon = 3s;
constexpr int kSilentLooksMax = 5;

} // namespace

Lacking lackingFor(
    const std::vector<DriverConfig> &drivers, const ProcessScope &scope, bool mayOthersStop)
{
    QStringList faults;
    bool mayFilesCome = false;
    bool isSilence = true;
    for (const DriverConfig &driver : drivers) {
        if (driver.runOn == RunOn::Others)
            continue;
        const bool isNeeded = driver.onFailure == OnFailure::Handover;
        for (const Finding &one :
            isNeeded ? driver.type->examine(driver, scope) : QList<Finding>()) {
            const bool mayCome = (one.isOfFile && (mayFilesCome || !driver.waitFor.empty()))
                || (one.isInUse && mayOthersStop);
            if (one.health != Health::Fault || one.isGuess || mayCome)
                continue;
            faults += one.remedy.isEmpty() ? one.what : one.what + u"; "_s + one.remedy;
            isSilence = isSilence && one.isSilence;
        }
        mayFilesCome = mayFilesCome || driver.type->mayBringFiles(driver.own);
    }
    return {faults.join(u"; "_s), isSilence && !faults.isEmpty()};
}

Duration pauseAfter(bool hasFault, Duration took)
{
    return hasFault ? kExamineEvery
                    : std::clamp<Duration>(kExamineShare * took, kExamineEvery, kExamineLatest);
}

MachineExamination::MachineExamination(std::vector<DriverConfig> drivers, ProcessScope scope,
    std::function<QString()> others, QObject *parent)
    : QObject(parent)
    , m_drivers(std::move(drivers))
    , m_scope(std::move(scope))
    , m_others(std::move(others))
    , m_look(this)
    , m_next(this)
{
    m_thread.setMaxThreadCount(1);
    m_thread.setExpiryTimeout(0);
    m_next.setSingleShot(true);
    connect(&m_next, &QTimer::timeout, this, &MachineExamination::look);
    m_next.start(0);
}

void MachineExamination::setDrivers(const std::vector<DriverConfig> &drivers)
{
    m_drivers = drivers;
    m_said.reset();
    if (!m_isServing)
        m_next.start(0);
}

void MachineExamination::setServing(bool isServing)
{
    if (std::exchange(m_isServing, isServing) == isServing)
        return;
    if (isServing)
        m_next.stop();
    else
        m_next.start(kExamineSoon); // Not while the whole process ends
}

void MachineExamination::examineFresh(const std::vector<DriverConfig> &drivers)
{
    std::vector<DriverConfig> fresh;
    std::copy_if(drivers.begin(), drivers.end(), std::back_inserter(fresh),
        [this](const DriverConfig &driver) {
            return std::none_of(
                m_drivers.begin(), m_drivers.end(), [&driver](const DriverConfig &old) {
                    // A driver without processes applies its new settings while it runs.
                    return goesOn(old, driver)
                        && (driver.type->hasProcesses() || old.own == driver.own);
                });
        });
    const bool isAnyLeaving = fresh.size() + m_drivers.size() > drivers.size();
    run(fresh, isAnyLeaving, false, [this, fresh, isAnyLeaving](const Lacking &first) {
        if (!first.isSilence) {
            Q_EMIT freshExamined(first.what);
            return;
        }
        run(fresh, isAnyLeaving, false,
            [this](const Lacking &second) { Q_EMIT freshExamined(second.what); });
    });
}

void MachineExamination::look()
{
    m_look.forget();
    const bool mayOthersStop = std::any_of(m_drivers.begin(), m_drivers.end(),
        [](const DriverConfig &driver) { return driver.runOn == RunOn::Others; });
    run(m_drivers, mayOthersStop, true,
        m_look.whileOn([this, since = clusterNow()](const Lacking &found) {
            if (m_isServing)
                return;
            const QString other = m_others ? m_others() : QString();
            const Lacking also{found.what.isEmpty() ? other : found.what + u"; "_s + other, false};
            take(other.isEmpty() ? found : also, clusterNow() - since);
        }));
}

void MachineExamination::take(const Lacking &lacks, Duration took)
{
    m_silences = lacks.isSilence ? m_silences + 1 : 0;
    const bool isNewFault = !lacks.what.isEmpty() && m_said == QString();
    const bool isBorne = lacks.isSilence && m_silences < kSilentLooksMax && m_said != lacks.what;
    if (isBorne || (isNewFault && !std::exchange(m_isDoubted, true))) {
        m_next.start(kExamineSoon);
        return;
    }
    m_isDoubted = false;
    m_next.start(timerSpan(pauseAfter(!lacks.what.isEmpty(), took)));
    if (m_said != lacks.what) {
        m_said = lacks.what;
        Q_EMIT examined(lacks.what);
    }
}

void MachineExamination::run(const std::vector<DriverConfig> &drivers, bool mayOthersStop,
    bool areInForce, std::function<void(const Lacking &)> then)
{
    ProcessScope scope = m_scope;
    scope.isReadOnly = !areInForce;
    m_thread.start([this, drivers, scope, mayOthersStop, then = std::move(then)] {
        const Lacking lacks = lackingFor(drivers, scope, mayOthersStop);
        QMetaObject::invokeMethod(
            this, [then, lacks] { then(lacks); }, Qt::QueuedConnection);
    });
}

} // namespace clustd::drivers
