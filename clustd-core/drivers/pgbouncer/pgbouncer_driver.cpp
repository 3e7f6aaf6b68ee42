#include "drivers/pgbouncer/pgbouncer_driver.h"

#include "util/log_categories.h"

#include <QFileInfo>

#include <algorithm>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

/// The timeout for a PAUSE command. It equals the default of PgBouncer's
/// query_wait_timeout, after which PgBouncer disconnects the clients that a pause keeps waiting.
constexpr Duration kPoolerCommandTimeout = 2min;
constexpr std::chrono::milliseconds kSettingsPollInterval = 10s;

} // namespace

PgbouncerDriver::PgbouncerDriver(DriverConfig config, ProcessScope scope, QObject *parent)
    : Driver(std::move(config), std::move(scope), parent)
    , m_settingsPollTimer(this)
    , m_pendingAction(this)
{
    for (const QString &address : pgbouncerSettings().connectionStrings) {
        for (const QString &argument : pauseArguments(pgbouncerSettings()))
            m_pauseCommandConnections.push_back(std::make_unique<PauseCommandConnection>(
                PauseCommandConnection{address, argument, {}, false, {}}));
    }
    connect(&m_settingsPollTimer, &QTimer::timeout, this, &PgbouncerDriver::pollPoolerSettings);
}

/// Lets the switchover proceed when PAUSE has timed out, although some transactions are still open.
void PgbouncerDriver::onPauseTimeout()
{
    for (const auto &pooler : m_pauseCommandConnections) {
        if (pooler->psql && pooler->psql->isRunning())
            qCInfo(lcDrivers).noquote()
                << u"%1: the pooler at %2 still has open transactions -> continue anyway"_s.arg(
                       config().name, poolerHostAndPort(pooler->connectionString));
    }
    m_pendingAction.answer(Outcome::ok());
}

/// Returns true if the next master would reach a different PgBouncer at @p address.
bool PgbouncerDriver::isLocalToThisMachine(const QString &address) const
{
    const auto reached = m_reachedConnections.find(address);
    return !scope().sharesNetwork
        && (isMachineLocal(address, pgbouncerSettings().virtualIps)
            || (reached != m_reachedConnections.end() && !reached->second.isEmpty()
                && isMachineLocal(reached->second, pgbouncerSettings().virtualIps)));
}

void PgbouncerDriver::setDuty(const Duty &duty)
{
    m_isFollower = duty.role == Duty::Role::Follower;
    updatePolling();
}

bool PgbouncerDriver::isPreflightPending() const
{
    return std::ranges::any_of(
        pgbouncerSettings().connectionStrings, [this](const QString &address) {
            const auto console = m_adminConsoles.find(address);
            return console == m_adminConsoles.end() || !console->second.wasPolled;
        });
}

void PgbouncerDriver::repeatPreflight()
{
    m_settingsPollTimer.stop();
    m_adminConsoles.clear();
    updatePolling();
}

void PgbouncerDriver::updatePolling()
{
    if (!m_isStarted && !m_isFollower) {
        m_settingsPollTimer.stop();
        m_adminConsoles.clear();
    } else if (!m_settingsPollTimer.isActive()) {
        m_settingsPollTimer.start(kSettingsPollInterval);
        pollPoolerSettings();
    }
    updateAlarms();
}

/// Reads each PgBouncer's settings. The driver lowers server_login_retry at run time, and a
/// restart or reload of PgBouncer undoes that change. The settings are therefore read repeatedly.
void PgbouncerDriver::pollPoolerSettings()
{
    for (const QString &address : pgbouncerSettings().connectionStrings) {
        ToolRun &psql = *m_adminConsoles[address].psql;
        if (psql.isRunning())
            continue;
        psql.start(adminConsoleCommand(pgbouncerSettings(), address,
                       {u"\\conninfo"_s, u"SHOW CONFIG"_s, u"SHOW DATABASES"_s}),
            u"psql"_s, kSettingsPollInterval, [this, address](const Result<QStringList> &lines) {
                onPoolerSettingsRead(address, lines);
            });
    }
}

void PgbouncerDriver::onPoolerSettingsRead(const QString &address, const Result<QStringList> &lines)
{
    AdminConsole &console = m_adminConsoles[address];
    console.loginFault = {};
    if (lines)
        m_reachedConnections[address] = reachedConnection(*lines);
    if (lines)
        console.config = PoolerConfig(*lines, pgbouncerSettings().databasesToPause);
    else if (!QFileInfo(pgbouncerSettings().psqlPath).isExecutable())
        console.loginFault
            = {u"cannot be reached without psql"_s, u"run 'apt-get install postgresql-client'"_s};
    else if (isLoginRejected(lines.error().text()))
        console.loginFault = {u"rejects the login (%1)"_s.arg(lines.error().text()),
            loginRemedy(pgbouncerSettings(), scope().node)};
    if (lines && m_isStarted && console.config.hasDefaultLoginRetryDelay()) {
        qCInfo(lcDrivers).noquote()
            << u"%1: the pooler at %2 would refuse clients for 15 s after a database crash -> SET "
               u"server_login_retry = 0.1"_s.arg(config().name, poolerHostAndPort(address));
        console.psql->start(adminConsoleCommand(pgbouncerSettings(), address,
                                {u"SET server_login_retry = '0.1'"_s}),
            u"psql"_s, kSettingsPollInterval, [](const auto &) {});
    }
    updateAlarms();
    if (!std::exchange(console.wasPolled, true))
        Q_EMIT rowChanged();
}

void PgbouncerDriver::updateAlarms()
{
    QList<control::AlarmMessage> texts;
    for (const auto &[address, console] : m_adminConsoles) {
        QList<control::AlarmMessage> advice;
        if (m_isStarted && isLocalToThisMachine(address))
            advice += control::AlarmMessage{
                u"is a different process under each master, so clustd does not pause its clients"_s,
                u"list each PgBouncer in poolers by the fixed address of its machine"_s};
        if (!console.loginFault.isEmpty())
            advice += console.loginFault;
        else if (m_isStarted)
            advice += console.config.recommendedChanges();
        if (!advice.isEmpty())
            texts += control::AlarmMessage::join(advice, u"; it ")
                         .prefixed(u"the pooler at %1 "_s.arg(poolerHostAndPort(address)));
    }
    const control::AlarmMessage text = control::AlarmMessage::join(texts);
    const control::AlarmMessage ofMaster = m_isStarted ? text : control::AlarmMessage();
    const control::AlarmMessage ofFollower = m_isStarted ? control::AlarmMessage() : text;
    if (std::exchange(m_settingsAlarmText, ofMaster) != ofMaster)
        Q_EMIT alarmed(u"pooler-settings"_s, ofMaster);
    if (std::exchange(m_cannotServeText, ofFollower) != ofFollower)
        Q_EMIT alarmed(kCannotServeAlarm, ofFollower);
}

void PgbouncerDriver::sendPause(PauseCommandConnection &pooler)
{
    const bool isOfAll = pooler.argument.isEmpty();
    const auto send
        = [this, &pooler](const QStringList &commands, const ToolRun::ResultCallback &then) {
              pooler.psql->start(
                  adminConsoleCommand(pgbouncerSettings(), pooler.connectionString, commands),
                  u"psql"_s, kPoolerCommandTimeout, then);
          };
    pooler.isPossiblyPaused = true;
    pooler.resume.reset();
    // Replacing the ToolRun ends the previous psql process, if it is still running.
    pooler.psql = std::make_unique<ToolRun>();
    QStringList commands{u"PAUSE"_s + pooler.argument};
    if (isOfAll)
        commands.prepend(pauseMarkCommand(true));
    send(commands, [this, &pooler, isOfAll, send](const Result<QStringList> &answer) {
        const bool wasPaused = !answer && answer.error().text().contains(u"paused"_s);
        if (wasPaused && isOfAll) // That pause may be a shutdown.
            send({pauseMarkCommand(false)}, [this](const auto &) { finishActionIfAllReplied(); });
        noteReply(pooler, u"pause"_s, answer || wasPaused ? QString() : answer.error().text());
    });
}

void PgbouncerDriver::sendResume(PauseCommandConnection &pooler)
{
    // Assume that the database is paused until PgBouncer has confirmed a RESUME.
    pooler.isPossiblyPaused = true;
    pooler.psql.reset();
    pooler.resume = std::make_unique<PoolerResume>(
        pgbouncerSettings(), pooler.connectionString, pooler.argument, [this, &pooler] {
            pooler.isPossiblyPaused
                = pooler.resume->isRunning() || !pooler.resume->error().isEmpty();
            noteReply(pooler, u"resume"_s, pooler.resume->error());
        });
}

void PgbouncerDriver::noteReply(
    PauseCommandConnection &pooler, const QString &action, const QString &error)
{
    pooler.lastCommandError = error;
    if (!error.isEmpty())
        qCWarning(lcDrivers).noquote() << u"%1: the pooler at %2 failed to %3: %4"_s.arg(
            config().name, poolerHostAndPort(pooler.connectionString), action, error);
    finishActionIfAllReplied();
}

/// Reports the result of stop() or check() to its caller. Does nothing while a PAUSE or RESUME
/// command is still running.
void PgbouncerDriver::finishActionIfAllReplied()
{
    const bool isBusy = std::ranges::any_of(m_pauseCommandConnections, [](const auto &pooler) {
        return (pooler->psql && pooler->psql->isRunning())
            || (pooler->resume && pooler->resume->isRunning() && !pooler->resume->isWaiting());
    });
    if (isBusy)
        return;
    QStringList errors;
    for (const auto &pooler : m_pauseCommandConnections) {
        if (!pooler->lastCommandError.isEmpty())
            errors += u"the pooler at %1: %2"_s.arg(
                poolerHostAndPort(pooler->connectionString), pooler->lastCommandError);
    }
    m_pendingAction.answerLater(m_isLatestActionHealthCheck && !errors.isEmpty()
            ? Outcome::failed(errors.join(u"; "_s))
            : Outcome::ok());
}

void PgbouncerDriver::resumePausedDatabases()
{
    for (const auto &pooler : m_pauseCommandConnections) {
        if (pooler->isPossiblyPaused && !(pooler->resume && pooler->resume->isRunning()))
            sendResume(*pooler);
    }
}

void PgbouncerDriver::start(const Activation & /*activation*/, Done done)
{
    m_isStarted = true;
    m_isLatestActionHealthCheck = false;
    m_mustResumeAtNextCheck = true;
    for (const auto &pooler : m_pauseCommandConnections)
        sendResume(*pooler);
    m_settingsPollTimer.stop(); // The new master polls at once.
    updatePolling();
    m_pendingAction.begin(std::move(done));
    m_pendingAction.answerLater(Outcome::ok());
}

void PgbouncerDriver::stop(const Activation &activation, Done done)
{
    m_pendingAction.begin(std::move(done));
    m_isLatestActionHealthCheck = false;
    if (!std::exchange(m_isStarted, false) || !activation.isRoleEnding) {
        updatePolling();
        m_pendingAction.answerLater(Outcome::ok());
        return;
    }
    m_pendingAction.limit(
        config().timeouts.stop / 10 * 9, // Finish before the stop timeout expires.
        [this] { onPauseTimeout(); });
    for (const auto &pooler : m_pauseCommandConnections) {
        // Skip PAUSE if the next master's RESUME might reach a different process, because the
        // first would stay paused.
        if (!isLocalToThisMachine(pooler->connectionString)
            && !m_adminConsoles[pooler->connectionString].config.mayShareItsPort())
            sendPause(*pooler);
    }
    updatePolling();
    finishActionIfAllReplied();
}

/// Fencing sends no PAUSE, because there is no time for it. The next master sends RESUME in any
/// case.
void PgbouncerDriver::fence(
    const Activation & /*activation*/, Duration /*within*/, Duration /*killWithin*/, Done done)
{
    m_isStarted = false;
    updatePolling();
    m_pendingAction.begin(std::move(done));
    m_pendingAction.answerLater(Outcome::ok());
}

void PgbouncerDriver::sweep(Duration /*killWithin*/, Done done)
{
    m_pendingAction.begin(std::move(done));
    m_pendingAction.answerLater(Outcome::ok());
}

void PgbouncerDriver::check(const Activation & /*activation*/, Done done)
{
    m_isLatestActionHealthCheck = true;
    m_pendingAction.begin(std::move(done));
    // Repeat the RESUME from start() at the first check. In a switchover, the previous master sends
    // PAUSE to the same PgBouncer. If that PAUSE arrives after the RESUME, PgBouncer stays paused.
    if (std::exchange(m_mustResumeAtNextCheck, false)) {
        for (const auto &pooler : m_pauseCommandConnections)
            pooler->isPossiblyPaused = true;
    }
    resumePausedDatabases();
    finishActionIfAllReplied();
}

void PgbouncerDriver::cutShort()
{
    for (const auto &pooler : m_pauseCommandConnections) {
        pooler->psql.reset();
        pooler->resume.reset();
    }
    m_pendingAction.answerLater(Outcome::failed(u"was interrupted"_s));
}

} // namespace clustd::drivers
