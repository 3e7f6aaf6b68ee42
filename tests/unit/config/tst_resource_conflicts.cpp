// Is it found out that two files of a machine claim what has one owner, before two clustds fight
// for it?

#include "config/resource_conflicts.h"
#include "unit/config/sample_config.h"

#include <QTest>

#include <algorithm>

using namespace clustd::config;
using namespace Qt::Literals::StringLiterals;

class TestResourceConflicts : public QObject
{
    Q_OBJECT

private:
    /// Of another cluster, with everything of its own that a machine needs.
    static Loaded file(const QByteArray &name, const QByteArray &port, const QByteArray &rest)
    {
        QByteArray yaml = kSample;
        yaml.replace("3001", port).replace("cluster:\n", "cluster:\n  name: " + name + '\n');
        return parseConfig(yaml + "state_dir: /srv/" + name + '\n' + rest,
            u"/etc/clustd/%1.yml"_s.arg(QString::fromLatin1(name)));
    }
    static QByteArray driver(const QByteArray &keys)
    {
        return "drivers: [{name: a, type: exec, run: a}, {name: b, " + keys + "}]\n";
    }

private Q_SLOTS:
    void whatBothClaimIsNamed_data()
    {
        QTest::addColumn<QByteArray>("own");
        QTest::addColumn<QByteArray>("other");
        QTest::addColumn<QString>("key");
        QTest::addColumn<QString>("thing");
        QTest::addColumn<bool>("isHarmful");
        const auto row = [](const char *name, const QByteArray &own, const QByteArray &other,
                             const char *key, const char *thing, bool isHarmful = true) {
            QTest::newRow(name) << own << other << QString::fromLatin1(key)
                                << QString::fromLatin1(thing) << isHarmful;
        };
        const QByteArray vip = driver("type: vip, interface: eth0, address: 10.0.0.100/24");
        row("a floating address", vip, vip, "drivers[1].address", "10.0.0.100");
        row("written otherwise",
            driver("type: vip, interface: eth0, address: ['2001:DB8:0::64/64']"),
            driver("type: vip, interface: eth1, address: '2001:db8::64/128'"), "drivers[1].address",
            "2001:db8::64");
        row("by other types of drivers",
            driver("type: exec, run: b, fence_addresses: [{address: 10.0.0.100/24, interface: e}]"),
            vip, "drivers[1].fence_addresses", "10.0.0.100");
        row("a machine's own address", driver("type: vip, interface: eth0, address: 10.9.9.9/24"),
            "notify: {}\n", "drivers[1].address", "fixed address of a machine");
        row("a unit", driver("type: systemd, unit: nginx"),
            driver("type: systemd, unit: nginx.service"), "drivers[1].unit", "nginx.service");
        row("a unit that a command starts",
            driver("type: exec, start: 'systemctl start --quiet nginx', stop: 'true'"),
            driver("type: systemd, unit: nginx"), "drivers[1].start", "nginx.service");
        row("the service of a timer", driver("type: systemd, unit: backup"),
            driver("type: systemd, unit: backup.timer"), "drivers[1].unit", "backup.service");
        row("a unit that both want everywhere", driver("type: systemd, unit: nginx, run_on: all"),
            driver("type: systemd, unit: nginx, run_on: all"), "drivers[1].unit", "nginx.service",
            false);
        const QByteArray database = driver("type: postgresql, cluster: 15/main");
        row("a database", database, database, "drivers[1].cluster", "/var/lib/postgresql/15/main");
        row("by its folder", driver("type: postgresql, data_dir: /var/lib/postgresql/15/main/"),
            database, "drivers[1].data_dir", "/var/lib/postgresql/15/main");
        row("as a unit", driver("type: systemd, unit: postgresql@15-main"), database,
            "drivers[1].unit", "postgresql@15-main.service");
        row("as a unit of Red Hat's", driver("type: systemd, unit: postgresql-15"),
            driver("type: postgresql, data_dir: /var/lib/pgsql/15/data"), "drivers[1].unit",
            "postgresql-15.service");
        row("a program's socket", driver("type: app, socket: /run/a.sock"),
            driver("type: app, socket: /run//a.sock"), "drivers[1].socket", "/run/a.sock");
        row("the port of HTTP", "http: {bind: '127.0.0.1:3080'}\n",
            "http: {agent: '0.0.0.0:3080'}\n", "http.bind", "3080 is also used by", false);
        row("a journal", "log: {journal: /var/log/clustd}\n", "log: {journal: /var/log/clustd}\n",
            "log.journal", "/var/log/clustd is also used by", false);
        row("a watchdog by its other name", "watchdog: /dev/watchdog0\n",
            "watchdog: /dev/watchdog\n", "watchdog", "cannot be shared", false);
    }

    void whatBothClaimIsNamed()
    {
        QFETCH(QByteArray, own);
        QFETCH(QByteArray, other);
        QFETCH(QString, key);
        QFETCH(QString, thing);
        QFETCH(bool, isHarmful);
        const Loaded loaded = file("db", "3002", own);
        Config there = file("web", "3001", other).asFarAsRead;
        there.cluster.machines.emplace_back().uri = QUrl(u"ws://10.9.9.9:3001"_s);
        const QList<ResourceConflict> claimed = findResourceConflicts(loaded, there);
        const auto found = std::find_if(claimed.begin(), claimed.end(),
            [&](const ResourceConflict &one) { return one.warning.what.contains(thing); });
        QVERIFY2(found != claimed.end(), qPrintable(loaded.faultText()));
        QCOMPARE(found->warning.key, key);
        QVERIFY(found->warning.line > 0);
        QVERIFY(found->warning.what.contains(u"/etc/clustd/web.yml"_s));
        QVERIFY(!found->warning.remedy.isEmpty());
        QCOMPARE(found->shouldPreventStart, isHarmful);
    }

    void aDatabaseIsNamedOnce()
    {
        const QByteArray database = driver("type: postgresql, cluster: 15/main");
        QCOMPARE(findResourceConflicts(
                     file("db", "3002", database), file("web", "3001", database).asFarAsRead)
                     .size(),
            1);
    }

    void neighboursWithThingsOfTheirOwnAreNotBlamed()
    {
        const Loaded own = file("db", "3002",
            "http: {bind: '10.0.0.1:3080'}\n"
                + driver("type: vip, interface: eth0, address: 10.0.0.100/24"));
        const Loaded other = file("web", "3001",
            "http: {bind: '127.0.0.1:3080'}\n"
                + driver("type: vip, interface: eth0, address: 10.0.0.101/24"));
        QCOMPARE(findResourceConflicts(own, other.asFarAsRead).size(), 0);
    }

    /// Two machines of one cluster on one host, as people try it: one of them is master.
    void machinesOfOneClusterShareTheirService()
    {
        const QByteArray unit = driver("type: systemd, unit: nginx");
        const Loaded own = file("web", "3001", unit);
        Config other = file("web", "3002", unit).asFarAsRead;
        other.cluster.id = clustd::NodeId("cm-2");
        other.stateDir = u"/srv/other"_s;
        other.log.journal.clear();
        QCOMPARE(findResourceConflicts(own, other).size(), 0);
    }
};

QTEST_GUILESS_MAIN(TestResourceConflicts)
#include "tst_resource_conflicts.moc"
