#pragma once

#include "config/config.h"
#include "node/missed_apply.h"
#include "util/clock.h"

#include <QMap>
#include <QString>

namespace clustd::node {

/// Returns the driver whose service replicates its own data, or null if there is none.
[[nodiscard]] const drivers::DriverConfig *dataDriverOf(
    const std::vector<drivers::DriverConfig> &drivers);
/// Returns a hash that identifies the driver's data. See election::DataRules::place.
[[nodiscard]] std::uint64_t dataPlaceOf(const drivers::DriverConfig &driver);

/// The facts about this machine that all components share. Owner: Node, which alone changes them.
struct OwnMachine
{
    /// The configuration in effect. A reload updates only the keys that need no restart.
    config::Config config;
    Incarnation incarnation;
    const Clock &clock;
    QString version;
    /// The start of the daemon, and of the period in which it does not vote (V3: quiet start).
    Instant startedAt{};
    bool advise = false; ///< If true, the daemon runs no drivers and only logs what it would do.
    /// True if a service manager runs `clustd fence` when both the guard and the fencer have died.
    bool hasServiceManager = false;
    QMap<QString, QString> instances; ///< See control::ClusterStatus::instances.
    /// The configuration's revision as of `revisedAt`. Empty until it is known.
    std::optional<Revision> revision = {};
    Instant revisedAt{};

    [[nodiscard]] std::optional<Revision> revisionNow() const
    {
        return revision ? std::optional(revision->after(clock.now() - revisedAt)) : std::nullopt;
    }
    [[nodiscard]] const NodeId &nodeId() const { return config.cluster.id; }
    [[nodiscard]] QString id() const { return QString::fromStdString(nodeId().value()); }
    [[nodiscard]] bool isWitness() const
    {
        return config.cluster.role == election::MachineRole::Witness;
    }
    [[nodiscard]] const drivers::DriverConfig *dataDriver() const
    {
        return dataDriverOf(config.drivers);
    }
};

} // namespace clustd::node
