// Are keepalived's files understood, and does keepalived return only where that is safe and meant?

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

    void findsWhatClustdWouldLeaveBehind()
    {
        QCOMPARE(otherAddressesOfKeepalived(ScriptedHost(vip("10.0.0.100")).config(), directory()),
            QStringList{u"10.0.0.101"_s});
        QVERIFY(!keepalivedUsesOwnInterface(directory()));
        for (const char *option : {"use_vmac", "use_ipvlan vrrp0"}) {
            configure(option);
            QVERIFY2(keepalivedUsesOwnInterface(directory()), option);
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
