#include "runner/config_reader.h"

#include "config/config_keys.h"
#include "drivers/chain/former_run.h"
#include "runner/instance_conflicts.h"

#include <utility>

namespace clustd::daemon {

ConfigReader::ConfigReader(const config::Config &started, const KeptConfig &kept,
    const runner::ServiceControl &services, Worker &worker)
    : m_startupConfig(started)
    , m_keptConfig(kept)
    , m_services(services)
    , m_worker(worker)
    , m_lastAcceptedRead{kept.latest(),
          drivers::serializeRunRecord(started.drivers, services.scope())}
    , m_driversInUse(started.drivers)
{
    // Replace the result of kept.latest() with the configuration that was parsed at startup.
    // kept.latest() parses the text again, which fails if a file that the configuration refers to
    // has since been deleted.
    m_lastAcceptedRead.loaded.config = m_lastAcceptedRead.loaded.asFarAsRead = started;
}

void ConfigReader::read(const runner::ReadConfig &request)
{
    m_nextRequest = request;
    if (!m_isReading)
        startNextRead();
}

void ConfigReader::startNextRead()
{
    const runner::ReadConfig request = *std::exchange(m_nextRequest, std::nullopt);
    std::vector<Drivers> replaced{m_services.configuredDrivers()};
    if (const std::optional<Drivers> waiting = latestDrivers();
        waiting && *waiting != m_driversInUse)
        replaced.push_back(*waiting);
    m_isReading = true;
    m_worker.run(
        [request, latest = m_lastAcceptedRead.loaded, replaced, scope = m_services.scope()] {
            return readFile(request, latest, replaced, scope);
        },
        [this, request](const ReadResult &reading) {
            m_isReading = false;
            m_readAwaitingAcceptance
                = reading.loaded.config ? std::optional(reading) : std::nullopt;
            if (m_nextRequest)
                startNextRead();
            else
                Q_EMIT fileRead(request, reading.loaded, reading.answer);
        });
}

ConfigReader::ReadResult ConfigReader::readFile(const runner::ReadConfig &request,
    const config::Loaded &latest, const std::vector<Drivers> &replaced,
    const drivers::ProcessScope &scope)
{
    ReadResult reading{config::loadConfig(latest.asFarAsRead.file)};
    config::Loaded &loaded = reading.loaded;
    runner::ConfigRead &answer = reading.answer;
    answer.askedAt = request.askedAt;
    if (!loaded.config) {
        answer.faults = loaded.faultText();
        return reading;
    }
    // Refuse the file only if it introduces a conflict with another running instance. A conflict
    // that already exists must not block other changes.
    if (const auto conflict = harmfulConflict(loaded, Against::Running);
        conflict && !harmfulConflict(latest, Against::Running)) {
        answer.faults = conflict->text(loaded.file);
        loaded.config.reset();
        return reading;
    }
    answer.config = KeptConfig::contentOf(loaded);
    if (request.isDryRun)
        return reading;
    loaded.findings.warnings += conflictsWithOtherInstances(loaded);
    reading.runRecord = drivers::serializeRunRecord(loaded.config->drivers, scope);
    for (const Drivers &old : replaced) {
        if (const Result<void> fits = runner::canReplace(old, loaded.config->drivers, scope); !fits)
            answer.driversRefusal = fits.error().what;
    }
    return reading;
}

bool ConfigReader::accept(Instant askedAt)
{
    // Accept only the result of the matching request. Refuse the result of a dry run (its runRecord
    // is empty), because its drivers were not checked. Also refuse while another read is running,
    // because that read does not check its drivers against the ones accepted here.
    if (!m_readAwaitingAcceptance || m_readAwaitingAcceptance->answer.askedAt != askedAt
        || m_readAwaitingAcceptance->runRecord.isEmpty() || m_isReading)
        return false;
    m_lastAcceptedRead = *std::exchange(m_readAwaitingAcceptance, std::nullopt);
    m_keptConfig.reread(m_lastAcceptedRead.loaded, m_startupConfig);
    return true;
}

void ConfigReader::recordDriversTaken()
{
    m_driversInUse = m_lastAcceptedRead.loaded.config->drivers;
    m_keptConfig.noteDriversTaken();
}

config::Config ConfigReader::inForce() const
{
    config::Config config = *m_lastAcceptedRead.loaded.config;
    config::takeKeys(config::KeyRow::AtStart, config, m_startupConfig);
    config.drivers = m_driversInUse;
    return config;
}

std::optional<ConfigReader::Drivers> ConfigReader::latestDrivers() const
{
    if (!m_lastAcceptedRead.answer.driversRefusal.isEmpty())
        return std::nullopt;
    return m_lastAcceptedRead.loaded.config->drivers;
}

std::optional<ConfigReader::Drivers> ConfigReader::candidateDrivers() const
{
    return m_readAwaitingAcceptance
        ? std::optional(m_readAwaitingAcceptance->loaded.config->drivers)
        : std::nullopt;
}

} // namespace clustd::daemon
