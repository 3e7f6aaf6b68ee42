#include "drivers/postgresql/server/settings_monitor.h"

#include "drivers/postgresql/config/server_config.h"
#include "drivers/postgresql/files/access_rules.h"

#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

/// The delay keeps the trial from competing with a promotion for the CPU.
constexpr std::chrono::milliseconds kSettingsTrialDelay = 2s;
/// Unchanged files are tested again, because a library or a certificate may have been removed.
constexpr Duration kSettingsTrialIntervalMax = 10min;

/// Returns std::nullopt if a file is unreadable, or if the access rules depend on further files.
std::optional<size_t> hashConfigFiles(const PostgresqlSettings &settings)
{
    const ServerConfig config = readConfigWithParameters(settings);
    const Result<QByteArray> hba
        = readHbaText(findHbaFile(settings, config), settings.ownerAccount);
    if (!hba || !config.skippedFileError().isEmpty())
        return std::nullopt;
    const QString text = QString::fromUtf8(*hba);
    if (listHbaRules(text) != selfContainedHbaRules(text))
        return std::nullopt;
    return qHash(*hba, config.textHash());
}

} // namespace

SettingsMonitor::SettingsMonitor(const Driver &driver, const DiskProbe &disk, QObject *parent)
    : AlarmSource(parent)
    , m_driver(driver)
    , m_disk(disk)
    , m_parameterValidator(this)
    , m_startValidator(this)
    , m_trialDelay(this)
{
    m_trialDelay.setSingleShot(true);
    m_trialDelay.setInterval(kSettingsTrialDelay);
    connect(&m_trialDelay, &QTimer::timeout, this, &SettingsMonitor::runTrialIfDue);
}

void SettingsMonitor::validateParameters(const std::function<void()> &then)
{
    const Environment &parameters = settings().serverParameters;
    if (parameters == m_validatedParameters)
        return then();
    m_afterValidation = then;
    if (m_parameterValidator.isRunning())
        return;
    m_parameterValidator.findInvalidParameters(
        settings(), [this, parameters](const std::optional<InvalidParameters> &invalid) {
            if (invalid) {
                m_validatedParameters = parameters;
                m_invalidParameters = *invalid;
            }
            updateAlarm();
            std::exchange(m_afterValidation, {})();
        });
}

/// Other parameters than the validated ones come from a reload, which refuses invalid values.
InvalidParameters SettingsMonitor::invalidParameters() const
{
    return settings().serverParameters == m_validatedParameters ? m_invalidParameters
                                                                : InvalidParameters();
}

PostgresqlSettings SettingsMonitor::usableSettings() const
{
    PostgresqlSettings usable = settings();
    std::erase_if(usable.serverParameters, [invalid = invalidParameters()](const auto &parameter) {
        return invalid.contains(parameter.first);
    });
    return usable;
}

void SettingsMonitor::checkBeforeRestart(const std::function<void(bool wouldStart)> &then)
{
    m_waitingRestarts.push_back(then);
    runTrialIfDue();
}

void SettingsMonitor::runTrialIfDue()
{
    if (m_startValidator.isRunning())
        return;
    const auto restarts = std::exchange(m_waitingRestarts, {});
    // On a slow disk, reading the files would block this thread.
    if (m_disk.pendingWriteAge() > 1s) {
        for (const auto &then : restarts)
            then(false);
        return;
    }
    updateAlarm();
    const std::optional<size_t> hash = hashConfigFiles(usableSettings());
    if (restarts.empty() && !wouldStartFail() && hash && hash == m_acceptedTextHash
        && clusterNow() - m_acceptedAt < kSettingsTrialIntervalMax)
        return;
    m_startValidator.findStartFault(
        usableSettings(), [this, hash, restarts](const std::optional<StartFault> &fault) {
            recordTrial(fault, hash);
            for (const auto &then : restarts)
                then(!wouldStartFail());
            if (!m_waitingRestarts.empty())
                runTrialIfDue();
        });
}

void SettingsMonitor::recordTrial(
    const std::optional<StartFault> &fault, std::optional<size_t> hash)
{
    if (fault && fault->what.isEmpty()) {
        m_acceptedTextHash = hash;
        m_acceptedAt = clusterNow();
    }
    m_startFault = fault.value_or(m_startFault);
    updateAlarm();
}

void SettingsMonitor::updateAlarm()
{
    QList<control::AlarmMessage> texts;
    if (wouldStartFail())
        texts += control::AlarmMessage{
            u"PostgreSQL would not start again: %1"_s.arg(m_startFault.what), m_startFault.remedy};
    const InvalidParameters invalid = invalidParameters();
    for (auto it = invalid.begin(); it != invalid.end(); ++it)
        texts += control::AlarmMessage{
            u"the server runs without %1 from 'parameters', which PostgreSQL rejects: %2"_s.arg(
                it.key(), it.value()),
            u"correct it, and run 'clustd apply'"_s};
    reportAlarm(u"settings-invalid"_s, control::AlarmMessage::join(texts));
}

} // namespace clustd::drivers
