// Does a warning appear if a name or a provider's address would not follow a failover?

#include "config/config_loader.h"

#include <QTest>

#include <algorithm>

namespace clustd::config {

using namespace Qt::Literals::StringLiterals;

class TestSharedTargets : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void warnsOfASharedTarget_data()
    {
        QTest::addColumn<QByteArray>("driver");
        QTest::addColumn<QByteArray>("server");
        QTest::addColumn<bool>("isWarned");
        const auto row = [](const char *name, const QByteArray &driver, bool isWarned,
                             const QByteArray &server = {}) {
            QTest::newRow(name) << driver << server << isWarned;
        };
        const QByteArray dns = "type: dns, provider: cloudflare, token_file: t, record: a.b.org, ";
        const QByteArray webhook = "type: webhook, url: 'http://127.0.0.1/{target}', ";
        row("one address", dns + "target: 192.0.2.1", true);
        row("one each", dns + "target: {a: 192.0.2.1, b: 192.0.2.2}", false);
        row("a copied entry", dns + "target: {a: 192.0.2.1, b: [192.0.2.1, '::2']}", true);
        row("the virtual IP", dns + "target: 10.0.0.100", false);
        row("a file for one machine", dns + "target: 192.0.2.1", false,
            "server: {remote_address: 'ws://10.0.0.1:3001'}\n");
        row("one server id", webhook + "target: 7, read_back: {field: id}", true);
        row("a webhook that moves nothing", webhook + "target: 7", false);
    }
    void warnsOfASharedTarget()
    {
        QFETCH(QByteArray, driver);
        QFETCH(QByteArray, server);
        QFETCH(bool, isWarned);
        const QByteArray yaml = server
            + "cluster:\n  secret: 'a long secret for the tests of shared targets'\n  machines:\n"
              "    - {uri: 'ws://10.0.0.1:3001', id: a}\n"
              "    - {uri: 'ws://10.0.0.2:3001', id: b}\n"
              "    - {uri: 'ws://10.0.0.3:3001', id: c, role: witness}\n"
              "drivers: [{name: name, "
            + driver + "}, {name: ip, type: vip, address: 10.0.0.100/24, interface: eth0}]\n";
        const Loaded loaded = parseConfig(yaml, u"/etc/c.yml"_s, {.host = Host{{}, u"a"_s, {}}});
        QVERIFY2(loaded.config, qPrintable(loaded.faultText()));
        const auto warnings = std::ranges::count(
            loaded.findings.warnings, u"drivers[0].target"_s, &yaml::Finding::key);
        QCOMPARE(warnings > 0, isWarned);
    }
};

} // namespace clustd::config

QTEST_GUILESS_MAIN(clustd::config::TestSharedTargets)
#include "tst_shared_targets.moc"
