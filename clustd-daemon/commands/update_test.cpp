#include "commands/update_test.h"

#include "provisioning/deferred_signals.h"

#include <QDeadlineTimer>
#include <QProcess>
#include <QSysInfo>

#include <algorithm>
#include <csignal>
#include <utility>

#include <unistd.h>

namespace clustd::daemon {

using namespace std::chrono_literals;
using namespace Qt::Literals::StringLiterals;

namespace {

constexpr auto kUpdateTestTimeout = 60s;
constexpr int kUpdateTestPassesMax = 160;

} // namespace

Result<void> runForUpdate(
    const QStringList &argv, std::optional<std::chrono::milliseconds> limit, bool isQuiet)
{
    QProcess process;
    QProcessEnvironment environment = QProcessEnvironment::systemEnvironment();
    environment.insert(u"CLUSTD_HOST"_s, QSysInfo::machineHostName());
    process.setProcessEnvironment(environment);
    process.setStandardInputFile(QProcess::nullDevice());
    process.setProcessChannelMode(isQuiet ? QProcess::MergedChannels : QProcess::ForwardedChannels);
    if (isQuiet)
        process.setStandardOutputFile(QProcess::nullDevice());
    process.setChildProcessModifier([] { ::setsid(); });
    process.start(argv.first(), argv.mid(1));
    if (!process.waitForStarted())
        return fail(ErrorCode::System, {}, u"cannot be run: "_s + process.errorString());
    const QDeadlineTimer end(limit.value_or(std::chrono::milliseconds::max()));
    while (!process.waitForFinished(100) && process.state() != QProcess::NotRunning) {
        if (!limit || !(end.hasExpired() || provisioning::DeferredSignals::isInterrupted()))
            continue;
        ::kill(-pid_t(process.processId()), SIGKILL);
        process.waitForFinished();
        return fail(ErrorCode::System, {}, u"has not ended within %1 s"_s.arg(*limit / 1s));
    }
    if (process.exitStatus() != QProcess::NormalExit)
        return fail(ErrorCode::System, {}, u"was killed"_s);
    if (process.exitCode() != 0)
        return fail(
            ErrorCode::System, {}, u"has failed with exit code %1"_s.arg(process.exitCode()));
    return {};
}

UpdateTest::UpdateTest(QString command)
    : m_command(std::move(command))
{
}

Result<void> UpdateTest::run(bool isQuiet)
{
    if (m_command.isEmpty())
        return {};
    Result<void> result
        = runForUpdate({u"bash"_s, u"-c"_s, m_command}, kUpdateTestTimeout, isQuiet);
    if (result)
        ++m_passes;
    else if (std::exchange(m_passes, 0) > 0)
        m_needed = std::min(2 * m_needed, kUpdateTestPassesMax);
    return result;
}

} // namespace clustd::daemon
