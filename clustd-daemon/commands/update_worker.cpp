#include "command_line.h"
#include "commands/command_table.h"
#include "commands/host_update.h"
#include "commands/loss_options.h"
#include "commands/maintenance.h"
#include "commands/measured_switchover.h"
#include "commands/update_job.h"
#include "commands/update_test.h"
#include "commands/updated_host.h"
#include "config/instance.h"
#include "control/successors.h"
#include "output.h"
#include "plan_directory.h"
#include "provisioning/deferred_signals.h"
#include "provisioning/programs.h"
#include "util/and_then.h"

#include <QDeadlineTimer>
#include <QFile>

#include <algorithm>

#include <fcntl.h>

namespace clustd::daemon {
namespace {

using namespace std::chrono_literals;
using namespace Qt::Literals::StringLiterals;
using control::ClusterStatus;
using control::NodeRow;
using election::MaintenanceKind;
using election::UpdateStage;
using provisioning::DeferredSignals;
using std::chrono::milliseconds;

/// clustd-update.service starts the installed program again after this exit code.
constexpr auto kRestartUnit = ExitCode{75};
/// A master lets waiting followers go first, by this time for each of its instances.
constexpr auto kMasterDeference = 3s;
/// A successor serves for this time before its predecessor changes.
constexpr auto kSuccessorWatch = 20s;
/// The maintenance has already watched the successor for this time.
constexpr auto kProvenTime = 5s;
/// Some faults show only after this time. Until then, the test may still fail.
constexpr auto kSettlingTime = 10s;
/// The longest time in which clustd restarts a replica whose program was replaced.
constexpr auto kReplicaRestartTimeout = 90s;
constexpr auto kRebootTimeout = 10min;

/// Such a master cannot go into maintenance. It gets this far only with --accept-downtime.
bool hasNoPossibleSuccessor(const ClusterStatus &status)
{
    return status.nodes.size() < 3 && std::ranges::all_of(status.nodes, [&](const NodeRow &node) {
        return node.id == status.self || node.role == u"witness";
    });
}

/// The sequence of `clustd host update`. Each phase is stored before it begins, so the next process
/// knows what a power cut has interrupted.
class UpdateWorker
{
public:
    UpdateWorker(UpdateJob job, const Arguments &arguments, std::vector<HostInstance> instances)
        : m_job(std::move(job))
        , m_arguments(arguments)
        , m_host(std::move(instances))
        , m_test(arguments.value(u"verify"_s))
    {
    }

    [[nodiscard]] ExitCode run();

private:
    [[nodiscard]] ExitCode begin();
    [[nodiscard]] Result<void> leaveService(bool isRepair);
    [[nodiscard]] Result<void> awaitTurn(const QDeadlineTimer &limit);
    [[nodiscard]] std::vector<HostInstance> chooseLeavingInstances();
    [[nodiscard]] ExitCode giveUp(const Error &why);
    [[nodiscard]] ExitCode abandon();
    [[nodiscard]] Result<void> rebootIfDue();
    [[nodiscard]] Result<void> returnToService();
    [[nodiscard]] ExitCode prove();
    [[nodiscard]] ExitCode stop(const Error &why, UpdatePhase phase = UpdatePhase::Stopped);
    [[nodiscard]] ExitCode watch();
    [[nodiscard]] ExitCode end(ExitCode code, const QString &result);

    [[nodiscard]] Result<void> awaitPermission(const HostRule &further);
    [[nodiscard]] Result<void> observe(milliseconds span, milliseconds grace, const HostRule &rule);
    [[nodiscard]] Result<void> enter(UpdatePhase phase);
    [[nodiscard]] milliseconds timeOption(const QString &name, milliseconds otherwise) const;
    [[nodiscard]] milliseconds timeout() const { return timeOption(u"timeout"_s, 10min); }
    [[nodiscard]] bool isRebootDue() const;

    UpdateJob m_job;
    const Arguments &m_arguments;
    UpdatedHost m_host;
    UpdateTest m_test;
    std::optional<DeferredSignals> m_signals{std::in_place};
    bool m_wasCancelled = false; ///< systemd may be waiting for this process to end.
    bool m_hasMoveFailed = false;
    bool m_isSaved = true;
    bool m_wasTestFailing = false; ///< It has failed before this host has handed over.
};

milliseconds UpdateWorker::timeOption(const QString &name, milliseconds otherwise) const
{
    return std::chrono::ceil<milliseconds>(
        m_arguments.duration(name).value_or(std::nullopt).value_or(otherwise));
}

bool UpdateWorker::isRebootDue() const
{
    return m_arguments.isSet(u"reboot"_s)
        || (m_arguments.isSet(u"reboot-if-required"_s) && QFile::exists(u"/run/reboot-required"_s));
}

Result<void> UpdateWorker::enter(UpdatePhase phase)
{
    m_job.phase = phase;
    m_job.boot = bootId();
    Result<void> saved = m_job.save();
    m_isSaved = saved.has_value();
    return saved;
}

/// Waits until the host may go down in the turn that it holds.
Result<void> UpdateWorker::awaitPermission(const HostRule &further)
{
    bool hasLostTurn = false; // Waiting does not cure that.
    const auto rule = [&](const ClusterStatus &status) {
        const NodeRow self = selfOf(status);
        hasLostTurn = hasLostTurn
            || !(isOfUpdate(self.maintenanceKind) || control::isReportingReplica(self, status)
                || hasNoPossibleSuccessor(status));
        return hasLostTurn
            ? QStringList()
            : control::obstaclesToStop(status, stopWaiversOf(m_arguments)) + further(status);
    };
    Result<void> result = m_host.await(rule, timeout());
    if (hasLostTurn)
        return fail(ErrorCode::Refused, {}, u"an administrator has changed the maintenance"_s);
    return result;
}

/// Repeats the test until @p span is over and the test has passed. @p rule must hold meanwhile,
/// but the test may fail during @p grace.
Result<void> UpdateWorker::observe(milliseconds span, milliseconds grace, const HostRule &rule)
{
    const QDeadlineTimer over(span);
    const QDeadlineTimer settled(grace);
    m_test = UpdateTest(
        std::exchange(m_wasTestFailing, false) ? QString() : m_arguments.value(u"verify"_s));
    do {
        if (Result<void> held = m_host.await(rule, 1s); !held)
            return held;
        if (const Result<void> test = m_test.run();
            !test && settled.hasExpired() && !DeferredSignals::isInterrupted())
            return fail(ErrorCode::Refused, {}, u"the --verify command "_s + test.error().what);
        pauseFor(kUpdatePollInterval);
    } while (!over.hasExpired() || !m_test.hasPassed());
    return {};
}

// ---- before the command

/// Also records which of them have their master here.
std::vector<HostInstance> UpdateWorker::chooseLeavingInstances()
{
    std::vector<HostInstance> leaving;
    m_job.masters.clear();
    for (const HostInstance &instance : m_host.instances()) {
        const Result<ClusterStatus> status = instance.status();
        if (status && hasNoPossibleSuccessor(*status))
            continue;
        leaving.push_back(instance);
        if (status && status->master == status->self)
            m_job.masters << instance.name;
    }
    return leaving;
}

Result<void> UpdateWorker::awaitTurn(const QDeadlineTimer &limit)
{
    const auto left
        = [&limit] { return std::chrono::ceil<milliseconds>(limit.remainingTimeAsDuration()); };
    QString refusal; // Waiting does not cure it.
    const auto rule = [&](const ClusterStatus &status) {
        const NodeRow self = selfOf(status);
        if (status.nodes.size() < 3 && !m_arguments.isSet(u"accept-downtime"_s))
            refusal = u"a cluster with fewer than three machines needs --accept-downtime"_s;
        if (!refusal.isEmpty())
            return QStringList();
        // A host that still has its turn is repaired even if another one is missing.
        return (isOfUpdate(self.maintenanceKind) ? QStringList()
                                                 : control::obstaclesToUpdate(status))
            + control::obstaclesToStop(status, stopWaiversOf(m_arguments));
    };
    for (bool hasDeferred = false;;) {
        if (Result<void> clear = m_host.await(rule, left()); !clear)
            return clear;
        if (!refusal.isEmpty())
            return fail(ErrorCode::Refused, {}, refusal);
        const std::vector<HostInstance> leaving = chooseLeavingInstances();
        if (!m_job.masters.isEmpty() && !limit.hasExpired()
            && (!std::exchange(hasDeferred, true) || m_host.hasWaited())) {
            pauseFor(kMasterDeference * m_job.masters.size());
            continue;
        }
        // The update may be the cure, and such a test says nothing about the successor.
        m_wasTestFailing
            = !m_job.masters.isEmpty() && !m_test.run() && !m_test.run() && !m_test.run();
        if (Result<void> saved = m_job.save(); !saved || leaving.empty())
            return saved;
        const ExitCode code = takeTurn(leaving, m_arguments,
            withAcceptedLosses(
                updateMaintenance(MaintenanceKind::Update, m_job.reason), m_arguments));
        if (code == ExitCode::Done)
            return {};
        m_hasMoveFailed = code != ExitCode::NoMaster && !m_job.masters.empty();
        if (code != ExitCode::NoMaster || limit.hasExpired())
            return fail(code == ExitCode::NoMaster ? ErrorCode::Timeout : ErrorCode::Refused, {},
                DeferredSignals::isInterrupted() ? u"the update was cancelled"_s
                                                 : u"this host could not leave the service"_s);
        hasDeferred = false;
        pauseFor(kUpdatePollInterval);
    }
}

Result<void> UpdateWorker::leaveService(bool isRepair)
{
    if (const QStringList obstacles
        = isRebootDue() ? obstaclesToBoot(m_host.instances()) : QStringList();
        !obstacles.isEmpty() && !isRepair)
        return fail(ErrorCode::Refused, {}, obstacles.join(u"; "_s));
    if (Result<void> turn = awaitTurn(QDeadlineTimer(timeOption(u"wait"_s, 1h))); !turn)
        return turn;
    if (!m_job.masters.isEmpty()) {
        printOut(u"Watching the new master.\n"_s);
        bool isMachineLost = false; // That explains an outage, and says nothing about the release.
        const auto isServed = [&isMachineLost](const ClusterStatus &status) {
            isMachineLost = isMachineLost || !control::obstaclesToUpdate(status).isEmpty();
            const QString why = control::whyNotServed(status);
            return why.isEmpty() ? QStringList() : QStringList{why};
        };
        const Result<void> watched
            = observe(kSuccessorWatch - kProvenTime, kSettlingTime - kProvenTime, isServed);
        m_hasMoveFailed = !watched && !isMachineLost;
        if (!watched)
            return DeferredSignals::isInterrupted()
                ? watched
                : fail(ErrorCode::Refused, {},
                    u"the service has failed on its new master: "_s + watched.error().what);
    }
    return awaitPermission(control::unfinishedUpdatesOfOthers);
}

ExitCode UpdateWorker::begin()
{
    Result<void> result = enter(UpdatePhase::Leaving);
    // The end of a maintenance would clear the stage of an earlier update that has stopped.
    const bool isRepair = m_host.hasUnfinishedUpdate();
    if (result && isRepair)
        result = m_host.setStage(UpdateStage::Running);
    const QString command = m_arguments.positional(1);
    if (result && !isRepair && command.isEmpty() && m_arguments.isSet(u"reboot-if-required"_s)
        && !isRebootDue())
        return end(ExitCode::Done, u"no reboot is required"_s);
    if (result)
        result = leaveService(isRepair);
    if (!result)
        return giveUp(result.error());
    result = andThen(
        m_host.setStage(UpdateStage::Running), [this] { return enter(UpdatePhase::Command); });
    if (result && !command.isEmpty()) {
        printOut(u"Running the command.\n"_s);
        // The lock outlives this process, but not the command.
        result = runForUpdate(
            {u"flock"_s, u"--close"_s, updateFile(u"command.lock"_s), u"bash"_s, u"-c"_s, command},
            std::nullopt);
        if (!result)
            result.error().what.prepend(u"the command "_s);
    }
    if (result)
        result = enter(UpdatePhase::Changed);
    // The command may have replaced clustd, and only the new program can judge the configuration.
    return result ? kRestartUnit : stop(result.error());
}

ExitCode UpdateWorker::giveUp(const Error &why)
{
    m_job.code = why.code == ErrorCode::Timeout ? ExitCode::TimedOut : ExitCode::NoMaster;
    m_job.result = why.text();
    m_wasCancelled = DeferredSignals::isInterrupted();
    const QStringList systemState{u"show"_s, u"--value"_s, u"--property=SystemState"_s};
    if (m_wasCancelled && provisioning::systemctl(systemState).value_or(QString()) == u"stopping")
        return kRestartUnit; // The next boot undoes the maintenance.
    m_signals.emplace(); // The signal would cut all further waits short.
    return abandon();
}

/// Undoes the maintenance of an update that has not changed the host.
ExitCode UpdateWorker::abandon()
{
    const bool isSameBoot = m_job.boot == bootId();
    if (m_job.result.isEmpty()) {
        m_job.code = ExitCode::NoMaster;
        m_job.result = u"the update was interrupted"_s;
    }
    static_cast<void>(awaitNoObstacle(
        m_host.instances(), [](const auto &) { return QStringList(); },
        isSameBoot ? 10s : timeout()));
    bool isRepair = false;
    for (const HostInstance &instance : m_host.instances()) {
        const ClusterStatus status = instance.status().value_or(ClusterStatus());
        const NodeRow self = selfOf(status);
        const bool wasMaster = isSameBoot && m_job.masters.contains(instance.name);
        isRepair = isRepair || blocksUpdates(self.updateStage);
        if (isOfUpdate(self.maintenanceKind) && (wasMaster || !blocksUpdates(self.updateStage))) {
            if (const Result<void> ended = instance.send(u"maintenance"_s, {{u"on"_s, false}});
                !ended)
                return stop(ended.error());
        }
        // The successor may run a release that has not passed the test.
        const auto session = instance.connect();
        if (wasMaster && session && status.master != status.self
            && m_arguments.isSet(u"verify"_s)) {
            const QCborMap back{{u"to"_s, status.self}, {u"reason"_s, m_job.reason}};
            const auto moved = moveMeasured(**session, withAcceptedLosses(back, m_arguments), 2min);
            printOut(
                instance.label(moved ? u"the service has returned to this host"_s
                                     : u"the service cannot return: "_s + moved.error().message)
                + u'\n');
        }
    }
    if (isRepair)
        return stop({ErrorCode::Refused, {}, m_job.result, {}});
    const bool isElsewhere
        = std::ranges::any_of(m_host.instances(), [this](const HostInstance &instance) {
              return m_job.masters.contains(instance.name)
                  && selfOf(instance.status()).state != u"active";
          });
    m_job.result += isElsewhere ? u". The host is unchanged, but the service has moved"_s
                                : u". Nothing was changed"_s;
    if (m_hasMoveFailed && !m_wasCancelled && m_host.setStage(UpdateStage::Withdrawn))
        m_job.result
            += u". The update counts as withdrawn until you repeat it, or run 'clustd maintenance off --all'"_s;
    return end(m_job.code, m_job.result);
}

// ---- after the command

/// Returns only if no reboot is due, after a failure, or after a signal.
Result<void> UpdateWorker::rebootIfDue()
{
    if (m_job.boot != bootId() || (m_job.phase != UpdatePhase::Rebooting && !isRebootDue()))
        return {};
    const QStringList obstacles = obstaclesToBoot(m_host.instances());
    if (!obstacles.isEmpty())
        return fail(ErrorCode::Refused, {}, obstacles.join(u"; "_s));
    m_job.result = u"the host is rebooting, and returns to service by itself"_s;
    const Result<QString> result
        = andThen(awaitPermission([](const auto &) { return QStringList(); }),
            [] { return provisioning::systemctl({u"reboot"_s}); });
    if (!result)
        return fail(ErrorCode::Refused, {}, u"the host cannot reboot: "_s + result.error().what);
    static_cast<void>(enter(UpdatePhase::Rebooting)); // The next boot continues from either phase.
    pauseFor(kRebootTimeout);
    return fail(ErrorCode::Timeout, {}, u"the reboot has not begun"_s);
}

Result<void> UpdateWorker::returnToService()
{
    // Otherwise a replica might be promoted just before clustd restarts it.
    const auto areCurrent = [this] {
        return std::ranges::none_of(m_host.instances(), [](const HostInstance &instance) {
            const Result<ClusterStatus> status = instance.status();
            return instance.runsReplacedDatabase() && status
                && control::whyNotServed(*status).isEmpty();
        });
    };
    static_cast<void>(provisioning::waitUnlessInterrupted(areCurrent, kReplicaRestartTimeout));
    const auto rule = [](const ClusterStatus &status) {
        const NodeRow self = selfOf(status);
        return control::obstaclesToBeingBack(status, isOfUpdate(self.maintenanceKind));
    };
    if (const Result<void> back = m_host.await(rule, timeout()); !back)
        return fail(
            ErrorCode::Refused, {}, u"the host has not come back healthy: "_s + back.error().what);
    for (const HostInstance &instance : m_host.instances()) {
        const Result<ClusterStatus> status = instance.status();
        if (status && !isOfUpdate(selfOf(status).maintenanceKind))
            continue;
        if (Result<void> ended = instance.send(u"maintenance"_s, {{u"on"_s, false}}); !ended)
            return ended;
    }
    printOut(u"The host is in service again, and is being watched.\n"_s);
    return enter(UpdatePhase::Testing);
}

ExitCode UpdateWorker::prove()
{
    const auto isBack
        = [](const ClusterStatus &status) { return control::obstaclesToBeingBack(status); };
    Result<void> tested;
    Result<void> back = m_host.await(isBack, timeout());
    if (back)
        tested = observe(kSettlingTime, kSettlingTime, [](const auto &) { return QStringList(); });
    if (back)
        back = m_host.await(isBack, timeout());
    if (DeferredSignals::isInterrupted())
        return kRestartUnit;
    if (!back) {
        // A master stays, because a move would add an interruption to the fault.
        if (std::ranges::none_of(m_host.instances(), [](const HostInstance &instance) {
                const Result<ClusterStatus> status = instance.status();
                return !status || status->master == status->self;
            }))
            static_cast<void>(takeTurn(m_host.instances(), m_arguments,
                updateMaintenance(MaintenanceKind::StoppedUpdate, m_job.reason)));
        return stop({ErrorCode::Refused, {},
            u"the host has not stayed healthy: "_s + back.error().what, {}});
    }
    if (!tested)
        return stop(tested.error(), UpdatePhase::TestFailed);
    if (const Result<void> cleared = m_host.setStage(UpdateStage::None); !cleared)
        return stop(cleared.error());
    return end(ExitCode::Done, u"the host is updated, and in service"_s);
}

// ---- the end

ExitCode UpdateWorker::end(ExitCode code, const QString &result)
{
    m_job.code = code;
    m_job.result = result;
    const Result<void> saved = enter(UpdatePhase::Ended);
    return saved ? ExitCode::Done : report(saved.error());
}

ExitCode UpdateWorker::stop(const Error &why, UpdatePhase phase)
{
    static_cast<void>(
        m_host.setStage(UpdateStage::Stopped)); // watch() repeats it where it has failed.
    m_host.keepStopped(m_job.reason);
    m_job.code = ExitCode::Failed;
    m_job.result = why.text()
        + (phase == UpdatePhase::TestFailed
                ? u". The host stays in service, but no other host is updated until the test "
                  u"passes. To take it out of service, run 'clustd maintenance on --all'"_s
                : u". No other host is updated until you correct the cause and run the update "
                  u"here again"_s)
        + u". The log is "_s + updateFile(u"log"_s);
    if (const Result<void> saved = enter(phase); !saved)
        printNote(saved.error().text());
    return m_wasCancelled ? kRestartUnit : watch();
}

/// Keeps a stopped update visible, and lets the host take over if the service is down. It ends when
/// an administrator has ended the maintenance, or when a failed test has passed.
ExitCode UpdateWorker::watch()
{
    for (bool isPassing = false; pauseFor(isPassing ? kUpdatePollInterval : 1s);) {
        if (!m_isSaved)
            static_cast<void>(enter(m_job.phase));
        const auto [isBlocking, isInService] = m_host.keepStopped(m_job.reason);
        const bool isBack = isInService && m_job.phase == UpdatePhase::TestFailed;
        if (!isBlocking)
            return end(ExitCode::NoMaster, u"an administrator has ended the stopped update"_s);
        // Out of service, the host would pass a test that goes through a load balancer.
        if (!isBack)
            m_test.reset();
        isPassing = isBack && m_test.run(true);
        if (isPassing && m_test.hasPassed() && m_host.setStage(UpdateStage::None))
            return end(ExitCode::Done, u"the host is updated, and its test passes again"_s);
    }
    return kRestartUnit;
}

ExitCode UpdateWorker::run()
{
    using enum UpdatePhase;
    if (m_job.phase == Requested && m_job.boot == bootId())
        return begin();
    if (m_job.phase <= Leaving)
        return abandon();
    if (m_job.phase == Command) {
        while (!tryUpdateLock(u"command.lock"_s).isOpen()) {
            if (!pauseFor(kUpdatePollInterval))
                return kRestartUnit;
        }
        return stop(
            {ErrorCode::System, {}, u"the command was interrupted, or its result is lost"_s, {}});
    }
    if (m_job.hasResult())
        return watch();
    if (m_job.phase != Testing) {
        if (const Result<void> back = andThen(rebootIfDue(), [this] { return returnToService(); });
            !back)
            return DeferredSignals::isInterrupted() ? kRestartUnit : stop(back.error());
    }
    return prove();
}

} // namespace

ExitCode continueUpdate()
{
    Result<UpdateJob> job = UpdateJob::load();
    if (!job || job->phase == UpdatePhase::Ended)
        return job ? ExitCode::Done : report(job.error());
    const Descriptor log(::open(QFile::encodeName(updateFile(u"log"_s)).constData(),
        O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600));
    ::dup2(log.get(), STDOUT_FILENO);
    ::dup2(log.get(), STDERR_FILENO);

    QByteArrayList words{"clustd", "host", "update"};
    for (const QString &word : std::as_const(job->words))
        words << word.toLocal8Bit();
    std::vector<char *> argv;
    for (QByteArray &word : words)
        argv.push_back(word.data());
    int argc = int(argv.size());
    const auto parsed = CommandLine(commandTable()).parse(argc, argv.data());
    const auto *arguments = std::get_if<Arguments>(&parsed);
    Result<std::vector<HostInstance>> instances = arguments != nullptr
        ? findHostInstances(*arguments)
        : fail(ErrorCode::Usage, {}, std::get<Answer>(parsed).text);
    if (instances)
        return UpdateWorker(*job, *arguments, std::move(*instances)).run();
    // A host that has left its last cluster has no stopped update that anybody could resume.
    const bool hasStopped
        = job->phase != UpdatePhase::Requested && !config::Instance::all().isEmpty();
    job->code = hasStopped ? ExitCode::Failed : ExitCode::Config;
    job->phase = UpdatePhase::Ended;
    job->result = instances.error().text();
    return job->save() ? ExitCode::Done : ExitCode::Failed;
}

} // namespace clustd::daemon
