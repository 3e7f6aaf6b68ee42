#pragma once

#include "config/config_loader.h"
#include "drivers/contract/unstated_risk.h"

#include <vector>

/// The known risks about which a configuration makes no choice. They are warnings, so that an
/// existing cluster keeps running. Only a new cluster's first start (R17) and a change that
/// introduces one are refused. Thread: any.
namespace clustd::config {

struct DriverRisk
{
    std::size_t index = 0; ///< Of the driver in Config::drivers.
    QString driverName;
    drivers::UnstatedRisk risk;
};

[[nodiscard]] std::vector<DriverRisk> unstatedRisks(const Config &config);
[[nodiscard]] QStringList idsOf(const std::vector<DriverRisk> &risks);

void warnOfUnstatedRisks(
    const Config &config, const yaml::LineMap &lines, yaml::Findings &findings);

/// Turns those warnings into faults, after which @p loaded has no configuration.
/// @param existing the ids of the risks that the cluster already has; they remain warnings
void refuseUnstatedRisks(Loaded &loaded, const QStringList &existing = {});

} // namespace clustd::config
