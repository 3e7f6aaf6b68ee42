#include "provisioning/preflight_choice.h"

#include "drivers/contract/driver_type.h"
#include "drivers/systemd/systemd_settings.h"
#include "drivers/systemd/unit_names.h"
#include "drivers/systemd/wrapper_unit.h"
#include "provisioning/file_choice.h"
#include "provisioning/listening_ports.h"
#include "util/read_file.h"
#include "util/run_to_end.h"

#include <QFileInfo>
#include <QRegularExpression>

#include <algorithm>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Returns the configuration test for the unit @p name as it is packaged, or an empty string.
QString packagedTestOf(const QString &name)
{
    static const QMap<QString, QString> tests{{u"nginx.service"_s, u"nginx -t -q"_s},
        {u"haproxy.service"_s,
            u"set -a; CONFIG=/etc/haproxy/haproxy.cfg; . /etc/default/haproxy; "
            u"haproxy -W -c -q -f $CONFIG $EXTRAOPTS"_s},
        {u"dnsmasq.service"_s,
            u"dnsmasq --test --conf-dir=/etc/dnsmasq.d,.dpkg-dist,.dpkg-old,.dpkg-new 2>&1"_s},
        {u"unbound.service"_s, u"unbound-checkconf"_s}};
    return tests.value(name);
}

bool canPassOnFollower(const QString &name, const NewCluster &cluster)
{
    // The test needs the trust anchor, which only the unit's first start creates.
    if (name != u"nginx.service")
        return name != u"unbound.service" || cluster.areServicesEverywhere;
    // nginx binds its sockets even in a test.
    const QList<ListeningSocket> sockets = listeningSocketsOfUnit(name);
    return !sockets.isEmpty() && std::ranges::none_of(sockets, [&](const ListeningSocket &socket) {
        return std::ranges::count(cluster.vips, socket.address, &drivers::VirtualIp::host) > 0;
    });
}

/// Returns why the packaged test may harm or misjudge the unit @p name, or an empty string. The
/// test runs as root, and without the unit's directories and environment.
QString whyTestIsUnreliable(const QString &name)
{
    static const QRegularExpression relevantSetting(
        uR"((?m)^\s*(?!After|Before|DefaultDependencies|Description|LimitNOFILE|Restart|Standard|StartLimit|Timeout)\w+\s*=)"_s);
    for (const QString &file :
        drivers::unitProperty(name, u"FragmentPath,DropInPaths"_s).simplified().split(u' ')) {
        if (!file.endsWith(u"clustd-start-gate.conf") && isInstalledByHand(file)
            && QString::fromUtf8(readFileOrEmpty(file)).contains(relevantSetting))
            return file + u" customizes the unit"_s;
    }
    // A packaged unit may have been edited. As root, nginx -t takes over the temporary directories.
    if (name == u"nginx.service"
        && !drivers::unitProperty(name, u"User,RuntimeDirectory"_s).trimmed().isEmpty())
        return u"the unit sets User= or RuntimeDirectory="_s;
    for (const QString &directory : {u"/usr/local/sbin/"_s, u"/usr/local/bin/"_s}) {
        const QFileInfo program(directory + name.section(u'.', 0, 0));
        if (program.exists() && isInstalledByHand(program.filePath()))
            return program.filePath() + u" hides the packaged program"_s;
    }
    return {};
}

} // namespace

QStringList addPreflightCommands(NewCluster &cluster)
{
    constexpr std::chrono::seconds kTimeout{10};
    QStringList notes;
    for (const QString &unit : std::as_const(cluster.services)) {
        const QString name = drivers::fullUnitName(unit);
        const QString command = packagedTestOf(name);
        if (command.isEmpty() || !canPassOnFollower(name, cluster))
            continue;
        if (const QString reason = whyTestIsUnreliable(name); !reason.isEmpty()) {
            notes += u"%1: no 'preflight' is written, because %2. You can add a test that runs as "
                     u"the unit does"_s.arg(unit, reason);
            continue;
        }
        // The trial gets only what a transient unit would get, and not the caller's environment.
        if (!runToEnd({u"env"_s, u"-i"_s, u"PATH=/usr/sbin:/usr/bin:/sbin:/bin"_s, u"/bin/sh"_s,
                          u"-c"_s, command},
                {.timeout = kTimeout})
                 .hasSucceeded())
            continue;
        cluster.preflightCommands.insert(unit, command);
        notes += u"%1: every machine tests its configuration with '%2'"_s.arg(unit, command);
    }
    return notes;
}

QList<drivers::Finding> examinePreflightCommands(const config::Config &config)
{
    static const QRegularExpression assignment(uR"((?m)^\s*\w+=)"_s);
    QList<drivers::Finding> findings;
    for (const drivers::DriverConfig &driver : config.drivers) {
        if (driver.type->name() != u"systemd" || driver.preflight.isEmpty()
            || config.cluster.role == election::MachineRole::Witness)
            continue;
        const QString name = drivers::fullUnitName(driver.own.as<drivers::SystemdSettings>().unit);
        const QString command = driver.preflight.last();
        const bool isFormerHaproxyTest = command == u"haproxy -c -q -f /etc/haproxy/haproxy.cfg";
        if (command != packagedTestOf(name) && !isFormerHaproxyTest)
            continue;
        QString reason = whyTestIsUnreliable(name);
        if (reason.isEmpty() && isFormerHaproxyTest
            && QString::fromUtf8(readFileOrEmpty(u"/etc/default/haproxy"_s)).contains(assignment))
            reason = u"it ignores /etc/default/haproxy"_s;
        if (!reason.isEmpty())
            findings += drivers::Finding{u"preflight"_s, drivers::Health::Warning,
                u"%1: '%2' may harm the service or fail on a correct machine, because %3"_s.arg(
                    driver.name, command, reason),
                u"remove the driver's 'preflight', or write a test that has the unit's user, "
                u"directories and options, and run 'clustd apply'"_s};
    }
    return findings;
}

} // namespace clustd::provisioning
