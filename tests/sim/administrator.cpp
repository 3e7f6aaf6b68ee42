#include "sim/administrator.h"

#include "election/last_machine.h"

#include <algorithm>

namespace clustd::sim {

using election::Approval;
using election::ApprovalAsked;
using election::MachineRole;

Administrator::Administrator(SimCluster &cluster, std::optional<election::DataRules> rules)
    : m_cluster(cluster)
    , m_rules(rules)
    , m_configuration{{cluster.machine(0).id(), MachineRole::Voter}}
    , m_isLeaving(cluster.size())
{
    for (std::size_t host = 0; host < cluster.size(); ++host)
        cluster.machine(host).unplug();
    cluster.data()->replaceDisk(0, Term{});
    cluster.machine(0).begin(election::firstState(cluster.machine(0).id()));
    apply(0);
    cluster.machine(0).plugIn();
}

bool Administrator::isMember(std::size_t host) const
{
    return std::ranges::any_of(m_configuration,
        [&](const auto &entry) { return entry.first == m_cluster.machine(host).id(); });
}

void Administrator::apply(std::size_t host)
{
    if (!isMember(host))
        return;
    Machine &machine = m_cluster.machine(host);
    const bool isWitness
        = std::ranges::count(m_configuration, std::pair(machine.id(), MachineRole::Witness)) > 0;
    machine.setFile(m_configuration);
    machine.setDataRules(isWitness ? std::nullopt : m_rules);
}

void Administrator::applyAll()
{
    for (std::size_t host = 0; host < m_cluster.size(); ++host)
        apply(host);
}

/// A machine that is off or partitioned keeps its file until it hears of the change.
void Administrator::distribute()
{
    for (std::size_t host = 0; host < m_cluster.size(); ++host) {
        m_cluster.after(
            m_cluster.random().upTo(m_cluster.plan().timing.failoverWithin / 2), [this, host] {
                const auto master = m_cluster.master();
                if (m_cluster.machine(host).isWell()
                    && !(master && m_cluster.network().isCut(*master, host)))
                    apply(host);
            });
    }
}

void Administrator::install(std::size_t host, std::optional<Term> broughtToken)
{
    Machine &machine = m_cluster.machine(host);
    machine.unplug();
    machine.eraseState(false);
    m_cluster.data()->replaceDisk(host, broughtToken);
    apply(host);
}

void Administrator::join(std::size_t host, MachineRole role, std::optional<Term> broughtToken)
{
    m_cluster.say(host, "clustd join");
    m_configuration.emplace_back(m_cluster.machine(host).id(), role);
    install(host, broughtToken);
    m_cluster.machine(host).plugIn();
    distribute();
}

void Administrator::forget(std::size_t host)
{
    m_cluster.machine(host).unplug();
    std::erase_if(m_configuration,
        [&](const auto &entry) { return entry.first == m_cluster.machine(host).id(); });
}

void Administrator::replace(std::size_t host, std::size_t inviter, std::optional<Term> broughtToken)
{
    m_cluster.say(host, "is replaced by another host");
    install(host, broughtToken);
    m_cluster.machine(host).setFile(m_cluster.machine(inviter).configuration());
    m_cluster.machine(host).plugIn();
}

std::optional<Approval> Administrator::askMaster(const ApprovalAsked &asked)
{
    const std::size_t host = *m_cluster.indexOf(asked.machine);
    if (!m_cluster.machine(host).isWell())
        return std::nullopt;
    const std::optional<election::NodeIncarnation> known = m_cluster.machine(host).view().master;
    const auto master = known ? m_cluster.indexOf(known->machine) : std::nullopt;
    if (!master || m_cluster.network().isCut(host, *master)
        || m_cluster.network().isCut(*master, host))
        return std::nullopt;
    return m_cluster.machine(*master).approve(asked);
}

void Administrator::obtain(
    const ApprovalAsked &asked, TrueTime deadline, const std::function<void(bool)> &then)
{
    const std::optional<Approval> approval = askMaster(asked);
    const election::Timing &timing = m_cluster.plan().timing;
    if (approval)
        m_cluster.say(*m_cluster.indexOf(asked.machine), "the master answers: " + approval->why);
    if (approval && approval->verdict == Approval::Verdict::Approved) {
        // The answer travels, unless the master asked itself.
        const bool isOwn = m_cluster.master() == m_cluster.indexOf(asked.machine);
        if (isOwn)
            then(true);
        else
            m_cluster.after(m_cluster.random().upTo(timing.rtt), [then] { then(true); });
    } else if ((approval && approval->verdict == Approval::Verdict::Refused)
        || m_cluster.now() >= deadline) {
        then(false);
    } else {
        m_cluster.after(
            timing.heartbeat / 4, [this, asked, deadline, then] { obtain(asked, deadline, then); });
    }
}

void Administrator::maintenanceOn(std::size_t host)
{
    obtain({ApprovalAsked::Command::Maintenance, m_cluster.machine(host).id()},
        m_cluster.now() + m_cluster.plan().timing.failoverWithin * 3,
        [this, host](bool isApproved) {
            if (isApproved)
                m_cluster.machine(host).setMaintenance(true);
        });
}

void Administrator::leave(std::size_t host)
{
    m_cluster.say(host, "clustd leave");
    Machine &machine = m_cluster.machine(host);
    if (machine.isWell()
        && election::isLastMachineInCluster(
            machine.view(), machine.id(), machine.configuration().size() == 1))
        return judgeLastMachine(host);
    m_isLeaving[host] = true;
    obtain({ApprovalAsked::Command::Leave, m_cluster.machine(host).id()},
        m_cluster.now() + m_cluster.plan().timing.failoverWithin * 2,
        [this, host](bool isApproved) {
            m_isLeaving[host] = isApproved;
            if (!isApproved)
                return;
            m_cluster.machine(host).setDeparting(true);
            finishLeaving(host);
        });
}

bool Administrator::leaveWithoutDaemon(std::size_t host)
{
    m_cluster.say(host, "clustd leave, while clustd is stopped");
    const Machine &machine = m_cluster.machine(host);
    const bool isLast
        = machine.file() && election::isLastMachineByStoredState(*machine.file(), machine.id());
    if (isLast)
        judgeLastMachine(host);
    return isLast;
}

/// The command would end the cluster and keep the service on @p host. The run goes on instead.
void Administrator::judgeLastMachine(std::size_t host)
{
    if (const auto master = m_cluster.master(); master && master != host)
        m_cluster.judge().report(1, m_cluster.now(),
            m_cluster.machine(host).id().value()
                + " keeps the service as the last machine, beside a master");
}

void Administrator::finishLeaving(std::size_t host)
{
    Machine &machine = m_cluster.machine(host);
    if (!machine.isDeparting()) { // It was cancelled.
        m_isLeaving[host] = false;
        return;
    }
    const auto approval = askMaster({ApprovalAsked::Command::Leave, machine.id(), true});
    if (!approval || !approval->isDone) {
        m_cluster.after(m_cluster.plan().timing.heartbeat, [this, host] { finishLeaving(host); });
        return;
    }
    m_cluster.say(host, "has left");
    m_isLeaving[host] = false;
    std::erase_if(m_configuration, [&](const auto &entry) { return entry.first == machine.id(); });
    machine.unplug();
    machine.eraseState(true);
    distribute();
}

void Administrator::adopt(std::size_t host)
{
    m_cluster.say(host, "clustd adopt");
    m_cluster.machine(host).adopt({m_cluster.machine(host).id()});
}

void Administrator::setSynchronous(bool isSynchronous)
{
    if (!m_rules)
        return;
    m_cluster.sayWorld(isSynchronous ? "synchronous: true" : "synchronous: false");
    m_rules->isSynchronous = isSynchronous;
    distribute();
}

void Administrator::setRole(std::size_t host, MachineRole role)
{
    m_cluster.say(host, "gets another role");
    for (auto &entry : m_configuration) {
        if (entry.first == m_cluster.machine(host).id())
            entry.second = role;
    }
    distribute();
}

void Administrator::putBackOldFile(std::size_t host, std::size_t forgotten, bool keepsSynchronous)
{
    Machine &machine = m_cluster.machine(host);
    m_cluster.say(host, "an old file is put back");
    MachineFile file = m_configuration;
    if (forgotten != host)
        std::erase_if(file,
            [&](const auto &entry) { return entry.first == m_cluster.machine(forgotten).id(); });
    machine.setFile(std::move(file));
    if (!keepsSynchronous && machine.keepsData())
        machine.setDataRules(election::DataRules{false, m_rules->candidateLagMax, kDataDirectory});
}

election::SharedVoterSet Administrator::newestSet() const
{
    election::SharedVoterSet newest;
    for (std::size_t host = 0; host < m_cluster.size(); ++host) {
        const auto &file = m_cluster.machine(host).file();
        if (file && (!newest || newest->epoch() < file->set->epoch()))
            newest = file->set;
    }
    return newest;
}

bool Administrator::isSettled() const
{
    const election::SharedVoterSet set = newestSet();
    const auto configured = std::size_t(std::ranges::count_if(
        m_configuration, [](const auto &entry) { return entry.second != MachineRole::Standby; }));
    const std::size_t voters = configured < 3 ? 1 : configured;
    const bool isSynchronous = m_rules && m_rules->isSynchronous && voters >= 3;
    if (!set || set->size() != voters || set->isSynchronous() != isSynchronous
        || !set->identity().isSettled)
        return false;
    return std::ranges::all_of(m_configuration, [&](const auto &entry) {
        const auto &file = m_cluster.machine(*m_cluster.indexOf(entry.first)).file();
        const election::Member *member = set->find(entry.first);
        const bool hasItsRole = voters == 1 || entry.second == MachineRole::Standby
            || (member && member->isWitness == (entry.second == MachineRole::Witness));
        return file && file->set->epoch() == set->epoch() && !file->commitment.isLearner
            && hasItsRole;
    });
}

} // namespace clustd::sim
