#include "provisioning/web_page.h"

#include "provisioning/driver_hooks.h"

#include <QDeadlineTimer>
#include <QNetworkProxy>
#include <QRegularExpression>
#include <QTcpSocket>

#include <algorithm>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr int kPageRequestTimeoutMs = 2000;
constexpr qsizetype kPageBytesMax = qsizetype{64} * 1024;
constexpr qsizetype kPageTitleLengthMax = 60;

/// Returns the HTTP status code and the page title, such as `200 "Shop"`. Returns an empty string
/// if the server sends no HTTP response.
QString fetchHttpStatusAndTitle(const QString &address, quint16 port, const QByteArray &request)
{
    static const QRegularExpression status(u"^HTTP/1\\.[01] ([0-9]{3})"_s);
    static const QRegularExpression title(
        u"<title[^<>]*>([^<]*)<"_s, QRegularExpression::CaseInsensitiveOption);
    // Matches control characters. They are removed from the title, which is printed on a terminal.
    static const QRegularExpression control(u"\\p{C}"_s);

    const QDeadlineTimer end(kPageRequestTimeoutMs);
    QTcpSocket socket;
    socket.setProxy(QNetworkProxy::NoProxy);
    socket.setReadBufferSize(kPageBytesMax);
    socket.connectToHost(address, port);
    if (!socket.waitForConnected(kPageRequestTimeoutMs))
        return {};
    socket.write(request);
    QByteArray answer;
    while (answer.size() < kPageBytesMax && !end.hasExpired()
        && socket.waitForReadyRead(int(end.remainingTime())))
        answer += socket.readAll();

    const QString text = QString::fromUtf8(answer.left(kPageBytesMax));
    const QString code = status.match(text).captured(1);
    const QString name
        = title.match(text).captured(1).simplified().remove(control).left(kPageTitleLengthMax);
    return code.isEmpty() || name.isEmpty() ? code : u"%1 \"%2\""_s.arg(code, name);
}

bool mayServeHttp(const config::Config &config)
{
    return config.cluster.role != election::MachineRole::Witness
        && std::any_of(config.drivers.begin(), config.drivers.end(),
            [](const auto &driver) { return driver.type->provisioning().mayServeHttp(); });
}

} // namespace

QString warningIfWebPagesDiffer(const WebServerAddresses &servers)
{
    // Request the page from the local web server and from the one at the virtual IP. Both requests
    // use the virtual IP as the Host header, as real clients do.
    const QString &address = servers.virtualIp;
    const QString host = address.contains(u':') ? u"[%1]"_s.arg(address) : address;
    const QByteArray request = "GET / HTTP/1.0\r\nHost: " + host.toLatin1() + "\r\n\r\n";
    const QString localPage
        = fetchHttpStatusAndTitle(servers.localMachineHost, servers.port, request);
    const QString vipPage
        = localPage.isEmpty() ? QString() : fetchHttpStatusAndTitle(address, servers.port, request);
    if (vipPage.isEmpty() || vipPage == localPage)
        return {};
    return u"warning: on port %1, this machine answers %2, but %3 answers %4. After a failover, "
           u"clients would get this machine's page. Copy the service's configuration and files to "
           u"this machine, or join with --witness"_s.arg(
               QString::number(servers.port), localPage, address, vipPage);
}

QString webPageWarningFor(const config::Config &config)
{
    if (!mayServeHttp(config))
        return {};
    for (const drivers::InterfaceAddress &one : floatingAddressesOf(config)) {
        QString warning = warningIfWebPagesDiffer(
            {config.server.remoteAddress.host(), one.address.section(u'/', 0, 0)});
        if (!warning.isEmpty())
            return warning;
    }
    return {};
}

} // namespace clustd::provisioning
