#pragma once

#include "util/result.h"

#include <QByteArray>
#include <QList>

#include <sys/types.h>

namespace clustd::drivers {

/// Keeps the processes of a suspended unit frozen, whatever systemd does (rule G10).
///
/// systemd thaws a unit's control group in order to reload or stop the unit. The processes
/// therefore wait in a child group that is frozen in its own right. systemd still counts them as
/// the unit's, and SIGKILL still reaches them.
///
/// Thread: the driver chain's. Errors: System.
class FrozenUnit
{
public:
    /// @param unitGroup the directory of the unit's control group, which must be frozen already
    explicit FrozenUnit(const QByteArray &unitGroup);

    /// Moves the processes into the child group.
    [[nodiscard]] Result<void> hold();
    /// Fails if a process has ended, because systemd may then start the unit again.
    [[nodiscard]] Result<void> verify() const;
    /// Moves the processes back. They stay frozen until the caller thaws the unit's group.
    void release() const;
    /// Sends SIGKILL to the processes, and to whatever systemd has started in the unit since.
    void kill() const;
    /// Thaws the unit's group, but not the processes. From version 256, systemd hangs if it starts
    /// a command in a frozen group.
    void admitCommands() const;

    /// The directory of the child group.
    [[nodiscard]] const QByteArray &directory() const { return m_childGroup; }

private:
    QByteArray m_unitGroup;
    QByteArray m_childGroup;
    qsizetype m_processCount = 0;
};

} // namespace clustd::drivers
