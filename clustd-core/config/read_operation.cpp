#include "config/sections.h"

#include <QFileInfo>

#include <algorithm>

namespace clustd::config {
namespace {

using namespace Qt::Literals::StringLiterals;

void readAccess(const Section &top, Config &config, Reading &reading)
{
    const Section access = subsection(top, u"access"_s, {u"revoked"_s}, reading);
    const std::vector<YamlNode> elements = access.list(u"revoked"_s);
    const QStringList roles{u"observer"_s, u"admin"_s, u"driver"_s};
    for (std::size_t i = 0; i < elements.size(); ++i) {
        const QString path = u"access.revoked[%1]"_s.arg(i);
        const QString form = u"use role/name, such as observer/alice"_s;
        const auto text
            = elementText(elements[i], path, u"role/name, such as observer/alice"_s, reading);
        if (!text)
            continue;
        const QString role = text->section(u'/', 0, 0);
        const QString name = text->section(u'/', 1);
        // One token of that name alone has its serial behind it, as 'clustd token' says.
        const QStringList parts = name.split(u'+');
        const bool isHolder = parts.size() <= 2 && isName(parts.first())
            && (isName(parts.last()) || parts.last() == u"*");
        if (role == u"node") {
            reading.findings.fault({elements[i].line, path,
                quoted(*text) + u": a machine holds the secret and cannot be revoked by name"_s,
                u"rotate the secret on the remaining machines"_s});
        } else if (!roles.contains(role) || !isHolder) {
            const QString meant = isHolder ? nearestWord(role, roles) : QString();
            reading.findings.fault({elements[i].line, path, quoted(*text) + u" is not role/name"_s,
                meant.isEmpty() ? form : u"did you mean '%1/%2'?"_s.arg(meant, name)});
        } else if (!config.revoked.contains(*text)) {
            config.revoked += *text;
        }
    }
    config.revoked.sort();
}

void readLog(const Section &top, Config &config, Reading &reading)
{
    const Section log = subsection(top, u"log"_s, {u"level"_s, u"journal"_s}, reading);
    config.log.level
        = log.choice<LogLevel>(u"level"_s,
                 {{u"debug"_s, LogLevel::Debug}, {u"info"_s, LogLevel::Info},
                     {u"warning"_s, LogLevel::Warning}, {u"critical"_s, LogLevel::Critical}})
              .value_or(LogLevel::Info);
    config.log.journal = log.filePath(u"journal"_s).value_or(config.stateDir + u"/events.jsonl"_s);
}

} // namespace

void readOperation(const Section &top, Config &config, Reading &reading)
{
    config.statedLastResort = top.choice<LastResort>(
        u"last_resort"_s, {{u"alarm"_s, LastResort::Alarm}, {u"reset"_s, LastResort::Reset}});
    config.lastResort = config.statedLastResort.value_or(LastResort::Alarm);
    config.watchdog = top.filePath(u"watchdog"_s).value_or(QString());
    if (!config.watchdog.isEmpty() && !QFileInfo::exists(config.watchdog))
        top.warn(u"watchdog"_s,
            u"this machine has no %1, and without it no service will start here"_s.arg(
                config.watchdog),
            u"run 'modprobe softdog' to get a software /dev/watchdog, or use watchdog: none"_s);

    const std::optional<QString> stateDir = top.neededPath(
        u"state_dir"_s, u"use a directory that survives a reboot: clustd stores its vote there"_s);
    const QString id = QString::fromStdString(config.cluster.id.value());
    config.stateDir = stateDir.value_or(reading.directory + u"/state-"_s + id);

    readAccess(top, config, reading);
    readLog(top, config, reading);
}

} // namespace clustd::config
