#include "control/client_outage.h"

#include "control/problem_finder.h"
#include "control/successors.h"

namespace clustd::control {

void ProblemFinder::addClientOutage(const OutageRow &outage)
{
    const QString master
        = m_status.hearsay ? m_status.hearsay->master : m_status.master.value_or(QString());
    if (outage.code == kCommitsBlockedCode) {
        add(Problem::Level::Critical, outage.code, {master},
            tr("commits on %1 are blocked, because too few replicas confirm them").arg(master),
            tr("check that the replicas are running, and that they can reach the database's port "
               "on %1")
                .arg(master));
        return;
    }
    if (!outage.driver.isEmpty()) {
        add(Problem::Level::Critical, outage.code, {master},
            tr("the driver %1 has not pointed clients to %2").arg(outage.driver, master),
            tr("restore the access of %1 to the provider, or move the service with 'clustd "
               "switchover'")
                .arg(master));
    } else {
        add(Problem::Level::Critical, outage.code, {master},
            tr("the virtual IP %1 on %2 no longer answers").arg(outage.address, master),
            (m_status.paused || m_status.canLose == 0
                    ? tr("check the firewall of %1 and its link to the clients' network. If "
                         "clients can still connect, set 'ports' in the vip driver")
                    : tr("check the firewall of %1 and its link to the clients' network, or move "
                         "the service with 'clustd switchover'. If clients can still connect, set "
                         "'ports' in the vip driver"))
                .arg(master));
    }
    const NodeRow *successor = findSuccessorInMaintenance(m_status);
    if (successor != nullptr && !hasUntriedSuccessor(m_status))
        prependCure(isTurn(successor->maintenanceKind)
                ? maintenanceRemedy(*successor, true)
                : tr("run 'clustd maintenance off %1' and 'clustd switchover --to %1' if that "
                     "machine is ready for use")
                      .arg(successor->id));
}

} // namespace clustd::control
