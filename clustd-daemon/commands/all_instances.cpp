#include "commands/all_instances.h"

#include "config/instance.h"
#include "control/control_api.h"
#include "output.h"
#include "runner/daemon_process.h"

#include <QCoreApplication>
#include <QJsonDocument>
#include <QJsonObject>
#include <QProcess>

#include <algorithm>
#include <array>
#include <memory>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;

namespace {

struct Reply
{
    QString name;
    ExitCode exitCode = ExitCode::Failed;
    QByteArray out;
    QByteArray notes;
};

/// From the best on.
int severity(ExitCode code)
{
    static constexpr std::array kRising{ExitCode::Done, ExitCode::Degraded, ExitCode::TimedOut,
        ExitCode::Forbidden, ExitCode::Config, ExitCode::Failed, ExitCode::Unreachable,
        ExitCode::NoMaster};
    return static_cast<int>(std::find(kRising.begin(), kRising.end(), code) - kRising.begin());
}

std::vector<Reply> askAll(const QList<config::Instance> &instances, bool isExact)
{
    QStringList words = QCoreApplication::arguments().mid(1);
    words.removeAll(u"--all"_s);
    words.removeAll(u"--nagios"_s); // The worst code is translated once, by the caller.
    if (isExact && !words.contains(u"--exit-code"_s))
        words += u"--exit-code"_s;
    std::vector<std::unique_ptr<QProcess>> running;
    for (const config::Instance &one : instances) {
        running.push_back(std::make_unique<QProcess>());
        running.back()->start(QString::fromLatin1(DaemonProcess::kSameProgram),
            words + QStringList{u"--instance"_s, one.name()}, QIODevice::ReadOnly);
    }
    std::vector<Reply> replies;
    for (qsizetype i = 0; i < instances.size(); ++i) {
        QProcess &process = *running[std::size_t(i)];
        process.waitForFinished(-1); // Every command has limits of its own.
        const bool hasExited = process.exitStatus() == QProcess::NormalExit
            && process.error() != QProcess::FailedToStart;
        replies.push_back({instances[i].name(),
            hasExited ? static_cast<ExitCode>(process.exitCode()) : ExitCode::Failed,
            process.readAllStandardOutput(), process.readAllStandardError()});
    }
    std::stable_sort(replies.begin(), replies.end(),
        [](const Reply &a, const Reply &b) { return severity(a.exitCode) > severity(b.exitCode); });
    return replies;
}

void printText(const std::vector<Reply> &replies, Extent extent)
{
    qsizetype width = 0;
    for (const Reply &reply : replies)
        width = std::max(width, reply.name.size());
    for (const Reply &reply : replies) {
        if (extent == Extent::Everything) {
            printOut(reply.name + u":\n"_s + QString::fromUtf8(reply.out));
            if (!reply.notes.isEmpty())
                printError(QString::fromUtf8(reply.notes).trimmed());
            continue;
        }
        const QByteArray &said = reply.out.isEmpty() ? reply.notes : reply.out;
        printOut(reply.name.leftJustified(width) + u"  "_s
            + QString::fromUtf8(said.left(said.indexOf('\n'))) + u'\n');
    }
}

} // namespace

QCommandLineOption allOption()
{
    return {u"all"_s,
        u"For every clustd on this machine (see --instance), the worst first; the exit code is the "
        u"worst."_s};
}

ExitCode runForAll(const Arguments &arguments, Extent extent)
{
    if (!arguments.config().isEmpty() || !arguments.connectUri().isEmpty()
        || !arguments.tokenFile().isEmpty())
        return report({ErrorCode::Usage, u"--all"_s, u"means all of this machine"_s,
            u"remove the option that names one"_s});
    const QList<config::Instance> instances = config::Instance::all();
    if (instances.isEmpty())
        return report({ErrorCode::Config, u"/etc/clustd"_s, u"has no configuration"_s,
                          u"create one with 'clustd init'"_s},
            arguments);
    const bool hasDegrees = std::any_of(arguments.command().options.begin(),
        arguments.command().options.end(),
        [](const QCommandLineOption &option) { return option.names().contains(u"exit-code"_s); });
    const std::vector<Reply> replies = askAll(instances, hasDegrees);
    const ExitCode worst = replies.front().exitCode;
    const bool isDone = worst == ExitCode::Degraded && hasDegrees
        && !arguments.isSet(u"exit-code"_s) && !arguments.isSet(u"nagios"_s);
    const ExitCode exitCode = isDone ? ExitCode::Done : worst;
    if (arguments.isJson()) {
        QJsonObject all;
        for (const Reply &reply : replies)
            all.insert(reply.name, QJsonDocument::fromJson(reply.out).object());
        printJson({{u"schema"_s, control::kSchema}, {u"ok"_s, exitCode == ExitCode::Done},
            {u"instances"_s, all}});
    } else {
        printText(replies, extent);
    }
    return exitCode;
}

} // namespace clustd::daemon
