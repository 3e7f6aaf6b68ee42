#pragma once

#include "drivers/exec/exec_settings.h"

#include <QFileInfo>
#include <QString>

namespace clustd::drivers {

/// The keys of `type: postgresql`.
struct PostgresqlSettings
{
    QString dataFolder;
    QString programs; ///< The folder with postgres, pg_rewind ...
    QString configFile; ///< postgresql.conf; empty: in the data directory
    QString hbaFile; ///< pg_hba.conf
    quint16 port = 5432;
    bool isSynchronous = false;
    quint64 maxLag = 0; ///< Bytes
    QString connection; ///< Of libpq, for connections to other machines: "sslmode=verify-full"
    Environment parameters; ///< Beside those of the file
    Command copy; ///< Makes a copy of the master's data; empty: pg_basebackup
    std::optional<Account> owner; ///< Of the data; nothing: this process runs as them
    ExecSettings server; ///< `run`: how it is started

    /// postgresql.conf
    [[nodiscard]] QString fileOfServer() const
    {
        return configFile.isEmpty() ? dataFolder + QStringLiteral("/postgresql.conf") : configFile;
    }

    /// With the remedy, where Debian's cluster was not created on this machine; else empty.
    [[nodiscard]] QString missingCluster() const
    {
        if (configFile.isEmpty() || QFileInfo::exists(configFile))
            return {};
        // "/etc/postgresql/15/main/postgresql.conf"
        return QStringLiteral(
            "%1 is missing; run 'pg_createcluster %2' here, with the --port that it "
            "has on the other machines, then 'clustd reload'")
            .arg(configFile, configFile.section(u'/', 3, 4).replace(u'/', u' '));
    }

    friend bool operator==(const PostgresqlSettings &, const PostgresqlSettings &) = default;
};

} // namespace clustd::drivers
