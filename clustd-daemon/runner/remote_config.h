#pragma once

#include "node/setup.h"
#include "runner/remote/remote_services.h"
#include "runner/worker.h"

#include <QObject>
#include <QTimer>

namespace clustd::daemon {

/// The daemon's side of a reload; ConfigReader is the runner's. It never waits for the runner, and
/// parses on a worker thread, so that the main thread keeps sending heartbeats.
///
/// Thread: the daemon's main thread. Owner: the daemon.
class RemoteConfig : public QObject
{
    Q_OBJECT
public:
    /// @param line outlives this object
    explicit RemoteConfig(runner::RunnerLine &line);

    /// Implements node::Setup::reread. Errors: Config; System if reading takes too long.
    /// @param services learns whether it may take the drivers when the configuration is accepted
    void read(bool isDryRun, runner::RemoteServices &services, node::FreshConfig::Handler then);

Q_SIGNALS:
    /// Certificates, passwords or tokens were renewed in place.
    void filesRenewed(const clustd::config::Config &config);

private:
    void onRead(const runner::ConfigRead &answer);
    void onRenewed(const runner::FilesRenewed &renewed);
    void finish(Instant askedAt, const Result<node::FreshConfig> &result);

    struct Request
    {
        Instant askedAt;
        runner::RemoteServices *services = nullptr;
        node::FreshConfig::Handler then;
    };

    runner::RunnerLine &m_line;
    std::optional<Request> m_request;
    QTimer m_timeout;
    Worker m_worker;
};

} // namespace clustd::daemon
