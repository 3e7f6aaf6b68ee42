#include "commands/command_table.h"
#include "commands/control_session.h"
#include "commands/give_back.h"
#include "provisioning/keepalived.h"
#include "commands/load_config.h"
#include "provisioning/membership.h"
#include "commands/new_config_file.h"
#include "commands/own_daemon.h"
#include "provisioning/programs.h"
#include "commands/questions.h"
#include "commands/ssh_command.h"
#include "provisioning/system_unit.h"
#include "control/control_api.h"
#include "output.h"

#include <QFile>

#include <algorithm>
#include <csignal>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;
using namespace provisioning;
using namespace std::chrono_literals;
using election::MachineRole;

namespace {

constexpr std::chrono::milliseconds kOthersAgreeWithin = 20s;
constexpr std::chrono::milliseconds kStopWithin = 90s;

/// Not by its file alone, which may be from a time when there were no others.
bool isLast(const config::Config &config)
{
    return config.cluster.machines.empty() && config.cluster.election != config::ElectionMode::Etcd
        && isOnlyVoter(config);
}

/// Has all files say @p role of this machine; nothing: that it is gone.
Result<void> announce(const config::Config &config, const runner::JoinKey &key,
    ControlSession &session, std::optional<MachineRole> role)
{
    const QString id = QString::fromStdString(config.cluster.id.value());
    runner::Admissions known = runner::Admissions::readFrom(key, config.stateDir);
    if (const auto last = key.verify(
            QString::fromUtf8(runner::readStateFile(config.stateDir, runner::kDepartureName))))
        known.add(*last);
    const runner::Admission admission
        = key.sign({id, config.server.remoteAddress, role}, known.numberOf(id) + 1);
    if (Result<void> written
        = writeStateFile(config, runner::kDepartureName, admission.line.toUtf8());
        !written)
        return written;
    const ControlSession::Answer reloaded = session.request(u"reload"_s);
    return reloaded ? Result<void>() : fail(control::toError(reloaded.error(), session.where()));
}

/// Hands over, gives up the vote, and waits until the machines that answer list this one no more.
Result<void> takeLeave(const config::Config &config, ControlSession &session)
{
    const QString id = QString::fromStdString(config.cluster.id.value());
    const Result<control::ClusterStatus> before = session.status();
    if (!before)
        return fail(before.error());
    if (config.cluster.election == config::ElectionMode::Etcd)
        return {};
    const std::vector<config::Machine> &others = config.cluster.machines;
    if (others.empty())
        return fail(ErrorCode::Refused, {}, u"this machine is not known to be the only one"_s,
            u"see 'clustd status'"_s);
    if (std::all_of(others.begin(), others.end(),
            [](const config::Machine &one) { return one.role == MachineRole::Witness; }))
        return fail(
            ErrorCode::Refused, {}, u"only witnesses would be left"_s, u"let them leave first"_s);
    const auto key = runner::JoinKey::readFrom(config.stateDir);
    if (!key)
        return fail(ErrorCode::Refused, {}, u"the other machines would not believe this one"_s,
            u"run 'clustd apply' once, which lets them"_s);
    if (!before->master)
        return fail(ErrorCode::Refused, {}, u"there is no master, so the voters cannot change"_s,
            u"see 'clustd status'"_s);
    if (before->master == id) {
        const auto moved = session.request(
            u"switchover"_s, {{u"wait_ms"_s, qint64(kStopWithin.count())}}, kStopWithin + 5s);
        if (!moved)
            return fail(control::toError(moved.error(), session.where()));
    }
    // So that the role does not come back meanwhile.
    static_cast<void>(
        session.request(u"maintenance"_s, {{u"on"_s, true}, {u"reason"_s, u"leaving"_s}}));
    const Error late{ErrorCode::Refused, {}, u"the other machines have not let it go yet"_s,
        u"'clustd status' says what they wait for; then run this again"_s};
    if (before->set.voters.contains(id)
        && config.cluster.election == config::ElectionMode::Quorum) {
        if (Result<void> said = announce(config, *key, session, MachineRole::Standby); !said)
            return said;
        const auto hasNoVote = [&] {
            const auto now = session.status();
            return now && !now->newSet && !now->set.voters.contains(id);
        };
        if (!waitUntil(hasNoVote, kOthersAgreeWithin))
            return fail(late);
    }
    if (Result<void> said = announce(config, *key, session, std::nullopt); !said)
        return said;
    for (const control::NodeRow &row : before->nodes) {
        if (row.link != u"up")
            continue;
        const auto there = ControlSession::makeFor(config, QUrl(row.uri));
        const auto hasLetGo = [&] {
            const auto now = (*there)->status();
            // One whose port is closed hears it all the same.
            return !now || now->find(id) == nullptr;
        };
        if (there && !waitUntil(hasLetGo, kOthersAgreeWithin))
            return fail(late);
    }
    return {};
}

Result<void> stopClustd(const config::Config &config, const Arguments &arguments)
{
    const std::optional<config::Instance> instance = config::Instance::ofFile(config.file);
    if (instance && hasSystemUnit(*instance)) {
        if (Result<void> stopped = stopSystemUnit(*instance); !stopped)
            return stopped;
    }
    const std::optional<OwnDaemon> own = findOwnDaemon(arguments, Uses::State);
    if (own && own->guard && !(own->guard->signal(SIGTERM) && own->guard->waitForEnd(kStopWithin)))
        return fail(ErrorCode::System, {}, u"clustd does not stop"_s, u"see its log"_s);
    return {};
}

/// Witnesses first: they cannot be the last.
Result<void> letOthersLeave(const config::Config &config, const Arguments &arguments)
{
    if (config.cluster.role == MachineRole::Witness
        || config.cluster.election == config::ElectionMode::Etcd)
        return fail(ErrorCode::Usage, u"--all"_s, u"is not for a witness, nor with etcd"_s,
            u"run it on the machine that is to keep the service, or without --all on each"_s);
    std::vector<config::Machine> others = config.cluster.machines;
    std::stable_partition(others.begin(), others.end(),
        [](const config::Machine &one) { return one.role == MachineRole::Witness; });
    for (const config::Machine &machine : others) {
        printNote(machine.uri.host() + u" leaves"_s);
        SshCommand leave(arguments, machine.uri.host(), config.file, {u"leave"_s, u"--yes"_s});
        if (Result<void> left = leave.finish(); !left)
            return left;
    }
    return {};
}

Result<void> leave(const config::Config &config, const Arguments &arguments)
{
    const auto session = ControlSession::toOwn(config);
    if (isLast(config)) {
        if (!addressOfKeepalived(config).isEmpty() && hasSystemUnit({})) {
            if (const Result<void> restored = restoreKeepalived(); !restored)
                printNote(restored.error().text());
        }
        // Where no daemon runs, nothing else does, and it is started afterwards.
        if (session)
            static_cast<void>((*session)->request(u"let_go"_s));
    } else if (const Result<void> taken
               = session ? takeLeave(config, **session) : fail(session.error());
               !taken) {
        Error why = taken.error();
        if (!arguments.isSet(u"force"_s)) {
            why.remedy += (why.remedy.isEmpty() ? u"with"_s : u". With"_s)
                + u" --force this machine leaves all the same"_s;
            return fail(why);
        }
        printNote(u"%1, so they go on counting on this machine: remove it from cluster.machines "
                  u"there"_s.arg(why.what));
    }
    return stopClustd(config, arguments);
}

ExitCode executeLeave(const Arguments &arguments)
{
    std::optional<config::Config> config = loadConfigFor(arguments, Uses::State);
    if (!config)
        return ExitCode::Config;
    const bool isAll = arguments.isSet(u"all"_s);
    if (!Questions(arguments).confirm({isAll || isLast(*config)
                ? u"the cluster ends; its services run on here, without clustd"_s
                : u"this machine leaves; the service runs on the others, and stays stopped here"_s}))
        return ExitCode::Failed;
    if (isAll) {
        if (const Result<void> left = letOthersLeave(*config, arguments); !left)
            return report(left.error(), arguments);
        config = loadConfigFor(arguments, Uses::State);
        if (!config)
            return ExitCode::Config;
    }
    if (const Result<void> left = leave(*config, arguments); !left)
        return report(left.error(), arguments);
    const bool wasLast = isLast(*config);
    bool isWell = true;
    if (wasLast)
        isWell = giveServicesBack(*config);
    else
        keepServicesStopped(*config);
    const QString kept = config->file + u".left"_s;
    const QString earlier = config->file + u".old"_s;
    QFile::remove(kept);
    QFile::remove(NewConfigFile::joinNoteOf(config->file));
    Result<void> gone = QFile::rename(config->file, kept)
        ? forgetCluster(*config)
        : fail(ErrorCode::System, config->file, u"cannot be renamed"_s, u"delete it yourself"_s);
    if (!gone)
        return report(gone.error(), arguments);
    if (arguments.isJson())
        printJson({{u"schema"_s, control::kSchema}, {u"ok"_s, isWell}, {u"last"_s, wasLast},
            {u"file"_s, kept}});
    else
        printOut(
            u"This machine has left. Its configuration, with the secret, is kept as %1%2\n"_s.arg(
                kept, QFile::exists(earlier) ? u", an earlier one as "_s + earlier : QString()));
    return isWell ? ExitCode::Done : ExitCode::Failed;
}

} // namespace

Command leaveCommand()
{
    return {.name = u"leave"_s,
        .summary = u"Take this machine out of its cluster: the opposite of init and join"_s,
        .details
        = u"It hands over, is removed from the configuration of the others, and clustd "
          u"stops for good. On the last machine the services run on, started by the "
          u"system as before; a database restarts once. On all others they stay stopped."_s,
        .options
        = QList<QCommandLineOption>{{u"all"_s,
                                        u"Let all other machines leave first, through your ssh."_s},
              {u"force"_s, u"Also where the others cannot be told."_s}, Questions::yesOption()}
            + SshCommand::options(),
        .isLocal = true,
        .run = executeLeave};
}

} // namespace clustd::daemon
