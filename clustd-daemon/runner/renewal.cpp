#include "runner/renewal.h"

#include "runner/daemon_process.h"
#include "util/process_start.h"

#include <QFile>

#include <bit>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <utility>

#include <fcntl.h>
#include <sched.h>
#include <sys/auxv.h>
#include <unistd.h>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;

Renewal::Renewal(QByteArray installed)
    : m_installed(std::move(installed))
    , m_program(DaemonProcess::kSameProgram)
{
}

Result<void> Renewal::order(Instant now)
{
    Descriptor file(::open(m_installed.constData(), O_PATH | O_CLOEXEC));
    if (!file.isOpen())
        return fail(ErrorCode::System, QFile::decodeName(m_installed),
            errnoText(u"cannot be opened"_s, errno), u"install clustd again"_s);
    m_file = std::move(file);
    m_program = "/proc/self/fd/" + QByteArray::number(m_file.get());
    m_triedSince = now;
    m_isWanted = true;
    return {};
}

void Renewal::fallBack()
{
    m_program = DaemonProcess::kSameProgram;
    m_file.reset();
    m_triedSince.reset();
    m_isWanted = false;
}

bool Renewal::isDue(bool isMaster, Instant now)
{
    if (isMaster)
        m_idleSince.reset();
    else if (!m_idleSince)
        m_idleSince = now;
    return m_isWanted && m_idleSince && now - *m_idleSince >= kAfterRole;
}

bool Renewal::isPending()
{
    // Runners of earlier releases do not say so, but all execute the new program by a descriptor.
    return QByteArrayView(std::bit_cast<const char *>(::getauxval(AT_EXECFN)))
        .startsWith("/proc/self/fd/");
}

QByteArray Renewal::installedProgram()
{
    return QFile::encodeName(QFile::symLinkTarget(QFile::decodeName(DaemonProcess::kSameProgram)));
}

void Renewal::beginAnew(const QByteArray &installed, char **argv)
{
    const sched_param ordinary{};
    ::sched_setscheduler(0, SCHED_OTHER, &ordinary);
    // As after an ordinary start, until the next guard watches.
    sigset_t held;
    sigemptyset(&held);
    addEndingSignals(held);
    sigprocmask(SIG_SETMASK, &held, nullptr);
    holdHarmlessSignals();
    ::unsetenv("CLUSTD_GUARD"); // The next guard has another mark for what it starts.
    ::execv(installed.constData(), argv);
}

} // namespace clustd::daemon
