#include "drivers/read_drivers.h"

#include "drivers/chain/fence_plan_of.h"
#include "drivers/chain/readiness.h"
#include "drivers/contract/interface_address.h"
#include "drivers/contract/virtual_ip_user.h"
#include "drivers/processes/read_commands.h"
#include "util/duration_text.h"
#include "util/find_by.h"
#include "util/manual_path.h"
#include "util/words.h"

#include <QHash>
#include <QRegularExpression>

#include <algorithm>
#include <limits>

namespace clustd::drivers {
namespace {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;
using yaml::Reading;
using yaml::Section;
using yaml::subsection;
using yaml::YamlNode;

constexpr std::int64_t kRetriesMax = 1000;
constexpr qsizetype kNameLettersMax = 64;

QStringList namesOf(const QList<KeyText> &keys)
{
    QStringList names;
    names.reserve(keys.size());
    for (const KeyText &key : keys)
        names += key.name;
    return names;
}

/// `restarts: 3 in 60s`, or 0.
std::optional<RestartLimit> readRestarts(const Section &section)
{
    const QString key = u"restarts"_s;
    const std::optional<QString> text = section.text(key);
    if (!text)
        return std::nullopt;
    static const QRegularExpression form(u"^(\\d{1,4})(?:\\s+in\\s+(\\S+))?$"_s);
    const QRegularExpressionMatch match = form.match(*text);
    RestartLimit limit;
    limit.count = match.captured(1).toInt();
    const bool hasSpan = !match.captured(2).isEmpty();
    const Result<Duration> span = hasSpan ? parseDuration(match.captured(2)) : limit.within;
    const bool isMeant
        = !hasSpan || !span || meaningOf(match.captured(2), *span, {1s, 1s}) == Meaning::Clear;
    if (!isMeant) {
        section.fault(key,
            u"%1 without a unit means %2"_s.arg(quoted(match.captured(2)), durationText(*span)),
            u"write '%1 in %2s'"_s.arg(match.captured(1), match.captured(2)));
        return std::nullopt;
    }
    if (match.hasMatch() && span && *span > Duration::zero() && (hasSpan || limit.count == 0)) {
        limit.within = *span;
        return limit;
    }
    section.fault(key, quoted(*text) + u" is not a valid restart limit"_s,
        u"write '3 in 60s', or 0 to fail over after the first failure"_s);
    return std::nullopt;
}

/// Reads one path, or a list of paths and exceptions.
QStringList readFiles(const Section &section, Reading &reading)
{
    const QString key = u"files"_s;
    const YamlNode *node = section.find(key);
    if (node != nullptr && node->kind == YamlNode::Kind::Scalar)
        return meansNone(node->text) ? QStringList() : QStringList{node->text};
    QStringList entries;
    for (const YamlNode &element : section.list(key)) {
        const QString path = u"%1[%2]"_s.arg(section.path(key)).arg(entries.size());
        if (const auto text = yaml::elementText(
                element, path, u"a path, or a quoted exception such as '!*.log'"_s, reading))
            entries += *text;
    }
    return entries;
}

void readCommon(const Section &section, DriverConfig &driver, Reading &reading)
{
    const Section timeouts
        = subsection(section, u"timeouts"_s, {u"start"_s, u"stop"_s, u"check"_s}, reading);
    driver.timeouts.start = timeouts.duration(u"start"_s).value_or(driver.timeouts.start);
    driver.timeouts.stop = timeouts.duration(u"stop"_s).value_or(driver.timeouts.stop);
    driver.timeouts.check = timeouts.duration(u"check"_s).value_or(driver.timeouts.check);
    driver.runOn = section
                       .choice<RunOn>(u"run_on"_s,
                           {{u"master"_s, RunOn::Master}, {u"others"_s, RunOn::Others},
                               {u"all"_s, RunOn::All}})
                       .value_or(driver.runOn);
    driver.waitFor = readNeeded(section, reading);
    driver.checkInterval = section.duration(u"check_interval"_s).value_or(driver.checkInterval);
    driver.retries
        = static_cast<int>(section.integer(u"retries"_s, 0, kRetriesMax).value_or(driver.retries));
    driver.onFailure
        = section
              .choice<OnFailure>(u"on_failure"_s,
                  {{u"handover"_s, OnFailure::Handover}, {u"ignore"_s, OnFailure::Ignore}})
              .value_or(driver.onFailure);
    driver.restarts = readRestarts(section).value_or(driver.restarts);
    driver.suspends = section.choice<bool>(u"suspend"_s, {{u"true"_s, true}, {u"false"_s, false}})
                          .value_or(driver.suspends);
    driver.files = readFiles(section, reading);
    driver.preflight = readCommand(section, u"preflight"_s, reading).argv;
}

/// Which keys there may be depends on the type; that one alone is told from all others before.
bool refuseMisspelt(const Section &section, const QString &key)
{
    for (const QString &other : section.keys()) {
        if (nearestWord(other, {key}) != key || namesOf(commonKeys()).contains(other))
            continue;
        section.fault(other, u"unknown key"_s, u"did you mean '%1'?"_s.arg(key));
        return true;
    }
    return false;
}

/// The type that the file names, or nothing after a fault.
const DriverType *readType(const Section &section, DriverTypes types)
{
    const QString key = u"type"_s;
    QStringList known;
    for (const DriverType *type : types)
        known += type->name();
    const QString remedy = u"use one of "_s + known.join(u", "_s);
    const std::optional<QString> word = section.text(key);
    if (!word) {
        if (!section.has(key) && !refuseMisspelt(section, key))
            section.fault(key, u"is missing"_s, remedy);
        return nullptr;
    }
    const auto found = std::find_if(types.begin(), types.end(),
        [&](const DriverType *type) { return section.isKeyword(key, type->name()); });
    if (found != types.end())
        return *found;
    const QString meant = nearestWord(*word, known);
    section.fault(key, quoted(*word) + u" is not a driver type"_s,
        meant.isEmpty() ? remedy : u"did you mean '%1'?"_s.arg(meant));
    return nullptr;
}

/// Where the file is silent.
void takeAdvice(const Section &section, const yaml::LineMap &lines, DriverConfig &driver)
{
    const Advice advice = driver.type->advice(driver.own);
    const auto take = [&](const QString &key, Duration &value, Duration advised) {
        if (!lines.contains(section.path(key)))
            value = advised;
    };
    take(u"timeouts.start"_s, driver.timeouts.start, advice.timeouts.start);
    take(u"timeouts.stop"_s, driver.timeouts.stop, advice.timeouts.stop);
    take(u"timeouts.check"_s, driver.timeouts.check, advice.timeouts.check);
    take(u"check_interval"_s, driver.checkInterval, advice.checkInterval);
    if (!lines.contains(section.path(u"retries"_s)))
        driver.retries = advice.retries;
    if (!lines.contains(section.path(u"on_failure"_s)))
        driver.onFailure = advice.onFailure;
    if (!lines.contains(section.path(u"suspend"_s)))
        driver.suspends = advice.suspends;
    if (!section.has(u"run_on"_s))
        driver.runOn = advice.runOn;
}

/// The same for all ways to write one value: the order of keys, quotation marks, units of time,
/// the letter case of keywords.
QString plainText(const YamlNode &node, const QString &path, const Reading &reading)
{
    if (node.kind == YamlNode::Kind::Scalar) {
        const Result<Duration> span = parseDuration(node.text);
        return span ? durationText(*span) : reading.keywords.value(path, node.text);
    }
    QStringList parts;
    for (const YamlNode &child : node.children) {
        const QString step
            = node.kind == YamlNode::Kind::Map ? u'.' + child.key : u"[%1]"_s.arg(parts.size());
        parts += child.key + u'=' + plainText(child, path + step, reading);
    }
    if (node.kind == YamlNode::Kind::Map)
        parts.sort();
    return u'(' + parts.join(u'\n') + u')';
}

std::map<QString, QString> writtenKeys(
    const YamlNode &entry, const QString &path, const Reading &reading, RunOn runOn)
{
    std::map<QString, QString> keys;
    for (const YamlNode &value : entry.children) {
        const QString text = plainText(value, path + u'.' + value.key, reading);
        keys[value.key]
            = QString::number(qChecksum((meansNone(text) ? text.toLower() : text).toUtf8()), 16);
    }
    keys.erase(u"name"_s);
    keys.erase(u"type"_s);
    keys[u"run_on"_s] = toText(runOn); // By this the others know what runs here.
    return keys;
}

std::optional<DriverConfig> readDriver(
    const YamlNode &element, const QString &path, DriverTypes types, Reading &reading)
{
    if (element.kind != YamlNode::Kind::Map) {
        reading.findings.fault({element.line, path, u"is %1"_s.arg(yaml::kindText(element.kind)),
            u"write '- name: ...' with type and the type's keys below it"_s});
        return std::nullopt;
    }
    const Section section = Section::ofAnyKeys(&element, path, reading);
    DriverConfig driver;
    if (const auto name = section.name(u"name"_s))
        driver.name = *name;
    else if (!section.has(u"name"_s))
        section.fault(u"name"_s, u"is missing"_s, u"give the driver a name, for status and logs"_s);
    readCommon(section, driver, reading);
    driver.type = readType(section, types);
    if (driver.type == nullptr)
        return std::nullopt;
    section.refuseUnknown(namesOf(commonKeys()) + namesOf(driver.type->keys()));
    driver.own = driver.type->read(section, reading);
    if (driver.type->hasProcesses()) // A virtual IP has a key of the same name.
        driver.arePortsProbed
            = section.choice<bool>(u"probe"_s, {{u"true"_s, true}, {u"false"_s, false}})
                  .value_or(true);
    takeAdvice(section, reading.lines, driver);
    if (driver.type->isPromotable(driver.own))
        driver.runOn = RunOn::Promotable;
    driver.written = writtenKeys(element, path, reading, driver.runOn);
    return driver;
}

/// The plan of all drivers together must fit into what the guard holds, whoever is master and in
/// whichever term.
void checkFences(const std::vector<DriverConfig> &drivers, const Site &site,
    const yaml::LineMap &lines, yaml::Findings &findings)
{
    Activation longest;
    longest.token = Term{std::numeric_limits<std::uint64_t>::max()};
    longest.node = site.scope.node;
    longest.master = QString(kNameLettersMax, u'x');
    longest.cluster = site.scope.cluster;
    const Result<guard::FencePlan> plan = fencePlanOf(drivers, site.scope, longest);
    if (!plan)
        yaml::KeyReport(lines, findings)
            .fault(plan.error().where, plan.error().what, plan.error().remedy);
}

/// False after a fault.
bool checkAddressCount(const std::vector<DriverConfig> &drivers, const yaml::KeyReport &report)
{
    std::size_t count = 0;
    for (const DriverConfig &driver : drivers) {
        const QList<ExclusiveResource> owned = driver.type->owned(driver.own);
        for (const ExclusiveResource &one : owned) {
            if (driver.needsLease() && one.kind == ExclusiveResource::Kind::Address)
                ++count;
        }
    }
    if (count > kFloatingAddressesMax)
        report.fault(u"drivers"_s,
            u"have %1 virtual IPs in total, and the limit is %2"_s.arg(count).arg(
                kFloatingAddressesMax),
            u"move some addresses to another instance of clustd"_s);
    return count <= kFloatingAddressesMax;
}

/// What moves with the service belongs to no machine, whichever reads the file.
void checkAddresses(
    const DriverConfig &driver, const QStringList &hosts, const yaml::KeyReport &report)
{
    for (const ExclusiveResource &one : driver.type->owned(driver.own)) {
        const auto isOwnOf = [&one](const QString &host) {
            return one.kind == ExclusiveResource::Kind::Address
                && ownedAddress(host, {}).isSame(one);
        };
        if (std::any_of(hosts.begin(), hosts.end(), isOwnOf))
            report.fault(one.key,
                u"contains %1, the fixed address of a machine in cluster.machines"_s.arg(one.name),
                u"list only addresses that move with the service"_s);
    }
}

/// Those of types that are slow to stop share half of the fence, as the guard has it (G3).
void checkFenceTime(
    const std::vector<DriverConfig> &drivers, Duration fence, const yaml::KeyReport &report)
{
    constexpr int kFailoverPerStop = 8; // half of D, and D is a quarter of F
    Duration needed{};
    QStringList names;
    for (const DriverConfig &driver : drivers) {
        const bool isFenced = driver.runOn == RunOn::Master || driver.runOn == RunOn::Promotable;
        const Duration own = isFenced ? driver.type->fenceTime(driver.own) : Duration::zero();
        needed += own;
        if (own > Duration::zero())
            names += driver.name;
    }
    if (needed <= fence / 2)
        return;
    const auto failover = std::chrono::ceil<std::chrono::seconds>(needed * kFailoverPerStop);
    report.warn(u"drivers"_s,
        u"a partitioned master has %1 to stop %2, but needs about %3: this risks split brain, or a "
        u"reset by last_resort"_s.arg(
            durationText(fence / 2), names.join(u", "_s), durationText(needed)),
        u"set cluster.failover_within to %1 or more on every machine"_s.arg(
            durationText(failover)));
}

void passVirtualIpsToUsers(std::vector<DriverConfig> &drivers)
{
    QStringList virtualIps;
    for (const DriverConfig &driver : drivers)
        virtualIps += driver.type->virtualIps(driver.own);
    for (DriverConfig &driver : drivers) {
        if (const auto *type = dynamic_cast<const UsesVirtualIps *>(driver.type))
            driver.own = type->withVirtualIps(driver.own, virtualIps);
    }
}

/// DRBD can be driven by an agent, a unit or a command, so any value of the entry may name it.
bool mentionsDrbd(const YamlNode &node)
{
    static const QRegularExpression word(u"\\bdrbd"_s, QRegularExpression::CaseInsensitiveOption);
    return node.text.contains(word) || std::ranges::any_of(node.children, mentionsDrbd);
}

bool isDrbdAgent(const YamlNode &entry)
{
    const YamlNode *agent = findBy(entry.children, &YamlNode::key, u"agent"_s);
    return agent != nullptr
        && (agent->text.endsWith(u":drbd") || agent->text.endsWith(u":drbd.sh"));
}

} // namespace

const QList<KeyText> &commonKeys()
{
    static const QList<KeyText> keys{
        {u"name"_s, u"name"_s, u"required"_s,
            u"a unique name, shown in the status, in events and in logs"_s},
        {u"type"_s, u"name"_s, u"required"_s,
            u"the type of the driver, which determines its other keys"_s},
        {u"run_on"_s, u"`master`, `others`, `all`"_s, u"master; `check`: all"_s,
            u"where the driver runs. `others` means every machine except the master"_s},
        {u"wait_for"_s, u"`{tcp: '127.0.0.1:5432'}`, `{file: path}`, `{mount: path}`"_s, u"none"_s,
            u"what must be available before the driver starts. clustd waits up to "
            u"`timeouts.start`"_s},
        {u"timeouts"_s, u"`start`, `stop`, `check`"_s, u"30s, 30s, 5s"_s,
            u"how long each action may take before it counts as failed"_s},
        {u"check_interval"_s, u"time"_s, u"1s"_s,
            u"the time from the end of one check to the start of the next"_s},
        {u"retries"_s, u"number"_s, u"2"_s, u"how many consecutive failed checks are tolerated"_s},
        {u"restarts"_s, u"`N in TIME`, or 0"_s, u"3 in 60s"_s,
            u"how often clustd restarts a failed driver on the same machine before it "
            u"fails over"_s},
        {u"on_failure"_s, u"`handover`, `ignore`"_s,
            u"handover; `dns`, `webhook`, `pgbouncer`: ignore"_s,
            u"whether a driver that keeps failing causes a failover (`handover`) or only "
            u"an alarm (`ignore`)"_s},
        {u"suspend"_s, u"`true`, `false`"_s,
            u"false; `vip`, `postgresql`, `dns`, `webhook`, `pgbouncer`, timers: true"_s,
            u"whether clustd freezes the service instead of killing it when the master "
            u"loses its lease"_s},
        {u"preflight"_s, u"command"_s, u"none"_s,
            u"a harmless test of whether the service would start, such as `nginx -t`"_s},
        {u"files"_s, u"`[/etc/nginx, '!*.bak']`"_s, u"none"_s,
            u"the paths that should be the same on every machine, and exceptions. `clustd sync` copies them"_s}};
    return keys;
}

std::vector<DriverConfig> readDrivers(const Section &top, DriverTypes types, Reading &reading)
{
    std::vector<DriverConfig> drivers;
    const std::vector<YamlNode> elements = top.list(u"drivers"_s);
    QHash<QString, int> firstLines;
    // The agent's type reports the risk itself, until a key accepts it.
    bool hasWarnedOfDrbd = std::ranges::any_of(elements, isDrbdAgent);
    for (std::size_t i = 0; i < elements.size(); ++i) {
        const QString path = u"drivers[%1]"_s.arg(i);
        const std::optional<DriverConfig> driver = readDriver(elements[i], path, types, reading);
        if (!driver)
            continue;
        const auto first = firstLines.constFind(driver->name);
        if (!driver->name.isEmpty() && first != firstLines.constEnd()) {
            const QString key = path + u".name"_s;
            reading.findings.fault({reading.lines.value(key), key,
                u"the driver on line %2 is also named %1"_s.arg(quoted(driver->name)).arg(*first),
                u"give each driver its own name"_s});
        }
        if (mentionsDrbd(elements[i]) && !std::exchange(hasWarnedOfDrbd, true))
            reading.findings.warn({elements[i].line, path,
                u"uses DRBD, and clustd does not know which DRBD copy is up to date: if "
                u"replication breaks and the master then fails, it promotes a stale copy, and "
                u"the writes in between are lost"_s,
                withManualPath(
                    u"enable DRBD's own quorum, which prevents this; see 'DRBD and shared disks' "
                    u"in /usr/share/doc/clustd/drivers/ocf.md"_s)});
        firstLines.insert(driver->name, elements[i].line);
        drivers.push_back(*driver);
    }
    passVirtualIpsToUsers(drivers);
    return drivers;
}

void checkDrivers(const std::vector<DriverConfig> &drivers, const Site &site,
    const yaml::LineMap &lines, yaml::Findings &findings)
{
    // What could not be read is not what the guard would have to hold.
    const bool areKnown = !findings.isInDoubt(u"drivers"_s);
    const bool areTimesKnown
        = !findings.isInDoubt(u"timing"_s) && !findings.isInDoubt(u"cluster.failover_within"_s);
    for (std::size_t i = 0; i < drivers.size(); ++i) {
        const yaml::KeyReport report(lines, findings, u"drivers[%1]"_s.arg(i));
        checkAddresses(drivers[i], site.hosts, report);
        drivers[i].type->check(drivers[i], site, report);
    }
    if (areKnown && checkAddressCount(drivers, yaml::KeyReport(lines, findings)))
        checkFences(drivers, site, lines, findings);
    if (areKnown && areTimesKnown)
        checkFenceTime(drivers, site.fence, yaml::KeyReport(lines, findings));
}

} // namespace clustd::drivers
