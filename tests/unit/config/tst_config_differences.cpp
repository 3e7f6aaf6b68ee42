// Does a reload know what it may change at once and what needs a restart?

#include "config/config_differences.h"
#include "config/config_loader.h"
#include "unit/config/sample_config.h"

#include <QTest>

using namespace clustd;
using namespace clustd::config;
using namespace Qt::Literals::StringLiterals;

namespace {

Config configOf(const QByteArray &yaml)
{
    const Loaded loaded = parseConfig(yaml, u"/etc/clustd/config.yml"_s);
    if (!loaded.config)
        qWarning("%s", qPrintable(loaded.faultText()));
    return loaded.config.value_or(Config());
}

} // namespace

class TestConfigDifferences : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void init() { QTest::failOnWarning(QRegularExpression(u".*"_s)); }

    void theCaseOfAKeywordIsNoDifference()
    {
        const auto with = [](const QByteArray &keys) {
            return configOf(kSample + "drivers:\n  - {name: a, " + keys + "}\n").drivers;
        };
        const auto usual
            = with("type: exec, run: x, on_failure: ignore, suspend: true, check: 'tcp://a:1'");
        QCOMPARE(usual.size(), 1U);
        QVERIFY(usual
            == with("type: EXEC, run: x, on_failure: Ignore, suspend: True, check: 'TCP://a:1'"));
        QVERIFY(with("type: exec, run: x")[0].written != with("type: exec, run: X")[0].written);
    }

    void warnsOfASecretOverPlainHttp()
    {
        const auto warnings = [](const QByteArray &server) {
            const Loaded loaded = parseConfig(kSample
                    + "drivers:\n  - {name: a, type: webhook, secret_file: t, url: '" + server
                    + "/{secret}'}\n",
                u"/etc/clustd/config.yml"_s);
            return std::ranges::count(
                loaded.findings.warnings, u"use https://"_s, &yaml::Finding::remedy);
        };
        QCOMPARE(warnings("http://example.org"), 1);
        QCOMPARE(warnings("https://example.org"), 0);
        QCOMPARE(warnings("http://127.0.0.1"), 0);
    }

    void findsNoneInEqualFiles()
    {
        QVERIFY(configDifferences(configOf(kSample), configOf(kSample)).isEmpty());
    }

    void names_data()
    {
        QTest::addColumn<QByteArray>("yaml");
        QTest::addColumn<QString>("key");
        QTest::addColumn<QString>("what");
        QTest::addColumn<bool>("needsRestart");
        const auto row = [](const char *name, const QByteArray &yaml, const QString &key,
                             const QString &what, bool needsRestart) {
            QTest::newRow(name) << yaml << key << what << needsRestart;
        };
        const auto changed = [](const QByteArray &from, const QByteArray &to) {
            return QByteArray(kSample).replace(from, to);
        };
        row("port: restart", changed("bind_port: 3001", "bind_port: 3005"), u"server.bind_port"_s,
            u"3001 -> 3005"_s, true);
        row("id: restart", changed("id: cm-1", "id: cm-9") + "state_dir: state-cm-1\n",
            u"cluster.id"_s, u"cm-1 -> cm-9"_s, true);
        row("cluster name: restart", changed("  machines", "  name: web\n  machines"),
            u"cluster.name"_s, u"clustd -> web"_s, true);
        row("state folder: restart",
            kSample + "state_dir: /var/lib/clustd\nlog: {journal: state-cm-1/events.jsonl}\n",
            u"state_dir"_s, u"/etc/clustd/state-cm-1 -> /var/lib/clustd"_s, true);
        row("times: restart", changed("  machines", "  failover_within: 3s\n  machines"),
            u"cluster.failover_within"_s, u"2s -> 3s"_s, true);
        row("one time: restart", kSample + "timing: {write: 10ms, campaign: 400ms}\n",
            u"timing.write"_s, u"66.667ms -> 10ms"_s, true);
        row("a new driver: live", kSample + "drivers: [{name: a, type: exec, run: x}]\n",
            u"drivers.a"_s, u"is new: it will be started"_s, false);
        row("secret: live and unseen", changed(kGoodSecret, kGoodSecret + "x"), u"cluster.secret"_s,
            u"changed"_s, false);
        row("previous secrets: live and unseen",
            changed("  machines", "  previous_secrets: [" + kGoodSecret + "x]\n  machines"),
            u"cluster.previous_secrets"_s, u"changed"_s, false);
        row("machines: live",
            changed("    - ws://10.0.0.3:3001\n",
                "    - {uri: 'ws://10.0.0.3:3001', id: c, role: witness}\n"),
            u"cluster.machines"_s,
            u"[ws://10.0.0.2:3001, ws://10.0.0.3:3001] -> [ws://10.0.0.2:3001, c "
            "ws://10.0.0.3:3001 witness]"_s,
            false);
        row("prefer: live", changed("  machines", "  prefer: [10.0.0.3, cm-1]\n  machines"),
            u"cluster.machines"_s,
            u"priority of cm-1 100 -> 101, priority of ws://10.0.0.3:3001 100 -> 102"_s, false);
        row("role: live", changed("  machines", "  role: standby\n  machines"), u"cluster.role"_s,
            u"voter -> standby"_s, false);
        row("priority: live", changed("  machines", "  priority: 7\n  machines"),
            u"cluster.priority"_s, u"100 -> 7"_s, false);
        row("failback: live", changed("  machines", "  failback: 1m\n  machines"),
            u"cluster.failback"_s, u"never -> 1m"_s, false);
        row("access: live", kSample + "access: {revoked: [observer/al]}\n", u"access.revoked"_s,
            u"none -> observer/al"_s, false);
        row("HTTP: live", kSample + "http: {bind: '127.0.0.1:3080'}\n", u"http.bind"_s,
            u"off -> 127.0.0.1 port 3080"_s, false);
        row("log level: live", kSample + "log: {level: debug}\n", u"log.level"_s,
            u"info -> debug"_s, false);
    }

    void names()
    {
        QFETCH(QByteArray, yaml);
        QFETCH(QString, key);
        QFETCH(QString, what);
        QFETCH(bool, needsRestart);
        const QList<Difference> found = configDifferences(configOf(kSample), configOf(yaml));
        QVERIFY(!found.isEmpty());
        if (found.contains(Difference{key, what, needsRestart}))
            return;
        for (const Difference &difference : found)
            qInfo("%s: %s", qPrintable(difference.key), qPrintable(difference.what));
        QFAIL("not among these");
    }

    void seesAChangedCommandOfADriver()
    {
        const QByteArray before = kSample + "drivers: [{name: a, type: exec, run: x}]\n";
        const QByteArray after = kSample + "drivers: [{name: a, type: exec, run: y}]\n";
        QCOMPARE(configDifferences(configOf(before), configOf(after)),
            (QList<Difference>{{u"drivers.a"_s,
                u"has changed: it will be restarted where it is running"_s, false}}));
    }

    void effectsOnServicesAreNamed()
    {
        const auto withDriver = [](const QByteArray &keys) {
            return configOf(kSample + "drivers: [{name: a, " + keys + "}]\n");
        };
        const QByteArray mount = "type: systemd, unit: srv.mount";
        const auto textOf = [&](const QByteArray &keys) {
            return configDifferences(withDriver(mount), withDriver(keys)).at(0).what;
        };
        QVERIFY(textOf("type: check, check: x").contains(u"will not start it again"));
        QVERIFY(textOf(mount + ", run_on: all").contains(u"the drivers after this mount"));
        QCOMPARE(textOf(mount + ", retries: 7"), u"is updated without a restart"_s);
    }

    void aDriverThatEndsSuspensionIsNamed()
    {
        const QByteArray before
            = kSample + "drivers:\n- {name: a, type: exec, run: x, suspend: true}\n";
        const auto textOf = [&before](const QByteArray &unit) {
            const QByteArray added = "- {name: b, type: systemd, unit: " + unit + "}\n";
            return configDifferences(configOf(before), configOf(before + added)).at(0).what;
        };
        QVERIFY(textOf("srv.mount").contains(u"because b cannot be suspended"));
        QVERIFY(!textOf("job.timer").contains(u"suspend"));
    }
};

QTEST_GUILESS_MAIN(TestConfigDifferences)
#include "tst_config_differences.moc"
