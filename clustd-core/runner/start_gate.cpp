#include "runner/start_gate.h"

#include "drivers/systemd/gate_drop_in.h"
#include "util/descriptor.h"
#include "util/log_categories.h"
#include "util/run_to_end.h"

#include <QFile>

#include <cerrno>
#include <utility>

#include <fcntl.h>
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
    const auto changes = drivers::findGateChanges(startPermitOf(setup.instance), units);
    if (!changes)
        return fail(changes.error());
    if (!changes->needsReload)
        return {};
    const auto variable = [](const char *name, const QStringList &words) {
        return u"--setenv=%1=%2"_s.arg(QLatin1StringView(name), words.join(u' '));
    };
    const ProgramResult result
        = runToEnd({u"systemd-run"_s, u"--quiet"_s, u"--collect"_s, u"--no-ask-password"_s,
                       u"--service-type=oneshot"_s, u"--property=DefaultDependencies=no"_s,
                       u"--property=SyslogIdentifier=clustd-gate"_s,
                       variable(kGatedUnitsVariable, units.gated),
                       variable(kUngatedUnitsVariable, units.ungated), setup.installer, u"gate"_s,
                       u"install"_s, u"--instance="_s + setup.instance.name()},
            {.timeout = kGateInstallerTimeout, .mergesErrorOutput = true});
    if (result.hasSucceeded())
        return {};
    return fail(ErrorCode::System, {},
        u"'clustd gate install' failed: %1%2"_s.arg(
            result.failure, QString::fromUtf8(result.output).simplified()),
        u"see 'journalctl -t clustd-gate', then run 'clustd reload'"_s);
}

} // namespace

QString startPermitOf(const config::Instance &instance)
{
    return drivers::startPermitIn(instance.runtimeFolder());
}

bool setStartPermit(const QString &permit, bool isPresent)
{
    const QByteArray path = QFile::encodeName(permit);
    if ((::access(path.constData(), F_OK) == 0) == isPresent)
        return true;
    if (!isPresent)
        return ::unlink(path.constData()) == 0 || errno == ENOENT;
    return Descriptor(::open(path.constData(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644))
        .isOpen();
}

void StartGate::begin(const Setup &setup, const Drivers &drivers)
{
    m_setup = setup;
    m_drivers = drivers;
    m_permit = startPermitOf(setup.instance);
    m_worker.setMaxThreadCount(1);
    m_worker.setExpiryTimeout(0);
    updatePermit();
    updateDropIns();
    m_worker.waitForDone(kFirstGateUpdateWaitMs);
}

void StartGate::step(GateEvent event)
{
    m_rules.step(event);
    updatePermit();
}

void StartGate::updatePermit()
{
    const bool hasFailed = !m_permit.isEmpty() && !setStartPermit(m_permit, m_rules.isOpen());
    if (std::exchange(m_hasFailed, hasFailed) || !hasFailed)
        return;
    const QString why = errnoText(m_permit, errno);
    qCWarning(lcDrivers).noquote() << "cannot update the start permit of systemd units:" << why;
}

void StartGate::reconfigure(const Drivers &drivers, const std::function<void(const Drivers &)> &use)
{
    m_drivers = drivers;
    m_afterUpdate = {};
    Drivers startable = drivers;
    const auto isBlocked = [this](const drivers::DriverConfig &driver) {
        return drivers::isBlockedByOutdatedGate(m_permit, drivers::configuredUnitsOf({driver}));
    };
    if (!m_setup.installer.isEmpty() && std::erase_if(startable, isBlocked) > 0)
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
