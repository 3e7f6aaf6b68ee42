#include "drivers/pgbouncer/pgbouncer_driver.h"

#include "drivers/processes/command_environment.h"
#include "util/log_categories.h"

#include <algorithm>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

/// The timeout for a PAUSE or RESUME command. It equals the default of PgBouncer's
/// query_wait_timeout, after which PgBouncer disconnects the clients that a pause keeps waiting.
constexpr Duration kPoolerCommandTimeout = 2min;
constexpr std::chrono::milliseconds kSettingsPollInterval = 10s;

} // namespace

PgbouncerDriver::PgbouncerDriver(DriverConfig config, ProcessScope scope, QObject *parent)
    : Driver(std::move(config), std::move(scope), parent)
    , m_settingsPollTimer(this)
    , m_pendingAction(this)
{
    const QStringList databases = pgbouncerSettings().databasesToPause.isEmpty()
        ? QStringList{QString()}
        : pgbouncerSettings().databasesToPause;
    for (const QString &address : pgbouncerSettings().connectionStrings) {
        for (const QString &database : databases)
            m_pauseCommandConnections.push_back(std::make_unique<PauseCommandConnection>(
                PauseCommandConnection{address, database, {}, false, {}}));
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

ChildSpec PgbouncerDriver::adminConsoleCommand(const QString &address, const QString &command) const
{
    ChildSpec spec;
    spec.argv = {pgbouncerSettings().psqlPath, u"-XAtqw"_s, u"-d"_s,
        address + u" dbname=pgbouncer connect_timeout=2"_s, u"-c"_s, command};
    spec.environment = forPostgresql(inheritedEnvironment());
    if (pgbouncerSettings().psqlAccount)
        spec.environment
            = withEnvironment(spec.environment, pgbouncerSettings().psqlAccount->environment());
    spec.account = pgbouncerSettings().psqlAccount;
    spec.folder = "/";
    spec.isPowerless = true;
    return spec;
}

/// Reads each PgBouncer's settings. The driver lowers server_login_retry at run time, and a
/// restart or reload of PgBouncer undoes that change. The settings are therefore read repeatedly.
void PgbouncerDriver::pollPoolerSettings()
{
    for (const QString &address : pgbouncerSettings().connectionStrings) {
        ToolRun &psql = *m_adminConsoles[address].psql;
        if (psql.isRunning())
            continue;
        psql.start(adminConsoleCommand(address, u"SHOW CONFIG"_s), u"psql"_s, kSettingsPollInterval,
            [this, address](const Result<QStringList> &lines) {
                if (lines)
                    onPoolerSettingsRead(address, *lines);
            });
    }
}

void PgbouncerDriver::onPoolerSettingsRead(const QString &address, const QStringList &lines)
{
    AdminConsole &console = m_adminConsoles[address];
    console.config = PoolerConfig(lines, address);
    if (console.config.hasDefaultLoginRetryDelay()) {
        qCInfo(lcDrivers).noquote()
            << u"%1: the pooler at %2 would refuse clients for 15 s after a database crash -> SET "
               u"server_login_retry = 0.1"_s.arg(config().name, poolerHostAndPort(address));
        console.psql->start(adminConsoleCommand(address, u"SET server_login_retry = '0.1'"_s),
            u"psql"_s, kSettingsPollInterval, [](const auto &) {});
    }
    QList<control::AlarmMessage> texts;
    for (const auto &[otherAddress, otherConsole] : m_adminConsoles) {
        if (const auto advice = otherConsole.config.recommendedChanges(); !advice.isEmpty())
            texts += control::AlarmMessage::join(advice, u"; it ")
                         .prefixed(u"the pooler at %1 "_s.arg(poolerHostAndPort(otherAddress)));
    }
    setMisconfigurationAlarm(control::AlarmMessage::join(texts));
}

void PgbouncerDriver::setMisconfigurationAlarm(const control::AlarmMessage &what)
{
    if (std::exchange(m_settingsAlarmText, what) != what)
        Q_EMIT alarmed(u"pooler-settings"_s, what);
}

void PgbouncerDriver::stopPollingSettings()
{
    m_settingsPollTimer.stop();
    m_adminConsoles.clear();
    setMisconfigurationAlarm({});
}

void PgbouncerDriver::sendCommand(PauseCommandConnection &pooler, const QString &command)
{
    const ChildSpec spec = adminConsoleCommand(pooler.connectionString,
        pooler.database.isEmpty() ? command : u"%1 \"%2\""_s.arg(command, pooler.database));
    // Assume that the database is paused until PgBouncer has confirmed a RESUME.
    pooler.isPossiblyPaused = true;
    // Replacing the ToolRun ends the previous psql process, if it is still running.
    pooler.psql = std::make_unique<ToolRun>();
    const bool isResume = command == u"RESUME"_s;
    pooler.psql->start(spec, u"psql"_s, kPoolerCommandTimeout,
        [this, &pooler, isResume](const Result<QStringList> &answer) {
            // These errors mean that the database is already in the requested state:
            // - An error that contains "paused", such as "is not paused" after RESUME.
            // - "no such database" after RESUME. PgBouncer creates a database from its '*' entry
            //   only when the first client uses it.
            const bool isReached = answer || answer.error().text().contains(u"paused"_s)
                || (isResume && answer.error().text().contains(u"no such database"_s));
            pooler.isPossiblyPaused = !isResume || !isReached;
            pooler.lastCommandError = isReached ? QString() : answer.error().text();
            if (!isReached)
                qCWarning(lcDrivers).noquote() << u"%1: the pooler at %2 failed to %3: %4"_s.arg(
                    config().name, poolerHostAndPort(pooler.connectionString),
                    isResume ? u"resume"_s : u"pause"_s, pooler.lastCommandError);
            finishActionIfAllReplied();
        });
}

/// Reports the result of stop() or check() to its caller. Does nothing while a PAUSE or RESUME
/// command is still running.
void PgbouncerDriver::finishActionIfAllReplied()
{
    const bool isBusy
        = std::any_of(m_pauseCommandConnections.begin(), m_pauseCommandConnections.end(),
            [](const auto &pooler) { return pooler->psql && pooler->psql->isRunning(); });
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
        if (pooler->isPossiblyPaused && !(pooler->psql && pooler->psql->isRunning()))
            sendCommand(*pooler, u"RESUME"_s);
    }
}

void PgbouncerDriver::start(const Activation & /*activation*/, Done done)
{
    m_isStarted = true;
    m_isLatestActionHealthCheck = false;
    m_mustResumeAtNextCheck = true;
    for (const auto &pooler : m_pauseCommandConnections)
        sendCommand(*pooler, u"RESUME"_s);
    m_settingsPollTimer.start(kSettingsPollInterval);
    pollPoolerSettings();
    m_pendingAction.begin(std::move(done));
    m_pendingAction.answerLater(Outcome::ok());
}

void PgbouncerDriver::stop(const Activation &activation, Done done)
{
    m_pendingAction.begin(std::move(done));
    m_isLatestActionHealthCheck = false;
    if (!std::exchange(m_isStarted, false) || !activation.isRoleEnding) {
        stopPollingSettings();
        m_pendingAction.answerLater(Outcome::ok());
        return;
    }
    m_pendingAction.limit(
        config().timeouts.stop / 10 * 9, // Finish before the stop timeout expires.
        [this] { onPauseTimeout(); });
    for (const auto &pooler : m_pauseCommandConnections) {
        // Skip PAUSE if several PgBouncer processes share the port. The later RESUME might reach a
        // different process, and the first would stay paused.
        if (!m_adminConsoles[pooler->connectionString].config.sharesPortWithOtherProcesses())
            sendCommand(*pooler, u"PAUSE"_s);
    }
    stopPollingSettings();
    finishActionIfAllReplied();
}

/// Fencing sends no PAUSE, because there is no time for it. The next master sends RESUME in any
/// case.
void PgbouncerDriver::fence(
    const Activation & /*activation*/, Duration /*within*/, Duration /*killWithin*/, Done done)
{
    m_isStarted = false;
    stopPollingSettings();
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
    for (const auto &pooler : m_pauseCommandConnections)
        pooler->psql.reset();
    m_pendingAction.answerLater(Outcome::failed(u"was interrupted"_s));
}

QString poolerHostAndPort(const QString &connection)
{
    QStringList words = connection.split(u' ', Qt::SkipEmptyParts);
    words.removeIf([](const QString &word) {
        return !word.startsWith("host"_L1) && !word.startsWith("port"_L1);
    });
    return words.join(u' ');
}

} // namespace clustd::drivers
