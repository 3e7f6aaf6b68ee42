#pragma once

#include "control/alarm_message.h"
#include "mastership/policy_events.h"
#include "mastership/services.h"
#include "node/state/own_machine.h"
#include "node/state/persistent_settings.h"
#include "node/state/preflight_round.h"

namespace clustd::node {

/// Determines how suitable this machine is as master, from its configuration, operator requests,
/// its past failures and the state of its data. Each setter returns true if it changed the value.
/// Thread: the cluster thread.
class MasterSuitability
{
public:
    /// All references must outlive this object.
    MasterSuitability(const OwnMachine &self, const PersistentSettings &settings,
        const mastership::Services &services, const PreflightRound &preflightRound)
        : m_self(self)
        , m_settings(settings)
        , m_services(services)
        , m_preflightRound(preflightRound)
    {
    }

    /// Returns a snapshot of this machine's current role settings, such as its priority and
    /// maintenance state. The mastership policy uses them to decide whether this machine should be
    /// master. Pass it a new snapshot whenever a setting may have changed.
    [[nodiscard]] mastership::RoleSettings now() const;
    [[nodiscard]] std::int64_t priority() const;
    [[nodiscard]] bool isUnchecked() const
    {
        return !m_self.isWitness() && m_preflightRound.isPending();
    }
    /// Sets whether this machine is the last choice for master, which gives it the lowest priority.
    /// `cluster.avoid` lists other clustd instances. Pass true while this machine is master of one
    /// of them.
    bool setLast(bool isLastChoice);
    /// Sets whether a new election is due because a reload added a database or changed the data
    /// directory. Pass true once all machines with data have the new configuration. The master then
    /// steps down, because it was elected on the basis of the old data (rule D9).
    bool setDataDue(bool isDue);
    /// Sets whether the database server is waiting for its turn in a rolling restart (rule J6).
    bool setRestartDue(bool isDue);
    /// Sets whether replication is synchronous. The value comes from the committed voter set, not
    /// from the local configuration (rule J1).
    bool setSynchronous(bool isSynchronous);
    /// Sets what PortPreflight has found against this machine; empty if it has found nothing.
    bool setPortFault(const control::AlarmMessage &fault);
    /// See EtcdFleet::doubt().
    void setEtcdFault(const control::AlarmMessage &fault) { m_etcdFault = fault; }

private:
    /// Returns the first failed preflight test with its remedy, or an empty message (rule R13).
    [[nodiscard]] control::AlarmMessage doubt() const;

    const OwnMachine &m_self;
    const PersistentSettings &m_settings;
    const mastership::Services &m_services;
    const PreflightRound &m_preflightRound;
    bool m_hasLowestPriority = false;
    bool m_isElectionDueForNewDatabase = false;
    bool m_isDatabaseRestartPending = false;
    bool m_isSynchronous = false;
    control::AlarmMessage m_etcdFault;
    control::AlarmMessage m_portFault;
};

} // namespace clustd::node
