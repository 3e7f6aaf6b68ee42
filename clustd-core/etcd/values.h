#pragma once

#include "election/messages.h"
#include "election/register.h"

#include <QByteArray>
#include <QJsonObject>

#include <optional>

/// What clustd keeps in etcd, as JSON that people can read with `etcdctl get`.
namespace clustd::etcd {

[[nodiscard]] QByteArray encode(const election::MasterRecord &record);
/// Whatever is no record of ours is held by nobody that could renew it (E3).
[[nodiscard]] election::MasterRecord decodeRecord(const QByteArray &value);

/// What a machine says of itself (E4).
struct Presence
{
    election::NodeIncarnation node;
    election::NodeStatus status;
    QJsonObject detail = QJsonObject(); ///< For people; the election does not look into it
};
[[nodiscard]] QByteArray encode(const Presence &presence);
/// Nothing if it is not of that shape.
[[nodiscard]] std::optional<Presence> decodePresence(
    const NodeId &machine, const QByteArray &value);

} // namespace clustd::etcd
