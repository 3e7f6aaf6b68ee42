#pragma once

#include "util/instant.h"

#include <QString>

#include <optional>

namespace clustd::daemon {

/// Tells every local user whether this machine is the active master, for `clustd is-master`.
///
/// The flag is a small file in the runtime directory that the runner maps into its memory. Other
/// users can only read it, and the runner takes no lock and no request from them. They can
/// therefore neither forge the answer nor delay the runner.
///
/// Thread: the runner's main thread. Owner: the runner.
class MasterFlag
{
public:
    MasterFlag() = default;
    ~MasterFlag();
    MasterFlag(const MasterFlag &) = delete;
    MasterFlag &operator=(const MasterFlag &) = delete;

    /// Creates the file, if there is a runtime directory. Call it once, with the state directory
    /// locked. A failure is logged, and the next two functions then do nothing.
    void open(const QString &configFile);
    /// @param until on the clock of clusterNow(); in the past unless this is the active master
    void setActiveUntil(Instant until);
    /// Records that the daemon has just sent a message.
    void recordSignOfLife();

    /// Returns whether the clustd of @p configFile is the active master, or nothing if it has no
    /// flag. A process that dies or hangs cannot clear its flag, so on the master this function
    /// blocks until the next sign of life or until the flag expires.
    [[nodiscard]] static std::optional<bool> query(const QString &configFile);

private:
    struct Page;

    Page *m_page = nullptr; ///< The mapping of the file.
    QString m_path;
};

} // namespace clustd::daemon
