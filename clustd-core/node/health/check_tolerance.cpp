#include "node/health/check_tolerance.h"

#include "mastership/rejected_check.h"

#include <algorithm>

namespace clustd::node {

namespace {

drivers::CheckResult checkResultOf(
    const std::vector<control::DriverRow> &rows, const QString &driver)
{
    const auto row = std::ranges::find(rows, driver, &control::DriverRow::name);
    if (row == rows.end())
        return {};
    // An earlier release, or a check that is a command, reports only the driver's health.
    if (!row->check)
        return {.isPassing = row->isUp() && row->healthy};
    const control::CheckRow &check = *row->check;
    return {check.rejection, check.rejectedIn, check.passedIn, check.isPassing, check.isTolerated};
}

} // namespace

void updateCheckTolerance(const OwnMachine &self, const Peers &peers,
    const mastership::ElectionLoop &election, mastership::Services &services)
{
    const std::optional<NodeId> master = election.situation().master;
    const std::vector<control::DriverRow> rows = services.drivers();
    for (const drivers::DriverConfig &driver : self.config.drivers) {
        const drivers::CheckResult own = checkResultOf(rows, driver.name);
        if (!master || own.rejection == 0)
            continue;
        const auto resultOn = [&](const NodeId &machine) {
            const HeardPeer *peer = peers.find(machine);
            return peer ? checkResultOf(peer->detail.drivers, driver.name) : drivers::CheckResult();
        };
        std::vector<drivers::CheckResult> successors;
        for (const election::Successor &successor : election.succession()) {
            if (successor.lastRun != election::LastRun::CannotStart)
                successors.push_back(resultOn(successor.id));
        }
        // A pass proves the check right, even on a machine that cannot take over at present.
        for (const auto &peer : peers.all()) {
            if (peers.isUp(peer.first) && resultOn(peer.first).isPassing)
                successors.push_back(resultOn(peer.first));
        }
        const bool isTolerated = *master == self.nodeId()
            ? mastership::shouldMasterTolerate(
                own, successors, driver.runOn != drivers::RunOn::Master)
            : mastership::shouldFollowerTolerate(own, resultOn(*master));
        if (isTolerated != own.isTolerated)
            services.tell(drivers::TolerateRejection{driver.name, isTolerated ? own.rejection : 0});
    }
}

} // namespace clustd::node
