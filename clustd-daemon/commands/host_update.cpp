#include "commands/host_update.h"

#include "commands/update_job.h"
#include "control/control_api.h"
#include "output.h"
#include "plan_directory.h"
#include "provisioning/programs.h"

#include <QDeadlineTimer>
#include <QFile>

#include <csignal>
#include <cstdio>
#include <thread>

#include <sys/stat.h>

namespace clustd::daemon {
namespace {

using namespace std::chrono_literals;
using namespace Qt::Literals::StringLiterals;
using provisioning::systemctl;

volatile std::sig_atomic_t s_hasPressedCtrlC = 0;

/// Returns false while systemd does not answer, as during its own upgrade.
bool hasUpdateUnitEnded()
{
    const QStringList state = systemctl({u"show"_s, u"--property=ActiveState,Job"_s, kUpdateUnit})
                                  .value_or(QString())
                                  .split(u'\n');
    return state.contains(u"Job="_s)
        && (state.contains(u"ActiveState=inactive"_s) || state.contains(u"ActiveState=failed"_s));
}

Result<void> checkUpdateUsage(const Arguments &arguments)
{
    if (!arguments.config().isEmpty())
        return fail(ErrorCode::Usage, u"host update"_s, u"covers all instances of this host"_s,
            u"remove --instance or --config"_s);
    if (arguments.isSet(u"reboot"_s) && arguments.isSet(u"reboot-if-required"_s))
        return fail(ErrorCode::Usage, u"--reboot-if-required"_s, u"contradicts --reboot"_s,
            u"use only one"_s);
    if (arguments.isSet(u"verify"_s) && arguments.value(u"verify"_s).trimmed().isEmpty())
        return fail(ErrorCode::Usage, u"--verify"_s, u"is empty"_s, u"name a command"_s);
    if (arguments.isSet(u"follow"_s) && arguments.positional().size() > 1)
        return fail(
            ErrorCode::Usage, u"--follow"_s, u"begins no update"_s, u"remove the command"_s);
    for (const auto &span :
        {arguments.duration(u"wait"_s), arguments.durationAboveZero(u"timeout"_s)}) {
        if (!span)
            return fail(span.error());
    }
    for (const QString &command : {arguments.positional(1), arguments.value(u"verify"_s)}) {
        if (const auto parsed = provisioning::runProgram({u"bash"_s, u"-nc"_s, command}); !parsed)
            return fail(ErrorCode::Usage, {}, parsed.error().what, u"correct the syntax"_s);
    }
    if (const auto reason = arguments.reason(); !reason)
        return fail(reason.error());
    if (::geteuid() != 0)
        return fail(ErrorCode::Forbidden, u"host update"_s, u"only root may update a host"_s,
            u"run this with sudo"_s);
    return {};
}

QStringList wordsOf(const Arguments &arguments)
{
    QStringList words;
    for (const QCommandLineOption &option : arguments.command().options) {
        const QString name = option.names().constFirst();
        if (arguments.isSet(name))
            words << u"--"_s + name
                    + (option.valueName().isEmpty() ? QString() : u'=' + arguments.value(name));
    }
    return words << u"--"_s << arguments.positional().mid(1);
}

QDeadlineTimer waitLimitOf(const Arguments &arguments)
{
    return QDeadlineTimer(arguments.duration(u"wait"_s).value_or(std::nullopt).value_or(1h));
}

/// Waits until no other update is in progress here. The lock then keeps other commands out.
Result<Descriptor> awaitEarlierUpdate(const Arguments &arguments)
{
    ::mkdir(QFile::encodeName(updateFile({})).constData(), 0700);
    const QDeadlineTimer limit = waitLimitOf(arguments);
    for (bool isFirst = true;; isFirst = false) {
        Descriptor lock = tryUpdateLock(u"request.lock"_s);
        const Result<UpdateJob> job = UpdateJob::load();
        if (!job)
            return fail(job.error());
        if (lock.isOpen() && tryUpdateLock(u"command.lock"_s).isOpen()
            && (job->hasResult() || hasUpdateUnitEnded()))
            return lock;
        if (limit.hasExpired() || s_hasPressedCtrlC != 0)
            return fail(ErrorCode::Timeout, {},
                u"an earlier update is still running on this host. Nothing was changed"_s,
                u"see 'clustd host update --follow'"_s);
        lock.reset();
        if (isFirst)
            printNote(u"waiting for the end of an earlier update on this host"_s);
        std::this_thread::sleep_for(500ms);
    }
}

/// The unit starts only after the boot has finished. It must not find an abandoned request then.
Result<void> awaitUpdateUnit(const Arguments &arguments)
{
    const auto hasBegun
        = [] { return UpdateJob::load().value_or(UpdateJob()).phase != UpdatePhase::Requested; };
    if (provisioning::waitUntil(hasBegun, 5s))
        return {};
    printNote(u"waiting for the end of the boot; see 'systemctl list-jobs'"_s);
    const QDeadlineTimer limit = waitLimitOf(arguments);
    while (!hasBegun() && !limit.hasExpired() && s_hasPressedCtrlC == 0 && !hasUpdateUnitEnded())
        std::this_thread::sleep_for(500ms);
    if (hasBegun() || !systemctl({u"stop"_s, kUpdateUnit}) || hasBegun())
        return {};
    UpdateJob job = UpdateJob::load().value_or(UpdateJob());
    job.phase = UpdatePhase::Ended;
    job.code = ExitCode::TimedOut;
    job.result = kUpdateUnit + u" has not started. Nothing was changed"_s;
    return job.save();
}

Result<void> requestUpdate(const Arguments &arguments)
{
    const Result<Descriptor> lock = awaitEarlierUpdate(arguments);
    if (!lock)
        return fail(lock.error());
    // The unit may still be watching over a stopped update.
    if (const Result<QString> stopped = systemctl({u"stop"_s, kUpdateUnit}); !stopped)
        return fail(ErrorCode::System, {}, stopped.error().what,
            u"this command needs systemd, and the units that come with clustd"_s);
    const QString reason = arguments.value(u"reason"_s);
    const UpdateJob job{UpdatePhase::Requested, wordsOf(arguments),
        reason.isEmpty() ? u"host update"_s : reason, bootId()};
    std::rename(QFile::encodeName(updateFile(u"log"_s)).constData(),
        QFile::encodeName(updateFile(u"log.old"_s)).constData());
    if (Result<void> saved = job.save(); !saved)
        return saved;
    const Result<QString> started = systemctl({u"start"_s, u"--no-block"_s, kUpdateUnit});
    return started ? awaitUpdateUnit(arguments) : fail(started.error());
}

ExitCode printUpdateResult(const UpdateJob &job, const Arguments &arguments)
{
    if (arguments.isJson())
        printJson({{u"schema"_s, control::kSchema}, {u"ok"_s, job.code == ExitCode::Done},
            {u"rebooting"_s, job.phase == UpdatePhase::Rebooting}, {u"result"_s, job.result}});
    else if (job.code == ExitCode::Done)
        printOut(job.result + u'\n');
    if (job.code != ExitCode::Done)
        printNote(job.result);
    return job.code;
}

/// Shows the log until the job has a result. Ctrl-C cancels the job if its command has not begun.
ExitCode followUpdate(const Arguments &arguments)
{
    const bool isOwn = !arguments.isSet(u"follow"_s);
    QFile log(updateFile(u"log"_s));
    if (!isOwn && log.open(QIODevice::ReadOnly))
        log.seek(log.size());
    std::FILE *stream = arguments.isJson() ? stderr : stdout;
    bool isCancelled = false;
    for (int turn = 1;; ++turn) {
        // The unit stores its result before it ends, so it is asked first.
        const bool hasEnded = turn % 10 == 0 && hasUpdateUnitEnded();
        Result<UpdateJob> job = UpdateJob::load();
        if (!job)
            return report(job.error(), arguments);
        if (!isOwn && arguments.isSet(u"reason"_s) && job->reason != arguments.value(u"reason"_s))
            return report({ErrorCode::NoMaster, {}, u"the latest update has another reason"_s, {}},
                arguments);
        if (log.isOpen() || log.open(QIODevice::ReadOnly)) {
            const QByteArray text = log.readAll();
            std::fwrite(text.constData(), 1, std::size_t(text.size()), stream);
            std::fflush(stream);
        }
        const bool isRebooting = job->phase == UpdatePhase::Rebooting && job->boot == bootId();
        if (job->words.isEmpty())
            job->result = u"this host has had no update"_s;
        if (job->hasResult() || (isOwn && isRebooting))
            return printUpdateResult(*job, arguments);
        if (hasEnded && !isRebooting)
            return report({ErrorCode::System, kUpdateUnit, u"has ended before the update"_s,
                              u"see 'systemctl status clustd-update', and run the update again"_s},
                arguments);
        if (s_hasPressedCtrlC != 0 && (!isOwn || job->phase > UpdatePhase::Leaving))
            return report({ErrorCode::Refused, {}, u"the update goes on without this terminal"_s,
                              u"see 'clustd host update --follow'"_s},
                arguments);
        if (s_hasPressedCtrlC != 0 && job->phase == UpdatePhase::Leaving && !isCancelled)
            isCancelled
                = systemctl({u"kill"_s, u"--kill-who=main"_s, u"--signal=INT"_s, kUpdateUnit})
                      .has_value();
        std::this_thread::sleep_for(100ms);
    }
}

} // namespace

ExitCode updateHost(const Arguments &arguments)
{
    if (const Result<void> usage = checkUpdateUsage(arguments); !usage)
        return report(usage.error(), arguments);
    std::signal(SIGINT, [](int) { s_hasPressedCtrlC = 1; });
    std::signal(SIGPIPE, SIG_IGN);
    if (!arguments.isSet(u"follow"_s)) {
        if (const Result<void> requested = requestUpdate(arguments); !requested)
            return report(requested.error(), arguments);
    }
    return followUpdate(arguments);
}

} // namespace clustd::daemon
