#pragma once

#include "node/state/setup.h"
#include "runner/remote/remote_services.h"
#include "runner/worker.h"

#include <QObject>
#include <QTimer>

#include <map>

namespace clustd::daemon {

/// Asks the runner process to read the configuration file, which the unprivileged daemon cannot
/// open. ConfigReader is its counterpart in the runner. This class never blocks on the runner, and
/// parses on a worker thread, so that the main thread keeps sending heartbeats.
///
/// Thread: the daemon's main thread. Owner: the daemon.
class RemoteConfig : public QObject
{
    Q_OBJECT
public:
    using HandoutHandler = std::function<void(const node::JoinConfig &)>;

    /// @param line the connection to the runner; it must outlive this object
    /// @param file the path of the configuration file, used only in messages
    RemoteConfig(runner::RunnerLine &line, QString file);

    /// Requests the configuration file from the runner, and calls `then` with the parsed result.
    /// Implements node::Setup::reread.
    /// @param isDryRun only validate the file; the result cannot be applied
    /// @param services the proxy for the runner's drivers. The runner may refuse to reload its
    /// drivers. FreshConfig::markAccepted stores that decision in this proxy.
    ///
    /// Errors: Config if the file is rejected. System if the reply is late or damaged.
    void read(bool isDryRun, runner::RemoteServices &services, node::FreshConfig::Handler then);
    /// Asks the runner for the configuration to send to the joining machine @p host. Calls `then`
    /// with the reply, or with an empty JoinConfig after a timeout.
    /// @param nonce the joining machine's nonce, which the runner signs to prevent replays
    void readFor(const config::Host &host, const QString &nonce, HandoutHandler then);

Q_SIGNALS:
    /// Emitted when certificate, password or token files were renewed in place.
    void filesRenewed(const clustd::config::Config &config);

private:
    void handleConfigRead(const runner::ConfigRead &answer);
    void handleConfigForJoiningHost(const runner::ConfigReadFor &answer);
    void handleFilesRenewed(const runner::FilesRenewed &renewed);
    void finishReadRequest(Instant requestedAt, const Result<node::FreshConfig> &result);

    struct PendingRead
    {
        Instant requestedAt;
        runner::RemoteServices *runnerServicesProxy = nullptr;
        node::FreshConfig::Handler resultHandler;
    };

    runner::RunnerLine &m_runnerConnection;
    const QString m_configFilePath;
    std::optional<PendingRead> m_pendingReadRequest;
    /// Pending readFor() requests, by the time of the request.
    std::map<Instant, std::pair<config::Host, HandoutHandler>> m_joinConfigRequestsByTime;
    QTimer m_readTimeoutTimer;
    Worker m_worker;
};

} // namespace clustd::daemon
