#include "config/addresses.h"

#include "util/ipv6_brackets.h"
#include "util/read_file.h"
#include "util/words.h"

#include <QHostAddress>

#include <algorithm>

namespace clustd::config {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr int kPortWhenMissing = 3001;

/// How what was typed is written, where it names a host.
QString formOf(const QString &text)
{
    const qsizetype scheme = text.indexOf(u"://"_s);
    const QString place = text.sliced(scheme < 0 ? 0 : scheme + 3);
    const QString inBrackets = bracketed(place, kPortWhenMissing);
    const QUrl meant(u"ws://"_s + (inBrackets.isEmpty() ? place : inBrackets), QUrl::StrictMode);
    if (!meant.isValid() || meant.host().isEmpty())
        return u"write ws://host:port, such as ws://10.0.0.2:3001"_s;
    QUrl form;
    form.setScheme(u"ws"_s);
    form.setHost(meant.host());
    form.setPort(meant.port() > 0 ? meant.port() : kPortWhenMissing);
    return u"write "_s + form.toString();
}

} // namespace

std::optional<QUrl> parseMachineUri(
    const QString &text, int line, const QString &path, yaml::Reading &reading)
{
    const QString form = formOf(text);
    const auto refuse = [&](const QString &what, const QString &remedy) {
        reading.findings.fault({line, path, quoted(text) + what, remedy});
        return std::nullopt;
    };
    QUrl url(text, QUrl::StrictMode);
    if (!bracketed(text).isEmpty())
        return refuse(u" has an IPv6 address without brackets"_s, form);
    if (!url.isValid() || url.host().isEmpty())
        return refuse(u" is not a machine address"_s, form);
    if (url.scheme() == u"wss")
        return refuse(u" uses TLS, which is not supported here"_s,
            u"write ws://; clustd encrypts the link itself with the secret"_s);
    if (url.scheme() != u"ws")
        return refuse(u" does not begin with ws://"_s, form);
    if (url.port() <= 0)
        return refuse(u" has no port"_s, form);
    if ((!url.path().isEmpty() && url.path() != u"/") || url.hasQuery() || url.hasFragment()
        || !url.userInfo().isEmpty())
        return refuse(u" contains more than host and port"_s, form);
    const QHostAddress address(url.host());
    if (address == QHostAddress::AnyIPv4 || address == QHostAddress::AnyIPv6)
        return refuse(u" is an address to listen on, not one that others can connect to"_s,
            u"use the machine's own address"_s);
    url.setPath(QString());
    return url;
}

bool isOnLoopback(const QUrl &url)
{
    return url.host() == u"localhost" || QHostAddress(url.host()).isLoopback();
}

QStringList hostsOf(const Config &config)
{
    QStringList hosts{config.server.remoteAddress.host()};
    for (const Machine &machine : config.cluster.machines)
        hosts += machine.uri.host();
    hosts.removeAll(QString());
    const QStringList written = hosts;
    const QByteArray known = readFileOrEmpty(u"/etc/hosts"_s);
    for (const QString &line : QString::fromUtf8(known).split(u'\n')) {
        const QStringList words = line.section(u'#', 0, 0).simplified().split(u' ');
        if (std::any_of(words.begin() + 1, words.end(), [&written](const QString &name) {
                return written.contains(name, Qt::CaseInsensitive);
            }))
            hosts += words.first();
    }
    return hosts;
}

std::optional<std::pair<QString, std::uint16_t>> parseAddressAndPort(const QString &text)
{
    const qsizetype colon = text.lastIndexOf(u':');
    if (colon < 0)
        return std::nullopt;
    QString host = text.left(colon);
    if (host.startsWith(u'[') && host.endsWith(u']'))
        host = host.mid(1, host.size() - 2);
    else if (host.contains(u':'))
        return std::nullopt;
    bool isNumber = false;
    const std::uint16_t port = QStringView(text).sliced(colon + 1).toUShort(&isNumber);
    const QHostAddress address(host);
    if (!isNumber || port == 0 || address.isNull())
        return std::nullopt;
    return std::pair(address.toString(), port);
}

} // namespace clustd::config
