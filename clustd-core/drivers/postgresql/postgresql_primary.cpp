// A replica becomes the primary, or a primary goes on.

#include "drivers/postgresql/postgresql_driver.h"
#include "drivers/postgresql/shared_sql.h"
#include "util/log_categories.h"

#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kPromotionLook = 10ms;
constexpr Duration kQueriesMost = 100ms; ///< So long they may hold up a promotion

/// A server that archives renames the last WAL file of its former timeline to NAME.partial. After
/// two promotions within one file, it then cannot send the end of the timeline before that, and a
/// replica that was away asks for ever. So the file is there under its own name too, marked as
/// archived. No link: the server would reuse both names, and write to one file by them.
constexpr auto kKeepPartialWal = R"(cd "$1" && for f in *.partial; do
    n=${f%.partial}
    [ -e "$f" ] && [ ! -e "$n" ] || continue
    cp "$f" xlogtemp.clustd && sync xlogtemp.clustd && touch "archive_status/$n.done" &&
        mv xlogtemp.clustd "$n"
done)";

} // namespace

void PostgresqlDriver::promote()
{
    m_isRebuildAsked = false; // These data are the cluster's now.
    setStep(Step::Promoting);
    beginPromotion();
}

void PostgresqlDriver::beginPromotion()
{
    readPosition(inStep([this](const std::optional<Position> &position) {
        if (!position) // Right after its start it reads what lies on disk.
            pace(kPromotionLook, [this] { beginPromotion(); });
        else if (position->isPaused)
            compareSettings([this, position](bool isTooSmall) {
                if (isTooSmall) // Its promotion would end it.
                    relaunch(u"the former primary had larger settings"_s);
                else
                    promoteFrom(*position);
            });
        else
            promoteFrom(*position);
    }));
}

/// The new mastership is noted first: what is written from now on belongs to it, even if the power
/// fails before the data say so.
void PostgresqlDriver::promoteFrom(const Position &position)
{
    WriteHistory history = position.history;
    if (history.last() != m_activation.token)
        history.add({m_activation.token, position.end});
    m_memory.note(CopyMemory::Role::Primary, m_control->system, history);
    (void)m_folder.endRestore(); // Of a replica that an earlier release has started
    m_local.ask(takeRule() + u"SELECT pg_promote(false);"_s, config().timeouts.check,
        inStep([this](const Result<QStringList> &told) {
            if (told)
                awaitPromotion(clusterNow() + config().timeouts.start);
            else
                fail(u"cannot be promoted: "_s + told.error().text(), lastWords());
        }));
}

/// A server that reloads its configuration while it is promoted takes wal_retrieve_retry_interval
/// longer.
QString PostgresqlDriver::takeRule()
{
    const QString rule = SynchronousStandbys::namesOf(m_commitRule);
    const bool isPresent = std::exchange(m_rulePresent, rule) == rule;
    return isPresent ? QString() : SynchronousStandbys::inForce(rule);
}

/// Queries of readers end where they hold it up: PostgreSQL would let them, for up to
/// max_standby_streaming_delay.
void PostgresqlDriver::awaitPromotion(Instant until)
{
    const Instant now = clusterNow();
    const bool isLate = now >= until - config().timeouts.start + kQueriesMost;
    const QString end = isLate ? endQueries() + u';' : QString();
    m_local.ask(afterStatements(end, queries::isInRecovery()), config().timeouts.check,
        inStep([this, until](const Result<bool> &isInRecovery) {
            const bool isOver = clusterNow() >= until;
            if (!isInRecovery)
                fail(isInRecovery.error().text(), lastWords());
            else if (!*isInRecovery)
                noteMastership();
            else if (isOver && !isGettingOn())
                fail(u"is still a replica"_s);
            else
                pace(kPromotionLook, [=, this] {
                    awaitPromotion(isOver ? clusterNow() + config().timeouts.start : until);
                });
        }));
}

/// The first write of this mastership: by it every copy knows whose data it has. Nobody waits for
/// the replicas here; whoever writes next does.
void PostgresqlDriver::noteMastership()
{
    m_local.ask(afterStatements(takeRule(), queries::tenureStart()), config().timeouts.check,
        inStep([this](const Result<queries::TenureStart> &begun) {
            if (!begun) {
                fail(begun.error().text(), lastWords());
                return;
            }
            // All is replayed, so the data know it best.
            const Term token = m_activation.token;
            WriteHistory history = begun->history;
            if (history.last() == Term{}) // Somebody may have dropped the role that keeps it.
                history = m_memory.historyOf(m_control->system);
            if (history.last() != token)
                history.add({token, begun->position});
            m_local.ask(ReplicationRole::noting(history), config().timeouts.check,
                inStep([this, history](const Result<QStringList> &written) {
                    if (!written) {
                        fail(written.error().text(), lastWords());
                        return;
                    }
                    m_memory.note(CopyMemory::Role::Primary, m_control->system, history);
                    m_memory.setParting({});
                    m_memory.forgetBefore();
                    if (!restartWithOwnSettings())
                        onPrimary();
                }));
        }));
}

/// A replica must run with settings as large as its primary's. If each promoted replica kept them,
/// they could never be lowered again. It has no clients yet, so this restart costs the least.
bool PostgresqlDriver::restartWithOwnSettings()
{
    // With fewer prepared transactions than its data hold, the server would not start.
    if (!m_isEnlarged || !m_options.filter(u"max_prepared_transactions="_s).isEmpty()
        || std::exchange(m_shrinkToken, m_activation.token) == m_activation.token)
        return false;
    qCInfo(lcDrivers).noquote() << config().name
            + u": it runs with the larger settings of the former primary -> restart it with its own"_s;
    m_isShrinking = true;
    closeServer();
    setStep(Step::Mending);
    ExecDriver::stop(m_activation, whenDone([this](const Outcome &) { prepare(); }));
    return true;
}

void PostgresqlDriver::onPrimary()
{
    const bool isNew = !m_isResumed || m_isShrinking;
    m_isResumed = m_isShrinking = false;
    if (!std::exchange(m_differenceTold, {}).isEmpty())
        Q_EMIT alarmed(u"settings-differ"_s, {});
    setStep(Step::Primary);
    m_following.clear();
    tellTrouble({});
    finish(Outcome::ok());
    m_role.begin(m_memory.historyOf(m_control->system));
    // Before a checkpoint, a copy that was rewound could not start.
    m_chores.ask(u"CHECKPOINT;"_s, 1h, inStep([this](const auto &) { m_repair.tidy(); }));
    m_reader.cancel();
    m_reader.start(tool({u"/bin/sh"_s, u"-c"_s, QString::fromLatin1(kKeepPartialWal), u"sh"_s,
                       m_folder.path() + u"/pg_wal"_s}),
        u"cp"_s, 10min, [](const auto &) {});
    notePort(settings().port);
    if (!m_slot.isEmpty())
        m_failoverSlots.begin();
    m_server.begin(true);
    // The rule may have changed since it was written for this server.
    if (const QString statements = takeRule(); !statements.isEmpty())
        m_local.ask(statements, config().timeouts.check, [](const auto &) {});
    if (isNew)
        m_rule.begin();
    else
        m_rule.goOn();
}

} // namespace clustd::drivers
