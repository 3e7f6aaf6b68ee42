#include "runner/config_reader.h"

#include "config/config_keys.h"
#include "drivers/chain/former_run.h"
#include "runner/instance_conflicts.h"

#include <utility>

namespace clustd::daemon {

ConfigReader::ConfigReader(const config::Config &started, const KeptConfig &kept,
    const runner::ServiceControl &services, Worker &worker)
    : m_started(started)
    , m_kept(kept)
    , m_services(services)
    , m_worker(worker)
    , m_latest{kept.latest(), drivers::runRecordOf(started.drivers, services.scope())}
    , m_driversInForce(started.drivers)
{
    // Use the configuration that was parsed at startup. KeptConfig parses the file again, which
    // fails if a file that it refers to has been deleted in the meantime.
    m_latest.loaded.config = m_latest.loaded.asFarAsRead = started;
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
        waiting && *waiting != m_driversInForce)
        replaced.push_back(*waiting);
    m_isReading = true;
    m_worker.run(
        [request, latest = m_latest.loaded, replaced, scope = m_services.scope()] {
            return readFile(request, latest, replaced, scope);
        },
        [this, request](const Reading &reading) {
            m_isReading = false;
            m_candidate = reading.loaded.config ? std::optional(reading) : std::nullopt;
            if (m_nextRequest)
                startNextRead();
            else
                Q_EMIT fileRead(request, reading.loaded, reading.answer);
        });
}

ConfigReader::Reading ConfigReader::readFile(const runner::ReadConfig &request,
    const config::Loaded &latest, const std::vector<Drivers> &replaced,
    const drivers::ProcessScope &scope)
{
    Reading reading{config::loadConfig(latest.asFarAsRead.file)};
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
    reading.runRecord = drivers::runRecordOf(loaded.config->drivers, scope);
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
    if (!m_candidate || m_candidate->answer.askedAt != askedAt || m_candidate->runRecord.isEmpty()
        || m_isReading)
        return false;
    m_latest = *std::exchange(m_candidate, std::nullopt);
    m_kept.reread(m_latest.loaded, m_started);
    return true;
}

void ConfigReader::recordDriversTaken()
{
    m_driversInForce = m_latest.loaded.config->drivers;
    m_kept.noteDriversTaken();
}

config::Config ConfigReader::inForce() const
{
    config::Config config = *m_latest.loaded.config;
    config::takeKeys(config::KeyRow::AtStart, config, m_started);
    config.drivers = m_driversInForce;
    return config;
}

std::optional<ConfigReader::Drivers> ConfigReader::latestDrivers() const
{
    if (!m_latest.answer.driversRefusal.isEmpty())
        return std::nullopt;
    return m_latest.loaded.config->drivers;
}

std::optional<ConfigReader::Drivers> ConfigReader::candidateDrivers() const
{
    return m_candidate ? std::optional(m_candidate->loaded.config->drivers) : std::nullopt;
}

} // namespace clustd::daemon
