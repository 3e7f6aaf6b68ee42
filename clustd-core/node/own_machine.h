#pragma once

#include "config/config.h"
#include "node/missed_apply.h"
#include "util/clock.h"

#include <QMap>
#include <QString>

namespace clustd::node {

/// The driver whose service replicates its data itself; null: there is none.
[[nodiscard]] const drivers::DriverConfig *dataDriverOf(
    const std::vector<drivers::DriverConfig> &drivers);
/// See election::DataRules::place.
[[nodiscard]] std::uint64_t dataPlaceOf(const drivers::DriverConfig &driver);

/// What all parts know of their own machine. Owner: Node, which alone changes it.
struct OwnMachine
{
    config::Config
        config; ///< In force: of what a reload has changed, only what takes effect at once
    Incarnation incarnation;
    const Clock &clock;
    QString version;
    Instant startedAt{}; ///< V3 counts from here
    bool advise = false; ///< Runs no driver and logs what it would do
    bool hasServiceManager = false; ///< It runs `clustd fence` if guard and fencer are gone
    QMap<QString, QString> instances; ///< As control::ClusterStatus has them
    std::optional<Revision> revision = {}; ///< With age 0; nothing: not known yet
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
