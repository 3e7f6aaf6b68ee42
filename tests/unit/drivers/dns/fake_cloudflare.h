#pragma once

#include "support/http_server.h"

#include <QJsonArray>
#include <QJsonDocument>
#include <QJsonObject>
#include <QUrl>
#include <QUrlQuery>

#include <algorithm>

namespace clustd::test {

/// Cloudflare's API, version 4, as far as records go: its pages, its errors and its limits. It has
/// one zone, example.com, and small pages.
class FakeCloudflare
{
public:
    using Answer = HttpServer::Answer;
    using Request = HttpServer::Request;

    FakeCloudflare()
        : server([this](const Request &request) { return answer(request); })
    {
    }

    void add(const QString &type, const QString &content, int ttl = 60,
        const QString &name = QStringLiteral("www.example.com"))
    {
        records.append(QJsonObject{{QStringLiteral("id"), QStringLiteral("r%1").arg(++m_count)},
            {QStringLiteral("type"), type}, {QStringLiteral("name"), name},
            {QStringLiteral("content"), content}, {QStringLiteral("ttl"), ttl},
            {QStringLiteral("proxied"), false}});
    }
    /// "A 203.0.113.10 60", sorted, of www.example.com.
    [[nodiscard]] QStringList rows() const
    {
        QStringList result;
        for (const QJsonValue &one : records) {
            if (one[QStringLiteral("name")] == QStringLiteral("www.example.com"))
                result += QStringLiteral("%1 %2 %3")
                              .arg(one[QStringLiteral("type")].toString(),
                                  one[QStringLiteral("content")].toString())
                              .arg(one[QStringLiteral("ttl")].toInt());
        }
        result.sort();
        return result;
    }
    /// Requests that changed something, or tried to.
    [[nodiscard]] int writes() const
    {
        return int(std::count_if(server.requests.begin(), server.requests.end(),
            [](const Request &request) { return request.method != "GET"; }));
    }

    QByteArray token = "t0k3n-of-the-api";
    int limited = 0; ///< So many requests are refused with 429
    QByteArray wait = "1"; ///< That is asked for then
    bool isForOneZone = false; ///< The token: of any other name it may not even ask
    int broken = 0; ///< So many are answered by a proxy that finds no API
    QJsonArray records;
    HttpServer server;

private:
    static constexpr int kPerPage = 2;

    static Answer said(int status, const QJsonValue &result, const QJsonObject &info = {})
    {
        return {status,
            QJsonDocument(
                QJsonObject{{QStringLiteral("success"), true},
                    {QStringLiteral("errors"), QJsonArray()}, {QStringLiteral("result"), result},
                    {QStringLiteral("result_info"), info}})
                .toJson()};
    }
    static Answer refused(int status, int code, const QString &message, const QByteArray &head = {})
    {
        const QJsonObject error{
            {QStringLiteral("code"), code}, {QStringLiteral("message"), message}};
        return {status,
            QJsonDocument(QJsonObject{{QStringLiteral("success"), false},
                              {QStringLiteral("errors"), QJsonArray{error}},
                              {QStringLiteral("result"), QJsonValue::Null}})
                .toJson(),
            head};
    }
    static Answer page(const QJsonArray &all, const QUrlQuery &query)
    {
        const int number = std::max(query.queryItemValue(QStringLiteral("page")).toInt(), 1);
        QJsonArray shown;
        for (int i = (number - 1) * kPerPage; i < std::min<int>(number * kPerPage, int(all.size()));
             ++i)
            shown.append(all[i]);
        return said(200, shown,
            {{QStringLiteral("page"), number}, {QStringLiteral("per_page"), kPerPage},
                {QStringLiteral("total_count"), int(all.size())},
                {QStringLiteral("total_pages"), (int(all.size()) + kPerPage - 1) / kPerPage}});
    }

    /// What keeps @p record from standing beside the others, of which @p id is changed.
    [[nodiscard]] std::optional<Answer> objection(
        const QJsonObject &record, const QString &id) const
    {
        const QString type = record[QStringLiteral("type")].toString();
        const int ttl = record[QStringLiteral("ttl")].toInt();
        if (ttl != 1 && (ttl < 60 || ttl > 86400))
            return refused(400, 9021, QStringLiteral("Invalid TTL. Must be between 60 and 86400"));
        for (const QJsonValue &one : records) {
            if (one[QStringLiteral("id")] == id
                || one[QStringLiteral("name")] != record[QStringLiteral("name")])
                continue;
            const QString other = one[QStringLiteral("type")].toString();
            if (other == type
                && one[QStringLiteral("content")] == record[QStringLiteral("content")])
                return refused(400, 81058, QStringLiteral("An identical record already exists."));
            const bool areAddresses
                = other != QLatin1StringView("CNAME") && type != QLatin1StringView("CNAME");
            if (!areAddresses && other != QLatin1StringView("TXT"))
                return refused(400, 81053,
                    QStringLiteral("An A, AAAA, or CNAME record with that host already exists."));
        }
        return std::nullopt;
    }

    Answer answer(const Request &request)
    {
        if (broken > 0) {
            --broken;
            return {502, "<html>Bad gateway</html>"};
        }
        if (limited > 0) {
            --limited;
            return refused(429, 10000, QStringLiteral("Please wait and consider throttling"),
                "Retry-After: " + wait + "\r\n");
        }
        if (request.header("Authorization") != "Bearer " + token)
            return refused(403, 9109, QStringLiteral("Invalid access token"));
        const QUrl url = QUrl::fromEncoded(request.target);
        const QUrlQuery query(url);
        const QString name = query.queryItemValue(QStringLiteral("name"));
        if (url.path() == QLatin1StringView("/client/v4/zones")) {
            QJsonArray zones;
            if (isForOneZone && name != QLatin1StringView("example.com"))
                return refused(403, 0,
                    QStringLiteral("Actor requires permission "
                                   "'com.cloudflare.api.account.zone.list' to list zones"));
            if (name == QLatin1StringView("example.com"))
                zones.append(QJsonObject{
                    {QStringLiteral("id"), QStringLiteral("z1")}, {QStringLiteral("name"), name}});
            return page(zones, query);
        }
        const QString base = QStringLiteral("/client/v4/zones/z1/dns_records");
        if (!url.path().startsWith(base))
            return refused(404, 7003, QStringLiteral("Could not route to the path"));
        if (request.method == "GET") {
            QJsonArray named;
            for (const QJsonValue &one : std::as_const(records)) {
                if (one[QStringLiteral("name")] == name)
                    named.append(one);
            }
            return page(named, query);
        }
        if (request.method != "POST" || url.path() != base + QStringLiteral("/batch"))
            return refused(404, 7003, QStringLiteral("Could not route to the path"));
        return applyBatch(QJsonDocument::fromJson(request.body).object());
    }

    /// A batch is one transaction, with a fixed order of its parts.
    Answer applyBatch(const QJsonObject &batch)
    {
        const QJsonArray before = records;
        for (const QStringView part : {u"deletes", u"patches", u"posts"}) {
            const QJsonArray changes = batch[part].toArray();
            for (const QJsonValue record : changes) {
                if (Answer result = applyChange(part, record.toObject()); result.status != 200) {
                    records = before;
                    return result;
                }
            }
        }
        return said(200, batch);
    }

    Answer applyChange(QStringView part, QJsonObject record)
    {
        const QString id = record.value(u"id").toString();
        if (part == u"posts") {
            if (const std::optional<Answer> why = objection(record, {}))
                return *why;
            record.insert(QStringLiteral("id"), QStringLiteral("r%1").arg(++m_count));
            records.append(record);
            return said(200, record);
        }
        const auto at = std::find_if(records.begin(), records.end(),
            [&id](const QJsonValue &one) { return one[QStringLiteral("id")] == id; });
        if (at == records.end())
            return refused(404, 81044, QStringLiteral("Record does not exist."));
        if (part == u"deletes") {
            records.erase(at);
            return said(200, QJsonObject{{QStringLiteral("id"), id}});
        }
        if (at->toObject().value(u"type") != record.value(u"type"))
            return refused(400, 1004, QStringLiteral("The type of a record cannot change."));
        if (const std::optional<Answer> why = objection(record, id))
            return *why;
        record.insert(QStringLiteral("id"), id);
        *at = record;
        return said(200, record);
    }

    int m_count = 0;
};

} // namespace clustd::test
