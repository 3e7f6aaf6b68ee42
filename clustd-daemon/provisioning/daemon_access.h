#pragma once

#include "control/control_client.h"

#include <QUrl>

#include <chrono>

namespace clustd::provisioning {

/// The interface through which provisioning reaches the daemon of this host. The commands implement
/// it with the real daemon, and tests with a scripted one. Thread: main; all functions block.
class DaemonAccess
{
public:
    using Answer = control::ControlClient::Answer;
    static constexpr std::chrono::milliseconds kUsualTimeout{8000};

    DaemonAccess() = default;
    virtual ~DaemonAccess() = default;
    Q_DISABLE_COPY_MOVE(DaemonAccess)

    /// Whether a clustd runs here for the configuration, even if it does not answer.
    [[nodiscard]] virtual bool isRunning() = 0;
    /// @param machine the address of another machine's daemon; empty for the one of this host
    [[nodiscard]] virtual Answer send(const QUrl &machine, const QString &method,
        const QCborMap &params, std::chrono::milliseconds timeout)
        = 0;
    /// Stops a clustd that was not started by systemd, and waits for it to exit. Errors: System.
    [[nodiscard]] virtual Result<void> stop() = 0;

    /// Sends a request to the daemon of this host. Errors: as control::toError().
    [[nodiscard]] Result<QCborMap> request(const QString &method, const QCborMap &params = {},
        std::chrono::milliseconds timeout = kUsualTimeout);
    [[nodiscard]] Result<control::ClusterStatus> status(const QUrl &machine = {});
};

/// Converts the CBOR array @p value to a list of strings.
[[nodiscard]] QStringList textsIn(const QCborValue &value);

/// Returns the configuration keys that change, from a reply to `reload` or to a check of `apply`.
[[nodiscard]] QStringList changedKeysIn(const QCborMap &reply);

} // namespace clustd::provisioning
