// The rules that explain why the service is down, or why clustd would not move it.

#include "control/alarm_problem.h"
#include "control/election_text.h"
#include "control/problem_finder.h"
#include "control/remedy.h"
#include "control/stopped_replica.h"
#include "control/successors.h"
#include "util/find_by.h"
#include "util/manual_path.h"

#include <algorithm>

namespace clustd::control {

using namespace Qt::Literals::StringLiterals;
using Level = Problem::Level;

namespace {

QString knownMaster(const ClusterStatus &status)
{
    return status.hearsay ? status.hearsay->master : status.master.value_or(QString());
}

/// Returns the machine on which the service has failed last, if it has not recovered since.
QString failedMachine(const ClusterStatus &status)
{
    if (status.outage && !status.outage->failedOn.isEmpty())
        return status.outage->failedOn;
    const NodeRow *master = findBy(status.nodes, &NodeRow::id, status.master);
    return master != nullptr && master->isReachable() && !master->healthy ? master->id : QString();
}

/// D4, D16: a replica that was set aside can look newer than a primary that has lost its records.
QString soleCopyNote(const ClusterStatus &status)
{
    QStringList electable;
    for (const auto &[id, role] : status.set.voters) {
        if (role != u"witness")
            electable << id;
    }
    if (electable.size() != 1 || status.set.voters.size() == 1)
        return {};
    const QString note = ProblemFinder::tr(
        "Only %1 has received the latest commits, because it was allowed to commit alone");
    return u". "_s + note.arg(electable.first());
}

/// Returns the machine with the newest data among those that wait after a clean stop, or null. The
/// others wait for that machine too, so its list is the shortest.
const NodeRow *findNewestWaitingMachine(const ClusterStatus &status)
{
    const NodeRow *newest = nullptr;
    for (const NodeRow &node : status.nodes) {
        if (!node.waitsFor.isEmpty() && (!newest || node.waitsFor.size() < newest->waitsFor.size()))
            newest = &node;
    }
    return newest;
}

const AlarmRow *findOwnAlarm(const ClusterStatus &status, QStringView code)
{
    const auto found = std::ranges::find_if(status.alarms,
        [&](const AlarmRow &alarm) { return alarm.code == code && alarm.node == status.self; });
    return found == status.alarms.end() ? nullptr : &*found;
}

/// Whether this machine lacks a quorum that the machines beyond its reach could have.
bool mayOthersHaveMaster(const ClusterStatus &status)
{
    const Quorum &quorum = status.quorum;
    return !hasQuorum(status)
        && (status.election == u"etcd" || quorum.voters - quorum.reachable >= quorum.needed);
}

QString withMinorityDoubt(const QString &fact, const ClusterStatus &status)
{
    if (!mayOthersHaveMaster(status))
        return fact;
    return ProblemFinder::tr("%1 cannot tell whether the others have a master: %2")
        .arg(status.self, fact);
}

} // namespace

void ProblemFinder::addOutage(Verdict availability)
{
    const bool lacksMaster = availability >= Verdict::NoQuorum;
    if (lacksMaster && !m_status.waitingFor.isEmpty()) {
        add(Level::Critical, u"waiting-for-machines"_s, m_status.waitingFor,
            tr("waiting for %1").arg(m_status.waitingFor.join(u", "_s)),
            tr("start clustd on %1; if these machines are permanently lost, run 'clustd adopt' on "
               "%2")
                .arg(m_status.waitingFor.join(u", "_s), m_status.self));
    } else if (isSuspended(m_status)) {
        add(Level::Critical, u"service-suspended"_s, {knownMaster(m_status)},
            withMinorityDoubt(
                tr("%1 has suspended the service").arg(knownMaster(m_status)), m_status),
            tr("restore the network; the service resumes when a majority of the voters answers"));
        if (lacksMaster)
            addLostQuorum();
    } else if (lacksMaster && !hasQuorum(m_status)) {
        addLostQuorum();
    } else if (lacksMaster && m_status.paused) {
        add(Level::Critical, u"paused-without-master"_s, {},
            tr("no machine takes over while the cluster is paused"), tr("run 'clustd resume'"));
        return;
    } else if (lacksMaster) {
        addMissingMaster();
    } else if (!failedMachine(m_status).isEmpty()) {
        addFailedService();
    } else if (availability >= Verdict::Starting) {
        addTransition(availability == Verdict::Starting ? Level::Warning : Level::Critical);
    }
    if (m_status.paused)
        add(Level::Warning, u"paused"_s, {},
            tr("the cluster is paused, so nothing is started or moved"), tr("run 'clustd resume'"));
}

void ProblemFinder::addLostQuorum()
{
    if (m_status.election == u"etcd") {
        add(Level::Critical, u"no-quorum"_s, {m_status.self},
            withMinorityDoubt(tr("etcd does not answer"), m_status),
            tr("run 'clustd doctor' on %1, which shows whether etcd is unreachable, has no quorum "
               "or is full")
                .arg(m_status.self));
        return;
    }
    const Quorum &quorum = m_status.quorum;
    const QStringList missing = machinesWhere([this](const NodeRow &node) {
        const auto &voters = m_status.set.voters;
        return !node.isReachable()
            && (voters.empty() || node.id.isEmpty() || voters.contains(node.id));
    });
    const QString action = missing.isEmpty()
        ? tr("restore or reconnect the other voters")
        : tr("restore or reconnect at least %1 of: %2")
              .arg(std::min<qsizetype>(quorum.needed - quorum.reachable, missing.size()))
              .arg(missing.join(u", "_s));
    const QString count = (quorum.needed == 1 ? tr("%1 of %2 voters reachable, %3 is needed")
                                              : tr("%1 of %2 voters reachable, %3 are needed"))
                              .arg(quorum.reachable)
                              .arg(quorum.voters)
                              .arg(quorum.needed);
    const QString recovery = mayOthersHaveMaster(m_status)
        ? tr("%1. The service may still run there. Only if they are permanently lost, see "
             "'Recover from lost quorum' in /usr/share/doc/clustd/TROUBLESHOOTING.md")
        : tr("%1; if they are permanently lost, see 'Recover from lost quorum' in "
             "/usr/share/doc/clustd/TROUBLESHOOTING.md");
    add(Level::Critical, u"no-quorum"_s, missing, withMinorityDoubt(count, m_status),
        withManualPath(recovery).arg(action));
}

void ProblemFinder::addMissingMaster()
{
    if (const NodeRow *waiting = findNewestWaitingMachine(m_status))
        return addWaitAfterShutdown(*waiting);
    if (const AlarmRow *moved = findOwnAlarm(m_status, u"etcd-changed"))
        return add(Level::Critical, u"no-candidate"_s, {moved->node},
            tr("%1 has another etcd, prefix or cluster name than before").arg(moved->node),
            tr("undo the change, or make sure that no machine runs clustd with the previous "
               "settings and run 'clustd adopt' on %1")
                .arg(moved->node));
    if (findOwnAlarm(m_status, u"first-start-refused"_s) != nullptr)
        return add(Level::Critical, u"no-candidate"_s, {m_status.self},
            tr("the configuration of this new cluster makes no choice about a known risk"),
            tr("add the line that 'clustd check' names on every machine, and restart clustd"));
    if (findOwnAlarm(m_status, u"etcd-unreachable") != nullptr)
        return add(Level::Critical, u"election-failed"_s, {m_status.self},
            tr("%1 cannot write to etcd").arg(m_status.self),
            tr("repair etcd as the alarm etcd-unreachable says"));
    QStringList obstacles;
    for (const NodeRow &node : m_status.nodes)
        obstacles << obstacleOf(node);
    const QStringList blocked
        = machinesWhere([](const NodeRow &node) { return !obstacleOf(node).isEmpty(); });
    const bool hasCandidate = obstacles.removeAll(QString()) > 0;
    if (!hasCandidate) {
        add(Level::Critical, u"no-candidate"_s, blocked,
            tr("no machine can take over (%1)").arg(obstacles.join(u", "_s)), electionRemedy());
    } else if (!failedMachine(m_status).isEmpty()) {
        addFailedService();
        if (isElectionOverdue(m_status))
            m_problems.back().remedy = electionRemedy();
    } else if (isElectionOverdue(m_status)) {
        const QString cause = tr("no machine has won an election");
        add(Level::Critical, u"election-failed"_s, blocked,
            obstacles.isEmpty() ? cause : u"%1 (%2)"_s.arg(cause, obstacles.join(u", "_s)),
            electionRemedy());
    } else {
        add(Level::Critical, u"electing"_s, {}, tr("a new master is being elected"),
            tr("wait a moment"));
    }
}

void ProblemFinder::addWaitAfterShutdown(const NodeRow &waiting)
{
    QString action = tr("if this lasts, run 'clustd explain' on %1").arg(waiting.waitsFor.first());
    QStringList missing;
    for (const QString &id : waiting.waitsFor) {
        const NodeRow *node = m_status.find(id);
        if (node == nullptr || !node->isReachable())
            missing << id;
        else if (mayAdviseMaintenanceOff(*node, m_status))
            action = maintenanceRemedy(*node, true);
    }
    if (!missing.isEmpty())
        action = tr("start %1").arg(missing.join(u", "_s));
    add(Level::Critical, u"waiting-for-newer-data"_s, waiting.waitsFor,
        tr("after a clean shutdown, %1 is waiting up to 2 minutes for %2, which may have newer "
           "data")
            .arg(waiting.id, waiting.waitsFor.join(u", "_s)),
        tr("%1; to give up those data now, run 'clustd switchover --to %2 --accept-loss'")
            .arg(action, waiting.id));
}

QString ProblemFinder::electionRemedy() const
{
    if (const NodeRow *successor = findSuccessorInMaintenance(m_status))
        return maintenanceRemedy(*successor, true);
    QStringList missing;
    QStringList unhealthy;
    QStringList commands;
    QStringList fallbacks; // These machines have older data than another.
    bool mayLackWrites = false;
    for (const NodeRow &node : m_status.nodes) {
        if (node.role == u"witness")
            continue;
        mayLackWrites = mayLackWrites || node.learner || node.lagging;
        const bool isServerStarting = std::ranges::any_of(node.drivers, [](const DriverRow &row) {
            return row.type == u"postgresql" && row.state == u"starting";
        });
        if (node.isReachable() && !node.maintenance && !hasStoppedReplica(node) && !isServerStarting
            && !node.hasNoData)
            (node.hasOlderData ? fallbacks : commands)
                << u"'clustd switchover --to %1 --accept-loss'"_s.arg(node.id);
        if (!node.isReachable())
            missing << node.name();
        else if (mayAdviseMaintenanceOff(node, m_status) && !node.lagging) // It may block others.
            return maintenanceRemedy(node, true);
        else if (!node.healthy || node.id == failedMachine(m_status))
            unhealthy << node.id;
    }
    if (commands.isEmpty())
        commands = fallbacks;
    // The primary may only have stalled, so do not suggest giving up its data at once.
    const bool mayGiveUpData = isElectionOverdue(m_status) && !commands.isEmpty();
    const QString choice = commands.join(tr(" or "));
    if (!missing.isEmpty() && m_status.keepsData && mayGiveUpData)
        return tr("start or reconnect %1; if the newest data are lost, choose the machine with "
                  "the best remaining data: run %2")
            .arg(missing.join(u", "_s), choice);
    if (!missing.isEmpty())
        return tr("start or reconnect %1").arg(missing.join(u", "_s));
    if (!unhealthy.isEmpty())
        return tr("repair the service on %1; 'clustd events' shows how it failed")
            .arg(unhealthy.join(u", "_s));
    if (findBy(m_status.nodes, &NodeRow::isDatabaseOutdated, true) && mayGiveUpData)
        return tr("to keep those commits, name the data directory of the last master on each "
                  "machine again, "
                  "restart clustd, and follow the status, which then names the machine that has "
                  "them. To lose them, run %1")
            .arg(choice);
    if (mayLackWrites && std::ranges::all_of(m_status.nodes, [](const NodeRow &node) {
            return node.hasNoData || node.role == u"witness";
        }))
        return tr("no machine reports a database with content; check that the configuration names "
                  "the right data directory");
    if (mayLackWrites && mayGiveUpData)
        return tr("if no database is still starting, choose the machine with the newest data: "
                  "run %1. Writes that it lacks are lost")
                   .arg(choice)
            + soleCopyNote(m_status);
    return tr("run 'clustd explain' on each machine to see why it does not take over");
}

void ProblemFinder::addFailedService()
{
    const QString machine = failedMachine(m_status);
    QString name = m_status.outage ? m_status.outage->driver : QString();
    const DriverRow *driver = nullptr;
    if (const NodeRow *node = m_status.find(machine)) {
        driver = name.isEmpty() ? findBy(node->drivers, &DriverRow::healthy, false)
                                : findBy(node->drivers, &DriverRow::name, name);
        if (driver != nullptr && driver->hasNeverPassed
            && addAwaitedFirstPass(Level::Critical, u"service-failed"_s, *node))
            return;
    }
    if (driver != nullptr)
        name = driver->name;
    QString cause = name.isEmpty() ? tr("the service failed on %1").arg(machine)
                                   : tr("%1 failed on %2").arg(name, machine);
    // An administrator may stop the service on purpose during a pause.
    const bool isHeld = m_status.paused && !name.isEmpty() && machine == knownMaster(m_status)
        && (driver == nullptr || driver->type != u"check");
    if (isHeld)
        cause = tr("%1 has stopped serving on %2, and the cluster is paused").arg(name, machine);
    const bool hasDetail = driver != nullptr && !driver->healthy && !driver->detail.isEmpty();
    if (hasDetail)
        cause += u" (%1)"_s.arg(driver->detail);
    add(Level::Critical, u"service-failed"_s, {machine}, cause,
        isHeld ? tr("when the work on %1 is done, run 'clustd resume' to start the service again")
                     .arg(machine)
               : tr("repair the service on %1; 'clustd events' shows how it failed").arg(machine));
    if (hasDetail)
        m_problems.back().output = driver->output;
    const bool hasMovedOn = !isMasterLost(m_status) && !knownMaster(m_status).isEmpty()
        && knownMaster(m_status) != machine;
    if (const NodeRow *successor = findSuccessorInMaintenance(m_status); successor && !hasMovedOn)
        prependCure(isTurn(successor->maintenanceKind)
                ? maintenanceRemedy(*successor, true)
                : tr("run 'clustd maintenance off %1' if that machine is ready for use")
                      .arg(successor->id));
    for (const AlarmRow &alarm : m_status.alarms) {
        if (alarm.code != u"crash-recovery" || alarm.node != machine || isHeld)
            continue;
        const Problem recovery = describeAlarm(alarm);
        m_problems.back().cause = recovery.cause;
        m_problems.back().remedy = recovery.remedy;
    }
}

void ProblemFinder::prependCure(const QString &cure)
{
    QString &remedy = m_problems.back().remedy;
    remedy = asSentence(cure) + u' ' + asSentence(remedy);
}

void ProblemFinder::addTransition(Level level)
{
    const QString master = knownMaster(m_status);
    const QString remedy = tr("wait, or read the log of clustd on %1").arg(master);
    if (isStopping(m_status))
        add(level, u"service-stopping"_s, {master}, tr("stopping on %1").arg(master), remedy);
    else
        add(level, u"service-starting"_s, {master}, tr("starting on %1").arg(master), remedy);
}

} // namespace clustd::control
