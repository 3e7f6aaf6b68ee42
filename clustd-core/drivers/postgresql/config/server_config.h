#pragma once

#include "drivers/postgresql/config/postgresql_settings.h"

#include <QMap>
#include <QString>
#include <QStringList>

#include <optional>
#include <utility>

namespace clustd::drivers {

/// The settings in a PostgreSQL server's configuration files: postgresql.conf with its includes,
/// then postgresql.auto.conf. As in the server, the last value of a setting wins.
///
/// Thread: any. Errors: an unreadable file is skipped; see readError() and skippedFileError().
class ServerConfig
{
public:
    /// @param file the absolute path of postgresql.conf
    /// @param user the account with whose privileges the files are read
    ServerConfig(const QString &file, std::optional<Account> user)
        : m_user(std::move(user))
    {
        readRequiredFile(file, 0);
    }

    /// Parses the content of a configuration file, and ignores its include directives.
    [[nodiscard]] static ServerConfig fromText(const QByteArray &text);

    /// Also parses @p text, which is the content of @p file, and reads its includes.
    void readText(const QByteArray &text, const QString &file) { parse(text, file, 0); }

    /// Also reads postgresql.auto.conf, which ALTER SYSTEM writes in the data directory.
    void readAutoConf(const QString &dataDirectory)
    {
        readFile(dataDirectory + QStringLiteral("/postgresql.auto.conf"), 0);
    }

    /// An error message if reading stopped because a file was too large or not a regular file, or
    /// because too many files were included; empty otherwise.
    [[nodiscard]] const QString &readError() const { return m_readError; }
    /// Describes the first file that is unreadable, or missing although the server needs it. If
    /// this is not empty, the settings are incomplete.
    [[nodiscard]] const QString &skippedFileError() const { return m_skippedFileError; }
    /// Changes whenever the text of one of the files changes, even in a line that cannot be parsed.
    [[nodiscard]] size_t textHash() const { return m_textHash; }
    [[nodiscard]] QStringList settingNames() const { return m_values.keys(); }
    [[nodiscard]] bool contains(const QString &name) const { return m_values.contains(name); }
    /// The value of a setting; empty if it is not set.
    [[nodiscard]] QString value(const QString &name) const { return m_values.value(name); }
    [[nodiscard]] int intValue(const QString &name, int defaultValue) const;
    /// Overrides the value that the configuration files give a setting.
    void set(const QString &name, const QString &value) { m_values[name.toLower()] = value; }

private:
    ServerConfig() = default;
    void parse(const QByteArray &text, const QString &file, int depth);
    void readFile(const QString &file, int depth);
    void readRequiredFile(const QString &file, int depth);
    void checkCanOpen(const QString &path, int flags);
    void handleIncludeDirective(const QString &directive, const QString &path, int depth);

    std::optional<Account> m_user;
    QMap<QString, QString> m_values; ///< The values by lower-case setting name.
    int m_filesReadCount = 0;
    size_t m_textHash = 0;
    QString m_readError;
    QString m_skippedFileError;
};

/// Reads postgresql.conf with its includes, and postgresql.auto.conf, as the database's user. The
/// driver's `parameters` are not applied.
[[nodiscard]] ServerConfig readServerConfig(const PostgresqlSettings &settings);

/// Returns the settings of the server's files, overridden by the driver's `parameters`.
[[nodiscard]] ServerConfig readConfigWithParameters(const PostgresqlSettings &settings);

/// Returns ServerConfig::skippedFileError() of the server's files. The result is empty if
/// postgresql.conf belongs in the data directory and no database is there yet.
[[nodiscard]] QString describeUnreadableConfig(const PostgresqlSettings &settings);

/// Returns the path of the pg_hba.conf that a server with @p config reads at its start.
[[nodiscard]] QString findHbaFile(const PostgresqlSettings &settings, const ServerConfig &config);

} // namespace clustd::drivers
