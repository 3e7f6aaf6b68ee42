// The part of MachineDrivers that starts and stops the chains as this machine's role changes.

#include "drivers/chain/machine_drivers.h"

#include <algorithm>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr Term kOutside{0}; ///< The token of what runs without a mandate

} // namespace

MachineDrivers::MachineDrivers(
    std::vector<std::unique_ptr<Driver>> drivers, const Clock &clock, QObject *parent)
    : QObject(parent)
    , m_clock(clock)
    , m_list(std::move(drivers), clock, this)
    , m_reaper(this)
    , m_mountUseTimer(this)
    , m_rowsTimer(this)
    , m_retestTimer(this)
{
    m_mountUseTimer.setSingleShot(true);
    connect(&m_mountUseTimer, &QTimer::timeout, this, [this] { checkMountUse([] {}); });
    connect(this, &MachineDrivers::fencePlanChanged, this,
        [this](Term, const guard::FencePlan &plan) { recordServiceCgroups(plan); });
    m_retestTimer.start(std::chrono::minutes(1));
    connect(&m_retestTimer, &QTimer::timeout, this, &MachineDrivers::retestHeldBackDrivers);
    m_outside.token = kOutside;
    m_rowsTimer.setSingleShot(true);
    connect(&m_rowsTimer, &QTimer::timeout, this, &MachineDrivers::reportRows);
    for (const RunOn place : kPlaces) {
        m_chains[static_cast<std::size_t>(place)] = new DriverChain(place, m_list, clock, this);
        connectChain(place);
    }
    for (const std::unique_ptr<ManagedDriver> &driver : m_list.all()) {
        connectDriver(*driver);
        // It needs no lease, so nothing is gained by stopping it before its start.
        if (driver->config().runOn == RunOn::All && driver->config().type->isAlsoStartedByOthers())
            driver->takeOver();
    }
    connect(&m_list, &DriverList::added, this, [this](ManagedDriver *driver) {
        connectDriver(*driver);
        driver->driver().setPaused(m_pause.isOn);
        driver->driver().take(m_commitRule);
        driver->driver().take(m_topology);
        driver->driver().take(m_election);
        updateKnownMaster(*driver);
    });
}

void MachineDrivers::connectChain(RunOn place)
{
    DriverChain *chain = &this->chain(place);
    connect(chain, &DriverChain::cleanedUp, this,
        [this, place](bool isClean, const QString &why) { onCleanedUp(place, isClean, why); });
    connect(chain, &DriverChain::startFailed, this,
        [this](
            Term, const QString &driver, const QString &why) { sayFailure(driver, why, false); });
    connect(chain, &DriverChain::shutDown, this, [this, place] { onShutDown(place); });
    connect(chain, &DriverChain::checked, this, [this, place] { onChecked(place); });
    // A reload may have removed the last driver of this chain, so that none reports the change.
    connect(chain, &DriverChain::planDue, this, [this] { m_rowsTimer.start(0); });
    // From the event loop: it may change what is where.
    connect(
        chain, &DriverChain::progressed, this, &MachineDrivers::onProgress, Qt::QueuedConnection);
    if (place == RunOn::Master) {
        connect(
            chain, &DriverChain::started, this, [this](Term token) { say(ServiceStarted{token}); });
        connect(chain, &DriverChain::stopped, this, &MachineDrivers::onStopped);
        connect(chain, &DriverChain::stopFailed, this,
            [this](Term token) { say(ServiceNotStopped{token}); });
        connect(chain, &DriverChain::planDue, this, &MachineDrivers::tellPlan);
        connect(chain, &DriverChain::stopUnderWay, this, &MachineDrivers::stopUnderWay);
    } else if (place == RunOn::Others) {
        connect(chain, &DriverChain::stopped, this, &MachineDrivers::onOthersStopped);
        connect(chain, &DriverChain::stopFailed, this,
            [this](Term, const QString &why) { onOthersNotStopped(why); });
    }
}

// ---- the role

Result<guard::FencePlan> MachineDrivers::fencePlan(const Activation &activation)
{
    m_startPlan = StartPlan::Current;
    m_planOfStart = 0;
    Result<guard::FencePlan> plan = m_list.fencePlan(activation);
    if (plan)
        recordServiceCgroups(*plan);
    return plan;
}

void MachineDrivers::activate(const Activation &activation)
{
    if (m_role && activation.token < m_role->token)
        return;
    m_role = activation;
    assignDuties();
    m_roleSince = m_clock.now();
    m_isRoleWaiting = true;
    m_areOthersStopped = false;
    chain(RunOn::Others).stop(kOutside, u"this machine becomes master"_s);
}

void MachineDrivers::onOthersStopped()
{
    m_areOthersStopped = true;
    clearTheWay();
    takeRole();
}

void MachineDrivers::onOthersNotStopped(const QString &why)
{
    if (!m_isRoleWaiting)
        return;
    const std::vector<ManagedDriver *> others = chain(RunOn::Others).drivers();
    const auto stuck = std::find_if(others.begin(), others.end(),
        [](const ManagedDriver *driver) { return driver->phase() == Phase::Failed; });
    m_inTheWay = (stuck == others.end() ? others.front() : *stuck)->name();
    sayFailure(m_inTheWay, u"the driver must not run on the master: "_s + why, false);
}

/// No role waits for it any more, so it is no failure either.
void MachineDrivers::clearTheWay()
{
    if (!m_inTheWay.isEmpty())
        say(DriverRecovered{std::exchange(m_inTheWay, {}).toStdString()});
}

void MachineDrivers::assignDuties()
{
    const Duty::Role otherwise = m_isStanding ? Duty::Role::Follower : Duty::Role::None;
    m_list.assignDuties(m_role ? Duty::Role::Master : otherwise);
}

void MachineDrivers::onProgress()
{
    updateServiceObservers();
    if (m_role)
        takeRole();
    else
        (void)settlePromotable();
    // What one place has let go of another may have been waiting for.
    for (const RunOn place : kPlaces) {
        if (m_list.isChangeDue(place))
            chain(place).advance();
    }
    reportSuspendable();
}

void MachineDrivers::takeRole()
{
    if (!m_isRoleWaiting || !m_areOthersStopped || !settlePromotable() || !isStartGuarded())
        return;
    m_isRoleWaiting = false;
    m_startPlan = StartPlan::None;
    chain(RunOn::Master).activate(*m_role);
}

/// G1: after a reload between fencePlan() and the start, the guard needs another plan first.
bool MachineDrivers::isStartGuarded()
{
    if (m_startPlan != StartPlan::Outdated)
        return m_planOfStart == 0;
    if (const Result<guard::FencePlan> plan = m_list.fencePlan(*m_role)) {
        m_startPlan = StartPlan::Current;
        m_planOfStart = ++m_planCount;
        Q_EMIT fencePlanChanged(m_role->token, *plan, m_planOfStart);
    }
    return false;
}

/// True: what is promotable belongs to the role, or to this machine without it, as it should.
bool MachineDrivers::settlePromotable()
{
    const bool isRoleHere = m_role.has_value();
    if (isRoleHere == m_list.isRoleHere())
        return true;
    DriverChain &before = chain(isRoleHere ? RunOn::All : RunOn::Master);
    DriverChain &next = chain(isRoleHere ? RunOn::Master : RunOn::All);
    if (!before.canLetGoOfPromotable())
        return false;
    m_list.moveRole(isRoleHere);
    for (ManagedDriver *driver : next.drivers()) {
        if (driver->config().runOn != RunOn::Promotable)
            continue;
        driver->changeSides(isRoleHere);
        next.takeOver(*driver);
    }
    before.reconsider();
    next.reconsider();
    return true;
}

void MachineDrivers::giveUpRole(Term token)
{
    if (!m_role || m_role->token > token)
        return;
    m_role.reset();
    assignDuties();
    m_roleSince.reset();
    m_isRoleWaiting = false;
    clearTheWay();
}

void MachineDrivers::stop(Term token, const QString &reason, StopInitiator initiator)
{
    giveUpRole(token);
    chain(RunOn::Master).stop(token, reason, initiator);
}

void MachineDrivers::fence(Term token, const QString &reason, Duration within)
{
    giveUpRole(token);
    chain(RunOn::Master).fence(token, reason, within);
}

void MachineDrivers::onStopped(Term token)
{
    reportSuspendable();
    say(ServiceEnded{token});
    if (!m_role)
        (void)settlePromotable();
    startOutsideRole(RunOn::Others);
}

void MachineDrivers::startOutsideRole(RunOn place)
{
    // What runs everywhere may get its first driver when the role ends.
    if (!m_isStanding
        || (place == RunOn::Others
            && (m_role || m_election.isOn || chain(place).drivers().empty())))
        return;
    m_outside.node = m_list.scope().node;
    m_outside.cluster = m_list.scope().cluster;
    m_outside.reason
        = place == RunOn::All ? u"clustd runs here"_s : u"this machine is not master"_s;
    if (place == RunOn::All && !chain(place).isWorking())
        m_outsideSince = m_clock.now();
    chain(place).activate(m_outside);
}

// ---- all of them

void MachineDrivers::restart(const QStringList &drivers, const QString &reason)
{
    if (m_isRoleWaiting && !m_areOthersStopped)
        chain(RunOn::Others).stop(kOutside, u"this machine becomes master"_s);
    // R11: a mount also restarts with every vital driver before it.
    QStringList restarted;
    for (const ManagedDriver *driver : m_list.at(RunOn::All)) {
        if (!restarted.isEmpty() || (driver->isVital() && drivers.contains(driver->name())))
            restarted += driver->name();
    }
    for (DriverChain *chain : m_chains) {
        QStringList here;
        for (const ManagedDriver *driver : chain->drivers()) {
            const bool losesMount = driver->isActive() && driver->driver().restsOnOthers()
                && std::ranges::any_of(m_list.mountsBefore(*driver),
                    [&restarted](const QString &mount) { return restarted.contains(mount); });
            if (drivers.contains(driver->name()) || losesMount)
                here += driver->name();
        }
        if (!here.isEmpty())
            chain->restart(here, reason);
    }
}

void MachineDrivers::takeOver()
{
    for (const std::unique_ptr<ManagedDriver> &driver : m_list.all()) {
        if (driver->config().runOn != RunOn::Others)
            driver->takeOver();
    }
}

void MachineDrivers::reassert()
{
    for (const std::unique_ptr<ManagedDriver> &driver : m_list.all()) {
        if (driver->phase() == Phase::Started)
            driver->driver().reassert();
        driver->checkNow();
    }
}

void MachineDrivers::cleanUp()
{
    m_cleanups = {};
    for (DriverChain *chain : m_chains)
        chain->cleanUp();
}

void MachineDrivers::onCleanedUp(RunOn place, bool isClean, const QString &why)
{
    m_cleanups[static_cast<std::size_t>(place)] = Cleanup{isClean, why};
    if (std::any_of(m_cleanups.begin(), m_cleanups.end(), [](const auto &one) { return !one; }))
        return;
    // Where one is not right, only its reason counts.
    const bool areAll = std::all_of(
        m_cleanups.begin(), m_cleanups.end(), [](const auto &one) { return one->isClean; });
    QStringList reasons;
    for (const std::optional<Cleanup> &one : m_cleanups) {
        if (!one->why.isEmpty() && one->isClean == areAll)
            reasons += one->why;
    }
    say(CleanUpEnded{areAll, reasons.join(u"; "_s).toStdString()});
    if (!areAll)
        return;
    m_isStanding = true;
    assignDuties();
    startOutsideRole(RunOn::All);
    startOutsideRole(RunOn::Others);
}

/// The master's first: it may rest on what runs everywhere.
void MachineDrivers::shutdown()
{
    m_isStanding = false;
    assignDuties();
    giveUpRole(m_role ? m_role->token : kOutside);
    chain(RunOn::Master).shutdown();
}

void MachineDrivers::onShutDown(RunOn place)
{
    if (place == RunOn::Master) {
        (void)settlePromotable();
        chain(RunOn::Others).shutdown();
    } else if (place == RunOn::Others) {
        chain(RunOn::All).shutdown();
    } else {
        Q_EMIT shutDown();
    }
}

} // namespace clustd::drivers
