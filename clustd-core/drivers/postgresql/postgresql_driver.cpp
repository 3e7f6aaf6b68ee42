#include "drivers/postgresql/postgresql_driver.h"

#include "drivers/postgresql/shared_sql.h"
#include "drivers/processes/process_table.h"
#include "util/log_categories.h"

#include <QFile>
#include <QFileInfo>

#include <csignal>
#include <utility>

#include <unistd.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kServerLook = 10ms;
constexpr Duration kWritingMost = 1h;
constexpr quint64 kIdleShare = 100; ///< Whoever works less than one part in so many gets nowhere

/// One look at a replica, or at a primary: how far it has got, and what its replay waits for.
QString progressQuery()
{
    return u"SELECT r, coalesce(status = 'streaming', false), coalesce(CASE WHEN r THEN "
           u"pg_last_wal_receive_lsn() ELSE pg_current_wal_flush_lsn() END - '0/0', 0)::bigint, "
           u"coalesce(CASE WHEN r THEN pg_last_wal_replay_lsn() END - '0/0', 0)::bigint, "
           u"coalesce(latest_end_lsn - '0/0', 0)::bigint, CASE WHEN r THEN "
           u"pg_is_wal_replay_paused() ELSE false END, r AND %1, r AND "
           u"current_setting('recovery_min_apply_delay') <> '0' FROM (SELECT pg_is_in_recovery() "
           u"AS r) s LEFT JOIN pg_stat_wal_receiver ON true;"_s.arg(kIsReplayBlocked);
}

/// Processor time of @p server and its children, in clock ticks.
quint64 effortOf(pid_t server)
{
    constexpr int kUserTime = 11; ///< Behind the name, in /proc/PID/stat
    quint64 sum = 0;
    const Processes all = readDescendants();
    for (const Process &process : all) {
        if (process.session != server && process.parent != server)
            continue;
        QFile file(u"/proc/%1/stat"_s.arg(process.pid));
        if (!file.open(QIODevice::ReadOnly))
            continue;
        const QByteArray line = file.readAll();
        const QList<QByteArray> fields = line.mid(line.lastIndexOf(')') + 2).split(' ');
        sum += fields.value(kUserTime).toULongLong() + fields.value(kUserTime + 1).toULongLong();
    }
    return sum;
}

} // namespace

PostgresqlDriver::PostgresqlDriver(DriverConfig config, ProcessScope scope, QObject *parent)
    : ExecDriver(std::move(config), std::move(scope), parent)
    , m_folder(settings().dataFolder, settings().owner)
    , m_memory(this->scope(), this->config().name)
    , m_inStep(this)
    , m_action(this)
    , m_signal(this)
    , m_local(this)
    , m_chores(this)
    , m_tool(this)
    , m_reader(this)
    , m_server(
          m_chores,
          [this] {
              return tool({settings().programs + u"/postgres"_s, u"--version"_s});
          },
          settings().dataFolder, settings().isSynchronous, this)
    , m_master(this)
    , m_question(this)
    , m_look(this)
    , m_watch(this->scope(), this->config().name, settings().maxLag, this)
    , m_rule(m_local, m_chores, this->config().name, this)
    , m_repair(
          settings(), m_folder, m_memory, m_master,
          [this](const QStringList &argv) { return tool(argv); }, this->scope(),
          this->config().name, this)
{
    setStep(Step::Down);
    m_look.setSingleShot(true);
    connect(&m_look, &QTimer::timeout, this, &PostgresqlDriver::considerMaster);
    connect(this, &Driver::ended, this, &PostgresqlDriver::onServerEnded);
    connect(this, &Driver::output, this, &PostgresqlDriver::noteOutput);
    connect(&m_signal, &QFileSystemWatcher::fileChanged, this, [this] {
        if (m_step == Step::Replica && !m_folder.isStandby())
            onLeftRecovery();
    });
    connect(&m_watch, &ReplicaWatch::lagChanged, this, &Driver::rowChanged);
    connect(&m_watch, &ReplicaWatch::alarmed, this, &Driver::alarmed);
    connect(&m_server, &ServerWatch::alarmed, this, &Driver::alarmed);
    connect(&m_server, &ServerWatch::restartWanted, this, &PostgresqlDriver::considerRestart);
    connect(&m_rule, &SynchronousStandbys::copiesSeen, this, [this](const CopiesSeen &seen) {
        CopiesReported report{seen.number, {}};
        for (const QString &machine : seen.whole)
            report.whole.push_back(machine.toStdString());
        Q_EMIT said(ServiceReport(report));
    });
    connect(&m_rule, &SynchronousStandbys::restored, &m_server, &ServerWatch::noteRuleRestored);
    connect(&m_rule, &SynchronousStandbys::delayed, this, [this](bool isDelayed) {
        Q_EMIT alarmed(u"no-synchronous-standby"_s,
            isDelayed ? u"no replica runs that has the data -> commits wait"_s : QString());
    });
    connect(&m_repair, &CopyRepair::ended, this, &PostgresqlDriver::onRepaired);
    connect(&m_repair, &CopyRepair::progressed, this, &Driver::rowChanged);
    connect(&m_repair, &CopyRepair::troubled, this, &PostgresqlDriver::tellTrouble);
}

void PostgresqlDriver::take(const DriverOrder &order)
{
    if (const auto *topology = std::get_if<Topology>(&order))
        setTopology(*topology);
    else if (std::holds_alternative<RebuildCopy>(order))
        rebuild();
}

void PostgresqlDriver::describe(control::DriverRow &row) const
{
    row.lagBytes = m_watch.lag();
    row.writtenBytes = m_watch.written();
    row.isLate = m_watch.isLate();
    row.isDelayed = m_watch.isDelayed();
    row.copy = m_repair.progress();
}

std::chrono::milliseconds PostgresqlDriver::probeInterval() const
{
    return kServerLook;
}

QString PostgresqlDriver::ownerName() const
{
    return settings().owner ? settings().owner->user : u"postgres"_s;
}

Result<bool> PostgresqlDriver::admitReplicasHere() const
{
    const PostgresqlSettings &own = settings();
    return admitReplicas(
        own.hbaFile, ownerName(), keeperOfFile(own.hbaFile, own.configFile, own.owner));
}

/// A crash recovery may take hours, and is no failed start while it gets on.
bool PostgresqlDriver::isGettingOn()
{
    if (lacksWal()) { // Such as a backup without an archive
        m_memory.setBroken(true);
        return false;
    }
    const quint64 effort = effortOf(servicePid());
    const quint64 perSecond = quint64(::sysconf(_SC_CLK_TCK));
    const auto seconds = quint64(config().timeouts.start / 1s);
    return effort - std::exchange(m_effort, effort) > perSecond * seconds / kIdleShare;
}

// ---- one thing at a time

void PostgresqlDriver::setStep(Step step)
{
    m_step = step;
    m_inStep.forget();
}

void PostgresqlDriver::pace(std::chrono::milliseconds after, const Next &next)
{
    m_inStep.limit(after, next);
}

void PostgresqlDriver::begin(Done done, bool isStop, const Next &next)
{
    m_look.stop();
    const auto answer = [this, done = std::move(done)](const Outcome &outcome) {
        QMetaObject::invokeMethod(
            this, [done, outcome] { done(outcome); }, Qt::QueuedConnection);
    };
    // A copy may take hours, a start of the server ends soon.
    m_order = Order{answer, next, isStop || m_repair.isAtWork()};
    if (!isBusy())
        takeOrder();
    else if (m_order->isUrgent)
        interrupt();
}

void PostgresqlDriver::takeOrder()
{
    if (!m_order || isBusy())
        return;
    const Order order = *std::exchange(m_order, std::nullopt);
    m_action.begin(order.done);
    order.next();
}

void PostgresqlDriver::interrupt()
{
    if (m_repair.isAtWork())
        m_repair.cancel();
    else if (m_tool.isRunning())
        m_tool.cancel();
    else
        ExecDriver::cutShort();
}

/// What nobody waits for, and has failed, is as if the server had ended.
void PostgresqlDriver::finish(const Outcome &outcome)
{
    if (m_action.isOn())
        m_action.answer(outcome);
    else if (!outcome.isOk)
        Q_EMIT ended(outcome.why, outcome.output);
}

void PostgresqlDriver::fail(const QString &why, const QString &output)
{
    setStep(Step::Down);
    finish(Outcome::failed(why, output));
}

void PostgresqlDriver::cutShort()
{
    if (m_order) {
        m_action.begin(std::exchange(m_order, std::nullopt)->done);
        finish(Outcome::failed(u"was cut short"_s));
    } else if (m_action.isOn()) {
        if (isBusy())
            interrupt();
        fail(u"was cut short"_s);
    }
}

// ---- actions

void PostgresqlDriver::start(const Activation &activation, Done done)
{
    begin(std::move(done), false, [this, activation] {
        m_activation = activation;
        const bool isOfMaster = activation.isOfMaster();
        if (!isUsable() && isOfMaster) {
            fail(u"%1 holds no whole database: create one with initdb or pg_createcluster"_s.arg(
                m_folder.path()));
        } else if (m_step == Step::Replica && isOfMaster) {
            promote();
        } else if (!isUsable() || m_step == Step::Replica
            || (m_isRebuildAsked && !isOfMaster && !m_topology.master.isEmpty())) {
            finish(Outcome::ok()); // It is fetched, or runs already.
            lookAgain(0ms);
        } else {
            prepare();
        }
    });
}

void PostgresqlDriver::onServerEnded()
{
    if (m_step == Step::Down)
        return;
    closeServer();
    setStep(Step::Down);
    if (m_action.isOn())
        finish(Outcome::failed(u"the server has ended"_s, lastWords()));
}

void PostgresqlDriver::closeServer()
{
    if (const QStringList watched = m_signal.files(); !watched.isEmpty())
        m_signal.removePaths(watched);
    m_following.clear();
    m_look.stop();
    m_watch.pause();
    m_rule.end();
    m_server.end();
    m_local.close(u"the server has stopped"_s);
    m_chores.close(u"the server has stopped"_s);
    // These would be taken for a part of it.
    m_master.close(u"the server here has stopped"_s);
    m_repair.stopTidying();
    if (m_folder.hasData())
        m_memory.setTablespaces(CopyPlaces::tablespacesOf(m_folder.path()));
}

Driver::Done PostgresqlDriver::whenStopped()
{
    return whenDone([this](const Outcome &outcome) {
        setStep(Step::Down);
        finish(outcome);
    });
}

void PostgresqlDriver::stop(const Activation &activation, Done done)
{
    begin(std::move(done), true, [this, activation] {
        closeServer();
        setStep(Step::Stopping);
        endForeign(clusterNow() + config().timeouts.stop, [this, activation] {
            // After a crash, what is left of the server has nothing to finish.
            if (servicePid() == 0)
                ExecDriver::fence(activation, Duration::zero(), kKillWithin, whenStopped());
            else
                ExecDriver::stop(activation, whenStopped());
        });
    });
}

/// What was written since the last checkpoint would be written while nobody is served.
void PostgresqlDriver::prepareStop(const std::function<void()> &then)
{
    if (m_step == Step::Primary)
        m_chores.ask(u"CHECKPOINT;"_s, kWritingMost, [then](const auto &) { then(); });
    else
        then();
}

bool PostgresqlDriver::isServedByOther() const
{
    const auto server = m_folder.server();
    return server && server->pid != servicePid() && m_folder.isServed();
}

/// A server that somebody else has started is shut down in order, too.
void PostgresqlDriver::endForeign(Instant until, const Next &then)
{
    const auto server = m_folder.server();
    if (!server || !isServedByOther() || clusterNow() >= until) {
        then();
        return;
    }
    qCInfo(lcDrivers).noquote()
        << u"%1: a server that clustd has not started runs in %2 -> shut it down"_s.arg(
               config().name, m_folder.path());
    ::kill(server->pid, SIGINT);
    awaitForeign(until, then);
}

void PostgresqlDriver::awaitForeign(Instant until, const Next &then)
{
    pace(kServerLook, [this, until, then] {
        if (isServedByOther() && clusterNow() < until)
            awaitForeign(until, then);
        else
            then();
    });
}

void PostgresqlDriver::fence(
    const Activation &activation, Duration /*within*/, Duration killWithin, Done done)
{
    begin(std::move(done), true, [this, activation, killWithin] {
        closeServer();
        setStep(Step::Stopping);
        ExecDriver::fence(activation, Duration::zero(), killWithin, whenStopped());
    });
}

void PostgresqlDriver::sweep(Duration killWithin, Done done)
{
    begin(std::move(done), true, [this, killWithin] {
        closeServer();
        setStep(Step::Stopping);
        ExecDriver::sweep(killWithin, whenStopped());
    });
}

// ---- health

void PostgresqlDriver::check(const Activation &activation, Done done)
{
    const auto answer = [this, done](const Outcome &outcome) {
        QMetaObject::invokeMethod(
            this, [done, outcome] { done(outcome); }, Qt::QueuedConnection);
    };
    if (m_step == Step::Launching) {
        const auto server = m_folder.server();
        answer(server && server->isUp && server->pid == servicePid()
                ? Outcome::ok()
                : Outcome::failed(u"it does not take connections yet"_s));
        return;
    }
    if (m_step != Step::Replica && m_step != Step::Primary) {
        if (m_step == Step::Resting && isServedByOther())
            endForeign(clusterNow() + config().timeouts.stop, [this] { prepare(); });
        if (m_step == Step::Resting || (m_step == Step::Down && !isUsable()))
            m_watch.noteStream(false);
        answer(Outcome::ok());
        return;
    }
    m_local.ask(progressQuery(), config().timeouts.check,
        [this, isOfMaster = activation.isOfMaster(), done](const Result<QStringList> &lines) {
            if (!lines) {
                done(Outcome::failed(lines.error().text()));
                return;
            }
            const QStringList row = lines->value(0).split(u'|');
            const bool isReplica = row.value(0) == u"t";
            onProgress(row);
            done(isOfMaster && isReplica ? Outcome::failed(u"the server is a replica"_s)
                                         : Outcome::ok());
        });
}

void PostgresqlDriver::onProgress(const QStringList &row)
{
    const bool isPaused = row.value(5) == u"t";
    const bool isInConflict = row.value(6) == u"t";
    ReplicaWatch::Progress progress{row.value(0) == u"t", row.value(1) == u"t",
        row.value(2).toLongLong(), row.value(3).toLongLong(), row.value(4).toLongLong(), {},
        row.value(7) == u"t"};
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
    if (!progress.isReplica)
        onLeftRecovery();
    else if (isPaused || !m_differenceTold.isEmpty())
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

} // namespace clustd::drivers
