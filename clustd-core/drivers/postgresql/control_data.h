#pragma once

#include <QMap>
#include <QString>
#include <QStringList>

#include <optional>

namespace clustd::drivers {

/// What pg_controldata says of a data directory, whether its server runs or not.
struct ControlData
{
    QString system; ///< Identifier of the database, the same in all copies of it
    QString state; ///< "shut down", "in production", "in archive recovery"
    quint32 timeline = 0; ///< Of the latest checkpoint
    quint64 checkpoint = 0; ///< WAL position of the latest
    quint64 segmentSize = 0; ///< Of the files of WAL, in bytes
    quint64 pageSize = 0; ///< Of WAL, in bytes
    QString walLevel; ///< Under which the WAL was written
    /// What a replica must have at least, by the names of postgresql.conf: as the server had that
    /// wrote the WAL.
    QMap<QString, int> leastOfReplica;

    /// In order, and not as a replica: its WAL ends with that.
    [[nodiscard]] bool isShutDownAsPrimary() const { return state == QStringLiteral("shut down"); }
    /// The copy has taken writes since it was last started.
    [[nodiscard]] bool isOfPrimary() const
    {
        return isShutDownAsPrimary() || state == QStringLiteral("in production")
            || state == QStringLiteral("shutting down");
    }

    /// @param lines as it prints them with LC_ALL=C; nothing where they are of another form
    [[nodiscard]] static std::optional<ControlData> fromLines(const QStringList &lines);
};

/// "0/3000148" as a number; nothing: it is none.
[[nodiscard]] std::optional<quint64> walPosition(const QString &text);

} // namespace clustd::drivers
