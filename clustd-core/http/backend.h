#pragma once

#include "control/control_api.h"

#include <optional>
#include <vector>

namespace clustd::http {

/// What notify::PlannedWork has found.
struct PlannedWorkSummary
{
    QStringList machines; ///< Their maintenance goes as planned.
    QStringList unfinished; ///< Their update has stopped, or is overdue.
    bool explainsAll = false; ///< There is planned work, and nobody has to act on anything else.
};

/// What HTTP asks of the machine that it speaks for. Thread: the cluster thread.
class Backend
{
public:
    struct Events
    {
        std::vector<control::EventEntry> entries; ///< In the order of their numbers
        quint64 next = 0; ///< To be handed in as @p since to go on
    };

    virtual ~Backend() = default;

    [[nodiscard]] virtual control::ClusterStatus clusterStatus() const = 0;
    /// The links as this machine and the others see them.
    [[nodiscard]] virtual std::vector<control::LinkRow> clusterLinks() const = 0;
    [[nodiscard]] virtual PlannedWorkSummary plannedWork(
        const control::ClusterStatus &status) const = 0;
    /// The oldest events after number @p since, at most @p most; nothing: none of the past.
    [[nodiscard]] virtual Events eventsAfter(
        std::optional<quint64> since, std::size_t most) const = 0;
};

} // namespace clustd::http
