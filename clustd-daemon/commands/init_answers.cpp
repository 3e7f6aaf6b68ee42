#include "commands/init_answers.h"

#include "commands/init_drivers.h"
#include "config/host.h"
#include "drivers/contract/drain_message.h"
#include "drivers/contract/interface_address.h"
#include "provisioning/driver_hooks.h"
#include "provisioning/keepalived.h"
#include "provisioning/keepalived_migration.h"
#include "provisioning/neighbours.h"
#include "provisioning/own_address.h"
#include "util/duration_text.h"
#include "util/words.h"

#include <QHostAddress>

#include <algorithm>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;
using namespace provisioning;

namespace {

std::unexpected<Error> failWithDefaultLocation(const QString &where, const Error &error)
{
    return fail(error.code, error.where.isEmpty() ? where : error.where, error.what, error.remedy);
}

std::unexpected<Error> failMissingOption(const QString &option, const QString &remedy)
{
    return fail(ErrorCode::Usage, u"init"_s, u"--%1 is missing"_s.arg(option), remedy);
}

/// Stores @p word, which the user typed at a prompt, in the first driver option that accepts it.
/// For example, "15/main" has the same effect as `--postgresql 15/main`.
void assignToMatchingDriverOption(NewCluster &cluster, const QString &word)
{
    for (const TypeOption &option : typeOptions()) {
        if (option.driverType->provisioning().isValidInitOptionValue(word)) {
            cluster.optionValues.insert(option.name, word);
            return;
        }
    }
}

void askForService(NewCluster &cluster, Questions &questions)
{
    const QStringList words
        = questions
              .ask(u"Virtual IP, and systemd units, PostgreSQL cluster or directory of a Compose "
                   u"project, e.g. '10.0.0.100/24 nginx', '10.0.0.100/24 15/main' or '/srv/web' "
                   u"[none]"_s)
              .split(u' ', Qt::SkipEmptyParts);
    for (const QString &word : words) {
        const QString head = word.section(u'/', 0, 0);
        // Also require dots or a colon, because QHostAddress accepts the "15" of "15/main" as an
        // address.
        if (!QHostAddress(head).isNull() && (head.count(u'.') == 3 || head.contains(u':')))
            cluster.vips += drivers::VirtualIp{word};
        else if (!word.contains(u'/'))
            cluster.services += word;
        else
            assignToMatchingDriverOption(cluster, word);
    }
}

Result<void> askForMissingServiceSettings(
    NewCluster &cluster, const Arguments &arguments, Questions &questions)
{
    if (cluster.others.isEmpty() && cluster.vips.isEmpty() && cluster.services.isEmpty()
        && cluster.optionValues.isEmpty())
        askForService(cluster, questions);
    if (Result<void> detected = detectDriverSettings(cluster); !detected)
        return detected;
    if (!cluster.services.isEmpty() && !cluster.vips.isEmpty() && !cluster.areServicesEverywhere
        && !arguments.isSet(u"once"_s))
        cluster.areServicesEverywhere = questions.askYesOrNo(
            u"May %1 run on all machines at once, so that only the virtual IP moves? Yes for a "
            u"web server or proxy, no for a queue or anything with data"_s.arg(
                cluster.services.join(u", "_s)),
            false);
    return {};
}

QList<QHostAddress> virtualHostsOf(const NewCluster &cluster)
{
    QList<QHostAddress> hosts;
    for (const drivers::VirtualIp &vip : cluster.vips)
        hosts += vip.host();
    return hosts;
}

/// Determines the address at which the other machines reach this one.
Result<QString> determineLocalAddress(const NewCluster &cluster, Questions &questions)
{
    const QString firstVip = cluster.vips.value(0).address;
    const QStringList local = localAddressesReachableByPeers(firstVip, virtualHostsOf(cluster));
    if (!cluster.others.isEmpty()) {
        Result<QString> found = addressTowards(cluster.others.first().uri);
        if (!found || !virtualHostsOf(cluster).contains(QHostAddress(*found)))
            return found;
    }
    if (local.size() == 1)
        return local.first();
    if (const QString floating = firstVip.section(u'/', 0, 0);
        local.isEmpty() && !interfaceOf(floating).isEmpty())
        return fail(ErrorCode::Usage, u"--vip"_s,
            u"%1 is the only address of this machine, and it would move away with the service"_s
                .arg(floating),
            u"choose a free address, or first give this machine another permanent address"_s);
    QString answer = questions.ask(
        u"Address of this machine, as the others reach it (%1)"_s.arg(local.join(u", "_s)));
    if (!answer.isEmpty())
        return answer;
    return failMissingOption(u"address"_s,
        u"give the address at which other machines reach this one"_s
            + (local.isEmpty() ? QString() : u": "_s + local.join(u" or "_s)));
}

/// Returns true if the machines are known to reach each other without the virtual IP. Returns false
/// when in doubt.
bool isClusterIndependentOfVip(const NewCluster &cluster)
{
    const QList<Member> members = QList<Member>{cluster.self} + cluster.others;
    return std::all_of(members.begin(), members.end(), [&cluster](const Member &member) {
        const Result<QString> source = addressTowards(member.uri);
        // `source` is the local address that this machine uses to reach `member`. It must not be
        // the virtual IP. It must not be a loopback address either: a host name that resolves to
        // loopback here does not reveal which address the other machines use for that host.
        return source && !QHostAddress(*source).isLoopback()
            && !virtualHostsOf(cluster).contains(QHostAddress(*source));
    });
}

/// Reads --drain, after the options that it depends on.
Result<void> readDrainOption(NewCluster &cluster, const Arguments &arguments)
{
    if (!arguments.isSet(u"drain"_s))
        return {};
    const QString where = u"--drain"_s;
    const QString text = arguments.value(u"drain"_s);
    const Result<Duration> drain = parseDuration(text);
    if (!drain || *drain <= Duration::zero() || *drain > drivers::kDrainDurationMax
        || meaningOf(text, *drain) != Meaning::Clear)
        return fail(ErrorCode::Usage, where, quoted(text) + u" is not a valid time"_s,
            u"give a time with its unit, such as 15s, and at most %1s"_s.arg(
                drivers::kDrainDurationMax.count()));
    if (cluster.vips.isEmpty())
        return fail(ErrorCode::Usage, where, u"needs a virtual IP"_s, u"add --vip"_s);
    if (!cluster.optionValues.isEmpty())
        return fail(ErrorCode::Usage, where,
            u"cannot be combined with --%1, because only the master may serve its clients"_s.arg(
                cluster.optionValues.firstKey()),
            u"omit --drain"_s);
    if (!cluster.services.isEmpty() && !cluster.areServicesEverywhere)
        return fail(ErrorCode::Usage, where, u"needs units that run on all machines"_s,
            u"add --everywhere if %1 may serve clients on two machines at once; otherwise omit "
            u"--drain"_s.arg(cluster.services.join(u", "_s)));
    cluster.drain = *drain;
    return {};
}

} // namespace

Result<void> detectDriverSettings(NewCluster &cluster)
{
    for (const drivers::VirtualIp &vip : std::as_const(cluster.vips)) {
        if (const auto fault = drivers::faultOfServiceAddress(vip.address))
            return fail(ErrorCode::Config, u"--vip"_s, fault->what, fault->remedy);
    }
    for (const TypeOption &option : typeOptions()) {
        if (const QString value = cluster.optionValues.value(option.name); !value.isEmpty())
            cluster.detectedKeys.insert(
                option.name, option.driverType->provisioning().configYamlFromRunningService(value));
    }
    resolveServiceUnits(cluster);
    return {};
}

Result<void> chooseInterfaces(NewCluster &cluster, const Arguments &arguments)
{
    const QList<QHostAddress> hosts = virtualHostsOf(cluster);
    const bool isMigrating
        = !hosts.isEmpty() && (arguments.isSet(u"replace-keepalived"_s) || isKeepalivedOn());
    const KeepalivedFile keepalived = isMigrating ? readKeepalivedConfig() : KeepalivedFile();
    const QString given = arguments.value(u"interface"_s);
    for (drivers::VirtualIp &vip : cluster.vips) {
        const QString host = vip.host().toString();
        const QString holder = interfaceOf(host);
        // With --force, the previous clustd may hold the address, and removes it when it stops.
        if (!given.isEmpty() && !holder.isEmpty() && given != holder
            && !arguments.isSet(u"force"_s))
            return fail(ErrorCode::Usage, u"--interface"_s,
                u"%1 is on %2 now, and would stay there after a failover"_s.arg(host, holder),
                u"omit --interface, or first remove the address from "_s + holder);
        vip.interface = given.isEmpty() ? holder : given;
        convertKeepalivedSettings(keepalived, vip);
        if (vip.interface.isEmpty()) {
            const QStringList candidates = localAddressesReachableByPeers(vip.address, hosts);
            vip.interface = interfaceOf(
                candidates.size() == 1 ? candidates.first() : cluster.self.uri.host());
        }
        if (vip.interface.isEmpty())
            return failMissingOption(
                u"interface"_s, u"give the interface for the virtual IP, as 'ip link' shows it"_s);
        vip.isOnlyAddress = isOnlyAddressOnInterface(vip.interface, vip.address, hosts)
            && isClusterIndependentOfVip(cluster);
        vip.isInterfaceImplied = given.isEmpty() && drivers::isChosenWithoutInterfaceKey(vip);
    }
    return {};
}

Result<Member> readOwnMember(const QString &text, int port)
{
    Result<Member> self = readMember(text, port);
    if (!self)
        return failWithDefaultLocation(u"--address"_s, self.error());
    const config::Host host = config::Host::ofThisMachine();
    if (isForeignAddress(self->uri.host()) && !self->id.isEmpty() && host.id.isEmpty()
        && !host.isCalled(self->id))
        return fail(ErrorCode::Usage, u"--address"_s,
            u"%1 is not an address of this machine (%2), and %3 is not its host name, so it would "
            u"not find its entry in the configuration"_s.arg(
                self->uri.host(), host.text(), self->id),
            u"omit '%1=', or run 'hostnamectl set-hostname %1'"_s.arg(self->id));
    // Always give this machine an explicit id, which the configuration file lists with its address.
    // Host names alone cannot identify machines, because cloned hosts can share a name.
    if (self->id.isEmpty())
        self->id = host.id.isEmpty() ? host.shortName() : host.id;
    if (!isName(self->id))
        return fail(ErrorCode::Refused, {}, u"this machine has no usable host name"_s,
            u"set one with 'hostnamectl set-hostname NAME' on each machine"_s);
    return self;
}

Result<Member> readRequestedMember(const Arguments &arguments, int port)
{
    const QString given = arguments.value(u"address"_s);
    if (given.isEmpty())
        return Member();
    const Result<Member> self = readMember(given, port);
    return self ? self : failWithDefaultLocation(u"--address"_s, self.error());
}

Result<NewCluster> readRequestedCluster(const Arguments &arguments, int port)
{
    NewCluster cluster;
    cluster.name = arguments.value(u"name"_s);
    if (arguments.isSet(u"name"_s) && !isName(cluster.name))
        return fail(ErrorCode::Usage, u"--name"_s,
            quoted(cluster.name) + u" is not a valid name for a cluster"_s,
            u"use 1 to 64 characters from A-Z a-z 0-9 . _ -"_s);
    for (const QString &text : arguments.values(u"machine"_s)) {
        const Result<Member> member = readMember(text, port);
        if (!member)
            return failWithDefaultLocation(u"--machine"_s, member.error());
        cluster.others += *member;
    }
    const Result<Member> self = readRequestedMember(arguments, port);
    if (!self)
        return fail(self.error());
    cluster.self = *self;
    for (const QString &address : arguments.values(u"vip"_s)) {
        if (!address.isEmpty())
            cluster.vips += drivers::VirtualIp{address, arguments.value(u"interface"_s)};
    }
    cluster.services = arguments.values(u"service"_s);
    cluster.machineChecks = arguments.values(u"check"_s);
    for (const QString &check : std::as_const(cluster.machineChecks)) {
        if (check.trimmed().isEmpty() || check.contains(u'\n'))
            return fail(ErrorCode::Usage, u"--check"_s, u"needs a command or URL on one line"_s,
                u"put a longer command into a script"_s);
    }
    cluster.areChecksOfRedundancy = arguments.isSet(u"redundancy"_s);
    if (cluster.areChecksOfRedundancy && cluster.machineChecks.isEmpty())
        return fail(
            ErrorCode::Usage, u"--redundancy"_s, u"needs a check"_s, u"add --check COMMAND"_s);
    for (const TypeOption &option : typeOptions()) {
        if (const QString value = arguments.value(option.name); !value.isEmpty())
            cluster.optionValues.insert(option.name, value);
    }
    cluster.lastResort = arguments.value(u"last-resort"_s);
    if (arguments.isSet(u"last-resort"_s) && cluster.lastResort != u"reset"
        && cluster.lastResort != u"alarm")
        return fail(ErrorCode::Usage, u"--last-resort"_s,
            quoted(cluster.lastResort) + u" is not a last resort"_s, u"use reset or alarm"_s);
    cluster.preferred = arguments.values(u"prefer"_s);
    cluster.areServicesEverywhere = arguments.isSet(u"everywhere"_s);
    if (cluster.areServicesEverywhere && arguments.isSet(u"once"_s))
        return fail(ErrorCode::Usage, u"init"_s, u"--once and --everywhere contradict each other"_s,
            u"give one of them"_s);
    if (const Result<void> read = readDrainOption(cluster, arguments); !read)
        return fail(read.error());
    return cluster;
}

Result<NewCluster> readNewCluster(const Arguments &arguments, Questions &questions, int port)
{
    const Result<NewCluster> requested = readRequestedCluster(arguments, port);
    if (!requested)
        return fail(requested.error());
    NewCluster cluster = *requested;
    if (const Result<void> read = askForMissingServiceSettings(cluster, arguments, questions);
        !read)
        return fail(read.error());
    if (const Result<void> checked = checkUnitsCanBeFenced(cluster); !checked)
        return fail(checked.error());
    if (const Result<void> checked = checkLastResort(cluster, arguments); !checked)
        return fail(checked.error());
    const QString given = arguments.value(u"address"_s);
    const Result<QString> address
        = given.isEmpty() ? determineLocalAddress(cluster, questions) : given;
    if (questions.isCancelled())
        return fail(ErrorCode::Refused, u"init"_s, u"no answer was given"_s, u"run init again"_s);
    const Result<Member> self = address ? readOwnMember(*address, port) : fail(address.error());
    if (!self)
        return fail(self.error());
    cluster.self = *self;
    if (std::optional<Error> conflict = conflictIn(cluster))
        return fail(std::move(*conflict));
    for (const QString &name : std::as_const(cluster.preferred)) {
        if (!isName(name))
            return fail(ErrorCode::Usage, u"--prefer"_s,
                quoted(name) + u" is not the name of a machine"_s,
                u"use its host name, such as cm-2; repeat --prefer for the next choice"_s);
    }
    if (const Result<void> chosen = chooseInterfaces(cluster, arguments); !chosen)
        return fail(chosen.error());
    return cluster;
}

} // namespace clustd::daemon
