#pragma once

#include "drivers/checks/address_check.h"
#include "drivers/checks/service_check.h"
#include "drivers/processes/command_run.h"

#include <QObject>

namespace clustd::drivers {

/// Asks a ServiceCheck once whether the service works.
///
/// Thread: the chain's. Owner: QObject parent.
/// Errors: every way to fail is in the Outcome; done comes exactly once, from the event loop.
class ServiceProbe : public QObject
{
    Q_OBJECT
public:
    explicit ServiceProbe(QObject *parent = nullptr);

    /// One that is still running is forgotten, and its done with it.
    /// @param spec how a command is run; its words are those of @p check
    void start(const ServiceCheck &check, ChildSpec spec, Duration timeout, Driver::Done done);

    /// done comes with a failure. Without effect where none is running.
    void cutShort();

Q_SIGNALS:
    /// What a command prints.
    void output(const QString &line);

private:
    AddressCheck m_address;
    CommandRun *m_command = nullptr;
};

} // namespace clustd::drivers
