// What an administrator's commands do to one machine, and what its election tells its database.

#include "sim/machine.h"
#include "sim/sim_cluster.h"

#include <utility>

namespace clustd::sim {

using namespace std::chrono_literals;

void Machine::unplug()
{
    powerOff();
    m_isUnplugged = true;
}

void Machine::plugIn()
{
    m_isUnplugged = false;
    powerOn();
}

void Machine::eraseState(bool hasLeft)
{
    loseFile();
    m_leftover.reset();
    if (hasLeft)
        m_leftover.emplace().hasLeft = true;
    m_settings.maintenance = m_settings.isDeparting = m_settings.isRestartDue = false;
}

void Machine::restoreBackup(bool isWholeDisk)
{
    m_cluster.say(m_index, "its data are restored from a backup");
    m_cluster.data()->restore(m_index, !isWholeDisk);
    if (isWholeDisk)
        loseFile();
}

void Machine::setDataRules(std::optional<election::DataRules> rules)
{
    m_settings.data = rules;
    if (m_daemon)
        callDaemon(0ns, [this] { tellPolicy(m_settings); });
}

void Machine::setReplicaRunning(bool isRunning)
{
    m_settings.isReplicaRunning = isRunning;
    if (m_daemon)
        callDaemon(0ns, [this] { tellPolicy(m_settings); });
}

void Machine::setDeparting(bool isDeparting)
{
    m_settings.isDeparting = isDeparting;
    m_cluster.say(m_index, isDeparting ? "begins to leave" : "stays after all");
    setMaintenance(isDeparting);
}

std::optional<election::Approval> Machine::approve(const election::ApprovalAsked &asked)
{
    m_approval.reset();
    if (isWell())
        step(asked);
    return std::exchange(m_approval, std::nullopt);
}

void Machine::planRestart()
{
    m_settings.isRestartDue = true;
    if (m_daemon)
        callDaemon(0ns, [this] { tellPolicy(m_settings); });
}

void Machine::updateDatabase()
{
    const election::Situation situation = m_daemon->situation();
    ReplicatedData &data = *m_cluster.data();
    data.follow(m_index, situation);
    if (!situation.mayRestart || !std::exchange(m_settings.isRestartDue, false))
        return;
    data.restart(m_index);
    callDaemon(0ns, [this] { tellPolicy(m_settings); });
}

} // namespace clustd::sim
