#pragma once

#include "drivers/checks/address_check.h"
#include "drivers/checks/service_check.h"
#include "drivers/processes/command_run.h"

#include <QObject>

namespace clustd::drivers {

/// Runs a ServiceCheck once, to find out whether the service works.
///
/// While a killed run of the same command hangs in the kernel, the check fails without running
/// (G11).
///
/// Thread: the driver chain's thread. Owner: QObject parent.
/// Errors: the Outcome reports every failure. The callback is called exactly once, from the event
/// loop.
class ServiceProbe : public QObject
{
    Q_OBJECT
public:
    explicit ServiceProbe(QObject *parent = nullptr);

    /// Starts the check. If an earlier check is still running, it is dropped without calling its
    /// callback.
    /// @param spec the process settings for a check command. The command line comes from the check.
    void start(const ServiceCheck &check, ChildSpec spec, Duration timeout, Driver::Done done);

    /// Aborts the running check, if any. Its callback receives a failure.
    void cutShort();

    /// The exit code of the last command; -1 if it did not run or did not exit by itself.
    [[nodiscard]] int exitCode() const { return m_exitCode; }

Q_SIGNALS:
    void commandStarted(pid_t session);
    void commandEnded(pid_t session);
    /// Emitted for each line that the check command prints.
    void output(const QString &line);

private:
    void runCommand(const ChildSpec &spec, Duration timeout);

    AddressCheck m_addressCheck;
    PendingAction m_action;
    CommandRun *m_runningCommand = nullptr;
    int m_exitCode = -1;
};

} // namespace clustd::drivers
