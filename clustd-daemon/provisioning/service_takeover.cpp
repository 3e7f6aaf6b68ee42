#include "provisioning/service_takeover.h"

#include "config/config_loader.h"
#include "config/instance.h"
#include "drivers/check_only/check_settings.h"
#include "provisioning/deferred_signals.h"
#include "provisioning/departure.h"
#include "provisioning/driver_hooks.h"
#include "util/find_by.h"

#include <QDeadlineTimer>

#include <algorithm>
#include <thread>
#include <utility>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr std::chrono::milliseconds kTakeoverPollInterval{100};

/// What the status says about the first start of the service.
struct TakeoverProgress
{
    enum class Stage {
        Running,
        Busy, ///< A driver is starting or stopping.
        Idle,
        Retrying, ///< A driver has failed before the election.
        Failed
    };
    Stage stage = Stage::Idle;
    QString reason = {};
};

/// Returns the problem that this machine's alarm @p code reports, without what clustd would do
/// next.
QString problemOfAlarm(const control::ClusterStatus &status, const QString &code)
{
    for (const control::AlarmRow &alarm : status.alarms) {
        if (alarm.code != code || alarm.node != status.self)
            continue;
        const QString problem = alarm.text.left(alarm.text.lastIndexOf(u" -> "_s))
                                    .remove(u"; no other machine can run the service now"_s);
        const QString output = alarm.output.value_or(QString());
        return problem.contains(output) ? problem : problem + u": "_s + output;
    }
    return {};
}

TakeoverProgress judgeTakeover(const control::ClusterStatus &status, const config::Config &config)
{
    using Stage = TakeoverProgress::Stage;
    const QString unhealthy = problemOfAlarm(status, u"service-unhealthy"_s);
    const QString down = problemOfAlarm(status, u"driver-down"_s);
    const QString missing = problemOfAlarm(status, u"cannot-serve"_s);
    QStringList problems{unhealthy, down, missing};
    problems.removeAll(QString());
    const QString reason = problems.isEmpty() ? status.why : problems.join(u"; "_s);
    // A database starts even if clustd's unit keeps it from using some of its files.
    if (!unhealthy.isEmpty() || (status.active && !missing.isEmpty() && managedDataOf(config)))
        return {Stage::Failed, reason};
    if (status.active)
        return {Stage::Running};
    const control::NodeRow *self = status.find(status.self);
    if (self == nullptr)
        return {Stage::Idle, reason};
    bool isBusy = self->state == u"promoting";
    bool hasFailed = false;
    for (const drivers::DriverConfig &driver : drivers::withoutChecks(config.drivers)) {
        if (const auto *row = findBy(self->drivers, &control::DriverRow::name, driver.name)) {
            isBusy = isBusy || row->state == u"starting" || row->state == u"stopping";
            hasFailed = hasFailed || (!row->healthy && !down.isEmpty());
        }
    }
    if (isBusy)
        return {Stage::Busy};
    return {hasFailed ? Stage::Retrying : Stage::Idle, reason};
}

} // namespace

Result<void> awaitServiceStart(const config::Config &config, DaemonAccess &daemon,
    const ProgressCallback &report, const TakeoverTimeouts &timeouts)
{
    using Stage = TakeoverProgress::Stage;
    const QDeadlineTimer usual(timeouts.usual);
    const QDeadlineTimer silence(timeouts.idle);
    QDeadlineTimer idle(timeouts.idle);
    bool hasReported = false;
    for (;; std::this_thread::sleep_for(kTakeoverPollInterval)) {
        const Result<control::ClusterStatus> status = daemon.status();
        const auto [stage, reason] = status ? judgeTakeover(*status, config)
                                            : TakeoverProgress{Stage::Idle, status.error().text()};
        if (stage == Stage::Running)
            return {};
        if (stage == Stage::Busy)
            idle.setRemainingTime(timeouts.idle);
        else if (stage == Stage::Failed || (stage == Stage::Retrying ? usual : idle).hasExpired())
            return fail(
                ErrorCode::System, {}, reason.isEmpty() ? u"clustd has not started it"_s : reason);
        if (usual.hasExpired() && DeferredSignals::isInterrupted())
            return fail(ErrorCode::Timeout, {}, u"clustd is still starting the service"_s);
        if (silence.hasExpired() && !std::exchange(hasReported, true))
            report(u"the service is still starting; Ctrl-C ends this wait, but not the start"_s);
    }
}

Result<void> undoInit(const config::Config &config, DaemonAccess &daemon, Unfinished &record,
    const QString &reason, const ProgressCallback &report)
{
    if (const Result<void> stored = record.saveProgress({{u"failure"_s, reason}}); !stored)
        return fail(record.failure(stored.error()));
    const config::Instance instance
        = config::Instance::ofFile(config.file).value_or(config::Instance());
    // Read the file again, because it lists any machine that has joined during the wait.
    Departure departure(config::loadConfig(config.file).config.value_or(config), daemon,
        {.retryCommandLine = u"clustd%1 leave"_s.arg(instance.option()), .reportProgress = report});
    const Result<Departure::Plan> plan = departure.createPlan();
    if (!plan && plan.error().code == ErrorCode::Unreachable)
        return fail(record.failure({ErrorCode::Unreachable, {}, plan.error().what, {}}));
    const Result<Departure::Outcome> outcome = plan && plan->isLastMachine
        ? departure.run(*plan)
        : fail(ErrorCode::Refused, {}, u"the cluster has other members"_s);
    if (outcome)
        return {};
    if (outcome.error().code != ErrorCode::Timeout)
        record.remove();
    return fail(outcome.error());
}

QString reasonOfUnfinishedUndo(const QString &file)
{
    return Unfinished(file, Unfinished::Kind::Leave).exists()
        ? Unfinished(file, Unfinished::Kind::Init).value(u"failure"_s).toString()
        : QString();
}

} // namespace clustd::provisioning
