#include "drivers/chain/managed_driver.h"

#include "drivers/contract/checked_start.h"
#include "drivers/contract/driver_type.h"
#include "drivers/contract/mount_provider.h"
#include "drivers/contract/timer_limits.h"
#include "guard/process_scan.h"
#include "util/log_categories.h"

#include <QMap>

#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Logs the output of a driver's program in its own logging category. The output may contain a
/// password, so operators must be able to filter it out.
void logOutput(const QString &driver, const QString &output)
{
    if (!output.isEmpty())
        qCWarning(lcOutput).noquote() << driver + u": "_s + output;
}

} // namespace

ManagedDriver::ManagedDriver(std::unique_ptr<Driver> driver, const Clock &clock, QObject *parent)
    : QObject(parent)
    , m_clock(clock)
    , m_driver(std::move(driver))
    , m_readinessWaiter(this)
    , m_mountWatch(*m_driver, this)
    , m_preflight(
          *m_driver, [this] { return m_phase; }, this)
{
    m_driver->setParent(this); // The driver must follow this object in moveToThread().
    const auto updateTrial = [this] {
        probation.setWorking(isWorking(), m_clock.now());
        // R16: other drivers may use a mount as soon as it exists.
        if (m_phase == Phase::Started && m_isHealthy && !providedMount(config()).isEmpty())
            probation.endTrial();
    };
    connect(this, &ManagedDriver::changed, this, updateTrial);
    connect(this, &ManagedDriver::passed, this, updateTrial);
    // A mount that recovers must not revive a service that has ended meanwhile.
    connect(m_driver.get(), &Driver::ended, &m_mountWatch, &MountWatch::end);
    connect(m_driver.get(), &Driver::ended, this, &ManagedDriver::ended);
    connect(m_driver.get(), &Driver::revived, this, &ManagedDriver::revived);
    connect(
        m_driver.get(), &Driver::inDoubt, this, [this](const QString &why, const QString &output) {
            if (m_healthCheck && m_phase == Phase::Started)
                return m_healthCheck->decideNow();
            m_mountWatch.end();
            Q_EMIT ended(why, output);
        });
    connect(m_driver.get(), &Driver::intruderStopped, this,
        [this](const QString &what) { reportEvent(u"driver-stopped"_s, Action::Check, what); });
    connect(m_driver.get(), &Driver::rowChanged, this, &ManagedDriver::changed);
    connect(m_driver.get(), &Driver::checkAnswered, this, &ManagedDriver::recordCheckAnswer);
    connect(m_driver.get(), &Driver::alarmed, this, &ManagedDriver::setAlarm);
    connect(m_driver.get(), &Driver::said, this, &ManagedDriver::said);
    connect(m_driver.get(), &Driver::output, this, [this](const QString &line) {
        qCInfo(lcOutput).noquote() << name() + u": "_s + line;
        Q_EMIT output(name(), line);
    });
    connect(&m_preflight, &PreflightCommand::changed, this, &ManagedDriver::changed);
    connect(&m_mountWatch, &MountWatch::failed, this,
        [this](const QString &why) { Q_EMIT ended(why, {}); });
    connect(&m_mountWatch, &MountWatch::recovered, this, &ManagedDriver::revived);
    connect(&m_mountWatch, &MountWatch::slowChanged, this,
        [this](const QString &what) { setAlarm(u"mount-slow"_s, what); });
    connect(&m_mountWatch, &MountWatch::usableChanged, this, [this] {
        Q_EMIT changed();
        if (isWorking())
            Q_EMIT passed();
    });
    createOrRemoveHealthCheck();
}

ManagedDriver::~ManagedDriver()
{
    m_driver->disconnect(); // Ignore signals that the driver emits during its destruction.
}

/// Creates or removes the HealthCheck, depending on whether the driver has a check.
void ManagedDriver::createOrRemoveHealthCheck()
{
    if (m_driver->hasCheck() == hasHealthCheck())
        return;
    if (m_healthCheck) {
        m_healthCheck->end();
        m_healthCheck.release()->deleteLater();
        return;
    }
    m_healthCheck = std::make_unique<HealthCheck>(*m_driver, this);
    connect(m_healthCheck.get(), &HealthCheck::turnedUnhealthy, this,
        [this](const QString &why, Duration took, const QString &output) {
            reportEvent(u"driver-failed"_s, Action::Check, why, output, took);
            // setHealth() emits unhealthy() only if this flag is clear. Clear it, because a failure
            // from before the driver's restart may have left it set.
            m_isFailureReported = false;
            setHealth(false, why, output);
        });
    connect(m_healthCheck.get(), &HealthCheck::turnedHealthy, this, [this] {
        setHealth(true);
        Q_EMIT passed();
    });
    connect(m_healthCheck.get(), &HealthCheck::passed, this, [this] {
        m_hasPassedCheckSinceStart = true;
        if (config().runOn == RunOn::All)
            Q_EMIT changed();
        const bool isLate = std::exchange(m_isCheckOverdue, false);
        if (isLate)
            reportEvent(u"driver-started"_s, Action::Check, {});
        const bool wasAwaited = isExcused();
        if (!m_isHealthy)
            setHealth(true);
        if (isLate || wasAwaited)
            Q_EMIT passedLate();
        Q_EMIT passed();
    });
    connect(m_healthCheck.get(), &HealthCheck::faltered, this,
        [this](const QString &why, const QString &output) {
            qCInfo(lcDrivers).noquote() << name() + u": "_s + why;
            logOutput(name(), output);
        });
}

// ---- Status and reports

bool ManagedDriver::doesStartPromoteService() const
{
    return config().runOn == RunOn::Promotable && m_activation.isOfMaster();
}

control::DriverRow ManagedDriver::row() const
{
    const bool isUpPromoted = m_phase == Phase::Started && doesStartPromoteService();
    control::DriverRow row{name(), m_driver->typeName(),
        toText(isUpPromoted ? Phase::Promoted : m_phase), m_isHealthy, m_statusDetail,
        m_failureOutput};
    row.isPending = config().runOn == RunOn::All && !isWorking() && !isExcused();
    row.isMountBusy = m_isMountBusy;
    row.alarms = m_alarms;
    row.keys = config().written;
    const CheckResult &check = m_checkHistory.result();
    if (check != CheckResult())
        row.check = {
            check.rejection, check.rejectedIn, check.passedIn, check.isPassing, check.isTolerated};
    if (check.isTolerated && m_isActive)
        row.alarms[u"check-rejected"_s]
            = {u"the check gets HTTP status %1 on every machine that could run the service, "
               u"so clustd keeps the service running"_s.arg(check.rejection),
                u"correct 'check' or the service, and run 'clustd apply'"_s};
    if (probation.hasBrokenStop())
        row.alarms[kStopBrokenAlarm.toString()]
            = {u"this new driver is not started, because its stop command fails (%1)"_s.arg(
                   stopTestFailure),
                u"correct the command or remove the driver, and run 'clustd apply'"_s};
    if (probation.isWaiting() && row.detail.isEmpty())
        row.detail = u"waits for an earlier driver that is new and does not work yet"_s;
    m_preflight.describe(row);
    m_driver->describe(row);
    return row;
}

bool ManagedDriver::isWorking() const
{
    return m_phase == Phase::Started && m_isHealthy
        && (m_hasPassedCheckSinceStart || !hasHealthCheck())
        && (m_mountWatch.isUsable() || providedMount(config()).isEmpty());
}

void ManagedDriver::setPhase(Phase phase, const QString &detail, const QString &output)
{
    m_phase = phase;
    m_isMountBusy = m_isMountBusy && phase == Phase::Started;
    if (phase == Phase::Started)
        m_mountWatch.begin();
    else if (phase != Phase::Failed)
        m_mountWatch.end();
    m_statusDetail = detail;
    m_failureOutput = output;
    Q_EMIT changed();
}

void ManagedDriver::setHealth(bool isHealthy, const QString &why, const QString &output)
{
    m_isHealthy = isHealthy;
    if (!isHealthy)
        m_checkHistory.recordFailure();
    if (m_phase == Phase::Started) {
        m_statusDetail = why;
        m_failureOutput = output;
    }
    Q_EMIT changed();
    if (!isHealthy && m_isRemovedByReload)
        return;
    if (isHealthy != std::exchange(m_isFailureReported, !isHealthy))
        return;
    const bool hasWorked
        = m_hasPassedCheckSinceStart || !hasHealthCheck() || m_phase == Phase::Failed;
    if (isHealthy)
        Q_EMIT recovered(name());
    else
        Q_EMIT unhealthy(name(), why, hasWorked);
}

void ManagedDriver::setAlarm(const QString &code, const control::AlarmMessage &what)
{
    if (what.isEmpty())
        m_alarms.erase(code);
    else
        m_alarms[code] = what;
    Q_EMIT changed();
}

void ManagedDriver::reportEvent(const QString &event, Action action, const QString &why,
    const QString &output, std::optional<Duration> took)
{
    QString verb;
    switch (action) {
    case Action::Start:
        verb = doesStartPromoteService() ? u"promote"_s : u"start"_s;
        break;
    case Action::Stop:
        verb = doesStartPromoteService() && m_activation.isRoleEnding ? u"demote"_s : u"stop"_s;
        break;
    case Action::Fence:
        verb = u"fence"_s;
        break;
    case Action::Check:
        verb = u"check"_s;
        break;
    case Action::KillLeftovers:
        verb = u"sweep"_s;
        break;
    }
    QCborMap detail{{u"driver"_s, name()}, {u"type"_s, m_driver->typeName()}, {u"action"_s, verb}};
    const auto ms = std::chrono::ceil<std::chrono::milliseconds>(
        took.value_or(m_clock.now() - m_actionStartedAt));
    if (took || action != Action::Check)
        detail.insert(u"duration_ms"_s, qint64{ms.count()});
    if (why.isEmpty()) {
        qCInfo(lcDrivers).noquote()
            << u"%1: %2 succeeded in %3 ms"_s.arg(name(), verb).arg(ms.count());
    } else {
        detail.insert(u"why"_s, why);
        if (!output.isEmpty())
            detail.insert(u"output"_s, output);
        qCWarning(lcDrivers).noquote() << u"%1: %2"_s.arg(name(), why);
        logOutput(name(), output);
    }
    Q_EMIT said(DriverEvent{event, detail});
}

// ---- Commands

void ManagedDriver::carryOut(
    Action action, Activation activation, std::optional<FenceLimits> limits, Driver::Done done)
{
    if (!config().needsLease())
        activation.master = m_knownMaster;
    m_lastAction = action;
    m_activation = activation;
    m_actionStartedAt = m_clock.now();
    m_shouldAdoptRunningService = false;
    if (m_shouldLeaveServiceRunning) {
        QMetaObject::invokeMethod(
            this, [done = std::move(done)] { done(Outcome::ok()); }, Qt::QueuedConnection);
        return;
    }
    if (action != Action::Start && m_isActive)
        setPhase(Phase::Stopping, m_statusDetail, m_failureOutput);
    switch (action) {
    case Action::Start:
        m_startPeriod.first = guard::clockTicksNow();
        m_wasStartAttempted = true;
        m_isActive = true;
        probation.recordStart();
        m_hasPassedCheckSinceStart = false;
        m_checkHistory.recordNoAnswer();
        setPhase(Phase::Starting);
        if (config().waitFor.empty()) {
            m_driver->start(activation, std::move(done));
            return;
        }
        m_readinessWaiter.await(config().waitFor, config().timeouts.start,
            [this, activation, done = std::move(done)](const Outcome &outcome) {
                if (outcome.isOk)
                    m_driver->start(activation, done);
                else
                    done(outcome);
            });
        return;
    case Action::Stop:
        // Abort a running check, so that it does not see a half-stopped service.
        m_driver->cutShort();
        m_driver->stop(activation, std::move(done));
        return;
    case Action::Fence:
        m_driver->cutShort();
        m_driver->fence(activation, limits ? limits->within : config().timeouts.stop,
            limits ? limits->killWithin : kKillWithin, std::move(done));
        return;
    case Action::Check:
        m_driver->check(activation, std::move(done));
        return;
    case Action::KillLeftovers:
        m_driver->sweep(kKillWithin, std::move(done));
        return;
    }
}

void ManagedDriver::setDuty(const Duty &duty)
{
    if (std::exchange(m_duty, duty) == duty)
        return;
    if (duty.role != Duty::Role::Master)
        probation.endTrial();
    m_preflight.update(duty);
    m_driver->setDuty(duty);
}

void ManagedDriver::abortAction()
{
    if (m_readinessWaiter.isWaiting())
        m_readinessWaiter.cutShort();
    else
        m_driver->cutShort();
}

void ManagedDriver::notePlanHeld()
{
    if (m_phase == Phase::Starting)
        m_driver->onPlanHeld();
}

void ManagedDriver::checkNow()
{
    if (m_healthCheck)
        m_healthCheck->checkNow();
}

void ManagedDriver::setKnownMaster(const QString &master)
{
    if (config().needsLease())
        return;
    m_activation.master = m_knownMaster = master;
    if (m_healthCheck)
        m_healthCheck->setMaster(master);
}

void ManagedDriver::recordCheckAnswer(int httpStatus)
{
    const CheckResult before = m_checkHistory.result();
    if (m_phase == Phase::Starting || m_phase == Phase::Started)
        m_checkHistory.recordAnswer(httpStatus, m_activation.token, m_clock.now());
    // The driver judges this answer as soon as the signal returns.
    const CheckResult &result = m_checkHistory.result();
    m_driver->setToleratedStatus(result.isTolerated ? result.rejection : 0);
    if (result != before)
        Q_EMIT changed();
}

void ManagedDriver::tolerateRejection(std::int64_t status)
{
    m_checkHistory.tolerate(status);
    Q_EMIT changed();
    checkNow();
}

void ManagedDriver::suspendHealthChecks()
{
    if (m_healthCheck)
        m_healthCheck->suspend();
}

void ManagedDriver::resumeHealthChecks()
{
    m_mountWatch.postpone();
    if (m_healthCheck)
        m_healthCheck->resume();
}

void ManagedDriver::applyConfigWithoutRestart(const DriverConfig &config)
{
    const bool isOtherCheck
        = QMap(config.written).value(u"check"_s) != QMap(this->config().written).value(u"check"_s);
    m_driver->adjust(config);
    m_preflight.update(m_duty);
    if (isOtherCheck && (!m_isHealthy || m_checkHistory.result().rejection != 0)) {
        m_checkHistory = {};
        checkNow();
    }
    Q_EMIT changed();
    createOrRemoveHealthCheck();
    if (!m_healthCheck && std::exchange(m_isCheckOverdue, false) && m_phase == Phase::Started)
        setHealth(true);
    if (m_phase == Phase::Started && m_wasStartAttempted)
        m_mountWatch.begin();
    if (m_healthCheck && m_phase == Phase::Started && m_wasStartAttempted && !m_healthCheck->isOn())
        m_healthCheck->begin(m_activation);
}

void ManagedDriver::changeSides(bool isOwnedByMasterChain)
{
    if (m_isFailureReported)
        Q_EMIT recovered(name());
    if (m_healthCheck)
        m_healthCheck->end();
    m_mountWatch.end();
    m_driver->cutShort(); // A health check may be in progress.
    // The driver is moving between two chains: one runs only on the master, and the other runs on
    // every machine. The master's chain promotes the service by starting the driver. The driver
    // must therefore enter that chain as inactive, although the service already runs as a replica.
    m_isActive = !isOwnedByMasterChain;
    m_isServiceStateUnknown = true;
    m_wasStartAttempted = m_hasPassedCheckSinceStart = m_isFailureReported = false;
    m_isHealthy = true;
    m_errorDuringCurrentStop.clear();
    m_lastStopAttemptError.clear();
    Q_EMIT changed();
}

void ManagedDriver::takeOver()
{
    m_shouldAdoptRunningService = config().type->standsAlone();
}

void ManagedDriver::adoptAfterReload()
{
    m_isAddedByReload = false;
    m_isActive = true;
}

void ManagedDriver::letGo()
{
    m_shouldLeaveServiceRunning = config().type->standsAlone();
    if (m_shouldLeaveServiceRunning)
        m_driver->leaveRunning();
}

void ManagedDriver::prepareForDeletion()
{
    if (m_isFailureReported)
        Q_EMIT recovered(name());
    if (m_healthCheck)
        m_healthCheck->end();
}

void ManagedDriver::stopHealthChecks(bool isAboutToStop)
{
    m_mountWatch.end();
    if (isAboutToStop)
        m_errorDuringCurrentStop.clear();
    if (m_healthCheck)
        m_healthCheck->end();
}

// ---- Recording the results of starts, stops and checks

void ManagedDriver::noteStarted()
{
    m_startPeriod.second = guard::clockTicksNow();
    m_isCheckOverdue = false;
    m_hasPassedCheckSinceStart = m_driver->isCheckedByStart();
    setPhase(Phase::Started);
    reportEvent(u"driver-started"_s, Action::Start, {});
    if (m_isFailureReported && hasHealthCheck() && !m_hasPassedCheckSinceStart)
        m_statusDetail = u"restarted, but its check has not succeeded yet"_s;
    else
        setHealth(true);
    if (m_healthCheck)
        m_healthCheck->begin(m_activation);
}

void ManagedDriver::noteNotStarted(const Outcome &outcome)
{
    auto *checked = dynamic_cast<CheckedStart *>(m_driver.get());
    m_isCheckOverdue = m_healthCheck && !m_isRemovedByReload && checked != nullptr
        && checked->keepRunningAfterFailedStart();
    if (m_isCheckOverdue)
        m_healthCheck->beginAfterFailedStart(m_activation);
    setPhase(m_isCheckOverdue ? Phase::Started : Phase::Failed, outcome.why, outcome.output);
    reportEvent(u"driver-failed"_s, Action::Start, outcome.why, outcome.output);
    if (m_isRemovedByReload)
        return;
    // Keep setHealth() from emitting unhealthy(), because DriverChain::startFailed() reports this
    // failure.
    m_isFailureReported = true;
    setHealth(false, outcome.why, outcome.output);
}

void ManagedDriver::noteOvertaken(const Outcome &outcome)
{
    setPhase(outcome.isOk ? Phase::Started : Phase::Failed, outcome.why, outcome.output);
}

void ManagedDriver::reportStopObstacle(const QString &what)
{
    if (what.isEmpty())
        return;
    qCWarning(lcDrivers).noquote() << u"%1: %2 -> the stop waits"_s.arg(name(), what);
    setPhase(m_phase, what);
}

void ManagedDriver::setForeignMountUsers(const QString &text)
{
    m_isMountBusy = m_phase == Phase::Started && !text.isEmpty();
    if (m_phase == Phase::Started && m_isHealthy && text != m_statusDetail)
        setPhase(m_phase, text);
}

void ManagedDriver::recordStopAttempt(const Outcome &outcome)
{
    m_lastStopAttemptError = outcome.why;
    m_lastStopAttemptOutput = outcome.output;
    if (!outcome.isOk)
        m_errorDuringCurrentStop = outcome.why;
}

void ManagedDriver::recordStopped(bool isRestart)
{
    m_isAddedByReload = false;
    const bool wasActive = std::exchange(m_isActive, false);
    // If the stop command fails but no process of the service is left, the driver still counts as
    // stopped. Mark the service's state as unknown in that case, so that DriverChain::cleanUp()
    // runs the command again.
    m_isServiceStateUnknown = !m_lastStopAttemptError.isEmpty();
    m_wasStartAttempted = false;
    m_isCheckOverdue = m_isCheckOverdue && isRestart;
    if (!isRestart)
        m_checkHistory.recordStop();
    setPhase(Phase::Stopped, isRestart ? m_statusDetail : QString(),
        isRestart ? m_failureOutput : QString());
    if (wasActive)
        reportEvent(u"driver-stopped"_s, m_lastAction, {});
    if (!isRestart)
        setHealth(true);
}

void ManagedDriver::recordStopFailed(const QString &why, const QString &output)
{
    m_isAddedByReload = false;
    // The service may still be running, so the driver counts as active.
    probation.recordStart();
    m_isActive = true;
    setPhase(Phase::Failed, why, output);
    reportEvent(u"driver-failed"_s, m_lastAction, why, output);
}

void ManagedDriver::holdBack(const QString &why)
{
    m_isAddedByReload = false;
    probation.holdBack();
    setPhase(Phase::Stopped, u"not started: "_s + why, m_lastStopAttemptOutput);
    if (stopTestFailure != why)
        reportEvent(u"driver-failed"_s, Action::Stop, why, m_lastStopAttemptOutput);
    stopTestFailure = why;
}

void ManagedDriver::require()
{
    const bool wasVital = isVital();
    probation.require();
    if (!wasVital && isVital() && m_isFailureReported && !isLeaving())
        Q_EMIT unhealthy(name(), m_statusDetail, false);
}

QString ManagedDriver::refuseStart()
{
    m_isFailureReported = true; // DriverChain::startFailed() reports this failure.
    setHealth(false);
    return u"its stop command fails (%1)"_s.arg(stopTestFailure);
}

void ManagedDriver::noteEnded(const QString &why, const QString &output)
{
    if (m_healthCheck)
        m_healthCheck->end();
    m_checkHistory.recordNoAnswer();
    setPhase(Phase::Failed, why, output);
    m_actionStartedAt = m_clock.now();
    reportEvent(u"driver-failed"_s, Action::Check, why, output);
    setHealth(false, why, output);
}

void ManagedDriver::noteRevived(const Activation &activation)
{
    setPhase(Phase::Started);
    m_actionStartedAt = m_clock.now();
    reportEvent(u"driver-started"_s, Action::Check, {});
    setHealth(true);
    if (m_healthCheck)
        m_healthCheck->begin(config().needsLease() ? activation : m_activation);
}

void ManagedDriver::recordStartBlockedByFailedStop()
{
    m_wasStartAttempted = true;
    m_isHealthy = false;
    m_isFailureReported = true;
}

void ManagedDriver::clearStartFailure()
{
    m_isCheckOverdue = false;
    if (!m_isActive)
        m_checkHistory.recordStop();
    if (!m_isActive && m_isFailureReported)
        setHealth(true);
}

} // namespace clustd::drivers
