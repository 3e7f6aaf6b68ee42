#pragma once

#include "util/descriptor.h"
#include "util/instant.h"
#include "util/result.h"

#include <QByteArray>

#include <optional>

namespace clustd::daemon {

/// What an upgrade has installed, and how much of it runs already. The daemon is exchanged at once,
/// under the running services. Guard and runner hold what runs here, so they follow when this
/// machine has not been master for a while: then the whole program begins anew, as the same
/// process.
///
/// Thread: the runner's main one. Owner: the runner.
class Renewal
{
public:
    /// Exit code of the runner by which the guard's process begins anew (beginAnew()).
    static constexpr int kBeginAnew = 100;
    /// After the role has gone, the machine is the reserve of who took it.
    static constexpr Duration kAfterRole = std::chrono::seconds(60);
    static constexpr Duration kTrial = std::chrono::seconds(60);

    /// @param installed where this program was started from
    explicit Renewal(QByteArray installed);

    /// What is installed now is to run. Errors: System, and nothing changes.
    [[nodiscard]] Result<void> order(Instant now);
    /// What the next daemon is.
    [[nodiscard]] const QByteArray &program() const { return m_program; }
    /// The new daemon has not proven itself yet: if it ends, what ran before goes on.
    [[nodiscard]] bool isOnTrial(Instant now) const
    {
        return m_triedSince && now - *m_triedSince < kTrial;
    }
    void fallBack();

    /// Everything is to begin anew now. @param isMaster something runs here under the lease
    [[nodiscard]] bool isDue(bool isMaster, Instant now);

    /// In the daemon: returns true if it was started by order(), so that guard and runner are
    /// older.
    [[nodiscard]] static bool isPending();
    /// Where the program of this process lies, for whoever replaces it later.
    [[nodiscard]] static QByteArray installedProgram();
    /// In the guard's process, when the guard has ended: @p installed takes its place, with the
    /// same number and arguments. Returns only if it cannot.
    static void beginAnew(const QByteArray &installed, char **argv);

private:
    QByteArray m_installed;
    QByteArray m_program;
    Descriptor m_file; ///< Of m_program, so that a later upgrade does not change it
    std::optional<Instant> m_triedSince;
    bool m_isWanted = false; ///< Guard and runner are older than what is installed
    std::optional<Instant> m_idleSince;
};

} // namespace clustd::daemon
