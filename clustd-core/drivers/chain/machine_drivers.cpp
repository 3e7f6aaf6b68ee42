#include "drivers/chain/machine_drivers.h"

#include "drivers/contract/adopting_start.h"
#include "drivers/contract/database_server.h"
#include "drivers/contract/mount_provider.h"
#include "drivers/contract/service_observer.h"
#include "drivers/contract/start_observer.h"

#include <algorithm>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Replaces the usual start time of a database whose crash recovery has outlasted its checks. A
/// restart repeats that recovery, so a slow promotion in the past must not delay the failover (R1).
/// It applies only if the daemon does not wait for the recovery (R12).
constexpr Duration kStartTimeAfterCrash = std::chrono::milliseconds(1250);

constexpr std::chrono::milliseconds kRowsDelayStep{8};
constexpr std::size_t kDriversPerRowsDelayStep = 16;
constexpr std::chrono::milliseconds kRetestInterval = std::chrono::minutes(1);

constexpr Term kOutside{0}; ///< The token of what runs without a mandate

void updateServiceObservers(const DriverList &list)
{
    const bool isRunning = std::ranges::all_of(list.all(), [](const auto &driver) {
        return driver->config().runOn == RunOn::Others
            || (driver->isVital() ? driver->isWorking() : driver->phase() != Phase::Starting);
    });
    for (const auto &driver : list.all()) {
        if (auto *observer = dynamic_cast<ServiceObserver *>(&driver->driver()))
            observer->setServiceRunning(isRunning);
    }
}

void updateStartObservers(const DriverList &list)
{
    const bool isStarting = std::ranges::any_of(list.all(), [](const auto &driver) {
        return driver->config().runOn != RunOn::Master && driver->phase() == Phase::Starting;
    });
    for (const auto &driver : list.all()) {
        if (auto *observer = dynamic_cast<StartObserver *>(&driver->driver()))
            observer->setOtherDriverStarting(isStarting);
    }
}

/// A `preflight` command may need what an earlier driver is about to provide, such as a mount.
void holdPreflightCommands(const DriverList &list)
{
    bool isEarlierStarting = false;
    for (const auto &driver : list.all()) {
        driver->preflightCommand().setHeld(isEarlierStarting);
        isEarlierStarting
            = isEarlierStarting || (driver->isVital() && driver->phase() == Phase::Starting);
    }
}

/// R11: a running service would keep its mount busy, or write into the bare directory.
void restartUsersOfReplacedMounts(DriverChain &chain, const DriverList &list)
{
    QStringList users;
    for (const ManagedDriver *driver : chain.drivers()) {
        if (driver->isActive() && driver->driver().restsOnOthers() && list.awaitsRemount(*driver))
            users += driver->name();
    }
    if (!users.isEmpty())
        chain.restart(users, u"the configuration of its mount has changed"_s);
}

/// R1: returns how long a start of @p chain takes, or zero if the last start does not tell.
Duration usualStartTime(const DriverChain &chain, Duration lastStart)
{
    const bool hasAdopted = std::ranges::any_of(chain.drivers(), [](const ManagedDriver *driver) {
        const auto *start = dynamic_cast<const AdoptingStart *>(&driver->driver());
        return driver->isVital() && start != nullptr && start->wasFoundRunning();
    });
    return hasAdopted ? Duration::zero() : lastStart;
}

bool isAnyHeldBack(const DriverList &list)
{
    return std::ranges::any_of(
        list.all(), [](const auto &driver) { return driver->probation.isHeldBack; });
}

/// Zero stands for an unknown time.
Duration sumIfKnown(Duration first, Duration second)
{
    return std::min(first, second) > Duration::zero() ? first + second : Duration::zero();
}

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
    m_retestTimer.setSingleShot(true);
    connect(&m_retestTimer, &QTimer::timeout, this, &MachineDrivers::retestHeldBackDrivers);
    m_outside.token = kOutside;
    m_rowsTimer.setSingleShot(true);
    connect(&m_rowsTimer, &QTimer::timeout, this, [this] {
        for (DriverChain *held : m_chains) {
            if (held->isHeldByMount())
                held->advance();
        }
        assignDuties(); // A reload may have added a driver.
        updateServiceObservers(m_list);
        Q_EMIT said(Rows{rows()});
        reportFinishedPreflight();
        reportSuspendable();
        if (!m_retestTimer.isActive() && isAnyHeldBack(m_list))
            m_retestTimer.start(kRetestInterval);
    });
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

void MachineDrivers::connectDriver(ManagedDriver &driver)
{
    const auto chainOf
        = [this, &driver]() -> DriverChain & { return chain(m_list.placeOf(driver.config())); };
    connect(&driver, &ManagedDriver::ended, this,
        [&driver, chainOf](
            const QString &why, const QString &output) { chainOf().onEnded(driver, why, output); });
    connect(&driver, &ManagedDriver::revived, this,
        [&driver, chainOf] { chainOf().onRevived(driver); });
    connect(&driver, &ManagedDriver::passed, this, [chainOf] { chainOf().sayChecked(); });
    connect(&driver, &ManagedDriver::passedLate, this, [chainOf] { chainOf().advance(); });
    connect(&driver, &ManagedDriver::unhealthy, this, &MachineDrivers::sayFailure);
    connect(&driver, &ManagedDriver::recovered, this,
        [this](const QString &name) { say(DriverRecovered{name.toStdString()}); });
    connect(&driver, &ManagedDriver::said, this, &MachineDrivers::said);
    connect(&driver, &ManagedDriver::passed, this, [this] { updateServiceObservers(m_list); });
    connect(&driver, &ManagedDriver::changed, this, [this] {
        updateStartObservers(m_list);
        holdPreflightCommands(m_list);
    });
    connect(&driver, &ManagedDriver::output, this, &MachineDrivers::output);
    connect(&driver, &ManagedDriver::changed, this, [this] {
        // Each report has the rows of all drivers, so a long list is reported less often.
        if (!m_rowsTimer.isActive())
            m_rowsTimer.start(kRowsDelayStep * int(m_list.all().size() / kDriversPerRowsDelayStep));
    });
    connect(&driver.driver(), &Driver::runningChanged, this, [this, &driver] {
        if (m_list.placeOf(driver.config()) == RunOn::Master)
            tellPlan();
        else // No lease is about it, so the guard needs no plan for it.
            QMetaObject::invokeMethod(&driver, &ManagedDriver::notePlanHeld, Qt::QueuedConnection);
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

std::vector<control::DriverRow> MachineDrivers::rows() const
{
    std::vector<control::DriverRow> result;
    for (const std::unique_ptr<ManagedDriver> &driver : m_list.all())
        result.push_back(driver->row());
    return result;
}

void MachineDrivers::sayFailure(const QString &name, const QString &why, bool hadStarted)
{
    DriverFailed failure;
    failure.driver = name.toStdString();
    failure.why = why.toStdString();
    failure.hadStarted = hadStarted;
    failure.startTook = m_roleTook;
    for (const std::unique_ptr<ManagedDriver> &driver : m_list.all()) {
        if (driver->name() != name)
            continue;
        const DriverConfig &config = driver->config();
        failure.movesRole = driver->isVital();
        failure.isOutsideRole = m_list.placeOf(config) != RunOn::Master;
        failure.restarts = config.restarts;
        // The restart of a mount includes that of the master's drivers (R11).
        if (config.runOn == RunOn::All)
            failure.startTook = providedMount(config).isEmpty() || !m_role
                ? m_outsideTook
                : sumIfKnown(m_outsideTook, m_roleTook);
        const auto *database = dynamic_cast<const DatabaseServer *>(&driver->driver());
        if (database != nullptr && database->isRecoveringFromCrash())
            failure.startTook = kStartTimeAfterCrash;
    }
    if (failure.movesRole)
        m_roleSince.reset();
    // R12: the daemon must know of a crash recovery before it acts on any failure. A client of the
    // database may fail before the database's own check does.
    for (const ManagedDriver *driver : m_list.at(RunOn::Master)) {
        if (auto *database = dynamic_cast<DatabaseServer *>(&driver->driver())) {
            database->detectCrash();
            Q_EMIT said(Rows{rows()});
        }
    }
    say(failure);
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

/// The master's service rests on what runs everywhere, too.
void MachineDrivers::onChecked(RunOn place)
{
    const DriverChain &everywhere = chain(RunOn::All);
    if (place == RunOn::All && m_outsideSince)
        m_outsideTook = usualStartTime(
            everywhere, m_clock.now() - *std::exchange(m_outsideSince, std::nullopt));
    if (m_role && !m_isRoleWaiting && chain(RunOn::Master).isWorking()
        && (everywhere.drivers().empty() || everywhere.isWorking())) {
        if (m_roleSince && !m_list.isChangeDue(RunOn::Master))
            m_roleTook = usualStartTime(
                chain(RunOn::Master), m_clock.now() - *std::exchange(m_roleSince, std::nullopt));
        say(ServiceChecked{});
    }
    reportSuspendable();
}

void MachineDrivers::assignDuties()
{
    const Duty::Role otherwise = m_isStanding ? Duty::Role::Follower : Duty::Role::None;
    m_list.assignDuties(m_role ? Duty::Role::Master : otherwise);
}

void MachineDrivers::onProgress()
{
    updateServiceObservers(m_list);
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
    // R16: the daemon names a driver that is held back only if another machine has started it.
    bool isAnyReleased = false;
    for (const std::unique_ptr<ManagedDriver> &driver : m_list.all()) {
        if (drivers.contains(driver->name()) && !driver->probation.stopFailure.isEmpty()) {
            driver->probation.isStartedElsewhere = isAnyReleased = true;
            driver->probation.stopFailure.clear();
        }
    }
    if (isAnyReleased)
        return reconfigure(m_list.file(), m_list.scope());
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

void MachineDrivers::tell(const DriverOrder &order)
{
    std::visit([this](const auto &command) { handle(command); }, order);
}

void MachineDrivers::sendToDrivers(const DriverOrder &order)
{
    for (const std::unique_ptr<ManagedDriver> &managed : m_list.all())
        managed->driver().take(order);
}

void MachineDrivers::handle(const Topology &topology)
{
    m_knownMaster = topology.master;
    for (const std::unique_ptr<ManagedDriver> &driver : m_list.all())
        updateKnownMaster(*driver);
    if (topology.host.isEmpty() && !topology.master.isEmpty())
        return; // The cluster replicates no data.
    m_topology = topology;
    sendToDrivers(topology);
}

/// A driver with `run_on: others` runs only after this machine's own tenure has ended.
void MachineDrivers::updateKnownMaster(ManagedDriver &driver) const
{
    const bool isOutdated
        = driver.config().runOn == RunOn::Others && m_knownMaster == m_list.scope().node;
    driver.setKnownMaster(isOutdated ? QString() : m_knownMaster);
}

void MachineDrivers::handle(const CommitRule &rule)
{
    m_commitRule = rule;
    sendToDrivers(rule);
}

void MachineDrivers::handle(const AwaitElection &election)
{
    m_election = election;
    sendToDrivers(election);
    startOutsideRole(RunOn::Others);
}

void MachineDrivers::handle(const AwaitPreflight &request)
{
    m_preflightAskedAt = request.askedAt;
    for (const std::unique_ptr<ManagedDriver> &managed : m_list.all()) {
        if (request.isRepeat) {
            managed->preflightCommand().repeat();
            managed->driver().repeatPreflight();
        }
    }
    m_rowsTimer.start(0);
}

void MachineDrivers::reportFinishedPreflight()
{
    const auto isPending = [](const std::unique_ptr<ManagedDriver> &managed) {
        return managed->preflightCommand().isPending() || managed->driver().isPreflightPending();
    };
    if (m_preflightAskedAt && std::ranges::none_of(m_list.all(), isPending))
        Q_EMIT said(PreflightFinished{*std::exchange(m_preflightAskedAt, std::nullopt)});
}

void MachineDrivers::handle(const Pause &pause)
{
    if (std::exchange(m_pause, pause).isOn == pause.isOn)
        return;
    for (const std::unique_ptr<ManagedDriver> &managed : m_list.all())
        managed->driver().setPaused(pause.isOn);
    if (!pause.isOn)
        reassert();
}

void MachineDrivers::handle(const LetGo &)
{
    for (const std::unique_ptr<ManagedDriver> &managed : m_list.all())
        managed->letGo();
}

void MachineDrivers::handle(const ReadData &read)
{
    for (const std::unique_ptr<ManagedDriver> &managed : m_list.all()) {
        if (managed->isLeaving())
            continue; // D9: only the data of the driver that replaces this one count.
        managed->driver().readData([this, askedAt = read.askedAt](const DataCopy &copy) {
            say(DataReported{{{copy.token, copy.offset}, copy.isWhole, askedAt, copy.origin,
                copy.isReplicating, copy.generation, copy.history, copy.markedTenure}});
        });
    }
}

void MachineDrivers::handle(const PrepareStop &)
{
    const auto busy = std::make_shared<std::size_t>(m_list.all().size() + 1);
    const auto answer = [this, busy] {
        if (--*busy == 0)
            Q_EMIT said(ReadyToStop{});
    };
    for (const std::unique_ptr<ManagedDriver> &driver : m_list.all())
        driver->driver().prepareStop(answer);
    checkMountUse(answer);
}

void MachineDrivers::handle(const TolerateRejection &tolerate)
{
    for (const std::unique_ptr<ManagedDriver> &managed : m_list.all()) {
        if (managed->name() == tolerate.driver)
            managed->tolerateRejection(tolerate.status);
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

// ---- other drivers than before

void MachineDrivers::reconfigure(
    const std::vector<DriverConfig> &drivers, const ProcessScope &scope)
{
    if (m_list.setFile(drivers, scope) && m_role) {
        // R1: the drivers that keep running are not started again, so their time still counts.
        const auto keepsRunning = [](const ManagedDriver *driver) {
            return driver->isActive() && !driver->isLeaving();
        };
        if (std::ranges::none_of(m_list.at(RunOn::Master), keepsRunning))
            m_roleSince = m_clock.now();
        else if (!m_roleSince && m_roleTook > Duration::zero())
            m_roleSince = m_clock.now() - m_roleTook;
    }
    if (m_startPlan == StartPlan::Current)
        m_startPlan = StartPlan::Outdated;
    DriverChain &role = chain(RunOn::Master);
    const bool isGuarded = role.isUp() || role.isAnyActive();
    // G1: the guard knows how to stop the new ones before they start.
    m_planWanted = isGuarded ? m_planCount + 1 : 0;
    role.holdChanges(isGuarded);
    for (DriverChain *chain : m_chains) {
        chain->noteFile();
        restartUsersOfReplacedMounts(*chain, m_list);
    }
    if (isGuarded)
        tellPlan();
    for (DriverChain *chain : m_chains)
        chain->advance();
}

/// R16: a retest takes the path of a reload, which tells the guard before anything starts (G1).
void MachineDrivers::retestHeldBackDrivers()
{
    if (!isAnyHeldBack(m_list))
        return;
    const DriverChain &role = chain(RunOn::Master);
    if (!m_pause.isOn && (role.isUp() || !role.isAnyActive()))
        reconfigure(m_list.file(), m_list.scope());
    else
        m_retestTimer.start(kRetestInterval);
}

void MachineDrivers::tellPlan()
{
    const DriverChain &role = chain(RunOn::Master);
    if (!role.isAnyActive() && m_planWanted <= m_planCount)
        return;
    if (const Result<guard::FencePlan> plan
        = m_list.fencePlan(role.activation(), role.finishedStopCommands()))
        Q_EMIT fencePlanChanged(role.activation().token, *plan, ++m_planCount);
}

void MachineDrivers::notePlanHeld(quint64 number)
{
    DriverChain &role = chain(RunOn::Master);
    if (number >= m_planWanted)
        role.holdChanges(false);
    if (number == m_planCount) {
        for (ManagedDriver *driver : role.drivers())
            driver->notePlanHeld();
    }
    role.advance();
    if (m_planOfStart != 0 && number >= m_planOfStart) {
        m_planOfStart = 0;
        takeRole();
    }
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
