#pragma once

#include "arguments.h"
#include "config/config.h"
#include "provisioning/daemon_access.h"
#include "provisioning/ssh_command.h"

#include <functional>

/// Connects the commands to the provisioning library. Thread: main.
namespace clustd::daemon {

/// Gives access to the clustd daemon that runs on this host for a given configuration. Each request
/// uses a new connection, because the daemon may restart between two requests.
class OwnDaemonAccess : public provisioning::DaemonAccess
{
public:
    explicit OwnDaemonAccess(config::Config config);

    [[nodiscard]] bool isRunning() override;
    [[nodiscard]] Answer sendRequest(const QUrl &machine, const QString &method,
        const QCborMap &params, std::chrono::milliseconds timeout) override;
    [[nodiscard]] Result<void> stopDaemon() override;

private:
    const config::Config m_config;
};

/// The options --ssh, --sudo and --receive.
[[nodiscard]] QList<QCommandLineOption> sshOptions();
[[nodiscard]] provisioning::SshOptions readSshOptions(const Arguments &arguments);

/// Serves the requests that another machine sends over SSH (see SshCommand). Reads one JSON request
/// per line from standard input and prints each reply, until the input ends.
void serveRequestsFromStdin(const std::function<Result<QJsonObject>(const QJsonObject &)> &answer);

/// The command line of this process, quoted for a shell.
[[nodiscard]] QString typedLine();

/// Returns the absolute path of the configuration file that the user means: the one selected by
/// @p arguments, or else the default. The file need not exist.
[[nodiscard]] QString meantConfigFile(const Arguments &arguments);

} // namespace clustd::daemon
