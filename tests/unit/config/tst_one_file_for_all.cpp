// Does each machine find itself in a file that lists them all, and is every doubt an error?

#include "config/config_loader.h"
#include "unit/config/sample_config.h"

#include <QTest>

using namespace clustd;
using namespace clustd::config;
using namespace Qt::Literals::StringLiterals;
using election::MachineRole;

namespace {

/// Lines 1 to 6; the machines are on lines 4 to 6.
const QByteArray kShared = "cluster:\n"
                           "  secret: "
    + kGoodSecret
    + "\n"
      "  machines:\n"
      "    - {uri: 'ws://10.0.0.1:3001', id: web-1, priority: 200}\n"
      "    - {uri: 'ws://10.0.0.2:3002', id: web-2}\n"
      "    - {uri: 'ws://10.0.0.3:3003', id: web-3, role: witness}\n";

const QByteArray kAddressesOnly = "cluster:\n"
                                  "  secret: "
    + kGoodSecret
    + "\n"
      "  machines:\n"
      "    - ws://10.0.0.1:3001\n"
      "    - ws://db.example.org:3002\n"
      "    - ws://[2001:db8::3]:3003\n";

Loaded readOn(const Host &host, const QByteArray &yaml)
{
    LoadOptions options;
    options.host = host;
    return parseConfig(yaml, u"/etc/clustd/config.yml"_s, options);
}

QByteArray changed(QByteArray yaml, const char *before, const char *after)
{
    if (!yaml.contains(before))
        qFatal("the sample has no '%s'", before);
    return yaml.replace(before, after);
}

} // namespace

class TestOneFileForAll : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void init() { QTest::failOnWarning(QRegularExpression(u".*"_s)); }

    void eachMachineFindsItself_data()
    {
        QTest::addColumn<QByteArray>("yaml");
        QTest::addColumn<QString>("variable");
        QTest::addColumn<QString>("name");
        QTest::addColumn<QStringList>("addresses");
        QTest::addColumn<QString>("id");
        QTest::addColumn<int>("port");
        const auto row
            = [](const char *what, const QByteArray &yaml, const QString &variable,
                  const QString &name, const QStringList &addresses, const QString &id, int port) {
                  QTest::newRow(what) << yaml << variable << name << addresses << id << port;
              };
        const QString loopback = u"127.0.0.1"_s;
        row("by its address", kShared, {}, u"debian"_s, {loopback, u"10.0.0.2"_s}, u"web-2"_s,
            3002);
        row("by its name", kShared, {}, u"web-2"_s, {loopback, u"192.168.1.7"_s}, u"web-2"_s, 3002);
        row("by its name with a domain", kShared, {}, u"web-2.example.org"_s, {}, u"web-2"_s, 3002);
        row("by both", kShared, {}, u"web-1"_s, {u"10.0.0.1"_s}, u"web-1"_s, 3001);
        row("by the environment, whatever the host says", kShared, u"web-3"_s, u"web-1"_s,
            {u"10.0.0.1"_s}, u"web-3"_s, 3003);
        row("by the environment, in capitals", kShared, u"WEB-3"_s, u"web-1"_s, {u"10.0.0.1"_s},
            u"web-3"_s, 3003);
        row("the host's name where there is no id", kAddressesOnly, {}, u"alpha.example.org"_s,
            {u"10.0.0.1"_s}, u"alpha"_s, 3001);
        row("by the name that others dial", kAddressesOnly, {}, u"db"_s, {u"10.0.0.9"_s}, u"db"_s,
            3002);
        row("by an IPv6 address", kAddressesOnly, {}, u"gamma"_s, {u"2001:db8:0::3"_s}, u"gamma"_s,
            3003);
        row("two daemons on one address, told apart by the name",
            changed(kShared, "10.0.0.2", "10.0.0.1"), {}, u"web-2"_s, {u"10.0.0.1"_s}, u"web-2"_s,
            3002);
        row("an id of its own for one entry without",
            changed(kAddressesOnly, "  machines", "  id: one\n  machines"), {}, u"alpha"_s,
            {u"10.0.0.1"_s}, u"one"_s, 3001);
    }

    void eachMachineFindsItself()
    {
        QFETCH(QByteArray, yaml);
        QFETCH(QString, variable);
        QFETCH(QString, name);
        QFETCH(QStringList, addresses);
        QFETCH(QString, id);
        QFETCH(int, port);
        const Loaded loaded = readOn({variable, name, addresses}, yaml);
        QVERIFY2(loaded.config, qPrintable(loaded.faultText()));
        QCOMPARE(QString::fromStdString(loaded.config->cluster.id.value()), id);
        QCOMPARE(loaded.config->server.remoteAddress.port(), port);
        QCOMPARE(int(loaded.config->server.bindPort), port);
        QCOMPARE(loaded.config->cluster.machines.size(), 2U);
        for (const Machine &other : loaded.config->cluster.machines)
            QVERIFY(other.uri != loaded.config->server.remoteAddress);
    }

    void roleAndPriorityAreThoseOfItsEntry()
    {
        const Loaded first = readOn({{}, {}, {u"10.0.0.1"_s}}, kShared);
        QCOMPARE(first.config->cluster.priority, 200);
        QCOMPARE(first.config->cluster.role, MachineRole::Voter);
        QCOMPARE(first.config->cluster.machines[1].role, MachineRole::Witness);
        const Loaded third = readOn({{}, {}, {u"10.0.0.3"_s}}, kShared);
        QCOMPARE(third.config->cluster.priority, 100);
        QCOMPARE(third.config->cluster.role, MachineRole::Witness);
    }

    void preferredMachinesComeFirstInTheirOrder()
    {
        const QByteArray plain = changed(kShared, ", priority: 200", "");
        for (const char *prefer :
            {"[web-3, web-1]", "[WEB-3, Web-1]", "[10.0.0.3, '10.0.0.1']", "[web-3, 10.0.0.1]"}) {
            const QByteArray yaml = plain + "  prefer: " + prefer + '\n';
            const auto priorityOn = [&yaml](const QString &address) {
                const Loaded loaded = readOn({{}, {}, {address}}, yaml);
                return loaded.config ? loaded.config->cluster.priority : -1;
            };
            QVERIFY(priorityOn(u"10.0.0.3"_s) > priorityOn(u"10.0.0.1"_s));
            QVERIFY(priorityOn(u"10.0.0.1"_s) > priorityOn(u"10.0.0.2"_s));
            QCOMPARE(priorityOn(u"10.0.0.2"_s), 100);
        }
    }

    void aPreferenceIsSaidOnceAndOfAMachineThatIsThere()
    {
        const auto why = [](const QByteArray &yaml) {
            return readOn({{}, {}, {u"10.0.0.2"_s}}, yaml).faultText();
        };
        QVERIFY(why(kShared + "  prefer: [web-1]\n").contains(u"cannot be combined"));
        const QByteArray plain = changed(kShared, ", priority: 200", "");
        QVERIFY(why(plain + "  prefer: [web-4]\n").contains(u"'web-4' is not a machine"));
        QVERIFY(why(plain + "  avoid: [../db]\n").contains(u"not the name of an instance"));
    }

    /// Ids that the file does not tell are learnt later: then the daemon says which name fits none.
    void aPreferenceForAnUnknownIdIsKept()
    {
        const Loaded loaded = readOn({{}, u"Alpha"_s, {u"10.0.0.1"_s}},
            kAddressesOnly + "  prefer: [alpha, DB.example.org, gamma]\n");
        QVERIFY2(loaded.config, qPrintable(loaded.faultText()));
        QCOMPARE(loaded.config->cluster.preferredUnseen, QStringList{u"gamma"_s});
        QCOMPARE(loaded.config->cluster.priority, 103);
    }

    void anIpv6MachineListensToIpv6()
    {
        const Loaded loaded = readOn({{}, u"gamma"_s, {u"2001:db8::3"_s}}, kAddressesOnly);
        QVERIFY2(loaded.config, qPrintable(loaded.faultText()));
        QCOMPARE(loaded.config->server.bindAddress, u"::"_s);
        const Loaded other = readOn({{}, u"alpha"_s, {u"10.0.0.1"_s}}, kAddressesOnly);
        QCOMPARE(other.config->server.bindAddress, u"0.0.0.0"_s);
    }

    /// So that nothing is done in the name of another machine, and a boot can wait for the network.
    void whoIsNotListedHasNoId()
    {
        const Loaded loaded = readOn({{}, u"web-9"_s, {}}, kShared);
        QVERIFY(loaded.asFarAsRead.cluster.isUnlisted);
        QCOMPARE(loaded.asFarAsRead.cluster.id, NodeId());
        QVERIFY(!readOn({{}, u"web-1"_s, {}}, kShared).asFarAsRead.cluster.isUnlisted);
    }

    /// What was written for one machine may name it in the list too.
    void aFileOfOneMachineMayListItself()
    {
        const QByteArray yaml = changed(
            kSample, "    - ws://10.0.0.2", "    - ws://10.0.0.1:3001\n    - ws://10.0.0.2");
        const Loaded loaded = readOn({{}, u"elsewhere"_s, {u"192.168.1.7"_s}}, yaml);
        QVERIFY2(loaded.config, qPrintable(loaded.faultText()));
        QCOMPARE(loaded.config->cluster.id, NodeId("cm-1"));
        QCOMPARE(loaded.config->cluster.machines.size(), 2U);
    }

    void everyDoubtIsAnError_data()
    {
        QTest::addColumn<QByteArray>("yaml");
        QTest::addColumn<QString>("variable");
        QTest::addColumn<QString>("name");
        QTest::addColumn<QString>("address");
        QTest::addColumn<int>("line");
        QTest::addColumn<QString>("key");
        QTest::addColumn<QString>("says");
        const auto row = [](const char *what, const QByteArray &yaml, const char *variable,
                             const char *name, const char *address, int line, const char *key,
                             const char *says) {
            QTest::newRow(what) << yaml << QString::fromLatin1(variable)
                                << QString::fromLatin1(name) << QString::fromLatin1(address) << line
                                << QString::fromLatin1(key) << QString::fromLatin1(says);
        };
        row("it is not listed", kShared, "", "web-9", "10.0.0.9", 3, "cluster.machines",
            "no entry matches this machine (web-9; 10.0.0.9)");
        row("the environment has an id that is not listed", kShared, "web-9", "web-1", "10.0.0.9",
            3, "cluster.machines", "no entry matches this machine");
        row("the environment has no valid id", kShared, "web 1", "web-1", "10.0.0.1", 0,
            "CLUSTD_ID", "'web 1' is not a valid id");
        row("the name of one and the address of another", kShared, "", "web-1", "10.0.0.2", 3,
            "cluster.machines", "the address on line 5, but the name on line 4");
        row("two entries of one address", changed(kShared, "10.0.0.2", "10.0.0.1"), "", "debian",
            "10.0.0.1", 3, "cluster.machines", "matches several machines, on lines 4, 5");
        row("all on the loopback",
            changed(changed(kShared, "10.0.0.2", "127.0.0.1"), "10.0.0.1", "127.0.0.1"), "",
            "debian", "127.0.0.1", 3, "cluster.machines", "no entry matches this machine");
        row("the file of one machine, copied to another",
            changed(kShared, "  machines", "  id: web-1\n  machines"), "", "web-2", "10.0.0.2", 3,
            "cluster.id", "the machine at 10.0.0.1, but this host has the address on line 6");
        row("no id, and no name", kAddressesOnly, "", "", "10.0.0.1", 1, "cluster.id",
            "no usable name");
        row("a role for everyone",
            changed(kAddressesOnly, "  machines", "  role: witness\n  machines"), "", "alpha",
            "10.0.0.1", 3, "cluster.role", "would apply to every machine");
        row("two roles", changed(kShared, "  machines", "  role: voter\n  machines"), "", "web-3",
            "10.0.0.3", 7, "cluster.machines", "different roles");
        row("another id at its address",
            changed(kSample, "- ws://10.0.0.2:3001", "- {uri: 'ws://10.0.0.1:3001', id: x}"), "",
            "", "10.0.0.1", 8, "cluster.machines", "has the id 'x', but cluster.id is 'cm-1'");
        row("listed twice", changed(kShared, "10.0.0.3:3003", "10.0.0.1:3001"), "web-1", "",
            "10.0.0.1", 6, "cluster.machines[2].uri", "listed twice, first on line 4");
    }

    void everyDoubtIsAnError()
    {
        QFETCH(QByteArray, yaml);
        QFETCH(QString, variable);
        QFETCH(QString, name);
        QFETCH(QString, address);
        QFETCH(int, line);
        QFETCH(QString, key);
        QFETCH(QString, says);
        const Loaded loaded = readOn({variable, name, {address}}, yaml);
        QVERIFY(!loaded.config);
        QCOMPARE(loaded.findings.faults.size(), 1);
        const yaml::Finding &fault = loaded.findings.faults.first();
        QVERIFY2(fault.what.contains(says), qPrintable(fault.what));
        QCOMPARE(fault.key, key);
        QCOMPARE(fault.line, line);
        QVERIFY(!fault.remedy.isEmpty());
    }
};

QTEST_GUILESS_MAIN(TestOneFileForAll)
#include "tst_one_file_for_all.moc"
