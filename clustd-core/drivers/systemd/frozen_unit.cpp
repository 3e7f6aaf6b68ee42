#include "drivers/systemd/frozen_unit.h"

#include "drivers/processes/control_group.h"
#include "drivers/processes/driver_cgroup.h"
#include "guard/process_scan.h"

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
    if (::mkdir(m_childGroup.constData(), 0755) != 0 || !moveAllProcesses(m_unitGroup, m_childGroup)
        || !setCgroupFrozen(m_childGroup, true))
        return fail(ErrorCode::System, {},
            errnoText(u"cannot move the processes to "_s + QFile::decodeName(m_childGroup), errno));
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
    killControlGroup(m_unitGroup);
    // If the child outlived its processes, the guard would take the next run for a suspended one.
    setCgroupFrozen(m_childGroup, false);
}

void FrozenUnit::admitCommands() const
{
    setCgroupFrozen(m_unitGroup, false);
}

} // namespace clustd::drivers
