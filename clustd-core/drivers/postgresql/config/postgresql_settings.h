#pragma once

#include "drivers/exec/exec_settings.h"
#include "drivers/postgresql/config/untrusted_files.h"
#include "election/move_losses.h"
#include "util/shell_quoted.h"

#include <QFileInfo>
#include <QString>

namespace clustd::drivers {

/// Why a path in the settings cannot be used.
struct PathError
{
    QString what; ///< Empty if there is no error.
    QString remedy;

    [[nodiscard]] bool isEmpty() const { return what.isEmpty(); }
    [[nodiscard]] QString text() const { return what + QStringLiteral("; ") + remedy; }
};

/// The configuration of a driver with `type: postgresql`.
struct PostgresqlSettings
{
    QString dataDirectory;
    QString
        binDirectory; ///< The directory that contains postgres, pg_rewind and the other programs.
    /// The path of postgresql.conf. Empty if that file is in the data directory.
    QString configFileOutsideDataDirectory;
    QString hbaFile; ///< The path of pg_hba.conf.
    quint16 port = 5432;
    bool isSynchronous = false;
    bool isModeImplied = false; ///< The configuration lacks the key `synchronous`.
    /// The maximum amount of WAL that a failover may lose, in bytes.
    quint64 maxLagBytes = 0;
    election::LossKinds acceptedLosses; ///< What a planned move may lose.
    /// Extra libpq options for connections to other machines, such as "sslmode=verify-full".
    QString extraConninfo;
    Environment serverParameters; ///< Server settings that override postgresql.conf.
    /// The command that copies the primary's data. If it is empty, pg_basebackup is used.
    Command customCloneCommand;
    /// The system account that owns the data directory. If unset, clustd's own account is used.
    std::optional<Account> ownerAccount;
    ExecSettings
        serverProcessSettings; ///< The command, account and stop signal of the server process.

    /// The path of postgresql.conf.
    [[nodiscard]] QString postgresqlConfPath() const
    {
        return configFileOutsideDataDirectory.isEmpty()
            ? dataDirectory + QStringLiteral("/postgresql.conf")
            : configFileOutsideDataDirectory;
    }

    /// Returns an error if the configured postgresql.conf does not exist, which means that
    /// pg_createcluster has not been run on this machine.
    [[nodiscard]] PathError missingConfigFileError() const
    {
        if (configFileOutsideDataDirectory.isEmpty()
            || QFileInfo::exists(configFileOutsideDataDirectory))
            return {};
        // The path has the form "/etc/postgresql/15/main/postgresql.conf".
        return {configFileOutsideDataDirectory + QStringLiteral(" is missing"),
            QStringLiteral("run 'pg_createcluster %1' here, with the --port that it has on the "
                           "other machines, then 'clustd reload'")
                .arg(configFileOutsideDataDirectory.section(u'/', 3, 4).replace(u'/', u' '))};
    }

    /// Returns an error if postgresql.conf is missing or the data directory is unsafe to
    /// use.
    ///
    /// The database's user can usually set `data_directory` to any path, if only in an included
    /// file. The data directory must therefore already belong to ownerAccount. If the directory is
    /// missing, its nearest existing parent is checked.
    [[nodiscard]] PathError pathValidationError() const
    {
        if (!missingConfigFileError().isEmpty() || configFileOutsideDataDirectory.isEmpty()
            || !ownerAccount)
            return missingConfigFileError();
        QFileInfo existingPath(dataDirectory);
        while (!existingPath.exists() && !existingPath.isRoot())
            existingPath.setFile(existingPath.absolutePath());
        if (existingPath.ownerId() == ownerAccount->uid)
            return {};
        return {QStringLiteral("%1 names the data directory %2, which does not belong to the "
                               "database's user")
                    .arg(configFileOutsideDataDirectory, dataDirectory),
            QStringLiteral("if it is right, run: install -d -m 700 -o %1 %2")
                .arg(QString::number(ownerAccount->uid),
                    shellQuoted(QFileInfo(dataDirectory).absoluteFilePath()))};
    }

    friend bool operator==(const PostgresqlSettings &, const PostgresqlSettings &) = default;
};

} // namespace clustd::drivers
