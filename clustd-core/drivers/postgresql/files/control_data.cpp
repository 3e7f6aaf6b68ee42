#include "drivers/postgresql/files/control_data.h"

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

std::optional<quint64> parseWalPosition(const QString &text)
{
    bool isHigh = false;
    bool isLow = false;
    const quint64 high = text.section(u'/', 0, 0).toULongLong(&isHigh, 16);
    const quint64 low = text.section(u'/', 1).toULongLong(&isLow, 16);
    return isHigh && isLow ? std::optional((high << 32U) + low) : std::nullopt;
}

std::optional<ControlData> ControlData::fromLines(const QStringList &lines)
{
    QMap<QString, QString> fields;
    for (const QString &line : lines)
        fields[line.section(u':', 0, 0)] = line.section(u':', 1).trimmed();
    ControlData data;
    data.systemIdentifier = fields[u"Database system identifier"_s];
    data.clusterState = fields[u"Database cluster state"_s];
    data.timeline = fields[u"Latest checkpoint's TimeLineID"_s].toUInt();
    data.checkpointLsn = parseWalPosition(fields[u"Latest checkpoint location"_s]).value_or(0);
    data.minRecoveryLsn
        = parseWalPosition(fields[u"Minimum recovery ending location"_s]).value_or(0);
    data.minRecoveryTimeline = fields[u"Min recovery ending loc's timeline"_s].toUInt();
    data.walSegmentSize = fields[u"Bytes per WAL segment"_s].toULongLong();
    data.walPageSize = fields[u"WAL block size"_s].toULongLong();
    for (const auto &[name, label] : {std::pair{u"max_connections"_s, u"max_connections setting"_s},
             {u"max_worker_processes"_s, u"max_worker_processes setting"_s},
             {u"max_wal_senders"_s, u"max_wal_senders setting"_s},
             {u"max_prepared_transactions"_s, u"max_prepared_xacts setting"_s},
             {u"max_locks_per_transaction"_s, u"max_locks_per_xact setting"_s}})
        data.minHotStandbySettings[name] = fields[label].toInt();
    const bool isComplete = !data.systemIdentifier.isEmpty() && !data.clusterState.isEmpty()
        && data.timeline > 0 && data.walSegmentSize > 0;
    return isComplete ? std::optional(data) : std::nullopt;
}

} // namespace clustd::drivers
