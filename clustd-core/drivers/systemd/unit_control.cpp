#include "drivers/systemd/unit_control.h"

#include "drivers/processes/control_group.h"
#include "drivers/processes/process_table.h"
#include "drivers/systemd/clean_up.h"
#include "drivers/systemd/shutdown_order.h"
#include "drivers/systemd/unit_names.h"
#include "guard/cgroup_kill.h"

#include <QDBusVariant>

#include <algorithm>
#include <csignal>
#include <utility>

#include <unistd.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using unit_rules::KillScope;
using unit_rules::kReplyTimeout;

namespace {

void forwardReply(const QDBusMessage &reply, const UnitControl::Replied &then)
{
    const QString name = reply.errorName();
    if (reply.type() != QDBusMessage::ErrorMessage)
        return then(RequestStatus::Succeeded, {});
    if (name.endsWith(u"NoReply"))
        return then(RequestStatus::Lost, {});
    const bool isDenied
        = name.endsWith(u"AccessDenied") || name.endsWith(u"InteractiveAuthorizationRequired");
    then(RequestStatus::Failed,
        u"systemd refused the request: %1%2"_s.arg(reply.errorMessage(),
            isDenied
                ? u" (run clustd as root, or allow its user org.freedesktop.systemd1.manage-units)"_s
                : QString()));
}

unit_rules::Activity activityOf(const UnitState &unit)
{
    using unit_rules::Activity;
    if (unit.isUp())
        return Activity::Up;
    if (unit.isDown())
        return Activity::Down;
    if (unit.isToBeRestarted())
        return Activity::AwaitingRestart;
    const QString phase = unit.text(u"SubState"_s);
    if (unit.text(u"ActiveState"_s) == u"activating")
        return phase == u"condition" ? Activity::TestingCondition : Activity::Activating;
    return phase == u"stop" ? Activity::RunningStopCommand : Activity::Deactivating;
}

} // namespace

UnitControl::UnitControl(SystemdBus &bus, const QString &unit, bool isOfUser)
    : m_bus(bus)
    , m_configuredName(unit)
    , m_units(unitsToStop(unit, isOfUser))
{
    m_bus.follow(m_units.units);
}

bool UnitControl::hasProcesses() const
{
    return std::ranges::any_of(m_units.groups, isControlGroupUsed);
}

void UnitControl::query(bool needsJobType, const Queried &then)
{
    askUnits(m_bus, m_units.units, true, kReplyTimeout,
        [this, needsJobType, then, askedAt = ticksNow()](
            const std::optional<QList<UnitState>> &states) {
            if (!states)
                return then({}, {});
            recordCleanUps(*states, askedAt);
            if (needsJobType && !states->first().isUp() && !states->first().job().isEmpty())
                return queryJobType(*states, then);
            then(*states, snapshotOf(*states));
        });
}

void UnitControl::recordCleanUps(const QList<UnitState> &states, quint64 askedAt)
{
    if (askedAt < m_cleanUpsAskedAt)
        return;
    m_cleanUpsAskedAt = askedAt;
    m_cleanUps.clear();
    for (const UnitState &unit : states) {
        if (unit.isCleaningUp())
            m_cleanUps[unit.controlGroup(m_units.isOfUser)]
                = unit.properties().value(u"ControlPID"_s).toInt();
    }
}

void UnitControl::queryJobType(const QList<UnitState> &states, const Queried &then)
{
    m_bus.call(states.first().job(), u"org.freedesktop.DBus.Properties"_s, u"Get"_s,
        {u"org.freedesktop.systemd1.Job"_s, u"JobType"_s}, kReplyTimeout,
        [this, states, then](const QDBusMessage &reply) {
            // If the job has ended meanwhile, its signal causes the next query.
            if (reply.type() == QDBusMessage::ErrorMessage)
                return then({}, {});
            const QString type
                = reply.arguments().value(0).value<QDBusVariant>().variant().toString();
            unit_rules::Snapshot snapshot = snapshotOf(states);
            if (type == u"restart" || type == u"start")
                snapshot.units.front().job = unit_rules::Job::Start;
            then(states, snapshot);
        });
}

unit_rules::Snapshot UnitControl::snapshotOf(const QList<UnitState> &states) const
{
    using unit_rules::Job;
    unit_rules::Snapshot snapshot;
    for (const UnitState &unit : states)
        snapshot.units.push_back({activityOf(unit), unit.job().isEmpty() ? Job::None : Job::Other,
            unit.hasFailedToStop()});
    snapshot.restarts = states.first().properties().value(u"NRestarts"_s).toULongLong();
    snapshot.hadProcesses = hasProcesses();
    return snapshot;
}

void UnitControl::refresh(Duration timeout)
{
    if (const std::optional<UnitState> unit = readUnit(m_bus, last(), timeout))
        m_states.first() = *unit;
}

bool UnitControl::learn(const QList<UnitState> &states, bool isCleanUpDispensable)
{
    const UnitsToStop before = m_units;
    m_previous = last();
    m_states = states;
    if (const QStringList names = last().names(); !names.isEmpty())
        m_units.units = names;
    m_bus.follow(m_units.units);
    m_wasCleanUpDispensable = isCleanUpDispensable;
    if (isCleanUpDispensable)
        m_units.cleanUpSince = 0;
    for (const UnitState &unit : states) {
        const QByteArray group = unit.controlGroup(m_units.isOfUser);
        if (!group.isEmpty() && !m_units.groups.contains(group))
            m_units.groups += group;
        // ExecStopPost= begins only after the main process has ended.
        if (hasEssentialCleanUp(unit, isCleanUpDispensable)) {
            m_units.mainProcess = unit.properties().value(u"MainPID"_s).toInt();
            m_units.cleanUpSince = std::max(
                m_units.cleanUpSince, DriverProcesses::startTicks(m_units.mainProcess) + 1);
        }
    }
    // A unit that had failed before this process began was fenced, however it ends.
    if (m_units.endsBy == EndsBy::Either && (last().isUp() || !last().remainsAfterExit()))
        m_units.endsBy
            = last().remainsAfterExit() && !hasProcesses() ? EndsBy::ItsStop : EndsBy::Kill;
    return m_units != before;
}

void UnitControl::learnAnew(const QList<UnitState> &states, bool isCleanUpDispensable)
{
    m_units = unitsToStop(m_configuredName, m_units.isOfUser);
    learn(states, isCleanUpDispensable);
}

/// Only the end of a FUSE client releases the processes that wait for it. The fence cannot kill the
/// whole cgroup of a mount unit, because umount(8) runs there too.
bool UnitControl::updateMountClients()
{
    if (!isMountUnit(m_configuredName) || !last().isUp())
        return false;
    QList<FoundProcess> clients;
    for (const pid_t pid : controlGroupMembers(last().controlGroup(m_units.isOfUser)))
        clients += {pid, 0, DriverProcesses::startTicks(pid), {}};
    m_mountClients.swap(clients);
    return !std::ranges::equal(clients, m_mountClients, {}, &FoundProcess::pid, &FoundProcess::pid);
}

void UnitControl::start(RunOn runOn, Duration timeout, const Replied &then)
{
    const QString unit = m_units.units.first();
    // clustd counts restarts itself (`restarts`), so earlier ones must not make systemd refuse.
    m_bus.callManager(u"ResetFailedUnit"_s, {unit}, kReplyTimeout);
    // Persistent=true would make up for the runs that were made on other machines meanwhile.
    if (unit.endsWith(u".timer") && runOn != RunOn::All)
        m_bus.callManager(u"CleanUnit"_s, {unit, QStringList{u"state"_s}}, kReplyTimeout);
    m_bus.callManager(u"StartUnit"_s, {unit, u"replace"_s}, timeout + kReplyTimeout,
        [then](const QDBusMessage &reply) { forwardReply(reply, then); });
}

void UnitControl::stop(const Replied &then)
{
    releaseShutdownOrder(m_bus, m_units.orderingSlice);
    for (const QString &unit : std::as_const(m_units.units))
        m_bus.callManager(
            u"StopUnit"_s, {unit, u"replace"_s}, kReplyTimeout, [then](const QDBusMessage &reply) {
                // A unit that is not loaded does not run.
                if (reply.errorName().endsWith(u"NoSuchUnit"))
                    return then(RequestStatus::Succeeded, {});
                forwardReply(reply, then);
            });
}

void UnitControl::terminateProcesses() const
{
    for (const QByteArray &group : m_units.groups)
        signalControlGroup(group, SIGTERM);
}

void UnitControl::stopAndKill(KillScope scope)
{
    const QStringList units = m_bus.isReady() ? m_units.units : QStringList();
    // The stop comes first, because Restart= does not apply to a unit that has a stop job.
    for (const QString &unit : units)
        m_bus.callManager(u"StopUnit"_s, {unit, u"replace"_s}, kReplyTimeout);
    // G15: a cgroup can no longer be frozen once systemd has begun to kill it.
    killProcesses(scope);
    if (m_units.endsBy == EndsBy::ItsStop || (scope != KillScope::Everything && sparesCleanUp()))
        return;
    for (const QString &unit : units)
        m_bus.callManager(u"KillUnit"_s, {unit, u"all"_s, SIGKILL}, kReplyTimeout);
}

void UnitControl::killProcesses(KillScope scope) const
{
    if (scope == KillScope::Nothing)
        return;
    const quint64 sparedSince = scope == KillScope::Service && sparesCleanUp()
        ? std::max(m_units.cleanUpSince, m_cleanUpsAskedAt)
        : 0;
    for (const QByteArray &group : m_units.groups)
        killControlGroup(group, {sparedSince, m_cleanUps.value(group)});
}

/// Whether SIGKILL must not reach the unit's ExecStopPost=, which may remove what the next master
/// needs. Without the privilege to kill the processes itself, the driver depends on KillUnit.
bool UnitControl::sparesCleanUp() const
{
    return m_units.cleanUpSince != 0 && !m_units.groups.isEmpty()
        && (::geteuid() == 0 || m_units.isOfUser);
}

void UnitControl::resetKilledUnits(bool hasDriverKilled)
{
    if (m_units.endsBy != EndsBy::Kill || !m_bus.isReady())
        return;
    for (const UnitState &unit : std::as_const(m_states)) {
        const bool wasKilled = unit.text(u"Result"_s) == u"signal"
            && unit.properties().value(u"ExecMainStatus"_s).toInt() == SIGKILL;
        if (unit.text(u"ActiveState"_s) == u"failed" && (hasDriverKilled || wasKilled))
            m_bus.callManager(u"ResetFailedUnit"_s, {unit.unit()}, kReplyTimeout);
    }
}

} // namespace clustd::drivers
