// Does each effect leave once, and only after the write on which it depends?

#include "election/outbox.h"
#include "support/election_by_hand.h"

using namespace clustd;
using namespace clustd::test;

class TestOutbox : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void messageWaitsForTheWrite()
    {
        Outbox outbox(std::nullopt, false);
        outbox.requestWrite();
        outbox.send(node("n2"), VoteReply{});
        outbox.sendNow(node("n3"), Heartbeat{});
        const DurableWrite write = outbox.beginWrite({Term{6}, {}, voterSet({}, voters({"n1"}))});
        const Effects before = outbox.takeEffects();
        QVERIFY(before.send.size() == 1 && before.send[0].to == node("n3"));
        QVERIFY(!outbox.isDurable(Term{6}));

        outbox.finishWrite(write.write);
        const Effects after = outbox.takeEffects();
        QVERIFY(after.send.size() == 1 && after.send[0].to == node("n2"));
        QVERIFY(outbox.isDurable(Term{6}));
    }

    void traceTextIsBuiltOnlyWhileTracing()
    {
        for (const bool isTracing : {false, true}) {
            Outbox outbox(std::nullopt, isTracing);
            bool isBuilt = false;
            outbox.trace([&] {
                isBuilt = true;
                return "text";
            });
            QCOMPARE(isBuilt, isTracing);
            QCOMPARE(outbox.takeEffects().trace.empty(), !isTracing);
        }
    }
};

QTEST_GUILESS_MAIN(TestOutbox)
#include "tst_outbox.moc"
