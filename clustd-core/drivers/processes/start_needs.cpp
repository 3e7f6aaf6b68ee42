#include "drivers/processes/start_needs.h"

#include "drivers/contract/mount_provider.h"
#include "drivers/processes/program_fault.h"
#include "drivers/processes/scoped_file_system_user.h"
#include "util/escaped_text.h"
#include "util/mount_table.h"

#include <QDir>
#include <QFile>
#include <QFileInfo>
#include <QRegularExpression>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <functional>
#include <vector>

#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr std::size_t kAccountBytesMax = 16384;

/// A number is not looked up, and a failed lookup proves nothing.
template <typename Entry, typename LookUp> bool isUnknownAccount(const QString &name, LookUp lookUp)
{
    if (name.isEmpty() || name.front().isDigit())
        return false;
    std::vector<char> buffer(kAccountBytesMax);
    Entry entry{};
    Entry *found = nullptr;
    return lookUp(qPrintable(name), &entry, buffer.data(), buffer.size(), &found) == 0
        && found == nullptr;
}

} // namespace

QString scriptArgument(const QStringList &command)
{
    static const QRegularExpression interpreter(
        uR"(^(python|perl|ruby|php|node|nodejs|sh|bash|dash)[\d.]*$)"_s);
    static const QRegularExpression script(uR"(^[^-$][^$]*\.(py|pl|rb|php|[cm]?js|sh|jar)$)"_s);
    const QString program = command.value(0).section(u'/', -1);
    QString argument;
    if (program == u"java" && command.contains(u"-jar"))
        argument = command.value(command.indexOf(u"-jar") + 1);
    else if (interpreter.match(program).hasMatch())
        argument = command.value(command.value(1) == u"-u" ? 2 : 1);
    const bool isSearchedInPath = program.endsWith(u"sh") && !argument.contains(u'/');
    return script.match(argument).hasMatch() && !isSearchedInPath ? argument : QString();
}

QString daemonOfInitScript(const QString &script)
{
    // The script outlives its package, so it usually begins with a test for its program.
    static const QRegularExpression guard(
        uR"re(\n(?:test|\[) -[xf] "?([^\s"]+)"?[ \]]+\|\| exit)re"_s);
    static const QRegularExpression variable(uR"(\$(?|(\w+)|\{(\w+)\}))"_s);
    static const QRegularExpression program(uR"(^(/usr)?/(s?bin|lib|libexec)/[\w/.+-]+$)"_s);
    QString path = script.contains(guard) ? guard.match(script).captured(1) : u"$DAEMON"_s;
    for (int depth = 0; depth < 3 && path.contains(variable); ++depth) {
        const QRegularExpressionMatch use = variable.match(path);
        const QString assignment = use.captured(1) + u'=';
        if (script.count(QRegularExpression(uR"((?m)^[^#\n]*\b)"_s + assignment)) != 1)
            return {};
        const QString value
            = script.section(u'\n' + assignment, 1).section(u'\n', 0, 0).remove(u'"');
        path.replace(use.capturedStart(), use.capturedLength(), value.isEmpty() ? u"?"_s : value);
    }
    return path.contains(program) ? path : QString();
}

StartNeeds::StartNeeds(std::span<const DriverConfig> earlier, const DriverConfig &driver)
    : m_driver(driver.name)
    // clustd's unit hides or replaces these directories, or their files come and go.
    , m_unknownDirectories{"/dev", "/home", "/proc", "/root", "/run", "/sys", "/tmp", "/var/tmp"}
{
    if (!driver.waitFor.empty())
        provideEverything();
    for (const DriverConfig &other : earlier) {
        if (other.name == driver.name)
            continue;
        if (const QString mount = providedMount(other); !mount.isEmpty())
            provideDirectory(mount);
        else if (other.type->hasProcesses() && !other.type->data(other.own))
            provideAnything();
        if (!other.waitFor.empty())
            provideEverything();
    }
}

void StartNeeds::provideDirectory(const QString &directory)
{
    const QByteArray path = QFile::encodeName(QDir::cleanPath(directory));
    m_unknownDirectories += path;
    // Paths are compared after their links are resolved, and the directory may not exist yet.
    if (!crossesRemoteMount(path, readMountTable())) {
        std::error_code ignored;
        m_unknownDirectories
            += std::filesystem::weakly_canonical(path.constData(), ignored).c_str();
    }
}

void StartNeeds::lookAlsoAs(const QString &user)
{
    // findAccount() would hold a lock during the lookup, and a reload must not wait for that.
    std::vector<char> buffer(kAccountBytesMax);
    passwd entry{};
    passwd *found = nullptr;
    if (::getpwnam_r(qPrintable(user), &entry, buffer.data(), buffer.size(), &found) == 0
        && found != nullptr)
        m_viewers += Account{user, entry.pw_uid, entry.pw_gid, {entry.pw_gid}, {}, {}};
}

bool StartNeeds::isHidden(const QString &path) const
{
    const QByteArray name = QFile::encodeName(path);
    return m_isEverythingProvided || !name.startsWith('/')
        || crossesRemoteMount(name, readMountTable()) || leadsThrough(name, m_unknownDirectories);
}

bool StartNeeds::mayAppear(const QString &path) const
{
    return m_mayAnythingAppear || isHidden(path);
}

bool StartNeeds::mayProgramChange(const QString &path) const
{
    static const QRegularExpression packaged(u"^(/usr)?/(s?bin|lib|libexec)(/|$)"_s);
    if (isHidden(path))
        return true;
    // A link may lead out of the packaged directories. A dangling one has no canonical path.
    QFileInfo existing(path);
    while (!existing.exists() && !existing.isSymLink())
        existing.setFile(existing.path());
    return m_mayAnythingAppear && !existing.canonicalFilePath().contains(packaged);
}

bool StartNeeds::isMissing(const QString &path, bool isProgram) const
{
    return std::ranges::any_of(m_viewers, [&](const std::optional<Account> &viewer) {
        const ScopedFileSystemUser scope(viewer);
        struct stat status = {};
        return !(isProgram ? mayProgramChange(path) : mayAppear(path))
            && ::stat(QFile::encodeName(path).constData(), &status) != 0 && errno == ENOENT;
    });
}

void StartNeeds::needPath(const QString &kind, const QString &path)
{
    if (isMissing(path))
        m_missing += u"the %1 %2"_s.arg(kind, path);
}

void StartNeeds::needProgram(const QString &program, const QStringList &searchPath)
{
    QStringList paths = program.contains(u'/') ? QStringList(program) : QStringList();
    for (const QString &directory : paths.isEmpty() ? searchPath : QStringList())
        paths += directory + u'/' + program;
    paths.removeIf([this](const QString &path) { return isMissing(path, true); });
    if (paths.isEmpty())
        m_missing += u"the program "_s + program;
    const auto faultOf = [this](const QString &path) {
        QString fault;
        for (qsizetype i = 0; i < m_viewers.size() && fault.isEmpty(); ++i) {
            const ScopedFileSystemUser scope(m_viewers[i]);
            fault = programFault(path, {}, std::bind_front(&StartNeeds::mayProgramChange, this));
        }
        return fault;
    };
    if (!paths.isEmpty() && std::ranges::none_of(paths, &QString::isEmpty, faultOf))
        m_missing += u"a usable program: %1 %2"_s.arg(paths.first(), faultOf(paths.first()));
}

void StartNeeds::needScript(const QStringList &command, const QString &workingDirectory)
{
    if (const QString script = scriptArgument(command); !script.isEmpty())
        needPath(u"script"_s, QDir(workingDirectory).filePath(script));
}

void StartNeeds::needUser(const QString &name)
{
    if (!m_mayAnythingAppear && isUnknownAccount<passwd>(name, ::getpwnam_r))
        m_missing += u"the user "_s + name;
}

void StartNeeds::needGroup(const QString &name)
{
    if (!m_mayAnythingAppear && isUnknownAccount<group>(name, ::getgrnam_r))
        m_missing += u"the group "_s + name;
}

QList<Finding> StartNeeds::findings() const
{
    QStringList missing = m_missing;
    missing.removeDuplicates();
    if (missing.isEmpty())
        return {};
    return {{u"driver"_s, Health::Fault,
        u"%1: this machine lacks %2"_s.arg(m_driver, visible(missing.join(u", "_s))),
        u"install or create what is missing on that machine"_s}};
}

} // namespace clustd::drivers
