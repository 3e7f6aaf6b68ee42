#pragma once

#include "drivers/exec/exec_settings.h"
#include "drivers/postgresql/owner_files.h"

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
    [[nodiscard]] QString missingClusterError() const
    {
        if (configFile.isEmpty() || QFileInfo::exists(configFile))
            return {};
        // "/etc/postgresql/15/main/postgresql.conf"
        return QStringLiteral(
            "%1 is missing; run 'pg_createcluster %2' here, with the --port that it "
            "has on the other machines, then 'clustd reload'")
            .arg(configFile, configFile.section(u'/', 3, 4).replace(u'/', u' '));
    }

    /// missingCluster(), or why clustd must not use the data directory that postgresql.conf names,
    /// with the remedy. Root creates and moves a data directory, so the database's user must not be
    /// able to choose one that it does not own.
    [[nodiscard]] QString placeFault() const
    {
        if (!missingClusterError().isEmpty() || configFile.isEmpty() || !owner
            || controllerOf(configFile) == 0)
            return missingClusterError();
        QFileInfo place(dataFolder);
        while (!place.exists() && !place.isRoot())
            place.setFile(place.absolutePath());
        if (place.ownerId() == owner->uid)
            return {};
        return QStringLiteral("%1 names the data directory %2, which does not belong to the owner "
                              "of that file; if it is right, run 'install -d -m 700 -o %3 %2'")
            .arg(configFile, dataFolder, QString::number(owner->uid));
    }

    friend bool operator==(const PostgresqlSettings &, const PostgresqlSettings &) = default;
};

} // namespace clustd::drivers
