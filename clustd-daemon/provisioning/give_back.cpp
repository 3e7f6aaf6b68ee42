#include "provisioning/give_back.h"

#include "drivers/contract/driver_note.h"
#include "drivers/contract/driver_type.h"
#include "drivers/systemd/systemd_settings.h"
#include "drivers/vip/announcer.h"
#include "provisioning/keepalived.h"
#include "provisioning/local_database.h"
#include "provisioning/neighbours.h"
#include "provisioning/programs.h"

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;
using namespace provisioning;

namespace {

/// Empty: @p driver has none of the system's.
QString unitOf(const drivers::DriverConfig &driver)
{
    if (driver.type->name() != u"systemd")
        return {};
    const auto &own = driver.own.as<drivers::SystemdSettings>();
    return own.isOfUser ? QString() : own.unit;
}

Result<QString> giveContainersBack(
    const drivers::DriverConfig &driver, const config::Config &config)
{
    const drivers::DriverNote policies(config::scopeOf(config), driver.name, u"containers"_s);
    for (const QString &line :
        QString::fromUtf8(policies.text()).split(u'\n', Qt::SkipEmptyParts)) {
        const QString id = line.section(u' ', 0, 0);
        const QString policy = line.section(u' ', 1, 1);
        if (policy == u"no")
            continue;
        Result<QString> done = runProgram({u"docker"_s, u"update"_s, u"--restart"_s, policy, id});
        if (done && policy != u"on-failure")
            done = runProgram({u"docker"_s, u"start"_s, id});
        if (!done)
            return done;
    }
    return u"runs on, and Docker restarts it as its file says"_s;
}

/// The addresses are missing if clustd was not master here when it stopped.
Result<void> addMissingAddresses(const config::Config &config)
{
    for (const drivers::InterfaceAddress &one : floatingAddressesOf(config)) {
        if (!interfaceOf(one.address.section(u'/', 0, 0)).isEmpty())
            continue;
        const Result<QString> added
            = runProgram({u"ip"_s, u"address"_s, u"add"_s, one.address, u"dev"_s, one.interface});
        if (!added)
            return fail(added.error());
        RouteSocket routes;
        NetworkInterface interface;
        drivers::Announcer announcer;
        const std::optional<IpPrefix> prefix = parseIpPrefix(one.address.toStdString());
        if (prefix && findInterface(routes, one.interface.toStdString(), interface) == 0
            && announcer.open(interface, {*prefix}).isEmpty())
            announcer.announce();
    }
    return {};
}

Result<QString> giveAddressBack(const config::Config &config)
{
    const QString ofKeepalived = addressOfKeepalived(config);
    if (ofKeepalived.isEmpty() || !isKeepalivedOn()) {
        if (const Result<void> added = addMissingAddresses(config); !added)
            return fail(added.error());
        return u"stays until the next boot: add it to this machine's network configuration"_s;
    }
    // With another prefix length it is there twice, and keepalived would take only its own away.
    for (const drivers::InterfaceAddress &one : floatingAddressesOf(config)) {
        const QString host = one.address.section(u'/', 0, 0);
        const Result<QString> there = runProgram(
            {u"ip"_s, u"-o"_s, u"address"_s, u"show"_s, u"dev"_s, one.interface, u"to"_s, host});
        if (there && there->contains(u'\n'))
            static_cast<void>(runProgram(
                {u"ip"_s, u"address"_s, u"del"_s, one.address, u"dev"_s, one.interface}));
    }
    return u"is keepalived's again; on its backups, run 'systemctl enable --now keepalived'"_s;
}

/// What has become of it.
Result<QString> giveBack(const drivers::DriverConfig &driver, const config::Config &config)
{
    const QString type = driver.type->name();
    if (driver.runOn == drivers::RunOn::Others)
        return u"stays stopped"_s;
    if (const QString unit = unitOf(driver); !unit.isEmpty()) {
        Result<QString> done = systemctl({u"enable"_s, u"--now"_s, unit});
        if (done)
            done = systemctl({u"is-active"_s, unit});
        return done ? u"runs on, and is enabled"_s : done;
    }
    if (type == u"postgresql") {
        const Result<void> done = LocalDatabase::of(config)->giveBack();
        return done ? Result<QString>(u"runs as a primary, started by the system"_s)
                    : fail(done.error());
    }
    if (type == u"container")
        return giveContainersBack(driver, config);
    if (type == u"vip")
        return giveAddressBack(config);
    return u"is stopped, since only clustd started it"_s;
}

/// Connects where clients do: to the floating address, or else to this machine's own.
Result<void> checkDatabase(const config::Config &config)
{
    const std::vector<drivers::InterfaceAddress> floating = floatingAddressesOf(config);
    return LocalDatabase::of(config)->awaitConnections(floating.empty()
            ? config.server.remoteAddress.host()
            : floating.front().address.section(u'/', 0, 0));
}

} // namespace

bool giveServicesBack(const config::Config &config, const ProgressReport &report)
{
    std::vector<Result<QString>> fates;
    fates.reserve(config.drivers.size());
    for (const drivers::DriverConfig &driver : config.drivers)
        fates.push_back(giveBack(driver, config));
    bool areAll = true;
    for (std::size_t i = 0; i < fates.size(); ++i) {
        const drivers::DriverConfig &driver = config.drivers[i];
        Result<QString> &fate = fates[i];
        // Only now is the floating address certain to be there.
        if (fate && driver.type->name() == u"postgresql") {
            if (const Result<void> checked = checkDatabase(config); !checked)
                fate = fail(checked.error());
        }
        areAll = areAll && fate;
        report(driver.type->describe(driver)
            + (fate ? u' ' + *fate : u" does NOT work: "_s + fate.error().text()));
    }
    return areAll;
}

void keepServicesStopped(const config::Config &config, const ProgressReport &report)
{
    if (config.cluster.role == election::MachineRole::Witness)
        return;
    for (const drivers::DriverConfig &driver : config.drivers) {
        const QString unit = driver.runOn == drivers::RunOn::All ? unitOf(driver) : QString();
        const bool runs = !unit.isEmpty() && systemctl({u"is-enabled"_s, unit})
            && systemctl({u"start"_s, unit});
        report(driver.type->describe(driver)
            + (runs ? u" runs on"_s : u" stays down here, since another machine may have it"_s));
    }
}

} // namespace clustd::provisioning
