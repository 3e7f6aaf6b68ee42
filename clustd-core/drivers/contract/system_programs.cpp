#include "drivers/contract/system_programs.h"

#include <QDeadlineTimer>
#include <QProcess>

#include <thread>

#include <unistd.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

Result<QString> runProgram(const QStringList &argv)
{
    // The timeout must be longer than a restart of clustd's systemd unit may take.
    constexpr int kTimeoutMs = 200'000;
    QProcess process;
    process.setProcessChannelMode(QProcess::MergedChannels);
    process.setWorkingDirectory(u"/"_s);
    process.setChildProcessModifier([] { ::setsid(); });
    process.start(argv.first(), argv.mid(1), QIODevice::ReadOnly);
    const bool hasEnded = process.waitForFinished(kTimeoutMs);
    const QString output
        = hasEnded ? QString::fromLocal8Bit(process.readAll()).trimmed() : process.errorString();
    if (hasEnded && process.exitStatus() == QProcess::NormalExit && process.exitCode() == 0)
        return output;
    process.kill();
    process.waitForFinished(1000);
    return fail(ErrorCode::System, {},
        u"'%1' failed: %2"_s.arg(argv.join(u' '), output.section(u'\n', 0, 0)));
}

Result<QString> systemctl(const QStringList &arguments)
{
    return runProgram(QStringList{u"systemctl"_s} + arguments);
}

bool waitUntil(const std::function<bool()> &isDone, std::chrono::milliseconds timeout)
{
    const QDeadlineTimer end(timeout);
    while (!isDone()) {
        if (end.hasExpired())
            return false;
        std::this_thread::sleep_for(std::chrono::milliseconds(100));
    }
    return true;
}

} // namespace clustd::drivers
