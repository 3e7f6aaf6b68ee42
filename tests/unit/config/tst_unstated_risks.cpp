// Which configurations have a risk without a stated choice, and which changes introduce one?

#include "config/unstated_risks.h"
#include "unit/config/sample_config.h"

#include <QTest>

using namespace clustd::config;
using namespace Qt::Literals::StringLiterals;

class TestUnstatedRisks : public QObject
{
    Q_OBJECT

    static Loaded withDriver(const QByteArray &keys, const QByteArray &top = {})
    {
        return parseConfig(kSample + top + "drivers: [{" + keys + "}]\n", u"config.yml"_s);
    }

    static QByteArray disk(const QByteArray &device, const QByteArray &name = "disk")
    {
        return "name: " + name
            + ", type: ocf, agent: 'ocf:heartbeat:Filesystem', parameters: {device: " + device
            + ", directory: /srv/" + name + ", fstype: ext4}";
    }

private Q_SLOTS:
    void warnsAndNamesTheLine_data()
    {
        QTest::addColumn<QByteArray>("keys");
        QTest::addColumn<QByteArray>("top");
        QTest::addColumn<QString>("line");
        const auto row = [](const char *name, const QByteArray &keys, const QByteArray &top,
                             const QString &line) { QTest::newRow(name) << keys << top << line; };
        const QByteArray database = "name: db, type: postgresql, cluster: 15/main";
        const QByteArray drbd
            = "name: r, type: ocf, agent: 'ocf:absent:drbd', parameters: {drbd_resource: r0}";
        const QString connection = u"'connection: sslmode=require channel_binding=require'"_s;
        row("a database", database, {}, connection);
        row("libpq's default", database + ", connection: sslmode=prefer", {}, {});
        row("a disk", disk("/dev/a"), {}, u"'last_resort: reset'"_s);
        row("a disk with alarm", disk("/dev/a"), "last_resort: alarm\n", {});
        row("a disk with reset", disk("/dev/a"), "last_resort: reset\n", {});
        row("a disk everywhere", disk("/dev/a") + ", run_on: all", {}, {});
        row("DRBD", drbd, {}, u"'accept_stale_replica: true'"_s);
        row("DRBD with false", drbd + ", accept_stale_replica: false", {},
            u"'accept_stale_replica: true'"_s);
        row("DRBD with true", drbd + ", accept_stale_replica: true", {}, {});
    }

    void warnsAndNamesTheLine()
    {
        QFETCH(QByteArray, keys);
        QFETCH(QByteArray, top);
        QFETCH(QString, line);
        Loaded loaded = withDriver(keys, top);
        QVERIFY2(loaded.config, qPrintable(loaded.faultText()));
        const auto countWarnings = [&loaded] {
            return std::ranges::count(std::as_const(loaded.findings.warnings), u"drivers[0]"_s,
                &clustd::yaml::Finding::key);
        };
        QCOMPARE(countWarnings(), line.isEmpty() ? 0 : 1);
        refuseUnstatedRisks(loaded);
        QCOMPARE(loaded.config.has_value(), line.isEmpty());
        QVERIFY2(loaded.faultText().contains(line), qPrintable(loaded.faultText()));
        QCOMPARE(countWarnings(), 0);
    }

    void aRenamedDriverKeepsItsRiskButAnotherDiskIsANewOne()
    {
        const QStringList existing = idsOf(unstatedRisks(withDriver(disk("/dev/a")).asFarAsRead));
        Loaded renamed = withDriver(disk("/dev/a", "web"));
        refuseUnstatedRisks(renamed, existing);
        QVERIFY(renamed.config);
        Loaded other = withDriver(disk("/dev/b"));
        refuseUnstatedRisks(other, existing);
        QVERIFY(!other.config);
    }

    void aResetThatAwaitsARestartIsNoChoiceYet()
    {
        Config running = withDriver(disk("/dev/a")).asFarAsRead;
        running.statedLastResort = LastResort::Reset;
        QCOMPARE(unstatedRisks(running).size(), 1U);
    }
};

QTEST_GUILESS_MAIN(TestUnstatedRisks)
#include "tst_unstated_risks.moc"
