// Does `init --if-needed` accept a configuration that has what it asks for, and name what differs?

#include "config/config_loader.h"
#include "provisioning/differences.h"

#include <QTest>

using namespace clustd;
using namespace clustd::provisioning;
using namespace Qt::Literals::StringLiterals;

class TestDifferences : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void namesEachDifference()
    {
        NewCluster made;
        made.self = *readMember(u"cm-1=127.0.0.1"_s);
        made.others = {*readMember(u"cm-2=127.0.0.2"_s), *readMember(u"cm-3=127.0.0.3"_s)};
        made.vips = {{u"10.0.0.100/24"_s, u"eth0"_s}};
        made.services = {u"nginx"_s, u"backup.timer"_s};
        made.optionValues[u"compose"_s] = u"/srv/web"_s;
        made.preferred = {u"cm-2"_s, u"cm-1"_s};
        made.secret = "q3Zk8Xv1LmN0pR7sT2uW9yB4cD6eF5gHjK1aS3dF7gQ=";
        const config::Loaded loaded = config::parseConfig(
            configTextOf(made).replace("cluster:\n", "cluster:\n  id: cm-1\n"), u"/config.yml"_s);
        QVERIFY2(loaded.config, qPrintable(loaded.faultText()));
        const auto after = [&](auto member, const auto &value) {
            NewCluster requested = made;
            requested.*member = value;
            return differencesFrom(requested, *loaded.config).join(u"; "_s);
        };
        const auto withOption = [&](const QString &name, const QString &value) {
            return after(&NewCluster::optionValues, QMap<QString, QString>{{name, value}});
        };

        QCOMPARE(differencesFrom(made, *loaded.config), QStringList());
        QCOMPARE(differencesFrom(NewCluster(), *loaded.config), QStringList());
        QCOMPARE(after(&NewCluster::services, QStringList{u"nginx.service"_s}), QString());
        QCOMPARE(after(&NewCluster::name, u"clustd"_s), QString());
        QCOMPARE(after(&NewCluster::name, u"web"_s), u"the cluster is named clustd, not web"_s);
        QCOMPARE(withOption(u"compose"_s, u"/srv/web/"_s), QString());
        QCOMPARE(
            after(&NewCluster::vips, made.vips + QList{drivers::VirtualIp{u"10.0.0.100/16"_s}}),
            u"the virtual IP is 10.0.0.100/24, not 10.0.0.100/16"_s);
        QVERIFY(after(&NewCluster::vips, QList{drivers::VirtualIp{u"10.0.0.100/24"_s, u"eth1"_s}})
                    .contains(u"not on eth1"));
        QVERIFY(after(&NewCluster::areServicesEverywhere, true).contains(u"not 'run_on: all'"));
        QCOMPARE(after(&NewCluster::drain, std::chrono::seconds(15)),
            u"address does not have 'drain: 15s'"_s);
        QVERIFY(after(&NewCluster::services, QStringList{u"backup"_s}).contains(u"unit backup"));
        QVERIFY(withOption(u"postgresql"_s, u"15/main"_s).contains(u"15/main"));
        QVERIFY(withOption(u"compose"_s, u"/srv/shop"_s).contains(u"/srv/shop"));
        QVERIFY(after(&NewCluster::others, QList{*readMember(u"127.0.0.4"_s)}).contains(u"0.0.4"));
        QVERIFY(after(&NewCluster::preferred, QStringList{u"cm-1"_s}).contains(u"prefer"));
    }

    void theDrainIsWrittenForEachVirtualIp()
    {
        NewCluster made;
        made.self = *readMember(u"cm-1=127.0.0.1"_s);
        made.vips = {{u"10.0.0.100/24"_s, u"eth0"_s}, {u"10.0.1.100/24"_s, u"eth1"_s}};
        made.services = {u"nginx"_s};
        made.areServicesEverywhere = true;
        made.drain = std::chrono::seconds(15);
        made.secret = "q3Zk8Xv1LmN0pR7sT2uW9yB4cD6eF5gHjK1aS3dF7gQ=";
        const QByteArray text = configTextOf(made).replace("cluster:\n", "cluster:\n  id: cm-1\n");
        QCOMPARE(text.count("drain: 15s"), 2);
        const config::Loaded loaded = config::parseConfig(text, u"/config.yml"_s);
        QVERIFY2(loaded.config, qPrintable(loaded.faultText()));
        QCOMPARE(differencesFrom(made, *loaded.config), QStringList());
    }
};

QTEST_GUILESS_MAIN(TestDifferences)
#include "tst_differences.moc"
