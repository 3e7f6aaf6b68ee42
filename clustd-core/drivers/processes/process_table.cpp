#include "drivers/processes/process_table.h"

#include "guard/process_scan.h"
#include "util/descriptor.h"
#include "util/read_file.h"
#include "util/trusted_file.h"

#include <QList>
#include <QRegularExpression>

#include <csignal>
#include <vector>

#include <fcntl.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

namespace clustd::drivers {
namespace {

using namespace Qt::Literals::StringLiterals;

/// What a kernel gives for arguments and environment is far less on any sane service; a longer
/// environment is searched in its first part.
constexpr qsizetype kEnvironmentBytes = 1024 * 1024;

/// A process that keeps forking and exiting must not make a scan endless.
constexpr int kDescendantPassesMax = 8;

/// Adds the processes in @p open and their descendants. Returns true if any of them was new.
bool addTrees(Processes &result, std::vector<pid_t> open)
{
    const qsizetype before = result.size();
    while (!open.empty()) {
        const pid_t pid = open.back();
        open.pop_back();
        const std::optional<Process> process
            = result.contains(pid) ? std::nullopt : readProcess(pid);
        if (!process)
            continue;
        result.insert(pid, *process);
        for (const pid_t child : childrenOf(pid))
            open.push_back(child);
    }
    return result.size() > before;
}

} // namespace

Processes readAllProcesses()
{
    Processes result;
    for (const pid_t pid : allProcessIds()) {
        if (const std::optional<Process> process = readProcess(pid))
            result.insert(pid, *process);
    }
    return result;
}

Processes readDescendants()
{
    Processes result;
    addTrees(result, {::getpid()});
    // If a parent dies during a pass, its children move to this process, whose list was read first.
    for (int pass = 1; pass < kDescendantPassesMax; ++pass) {
        if (!addTrees(result, childrenOf(::getpid())))
            break;
    }
    return result;
}

/// proc(5): the kernel marks each thread of a killed process, and flags one that is exiting.
bool isKilled(pid_t pid)
{
    static const QRegularExpression form(u"SigPnd:\\s*([0-9a-f]+)"_s);
    const QString status = QString::fromUtf8(readProcFile(pid, "status"));
    const quint64 pending = form.match(status).captured(1).toULongLong(nullptr, 16);
    const std::optional<Process> process = readProcess(pid);
    return (pending & (1ULL << unsigned(SIGKILL - 1))) != 0 || !process || process->isExiting;
}

bool hasMark(pid_t pid, const QByteArray &mark)
{
    const Descriptor file(guard::openOfProcess(pid, "environ", O_RDONLY));
    const QByteArray environment = readAll(file, {}, kEnvironmentBytes).value_or(QByteArray());
    return environment.startsWith(mark) || environment.contains('\0' + mark);
}

bool seesOtherFolder(pid_t pid, const QByteArray &folder)
{
    const QByteArray name = "root" + folder;
    const Descriptor there(guard::openOfProcess(pid, name.constData(), O_PATH | O_DIRECTORY));
    struct stat theirs = {};
    struct stat ours = {};
    return there.isOpen() && ::fstat(there.get(), &theirs) == 0
        && ::stat(folder.constData(), &ours) == 0
        && (theirs.st_dev != ours.st_dev || theirs.st_ino != ours.st_ino);
}

QByteArray controlGroupOf(pid_t pid)
{
    for (const QByteArray &line : readProcFile(pid, "cgroup").split('\n')) {
        if (line.startsWith("0::"))
            return line.mid(3);
    }
    return {};
}

quint64 ticksNow()
{
    return guard::clockTicksNow();
}

} // namespace clustd::drivers
