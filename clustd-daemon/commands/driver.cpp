#include "commands/command_table.h"
#include "commands/control_session.h"
#include "commands/driver_texts.h"
#include "commands/load_config.h"
#include "commands/own_daemon.h"
#include "commands/own_gate.h"
#include "commands/text_table.h"
#include "drivers/contract/driver_state_file.h"
#include "drivers/driver_factory.h"
#include "drivers/processes/output_reader.h"
#include "logging.h"
#include "output.h"
#include "process_context.h"
#include "signal_watcher.h"
#include "util/words.h"

#include <QEventLoop>
#include <QJsonArray>
#include <QPointer>
#include <QTimer>

#include <functional>
#include <memory>

namespace clustd::daemon {
namespace {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;
using drivers::Activation;
using drivers::Outcome;

/// What the daemon of this machine says, as far as one answers.
struct Standing
{
    std::optional<control::ClusterStatus> status;
    QString trouble; ///< Why there is none
};

Standing askDaemon(const config::Config &config)
{
    const auto session = ControlSession::toOwn(config);
    if (!session)
        return {{}, session.error().text()};
    const ControlSession::Answer answer = (*session)->request(u"get_cluster"_s, {}, 5s);
    if (!answer)
        return {{}, answer.error().message};
    Result<control::ClusterStatus> status = control::statusFromCbor(*answer);
    if (!status)
        return {{}, status.error().text()};
    return {std::move(*status), {}};
}

/// Why @p action would harm what the cluster does now, or nothing. A check changes nothing.
std::optional<Error> objection(
    const OwnDaemon &own, const Standing &standing, const QString &action)
{
    if (action == u"check")
        return std::nullopt;
    const QString id = QString::fromStdString(own.config.cluster.id.value());
    const auto refused = [&id](const QString &what, const QString &remedy) {
        return Error{ErrorCode::Refused, id, what, remedy + u", or use --force"_s};
    };
    if (!standing.status) {
        const bool runs = own.guard.has_value();
        return refused(u"%1, so the current master is unknown: %2"_s.arg(
                           runs ? u"the daemon does not respond"_s : u"no daemon is running here"_s,
                           standing.trouble),
            u"make sure that the service is not running on any machine"_s);
    }
    const control::ClusterStatus &status = *standing.status;
    const control::NodeRow *row = status.find(status.self);
    const QString state = row ? row->state : QString();
    if (status.master == status.self || (state != u"follower" && state != u"maintenance"))
        return refused(u"this machine is '%1', so the daemon controls the service"_s.arg(
                           status.active && status.master == status.self ? u"active"_s : state),
            u"run 'clustd maintenance on' first"_s);
    if (action != u"start")
        return std::nullopt;
    if (status.master)
        return refused(u"%1 is master, so this would cause split brain"_s.arg(*status.master),
            u"try it while the cluster is paused and has no master"_s);
    if (!status.paused)
        return refused(u"there is no master, but an election may start the service elsewhere"_s,
            u"run 'clustd pause' first"_s);
    return std::nullopt;
}

/// What one action came to.
struct Tried
{
    Outcome outcome;
    QStringList output;
    bool isOutputHeld = false; ///< Something that was left running can still write
};

/// Runs one action in this process, bounded by its timeout; ^C cuts it short.
class Trial
{
public:
    Trial(const drivers::DriverConfig &driver, const drivers::ProcessScope &scope, bool isQuiet)
        : m_driver(std::move(drivers::makeDrivers({driver}, scope).front()))
        , m_isQuiet(isQuiet)
    {
        // Its lines come to the log too, which a person need not read twice.
        setLogLevel(config::LogLevel::Warning);
        QObject::connect(m_driver.get(), &drivers::Driver::output, m_driver.get(),
            [this](const QString &line) { take(line); });
        QObject::connect(&m_signals, &SignalWatcher::terminateAsked, m_driver.get(),
            [this] { m_driver->cutShort(); });
    }

    Tried run(const QString &action, const Activation &activation)
    {
        if (action == u"check") {
            QObject::connect(m_driver.get(), &drivers::Driver::checkOutput, m_driver.get(),
                [this](const QString &line) { take(line); });
            await([&](auto done) { m_driver->check(activation, done); });
        } else if (action == u"stop") {
            await([&](auto done) { m_driver->stop(activation, done); });
        } else {
            const TrialPermit permit(m_driver->config());
            await([&](auto done) { m_driver->start(activation, done); });
            const Outcome started = m_tried.outcome;
            if (!m_driver->canOutliveUs())
                await([&](auto done) { m_driver->stop(activation, done); });
            if (!started.isOk)
                m_tried.outcome = started;
        }
        m_tried.isOutputHeld = isOutputHeld();
        m_driver->leaveRunning();
        return std::move(m_tried);
    }

private:
    void take(const QString &line)
    {
        m_tried.output += line;
        if (!m_isQuiet)
            printOut(printable(line) + u'\n');
    }
    void await(const std::function<void(drivers::Driver::Done)> &begin)
    {
        bool isDone = false;
        begin([&](const Outcome &outcome) {
            m_tried.outcome = outcome;
            isDone = true;
            m_loop.quit();
        });
        if (!isDone)
            m_loop.exec();
    }
    /// Whether somebody can still write a moment after the end of the action.
    bool isOutputHeld()
    {
        const QPointer<drivers::OutputReader> output
            = m_driver->findChild<drivers::OutputReader *>();
        if (output)
            QObject::connect(output, &QObject::destroyed, &m_loop, &QEventLoop::quit);
        QTimer::singleShot(output ? 100ms : 0ms, &m_loop, &QEventLoop::quit);
        m_loop.exec();
        return output != nullptr;
    }

    const std::unique_ptr<drivers::Driver> m_driver;
    const bool m_isQuiet;
    const SignalWatcher m_signals;
    QEventLoop m_loop;
    Tried m_tried;
};

/// What works in a shell may not work for the daemon: another PATH, fewer rights. So this process
/// goes to where the daemon stands, and says what it could not take over.
void standWhereTheDaemonDoes(const OwnDaemon &own)
{
    if (!own.guard) {
        printNote(u"no clustd is running here, so the test uses the environment and permissions of "
                  u"this shell, which may differ from the daemon's"_s);
        return;
    }
    const Result<QStringList> missing = standWhere(own.guard->pid());
    if (!missing)
        printNote(u"the test uses this shell's environment and permissions, not the daemon's: "_s
            + missing.error().text());
    else if (!missing->isEmpty())
        printNote(u"the test runs like the daemon, except for %1"_s.arg(missing->join(u", "_s)));
}

Result<drivers::DriverConfig> findDriver(const config::Config &config, const QString &name)
{
    QStringList names;
    for (const drivers::DriverConfig &driver : config.drivers) {
        if (driver.name == name)
            return driver;
        names += driver.name;
    }
    return fail(ErrorCode::Usage, u"driver"_s,
        u"the configuration has no driver %1"_s.arg(quoted(name)),
        names.isEmpty() ? u"add one under 'drivers'"_s : u"use one of "_s + names.join(u", "_s));
}

ExitCode executeDriver(const Arguments &arguments)
{
    const QString name = arguments.positional(1);
    const QString action = arguments.positional(2);
    const QString usage = u"use clustd driver test NAME start|stop|check"_s;
    if (arguments.positional(0) == u"list-agents" && name.isEmpty())
        return listAgents(arguments);
    if (arguments.positional(0) == u"describe" && !name.isEmpty() && action.isEmpty())
        return describeDriver(arguments);
    if (arguments.positional(0) != u"test")
        return report({ErrorCode::Usage, u"driver"_s,
            quoted(arguments.positional(0)) + u" is not a subcommand of driver"_s, usage});
    if (!QStringList{u"start"_s, u"stop"_s, u"check"_s}.contains(action))
        return report(
            {ErrorCode::Usage, u"driver"_s, quoted(action) + u" is not a driver action"_s, usage});
    const std::optional<config::Config> config = loadConfigFor(arguments);
    if (!config)
        return ExitCode::Config;
    const Result<drivers::DriverConfig> driver = findDriver(*config, name);
    if (!driver)
        return report(driver.error());
    drivers::ProcessScope scope = config::scopeOf(*config);
    scope.usesCgroups = false;
    const auto probe = driver->type->make(*driver, scope);
    if (action == u"check" && !probe->hasCheck())
        return report({ErrorCode::Refused, name, u"the driver has no check"_s, {}}, arguments);
    const bool isStoppedAgain = !probe->canOutliveUs();
    if (action == u"stop" && isStoppedAgain)
        return report(
            {ErrorCode::Refused, name,
                u"this service exits with the daemon, so it cannot be stopped by hand"_s, {}},
            arguments);
    // Else a daemon that starts here meanwhile would take it for its own.
    if (isStoppedAgain)
        scope.place += drivers::kTrialRunPlaceSuffix;

    const std::optional<OwnDaemon> own = findOwnDaemon(arguments);
    if (!own)
        return ExitCode::Config;
    standWhereTheDaemonDoes(*own);
    const Standing standing = askDaemon(own->config);
    if (const std::optional<Error> why = objection(*own, standing, action)) {
        if (!arguments.isSet(u"force"_s))
            return report(*why, arguments);
        printNote(u"--force overrides this refusal: %1"_s.arg(why->what));
    }
    const Duration within = action == u"check" ? driver->timeouts.check
        : action == u"stop"                    ? driver->timeouts.stop
                                               : driver->timeouts.start;
    Activation activation;
    const QString id = QString::fromStdString(config->cluster.id.value());
    activation.node = id;
    activation.cluster = config->cluster.name;
    activation.reason = u"run by hand"_s;
    activation.deadline = clusterNow() + within;
    if (standing.status)
        activation.token = Term{standing.status->term};
    activation.master = action == u"start" ? id
        : standing.status                  ? standing.status->master.value_or(QString())
                                           : QString();

    Trial trial(*driver, scope, arguments.isJson());
    const Instant from = clusterNow();
    const Tried tried = trial.run(action, activation);
    const qint64 took = (clusterNow() - from) / 1ms;
    if (tried.isOutputHeld)
        printNote(u"%1: the driver's background processes still write to this command's output and "
                  u"may die of SIGPIPE; redirect their output to a file"_s.arg(name));
    if (arguments.isJson()) {
        QJsonObject object{{u"schema"_s, control::kSchema}, {u"ok"_s, tried.outcome.isOk},
            {u"driver"_s, name}, {u"action"_s, action}, {u"duration_ms"_s, took},
            {u"output"_s, QJsonArray::fromStringList(tried.output)}};
        if (!tried.outcome.isOk) {
            object.insert(u"code"_s, u"failed"_s);
            object.insert(u"error"_s, tried.outcome.why);
        }
        printJson(object);
    }
    if (!tried.outcome.isOk) {
        printNote(printable(u"%1: %2"_s.arg(name, tried.outcome.why)));
        return ExitCode::Failed;
    }
    printNote(u"%1: %2 succeeded in %3 ms"_s.arg(name,
        isStoppedAgain && action == u"start" ? u"start (followed by stop)"_s : action,
        QString::number(took)));
    return ExitCode::Done;
}

} // namespace

Command driverCommand()
{
    return {.name = u"driver"_s,
        .summary = u"Test a driver, or describe a driver type"_s,
        .details
        = u"'describe' lists the keys of a driver type or the parameters of an OCF agent. "
          u"'list-agents' lists the installed OCF agents. 'test' runs one action of a "
          u"driver as the daemon would: with the same environment, directory, user, "
          u"permissions, limits and timeout. A service that cannot outlive the daemon is "
          u"started and then stopped again. To protect the cluster, 'start' and 'stop' are "
          u"refused while any machine is master, or if no daemon responds. The exit code "
          u"is 1 if the action failed or was refused."_s,
        .argumentsSyntax = u"test NAME start|stop|check, describe TYPE|AGENT, list-agents"_s,
        .argumentsMin = 1,
        .argumentsMax = 3,
        .options = {{u"force"_s,
            u"Run the action even if it is unsafe. This can cause split brain or stop the "
            u"service."_s}},
        .isLocal = true,
        .run = executeDriver};
}

} // namespace clustd::daemon
