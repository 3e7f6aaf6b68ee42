#include "drivers/postgresql/setup/network_exposure.h"

#include "drivers/postgresql/config/server_certificate.h"
#include "drivers/postgresql/config/tls_settings.h"
#include "drivers/postgresql/setup/listen_addresses.h"
#include "util/manual_path.h"

#include <QDir>
#include <QNetworkProxy>
#include <QTcpSocket>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr int kTlsProbeTimeoutMs = 1500;

} // namespace

QList<Finding> examineListenAddresses(
    const PostgresqlSettings &settings, const ServerConfig &files, const QString &lastOptions)
{
    const std::optional<QString> chosen
        = findOverriddenListenAddresses(settings, files, lastOptions);
    if (!chosen)
        return {};
    const QString effective = listenAddressesUnderClustd(settings);
    const QString what
        = u"clustd overrides listen_addresses = '%1' with '%2'"_s.arg(*chosen, effective);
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

QList<Finding> examineServerCertificate(
    const PostgresqlSettings &settings, const ServerConfig &config)
{
    if (!usesChannelBinding(settings))
        return {};
    QList<Finding> findings;
    const bool isSelfSigned = !isSslEnabled(config);
    // If this file exists, libpq treats sslmode=require as verify-ca.
    const QString authority
        = (settings.ownerAccount ? QFile::decodeName(settings.ownerAccount->home)
                                 : QDir::homePath())
        + u"/.postgresql/root.crt"_s;
    if (connectionOption(settings, u"sslrootcert"_s).isEmpty() && QFileInfo::exists(authority))
        findings += Finding{u"access"_s, isSelfSigned ? Health::Fault : Health::Warning,
            u"this machine replicates only from a server whose certificate matches "_s + authority,
            isSelfSigned
                ? u"move that file away, or give every server such a certificate and set ssl = on"_s
                : u"move that file away. If it verifies every server, name it as sslrootcert in the driver's connection"_s};
    if (isSelfSigned)
        return findings << Finding{u"access"_s, Health::Ok,
                   u"ssl is off, so clustd turns it on with a self-signed certificate"_s, {}};
    const QString path = QDir(settings.dataDirectory)
                             .absoluteFilePath(config.contains(u"ssl_cert_file"_s)
                                     ? config.value(u"ssl_cert_file"_s)
                                     : u"server.crt"_s);
    const ChannelBindingSupport support
        = channelBindingSupportOf(readUntrustedFile(path, settings.ownerAccount).value_or(""));
    if (support == ChannelBindingSupport::Never)
        findings += Finding{u"access"_s, Health::Fault,
            u"replicas cannot authenticate this server, because the signature of %1, such as "
            u"Ed25519, allows no channel binding"_s.arg(path),
            u"install a certificate that is signed with RSA or ECDSA"_s};
    else if (support == ChannelBindingSupport::SinceFebruary2023)
        findings += Finding{u"access"_s, Health::Ok,
            u"%1 is signed with RSA-PSS, so replication needs PostgreSQL 13.10, 14.7, 15.2 or "
            u"later "
            u"for channel binding"_s.arg(path),
            {}};
    return findings;
}

QList<Finding> examineReplicationEncryption(
    const PostgresqlSettings &settings, ServerConfig files, const QMap<QString, bool> &hasTlsByPeer)
{
    if (connectionOption(settings, u"gssencmode"_s) == u"require")
        return {};
    QString mode = connectionOption(settings, u"sslmode"_s);
    if (mode.isEmpty())
        mode = u"prefer"_s;
    for (const auto &[name, value] : settings.serverParameters)
        files.set(name, value);
    // A machine without configuration files will receive the primary's with its base backup.
    const bool usesOwnFiles
        = hasTlsByPeer.isEmpty() || QFileInfo::exists(settings.postgresqlConfPath());
    QStringList withoutTls = hasTlsByPeer.keys(false);
    if (usesOwnFiles && !isSslEnabled(files) && !usesChannelBinding(settings))
        withoutTls.prepend(u"this machine"_s);
    const bool isTlsRequired = mode == u"require" || mode.startsWith(u"verify-");
    if ((isTlsRequired || mode == u"prefer") && withoutTls.isEmpty())
        return {};
    if (isTlsRequired)
        return {{u"access"_s, Health::Warning,
            u"replication requires TLS, but ssl is off on "_s + withoutTls.join(u", "_s),
            withManualPath(u"turn it on there (/usr/share/doc/clustd/SECURITY.md)"_s)}};
    const QString reason = mode == u"prefer" ? u"ssl is off on "_s + withoutTls.join(u", "_s)
                                             : u"the driver's connection has sslmode="_s + mode;
    return {{u"access"_s, Health::Warning, u"replication is unencrypted, because "_s + reason,
        withManualPath(
            u"unless you trust the network, require TLS (/usr/share/doc/clustd/SECURITY.md)"_s)}};
}

} // namespace clustd::drivers
