#include "drivers/pgbouncer/pooler_resume.h"

#include <QRegularExpression>
#include <QTimer>

#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

/// After this time, systemd would have killed a PgBouncer that was shutting down.
constexpr auto kPoolerShutdownTimeout = 90s;
/// PgBouncer checks three times a second whether its shutdown can end.
constexpr auto kPoolerExitDelay = 500ms;
constexpr Duration kResumeTimeout = 10s;

} // namespace

QString pauseMarkCommand(bool isMarked)
{
    return isMarked ? u"SET suspend_timeout = 11"_s : u"SET suspend_timeout = 10"_s;
}

PoolerResume::PoolerResume(
    PgbouncerSettings settings, QString connection, QString argument, std::function<void()> changed)
    : m_settings(std::move(settings))
    , m_connection(std::move(connection))
    , m_argument(std::move(argument))
    , m_changed(std::move(changed))
    , m_limit(kPoolerShutdownTimeout)
{
    connect(&m_psql, &ToolRun::outputCollected, this,
        [this](const QStringList &lines) { m_output = lines; });
    if (m_argument.isEmpty())
        look();
    else
        resume();
}

void PoolerResume::run(
    const QStringList &commands, const std::function<void(const QString &)> &then)
{
    m_psql.start(adminConsoleCommand(m_settings, m_connection, commands), u"psql"_s, kResumeTimeout,
        [then](
            const Result<QStringList> &reply) { then(reply ? QString() : reply.error().text()); });
}

/// The console's own database cannot be paused, and the refusal tells whether all others are.
void PoolerResume::look()
{
    run({u"SHOW VERSION"_s, u"SHOW CONFIG"_s, u"SHOW SERVERS"_s, u"PAUSE pgbouncer"_s},
        [this](const QString &error) {
            if (error.contains(u"already suspended/paused"))
                judgePause();
            else
                finish(error.contains(u"cannot pause admin db") ? QString() : error);
        });
}

void PoolerResume::judgePause()
{
    static const QRegularExpression oldVersion(uR"(^PgBouncer 1\.(1?\d|2[012])\b)"_s);
    static const QRegularExpression mark(uR"(^suspend_timeout\|11\|)"_s);
    static const QRegularExpression transaction(uR"(^S\|.*\|active\|)"_s);
    const bool isIdle = m_output.filter(transaction).isEmpty();
    if (m_output.filter(oldVersion).isEmpty() || !m_output.filter(mark).isEmpty()
        || (std::exchange(m_wasIdle, isIdle) && isIdle) || m_limit.hasExpired())
        return resume();
    QTimer::singleShot(kPoolerExitDelay, this, &PoolerResume::look);
    m_isWaiting = true;
    m_changed();
}

void PoolerResume::resume()
{
    QStringList commands{u"RESUME"_s + m_argument};
    if (m_argument.isEmpty())
        commands.prepend(pauseMarkCommand(false));
    run(commands,
        [this](const QString &error) { finish(meansNotPaused(error) ? QString() : error); });
}

void PoolerResume::finish(const QString &error)
{
    m_error = error;
    m_isRunning = false;
    m_changed();
}

} // namespace clustd::drivers
