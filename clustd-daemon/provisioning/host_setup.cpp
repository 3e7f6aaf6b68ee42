#include "provisioning/host_setup.h"

#include "provisioning/driver_hooks.h"
#include "provisioning/give_back.h"
#include "provisioning/keepalived_restart_policy.h"
#include "provisioning/membership.h"
#include "provisioning/programs.h"
#include "provisioning/system_unit.h"

#include <QCryptographicHash>
#include <QFileInfo>
#include <QJsonArray>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

namespace {

QString configChecksum(const QByteArray &yaml)
{
    return QString::fromLatin1(QCryptographicHash::hash(yaml, QCryptographicHash::Sha256).toHex());
}

QStringList unitsDisabledBySetup(const Unfinished &record)
{
    return record.value(u"units"_s).toVariant().toStringList();
}

Result<void> installDropIns(const config::Config &config, const config::Instance &instance)
{
    if (config.cluster.role == election::MachineRole::Witness)
        return {};
    for (const drivers::DriverConfig &driver : config.drivers) {
        const std::optional<drivers::SystemdDropIn> dropIn
            = driver.type->provisioning().systemdDropIn();
        if (!dropIn)
            continue;
        if (Result<void> installed = installDropIn(instance, *dropIn); !installed)
            return installed;
    }
    return {};
}

} // namespace

HostSetup::HostSetup(const NewConfigFile &file, Unfinished::Kind kind, bool startsClustd)
    : m_configFile(file)
    , m_instance(file.instance().value_or(config::Instance()))
    , m_shouldStartClustd(startsClustd)
    , m_progressRecord(file.path(), kind)
{
}

bool HostSetup::hasWritten(const Unfinished &record, const QString &file)
{
    // The configuration file counts as written if the record has the flag `written`, or if the file
    // matches the record's checksum. Both tests are needed. An interruption right after the write
    // leaves the flag unset, and a later edit of the file changes its checksum.
    return record.exists() && QFileInfo::exists(file)
        && (record.value(u"written"_s).toBool()
            || record.value(u"checksum"_s) == configChecksum(config::loadConfig(file).yaml));
}

Result<bool> HostSetup::undoInterruptedSetup(const QString &file)
{
    bool wasUnfinished = false;
    for (const Unfinished::Kind kind : {Unfinished::Kind::Init, Unfinished::Kind::Join}) {
        Unfinished record(file, kind);
        if (!record.exists() || QFileInfo::exists(file))
            continue;
        if (const QStringList units = unitsDisabledBySetup(record); !units.isEmpty()) {
            if (const auto enabled = systemctl(QStringList{u"enable"_s} + units); !enabled)
                return fail(enabled.error());
        }
        if (record.value(u"keepalived"_s).toBool()
            && KeepalivedRestartPolicy::loadForThisHost(file)
                   .findVirtualIpOfOtherInstance()
                   .isEmpty()) {
            if (const Result<void> restored = enableAndStartKeepalived(); !restored)
                return fail(restored.error());
        }
        record.remove();
        wasUnfinished = true;
    }
    return wasUnfinished;
}

Result<QList<Finding>> HostSetup::begin(
    const config::Loaded &loaded, const ConflictingSoftware &obstacles, QJsonObject details)
{
    const bool wasUnfinished = m_progressRecord.exists();
    const QStringList &units = obstacles.enabledServiceUnits;
    QStringList disabled = unitsDisabledBySetup(m_progressRecord) + units;
    disabled.removeDuplicates();
    details[u"units"_s] = QJsonArray::fromStringList(disabled);
    details[u"keepalived"_s]
        = obstacles.isVipManagedByKeepalived || m_progressRecord.value(u"keepalived"_s).toBool();
    details[u"checksum"_s] = configChecksum(loaded.yaml);
    details[u"written"_s] = false;
    details[u"starting"_s] = false;
    if (const Result<void> stored = m_progressRecord.saveProgress(details); !stored)
        return fail(stored.error());

    QList<Finding> warnings;
    if (!units.isEmpty()) {
        if (const auto done = disableUnits(units); !done)
            return fail(m_progressRecord.failure(done.error()));
        // Repeat the preflight checks, because they stop at an enabled service unit. With the units
        // disabled, they can find further faults, such as a timer that would start the service.
        for (const Finding &one : examineDrivers(*loaded.config)) {
            if (one.health == Health::Warning)
                warnings += one;
            if (one.health != Health::Fault)
                continue;
            const Error why{ErrorCode::Refused, {}, factOf(one), one.remedy};
            if (!systemctl(QStringList{u"enable"_s} + units) || wasUnfinished)
                return fail(m_progressRecord.failure(why));
            m_progressRecord.remove();
            return fail(why);
        }
    }
    if (obstacles.isVipManagedByKeepalived) {
        if (const Result<void> replaced = disableAndKillKeepalived(); !replaced)
            return fail(m_progressRecord.failure(replaced.error()));
    }
    return warnings;
}

Result<void> HostSetup::leavePreviousCluster(
    const config::Config &config, DaemonAccess &daemon) const
{
    if (m_shouldStartClustd && daemon.isRunning()) {
        if (Result<void> stopped = disableAndStopClustdUnit(m_instance); !stopped)
            return stopped;
    }
    if (daemon.isRunning())
        return fail(ErrorCode::System, m_configFile.path(), u"is in use by a running clustd"_s,
            u"run 'clustd%1 stop' first"_s.arg(m_instance.option()));
    return removeClusterState(config);
}

Result<void> HostSetup::write(
    const config::Loaded &loaded, const std::function<Result<void>()> &prepareState)
{
    Result<void> done = prepareState();
    if (done)
        done = clearLeftClusterMarker(*loaded.config);
    // Store whether this command has stopped keepalived, so that `clustd leave` can restart it.
    // When replacing a configuration (--force), never overwrite the stored value with false,
    // because the previous setup may have stopped keepalived.
    const bool hasEndedKeepalived = m_progressRecord.value(u"keepalived"_s).toBool();
    if (done && (hasEndedKeepalived || !QFileInfo::exists(m_configFile.path())))
        done = KeepalivedRestartPolicy::loadForThisHost(m_configFile.path())
                   .recordWhetherKeepalivedStopped(*loaded.config, hasEndedKeepalived);
    if (done)
        done = m_configFile.write(loaded.yaml);
    if (done)
        done = m_progressRecord.saveProgress({{u"written"_s, true}});
    return done ? done : fail(m_progressRecord.failure(done.error()));
}

Result<void> HostSetup::start(const config::Config &config, DaemonAccess &daemon,
    const std::function<Result<void>()> &confirm)
{
    if (m_shouldStartClustd) {
        // Do not restart a clustd that an interrupted run of this command has started. The restart
        // would stop the service.
        const bool isCurrent = m_progressRecord.value(u"starting"_s).toBool() && daemon.isRunning();
        Result<void> started = installDropIns(config, m_instance);
        if (started)
            started = claimReplacedUnits(config);
        if (started && !daemon.isRunning())
            started = m_progressRecord.saveProgress({{u"starting"_s, true}});
        if (started)
            started = enableAndStartClustdUnit(
                m_instance, isCurrent ? RestartIfRunning::No : RestartIfRunning::Yes);
        if (!started)
            return fail(m_progressRecord.failure(started.error()));
        if (config.cluster.role != election::MachineRole::Witness) {
            for (const drivers::DriverConfig &driver : config.drivers)
                driver.type->provisioning().cleanUpAfterAdoptingService(driver);
        }
        if (const Result<void> confirmed = confirm ? confirm() : Result<void>(); !confirmed)
            return fail(m_progressRecord.failure(confirmed.error()));
    }
    Unfinished::removeProgressFilesForConfig(m_configFile.path());
    return {};
}

Result<void> HostSetup::startClustdAfterSetup(const config::Config &config) const
{
    Result<void> installed = installDropIns(config, m_instance);
    if (installed)
        installed = claimReplacedUnits(config);
    return installed ? enableAndStartClustdUnit(m_instance, RestartIfRunning::No) : installed;
}

} // namespace clustd::provisioning
