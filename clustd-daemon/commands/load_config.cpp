#include "commands/load_config.h"

#include "config/config_text.h"
#include "control/control_api.h"
#include "output.h"
#include "storage/journal_file.h"
#include "storage/vote_store.h"
#include "util/trusted_file.h"

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;

namespace {

void refuseOthers(
    config::Loaded &loaded, const QString &key, const QString &path, const PathFault &why)
{
    const Error error = toError(why, path, ErrorCode::Config);
    loaded.findings.fault({0, key, path + u": "_s + error.what, error.remedy});
    loaded.isOfOthers = true;
    loaded.config.reset();
}

} // namespace

config::Loaded loadFile(const QString &file, Uses uses)
{
    config::Loaded loaded = config::loadConfig(file);
    const QString state = loaded.asFarAsRead.stateDir;
    const QString journal = loaded.asFarAsRead.log.journal;
    if (uses == Uses::File || state.isEmpty())
        return loaded;
    if (const auto why = storage::stateDistrust(state))
        refuseOthers(loaded, u"state_dir"_s, state, *why);
    // It steers nothing: the daemon goes on without the file, under an alarm.
    const auto whose = journal.isEmpty() ? std::nullopt : storage::JournalFile::distrust(journal);
    if (whose) {
        const Error why = toError(*whose, journal, ErrorCode::Config);
        loaded.findings.warnings.append(
            {0, u"log.journal"_s, why.where + u" "_s + why.what, why.remedy});
    }
    return loaded;
}

std::optional<config::Config> loadConfigFor(const Arguments &arguments, Uses uses)
{
    std::optional<config::Loaded> loaded = loadFileFor(arguments, uses);
    return loaded ? std::move(loaded->config) : std::nullopt;
}

std::optional<config::Loaded> loadFileFor(const Arguments &arguments, Uses uses)
{
    const Result<QString> file = config::findConfigFile(arguments.config());
    if (!file) {
        static_cast<void>(report(file.error(), arguments));
        return std::nullopt;
    }
    config::Loaded loaded = loadFile(*file, uses);
    if (loaded.config)
        return loaded;
    refuse(loaded, arguments);
    return std::nullopt;
}

void refuse(const config::Loaded &loaded, const Arguments &arguments)
{
    printFaults(loaded);
    if (arguments.isJson())
        printJson(faultsJson(loaded));
}

QJsonArray findingsJson(const QList<yaml::Finding> &findings)
{
    QJsonArray array;
    for (const yaml::Finding &finding : findings) {
        array += QJsonObject{{u"line"_s, finding.line}, {u"key"_s, finding.key},
            {u"what"_s, finding.what}, {u"remedy"_s, finding.remedy}};
    }
    return array;
}

QJsonObject faultsJson(const config::Loaded &loaded)
{
    const QList<yaml::Finding> &faults = loaded.findings.faults;
    return {{u"schema"_s, control::kSchema}, {u"ok"_s, false}, {u"code"_s, u"config"_s},
        {u"error"_s, faults.isEmpty() ? QString() : faults.first().text(loaded.file)},
        {u"file"_s, loaded.file}, {u"errors"_s, findingsJson(faults)},
        {u"warnings"_s, findingsJson(loaded.findings.warnings)}};
}

void printFaults(const config::Loaded &loaded)
{
    for (const yaml::Finding &fault : loaded.findings.faults)
        printError(fault.text(loaded.file));
}

void printWarnings(const config::Loaded &loaded)
{
    for (const yaml::Finding &warning : loaded.findings.warnings) {
        yaml::Finding marked = warning;
        marked.key = warning.key.isEmpty() ? u"warning"_s : u"warning: "_s + warning.key;
        printError(marked.text(loaded.file));
    }
}

} // namespace clustd::daemon
