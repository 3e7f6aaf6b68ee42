#include "control/control_api.h"
#include "control/event_names.h"
#include "control/row_codec.h"

namespace clustd::control {

using namespace Qt::Literals::StringLiterals;

static_assert(kNamesAllMembers<
                  CopyRow> && kNamesAllMembers<DriverRow> && kNamesAllMembers<AlarmRow> && kNamesAllMembers<LinkRow> && kNamesAllMembers<OrderRow> && kNamesAllMembers<NodeRow> && kNamesAllMembers<Quorum> && kNamesAllMembers<SetRow> && kNamesAllMembers<DelayRow> && kNamesAllMembers<OutageRow> && kNamesAllMembers<HearsayRow> && kNamesAllMembers<ClusterStatus>,
    "a member is missing in fields(): nobody would be told of it");

namespace {

template <typename Row> Result<Row> parseStrictly(const QCborMap &map)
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
    return parseStrictly<ClusterStatus>(map);
}

Result<LinkRow> linkFromCbor(const QCborMap &map)
{
    return parseStrictly<LinkRow>(map);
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
