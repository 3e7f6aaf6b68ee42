#include "drivers/postgresql/server/settings_validator.h"

#include "drivers/postgresql/config/server_config.h"
#include "drivers/postgresql/files/data_directory.h"

#include <QEventLoop>

#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr Duration kSettingsTrialTimeout = std::chrono::seconds(10);

/// Calls @p ask with a callback, and runs an event loop until that callback receives its value.
template <typename Value, typename Ask> Value awaitValidator(const Ask &ask)
{
    QEventLoop loop;
    SettingsValidator validator;
    Value result;
    ask(validator, [&](const Value &value) {
        result = value;
        loop.quit();
    });
    if (validator.isRunning())
        loop.exec();
    return result;
}

std::optional<QString> awaitTrialStart(const PostgresqlSettings &settings)
{
    return awaitValidator<std::optional<QString>>(
        [&](SettingsValidator &validator, const auto &then) {
            validator.runTrial(settings, SettingsTrial::Scope::Start, then);
        });
}

StartFault unreadableFileFault(const QString &error)
{
    return {u"the database's user cannot read "_s + error,
        u"restore the file, or let that user read it with chown or chmod"_s};
}

} // namespace

SettingsValidator::SettingsValidator(QObject *parent)
    : QObject(parent)
    , m_tool(this)
{
    connect(&m_tool, &ToolRun::outputCollected, this,
        [this](const QStringList &lines) { m_output = lines; });
}

void SettingsValidator::runTrial(
    const PostgresqlSettings &settings, SettingsTrial::Scope scope, const RejectionCallback &then)
{
    m_tool.start(m_trial.emplace(settings, scope).command(), u"postgres -C"_s,
        kSettingsTrialTimeout, [this, then](const Result<QStringList> &result) {
            const std::optional<QString> rejection
                = m_trial->readRejection(result.has_value(), std::exchange(m_output, {}));
            m_trial.reset();
            then(rejection);
        });
}

void SettingsValidator::findStartFault(
    const PostgresqlSettings &settings, const StartFaultCallback &then)
{
    if (const QString error = describeUnreadableConfig(settings); !error.isEmpty())
        return then(unreadableFileFault(error));
    runTrial(settings, SettingsTrial::Scope::Start,
        [this, settings, then](const std::optional<QString> &rejection) {
            if (rejection && !rejection->isEmpty())
                return then(StartFault{*rejection,
                    u"correct the setting in postgresql.conf, postgresql.auto.conf or 'parameters'"_s});
            testAccessRules(settings, [rejection, then](const std::optional<StartFault> &fault) {
                then(rejection || (fault && !fault->what.isEmpty()) ? fault : std::nullopt);
            });
        });
}

void SettingsValidator::testAccessRules(
    const PostgresqlSettings &settings, const StartFaultCallback &then)
{
    const bool hasDatabase = DataDirectory(settings.dataDirectory, settings.ownerAccount)
                                 .readControlHeader()
                                 .has_value();
    if (!hasDatabase && settings.configFileOutsideDataDirectory.isEmpty())
        return then(StartFault()); // A base backup will bring the file.
    const ServerConfig config = readConfigWithParameters(settings);
    // Without the setting, the server looks only in its data directory.
    const QString file = config.contains(u"hba_file"_s)
        ? findHbaFile(settings, config)
        : settings.dataDirectory + u"/pg_hba.conf"_s;
    if (const Result<QByteArray> text = readHbaText(file, settings.ownerAccount); !text) {
        StartFault fault = unreadableFileFault(text.error().what);
        fault.remedy += u", or correct hba_file in postgresql.conf"_s;
        return then(fault);
    }
    if (!hasDatabase)
        return then(StartFault());
    runTrial(settings, SettingsTrial::Scope::AccessRules,
        [then](const std::optional<QString> &rejection) {
            if (!rejection)
                then(std::nullopt);
            else if (rejection->isEmpty())
                then(StartFault());
            else
                then(StartFault{*rejection,
                    u"correct the file; 'SELECT line_number, error FROM pg_hba_file_rules' "
                    u"explains invalid rules"_s});
        });
}

void SettingsValidator::findInvalidParameters(
    const PostgresqlSettings &settings, const ParametersCallback &then)
{
    runTrial(settings, SettingsTrial::Scope::Parameters,
        [this, settings, then](const std::optional<QString> &rejection) {
            if (!rejection)
                then(std::nullopt);
            else if (rejection->isEmpty())
                then(InvalidParameters());
            else // Not every message names its parameter.
                testEachParameter(settings, {}, then);
        });
}

void SettingsValidator::testEachParameter(
    PostgresqlSettings untested, const InvalidParameters &found, const ParametersCallback &then)
{
    if (untested.serverParameters.empty())
        return then(found);
    const auto parameter = untested.serverParameters.back();
    untested.serverParameters.pop_back();
    PostgresqlSettings single = untested;
    single.serverParameters = {parameter};
    runTrial(single, SettingsTrial::Scope::Parameters,
        [=, this](const std::optional<QString> &rejection) {
            if (!rejection)
                return then(std::nullopt);
            InvalidParameters all = found;
            if (!rejection->isEmpty())
                all[parameter.first] = *rejection;
            testEachParameter(untested, all, then);
        });
}

QList<Error> findRejectedParameters(const PostgresqlSettings &settings)
{
    if (settings.serverParameters.empty())
        return {};
    QList<Error> errors;
    const auto reject = [&errors](const QString &key, const QString &reason) {
        errors += Error{ErrorCode::Config, key, u"PostgreSQL would not start: "_s + reason,
            u"correct or remove the setting"_s};
    };
    const auto invalid = awaitValidator<std::optional<InvalidParameters>>(
        [&](SettingsValidator &validator, const auto &then) {
            validator.findInvalidParameters(settings, then);
        }).value_or(InvalidParameters());
    for (auto it = invalid.begin(); it != invalid.end(); ++it)
        reject(u"parameters."_s + it.key(), it.value());
    if (!errors.isEmpty())
        return errors;
    PostgresqlSettings filesOnly = settings;
    filesOnly.serverParameters.clear();
    if (const QString reason = awaitTrialStart(settings).value_or(QString());
        !reason.isEmpty() && reason != awaitTrialStart(filesOnly))
        reject(u"parameters"_s, reason);
    return errors;
}

StartFault awaitStartFault(const PostgresqlSettings &settings)
{
    return awaitValidator<std::optional<StartFault>>([&](SettingsValidator &validator,
                                                         const auto &then) {
        validator.findStartFault(settings, then);
    }).value_or(StartFault());
}

} // namespace clustd::drivers
