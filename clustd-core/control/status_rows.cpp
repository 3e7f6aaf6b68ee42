#include "control/control_api.h"
#include "control/diagnosis.h"
#include "control/row_codec.h"
#include "control/service_facts.h"

#include <QRegularExpression>

namespace clustd::control {

using namespace Qt::Literals::StringLiterals;

static_assert(
    kFieldsCoverAllMembers<CopyRow> && kFieldsCoverAllMembers<DriverRow> && kFieldsCoverAllMembers<AlarmRow> && kFieldsCoverAllMembers<LinkRow> && kFieldsCoverAllMembers<OrderRow> && kFieldsCoverAllMembers<NodeRow> && kFieldsCoverAllMembers<Quorum> && kFieldsCoverAllMembers<SetRow> && kFieldsCoverAllMembers<DelayRow> && kFieldsCoverAllMembers<OutageRow> && kFieldsCoverAllMembers<HearsayRow> && kFieldsCoverAllMembers<ClusterStatus>, "a member is missing in fields(): nobody would be told of it");
static_assert(kFieldsCoverAllMembers<DriverReports>);
static_assert(kFieldsCoverAllMembers<SuccessorRow> && kFieldsCoverAllMembers<EtcdMemberRow>);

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

/// Finds the drivers in the text of a row that lacks the field, because it comes from an earlier
/// release or from a stored event. Such a text reads "NAME: ..." or, after failed preflight checks,
/// "cannot run the service: NAME: ...; NAME: ...".
QStringList guessAlarmDrivers(const AlarmRow &alarm)
{
    static const QRegularExpression name(QStringLiteral("(?<=^|service: |; )[^\\s:;]+(?=: )"));
    QStringList names;
    for (const QRegularExpressionMatch &match : name.globalMatch(alarm.text))
        names += match.captured();
    return names;
}

} // namespace

AlarmRow AlarmRow::of(
    const QString &code, const QString &node, const AlarmMessage &message, const Output &output)
{
    return {code, node, message.text(), output, message.remedy, message.drivers};
}

AlarmMessage AlarmRow::message() const
{
    AlarmMessage message
        = remedy ? AlarmMessage::fromText(text, *remedy) : AlarmMessage::guessFromText(text);
    message.drivers = drivers ? *drivers : guessAlarmDrivers(*this);
    return message;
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
    const Diagnosis diagnosis = diagnose(status);
    QJsonArray problems;
    for (const Problem &problem : diagnosis.problems)
        problems.append(toCbor(problem).toJsonObject());
    object.insert(u"verdict"_s, diagnosis.word);
    object.insert(u"problems"_s, problems);
    return object;
}

} // namespace clustd::control
