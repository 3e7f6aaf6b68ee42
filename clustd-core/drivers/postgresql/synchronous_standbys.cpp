#include "drivers/postgresql/synchronous_standbys.h"

#include "drivers/postgresql/commit_wait.h"
#include "drivers/postgresql/shared_sql.h"
#include "util/log_categories.h"

#include <QRegularExpression>

#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kCopiesLook = 100ms;
constexpr std::chrono::milliseconds kRuleLook = 20ms;
constexpr Duration kAnswerWithin = 5s;
constexpr Duration kInForceWithin = 1s;
constexpr Duration kCheckpointMost = 1h;
constexpr Duration kDelayMost = 5s; ///< Replicas follow a new primary in less.

} // namespace

SynchronousStandbys::SynchronousStandbys(
    PsqlSession &local, PsqlSession &chores, QString driver, QObject *parent)
    : QObject(parent)
    , m_local(local)
    , m_chores(chores)
    , m_driver(std::move(driver))
    , m_look(this)
{
    connect(&m_look, &QTimer::timeout, this, &SynchronousStandbys::look);
}

QString SynchronousStandbys::namesOf(const CommitRule &rule)
{
    QStringList names;
    for (const QString &machine : rule.members)
        names += nameInServer(machine);
    return rule.isSynchronous() ? u"ANY %1 (\"%2\")"_s.arg(rule.acks).arg(names.join(u"\", \""_s))
                                : QString();
}

bool SynchronousStandbys::isOurs(const QString &value)
{
    static const QRegularExpression form(u"^ANY \\d+ \\((\"[^\"]+\"(, )?)+\\)$"_s);
    return form.match(value).hasMatch();
}

QString SynchronousStandbys::inForce(const QString &names)
{
    return u"ALTER SYSTEM SET synchronous_standby_names = %1; SELECT pg_reload_conf(); "_s.arg(
        sqlText(names));
}

void SynchronousStandbys::setRule(const CommitRule &rule)
{
    const CommitRule before = std::exchange(m_rule, rule);
    if (before == rule)
        return;
    // The permission to commit alone (D4) does not outlast synchronous replication.
    const bool isWaiting = m_isWaiting || !before.isSynchronous();
    if (!m_isPrimary) {
        m_isWaiting = isWaiting;
        return;
    }
    m_wasInForce = false;
    m_confirmedAt = clusterNow();
    m_look.start(kCopiesLook);
    m_isWaiting = isWaiting;
    set(isWaiting);
}

void SynchronousStandbys::begin()
{
    m_hasBegun = true;
    m_isWaiting = true;
    m_copies = {m_copies.number + 1, {}};
    Q_EMIT copiesSeen(m_copies);
    goOn();
}

void SynchronousStandbys::goOn()
{
    if (!m_hasBegun) { // A reload has made this object: what the one before it was allowed is over.
        begin();
        return;
    }
    m_isPrimary = true;
    if (!m_rule.isSynchronous())
        return;
    m_confirmedAt = clusterNow();
    m_isInForce = m_wasInForce = false;
    m_look.start(kCopiesLook);
    await(clusterNow() + kInForceWithin);
}

void SynchronousStandbys::end()
{
    m_isPrimary = false;
    m_look.stop();
    ++m_count;
    if (std::exchange(m_isDelayTold, false))
        Q_EMIT delayed(false);
}

void SynchronousStandbys::set(bool isWaiting)
{
    const bool before = std::exchange(m_isWaiting, isWaiting);
    m_isInForce = false;
    m_wholeFrom.reset();
    ++m_count;
    m_local.ask(inForce(names()), kAnswerWithin,
        [this, before, count = m_count](const Result<QStringList> &told) {
            if (count != m_count)
                return;
            if (!told)
                m_isWaiting = before; // The next look tries again.
            await(clusterNow() + kInForceWithin);
        });
}

/// Commits rest on a flag that only the checkpointer sets, and not while it writes a checkpoint. A
/// new one begins with the settings as they are: from its end on every commit waits.
/// @param until then it is set anew: somebody has taken it away
void SynchronousStandbys::await(Instant until)
{
    const quint64 count = ++m_count;
    m_wholeFrom.reset();
    const Query<bool> query = queries::hasSettings({{u"synchronous_standby_names"_s, names()}});
    m_chores.ask(query, kAnswerWithin, [this, count, until](const Result<bool> &isInForce) {
        if (count != m_count)
            return;
        if (!isInForce || !*isInForce) {
            QTimer::singleShot(kRuleLook, this, [this, count, until] {
                if (count != m_count)
                    return;
                if (clusterNow() < until)
                    await(until);
                else
                    restore();
            });
            return;
        }
        m_isInForce = m_wasInForce = true;
        if (!m_isWaiting || !m_rule.isSynchronous())
            return;
        m_chores.ask(queries::checkpoint(), kCheckpointMost,
            [this, count, until](const Result<quint64> &end) {
                if (count != m_count)
                    return;
                if (end)
                    m_wholeFrom = *end;
                else // Until then, no copy may take over.
                    QTimer::singleShot(kRuleLook, this, [this, count, until] {
                        if (count == m_count)
                            await(until);
                    });
            });
    });
}

void SynchronousStandbys::restore()
{
    if (!m_wasInForce) { // Other machines than when the server was started
        set(m_isWaiting);
        return;
    }
    qCWarning(lcDrivers).noquote()
        << u"%1: synchronous_standby_names is not as clustd has set it -> set it again"_s.arg(
               m_driver);
    set(m_isWaiting);
    Q_EMIT restored();
}

void SynchronousStandbys::look()
{
    m_local.ask(
        queries::standbys(), kAnswerWithin, [this](const Result<queries::Standbys> &standbys) {
            if (standbys && m_look.isActive())
                judge(*standbys);
        });
}

void SynchronousStandbys::judge(const queries::Standbys &standbys)
{
    if (m_isInForce && !m_rule.isSynchronous()) { // Synchronous replication has ended.
        m_look.stop();
        tellDelay(true);
        m_copies = {m_copies.number + 1, {}};
        Q_EMIT copiesSeen(m_copies);
        return;
    }
    if (m_isInForce && standbys.synchronousNames != names()) {
        restore();
        return;
    }
    const ReplicaSummary replicas = summarizeReplicas(standbys, m_rule.members, m_wholeFrom);
    tellDelay(replicas.isAnyNear);
    const CommitRule obeyed = m_wholeFrom ? m_rule : CommitRule();
    if (replicas.complete != m_copies.whole || obeyed != m_copies.rule) {
        m_copies = {m_copies.number + 1, replicas.complete, obeyed};
        Q_EMIT copiesSeen(m_copies);
    }
    const CommitWaitStep step = commitWaitStep({.doCommitsWait = m_isWaiting,
        .isAnyReplicaNear = replicas.isAnyNear,
        .latestReport = m_copies.number,
        .permittedReport = m_aloneSince});
    if (step == CommitWaitStep::Keep)
        return;
    const bool isBack = step == CommitWaitStep::WaitForReplicas;
    qCInfo(lcDrivers).noquote() << m_driver
            + (isBack ? u": a replica is back -> commits wait for it again"_s
                      : u": no replica has the data, and no other machine can become master -> "
                        "commits wait for nobody"_s);
    set(isBack);
}

/// To a client it only looks as if the database hung.
void SynchronousStandbys::tellDelay(bool isAnyNear)
{
    const Instant now = clusterNow();
    if (isAnyNear || !m_isWaiting)
        m_confirmedAt = now;
    const bool isDelayed = now - m_confirmedAt >= kDelayMost;
    if (std::exchange(m_isDelayTold, isDelayed) != isDelayed)
        Q_EMIT delayed(isDelayed);
}

} // namespace clustd::drivers
