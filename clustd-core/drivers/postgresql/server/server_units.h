#pragma once

#include "drivers/postgresql/config/postgresql_settings.h"
#include "drivers/postgresql/files/data_directory.h"
#include "drivers/postgresql/server/unit_definition.h"

namespace clustd::drivers {

/// The systemd units that would run the server without clustd. They are learned from systemd,
/// except for Debian's clusters. If systemd does not answer, the unit is derived from the path.
///
/// While clustd runs the server, a drop-in claims each unit. It also records what systemd can no
/// longer tell once the unit is stopped and disabled.
///
/// Thread: any. Functions that ask systemd block, so a running driver must not use them.
class ServerUnits
{
public:
    explicit ServerUnits(const PostgresqlSettings &settings);

    /// The unit that a distribution's package has for this path; empty if there is none. It does
    /// not ask systemd.
    [[nodiscard]] const QString &packagedUnit() const { return m_packagedUnit; }
    /// The unit with which to start the server, even a disabled one; empty if there is none.
    [[nodiscard]] QString findUnit() const;
    /// The units that start the server at boot.
    [[nodiscard]] QStringList findEnabledUnits() const;
    /// Whether the packaged unit or a claimed one is enabled. It does not ask systemd.
    [[nodiscard]] bool isKnownUnitEnabled() const;

    /// Keeps the units from restarting the server and from removing their runtime directories.
    /// Errors: System.
    [[nodiscard]] Result<void> claim() const;
    void release() const;
    /// The modes, by path, of the claimed units' runtime directories. It does not ask systemd.
    [[nodiscard]] QMap<QString, mode_t> runtimeDirectories() const;

private:
    enum class Search { LikelyUnits, AllUnits };

    /// Returns the server's units, a running one first; std::nullopt if systemd cannot tell.
    [[nodiscard]] std::optional<QList<UnitDefinition>> askSystemd(Search search) const;
    [[nodiscard]] QStringList listClaimedUnits() const;
    [[nodiscard]] QStringList listKnownEnabledUnits() const;

    DataDirectory m_directory;
    bool m_isDebianCluster;
    QString m_packagedUnit;
};

} // namespace clustd::drivers
