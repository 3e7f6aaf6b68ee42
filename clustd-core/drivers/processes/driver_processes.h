#pragma once

#include "drivers/contract/process_scope.h"
#include "drivers/processes/driver_cgroup.h"
#include "util/process_stat.h"

#include <QByteArray>
#include <QHash>
#include <QList>
#include <QString>

#include <sys/types.h>

namespace clustd::drivers {

struct FoundProcess
{
    pid_t pid = 0;
    pid_t group = 0;
    quint64 startTicks = 0; ///< With pid it names one process for ever
    QString name;
};

/// "worker (pid 812), sh (pid 815)": for logs; at most a handful, then how many more.
[[nodiscard]] QString toText(const QList<FoundProcess> &processes);

/// Finds the processes of one driver, wherever they went.
///
/// A process belongs to it if it is in the driver's cgroup, or its environment or its limits have
/// the driver's mark, or it is in a session that a command of the driver began, or it descends from
/// one that does, or adoptStrays() has taken it in. A process that escapes all of these at once is
/// still found by the guard, as a descendant of the daemon. Daemons of one name in containers of
/// one host have the same marks, so the mark counts only where the process sees the state directory
/// of this one (ProcessScope::place), or descends from this process.
///
/// Thread: one at a time.
class DriverProcesses
{
public:
    static constexpr const char *kMarkName = "CLUSTD_DRIVER_MARK";

    DriverProcesses(const ProcessScope &scope, const QString &driver, DriverCgroup cgroup);

    [[nodiscard]] DriverCgroup &cgroup() { return m_cgroup; }
    [[nodiscard]] const DriverCgroup &cgroup() const { return m_cgroup; }

    /// A command of the driver leads this session. To be called before it is reaped.
    void noteSession(pid_t leader);
    /// The command has ended; forgets its session unless a process of its group lives on.
    void forgetSession(pid_t leader);

    /// Takes in what a start command has left behind without any sign of us (strays.h), that began
    /// no earlier than @p since, a leader's start. Sound because only one start of the role runs at
    /// a time.
    void adoptStrays(quint64 since);

    /// In clock ticks since boot; 0 when there is no such process.
    [[nodiscard]] static quint64 startTicks(pid_t pid);
    /// The process that began at @p startTicks is no more.
    [[nodiscard]] static bool isGone(pid_t pid, quint64 startTicks);

    enum class Reach {
        Descendants, ///< Of this process: all that this daemon has started, as it is their
                     ///< subreaper
        Machine ///< All that have the mark: leftovers of a former daemon too
    };
    /// Live ones, in no order; never a hung check, this process or one that it descends from.
    [[nodiscard]] QList<FoundProcess> find(Reach reach);
    /// Like find(Reach::Descendants), but saves the time for the members of the cgroup.
    [[nodiscard]] QList<FoundProcess> findOutsideCgroup();

    /// To each one that is still the process that was found.
    static void signal(const QList<FoundProcess> &processes, int signal);

    /// SIGKILL to the cgroup and to all that find() finds.
    void kill(Reach reach);

private:
    struct Snapshot;
    [[nodiscard]] Snapshot readOwnTrees(bool omitsMembers) const;
    [[nodiscard]] QList<FoundProcess> pick(const Snapshot &snapshot, Reach reach);
    void forgetGone(const Snapshot &snapshot);
    void remember(const Process &process);

    QByteArray m_mark; ///< "CLUSTD_DRIVER_MARK=cluster/node/driver/"
    unsigned long m_limitMark; ///< The same as a guard::LimitMark
    QByteArray m_place; ///< ProcessScope::place
    DriverCgroup m_cgroup;
    QHash<pid_t, quint64> m_sessions; ///< Leader -> its start
    QHash<pid_t, quint64> m_seen; ///< Found before -> its start
};

} // namespace clustd::drivers
