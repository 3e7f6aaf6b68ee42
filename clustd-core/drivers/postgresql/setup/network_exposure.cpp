#include "drivers/postgresql/setup/network_exposure.h"

#include "util/manual_path.h"

#include <QNetworkProxy>
#include <QRegularExpression>
#include <QTcpSocket>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr int kTlsProbeTimeoutMs = 1500;

/// Returns the first group of the last match, or @p fallback. In a list of options, the last wins.
QString lastCaptureOr(const QRegularExpression &form, const QString &text, QString fallback)
{
    for (const QRegularExpressionMatch &match : form.globalMatch(text))
        fallback = match.captured(1);
    return fallback;
}

} // namespace

QString listenAddressesUnderClustd(const PostgresqlSettings &settings)
{
    for (const auto &[name, value] : settings.serverParameters) {
        if (name.toLower() == u"listen_addresses")
            return value;
    }
    return u"*"_s;
}

QList<Finding> examineListenAddresses(
    const PostgresqlSettings &settings, const ServerConfig &files, const QString &lastOptions)
{
    static const QRegularExpression option(
        u"\"(?:(?:-c|--)?listen[_-]addresses=|-h(?:\" \")?)([^\"]*)\""_s);
    const QString effective = listenAddressesUnderClustd(settings);
    QString chosen = lastCaptureOr(option, lastOptions, effective);
    // If the option has clustd's value, clustd itself has probably started the server.
    if (chosen == effective && files.contains(u"listen_addresses"_s))
        chosen = files.value(u"listen_addresses"_s);
    if (chosen == effective || chosen.contains(u'*'))
        return {};
    const QString what
        = u"clustd overrides listen_addresses = '%1' with '%2'"_s.arg(chosen, effective);
    if (effective != u"*")
        return {{u"access"_s, Health::Warning, what + u" from the driver's parameters"_s, {}}};
    return {{u"access"_s, Health::Warning, what + u", so the server listens on ALL addresses"_s,
        withManualPath(u"restrict port %1 with a firewall, or set listen_addresses in the driver's "
                       u"parameters (/usr/share/doc/clustd/SECURITY.md)"_s)
            .arg(settings.port)}};
}

QMap<QString, bool> probeTlsSupport(const QStringList &hosts, quint16 port)
{
    QMap<QString, bool> hasTlsByHost;
    for (const QString &host : hosts) {
        QTcpSocket socket;
        socket.setProxy(QNetworkProxy::NoProxy);
        socket.connectToHost(host, port);
        if (!socket.waitForConnected(kTlsProbeTimeoutMs))
            continue;
        // This is the message SSLRequest of PostgreSQL's protocol. The reply is one letter.
        socket.write(QByteArray::fromHex("0000000804d2162f"));
        const QByteArray reply
            = socket.waitForReadyRead(kTlsProbeTimeoutMs) ? socket.read(1) : QByteArray();
        if (reply == "S" || reply == "N")
            hasTlsByHost[host] = reply == "S";
    }
    return hasTlsByHost;
}

QList<Finding> examineReplicationEncryption(
    const PostgresqlSettings &settings, ServerConfig files, const QMap<QString, bool> &hasTlsByPeer)
{
    static const QRegularExpression tlsMode(u"(?:^| )sslmode ?= ?'?([\\w-]+)"_s);
    static const QRegularExpression gssMode(u"(?:^| )gssencmode ?= ?'?(\\w+)"_s);
    const QString mode = lastCaptureOr(tlsMode, settings.extraConninfo, u"prefer"_s);
    if (mode == u"require" || mode.startsWith(u"verify-")
        || lastCaptureOr(gssMode, settings.extraConninfo, {}) == u"require")
        return {};

    for (const auto &[name, value] : settings.serverParameters)
        files.set(name, value);
    static const QRegularExpression enabled(u"(?i)^(on|t|y|1)"_s);
    // A machine without configuration files will receive the primary's with its base backup.
    const bool usesOwnFiles
        = hasTlsByPeer.isEmpty() || QFileInfo::exists(settings.postgresqlConfPath());
    QStringList withoutTls = hasTlsByPeer.keys(false);
    if (usesOwnFiles && !files.value(u"ssl"_s).contains(enabled))
        withoutTls.prepend(u"this machine"_s);
    if (mode == u"prefer" && withoutTls.isEmpty())
        return {};
    const QString reason = mode == u"prefer" ? u"ssl is off on "_s + withoutTls.join(u", "_s)
                                             : u"the driver's connection has sslmode="_s + mode;
    return {{u"access"_s, Health::Warning, u"replication is unencrypted, because "_s + reason,
        withManualPath(
            u"unless you trust the network, require TLS (/usr/share/doc/clustd/SECURITY.md)"_s)}};
}

} // namespace clustd::drivers
