#include "commands/command_table.h"
#include "commands/first_start.h"
#include "commands/init_answers.h"
#include "commands/join_request.h"
#include "commands/load_config.h"
#include "provisioning/local_database.h"
#include "provisioning/membership.h"
#include "provisioning/neighbours.h"
#include "provisioning/programs.h"
#include "control/control_api.h"
#include "output.h"
#include "runner/control_socket.h"

#include <QTcpServer>

#include <list>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;
using namespace provisioning;
using namespace std::chrono_literals;
using election::MachineRole;

namespace {

/// The cluster's file, with this machine in it.
struct OwnFile
{
    config::Loaded loaded;
    runner::Admissions admissions; ///< With its own, where the others must change their files
};

/// @param self as it is entered where the file does not list it
Result<OwnFile> ownFileOf(const JoinRequest &request, const JoinRequest::Answer &answer,
    const QString &path, const Result<Member> &self, bool isWitness)
{
    OwnFile own{config::parseConfig(answer.yaml, path), answer.admissions};
    const config::Config &listed = own.loaded.asFarAsRead;
    if (listed.cluster.election == config::ElectionMode::Etcd || (!answer.isOpen && !isWitness))
        return own;
    if (!request.key())
        return fail(ErrorCode::Refused, u"--witness"_s, u"this line is of an earlier release"_s,
            u"upgrade clustd there, and use a new line"_s);
    if (answer.isOpen && !self)
        return fail(self.error());
    const config::MachineEntry entry{
        answer.isOpen ? self->id : QString::fromStdString(listed.cluster.id.value()),
        answer.isOpen ? self->uri : listed.server.remoteAddress,
        isWitness ? MachineRole::Witness : MachineRole::Voter};
    const Result<QByteArray> yaml = config::withEntry(answer.yaml, entry);
    if (!yaml)
        return fail(yaml.error());
    own.loaded = config::parseConfig(*yaml, path);
    own.admissions.add(request.key()->sign(entry, own.admissions.numberOf(entry.id) + 1));
    return own;
}

/// Prints which ports are closed between the two machines. False: one that must be open.
bool arePortsOpen(
    const JoinRequest &request, const config::Config &config, const Arguments &arguments)
{
    const QString there = request.inviter().host();
    const bool isWitness = config.cluster.role == MachineRole::Witness;
    const std::optional<LocalDatabase> database
        = isWitness ? std::nullopt : LocalDatabase::of(config);
    // Where a server holds the port already, for this machine alone, listen at the outer address.
    std::list<QTcpServer> listeners;
    QList<quint16> ports;
    for (const quint16 port : {config.server.bindPort, database ? database->port() : quint16()}) {
        const QString own = config.server.remoteAddress.host();
        QTcpServer &listener = listeners.emplace_back();
        if (port != 0 && (listener.listen(QHostAddress(own), port) || isListening(own, port)))
            ports += port;
    }
    const auto answer
        = request.ask(arguments, QString::fromStdString(config.cluster.id.value()), ports);
    bool areOpen = answer.has_value();
    for (const quint16 port : answer ? answer->closed : QList<quint16>()) {
        const bool isOfClustd = port == config.server.bindPort;
        areOpen = areOpen && isOfClustd;
        printNote(
            u"%1%2 cannot reach port %3 of this machine; open it for the other machines%4"_s.arg(
                isOfClustd ? u"warning: "_s : QString(), there, QString::number(port),
                isOfClustd ? u". This one dials out meanwhile"_s
                           : u", which get the database from there when it is master"_s));
    }
    if (database && answer && answer->hasMaster && !isListening(there, database->port())) {
        printNote(u"port %1 of %2 cannot be reached, so the database cannot be copied; open it for "
                  u"the other machines"_s.arg(database->port())
                      .arg(there));
        areOpen = false;
    }
    return areOpen;
}

/// Prints all that is missing. False: this machine cannot join as it is.
bool look(FirstStart &start, const JoinRequest &request, const JoinRequest::Answer &answer,
    const config::Config &config, const Questions &questions, const Arguments &arguments)
{
    bool isReady = start.look(config, questions.isAnybodyThere());
    if (request.key() && start.startsClustd())
        isReady = arePortsOpen(request, config, arguments) && isReady;
    const std::optional<LocalDatabase> database = LocalDatabase::of(config);
    // Before there is a master, the database here may be the one that is meant (D8).
    if (database && config.cluster.role != MachineRole::Witness && answer.hasMaster
        && database->isUsed() && !arguments.isSet(u"replace-data"_s)) {
        printNote(u"%1 has something in it here, and would be replaced by a copy of the master's; "
                  u"add --replace-data if that is meant"_s.arg(database->name()));
        return false;
    }
    return isReady;
}

Result<void> setUp(const OwnFile &own, const NewConfigFile &file, const FirstStart &start,
    const JoinRequest &request, bool hasMaster)
{
    const config::Config &config = *own.loaded.config;
    Result<void> done = start.clearTheWay(config);
    // With the vote of another cluster it might elect itself beside the master.
    const bool isSameCluster
        = config::loadConfig(file.path()).asFarAsRead.cluster.secret == config.cluster.secret;
    if (done && !isSameCluster && (hasMaster || isOnlyVoter(config))) {
        done = start.stopClustd(config);
        if (done)
            done = forgetCluster(config);
    }
    if (done && request.key())
        done = storeJoinKey(config, *request.key(), own.admissions);
    if (done)
        done = file.write(own.loaded.yaml);
    return done && request.key() ? request.noteDone() : done;
}

/// What can fail now, once this machine follows the master.
QString outlook(const config::Config &config, bool replacesData)
{
    const bool isThird = config.cluster.machines.size() >= 2;
    const auto session = ControlSession::toOwn(config);
    const bool wasReplacing = replacesData;
    control::ClusterStatus now;
    const auto isSettled = [&] {
        now = (*session)->status().value_or(control::ClusterStatus());
        if (now.master && replacesData)
            replacesData = !(*session)->request(u"rebuild"_s);
        const bool isAnyAway = std::any_of(now.nodes.begin(), now.nodes.end(),
            [](const control::NodeRow &row) { return row.id.isEmpty(); });
        return now.master && !replacesData && (!isThird || isAnyAway || now.canLose > 0);
    };
    if (session)
        static_cast<void>(waitUntil(isSettled, 15s));
    const bool isCopying = wasReplacing
        || std::any_of(now.alarms.begin(), now.alarms.end(),
            [](const control::AlarmRow &alarm) { return alarm.code == u"replica-not-whole"; });
    if (now.canLose > 0 && !isCopying)
        return u"Any one machine may fail now. Try it: clustd%1 drill"_s;
    if (!now.master)
        return u"It hears no master yet; 'clustd%1 status' says why."_s;
    if (now.set.voters.size() < 3)
        return u"One more machine, and any one may fail. 'clustd%1 status' shows the cluster."_s;
    return u"Any one machine may fail once all are ready; 'clustd%1 status' shows how far they are."_s;
}

ExitCode finish(const config::Config &config, const FirstStart &start, bool hasMaster,
    const Arguments &arguments)
{
    if (start.startsClustd()) {
        if (const Result<void> started = start.startClustd(config); !started)
            return report(started.error(), arguments);
    }
    const QString id = QString::fromStdString(config.cluster.id.value());
    const std::optional<LocalDatabase> database = LocalDatabase::of(config);
    const bool replacesData = arguments.isSet(u"replace-data"_s) && database && database->isUsed()
        && config.cluster.role != MachineRole::Witness;
    const QString next = start.startsClustd() && hasMaster
        ? outlook(config, replacesData)
        : u"'clustd%1 status' shows the cluster."_s;
    if (arguments.isJson())
        printJson({{u"schema"_s, control::kSchema}, {u"ok"_s, true}, {u"id"_s, id},
            {u"file"_s, config.file}, {u"started"_s, start.startsClustd()}});
    else if (start.startsClustd())
        printOut(
            u"This machine has joined as %1. %2\n"_s.arg(id, next.arg(start.instanceOption())));
    else
        printOut(
            u"This machine is %1. Now start clustd here: %2\n"_s.arg(id, start.startCommand()));
    return ExitCode::Done;
}

/// The line has written the file before: what was left is to start clustd.
ExitCode goOn(const NewConfigFile &file, const Arguments &arguments)
{
    config::Loaded loaded = loadFile(file.path(), Uses::State);
    if (!FirstStart::accept(loaded, arguments))
        return ExitCode::Config;
    if (!ControlSocket::find(*loaded.config))
        return finish(*loaded.config, FirstStart(arguments, file), false, arguments);
    printNote(u"this machine has joined with this line already, and clustd runs"_s);
    if (arguments.isJson())
        printJson({{u"schema"_s, control::kSchema}, {u"ok"_s, true},
            {u"id"_s, QString::fromStdString(loaded.config->cluster.id.value())},
            {u"file"_s, file.path()}, {u"started"_s, true}});
    return ExitCode::Done;
}

Result<Member> ownMember(const Arguments &arguments, const QUrl &inviter)
{
    const QString given = arguments.value(u"address"_s);
    const Result<QString> address = given.isEmpty() ? addressTowards(inviter) : given;
    return address ? readOwnMember(*address, inviter.port()) : fail(address.error());
}

ExitCode executeJoin(const Arguments &arguments)
{
    const Result<JoinRequest> request
        = JoinRequest::read(arguments, NewConfigFile::pathFor(arguments));
    if (!request)
        return report(request.error(), arguments);
    const Result<NewConfigFile> file
        = NewConfigFile::prepare(arguments, arguments.isSet(u"force"_s) || request->isDone());
    if (!file)
        return report(file.error(), arguments);
    if (request->isDone())
        return goOn(*file, arguments);
    const Result<Member> self = ownMember(arguments, request->inviter());
    if (!self && arguments.isSet(u"address"_s))
        return report(self.error(), arguments);
    const auto answer = request->ask(arguments, self ? self->id : QString());
    if (!answer)
        return answer.error();

    Questions questions(arguments);
    FirstStart start(arguments, *file);
    for (bool isWitness = arguments.isSet(u"witness"_s);; isWitness = true) {
        Result<OwnFile> own = ownFileOf(*request, *answer, file->path(), self, isWitness);
        if (!own)
            return report(own.error(), arguments);
        if (!FirstStart::accept(own->loaded, arguments))
            return ExitCode::Config;
        const config::Config &config = *own->loaded.config;
        if (look(start, *request, *answer, config, questions, arguments)) {
            if (!questions.confirm(start.changes()))
                break;
            if (const Result<void> done = setUp(*own, *file, start, *request, answer->hasMaster);
                !done)
                return report(done.error(), arguments);
            printNote(u"wrote "_s + file->path());
            return finish(config, start, answer->hasMaster, arguments);
        }
        if (isWitness || !questions.askYesOrNo(u"Join as a witness, which only votes?"_s, false))
            break;
    }
    printNote(u"nothing was changed. %1; with --witness this machine only votes, and needs no "
              u"service"_s.arg(request->key() ? u"Correct this and type the line again"_s
                                              : u"Correct this and use a new line"_s));
    return ExitCode::Failed;
}

} // namespace

Command joinCommand()
{
    return {.name = u"join"_s,
        .summary = u"Add this machine to a cluster: copy its configuration and start"_s,
        .details = u"'clustd init' and 'clustd invite' print the complete line. It first says all "
                   u"that is missing here, and changes nothing then; it may be typed again. "
                   u"ADDRESS is the machine where they ran: 10.0.0.1, 10.0.0.1:3001 or "
                   u"ws://10.0.0.1:3001. Without TOKEN, it is read from standard input, where "
                   u"other users cannot see it. "
                   u"Exit code 5: another machine has used the token, or it has expired."_s,
        .argumentsSyntax = u"ADDRESS [TOKEN]"_s,
        .argumentsMin = 1,
        .argumentsMax = 2,
        .options
        = QList<QCommandLineOption>{{u"witness"_s,
                                        u"This machine only votes, and runs no service."_s},
              {u"address"_s,
                  u"This machine, as the others reach it (default: its address towards ADDRESS)."_s,
                  u"ADDRESS"_s},
              {u"replace-data"_s,
                  u"The database here is in use, and is to give way to the master's."_s}}
            + FirstStart::options(),
        .isLocal = true,
        .run = executeJoin};
}

} // namespace clustd::daemon
