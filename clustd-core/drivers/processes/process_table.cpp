#include "drivers/processes/process_table.h"

#include "guard/process_scan.h"
#include "util/descriptor.h"

#include <QList>
#include <QRegularExpression>

#include <csignal>
#include <cstdlib>
#include <vector>

#include <dirent.h>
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
constexpr qsizetype kListBytes = 1024 * 1024;

QByteArray readFrom(const Descriptor &file, qsizetype bytesMax)
{
    QByteArray result;
    if (!file.isOpen())
        return result;
    QByteArray chunk(16 * 1024, Qt::Uninitialized);
    ssize_t size = 0;
    while (result.size() < bytesMax
        && (size = ::read(file.get(), chunk.data(), static_cast<std::size_t>(chunk.size()))) > 0)
        result.append(chunk.constData(), size);
    return result;
}

QByteArray readProc(pid_t pid, const char *file, qsizetype bytesMax)
{
    const QByteArray path = "/proc/" + QByteArray::number(pid) + '/' + file;
    return readFrom(Descriptor(::open(path.constData(), O_RDONLY | O_CLOEXEC)), bytesMax);
}

/// Numbers that a folder of /proc has as names.
std::vector<pid_t> numbersIn(const QByteArray &folder)
{
    std::vector<pid_t> result;
    DIR *directory = ::opendir(folder.constData());
    if (directory == nullptr)
        return result;
    while (const dirent *entry = ::readdir(directory)) {
        const int number = std::atoi(entry->d_name);
        if (number > 0)
            result.push_back(number);
    }
    ::closedir(directory);
    return result;
}

} // namespace

std::optional<Process> readProcess(pid_t pid)
{
    // "pid (name) state ppid pgrp session ..."; the name may hold anything, ')' too.
    const QByteArray stat = readProc(pid, "stat", 4096);
    const qsizetype open = stat.indexOf('(');
    const qsizetype close = stat.lastIndexOf(')');
    if (open < 0 || close < open)
        return std::nullopt;
    const QList<QByteArray> fields = stat.mid(close + 2).split(' ');
    constexpr qsizetype kThreads = 17;
    constexpr qsizetype kStartTime = 19;
    if (fields.size() <= kStartTime || fields[0].isEmpty())
        return std::nullopt;
    Process process;
    process.pid = pid;
    process.name = QString::fromLocal8Bit(stat.mid(open + 1, close - open - 1));
    process.state = fields[0][0];
    process.parent = fields[1].toInt();
    process.group = fields[2].toInt();
    process.session = fields[3].toInt();
    process.threads = fields[kThreads].toInt();
    process.startTicks = fields[kStartTime].toULongLong();
    return process;
}

Processes readAllProcesses()
{
    Processes result;
    for (const pid_t pid : numbersIn("/proc")) {
        if (const std::optional<Process> process = readProcess(pid))
            result.insert(pid, *process);
    }
    return result;
}

Processes readDescendants()
{
    Processes result;
    std::vector<pid_t> open{::getpid()};
    while (!open.empty()) {
        const pid_t pid = open.back();
        open.pop_back();
        const std::optional<Process> process = readProcess(pid);
        if (!process || result.contains(pid))
            continue;
        result.insert(pid, *process);
        for (const pid_t task : numbersIn("/proc/" + QByteArray::number(pid) + "/task")) {
            const QByteArray file = "task/" + QByteArray::number(task) + "/children";
            for (const QByteArray &child : readProc(pid, file.constData(), kListBytes).split(' ')) {
                if (const int number = child.toInt(); number > 0)
                    open.push_back(number);
            }
        }
    }
    return result;
}

/// proc(5): the kernel marks each thread of a killed process, and flags one that is exiting.
bool isKilled(pid_t pid)
{
    constexpr int kFlagsAt = 6; ///< Behind the name, in /proc/PID/stat
    constexpr quint64 kExiting = 0x4;
    static const QRegularExpression form(u"SigPnd:\\s*([0-9a-f]+)"_s);
    const auto text
        = [pid](const char *file) { return QString::fromUtf8(readProc(pid, file, kListBytes)); };
    const quint64 pending = form.match(text("status")).captured(1).toULongLong(nullptr, 16);
    const QString stat = text("stat").section(u") "_s, -1);
    return (pending & (1ULL << unsigned(SIGKILL - 1))) != 0 || !readProcess(pid)
        || (stat.section(u' ', kFlagsAt, kFlagsAt).toULongLong() & kExiting) != 0;
}

bool hasMark(pid_t pid, const QByteArray &mark)
{
    const Descriptor file(guard::openOfProcess(pid, "environ", O_RDONLY));
    const QByteArray environment = readFrom(file, kEnvironmentBytes);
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
    for (const QByteArray &line : readProc(pid, "cgroup", kListBytes).split('\n')) {
        if (line.startsWith("0::"))
            return line.mid(3);
    }
    return {};
}

quint64 ticksNow()
{
    timespec now{};
    ::clock_gettime(CLOCK_BOOTTIME, &now);
    const auto perSecond = quint64(::sysconf(_SC_CLK_TCK));
    constexpr quint64 kNanoseconds = 1'000'000'000;
    return quint64(now.tv_sec) * perSecond + quint64(now.tv_nsec) * perSecond / kNanoseconds;
}

} // namespace clustd::drivers
