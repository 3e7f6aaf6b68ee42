#include "util/process_stat.h"

#include "util/read_file.h"

#include <QList>

#include <cstdlib>

#include <dirent.h>

namespace clustd {

namespace {

std::vector<pid_t> listNumericEntries(const QByteArray &path)
{
    std::vector<pid_t> numbers;
    if (DIR *directory = ::opendir(path.constData())) {
        while (const dirent *entry = ::readdir(directory)) {
            if (const int number = std::atoi(entry->d_name); number > 0)
                numbers.push_back(number);
        }
        ::closedir(directory);
    }
    return numbers;
}

} // namespace

std::optional<Process> parseProcessStat(pid_t pid, const QByteArray &text)
{
    constexpr quint64 kExitingFlag = 0x4; // PF_EXITING
    // The format is "pid (name) state ppid ...". The name may contain any character, even ')'.
    const qsizetype open = text.indexOf('(');
    const qsizetype close = text.lastIndexOf(')');
    const QList<QByteArray> fields = text.mid(close + 2).split(' ');
    if (open < 0 || close < open || fields.size() < 20 || fields[0].isEmpty())
        return std::nullopt;
    return Process{.pid = pid,
        .parent = fields[1].toInt(),
        .group = fields[2].toInt(),
        .session = fields[3].toInt(),
        .state = fields[0][0],
        .isExiting = (fields[6].toULongLong() & kExitingFlag) != 0,
        .cpuTicks = fields[11].toULongLong() + fields[12].toULongLong(),
        .threads = fields[17].toInt(),
        .startTicks = fields[19].toULongLong(),
        .name = QString::fromLocal8Bit(text.mid(open + 1, close - open - 1))};
}

std::optional<Process> readProcess(pid_t pid)
{
    return parseProcessStat(pid, readProcFile(pid, "stat"));
}

std::vector<pid_t> allProcessIds()
{
    return listNumericEntries("/proc");
}

std::vector<pid_t> childrenOf(pid_t pid)
{
    std::vector<pid_t> children;
    for (const pid_t thread : listNumericEntries("/proc/" + QByteArray::number(pid) + "/task")) {
        const QByteArray name = "task/" + QByteArray::number(thread) + "/children";
        for (const QByteArray &word : readProcFile(pid, name).split(' ')) {
            if (const int child = word.toInt(); child > 0)
                children.push_back(child);
        }
    }
    return children;
}

} // namespace clustd
