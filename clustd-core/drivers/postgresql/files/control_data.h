#pragma once

#include <QMap>
#include <QString>
#include <QStringList>

#include <optional>

namespace clustd::drivers {

/// The output of pg_controldata for a data directory. It is available even if the server is down.
struct ControlData
{
    QString systemIdentifier; ///< The system identifier, which a primary and its replicas share.
    QString clusterState; ///< For example "shut down", "in production" or "in archive recovery".
    quint32 timeline = 0; ///< The timeline of the latest checkpoint.
    quint64 checkpointLsn = 0; ///< The WAL position of the latest checkpoint.
    quint64 walSegmentSize = 0; ///< The size of a WAL segment in bytes.
    quint64 walPageSize = 0; ///< The size of a WAL page in bytes.
    /// The lowest values of settings such as max_connections with which a replica can start, by
    /// setting name. They are the values that the primary had when it wrote the WAL.
    QMap<QString, int> minHotStandbySettings;
    /// The position and timeline up to which the WAL must be replayed; 0 on most primaries.
    quint64 minRecoveryLsn = 0;
    quint32 minRecoveryTimeline = 0;

    /// Whether the server shut down cleanly as a primary, so that its WAL ends with a shutdown
    /// checkpoint.
    [[nodiscard]] bool isShutDownAsPrimary() const
    {
        return clusterState == QStringLiteral("shut down");
    }
    /// Whether the server last ran as a primary, and so may have accepted writes.
    [[nodiscard]] bool lastRanAsPrimary() const
    {
        return isShutDownAsPrimary() || clusterState == QStringLiteral("in production")
            || clusterState == QStringLiteral("shutting down");
    }

    /// Parses the output of pg_controldata under LC_ALL=C. Returns nothing if it is malformed.
    [[nodiscard]] static std::optional<ControlData> fromLines(const QStringList &lines);
};

/// Converts a WAL position such as "0/3000148" to a number. Returns nothing if it is malformed.
[[nodiscard]] std::optional<quint64> parseWalPosition(const QString &text);

} // namespace clustd::drivers
