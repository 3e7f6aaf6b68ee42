#include "provisioning/unit_usage.h"

#include "drivers/systemd/wrapper_unit.h"
#include "util/process_stat.h"
#include "util/read_file.h"

#include <QFile>
#include <QProcess>
#include <QRegularExpression>

#include <filesystem>
#include <string>

#include <unistd.h>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

namespace {

/// systemctl puts a path with spaces in double quotes.
QStringList pathsInProperty(const QString &unit, const QString &property)
{
    return QProcess::splitCommand(drivers::unitProperty(unit, property));
}

} // namespace

std::vector<pid_t> processesOfUnit(const QString &unit)
{
    const QByteArray group = drivers::unitProperty(unit, u"ControlGroup"_s).toUtf8();
    std::vector<pid_t> processes;
    if (!group.endsWith(".service"))
        return processes;
    for (const pid_t pid : allProcessIds()) {
        const QByteArray groups = readProcFile(pid, "cgroup");
        if (groups.contains(':' + group + '\n') || groups.contains(':' + group + '/'))
            processes.push_back(pid);
    }
    return processes;
}

UnitStorage readUnitStorage(const QString &unit)
{
    UnitStorage storage;
    for (const QString &name : pathsInProperty(unit, u"StateDirectory"_s))
        storage.stateDirectories += u"/var/lib/"_s + name;
    // A path may have the prefixes "-" and "+".
    for (const QString &path : pathsInProperty(unit, u"ReadWritePaths"_s))
        storage.writablePaths += path.mid(path.indexOf(u'/'));
    for (const pid_t pid : processesOfUnit(unit))
        storage.openFiles += filesOpenForWriting(pid);
    static const QRegularExpression service(uR"(^([^@]+)(@.*)?\.service$)"_s);
    for (const QString &name : pathsInProperty(unit, u"Names"_s)) {
        if (const QRegularExpressionMatch match = service.match(name); match.hasMatch())
            storage.namedDirectories += u"/var/lib/"_s + match.captured(1);
    }
    return storage;
}

QStringList filesOpenForWriting(pid_t pid)
{
    namespace fs = std::filesystem;
    QStringList files;
    std::error_code error;
    for (fs::directory_iterator it("/proc/" + std::to_string(pid) + "/fd", error);
         !error && it != fs::directory_iterator(); it.increment(error)) {
        std::error_code closed;
        // The permissions of the link show the access mode of the descriptor (proc(5)).
        const fs::perms access = fs::symlink_status(it->path(), closed).permissions();
        const QString path = QFile::decodeName(fs::read_symlink(it->path(), closed).c_str());
        if ((access & fs::perms::owner_write) != fs::perms::none
            && QByteArray(it->path().filename().c_str()).toInt() > STDERR_FILENO
            && path.startsWith(u'/') && !path.endsWith(u" (deleted)"))
            files += path;
    }
    return files;
}

} // namespace clustd::provisioning
