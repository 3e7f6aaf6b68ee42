#include "drivers/dns/dynamic_update.h"

#include "util/clock.h"
#include "util/words.h"

#include <QRegularExpression>

#include <algorithm>
#include <array>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr Duration kExchangeMost = 10s;
constexpr std::array kPointingTypes{"A", "AAAA", "CNAME"};

} // namespace

DynamicUpdate::DynamicUpdate(DnsSettings settings)
    : m_settings(std::move(settings))
    , m_secret(m_settings.secretFile)
{
}

Result<TsigKey> DynamicUpdate::key()
{
    const Result<QByteArray> text = m_secret.contents();
    if (!text)
        return fail(text.error());
    Result<TsigKey> key = parseTsigKey(*text, m_secret.path());
    if (key)
        m_secret.keepHidden(key->secret);
    return key;
}

void DynamicUpdate::read(NetworkTask &task, std::function<void(const Found &)> then)
{
    const Result<TsigKey> key = this->key();
    if (!key) {
        then(std::unexpected(DnsTrouble{.why = key.error().text()}));
        return;
    }
    // A CNAME answers a question for an address too.
    QByteArray questions;
    for (const char *type : {"A", "AAAA"})
        questions += '@' + m_settings.server.toUtf8() + " -p " + QByteArray::number(m_settings.port)
            + " -y " + key->algorithm + ':' + key->name + ':' + key->secret + " -q "
            + m_settings.name.toUtf8() + ". -t " + type
            + " +noall +comments +answer +norecurse +time=2 +tries=2\n";
    task.run({u"dig"_s, u"-r"_s, u"-f"_s, u"-"_s}, questions, kExchangeMost,
        [this, then = std::move(then)](
            const NetworkTask::Reply &reply) { then(judgeAnswers(reply)); });
}

/// What a status of RFC 2136 or 8945 means to whoever can mend it.
DnsTrouble DynamicUpdate::refusal(const QString &status) const
{
    DnsTrouble trouble;
    trouble.why = u"%1 answered %2"_s.arg(m_settings.server, status);
    if (status == u"REFUSED" || status == u"NOTZONE")
        trouble.why += u"; the server must be the zone's primary and allow the key to change %1 "
                       u"(update-policy or allow-update)"_s.arg(m_settings.name);
    else if (status.startsWith(u"NOTAUTH") || status.startsWith(u"BAD"))
        trouble.why
            += u"; the key in %1 is not the server's, the server has no such zone, or the clocks "
               u"differ by minutes"_s.arg(m_secret.path());
    else
        trouble.isPassing = true;
    return trouble;
}

DnsProvider::Found DynamicUpdate::judgeAnswers(const NetworkTask::Reply &reply) const
{
    static const QRegularExpression header(u"^;; ->>HEADER<<-.* status: ([A-Z]+)"_s);
    static const QRegularExpression answer(u"^(\\S+)\\s+(\\d+)\\s+IN\\s+([A-Z]+)\\s+(\\S+)$"_s);
    DnsRecords found;
    int answers = 0;
    bool isAuthority = true;
    QString trouble;
    const QStringList lines = QString::fromUtf8(reply.output).split(u'\n');
    for (const QString &line : lines) {
        if (const auto status = header.match(line); status.hasMatch()) {
            ++answers;
            if (status.captured(1) != u"NOERROR" && status.captured(1) != u"NXDOMAIN")
                return std::unexpected(refusal(status.captured(1)));
        } else if (line.startsWith(u";; flags:")) {
            isAuthority = isAuthority && line.section(u';', 2, 2).split(u' ').contains(u"aa"_s);
        } else if (line.startsWith(u";; ") && answers == 0 && trouble.isEmpty()) {
            trouble = line.mid(3); // ";; communications error to 10.0.0.53#53: connection refused"
        } else if (const auto record = answer.match(line); record.hasMatch()) {
            const QString type = record.captured(3);
            if (pointsSomewhere(type)
                && usualForm(u"CNAME"_s, record.captured(1)) == m_settings.name)
                found.push_back(
                    {type, usualForm(type, record.captured(4)), record.captured(2).toInt()});
        }
    }
    if (answers < 2) {
        const QString why = trouble.isEmpty() ? reply.outcome.why : m_secret.hide(trouble);
        return std::unexpected(DnsTrouble{
            .why = u"no answer from %1: %2"_s.arg(m_settings.server, why), .isPassing = true});
    }
    if (!isAuthority)
        return std::unexpected(DnsTrouble{
            .why = u"%1 is not authoritative for %2; set server to the primary server of its "
                   u"zone"_s.arg(m_settings.server, m_settings.name)});
    std::sort(found.begin(), found.end());
    found.erase(std::unique(found.begin(), found.end()), found.end());
    return found;
}

QByteArray DynamicUpdate::preamble(const TsigKey &key) const
{
    QByteArray orders
        = "server " + m_settings.server.toUtf8() + ' ' + QByteArray::number(m_settings.port) + '\n';
    if (!m_settings.zone.isEmpty())
        orders += "zone " + m_settings.zone.toUtf8() + ".\n";
    orders += "key " + key.algorithm + ':' + key.name + ' ' + key.secret + '\n';
    return orders;
}

/// A server checks the permission for the deletion of a record that does not exist, and then
/// ignores it (RFC 2136, 3.3 and 3.4.2.4).
void DynamicUpdate::testWrite(NetworkTask &task, const Written &then)
{
    const Result<TsigKey> key = this->key();
    if (!key)
        return then(DnsTrouble{.why = key.error().text()});
    task.run({u"nsupdate"_s},
        preamble(*key) + "update delete " + m_settings.name.toUtf8()
            + ". A 255.255.255.255\nsend\n",
        kExchangeMost, [this, then](const NetworkTask::Reply &reply) { then(judgeUpdate(reply)); });
}

void DynamicUpdate::write(
    NetworkTask &task, const DnsRecords &found, const DnsRecords &wanted, Written then)
{
    const Result<TsigKey> key = this->key();
    if (!key || !task.activation().isLeaseHeld(clusterNow())) {
        then(key ? leaseIsOver() : DnsTrouble{.why = key.error().text()});
        return;
    }
    const QByteArray name = m_settings.name.toUtf8() + ". ";
    const auto valueOf = [](const DnsRecord &record) {
        return record.type.toUtf8() + ' ' + record.value.toUtf8()
            + (record.type == u"CNAME" ? ".\n" : "\n");
    };
    QByteArray orders = preamble(*key);
    for (const char *type : kPointingTypes) {
        const bool isThere = std::any_of(found.begin(), found.end(),
            [type](const DnsRecord &record) { return record.type == QLatin1StringView(type); });
        if (!isThere)
            orders += "prereq nxrrset " + name + type + '\n';
    }
    for (const DnsRecord &record : found)
        orders += "prereq yxrrset " + name + "IN " + valueOf(record);
    for (const char *type : kPointingTypes)
        orders += "update delete " + name + type + '\n';
    for (const DnsRecord &record : wanted)
        orders += "update add " + name + QByteArray::number(record.ttl) + " IN " + valueOf(record);
    task.run({u"nsupdate"_s}, orders + "send\n", kExchangeMost,
        [this, &task, found, wanted, then = std::move(then)](const NetworkTask::Reply &reply) {
            const std::optional<DnsTrouble> trouble = judgeUpdate(reply);
            // A name that does not exist is read with the records of a wildcard.
            if (trouble && trouble->isCrossed && !found.empty())
                write(task, {}, wanted, then);
            else
                then(trouble);
        });
}

std::optional<DnsTrouble> DynamicUpdate::judgeUpdate(const NetworkTask::Reply &reply) const
{
    if (reply.outcome.isOk)
        return std::nullopt;
    const QString said = m_secret.hide(QString::fromUtf8(reply.output).trimmed());
    static const QRegularExpression failed(
        u"(?:update failed|failed): ([A-Z]+(?:\\([A-Z]+\\))?)$"_s,
        QRegularExpression::MultilineOption);
    const QString status = failed.match(said).captured(1);
    if (status == u"NXRRSET" || status == u"YXRRSET")
        return DnsTrouble{.why = u"somebody else has just changed %1"_s.arg(m_settings.name),
            .isPassing = true,
            .isCrossed = true};
    if (!status.isEmpty())
        return refusal(status);
    return DnsTrouble{.why = u"%1 was not updated: %2"_s.arg(m_settings.server,
                          said.isEmpty() ? reply.outcome.why : quoted(said.section(u'\n', 0, 0))),
        .isPassing = true};
}

} // namespace clustd::drivers
