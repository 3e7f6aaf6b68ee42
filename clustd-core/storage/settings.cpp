#include "storage/settings.h"

#include "control/maintenance_reasons.h"
#include "util/enum_names.h"

#include <QJsonArray>
#include <QJsonDocument>
#include <QJsonObject>

#include <algorithm>

namespace clustd::storage {

using namespace Qt::Literals::StringLiterals;

namespace {

QJsonValue toValue(const QDateTime &time)
{
    return time.isValid() ? QJsonValue(time.toUTC().toString(Qt::ISODateWithMs)) : QJsonValue();
}

QDateTime toTime(const QJsonValue &value)
{
    return QDateTime::fromString(value.toString(), Qt::ISODateWithMs);
}

} // namespace

void FailureRecord::add(std::chrono::seconds servedFor)
{
    m_count = servedFor >= kLongestFailureSpan ? 1 : std::min(m_count + 1, kFailuresMost);
}

void FailureRecord::noteFailure(const QDateTime &now, std::chrono::seconds servedFor)
{
    add(servedFor);
    m_until = now.addSecs(failureSpan(m_count).count());
}

void FailureRecord::noteLoss(const QDateTime &now, std::chrono::seconds servedFor)
{
    add(servedFor);
    m_until = now.addSecs(failureSpan(m_count - 1).count());
}

bool FailureRecord::isLate(const QDateTime &now) const
{
    // A clock that was set back must not make the record last longer than its span.
    return m_until.isValid() && now < m_until
        && std::chrono::seconds(now.secsTo(m_until)) <= kLongestFailureSpan;
}

bool Settings::shiftExpiryTimes(qint64 ms)
{
    bool hasAny = false;
    for (QDateTime *end : {&maintenance.until, &pause.until, &failures.m_until}) {
        hasAny = hasAny || end->isValid();
        *end = end->addMSecs(ms);
    }
    return hasAny;
}

QByteArray Settings::toJson() const
{
    QJsonObject maintained{{u"on"_s, maintenance.on}, {u"until"_s, toValue(maintenance.until)},
        {u"reason"_s, maintenance.reason}, {u"by"_s, maintenance.by}};
    if (maintenance.on)
        maintained[u"kind"_s] = nameOfValue(maintenance.kind);
    if (maintenance.isDeparture)
        maintained[u"leaving"_s] = true;
    QJsonObject object{{u"schema"_s, 1}, {u"maintenance"_s, maintained},
        // As texts: a JSON number holds only 53 bits.
        {u"pause"_s,
            QJsonObject{{u"on"_s, pause.on}, {u"until"_s, toValue(pause.until)},
                {u"term"_s, QString::number(pause.term.value())},
                {u"n"_s, QString::number(pause.n)}, {u"by"_s, pause.by},
                {u"reason"_s, pause.reason}}},
        {u"failures"_s,
            QJsonObject{{u"count"_s, failures.m_count}, {u"until"_s, toValue(failures.m_until)}}}};
    if (cleanStop)
        object[u"clean_stop"_s]
            = QJsonObject{{u"last_master"_s, QString::fromStdString(cleanStop->lastMaster.value())},
                {u"term"_s, QString::number(cleanStop->term.value())}};
    QJsonObject starts;
    for (const auto &[driver, start] : failedStarts)
        starts[driver]
            = QJsonObject{{u"config"_s, start.configHash}, {u"needs_check"_s, start.needsCheck}};
    if (!starts.isEmpty())
        object[u"failed_starts"_s] = starts;
    QJsonObject hosts;
    for (const auto &[name, known] : addresses)
        hosts[name] = known;
    if (!hosts.isEmpty())
        object[u"addresses"_s] = hosts;
    if (updateStage != election::UpdateStage::None)
        object[u"update"_s] = nameOfValue(updateStage);
    if (!passedChecks.isEmpty())
        object[u"passed_checks"_s] = QJsonArray::fromStringList(passedChecks);
    return QJsonDocument(object).toJson();
}

Result<Settings> Settings::fromJson(const QByteArray &json)
{
    Settings settings;
    if (json.isEmpty())
        return settings;
    QJsonParseError parse;
    const QJsonDocument document = QJsonDocument::fromJson(json, &parse);
    if (!document.isObject() || document[u"schema"_s].toInt() != 1) {
        return fail(ErrorCode::Storage, u"settings.json"_s,
            parse.error == QJsonParseError::NoError ? u"the file's schema version is not 1"_s
                                                    : parse.errorString(),
            u"maintenance and pause are now off; set them again if they were on"_s);
    }
    const QJsonValue maintenance = document[u"maintenance"_s];
    settings.maintenance = {maintenance[u"on"_s].toBool(), toTime(maintenance[u"until"_s]),
        maintenance[u"reason"_s].toString(), maintenance[u"by"_s].toString(),
        maintenance[u"leaving"_s].toBool()};
    if (storage::Maintenance &read = settings.maintenance; read.on)
        read.kind = valueNamed<election::MaintenanceKind>(maintenance[u"kind"_s].toString())
                        .value_or(control::kindOfReason(read.reason));
    const QJsonValue pause = document[u"pause"_s];
    settings.pause = {pause[u"on"_s].toBool(), toTime(pause[u"until"_s]),
        Term{pause[u"term"_s].toString().toULongLong()}, pause[u"n"_s].toString().toULongLong(),
        pause[u"by"_s].toString(), pause[u"reason"_s].toString()};
    QJsonValue failures = document[u"failures"_s];
    if (failures.isUndefined())
        failures = document[u"sick"_s]; // Its name in files of earlier builds
    settings.failures.m_count = std::clamp(failures[u"count"_s].toInt(), 0, kFailuresMost);
    settings.failures.m_until = toTime(failures[u"until"_s]);
    if (const QJsonValue stop = document[u"clean_stop"_s]; stop.isObject())
        settings.cleanStop
            = election::CleanStop{NodeId{stop[u"last_master"_s].toString().toStdString()},
                Term{stop[u"term"_s].toString().toULongLong()}};
    const QJsonObject starts = document[u"failed_starts"_s].toObject();
    for (auto it = starts.begin(); it != starts.end(); ++it) {
        const QJsonObject start = it.value().toObject();
        settings.failedStarts[it.key()]
            = {start[u"config"_s].toString(), start[u"needs_check"_s].toBool()};
    }
    const QJsonObject hosts = document[u"addresses"_s].toObject();
    for (auto it = hosts.begin(); it != hosts.end(); ++it)
        settings.addresses[it.key()] = it.value().toString();
    settings.updateStage = valueNamed<election::UpdateStage>(document[u"update"_s].toString())
                               .value_or(election::UpdateStage::None);
    settings.passedChecks = document[u"passed_checks"_s].toVariant().toStringList();
    return settings;
}

} // namespace clustd::storage
