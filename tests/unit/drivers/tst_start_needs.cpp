// Is a missing file or account reported only if nothing could provide it before the start?

#include "driver_by_hand.h"
#include "drivers/chain/machine_examination.h"
#include "drivers/processes/start_needs.h"

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

class TestStartNeeds : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void findsAMissingScript_data()
    {
        QTest::addColumn<QString>("command");
        QTest::addColumn<bool>("isMissing");
        for (const char *command : {"/usr/bin/python3.11 /absent/a.py", "python3 -u a.py",
                 "java -Xmx1g -jar a.jar", "bash ./a.sh"})
            QTest::newRow(command) << QString::fromLatin1(command) << true;
        for (const char *command : {"python3 -m a.py", "node /absent/a", "python3 ${DIR}/a.py",
                 "bash a.sh", "touch /absent/a.py", "python3 /home/absent/a.py", "sh /run/a.sh"})
            QTest::newRow(command) << QString::fromLatin1(command) << false;
    }
    void findsAMissingScript()
    {
        QFETCH(QString, command);
        QFETCH(bool, isMissing);
        StartNeeds needs({}, {});
        needs.needScript(command.split(u' '), u"/absent"_s);
        QCOMPARE(!needs.findings().isEmpty(), isMissing);
    }

    void namesOnlyWhatIsMissing()
    {
        StartNeeds needs({}, {});
        for (const QString &name : {u"root"_s, u"54321"_s, QString(), u"absent"_s}) {
            needs.needUser(name);
            needs.needGroup(name);
        }
        for (const QString &name : {u"sh"_s, u"/bin/sh"_s, u"absent"_s})
            needs.needProgram(name, {u"/absent"_s, u"/bin"_s});
        QCOMPARE(needs.findings().value(0).what.section(u"lacks "_s, 1),
            u"the user absent, the group absent, the program absent"_s);
    }

    void anotherProgramProvidesNoPackagedProgram()
    {
        StartNeeds needs({}, {});
        needs.provideAnything();
        for (const QString &path :
            {u"/usr/local/bin/absent"_s, u"/absent/a"_s, u"/etc/passwd"_s, u"/usr/sbin/absent"_s})
            needs.needProgram(path, {});
        needs.provideEverything();
        needs.needProgram(u"/usr/bin/absent"_s, {});
        QCOMPARE(needs.findings().value(0).what.section(u"lacks "_s, 1),
            u"the program /usr/sbin/absent"_s);
    }

    void findsTheDaemonOfAnInitScript_data()
    {
        QTest::addColumn<QString>("script");
        QTest::addColumn<QString>("daemon");
        QTest::newRow("literal") << "test -x /usr/lib/a/a || exit 0"
                                 << "/usr/lib/a/a";
        QTest::newRow("variable") << "P=\"/sbin/a\"\n[ -f \"$P\" ] || exit 0"
                                  << "/sbin/a";
        QTest::newRow("no test") << "N=a\nDAEMON=/sbin/${N}d\n#DAEMON=/b"
                                 << "/sbin/ad";
        QTest::newRow("overridden") << "DAEMON=/sbin/a\nexport DAEMON=/opt/a"
                                    << "";
        QTest::newRow("conditional") << "  N=a\nDAEMON=/sbin/d$N"
                                     << "";
        QTest::newRow("computed") << "DAEMON=/usr/lib/$(arch)/a"
                                  << "";
        QTest::newRow("recursive") << "DAEMON=/sbin/$DAEMON"
                                   << "";
    }
    void findsTheDaemonOfAnInitScript()
    {
        QFETCH(QString, script);
        QTEST(daemonOfInitScript(u"#!/bin/sh\n"_s + script), "daemon");
    }

    void anEarlierDriverMayProvideAScript_data()
    {
        QTest::addColumn<QByteArray>("earlier");
        QTest::addColumn<bool>("isMissing");
        QTest::newRow("its mount") << "type: systemd, unit: absent.mount"_ba << false;
        QTest::newRow("another mount") << "type: systemd, unit: abs.mount"_ba << true;
        QTest::newRow("a service") << "type: systemd, unit: deploy"_ba << false;
        QTest::newRow("a webhook") << "type: webhook, url: 'http://127.0.0.1/'"_ba << true;
    }
    void anEarlierDriverMayProvideAScript()
    {
        QFETCH(QByteArray, earlier);
        QFETCH(bool, isMissing);
        const config::Loaded loaded = DriverByHand().read(
            "{name: first, " + earlier + "}, {name: web, type: exec, run: sh /absent/a.sh}");
        QVERIFY2(loaded.config, qPrintable(loaded.faultText()));
        const auto &list = loaded.config->drivers;
        const QString fault = lackingFor({list.back()}, {}, false, list).what.text();
        QCOMPARE(fault.startsWith(u"web: this machine lacks the script /absent/a.sh"), isMissing);
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestStartNeeds)
#include "tst_start_needs.moc"
