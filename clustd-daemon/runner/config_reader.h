#pragma once

#include "runner/kept_config.h"
#include "runner/messages.h"
#include "runner/service_control.h"
#include "runner/worker.h"

#include <QObject>

#include <optional>

namespace clustd::daemon {

/// Reads the configuration file for a reload, in the privileged runner process. RemoteConfig is its
/// counterpart in the daemon.
///
/// Parsing a configuration reads other files, looks up users and may run programs. It runs on a
/// worker thread, because the main thread must keep forwarding lease renewals. A configuration that
/// has been read is called the *candidate* until the daemon accepts it.
///
/// Thread: the runner's main thread. Owner: the runner.
class ConfigReader : public QObject
{
    Q_OBJECT
public:
    using DriverConfigs = std::vector<drivers::DriverConfig>;

    /// All arguments outlive this object.
    /// @param started the configuration with which the runner started
    ConfigReader(const config::Config &started, const KeptConfig &configCache,
        const runner::ServiceControl &services, Worker &worker);

    /// Reads the configuration file on the worker thread and then emits fileRead(). If several
    /// requests arrive during a read, only the last one is answered.
    void read(const runner::ReadConfig &request);
    /// Accepts the configuration that was just read, so that latest() returns it.
    /// @param requestedAt the time of the read request, which identifies it. If the configuration
    /// was read for another request, the function returns false and changes nothing.
    [[nodiscard]] bool accept(Instant requestedAt);
    /// Records that the drivers of the last accepted configuration have replaced the previous
    /// drivers.
    void recordDriversTaken();

    /// The configuration that was accepted last, or the one read at startup.
    [[nodiscard]] const config::Loaded &latest() const { return m_lastAcceptedRead.loadedConfig; }
    /// Returns the configuration that is in effect. This is latest(), except that keys that need a
    /// restart keep their startup values, and the drivers are the ones now in use.
    [[nodiscard]] config::Config inForce() const;
    /// Returns the drivers of the last accepted configuration, or nothing if they cannot replace
    /// the running drivers. During the replacement, the guard's fence plan must cover both the old
    /// and the new drivers, and its size is limited.
    [[nodiscard]] std::optional<DriverConfigs> latestDrivers() const;
    /// Returns the content of drivers.json for the last accepted configuration. The next run uses
    /// that file to find this run's processes; see drivers::serializeRunRecord().
    [[nodiscard]] const QByteArray &runRecord() const
    {
        return m_lastAcceptedRead.driversFileContent;
    }
    /// Returns the drivers of the configuration that was read but not yet accepted, if there is
    /// one.
    [[nodiscard]] std::optional<DriverConfigs> candidateDrivers() const;

Q_SIGNALS:
    /// Emitted when read() has finished. If the file has errors, `loaded.config` is unset.
    void fileRead(const clustd::runner::ReadConfig &request, const clustd::config::Loaded &loaded,
        const clustd::runner::ConfigRead &answer);

private:
    struct ReadResult
    {
        config::Loaded loadedConfig;
        QByteArray driversFileContent = {};
        runner::ConfigRead replyToDaemon = {};
    };
    /// Parses and checks the configuration file. Runs on the worker thread.
    /// @param replaced the driver lists that the new drivers must be able to replace: the running
    /// drivers, and those of an earlier reload that has not taken effect yet
    [[nodiscard]] static ReadResult parseAndCheckConfigFile(const runner::ReadConfig &request,
        const config::Loaded &latest, const std::vector<DriverConfigs> &replaced,
        const drivers::ProcessScope &scope);
    void startNextRead();

    const config::Config &m_startupConfig;
    const KeptConfig &m_sharedConfigCache;
    const runner::ServiceControl &m_serviceControl;
    Worker &m_worker;
    ReadResult m_lastAcceptedRead;
    /// The drivers that are in use. After a reload, they differ from latestDrivers() until the new
    /// drivers replace them, which may have to wait for the other machines.
    DriverConfigs m_driversInUse;
    std::optional<ReadResult> m_readAwaitingAcceptance;
    std::optional<runner::ReadConfig> m_queuedReadRequest;
    bool m_isReading = false;
};

} // namespace clustd::daemon
