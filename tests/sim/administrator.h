#pragma once

#include "sim/sim_cluster.h"

#include <vector>

namespace clustd::sim {

/// Types `init`, `join`, `leave`, `apply` and `maintenance on` as the commands perform them. Hosts
/// that are not in the cluster are unplugged.
class Administrator
{
public:
    /// Runs `init` on the first host.
    /// @param rules the database in the configuration; nothing: the service keeps no data
    Administrator(SimCluster &cluster, std::optional<election::DataRules> rules);

    /// @param broughtToken the host has a database from another cluster, written under this token
    void join(std::size_t host, election::MachineRole role = election::MachineRole::Voter,
        std::optional<Term> broughtToken = {});
    /// Another host takes over name and address, and gets the configuration of @p inviter.
    void replace(std::size_t host, std::size_t inviter, std::optional<Term> broughtToken = {});
    /// Asks the master, and finishes in the background once that has approved.
    void leave(std::size_t host);
    /// Returns whether the command regards the host as the last machine. Otherwise it refuses.
    bool leaveWithoutDaemon(std::size_t host);
    /// Removes a machine from the configuration without `leave`, as for one that is dead.
    void forget(std::size_t host);
    void maintenanceOn(std::size_t host);
    void adopt(std::size_t host);
    /// Applies `synchronous` on all machines, each at its own time.
    void setSynchronous(bool isSynchronous);
    void setRole(std::size_t host, election::MachineRole role);
    /// A tool puts back a file that lacks @p forgotten and, if it is false, `synchronous`.
    void putBackOldFile(std::size_t host, std::size_t forgotten, bool keepsSynchronous);
    /// Gives every machine the current configuration.
    void applyAll();
    /// Calls @p then once the master has approved, and gives up after a refusal or at @p deadline.
    void obtain(const election::ApprovalAsked &asked, TrueTime deadline,
        const std::function<void(bool isApproved)> &then);

    [[nodiscard]] const MachineFile &configuration() const { return m_configuration; }
    [[nodiscard]] bool isMember(std::size_t host) const;
    [[nodiscard]] bool isLeaving(std::size_t host) const { return m_isLeaving[host]; }
    /// The newest voter set that any machine has stored.
    [[nodiscard]] election::SharedVoterSet newestSet() const;
    /// Whether the newest set is the one that the configuration asks for, all members have stored
    /// it, and none is a learner.
    [[nodiscard]] bool isSettled() const;

private:
    void install(std::size_t host, std::optional<Term> broughtToken);
    void apply(std::size_t host);
    void distribute();
    [[nodiscard]] std::optional<election::Approval> askMaster(const election::ApprovalAsked &asked);
    void finishLeaving(std::size_t host);
    void judgeLastMachine(std::size_t host);

    SimCluster &m_cluster;
    std::optional<election::DataRules> m_rules;
    MachineFile m_configuration;
    std::vector<bool> m_isLeaving;
};

} // namespace clustd::sim
