#pragma once

#include "control/alarm_message.h"
#include "drivers/contract/driver_config.h"
#include "node/health/port_observer.h"

#include <QDateTime>

/// One round of comparing the service's ports on the master and on a follower (rule R13).
/// Thread: a worker; the functions block.
namespace clustd::node {

struct SurveyedMachine
{
    QString id;
    QString host;
    QStringList workingDrivers = {};
};

struct PortSurveyPlan
{
    QString cluster;
    std::vector<drivers::DriverConfig> drivers;
    SurveyedMachine self;
    /// On the master, these are the followers. On a follower, this is only the master.
    std::vector<SurveyedMachine> others = {};
    std::vector<PortRow> masterPorts = {}; ///< What a follower has heard from the master.
    QDateTime now = QDateTime::currentDateTimeUtc();
};

struct PortSurvey
{
    std::vector<PortRow> ports; ///< The master's result.
    QList<control::AlarmMessage>
        faults; ///< Why this follower would fail clients, with the remedies.
    QList<control::AlarmMessage> warnings;
    QDateTime nextExpiry; ///< When a warning will become a fault; invalid if there is none.
};

/// Lists the service's ports. Those of a service that runs everywhere are tried on each follower.
[[nodiscard]] PortSurvey surveyPortsAsMaster(const PortSurveyPlan &plan, PortObserver &observer);
[[nodiscard]] PortSurvey surveyPortsAsFollower(const PortSurveyPlan &plan, PortObserver &observer);

/// Returns true if the ports of @p driver are compared at all.
[[nodiscard]] bool isPortSurveyed(const drivers::DriverConfig &driver);

} // namespace clustd::node
