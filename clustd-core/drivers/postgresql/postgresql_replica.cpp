// A replica: whom it follows, and when its copy must be mended.

#include "drivers/postgresql/follow_step.h"
#include "drivers/postgresql/monitoring_queries.h"
#include "drivers/postgresql/postgresql_driver.h"
#include "drivers/postgresql/shared_sql.h"
#include "util/log_categories.h"

#include <QRegularExpression>

#include <algorithm>
#include <csignal>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kAgainSoon = 10ms;
constexpr std::chrono::milliseconds kAgain = 1s;
constexpr Duration kAskAfter = 2s; ///< Then the master is asked what is wrong
constexpr int kKeepsSlots = 17; ///< Version from which replicas can keep logical slots
constexpr Duration kArchiveWithin = 1min; ///< It may have what the master does not have any more

} // namespace

void PostgresqlDriver::setTopology(const Topology &topology)
{
    const bool isOther = m_topology.master != topology.master || m_topology.host != topology.host
        || m_topology.token != topology.token || m_topology.password != topology.password;
    m_topology = topology;
    m_watch.setTopology(topology);
    m_rule.setTopology(topology);
    m_role.setPassword(topology.password);
    if (!isOther || topology.master.isEmpty())
        return;
    aimAtMaster();
    if (m_step == Step::Replica && m_commitRule.isSynchronous() && topology.master != scope().node)
        m_replay.begin(topology.host);
    m_wasRewound = false;
    // Its start may have begun before the master was known.
    const bool isWaiting = m_step == Step::Launching && m_needsMaster && servicePid() > 0
        && topology.master != scope().node;
    if (isWaiting && m_folder.writePassword(topology.password)
        && m_folder.setOwn({{u"primary_conninfo"_s, replicationAs(u"clustd-mending"_s)}}))
        ::kill(servicePid(), SIGHUP);
    if (m_repair.isAtWork() && topology.master != scope().node)
        m_repair.setSource({topology.host, masterAddress()});
    lookAgain(0ms);
}

/// A replica takes over the rule when it is promoted, at the latest.
void PostgresqlDriver::setCommitRule(const CommitRule &rule)
{
    if (std::exchange(m_commitRule, rule) == rule)
        return;
    m_rule.setRule(rule);
    m_server.setSynchronous(rule.isSynchronous());
    if (m_step != Step::Replica)
        return;
    if (mayWeakenCommits())
        relaunch(u"replication is synchronous, and its settings would weaken that"_s);
    else if (const QString statements = takeRule(); !statements.isEmpty())
        m_local.ask(statements, config().timeouts.check, [this](const Result<QStringList> &told) {
            if (!told)
                m_rulePresent = kRuleUnknown;
        });
}

void PostgresqlDriver::aimAtMaster()
{
    const ChildSpec psql
        = tool(psqlCommand(settings().programs, masterAddress() + u" dbname=postgres"_s));
    m_master.setServer(psql);
    m_visit.setServer(psql);
}

/// After a major upgrade Debian's new cluster here has the next free port, while the upgraded
/// primary has kept its own. The replica follows all the same, and says that they differ.
void PostgresqlDriver::tryOtherPort()
{
    const quint16 noted = m_portNote.text().toUShort();
    m_masterPort = m_masterPort == settings().port && noted != 0 ? noted : settings().port;
    aimAtMaster();
}

void PostgresqlDriver::notePort(quint16 port)
{
    if (m_portNote.text().toUShort() != port)
        m_portNote.write(QByteArray::number(port));
}

QString PostgresqlDriver::masterAddress() const
{
    return u"host=%1 port=%2 user=clustd %3"_s.arg(m_topology.host)
        .arg(m_masterPort)
        .arg(settings().connection)
        .trimmed();
}

/// A primary that shuts down waits for replicas: not for one that does not answer.
QString PostgresqlDriver::replicationAs(const QString &name) const
{
    return u"%1 passfile='%2' application_name=%3 connect_timeout=2 tcp_user_timeout=3000 "
           u"dbname=postgres options='-c wal_sender_timeout=5000'"_s.arg(
               masterAddress(), m_folder.passwordFile(), name);
}

void PostgresqlDriver::lookAgain(std::chrono::milliseconds after)
{
    m_look.start(after);
}

/// Nothing happens where it leads, is not up, or follows already.
void PostgresqlDriver::considerMaster()
{
    const bool isWanted = !m_topology.master.isEmpty() && m_topology.master != scope().node
        && m_wasStarted && !m_activation.isOfMaster() && !m_repair.isAtWork();
    const bool isAble = m_step == Step::Replica || (m_step == Step::Resting && !m_isActing)
        || (m_step == Step::Down && (!isUsable() || m_isRebuildAsked));
    if (!isWanted || !isAble || !settings().placeFault().isEmpty())
        return;
    if (m_disk.hangs()) { // Whatever its server were told would hang, too.
        m_watch.setReason(m_disk.trouble());
        lookAgain(kAgain);
        return;
    }
    const bool isFollowing = m_step == Step::Replica && m_following == masterAddress()
        && m_followedToken == m_topology.token && !m_isRebuildAsked;
    if (isFollowing && m_watch.silence() < kAskAfter) {
        lookAgain(kAgain);
        return;
    }
    m_question.forget();
    m_master.ask(queries::masterState(), 5s,
        inStep(m_question.whileOn([this, isFollowing](const Result<queries::MasterState> &state) {
            if (!state)
                m_watch.setReason(state.error().text());
            if (!state && !isFollowing)
                tryOtherPort();
            if (!state || !state->isPromoted)
                lookAgain(state ? kAgainSoon : kAgain);
            else if (isFollowing)
                findReason();
            else
                compareWithMaster(*state);
        })));
}

void PostgresqlDriver::compareWithMaster(const queries::MasterState &master)
{
    const WriteHistory theirs = master.history;
    if (theirs.last() != m_topology.token) { // It has been promoted, and has not noted where yet.
        lookAgain(kAgainSoon);
        return;
    }
    m_masterHistory = theirs;
    m_masterSystem = master.systemIdentifier;
    m_memory.limitBefore({theirs.last(), master.flushed});
    using Contents = FollowFacts::Contents;
    const Contents surveyed = m_origin == 0 ? Contents::Empty : Contents::Used;
    const FollowFacts facts{.isRebuildRequested = m_isRebuildAsked || m_memory.isReplacementAsked(),
        .isUsable = isUsable(),
        .isOtherDatabase = m_control && m_control->system != m_masterSystem,
        .contents = m_surveyed ? surveyed : Contents::Managed,
        .isMasterChosen = m_topology.isChosen,
        .isResting = m_step == Step::Resting};
    using Former = CopyFetch::Former;
    const QString otherDatabase = u"it holds another database than the master"_s;
    switch (followStep(facts)) {
    case FollowStep::CloneOnRequest:
        return fetchCopy(u"a new copy was asked for"_s, Former::Parted);
    case FollowStep::CloneMissingData:
        return fetchCopy(u"there are no data yet"_s, Former::Beginning);
    case FollowStep::CloneOverEmptyDatabase:
        return fetchCopy(otherDatabase, Former::Parted);
    case FollowStep::CloneBesideOtherDatabase:
        return fetchCopy(otherDatabase, Former::Other);
    case FollowStep::AwaitOperator:
        return tellTrouble({u"%1 holds a database in use, and not that of %2"_s.arg(
                                m_folder.path(), m_topology.master),
            u"it is left alone. Save what you need of it; 'clustd rebuild' here sets it aside "
            u"and fetches the master's"_s});
    case FollowStep::StartReplica:
        return launch(StartAs::Replica);
    case FollowStep::CompareHistories:
        return readPosition(inStep([this, theirs](const std::optional<Position> &own) {
            if (own)
                compareHistories(*own, theirs);
            else
                lookAgain(kAgainSoon);
        }));
    }
}

void PostgresqlDriver::compareHistories(const Position &local, const WriteHistory &master)
{
    const HistoryStep step = historyStep({.local = local.history,
        .localEnd = local.end,
        .master = master,
        .recordedDivergence = m_memory.parting(),
        .isJustRepaired = m_memory.role() == CopyMemory::Role::Mended,
        .isStreaming = m_watch.silence() < kAskAfter,
        .wasRewound = m_wasRewound});
    switch (step.action) {
    case HistoryStep::Action::Follow:
        return follow(master);
    case HistoryStep::Action::Wait:
        return lookAgain(kAgain);
    case HistoryStep::Action::Clone:
        return fetchCopy(u"pg_rewind did not bring it back to the master's history"_s,
            CopyFetch::Former::Parted);
    case HistoryStep::Action::Rewind:
        m_wasRewound = true;
        return mend(u"it has writes that the master does not have"_s, [this, step] {
            m_repair.rewind({m_topology.host, masterAddress()}, step.divergence);
        });
    }
}

/// Its history is stored first: from then on the copy confirms what the master writes.
void PostgresqlDriver::follow(const WriteHistory &master)
{
    m_memory.note(CopyMemory::Role::Replica, m_control->system, master);
    m_surveyed.reset();
    notePort(m_masterPort);
    if (const Result<void> written = m_folder.writePassword(m_topology.password); !written) {
        m_watch.setReason(written.error().text());
        lookAgain(kAgain);
        return;
    }
    if (m_slot.isEmpty())
        tellServer({});
    else
        takeSlots();
}

/// Logical slots that their users made for failover (PostgreSQL 17) are kept by the replicas too,
/// which need a slot of their own for that.
QString PostgresqlDriver::slotName() const
{
    static const QRegularExpression others(u"[^a-z0-9]"_s);
    const bool hasSlots = m_folder.version() >= kKeepsSlots
        && serverConfig().value(u"wal_level"_s).toLower() == u"logical";
    return hasSlots ? nameInServer(u"clustd_"_s + scope().node.toLower().replace(others, u"_"_s))
                    : QString();
}

/// Of the slots that the master has, the former primary must not have its own any more.
void PostgresqlDriver::takeSlots()
{
    const Query<QStringList> query = queries::createSlotAndListFailoverSlots(m_slot);
    m_master.ask(query, 5s, inStep([this](const Result<QStringList> &failoverSlots) {
        if (!failoverSlots) {
            m_watch.setReason(failoverSlots.error().text());
            lookAgain(kAgain);
            return;
        }
        QStringList names{sqlText({})};
        for (const QString &name : *failoverSlots)
            names += sqlText(name);
        tellServer(
            u"SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE NOT "
            u"active AND NOT synced AND (slot_name LIKE 'clustd\\_%' OR slot_name IN (%1)); ALTER "
            u"SYSTEM SET hot_standby_feedback = on; ALTER SYSTEM SET sync_replication_slots = on; "_s
                .arg(names.join(u", "_s)));
    }));
}

/// @param more statements
void PostgresqlDriver::tellServer(const QString &more)
{
    // It may be the primary next: then commits wait from the first one on.
    const QString names = SynchronousStandbys::namesOf(m_commitRule);
    const QString rule = names.isEmpty() ? QString() : SynchronousStandbys::inForce(names);
    // It follows at once, as commits may wait for it.
    m_local.ask(more
            + u"ALTER SYSTEM SET primary_slot_name = '%1'; ALTER SYSTEM SET primary_conninfo = %2; "
              u"SELECT pg_reload_conf(); "_s.arg(m_slot, sqlText(replicationAs(scope().node)))
            + rule,
        config().timeouts.check,
        inStep([this, names, address = masterAddress(), token = m_topology.token](
                   const Result<QStringList> &told) {
            if (!told) {
                lookAgain(kAgainSoon);
                return;
            }
            m_following = address;
            m_followedToken = token;
            if (!names.isEmpty())
                m_rulePresent = names;
            m_wasRewound = false;
            m_master.close({}); // Others may need the connection.
            qCInfo(lcDrivers).noquote()
                << u"%1: replicates from %2"_s.arg(config().name, m_topology.master);
            tellTrouble({});
            lookAround();
            lookAgain(kAgain);
        }));
}

/// It was told whom to follow, and receives nothing. Either the master does not have the WAL any
/// more that it needs next, or its server says why.
void PostgresqlDriver::findReason()
{
    const ChildSpec spec = tool({settings().programs + u"/psql"_s, u"-XAtqw"_s, u"-d"_s,
        masterAddress() + u" replication=true connect_timeout=2"_s, u"-c"_s, u"IDENTIFY_SYSTEM"_s});
    if (m_reader.isRunning()) {
        lookAgain(kAgain);
        return;
    }
    m_reader.start(spec, u"psql"_s, 10s, inStep([this](const Result<QStringList> &lines) {
        if (!lines) {
            m_watch.setReason(lines.error().text());
            lookAgain(kAgain);
            return;
        }
        readPosition(inStep([this](const std::optional<Position> &own) {
            if (!own) {
                lookAgain(kAgainSoon);
                return;
            }
            const WalFile next{0, own->end / m_control->segmentSize * m_control->segmentSize,
                m_control->segmentSize};
            const Query<bool> hasIt = queries::hasWalFile(next.name().right(16));
            m_master.ask(hasIt, 5s, inStep([this](const Result<bool> &has) {
                const bool isPatient = !serverConfig().value(u"restore_command"_s).isEmpty()
                    && m_watch.silence() < kArchiveWithin;
                if (has && !*has && !isPatient)
                    fetchCopy(u"the master does not have the WAL that it needs next"_s,
                        CopyFetch::Former::Beginning);
                else
                    tellAgain();
            }));
        }));
    }));
}

/// Somebody may have reset what the server here was told.
void PostgresqlDriver::tellAgain()
{
    m_local.ask(queries::hasSettings({{u"primary_slot_name"_s, m_slot},
                    {u"primary_conninfo"_s, replicationAs(scope().node)}}),
        config().timeouts.check, inStep([this](const Result<bool> &isTold) {
            // The master drops the slot of a replica that is away for long.
            if ((isTold && !*isTold) || !m_slot.isEmpty())
                m_following.clear();
            lookAgain(kAgain);
        }));
}

// ---- mending

/// Whoever has promoted it, it must not take writes beside the master.
void PostgresqlDriver::onLeftRecovery()
{
    if (isPaused()) {
        Q_EMIT alarmed(u"second-primary"_s,
            u"somebody has promoted the replica here, and it takes writes that count for nothing "
            u"-> clustd makes it a replica again when the pause ends"_s);
        return;
    }
    relaunch(u"somebody has promoted the replica here"_s);
    Q_EMIT alarmed(u"second-primary"_s, {});
}

/// Replicas that were started together find that out together, so each waits for its turn.
void PostgresqlDriver::considerRestart(const QString &why)
{
    const auto turn = std::max<qsizetype>(m_topology.machines.indexOf(scope().node), 0);
    QTimer::singleShot(turn * kAgain, this, inStep([this, why] { restartIfAllAreThere(why); }));
}

/// What keeps one from starting must not reach the next.
void PostgresqlDriver::restartIfAllAreThere(const QString &why)
{
    if (m_step != Step::Replica || isPaused() || m_topology.master.isEmpty())
        return;
    m_master.ask(queries::areAllStreaming(m_topology.machines), 5s,
        inStep([this, why](const Result<bool> &areAllThere) {
            if (areAllThere && *areAllThere)
                relaunch(why);
            else
                m_master.close({});
        }));
}

/// Stops the server and looks at its data anew.
void PostgresqlDriver::relaunch(const QString &why)
{
    qCWarning(lcDrivers).noquote()
        << u"%1: %2 -> restart it as a replica"_s.arg(config().name, why);
    closeServer();
    setStep(Step::Mending);
    ExecDriver::stop(m_activation, whenDone([this](const Outcome &) { prepare(); }));
}

/// @param how it is mended once the server is down; onRepaired() follows
void PostgresqlDriver::mend(const QString &what, const Next &how)
{
    const auto stop = [this, what, how] {
        qCWarning(lcDrivers).noquote() << u"%1: %2 -> mend the copy"_s.arg(config().name, what);
        tellTrouble({what});
        closeServer();
        setStep(Step::Mending);
        ExecDriver::stop(m_activation, whenDone([how](const Outcome &) { how(); }));
    };
    if (m_step != Step::Replica) {
        if (!m_memory.hadCopy()) // It has confirmed nothing.
            m_memory.noteBefore({});
        stop();
        return;
    }
    // D5: what it has now counts until the copy is as far again.
    readPosition(inStep([this, stop](const std::optional<Position> &position) {
        if (!position) {
            lookAgain(kAgainSoon);
            return;
        }
        m_memory.noteBefore(copyOf(*position));
        stop();
    }));
}

void PostgresqlDriver::fetchCopy(const QString &why, CopyFetch::Former former)
{
    mend(why, [this, former] {
        m_isRebuildAsked = false;
        m_repair.fetch({m_topology.host, masterAddress()}, former);
    });
}

/// Also while one is being fetched: then from its beginning.
void PostgresqlDriver::rebuild()
{
    if (m_step == Step::Primary || m_step == Step::Promoting)
        return;
    m_isRebuildAsked = true;
    if (m_repair.isAtWork()) {
        m_repair.cancel();
    } else if (m_step == Step::Launching) { // It may wait for WAL that nobody has.
        m_memory.setBroken(true);
        interrupt();
    } else {
        lookAgain(0ms);
    }
}

/// The server starts again, or what has waited for the end of this begins.
void PostgresqlDriver::onRepaired(bool isMended)
{
    if (isMended) {
        m_memory.note(CopyMemory::Role::Mended, m_masterSystem, m_masterHistory);
        m_memory.setParting({});
        m_primarySettings.noteCopied(m_topology.master);
        m_surveyed.reset();
    }
    if (m_order)
        takeOrder();
    else if (isUsable())
        prepare();
    else {
        setStep(Step::Down);
        lookAgain(0ms);
    }
}

void PostgresqlDriver::tellTrouble(const RepairTrouble &trouble)
{
    Q_EMIT alarmed(u"replica-not-whole"_s, trouble.alarmText());
}

} // namespace clustd::drivers
