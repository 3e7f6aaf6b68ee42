#include "commands/command_table.h"
#include "commands/control_session.h"
#include "commands/load_config.h"
#include "commands/provisioning_support.h"
#include "control/access.h"
#include "control/control_api.h"
#include "output.h"
#include "provisioning/invitations.h"
#include "provisioning/unfinished.h"
#include "util/words.h"

#include <algorithm>

namespace clustd::daemon {
namespace {

using namespace Qt::Literals::StringLiterals;
using namespace provisioning;

struct Other
{
    QUrl uri;
    QString id; ///< Empty: neither the file nor the daemon knows it
    bool isConnected = false;
};

/// The other machines of the file, with what the daemon of this one knows of them.
Result<std::vector<Other>> othersOf(const config::Config &config)
{
    const auto session = ControlSession::toOwn(config);
    if (!session)
        return fail(session.error());
    const Result<control::ClusterStatus> status = (*session)->status();
    if (!status)
        return fail(status.error());
    std::vector<Other> others;
    for (const config::Machine &machine : config.cluster.machines) {
        Other other{
            machine.uri, machine.id ? QString::fromStdString(machine.id->value()) : QString()};
        for (const control::NodeRow &row : status->nodes) {
            if (row.uri == machine.uri.toString())
                other = {machine.uri, row.id, row.link == u"up"};
        }
        others.push_back(std::move(other));
    }
    return others;
}

/// Those that @p words name by id, host or address; without words those that are not connected.
Result<QList<QUrl>> choose(
    const std::vector<Other> &others, const QStringList &words, const QString &file)
{
    QList<QUrl> uris;
    for (const Other &other : others) {
        if (words.isEmpty() && !other.isConnected)
            uris += other.uri;
    }
    for (const QString &word : words) {
        const Result<QUrl> uri = control::readUri(word);
        const auto found = std::find_if(others.begin(), others.end(), [&](const Other &other) {
            return word.compare(other.id, Qt::CaseInsensitive) == 0
                || word.compare(other.uri.host(), Qt::CaseInsensitive) == 0
                || (uri && *uri == other.uri);
        });
        if (found == others.end())
            return fail(ErrorCode::Refused, file,
                u"cluster.machines has no other machine %1"_s.arg(quoted(word)),
                u"'clustd invite --new' prints a join command for any machine"_s);
        uris += found->uri;
    }
    return uris;
}

ExitCode executeInvite(const Arguments &arguments)
{
    const std::optional<config::Loaded> loaded = loadFileFor(arguments, Uses::File);
    if (!loaded)
        return ExitCode::Config;
    const Result<std::vector<Other>> others = othersOf(*loaded->config);
    if (!others) {
        for (const Unfinished &record : Unfinished::allOf(loaded->config->file))
            printNote(record.text());
        return report(others.error(), arguments);
    }
    Result<QList<QUrl>> uris = choose(*others, arguments.positional(), loaded->file);
    if (!uris)
        return report(uris.error(), arguments);
    const qsizetype lacking = 2 - qsizetype(others->size());
    const bool isSmall = lacking > 0 && !whyNotForMore(*loaded);
    QStringList replaces;
    if (arguments.isSet(u"new"_s) && !arguments.positional().isEmpty()) {
        for (const Other &other : *others) {
            if (uris->contains(other.uri) && !other.id.isEmpty())
                replaces += other.id;
        }
        uris = QList<QUrl>(uris->size());
    } else if (arguments.isSet(u"new"_s) || (uris->isEmpty() && isSmall)) {
        uris = QList<QUrl>(std::max<qsizetype>(lacking, 1));
    }
    OwnDaemonAccess daemon(*loaded->config);
    Result<QList<Invitation>> invitations = QList<Invitation>();
    if (!uris->isEmpty())
        invitations = invite(*loaded, daemon, *uris, replaces);
    if (!invitations)
        return report(invitations.error(), arguments);
    if (arguments.isJson()) {
        QJsonObject object = invitationsJson(*invitations);
        object.insert(u"schema"_s, control::kSchema);
        object.insert(u"ok"_s, true);
        printJson(object);
    } else if (invitations->isEmpty()) {
        printNote(
            u"all machines in %1 are connected; name one to invite it anyway, or use --new for one more"_s
                .arg(loaded->file));
    } else {
        printOut(invitationsText(*invitations));
        printNote(u"each join command is for one machine, and is valid for an hour"_s);
    }
    return ExitCode::Done;
}

} // namespace

Command inviteCommand()
{
    return {.name = u"invite"_s,
        .summary = u"Print join commands for new machines"_s,
        .details
        = u"The command prints a join command for each MACHINE, given by its id, host name "
          u"or address. Without MACHINE, it prints one for each configured machine that is "
          u"not connected; if there is none, it prints enough to bring the cluster to "
          u"three machines. Treat a join command like a password: whoever runs it first "
          u"receives the configuration, including the cluster secret. It expires after an "
          u"hour, or when clustd restarts on this machine."_s,
        .argumentsSyntax = u"[MACHINE...]"_s,
        .argumentsMax = 64,
        .options = {{u"new"_s,
            u"Invite a machine that the configuration does not list. With MACHINE, invite a "
            u"replacement that takes that name at a different address."_s}},
        .isLocal = true,
        .run = executeInvite};
}

} // namespace clustd::daemon
