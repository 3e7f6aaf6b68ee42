#pragma once

#include "mastership/policy_events.h"
#include "mastership/services.h"
#include "node/kept_settings.h"
#include "node/own_machine.h"

namespace clustd::node {

/// Determines how suitable this machine is as master, from its configuration, operator requests,
/// its past failures and the state of its data. Thread: the cluster thread.
class Suitability
{
public:
    /// All references must outlive this object.
    Suitability(
        const OwnMachine &self, const KeptSettings &settings, const mastership::Services &services)
        : m_self(self)
        , m_settings(settings)
        , m_services(services)
    {
    }

    /// Returns the current settings. Pass them to the mastership policy whenever one may have
    /// changed.
    [[nodiscard]] mastership::RoleSettings now() const;
    [[nodiscard]] std::int64_t priority() const;
    /// Gives this machine the lowest priority, overriding the configured one (`cluster.avoid`).
    /// Returns true if the value has changed, as do the other setters.
    bool setLast(bool isLastChoice);
    /// Sets whether all machines are configured with new data that should now take effect (D9).
    bool setDataDue(bool isDue);
    /// Sets whether the database server waits for its turn to restart (J6).
    bool setRestartDue(bool isDue);
    /// Sets whether the voter set makes replication synchronous (J1: committed state decides).
    bool setSynchronous(bool isSynchronous);
    /// Lets this machine campaign despite its replication lag until @p until, because an operator
    /// has accepted the data loss (D6).
    void acceptLoss(Instant until) { m_lossAcceptedUntil = until; }

private:
    const OwnMachine &m_self;
    const KeptSettings &m_settings;
    const mastership::Services &m_services;
    bool m_isLastChoice = false;
    bool m_isDataDue = false;
    bool m_isRestartDue = false;
    bool m_isSynchronous = false;
    Instant m_lossAcceptedUntil = Instant::min();
};

} // namespace clustd::node
