#include "commands/command_table.h"
#include "commands/load_config.h"
#include "commands/own_gate.h"
#include "config/config_text.h"
#include "config/unstated_risks.h"
#include "config_warnings.h"
#include "daemon.h"
#include "drivers/chain/former_run.h"
#include "former_state.h"
#include "guard/guard_process.h"
#include "guard/mount_users.h"
#include "logging.h"
#include "output.h"
#include "plan_directory.h"
#include "provisioning/membership.h"
#include "runner/control_socket.h"
#include "runner/instance_conflicts.h"
#include "runner/packets.h"
#include "runner/protocol_version.h"
#include "runner/runner.h"
#include "util/clock.h"
#include "util/log_categories.h"
#include "util/priority.h"
#include "util/release_startup_memory.h"
#include "util/trusted_file.h"
#include "version.h"

#include <QCoreApplication>
#include <QDir>
#include <QFile>
#include <QRandomGenerator>

#include <thread>

#include <sys/prctl.h>

namespace clustd::daemon {
namespace {

using namespace Qt::Literals::StringLiterals;

/// Less than a start may take by the unit.
constexpr std::chrono::seconds kAddressWait{30};

/// The runner has sent it before we began.
constexpr int kFirstPacketWait = 10'000;

/// A later incarnation reads the file anew; where it has faults by now, that which was last without
/// one is gone on with, so that nobody who was revoked since the guard's start is let in again.
/// False: there is none, and the guard tries again later.
bool readAgain(Runner::Setup &setup)
{
    const config::Loaded fresh = config::loadConfig(setup.config.file);
    if (fresh.config) {
        setup.config = *fresh.config;
        setup.kept->begin(fresh);
        return true;
    }
    const config::Loaded last = setup.kept->latest();
    if (!last.config) {
        printFaults(fresh);
        return false;
    }
    const QString file = setup.config.file;
    setup.kept->begin(last);
    setup.config = *last.config;
    // The file is as it was; this machine has lost the address by which it finds itself there.
    if (fresh.yaml == last.yaml && fresh.asFarAsRead.cluster.isUnlisted)
        return true;
    setup.configTrouble = u"%1 has errors, so this daemon keeps its last valid configuration; run "
                          u"'clustd check', fix the file, then run 'clustd reload': %2"_s.arg(
                              file, fresh.faultText().section(u'\n', 0, 0));
    return true;
}

void setUpApplication()
{
    QCoreApplication::setApplicationName(u"clustd"_s);
    QCoreApplication::setApplicationVersion(QStringLiteral(CLUSTD_VERSION));
}

/// Once for a state folder. Where that fails, marks of processes are only easier to guess.
void makeSalt(const config::Config &config)
{
    QFile file(config.stateDir + u'/' + QLatin1StringView(drivers::ProcessScope::kSaltName));
    if (file.open(QIODevice::WriteOnly | QIODevice::NewOnly, QFile::ReadOwner | QFile::WriteOwner))
        file.write(QByteArray::number(QRandomGenerator::system()->generate64(), 16));
}

/// The guard's child.
int runServices(const Arguments &arguments, Runner::Setup setup)
{
    raiseThreadPriority();
    QCoreApplication application(arguments.argc(), arguments.argv());
    setUpApplication();
    if (setup.start.restarts > 0 && !readAgain(setup))
        return static_cast<int>(ExitCode::Failed);
    setLogLevel(setup.config.log.level);
    makeSalt(setup.config);
    if (!setup.advise)
        drivers::takeOverFormerRun(setup.config.drivers, config::scopeOf(setup.config));

    Runner runner(std::move(setup));
    if (const Result<void> started = runner.start(); !started)
        return static_cast<int>(report(started.error()));
    releaseStartupPages();
    lockUsedMemory();
    return QCoreApplication::exec();
}

/// The runner's child. @param files of DaemonProcess::inherited()
ExitCode runDaemon(const Arguments &arguments, std::vector<Descriptor> files)
{
    ::prctl(PR_SET_NAME, "clustd");
    DaemonProcess::hideMemory();
    QCoreApplication application(arguments.argc(), arguments.argv());
    setUpApplication();
    if (qgetenv(DaemonProcess::kLanguageName) != runner::kProtocolVersion)
        return report({ErrorCode::System, {},
            u"the runner process belongs to a different release of clustd"_s, {}});
    const std::optional<QByteArray> packet
        = runner::PacketSocket::receiveFirst(files[0], kFirstPacketWait);
    const std::optional<runner::FromRunner> first
        = packet ? runner::unpack<runner::FromRunner>(*packet) : std::nullopt;
    const auto *begin = first ? std::get_if<runner::Begin>(&*first) : nullptr;
    const std::optional<config::Config> config
        = begin ? KeptConfig::inForce(begin->config) : std::nullopt;
    if (!config)
        return report({ErrorCode::System, {}, u"the runner process has exited"_s, {}});
    setLogLevel(config->log.level);

    Daemon::Setup setup;
    setup.config = *config;
    setup.advise = arguments.isSet(u"advise"_s);
    setup.begin = *begin;
    setup.localSocket = ControlSocket::takeFrom(files);
    setup.httpPorts = http::OpenPorts(files);
    setup.runner = std::move(files[0]);
    if (files.size() > 1)
        setup.past = std::move(files[1]);
    Daemon daemon(std::move(setup));
    if (const Result<void> started = daemon.start(); !started) {
        const ExitCode code = report(started.error());
        // A first start that fails is for a person or the service manager to see. Later the guard
        // tries again: what was in the way may go.
        if (begin->isFirst)
            daemon.giveUp(code);
        return code;
    }
    releaseStartupPages();
    lockUsedMemory();
    return static_cast<ExitCode>(QCoreApplication::exec());
}

/// Reads @p file. At boot a machine may not have the address yet by which it finds itself there, so
/// under a service manager it waits a while.
config::Loaded loadAtStart(const QString &file, bool isService)
{
    config::Loaded loaded = loadFile(file, Uses::State);
    const Instant end = clusterNow() + kAddressWait;
    for (bool isFirst = true;
         isService && !loaded.config && loaded.asFarAsRead.cluster.isUnlisted && clusterNow() < end;
         isFirst = false) {
        if (isFirst)
            qCWarning(lcDaemon).noquote()
                << loaded.faultText() << "-> waiting for the network of this machine";
        std::this_thread::sleep_for(std::chrono::milliseconds(500));
        loaded = loadFile(file, Uses::State);
    }
    return loaded;
}

ExitCode executeRun(const Arguments &arguments)
{
    // The plain poll loop: a little faster than glib's, and one library less under what decides.
    qputenv("QT_NO_GLIB", "1");
    guard::markProcessEssential();
    if (std::vector<Descriptor> files = DaemonProcess::inherited(); !files.empty())
        return runDaemon(arguments, std::move(files));
    const Result<QString> file = config::findConfigFile(arguments.config());
    if (!file) {
        static_cast<void>(report(file.error(), arguments));
        return ExitCode::Config;
    }
    const bool isService = qEnvironmentVariableIsSet("NOTIFY_SOCKET");
    config::Loaded loaded = loadAtStart(*file, isService);
    // R17. Without a state file, only the other machines can tell whether the cluster is new.
    if (loaded.config && provisioning::awaitsFirstMaster(*loaded.config))
        config::refuseUnstatedRisks(loaded);
    if (!loaded.config) {
        refuse(loaded, arguments);
        // The address may still come, so the service manager is to try again.
        return isService && loaded.asFarAsRead.cluster.isUnlisted ? ExitCode::Failed
                                                                  : ExitCode::Config;
    }
    loaded.findings.warnings += conflictsWithOtherInstances(loaded);
    const config::Config *const config = &*loaded.config;
    const KeptConfig kept;
    kept.begin(loaded);
    setLogLevel(config->log.level);
    logWarnings(loaded);
    if (const auto state = TrustedFolder::open(QFile::encodeName(config->stateDir).toStdString(),
            TrustedFolder::Missing::MadeWithParents);
        !state) {
        return report({ErrorCode::Storage, config->stateDir,
            u"cannot create the state directory: "_s
                + toError(state.error(), config->stateDir, ErrorCode::Storage).what,
            u"create it, or set state_dir to a directory that this user can write to"_s});
    }
    if (!takeFormerState(*config))
        return ExitCode::Failed;
    removeOldPlans(*config);

    guard::GuardOptions options;
    options.planDirectory = QFile::encodeName(planDirectory(*config)).toStdString();
    options.fence = config->timing.fence;
    if (config->cluster.election != config::ElectionMode::Naive)
        options.lease = config->timing.lease;
    options.beginAnew = Renewal::kBeginAnew;
    if (config->lastResort == config::LastResort::Reset)
        options.lastResort = {"/proc/sysrq-trigger", "b"};
    options.watchdog = {
        QFile::encodeName(config->watchdog).toStdString(), config::watchdogTimeout(config->timing)};
    const QByteArray program = Renewal::installedProgram();
    const auto gate = arguments.isSet(u"advise"_s) ? std::nullopt : gateOfThisRun(*file, program);
    if (gate)
        options.startPermit = runner::startPermitOf(gate->instance).toStdString();
    const int code = guard::runGuarded(
        options, [&](guard::GuardClient client, const guard::ChildStart &start) {
            Runner::Setup setup;
            setup.config = *config;
            setup.kept = &kept;
            setup.advise = arguments.isSet(u"advise"_s);
            setup.guard = std::move(client);
            setup.start = start;
            setup.argv = arguments.argv();
            setup.program = program;
            setup.gate = gate;
            return runServices(arguments, std::move(setup));
        });
    if (code != Renewal::kBeginAnew)
        return static_cast<ExitCode>(code);
    Renewal::beginAnew(program, arguments.argv());
    return report({ErrorCode::System, QFile::decodeName(program),
        errnoText(u"cannot be started"_s, errno), u"install clustd again"_s});
}

} // namespace

Command runCommand()
{
    Command command;
    command.name = u"run"_s;
    command.summary = u"Run the daemon in the foreground (the default command)"_s;
    command.details
        = u"A small supervisor process, the guard, watches the daemon. If the daemon "
          u"crashes or hangs, the guard makes sure that the services stop before another "
          u"machine starts them. On SIGTERM, clustd switches over if this machine is "
          u"master, and then exits. On SIGHUP, it reloads the configuration."_s;
    command.options = {{u"advise"_s,
        u"Take part in elections, but only log what the drivers would do instead of "
        u"running them."_s}};
    command.isLocal = true;
    command.run = executeRun;
    command.runsBeforeApplication = true;
    command.holdsSignals = true;
    return command;
}

} // namespace clustd::daemon
