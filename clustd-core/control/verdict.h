#pragma once

#include "control/control_api.h"

namespace clustd::control {

/// The answer to 'is it all right?', the best first.
enum class Verdict {
    Ok,
    Degraded, ///< Served, but an alarm stands, a machine is missing or unhealthy, or none more may
              ///< fail
    Paused, ///< Served, but nothing is done by itself
    Starting, ///< There is a master whose drivers have not all started
    NotServed, ///< The service does not work on the master at this moment
    NoQuorum, ///< The master shown is out of date: no majority of the voters is heard
    NoMaster ///< Or it cannot be reached from here
};

/// The verdict of diagnose().
/// Degraded and NotServed may rest on ClusterStatus::hearsay, without a `master`. Thread: any.
[[nodiscard]] Verdict verdictOf(const ClusterStatus &status);
/// The cluster's master stops what it served, in order or by force; false where there is none.
[[nodiscard]] bool isStopping(const ClusterStatus &status);
/// Whoever says so cannot reach the master that it knows: it is gone, or only the way to it is.
[[nodiscard]] bool isMasterLost(const ClusterStatus &status);
/// The machine that says so is master, its drivers have started, and its lease holds now.
[[nodiscard]] bool isActiveMaster(const ClusterStatus &status);
/// The machine that says so knows no master, but those that it does not reach may have one.
[[nodiscard]] bool isCutOff(const ClusterStatus &status);
/// "cm-1 and cm-2 do not hear each other"; empty without @p links.
[[nodiscard]] QString brokenLinksText(const std::vector<LinkRow> &links);
/// Always true in a naive election, which needs none.
[[nodiscard]] bool hasQuorum(const ClusterStatus &status);

/// R9: returns why a command must not take a machine away now, with the remedy, or an empty string.
[[nodiscard]] QString redundancyRefusal(const ClusterStatus &status);

/// U1: the master has suspended the service.
[[nodiscard]] bool isSuspended(const ClusterStatus &status);
/// The alarm gives advice for the future, and the cluster works as it should.
[[nodiscard]] bool isAdvisory(const AlarmRow &alarm);

} // namespace clustd::control
