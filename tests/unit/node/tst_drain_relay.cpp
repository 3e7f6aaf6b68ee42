// Do planned moves wait for a drain, for a bounded time, and does only a healthy master drain?

#include "parts_by_hand.h"

#include <QTest>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;
using drivers::DrainMessage;

class TestDrainRelay : public QObject
{
    Q_OBJECT

    struct Rig
    {
        PartsByHand machine;
        Components &p = machine.parts;
        bool isHealthy = true;
        int releasedCount = 0;
        DrainRelay relay{
            p.self, p.mesh, p.peers, p.election, *p.services, [this] { return isHealthy; }};

        void report(DrainMessage::Kind kind, const QString &driver = u"web"_s, Term token = Term{4})
        {
            Q_EMIT p.services->said(DrainMessage{kind, driver, token});
        }
        void await(Duration patience = 1min)
        {
            relay.awaitEnd(patience, [this] { ++releasedCount; });
        }
    };

private Q_SLOTS:
    void aMoveWaitsForEveryDriver()
    {
        Rig rig;
        rig.await();
        QCOMPARE(rig.releasedCount, 1);
        rig.report(DrainMessage::Kind::Forwarding);
        rig.report(DrainMessage::Kind::Forwarding, u"mail"_s);
        rig.await();
        rig.report(DrainMessage::Kind::Ended);
        rig.report(DrainMessage::Kind::Ended, u"mail"_s, Term{3});
        QCOMPARE(rig.releasedCount, 1);
        rig.report(DrainMessage::Kind::Ended, u"mail"_s);
        QCOMPARE(rig.releasedCount, 2);
        QVERIFY(!rig.relay.isActive());
    }

    void aFailureOrTheEndOfPatienceEndsTheWait()
    {
        Rig rig;
        rig.report(DrainMessage::Kind::Forwarding);
        rig.await(1s);
        rig.await();
        rig.machine.clock.advance(1s);
        rig.report(DrainMessage::Kind::Forwarding);
        QCOMPARE(rig.releasedCount, 1);
        rig.isHealthy = false;
        rig.report(DrainMessage::Kind::Forwarding);
        QCOMPARE(rig.releasedCount, 2);
    }

    void aSilentDriverHoldsNothing()
    {
        Rig rig;
        rig.report(DrainMessage::Kind::Draining);
        rig.await();
        rig.machine.clock.advance(4s);
        QTRY_COMPARE(rig.releasedCount, 1);
    }

    void onlyTheVoluntaryMoveOfAHealthyMasterDrains()
    {
        Rig rig;
        election::ServiceCommand stop;
        QCOMPARE(rig.relay.drainMaxFor(stop), Duration::zero());
        stop.isVoluntary = true;
        QCOMPARE(rig.relay.drainMaxFor(stop), Duration(1min));
        rig.isHealthy = false;
        QCOMPARE(rig.relay.drainMaxFor(stop), Duration::zero());
        QVERIFY(!isVoluntary(election::HandOverReason::FailedCheck));
        QVERIFY(!isVoluntary(election::HandOverReason::Unhealthy));
    }

    void theDrainsOfAShutdownShareOneLimit()
    {
        Rig rig;
        election::ServiceCommand stop;
        stop.isVoluntary = true;
        rig.relay.beginShutdown();
        rig.machine.clock.advance(45s);
        rig.relay.beginShutdown();
        QCOMPARE(rig.relay.drainMaxFor(stop), Duration(15s));
    }
};

} // namespace clustd::node

QTEST_GUILESS_MAIN(clustd::node::TestDrainRelay)
#include "tst_drain_relay.moc"
