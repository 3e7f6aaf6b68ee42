// Is a state folder that takes no writes seen while all is quiet, and never mistaken?

#include "storage/disk_watch.h"

#include <QTest>

using namespace clustd;
using namespace clustd::storage;
using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {
constexpr Instant kStart{1h};
}

class TestDiskWatch : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void asksOneQuestionAtATime()
    {
        DiskWatch watch(2s, 66ms);
        QVERIFY(watch.takeDue(kStart));
        QVERIFY(!watch.takeDue(kStart + 1h));
        watch.done({}, kStart + 1h);
        QVERIFY(!watch.takeDue(kStart + 1h));
        QVERIFY(!watch.takeDue(kStart + 1h + DiskWatch::kInterval - 1ns));
        QVERIFY(watch.takeDue(kStart + 1h + DiskWatch::kInterval));
    }

    void aFailureHoldsUntilTheNextSuccess()
    {
        DiskWatch watch(2s, 66ms);
        QVERIFY(watch.trouble(kStart).isEmpty());
        QVERIFY(watch.takeDue(kStart));
        watch.done(u"No space left on device"_s, kStart);
        QCOMPARE(watch.trouble(kStart), u"No space left on device"_s);
        QVERIFY(watch.takeDue(kStart + 5s));
        QCOMPARE(watch.trouble(kStart + 5s), u"No space left on device"_s);
        watch.done({}, kStart + 5s);
        QVERIFY(watch.trouble(kStart + 5s).isEmpty());
    }

    void aWriteThatDoesNotEndIsAHungDisk()
    {
        DiskWatch watch(2s, 66ms);
        QVERIFY(watch.takeDue(kStart));
        QVERIFY(watch.trouble(kStart + 2s).isEmpty());
        QVERIFY(watch.trouble(kStart + 3s).contains(u"3 s"));
        watch.done({}, kStart + 4s);
        QVERIFY(watch.trouble(kStart + 4s).isEmpty());
    }

    /// The next election may be months away.
    void aSlowDiskIsSlowUntilAWriteIsFast()
    {
        DiskWatch watch(2s, 66ms);
        watch.noteVote(66ms);
        QVERIFY(!watch.slowVote());
        watch.noteVote(79ms);
        QCOMPARE(watch.slowVote(), std::optional<Duration>(79ms));
        QVERIFY(watch.takeDue(kStart));
        watch.done({}, kStart + 67ms);
        QVERIFY(watch.slowVote());
        QVERIFY(!watch.takeDue(kStart + 1s));
        QVERIFY(watch.takeDue(kStart + 2s));
        watch.done(u"No space left on device"_s, kStart + 2s);
        QVERIFY(watch.slowVote());
        QVERIFY(watch.takeDue(kStart + 12s));
        watch.done({}, kStart + 12s + 66ms);
        QVERIFY(!watch.slowVote());
    }
};

QTEST_GUILESS_MAIN(TestDiskWatch)
#include "tst_disk_watch.moc"
