#pragma once

#include "util/result.h"

#include <QStringList>

namespace clustd::drivers {

/// The data that a replicated service keeps on this machine, as `init`, `invite`, `join` and
/// `leave` see them. The service may or may not be running.
///
/// Thread: the main thread of a command. The functions may block.
class LocalData
{
public:
    LocalData() = default;
    LocalData(const LocalData &) = delete;
    LocalData &operator=(const LocalData &) = delete;
    virtual ~LocalData() = default;

    /// The name for messages, such as "15/main" or the data directory.
    [[nodiscard]] virtual QString name() const = 0;
    /// The TCP port from which replicas copy the data. `join` checks that it is open.
    [[nodiscard]] virtual quint16 port() const = 0;
    /// Whether a user has stored anything here. If so, `join` requires --replace-data.
    [[nodiscard]] virtual bool hasUserData() const = 0;
    /// Records durably whether the driver must set these data aside and copy the master's.
    virtual void setReplacementRequested(bool isRequested) const = 0;

    /// The file with the rules for client access, if replication may not copy that file.
    [[nodiscard]] virtual QString accessFileName() const { return {}; }
    /// The access rules that a joining machine needs, one line each.
    [[nodiscard]] virtual QStringList accessRules() const { return {}; }
    /// Returns those of the inviting machine's rules that this machine lacks.
    [[nodiscard]] virtual QStringList missingAccessRules(const QStringList & /*rules*/) const
    {
        return {};
    }
    /// Adds the rules that missingAccessRules() returns. Errors: System.
    [[nodiscard]] virtual Result<void> addAccessRules(const QStringList & /*rules*/) const
    {
        return {};
    }
};

} // namespace clustd::drivers
