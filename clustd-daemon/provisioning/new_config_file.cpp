#include "provisioning/new_config_file.h"

#include "config/config_text.h"
#include "util/replace_file.h"
#include "util/trusted_file.h"

#include <QFile>
#include <QFileInfo>

#include <cerrno>

#include <fcntl.h>
#include <sys/stat.h>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

namespace {

const QString kFormerFile = u"/etc/clustd.yml"_s; ///< Where earlier builds had it

Error existsError(const QString &path)
{
    return {ErrorCode::Refused, path,
        u"exists already, so this machine is in a cluster; nothing was changed"_s,
        u"'clustd invite' here prints the join command that adds another machine, and 'clustd "
        u"leave' takes this one out. --force stops what clustd runs here and replaces the "
        u"file, which is kept as %1.old"_s.arg(path)};
}

} // namespace

QString NewConfigFile::pathFor(const QString &asked)
{
    const QString named = config::namedConfigFile(asked);
    return QFileInfo(named.isEmpty() ? config::Instance().file() : named).absoluteFilePath();
}

QString NewConfigFile::joinNoteOf(const QString &path)
{
    const QFileInfo info(path);
    return u"%1/.%2.join"_s.arg(info.path(), info.fileName());
}

Result<NewConfigFile> NewConfigFile::prepare(const QString &path, bool mayReplace)
{
    const QFileInfo info(path);
    auto folder = TrustedFolder::open(QFile::encodeName(info.absolutePath()).toStdString(),
        TrustedFolder::Missing::MadeWithParents);
    if (!folder) {
        Error why = toError(folder.error(), info.absolutePath(), ErrorCode::System);
        if (why.remedy.isEmpty())
            why.remedy = u"run this as root, or choose another file with --config"_s;
        return fail(std::move(why));
    }
    if (::faccessat(folder->descriptor(), ".", W_OK, AT_EACCESS) != 0)
        return fail(ErrorCode::System, path, errnoText(u"cannot be written"_s, errno),
            u"run this as root, or choose another file with --config"_s);
    return NewConfigFile(path, std::move(*folder), mayReplace);
}

std::optional<Error> NewConfigFile::conflict() const
{
    if (m_mayReplace)
        return std::nullopt;
    // A dangling link exists too.
    struct stat there = {};
    const QByteArray name = QFile::encodeName(QFileInfo(m_path).fileName());
    if (::fstatat(m_folder.descriptor(), name.constData(), &there, AT_SYMLINK_NOFOLLOW) == 0)
        return existsError(m_path);
    if (m_path == config::Instance().file() && QFileInfo::exists(kFormerFile))
        return Error{ErrorCode::Refused, kFormerFile,
            u"already configures clustd on this machine"_s,
            u"delete it, or use --force: clustd then uses %1 instead"_s.arg(m_path)};
    return std::nullopt;
}

Result<void> NewConfigFile::write(const QByteArray &yaml) const
{
    const int number = replaceFileAt(m_folder.descriptor(), QFileInfo(m_path).fileName(), yaml,
        {.ifExists = m_mayReplace ? IfFileExists::KeepWithSuffixOld : IfFileExists::Fail});
    if (number == EEXIST && !m_mayReplace)
        return fail(existsError(m_path));
    if (number != 0)
        return fail(ErrorCode::System, m_path, errnoText(u"cannot be written"_s, number),
            u"free up the disk, or choose another file with --config"_s);
    return {};
}

std::optional<config::Instance> NewConfigFile::instance() const
{
    return config::Instance::ofFile(m_path);
}

} // namespace clustd::provisioning
