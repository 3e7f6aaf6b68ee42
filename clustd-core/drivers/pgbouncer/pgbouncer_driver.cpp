#include "drivers/pgbouncer/pgbouncer_driver.h"

#include "drivers/processes/command_environment.h"
#include "util/log_categories.h"

#include <algorithm>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

/// Longer than PgBouncer lets clients wait, unless told otherwise.
constexpr Duration kCommandMost = 2min;
constexpr std::chrono::milliseconds kReadSettingsEvery = 10s;

} // namespace

PgbouncerDriver::PgbouncerDriver(DriverConfig config, ProcessScope scope, QObject *parent)
    : Driver(std::move(config), std::move(scope), parent)
    , m_reading(this)
    , m_action(this)
{
    const QStringList databases
        = own().databases.isEmpty() ? QStringList{QString()} : own().databases;
    for (const QString &address : own().poolers) {
        for (const QString &database : databases)
            m_poolers.push_back(std::make_unique<Pooler>(Pooler{address, database, {}, false, {}}));
    }
    connect(&m_reading, &QTimer::timeout, this, &PgbouncerDriver::readSettings);
}

/// The role does not wait for what its clients have begun.
void PgbouncerDriver::onLate()
{
    for (const auto &pooler : m_poolers) {
        if (pooler->psql && pooler->psql->isRunning())
            qCInfo(lcDrivers).noquote()
                << u"%1: transactions go on in the pooler at %2 -> not waited for"_s.arg(
                       config().name, poolerPlace(pooler->address));
    }
    m_action.answer(Outcome::ok());
}

ChildSpec PgbouncerDriver::psqlFor(const QString &address, const QString &command) const
{
    ChildSpec spec;
    spec.argv = {own().psql, u"-XAtqw"_s, u"-d"_s,
        address + u" dbname=pgbouncer connect_timeout=2"_s, u"-c"_s, command};
    spec.environment = forPostgresql(inheritedEnvironment());
    if (own().account)
        spec.environment = withEnvironment(spec.environment, own().account->environment());
    spec.account = own().account;
    spec.folder = "/";
    spec.isPowerless = true;
    return spec;
}

/// A pooler that is restarted or reloaded has its file's settings again.
void PgbouncerDriver::readSettings()
{
    for (const QString &address : own().poolers) {
        ToolRun &psql = *m_consoles[address].psql;
        if (psql.isRunning())
            continue;
        psql.start(psqlFor(address, u"SHOW CONFIG"_s), u"psql"_s, kReadSettingsEvery,
            [this, address](const Result<QStringList> &lines) {
                if (lines)
                    onSettingsRead(address, *lines);
            });
    }
}

void PgbouncerDriver::onSettingsRead(const QString &address, const QStringList &lines)
{
    Console &console = m_consoles[address];
    console.config = PoolerConfig(lines, address);
    if (console.config.retriesLate()) {
        qCInfo(lcDrivers).noquote()
            << u"%1: the pooler at %2 would refuse clients for 15 s after a crash of the server -> "
               u"SET server_login_retry = 0.1"_s.arg(config().name, poolerPlace(address));
        console.psql->start(psqlFor(address, u"SET server_login_retry = '0.1'"_s), u"psql"_s,
            kReadSettingsEvery, [](const auto &) {});
    }
    QStringList texts;
    for (const auto &[place, one] : m_consoles) {
        if (const QStringList advice = one.config.advice(); !advice.isEmpty())
            texts += u"the pooler at %1 %2"_s.arg(poolerPlace(place), advice.join(u"; it "_s));
    }
    tellAdvice(texts.join(u"; "_s));
}

void PgbouncerDriver::tellAdvice(const QString &what)
{
    if (std::exchange(m_adviceTold, what) != what)
        Q_EMIT alarmed(u"pooler-settings"_s, what);
}

void PgbouncerDriver::endReading()
{
    m_reading.stop();
    m_consoles.clear();
    tellAdvice({});
}

void PgbouncerDriver::tell(Pooler &pooler, const QString &command)
{
    const ChildSpec spec = psqlFor(pooler.address,
        pooler.database.isEmpty() ? command : u"%1 \"%2\""_s.arg(command, pooler.database));
    pooler.isHeld = true; // For all that is known
    pooler.psql = std::make_unique<ToolRun>(); // Whatever it was told before, this counts.
    const bool isRelease = command == u"RESUME"_s;
    pooler.psql->start(spec, u"psql"_s, kCommandMost,
        [this, &pooler, isRelease](const Result<QStringList> &answer) {
            // One that was not held refuses to go on.
            // It knows a database of '*' only once a client has used it.
            const bool isReached = answer || answer.error().text().contains(u"paused"_s)
                || (isRelease && answer.error().text().contains(u"no such database"_s));
            pooler.isHeld = !isRelease || !isReached;
            pooler.trouble = isReached ? QString() : answer.error().text();
            if (!isReached)
                qCWarning(lcDrivers).noquote()
                    << u"%1: the pooler at %2 cannot be told to %3: %4"_s.arg(config().name,
                           poolerPlace(pooler.address), isRelease ? u"go on"_s : u"hold"_s,
                           pooler.trouble);
            onAnswer();
        });
}

/// Of those that were asked, the last.
void PgbouncerDriver::onAnswer()
{
    const bool isBusy = std::any_of(m_poolers.begin(), m_poolers.end(),
        [](const auto &pooler) { return pooler->psql && pooler->psql->isRunning(); });
    if (isBusy)
        return;
    QStringList troubles;
    for (const auto &pooler : m_poolers) {
        if (!pooler->trouble.isEmpty())
            troubles
                += u"the pooler at %1: %2"_s.arg(poolerPlace(pooler->address), pooler->trouble);
    }
    m_action.answerLater(
        m_isCheck && !troubles.isEmpty() ? Outcome::failed(troubles.join(u"; "_s)) : Outcome::ok());
}

void PgbouncerDriver::letGo()
{
    for (const auto &pooler : m_poolers) {
        if (pooler->isHeld && !(pooler->psql && pooler->psql->isRunning()))
            tell(*pooler, u"RESUME"_s);
    }
}

void PgbouncerDriver::start(const Activation & /*activation*/, Done done)
{
    m_isActive = true;
    m_isCheck = false;
    m_isToRepeat = true;
    for (const auto &pooler : m_poolers)
        tell(*pooler, u"RESUME"_s);
    m_reading.start(kReadSettingsEvery);
    readSettings();
    m_action.begin(std::move(done));
    m_action.answerLater(Outcome::ok());
}

void PgbouncerDriver::stop(const Activation &activation, Done done)
{
    m_action.begin(std::move(done));
    m_isCheck = false;
    if (!std::exchange(m_isActive, false) || !activation.isRoleEnding) {
        endReading();
        m_action.answerLater(Outcome::ok());
        return;
    }
    m_action.limit(config().timeouts.stop / 10 * 9, // So that it is no failed stop
        [this] { onLate(); });
    for (const auto &pooler : m_poolers) {
        // Whichever process heard PAUSE might never hear RESUME.
        if (!m_consoles[pooler->address].config.isOneOfSeveral())
            tell(*pooler, u"PAUSE"_s);
    }
    endReading();
    onAnswer();
}

/// There is no time for it, and the next master lets go in any case.
void PgbouncerDriver::fence(
    const Activation & /*activation*/, Duration /*within*/, Duration /*killWithin*/, Done done)
{
    m_isActive = false;
    endReading();
    m_action.begin(std::move(done));
    m_action.answerLater(Outcome::ok());
}

void PgbouncerDriver::sweep(Duration /*killWithin*/, Done done)
{
    m_action.begin(std::move(done));
    m_action.answerLater(Outcome::ok());
}

void PgbouncerDriver::check(const Activation & /*activation*/, Done done)
{
    m_isCheck = true;
    m_action.begin(std::move(done));
    // What the former master told a slow pooler may have come after the word from here.
    if (std::exchange(m_isToRepeat, false)) {
        for (const auto &pooler : m_poolers)
            pooler->isHeld = true;
    }
    letGo();
    onAnswer();
}

void PgbouncerDriver::cutShort()
{
    for (const auto &pooler : m_poolers)
        pooler->psql.reset();
    m_action.answerLater(Outcome::failed(u"was cut short"_s));
}

QString poolerPlace(const QString &connection)
{
    QStringList words = connection.split(u' ', Qt::SkipEmptyParts);
    words.removeIf([](const QString &word) {
        return !word.startsWith("host"_L1) && !word.startsWith("port"_L1);
    });
    return words.join(u' ');
}

} // namespace clustd::drivers
