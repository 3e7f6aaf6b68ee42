#pragma once

#include <QMap>
#include <QString>

namespace clustd::drivers {

/// Where packages put the servers of PostgreSQL: Debian's, postgresql.org's for Red Hat, and Red
/// Hat's own.
///
/// Thread: any. Errors: none.
class ServerPlaces
{
public:
    /// @param root that of the file system; tests have their own
    explicit ServerPlaces(QString root = {})
        : m_root(std::move(root))
    {
    }

    /// The folder with postgres, pg_rewind ... for the data in @p dataFolder: those of their
    /// version. Where there are no data yet, their path names it (/var/lib/pgsql/15/data), or it is
    /// the newest. Where nothing is installed, as Debian would have it.
    [[nodiscard]] QString binDirectoryFor(const QString &dataFolder) const;

    /// The unit with which Red Hat's packages start the server of @p dataFolder:
    /// "postgresql-15.service". Empty: they have none for it.
    [[nodiscard]] static QString unitFor(const QString &dataFolder);
    [[nodiscard]] bool isStartedAtBoot(const QString &unit) const;

private:
    [[nodiscard]] int versionOf(const QString &dataFolder) const; ///< 0: it has none
    [[nodiscard]] QMap<int, QString> installedVersions() const; ///< Their folders, by version

    QString m_root;
};

} // namespace clustd::drivers
