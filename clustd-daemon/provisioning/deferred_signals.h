#pragma once

#include <QtGlobal>

#include <array>
#include <csignal>

namespace clustd::provisioning {

/// Keeps ^C, a lost terminal, a closed pipe and SIGTERM from ending the process while it changes
/// the host. The signal is only recorded: short steps finish, and long waits end early.
///
/// Thread: main. Instances may be nested.
class DeferredSignals
{
public:
    DeferredSignals();
    /// Restores the previous handlers. A recorded signal is not raised again, so that the process
    /// exits normally and its exit code shows whether the command finished.
    ~DeferredSignals();
    Q_DISABLE_COPY_MOVE(DeferredSignals)

    /// Whether a signal has arrived since the outermost instance was created.
    [[nodiscard]] static bool isInterrupted();

private:
    static constexpr std::array kSignals{SIGINT, SIGHUP, SIGTERM, SIGQUIT, SIGPIPE};
    std::array<struct sigaction, kSignals.size()> m_previousActions{};
};

} // namespace clustd::provisioning
