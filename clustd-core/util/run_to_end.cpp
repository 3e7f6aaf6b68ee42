#include "util/run_to_end.h"

#include <QProcess>

#include <unistd.h>

namespace clustd {

using namespace Qt::Literals::StringLiterals;

ProgramResult runToEnd(const QStringList &argv, const ProgramOptions &options)
{
    using End = ProgramResult::End;
    QProcess process;
    process.setProcessEnvironment(options.environment);
    process.setStandardInputFile(QProcess::nullDevice());
    if (options.mergesErrorOutput)
        process.setProcessChannelMode(QProcess::MergedChannels);
    if (options.isDetached) {
        process.setWorkingDirectory(u"/"_s);
        process.setChildProcessModifier([] { ::setsid(); });
    }
    process.start(argv.first(), argv.mid(1));
    End end = End::TimedOut;
    if (process.waitForFinished(int(options.timeout.count())))
        end = process.exitStatus() == QProcess::NormalExit ? End::Exited : End::Crashed;
    else if (process.state() == QProcess::NotRunning)
        return {End::NotStarted, 0, process.errorString(), {}, {}};
    QString failure = end == End::Crashed ? process.errorString() : QString();
    if (end == End::TimedOut) {
        failure = u"took longer than %1 ms"_s.arg(options.timeout.count());
        process.kill();
        process.waitForFinished(1000);
    }
    return {end, process.exitCode(), failure, process.readAllStandardOutput(),
        options.mergesErrorOutput ? QByteArray() : process.readAllStandardError()};
}

} // namespace clustd
