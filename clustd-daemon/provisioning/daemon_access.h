#pragma once

#include "control/control_client.h"
#include "control/request_limits.h"

#include <QUrl>

#include <chrono>

namespace clustd::provisioning {

/// The interface through which provisioning reaches the daemon of this host. The commands implement
/// it with the real daemon, and tests with a scripted one. Thread: main; all functions block.
class DaemonAccess
{
public:
    using Answer = control::ControlClient::Answer;
    static constexpr std::chrono::milliseconds kDefaultRequestTimeout{8000};
    /// The timeout for `leave` and `maintenance`, including the time to forward the request.
    static constexpr std::chrono::milliseconds kStepDownRequestTimeout
        = control::kStepDownWaitMax + std::chrono::seconds(5);

    DaemonAccess() = default;
    virtual ~DaemonAccess() = default;
    Q_DISABLE_COPY_MOVE(DaemonAccess)

    /// Returns whether a clustd process is running on this host for the configuration. The result
    /// is true even if that process does not answer requests.
    [[nodiscard]] virtual bool isRunning() = 0;
    /// Sends a request to a daemon and waits for the reply.
    /// @param machine The address of another machine's daemon, or an empty URL for the local
    /// daemon.
    [[nodiscard]] virtual Answer sendRequest(const QUrl &machine, const QString &method,
        const QCborMap &params, std::chrono::milliseconds timeout)
        = 0;
    /// Stops a clustd that was not started by systemd, and waits for it to exit. Errors: System.
    [[nodiscard]] virtual Result<void> stopDaemon() = 0;

    /// Sends a request to the daemon of this host and waits for the reply.
    /// Errors: Unreachable, Timeout, Forbidden, NoMaster, Refused, Internal.
    [[nodiscard]] Result<QCborMap> request(const QString &method, const QCborMap &params = {},
        std::chrono::milliseconds timeout = kDefaultRequestTimeout);
    [[nodiscard]] Result<control::ClusterStatus> status(const QUrl &machine = {});
};

/// Converts the CBOR array @p value to a list of strings.
[[nodiscard]] QStringList toStringListFromCbor(const QCborValue &value);

/// Extracts the list of changed configuration keys from a reply. The reply answers either a
/// `reload` request or the `check` step of `clustd apply`.
[[nodiscard]] QStringList changedKeysIn(const QCborMap &reply);

/// Returns why the latest maintenance of @p machine was ended, according to @p events, which is the
/// reply to an `events` request. Returns nothing if the events do not show that it has ended.
[[nodiscard]] std::optional<QString> maintenanceEndReason(
    const QCborMap &events, const QString &machine);

/// Returns the alarm by which @p machine reports that it cannot write a join or a departure into
/// its configuration file, or nullptr.
[[nodiscard]] const control::AlarmRow *findPendingAdmissionAlarm(
    const control::ClusterStatus &status, const QString &machine);

} // namespace clustd::provisioning
