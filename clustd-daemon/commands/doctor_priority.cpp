#include "commands/doctor_checks.h"
#include "process_tree.h"
#include "util/read_file.h"

#include <QRegularExpression>

#include <sched.h>
#include <sys/resource.h>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;

Finding examinePriorities(pid_t guard)
{
    static const QRegularExpression hasLockedPages(u"VmLck:\\s*[1-9]"_s);
    const pid_t runner = childOf(guard, "clustd-runner");
    const std::pair<QString, pid_t> processes[]
        = {{u"guard"_s, guard}, {u"runner"_s, runner}, {u"daemon"_s, childOf(runner, "clustd")}};
    QStringList parts;
    bool isProtected = true;
    for (const auto &[name, pid] : processes) {
        const int policy = pid == 0 ? -1 : ::sched_getscheduler(pid);
        if (policy < 0)
            continue;
        const bool isRealtime = (policy & ~SCHED_RESET_ON_FORK) == SCHED_RR;
        const int nice = ::getpriority(PRIO_PROCESS, id_t(pid));
        const bool isLocked
            = QString::fromUtf8(readProcFile(pid, "status")).contains(hasLockedPages);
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
