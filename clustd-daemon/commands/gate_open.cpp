#include "commands/gate_open.h"

#include "commands/control_session.h"
#include "config/config_loader.h"
#include "output.h"
#include "provisioning/start_gates.h"
#include "runner/start_gate.h"
#include "util/replace_file.h"

#include <QDir>
#include <QFileInfo>

#include <sys/stat.h>
#include <unistd.h>

namespace clustd::daemon {
namespace {

using namespace Qt::Literals::StringLiterals;

/// The state of a clustd that does not control the service on this machine.
struct IdleClustd
{
    bool isPaused = false; ///< Otherwise it is stopped.
    bool isMaster = false;
    QString master = {}; ///< Empty if there is none, or if it is unknown.
    bool isDisabled = false;
};

Result<IdleClustd> requireIdleClustd(const config::Instance &instance)
{
    const QString unit = instance.systemdUnitName();
    // The configuration may be the reason why clustd does not start.
    const auto session = ControlSession::toOwn(config::loadConfig(instance.file()).asFarAsRead);
    const auto status
        = session ? (*session)->status() : Result<control::ClusterStatus>(fail(session.error()));
    if (status && status->paused)
        return IdleClustd{.isPaused = true,
            .isMaster = status->master == status->self,
            .master = status->master.value_or(QString())};
    if (status)
        return fail(ErrorCode::Refused, u"gate open"_s,
            u"clustd is running here, and would stop the service again"_s,
            u"run 'clustd%1 pause' or 'systemctl stop %2' first"_s.arg(instance.option(), unit));
    const auto shown = drivers::showUnits({unit});
    if (!shown)
        return fail(shown.error());
    const QString state = shown->first().value(u"ActiveState"_s);
    if (state != u"inactive" && state != u"failed")
        return fail(ErrorCode::Refused, u"gate open"_s,
            u"%1 is %2, but the daemon does not respond"_s.arg(unit, state),
            u"run 'systemctl stop %1' first"_s.arg(unit));
    const QString fileState = shown->first().value(u"UnitFileState"_s);
    return IdleClustd{.isDisabled = fileState == u"disabled" || fileState == u"masked"};
}

Result<void> writeManualPermit(const QString &permit)
{
    // Other users must be able to reach the sockets that clustd creates in these directories.
    const mode_t previousMask = ::umask(022);
    static_cast<void>(QDir().mkpath(QFileInfo(permit).path()));
    ::umask(previousMask);
    return replaceFile(permit, "manual\n", {.mode = 0644});
}

QString describeOpenGate(const config::Instance &instance, const IdleClustd &clustd)
{
    if (clustd.isPaused)
        return u"the gate closes when the pause ends, and clustd then kills the service here"_s;
    if (clustd.isDisabled)
        return u"clustd is disabled, so the gate stays open, even after a reboot, until clustd "
               u"starts again; start it here first, before the other machines take over"_s;
    return u"the gate closes at a reboot, or when clustd starts successfully; start it here first, "
           u"before the other machines take over. To keep the gate open "
           u"after a reboot, run 'systemctl disable %1' and repeat this command"_s.arg(
               instance.systemdUnitName());
}

} // namespace

Result<void> openGateByHand(const config::Instance &instance)
{
    const QList<config::Instance> withGates = provisioning::instancesWithStartGates();
    if (!withGates.contains(instance)) {
        if (!withGates.isEmpty() && !QFileInfo::exists(instance.file()))
            return fail(ErrorCode::Usage, instance.file(), u"does not exist"_s,
                u"name the instance, as in 'clustd%1 gate open'"_s.arg(withGates.first().option()));
        printNote(u"no unit of this instance has a start gate, so there is nothing to open"_s);
        return {};
    }
    if (::geteuid() != 0)
        return fail(ErrorCode::Refused, u"gate open"_s, u"needs root"_s, u"run it with sudo"_s);
    Result<IdleClustd> clustd = requireIdleClustd(instance);
    if (!clustd)
        return fail(clustd.error());
    if (clustd->isMaster) {
        printNote(u"this machine is master, so its gate is open already"_s);
        return {};
    }
    const QString permit = runner::startPermitOf(instance);
    if (Result<void> written = writeManualPermit(permit); !written)
        return written;
    // clustd may have started or resumed, and closed the gate, just before the permit was written.
    clustd = requireIdleClustd(instance);
    if (!clustd) {
        if (runner::isManualPermit(permit))
            runner::changeStartPermit(permit, runner::PermitAction::Delete);
        return fail(clustd.error());
    }
    printNote(u"systemd can now start %1 on this machine"_s.arg(
        drivers::unitsGatedBy(permit, drivers::installedGates()).join(u", "_s)));
    printNote(clustd->master.isEmpty()
            ? u"make sure that the service runs nowhere else, or a start causes split brain"_s
            : u"%1 is master: stop the service there first, or a start causes split brain"_s.arg(
                clustd->master));
    // A reboot deletes the permit, and a disabled clustd would never create it again.
    if (clustd->isDisabled) {
        if (Result<void> removed = provisioning::removeStartGates(
                instance, provisioning::GateRemoval::HandBack, printNote);
            !removed)
            return removed;
    }
    printNote(describeOpenGate(instance, *clustd));
    return {};
}

} // namespace clustd::daemon
