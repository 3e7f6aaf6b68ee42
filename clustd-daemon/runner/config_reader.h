#pragma once

#include "runner/kept_config.h"
#include "runner/messages.h"
#include "runner/service_control.h"
#include "runner/worker.h"

#include <QObject>

#include <optional>

namespace clustd::daemon {

/// The runner's side of a reload; RemoteConfig is the daemon's.
///
/// Parsing a configuration reads other files, looks up users and may run programs. The lease passes
/// through the runner's main thread, so all of that happens on the worker, and the main thread only
/// uses the results kept here. A file that was read is a candidate until the daemon accepts it.
///
/// Thread: the runner's main thread. Owner: the runner.
class ConfigReader : public QObject
{
    Q_OBJECT
public:
    using Drivers = std::vector<drivers::DriverConfig>;

    /// All arguments outlive this object.
    /// @param started the configuration with which the runner started
    ConfigReader(const config::Config &started, const KeptConfig &kept,
        const runner::ServiceControl &services, Worker &worker);

    /// Reads the file and then emits fileRead(). If several requests wait, only the last is served.
    void read(const runner::ReadConfig &request);
    /// Makes the candidate the latest configuration. Returns false unless the candidate was read
    /// for the request made at @p askedAt.
    [[nodiscard]] bool accept(Instant askedAt);
    /// Records that the drivers of the latest configuration are in force.
    void recordDriversTaken();

    /// The configuration that was accepted last, or the one read at startup.
    [[nodiscard]] const config::Loaded &latest() const { return m_latest.loaded; }
    /// latest(), but with the startup values for all keys that need a restart.
    [[nodiscard]] config::Config inForce() const;
    /// The drivers of latest(). Returns nothing if the guard's fence plan cannot hold them together
    /// with the running drivers.
    [[nodiscard]] std::optional<Drivers> latestDrivers() const;
    /// drivers::runRecordOf() for the drivers of latest().
    [[nodiscard]] const QByteArray &runRecord() const { return m_latest.runRecord; }
    /// The drivers of the candidate configuration, if there is a candidate.
    [[nodiscard]] std::optional<Drivers> candidateDrivers() const;

Q_SIGNALS:
    /// @param loaded has no config if the file has errors
    void fileRead(const clustd::runner::ReadConfig &request, const clustd::config::Loaded &loaded,
        const clustd::runner::ConfigRead &answer);

private:
    struct Reading
    {
        config::Loaded loaded;
        QByteArray runRecord = {};
        runner::ConfigRead answer = {};
    };
    /// Runs on the worker.
    /// @param replaced each list of drivers that may be in force when the new ones are taken
    [[nodiscard]] static Reading readFile(const runner::ReadConfig &request,
        const config::Loaded &latest, const std::vector<Drivers> &replaced,
        const drivers::ProcessScope &scope);
    void startNextRead();

    const config::Config &m_started;
    const KeptConfig &m_kept;
    const runner::ServiceControl &m_services;
    Worker &m_worker;
    Reading m_latest;
    /// Differs from latestDrivers() while the change waits for other machines.
    Drivers m_driversInForce;
    std::optional<Reading> m_candidate;
    std::optional<runner::ReadConfig> m_nextRequest;
    bool m_isReading = false;
};

} // namespace clustd::daemon
