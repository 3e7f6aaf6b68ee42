#include "drivers/chain/former_run.h"

#include "drivers/contract/driver_state_file.h"
#include "drivers/contract/driver_type.h"
#include "drivers/processes/driver_processes.h"
#include "util/find_by.h"
#include "util/log_categories.h"
#include "util/trusted_file.h"

#include <QJsonDocument>
#include <QJsonObject>

#include <csignal>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr qsizetype kRunRecordBytesMax = qsizetype{1024} * 1024;
constexpr int kKillRoundsMax = 100; ///< Processes may fork while they are being killed.

/// Returns a key that identifies a driver even after it is renamed. The key consists of the
/// driver's type and its first exclusive resource, such as a data directory. It is empty if there
/// is no such resource.
QString driverResourceIdentity(const DriverConfig &driver)
{
    const QList<ExclusiveResource> resources = driver.type->owned(driver.own);
    return resources.isEmpty() ? QString() : driver.type->name() + u' ' + resources.first().name;
}

void killLeftoverProcesses(const ProcessScope &scope, const QString &driver)
{
    DriverProcesses processes(scope, driver, {});
    for (int round = 0; round < kKillRoundsMax; ++round) {
        const QList<FoundProcess> leftovers = processes.find(DriverProcesses::Reach::Machine);
        if (leftovers.isEmpty() || leftovers.first().pid == 0)
            return;
        if (round == 0)
            qCWarning(lcDrivers).noquote()
                << u"%1: processes left by a previous run with a different configuration: %2 -> "
                   u"SIGKILL"_s.arg(driver, toText(leftovers));
        DriverProcesses::signal(leftovers, SIGKILL);
    }
}

} // namespace

QByteArray serializeNamesForNextRun(
    const std::vector<DriverConfig> &drivers, const ProcessScope &scope)
{
    QJsonObject names;
    for (const DriverConfig &driver : drivers)
        names[driver.name] = driverResourceIdentity(driver);
    return QJsonDocument(QJsonObject{{u"cluster"_s, scope.cluster}, {u"machine"_s, scope.node},
                             {u"state_dir"_s, scope.place},
                             {u"salt"_s, QString::fromLatin1(scope.salt)}, {u"drivers"_s, names}})
        .toJson();
}

void takeOverFormerRun(const std::vector<DriverConfig> &drivers, const ProcessScope &scope)
{
    ProcessScope previous = scope;
    // Leftover processes are found by their CLUSTD_DRIVER_MARK variable, whose value depends on a
    // salt. The previous run's salt is read from drivers.json below. If that file is missing,
    // assume an older release, which used no salt.
    previous.salt.clear();
    const auto text = readTrustedFile(
        scope.place + u'/' + QLatin1StringView(kRunRecordName), kRunRecordBytesMax);
    const QJsonObject record
        = QJsonDocument::fromJson(text.value_or(serializeNamesForNextRun(drivers, previous)))
              .object();
    previous.cluster = record[u"cluster"_s].toString();
    previous.node = record[u"machine"_s].toString();
    previous.place = record[u"state_dir"_s].toString();
    previous.salt = record[u"salt"_s].toString().toLatin1();
    const QJsonObject names = record[u"drivers"_s].toObject();
    for (const QString &name : names.keys()) {
        const bool isStillConfigured = findBy(drivers, &DriverConfig::name, name);
        if (!isStillConfigured || previous.mark(name) != scope.mark(name))
            killLeftoverProcesses(previous, name);
        for (const DriverConfig &driver : drivers) {
            const QString identity = driverResourceIdentity(driver);
            if (!isStillConfigured && !identity.isEmpty() && identity == names[name].toString())
                DriverStateFile::moveToNewDriverName(scope, name, driver.name);
        }
    }
}

void transferDriverStateFiles(
    const DriverConfig &previous, const DriverConfig &added, const ProcessScope &scope)
{
    const QString identity = driverResourceIdentity(added);
    if (previous.name != added.name && !identity.isEmpty()
        && identity == driverResourceIdentity(previous))
        DriverStateFile::moveToNewDriverName(scope, previous.name, added.name);
}

} // namespace clustd::drivers
