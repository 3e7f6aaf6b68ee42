// cluster.etcd: the servers that decide, and what opens them.

#include "config/addresses.h"
#include "config/sections.h"
#include "util/ipv6_brackets.h"
#include "util/trusted_file.h"

#include <algorithm>

namespace clustd::config {
namespace {

using namespace Qt::Literals::StringLiterals;
using Holds = yaml::RenewedFile::Holds;

constexpr int kEtcdPort = 2379;
constexpr qsizetype kFileBytesMax = 256 * 1024;

std::optional<QUrl> readEndpoint(const YamlNode &element, const QString &path, Reading &reading)
{
    const QString wanted = u"an address https://host:2379"_s;
    const std::optional<QString> text = elementText(element, path, wanted, reading);
    if (!text)
        return std::nullopt;
    QUrl url(*text, QUrl::StrictMode);
    const bool isWhole = url.isValid() && (url.scheme() == u"https" || url.scheme() == u"http")
        && !url.host().isEmpty() && (url.path().isEmpty() || url.path() == u"/") && !url.hasQuery()
        && !url.hasFragment() && url.userInfo().isEmpty();
    if (!isWhole) {
        if (const QString meant = bracketed(*text, kEtcdPort); !meant.isEmpty()) {
            reading.findings.fault({element.line, path, u"has an IPv6 address without brackets"_s,
                u"write "_s + meant});
            return std::nullopt;
        }
        // It may hold a password.
        reading.findings.fault({element.line, path, u"is not the address of an etcd server"_s,
            u"write https://host:2379; put credentials in user and password_file"_s});
        return std::nullopt;
    }
    url.setPath({});
    if (url.port() < 0)
        url.setPort(kEtcdPort);
    return url;
}

/// What the file that @p key names holds; nothing is ever repeated of it.
QByteArray contentsOf(const Section &etcd, const QString &key, Holds holds, bool isPem = true)
{
    const std::optional<QString> path = etcd.renewedFile(key, holds);
    if (!path || path->isEmpty())
        return {};
    auto read = readTrustedFile(*path, kFileBytesMax + 1);
    if (!read) {
        const Error why = toError(read.error(), *path, ErrorCode::Config);
        etcd.fault(key, *path + u": "_s + why.what, why.remedy);
        return {};
    }
    if (read->size() > kFileBytesMax || read->trimmed().isEmpty()) {
        etcd.fault(key,
            u"%1 is %2"_s.arg(*path, read->size() > kFileBytesMax ? u"too large"_s : u"empty"_s),
            isPem ? u"use a file with certificates or a key in PEM format"_s
                  : u"use a file that holds only the password"_s);
        return {};
    }
    if (isPem && !read->contains("-----BEGIN ")) {
        etcd.fault(key, *path + u" is not in PEM format"_s,
            u"convert it, e.g. with 'openssl x509 -in FILE -inform der -out FILE.pem'"_s);
        return {};
    }
    return *read;
}

} // namespace

void readEtcd(const Section &cluster, Config &config, Reading &reading)
{
    const QString name = u"etcd"_s;
    const Section etcd = subsection(cluster, name,
        {u"endpoints"_s, u"prefix"_s, u"ca_file"_s, u"cert_file"_s, u"key_file"_s, u"user"_s,
            u"password_file"_s},
        reading);
    Etcd &servers = config.cluster.etcd;
    if (config.cluster.election != ElectionMode::Etcd) {
        if (cluster.has(name) && !cluster.isInDoubt(u"election"_s))
            cluster.warn(name, u"has no effect without 'election: etcd'"_s,
                u"set cluster.election: etcd, or remove this section"_s);
        return;
    }
    if (const QString machines = u"machines"_s;
        cluster.has(machines) && !cluster.list(machines).empty())
        cluster.fault(machines,
            u"is not used with 'election: etcd': machines find each other in etcd"_s,
            u"remove the list"_s);
    if (cluster.has(u"role"_s))
        cluster.fault(u"role"_s, u"is not used with 'election: etcd': machines do not vote"_s,
            u"remove this key; use 'priority' to prefer a machine"_s);

    const std::vector<YamlNode> endpoints
        = etcd.has(u"endpoints"_s) ? etcd.list(u"endpoints"_s) : std::vector<YamlNode>();
    for (std::size_t i = 0; i < endpoints.size(); ++i) {
        const QString path = u"%1[%2]"_s.arg(etcd.path(u"endpoints"_s)).arg(i);
        const std::optional<QUrl> url = readEndpoint(endpoints[i], path, reading);
        if (!url)
            continue;
        if (std::find(servers.endpoints.begin(), servers.endpoints.end(), *url)
            != servers.endpoints.end())
            reading.findings.fault(
                {endpoints[i].line, path, u"is listed twice"_s, u"remove one"_s});
        else
            servers.endpoints.push_back(*url);
    }
    if (endpoints.empty() && !etcd.isInDoubt(u"endpoints"_s))
        etcd.fault(u"endpoints"_s, u"is missing"_s,
            u"list every etcd server: endpoints: ['https://10.0.0.1:2379', ...]"_s);
    const auto isOpen
        = [](const QUrl &url) { return url.scheme() == u"http" && !isOnLoopback(url); };
    if (std::any_of(servers.endpoints.begin(), servers.endpoints.end(), isOpen))
        etcd.warn(u"endpoints"_s,
            u"http is neither encrypted nor authenticated: an attacker on the network can make any "
            u"machine master"_s,
            u"use https, with ca_file if you have a private CA"_s);

    servers.prefix = u"/clustd"_s;
    if (const auto prefix = etcd.text(u"prefix"_s)) {
        servers.prefix = *prefix;
        while (servers.prefix.endsWith(u'/'))
            servers.prefix.chop(1);
        if (!servers.prefix.startsWith(u'/') || servers.prefix.size() < 2)
            etcd.fault(u"prefix"_s, quoted(*prefix) + u" is not of the form /NAME"_s,
                u"use a dedicated prefix, such as /clustd"_s);
    }
    servers.authority = contentsOf(etcd, u"ca_file"_s, Holds::Authorities);
    servers.certificate = contentsOf(etcd, u"cert_file"_s, Holds::Certificate);
    servers.key = contentsOf(etcd, u"key_file"_s, Holds::Secret);
    if (etcd.has(u"cert_file"_s) != etcd.has(u"key_file"_s))
        etcd.fault(etcd.has(u"cert_file"_s) ? u"key_file"_s : u"cert_file"_s, u"is missing"_s,
            u"a client certificate needs both cert_file and key_file"_s);
    servers.user = etcd.text(u"user"_s).value_or(QString());
    servers.password = contentsOf(etcd, u"password_file"_s, Holds::Secret, false);
    if (servers.password.endsWith('\n'))
        servers.password.chop(servers.password.endsWith("\r\n") ? 2 : 1);
    if (etcd.has(u"user"_s) != etcd.has(u"password_file"_s))
        etcd.fault(etcd.has(u"user"_s) ? u"password_file"_s : u"user"_s, u"is missing"_s,
            u"to log in to etcd, give both user and password_file"_s);
}

} // namespace clustd::config
