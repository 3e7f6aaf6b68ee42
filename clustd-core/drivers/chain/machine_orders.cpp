// The part of MachineDrivers that carries out a DriverOrder.

#include "drivers/chain/machine_drivers.h"

#include <algorithm>
#include <utility>

namespace clustd::drivers {

void MachineDrivers::tell(const DriverOrder &order)
{
    std::visit([this](const auto &command) { handle(command); }, order);
}

void MachineDrivers::sendToDrivers(const DriverOrder &order)
{
    for (const std::unique_ptr<ManagedDriver> &managed : m_list.all())
        managed->driver().take(order);
}

void MachineDrivers::handle(const Topology &topology)
{
    m_knownMaster = topology.master;
    for (const std::unique_ptr<ManagedDriver> &driver : m_list.all())
        updateKnownMaster(*driver);
    if (topology.host.isEmpty() && !topology.master.isEmpty())
        return; // The cluster replicates no data.
    m_topology = topology;
    sendToDrivers(topology);
}

/// A driver with `run_on: others` runs only after this machine's own tenure has ended.
void MachineDrivers::updateKnownMaster(ManagedDriver &driver) const
{
    const bool isOutdated
        = driver.config().runOn == RunOn::Others && m_knownMaster == m_list.scope().node;
    driver.setKnownMaster(isOutdated ? QString() : m_knownMaster);
}

void MachineDrivers::handle(const CommitRule &rule)
{
    m_commitRule = rule;
    sendToDrivers(rule);
}

void MachineDrivers::handle(const AwaitElection &election)
{
    m_election = election;
    sendToDrivers(election);
    startOutsideRole(RunOn::Others);
}

void MachineDrivers::handle(const AwaitPreflight &request)
{
    m_preflightAskedAt = request.askedAt;
    for (const std::unique_ptr<ManagedDriver> &managed : m_list.all()) {
        if (request.isRepeat) {
            managed->preflightCommand().repeat();
            managed->driver().repeatPreflight();
        }
    }
    m_rowsTimer.start(0);
}

void MachineDrivers::reportFinishedPreflight()
{
    const auto isPending = [](const std::unique_ptr<ManagedDriver> &managed) {
        return managed->preflightCommand().isPending() || managed->driver().isPreflightPending();
    };
    if (m_preflightAskedAt && std::ranges::none_of(m_list.all(), isPending))
        Q_EMIT said(PreflightFinished{*std::exchange(m_preflightAskedAt, std::nullopt)});
}

void MachineDrivers::handle(const Pause &pause)
{
    if (std::exchange(m_pause, pause).isOn == pause.isOn)
        return;
    for (const std::unique_ptr<ManagedDriver> &managed : m_list.all())
        managed->driver().setPaused(pause.isOn);
    if (!pause.isOn)
        reassert();
}

void MachineDrivers::handle(const LetGo &)
{
    for (const std::unique_ptr<ManagedDriver> &managed : m_list.all())
        managed->letGo();
}

void MachineDrivers::handle(const ReadData &read)
{
    for (const std::unique_ptr<ManagedDriver> &managed : m_list.all()) {
        if (managed->isLeaving())
            continue; // D9: only the data of the driver that replaces this one count.
        managed->driver().readData([this, askedAt = read.askedAt](const DataCopy &copy) {
            say(DataReported{{{copy.token, copy.offset}, copy.isWhole, askedAt, copy.origin,
                copy.isReplicating, copy.generation, copy.history, copy.markedTenure}});
        });
    }
}

void MachineDrivers::handle(const PrepareStop &)
{
    const auto busy = std::make_shared<std::size_t>(m_list.all().size() + 1);
    const auto answer = [this, busy] {
        if (--*busy == 0)
            Q_EMIT said(ReadyToStop{});
    };
    for (const std::unique_ptr<ManagedDriver> &driver : m_list.all())
        driver->driver().prepareStop(answer);
    checkMountUse(answer);
}

void MachineDrivers::handle(const TolerateRejection &tolerate)
{
    for (const std::unique_ptr<ManagedDriver> &managed : m_list.all()) {
        if (managed->name() == tolerate.driver)
            managed->tolerateRejection(tolerate.status);
    }
}

} // namespace clustd::drivers
