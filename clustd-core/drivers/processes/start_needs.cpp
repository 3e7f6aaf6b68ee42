#include "drivers/processes/start_needs.h"

#include "drivers/contract/mount_provider.h"
#include "util/escaped_text.h"
#include "util/mount_table.h"

#include <QDir>
#include <QFile>
#include <QRegularExpression>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <vector>

#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

/// A number needs no entry, and a failed lookup proves nothing.
template <typename Entry, typename LookUp> bool isUnknownAccount(const QString &name, LookUp lookUp)
{
    if (name.isEmpty() || name.front().isDigit())
        return false;
    constexpr std::size_t kBufferBytes = 16384;
    std::vector<char> buffer(kBufferBytes);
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

StartNeeds::StartNeeds(std::span<const DriverConfig> earlier, const DriverConfig &driver)
    : m_driver(driver.name)
    // clustd's unit hides or replaces these directories, or their files come and go.
    , m_unknownDirectories{"/dev", "/home", "/proc", "/root", "/run", "/sys", "/tmp", "/var/tmp"}
{
    if (!driver.waitFor.empty())
        provideAnything();
    for (const DriverConfig &other : earlier) {
        if (other.name == driver.name)
            continue;
        if (const QString mount = providedMount(other); !mount.isEmpty())
            provideDirectory(mount);
        else if (other.type->hasProcesses() && !other.type->data(other.own))
            provideAnything();
        if (!other.waitFor.empty())
            provideAnything();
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

bool StartNeeds::mayAppear(const QString &path) const
{
    const QByteArray name = QFile::encodeName(path);
    return m_mayAnythingAppear || !name.startsWith('/')
        || crossesRemoteMount(name, readMountTable()) || leadsThrough(name, m_unknownDirectories);
}

bool StartNeeds::isMissing(const QString &path) const
{
    struct stat status = {};
    return !mayAppear(path) && ::stat(QFile::encodeName(path).constData(), &status) != 0
        && errno == ENOENT;
}

void StartNeeds::needPath(const QString &kind, const QString &path)
{
    if (isMissing(path))
        m_missing += u"the %1 %2"_s.arg(kind, path);
}

void StartNeeds::needProgram(const QString &program, const QStringList &searchPath)
{
    const auto lacksProgram
        = [&](const QString &directory) { return isMissing(directory + u'/' + program); };
    if (program.contains(u'/') ? isMissing(program) : std::ranges::all_of(searchPath, lacksProgram))
        m_missing += u"the program "_s + program;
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
    if (m_missing.isEmpty())
        return {};
    return {{u"driver"_s, Health::Fault,
        u"%1: this machine lacks %2"_s.arg(m_driver, visible(m_missing.join(u", "_s))),
        u"install or create what is missing on that machine"_s}};
}

} // namespace clustd::drivers
