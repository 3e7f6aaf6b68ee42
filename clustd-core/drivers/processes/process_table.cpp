#include "drivers/processes/process_table.h"

#include "guard/directory_entries.h"
#include "guard/process_scan.h"
#include "util/descriptor.h"
#include "util/read_file.h"
#include "util/trusted_file.h"

#include <QList>
#include <QRegularExpression>

#include <algorithm>
#include <csignal>
#include <string>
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

/// Like childrenOf(), but a process with one thread costs a third of the system calls.
void appendChildren(pid_t pid, std::vector<pid_t> &list)
{
    const std::string id = std::to_string(pid);
    const std::string threads = "/proc/" + id + "/task";
    const auto append = [&list](pid_t child) { list.push_back(child); };
    // The directory has two links, and one more for each thread.
    if (struct stat info = {}; ::stat(threads.c_str(), &info) == 0 && info.st_nlink != 3) {
        std::ranges::for_each(childrenOf(pid), append);
        return;
    }
    const Descriptor file(::open((threads + '/' + id + "/children").c_str(), O_RDONLY | O_CLOEXEC));
    guard::forEachListedId(file.get(), append);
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

ProcessTrees readProcessTrees(const TreeSelection &selection)
{
    ProcessTrees result;
    const pid_t self = ::getpid();
    QSet<pid_t> visited{self};
    const auto addTrees = [&](std::vector<pid_t> open) {
        while (!open.empty()) {
            const pid_t pid = open.back();
            open.pop_back();
            if (visited.contains(pid))
                continue;
            visited.insert(pid);
            if (!selection.omitted.contains(pid)) {
                const std::optional<Process> process = readProcess(pid);
                if (!process)
                    continue;
                result.all.insert(pid, *process);
            }
            appendChildren(pid, open);
        }
    };
    const std::optional<Process> own = readProcess(self);
    if (!own)
        return result;
    result.all.insert(self, *own);
    addTrees({selection.roots.begin(), selection.roots.end()});
    // If a parent dies during a pass, its children move to this process, whose list was read first.
    for (int pass = 0; pass < kDescendantPassesMax && !result.isComplete; ++pass) {
        const qsizetype before = visited.size();
        for (const pid_t child : childrenOf(self)) {
            if (!visited.contains(child) && selection.skipsChild && selection.skipsChild(child))
                visited.insert(child);
            addTrees({child});
        }
        result.isComplete = pass > 0 && visited.size() == before;
    }
    result.isComplete = result.isComplete && ::access("/proc/thread-self/children", F_OK) == 0;
    return result;
}

Processes readDescendants()
{
    return readProcessTrees({}).all;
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
