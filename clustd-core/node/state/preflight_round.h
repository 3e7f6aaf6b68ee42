#pragma once

#include "mastership/services.h"
#include "node/state/persistent_settings.h"

namespace clustd::node {

/// Tracks whether this machine's preflight checks have had a result since clustd started, or since
/// its last maintenance ended. Until then, the machine is unchecked (rule R13).
///
/// Thread: the cluster thread.
class PreflightRound
{
public:
    /// All references must outlive this object.
    PreflightRound(
        const PersistentSettings &settings, mastership::Services &services, const Clock &clock);

    /// Asks the runner to report when the checks that began with its start have results.
    void awaitFirstResults();
    /// Repeats the drivers' checks and returns true if a maintenance has ended since the last call.
    [[nodiscard]] bool repeatAfterMaintenance();
    void handleReport(const drivers::PreflightFinished &report);
    /// Stops waiting for the runner. A machine that starts the service needs no forecast.
    void cancel() { m_askedAt.reset(); }
    /// See PortPreflight::isPending().
    void setPortsPending(bool arePending) { m_arePortsPending = arePending; }

    /// Returns false during a maintenance, because the round begins only at its end.
    [[nodiscard]] bool isPending() const;

private:
    void ask(bool isRepeat);

    const PersistentSettings &m_settings;
    mastership::Services &m_services;
    const Clock &m_clock;
    /// Identifies the request that the runner has not answered yet.
    std::optional<Instant> m_askedAt;
    bool m_arePortsPending = false;
    bool m_wasInMaintenance;
};

} // namespace clustd::node
