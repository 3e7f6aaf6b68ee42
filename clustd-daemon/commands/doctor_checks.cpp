#include "commands/doctor_checks.h"

#include "commands/check_peers.h"
#include "commands/stall_tolerance.h"
#include "config/config_checks.h"
#include "control/slow_link.h"
#include "guard/watchdog.h"
#include "http/endpoint.h"
#include "link/address.h"
#include "storage/state_file.h"
#include "util/capability.h"
#include "util/clock.h"
#include "util/duration_text.h"

#include <QDir>
#include <QFileInfo>
#include <QHostAddress>
#include <QHostInfo>
#include <QTcpServer>
#include <QTcpSocket>
#include <QTemporaryFile>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include <linux/capability.h>
#include <sys/resource.h>
#include <sys/timex.h>
#include <sys/vfs.h>
#include <unistd.h>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

// linux/magic.h, those that matter here.
constexpr quint32 kTmpfs = 0x01021994;
constexpr quint32 kNfs = 0x6969;
constexpr quint32 kCifs = 0xff534d42;
constexpr quint32 kSmb2 = 0xfe534d42;

constexpr int kReachMs = 2000;
constexpr int kWrites = 5;

QString roundedUp(Duration span)
{
    return durationText(std::chrono::ceil<std::chrono::microseconds>(span / 10) * 10);
}

/// The slowest of some durable writes, or nothing when one failed.
std::optional<Duration> slowestWrite(const QString &folder)
{
    Duration slowest{};
    for (int i = 0; i < kWrites; ++i) {
        QTemporaryFile file(folder + u"/doctor-XXXXXX"_s);
        const Instant from = clusterNow();
        if (!file.open() || file.write("a vote") < 0 || !file.flush()
            || ::fsync(file.handle()) != 0)
            return std::nullopt;
        slowest = std::max(slowest, clusterNow() - from);
    }
    return slowest;
}

Finding fileSystemOf(const QString &folder)
{
    struct statfs system = {};
    if (::statfs(QFile::encodeName(folder).constData(), &system) != 0)
        return {u"state"_s, Health::Warning, folder + u": unknown file system type"_s, {}};
    switch (static_cast<quint32>(system.f_type)) {
    case kTmpfs:
        return {u"state"_s, Health::Fault,
            folder + u" is in memory: the state file would be lost at a reboot"_s,
            u"set state_dir to a local disk"_s};
    case kNfs:
    case kCifs:
    case kSmb2:
        return {u"state"_s, Health::Fault,
            folder + u" is on a network file system, which may hang when the network does"_s,
            u"set state_dir to a local disk"_s};
    default:
        return {u"state"_s, Health::Ok, folder + u" is on a local disk"_s, {}};
    }
}

Finding limitOf(const QString &subject, int capability, int resource, quint64 enough,
    const QString &unit, const QString &remedy)
{
    rlimit limit = {};
    const bool isKnown = ::getrlimit(static_cast<__rlimit_resource_t>(resource), &limit) == 0;
    const bool isFine = hasCapability(capability)
        || (isKnown && (limit.rlim_cur == RLIM_INFINITY || quint64(limit.rlim_cur) >= enough));
    if (isFine)
        return {subject, Health::Ok, u"is allowed"_s, {}};
    return {subject, Health::Warning,
        u"limited to %1%2: under heavy load this machine may stop the service too late"_s
            .arg(quint64(limit.rlim_cur))
            .arg(unit),
        remedy};
}

/// One line for each address of the machine's name: links take whichever answers first.
/// @param what "machine" or "etcd"; @param program that listens there
QList<Finding> examineServer(const QString &what, const QString &program, const QUrl &uri,
    const config::Config &config, bool isConnectedWitness = false)
{
    const bool isQuorum = config.cluster.election == config::ElectionMode::Quorum;
    const Duration rtt = isQuorum ? config.timing.roundTripMax() : config.timing.rtt;
    const QHostAddress literal(uri.host());
    const QHostInfo host = literal.isNull() ? QHostInfo::fromName(uri.host()) : QHostInfo();
    const QList<QHostAddress> addresses
        = literal.isNull() ? host.addresses() : QList<QHostAddress>{literal};
    if (addresses.isEmpty())
        return {{what, Health::Warning,
            u"%1 cannot be resolved: %2"_s.arg(uri.toString(), host.errorString()),
            u"correct the name in the configuration, or make sure that this machine can resolve "
            u"it"_s}};
    QList<Finding> list;
    for (const QHostAddress &address : addresses) {
        QTcpSocket socket;
        const Instant from = clusterNow();
        socket.connectToHost(address, static_cast<quint16>(uri.port()));
        const bool isReached = socket.waitForConnected(kReachMs);
        const Duration took = clusterNow() - from;
        const QString where = literal.isNull()
            ? u"%1 (%2)"_s.arg(uri.toString(), address.toString())
            : uri.toString();
        if (!isReached && isConnectedWitness)
            list.push_back({what, Health::Ok,
                where
                    + u" accepts no connection, but this witness is connected and needs no open port"_s,
                {}});
        else if (!isReached)
            list.push_back({what, Health::Warning, u"%1: %2"_s.arg(where, socket.errorString()),
                addresses.size() == 1
                    ? u"check that %1 is running there and that no firewall blocks the port"_s.arg(
                        program)
                    : u"make %1 listen there too, or remove this address from DNS"_s.arg(program)});
        else
            list.push_back({what, took <= rtt ? Health::Ok : Health::Warning,
                u"%1 accepted a connection after %2; a round trip should take at most %3"_s.arg(
                    where, roundedUp(took), roundedUp(rtt)),
                took <= rtt    ? QString()
                    : isQuorum ? control::slowLinkAdvice(took)
                               : u"increase failover_within"_s});
    }
    return list;
}

/// Whether clustd could listen on a port of HTTP. One that is taken stops nothing else.
Finding examineHttp(const QString &key, const config::HttpBind &bind)
{
    const http::Endpoint endpoint{bind.address, bind.port};
    const auto listening = http::listenOn(endpoint, key);
    if (!listening)
        return {u"http"_s, Health::Warning,
            u"%1: %2"_s.arg(listening.error().where, listening.error().what),
            listening.error().remedy};
    return {u"http"_s, Health::Ok, u"%1: %2 is free"_s.arg(key, endpoint.text()), {}};
}

} // namespace

QList<Finding> examineClock()
{
    timex state = {};
    const int verdict = ::adjtimex(&state);
    if (verdict < 0)
        return {{u"clock"_s, Health::Warning,
            u"the kernel does not report whether the clock is synchronised"_s, {}}};
    if (verdict == TIME_ERROR || (state.status & STA_UNSYNC) != 0)
        return {{u"clock"_s, Health::Warning,
            u"the wall clock is not synchronised: failover is not affected, but events of "
            u"different machines will appear out of order"_s,
            u"run chrony or systemd-timesyncd"_s}};
    return {{u"clock"_s, Health::Ok, u"the wall clock is synchronised"_s, {}}};
}

QList<Finding> examineRights()
{
    return {limitOf(u"locked memory"_s, CAP_IPC_LOCK, RLIMIT_MEMLOCK, 64ULL * 1024 * 1024,
                u" bytes"_s, u"set LimitMEMLOCK=infinity in clustd's unit"_s),
        limitOf(u"real-time"_s, CAP_SYS_NICE, RLIMIT_RTPRIO, 1, {},
            u"set LimitRTPRIO=10 in the unit"_s)};
}

QList<Finding> examineLastNets(const config::Config &config)
{
    const auto canWrite = [](const QString &path) {
        return ::access(QFile::encodeName(path).constData(), W_OK) == 0;
    };
    QList<Finding> list;
    const QString trigger = u"/proc/sysrq-trigger"_s;
    if (config.lastResort != config::LastResort::Reset)
        list.push_back({u"last resort"_s, Health::Warning,
            u"alarm only: a process that survives SIGKILL can cause split brain"_s,
            u"set last_resort: reset in production"_s});
    else if (canWrite(trigger))
        list.push_back({u"last resort"_s, Health::Ok, u"this machine can be reset"_s, {}});
    else
        list.push_back({u"last resort"_s, Health::Fault,
            trigger + u" cannot be written: %1"_s.arg(QString::fromLocal8Bit(std::strerror(errno))),
            u"run clustd as root, in a unit with ProtectKernelTunables=no, where the kernel has "
            u"sysrq; or use last_resort: alarm"_s});
    if (config.watchdog.isEmpty())
        return list;
    if (!canWrite(config.watchdog))
        list.push_back({u"watchdog"_s, Health::Fault,
            QString::fromStdString(
                guard::watchdogTrouble({.device = config.watchdog.toStdString()})),
            {}});
    else
        list.push_back({u"watchdog"_s, Health::Ok,
            config.watchdog
                + u" will be opened when this machine is active, with a timeout of %1"_s.arg(
                    durationText(config::watchdogTimeout(config.timing))),
            {}});
    return list;
}

QList<Finding> examineState(const config::Config &config)
{
    const QString &folder = config.stateDir;
    const QFileInfo info(folder);
    if (!info.exists()) {
        const QFileInfo above(QDir::cleanPath(folder + u"/.."_s));
        if (above.isDir() && above.isWritable())
            return {
                {u"state"_s, Health::Ok, folder + u" will be created at the first start"_s, {}}};
        return {{u"state"_s, Health::Fault, folder + u" does not exist and cannot be created"_s,
            u"create it for the daemon's user, or change state_dir"_s}};
    }
    if (!info.isDir() || !info.isWritable())
        return {{u"state"_s, Health::Fault, folder + u" cannot be written by this user"_s,
            u"run as the daemon's user, or make the directory writable for it"_s}};
    QList<Finding> list{fileSystemOf(folder)};
    QFile vote(folder + u"/vote"_s);
    if (vote.open(QIODevice::ReadOnly)) {
        const auto state = storage::parseState(
            {config.cluster.name.toStdString(), config.cluster.id}, vote.readAll());
        if (!state)
            list.push_back({u"state"_s, Health::Fault,
                u"%1: %2: %3"_s.arg(vote.fileName(), state.error().where, state.error().what),
                state.error().remedy});
    }
    const std::optional<Duration> slowest = slowestWrite(folder);
    const QString bound = u"timing.write is %1"_s.arg(roundedUp(config.timing.write));
    if (!slowest)
        list.push_back({u"disk"_s, Health::Fault, u"a durable write to "_s + folder + u" fails"_s,
            u"free up or repair the disk"_s});
    else
        list.push_back({u"disk"_s, *slowest <= config.timing.write ? Health::Ok : Health::Warning,
            u"the slowest of %1 durable writes took %2; %3"_s.arg(kWrites).arg(
                roundedUp(*slowest), bound),
            *slowest <= config.timing.write ? QString()
                                            : u"use a faster disk, or increase failover_within"_s});
    return list;
}

Finding examinePort(const config::Config &config, bool isDaemonUp)
{
    const QString port = u"port %1"_s.arg(config.server.bindPort);
    QTcpServer server;
    if (isDaemonUp)
        return {u"port"_s, Health::Ok, port + u": in use by clustd"_s, {}};
    if (server.listen(link::addressToListenOn(config.server.bindAddress), config.server.bindPort))
        return {u"port"_s, Health::Ok, port + u" is free; clustd is not running"_s, {}};
    return {u"port"_s, Health::Fault, u"%1 is not available: %2"_s.arg(port, server.errorString()),
        u"find the process with 'ss -ltnp', or change server.bind_port"_s};
}

QList<Finding> examineNetwork(const config::Config &config, bool isDaemonUp,
    const std::optional<control::ClusterStatus> &status)
{
    QList<Finding> list{examinePort(config, isDaemonUp)};
    // Of a running daemon it is an alarm.
    if (config.http.bind && !isDaemonUp)
        list.push_back(examineHttp(u"http.bind"_s, *config.http.bind));
    if (config.http.agent && !isDaemonUp)
        list.push_back(examineHttp(u"http.agent"_s, *config.http.agent));
    if (config.http.hostAgent && !isDaemonUp)
        list.push_back(examineHttp(u"http.host_agent"_s, *config.http.hostAgent));
    for (const QUrl &endpoint : config.cluster.etcd.endpoints)
        list += examineServer(u"etcd"_s, u"etcd"_s, endpoint, config);
    if (config.cluster.election == config::ElectionMode::Etcd)
        list += examineEtcd(config);
    for (const config::Machine &machine : config.cluster.machines)
        list += examineServer(u"machine"_s, u"clustd"_s, machine.uri, config,
            status && connectedWitnessAt(machine.uri.toString(), *status) != nullptr);
    return list;
}

QList<Finding> examineTiming(const config::Config &config)
{
    // A file whose times do not fit is refused before we come here.
    QList<Finding> list{{u"timing"_s, Health::Ok,
        u"a failover after a power cut takes at most %1, failover_within is %2"_s.arg(
            roundedUp(config.timing.worstCaseFailover()),
            durationText(config.timing.failoverWithin)),
        {}}};
    if (const QString tradeOff = tradeOffOf(config); !tradeOff.isEmpty()) {
        const QString why = whyNotSuspended(config);
        list.push_back({u"stalls"_s, Health::Ok,
            why.isEmpty()
                ? tradeOff
                : u"%1; a network outage kills the service, because %2"_s.arg(tradeOff, why),
            {}});
    }
    return list;
}

QList<Finding> examineConfiguredQuorum(const config::Config &config)
{
    if (config.cluster.election != config::ElectionMode::Quorum)
        return {};
    const config::Tolerance tolerance = config::toleranceOf(config.cluster);
    return {{u"quorum"_s, tolerance.mayFail > 0 ? Health::Ok : Health::Warning,
        u"as configured, %1 of %2 voters are needed, %3 may fail"_s.arg(tolerance.needed)
            .arg(tolerance.voters)
            .arg(tolerance.mayFail),
        tolerance.mayFail > 0 ? QString() : u"add a machine; a witness is enough"_s}};
}

} // namespace clustd::daemon
