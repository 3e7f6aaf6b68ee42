#include "drivers/contract/system_programs.h"

#include "util/run_to_end.h"

#include <QDeadlineTimer>

#include <thread>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

Result<QString> runProgram(const QStringList &argv)
{
    // The timeout must be longer than a restart of clustd's systemd unit may take.
    const ProgramResult result = runToEnd(argv,
        {.timeout = std::chrono::seconds(200), .mergesErrorOutput = true, .isDetached = true});
    QString output
        = result.hasFinished() ? QString::fromLocal8Bit(result.output).trimmed() : result.failure;
    if (result.hasSucceeded())
        return output;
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
