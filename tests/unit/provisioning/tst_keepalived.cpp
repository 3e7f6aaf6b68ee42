// Are keepalived's files understood, and does keepalived return only where that is safe and meant?

#include "provisioning/keepalived_migration.h"
#include "provisioning/keepalived_restart_policy.h"
#include "unit/provisioning/scripted_host.h"

using namespace clustd;
using namespace clustd::provisioning;
using namespace clustd::test;

class TestKeepalived : public QObject
{
    Q_OBJECT

    const ScriptedHost m_files;

    [[nodiscard]] static QByteArray vip(const QByteArray &address)
    {
        return "drivers: [{name: ip, type: vip, interface: eth0, address: " + address + "/24}]\n";
    }

    [[nodiscard]] QString directory() const { return m_files.path({}); }
    void configure(const QByteArray &text) const { m_files.write(u"keepalived.conf"_s, text); }

    [[nodiscard]] KeepalivedRestartPolicy beside(std::vector<config::Config> others) const
    {
        return {std::move(others), directory()};
    }

private Q_SLOTS:
    void init() { configure("virtual_ipaddress {\n 10.0.0.100/24 dev eth0\n 10.0.0.101\n}\n"); }

    void findsTheAddress_data()
    {
        QTest::addColumn<QByteArray>("text");
        QTest::addColumn<bool>("isFound");
        QTest::newRow("plain") << QByteArray("virtual_ipaddress { 10.0.0.100/24 }") << true;
        QTest::newRow("parameter")
            << QByteArray("$VIP=10.0.0.100\nvirtual_ipaddress { $VIP }") << true;
        QTest::newRow("included") << QByteArray("include keepalived.conf\ninclude web.*") << true;
        QTest::newRow("comment") << QByteArray("! 10.0.0.100\n# include web.*") << false;
        QTest::newRow("another address")
            << QByteArray("virtual_ipaddress { 110.0.0.100 }") << false;
    }

    void findsTheAddress()
    {
        QFETCH(QByteArray, text);
        QFETCH(bool, isFound);
        m_files.write(u"web.vrrp"_s, "virtual_ipaddress { 10.0.0.100 }");
        configure(text);
        QCOMPARE(addressOfKeepalived(ScriptedHost(vip("10.0.0.100")).config(), directory()),
            isFound ? u"10.0.0.100"_s : QString());
    }

    void comparesAddressesAsValues()
    {
        configure("virtual_ipaddress { FD00:0:0::0100/24 }");
        QCOMPARE(addressOfKeepalived(ScriptedHost(vip("fd00::100")).config(), directory()),
            u"fd00::100"_s);
        QCOMPARE(reviewKeepalived(readKeepalivedConfig(directory()), {{u"fd00::100/24"_s}}, false)
                     .losses,
            QStringList());
    }

    void accountsForEveryDirective_data()
    {
        QTest::addColumn<QByteArray>("text");
        QTest::addColumn<QStringList>("messages");
        const auto row = [](const char *name, const char *text, const char *messages) {
            QTest::newRow(name) << QByteArray(text)
                                << QString::fromLatin1(messages).split(u'|', Qt::SkipEmptyParts);
        };
        row("protocol only",
            "vrrp_instance a\r\n{\r\nstate BACKUP\npriority 9\nnopreempt\nauthentication{auth_pass "
            "it's}}",
            "");
        row("preemption", "vrrp_instance a { priority 9 }", "priority; if");
        row("unknown", "global_defs {\nnovel { x }\n}\nstatic_routes { y }",
            "conf:2: clustd does not take over keepalived's novel|static_routes");
        row("quotes", "vrrp_script a { script \"! x # }\" } ! {\nsmtp_alert",
            "vrrp_script|smtp_alert");
        row("address options", "virtual_ipaddress { 10.0.0.100/16 no_track dev eth0 label x }",
            "/16|'no_track label x'");
        row("weight", "track_interface {\neth0\neth1 weight -5\n}", "eth1 weight -5");
        row("conditions", "@here one\n@there two\n@^there three\n@^here four", "one|three");
        row("macro", "$A= \\\nvirtual_ipaddress { \\\n10.0.${N}.100 \\\n}\n~SEQ(N, 0, 1) $A",
            "also moves 10.0.1.100");
        row("include in a block", "virtual_ipaddress {\ninclude \"{more,none}.list\"\n}",
            "more.list:1: keepalived also moves 10.0.0.7");
        row("two instances",
            "vrrp_instance a { virtual_ipaddress { 10.0.0.100 } }\n"
            "vrrp_instance b { virtual_ipaddress { 10.0.0.101 } }",
            "separate failover of b");
        row("missing include", "include absent", "no file matches");
        row("unbalanced", "}\nglobal_defs {", "unexpected|not closed");
        row("endless parameter", "$A=$A $A\n$A", "too much text");
        row("other loop", "~LST(a, 1, 2) novel", "cannot expand|novel");
    }

    void accountsForEveryDirective()
    {
        QFETCH(QByteArray, text);
        QFETCH(QStringList, messages);
        m_files.write(u"more.list"_s, "10.0.0.7");
        configure(text);
        const KeepalivedFile file
            = parseKeepalivedFile(m_files.path(u"keepalived.conf"_s), u"here"_s);
        const KeepalivedReview review = reviewKeepalived(
            file, {{u"10.0.0.100/24"_s, u"eth0"_s}, {u"10.0.0.101/24"_s, u"eth0"_s}}, false);
        const QStringList all = file.problems + review.obstacles + review.losses;
        QVERIFY2(all.size() == messages.size(), qPrintable(all.join(u'\n')));
        for (qsizetype i = 0; i < all.size(); ++i)
            QVERIFY2(all[i].contains(messages[i]), qPrintable(all[i]));
    }

    void convertsTheSettingsOfEachInstance()
    {
        configure("vrrp_sync_group g { group { a b } track_interface { up0 } }\n"
                  "vrrp_instance a { interface eth0\ntrack_interface { up1 }\n"
                  "virtual_ipaddress { 10.0.0.100 dev eth1 label eth1:web } }\n"
                  "vrrp_instance b { interface eth2\nvirtual_ipaddress_excluded { fd00::1 } }");
        const KeepalivedFile file = readKeepalivedConfig(directory());
        QList<drivers::VirtualIp> vips{{u"10.0.0.100/24"_s}, {u"fd00::1/64"_s}};
        for (drivers::VirtualIp &one : vips)
            convertKeepalivedSettings(file, one);
        QCOMPARE(vips[0].interface, u"eth1"_s);
        QCOMPARE(vips[0].label, u"eth1:web"_s);
        QCOMPARE(vips[0].trackedInterfaces.join(u' '), u"up1 up0"_s);
        QCOMPARE(vips[1].interface, u"eth2"_s);
        QCOMPARE(vips[1].trackedInterfaces.join(u' '), u"up0"_s);
        QCOMPARE(reviewKeepalived(file, vips, false).losses, QStringList());
    }

    void refusesWhatOnlyKeepalivedCanDo()
    {
        m_files.write(u"unused.conf"_s, "use_vmac\nvirtual_server");
        for (const char *text : {"vrrp_instance a { use_vmac }", "use_ipvlan vrrp0",
                 "virtual_ipaddress { 10.0.0.100 use_vmac }", "virtual_server fwmark 1 { }"}) {
            configure(text);
            QCOMPARE(
                reviewKeepalived(readKeepalivedConfig(directory()), {}, false).obstacles.size(), 1);
        }
    }

    void returnsUnlessClustdIsKnownNotToHaveEndedIt()
    {
        const ScriptedHost host(vip("10.0.0.100"));
        const KeepalivedRestartPolicy alone = beside({});
        QVERIFY(alone.decideWhetherToRestart(host.config())
                    .shouldStartKeepalived); // An earlier release has left no record.
        QVERIFY(alone.recordWhetherKeepalivedStopped(host.config(), false));
        QVERIFY(!alone.decideWhetherToRestart(host.config()).shouldStartKeepalived);
        QVERIFY(alone.decideWhetherToRestart(host.config())
                    .explanation.contains(u"systemctl enable --now keepalived"));
        QVERIFY(alone.recordWhetherKeepalivedStopped(host.config(), true));
        QVERIFY(alone.decideWhetherToRestart(host.config()).shouldStartKeepalived);
        QVERIFY(alone.decideWhetherToRestart(host.config())
                    .explanation.contains(u"keepalived is enabled and started"));
    }

    void returnsWithTheLastInstanceThatHasOneOfItsAddresses()
    {
        const ScriptedHost first(vip("10.0.0.100"));
        const ScriptedHost second(vip("10.0.0.101"));
        const ScriptedHost unrelated(vip("10.0.0.102"));
        QVERIFY(beside({}).recordWhetherKeepalivedStopped(first.config(), true));
        QVERIFY(beside({first.config()}).recordWhetherKeepalivedStopped(second.config(), false));

        const auto early
            = beside({unrelated.config(), second.config()}).decideWhetherToRestart(first.config());
        QVERIFY(!early.shouldStartKeepalived);
        QVERIFY2(
            early.explanation.contains(u"also claim 10.0.0.101"), qPrintable(early.explanation));
        QVERIFY(beside({unrelated.config()})
                    .decideWhetherToRestart(second.config())
                    .shouldStartKeepalived);
        const auto none = beside({}).decideWhetherToRestart(unrelated.config());
        QVERIFY(!none.shouldStartKeepalived && none.explanation.isEmpty());
    }
};

QTEST_GUILESS_MAIN(TestKeepalived)
#include "tst_keepalived.moc"
