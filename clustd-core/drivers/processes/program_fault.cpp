#include "drivers/processes/program_fault.h"

#include "drivers/processes/shell_commands.h"
#include "util/escaped_text.h"
#include "util/find_by.h"
#include "util/mount_table.h"
#include "util/trusted_path.h"

#include <QDir>
#include <QFile>
#include <QFileInfo>
#include <QStandardPaths>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <elf.h>

#include <sys/stat.h>
#include <sys/statvfs.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr qint64 kExecutableHeaderBytes = 4096;
/// The longest chain of interpreters to follow. An interpreter may itself be a script (execve(2)).
constexpr int kInterpreterDepthMax = 4;

/// Returns the path of an ELF program's dynamic loader, or an empty string if it needs none.
/// @param bytes the beginning of the program file
template <typename Header, typename Segment> QString elfDynamicLoaderPath(const QByteArray &bytes)
{
    Header header{};
    if (std::size_t(bytes.size()) < sizeof header)
        return {};
    std::memcpy(&header, bytes.constData(), sizeof header);
    for (unsigned i = 0; i < header.e_phnum; ++i) {
        Segment segment{};
        const auto at = qsizetype(header.e_phoff) + qsizetype(i) * qsizetype(sizeof segment);
        if (at < 0 || at + qsizetype(sizeof segment) > bytes.size())
            return {};
        std::memcpy(&segment, bytes.constData() + at, sizeof segment);
        if (segment.p_type == PT_INTERP)
            return QFile::decodeName(
                bytes.mid(qsizetype(segment.p_offset), qsizetype(segment.p_filesz)).constData());
    }
    return {};
}

QString whyNotExecutable(
    const QString &path, int depth, const std::function<bool(const QString &)> &isUnknown)
{
    struct stat status = {};
    const auto errorOf = [&](const QString &file) {
        if (isUnknown && isUnknown(file))
            return EACCES;
        return ::stat(QFile::encodeName(file).constData(), &status) == 0 ? 0 : errno;
    };
    if (errorOf(path) != 0 || !S_ISREG(status.st_mode))
        return {};
    // Accept an execute permission for any user, because the program may run as a different one.
    if ((status.st_mode & (S_IXUSR | S_IXGRP | S_IXOTH)) == 0)
        return u"is not executable (chmod +x)"_s;
    struct statvfs fileSystem = {};
    if (::statvfs(QFile::encodeName(path).constData(), &fileSystem) == 0
        && (fileSystem.f_flag & ST_NOEXEC) != 0)
        return u"is on a file system that is mounted with noexec"_s;
    QFile file(path);
    const QByteArray begin
        = file.open(QIODevice::ReadOnly) ? file.read(kExecutableHeaderBytes) : QByteArray();
    if (begin.startsWith(ELFMAG)) {
        const QString loader = begin.size() > EI_CLASS && begin[EI_CLASS] == ELFCLASS32
            ? elfDynamicLoaderPath<Elf32_Ehdr, Elf32_Phdr>(begin)
            : elfDynamicLoaderPath<Elf64_Ehdr, Elf64_Phdr>(begin);
        return loader.isEmpty() || errorOf(loader) != ENOENT
            ? QString()
            : u"was built for another system: its dynamic loader %1 is missing"_s.arg(loader);
    }
    if (!begin.startsWith("#!"))
        return {};
    const QByteArray line = begin.mid(2, begin.indexOf('\n') - 2);
    const QString interpreter
        = QFile::decodeName(line.trimmed().replace('\t', ' ').split(' ').first());
    if (line.endsWith('\r') && !line.trimmed().contains(' '))
        return u"has Windows line endings, so its interpreter %1 is not found (sed -i 's/\\r$//')"_s
            .arg(interpreter);
    if (errorOf(interpreter) == ENOENT)
        return u"needs the interpreter %1, which does not exist"_s.arg(visible(interpreter));
    const QString fault = depth < kInterpreterDepthMax
        ? whyNotExecutable(interpreter, depth + 1, isUnknown)
        : QString();
    return fault.isEmpty() ? fault
                           : u"needs the interpreter %1, which %2"_s.arg(interpreter, fault);
}

} // namespace

QString programFault(const QString &program, const QString &baseDirectory,
    const std::function<bool(const QString &)> &isUnknown)
{
    return whyNotExecutable(QDir(baseDirectory).absoluteFilePath(program), 0, isUnknown);
}

QString programFaultIn(const Command &command, const QString &baseDirectory)
{
    for (const QString &program : programsOf(command)) {
        const QString path
            = program.contains(u'/') ? program : QStandardPaths::findExecutable(program);
        const QString fault = path.isEmpty() ? path : programFault(path, baseDirectory);
        if (!fault.isEmpty())
            return program + u' ' + fault;
    }
    return {};
}

bool hasRemoteProgram(const Command &command, const QString &baseDirectory)
{
    return std::ranges::any_of(programsOf(command), [&baseDirectory](const QString &program) {
        return program.contains(u'/')
            && crossesRemoteMount(
                QFile::encodeName(QDir(baseDirectory).absoluteFilePath(program)), readMountTable());
    });
}

QList<Finding> changeableByOthers(
    const QString &subject, const QString &name, const QStringList &files)
{
    QList<Finding> list;
    for (const QString &path : files) {
        const auto file = openTrustedFile(QFile::encodeName(path).toStdString());
        if (file || !file.error().isDistrust())
            continue;
        const PathFault &fault = file.error();
        const QString what = u"%1: other users can change what clustd runs: %2 %3"_s.arg(
            name, QString::fromStdString(fault.path), QString::fromStdString(fault.what()));
        const bool isKnown = findBy(list, &Finding::what, what);
        if (!isKnown)
            list += {subject, Health::Warning, what, QString::fromStdString(fault.remedy())};
    }
    return list;
}

QStringList programFiles(const Command &command, const QString &baseDirectory)
{
    QStringList files;
    for (const QString &program : programsOf(command)) {
        const QString path = program.contains(u'/')
            ? QDir::cleanPath(QDir(baseDirectory).absoluteFilePath(program))
            : QStandardPaths::findExecutable(program);
        if (QFileInfo(path).isFile())
            files += path;
    }
    return files;
}

} // namespace clustd::drivers
