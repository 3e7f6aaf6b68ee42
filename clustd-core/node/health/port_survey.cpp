#include "node/health/port_survey.h"

#include "drivers/check_only/check_settings.h"
#include "drivers/contract/driver_type.h"
#include "drivers/vip/vip_settings.h"
#include "util/expiry.h"
#include "util/find_by.h"

#include <algorithm>
#include <array>
#include <tuple>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;

namespace {

using drivers::DriverConfig;
using drivers::ListeningSocket;
using drivers::RunOn;
using ResourceKind = drivers::ExclusiveResource::Kind;

constexpr std::size_t kSurveyedPortsMax = 16;
/// UDP ports from here upwards may be random, and then differ between the machines.
constexpr int kRandomUdpPortMin = 600;
/// These ports begin with TLS by convention. Another service might take a handshake for data.
constexpr std::array kTlsPorts{443, 465, 636, 853, 993, 995, 5671, 6443, 8443, 8883, 9443};
/// SSH, MySQL and Galera punish or act on a connection without a login. A probe becomes such a
/// connection if it is delayed, or passes through a proxy.
constexpr std::array kUnprobedPorts{22, 3306, 4444, 4567, 4568};

bool runsService(const DriverConfig &driver)
{
    return driver.type->hasProcesses() && !drivers::isCheckOnly(driver);
}

QStringList resourcesOf(const DriverConfig &driver, ResourceKind kind)
{
    QStringList names;
    for (const drivers::ExclusiveResource &resource : driver.type->owned(driver.own)) {
        if (resource.kind == kind)
            names += resource.name.section(u' ', 0, 0);
    }
    return names;
}

/// Returns the driver whose service runs in the cgroup @p path, or null.
const DriverConfig *driverOfCgroup(const QStringList &path, const PortSurveyPlan &plan)
{
    const QString prefix
        = QLatin1StringView(drivers::ProcessScope::kCgroupPrefix) + plan.cluster + u':';
    for (const DriverConfig &driver : plan.drivers) {
        // Other types would resolve paths, perhaps on a mount that hangs.
        const QStringList units = driver.type->name() == u"systemd"
            ? resourcesOf(driver, ResourceKind::Unit)
            : QStringList();
        for (const QString &name : path) {
            if (units.contains(name)
                || (name.startsWith(prefix) && name.endsWith(u':' + driver.name)))
                return &driver;
        }
    }
    return nullptr;
}

std::set<quint16> portsOfVirtualIps(const PortSurveyPlan &plan, bool isUdp)
{
    std::set<quint16> ports;
    for (const DriverConfig &driver : plan.drivers) {
        if (driver.type->name() != u"vip")
            continue;
        for (const drivers::ServicePort &port : driver.own.as<drivers::VipSettings>().ports) {
            if (port.isUdp == isUdp)
                ports.insert(port.number);
        }
    }
    return ports;
}

bool socketsOverlap(const ListeningSocket &a, const ListeningSocket &b)
{
    return a.port == b.port && (a.receivesAt(b.address) || b.receivesAt(a.address));
}

void addListenedPorts(
    const PortSurveyPlan &plan, PortObserver &observer, bool isUdp, std::vector<PortRow> &rows)
{
    std::set<quint16> configured = portsOfVirtualIps(plan, isUdp);
    std::vector<ListeningSocket> sockets = observer.sockets(isUdp);
    const EphemeralPorts ephemeral = observer.ephemeralPorts();
    std::map<quint64, std::set<int>> portsOfCgroups;
    for (const ListeningSocket &socket : sockets)
        portsOfCgroups[socket.cgroupId].insert(socket.port);
    std::erase_if(sockets, [&](const ListeningSocket &socket) {
        return !configured.contains(socket.port)
            && (isUdp ? socket.port >= kRandomUdpPortMin
                      : ephemeral.mayInclude(socket.port, portsOfCgroups[socket.cgroupId]));
    });
    for (const ListeningSocket &socket : sockets) {
        const DriverConfig *driver = driverOfCgroup(observer.cgroupPath(socket.cgroupId), plan);
        if (driver != nullptr)
            configured.erase(socket.port);
        if (driver == nullptr || !isPortSurveyed(*driver))
            continue;
        const auto sharesPort = [&socket](const ListeningSocket &other) {
            return other.cgroupId != socket.cgroupId && socketsOverlap(socket, other);
        };
        if (driver->runOn == RunOn::All && !isUdp && !socket.address.isLoopback())
            rows.push_back({driver->name, socket.port});
        else if (driver->runOn == RunOn::Master && std::ranges::none_of(sockets, sharesPort))
            rows.push_back(
                {driver->name, socket.port, isUdp, socket.address.toString(), socket.isV6Only});
    }
    // Docker and socket units listen on a service's behalf. If all services run everywhere, then so
    // does whichever has the remaining ports of the virtual IPs.
    const auto service = std::ranges::find_if(plan.drivers, runsService);
    const bool areAllEverywhere = std::ranges::all_of(plan.drivers, [](const DriverConfig &driver) {
        return !runsService(driver) || (driver.runOn == RunOn::All && driver.arePortsProbed);
    });
    if (isUdp || service == plan.drivers.end() || !areAllEverywhere)
        return;
    for (const quint16 port : configured)
        rows.push_back({service->name, port});
}

std::optional<CertificateRow> ownCertificate(
    const PortSurveyPlan &plan, const PortRow &row, PortObserver &observer)
{
    if (std::ranges::count(kTlsPorts, row.port) == 0)
        return std::nullopt;
    QStringList names;
    for (const DriverConfig &driver : plan.drivers) {
        if (driver.type->directsClients(driver.own))
            names += resourcesOf(driver, ResourceKind::Record);
    }
    return observer.certificate({plan.self.host, quint16(row.port)}, names.value(0));
}

/// Returns the name of a program that would keep the service from binding, or an empty string.
QString findPortHolder(const PortSurveyPlan &plan, const DriverConfig &driver, const PortRow &row,
    PortObserver &observer)
{
    if (findBy(plan.drivers, &DriverConfig::runOn, RunOn::Others))
        return {}; // Such a driver is stopped first, which may free any port.
    const ListeningSocket wanted{QHostAddress(row.address), quint16(row.port), row.isV6Only};
    for (const ListeningSocket &socket : observer.sockets(row.isUdp)) {
        if (socket.cgroupId == 0 || !socketsOverlap(wanted, socket))
            continue;
        const QStringList path = observer.cgroupPath(socket.cgroupId);
        QString holder = path.isEmpty() ? u"another program"_s : path.last();
        // systemd may hold the socket for the service itself.
        if (driverOfCgroup(path, plan) || holder == u"init.scope" || holder.endsWith(u".socket"))
            continue;
        const auto stopsHolder
            = [&](const QString &unit) { return observer.conflictingUnits(unit).contains(holder); };
        if (std::ranges::none_of(resourcesOf(driver, ResourceKind::Unit), stopsHolder))
            return holder;
    }
    return {};
}

void compareCertificate(
    const PortSurveyPlan &plan, const PortRow &row, PortObserver &observer, PortSurvey &survey)
{
    if (!row.certificate || row.certificate->validUntil < plan.now.toSecsSinceEpoch())
        return;
    const std::optional<CertificateRow> own = ownCertificate(plan, row, observer);
    if (!own || own->validUntil >= row.certificate->validUntil)
        return;
    // Certificates without a common name are placeholders of each machine, which no client checks.
    const auto name = std::ranges::find_first_of(own->names, row.certificate->names);
    const QDateTime end = QDateTime::fromSecsSinceEpoch(own->validUntil).toUTC();
    if (name == own->names.end()
        || !endsSoon(QDateTime::fromSecsSinceEpoch(own->validFrom), end, plan.now))
        return;
    const bool hasExpired = end < plan.now;
    (hasExpired ? survey.faults : survey.warnings) += control::AlarmMessage{
        u"%1: the certificate for %2 on port %3 %4 on %5, and the master has a newer "
        u"one"_s.arg(row.driver, *name, QString::number(row.port),
            hasExpired ? u"expired"_s : u"expires"_s, end.date().toString(Qt::ISODate)),
        u"install the master's certificate and key here, and reload the service"_s, {row.driver}};
    if (!hasExpired && (!survey.nextExpiry.isValid() || end < survey.nextExpiry))
        survey.nextExpiry = end;
}

} // namespace

bool isPortSurveyed(const DriverConfig &driver)
{
    return runsService(driver) && driver.arePortsProbed
        && driver.onFailure == drivers::OnFailure::Handover
        && (driver.runOn == RunOn::Master || driver.runOn == RunOn::All);
}

PortSurvey surveyPortsAsMaster(const PortSurveyPlan &plan, PortObserver &observer)
{
    PortSurvey survey;
    std::vector<PortRow> &rows = survey.ports;
    for (const bool isUdp : {false, true})
        addListenedPorts(plan, observer, isUdp, rows);
    std::ranges::sort(rows, {},
        [](const PortRow &row) { return std::tie(row.port, row.isUdp, row.address, row.driver); });
    rows.erase(std::unique(rows.begin(), rows.end()), rows.end());
    rows.resize(std::min(rows.size(), kSurveyedPortsMax));

    const auto isTried = [](const PortRow &row, const SurveyedMachine &machine) {
        return row.isEverywhere() && machine.workingDrivers.contains(row.driver)
            && std::ranges::count(kUnprobedPorts, row.port) == 0;
    };
    std::set<PortObserver::Endpoint> endpoints;
    for (const PortRow &row : rows) {
        for (const SurveyedMachine &follower : plan.others) {
            if (isTried(row, follower))
                endpoints.emplace(follower.host, quint16(row.port));
        }
    }
    const std::set<PortObserver::Endpoint> open = observer.reachable(endpoints);
    for (PortRow &row : rows) {
        for (const SurveyedMachine &follower : plan.others) {
            if (isTried(row, follower) && !open.contains({follower.host, quint16(row.port)}))
                row.closedOn += follower.id;
        }
        if (row.isEverywhere())
            row.certificate = ownCertificate(plan, row, observer);
    }
    return survey;
}

PortSurvey surveyPortsAsFollower(const PortSurveyPlan &plan, PortObserver &observer)
{
    PortSurvey survey;
    for (const PortRow &row : plan.masterPorts) {
        const DriverConfig *driver = findBy(plan.drivers, &DriverConfig::name, row.driver);
        if (driver == nullptr || !isPortSurveyed(*driver)
            || row.isEverywhere() != (driver->runOn == RunOn::All))
            continue;
        const QString port = u"%1: port %2/%3"_s.arg(
            row.driver, QString::number(row.port), row.isUdp ? u"udp"_s : u"tcp"_s);
        if (!row.isEverywhere()) {
            if (const QString holder = findPortHolder(plan, *driver, row, observer);
                !holder.isEmpty())
                survey.faults += control::AlarmMessage{u"%1 is in use by %2"_s.arg(port, holder),
                    u"stop and disable that program here"_s, {row.driver}};
            continue;
        }
        // A firewall may close the port at every machine's own address, and open it only at the
        // virtual IP. The master cannot see that from inside, so the follower tries in return.
        if (row.closedOn.contains(plan.self.id)
            && !observer.reachable({{plan.others.front().host, quint16(row.port)}}).empty())
            survey.faults += control::AlarmMessage{
                u"%1 answers on the master, but not at %2"_s.arg(port, plan.self.host),
                u"check the firewall and the service's configuration here"_s, {row.driver}};
        compareCertificate(plan, row, observer, survey);
    }
    return survey;
}

} // namespace clustd::node
