#include "drivers/systemd/frozen_unit.h"

#include "drivers/processes/control_group.h"
#include "drivers/processes/driver_cgroup.h"
#include "guard/cgroup_kill.h"

#include <QDir>
#include <QFile>

#include <cerrno>

#include <sys/stat.h>
#include <unistd.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Returns false if a process has stayed behind.
bool moveAllProcesses(const QByteArray &from, const QByteArray &to)
{
    QFile target(QFile::decodeName(to + "/cgroup.procs"));
    if (!target.open(QIODevice::WriteOnly | QIODevice::ExistingOnly | QIODevice::Unbuffered))
        return false;
    for (const pid_t pid : controlGroupMembers(from))
        target.write(QByteArray::number(pid));
    return controlGroupMembers(from).isEmpty();
}

} // namespace

FrozenUnit::FrozenUnit(const QByteArray &unitGroup)
    : m_unitGroup(unitGroup)
    , m_childGroup(unitGroup + '/' + guard::kFrozenChildCgroup)
{
}

Result<void> FrozenUnit::hold()
{
    ::rmdir(m_childGroup.constData());
    if (!QDir(QFile::decodeName(m_unitGroup)).isEmpty(QDir::Dirs | QDir::NoDotAndDotDot))
        return fail(ErrorCode::System, {}, u"the unit has nested control groups"_s);
    // The child's own freezer is set last, because it tells the guard that no process is outside.
    errno = 0;
    if (::mkdir(m_childGroup.constData(), 0755) != 0 || !moveAllProcesses(m_unitGroup, m_childGroup)
        || !setCgroupFrozen(m_childGroup, true)) {
        // The kernel reports no error when it leaves a main thread behind that has ended.
        const int error = errno;
        const QString what = u"cannot move the processes to "_s + QFile::decodeName(m_childGroup);
        return fail(ErrorCode::System, {}, error == 0 ? what : errnoText(what, error));
    }
    m_processCount = controlGroupMembers(m_childGroup).size();
    return {};
}

Result<void> FrozenUnit::verify() const
{
    if (controlGroupMembers(m_childGroup).size() < m_processCount)
        return fail(ErrorCode::System, {}, u"another program killed a process of the unit"_s);
    if (!controlGroupMembers(m_unitGroup).isEmpty())
        admitCommands();
    return {};
}

void FrozenUnit::release() const
{
    setCgroupFrozen(m_unitGroup, true);
    setCgroupFrozen(m_childGroup, false);
    moveAllProcesses(m_childGroup, m_unitGroup);
    ::rmdir(m_childGroup.constData());
}

void FrozenUnit::kill() const
{
    // This also thaws the child. If it stayed frozen, the guard would take the unit's next run for
    // a suspended one.
    killControlGroup(m_childGroup);
    killControlGroup(m_unitGroup);
}

void FrozenUnit::admitCommands() const
{
    setCgroupFrozen(m_unitGroup, false);
}

} // namespace clustd::drivers
