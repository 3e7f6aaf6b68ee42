// Does a new master know why the role came, and for how long nobody served?

#include "node/status/master_change_tracker.h"
#include "support/hand_clock.h"

#include <QTest>

using namespace clustd;
using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;
using election::Phase;
using Kind = election::ServiceCommand::Kind;

namespace {

struct Machine
{
    explicit Machine(const char *id, const test::HandClock &clock)
        : change(NodeId{id}, clock)
    {
    }
    void enter(Phase phase)
    {
        election::Situation situation;
        situation.phase = phase;
        change.note(situation);
    }
    void serve()
    {
        enter(Phase::Starting);
        enter(Phase::Active);
    }
    /// Stops in good order, in @p span.
    election::MandateEnd stop(test::HandClock &clock, Duration span, const char *reason)
    {
        change.noteStop({Kind::Stop, Term{1}, {}, reason});
        enter(Phase::Stopping);
        clock.advance(span);
        enter(Phase::None);
        return change.lastEnd().value();
    }

    node::MasterChangeTracker change;
};

} // namespace

class TestMasterChangeTracker : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void theFirstMasterFollowsNobody()
    {
        const test::HandClock clock;
        const Machine first("cm-1", clock);
        QVERIFY(first.change.detail().isEmpty());
        QVERIFY(!first.change.lastEnd());
    }

    void whoHandsOverSaysWhoAskedAndSinceWhen()
    {
        test::HandClock clock;
        Machine old("cm-1", clock);
        Machine next("cm-2", clock);
        old.serve();
        old.change.noteOrder(u"admin/alice"_s, u"new disk"_s);
        const election::MandateEnd end = old.stop(clock, 20ms, "switchover");
        QCOMPARE(end.unserved, Duration(20ms));
        next.change.noteEnd(NodeId{"cm-1"}, end);
        // The election sees that it has gone, too, and knows less.
        next.change.noteLoss(NodeId{"cm-1"}, EventKind::MasterReleased, clock.now());
        next.enter(Phase::Starting);
        clock.advance(5ms);
        QCOMPARE(next.change.detail(),
            (QCborMap{{u"from"_s, u"cm-1"_s}, {u"cause"_s, u"switchover"_s},
                {u"by"_s, u"admin/alice"_s}, {u"reason"_s, u"new disk"_s}, {u"gap_us"_s, 25000}}));
        next.enter(Phase::Active);
        QVERIFY(next.change.detail().isEmpty());
    }

    void theMastersOwnReportReplacesARelayedRelease()
    {
        test::HandClock clock;
        Machine next("cm-3", clock);
        next.change.noteLoss(NodeId{"cm-1"}, EventKind::MasterReleased, clock.now());
        clock.advance(150ms);
        next.change.noteEnd(NodeId{"cm-2"}, {"unhealthy", {}, {}, 1ms});
        next.change.noteEnd(NodeId{"cm-1"}, {"switchover", "admin/alice", {}, 20ms});
        QCOMPARE(next.change.detail(),
            (QCborMap{{u"from"_s, u"cm-1"_s}, {u"cause"_s, u"switchover"_s},
                {u"by"_s, u"admin/alice"_s}, {u"gap_us"_s, 20'000}}));
    }

    void aLateReportDoesNotShortenTheSilenceOfAMaster()
    {
        test::HandClock clock;
        Machine next("cm-3", clock);
        next.change.noteLoss(NodeId{"cm-1"}, EventKind::MasterLost, clock.now());
        clock.advance(2s);
        next.change.noteEnd(NodeId{"cm-1"}, {"fenced", {}, {}, 20ms});
        QCOMPARE(next.change.detail()[u"gap_us"_s].toInteger(), 2'000'000);
    }

    void ofOneThatIsLostTheLastHeartbeatCounts()
    {
        test::HandClock clock;
        Machine next("cm-2", clock);
        const Instant heartbeat = clock.now();
        clock.advance(1200ms);
        next.change.noteLoss(NodeId{"cm-1"}, EventKind::MasterLost, heartbeat);
        clock.advance(30ms);
        QCOMPARE(next.change.detail()[u"cause"_s].toString(), u"silent"_s);
        QCOMPARE(next.change.detail()[u"gap_us"_s].toInteger(), 1'230'000);
        // Somebody else was quicker.
        next.change.recordPeerIsActiveMaster();
        QVERIFY(next.change.detail().isEmpty());
    }

    /// Nobody has served meanwhile, so it is the first loss that counts.
    void whoNeverServedEndsNoGap()
    {
        test::HandClock clock;
        Machine vain("cm-2", clock);
        vain.change.noteLoss(NodeId{"cm-1"}, EventKind::MasterDied, clock.now());
        vain.enter(Phase::Starting);
        clock.advance(10s);
        const election::MandateEnd end = vain.stop(clock, 1s, "unhealthy");
        QCOMPARE(end.unserved, Duration(11s));
    }

    void aServiceThatHasFailedDoesNotServe()
    {
        test::HandClock clock;
        Machine old("cm-1", clock);
        old.serve();
        old.change.noteService(true);
        clock.advance(2s);
        QCOMPARE(old.stop(clock, 1s, "unhealthy").unserved, Duration(3s));
        // Nobody else can run it, so it is here again.
        clock.advance(1s);
        old.enter(Phase::Starting);
        QCOMPARE(old.change.detail()[u"from"_s].toString(), u"cm-1"_s);
        QCOMPARE(old.change.detail()[u"gap_us"_s].toInteger(), 4'000'000);
    }
};

QTEST_APPLESS_MAIN(TestMasterChangeTracker)
#include "tst_master_change_tracker.moc"
