// The rules about machines, links, redundancy and alarms.

#include "control/alarm_problem.h"
#include "control/cluster_facts.h"
#include "control/problem_finder.h"
#include "control/remedy.h"
#include "control/service_facts.h"
#include "control/stopped_replica.h"
#include "control/successors.h"
#include "util/find_by.h"
#include "util/manual_path.h"

#include <QUrl>

#include <algorithm>
#include <map>
#include <tuple>

namespace clustd::control {

using namespace Qt::Literals::StringLiterals;
using Level = Problem::Level;

namespace {

bool hasSpareVoter(const ClusterStatus &status)
{
    return status.election == u"etcd" || status.quorum.reachable > status.quorum.needed;
}

/// Returns a check that has never passed on @p node, unless another driver has a fault there. Such
/// a machine needs no repair.
/// @param isOfRedundancy considers only the redundancy checks
const DriverRow *checkAwaitingFirstPass(const NodeRow &node, bool isOfRedundancy)
{
    const DriverRow *check = nullptr;
    for (const DriverRow &driver : node.drivers) {
        if (isOfRedundancy && !driver.isRedundancy)
            continue;
        if (!driver.hasNeverPassed && (!driver.healthy || (isOfRedundancy && driver.isPending)))
            return nullptr;
        if (driver.hasNeverPassed && check == nullptr && (isOfRedundancy || !driver.healthy))
            check = &driver;
    }
    return node.isReachable() ? check : nullptr;
}

bool isBeingRepaired(const NodeRow &node, const ClusterStatus &status)
{
    return std::ranges::any_of(status.alarms, [&node](const AlarmRow &alarm) {
        return alarm.node == node.id && alarm.code == u"replica-not-whole";
    });
}

} // namespace

void ProblemFinder::addAlarms(AlarmRank rank)
{
    // Each machine lists its own alarms first. Sorting gives all machines the same ranking.
    std::vector<AlarmRow> alarms = m_status.alarms;
    std::erase_if(
        alarms, [rank](const AlarmRow &alarm) { return alarmTraitsOf(alarm.code).rank != rank; });
    std::ranges::sort(
        alarms, {}, [](const AlarmRow &alarm) { return std::tie(alarm.code, alarm.node); });
    const Level level = rank == AlarmRank::Critical ? Level::Critical
        : rank == AlarmRank::Advice                 ? Level::Advice
                                                    : Level::Warning;
    for (const AlarmRow &alarm : alarms) {
        m_problems.push_back(describeAlarm(alarm));
        m_problems.back().level = level;
    }
}

void ProblemFinder::addUnreachableMachines()
{
    for (const NodeRow &node : m_status.nodes) {
        // If another machine hears this one, only a link is broken.
        const bool isAlive = findBy(m_status.brokenLinks, &LinkRow::from, node.id)
            || findBy(m_status.brokenLinks, &LinkRow::to, node.id);
        if (node.link == u"refused") {
            add(Level::Warning, u"machine-refused"_s, {node.name()},
                tr("the connection to %1 is refused (%2)").arg(node.name(), node.detail),
                tr("run 'clustd check --peers'"));
        } else if (!node.isReachable() && !isAlive) {
            const QString host = QUrl(node.uri).host();
            add(Level::Warning, u"machine-unreachable"_s, {node.name()},
                tr("%1 is unreachable").arg(node.name()),
                node.detail.contains(u"Connection refused")
                    ? tr("start clustd on %1").arg(node.name())
                    : tr("check that %1 is running, and check the network path to %2")
                          .arg(node.name(), host.isEmpty() ? node.name() : host));
        }
    }
}

void ProblemFinder::addBrokenLinks()
{
    std::vector<LinkRow> links = m_status.brokenLinks;
    if (links.empty() && m_status.hearsay)
        links.push_back({m_status.hearsay->master, m_status.self, {}});
    for (const LinkRow &link : links)
        add(Level::Warning, u"link-broken"_s, {link.from, link.to},
            tr("%1 and %2 cannot reach each other").arg(link.from, link.to),
            tr("check the network between them; see 'clustd links'"));
}

/// Adds the alarms about slow links, and names such a link in an outage that it can explain.
void ProblemFinder::addSlowLinks()
{
    addAlarms(AlarmRank::Network);
    const Problem *slow = findBy(m_problems, &Problem::code, u"link-slow");
    if (slow == nullptr)
        return;
    for (Problem &problem : m_problems) {
        if (problem.code == u"election-failed" || problem.code == u"service-suspended") {
            problem.cause += u": "_s + slow->cause;
            problem.remedy = slow->remedy + u' ' + asSentence(problem.remedy);
        }
    }
}

void ProblemFinder::addVersionMismatch()
{
    std::map<int, QStringList> machines;
    QString choice = tr("the same version");
    for (const NodeRow &node : m_status.nodes) {
        for (const DriverRow &row : node.drivers) {
            if (row.majorVersion == 0 || !node.isReachable())
                continue;
            machines[row.majorVersion] << node.id;
            // Data of any other version lack the master's commits (D18).
            if (node.id == m_status.master)
                choice = tr("the master's version %1").arg(row.majorVersion);
        }
    }
    if (machines.size() < 2)
        return;
    QStringList facts;
    QStringList all;
    for (const auto &[version, ids] : machines) {
        facts << tr("%1 on %2").arg(version).arg(ids.join(u", "_s));
        all << ids;
    }
    const QString cause
        = tr("the databases have different major versions: %1").arg(facts.join(u"; "_s));
    const QString remedy = withManualPath(
        tr("name %1 in each machine's configuration. During an upgrade, first read "
           "'Upgrade to a new major version' in /usr/share/doc/clustd/POSTGRESQL.md")
            .arg(choice));
    // Different versions keep the machines from electing a master, so no data need to be given up.
    for (Problem &problem : m_problems) {
        if (problem.code == u"election-failed" || problem.code == u"no-candidate") {
            problem.cause += u": "_s + cause;
            problem.remedy = remedy;
        }
    }
    add(Level::Warning, u"database-versions-differ"_s, all, cause, remedy);
}

void ProblemFinder::addPendingUpgrade()
{
    const NodeRow *master = m_status.master ? m_status.find(*m_status.master) : nullptr;
    if (master == nullptr || !master->isReachable() || !master->isUpgradePending)
        return;
    add(Problem::Level::Advice, u"upgrade-pending"_s, {master->id},
        tr("the previous version of clustd still manages the service on %1").arg(master->id),
        tr("run 'clustd switchover' when convenient; %1 completes its upgrade a minute later")
            .arg(master->id));
}

bool ProblemFinder::addAwaitedFirstPass(Level level, const QString &code, const NodeRow &node)
{
    const DriverRow *check = checkAwaitingFirstPass(node, false);
    if (check == nullptr)
        return false;
    add(level, code, {node.id}, tr("the check %1 has never passed on %2").arg(check->name, node.id),
        tr("set up the service on %1. If it already runs, 'clustd driver test %2 check' there "
           "shows why the check fails")
            .arg(node.id, check->name));
    m_problems.back().output = check->output;
    return true;
}

void ProblemFinder::addUnhealthyMachines()
{
    for (const NodeRow &node : m_status.nodes) {
        const bool isExplained = node.id == m_status.master
            || (m_status.outage && m_status.outage->failedOn == node.id);
        if (node.healthy || !node.isReachable() || isExplained)
            continue;
        if (addAwaitedFirstPass(Level::Warning, u"machine-unhealthy"_s, node))
            continue;
        const DriverRow *driver = findBy(node.drivers, &DriverRow::healthy, false);
        add(Level::Warning, u"machine-unhealthy"_s, {node.id},
            driver ? tr("%1 failed on %2").arg(driver->name, node.id)
                   : tr("%1 is unhealthy").arg(node.id),
            tr("repair the service on %1; 'clustd events' shows how it failed").arg(node.id));
    }
}

QString ProblemFinder::obstacleOf(const NodeRow &node)
{
    if (node.role == u"witness")
        return tr("%1 is a witness").arg(node.name());
    if (!node.isReachable())
        return tr("%1 is unreachable").arg(node.name());
    if (node.maintenance)
        return tr("%1 is in maintenance").arg(node.id);
    if (node.isDatabaseOutdated)
        return tr("the database on %1 lacks commits that were made after it was copied or upgraded")
            .arg(node.id);
    if (hasMissedTenure(node))
        return tr("%1 has missed a change of master").arg(node.id);
    if (node.lagging)
        return tr("%1 is further behind than max_lag").arg(node.id);
    return {};
}

bool ProblemFinder::addSingleCopy()
{
    const auto &voters = m_status.set.voters;
    const auto isUnelectable = [this](const auto &voter) {
        return voter.second == u"witness" || voter.first == m_status.master;
    };
    if (m_status.replication != u"synchronous" || voters.size() < 3 || !m_status.master
        || !std::ranges::all_of(voters, isUnelectable))
        return false;
    const QStringList replicas = machinesWhere([this](const NodeRow &node) {
        return node.id != m_status.master && node.role == u"voter";
    });
    add(Level::Warning, u"replica-missing"_s, replicas,
        tr("commits have only one copy, on %1").arg(*m_status.master),
        replicas.isEmpty()
            ? tr("add a machine with 'clustd invite'")
            : tr("wait for the replica to catch up, or repair it as its alarm says"));
    return true;
}

void ProblemFinder::addSurplusWitness()
{
    if (!m_status.master || !hasTooManyWitnesses(m_status))
        return;
    const auto isWitness = [](const NodeRow &node) { return node.role == u"witness"; };
    const QStringList absent = machinesWhere(
        [&isWitness](const NodeRow &node) { return isWitness(node) && !node.isReachable(); });
    // Each machine lists itself first, but all must name the same witness.
    const QString witness = std::ranges::max(absent.isEmpty() ? machinesWhere(isWitness) : absent);
    add(Level::Warning, u"too-many-witnesses"_s, {witness},
        tr("with this many witnesses, a commit needs every voter with data"),
        (absent.isEmpty()
                ? tr("on the witness %1, run 'clustd leave'")
                : tr("delete the witness %1 from cluster.machines, and run 'clustd apply'"))
            .arg(witness));
}

void ProblemFinder::addLostRedundancy()
{
    if (!m_status.redundancyGap.isEmpty()) {
        // An earlier release sends only the text, which ends with the name of the machine.
        const QString machine = m_status.redundancyGapMachine.isEmpty()
            ? m_status.redundancyGap.section(u' ', -1)
            : m_status.redundancyGapMachine;
        const NodeRow *node = m_status.find(machine);
        if (const DriverRow *check = node ? checkAwaitingFirstPass(*node, true) : nullptr)
            return add(Level::Warning, u"redundancy-unconfirmed"_s, {machine},
                tr("the redundancy check %1 has never passed on %2").arg(check->name, machine),
                tr("keep all machines running until the service on %1 is set up").arg(machine));
        add(Level::Warning, u"redundancy-unconfirmed"_s, {machine}, m_status.redundancyGap,
            tr("keep all machines running until the check passes; if it keeps failing, repair "
               "what it tests"));
        return;
    }
    // These problems name the cause, and a healthy machine would be blamed below.
    const bool isExplained = findBy(m_status.alarms, &AlarmRow::code, u"etcd-member-down")
        || findBy(m_status.alarms, &AlarmRow::code, u"state-disk") || hasTooManyWitnesses(m_status);
    if (m_status.canLose > 0 || m_status.election == u"naive" || m_status.hearsay
        || !m_status.brokenLinks.empty() || !hasSpareVoter(m_status) || isExplained)
        return;
    const QStringList starting
        = machinesWhere([](const NodeRow &node) { return node.state == u"starting"; });
    const NodeRow *blocking = findBy(m_status.nodes, &NodeRow::mayBlockFailover, true);
    const QStringList stopped = machinesWhere(hasStoppedReplica);
    const bool hasOtherReplica = std::ranges::any_of(m_status.nodes, [](const NodeRow &node) {
        return node.state == u"follower" && obstacleOf(node).isEmpty() && !hasStoppedReplica(node);
    });
    if (m_status.needsCopies) {
        add(Level::Warning, u"replica-missing"_s, machinesWhere([this](const NodeRow &node) {
            return node.id != m_status.master && node.role != u"witness"
                && (node.dataRole.isEmpty() || node.learner
                    || findBy(m_status.alarms, &AlarmRow::node, node.id));
        }),
            tr("commits would wait for a missing replica"),
            tr("wait for the replica to catch up, or repair it as its alarm says"));
    } else if (!starting.isEmpty()) {
        add(Level::Warning, u"machine-starting"_s, starting,
            (starting.size() == 1 ? tr("%1 has just started") : tr("%1 have just started"))
                .arg(starting.join(u", "_s)),
            tr("wait a moment"));
    } else if (const NodeRow *unchecked = findBy(m_status.nodes, &NodeRow::isUnchecked, true)) {
        add(Level::Warning, u"machine-starting"_s, {unchecked->id},
            tr("%1 has not finished its preflight checks").arg(unchecked->id), tr("wait a moment"));
    } else if (!stopped.isEmpty() && hasOtherReplica) {
        add(Level::Warning, u"failover-blocked"_s, stopped,
            tr("the replica on %1 has stopped, and may withhold the vote that a failover needs")
                .arg(stopped.first()),
            tr("repair the replica as its alarm says"));
    } else if (blocking != nullptr && hasOtherReplica) {
        addBlockingMaintenance(*blocking);
    } else if (!hasOtherReplica || !findBy(m_status.alarms, &AlarmRow::code, u"link-slow")) {
        addMissingSuccessor();
    }
}

QString ProblemFinder::maintenanceRemedy(const NodeRow &node, bool isNeeded)
{
    using election::MaintenanceKind;
    if (node.maintenanceKind == MaintenanceKind::Update)
        return tr("wait for the update of %1; if it is no longer running, start it again")
            .arg(node.id);
    if (node.maintenanceKind == MaintenanceKind::StoppedUpdate && !isNeeded)
        return tr("correct the fault on %1, and run the update again").arg(node.id);
    return (isTurn(node.maintenanceKind)
            ? tr("if no work is in progress on %1, run 'clustd maintenance off --all' there")
            : tr("run 'clustd maintenance off %1'"))
        .arg(node.id);
}

void ProblemFinder::addBlockingMaintenance(const NodeRow &node)
{
    const QString remedy = mayAdviseMaintenanceOff(node, m_status) ? maintenanceRemedy(node, false)
        : isReportingReplica(node, m_status)
        ? tr("give %1 the role standby, so that it does not vote").arg(node.id)
        : tr("wait until %1 has left the cluster").arg(node.id);
    add(Level::Warning, u"failover-blocked"_s, {node.id},
        tr("%1 is in maintenance, and blocks a failover if it has the newest data").arg(node.id),
        remedy);
}

void ProblemFinder::addMissingSuccessor()
{
    const QStringList learners = machinesWhere([](const NodeRow &node) { return node.learner; });
    if (!learners.isEmpty()) {
        add(Level::Warning, u"replica-missing"_s, learners,
            tr("the data on %1 have not caught up yet").arg(learners.join(u", "_s)),
            tr("wait for the replica to catch up, or repair it as its alarm says"));
        return;
    }
    QStringList machines;
    QStringList obstacles;
    QStringList remedies;
    for (const NodeRow &node : m_status.nodes) {
        if (node.id == m_status.master)
            continue;
        if (const QString obstacle = obstacleOf(node); !obstacle.isEmpty())
            obstacles << obstacle;
        else if (reportsServiceFault(node, m_status))
            obstacles << tr("%1 cannot run the service").arg(node.id);
        else // For example, the machine has only just reconnected.
            obstacles << tr("%1 is not ready yet").arg(node.id);
        if (node.role == u"witness")
            continue;
        machines << node.name();
        if (node.maintenance && !mayAdviseMaintenanceOff(node, m_status))
            continue;
        if (!node.isReachable())
            remedies << tr("start or reconnect %1").arg(node.name());
        else if (isOfUpdate(node.maintenanceKind))
            remedies << maintenanceRemedy(node, false);
        else if (node.maintenance) // This is the quickest remedy.
            remedies.prepend(maintenanceRemedy(node, false));
        else if (hasMissedTenure(node))
            remedies << tr("wait, or read the log of clustd on %1").arg(node.id);
        else if (node.lagging && !isBeingRepaired(node, m_status))
            remedies << tr(
                "let the replicas catch up: write less, or check their disks and network");
        else if (const AlarmRow *alarm = findBy(m_status.alarms, &AlarmRow::node, node.id);
                 isBeingRepaired(node, m_status) || (alarm && alarm->code.startsWith(u"replica-")))
            remedies << tr("wait for the replica to catch up, or repair it as its alarm says");
        else
            remedies << tr("if this lasts, run 'clustd explain' on %1").arg(node.id);
    }
    const QString cause = tr("no other machine can take over");
    add(Level::Warning, u"no-successor"_s, machines,
        obstacles.isEmpty() ? cause : u"%1 (%2)"_s.arg(cause, obstacles.join(u", "_s)),
        remedies.value(0, tr("add a machine with 'clustd invite'")));
}

void ProblemFinder::addRemainingWeaknesses(bool isServed)
{
    if (!isServed)
        return;
    if (const NodeRow *master = findBy(m_status.nodes, &NodeRow::id, m_status.master)) {
        if (const DriverRow *pending = findBy(master->drivers, &DriverRow::isPending, true))
            add(Level::Warning, u"driver-pending"_s, {master->id},
                tr("%1 is not ready on the master").arg(pending->name),
                tr("wait, or read the log of clustd on %1").arg(master->id));
    }
    const Quorum &quorum = m_status.quorum;
    if (m_status.canLose == 0 && m_status.election != u"naive" && !hasSpareVoter(m_status)) {
        const bool isThirdMissing
            = machinesWhere([](const NodeRow &node) { return node.role != u"standby"; }).size() < 3;
        // If a third machine exists but has no vote yet, another problem usually says why.
        if (quorum.voters <= quorum.needed && (isThirdMissing || m_problems.empty()))
            add(Level::Warning, u"too-few-voters"_s, {}, tr("a failover needs three voters"),
                isThirdMissing ? tr("add a machine with 'clustd invite'") : tr("wait a moment"));
        else if (m_problems.empty())
            add(Level::Warning, u"machine-unreachable"_s, {}, tr("a voter does not answer"),
                tr("run 'clustd check --peers'"));
    }
    for (const NodeRow &node : m_status.nodes) {
        if (node.lagging && node.isReachable() && !isBeingRepaired(node, m_status)
            && m_status.canLose > 0)
            add(Level::Advice, u"replica-lagging"_s, {node.id},
                hasMissedTenure(node) ? tr("%1 has missed a change of master").arg(node.id)
                                      : tr("%1 is further behind than max_lag").arg(node.id),
                hasMissedTenure(node)
                    ? tr("wait, or read the log of clustd on %1").arg(node.id)
                    : tr(
                        "let the replicas catch up: write less, or check their disks and network"));
    }
}

} // namespace clustd::control
