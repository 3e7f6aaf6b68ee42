#pragma once

#include "config/config.h"
#include "config/unstated_risks.h"
#include "files/digest_row.h"
#include "node/state/missed_apply.h"
#include "util/clock.h"

#include <QMap>
#include <QString>

namespace clustd::node {

/// Returns the driver whose service replicates its own data, or null if there is none.
[[nodiscard]] const drivers::DriverConfig *findReplicatedDataDriver(
    const std::vector<drivers::DriverConfig> &drivers);
/// Returns a hash of the driver's type and data directory. The hash changes when a reload points
/// the driver to a different database.
[[nodiscard]] std::uint64_t dataDirectoryHash(const drivers::DriverConfig &driver);

/// The configuration and identity of this machine, which all components share. Owner: Node; no
/// other class changes them.
struct OwnMachine
{
    /// The configuration in effect. A reload updates only the keys that need no restart.
    config::Config config;
    Incarnation incarnation;
    const Clock &clock;
    QString version;
    /// The time at which the daemon started. The daemon does not vote for a short period after that
    /// time (rule V3).
    Instant startedAt{};
    bool advise = false; ///< If true, the daemon runs no drivers and only logs what it would do.
    /// True if a service manager such as systemd runs `clustd fence` as a last resort, in case both
    /// the guard and the fencer have died.
    bool hasServiceManager = false;
    /// The other clustd instances on this machine, which manage other services. Maps each
    /// instance's name to its address.
    QMap<QString, QString> instances;
    /// Describes the last change of the configuration; empty until the runner has reported it. Read
    /// it through currentConfigRevision(), which fills in `ageMs`, the time since the change.
    std::optional<Revision> revision = {};
    Instant revisedAt{}; ///< The time at which the configuration last changed.
    bool isUpgradePending = false; ///< See Setup.
    std::vector<files::DigestRow> fileDigests = {};
    /// Those of the last accepted configuration, whose drivers may not be in effect yet.
    std::vector<config::DriverRisk> unstatedRisks = {};
    bool isHostShuttingDown = false; ///< The request `shut_down` has announced that.

    [[nodiscard]] std::optional<Revision> currentConfigRevision() const
    {
        return revision ? std::optional(revision->withAgeIncreasedBy(clock.now() - revisedAt))
                        : std::nullopt;
    }
    [[nodiscard]] const NodeId &nodeId() const { return config.cluster.id; }
    [[nodiscard]] QString id() const { return QString::fromStdString(nodeId().value()); }
    [[nodiscard]] bool isWitness() const
    {
        return config.cluster.role == election::MachineRole::Witness;
    }
    [[nodiscard]] const drivers::DriverConfig *dataDriver() const
    {
        return findReplicatedDataDriver(config.drivers);
    }
};

} // namespace clustd::node
