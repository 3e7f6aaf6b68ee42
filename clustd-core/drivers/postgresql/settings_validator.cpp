#include "drivers/postgresql/settings_validator.h"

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

} // namespace clustd::drivers
