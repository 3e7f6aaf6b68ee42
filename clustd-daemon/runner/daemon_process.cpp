#include "runner/daemon_process.h"

#include "drivers/processes/orphans.h"
#include "guard/process_scan.h"
#include "runner/protocol_version.h"
#include "util/clock.h"
#include "util/priority.h"
#include "util/process_start.h"

#include <QList>

#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdlib>

#include <fcntl.h>
#include <linux/capability.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr auto kSuspendMost = std::chrono::milliseconds(50);
constexpr int kNoAccount = 126;

/// After a fork with other threads about, so only what is async-signal-safe.
void become(const drivers::Account &account, bool bindsLowPorts)
{
    if (bindsLowPorts)
        ::prctl(PR_SET_KEEPCAPS, 1, 0, 0, 0);
    if (!drivers::takeGroups(account) || !drivers::takeUser(account))
        ::_exit(kNoAccount);
    if (!bindsLowPorts)
        return;
    __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3, 0};
    std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> sets = {};
    constexpr __u32 kPorts = 1U << CAP_NET_BIND_SERVICE;
    sets[0] = {kPorts, kPorts, kPorts};
    ::syscall(SYS_capset, &header, sets.data());
    ::prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, CAP_NET_BIND_SERVICE, 0, 0);
}

[[noreturn]] void becomeDaemon(pid_t parent, const char *program, char **argv, char **environment,
    const std::vector<int> &files, const DaemonProcess::Rights &rights)
{
    // The daemon could do neither once it has dropped its privileges.
    raiseThreadPriority();
    const rlimit unlimited{RLIM_INFINITY, RLIM_INFINITY};
    ::setrlimit(RLIMIT_MEMLOCK, &unlimited);
    forbidRealtimePriority();
    if (rights.account) {
        become(*rights.account, rights.bindsLowPorts);
        ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
        // It needs no folder, and may not be allowed into this one.
        [[maybe_unused]] const int entered = ::chdir("/");
    }
    // Another user takes it back (prctl(2)), so it comes after that.
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (::getppid() != parent)
        ::_exit(1);
    for (const int file : files)
        ::fcntl(file, F_SETFD, 0);
    ::execve(program, argv, environment);
    ::_exit(127);
}

} // namespace

DaemonProcess::~DaemonProcess()
{
    if (m_pid == 0)
        return;
    kill();
    drivers::abandonAwaited(m_pid);
}

Result<void> DaemonProcess::start(
    const QByteArray &program, char **argv, const std::vector<int> &files, const Rights &rights)
{
    QByteArray numbers;
    for (const int file : files)
        numbers += (numbers.isEmpty() ? "" : ",") + QByteArray::number(file);
    QByteArray entry = QByteArray(kFilesName) + '=' + numbers;
    QByteArray language = QByteArray(kLanguageName) + '=' + runner::kProtocolVersion;
    std::vector<char *> environment;
    for (char **one = environ; *one != nullptr; ++one)
        environment.push_back(*one);
    environment.push_back(entry.data());
    environment.push_back(language.data());
    environment.push_back(nullptr);

    // Held back until it hears them, as in every daemon that starts.
    sigset_t before;
    sigprocmask(SIG_SETMASK, nullptr, &before);
    holdHarmlessSignals();
    sigset_t ending;
    sigemptyset(&ending);
    addEndingSignals(ending);
    sigprocmask(SIG_BLOCK, &ending, nullptr);
    const pid_t self = ::getpid();
    m_pid = drivers::forkAwaited();
    if (m_pid == 0)
        becomeDaemon(self, program.constData(), argv, environment.data(), files, rights);
    const int number = errno;
    sigprocmask(SIG_SETMASK, &before, nullptr);
    if (m_pid < 0) {
        m_pid = 0;
        return fail(ErrorCode::System, {}, errnoText(u"cannot start the daemon"_s, number));
    }
    m_handle.reset(static_cast<int>(::syscall(SYS_pidfd_open, m_pid, 0)));
    if (!m_handle.isOpen())
        return fail(ErrorCode::System, {}, errnoText(u"cannot watch the daemon"_s, errno));
    m_end = std::make_unique<QSocketNotifier>(m_handle.get(), QSocketNotifier::Read);
    connect(m_end.get(), &QSocketNotifier::activated, this, &DaemonProcess::reap);
    return {};
}

std::vector<Descriptor> DaemonProcess::inherited()
{
    const QByteArray numbers = qgetenv(kFilesName);
    qunsetenv(kFilesName);
    std::vector<Descriptor> files;
    for (const QByteArray &number : numbers.isEmpty() ? QList<QByteArray>() : numbers.split(',')) {
        const int file = number.toInt();
        ::fcntl(file, F_SETFD, FD_CLOEXEC);
        files.emplace_back(file);
    }
    return files;
}

void DaemonProcess::hideMemory()
{
    // Where all are of one user, commands of that user have to see it.
    struct stat runner = {};
    const QByteArray place = "/proc/" + QByteArray::number(::getppid());
    if (::stat(place.constData(), &runner) == 0 && runner.st_uid != ::geteuid())
        ::prctl(PR_SET_DUMPABLE, 0);
}

void DaemonProcess::giveUpPorts()
{
    if (::geteuid() == 0)
        return;
    ::prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0);
    __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3, 0};
    const std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> none = {};
    ::syscall(SYS_capset, &header, none.data());
}

void DaemonProcess::kill() const
{
    if (m_pid > 0)
        ::kill(m_pid, SIGKILL);
}

bool DaemonProcess::suspend() const
{
    if (m_pid <= 0 || ::kill(m_pid, SIGSTOP) != 0)
        return false;
    for (const Instant end = clusterNow() + kSuspendMost; clusterNow() < end;) {
        const std::optional<guard::ProcessStat> stat = guard::readProcessStat(m_pid);
        if (!stat || stat->state == 'T')
            return stat.has_value();
        ::usleep(100);
    }
    resume();
    return false;
}

void DaemonProcess::resume() const
{
    if (m_pid > 0)
        ::kill(m_pid, SIGCONT);
}

bool DaemonProcess::isStarved() const
{
    const std::optional<guard::ProcessStat> stat = guard::readProcessStat(m_pid);
    return stat && (stat->isRunnable() || stat->isWaitingForDisk());
}

void DaemonProcess::reap()
{
    int status = 0;
    if (drivers::reapAwaited(m_pid, status) != m_pid)
        return;
    m_end->setEnabled(false);
    m_pid = 0;
    Q_EMIT ended(status);
}

} // namespace clustd::daemon
