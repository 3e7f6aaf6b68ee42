#include "node/health/disk_health.h"
#include "support/hand_clock.h"
#include "support/silent_store.h"

#include <QSignalSpy>
#include <QTest>

using namespace clustd;
using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

struct Disk
{
    test::SilentStore store;
    node::Alarms alarms;
    test::HandClock clock;
    node::DiskHealth health{store, alarms, u"cm-1"_s, election::Timing::derive(2s), clock};
    QSignalSpy changed{&health, &node::DiskHealth::changed};
};

} // namespace

class TestDiskHealth : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void whatTheDiskDoesIsToldWhenItChanges()
    {
        Disk disk;
        disk.health.look();
        QCOMPARE(disk.store.probes, 1);
        QCOMPARE(disk.changed.size(), 0);
        Q_EMIT disk.store.probed(u"No space left on device"_s);
        disk.health.look();
        QCOMPARE(disk.changed.size(), 1);
        QCOMPARE(disk.changed.at(0).at(0).toString(),
            u"/var/lib/clustd is not reliable: No space left on device; until then this machine "
            u"cannot be master"_s);
        Q_EMIT disk.store.probed({});
        QCOMPARE(disk.changed.size(), 2);
        QCOMPARE(disk.changed.at(1).at(0).toString(), QString());
    }

    void aHungDiskSaysNothingAndIsSeenAllTheSame()
    {
        Disk disk;
        disk.health.look();
        disk.clock.advance(3s);
        disk.health.look();
        QCOMPARE(disk.changed.size(), 1);
        QVERIFY(disk.changed.at(0).at(0).toString().contains(u"blocked for 3 s"));
    }

    void aSlowVoteIsAnAlarm()
    {
        Disk disk;
        Q_EMIT disk.store.written(1, 900ms);
        const QString *text = disk.alarms.find(u"slow-disk"_s, u"cm-1"_s);
        QVERIFY(text && text->startsWith(u"storing the vote took 900 ms"));
        Q_EMIT disk.store.written(2, 1ms);
        QVERIFY(!disk.alarms.find(u"slow-disk"_s, u"cm-1"_s));
    }
};

QTEST_APPLESS_MAIN(TestDiskHealth)
#include "tst_disk_health.moc"
