#pragma once

#include "arguments.h"
#include "runner/start_gate.h"

#include <optional>

/// G16: how other commands than `gate` operate the start gate. Thread: main.
namespace clustd::daemon {

/// Returns the gate that `clustd run` must operate for the configuration @p file, if any.
[[nodiscard]] std::optional<runner::StartGate::Setup> gateOfThisRun(
    const QString &file, const QByteArray &program);

/// Does nothing unless this process is the ExecStopPost= command of clustd's unit.
void closeGateOfEndedUnit();

/// Says how to start a unit by hand, if the instance that @p arguments select has start gates.
void noteClosedGate(const Arguments &arguments);

/// Opens the gate of a driver that is started by hand, for the lifetime of this object.
class TrialPermit
{
public:
    explicit TrialPermit(const drivers::DriverConfig &driver);
    ~TrialPermit();
    TrialPermit(const TrialPermit &) = delete;
    TrialPermit &operator=(const TrialPermit &) = delete;

private:
    QString m_createdPermit;
};

} // namespace clustd::daemon
