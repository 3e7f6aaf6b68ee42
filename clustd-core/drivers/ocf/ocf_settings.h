#pragma once

#include "drivers/contract/driver_type.h"
#include "drivers/exec/exec_settings.h"
#include "drivers/ocf/ocf_agent.h"
#include "yaml/section.h"

namespace clustd::drivers {

/// The keys of `type: ocf`, as the commands that they come to.
struct OcfSettings
{
    OcfAgent agent;
    Environment parameters; ///< As OCF_RESKEY_...; also in the commands' environment
    QString checkLevel; ///< OCF_CHECK_LEVEL for the recurring monitor; empty if it is not set.
    bool isPromotable = false;
    bool acceptsStaleReplica = false;
    ExecSettings commands;
    Advice advice; ///< The agent's

    friend bool operator==(const OcfSettings &, const OcfSettings &) = default;
};

/// What is wrong with one parameter.
struct OcfParameterFault
{
    QString name;
    QString what;
    QString remedy;
};
/// Unknown ones, those that are needed and lack, and what is no number.
/// @param given as OcfSettings::parameters
[[nodiscard]] std::vector<OcfParameterFault> parameterFaults(
    const OcfMetadata &metadata, const Environment &given);

/// Runs nothing: the daemon reads its file while it holds a lease.
[[nodiscard]] OcfSettings readOcf(const yaml::Section &driver, yaml::Reading &reading);

} // namespace clustd::drivers
