// Does clustd warn exactly when it widens the access to a database, and does it close its own rule?

#include "drivers/postgresql/config/server_certificate.h"
#include "drivers/postgresql/config/tls_settings.h"
#include "drivers/postgresql/files/access_rules.h"
#include "drivers/postgresql/files/data_directory.h"
#include "drivers/postgresql/setup/listen_addresses.h"
#include "drivers/postgresql/setup/network_exposure.h"
#include "util/read_file.h"
#include "util/replace_file.h"

#include <QProcess>
#include <QTemporaryDir>
#include <QTest>

using namespace clustd;
using namespace clustd::drivers;
using namespace Qt::Literals::StringLiterals;

class TestNetworkExposure : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void warnsOfOverriddenListenAddresses()
    {
        PostgresqlSettings settings;
        const auto warning = [&](const QByteArray &file, const QString &options) {
            return examineListenAddresses(settings, ServerConfig::fromText(file), options)
                .value(0)
                .what;
        };
        QCOMPARE(warning("#listen_addresses = 'localhost'", {}), QString());
        QCOMPARE(warning("listen_addresses = '*'", {}), QString());
        QVERIFY(warning("listen_addresses = ''", {}).contains(u"'' with '*'"));
        QVERIFY(
            warning("listen_addresses = a", u"\"-c\" \"listen_addresses=*\""_s).contains(u"'a'"));
        QVERIFY(warning("", u"\"-c\" \"listen_addresses=a\""_s).contains(u"'a'"));
        QVERIFY(warning("", u"\"-h\" \"a\""_s).contains(u"'a'"));
        settings.serverParameters = {{u"listen_addresses"_s, u"a"_s}};
        QCOMPARE(warning("listen_addresses = a", {}), QString());
        QVERIFY(warning("listen_addresses = b", {}).contains(u"'b' with 'a'"));
    }

    void warnsOfUnencryptedReplication()
    {
        PostgresqlSettings settings;
        const auto warning = [&](const QByteArray &file, const QMap<QString, bool> &peers) {
            return examineReplicationEncryption(settings, ServerConfig::fromText(file), peers)
                .value(0)
                .what;
        };
        QVERIFY(warning("", {}).endsWith(u"off on this machine"));
        QVERIFY(warning("ssl = off", {}).endsWith(u"off on this machine"));
        QCOMPARE(warning("ssl = True", {}), QString());
        QCOMPARE(warning("", {{u"a"_s, true}}), QString());
        QVERIFY(warning("ssl = on", {{u"a"_s, true}, {u"b"_s, false}}).endsWith(u"off on b"));
        settings.serverParameters = {{u"ssl"_s, u"on"_s}};
        QCOMPARE(warning("ssl = off", {}), QString());
        settings.extraConninfo = u"sslmode=require sslmode='allow'"_s;
        QVERIFY(warning("", {}).endsWith(u"sslmode=allow"));
        settings.extraConninfo = u"sslmode=verify-full"_s;
        QCOMPARE(warning("", {{u"a"_s, true}}), QString());
        QVERIFY(warning("", {{u"a"_s, false}}).endsWith(u"requires TLS, but ssl is off on a"));
        settings.serverParameters.clear();
        settings.extraConninfo = u"sslmode=require sslcert='a channel_binding=require'"_s;
        QVERIFY(warning("", {}).endsWith(u"off on this machine"));
        settings.extraConninfo = u"sslmode=require channel_binding = 'require'"_s;
        QCOMPARE(warning("", {}), QString());
    }

    void onlyAWildcardWidensTheAddresses()
    {
        QVERIFY(addsWildcardAddress(u"*"_s, u"localhost, 10.0.0.1"_s));
        QVERIFY(addsWildcardAddress(u"*"_s, u"0.0.0.0"_s));
        QVERIFY(addsWildcardAddress(u"0.0.0.0"_s, {}));
        QVERIFY(!addsWildcardAddress(u"*"_s, u"0.0.0.0, ::"_s));
        QVERIFY(!addsWildcardAddress(u"0.0.0.0"_s, u"*"_s));
        QVERIFY(!addsWildcardAddress(u"10.0.0.1,10.0.0.2"_s, u"10.0.0.2"_s));
    }

    void aListOfAddressesMustCoverTheCluster()
    {
        ExposureContext context{{}, u"127.0.0.1"_s, {}, true};
        const auto fault = [&context](const QString &list) {
            PostgresqlSettings settings;
            settings.serverParameters = {{u"listen_addresses"_s, list}};
            return examineListenCoverage(settings, context).value(0).what;
        };
        QCOMPARE(fault(u"127.0.0.1, 203.0.113.2"_s), QString());
        QVERIFY(fault(u"127.0.0.1"_s).endsWith(u"the machines that will join"));
        QVERIFY(fault(u"203.0.113.2"_s).endsWith(u"this machine's address 127.0.0.1"));
        context.virtualIps = QStringList{u"203.0.113.100"_s};
        QVERIFY(fault(u"127.0.0.1,203.0.113.2"_s).endsWith(u"the virtual IP 203.0.113.100"));
        QCOMPARE(fault(u"0.0.0.0"_s), QString());
        QVERIFY(fault(u"::"_s).contains(u"the virtual IP"));
        context.isNewCluster = false;
        QCOMPARE(fault(u"127.0.0.1"_s), QString());
    }

    void findsTheRulesThatDependOnTls()
    {
        QCOMPARE(
            tlsDependentHbaRules(u"#hostssl a a all md5\nhost b b all md5\n hostssl c @f all md5\n"
                                 u"hostnossl d d all reject # e\ninclude_dir f\n"_s),
            (QStringList{
                u"hostssl c @f all md5"_s, u"hostnossl d d all reject"_s, u"include_dir f"_s}));
    }

    void libpqUsesOnlyTheCertificatesThatTheConnectionAsksFor()
    {
        const auto added = [](const QString &connection) {
            PostgresqlSettings settings;
            settings.extraConninfo = connection;
            return effectiveConnectionOptions(settings).mid(connection.size()).trimmed();
        };
        const QString noAuthority = u"sslrootcert=/dev/null/none"_s;
        const QString noClientCertificate = u"sslcert=/dev/null/none"_s;
        QCOMPARE(added({}), noAuthority + u' ' + noClientCertificate);
        QCOMPARE(added(u"sslmode=require sslkey=/a"_s), noAuthority);
        QCOMPARE(added(u"sslmode = 'verify-ca'"_s), noClientCertificate);
        QCOMPARE(added(u"sslmode=require sslrootcert=/a"_s), noClientCertificate);
        QCOMPARE(added(u"service=a"_s), QString());
    }

    void namesACertificateThatFailsVerification_data()
    {
        QTest::addColumn<QString>("connection");
        QTest::addColumn<QString>("certificate");
        QTest::addColumn<QString>("expected");
        const QString full = u"sslmode=verify-full sslrootcert=@/ca.crt"_s;
        QTest::newRow("valid") << full << "good"
                               << "";
        QTest::newRow("the address is the common name") << full << "named"
                                                        << "";
        QTest::newRow("expired") << full << "expired"
                                 << "has expired";
        QTest::newRow("another address") << full << "other"
                                         << "not issued for 10.0.0.1";
        QTest::newRow("verify-ca accepts any address") << "sslmode=verify-ca sslrootcert=@/ca.crt"
                                                       << "other"
                                                       << "";
        QTest::newRow("another authority") << "sslmode=require sslrootcert=@/other.crt"
                                           << "good"
                                           << "issuer";
        QTest::newRow("the authority is missing") << "sslmode=verify-ca sslrootcert=@/none"
                                                  << "good"
                                                  << "issuer";
        QTest::newRow("the system's authorities") << "sslrootcert=system"
                                                  << "good"
                                                  << "issuer";
        QTest::newRow("require ignores a missing authority") << "sslmode=require sslrootcert=@/none"
                                                             << "expired"
                                                             << "";
        QTest::newRow("nothing is verified") << "channel_binding=require"
                                             << "expired"
                                             << "";
        QTest::newRow("ssl is off") << "sslmode=require"
                                    << ""
                                    << "ssl is off";
        QTest::newRow("clustd turns ssl on") << "channel_binding=require"
                                             << ""
                                             << "";
        QTest::newRow("no authority has signed clustd's certificate")
            << full + u" channel_binding=require"_s << ""
            << "ssl is off";
    }

    void namesACertificateThatFailsVerification()
    {
        QFETCH(QString, connection);
        QFETCH(QString, certificate);
        QFETCH(QString, expected);
        static const QTemporaryDir directory;
        static const int status = QProcess::execute(u"sh"_s,
            {u"-ec"_s, uR"(
            cd "$0"; exec 2>/dev/null
            openssl genpkey -algorithm ec -pkeyopt ec_paramgen_curve:P-256 -out key
            openssl req -x509 -key key -subj /CN=ca -out ca.crt
            sign() {
                echo "subjectAltName=$3" >extensions
                openssl req -new -key key -subj "/CN=$2" |
                    openssl x509 -req -CA ca.crt -CAkey key -days "$4" -extfile extensions -out "$1.crt"
            }
            sign good db IP:10.0.0.1 1; sign named 10.0.0.1 DNS:db 1
            sign other db IP:10.0.0.2 1; sign expired db IP:10.0.0.1 -1)"_s,
                directory.path()});
        QCOMPARE(status, 0);
        PostgresqlSettings settings;
        settings.dataDirectory = directory.path();
        settings.extraConninfo = connection.replace(u'@', directory.path());
        ServerConfig config = ServerConfig::fromText(certificate.isEmpty() ? "" : "ssl = on");
        config.set(u"ssl_cert_file"_s, certificate + u".crt"_s);
        config.set(u"ssl_key_file"_s, u"key"_s);
        const QString what
            = findTlsObstacle(settings, config, u"10.0.0.1"_s).value_or(Finding()).what;
        QVERIFY2(expected.isEmpty() ? what.isEmpty() : what.contains(expected), qPrintable(what));
    }

    void namesACertificateThatTheServerCannotLoad()
    {
        const QTemporaryDir directory;
        PostgresqlSettings settings;
        settings.dataDirectory = directory.path();
        const auto obstacle = [&] {
            return findTlsObstacle(settings, ServerConfig::fromText("ssl = on"), {})
                .value_or(Finding())
                .what;
        };
        const QString key = directory.filePath(u"server.key"_s);
        const QByteArray pair = createSelfSignedCertificate().value_or("");
        QVERIFY(obstacle().contains(u"does not contain the key"));
        QVERIFY(replaceFile(directory.filePath(u"server.crt"_s), pair));
        QVERIFY(replaceFile(key, createSelfSignedCertificate().value_or("")));
        QVERIFY(obstacle().contains(u"does not contain the key"));
        QVERIFY(replaceFile(key, pair));
        QVERIFY(QFile::setPermissions(key, QFile::ReadOwner | QFile::ReadOther));
        QVERIFY(obstacle().contains(u"other users have access"));
        QVERIFY(QFile::setPermissions(key, QFile::ReadOwner));
        QCOMPARE(obstacle(), QString());
    }

    void namesACertificateThatCannotBind()
    {
        const QTemporaryDir directory;
        PostgresqlSettings settings;
        settings.dataDirectory = directory.path();
        settings.extraConninfo = u"channel_binding=require sslrootcert=none"_s;
        const auto examine = [&] {
            return examineServerCertificate(settings, ServerConfig::fromText("ssl = on"), {});
        };
        const QString path = directory.filePath(u"server.crt"_s);
        const auto create = [&](const QString &keyType) {
            return QProcess::execute(u"openssl"_s,
                       u"req -x509 -nodes -subj /CN=db -config /dev/null -keyout /dev/null -newkey"_s
                               .split(u' ')
                           << keyType << u"-out"_s << path)
                == 0;
        };
        const QByteArray own = createSelfSignedCertificate().value_or("");
        QVERIFY(own.contains("BEGIN CERTIFICATE") && own.contains("BEGIN PRIVATE KEY"));
        QVERIFY(replaceFile(path, own));
        QVERIFY(examine().isEmpty());
        QVERIFY(create(u"rsa-pss"_s));
        QVERIFY(examine().value(0).what.contains(u"RSA-PSS"));
        QCOMPARE(examine().value(0).health, Health::Ok);
        QVERIFY(create(u"ed25519"_s));
        QVERIFY(examine().value(0).what.contains(path));
        QCOMPARE(examine().value(0).health, Health::Fault);
        settings.extraConninfo.clear();
        QCOMPARE(examine().value(0).health, Health::Fault);
        settings.extraConninfo = u"channel_binding=disable"_s;
        QVERIFY(examine().isEmpty());
    }

    void theLoginIsRejectedUntilClustdRunsTheServerAgain()
    {
        const QByteArray own = "host all all all md5\n";
        QVERIFY(!withClustdLoginRejected(own));
        const QByteArray closed
            = withClustdLoginRejected(own + requiredHbaRules(u"db"_s).toUtf8()).value_or("");
        QCOMPARE(selfContainedHbaRules(QString::fromUtf8(closed)),
            (QStringList{u"host all,replication clustd all reject"_s, u"host all all all md5"_s,
                u"local all db peer"_s}));
        QCOMPARE(withClustdLoginRejected(closed).value_or(""), closed);

        const QTemporaryDir directory;
        const QString file = directory.filePath(u"pg_hba.conf"_s);
        QVERIFY(replaceFile(file, closed));
        QVERIFY(addRequiredHbaRules(file, u"db"_s, {}));
        QVERIFY(!readFileOrEmpty(file).contains("reject"));
    }
};

QTEST_GUILESS_MAIN(TestNetworkExposure)
#include "tst_network_exposure.moc"
