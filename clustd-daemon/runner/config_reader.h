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
    /// @p started is the configuration that the runner read at startup.
    ConfigReader(const config::Config &started, const KeptConfig &configCache,
        const runner::ServiceControl &services, Worker &worker);

    /// Reads the configuration file on the worker thread and then emits fileRead(). If several
    /// requests arrive during a read, only the last one is answered.
    void read(const runner::ReadConfig &request);
    /// Accepts the configuration that was just read, so that latest() returns it. @p requestedAt
    /// identifies the read request by its timestamp. Returns false and changes nothing if:
    /// - The last read was for another request.
    /// - The last read failed or was a dry run.
    /// - A new read is in progress.
    [[nodiscard]] bool accept(Instant requestedAt);
    /// Records that the drivers of the last accepted configuration have replaced the previous
    /// drivers.
    void recordDriversTaken();

    /// The configuration that was accepted last, or the one read at startup.
    [[nodiscard]] const config::Loaded &latest() const { return m_lastAcceptedRead.loadedConfig; }
    /// Returns the configuration that is in effect. This is latest(), except that keys that need a
    /// restart keep their startup values, and the drivers are the ones now in use.
    [[nodiscard]] config::Config inForce() const;
    /// Returns the drivers of the last accepted configuration, or nothing if they were refused.
    /// While new drivers replace old ones, the guard needs one fence plan that covers both sets.
    /// The new drivers are refused if that plan cannot be built, for example if it is too large.
    [[nodiscard]] std::optional<DriverConfigs> latestDrivers() const;
    /// Returns the content of drivers.json, which names the drivers of the last accepted
    /// configuration. When clustd next starts, it uses that file to find leftover driver processes.
    [[nodiscard]] const QByteArray &runRecord() const
    {
        return m_lastAcceptedRead.serializedRunRecord;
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
        QByteArray serializedRunRecord = {};
        runner::ConfigRead replyForDaemon = {};
    };
    /// Parses and checks the configuration file. Runs on the worker thread.
    ///
    /// @p replaced holds the driver lists that the file's drivers may have to replace: the running
    /// drivers, and those of a pending reload, if any. For each list, this function checks that one
    /// fence plan can cover both that list and the file's drivers.
    [[nodiscard]] static ReadResult parseAndCheckConfigFile(const runner::ReadConfig &request,
        const config::Loaded &latest, const std::vector<DriverConfigs> &replaced,
        const drivers::ProcessScope &scope);
    void startNextRead();

    const config::Config &m_startupConfig;
    const KeptConfig &m_configInSharedMemory;
    const runner::ServiceControl &m_serviceControl;
    Worker &m_worker;
    ReadResult m_lastAcceptedRead;
    /// The drivers that are in use. A reload can take effect late: for example, a change
    /// that restarts the database waits for this machine's turn in a rolling restart.
    DriverConfigs m_driversInUse;
    std::optional<ReadResult> m_resultAwaitingAcceptance;
    std::optional<runner::ReadConfig> m_queuedReadRequest;
    bool m_isReading = false;
};

} // namespace clustd::daemon
