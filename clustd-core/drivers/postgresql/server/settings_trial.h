#pragma once

#include "drivers/postgresql/config/postgresql_settings.h"
#include "drivers/processes/child_process.h"

#include <QStringList>
#include <QTemporaryDir>

#include <optional>

namespace clustd::drivers {

/// Prepares one run of `postgres` that goes through the first steps of a start and then exits. It
/// uses a temporary data directory, because a running server has locked the real one.
///
/// Thread: any. Errors: none; without a temporary directory, the trial is inconclusive.
class SettingsTrial
{
public:
    enum class Scope {
        /// Tests the names and values of the driver's `parameters`, without this machine's files.
        Parameters,
        /// Tests them together with the files. If there are data, the server also compares
        /// settings with each other, and loads the preloaded libraries and its certificate.
        Start,
        /// Tests pg_hba.conf and the files that it names. It needs a database's pg_control.
        AccessRules
    };

    SettingsTrial(const PostgresqlSettings &settings, Scope scope);
    ~SettingsTrial();
    Q_DISABLE_COPY_MOVE(SettingsTrial)

    [[nodiscard]] const ChildSpec &command() const { return m_command; }
    /// Returns why the server would not start. The result is empty if it would start, and
    /// std::nullopt if the trial has failed for another reason.
    [[nodiscard]] std::optional<QString> readRejection(
        bool hasSucceeded, const QStringList &output) const;

private:
    [[nodiscard]] QStringList prepareParameters(const PostgresqlSettings &settings);
    [[nodiscard]] QStringList prepareStart(const PostgresqlSettings &settings);
    [[nodiscard]] QStringList prepareAccessRules(const PostgresqlSettings &settings);
    void imitateDataDirectory(const PostgresqlSettings &settings);
    void writeFile(const QString &name, const QByteArray &content);

    const std::optional<Account> m_owner;
    std::optional<QTemporaryDir> m_directory;
    bool m_isPrepared = false;
    /// The setting that the option -C prints, which decides how far the start goes. If it is empty,
    /// the server exits because it has no socket.
    QString m_printedSetting = QStringLiteral("port");
    QString m_missingResource; ///< Why a later step of the start would fail.
    QString m_hbaFile; ///< Empty unless the scope is AccessRules.
    ChildSpec m_command;
};

/// Like SettingsTrial::readRejection(), for the @p output of a server that has tried to load
/// @p hbaFile. The result quotes nothing from a rule, because any word may be part of a password.
[[nodiscard]] std::optional<QString> readHbaRejection(
    const QStringList &output, const QString &hbaFile);

} // namespace clustd::drivers
