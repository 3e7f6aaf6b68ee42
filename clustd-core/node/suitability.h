#pragma once

#include "mastership/policy_events.h"
#include "mastership/services.h"
#include "node/kept_settings.h"
#include "node/own_machine.h"

namespace clustd::node {

/// How suited this machine is for the role: by its file, by people's orders, by its own past and by
/// its data. Thread: the cluster thread.
class Suitability
{
public:
    /// All outlive this.
    Suitability(
        const OwnMachine &self, const KeptSettings &settings, const mastership::Services &services)
        : m_self(self)
        , m_settings(settings)
        , m_services(services)
    {
    }

    /// To be told to the policy of the role, whenever something of it may have changed.
    [[nodiscard]] mastership::RoleSettings now() const;
    [[nodiscard]] std::int64_t priority() const;
    /// Whatever the file says of it (`cluster.avoid`). True: that is news.
    bool setLast(bool isLastChoice);
    /// D9. True: that is news.
    bool setDataDue(bool isDue);
    /// J6. Returns whether the value has changed, as does the next.
    bool setRestartDue(bool isDue);
    /// J1: whether the voter set makes replication synchronous.
    bool setSynchronous(bool isSynchronous);
    /// D6, by a person's word.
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
