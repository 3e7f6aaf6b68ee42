// Do agents made for Pacemaker run without it, those of Debian's resource-agents and broken ones?

#include "config/rejected_values.h"
#include "drivers/driver_types.h"
#include "drivers/ocf/ocf_agent.h"
#include "drivers/ocf/ocf_driver.h"
#include "support/ocf_agents.h"
#include "unit/drivers/driver_by_hand.h"

#include <QDir>
#include <QFile>
#include <QProcess>
#include <QTest>

#include <sched.h>
#include <unistd.h>

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace clustd::drivers {

class TestOcfDriver : public QObject
{
    Q_OBJECT

private:
    /// An agent ocf:test:@p name of this test's own root.
    void addAgent(
        const QString &name, const QByteArray &script, const QByteArray &metadata = kMetadata)
    {
        const QString folder = m_hand->folder.filePath(u"ocf/resource.d/test"_s);
        QVERIFY(QDir().mkpath(folder));
        QFile file(folder + u'/' + name);
        QVERIFY(file.open(QIODevice::WriteOnly));
        file.write("#!/bin/sh\nif [ \"$1\" = meta-data ]; then cat <<'END'\n" + metadata
            + "\nEND\nexit 0; fi\nstate=" + m_hand->folder.path().toUtf8() + "/state\n" + script);
        QVERIFY(file.setPermissions(QFile::ReadOwner | QFile::WriteOwner | QFile::ExeOwner));
        file.close();
        qputenv("OCF_ROOT", m_hand->folder.filePath(u"ocf"_s).toUtf8());
    }
    [[nodiscard]] QString read(const QString &name) const
    {
        QFile file(m_hand->folder.filePath(name));
        return file.open(QIODevice::ReadOnly) ? QString::fromUtf8(file.readAll()) : QString();
    }
    static QString ip(const QStringList &arguments)
    {
        QProcess process;
        process.start(u"ip"_s, arguments);
        process.waitForFinished(10000);
        return QString::fromUtf8(process.readAllStandardOutput() + process.readAllStandardError());
    }

    static inline const QByteArray kMetadata = R"(<?xml version="1.0"?>
<!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd">
<resource-agent name="thing" version="1.0"><version>1.1</version>
<longdesc lang="en">A thing &amp; more.</longdesc><shortdesc lang="en">a thing</shortdesc>
<parameters>
<parameter name="file" unique="1" required="1"><shortdesc lang="en">its file</shortdesc><content type="string"/></parameter>
<parameter name="count"><longdesc lang="en">x</longdesc><content type="integer" default="3"/></parameter>
</parameters>
<actions><action name="start" timeout="90s"/><action name="stop" timeout="2min"/>
<action name="monitor" depth="0" timeout="7" interval="500ms"/><action name="meta-data" timeout="5s"/><action name="validate-all" timeout="20s"/></actions>
</resource-agent>)";

    std::unique_ptr<DriverByHand> m_hand;

private Q_SLOTS:
    void init()
    {
        m_hand = std::make_unique<DriverByHand>();
        qunsetenv("OCF_ROOT");
    }

    void agentsFindWhatTheyExpect()
    {
        addAgent(u"thing"_s,
            "echo \"$1 $OCF_ROOT $OCF_RESOURCE_INSTANCE $OCF_RESKEY_file "
            "$OCF_RESKEY_CRM_meta_timeout "
            "$OCF_RESKEY_CRM_meta_interval $OCF_RESKEY_CRM_meta_name\" >> $state");
        QCOMPARE(
            m_hand->make("{name: t, type: ocf, agent: 'ocf:test:thing', parameters: {file: 'a b'}, "
                         "timeouts: {stop: 9s}}"),
            QString());
        // The agent's advice, where the file says nothing.
        QCOMPARE(m_hand->config.timeouts.start, Duration(90s));
        QCOMPARE(m_hand->config.timeouts.stop, Duration(9s));
        QCOMPARE(m_hand->config.timeouts.check, Duration(7s));
        QCOMPARE(m_hand->config.checkInterval, Duration(500ms));
        QCOMPARE(m_hand->config.retries, 0);
        QCOMPARE(m_hand->check(), u"ok"_s);
        QCOMPARE(m_hand->start(), u"ok"_s);
        QCOMPARE(m_hand->check(), u"ok"_s);
        QCOMPARE(m_hand->stop(), u"ok"_s);
        // Agents count in whole seconds, take some off, and try nothing where none is left.
        QCOMPARE(m_hand->fence(8900ms), u"ok"_s);
        QVERIFY(m_hand->fenceAlone());
        const QString root = m_hand->folder.filePath(u"ocf"_s);
        QCOMPARE(read(u"state"_s),
            u"monitor %1 t a b 7000 0 monitor\nstart %1 t a b 90000 0 start\n"
            "monitor %1 t a b 7000 500 monitor\nstop %1 t a b 9000 0 stop\n"
            "stop %1 t a b 9000 0 stop\nstop %1 t a b 9000 0 stop\n"_s.arg(root));
    }

    /// A package that is updated stops no service at the next reload.
    void anAgentMayChangeItsAdvice()
    {
        const auto made = [this](const QByteArray &metadata, const QByteArray &file) {
            addAgent(u"thing"_s, "exit 0", metadata);
            const QString fault = m_hand->make(
                "{name: t, type: ocf, agent: 'ocf:test:thing', parameters: {file: " + file + "}}");
            return fault.isEmpty() ? m_hand->config : DriverConfig();
        };
        const DriverConfig running = made(kMetadata, "a");
        const DriverConfig updated = made(QByteArray(kMetadata).replace("90s", "95s"), "a");
        const DriverConfig changed = made(kMetadata, "b");
        QCOMPARE(updated.timeouts.start, Duration(95s));
        QVERIFY(running.type->isSameService(running.own, updated.own));
        QVERIFY(!running.type->isSameService(running.own, changed.own));
    }

    void saysWhatACodeMeans_data()
    {
        QTest::addColumn<int>("code");
        QTest::addColumn<QString>("why");
        QTest::newRow("not there") << 7 << u"check exited with code 7 (not running) | oh"_s;
        QTest::newRow("not installed")
            << 5 << u"check exited with code 5 (a dependency is not installed) | oh"_s;
        QTest::newRow("unknown") << 77 << u"check exited with code 77 | oh"_s;
    }
    void saysWhatACodeMeans()
    {
        QFETCH(int, code);
        QFETCH(QString, why);
        addAgent(u"thing"_s, "echo oh >&2; exit " + QByteArray::number(code));
        QCOMPARE(
            m_hand->make("{name: t, type: ocf, agent: 'ocf:test:thing', parameters: {file: x}}"),
            QString());
        QCOMPARE(m_hand->check(), why);
        QVERIFY(!m_hand->fenceAlone());
    }

    void degradedServiceIsHealthy()
    {
        addAgent(u"thing"_s, "exit $OCF_RESKEY_code", "");
        const QByteArray keys = "{name: t, type: ocf, agent: 'ocf:test:thing', ";
        QCOMPARE(m_hand->make(keys + "parameters: {code: 190}}"), QString());
        QCOMPARE(m_hand->check(), u"ok"_s);
        QCOMPARE(m_hand->make(keys + "parameters: {code: 191}, promotable: true}"), QString());
        QCOMPARE(m_hand->check(), u"ok"_s);
        QCOMPARE(m_hand->make(keys + "parameters: {code: 190}, promotable: true}"), QString());
        QVERIFY(m_hand->check() != u"ok"); // The master's service must be promoted.
    }

    void onlyTheRecurringMonitorGetsTheCheckLevel()
    {
        addAgent(u"thing"_s, "echo $1 $OCF_CHECK_LEVEL >> $state");
        const QByteArray keys = "{name: t, type: ocf, agent: 'ocf:test:thing', parameters: {file: "
                                "x, OCF_CHECK_LEVEL: ";
        QVERIFY(m_hand->make(keys + "deep}}").contains(u"'deep' is not a whole number"));
        QCOMPARE(m_hand->make(keys + "20}}"), QString());
        QCOMPARE(m_hand->check(), u"ok"_s);
        QCOMPARE(m_hand->start(), u"ok"_s);
        QCOMPARE(m_hand->check(), u"ok"_s);
        QCOMPARE(read(u"state"_s), u"monitor\nstart\nmonitor 20\n"_s);
    }

    void warnsAboutUntestedAgents_data()
    {
        QTest::addColumn<QByteArray>("keys");
        QTest::addColumn<QString>("expected");
        QTest::newRow("tested") << QByteArray("heartbeat:IPaddr2'") << QString();
        QTest::newRow("another provider") << QByteArray("site:IPaddr2'") << u"not been tested"_s;
        QTest::newRow("IPsrcaddr") << QByteArray("heartbeat:IPsrcaddr'") << u"without any route"_s;
        QTest::newRow("anything") << QByteArray("heartbeat:anything', parameters: {user: app}")
                                  << u"the owner of /run"_s;
        QTest::newRow("anything with a pidfile")
            << QByteArray("heartbeat:anything', parameters: {user: app, pidfile: /run/a/pid}")
            << u"not been tested"_s;
    }
    void warnsAboutUntestedAgents()
    {
        QFETCH(QByteArray, keys);
        QFETCH(QString, expected);
        addAgent(u"thing"_s, "exit 0"); // No parameter is required of an agent that is missing.
        const config::Loaded loaded
            = m_hand->read("{name: t, type: ocf, agent: 'ocf:" + keys + "}");
        QVERIFY2(loaded.config, qPrintable(loaded.faultText()));
        QString text;
        for (const yaml::Finding &finding : loaded.findings.warnings) {
            if (finding.key == u"drivers[0].agent" && !finding.what.contains(u"not installed"))
                text += finding.what;
        }
        QVERIFY2(text.contains(expected) && text.isEmpty() == expected.isEmpty(), qPrintable(text));

        // Only a new or checked configuration is refused for a harmful use.
        config::Loaded running = loaded;
        config::refuseRejectedValues(running, loaded.config->drivers);
        QVERIFY(running.config);
        config::refuseRejectedValues(running);
        QCOMPARE(running.config.has_value(), expected.isEmpty() || expected.contains(u"tested"));
    }

    void parametersAreChecked_data()
    {
        QTest::addColumn<QByteArray>("keys");
        QTest::addColumn<QString>("fault");
        QTest::newRow("no agent") << QByteArray("parameters: {}") << u"agent: is missing"_s;
        QTest::newRow("no name") << QByteArray("agent: IPaddr2") << u"write ocf:PROVIDER:TYPE"_s;
        QTest::newRow("needed")
            << QByteArray("agent: 'ocf:test:thing'")
            << u"parameters: the required 'file' is missing; add it: its file"_s;
        QTest::newRow("misspelt")
            << QByteArray("agent: 'ocf:test:thing', parameters: {file: x, conut: 1}")
            << u"parameters.conut: is not a parameter of this agent; did you mean 'count'?"_s;
        QTest::newRow("no number")
            << QByteArray("agent: 'ocf:test:thing', parameters: {file: x, count: y}")
            << u"count: 'y' is not a whole number"_s;
    }
    void parametersAreChecked()
    {
        QFETCH(QByteArray, keys);
        QFETCH(QString, fault);
        addAgent(u"thing"_s, "exit 0");
        const QString said = m_hand->make("{name: t, type: ocf, " + keys + "}");
        QVERIFY2(said.contains(fault), qPrintable(said));
    }

    /// The file of a machine that only votes may name what it does not have.
    void anAgentThatIsNotThereIsAWarning()
    {
        addAgent(u"thing"_s, "exit 0");
        const auto warning = [this](const QByteArray &agent) {
            const config::Loaded loaded
                = m_hand->read("{name: t, type: ocf, agent: 'ocf:test:" + agent + "'}");
            QString text;
            for (const yaml::Finding &finding : loaded.findings.warnings)
                text += finding.text(u"c.yml"_s) + u'\n';
            return loaded.config ? text : loaded.faultText();
        };
        QVERIFY2(warning("thign").contains(u"did you mean ocf:test:thing?"),
            qPrintable(warning("thign")));
        QCOMPARE(m_hand->make("{name: t, type: ocf, agent: 'ocf:test:nobody'}"), QString());
        QVERIFY(m_hand->start().contains(u"No such file"));
    }

    /// A machine on which something was never installed gives the role back; one on which it runs
    /// does not, whoever removes the package.
    void whatCouldNotStartNeedsNoStop_data()
    {
        QTest::addColumn<QByteArray>("script");
        QTest::addColumn<bool>("isThere");
        QTest::newRow("no agent") << QByteArray() << false;
        QTest::newRow("no program for it") << QByteArray("exit 5") << true;
    }
    void whatCouldNotStartNeedsNoStop()
    {
        QFETCH(QByteArray, script);
        QFETCH(bool, isThere);
        const QString file = m_hand->folder.filePath(u"ocf/resource.d/test/thing"_s);
        const QByteArray keys
            = "{name: t, type: ocf, agent: 'ocf:test:thing', parameters: {file: x}}";
        const auto spoil = [&] {
            if (isThere)
                addAgent(u"thing"_s, script);
            else
                QVERIFY(QFile::remove(file));
        };
        addAgent(u"thing"_s, "exit 0");
        QCOMPARE(m_hand->make(keys), QString());
        QCOMPARE(m_hand->stop(), u"ok"_s);
        QCOMPARE(m_hand->start(), u"ok"_s);
        spoil();
        QVERIFY(m_hand->stop() != u"ok");
        QVERIFY(m_hand->fence(10s) != u"ok");
        addAgent(u"thing"_s, "exit 0");
        QCOMPARE(m_hand->stop(), u"ok"_s);
        spoil();
        QVERIFY(m_hand->start() != u"ok");
        QCOMPARE(m_hand->stop(), u"ok"_s);

        // Nobody knows what a previous run has left.
        QCOMPARE(m_hand->make(keys), QString());
        QVERIFY(m_hand->stop() != u"ok");
    }

    /// The file is read while the daemon holds a lease, so agents are asked by `clustd doctor`
    /// alone.
    void doctorAsksTheAgent()
    {
        const auto said = [this](const QByteArray &parameters) {
            const QString fault = m_hand->make(
                "{name: t, type: ocf, agent: 'ocf:test:thing', parameters: {" + parameters + "}}");
            return fault.isEmpty()
                ? m_hand->config.type->examine(m_hand->config, m_hand->scope).first().what
                : fault;
        };
        addAgent(u"thing"_s,
            "echo $1 $OCF_RESKEY_CRM_meta_timeout >> $state; [ \"$OCF_RESKEY_file\" = good ] || "
            "{ echo 'no file' >&2; exit 6; }");
        QCOMPARE(said("file: bad"), u"t: ocf:test:thing says: no file (exit code 6)"_s);
        QCOMPARE(said("file: good"), u"t: ocf:test:thing accepts the parameters"_s);
        QCOMPARE(read(u"state"_s), u"validate-all 20000\nvalidate-all 20000\n"_s);

        // One that makes up what it says when it is asked.
        addAgent(u"thing"_s, "exit 0", QByteArray(kMetadata).replace("resource-agent", "RA"));
        QFile agent(m_hand->folder.filePath(u"ocf/resource.d/test/thing"_s));
        QVERIFY(agent.open(QIODevice::ReadWrite));
        const QByteArray script
            = agent.readAll().replace("cat <<'END'", "sed s/RA/resource-agent/ <<'END'");
        QVERIFY(agent.resize(0) && agent.seek(0) && agent.write(script) == script.size());
        agent.close();
        QCOMPARE(said("fiel: x"), u"t: parameter fiel: is not a parameter of this agent"_s);
        QCOMPARE(said("file: x"), u"t: ocf:test:thing accepts the parameters"_s);
    }

    void runsDummy()
    {
        if (!test::hasOcfAgents())
            QSKIP(test::kNoOcfAgents);
        const OcfAgent agent{u"heartbeat"_s, u"Dummy"_s};
        QVERIFY(ocfAgentNames().contains(agent.name()));
        const QByteArray state = m_hand->folder.filePath(u"dummy"_s).toUtf8();
        QCOMPARE(
            m_hand->make("{name: d, type: ocf, agent: 'ocf:heartbeat:Dummy', parameters: {state: '"
                + state + "'}}"),
            QString());
        QVERIFY(m_hand->check().startsWith(u"check exited with code 7 (not running)"));
        QCOMPARE(m_hand->start(), u"ok"_s);
        QVERIFY(QFile::exists(QString::fromUtf8(state)));
        QCOMPARE(m_hand->check(), u"ok"_s);
        QCOMPARE(m_hand->stop(), u"ok"_s);
        QCOMPARE(m_hand->stop(), u"ok"_s);
        QCOMPARE(m_hand->start(), u"ok"_s);
        QVERIFY(m_hand->fenceAlone());
        QVERIFY(!QFile::exists(QString::fromUtf8(state)));
    }

    void movesAnAddress()
    {
        if (!test::hasOcfAgents())
            QSKIP(test::kNoOcfAgents);
        if (::geteuid() != 0 || ::unshare(CLONE_NEWNET) != 0)
            QSKIP("needs root for a network namespace of its own");
        ip({u"link"_s, u"set"_s, u"lo"_s, u"up"_s});
        const auto addresses = [] {
            return ip({u"-o"_s, u"address"_s, u"show"_s, u"dev"_s, u"lo"_s});
        };
        QVERIFY2(addresses().contains(u"127.0.0.1"), qPrintable(addresses()));
        QCOMPARE(m_hand->make("{name: ip, type: ocf, agent: 'ocf:heartbeat:IPaddr2', parameters: "
                              "{ip: 203.0.113.10, nic: lo, cidr_netmask: 32}}"),
            QString());
        QCOMPARE(m_hand->config.checkInterval, Duration(10s));
        QCOMPARE(m_hand->start(), u"ok"_s);
        QVERIFY2(addresses().contains(u"203.0.113.10/32"), qPrintable(addresses()));
        QCOMPARE(m_hand->check(), u"ok"_s);
        ip({u"address"_s, u"del"_s, u"203.0.113.10/32"_s, u"dev"_s, u"lo"_s});
        QVERIFY(m_hand->check().contains(u"(not running)"));
        QCOMPARE(m_hand->stop(), u"ok"_s);
        QCOMPARE(m_hand->start(), u"ok"_s);
        QVERIFY(m_hand->fenceAlone());
        QVERIFY2(!addresses().contains(u"203.0.113.10"), qPrintable(addresses()));
    }

    void theExampleIsValid()
    {
        QFile example(QStringLiteral(CLUSTD_SOURCE_DIR "/resources/examples/ocf.yml"));
        QVERIFY(example.open(QIODevice::ReadOnly));
        const config::Loaded loaded = config::parseConfig(example.readAll(),
            m_hand->folder.filePath(u"c.yml"_s), {.host = config::Host{{}, u"web-2"_s, {}}});
        QVERIFY2(loaded.config, qPrintable(loaded.faultText()));
        for (const yaml::Finding &finding : loaded.findings.warnings)
            QVERIFY2(finding.key != u"drivers", qPrintable(finding.text({})));
    }

    /// The `ip` of another agent may be the machine's own address.
    void aFenceRemovesOnlyTheAddressOfAnAddressAgent()
    {
        const auto removed = [](const QString &type, const QString &ip, const QString &interface) {
            OcfSettings settings;
            settings.agent = {u"heartbeat"_s, type};
            settings.parameters = {{u"OCF_RESKEY_ip"_s, ip}, {u"OCF_RESKEY_nic"_s, interface}};
            QString text;
            for (const InterfaceAddress &one : addressOfAgent(settings))
                text += one.address + u' ' + one.interface;
            return text;
        };
        QCOMPARE(removed(u"IPaddr2"_s, u"192.0.2.1"_s, u"eth0"_s), u"192.0.2.1/32 eth0"_s);
        QCOMPARE(removed(u"IPaddr2"_s, u"2001:db8::1"_s, {}), u"2001:db8::1/128 *"_s);
        QCOMPARE(removed(u"IPaddr2"_s, u"127.0.0.1"_s, u"lo"_s), QString());
        QCOMPARE(removed(u"IPaddr2"_s, u"example.org"_s, {}), QString());
        QCOMPARE(removed(u"portblock"_s, u"192.0.2.1"_s, {}), QString());
    }

    /// Else a machine that is cut off has a disk mounted beside the next master.
    void saysWhereAgentsHaveNoTimeToStop()
    {
        addAgent(u"thing"_s, "exit 0", "");
        const auto warning = [this](const QByteArray &keys) {
            const config::Loaded loaded
                = m_hand->read("{name: a, type: ocf, agent: "
                               "'ocf:test:thing'}, {name: b, type: ocf, agent: 'ocf:test:thing'"
                    + keys + "}");
            for (const yaml::Finding &finding : loaded.findings.warnings) {
                if (finding.key == u"drivers")
                    return finding.text({});
            }
            return loaded.faultText();
        };
        QVERIFY2(warning({}).contains(
                     u"has 250ms to stop a, b, but needs about 1200ms: this risks split brain"),
            qPrintable(warning({})));
        QVERIFY2(warning({}).contains(u"set cluster.failover_within to 10s or more"),
            qPrintable(warning({})));
        QVERIFY2(warning(", run_on: all").contains(u"to 5s or more"),
            qPrintable(warning(", run_on: all")));
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestOcfDriver)
#include "tst_ocf_driver.moc"
