#pragma once

#include "election/voter_set.h"
#include "util/result.h"

#include <QByteArray>
#include <QString>
#include <QUrl>

#include <optional>

/// Changes one entry of `cluster.machines` in the text of a file, and leaves all other lines as
/// they are. Thread: any; no I/O.
namespace clustd::config {

struct MachineEntry
{
    QString id;
    QUrl uri;
    std::optional<election::MachineRole> role; ///< Nothing: it is to be no longer there

    friend bool operator==(const MachineEntry &, const MachineEntry &) = default;
};

/// "{uri: 'ws://10.0.0.3:3001', id: 'cm-3', role: witness}"
[[nodiscard]] QString entryText(const MachineEntry &entry);

/// @p yaml with @p entry in the place of the one with its id or address, else at the end; the very
/// same bytes where it says so already. A machine that is removed also leaves `cluster.prefer`.
/// Errors: Refused, where the address is another machine's,
/// or the list is written in a way that cannot be changed line by line.
[[nodiscard]] Result<QByteArray> withEntry(const QByteArray &yaml, const MachineEntry &entry);

} // namespace clustd::config
