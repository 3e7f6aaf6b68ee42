#include "commands/doctor_checks.h"

#include <QFile>
#include <QRegularExpression>

#include <sched.h>
#include <sys/resource.h>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;

namespace {

QString readProcFsFile(pid_t pid, const QString &name)
{
    QFile file(u"/proc/%1/%2"_s.arg(pid).arg(name));
    return file.open(QIODevice::ReadOnly) ? QString::fromLocal8Bit(file.readAll()) : QString();
}

/// Returns the pid of the child process named @p name, or 0 if there is none. Only the children
/// that the main thread of @p parent has started are searched.
pid_t findChildProcessByName(pid_t parent, const QString &name)
{
    const QStringList children
        = readProcFsFile(parent, u"task/%1/children"_s.arg(parent)).split(u' ', Qt::SkipEmptyParts);
    for (const QString &child : children) {
        if (readProcFsFile(child.toInt(), u"comm"_s).trimmed() == name)
            return child.toInt();
    }
    return 0;
}

} // namespace

Finding examinePriorities(pid_t guard)
{
    static const QRegularExpression hasLockedPages(u"VmLck:\\s*[1-9]"_s);
    const pid_t runner = findChildProcessByName(guard, u"clustd-runner"_s);
    const std::pair<QString, pid_t> processes[] = {{u"guard"_s, guard}, {u"runner"_s, runner},
        {u"daemon"_s, findChildProcessByName(runner, u"clustd"_s)}};
    QStringList parts;
    bool isProtected = true;
    for (const auto &[name, pid] : processes) {
        const int policy = pid == 0 ? -1 : ::sched_getscheduler(pid);
        if (policy < 0)
            continue;
        const bool isRealtime = (policy & ~SCHED_RESET_ON_FORK) == SCHED_RR;
        const int nice = ::getpriority(PRIO_PROCESS, id_t(pid));
        const bool isLocked = readProcFsFile(pid, u"status"_s).contains(hasLockedPages);
        parts += u"%1: %2, memory %3"_s.arg(name,
            isRealtime ? u"real-time"_s : u"nice %1"_s.arg(nice),
            isLocked ? u"locked"_s : u"not locked"_s);
        isProtected = isProtected && (isRealtime || nice < 0) && isLocked;
    }
    return {u"priority"_s, isProtected ? Health::Ok : Health::Warning, parts.join(u"; "_s),
        isProtected ? QString()
                    : u"a busy or swapping host may cause a failover. The packaged unit sets "
                      u"LimitNICE=-20 and LimitMEMLOCK=infinity; if clustd runs under it, the "
                      u"container or its host must allow these limits"_s};
}

} // namespace clustd::daemon
