#include "commands/all_instances.h"
#include "commands/command_table.h"
#include "commands/control_session.h"
#include "commands/own_daemon.h"
#include "control/control_api.h"
#include "drivers/contract/driver_type.h"
#include "output.h"
#include "process_tree.h"
#include "provisioning/system_unit.h"
#include "runner/daemon_process.h"
#include "runner/protocol_version.h"
#include "util/clock.h"
#include "version.h"

#include <QFile>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <string_view>
#include <thread>

#include <sys/stat.h>

namespace clustd::daemon {
namespace {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

constexpr Duration kUpgradeWaitDefault = 30s;
constexpr auto kLookAgain = 20ms;

QString placeOf(pid_t pid, const char *what)
{
    return u"/proc/%1/%2"_s.arg(pid).arg(QLatin1StringView(what));
}

/// What listens on the network below that guard; 0: it is being replaced.
pid_t daemonOf(pid_t guard)
{
    const pid_t runner = childOf(guard, "clustd-runner");
    return runner == 0 ? 0 : childOf(runner, "clustd");
}

/// It executes the same file as this command.
bool isOfThisVersion(pid_t pid)
{
    struct stat ours = {};
    struct stat its = {};
    return ::stat(DaemonProcess::kSameProgram, &ours) == 0
        && ::stat(QFile::encodeName(placeOf(pid, "exe")).constData(), &its) == 0
        && ours.st_dev == its.st_dev && ours.st_ino == its.st_ino;
}

/// Whether it can be exchanged for this program under the services: empty, or why not.
QString whyNotExchange(const config::Config &config, pid_t daemon)
{
    if (config.cluster.election == config::ElectionMode::Naive)
        return u"a live upgrade is not possible with 'election: naive'"_s;
    QFile file(placeOf(daemon, "environ"));
    const QByteArray expected
        = QByteArray(DaemonProcess::kLanguageName) + '=' + runner::kProtocolVersion;
    if (!file.open(QIODevice::ReadOnly))
        return u"cannot inspect the running daemon: %1"_s.arg(file.errorString());
    return file.readAll().split('\0').contains(expected)
        ? QString()
        : u"a live upgrade from the running version to this one is not possible"_s;
}

bool answers(const config::Config &config)
{
    const auto session = ControlSession::toOwn(config);
    return session && (*session)->request(u"get_cluster"_s, {}, 2s);
}

bool isServiceSuspendedOn(const QString &id, const config::Config &config)
{
    const auto session = ControlSession::toOwn(config);
    if (!session)
        return false;
    const Result<control::ClusterStatus> status = (*session)->status();
    const control::NodeRow *node = status ? status->find(id) : nullptr;
    return node != nullptr && node->state == u"suspended";
}

ExitCode reportDeferredUpgrade(const QString &id, const Arguments &arguments)
{
    const QString version = QStringLiteral(CLUSTD_VERSION);
    if (arguments.isJson())
        printJson({{u"schema"_s, control::kSchema}, {u"ok"_s, true}, {u"node"_s, id},
            {u"version"_s, version}, {u"complete"_s, false}, {u"deferred"_s, true}});
    else
        printOut(
            u"%1 has suspended the service, and switches to version %2 when the suspension ends\n"_s
                .arg(id, version));
    return ExitCode::Done;
}

/// Replaces the drop-ins that an earlier `init` or `join` installed, which no package owns.
void updateDropIns(const config::Config &config, const Arguments &arguments)
{
    const std::optional<config::Instance> instance = config::Instance::ofFile(config.file);
    if (!instance)
        return;
    for (const drivers::DriverConfig &driver : config.drivers) {
        const auto dropIn = driver.type->provisioning().systemdDropIn();
        if (!dropIn || !provisioning::isDropInOutdated(*instance, *dropIn))
            continue;
        if (const auto installed = provisioning::installDropIn(*instance, *dropIn); !installed)
            printNote(installed.error().text());
        else if (!arguments.isJson())
            printOut(u"The drop-in for %1 was updated; it takes effect when %2 restarts\n"_s.arg(
                driver.name, instance->systemdUnitName()));
    }
}

ExitCode executeUpgrade(const Arguments &arguments)
{
    if (arguments.isSet(u"all"_s))
        return runForAll(arguments, Extent::FirstLine);
    const Result<std::optional<Duration>> wait = arguments.duration(u"wait"_s);
    if (!wait)
        return report(wait.error());
    // This is the new program: what it makes of the file, the new daemon will too.
    if (!loadFileFor(arguments, Uses::State)) {
        printNote(u"the previous version keeps running"_s);
        return ExitCode::Config;
    }
    const std::optional<OwnDaemon> own = findOwnDaemon(arguments, Uses::State);
    if (!own)
        return ExitCode::Config;
    updateDropIns(own->config, arguments);
    const QString id = QString::fromStdString(own->config.cluster.id.value());
    if (!own->guard)
        return report(
            {ErrorCode::Refused, id, u"no clustd is running here"_s, u"start it"_s}, arguments);
    const pid_t guard = own->guard->pid();
    const pid_t before = daemonOf(guard);
    const QString remedy = u"run 'systemctl restart clustd'; a master switches over first"_s;
    if (const QString why = before == 0 ? u"the daemon is being restarted right now"_s
                                        : whyNotExchange(own->config, before);
        !why.isEmpty())
        return report({ErrorCode::Refused, id, why, remedy}, arguments);
    const bool isDeferred = isServiceSuspendedOn(id, own->config);
    if (!own->guard->signal(SIGUSR2))
        return report(
            {ErrorCode::System, u"pid %1"_s.arg(guard), errnoText(u"cannot signal it"_s, errno),
                u"run this as root or as the user of the daemon"_s},
            arguments);
    if (isDeferred)
        return reportDeferredUpgrade(id, arguments);

    for (const Instant end = clusterNow() + wait->value_or(kUpgradeWaitDefault); clusterNow() < end;
         std::this_thread::sleep_for(kLookAgain)) {
        const pid_t now = daemonOf(guard);
        if (now == 0 || now == before || !isOfThisVersion(now) || !answers(own->config))
            continue;
        const bool isWhole = isOfThisVersion(guard);
        if (arguments.isJson())
            printJson({{u"schema"_s, control::kSchema}, {u"ok"_s, true}, {u"node"_s, id},
                {u"version"_s, QStringLiteral(CLUSTD_VERSION)}, {u"complete"_s, isWhole}});
        else
            printOut(isWhole ? u"%1 now runs version %2\n"_s.arg(id, QStringLiteral(CLUSTD_VERSION))
                             : u"%1 now runs version %2, and its services kept running. The runner "
                               u"process is upgraded a minute after another machine becomes "
                               u"master\n"_s.arg(id, QStringLiteral(CLUSTD_VERSION)));
        return ExitCode::Done;
    }
    return report({ErrorCode::Timeout, id, u"the new version did not take over in time"_s,
                      u"see 'journalctl -u clustd'; then "_s + remedy},
        arguments);
}

} // namespace

Command upgradeCommand()
{
    return {.name = u"upgrade"_s,
        .summary = u"Switch to the installed version without stopping the services"_s,
        .details = u"On the master, the network process is replaced at once and the services keep "
                   u"running. The process that manages the services is replaced later, after "
                   u"another machine has become master. On all other machines, all processes are "
                   u"replaced at once. Exit code 1 means that a live upgrade between these two "
                   u"versions is not possible. Exit code 3 means that the new version refuses the "
                   u"configuration; the previous version then keeps running."_s,
        .options = {{u"wait"_s, u"How long to wait for the upgrade (default: 30s)."_s, u"TIME"_s},
            allOption()},
        .isLocal = true,
        .run = executeUpgrade};
}

} // namespace clustd::daemon
