#include "process_context.h"

#include "util/read_file.h"

#include <QFile>
#include <QHash>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <vector>

#include <fcntl.h>
#include <grp.h>
#include <linux/capability.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace clustd::daemon {
namespace {

using namespace Qt::Literals::StringLiterals;

/// What proc(5) says of a process in its file `status`.
class Status
{
public:
    explicit Status(const QByteArray &text)
    {
        for (const QByteArray &line : text.split('\n')) {
            const qsizetype colon = line.indexOf(':');
            m_values.insert(line.left(colon), line.mid(colon + 1).simplified());
        }
    }

    [[nodiscard]] quint64 number(const char *name, int base, int field = 0) const
    {
        return m_values.value(name).split(' ').value(field).toULongLong(nullptr, base);
    }
    [[nodiscard]] std::vector<gid_t> groups() const
    {
        std::vector<gid_t> groups;
        for (const QByteArray &group : m_values.value("Groups").split(' ')) {
            if (!group.isEmpty())
                groups.push_back(group.toUInt());
        }
        return groups;
    }

private:
    QHash<QByteArray, QByteArray> m_values;
};

struct Namespace
{
    const char *name;
    const char *whatIsMissing; ///< Where it cannot be entered
};
constexpr std::array kNamespaces{Namespace{"ipc", "its shared memory"},
    Namespace{"uts", "its host name"}, Namespace{"net", "its network"},
    Namespace{"mnt", "its mount namespace"}};

void takeEnvironment(const QByteArray &environment)
{
    ::clearenv();
    for (const QByteArray &entry : environment.split('\0')) {
        const qsizetype equals = entry.indexOf('=');
        if (equals > 0)
            ::setenv(entry.left(equals).constData(), entry.mid(equals + 1).constData(), 1);
    }
}

/// Everything of it is opened and read before anything is entered.
class Place
{
public:
    explicit Place(pid_t other)
        : m_pid(other)
        , m_proc(u"/proc/%1/"_s.arg(other))
        , m_environment(readFileOrEmpty(m_proc + u"environ"_s))
        , m_status(readFileOrEmpty(m_proc + u"status"_s))
        , m_folder(openIn("cwd", O_PATH | O_DIRECTORY))
    {
        for (std::size_t i = 0; i < kNamespaces.size(); ++i)
            m_namespaces[i] = openIn(QByteArray("ns/") + kNamespaces[i].name, O_RDONLY);
    }
    ~Place()
    {
        ::close(m_folder);
        for (const int file : m_namespaces)
            ::close(file);
    }
    Place(const Place &) = delete;
    Place &operator=(const Place &) = delete;

    [[nodiscard]] bool isVisible() const { return !m_environment.isEmpty() && m_folder >= 0; }

    QStringList enter()
    {
        takeLimits();
        enterNamespaces();
        if (::fchdir(m_folder) != 0)
            missing(u"its working directory"_s);
        ::umask(static_cast<mode_t>(m_status.number("Umask", 8)));
        takeRights();
        takeEnvironment(m_environment);
        if (m_status.number("Seccomp", 10) == SECCOMP_MODE_FILTER)
            m_missing += u"its filter of system calls (SystemCallFilter=)"_s;
        return m_missing;
    }

private:
    [[nodiscard]] int openIn(const QByteArray &name, int flags) const
    {
        return ::open(QByteArray(m_proc.toLatin1() + name).constData(), flags | O_CLOEXEC);
    }
    void missing(const QString &what) { m_missing += errnoText(what, errno); }

    void takeLimits()
    {
        for (int resource = 0; resource < RLIMIT_NLIMITS; ++resource) {
            const auto which = static_cast<__rlimit_resource>(resource);
            rlimit limit = {};
            if (::prlimit(m_pid, which, nullptr, &limit) != 0 || ::setrlimit(which, &limit) != 0)
                missing(u"its limits (ulimit)"_s);
        }
        m_missing.removeDuplicates();
    }

    void enterNamespaces()
    {
        for (std::size_t i = 0; i < kNamespaces.size(); ++i) {
            struct stat here = {};
            struct stat there = {};
            const QByteArray own = QByteArray("/proc/self/ns/") + kNamespaces[i].name;
            const bool isSame = ::stat(own.constData(), &here) == 0
                && ::fstat(m_namespaces[i], &there) == 0 && here.st_ino == there.st_ino;
            if (!isSame && ::setns(m_namespaces[i], 0) != 0)
                missing(QString::fromLatin1(kNamespaces[i].whatIsMissing));
        }
    }

    /// The user last, since the rest needs what root may.
    void takeRights()
    {
        const quint64 bounding = m_status.number("CapBnd", 16);
        for (int capability = 0; ::prctl(PR_CAPBSET_READ, capability) >= 0; ++capability) {
            if ((bounding >> capability & 1) == 0 && ::prctl(PR_CAPBSET_READ, capability) == 1
                && ::prctl(PR_CAPBSET_DROP, capability) != 0) {
                missing(u"its smaller set of capabilities"_s);
                break;
            }
        }
        if (m_status.number("NoNewPrivs", 10) == 1)
            ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
        ::prctl(PR_SET_KEEPCAPS, 1, 0, 0, 0);
        const std::vector<gid_t> groups = m_status.groups();
        const auto user = static_cast<uid_t>(m_status.number("Uid", 10, 1));
        const auto group = static_cast<gid_t>(m_status.number("Gid", 10, 1));
        if ((::geteuid() == 0 && ::setgroups(groups.size(), groups.data()) != 0)
            || ::setresgid(group, group, group) != 0 || ::setresuid(user, user, user) != 0)
            missing(u"its user"_s);
        __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3, 0};
        std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> sets = {};
        for (std::size_t i = 0; i < sets.size(); ++i) {
            const auto part = [this, i](const char *name) {
                return static_cast<__u32>(m_status.number(name, 16) >> (32 * i));
            };
            sets[i] = {part("CapEff"), part("CapPrm"), part("CapInh")};
        }
        if (::syscall(SYS_capset, &header, sets.data()) != 0)
            missing(u"its capabilities"_s);
        const quint64 ambient = m_status.number("CapAmb", 16);
        for (int capability = 0; capability < 64; ++capability) {
            if ((ambient >> capability & 1) != 0)
                ::prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, capability, 0, 0);
        }
    }

    pid_t m_pid;
    QString m_proc;
    QByteArray m_environment;
    Status m_status;
    int m_folder;
    std::array<int, kNamespaces.size()> m_namespaces{};
    QStringList m_missing;
};

} // namespace

Result<QStringList> standWhere(pid_t other)
{
    Place place(other);
    if (!place.isVisible())
        return fail(ErrorCode::Forbidden, u"pid %1"_s.arg(other),
            errnoText(u"its environment cannot be inspected"_s, errno),
            u"run this as the daemon's user, or as root"_s);
    return place.enter();
}

bool takeGivenEnvironment()
{
    const QByteArray number = qgetenv(kEnvironmentFileName);
    if (number.isEmpty())
        return true;
    QFile file;
    const QByteArray environment
        = file.open(number.toInt(), QIODevice::ReadOnly, QFileDevice::AutoCloseHandle)
        ? file.readAll()
        : QByteArray();
    if (!environment.isEmpty())
        takeEnvironment(environment);
    return !environment.isEmpty();
}

} // namespace clustd::daemon
