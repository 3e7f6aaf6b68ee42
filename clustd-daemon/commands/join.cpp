#include "commands/command_table.h"
#include "commands/control_session.h"
#include "commands/database_access.h"
#include "commands/first_start.h"
#include "commands/if_needed.h"
#include "commands/init_answers.h"
#include "commands/load_config.h"
#include "commands/provisioning_support.h"
#include "control/cluster_facts.h"
#include "control/control_api.h"
#include "control/slow_link.h"
#include "output.h"
#include "provisioning/deferred_signals.h"
#include "provisioning/departure.h"
#include "provisioning/differences.h"
#include "provisioning/driver_checks.h"
#include "provisioning/driver_hooks.h"
#include "provisioning/file_choice.h"
#include "provisioning/join_decisions.h"
#include "provisioning/join_request.h"
#include "provisioning/membership.h"
#include "provisioning/neighbours.h"
#include "provisioning/own_address.h"
#include "provisioning/programs.h"
#include "provisioning/round_trips.h"
#include "provisioning/web_page.h"
#include "runner/control_socket.h"
#include "selected_instance.h"

#include <QFileInfo>
#include <QHostAddress>
#include <QTcpServer>
#include <QTextStream>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <list>

#include <unistd.h>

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
    if (answer.isOpen && !self)
        return fail(self.error());
    const config::MachineEntry entry{
        answer.isOpen ? self->id : QString::fromStdString(listed.cluster.id.value()),
        answer.isOpen ? self->uri : listed.server.remoteAddress,
        isWitness ? MachineRole::Witness : defaultJoinRole(answer, self->id)};
    const Result<QByteArray> yaml = config::withEntry(answer.yaml, entry);
    if (!yaml)
        return fail(yaml.error());
    own.loaded = config::parseConfig(*yaml, path);
    const quint64 latest
        = std::max(own.admissions.numberOf(entry.id), answer.pending.numberOf(entry.id));
    own.admissions.add(request.key().sign(entry, latest + 1));
    return own;
}

/// The hosts that may have a running database server, the inviter first. The inviter's own server
/// is down while it is being repaired.
QStringList databaseHosts(const config::Config &config, const QString &inviter)
{
    QStringList hosts = dataPeersOf(config);
    if (hosts.removeOne(inviter))
        hosts.prepend(inviter);
    return hosts.isEmpty() ? QStringList{inviter} : hosts;
}

/// Prints which ports are closed between the two machines. False: one that must be open.
bool arePortsOpen(
    const JoinRequest &request, const config::Config &config, const QHostAddress &seenAddress)
{
    const QString there = request.inviter().host();
    const auto database = managedDataOf(config);
    // The inviter probes only the address that it sees. NAT forwards that to the local address.
    QString own = config.server.remoteAddress.host();
    if (isForeignAddress(own))
        own = QHostAddress(own) == seenAddress
            ? addressTowards(request.inviter()).value_or(QString())
            : QString();
    else if (!seenAddress.isNull() && stableAddressFor(seenAddress) == QHostAddress(own))
        own = seenAddress.toString();
    // Where a server holds the port already, for this machine alone, listen at the outer address.
    std::list<QTcpServer> listeners;
    QList<quint16> ports;
    for (const quint16 port : {config.server.bindPort, database ? database->port() : quint16()}) {
        QTcpServer &listener = listeners.emplace_back();
        if (port != 0 && !own.isEmpty()
            && (listener.listen(QHostAddress(own), port) || isListening(own, port)))
            ports += port;
    }
    const auto answer = request.ask(QString::fromStdString(config.cluster.id.value()), ports);
    if (!answer)
        printNote(control::toError(answer.error(), request.inviter().toString()).text());
    bool areOpen = answer.has_value();
    for (const quint16 port : answer ? answer->closed : QList<quint16>()) {
        const bool isOfClustd = port == config.server.bindPort;
        areOpen = areOpen && isOfClustd;
        printNote(
            u"%1%2 cannot reach port %3 of this machine; open it for the other machines%4"_s.arg(
                isOfClustd ? u"warning: "_s : QString(), there, QString::number(port),
                isOfClustd
                    ? u". Until then, this machine uses outgoing connections only"_s
                    : u", which replicate the database from this machine when it is master"_s));
    }
    const QStringList hosts = databaseHosts(config, there);
    if (database && answer && answer->hasMaster
        && std::none_of(hosts.begin(), hosts.end(),
            [&database](const QString &host) { return isListening(host, database->port()); })) {
        printNote(u"port %1 of %2 cannot be reached, so the database cannot be copied; open it for "
                  u"the other machines"_s.arg(database->port())
                      .arg(hosts.join(u", "_s)));
        areOpen = false;
    }
    return areOpen;
}

/// Prints all that is missing. False: this machine cannot join as it is.
bool look(FirstStart &start, const JoinRequest &request, const JoinRequest::Answer &answer,
    const config::Config &config, const Questions &questions, const Arguments &arguments)
{
    const bool addsOwnEntry
        = answer.isOpen && config.cluster.election != config::ElectionMode::Etcd;
    bool isReady = start.look(config, questions.isAnybodyThere(),
        addsOwnEntry ? FirstStart::PortSource::JoinOptions : FirstStart::PortSource::InviterFile);
    if (start.startsClustd())
        isReady = arePortsOpen(request, config, answer.seenAddress) && isReady;
    const auto database = managedDataOf(config);
    // Before there is a master, the database here may be the one that is meant (D8).
    if (database && answer.hasMaster && database->hasUserData()
        && !arguments.isSet(u"replace-data"_s)) {
        printNote(answer.notes.isDatabaseEmpty
                ? u"%1 has data here, but the cluster's database was EMPTY when this join "
                  u"command was created: you probably ran init on the wrong machine. Run "
                  u"'clustd leave' there, and init here. --replace-data would replace the data "
                  u"here with the cluster's"_s.arg(database->name())
                : u"%1 contains data. Joining replaces it with a copy of the primary; add "
                  u"--replace-data to confirm"_s.arg(database->name()));
        return false;
    }
    return isReady;
}

/// Returns a warning if a member is too far away for the cluster's timing, or an empty string.
QString slowLinkWarning(const config::Config &config)
{
    if (config.cluster.election != config::ElectionMode::Quorum)
        return {};
    QList<QUrl> members;
    for (const config::Machine &machine : config.cluster.machines)
        members += machine.uri;
    const QMap<QUrl, Duration> slow = findSlowMachines(members, config.timing.roundTripMax());
    const auto slowest = std::max_element(slow.begin(), slow.end());
    if (slowest == slow.end())
        return {};
    return u"warning: the round trip to %1 takes %2 ms, but a failover over this link needs "
           u"at most %3 ms; %4"_s.arg(slowest.key().host(), QString::number(*slowest / 1ms),
               QString::number(config.timing.roundTripMax() / 1ms),
               control::slowLinkAdvice(*slowest));
}

QStringList changesToDatabase(const config::Config &config, const JoinNotes &notes)
{
    const auto database = managedDataOf(config);
    QStringList changes
        = database ? database->missingAccessRules(notes.accessRules) : QStringList();
    for (QString &rule : changes)
        rule.prepend(database->accessFileName() + u" gets the line: "_s);
    return changes;
}

Result<void> prepareState(const OwnFile &own, FirstStart &start, const JoinRequest &request,
    const JoinRequest::Answer &answer, const Arguments &arguments)
{
    const config::Config &config = *own.loaded.config;
    Result<void> done = createStateDirectory(config);
    if (done && mustDiscardStoredState(config, request.key(), answer)) {
        OwnDaemonAccess daemon(config);
        done = start.setup().leavePreviousCluster(config, daemon);
    }
    if (done)
        done = storeJoinKey(config, request.key(), own.admissions);
    const auto database = managedDataOf(config);
    if (!done || !database)
        return done;
    // An unused database is always replaced. If it comes from the same disk image as the master's,
    // it has the same system identifier but other WAL, and could never follow.
    done = database->setReplacementRequested(
        database->hasUserData() ? arguments.isSet(u"replace-data"_s) : answer.hasMaster);
    return done ? database->addAccessRules(answer.notes.accessRules) : done;
}

bool hasAlarm(const control::ClusterStatus &status, const QString &code)
{
    return std::any_of(status.alarms.begin(), status.alarms.end(),
        [&code](const control::AlarmRow &alarm) { return alarm.code == code; });
}

/// What can fail now, once this machine follows the master.
QString outlook(const config::Config &config, bool hasMaster)
{
    const bool isThird = config.cluster.machines.size() >= 2;
    OwnDaemonAccess daemon(config);
    control::ClusterStatus now;
    const auto isSettled = [&] {
        now = daemon.status().value_or(control::ClusterStatus());
        const bool isAnyAway = std::any_of(now.nodes.begin(), now.nodes.end(),
            [](const control::NodeRow &row) { return row.id.isEmpty(); });
        return now.waitingFor.contains(now.self)
            || (now.master
                && (!isThird || isAnyAway || control::hasTooManyWitnesses(now)
                    || (now.canLoseIfRepaired.value_or(now.canLose) > 0
                        && !hasAlarm(now, u"single-voter"_s))));
    };
    // Without a master, only the replacement of a single voter has something to wait for.
    static_cast<void>(waitUnlessInterrupted(isSettled, hasMaster ? 15s : isThird ? 0s : 5s));
    if (now.waitingFor.contains(now.self))
        return u"It replaces the only voter, so the service is down until you confirm with "
               u"'clustd%1 adopt' here that the previous machine is permanently lost."_s;
    if (!now.master)
        return hasMaster ? u"It has no contact with a master yet; 'clustd%1 status' says why."_s
                         : u"'clustd%1 status' shows the cluster."_s;
    if (control::hasTooManyWitnesses(now))
        return u"With this many witnesses, a commit needs every voter with data; 'clustd%1 status' "
               u"says what to do."_s;
    if (hasAlarm(now, u"differs-from-primary"_s))
        return u"A replica's settings differ from the primary's, so clients may be refused after a "
               u"failover; 'clustd%1 status' says what to change."_s;
    // The status reports a slow link only once it has lasted for a while.
    const bool isAnySlow = std::ranges::any_of(now.nodes, [&config](const control::NodeRow &row) {
        return std::chrono::microseconds(row.rttUs) > config.timing.roundTripMax();
    });
    if (isThird && isAnySlow && !slowLinkWarning(config).isEmpty())
        return u"A slow link may prevent a failover until you raise failover_within; see 'clustd%1 status'."_s;
    if (now.paused)
        return u"The cluster is paused, so nothing fails over until 'clustd%1 resume'."_s;
    if (now.canLose > 0 && !hasAlarm(now, u"replica-not-whole"_s))
        return u"Automatic failover is available now. Test it: clustd%1 drill"_s;
    if (!isThird)
        return u"Automatic failover is not available yet. Add a third machine. 'clustd%1 "
               u"status' shows the cluster."_s;
    return u"Automatic failover will be available once all machines are ready; 'clustd%1 "
           u"status' shows their progress."_s;
}

/// Waits until the master has admitted this machine. See checkAdmission() for the result.
/// @param isListed the cluster's configuration had this machine's entry before, so no master is
/// needed
Result<QString> awaitAdmission(DaemonAccess &daemon, bool isListed)
{
    Result<QString> admitted;
    const auto isDecided = [&] {
        admitted = checkAdmission(daemon);
        return admitted.has_value();
    };
    // After ^C the master still gets the few seconds that it usually takes.
    if (waitUntil(isDecided, 5s))
        return admitted;
    if (isListed && admitted.error().code == ErrorCode::NoMaster)
        return QString();
    static_cast<void>(waitUnlessInterrupted(isDecided, 15s));
    return admitted;
}

/// A new machine's files are often the latest, but rarely the right ones.
void warnOfDifferentFiles(const config::Config &config, DaemonAccess &daemon)
{
    const std::optional<QString> master = daemon.status().value_or(control::ClusterStatus()).master;
    for (const drivers::Finding &one : examineListedFiles(config, &daemon, master))
        printNote(u"warning: %1; %2"_s.arg(one.what, forSelectedInstance(one.remedy)));
}

ExitCode finish(const config::Config &config, FirstStart &start, const JoinRequest &request,
    const Arguments &arguments)
{
    const DeferredSignals deferred;
    const bool hasMaster = start.setup().record().value(u"has_master"_s).toBool();
    const bool isListed = start.setup().record().value(u"listed"_s).toBool();
    OwnDaemonAccess daemon(config);
    Result<QString> admitted;
    const auto confirm = [&] {
        if (hasMaster && config.cluster.election == config::ElectionMode::Quorum)
            admitted = awaitAdmission(daemon, isListed);
        return admitted ? Result<void>() : fail(admitted.error());
    };
    Result<void> done = request.noteDone();
    done = done ? start.setup().start(config, daemon, confirm)
                : fail(start.setup().record().failure(done.error()));
    if (!done)
        return report(done.error(), arguments);
    const QString id = QString::fromStdString(config.cluster.id.value());
    const QString next
        = start.startsClustd() && admitted->isEmpty() ? outlook(config, hasMaster) : QString();
    if (start.startsClustd())
        warnOfDifferentFiles(config, daemon);
    if (arguments.isJson())
        printJson({{u"schema"_s, control::kSchema}, {u"ok"_s, true}, {u"changed"_s, true},
            {u"id"_s, id}, {u"file"_s, config.file}, {u"started"_s, start.startsClustd()}});
    else if (!admitted->isEmpty())
        printOut(u"This machine is set up as %1. %2\n"_s.arg(id, *admitted));
    else if (start.startsClustd())
        printOut(
            u"This machine has joined as %1. %2\n"_s.arg(id, next.arg(start.instanceOption())));
    else
        printOut(
            u"This machine is %1. Now start clustd here: %2\n"_s.arg(id, start.startCommand()));
    return ExitCode::Done;
}

/// How the membership that @p loaded describes differs from the requested one. Errors: Usage.
Result<QStringList> differencesFromRequest(
    const config::Loaded &loaded, const JoinRequest &request, const Arguments &arguments)
{
    if (const QStringList differences = membershipDifferences(loaded); !differences.isEmpty())
        return differences;
    const config::Config &config = *loaded.config;
    if (!request.isFor(config))
        return QStringList{u"this machine belongs to another cluster, not that of "_s
            + request.inviter().toString()};
    const Result<Member> self = readRequestedMember(arguments, config.server.remoteAddress.port());
    if (!self)
        return fail(self.error());
    QStringList differences = differencesFrom(*self, config);
    const bool isWitness = config.cluster.role == MachineRole::Witness;
    if (isWitness != arguments.isSet(u"witness"_s))
        differences += isWitness ? u"this machine is a witness, but --witness is not given"_s
                                 : u"this machine is not a witness"_s;
    return differences;
}

/// The line has written the file before: what was left is to start clustd.
ExitCode goOn(const NewConfigFile &file, FirstStart &start, const JoinRequest &request,
    const Arguments &arguments)
{
    config::Loaded loaded = loadFile(file.path(), Uses::State);
    if (!FirstStart::accept(loaded, arguments))
        return ExitCode::Config;
    if (start.setup().record().exists()
        || (start.startsClustd() && !ControlSocket::find(*loaded.config)))
        return finish(*loaded.config, start, request, arguments);
    const Result<QStringList> differences = differencesFromRequest(loaded, request, arguments);
    if (differences && differences->isEmpty())
        return confirmMember(*loaded.config, start, arguments, {});
    // Without --if-needed, a command that has joined before succeeds whatever its options are.
    printNote(u"this machine has already joined with this join command, but "_s
        + (differences ? differences->join(u"; "_s) : differences.error().text()));
    if (arguments.isJson())
        printJson({{u"schema"_s, control::kSchema}, {u"ok"_s, true}, {u"changed"_s, false},
            {u"id"_s, QString::fromStdString(loaded.config->cluster.id.value())},
            {u"file"_s, file.path()},
            {u"started"_s, ControlSocket::find(*loaded.config).has_value()}});
    return ExitCode::Done;
}

/// Handles --if-needed where @p file exists. Nothing if it differs and --force replaces it.
std::optional<ExitCode> compareWithMembership(const NewConfigFile &file, FirstStart &start,
    const JoinRequest &request, const Arguments &arguments)
{
    const config::Loaded loaded = loadFile(file.path(), Uses::State);
    const Result<QStringList> differences = differencesFromRequest(loaded, request, arguments);
    if (!differences)
        return report(differences.error(), arguments);
    if (differences->isEmpty())
        return start.setup().record().exists()
            ? goOn(file, start, request, arguments)
            : confirmMember(*loaded.config, start, arguments, {});
    if (arguments.isSet(u"force"_s))
        return std::nullopt;
    return reportDifferences(*differences, file.path(), arguments);
}

Result<Member> ownMember(const Arguments &arguments, const QUrl &inviter)
{
    const QString given = arguments.value(u"address"_s);
    const Result<QString> address = given.isEmpty() ? addressTowards(inviter) : given;
    return address ? readOwnMember(*address, inviter.port()) : fail(address.error());
}

/// Returns @p self with the address that the other machines can reach, which differs behind NAT.
Result<Member> withReachableAddress(Member self, const JoinRequest &request,
    const JoinRequest::Answer &answer, const QString &path, bool isWitness)
{
    const config::Config listed = config::parseConfig(answer.yaml, path).asFarAsRead;
    if (!answer.isOpen || listed.cluster.election == config::ElectionMode::Etcd)
        return self;
    const Result<QUrl> uri = chooseJoinAddress(self.uri,
        isWitness || defaultJoinRole(answer, self.id) == MachineRole::Witness,
        addressProbesFor(self, quint16(self.uri.port()), request, answer));
    if (!uri)
        return fail(uri.error());
    if (*uri != self.uri)
        printNote(
            u"this machine is behind NAT, and joins with its public address "_s + uri->host());
    self.uri = *uri;
    return self;
}

/// Verifies the value of --address, and prints what the user should know about it.
Result<void> checkGivenAddress(const Member &self, const config::Config &config,
    const JoinRequest &request, const JoinRequest::Answer &answer)
{
    const Result<QString> note
        = verifyJoinAddress(self.uri, config.cluster.role == MachineRole::Witness,
            addressProbesFor(self, config.server.bindPort, request, answer));
    if (note && !note->isEmpty())
        printNote(*note);
    return note ? Result<void>() : fail(note.error());
}

Result<JoinRequest> readRequest(const Arguments &arguments, const QString &file)
{
    // On standard input no other user of this machine sees it.
    QString token = arguments.positional(1);
    if (token.isEmpty() && readMember(arguments.positional(0))) {
        if (isatty(STDIN_FILENO) != 0 && !arguments.isJson())
            printOut(u"Token: "_s);
        token = QTextStream(stdin).readLine();
    }
    return JoinRequest::read(arguments.positional(0), token, file,
        [](crypto::Credentials credentials, const QUrl &inviter, const QCborMap &params) {
            // The handshake, the approval and the port probes add up to seven round trips.
            return ControlSession::makeWith(std::move(credentials), inviter)
                ->request(u"join"_s, params, 2 * ControlSession::kUsual);
        });
}

/// Everything is checked and confirmed for @p checked.
ExitCode enter(const config::Config &checked, const Result<Member> &self, bool isWitness,
    FirstStart &start, const JoinRequest &request, const Arguments &arguments)
{
    // Asking again reserves name and role, and brings the machines that have joined meanwhile.
    const auto answer
        = request.ask(QString::fromStdString(checked.cluster.id.value()), {}, isWitness);
    if (!answer)
        return reportRefusal(arguments, answer.error(), request.inviter().toString());
    const Result<OwnFile> own = ownFileOf(request, *answer, checked.file, self, isWitness);
    if (!own)
        return report(own.error(), arguments);
    const std::optional<config::Config> &config = own->loaded.config;
    const auto isSameDriver = [](const auto &a, const auto &b) { return a.written == b.written; };
    if (!config || config->cluster.id != checked.cluster.id
        || !std::ranges::equal(config->drivers, checked.drivers, isSameDriver))
        return report({ErrorCode::Refused, {},
                          u"the cluster's configuration has changed meanwhile; nothing was changed "
                          u"here"_s,
                          u"run the join command again"_s},
            arguments);
    if (!start.startsClustd() && !arguments.isSet(u"force"_s) && ControlSocket::find(*config))
        return report({ErrorCode::Refused, checked.file, u"is in use by a running clustd"_s,
                          u"run 'clustd%1 stop' first"_s.arg(start.instanceOption())},
            arguments);

    const DeferredSignals deferred;
    Result<void> done = start.clearTheWay(own->loaded, request.inviter().toString(),
        {{u"has_master"_s, answer->hasMaster}, {u"listed"_s, own->loaded.yaml == answer->yaml}});
    if (done)
        done = start.setup().write(
            own->loaded, [&] { return prepareState(*own, start, request, *answer, arguments); });
    if (!done)
        return report(done.error(), arguments);
    printNote(u"wrote "_s + checked.file);
    return finish(*config, start, request, arguments);
}

ExitCode executeJoin(const Arguments &arguments)
{
    const QString path = NewConfigFile::pathFor(arguments.config());
    const Result<JoinRequest> request = readRequest(arguments, path);
    if (!request)
        return report(request.error(), arguments);
    const Result<NewConfigFile> file = NewConfigFile::prepare(path, arguments.isSet(u"force"_s));
    const Result<CommandLock> lock = file ? CommandLock::acquire(path) : fail(file.error());
    if (!lock)
        return report(lock.error(), arguments);
    Departure::discardCancelledProgress(path);
    FirstStart start(arguments, *file, Unfinished::Kind::Join);
    const bool isLeaving = Unfinished(path, Unfinished::Kind::Leave).exists();
    if (arguments.isSet(u"if-needed"_s)) {
        const bool isWritten = isMembershipUnfinished(path)
            ? !isLeaving && HostSetup::hasWritten(start.setup().record(), path)
            : QFileInfo::exists(path);
        if (const std::optional<ExitCode> code
            = isWritten ? compareWithMembership(*file, start, *request, arguments) : std::nullopt)
            return *code;
    } else if (!isLeaving && (request->isDone() || start.resumes(request->inviter().toString()))) {
        // The token is not needed once the file is written, so a newer line finishes the job too.
        return goOn(*file, start, *request, arguments);
    }
    if (const std::optional<Error> conflict = start.conflict())
        return report(*conflict, arguments);
    const bool isAddressGiven = !arguments.value(u"address"_s).isEmpty();
    Result<Member> self = ownMember(arguments, request->inviter());
    if (!self && isAddressGiven)
        return report(self.error(), arguments);
    const auto answer = request->ask(self ? self->id : QString());
    if (!answer)
        return reportRefusal(arguments, answer.error(), request->inviter().toString());
    if (self && !isAddressGiven) {
        self = withReachableAddress(*self, *request, *answer, path, arguments.isSet(u"witness"_s));
        if (!self)
            return report(self.error(), arguments);
    }

    Questions questions(arguments);
    for (bool isWitness = arguments.isSet(u"witness"_s);; isWitness = true) {
        Result<OwnFile> own = ownFileOf(*request, *answer, file->path(), self, isWitness);
        if (!own)
            return report(own.error(), arguments);
        if (!FirstStart::accept(own->loaded, arguments))
            return ExitCode::Config;
        const config::Config &config = *own->loaded.config;
        if (const Result<void> checked
            = isAddressGiven ? checkGivenAddress(*self, config, *request, *answer) : Result<void>();
            !checked)
            return report(checked.error(), arguments);
        // The members connect to a machine that they already list, so it need not reach them.
        if (start.startsClustd() && own->loaded.yaml != answer->yaml && answer->isOpen) {
            if (const Result<void> reached = checkListedAddresses(config, request->inviter());
                !reached)
                return report(reached.error(), arguments);
        }
        if (look(start, *request, *answer, config, questions, arguments)) {
            if (const Result<void> accepted = reviewDatabaseAccess(config,
                    {.peers = databaseHosts(config, request->inviter().host()),
                        .accessRules = answer->notes.accessRules},
                    arguments, questions);
                !accepted)
                return report(accepted.error(), arguments);
            QStringList notes = start.changes() + changesToDatabase(config, answer->notes);
            notes += start.startsClustd() ? webPageWarningFor(config) : QString();
            notes += slowLinkWarning(config);
            notes.removeAll(QString());
            if (!questions.confirm(notes))
                break;
            return enter(config, self, isWitness, start, *request, arguments);
        }
        if (isWitness || !questions.askYesOrNo(u"Join as a witness, which only votes?"_s, false))
            break;
    }
    printNote(u"nothing was changed. Correct this and run the join command again; with --witness "
              u"this machine only votes, and needs no service"_s);
    return start.reportNotReady();
}

} // namespace

Command joinCommand()
{
    return {.name = u"join"_s,
        .summary = u"Add this machine to a cluster"_s,
        .details = u"The command copies the cluster's configuration and starts clustd. 'clustd "
                   u"init' and 'clustd invite' print the complete join command. If prerequisites "
                   u"are missing, the command lists them and changes nothing; fix them and run it "
                   u"again. ADDRESS is the machine that printed the join command: 10.0.0.1, "
                   u"10.0.0.1:3001 or ws://10.0.0.1:3001. If you omit TOKEN, it is read from "
                   u"standard input, which hides it from other users. Exit code 5 means that the "
                   u"token has expired or another machine has used it. Exit code 7 means that the "
                   u"command did not finish; run it again to complete it."_s,
        .argumentsSyntax = u"ADDRESS [TOKEN]"_s,
        .argumentsMin = 1,
        .argumentsMax = 2,
        .options
        = QList<QCommandLineOption>{{u"witness"_s,
                                        u"Join as a witness, which votes but runs no service."_s},
              {u"address"_s,
                  u"The address at which the other machines reach this one (default: the address "
                  u"at which the inviting machine sees it)."_s,
                  u"ADDRESS"_s},
              {u"replace-data"_s,
                  u"Replace the database on this machine with a copy of the primary, even though "
                  u"it contains data."_s}}
            + FirstStart::options(),
        .isLocal = true,
        .run = executeJoin};
}

} // namespace clustd::daemon
