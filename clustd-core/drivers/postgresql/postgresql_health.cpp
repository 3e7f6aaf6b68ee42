// Whether the server works, and what is looked at while it does.

#include "drivers/postgresql/postgresql_driver.h"
#include "util/log_categories.h"

#include <QFileInfo>

#include <algorithm>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

void PostgresqlDriver::answerLater(const Done &done, const Outcome &outcome)
{
    QMetaObject::invokeMethod(
        this, [done, outcome] { done(outcome); }, Qt::QueuedConnection);
}

void PostgresqlDriver::checkStart(const Activation & /*activation*/, Done done)
{
    const auto server = m_folder.server();
    answerLater(done,
        server && server->isUp && server->pid == servicePid()
            ? Outcome::ok()
            : Outcome::failed(u"it does not take connections yet"_s));
}

/// A start that this driver has begun by itself, as after a rewind, has timeouts.start like any
/// other.
void PostgresqlDriver::check(const Activation &activation, Done done)
{
    if (m_step != Step::Replica && m_step != Step::Primary) {
        if (m_step == Step::Resting && isServedByOther())
            endForeign(clusterNow() + config().timeouts.stop, [this] { prepare(); });
        if (m_step == Step::Resting || (m_step == Step::Down && !isUsable()))
            m_watch.noteStream(false);
        answerLater(done, Outcome::ok());
        return;
    }
    m_local.ask(queries::progress(), config().timeouts.check,
        [this, isOfMaster = activation.isOfMaster(), done](const Result<queries::Progress> &row) {
            if (!row) {
                done(Outcome::failed(row.error().text()));
                return;
            }
            onProgress(*row);
            if (isOfMaster && row->isReplica)
                done(Outcome::failed(u"the server is a replica"_s));
            else if (isOfMaster && cannotWrite(row->received))
                done(Outcome::failed(m_disk.trouble()));
            else
                done(Outcome::ok());
        });
}

void PostgresqlDriver::onProgress(const queries::Progress &row)
{
    const bool isPaused = row.isReplayPaused;
    const bool isInConflict = row.isReplayBlocked;
    ReplicaWatch::Progress progress{row.isReplica, row.isStreaming, row.received, row.replayed,
        row.primaryEnd, {}, row.isReplayDelayed};
    if (isPaused)
        progress.heldBy = u"somebody has paused the replay here, so that this machine would take "
                          u"over late -> SELECT pg_wal_replay_resume()"_s;
    else if (isInConflict)
        progress.heldBy = u"a query holds up the replay here; a switchover to this machine would "
                          u"end it"_s;
    m_watch.note(progress);
    if (progress.isReceiving && progress.masterEnd > 0)
        m_repair.noteStreaming();
    admitReplicasAgain();
    if (m_step != Step::Replica)
        return;
    if (m_commitRule.isSynchronous() && (isInConflict || isPaused))
        m_replay.begin(m_topology.host);
    if (!progress.isReplica)
        onLeftRecovery();
    else if (isPaused || m_isEnlarged || !m_differenceTold.isEmpty())
        tellDifference();
}

/// A configuration management may have written the list anew.
void PostgresqlDriver::admitReplicasAgain()
{
    const QDateTime changedAt = QFileInfo(settings().hbaFile).lastModified();
    if (std::exchange(m_admittedAt, changedAt) == changedAt)
        return;
    const Result<bool> admitted = admitReplicasHere();
    Q_EMIT alarmed(u"replicas-refused"_s,
        admitted ? QString()
                 : u"the lines for clustd cannot be written into %1, without which no replica is "
                   u"let in -> add them at its top: %2"_s.arg(admitted.error().what,
                       accessLines(ownerName()).trimmed().replace(u'\n', u" / "_s)));
    if (!admitted || !*admitted)
        return;
    qCWarning(lcDrivers).noquote()
        << u"%1: %2 lacked the lines for replicas -> added them again"_s.arg(
               config().name, settings().hbaFile);
    m_admittedAt = QFileInfo(settings().hbaFile).lastModified();
    m_local.ask(u"SELECT pg_reload_conf();"_s, config().timeouts.check, [](const auto &) {});
}

/// A disk that is only busy lets the WAL get on.
bool PostgresqlDriver::cannotWrite(qint64 written)
{
    const Instant now = clusterNow();
    if (std::exchange(m_written, written) != written)
        m_writtenAt = now;
    return std::min(m_disk.waited(), now - m_writtenAt) >= 2 * config().timeouts.check;
}

/// At the slots of other programs, and on a replica at the settings of its primary.
void PostgresqlDriver::lookAround()
{
    if (m_disk.waited() > 1s) // This thread would wait for it, too.
        return;
    if (m_step == Step::Primary)
        m_slots.look(scope().node, m_chores);
    const bool isFollowing = m_following == masterAddress() && m_followedToken == m_topology.token;
    if (m_step != Step::Replica || !isFollowing || !m_visit.isIdle())
        return;
    m_slots.look(m_topology.master, m_visit);
    m_primarySettings.look(m_topology.master, m_visit);
    m_visit.ask(QString(), 5s, [this](const auto &) { // Others may need the connection.
        if (m_visit.isIdle())
            m_visit.close({});
    });
}

} // namespace clustd::drivers
