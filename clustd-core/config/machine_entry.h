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
    /// The role of the machine, or nothing to remove its entry.
    std::optional<election::MachineRole> role;

    friend bool operator==(const MachineEntry &, const MachineEntry &) = default;
};

/// Formats @p entry as YAML: "{uri: 'ws://10.0.0.3:3001', id: 'cm-3', role: witness}".
[[nodiscard]] QString formatMachineEntry(const MachineEntry &entry);

/// Adds, replaces or removes one entry of `cluster.machines`, and returns the new text of the
/// configuration file. @p entry replaces the entry with the same id, or an entry that has the same
/// address and no id. If there is no such entry, @p entry is appended. If @p entry has no role, the
/// machine is removed from `cluster.machines` and `cluster.prefer` instead. If nothing needs to
/// change, the text is returned as it is.
/// Errors: Refused, if the address belongs to another machine or the list cannot be edited line by
/// line.
[[nodiscard]] Result<QByteArray> withEntry(const QByteArray &yaml, const MachineEntry &entry);

} // namespace clustd::config
