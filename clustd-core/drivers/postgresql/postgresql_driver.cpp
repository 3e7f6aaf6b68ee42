#include "drivers/postgresql/postgresql_driver.h"

#include "drivers/processes/process_table.h"
#include "util/log_categories.h"

#include <QFile>
#include <QFileInfo>

#include <algorithm>
#include <csignal>
#include <utility>

#include <unistd.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kServerLook = 10ms;
constexpr Duration kWritingMost = 1h;
constexpr Duration kKillOnHungDisk = 500ms;
constexpr quint64 kIdleShare = 100; ///< Whoever works less than one part in so many gets nowhere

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
          settings(), this)
    , m_disk(settings().dataFolder, this)
    , m_shutdown(m_folder, m_disk, this->config().name, this)
    , m_master(this)
    , m_visit(this)
    , m_portNote(this->scope(), this->config().name, u"port"_s)
    , m_masterPort(settings().port)
    , m_question(this)
    , m_look(this)
    , m_watch(this->scope(), this->config().name, settings().maxLag, this)
    , m_replay(m_local, this)
    , m_role(m_chores, this->config().name, this)
    , m_slots(m_chores, this->scope(), this->config().name, this)
    , m_failoverSlots(m_local, this)
    , m_primarySettings(m_chores, m_folder, this->scope(), this->config().name, this)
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
    connect(&m_disk, &DiskProbe::alarmed, this, &Driver::alarmed);
    connect(&m_slots, &SlotWatch::alarmed, this, &Driver::alarmed);
    connect(&m_primarySettings, &PrimarySettings::alarmed, this, &Driver::alarmed);
    connect(&m_shutdown, &ShutdownWatch::stuck, this, [this] {
        killNow();
        ExecDriver::cutShort();
    });
    connect(&m_server, &ServerWatch::looking, this, &PostgresqlDriver::lookAround);
    connect(&m_server, &ServerWatch::restartWanted, this, &PostgresqlDriver::considerRestart);
    connect(&m_rule, &SynchronousStandbys::copiesSeen, this, [this](const CopiesSeen &seen) {
        CopiesReported report{seen.number, {}};
        for (const QString &machine : seen.whole)
            report.whole.push_back(machine.toStdString());
        for (const QString &machine : seen.rule.members)
            report.ruleMembers.push_back(machine.toStdString());
        report.ruleAcks = seen.rule.acks;
        Q_EMIT said(ServiceReport(report));
    });
    connect(&m_rule, &SynchronousStandbys::restored, &m_server, &ServerWatch::noteRuleRestored);
    connect(&m_rule, &SynchronousStandbys::delayed, this, [this](bool isDelayed) {
        Q_EMIT alarmed(u"no-synchronous-standby"_s,
            isDelayed
                ? u"no replica runs that has the data -> commits wait. To repair something by SQL, "
                  u"begin with SET synchronous_commit = local"_s
                : QString());
    });
    connect(&m_repair, &CopyRepair::ended, this, &PostgresqlDriver::onRepaired);
    connect(&m_repair, &CopyRepair::progressed, this, &Driver::rowChanged);
    connect(&m_repair, &CopyRepair::troubled, this, &PostgresqlDriver::tellTrouble);
}

void PostgresqlDriver::take(const DriverOrder &order)
{
    if (const auto *topology = std::get_if<Topology>(&order))
        setTopology(*topology);
    else if (const auto *rule = std::get_if<CommitRule>(&order))
        setCommitRule(*rule);
    else if (std::holds_alternative<RebuildCopy>(order))
        rebuild();
}

void PostgresqlDriver::describe(control::DriverRow &row) const
{
    row.lagBytes = m_watch.lag();
    row.writtenBytes = m_watch.written();
    row.isLate = m_watch.isLate();
    row.isDelayed = m_watch.isDelayed() || (m_step == Step::Replica && m_server.sortsOtherwise());
    row.copy = m_repair.progress();
    if (m_step == Step::Resting && row.isUp() && row.detail.isEmpty()) {
        row.state = toText(Phase::Stopped);
        row.detail = m_topology.master.isEmpty()
            ? u"shut down until a master is elected"_s
            : u"shut down until the primary on %1 answers"_s.arg(m_topology.master);
    }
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
    if ((std::exchange(m_step, step) == Step::Resting) != (step == Step::Resting))
        Q_EMIT rowChanged();
    m_shutdown.end();
    m_inStep.forget();
}

void PostgresqlDriver::pace(std::chrono::milliseconds after, const Next &next)
{
    m_inStep.limit(after, next);
}

void PostgresqlDriver::begin(Done done, bool isStop, const Next &next)
{
    m_look.stop();
    const auto answer
        = [this, done = std::move(done)](const Outcome &outcome) { answerLater(done, outcome); };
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
        m_wasStarted = true;
        const bool isOfMaster = activation.isOfMaster();
        if (m_disk.hangs() && (isOfMaster || m_step != Step::Replica)) {
            fail(m_disk.trouble());
        } else if (const QString missing = settings().placeFault(); !missing.isEmpty()) {
            fail(missing); // A copy of the data would be in the way of pg_createcluster.
        } else if (!isUsable() && isOfMaster) {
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
    m_disk.end();
    m_replay.end();
    m_role.end();
    m_slots.end();
    m_failoverSlots.end();
    m_primarySettings.end();
    if (m_step == Step::Primary && !m_disk.hangs())
        m_slots.noteOwn(m_folder.slotNames());
    m_local.close(u"the server has stopped"_s);
    m_chores.close(u"the server has stopped"_s);
    // These would be taken for a part of it.
    m_master.close(u"the server here has stopped"_s);
    m_visit.close(u"the server here has stopped"_s);
    m_repair.stopTidying();
    if (!m_disk.hangs() && m_folder.hasData())
        m_memory.setTablespaces(CopyPlaces::tablespacesOf(m_folder.path()));
}

/// A killed process that still waits for its disk confirms nothing more, and what it may finish
/// there touches only this machine's copy: another one may take over.
Driver::Done PostgresqlDriver::whenStopped()
{
    return whenDone([this](const Outcome &outcome) {
        setStep(Step::Down);
        const QList<FoundProcess> left = outcome.isOk ? QList<FoundProcess>() : processesLeft();
        const bool isHarmless = !outcome.isOk && m_disk.hangs()
            && std::all_of(left.begin(), left.end(),
                [](const FoundProcess &process) { return isKilled(process.pid); });
        finish(isHarmless ? Outcome::ok() : outcome);
    });
}

void PostgresqlDriver::stop(const Activation &activation, Done done)
{
    begin(std::move(done), true, [this, activation] {
        closeServer();
        setStep(Step::Stopping);
        endForeign(clusterNow() + config().timeouts.stop, [this, activation] {
            // After a crash, what is left of the server has nothing to finish.
            if (servicePid() == 0 || m_disk.hangs()) {
                ExecDriver::fence(activation, Duration::zero(),
                    m_disk.hangs() ? kKillOnHungDisk : kKillWithin, whenStopped());
                return;
            }
            m_shutdown.begin(servicePid());
            ExecDriver::stop(activation, whenStopped());
        });
    });
}

/// What was written since the last checkpoint would be written while nobody is served.
void PostgresqlDriver::prepareStop(const std::function<void()> &then)
{
    if (m_step == Step::Primary && !m_disk.hangs())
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
        ExecDriver::fence(activation, Duration::zero(),
            m_disk.hangs() ? std::min(killWithin, kKillOnHungDisk) : killWithin, whenStopped());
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

} // namespace clustd::drivers
