#pragma once

#include "drivers/processes/account.h"

#include <QMap>
#include <QString>

namespace clustd::drivers {

/// Locates PostgreSQL's programs and systemd units. It supports Debian's packages, Red Hat's
/// packages, and the postgresql.org packages for Red Hat.
///
/// Thread: any. Errors: none.
class InstallationLocator
{
public:
    /// @param root a prefix for all paths, for tests
    explicit InstallationLocator(QString root = {})
        : m_fileSystemRoot(std::move(root))
    {
    }

    /// Returns the directory with the PostgreSQL programs for the version of @p dataDirectory. If
    /// there is no data yet, the version is taken from the path, as in /var/lib/pgsql/15/data. If
    /// the path has none, the newest installed version is used. If PostgreSQL is not installed, the
    /// result is the directory that Debian would use.
    [[nodiscard]] QString findBinDirectory(
        const QString &dataDirectory, const std::optional<Account> &owner) const;

    /// The systemd unit with which Red Hat's packages start the server of @p dataDirectory, such as
    /// "postgresql-15.service"; empty if there is none.
    [[nodiscard]] static QString redHatSystemdUnit(const QString &dataDirectory);
    [[nodiscard]] bool isUnitEnabled(const QString &unit) const;

private:
    /// The major version of the data directory; 0 if it is unknown.
    [[nodiscard]] int detectMajorVersion(
        const QString &dataDirectory, const std::optional<Account> &owner) const;
    /// The program directories by major version.
    [[nodiscard]] QMap<int, QString> binDirectoriesByVersion() const;

    QString m_fileSystemRoot;
};

} // namespace clustd::drivers
