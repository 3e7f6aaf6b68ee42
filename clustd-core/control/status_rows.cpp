#include "control/control_api.h"
#include "control/event_names.h"
#include "control/row_codec.h"

namespace clustd::control {

using namespace Qt::Literals::StringLiterals;

static_assert(
    kFieldsCoverAllMembers<CopyRow> && kFieldsCoverAllMembers<DriverRow> && kFieldsCoverAllMembers<AlarmRow> && kFieldsCoverAllMembers<LinkRow> && kFieldsCoverAllMembers<OrderRow> && kFieldsCoverAllMembers<NodeRow> && kFieldsCoverAllMembers<Quorum> && kFieldsCoverAllMembers<SetRow> && kFieldsCoverAllMembers<DelayRow> && kFieldsCoverAllMembers<OutageRow> && kFieldsCoverAllMembers<HearsayRow> && kFieldsCoverAllMembers<ClusterStatus>, "a member is missing in fields(): nobody would be told of it");

namespace {

template <typename Row> Result<Row> parseRowStrictly(const QCborMap &map)
{
    MapReader reader(map);
    Row row;
    detail::readRow(reader, row);
    if (reader.fault())
        return reader.malformed();
    return row;
}

} // namespace

void AlarmRow::usePresentNames()
{
    code = presentName(code);
}

QCborMap toCbor(const LinkRow &row)
{
    return cborOf(row);
}

QCborMap toCbor(const ClusterStatus &status)
{
    return cborOf(status);
}

Result<ClusterStatus> statusFromCbor(const QCborMap &map)
{
    return parseRowStrictly<ClusterStatus>(map);
}

Result<LinkRow> linkFromCbor(const QCborMap &map)
{
    return parseRowStrictly<LinkRow>(map);
}

QJsonObject toJson(const LinkRow &row)
{
    return jsonOf(row);
}

QJsonObject toJson(const ClusterStatus &status)
{
    QJsonObject object = jsonOf(status);
    object.insert(u"schema"_s, kSchema);
    return object;
}

} // namespace clustd::control
