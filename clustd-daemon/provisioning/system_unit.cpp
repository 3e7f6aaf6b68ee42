#include "provisioning/system_unit.h"

#include "provisioning/programs.h"
#include "util/read_file.h"
#include "util/replace_file.h"

#include <QCryptographicHash>
#include <QDir>
#include <QFileInfo>

#include <algorithm>

#include <unistd.h>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

namespace {

Result<void> runSystemctlForUnit(const QString &unit, const QStringList &arguments)
{
    const Result<QString> done = systemctl(arguments);
    if (done)
        return {};
    return fail(ErrorCode::System, unit, done.error().what,
        u"see 'journalctl -u %1 -n 20' for the reason"_s.arg(unit));
}

QString dropInPath(const config::Instance &instance, const drivers::SystemdDropIn &dropIn)
{
    return u"/etc/systemd/system/%1.d/%2%3"_s.arg(instance.systemdUnitName(),
        dropIn.installedNamePrefix, QFileInfo(dropIn.pathInClustdRepository).fileName());
}

} // namespace

bool hasSystemUnit(const config::Instance &instance)
{
    // Detect systemd in the same way as sd_booted(3).
    return ::geteuid() == 0 && QFileInfo(u"/run/systemd/system"_s).isDir()
        && systemctl({u"cat"_s, instance.systemdUnitName()}).has_value();
}

bool isDropInOutdated(const config::Instance &instance, const drivers::SystemdDropIn &dropIn)
{
    const QByteArray installed = readFileOrEmpty(dropInPath(instance, dropIn));
    return dropIn.outdatedChecksums.contains(
        QCryptographicHash::hash(installed, QCryptographicHash::Sha256).toHex());
}

Result<void> installDropIn(const config::Instance &instance, const drivers::SystemdDropIn &dropIn)
{
    const QString unit = instance.systemdUnitName();
    const QString granted
        = systemctl({u"show"_s, u"-P"_s, u"CapabilityBoundingSet"_s, unit}).value_or(QString());
    const auto isGranted
        = [&granted](const QString &capability) { return granted.contains(capability); };
    const QString path = dropInPath(instance, dropIn);
    const bool isMissing = dropIn.isAlwaysNeeded && !QFileInfo::exists(path);
    if (!isMissing && !isDropInOutdated(instance, dropIn) && !dropIn.requiredCapabilities.isEmpty()
        && std::ranges::all_of(dropIn.requiredCapabilities, isGranted))
        return {};
    // If the drop-in is a symbolic link, replace the link instead of writing to its target.
    // Administrators disable a drop-in by linking it to /dev/null.
    (void)QDir().mkpath(QFileInfo(path).path());
    const Result<void> written
        = replaceFile(path, dropIn.content, {.mode = 0666, .inherit = Inherit::Mode});
    if (!written)
        return fail(ErrorCode::System, path, written.error().what,
            u"the drivers need this drop-in: copy %1 there"_s.arg(dropIn.pathInClustdRepository));
    return runSystemctlForUnit(unit, {u"daemon-reload"_s});
}

Result<void> disableUnits(const QStringList &units, const QString &directory)
{
    // Remember the units that are links to files outside systemd's directories. `systemctl disable`
    // removes these links, so they must be created again.
    QStringList linked;
    for (const QString &unit : units) {
        const QFileInfo file(directory + u'/' + unit);
        if (file.isSymLink() && !file.symLinkTarget().contains(u"/systemd/system/"_s))
            linked += file.symLinkTarget();
    }
    auto done = systemctl(QStringList{u"disable"_s} + units);
    if (done && !linked.isEmpty())
        done = systemctl(QStringList{u"link"_s} + linked);
    return done ? Result<void>() : fail(done.error());
}

Result<void> disableAndStopClustdUnit(const config::Instance &instance)
{
    return runSystemctlForUnit(instance.systemdUnitName(),
        {u"disable"_s, u"--quiet"_s, u"--now"_s, instance.systemdUnitName()});
}

Result<void> enableAndStartClustdUnit(const config::Instance &instance, RestartIfRunning restart)
{
    const QString unit = instance.systemdUnitName();
    if (Result<void> enabled = runSystemctlForUnit(unit, {u"enable"_s, u"--quiet"_s, unit});
        !enabled)
        return enabled;
    return runSystemctlForUnit(
        unit, {restart == RestartIfRunning::Yes ? u"restart"_s : u"start"_s, unit});
}

} // namespace clustd::provisioning
