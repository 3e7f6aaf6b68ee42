#include "drivers/ocf/ocf_agent.h"

#include "drivers/contract/timer_limits.h"
#include "util/run_to_end.h"
#include "util/trusted_file.h"
#include "util/words.h"

#include <QDir>
#include <QFile>
#include <QProcessEnvironment>
#include <QRegularExpression>

#include <array>

#include <unistd.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr qsizetype kAgentBytesMax = qsizetype{1024} * 1024;

QString ocfRoot()
{
    return qEnvironmentVariable("OCF_ROOT", u"/usr/lib/ocf"_s);
}

} // namespace

Result<OcfAgent> OcfAgent::named(const QString &name)
{
    static const QRegularExpression form(u"^ocf:([A-Za-z0-9_][\\w.-]*):([A-Za-z0-9_][\\w.-]*)$"_s);
    const QRegularExpressionMatch match = form.match(name);
    if (match.hasMatch())
        return OcfAgent{match.captured(1), match.captured(2)};
    return fail(ErrorCode::Config, u"agent"_s, quoted(name) + u" is not an agent name"_s,
        u"write ocf:PROVIDER:TYPE, such as ocf:heartbeat:IPaddr2"_s);
}

QString OcfAgent::name() const
{
    return u"ocf:%1:%2"_s.arg(provider, type);
}

QString OcfAgent::path() const
{
    return u"%1/resource.d/%2/%3"_s.arg(ocfRoot(), provider, type);
}

Result<void> OcfAgent::look() const
{
    const QString file = path();
    if (!QFile::exists(file)) {
        const QStringList names = ocfAgentNames();
        QStringList types;
        for (const QString &one : names)
            types += one.section(u':', -1);
        const QString meant = nearestWord(type, types);
        return fail(ErrorCode::Config, u"agent"_s,
            u"%1 is not installed on this machine"_s.arg(name()),
            meant.isEmpty() ? u"install the package that provides it, such as resource-agents"_s
                            : u"did you mean %1?"_s.arg(names[types.indexOf(meant)]));
    }
    const auto trusted = openTrustedFile(QFile::encodeName(file).toStdString());
    if (!trusted)
        return fail(toError(trusted.error(), file, ErrorCode::Config));
    return {};
}

Environment OcfAgent::environment(const QString &instance) const
{
    // Without a log of Pacemaker's their messages go to standard error, and from there to clustd's
    // log, which has the time itself.
    return {{u"OCF_ROOT"_s, ocfRoot()}, {u"OCF_RA_VERSION_MAJOR"_s, u"1"_s},
        {u"OCF_RA_VERSION_MINOR"_s, u"1"_s}, {u"OCF_RESOURCE_INSTANCE"_s, instance},
        {u"OCF_RESOURCE_TYPE"_s, type}, {u"OCF_RESOURCE_PROVIDER"_s, provider},
        {u"HA_LOGFACILITY"_s, u"none"_s}, {u"HA_LOGD"_s, u"no"_s}, {u"HA_DATEFMT"_s, u" "_s},
        {u"HA_debug"_s, u"0"_s}};
}

OcfAgent::Need OcfAgent::needOfPacemaker() const
{
    // As they are in resource-agents 4.12 and resource-agents-paf 2.3.
    static const QStringList toRun{u"galera"_s, u"mariadb"_s, u"mpathpersist"_s, u"pgsqlms"_s,
        u"rabbitmq-cluster"_s, u"rabbitmq-server-ha"_s, u"sg_persist"_s};
    static const QStringList toBePromoted{u"db2"_s, u"mysql"_s, u"pgsql"_s, u"redis"_s};
    if (provider != u"heartbeat")
        return Need::Nothing;
    return toRun.contains(type)       ? Need::ToRun
        : toBePromoted.contains(type) ? Need::ToBePromoted
                                      : Need::Nothing;
}

bool OcfAgent::isTested() const
{
    static const QStringList tested{u"apache"_s, u"Dummy"_s, u"Filesystem"_s, u"IPaddr2"_s,
        u"mysql"_s, u"named"_s, u"nginx"_s, u"Route"_s, u"Stateful"_s, u"symlink"_s};
    return provider == u"heartbeat" && tested.contains(type);
}

Environment promotableEnvironment()
{
    const QString one = u"1"_s;
    return {{u"OCF_RESKEY_CRM_meta_promotable"_s, u"true"_s},
        {u"OCF_RESKEY_CRM_meta_promoted_max"_s, one},
        {u"OCF_RESKEY_CRM_meta_promoted_node_max"_s, one},
        {u"OCF_RESKEY_CRM_meta_master_max"_s, one}, {u"OCF_RESKEY_CRM_meta_master_node_max"_s, one},
        {u"OCF_RESKEY_CRM_meta_clone_node_max"_s, one},
        // They tell Pacemaker how gladly they would be promoted, by ${HA_SBIN_DIR}/crm_attribute or
        // crm_master. The election does not ask, so the shell, which splits this at the blank, runs
        // a program that does nothing.
        {u"HA_SBIN_DIR"_s, u"/usr/bin/true "_s}};
}

QStringList ocfAgentNames()
{
    QStringList names;
    const QDir providers(ocfRoot() + u"/resource.d"_s);
    for (const QString &provider : providers.entryList(QDir::Dirs | QDir::NoDotAndDotDot)) {
        const QDir agents(providers.filePath(provider));
        for (const QString &type : agents.entryList(QDir::Files | QDir::Executable)) {
            if (const Result<OcfAgent> agent = OcfAgent::named(u"ocf:%1:%2"_s.arg(provider, type)))
                names += agent->name();
        }
    }
    names.sort(Qt::CaseInsensitive);
    return names;
}

Result<OcfAnswer> askOcfAgent(
    const OcfAgent &agent, const QString &action, const Environment &environment, Duration within)
{
    if (const Result<void> there = agent.look(); !there)
        return fail(there.error());
    QProcessEnvironment all = QProcessEnvironment::systemEnvironment();
    for (const auto &[name, value] : environment)
        all.insert(name, value);
    const ProgramResult result
        = runToEnd({agent.path(), action}, {.timeout = timerSpan(within), .environment = all});
    if (!result.hasFinished())
        return fail(ErrorCode::System, agent.path(), u"%1: %2"_s.arg(action, result.failure));
    QString lastLine = QString::fromUtf8(result.errorOutput.trimmed()).section(u'\n', -1).trimmed();
    lastLine.remove(u"ocf-exit-reason:"_s);
    return OcfAnswer{
        result.end == ProgramResult::End::Exited ? result.exitCode : -1, lastLine, result.output};
}

Result<OcfMetadata> readOcfMetadata(const OcfAgent &agent)
{
    const Result<OcfAnswer> answer
        = askOcfAgent(agent, u"meta-data"_s, agent.environment(agent.type));
    if (!answer)
        return fail(answer.error());
    Result<OcfMetadata> metadata = parseOcfMetadata(answer->output);
    if (!metadata)
        return fail(ErrorCode::Malformed, agent.path(),
            answer->lastLine.isEmpty() ? metadata.error().what : answer->lastLine);
    return metadata;
}

std::optional<OcfMetadata> findOcfMetadata(const OcfAgent &agent)
{
    const auto text = readTrustedFile(agent.path(), kAgentBytesMax);
    const qsizetype begin = text ? text->indexOf("<resource-agent") : -1;
    const QByteArray last = "</resource-agent>";
    const qsizetype end = begin < 0 ? -1 : text->indexOf(last, begin);
    if (end < 0)
        return std::nullopt;
    const Result<OcfMetadata> metadata
        = parseOcfMetadata(text->mid(begin, end + last.size() - begin));
    return metadata ? std::optional(*metadata) : std::nullopt;
}

QString ocfMeaning(int code)
{
    constexpr std::array meanings{"", "generic error", "wrong arguments", "unsupported action",
        "insufficient permissions", "a dependency is not installed", "wrong parameters",
        "not running", "running, promoted", "failed while promoted"};
    const auto index = static_cast<std::size_t>(code);
    return code > 0 && index < meanings.size() ? QString::fromLatin1(meanings[index]) : QString();
}

} // namespace clustd::drivers
