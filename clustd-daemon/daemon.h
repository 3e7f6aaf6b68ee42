#pragma once

#include "exit_code.h"
#include "node/node.h"
#include "runner/messages.h"
#include "runner/remote/runner_line.h"
#include "runner/remote_config.h"
#include "signal_watcher.h"

#include <QObject>

#include <memory>

namespace clustd::daemon {

/// One node in a process of its own, which has no file and no right: all that it needs of the
/// machine it asks the runner for.
/// Thread: main, which is the cluster thread. Owner: runDaemon().
class Daemon : public QObject
{
    Q_OBJECT
public:
    struct Setup
    {
        config::Config config;
        bool advise = false;
        runner::Begin begin;
        Descriptor runner; ///< Our end of its sockets
        Descriptor past; ///< Lines of the journal; not open: there is none
        Descriptor localSocket; ///< See ControlSocket
        http::OpenPorts httpPorts;
    };
    explicit Daemon(Setup setup);

    /// Errors: see Node::start().
    [[nodiscard]] Result<void> start();
    /// After a start() that failed: nobody is to try again.
    void giveUp(ExitCode code);

private:
    void onWorked();
    void onReload();
    void leave();
    void tellManager(runner::TellManager::What what, const QString &status = {});
    [[nodiscard]] std::unique_ptr<storage::Journal> makeJournal();

    Setup m_setup;
    SystemClock m_clock;
    SignalWatcher m_signals;
    runner::RunnerLine m_runner;
    RemoteConfig m_config;
    std::unique_ptr<node::Node> m_node;
    Instant m_lastWatchdog{};
};

} // namespace clustd::daemon
