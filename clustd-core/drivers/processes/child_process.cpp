#include "drivers/processes/child_process.h"

#include "drivers/processes/check_processes.h"
#include "drivers/processes/driver_processes.h"
#include "drivers/processes/offline_process.h"
#include "drivers/processes/orphans.h"
#include "drivers/processes/program_fault.h"
#include "guard/limit_mark.h"
#include "util/process_start.h"

#include <QFile>
#include <QStandardPaths>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstring>

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

namespace clustd::drivers {
namespace {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

constexpr std::chrono::milliseconds kExitPollInterval = 20ms;
constexpr int kLastWaitMs = 1000;
constexpr int kNotExecutable = 126; ///< What a shell answers; the next one: not found

void closeFd(int &fd)
{
    if (fd >= 0)
        ::close(fd);
    fd = -1;
}

/// A NULL-terminated array of the texts, for execve; points into @p texts.
std::vector<char *> pointers(QList<QByteArray> &texts)
{
    std::vector<char *> result;
    result.reserve(static_cast<std::size_t>(texts.size()) + 1);
    for (QByteArray &text : texts)
        result.push_back(text.data());
    result.push_back(nullptr);
    return result;
}

/// All that the forked child needs, made before the fork: after it only async-signal-safe calls are
/// allowed, since another thread may have held any lock.
struct Prepared
{
    const char *program = nullptr;
    char *const *argv = nullptr;
    char *const *shellArgv = nullptr; ///< For a script without "#!", as execvp would run it
    char *const *environment = nullptr;
    const char *folder = nullptr; ///< Empty: none
    int input = -1;
    int output = -1;
    int errors = -1;
    int execPipe = -1;
    int cgroupProcs = -1;
    pid_t parent = 0;
    const Account *account = nullptr; ///< Null: ours
    bool isPowerless = false;
    guard::CheckTag checkTag = 0;
    int (*function)(const char *path) = nullptr;
    bool isOffline = false;
    guard::LimitMark driverMark = 0;
};

/// Returns 0 if the environment has no driver's mark.
guard::LimitMark driverMarkIn(const QList<QByteArray> &environment)
{
    for (const QByteArray &entry : environment) {
        // The fencing token follows the last slash.
        if (entry.startsWith(DriverProcesses::kMarkName))
            return guard::limitMarkFor(entry.left(entry.lastIndexOf('/') + 1).toStdString());
    }
    return 0;
}

/// Added to the errno that the child tells: what it could not do is to become another user.
constexpr int kAccountFailed = 1 << 16;

[[noreturn]] void failInChild(int execPipe, int what = 0)
{
    const int number = errno | what;
    [[maybe_unused]] const ssize_t written = ::write(execPipe, &number, sizeof number);
    ::_exit(127);
}

void become(const Account &account, int execPipe)
{
    // Without the right to it there may be nothing to change.
    const bool isSame = ::geteuid() == account.uid && ::getegid() == account.gid;
    const bool hasGroups = takeGroups(account);
    if ((!hasGroups && !isSame) || !takeUser(account))
        failInChild(execPipe, kAccountFailed);
}

void giveUpRights()
{
    ::prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0);
    ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
    const rlimit none{0, 0};
    ::setrlimit(RLIMIT_CORE, &none);
}

[[noreturn]] void runChild(const Prepared &prepared)
{
    if (rlimit limit{}; prepared.checkTag != 0 && ::getrlimit(RLIMIT_RSS, &limit) == 0) {
        limit = {prepared.checkTag, std::max<rlim_t>(limit.rlim_max, prepared.checkTag)};
        ::setrlimit(RLIMIT_RSS, &limit);
    }
    if (prepared.driverMark != 0)
        guard::setDriverLimitMark(prepared.driverMark);
    ::setsid();
    becomeOrdinaryProcess();
    // Without its cgroup a process can still be found by its session, mark and descent.
    if (prepared.cgroupProcs >= 0) {
        [[maybe_unused]] const ssize_t moved = ::write(prepared.cgroupProcs, "0", 1);
    }
    if (*prepared.folder != '\0') {
        [[maybe_unused]] const int entered = ::chdir(prepared.folder);
    }
    if (prepared.account != nullptr)
        become(*prepared.account, prepared.execPipe);
    if (prepared.isPowerless)
        giveUpRights();
    if (prepared.isOffline && !forbidNetworkSockets())
        failInChild(prepared.execPipe);
    // Should the daemon die the guard kills everything; this is one process less for it to find. A
    // change of the user takes it back (prctl(2)), so it comes after that.
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (::getppid() != prepared.parent)
        ::_exit(127);
    if (::dup2(prepared.input, STDIN_FILENO) < 0 || ::dup2(prepared.output, STDOUT_FILENO) < 0
        || ::dup2(prepared.errors, STDERR_FILENO) < 0)
        failInChild(prepared.execPipe);
    // The pipe that tells of a failed exec is close-on-exec; everything else goes now.
    closeInheritedDescriptors(prepared.execPipe);

    if (prepared.function != nullptr)
        ::_exit(prepared.function(prepared.program));
    ::execve(prepared.program, prepared.argv, prepared.environment);
    if (errno == ENOEXEC)
        ::execve("/bin/sh", prepared.shellArgv, prepared.environment);
    failInChild(prepared.execPipe);
}

Result<QString> findProgram(const ChildSpec &spec)
{
    if (spec.argv.isEmpty() || spec.argv.first().isEmpty())
        return fail(ErrorCode::Config, {}, u"no program given"_s);
    const QString &name = spec.argv.first();
    if (name.contains(u'/'))
        return name;
    QString path = u"/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"_s;
    for (const QByteArray &entry : spec.environment) {
        if (entry.startsWith("PATH="))
            path = QString::fromLocal8Bit(entry.mid(5));
    }
    const QString found
        = QStandardPaths::findExecutable(name, path.split(u':', Qt::SkipEmptyParts));
    if (found.isEmpty())
        return fail(ErrorCode::System, name, u"no such program in %1"_s.arg(path),
            u"write its absolute path"_s);
    return found;
}

/// A descriptor above standard error even where the daemon was started with those closed, so that
/// the child's dup2 overwrites nothing that it still needs.
int aboveStandard(int fd)
{
    if (fd < 0 || fd > STDERR_FILENO)
        return fd;
    const int moved = ::fcntl(fd, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
    ::close(fd);
    return moved;
}

bool openPipe(int (&ends)[2])
{
    if (::pipe2(ends, O_CLOEXEC) != 0)
        return false;
    ends[0] = aboveStandard(ends[0]);
    ends[1] = aboveStandard(ends[1]);
    return ends[0] >= 0 && ends[1] >= 0;
}

} // namespace

QString ChildEnd::text() const
{
    if (!execError.isEmpty())
        return execError;
    if (signal != 0)
        return u"was killed by signal %1 (%2)"_s.arg(signal).arg(
            QString::fromLocal8Bit(::strsignal(signal)));
    const QString text = u"exited with code %1"_s.arg(exitCode);
    return meaning.isEmpty() ? text : u"%1 (%2)"_s.arg(text, meaning);
}

ChildProcess::ChildProcess(QObject *parent)
    : QObject(parent)
    , m_exitPoll(this)
{
    m_exitPoll.setInterval(kExitPollInterval);
    connect(&m_exitPoll, &QTimer::timeout, this, &ChildProcess::reap);
}

ChildProcess::~ChildProcess()
{
    if (m_pid > 0) {
        signalGroup(SIGKILL);
        // Bounded, as a process that waits for a dead disk bears SIGKILL; the guard inherits it.
        pollfd exit{m_pidFd, POLLIN, 0};
        // A child without its own session cannot hang yet, and OrphanReaper would not reap it.
        if (!isCheck() || ::getsid(m_pid) != m_pid)
            ::poll(&exit, m_pidFd >= 0 ? 1 : 0, m_pidFd >= 0 ? kLastWaitMs : 0);
        abandonAwaited(m_pid);
    }
    m_exitWatch.reset();
    m_execWatch.reset();
    closeFd(m_pidFd);
    closeFd(m_execPipe);
    closeFd(m_output);
}

Result<void> ChildProcess::start(const ChildSpec &spec)
{
    const Result<QString> program = findProgram(spec);
    if (!program)
        return fail(program.error());
    m_command = {spec.argv};
    m_program = *program;
    m_folder = QFile::decodeName(spec.folder);
    m_user = spec.account ? spec.account->user : QString();
    m_exitMeaning = spec.exitMeaning;
    m_checkTag = spec.checkTag;

    QList<QByteArray> argv;
    for (const QString &word : spec.argv)
        argv += word.toLocal8Bit();
    QList<QByteArray> environment = spec.environment;
    const QByteArray path = QFile::encodeName(*program);
    QList<QByteArray> shellArgv{"/bin/sh", path};
    shellArgv += argv.mid(1);
    const std::vector<char *> argvPointers = pointers(argv);
    const std::vector<char *> shellPointers = pointers(shellArgv);
    const std::vector<char *> environmentPointers = pointers(environment);

    int output[2] = {-1, -1};
    int exec[2] = {-1, -1};
    int input = -1;
    int cgroup = -1;
    const auto closeAll = [&] {
        for (int *fd : {&output[0], &output[1], &exec[0], &exec[1], &input, &cgroup})
            closeFd(*fd);
    };
    const auto failed = [&](const QString &what) {
        const QString text = errnoText(what, errno);
        closeAll();
        return fail(ErrorCode::System, m_program, text);
    };
    if (!openPipe(output) || !openPipe(exec))
        return failed(u"cannot create a pipe"_s);
    input = aboveStandard(spec.input >= 0 ? ::fcntl(spec.input, F_DUPFD_CLOEXEC, STDERR_FILENO + 1)
                                          : ::open("/dev/null", O_RDONLY | O_CLOEXEC));
    if (input < 0)
        return failed(u"cannot open standard input"_s);
    if (!spec.cgroup.isEmpty())
        cgroup = aboveStandard(
            ::open(QByteArray(spec.cgroup + "/cgroup.procs").constData(), O_WRONLY | O_CLOEXEC));

    const Prepared prepared{path.constData(), argvPointers.data(), shellPointers.data(),
        environmentPointers.data(), spec.folder.constData(), input,
        spec.output >= 0 ? spec.output : output[1],
        spec.output >= 0 && !spec.keepsErrorsApart ? spec.output : output[1], exec[1], cgroup,
        ::getpid(), spec.account ? &*spec.account : nullptr, spec.isPowerless, spec.checkTag,
        spec.function, spec.isOffline, driverMarkIn(environment)};
    // No handler of ours may run in the child before it has put them back to their defaults.
    sigset_t all;
    sigset_t before;
    ::sigfillset(&all);
    ::pthread_sigmask(SIG_SETMASK, &all, &before);
    const pid_t pid = forkAwaited();
    if (pid == 0)
        runChild(prepared);
    const int forkErrno = errno;
    ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
    if (pid < 0) {
        errno = forkErrno;
        return failed(u"cannot start a process"_s);
    }

    m_pid = pid;
    m_session = pid;
    std::swap(m_output, output[0]);
    std::swap(m_execPipe, exec[0]);
    closeAll();
    ::fcntl(m_output, F_SETFL, O_RDONLY | O_NONBLOCK);
    ::fcntl(m_execPipe, F_SETFL, O_RDONLY | O_NONBLOCK);

    m_execWatch = std::make_unique<QSocketNotifier>(m_execPipe, QSocketNotifier::Read);
    connect(m_execWatch.get(), &QSocketNotifier::activated, this, &ChildProcess::onExecPipe);
    m_pidFd = static_cast<int>(::syscall(SYS_pidfd_open, pid, 0U));
    if (m_pidFd >= 0) {
        ::fcntl(m_pidFd, F_SETFD, FD_CLOEXEC);
        m_exitWatch = std::make_unique<QSocketNotifier>(m_pidFd, QSocketNotifier::Read);
        connect(m_exitWatch.get(), &QSocketNotifier::activated, this, &ChildProcess::reap);
    } else {
        m_exitPoll.start();
    }
    return {};
}

void ChildProcess::signalGroup(int signal)
{
    if (m_pid <= 0)
        return;
    // Between fork and setsid the group does not exist yet; then the process alone is all there is.
    if (::kill(-m_pid, signal) != 0 && errno == ESRCH)
        ::kill(m_pid, signal);
    // The group dies first, or a shell could report the death of its child as a result.
    if (isCheck() && signal == SIGKILL)
        killCheckRun(m_pid, m_checkTag);
}

int ChildProcess::takeOutput()
{
    return std::exchange(m_output, -1);
}

void ChildProcess::onExecPipe()
{
    int number = 0;
    const ssize_t size = ::read(m_execPipe, &number, sizeof number);
    if (size < 0 && (errno == EAGAIN || errno == EINTR))
        return;
    // A notifier must not be destroyed inside its own signal.
    m_execWatch->setEnabled(false);
    m_execWatch.release()->deleteLater();
    closeFd(m_execPipe);
    if (size == sizeof number)
        m_execErrno = number;
    else if (m_pid > 0)
        Q_EMIT executed();
}

bool ChildProcess::mayInspectPrograms() const
{
    return !isCheck() || !hasRemoteProgram(m_command, m_folder);
}

QString ChildProcess::whyNotExecuted() const
{
    const QString what = u"cannot execute %1"_s.arg(m_program);
    const QString fault = mayInspectPrograms() ? programFault(m_program, m_folder) : QString();
    return fault.isEmpty() ? errnoText(what, m_execErrno) : u"%1: it %2"_s.arg(what, fault);
}

void ChildProcess::reap()
{
    if (m_pid <= 0)
        return;
    int status = 0;
    const pid_t reaped = reapAwaited(m_pid, status);
    if (reaped == 0 || (reaped < 0 && errno == EINTR))
        return;
    if (m_execWatch)
        onExecPipe();
    m_exitPoll.stop();
    if (m_exitWatch) {
        m_exitWatch->setEnabled(false);
        m_exitWatch.release()->deleteLater();
    }
    closeFd(m_pidFd);
    m_pid = 0;

    ChildEnd end;
    if ((m_execErrno & kAccountFailed) != 0)
        end.execError
            = errnoText(u"cannot run as user %1"_s.arg(m_user), m_execErrno & ~kAccountFailed);
    else if (m_execErrno != 0)
        end.execError = whyNotExecuted();
    if (reaped > 0 && WIFEXITED(status))
        end.exitCode = WEXITSTATUS(status);
    else if (reaped > 0 && WIFSIGNALED(status))
        end.signal = WTERMSIG(status);
    else
        end.exitCode = 127;
    if (m_exitMeaning != nullptr)
        end.meaning = m_exitMeaning(end.exitCode);
    else if ((end.exitCode == kNotExecutable || end.exitCode == kNotExecutable + 1)
        && mayInspectPrograms())
        end.meaning = programFaultIn(m_command, m_folder);
    Q_EMIT ended(end);
}

} // namespace clustd::drivers
