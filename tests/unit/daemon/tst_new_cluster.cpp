// Is what `clustd init` writes a file that serves every machine?

#include "crypto/cluster_secret.h"
#include "provisioning/invitations.h"
#include "provisioning/new_cluster.h"

#include <QTest>

using namespace clustd;
using namespace clustd::provisioning;
using namespace Qt::Literals::StringLiterals;

namespace {

NewCluster sample()
{
    NewCluster cluster;
    cluster.self = {u"web-1"_s, QUrl(u"ws://10.0.0.1:3001"_s)};
    cluster.others
        = {{{}, QUrl(u"ws://10.0.0.2:3001"_s)}, {u"web-3"_s, QUrl(u"ws://[2001:db8::3]:4001"_s)}};
    cluster.secret = *crypto::generateSecret();
    return cluster;
}

config::Loaded readOn(const QString &name, const QString &address, const QByteArray &yaml)
{
    config::LoadOptions options;
    options.host = config::Host{{}, name, {address}};
    return config::parseConfig(yaml, u"/etc/clustd/config.yml"_s, options);
}

} // namespace

class TestNewCluster : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void init() { QTest::failOnWarning(QRegularExpression(u".*"_s)); }

    void readsAMember_data()
    {
        QTest::addColumn<QString>("text");
        QTest::addColumn<QString>("id");
        QTest::addColumn<QString>("uri"); // Empty: refused
        const auto row = [](const char *text, const char *id, const char *uri) {
            QTest::newRow(text) << QString::fromLatin1(text) << QString::fromLatin1(id)
                                << QString::fromLatin1(uri);
        };
        row("10.0.0.2", "", "ws://10.0.0.2:3001");
        row(" 10.0.0.2:4001 ", "", "ws://10.0.0.2:4001");
        row("db-2=10.0.0.2", "db-2", "ws://10.0.0.2:3001");
        row("db2.example.org", "", "ws://db2.example.org:3001");
        row("ws://db2:5", "", "ws://db2:5");
        row("ws://db2/", "", "ws://db2:3001");
        row("2001:db8::2", "", "ws://[2001:db8::2]:3001");
        row("db-2=[2001:db8::2]:4001", "db-2", "ws://[2001:db8::2]:4001");
        row("", "", "");
        row("db 2=10.0.0.2", "", "");
        row("=10.0.0.2", "", "");
        row("wss://10.0.0.2", "", "");
        row("10.0.0.2:x", "", "");
        row("10.0.0.2/24", "", "");
    }

    void readsAMember()
    {
        QFETCH(QString, text);
        QFETCH(QString, id);
        QFETCH(QString, uri);
        const Result<Member> member = readMember(text);
        QCOMPARE(member.has_value(), !uri.isEmpty());
        if (member) {
            QCOMPARE(member->id, id);
            QCOMPARE(member->uri, QUrl(uri));
        } else {
            QVERIFY(!member.error().remedy.isEmpty());
        }
    }

    void refusesWhatCannotBeACluster_data()
    {
        QTest::addColumn<QString>("self");
        QTest::addColumn<QStringList>("others");
        QTest::addColumn<QString>("says"); // Empty: nothing is wrong
        const QString own = u"web-1=10.0.0.1"_s;
        QTest::newRow("three machines")
            << own << QStringList{u"10.0.0.2"_s, u"10.0.0.3"_s} << QString();
        QTest::newRow("several on one host")
            << u"a=127.0.0.1:1"_s << QStringList{u"b=127.0.0.1:2"_s} << QString();
        QTest::newRow("itself") << own << QStringList{u"10.0.0.1"_s} << u"is this machine"_s;
        QTest::newRow("one twice")
            << own << QStringList{u"10.0.0.2"_s, u"x=10.0.0.2"_s} << u"is given twice"_s;
        QTest::newRow("its own name for another")
            << own << QStringList{u"web-1=10.0.0.2"_s} << u"two machines have the name web-1"_s;
        QTest::newRow("another one at localhost")
            << own << QStringList{u"localhost"_s} << u"is a loopback address"_s;
        QTest::newRow("this one at 127.0.0.1")
            << u"127.0.0.1"_s << QStringList{u"10.0.0.2"_s} << u"is a loopback address"_s;
    }

    void refusesWhatCannotBeACluster()
    {
        QFETCH(QString, self);
        QFETCH(QStringList, others);
        QFETCH(QString, says);
        NewCluster cluster;
        cluster.self = *readMember(self);
        for (const QString &other : others)
            cluster.others += *readMember(other);
        const std::optional<Error> conflict = conflictIn(cluster);
        QCOMPARE(conflict.has_value(), !says.isEmpty());
        if (conflict)
            QVERIFY2(conflict->what.contains(says), qPrintable(conflict->text()));
    }

    void servesEveryMachine()
    {
        NewCluster cluster = sample();
        cluster.stateDir = u"/var/lib/clustd"_s;
        cluster.vips = {{u"10.0.0.100/24"_s, u"eth0"_s}};
        cluster.services = {u"nginx"_s};
        const QByteArray yaml = configTextOf(cluster);
        for (const auto &[name, address, id] : {std::tuple(u"web-1"_s, u"10.0.0.1"_s, "web-1"),
                 std::tuple(u"db"_s, u"10.0.0.2"_s, "db"),
                 std::tuple(u"copied"_s, u"2001:db8::3"_s, "web-3")}) {
            const config::Loaded loaded = readOn(name, address, yaml);
            QVERIFY2(loaded.config, qPrintable(loaded.faultText() + QString::fromUtf8(yaml)));
            QCOMPARE(loaded.findings.warnings, QList<yaml::Finding>());
            QCOMPARE(loaded.config->cluster.id, NodeId(id));
            QCOMPARE(loaded.config->cluster.machines.size(), 2U);
            QCOMPARE(loaded.config->drivers.size(), 2U);
            QCOMPARE(loaded.config->drivers[0].type->name(), u"vip"_s);
            QCOMPARE(loaded.config->drivers[1].type->name(), u"systemd"_s);
        }
        const config::Loaded own = readOn(u"web-1"_s, u"10.0.0.1"_s, yaml);
        for (const config::Machine &other : own.config->cluster.machines)
            QVERIFY(!whyNotFor(other, own));
    }

    void aPreferredMachineGetsItsServiceBack()
    {
        NewCluster cluster = sample();
        cluster.instance = u"db"_s;
        cluster.preferred = {u"db"_s, u"web-1"_s};
        const config::Loaded loaded = readOn(u"db"_s, u"10.0.0.2"_s, configTextOf(cluster));
        QVERIFY2(loaded.config, qPrintable(loaded.faultText()));
        QCOMPARE(loaded.config->cluster.name, u"db"_s);
        QCOMPARE(loaded.config->cluster.priority, 102);
        QVERIFY(loaded.config->cluster.failback.has_value());
    }

    void aGivenNameOverridesThatOfTheInstance()
    {
        NewCluster cluster = sample();
        cluster.instance = u"db"_s;
        for (const QString &name : {u"shop"_s, u"null"_s, u"-"_s, u"1.10"_s}) {
            cluster.name = name;
            const config::Loaded loaded = readOn(u"db"_s, u"10.0.0.2"_s, configTextOf(cluster));
            QVERIFY2(loaded.config, qPrintable(loaded.faultText()));
            QCOMPARE(loaded.config->cluster.name, name);
            QVERIFY(configTextOf(cluster).contains("'clustd -i db apply'"));
        }
    }

    void driversAreNamedAfterTheirUnits()
    {
        NewCluster cluster = sample();
        cluster.services = {u"worker"_s, u"backup.timer"_s, u"worker@2.service"_s, u"db"_s,
            u"php8.2-fpm"_s, u"php8.3-fpm.service"_s};
        const config::Loaded loaded = readOn(u"db"_s, u"10.0.0.2"_s, configTextOf(cluster));
        QVERIFY2(loaded.config, qPrintable(loaded.faultText()));
        QStringList names;
        for (const drivers::DriverConfig &driver : loaded.config->drivers)
            names += driver.name;
        QCOMPARE(names,
            (QStringList{u"worker"_s, u"backup"_s, u"worker-2"_s, u"db-2"_s, u"php8.2-fpm"_s,
                u"php8.3-fpm"_s}));
    }

    void aDatabaseStartsBeforeItsAddress()
    {
        NewCluster cluster = sample();
        cluster.optionValues[u"postgresql"_s] = u"15/main"_s;
        cluster.vips = {{u"10.0.0.100/24"_s, u"eth0"_s}};
        const config::Loaded loaded = readOn(u"db"_s, u"10.0.0.2"_s, configTextOf(cluster));
        QVERIFY2(loaded.config, qPrintable(loaded.faultText()));
        QCOMPARE(loaded.config->drivers.size(), 2U);
        QCOMPARE(loaded.config->drivers[0].type->name(), u"postgresql"_s);
        QCOMPARE(loaded.config->drivers[1].type->name(), u"vip"_s);

        cluster.optionValues[u"postgresql"_s] = u"/var/lib/pgsql/15/data"_s;
        const config::Loaded byFolder = readOn(u"db"_s, u"10.0.0.2"_s, configTextOf(cluster));
        QVERIFY2(byFolder.config, qPrintable(byFolder.faultText()));
        const drivers::DriverConfig &database = byFolder.config->drivers[0];
        QCOMPARE(database.type->describe(database), cluster.optionValues[u"postgresql"_s]);
    }

    void containersStartBehindTheirAddress()
    {
        NewCluster cluster = sample();
        cluster.optionValues[u"compose"_s] = u"/srv/our web"_s;
        cluster.vips = {{u"10.0.0.100/24"_s, u"eth0"_s}};
        const config::Loaded loaded = readOn(u"db"_s, u"10.0.0.2"_s, configTextOf(cluster));
        QVERIFY2(loaded.config, qPrintable(loaded.faultText()));
        QCOMPARE(loaded.config->drivers.size(), 2U);
        QCOMPARE(loaded.config->drivers[0].type->name(), u"vip"_s);
        QCOMPARE(loaded.config->drivers[1].type->name(), u"container"_s);
    }

    void printsALineForAnyShell()
    {
        const QUrl other(u"ws://10.0.0.2:3001"_s);
        QCOMPARE((Invitation{other, QUrl(u"ws://10.0.0.1:3001"_s), "t"}).command(),
            u"clustd join ws://10.0.0.1:3001 t"_s);
        QCOMPARE((Invitation{other, QUrl(u"ws://[2001:db8::1]:3001"_s), "t"}).command(),
            u"clustd join 'ws://[2001:db8::1]:3001' t"_s);
        QCOMPARE((Invitation{other, QUrl(u"ws://10.0.0.1:3002"_s), "t", config::Instance(u"db"_s)})
                     .command(),
            u"clustd -i db join ws://10.0.0.1:3002 t"_s);
    }

    /// Whatever stands in it is text, and no YAML.
    void quotesWhatItIsTold()
    {
        NewCluster cluster = sample();
        cluster.services = {u"it's: {a} #b"_s};
        const config::Loaded loaded = readOn(u"web-1"_s, u"10.0.0.1"_s, configTextOf(cluster));
        QVERIFY(!loaded.config);
        for (const yaml::Finding &fault : loaded.findings.faults)
            QVERIFY2(fault.key.startsWith(u"drivers[0]"), qPrintable(loaded.faultText()));
    }

    void aTargetIsNeededOnlyOnceTheNewcomerHasAName()
    {
        NewCluster cluster = sample();
        cluster.others = {{u"one-more"_s, QUrl(u"ws://10.0.0.2:3001"_s)}, cluster.others.back()};
        const QByteArray yaml = configTextOf(cluster)
            + "drivers: [{name: a, type: webhook, url: 'http://127.0.0.1/', target: {web-1: 1}}]\n";
        const config::Loaded loaded = readOn(u"web-1"_s, u"10.0.0.1"_s, yaml);
        QVERIFY2(loaded.config, qPrintable(loaded.faultText()));
        QVERIFY(!whyNotFor(loaded.config->cluster.machines[0], loaded));
        QVERIFY(whyNotFor(loaded.config->cluster.machines[1], loaded));
    }

    void aFileForOneMachineIsNotHandedOut_data()
    {
        QTest::addColumn<QByteArray>("before");
        QTest::addColumn<QByteArray>("lines");
        QTest::newRow("an id") << "cluster:\n"_ba
                               << "cluster:\n  id: web-1\n"_ba;
        QTest::newRow("an address")
            << "cluster:\n"_ba
            << "server: {remote_address: 'ws://10.0.0.1:3001'}\ncluster:\n"_ba;
        QTest::newRow("an address to listen on")
            << "cluster:\n"_ba
            << "server: {bind_address: 10.0.0.1}\ncluster:\n"_ba;
    }

    void aFileForOneMachineIsNotHandedOut()
    {
        QFETCH(QByteArray, before);
        QFETCH(QByteArray, lines);
        const QByteArray yaml = configTextOf(sample()).replace(before, lines);
        const config::Loaded loaded = readOn(u"web-1"_s, u"10.0.0.1"_s, yaml);
        QVERIFY2(loaded.config, qPrintable(loaded.faultText()));
        const std::optional<Error> why = whyNotFor(loaded.config->cluster.machines[0], loaded);
        QVERIFY(why);
        QVERIFY2(why->remedy.contains(u"remove cluster.id"), qPrintable(why->text()));
    }
};

QTEST_GUILESS_MAIN(TestNewCluster)
#include "tst_new_cluster.moc"
