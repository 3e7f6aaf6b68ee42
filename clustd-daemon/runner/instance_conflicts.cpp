#include "runner/instance_conflicts.h"

#include "config/instance.h"
#include "runner/control_socket.h"
#include "util/words.h"
#include "yaml/key_report.h"

#include <QDir>
#include <QFileInfo>

#include <algorithm>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Whether the configuration file is at a standard path for an instance's file. Only such files get
/// conflict warnings, because a copy stored elsewhere would appear to conflict with its original.
bool isInstanceConfigFile(const config::Loaded &loaded)
{
    return config::Instance::ofFile(loaded.asFarAsRead.file).has_value();
}

/// Warns about each name in `cluster.avoid` that is not another clustd instance on this machine. An
/// instance counts as present if NAME.yml is in the same directory as the loaded file.
void warnAboutUnknownAvoidedInstances(const config::Loaded &loaded, yaml::Findings &findings)
{
    const QFileInfo file(loaded.asFarAsRead.file);
    QStringList known;
    for (const QString &name : file.absoluteDir().entryList({u"*.yml"_s}, QDir::Files, QDir::Name))
        known += name.chopped(4);
    known.removeAll(file.completeBaseName());
    for (const QString &name : loaded.asFarAsRead.cluster.avoid) {
        if (known.contains(name))
            continue;
        const QString suggestion = nearestWord(name, known);
        yaml::KeyReport(loaded.lines, findings)
            .warn(u"cluster.avoid"_s,
                name == file.completeBaseName()
                    ? u"%1 is this instance itself"_s.arg(quoted(name))
                    : u"%1 is not an instance on this machine: there is no %2"_s.arg(
                        quoted(name), file.absoluteDir().filePath(name + u".yml"_s)),
                !suggestion.isEmpty() ? u"did you mean '%1'?"_s.arg(suggestion)
                    : known.isEmpty() ? u"remove it, unless you will create that instance"_s
                                      : u"use one of "_s + known.join(u", "_s));
    }
}

} // namespace

QList<yaml::Finding> conflictsWithOtherInstances(const config::Loaded &loaded)
{
    yaml::Findings findings;
    if (isInstanceConfigFile(loaded)) {
        for (const config::Config &other : config::otherInstanceConfigs(loaded.asFarAsRead.file)) {
            for (const config::ResourceConflict &one : config::findResourceConflicts(loaded, other))
                findings.warn(one.warning);
        }
    }
    warnAboutUnknownAvoidedInstances(loaded, findings);
    return findings.warnings;
}

std::optional<yaml::Finding> harmfulConflict(
    const config::Loaded &loaded, Against against, const config::Loaded *previous)
{
    const QString own = loaded.asFarAsRead.file;
    if (against != Against::Running && !isInstanceConfigFile(loaded))
        return std::nullopt;
    for (const config::Config &other : config::otherInstanceConfigs(own)) {
        const QList<config::ResourceConflict> claimed
            = config::findResourceConflicts(loaded, other);
        const auto known = previous ? config::findResourceConflicts(*previous, other)
                                    : QList<config::ResourceConflict>();
        const auto harmful = std::ranges::find_if(claimed, [&known](const auto &one) {
            return one.shouldPreventStart && std::ranges::none_of(known, [&one](const auto &old) {
                return old.warning.what == one.warning.what;
            });
        });
        const bool isSelected = against == Against::All
            || (against == Against::Earlier && other.file < own)
            || (against == Against::Running && ControlSocket::find(other));
        if (harmful != claimed.end() && isSelected)
            return harmful->warning;
    }
    return std::nullopt;
}

} // namespace clustd::daemon
