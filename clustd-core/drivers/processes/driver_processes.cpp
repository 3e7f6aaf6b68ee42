#include "drivers/processes/driver_processes.h"

#include "drivers/processes/check_processes.h"
#include "drivers/processes/exiting_processes.h"
#include "drivers/processes/process_table.h"
#include "drivers/processes/strays.h"
#include "guard/limit_mark.h"

#include <QFile>
#include <QSet>

#include <cerrno>
#include <csignal>
#include <vector>

#include <sys/syscall.h>
#include <unistd.h>

namespace clustd::drivers {
namespace {

using namespace Qt::Literals::StringLiterals;

constexpr qsizetype kNamedAtMost = 5;

/// Whether @p wanted holds for the process or one that it descends from. @p known remembers.
template <typename Wanted>
bool holdsUpwards(pid_t pid, const Processes &all, QHash<pid_t, bool> &known, const Wanted &wanted)
{
    std::vector<pid_t> path;
    bool holds = false;
    for (pid_t at = pid; at > 0;) {
        const auto before = known.constFind(at);
        if (before != known.constEnd()) {
            holds = *before;
            break;
        }
        const auto process = all.constFind(at);
        if (process == all.constEnd())
            break;
        path.push_back(at);
        // Entered at once: processes that come and go during the reading may seem to be a ring.
        known.insert(at, false);
        if (wanted(*process)) {
            holds = true;
            break;
        }
        at = process->parent;
    }
    for (const pid_t passed : path)
        known[passed] = holds;
    return holds;
}

} // namespace

QString toText(const QList<FoundProcess> &processes)
{
    QStringList names;
    for (const FoundProcess &process : processes.first(std::min(processes.size(), kNamedAtMost)))
        names += u"%1 (pid %2)"_s.arg(process.name).arg(process.pid);
    if (processes.size() > kNamedAtMost)
        names += u"%1 more"_s.arg(processes.size() - kNamedAtMost);
    return names.join(u", "_s);
}

DriverProcesses::DriverProcesses(
    const ProcessScope &scope, const QString &driver, DriverCgroup cgroup)
    : m_mark(QByteArray(kMarkName) + '=' + scope.mark(driver))
    , m_limitMark(guard::limitMarkFor(m_mark.toStdString()))
    , m_place(QFile::encodeName(scope.place))
    , m_cgroup(std::move(cgroup))
{
}

void DriverProcesses::noteSession(pid_t leader)
{
    if (const std::optional<Process> process = readProcess(leader)) {
        m_sessions.insert(leader, process->startTicks);
        // A child that has not run since the fork has no session, cgroup or mark of its own yet.
        m_seen.insert(leader, process->startTicks);
    }
}

void DriverProcesses::forgetSession(pid_t leader)
{
    if (leader > 0 && ::kill(-leader, 0) != 0 && errno == ESRCH) {
        m_sessions.remove(leader);
        m_seen.remove(leader);
    }
}

struct DriverProcesses::Snapshot
{
    Processes all;
    QSet<pid_t> members; ///< Of the cgroup
    bool isComplete = true;
    pid_t self = ::getpid();
};

/// Orphans come to this process, so no process of this driver is in the tree of another driver.
DriverProcesses::Snapshot DriverProcesses::readOwnTrees(bool omitsMembers) const
{
    const auto isOfOtherDriver = [this](pid_t child) {
        const guard::LimitMark mark = guard::readDriverLimitMark(child);
        return mark != 0 && mark != m_limitMark;
    };
    const QList<pid_t> list = m_cgroup.members();
    const QSet<pid_t> members(list.begin(), list.end());
    // Beside a crowd of members, reading all other processes is faster than reading their children.
    const auto all
        = omitsMembers && members.size() > kCrowdMin ? allProcessIds() : std::vector<pid_t>();
    if (!all.empty() && std::ssize(all) < 2 * members.size()) {
        Snapshot others{{}, members};
        for (const pid_t pid : all) {
            if (const auto process = members.contains(pid) ? std::nullopt : readProcess(pid))
                others.all.insert(pid, *process);
        }
        others.isComplete = others.all.contains(others.self);
        return others;
    }
    const ProcessTrees trees = readProcessTrees(
        {isOfOtherDriver, list + m_seen.keys(), omitsMembers ? members : QSet<pid_t>()});
    return {trees.all, members, trees.isComplete};
}

quint64 DriverProcesses::startTicks(pid_t pid)
{
    const std::optional<Process> process = readProcess(pid);
    return process ? process->startTicks : 0;
}

void DriverProcesses::adoptStrays(quint64 since)
{
    for (const Process &process : findStrays(since)) {
        remember(process);
        noteSession(process.session);
    }
}

void DriverProcesses::remember(const Process &process)
{
    m_seen.insert(process.pid, process.startTicks);
    noteKept(process.pid, process.startTicks);
}

QList<FoundProcess> DriverProcesses::find(Reach reach)
{
    if (reach == Reach::Descendants) {
        const Snapshot own = readOwnTrees(false);
        if (own.isComplete)
            forgetGone(own);
        if (QList<FoundProcess> found = pick(own, reach); own.isComplete || !found.isEmpty())
            return found;
    }
    const QList<pid_t> members = m_cgroup.members();
    const Snapshot snapshot{readAllProcesses(), {members.begin(), members.end()}};
    // This process is always there. Where it is not seen nothing is, as when too many files are
    // open: then what runs is unknown, and not gone.
    if (!snapshot.all.contains(snapshot.self))
        return {{0, 0, 0, u"unknown processes: cannot read /proc"_s}};
    forgetGone(snapshot);
    return pick(snapshot, reach);
}

QList<FoundProcess> DriverProcesses::findOutsideCgroup()
{
    const Snapshot own = readOwnTrees(true);
    QList<FoundProcess> found
        = own.isComplete ? pick(own, Reach::Descendants) : find(Reach::Descendants);
    found.removeIf([&own](const FoundProcess &one) { return own.members.contains(one.pid); });
    return found;
}

void DriverProcesses::forgetGone(const Snapshot &snapshot)
{
    QSet<pid_t> sessions;
    for (const Process &process : snapshot.all)
        sessions.insert(process.session);
    // A session's number is not given to a new process while the session has members; once it was,
    // the session that we noted is gone.
    m_sessions.removeIf([&](decltype(m_sessions)::iterator at) {
        const auto leader = snapshot.all.constFind(at.key());
        const bool isReused = leader != snapshot.all.constEnd() && leader->startTicks != at.value();
        return isReused || !sessions.contains(at.key());
    });
    m_seen.removeIf([&](decltype(m_seen)::iterator at) {
        const auto process = snapshot.all.constFind(at.key());
        return process == snapshot.all.constEnd() || process->startTicks != at.value();
    });
}

QList<FoundProcess> DriverProcesses::pick(const Snapshot &snapshot, Reach reach)
{
    const Processes &all = snapshot.all;
    QSet<pid_t> spared{1, snapshot.self};
    for (auto at = all.constFind(snapshot.self); at != all.constEnd() && at->parent > 0;) {
        const pid_t parent = at->parent;
        if (spared.contains(parent))
            break;
        spared.insert(parent);
        at = all.constFind(parent);
    }
    const QSet<pid_t> &members = snapshot.members;

    QHash<pid_t, bool> descends;
    QHash<pid_t, bool> belongs;
    const auto isOurs = [&](const Process &process) { return process.pid == snapshot.self; };
    const auto isDrivers = [&](const Process &process) {
        if (spared.contains(process.pid))
            return false;
        const auto seen = m_seen.constFind(process.pid);
        if (members.contains(process.pid) || members.contains(process.parent)
            || m_sessions.contains(process.session)
            || (seen != m_seen.constEnd() && *seen == process.startTicks))
            return true;
        if (process.isDead())
            return false;
        const bool isBelow = holdsUpwards(process.pid, all, descends, isOurs);
        if (reach == Reach::Descendants && !isBelow)
            return false;
        return (guard::readDriverLimitMark(process.pid) == m_limitMark
                   || hasMark(process.pid, m_mark))
            && (isBelow || m_place.isEmpty() || !seesOtherFolder(process.pid, m_place));
    };
    QList<FoundProcess> result;
    for (const Process &process : all) {
        if (process.isDead() || spared.contains(process.pid)
            || !holdsUpwards(process.pid, all, belongs, isDrivers)
            || (process.state != 'S' && isHungCheck(process.pid)))
            continue;
        remember(process);
        // Its children may lose it, and their marks by setting a title (setproctitle(3)).
        if (process.pid == process.session)
            m_sessions.insert(process.pid, process.startTicks);
        result += {process.pid, process.group, process.startTicks, process.name};
    }
    return result;
}

bool DriverProcesses::isGone(pid_t pid, quint64 startTicks)
{
    if (const std::optional<Process> process = readProcess(pid))
        return process->startTicks != startTicks;
    return ::kill(pid, 0) != 0 && errno == ESRCH; // It may be that it cannot be looked at.
}

void DriverProcesses::signal(const QList<FoundProcess> &processes, int signal)
{
    for (const FoundProcess &process : processes) {
        const int fd = static_cast<int>(::syscall(SYS_pidfd_open, process.pid, 0U));
        // The number may have gone to another process since; the descriptor cannot.
        const std::optional<Process> now = readProcess(process.pid);
        if (now && now->startTicks == process.startTicks) {
            if (fd >= 0)
                ::syscall(SYS_pidfd_send_signal, fd, signal, nullptr, 0U);
            else
                ::kill(process.pid, signal);
        }
        if (fd >= 0)
            ::close(fd);
    }
}

void DriverProcesses::kill(Reach reach)
{
    m_cgroup.kill();
    signal(reach == Reach::Descendants ? findOutsideCgroup() : find(reach), SIGKILL);
}

} // namespace clustd::drivers
