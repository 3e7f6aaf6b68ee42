#include "commands/first_start.h"

#include "commands/database_access.h"
#include "commands/doctor_checks.h"
#include "commands/if_needed.h"
#include "commands/load_config.h"
#include "commands/questions.h"
#include "control/control_api.h"
#include "output.h"
#include "provisioning/driver_hooks.h"
#include "provisioning/keepalived.h"
#include "provisioning/keepalived_migration.h"
#include "provisioning/new_cluster.h"
#include "provisioning/service_review.h"
#include "provisioning/system_unit.h"
#include "runner/control_socket.h"
#include "runner/instance_conflicts.h"
#include "util/find_by.h"
#include "util/manual_path.h"
#include "util/shell_quoted.h"

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;
using namespace provisioning;

namespace {

void print(const Finding &one)
{
    printNote(one.remedy.isEmpty() ? factOf(one) : factOf(one) + u"; "_s + one.remedy);
}

/// Returns the value of --address or --machine as a shell word, with @p port in place of @p taken.
QString addressWithPort(const QString &address, int taken, quint16 port)
{
    Member member = readMember(address, taken).value_or(Member());
    if (member.uri.port() == taken)
        member.uri.setPort(port);
    return shellQuoted(
        (member.id.isEmpty() ? QString() : member.id + u'=') + member.uri.authority());
}

} // namespace

FirstStart::FirstStart(const Arguments &arguments, const NewConfigFile &file, Unfinished::Kind kind)
    : m_arguments(arguments)
    , m_file(file)
    , m_instance(file.instance().value_or(config::Instance()))
    , m_startsClustd(
          !arguments.isSet(u"no-start"_s) && file.instance() && hasSystemUnit(m_instance))
    , m_setup(file, kind, m_startsClustd)
{
}

QList<QCommandLineOption> FirstStart::options()
{
    return databaseAccessOptions()
        + QList<QCommandLineOption>{
            {u"replace-keepalived"_s,
                u"If keepalived manages the same virtual IP on this machine, stop it and keep "
                u"the virtual IP up."_s},
            {u"force"_s,
                u"Replace an existing configuration file. The old file is kept as FILE.old."_s},
            {u"no-start"_s, u"Write the configuration, but do not start clustd."_s},
            ifNeededOption(), Questions::yesOption()};
}

bool FirstStart::accept(config::Loaded &loaded, const Arguments &arguments)
{
    if (const auto conflict = harmfulConflict(loaded, Against::All)) {
        loaded.findings.fault(*conflict);
        loaded.config.reset();
    }
    if (!loaded.config) {
        refuse(loaded, arguments);
        return false;
    }
    loaded.findings.warnings += conflictsWithOtherInstances(loaded);
    // How many machines there are is about to change, and is said in the end.
    loaded.findings.warnings.removeIf(
        [](const yaml::Finding &one) { return one.key == u"cluster.machines"; });
    printWarnings(loaded);
    return true;
}

bool FirstStart::resumes(const QString &key)
{
    return HostSetup::hasWritten(m_setup.record(), m_file.path())
        && m_setup.record().value(u"key"_s) == key;
}

std::optional<Error> FirstStart::conflict() const
{
    std::optional<Error> why = m_file.conflict();
    for (const Unfinished &record : why ? Unfinished::allOf(m_file.path()) : QList<Unfinished>()) {
        if (record.kind() != Unfinished::Kind::Apply)
            return Error{ErrorCode::Refused, {}, record.text(),
                u"--force starts from the beginning instead"_s};
    }
    return why;
}

QString FirstStart::startCommand() const
{
    if (m_file.instance() && hasSystemUnit(m_instance))
        return u"systemctl enable --now "_s + m_instance.systemdUnitName();
    return m_file.instance() ? u"clustd%1 run"_s.arg(m_instance.option())
                             : u"clustd run --config "_s + shellQuoted(m_file.path());
}

QString FirstStart::portAdvice(const config::Config &config, quint16 port, PortSource source) const
{
    if (source == PortSource::InviterFile)
        return u"on the inviting machine, change this machine's port in cluster.machines to %1, "
               u"and run 'clustd%2 reload' and 'clustd%2 invite'"_s.arg(
                   QString::number(port), instanceOption());
    const QString given = m_arguments.value(u"address"_s);
    QStringList options{u"--address "_s
        + addressWithPort(given.isEmpty() ? config.server.remoteAddress.authority() : given,
            config.server.bindPort, port)};
    // The other machines run the same services, so they have the same conflict.
    const QStringList others
        = source == PortSource::InitOptions ? m_arguments.values(u"machine"_s) : QStringList();
    for (const QString &other : others)
        options += u"--machine "_s + addressWithPort(other, config.server.bindPort, port);
    return u"run the command again%1 with %2"_s.arg(
        given.isEmpty() && others.isEmpty() ? QString() : u", and replace the machine addresses"_s,
        options.join(u' '));
}

bool FirstStart::checkServiceHealth(const config::Config &config)
{
    const QList<Finding> findings = awaitServiceHealth(config, printNote);
    for (const Finding &one : findings)
        print(one);
    return !findBy(findings, &Finding::health, Health::Fault);
}

bool FirstStart::look(const config::Config &config, bool mayAsk, PortSource source)
{
    const bool isRunning = ControlSocket::find(config).has_value();
    bool isReady = lookAtKeepalived(config, mayAsk);
    m_enabledUnits.clear();
    m_hasUngatedEnabledUnit = false;
    const ServiceReview review = reviewServices(config);
    Finding port = examinePort(config, isRunning);
    if (review.tcpPorts.contains(config.server.bindPort))
        port = {port.subject, Health::Fault,
            u"port %1 is not available: the service needs it"_s.arg(config.server.bindPort),
            port.remedy};
    // The drivers are examined with the advised port, so that they do not repeat the conflict.
    config::Config advised = config;
    if (port.health == Health::Fault && source != PortSource::OwnFile) {
        advised.server.bindPort = findAlternativePort(config, review);
        port.remedy = u"free it, or give clustd another port that the other machines can reach: "_s
            + portAdvice(config, advised.server.bindPort, source);
    }
    for (const Finding &one : QList{port} + examineDrivers(advised)) {
        if (m_startsClustd && !one.enabledUnit.isEmpty()) {
            m_enabledUnits += one.enabledUnit;
            m_hasUngatedEnabledUnit = m_hasUngatedEnabledUnit || one.health == Health::Fault;
        } else if (one.health != Health::Ok) {
            isReady = isReady && one.health != Health::Fault;
            m_warnings += one.what;
            print(one);
        }
    }
    m_localData = review.localData;
    return isReady;
}

QStringList FirstStart::dataWarnings() const
{
    QStringList warnings;
    for (const Finding &one : m_localData)
        warnings += u"warning: %1; %2"_s.arg(one.what, one.remedy);
    return warnings;
}

ExitCode FirstStart::reportNotReady() const
{
    if (m_arguments.isJson())
        printJson({{u"schema"_s, control::kSchema}, {u"ok"_s, false}, {u"code"_s, u"refused"_s},
            {u"error"_s, u"this machine is not ready; standard error lists the reasons"_s}});
    return ExitCode::Failed;
}

bool FirstStart::lookAtKeepalived(const config::Config &config, bool mayAsk)
{
    m_addressOfKeepalived.clear();
    const QList<drivers::VirtualIp> vips = virtualIpsOf(config);
    const bool isRequested = m_arguments.isSet(u"replace-keepalived"_s);
    const bool isOn = !vips.isEmpty() && isKeepalivedOn();
    if (!isOn && !isRequested)
        return true;
    const KeepalivedFile file = readKeepalivedConfig();
    for (const QString &problem : file.problems)
        printNote(problem + u"; check keepalived's settings there yourself"_s);
    const QString address = addressOfKeepalived(config);
    if (address.isEmpty()) {
        if (isRequested)
            printNote(
                u"keepalived's configuration has none of the virtual IPs, so keepalived is left as it is"_s);
        return true;
    }
    const KeepalivedReview review
        = reviewKeepalived(file, vips, config.cluster.failback.has_value());
    const bool isRefused = isOn && !review.obstacles.isEmpty();
    for (const QString &message : isRefused ? review.obstacles : review.losses)
        printNote(message);
    if (isRefused || !isOn)
        return !isRefused;
    m_addressOfKeepalived = address;
    if (m_startsClustd && (mayAsk || isRequested))
        return true;
    printNote(withManualPath(
        u"keepalived manages %1 here, and would conflict with clustd. Run 'systemctl disable "
        u"--now keepalived' on the BACKUP nodes first, then add --replace-keepalived on the "
        u"machine that has the virtual IP (/usr/share/doc/clustd/KEEPALIVED.md)"_s)
                  .arg(m_addressOfKeepalived));
    return false;
}

QStringList FirstStart::changes() const
{
    QStringList changes = dataWarnings();
    if (!m_enabledUnits.isEmpty())
        changes += u"%1 will be started by clustd, no longer at boot ('systemctl disable')"_s.arg(
            m_enabledUnits.join(u", "_s));
    if (!m_addressOfKeepalived.isEmpty())
        changes
            += u"keepalived, which manages %1, is stopped and disabled here; stop keepalived on "
               u"the BACKUP nodes first, or one of them will claim the virtual IP"_s.arg(
                   m_addressOfKeepalived);
    return changes;
}

Result<void> FirstStart::clearTheWay(
    const config::Loaded &loaded, const QString &key, QJsonObject details)
{
    details[u"key"_s] = key;
    const Result<QList<Finding>> warnings
        = m_setup.begin(loaded, {m_enabledUnits, replacesKeepalived()}, std::move(details));
    if (!warnings)
        return fail(warnings.error());
    for (const Finding &one : *warnings) {
        if (!m_warnings.contains(one.what))
            print(one);
    }
    return {};
}

} // namespace clustd::daemon
