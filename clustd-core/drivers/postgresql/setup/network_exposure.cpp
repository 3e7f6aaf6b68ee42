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

/// Returns what the other machines demand of this server's certificate, if they verify it. This
/// machine's file of authorities stands in for theirs.
std::optional<CertificateTrust> readTrust(
    const PostgresqlSettings &settings, const QString &ownHost)
{
    QString path = connectionOption(settings, u"sslrootcert"_s);
    if (path == u"system") // This implies verify-full.
        return CertificateTrust{std::nullopt, ownHost};
    if (path.isEmpty() && asksForVerification(settings))
        path = (settings.ownerAccount ? QFile::decodeName(settings.ownerAccount->home)
                                      : QDir::homePath())
            + u"/.postgresql/root.crt"_s;
    if (path.isEmpty() || !requiresTls(settings))
        return std::nullopt;
    const QByteArray authorities = readUntrustedFile(path, settings.ownerAccount).value_or("");
    // If the file exists, libpq treats sslmode=require as verify-ca.
    if (authorities.isEmpty() && !asksForVerification(settings))
        return std::nullopt;
    const bool checksHost = connectionOption(settings, u"sslmode"_s) == u"verify-full";
    return CertificateTrust{authorities, checksHost ? ownHost : QString()};
}

/// Returns why the server would not load its certificate. A running server then keeps an earlier
/// one, about which the files say nothing.
QString describeUnloadableCertificate(
    const PostgresqlSettings &settings, const ServerConfig &config)
{
    const QString certificateFile = certificatePath(settings, config);
    const QString keyFile = privateKeyPath(settings, config);
    const Result<QByteArray> certificate
        = readUntrustedFile(certificateFile, settings.ownerAccount);
    const Result<QByteArray> key = readUntrustedFile(keyFile, settings.ownerAccount);
    if (!certificate || !key)
        return (certificate ? key : certificate).error().text();
    if (!isKeyOfCertificate(*key, *certificate))
        return u"%1 does not contain the key of a certificate in %2"_s.arg(
            keyFile, certificateFile);
    const QFileInfo info(keyFile);
    const QFile::Permissions forbidden = QFile::ReadOther | QFile::WriteOther | QFile::ExeOther
        | QFile::WriteGroup | QFile::ExeGroup
        | (info.ownerId() == 0 ? QFile::Permissions() : QFile::ReadGroup);
    return info.permissions().testAnyFlags(forbidden) ? u"other users have access to "_s + keyFile
                                                      : QString();
}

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
    const PostgresqlSettings &settings, const ServerConfig &config, const QString &ownHost)
{
    if (needsSelfSignedCertificate(settings, config))
        return {{u"access"_s, Health::Ok,
            u"ssl is off, so clustd turns it on with a self-signed certificate"_s, {}}};
    const QString mode = connectionOption(settings, u"sslmode"_s);
    if (!isSslEnabled(config) || mode == u"disable" || mode == u"allow"
        || connectionOption(settings, u"gssencmode"_s) == u"require")
        return {};
    const QString path = certificatePath(settings, config);
    QByteArray chain = readUntrustedFile(path, settings.ownerAccount).value_or("");
    // libpq uses channel binding by default, and does not try again without it.
    const ChannelBindingSupport support
        = connectionOption(settings, u"channel_binding"_s) == u"disable"
        ? ChannelBindingSupport::Always
        : channelBindingSupportOf(chain);
    if (support == ChannelBindingSupport::Never)
        return {{u"access"_s, Health::Fault,
            u"replicas cannot authenticate this server, because the signature of %1, such as "
            u"Ed25519, allows no channel binding"_s.arg(path),
            u"install a certificate that is signed with RSA or ECDSA"_s}};
    if (const std::optional<CertificateTrust> trust = readTrust(settings, ownHost)) {
        // The server completes its chain from this file.
        if (const QString more = config.value(u"ssl_ca_file"_s);
            !more.isEmpty() && !chain.isEmpty())
            chain += '\n'
                + readUntrustedFile(
                    QDir(settings.dataDirectory).absoluteFilePath(more), settings.ownerAccount)
                      .value_or("");
        if (const QString failure = findVerificationFailure(chain, *trust); !failure.isEmpty())
            return {{u"access"_s, Health::Fault,
                u"replicas would reject this server's certificate %1: %2"_s.arg(path, failure),
                u"install a certificate that passes the verification in the driver's connection, "
                u"and check the authority's file here"_s}};
    }
    if (support == ChannelBindingSupport::SinceFebruary2023)
        return {{u"access"_s, Health::Ok,
            u"%1 is signed with RSA-PSS, so replication needs PostgreSQL 13.10, 14.7, 15.2 or "
            u"later for channel binding"_s.arg(path),
            {}}};
    return {};
}

std::optional<Finding> findTlsObstacle(
    const PostgresqlSettings &settings, const ServerConfig &config, const QString &ownHost)
{
    if (!isSslEnabled(config) && requiresTls(settings)
        && (!usesChannelBinding(settings) || readTrust(settings, ownHost)))
        return Finding{u"access"_s, Health::Fault,
            u"replicas would reject this server, because ssl is off and the driver's connection "
            u"needs a certificate of your own"_s,
            u"install a certificate, set ssl = on, and restart clustd here"_s};
    Finding finding = examineServerCertificate(settings, config, ownHost).value(0);
    if (finding.health == Health::Fault)
        return finding;
    const QString failure
        = isSslEnabled(config) ? describeUnloadableCertificate(settings, config) : QString();
    if (failure.isEmpty())
        return std::nullopt;
    return Finding{u"access"_s, Health::Fault,
        u"PostgreSQL cannot load its certificate: "_s + failure,
        u"install the certificate's key with mode 0600, and make the database's user its owner"_s};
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
