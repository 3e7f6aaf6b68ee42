#pragma once

#include "drivers/postgresql/sql/query.h"

#include <QList>

/// The queries about the physical slots `clustd_*`, which replicas use from PostgreSQL 17 so that
/// they can synchronize logical failover slots.
namespace clustd::drivers::queries {

/// No replica uses a slot of this name. While `synchronized_standby_slots` names it, the clients of
/// failover slots therefore receive nothing.
inline constexpr QStringView kAwaitingReplicasSlot = u"clustd_awaiting_replicas";

/// Whether a value of `synchronized_standby_slots` is empty or names only clustd's slots. Any other
/// value is the user's.
[[nodiscard]] bool namesOnlyReplicaSlots(const QString &value);

struct ReplicaSlotUse
{
    struct Stream
    {
        QString slotName; ///< It is validated, so it needs no escaping in SQL.
        QString applicationName;
    };
    QString synchronizedStandbySlots; ///< The value that is in force.
    QList<Stream> streams; ///< The replicas that stream through their slots, sorted by slot.
};
[[nodiscard]] Query<ReplicaSlotUse> replicaSlotUse();

/// Returns SQL, for a primary or a replica, that resets clustd's invalidated and unused slots,
/// and drops those that stay unused.
[[nodiscard]] QString maintainReplicaSlotsSql();

/// Returns SQL that drops what remains on a replica from its time as primary: clustd's slots, and
/// the originals of @p failoverSlots. PostgreSQL cannot synchronize a failover slot while an
/// unsynchronized local slot has the same name.
[[nodiscard]] QString dropFormerPrimarySlotsSql(const QStringList &failoverSlots);

} // namespace clustd::drivers::queries
