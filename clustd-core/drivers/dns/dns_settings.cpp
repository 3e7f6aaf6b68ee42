#include "drivers/dns/dns_settings.h"

#include "drivers/contract/secret_file.h"
#include "drivers/network/per_machine.h"
#include "util/words.h"

#include <QHostAddress>
#include <QRegularExpression>
#include <QStringList>
#include <QUrl>

#include <algorithm>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;
using yaml::Reading;
using yaml::Section;
using yaml::YamlNode;

namespace {

constexpr Duration kTtlMax = std::chrono::hours(24 * 7);
constexpr std::size_t kTargetsMax = 8;

/// In small letters, without its last dot; empty: it is none.
QString nameFrom(const QString &text)
{
    static const QRegularExpression form(
        u"^(\\*\\.)?([a-z0-9_]([a-z0-9_-]{0,61}[a-z0-9_])?\\.)+[a-z][a-z0-9-]{0,61}[a-z0-9]$"_s);
    const QString name = usualForm(u"CNAME"_s, text);
    return form.match(name).hasMatch() && name.size() <= 253 ? name : QString();
}

QString readName(const Section &driver, const QString &key)
{
    const std::optional<QString> text = driver.text(key);
    if (!text)
        return {};
    const QString name = nameFrom(*text);
    if (name.isEmpty())
        driver.fault(
            key, quoted(*text) + u" is not a fully qualified name"_s, u"write www.example.com"_s);
    return name;
}

void readTargets(const Section &driver, const QString &key, DnsSettings &own)
{
    const YamlNode *node = driver.find(key);
    QStringList texts;
    if (node != nullptr && node->kind == YamlNode::Kind::List) {
        for (const YamlNode &one : node->children)
            texts += one.text;
    } else if (const std::optional<QString> text = driver.text(key)) {
        texts += *text;
    }
    const QString remedy
        = u"write this machine's address, [an IPv4 and an IPv6 address], or a name"_s;
    if (node == nullptr)
        driver.fault(key, u"is missing"_s,
            u"write the address of each machine: target: {web-1: 203.0.113.11, web-2: ...}"_s);
    for (const QString &text : texts) {
        const QHostAddress address(text);
        const QString type = address.protocol() == QHostAddress::IPv4Protocol ? u"A"_s
            : address.protocol() == QHostAddress::IPv6Protocol                ? u"AAAA"_s
                                                                              : u"CNAME"_s;
        if (type == u"CNAME" && nameFrom(text).isEmpty())
            driver.fault(
                key, quoted(text) + u" is neither an address nor a fully qualified name"_s, remedy);
        else if (type == u"CNAME" && texts.size() > 1)
            driver.fault(key, quoted(text) + u" is a name, which must be the only entry"_s, remedy);
        own.wanted.push_back({type, usualForm(type, text)});
    }
    std::sort(own.wanted.begin(), own.wanted.end());
    if (std::adjacent_find(own.wanted.begin(), own.wanted.end()) != own.wanted.end()
        || own.wanted.size() > kTargetsMax)
        driver.fault(
            key, u"contains duplicates, or more than %1 entries"_s.arg(kTargetsMax), remedy);
}

void readCloudflare(const Section &driver, DnsSettings &own)
{
    own.baseUrl = driver.text(u"base_url"_s).value_or(u"https://api.cloudflare.com/client/v4"_s);
    while (own.baseUrl.endsWith(u'/'))
        own.baseUrl.chop(1);
    const QUrl url(own.baseUrl, QUrl::StrictMode);
    if (url.host().isEmpty() || !url.scheme().startsWith(u"http"_s))
        driver.fault(u"base_url"_s, quoted(own.baseUrl) + u" is not a valid HTTP(S) URL"_s,
            u"remove the key, unless you run your own API"_s);
    own.isProxied = driver.choice<bool>(u"proxied"_s, {{u"true"_s, true}, {u"false"_s, false}});
    if (driver.has(u"token_file"_s))
        own.secretFile = SecretFile::readSource(driver, u"token_file"_s);
    else
        driver.fault(u"token_file"_s, u"is missing"_s,
            u"give a file with an API token that has the permission 'Zone: DNS: Edit'"_s);
}

void readRfc2136(const Section &driver, DnsSettings &own)
{
    const QString text = driver.text(u"server"_s).value_or(QString());
    // "ns.example.com", "10.0.0.53:5353", "[2001:db8::53]:5353", "2001:db8::53"
    const bool isBareIpv6 = QHostAddress(text).protocol() == QHostAddress::IPv6Protocol;
    const QUrl url(u"dns://"_s + (isBareIpv6 ? u'[' + text + u']' : text), QUrl::StrictMode);
    own.server = url.host();
    own.port = static_cast<std::uint16_t>(url.port(53));
    if (!driver.has(u"server"_s))
        driver.fault(u"server"_s, u"is missing"_s, u"give the zone's primary server"_s);
    else if (own.server.isEmpty() || url.port(53) == 0 || !url.path().isEmpty())
        driver.fault(u"server"_s, quoted(text) + u" is not a server address"_s,
            u"write HOST or HOST:PORT"_s);
    if (driver.has(u"key_file"_s))
        own.secretFile = SecretFile::readSource(driver, u"key_file"_s);
    else
        driver.fault(u"key_file"_s, u"is missing"_s,
            u"name the file with the DNS server's TSIG key (from 'tsig-keygen NAME')"_s);
}

} // namespace

DnsSettings readDns(const Section &driver, Reading &reading)
{
    using Provider = DnsSettings::Provider;
    DnsSettings own;
    const std::optional<Provider> provider = driver.choice<Provider>(u"provider"_s,
        {{u"cloudflare"_s, Provider::Cloudflare}, {u"rfc2136"_s, Provider::Rfc2136}});
    if (!driver.has(u"provider"_s))
        driver.fault(u"provider"_s, u"is missing"_s, u"use cloudflare or rfc2136"_s);
    own.name = readName(driver, u"record"_s);
    if (!driver.has(u"record"_s))
        driver.fault(u"record"_s, u"is missing"_s, u"write the DNS name to point to the master"_s);
    own.zone = readName(driver, u"zone"_s);
    if (!own.zone.isEmpty() && !own.name.isEmpty() && own.name != own.zone
        && !own.name.endsWith(u'.' + own.zone))
        driver.fault(
            u"zone"_s, u"%1 is not in %2"_s.arg(own.name, own.zone), u"correct record or zone"_s);
    readPerMachine(driver, u"target"_s, reading,
        [&own](const Section &section, const QString &key) { readTargets(section, key, own); });
    own.machineCount = countMachinesIn(driver, u"target"_s);
    own.lookEvery = driver.duration(u"look_every"_s).value_or(own.lookEvery);
    const Duration ttl = driver.duration(u"ttl"_s, {1s, 1s}).value_or(1min);
    if (ttl < 1s || ttl > kTtlMax || ttl % 1s != Duration::zero())
        driver.fault(u"ttl"_s, u"is not a number of seconds up to one week"_s,
            u"write 3600s or 1h; a number without a unit means milliseconds"_s);
    if (provider) {
        own.provider = *provider;
        const bool isCloudflare = own.provider == Provider::Cloudflare;
        const QStringList others = isCloudflare
            ? QStringList{u"server"_s, u"key_file"_s}
            : QStringList{u"base_url"_s, u"token_file"_s, u"proxied"_s};
        for (const QString &key : others) {
            if (driver.has(key))
                driver.fault(key, u"does not apply to this provider"_s, u"remove it"_s);
        }
        if (isCloudflare)
            readCloudflare(driver, own);
        else
            readRfc2136(driver, own);
    }
    const bool isTakenByCloudflare = ttl == 1s || (ttl >= 1min && ttl <= 24h);
    if (provider == Provider::Cloudflare && !own.isProxied.value_or(false) && !isTakenByCloudflare)
        driver.warn(u"ttl"_s,
            u"is outside the range that Cloudflare accepts: 60s to 24h, or 1s for automatic"_s,
            u"use 60s"_s);
    for (DnsRecord &record : own.wanted)
        record.ttl = static_cast<int>(ttl / 1s);
    return own;
}

DnsRecords DnsSettings::replacementFor(const DnsRecords &found) const
{
    DnsRecords records = wanted;
    if (isProxied.value_or(std::ranges::any_of(found, &DnsRecord::isProxied))) {
        for (DnsRecord &record : records) {
            record.isProxied = true;
            record.ttl = 1;
        }
    }
    return records;
}

} // namespace clustd::drivers
