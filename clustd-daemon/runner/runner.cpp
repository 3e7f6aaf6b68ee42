#include "runner/runner.h"

#include "config/config_loader.h"
#include "config/host_record.h"
#include "config/stored_machine_id.h"
#include "config_warnings.h"
#include "control/row_codec.h"
#include "drivers/chain/former_run.h"
#include "drivers/chain/process_killed_event.h"
#include "drivers/processes/command_environment.h"
#include "drivers/processes/command_run.h"
#include "drivers/processes/driver_processes.h"
#include "drivers/vip/drain/drain_footprint.h"
#include "exit_code.h"
#include "logging.h"
#include "runner/config_revision.h"
#include "runner/instance_conflicts.h"
#include "util/capability.h"
#include "util/clock.h"
#include "util/escaped_text.h"
#include "util/log_categories.h"

#include <QCoreApplication>
#include <QFile>
#include <QFileInfo>
#include <QRandomGenerator>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <thread>
#include <utility>

#include <fcntl.h>
#include <linux/capability.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;
using election::ServiceCommand;

namespace {

constexpr const char *kRunnerName = "clustd-runner";
constexpr gid_t kNoGroup = 65534;

/// Deaths within this time; the last of them is not gone on from.
constexpr std::size_t kDeathsMost = 3;
constexpr Duration kDeathsWithin = 60s;

/// While it holds a lease, a daemon that hangs is replaced well within it.
constexpr Duration kWatchIntervalMin = 50ms;
constexpr std::chrono::milliseconds kIdleWatchInterval = 1s;
constexpr int kSilentTurnsMost = 2; ///< In the first it is asked
constexpr int kStarvedTurnsMost = 30; ///< Where it waits for a processor

/// A write, a renewal or a change of the set is under way only for moments.
constexpr std::chrono::milliseconds kExchangeAgain = 50ms;
constexpr int kExchangeTriesMost = 200;
const QString kUpgradeAlarm = u"upgrade-failed"_s;
constexpr std::chrono::milliseconds kLeaveMost = 10s; ///< Beside stopping the services
constexpr std::chrono::seconds kOthersStartWithin{3}; ///< Of the same machine, when it boots
constexpr Duration kTrialMost = 10s; ///< For a look at the configuration
constexpr int kHandoutsMax = 64; ///< Further requests time out in the daemon

/// In naive mode a master holds no lease.
std::optional<Duration> leaseOf(const config::Config &config)
{
    return config.cluster.election == config::ElectionMode::Naive
        ? std::nullopt
        : std::optional(config.timing.lease);
}

/// Parses @p yaml as the machine that wants to join would. Blocks.
runner::ConfigReadFor readConfigFor(
    const runner::ReadConfigFor &question, const QByteArray &yaml, const QString &file)
{
    config::LoadOptions options;
    options.host = config::Host{question.id, question.name, question.addresses};
    const config::Loaded loaded = config::parseConfig(yaml, file, options);
    runner::ConfigReadFor answer;
    answer.askedAt = question.askedAt;
    answer.yaml = loaded.yaml;
    answer.isUnlisted = loaded.asFarAsRead.cluster.isUnlisted;
    if (loaded.config)
        answer.id = QString::fromStdString(loaded.config->cluster.id.value());
    else if (!loaded.findings.faults.isEmpty()) {
        const yaml::Finding &fault = loaded.findings.faults.first();
        answer.line = fault.line;
        answer.key = fault.key;
        answer.what = fault.what;
        answer.remedy = fault.remedy;
    }
    return answer;
}

/// 63 random bits, never 0.
Incarnation drawIncarnation()
{
    constexpr std::uint64_t kMask = (std::uint64_t{1} << 63U) - 1;
    std::uint64_t number = 0;
    while (number == 0)
        number = QRandomGenerator::system()->generate64() & kMask;
    return Incarnation{number};
}

QString textOf(int status)
{
    return WIFEXITED(status) ? u"exit code %1"_s.arg(WEXITSTATUS(status))
                             : u"killed by signal %1"_s.arg(WTERMSIG(status));
}

/// The lock of those that start at the same moment, as at boot. Whoever cannot have it in time goes
/// on without.
Descriptor takeTurnIn(const QString &folder)
{
    constexpr int kTries = 20;
    Descriptor lock(::open(QFile::encodeName(folder).constData(), O_RDONLY | O_CLOEXEC));
    for (int i = 0; i < kTries && ::flock(lock.get(), LOCK_EX | LOCK_NB) != 0; ++i)
        std::this_thread::sleep_for(100ms);
    return lock;
}

/// Those whose ids the file names; this machine first.
storage::MachineNames namesOf(const config::Config &config)
{
    const auto named = [](const NodeId &id, const QUrl &uri) {
        return storage::MachineName{id, uri.toEncoded().toStdString()};
    };
    storage::MachineNames names{named(config.cluster.id, config.server.remoteAddress)};
    for (const config::Machine &machine : config.cluster.machines) {
        if (machine.id)
            names.push_back(named(*machine.id, machine.uri));
    }
    return names;
}

/// Neither the guard nor the service manager restarts clustd after an error of usage or
/// configuration. Only a start can find those, so a daemon that was up cannot report them.
int exitCodeFor(int daemonCode, bool wasUp)
{
    return daemonCode != 0 && wasUp ? int(ExitCode::Failed) : daemonCode;
}

/// The guard sees what has happened to the daemon, and nothing is tidied up before it acts.
[[noreturn]] void dieLike(int status, bool wasUp)
{
    if (WIFSIGNALED(status)) {
        ::signal(WTERMSIG(status), SIG_DFL);
        ::raise(WTERMSIG(status));
    }
    std::_Exit(WIFEXITED(status) && WEXITSTATUS(status) != 0
            ? exitCodeFor(WEXITSTATUS(status), wasUp)
            : 1);
}

} // namespace

Runner::Runner(Setup setup)
    : m_setup(std::move(setup))
    , m_incarnation(drawIncarnation())
    , m_guard(std::move(m_setup.guard), m_incarnation, m_setup.config.timing.fence)
    , m_services(m_setup.config, m_guard, m_setup.advise, m_clock)
    , m_reader(m_setup.config, *m_setup.kept, m_services, m_worker)
    , m_storage(m_line, m_setup.config.stateDir,
          {m_setup.config.cluster.name.toStdString(), m_setup.config.cluster.id},
          m_setup.config.log.journal)
    , m_host(
          m_services, m_line, leaseOf(m_setup.config), [this] { return m_reader.latestDrivers(); },
          [this] { return m_reader.candidateDrivers(); })
    , m_notify(m_line, config::scopeOf(m_setup.config),
          [this] { return std::optional(m_reader.latest().config->notify); })
    , m_files(*m_setup.kept, m_line, m_host, m_worker)
    , m_others(m_line, m_host, m_worker)
    , m_machines(m_setup.config, *m_setup.kept, m_line, m_host)
    , m_renewal(m_setup.program)
    , m_isFirst(m_setup.start.restarts == 0)
{
    ::prctl(PR_SET_NAME, kRunnerName);
    connect(&m_signals, &SignalWatcher::terminateAsked, this, [this] {
        m_isAskedToEnd = true;
        askToLeave();
    });
    connect(
        &m_signals, &SignalWatcher::reloadAsked, this, [this] { m_line.say(runner::Reload{}); });
    connect(&m_signals, &SignalWatcher::upgradeAsked, this, &Runner::onUpgradeAsked);
    m_exchange.setSingleShot(true);
    m_exchange.setInterval(kExchangeAgain);
    connect(&m_exchange, &QTimer::timeout, this, &Runner::exchangeDaemon);
    m_leave.setSingleShot(true);
    m_leave.setInterval(kLeaveMost);
    connect(&m_leave, &QTimer::timeout, this, &Runner::onNotLeaving);
    connect(&m_line, &runner::DaemonLine::said, this, &Runner::onSaid);
    connect(&m_host, &runner::ServicesHost::driversTaken, this, [this] {
        m_reader.recordDriversTaken();
        m_storage.writeFile(QLatin1StringView(drivers::kRunRecordName), m_reader.runRecord());
    });
    connect(&m_reader, &ConfigReader::fileRead, this,
        [this](const runner::ReadConfig &request, const config::Loaded &loaded,
            const runner::ConfigRead &read) {
            // The daemon binds its new HTTP ports without waiting for this process again.
            if (!request.isDryRun && loaded.config)
                m_ports.follow(*loaded.config);
            m_line.say(read);
        });
    connect(&m_services, &mastership::Services::said, &m_others, [this](const drivers::News &news) {
        if (drivers::newsOf<mastership::ServiceReport>(news))
            m_others.weigh();
    });
    connect(&m_services, &mastership::Services::said, this, &Runner::updateMasterFlag);
    // The guard stops what runs here and starts anew, with what the disk really holds.
    const auto startAnew = [](const QString &why) {
        qCCritical(lcDaemon).noquote() << why << "-> exiting";
        std::_Exit(static_cast<int>(ExitCode::Failed));
    };
    connect(&m_storage, &runner::StorageHost::failed, this, startAnew);
    connect(&m_storage, &runner::StorageHost::deleted, this, [this, startAnew](const QString &why) {
        // A master hands over first: it hears the same as a reason to.
        if (!m_services.isActive())
            startAnew(why);
    });
    connect(&m_guard, &runner::GuardPort::lost, this, &Runner::onGuardLost);
    m_watch.setTimerType(Qt::PreciseTimer);
    m_watch.setSingleShot(true);
    connect(&m_watch, &QTimer::timeout, this, &Runner::watch);
}

void Runner::onSaid(const runner::FromDaemon &message)
{
    updateMasterFlag();
    if (m_watch.isActive()) { // Else these are a dead one's last words.
        if (m_host.wasUp())
            m_masterFlag.recordSignOfLife();
        m_silentTurns = 0;
        m_watch.start(watchInterval());
        considerRenewal();
    }
    if (const auto *question = std::get_if<runner::ToRunner>(&message))
        std::visit([this](const auto &one) { answer(one); }, *question);
}

/// The flag expires with the lease, or earlier if the daemon falls silent. watch() makes a healthy
/// daemon speak well within that time, also in naive mode, which has no lease.
void Runner::updateMasterFlag()
{
    const Duration silenceMax = std::max<Duration>(2s, 3 * m_setup.config.timing.uncappedHeartbeat);
    m_masterFlag.setActiveUntil(std::min(m_services.servingUntil(), m_clock.now() + silenceMax));
}

void Runner::answer(const runner::TellManager &order)
{
    using What = runner::TellManager::What;
    switch (order.what) {
    case What::Ready:
        m_manager.ready();
        break;
    case What::Status:
        // A line of its own would be an order to the service manager.
        m_manager.status(visible(order.status).toUtf8());
        break;
    case What::Stopping:
        // For the service manager this process goes on.
        if (!m_isBeginningAnew)
            m_manager.stopping();
        break;
    case What::Reloading:
        m_manager.reloading();
        break;
    case What::Watchdog:
        m_manager.watchdog();
        break;
    }
}

void Runner::answer(const runner::AcceptConfig &order)
{
    if (!m_reader.accept(order.askedAt)) {
        qCCritical(
            lcDaemon, "the daemon accepted an unknown configuration -> keeping the current one");
        return;
    }
    const config::Loaded &loaded = m_reader.latest();
    logWarnings(loaded);
    setLogLevel(loaded.config->log.level);
    m_services.noteRole(loaded.config->cluster.role);
    m_services.startGate().updateDropIns();
    followConfig();
    m_machines.follow();
}

void Runner::answer(const runner::ReadConfigFor &question)
{
    if (m_handouts >= kHandoutsMax)
        return;
    ++m_handouts;
    m_stateWorker.run(
        [question, &machines = std::as_const(m_machines), yaml = m_reader.latest().yaml,
            file = m_setup.config.file, known = m_machines.knownLines()] {
            runner::ConfigReadFor answer = readConfigFor(question, yaml, file);
            machines.complete(answer, question.nonce, known);
            return answer;
        },
        [this, question](const runner::ConfigReadFor &read) {
            --m_handouts;
            // After a reload, the admissions may claim changes that the earlier text lacks.
            if (read.yaml != m_reader.latest().yaml)
                return answer(question);
            m_line.say(read);
        });
}

Result<void> Runner::start()
{
    if (Result<void> opened = m_storage.open(namesOf(m_setup.config)); !opened) {
        if (m_isFirst)
            m_guard.sayLeaving();
        return opened;
    }
    m_storage.keepFile(QLatin1StringView(config::kKeptName), config::keptNameText(m_setup.config));
    const QByteArray hostRecord = config::hostRecordText(
        m_setup.config, config::Host::ofThisMachine(), config::Uplink::ofThisMachine());
    if (!hostRecord.isEmpty())
        m_storage.keepFile(QLatin1StringView(config::kHostRecordName), hostRecord);
    m_storage.keepFile(QLatin1StringView(drivers::kRunRecordName), m_reader.runRecord());
    drivers::DrainFootprint::removeLeftovers();
    followConfig();
    const std::vector<config::Machine> &others = m_setup.config.cluster.machines;
    if (m_storage.isBeginning() && m_setup.config.cluster.election == config::ElectionMode::Quorum
        && std::none_of(others.begin(), others.end(),
            [](const auto &one) { return one.role == election::MachineRole::Standby; }))
        m_services.takeOver();
    if (Result<void> alone = openSocket(); !alone) {
        if (m_isFirst)
            m_guard.sayLeaving();
        return alone;
    }
    if (m_setup.gate)
        m_services.startGate().begin(*m_setup.gate, m_services.configuredDrivers());
    return startDaemon(QString::fromStdString(m_setup.start.lastEnd));
}

/// Hands the latest configuration to the components that depend on it. None of them blocks.
void Runner::followConfig()
{
    const config::Config &latest = *m_reader.latest().config;
    m_files.follow(latest);
    m_others.follow(latest);
    m_services.noteSecrets(latest.cluster);
    m_host.follow(m_reader.inForce());
    config::Loaded loaded = m_reader.latest();
    loaded.config->stateDir = m_setup.config.stateDir; // Another one needs a restart.
    m_listedFiles.follow(*loaded.config);
    m_stateWorker.run([loaded] { return runner::updateRevision(loaded); },
        [this](const runner::ConfigRevision &revision) {
            m_revision = revision;
            m_line.say(revision);
        });
}

void Runner::tellFileDigests()
{
    m_line.say(
        drivers::DriverEvent{files::kDigestsEvent, control::cborOf(m_listedFiles.digests())});
}

/// Commands find this clustd from then on, and so do the others of this machine: of two that claim
/// the same thing, the second does not start.
Result<void> Runner::openSocket()
{
    const config::Loaded &loaded = m_reader.latest();
    // After a boot the same one is to run on all machines.
    if (m_isFirst && harmfulConflict(loaded, Against::Earlier))
        std::this_thread::sleep_for(kOthersStartWithin);
    const Descriptor turn = takeTurnIn(QFileInfo(m_setup.config.file).path());
    m_masterFlag.open(m_setup.config.file);
    m_socket.open(m_setup.config);
    const auto conflict = m_setup.advise ? std::optional<yaml::Finding>()
                                         : harmfulConflict(loaded, Against::Running);
    return conflict ? fail(conflict->toError(m_setup.config.file)) : Result<void>();
}

Result<void> Runner::startDaemon(const QString &lastEnd)
{
    auto [ours, its] = runner::PacketSocket::makePair();
    if (!ours.isOpen())
        return fail(ErrorCode::System, {}, errnoText(u"cannot create a socket pair"_s, errno));
    m_daemon = std::make_unique<DaemonProcess>();
    connect(m_daemon.get(), &DaemonProcess::ended, this, &Runner::onEnded, Qt::QueuedConnection);
    const Descriptor past = m_storage.past();
    std::vector<int> files{its.get()};
    if (past.isOpen())
        files.push_back(past.get());
    if (m_socket.descriptor() >= 0)
        files.push_back(m_socket.descriptor());
    for (const int port : m_ports.open(*m_reader.latest().config))
        files.push_back(port);
    if (Result<void> started = m_daemon->start(m_renewal.program(), m_setup.argv, files, rights());
        !started)
        return started;
    runner::Begin begin;
    begin.incarnation = m_incarnation;
    begin.deadIncarnations = m_setup.start.formerIncarnations;
    begin.lastEnd = lastEnd;
    begin.missedDeadline = QString::fromStdString(m_setup.start.missedDeadline);
    begin.missedDeadlineAt = m_setup.start.missedDeadlineAt;
    begin.configTrouble = m_setup.configTrouble;
    begin.isFirst = m_isFirst;
    begin.config = m_setup.kept->content();
    begin.hasManager = m_manager.isPresent();
    begin.watchdog = m_manager.watchdogInterval().value_or(Duration::zero());
    m_storage.complete(begin);
    m_line.connectTo(std::move(ours));
    m_host.greet(std::move(begin));
    m_others.tell();
    if (!m_listedFiles.digests().rows.empty())
        tellFileDigests();
    const QString killed = QString::fromStdString(std::exchange(m_setup.start.killedProcesses, {}));
    for (const QString &line : killed.split(u'\n')) {
        if (const QStringList words = line.split(u'\t'); words.size() >= 3)
            m_line.say(drivers::processKilledEvent(words[0], words[1].toInt(), words[2]));
    }
    if (m_revision)
        m_line.say(*m_revision);
    m_machines.follow();
    if (m_isAskedToEnd || m_isBeginningAnew) // While there was none to tell
        askToLeave();
    m_silentTurns = 0;
    m_watch.start(watchInterval());
    return {};
}

/// What reads the network is no root: of the user `clustd`, or of nobody's where there is none.
DaemonProcess::Rights Runner::rights() const
{
    DaemonProcess::Rights rights;
    if (::geteuid() != 0)
        return rights;
    // A daemon of another user must also be killed.
    if (!hasCapability(CAP_SETUID) || !hasCapability(CAP_SETGID) || !hasCapability(CAP_KILL)) {
        qCWarning(lcDaemon,
            "the network daemon runs as root, because clustd may not change its user: add "
            "CapabilityBoundingSet=CAP_SETUID CAP_SETGID CAP_KILL to its unit");
        return rights;
    }
    for (const QString &user : {u"clustd"_s, u"nobody"_s}) {
        if (const Result<drivers::Account> account = drivers::findAccount(user, {})) {
            rights.account = *account;
            // The group `clustd` may give orders to all instances of this machine.
            rights.account->gid = kNoGroup;
            rights.account->groups = {kNoGroup};
            break;
        }
    }
    const config::Config &config = m_setup.config;
    const auto isLow = [](quint16 port) { return port != 0 && port < 1024; };
    rights.bindsLowPorts = isLow(config.server.bindPort)
        || (config.http.bind && isLow(config.http.bind->port))
        || (config.http.agent && isLow(config.http.agent->port))
        || (config.http.hostAgent && isLow(config.http.hostAgent->port));
    return rights;
}

void Runner::onEnded(int status)
{
    m_watch.stop();
    m_leave.stop();
    m_line.drain();
    if (const std::optional<int> code = m_host.leaving()) {
        m_guard.sayLeaving();
        const int exitCode = exitCodeFor(*code, m_host.wasUp());
        QCoreApplication::exit(
            m_isBeginningAnew && !m_isAskedToEnd ? Renewal::kBeginAnew : exitCode);
        return;
    }
    const bool isExchanged = std::exchange(m_isExchanged, false);
    const bool isUnfit = !isExchanged && m_renewal.isOnTrial(m_clock.now());
    const QString end = isExchanged ? u"another version is installed"_s : textOf(status);
    if (isUnfit)
        keepPrevious(end);
    const bool isNoDeath = isExchanged || (isUnfit && !m_host.wasUp());
    if (const QString why = isNoDeath ? QString() : whyNotGoOn(); !why.isEmpty()) {
        qCWarning(lcDaemon).noquote() << u"the daemon has ended (%1), %2 -> stopping all services "
                                         u"here and restarting clustd"_s.arg(end, why);
        dieLike(status, m_host.wasUp());
    }
    qCWarning(lcDaemon).noquote()
        << u"the daemon has ended (%1) -> starting a new one; the services keep running"_s.arg(end);
    m_isFirst = false;
    m_setup.start.formerIncarnations.clear(); // The one before has told the others of them.
    if (const Result<void> started = startDaemon(end); !started) {
        qCCritical(lcDaemon).noquote() << started.error().text();
        dieLike(status, m_host.wasUp());
    }
}

/// Empty: it can go on.
QString Runner::whyNotGoOn()
{
    const Instant now = m_clock.now();
    while (!m_deaths.empty() && now - m_deaths.front() >= kDeathsWithin)
        m_deaths.pop_front();
    m_deaths.push_back(now);
    if (!m_host.wasUp())
        return u"while it was starting"_s;
    if (m_isAskedToEnd)
        return u"while it was shutting down"_s;
    if (m_guard.isLost())
        return u"and the guard process is not running"_s;
    if (!m_host.isSettled())
        return u"while the services were starting or stopping"_s;
    if (!m_host.hasMemory())
        return u"and left no state to resume from"_s;
    if (m_deaths.size() >= kDeathsMost)
        return u"too often within a minute"_s;
    return {};
}

void Runner::onUpgradeAsked()
{
    if (m_isAskedToEnd || m_isOnTrial || m_isBeginningAnew || m_exchange.isActive())
        return;
    // No daemon can take over a suspended service, so the upgrade follows the suspension.
    if (m_host.isSuspended())
        return QTimer::singleShot(std::chrono::seconds(1), this, [this] { onUpgradeAsked(); });
    if (const Result<void> ordered = m_renewal.order(m_clock.now()); !ordered) {
        qCWarning(lcDaemon).noquote() << "upgrade:" << ordered.error().text();
        return;
    }
    m_host.setAlarm(kUpgradeAlarm, {});
    m_exchangeTries = 0;
    exchangeDaemon();
}

void Runner::exchangeDaemon()
{
    if (m_isAskedToEnd)
        return;
    if (!m_host.active())
        return beginAnew();
    if (!m_host.isSuspended() && ++m_exchangeTries > kExchangeTriesMost)
        return keepPrevious(u"the daemon cannot be replaced while the services run"_s);
    // What is seen of it must still be so when it dies.
    if (m_daemon->suspend()) {
        m_line.hear();
        if (m_host.isQuiet()) {
            m_isExchanged = true;
            m_daemon->kill();
            return;
        }
        m_daemon->resume();
    }
    m_exchange.start();
}

void Runner::keepPrevious(const QString &why)
{
    m_renewal.fallBack();
    m_host.setAlarm(kUpgradeAlarm,
        u"the live upgrade failed (%1), so the previous version keeps running; run 'clustd check', "
        u"then restart clustd (a master switches over first)"_s.arg(why));
}

/// Nothing runs here under the lease. The guard's process becomes the new program, if that accepts
/// the configuration.
void Runner::beginAnew()
{
    m_isOnTrial = true;
    const QString installed = QFile::decodeName(m_setup.program);
    drivers::ChildSpec spec;
    spec.argv = {installed, u"check"_s, u"--file-only"_s, m_setup.config.file};
    spec.environment = drivers::inheritedEnvironment();
    auto *trial = new drivers::CommandRun(this);
    trial->start(spec, installed, {kTrialMost, drivers::kTerminateGrace, drivers::kKillWithin},
        [this, trial](const drivers::Outcome &outcome) {
            trial->deleteLater();
            m_isOnTrial = false;
            m_isBeginningAnew = outcome.isOk && !m_isAskedToEnd && !m_host.active();
            if (!outcome.isOk)
                keepPrevious(outcome.why);
            if (!m_isBeginningAnew)
                return;
            qCInfo(lcDaemon,
                "another version is installed, and this machine is not the active master -> "
                "restarting clustd to upgrade");
            askToLeave();
        });
}

void Runner::askToLeave()
{
    m_line.say(runner::Leave{});
    m_leave.start();
}

/// Stopping the services and draining may take long; nothing else may.
void Runner::onNotLeaving()
{
    if (!m_host.isSettled() || m_host.isDraining())
        return m_leave.start();
    qCWarning(lcDaemon, "the daemon did not shut down in time -> killing it");
    m_daemon->kill();
}

/// A daemon with the role speaks with each heartbeat; any other may have nothing to say.
std::chrono::milliseconds Runner::watchInterval() const
{
    if (!m_services.isActive())
        return m_silentTurns == 0 ? 2 * kIdleWatchInterval : kIdleWatchInterval;
    const Duration heartbeat = m_setup.config.timing.uncappedHeartbeat;
    const Duration span = m_silentTurns == 0 ? heartbeat * 5 / 4 : heartbeat / 4;
    return std::chrono::ceil<std::chrono::milliseconds>(std::max(span, kWatchIntervalMin));
}

void Runner::considerRenewal()
{
    if (m_renewal.isDue(m_host.active().has_value(), m_clock.now()) && m_host.wasUp()
        && !m_host.isPaused() && !m_isOnTrial && !m_isBeginningAnew && !m_isAskedToEnd)
        beginAnew();
}

/// Turns are counted, not time: when this process was stopped or the machine asleep, the daemon
/// must get the chance to answer first.
void Runner::watch()
{
    ++m_silentTurns;
    m_watch.start(watchInterval());
    considerRenewal();
    if (!m_host.wasUp())
        return; // The lease ends by itself, and a start may take long.
    if (m_silentTurns == 1) {
        m_line.say(runner::AreYouThere{});
        return;
    }
    if (m_silentTurns <= kSilentTurnsMost
        || (m_silentTurns <= kStarvedTurnsMost && m_daemon->isStarved()))
        return;
    qCWarning(lcDaemon, "the daemon does not answer -> restarting it");
    m_daemon->kill();
}

/// G4. The daemon orders the same, if it can.
void Runner::onGuardLost()
{
    if (const std::optional<Term> token = m_host.active())
        m_services.carryOut(
            {ServiceCommand::Kind::Fence, *token, m_clock.now(), "the guard is gone"}, {});
}

} // namespace clustd::daemon
