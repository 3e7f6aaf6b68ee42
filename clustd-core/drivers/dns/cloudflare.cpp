#include "drivers/dns/cloudflare.h"

#include "util/clock.h"
#include "util/words.h"

#include <QJsonArray>
#include <QJsonDocument>
#include <QUrl>

#include <algorithm>
#include <array>
#include <span>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr int kPagesMax = 50;
constexpr Duration kCallMost = 10s;
/// What is there, or no longer there, was read too early: read again.
constexpr std::array kCrossed{81044, 81053, 81054, 81057, 81058};
/// What is said of a token that is not one, or has no right to this.
constexpr std::array kTokenWrong{6003, 6111, 9106, 9109, 10000};

bool isAmong(int code, std::span<const int> codes)
{
    return std::find(codes.begin(), codes.end(), code) != codes.end();
}

} // namespace

Cloudflare::Cloudflare(DnsSettings settings)
    : m_settings(std::move(settings))
    , m_token(m_settings.secretFile)
{
}

void Cloudflare::call(NetworkTask &task, const QByteArray &method, const QString &path,
    const std::optional<QJsonObject> &body, std::function<void(const Answer &)> then)
{
    const Result<QByteArray> token = m_token.token();
    if (!token) {
        then(std::unexpected(DnsTrouble{.why = token.error().text()}));
        return;
    }
    HttpRequest request{method, (m_settings.baseUrl + path).toUtf8(),
        {{"Authorization", "Bearer " + *token}}, std::nullopt};
    if (body) {
        request.headers.emplace_back("Content-Type", "application/json");
        request.body = QJsonDocument(*body).toJson(QJsonDocument::Compact);
    }
    ask(task, request, kCallMost,
        [this, then = std::move(then)](const HttpAnswer &answer) { then(judge(answer)); });
}

Cloudflare::Answer Cloudflare::judge(const HttpAnswer &answer) const
{
    const QString server = serverOf(m_settings.baseUrl.toUtf8());
    DnsTrouble trouble;
    trouble.isPassing = answer.isPassing();
    trouble.pause = answer.pause;
    if (answer.status == 0) {
        trouble.why = m_token.hide(u"no answer from %1: %2"_s.arg(server, answer.trouble));
        return std::unexpected(trouble);
    }
    const QJsonObject said = QJsonDocument::fromJson(answer.body).object();
    if (said[u"success"_s].toBool())
        return said;
    trouble.why = server + u' ' + answer.text();
    bool isTokenWrong = answer.status == 401 || answer.status == 403;
    const QJsonArray errors = said[u"errors"_s].toArray();
    for (const QJsonValue &error : errors) {
        const int code = error[u"code"_s].toInt();
        trouble.why
            += u": %1 (%2)"_s.arg(quoted(m_token.hide(error[u"message"_s].toString()))).arg(code);
        trouble.isPassing = trouble.isPassing || isAmong(code, kCrossed);
        isTokenWrong = isTokenWrong || isAmong(code, kTokenWrong);
    }
    if (answer.status == 429)
        trouble.why += u"; the account's rate limit is exceeded: raise look_every"_s;
    else if (isTokenWrong)
        trouble.why
            += u"; check that the token in %1 is valid and has the permission 'Zone: DNS: Edit' "
               u"for this zone"_s.arg(m_token.path());
    else if (said.isEmpty() && !trouble.isPassing)
        trouble.why += u", which is not how Cloudflare's API responds; check base_url"_s;
    return std::unexpected(trouble);
}

/// Tries @p name, then what is above it: a token for one zone may be refused for any other name.
void Cloudflare::findZone(
    NetworkTask &task, const QString &name, std::function<void(const Found &)> then)
{
    call(task, "GET", u"/zones?name="_s + QString::fromLatin1(QUrl::toPercentEncoding(name)), {},
        [this, &task, name, then = std::move(then)](const Answer &answer) {
            const QString above = name.section(u'.', 1);
            const bool isLast = !m_settings.zone.isEmpty() || !above.contains(u'.');
            if (!answer && (answer.error().isPassing || isLast)) {
                then(std::unexpected(answer.error()));
                return;
            }
            const QJsonArray zones = answer ? (*answer)[u"result"_s].toArray() : QJsonArray();
            m_zone = zones.isEmpty() ? QString() : zones.first()[u"id"_s].toString();
            if (!m_zone.isEmpty())
                readPage(task, 1, then);
            else if (!isLast)
                findZone(task, above, then);
            else
                then(std::unexpected(DnsTrouble{.why
                    = u"the token in %1 has no access to a zone for %2; check that the token has "
                      u"the permission 'Zone: DNS: Edit', and that the zone belongs to the "
                      u"account"_s.arg(m_token.path(), m_settings.name)}));
        });
}

void Cloudflare::read(NetworkTask &task, std::function<void(const Found &)> then)
{
    m_known.clear();
    if (m_zone.isEmpty())
        findZone(
            task, m_settings.zone.isEmpty() ? m_settings.name : m_settings.zone, std::move(then));
    else
        readPage(task, 1, std::move(then));
}

void Cloudflare::readPage(NetworkTask &task, int page, std::function<void(const Found &)> then)
{
    const QString path = u"/zones/%1/dns_records?name=%2&per_page=100&page=%3"_s.arg(m_zone,
        QString::fromLatin1(QUrl::toPercentEncoding(m_settings.name)), QString::number(page));
    call(task, "GET", path, {}, [this, &task, page, then = std::move(then)](const Answer &answer) {
        if (!answer) {
            m_zone.clear(); // It may have moved to another account.
            then(std::unexpected(answer.error()));
            return;
        }
        const QJsonArray records = (*answer)[u"result"_s].toArray();
        for (const QJsonValue one : records) {
            const QString type = one[u"type"_s].toString();
            if (pointsSomewhere(type)
                && usualForm(u"CNAME"_s, one[u"name"_s].toString()) == m_settings.name)
                m_known.push_back({{type, usualForm(type, one[u"content"_s].toString()),
                                       one[u"ttl"_s].toInt(), one[u"proxied"_s].toBool()},
                    one[u"id"_s].toString()});
        }
        if (page < (*answer)[u"result_info"_s][u"total_pages"_s].toInt() && page < kPagesMax) {
            readPage(task, page + 1, then);
            return;
        }
        DnsRecords found;
        for (const Known &known : m_known)
            found.push_back(known.record);
        std::sort(found.begin(), found.end());
        then(found);
    });
}

/// Cloudflare applies a batch in one transaction, deletions first. A record cannot change its type.
/// Records of the same type are patched, so that the name resolves while the batch propagates.
QJsonObject Cloudflare::batchFor(const DnsRecords &wanted) const
{
    std::vector<Known> wrong;
    DnsRecords missing = wanted;
    for (const Known &known : m_known) {
        const auto same = std::find(missing.begin(), missing.end(), known.record);
        if (same == missing.end())
            wrong.push_back(known);
        else
            missing.erase(same);
    }
    QJsonArray patches;
    QJsonArray posts;
    for (const DnsRecord &record : missing) {
        QJsonObject fields{{u"type"_s, record.type}, {u"name"_s, m_settings.name},
            {u"content"_s, record.value}, {u"ttl"_s, record.ttl}, {u"proxied"_s, record.isProxied}};
        const auto old = std::find_if(wrong.begin(), wrong.end(),
            [&record](const Known &known) { return known.record.type == record.type; });
        if (old == wrong.end()) {
            posts.append(fields);
            continue;
        }
        fields.insert(u"id"_s, old->id);
        patches.append(fields);
        wrong.erase(old);
    }
    QJsonArray deletes;
    for (const Known &known : wrong)
        deletes.append(QJsonObject{{u"id"_s, known.id}});
    return {{u"deletes"_s, deletes}, {u"patches"_s, patches}, {u"posts"_s, posts}};
}

void Cloudflare::write(
    NetworkTask &task, const DnsRecords & /*found*/, const DnsRecords &wanted, Written then)
{
    if (!task.activation().isLeaseHeld(clusterNow())) {
        then(leaseIsOver());
        return;
    }
    call(task, "POST", u"/zones/%1/dns_records/batch"_s.arg(m_zone), batchFor(wanted),
        [then = std::move(then)](
            const Answer &answer) { then(answer ? std::nullopt : std::optional(answer.error())); });
}

} // namespace clustd::drivers
