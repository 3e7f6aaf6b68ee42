#include "runner/config_reader.h"

#include "config/config_keys.h"
#include "config/rejected_values.h"
#include "config/resolved_values.h"
#include "drivers/chain/former_run.h"
#include "runner/instance_conflicts.h"

#include <utility>

namespace clustd::daemon {

ConfigReader::ConfigReader(const config::Config &started, const KeptConfig &configCache,
    const runner::ServiceControl &services, Worker &worker)
    : m_startupConfig(started)
    , m_configInSharedMemory(configCache)
    , m_serviceControl(services)
    , m_worker(worker)
    , m_lastAcceptedRead{configCache.latest(),
          drivers::serializeNamesForNextRun(started.drivers, services.scope())}
    , m_driversInUse(started.drivers)
{
    // configCache.latest() above parsed the cached text again. That fails if the text refers to a
    // file that has since been deleted. Overwrite both parse results with the configuration that
    // was parsed at startup.
    m_lastAcceptedRead.loadedConfig.config = m_lastAcceptedRead.loadedConfig.asFarAsRead = started;
}

void ConfigReader::read(const runner::ReadConfig &request)
{
    m_queuedReadRequest = request;
    if (!m_isReading)
        startNextRead();
}

void ConfigReader::startNextRead()
{
    const runner::ReadConfig request = *std::exchange(m_queuedReadRequest, std::nullopt);
    std::vector<DriverConfigs> replaced{m_serviceControl.configuredDrivers()};
    if (const std::optional<DriverConfigs> waiting = latestDrivers();
        waiting && *waiting != m_driversInUse)
        replaced.push_back(*waiting);
    m_isReading = true;
    m_worker.run(
        [request, latest = m_lastAcceptedRead.loadedConfig, replaced,
            scope = m_serviceControl.scope()] {
            return parseAndCheckConfigFile(request, latest, replaced, scope);
        },
        [this, request](const ReadResult &reading) {
            m_isReading = false;
            m_resultAwaitingAcceptance
                = reading.loadedConfig.config ? std::optional(reading) : std::nullopt;
            if (m_queuedReadRequest)
                startNextRead();
            else
                Q_EMIT fileRead(request, reading.loadedConfig, reading.replyForDaemon);
        });
}

ConfigReader::ReadResult ConfigReader::parseAndCheckConfigFile(const runner::ReadConfig &request,
    const config::Loaded &latest, const std::vector<DriverConfigs> &replaced,
    const drivers::ProcessScope &scope)
{
    ReadResult reading{config::loadConfig(latest.asFarAsRead.file)};
    config::Loaded &loaded = reading.loadedConfig;
    runner::ConfigRead &answer = reading.replyForDaemon;
    answer.askedAt = request.askedAt;
    config::keepUnreadableValues(loaded, latest.asFarAsRead.drivers);
    config::refuseRejectedValues(loaded, latest.asFarAsRead.drivers);
    config::refuseFailingRestarts(loaded, replaced.front());
    if (!loaded.config) {
        answer.faults = loaded.faultText();
        return reading;
    }
    // Refuse the file only if it introduces a conflict with another running instance. A conflict
    // that already exists must not block other changes.
    if (const auto conflict = harmfulConflict(loaded, Against::Running, &latest)) {
        answer.faults = conflict->text(loaded.file);
        loaded.config.reset();
        return reading;
    }
    answer.config = KeptConfig::contentOf(loaded);
    if (request.isDryRun)
        return reading;
    loaded.findings.warnings += conflictsWithOtherInstances(loaded);
    reading.serializedRunRecord = drivers::serializeNamesForNextRun(loaded.config->drivers, scope);
    for (const DriverConfigs &old : replaced) {
        if (const Result<void> fits = runner::canReplace(old, loaded.config->drivers, scope); !fits)
            answer.driversRefusal = fits.error().what;
    }
    return reading;
}

bool ConfigReader::accept(Instant requestedAt)
{
    // Refuse to make the newly read configuration the current one if:
    // - It was not read for the request made at `requestedAt`.
    // - It was read in a dry run, which skips the driver checks. An empty serializedRunRecord
    //   indicates a dry run.
    // - Another read is in progress. That read compares the file's drivers with those of the
    //   current configuration, which must not change meanwhile.
    if (!m_resultAwaitingAcceptance
        || m_resultAwaitingAcceptance->replyForDaemon.askedAt != requestedAt
        || m_resultAwaitingAcceptance->serializedRunRecord.isEmpty() || m_isReading)
        return false;
    m_lastAcceptedRead = *std::exchange(m_resultAwaitingAcceptance, std::nullopt);
    m_configInSharedMemory.reread(m_lastAcceptedRead.loadedConfig, m_startupConfig);
    return true;
}

void ConfigReader::recordDriversTaken()
{
    m_driversInUse = m_lastAcceptedRead.loadedConfig.config->drivers;
    m_configInSharedMemory.noteDriversTaken();
}

config::Config ConfigReader::inForce() const
{
    config::Config config = *m_lastAcceptedRead.loadedConfig.config;
    config::takeKeys(config::KeyRow::AtStart, config, m_startupConfig);
    config.drivers = m_driversInUse;
    return config;
}

std::optional<ConfigReader::DriverConfigs> ConfigReader::latestDrivers() const
{
    if (!m_lastAcceptedRead.replyForDaemon.driversRefusal.isEmpty())
        return std::nullopt;
    return m_lastAcceptedRead.loadedConfig.config->drivers;
}

std::optional<ConfigReader::DriverConfigs> ConfigReader::candidateDrivers() const
{
    return m_resultAwaitingAcceptance
        ? std::optional(m_resultAwaitingAcceptance->loadedConfig.config->drivers)
        : std::nullopt;
}

} // namespace clustd::daemon
