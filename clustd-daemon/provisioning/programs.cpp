#include "provisioning/programs.h"

#include "provisioning/deferred_signals.h"

#include <QDeadlineTimer>
#include <QProcess>

#include <thread>

#include <unistd.h>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

Result<QString> runProgram(const QStringList &argv)
{
    constexpr int kWaitMs = 200'000; // Longer than a stop and a start may take by clustd's unit
    QProcess process;
    process.setProcessChannelMode(QProcess::MergedChannels);
    process.setWorkingDirectory(u"/"_s);
    process.setChildProcessModifier([] { ::setsid(); });
    process.start(argv.first(), argv.mid(1), QIODevice::ReadOnly);
    const bool hasEnded = process.waitForFinished(kWaitMs);
    const QString output
        = hasEnded ? QString::fromLocal8Bit(process.readAll()).trimmed() : process.errorString();
    if (hasEnded && process.exitStatus() == QProcess::NormalExit && process.exitCode() == 0)
        return output;
    process.kill();
    process.waitForFinished(1000);
    return fail(ErrorCode::System, {},
        u"'%1' failed: %2"_s.arg(argv.join(u' '), output.section(u'\n', 0, 0)));
}

Result<QString> systemctl(const QStringList &words)
{
    return runProgram(QStringList{u"systemctl"_s} + words);
}

bool waitUntil(const std::function<bool()> &isDone, std::chrono::milliseconds span)
{
    const QDeadlineTimer end(span);
    while (!isDone()) {
        if (end.hasExpired())
            return false;
        std::this_thread::sleep_for(std::chrono::milliseconds(100));
    }
    return true;
}

bool waitUnlessInterrupted(const std::function<bool()> &isDone, std::chrono::milliseconds span)
{
    bool hasSucceeded = false;
    const auto isOver = [&] {
        hasSucceeded = isDone();
        return hasSucceeded || DeferredSignals::isInterrupted();
    };
    return waitUntil(isOver, span) && hasSucceeded;
}

} // namespace clustd::provisioning
