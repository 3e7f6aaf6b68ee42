#pragma once

#include "election/voter_set.h"
#include "util/result.h"

#include <QByteArray>
#include <QString>
#include <QUrl>

#include <optional>

/// Changes one entry of `cluster.machines` in the text of a configuration file, and leaves all
/// other lines unchanged. Thread: any; no I/O.
namespace clustd::config {

struct MachineEntry
{
    QString id;
    QUrl uri;
    /// The machine's role. If it is std::nullopt, withEntry() removes the machine.
    std::optional<election::MachineRole> role;

    friend bool operator==(const MachineEntry &, const MachineEntry &) = default;
};

/// Formats @p entry as YAML: "{uri: 'ws://10.0.0.3:3001', id: 'cm-3', role: witness}".
[[nodiscard]] QString formatMachineEntry(const MachineEntry &entry);

/// Returns the configuration text @p yaml with one machine added, updated or removed.
/// - If @p entry has a role, it replaces the machine's entry in `cluster.machines`. If the machine
///   is not listed, @p entry is appended.
/// - If @p entry has no role, the machine is removed from `cluster.machines` and `cluster.prefer`.
///
/// Entries are matched by id. An entry without an id is matched by address. If nothing needs to
/// change, @p yaml is returned as it is.
/// Errors: Refused, if the address belongs to another machine or the list cannot be edited line by
/// line.
[[nodiscard]] Result<QByteArray> withEntry(const QByteArray &yaml, const MachineEntry &entry);

/// Returns the role that `cluster.machines` in the configuration text @p yaml gives to the machine
/// @p id. Returns the default role, Voter, if no entry has that id.
[[nodiscard]] election::MachineRole listedRoleOf(const QByteArray &yaml, const QString &id);

} // namespace clustd::config
