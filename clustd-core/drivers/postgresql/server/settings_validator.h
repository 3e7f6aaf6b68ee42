#pragma once

#include "drivers/postgresql/server/settings_trial.h"
#include "drivers/processes/tool_run.h"

#include <QMap>
#include <QObject>

#include <functional>
#include <optional>

namespace clustd::drivers {

/// Maps the names of invalid `parameters` to PostgreSQL's messages.
using InvalidParameters = QMap<QString, QString>;

/// Why a server would not start. Both texts are empty if it would.
struct StartFault
{
    QString what;
    QString remedy;
};

/// Lets the installed PostgreSQL judge settings, without starting or disturbing a server. It
/// answers one question at a time. Thread: one with an event loop. Owner: QObject parent.
class SettingsValidator : public QObject
{
    Q_OBJECT
public:
    /// Receives the result of SettingsTrial::readRejection().
    using RejectionCallback = std::function<void(const std::optional<QString> &)>;
    /// Receives std::nullopt if a trial was inconclusive.
    using ParametersCallback = std::function<void(const std::optional<InvalidParameters> &)>;
    /// Receives std::nullopt if no fault was found, but a trial was inconclusive.
    using StartFaultCallback = std::function<void(const std::optional<StartFault> &)>;

    explicit SettingsValidator(QObject *parent = nullptr);

    /// Finds the `parameters` whose name or value is invalid, whatever the other settings are.
    void findInvalidParameters(const PostgresqlSettings &settings, const ParametersCallback &then);
    /// Tests `parameters` and all configuration files. @p then may be called at once.
    void findStartFault(const PostgresqlSettings &settings, const StartFaultCallback &then);
    void runTrial(const PostgresqlSettings &settings, SettingsTrial::Scope scope,
        const RejectionCallback &then);
    [[nodiscard]] bool isRunning() const { return m_trial.has_value(); }

private:
    void testAccessRules(const PostgresqlSettings &settings, const StartFaultCallback &then);
    void testEachParameter(PostgresqlSettings untested, const InvalidParameters &found,
        const ParametersCallback &then);

    std::optional<SettingsTrial> m_trial;
    ToolRun m_tool;
    QStringList m_output;
};

/// Implements ValidatedByService::findRejectedValues(), and blocks. A fault that the server's own
/// files also have without `parameters` is not reported.
[[nodiscard]] QList<Error> findRejectedParameters(const PostgresqlSettings &settings);

/// Waits for SettingsValidator::findStartFault(). An inconclusive trial counts as no fault.
[[nodiscard]] StartFault awaitStartFault(const PostgresqlSettings &settings);

} // namespace clustd::drivers
