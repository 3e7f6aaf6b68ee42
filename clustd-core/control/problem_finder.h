#pragma once

#include "control/alarm_table.h"
#include "control/diagnosis.h"

#include <QCoreApplication>

namespace clustd::control {

/// The rules behind diagnose(). outage_problems.cpp explains why the service is down, and
/// machine_problems.cpp has the other rules.
class ProblemFinder
{
    Q_DECLARE_TR_FUNCTIONS(clustd::control::ProblemFinder)
public:
    /// Returns all problems, the worst first.
    /// @param availability the verdict on the service alone, which is never Degraded
    [[nodiscard]] static std::vector<Problem> find(
        const ClusterStatus &status, Verdict availability);

private:
    explicit ProblemFinder(const ClusterStatus &status)
        : m_status(status)
    {
    }
    void add(Problem::Level level, const QString &code, const QStringList &machines,
        const QString &cause, const QString &remedy);

    void addOutage(Verdict availability);
    void addLostQuorum();
    void addMissingMaster();
    void addWaitAfterShutdown(const NodeRow &waiting);
    void addFailedService();
    void addClientOutage(const OutageRow &outage);
    void addTransition(Problem::Level level);
    [[nodiscard]] QString electionRemedy() const;
    /// Puts @p cure before the remedy of the problem that was added last.
    void prependCure(const QString &cure);

    void addAlarms(AlarmRank rank);
    void addUnreachableMachines();
    void addBrokenLinks();
    void addSlowLinks();
    /// Adds a problem and returns true if the failing drivers of @p node are all checks that have
    /// never passed there.
    [[nodiscard]] bool addAwaitedFirstPass(
        Problem::Level level, const QString &code, const NodeRow &node);
    void addUnhealthyMachines();
    /// Adds the failed starts that have @p level. They are advice while another successor remains.
    void addFailedStarts(Problem::Level level);
    void addVersionMismatch();
    void addPendingUpgrade();
    /// Returns true if the primary may commit alone (D4, D16).
    [[nodiscard]] bool addSingleCopy();
    void addSurplusWitness();
    void addLostRedundancy();
    /// Returns what to do about the temporary maintenance of @p node.
    /// @param isNeeded the service is down, and the machine might restore it
    [[nodiscard]] static QString maintenanceRemedy(const NodeRow &node, bool isNeeded);
    void addBlockingMaintenance(const NodeRow &node);
    void addMissingSuccessor();
    void addRemainingWeaknesses(bool isServed);
    /// Returns why @p node cannot become master, or an empty string if its row shows no reason.
    [[nodiscard]] static QString obstacleOf(const NodeRow &node);

    /// Returns the names of the machines that pass @p test.
    template <typename Test> [[nodiscard]] QStringList machinesWhere(Test test) const
    {
        QStringList names;
        for (const NodeRow &node : m_status.nodes) {
            if (test(node))
                names << node.name();
        }
        return names;
    }

    const ClusterStatus &m_status;
    std::vector<Problem> m_problems;
};

} // namespace clustd::control
