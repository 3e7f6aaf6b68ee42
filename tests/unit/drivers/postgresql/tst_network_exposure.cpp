// Does clustd warn exactly when it widens the access to a database, and does it close its own rule?

#include "drivers/postgresql/files/access_rules.h"
#include "drivers/postgresql/files/data_directory.h"
#include "drivers/postgresql/setup/network_exposure.h"
#include "util/read_file.h"
#include "util/replace_file.h"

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
        QCOMPARE(warning("", {{u"a"_s, false}}), QString());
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
