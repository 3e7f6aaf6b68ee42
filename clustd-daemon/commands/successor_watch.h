#pragma once

#include "commands/control_session.h"

#include <QDeadlineTimer>

#include <optional>

namespace clustd::daemon {

/// Returns whether there is no master, and there can be none while @p id is in maintenance.
[[nodiscard]] bool isLastCandidate(const QString &id, const control::ClusterStatus &status);

/// Watches until a master that has accepted maintenance has a successor that keeps serving.
/// Thread: main; the functions block.
class SuccessorWatch
{
public:
    /// @param session must outlive this object
    /// @param since the number of the last event before the request
    /// @param isTimed whether the maintenance ends by itself, which it may do after the move
    SuccessorWatch(ControlSession &session, QString id, qint64 since, bool isTimed);

    /// Reads the status once, and returns true if the watch is over.
    [[nodiscard]] bool poll();
    /// Returns the successor. If the service has failed there, ends the maintenance and waits for
    /// the service to return. Call it after poll() has returned true, or after a signal.
    [[nodiscard]] Result<QString> conclude();

private:
    [[nodiscard]] bool isStranded() const;

    ControlSession &m_session;
    const QString m_id;
    qint64 m_since;
    const bool m_isTimed;
    Result<control::ClusterStatus> m_status = control::ClusterStatus();
    std::optional<QString> m_endReason;
    QDeadlineTimer m_timeout;
    QDeadlineTimer m_proof{QDeadlineTimer::Forever}; ///< It runs while a successor serves.
    QDeadlineTimer m_vacancy{QDeadlineTimer::Forever}; ///< It runs while isLastCandidate() holds.
    std::uint64_t m_watchedTerm = 0;
    bool m_isProven = false;
    bool m_isOver = false;
};

} // namespace clustd::daemon
