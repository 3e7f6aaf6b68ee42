#include "drivers/postgresql/settings_monitor.h"

#include "drivers/postgresql/server_config.h"

#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

/// The delay keeps the trial from competing with a promotion for the CPU.
constexpr std::chrono::milliseconds kSettingsTrialDelay = 2s;
/// Unchanged files are tested again, because a library or a certificate may have been removed.
constexpr Duration kSettingsTrialIntervalMax = 10min;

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

void SettingsMonitor::runTrialIfDue()
{
    // On a slow disk, reading the files would block this thread.
    if (m_startValidator.isRunning() || m_disk.pendingWriteAge() > 1s)
        return;
    updateAlarm();
    const size_t hash = readServerConfig(settings()).textHash();
    if (!wouldStartFail() && hash == m_acceptedTextHash
        && clusterNow() - m_acceptedAt < kSettingsTrialIntervalMax)
        return;
    m_startValidator.runTrial(usableSettings(), SettingsTrial::Scope::Start,
        [this, hash](const std::optional<QString> &rejection) {
            if (rejection && rejection->isEmpty()) {
                m_acceptedTextHash = hash;
                m_acceptedAt = clusterNow();
            }
            m_startRejection = rejection.value_or(m_startRejection);
            updateAlarm();
        });
}

void SettingsMonitor::updateAlarm()
{
    QStringList texts;
    if (wouldStartFail())
        texts += u"PostgreSQL would not start again: %1. To fix: correct the setting in "
                 u"postgresql.conf, postgresql.auto.conf or 'parameters'"_s.arg(m_startRejection);
    const InvalidParameters invalid = invalidParameters();
    for (auto it = invalid.begin(); it != invalid.end(); ++it)
        texts += u"the server runs without %1 from 'parameters', which PostgreSQL rejects: %2. To "
                 u"fix: correct it, and run 'clustd apply'"_s.arg(it.key(), it.value());
    reportAlarm(u"settings-invalid"_s, texts.join(u"; "_s));
}

} // namespace clustd::drivers
