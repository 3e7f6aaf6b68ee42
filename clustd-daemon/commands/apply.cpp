#include "commands/command_table.h"
#include "commands/control_session.h"
#include "commands/file_change.h"
#include "commands/invitations.h"
#include "commands/load_config.h"
#include "provisioning/membership.h"
#include "commands/questions.h"
#include "commands/ssh_command.h"
#include "config/config_text.h"
#include "control/control_api.h"
#include "output.h"

#include <QFile>
#include <QJsonArray>
#include <QJsonDocument>

#include <algorithm>
#include <memory>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;
using namespace provisioning;

namespace {

/// A machine that gets the file.
struct Target
{
    QString name;
    QString host; ///< Empty: this one
    std::function<Result<QJsonObject>(const QJsonObject &)> ask = {};
};

/// The other side of an SshCommand.
ExitCode receive(const QString &file)
{
    FileChange change(file);
    QFile input;
    if (!input.open(stdin, QIODevice::ReadOnly | QIODevice::Unbuffered))
        return ExitCode::Failed;
    for (QByteArray line = input.readLine(); line.endsWith('\n'); line = input.readLine()) {
        const Result<QJsonObject> answer = change.ask(QJsonDocument::fromJson(line).object());
        printJson(answer ? *answer : QJsonObject{{u"error"_s, answer.error().text()}});
    }
    return ExitCode::Done;
}

/// Those of the running cluster that @p fresh still lists, the master last.
Result<std::vector<Target>> targetsOf(const config::Config &fresh, const QStringList &without)
{
    const auto session = ControlSession::toOwn(fresh);
    const Result<control::ClusterStatus> status
        = session ? (*session)->status() : fail(session.error());
    if (!status)
        return fail(status.error());
    const std::vector<config::Machine> &listed = fresh.cluster.machines;
    std::vector<Target> targets;
    for (const control::NodeRow &row : status->nodes) {
        const QUrl uri(row.uri);
        const bool isListed = fresh.cluster.election == config::ElectionMode::Etcd
            || std::any_of(listed.begin(), listed.end(), [&](const config::Machine &one) {
                   return one.uri == uri || one.id == NodeId(row.id.toStdString());
               });
        if (row.id == status->self)
            targets.push_back({row.id, {}});
        else if (isListed && !without.contains(row.id) && !without.contains(uri.host()))
            targets.push_back({row.id.isEmpty() ? uri.host() : row.id, uri.host()});
    }
    std::stable_partition(targets.begin(), targets.end(),
        [&status](const Target &one) { return one.name != status->master; });
    return targets;
}

Result<QJsonObject> offerOf(const config::Loaded &loaded)
{
    for (const config::Machine &machine : loaded.config->cluster.machines) {
        if (std::optional<Error> why = whyNotFor(machine, loaded))
            return fail(std::move(*why));
    }
    QJsonObject offer{
        {u"step"_s, u"check"_s}, {u"config"_s, QString::fromLatin1(loaded.yaml.toBase64())}};
    if (loaded.config->cluster.machines.empty())
        return offer;
    if (const Result<runner::JoinKey> key = joinKeyOf(*loaded.config)) {
        offer[u"key"_s] = QString::fromLatin1(key->text());
        offer[u"admissions"_s] = QJsonArray::fromStringList(
            runner::Admissions::readFrom(*key, loaded.config->stateDir).lines());
    }
    return offer;
}

/// What changes, each once, with the machines where it is not all of them. Prints every refusal.
std::optional<QStringList> checkAll(const std::vector<Target> &targets, const QJsonObject &offer)
{
    QStringList changes;
    QHash<QString, QStringList> places;
    bool isRefused = false;
    for (const Target &target : targets) {
        const Result<QJsonObject> answer = target.ask(offer);
        isRefused = isRefused || !answer;
        if (!answer) {
            printNote(Error{{}, target.name, answer.error().what, answer.error().remedy}.text());
            continue;
        }
        for (const QString &change : (*answer)[u"changes"_s].toVariant().toStringList()) {
            if (!places.contains(change))
                changes += change;
            places[change] += target.name;
        }
    }
    for (QString &change : changes) {
        if (const QStringList &names = places[change]; std::size_t(names.size()) < targets.size())
            change += u" (on %1)"_s.arg(names.join(u", "_s));
    }
    return isRefused ? std::nullopt : std::optional(changes);
}

Result<void> putAll(const std::vector<Target> &targets)
{
    for (auto next = targets.begin(); next != targets.end(); ++next) {
        const Result<QJsonObject> put = next->ask({{u"step"_s, u"put"_s}});
        if (put)
            continue;
        QStringList stuck;
        for (auto done = targets.begin(); done != next; ++done) {
            if (!done->ask({{u"step"_s, u"undo"_s}}))
                stuck += done->name;
        }
        return fail(ErrorCode::Refused, next->name, put.error().what,
            stuck.isEmpty() ? u"all others have their former file again"_s
                            : u"the new file is in force on %1: correct this and apply again"_s.arg(
                                stuck.join(u", "_s)));
    }
    return {};
}

ExitCode executeApply(const Arguments &arguments)
{
    const Result<QString> file = config::findConfigFile(arguments.config());
    if (!file)
        return report(file.error(), arguments);
    if (arguments.isSet(u"receive"_s))
        return receive(*file);
    const QString source = arguments.positional(0);
    const config::Loaded read = config::loadConfig(source.isEmpty() ? *file : source);
    // Relative paths start where it will be.
    const config::Loaded loaded = source.isEmpty() || read.yaml.isEmpty() || read.isOfOthers
        ? read
        : config::parseConfig(read.yaml, *file);
    if (!loaded.config) {
        refuse(loaded, arguments);
        return ExitCode::Config;
    }
    printWarnings(loaded);
    const Result<QJsonObject> offer = offerOf(loaded);
    auto targets
        = offer ? targetsOf(*loaded.config, arguments.values(u"without"_s)) : fail(offer.error());
    if (!targets)
        return report(targets.error(), arguments);
    const QString path = loaded.config->file;
    // What was edited in its place cannot be undone here, so it is reloaded when all others have
    // it.
    if (source.isEmpty())
        std::stable_partition(targets->begin(), targets->end(),
            [](const Target &one) { return !one.host.isEmpty(); });
    QStringList names;
    for (Target &target : *targets) {
        names += target.name;
        if (target.host.isEmpty()) {
            target.ask = [change = std::make_shared<FileChange>(path)](
                             const QJsonObject &question) { return change->ask(question); };
            continue;
        }
        // One after the other, since each may ask for a password.
        target.ask = [&arguments, path, host = target.host, ssh = std::shared_ptr<SshCommand>()](
                         const QJsonObject &question) mutable {
            if (!ssh)
                ssh = std::make_shared<SshCommand>(
                    arguments, host, path, QStringList{u"apply"_s, u"--receive"_s});
            return ssh->ask(question);
        };
    }
    const std::optional<QStringList> changes = checkAll(*targets, *offer);
    if (!changes)
        return report({ErrorCode::Refused, {}, u"no machine has taken the file"_s,
                          u"correct this and apply again; --without ID leaves out a machine that "
                          u"is down"_s},
            arguments);
    if (!arguments.isJson())
        printOut(changes->isEmpty() ? u"no key changes\n"_s : changes->join(u'\n') + u'\n');
    const bool isDryRun = arguments.isSet(u"dry-run"_s);
    if (!isDryRun && !changes->isEmpty()
        && !Questions(arguments).askYesOrNo(u"Apply on %1?"_s.arg(names.join(u", "_s)), true))
        return ExitCode::Failed;
    if (const Result<void> done = isDryRun ? Result<void>() : putAll(*targets); !done)
        return report(done.error(), arguments);
    if (arguments.isJson())
        printJson({{u"schema"_s, control::kSchema}, {u"ok"_s, true}, {u"dry_run"_s, isDryRun},
            {u"changes"_s, QJsonArray::fromStringList(*changes)},
            {u"machines"_s, QJsonArray::fromStringList(names)}});
    else
        printNote(
            isDryRun ? u"dry run: nothing was changed"_s : u"applied on "_s + names.join(u", "_s));
    return ExitCode::Done;
}

} // namespace

Command applyCommand()
{
    return {.name = u"apply"_s,
        .summary = u"Bring a changed configuration to all machines, or to none"_s,
        .details = u"Without FILE: the configuration of this machine, as it was edited. It is "
                   u"checked on every machine, through your ssh; then the changes are shown, and "
                   u"it is put in place and reloaded. If one machine refuses it, all keep the "
                   u"former one, which also stays as config.yml.old."_s,
        .argumentsSyntax = u"[FILE]"_s,
        .argumentsMax = 1,
        .options = SshCommand::options()
            + QList<QCommandLineOption>{{u"without"_s,
                                            u"Leave out this machine; repeat it for each."_s,
                                            u"ID"_s},
                {u"dry-run"_s, u"Only check, and show what would change."_s},
                Questions::yesOption(), {u"receive"_s, u"What ssh runs on the other machines."_s}},
        .isLocal = true,
        .run = executeApply};
}

} // namespace clustd::daemon
