#include "runner/start_gate.h"

#include "config/config_loader.h"
#include "drivers/systemd/gate_drop_in.h"
#include "util/descriptor.h"
#include "util/log_categories.h"
#include "util/read_file.h"
#include "util/run_to_end.h"

#include <QFile>
#include <QFileInfo>

#include <cerrno>
#include <utility>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace clustd::runner {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Less than WatchdogSec= of clustd's unit, which keeps counting while a runner is replaced.
constexpr int kFirstGateUpdateWaitMs = 3000;
constexpr std::chrono::seconds kGateInstallerTimeout{30};

Result<void> runGateInstallerIfNeeded(
    const StartGate::Setup &setup, const drivers::ConfiguredUnits &units)
{
    const auto changes = drivers::findGateChanges(
        startPermitOf(setup.instance), units, unitsOfOtherInstances(setup.instance));
    if (!changes)
        return fail(changes.error());
    if (!changes->needsReload && changes->toCopy.isEmpty())
        return {};
    const auto variable = [](const char *name, const QStringList &words) {
        return u"--setenv=%1=%2"_s.arg(QLatin1StringView(name), words.join(u' '));
    };
    // systemd-run does not pass on the messages of the unit.
    const QString messageFile = setup.instance.runtimeFolder() + u"/gate-install.log"_s;
    QFile::remove(messageFile);
    const ProgramResult result
        = runToEnd({u"systemd-run"_s, u"--quiet"_s, u"--collect"_s, u"--no-ask-password"_s,
                       u"--service-type=oneshot"_s, u"--property=DefaultDependencies=no"_s,
                       u"--property=StandardError=append:"_s + messageFile,
                       variable(kGatedUnitsVariable, units.gated),
                       variable(kUngatedUnitsVariable, units.ungated), setup.installer, u"gate"_s,
                       u"install"_s, u"--instance="_s + setup.instance.name()},
            {.timeout = kGateInstallerTimeout, .mergesErrorOutput = true});
    const QString messages
        = QString::fromUtf8(result.output + readFileOrEmpty(messageFile)).simplified();
    if (!result.hasSucceeded())
        return fail(ErrorCode::System, {},
            u"'clustd gate install' failed: %1 %2"_s.arg(result.failure, messages).simplified(),
            u"fix the cause, then run 'clustd%1 reload'"_s.arg(setup.instance.option()));
    if (!messages.isEmpty())
        qCInfo(lcDrivers).noquote() << "start gates updated:" << messages;
    return {};
}

} // namespace

QString startPermitOf(const config::Instance &instance)
{
    return drivers::startPermitIn(instance.runtimeFolder());
}

bool isManualPermit(const QString &permit)
{
    return QFileInfo(permit).size() > 0;
}

bool changeStartPermit(const QString &permit, PermitAction action)
{
    const QByteArray path = QFile::encodeName(permit);
    struct stat file = {};
    const bool exists = ::stat(path.constData(), &file) == 0;
    const bool isManual = exists && file.st_size > 0;
    if (action == PermitAction::Create)
        return (exists && !isManual)
            || Descriptor(::open(path.constData(),
                              O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0644))
                   .isOpen();
    if (!exists || (isManual && action == PermitAction::DeleteUnlessManual))
        return true;
    return ::unlink(path.constData()) == 0 || errno == ENOENT;
}

QStringList unitsOfOtherInstances(const config::Instance &instance)
{
    QStringList names;
    for (const config::Config &other : config::otherInstanceConfigs(instance.file())) {
        const drivers::ConfiguredUnits units = drivers::configuredUnitsOf(other.drivers);
        names += units.gated + units.ungated;
    }
    return names;
}

void StartGate::begin(const Setup &setup, const Drivers &drivers)
{
    m_setup = setup;
    m_drivers = drivers;
    m_permit = startPermitOf(setup.instance);
    step(GateEvent::Refresh);
    updateDropIns();
    m_worker.waitForDone(QDeadlineTimer(kFirstGateUpdateWaitMs));
}

void StartGate::step(GateEvent event)
{
    const PermitAction action = m_rules.step(event);
    const bool hasFailed = !m_permit.isEmpty() && !changeStartPermit(m_permit, action);
    if (std::exchange(m_hasFailed, hasFailed) || !hasFailed)
        return;
    const QString why = errnoText(m_permit, errno);
    qCWarning(lcDrivers).noquote() << "cannot update the start permit of systemd units:" << why;
}

void StartGate::reconfigure(const Drivers &drivers, const std::function<void(const Drivers &)> &use)
{
    m_drivers = drivers;
    // An update in progress may have deleted a drop-in that systemd still has loaded.
    const QStringList stillBlocked = m_afterUpdate ? m_blockedDrivers : QStringList();
    m_afterUpdate = {};
    m_blockedDrivers.clear();
    Drivers startable;
    for (const drivers::DriverConfig &driver : drivers) {
        if (!m_setup.installer.isEmpty()
            && (stillBlocked.contains(driver.name)
                || drivers::isBlockedByOutdatedGate(
                    m_permit, drivers::configuredUnitsOf({driver}))))
            m_blockedDrivers += driver.name;
        else
            startable.push_back(driver);
    }
    if (!m_blockedDrivers.isEmpty())
        m_afterUpdate = [this, use] { use(m_drivers); };
    use(startable);
    updateDropIns();
}

void StartGate::updateDropIns()
{
    if (m_setup.installer.isEmpty())
        return;
    const drivers::ConfiguredUnits units = drivers::configuredUnitsOf(m_drivers);
    m_worker.clear(); // This update supersedes those that have not begun.
    m_worker.start([this, units, number = ++m_updates] {
        if (const Result<void> done = runGateInstallerIfNeeded(m_setup, units); !done)
            qCWarning(lcDrivers).noquote()
                << "cannot update the start gates:" << done.error().text();
        QMetaObject::invokeMethod(
            this,
            [this, number] {
                if (number == m_updates && m_afterUpdate)
                    std::exchange(m_afterUpdate, {})();
            },
            Qt::QueuedConnection);
    });
}

} // namespace clustd::runner
