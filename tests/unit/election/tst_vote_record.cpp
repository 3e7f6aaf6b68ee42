// Are votes and the length of promises stored before they count (V1 to V3)?

#include "election/vote_record.h"
#include "engine_components.h"

using namespace clustd;
using namespace clustd::test;

class TestVoteRecord : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void voteRequestsAWrite()
    {
        EngineComponents rig;
        rig.votes.setTerm(Term{6}, node("n2"), true, "vote for n2");
        QVERIFY(rig.votes.term() == Term{6});
        QVERIFY(rig.votes.votedFor() == node("n2"));
        QVERIFY(rig.outbox.gate().isTouched());
    }

    void onlyALongerPromiseRequestsAWrite()
    {
        EngineComponents rig;
        rig.votes.promiseTo(node("n2"), Term{5}, 3s);
        QVERIFY(!rig.votes.isPromiseStored());
        rig.outbox.finishWrite(
            rig.outbox.beginWrite({Term{5}, {}, rig.stored.set, rig.votes.commitment()}).write);
        rig.votes.promiseTo(node("n2"), Term{5}, 2s);
        QVERIFY(!rig.outbox.gate().isTouched());
        rig.votes.promiseTo(node("n2"), Term{5}, 1h);
        QVERIFY(rig.outbox.gate().isTouched());
        QVERIFY(rig.votes.promise().until() == rig.clock.now() + kPromiseMax);
    }

    void irrevocablePromiseOutlastsARelease()
    {
        EngineComponents rig;
        rig.votes.promiseTo(node("n2"), Term{5}, 2s);
        rig.votes.makePromiseIrrevocable();
        QVERIFY(rig.votes.forgetPromise({node("n2"), Term{5}}));
        QVERIFY(rig.votes.irrevocableUntil() == rig.clock.now() + 2s);
    }
};

QTEST_GUILESS_MAIN(TestVoteRecord)
#include "tst_vote_record.moc"
