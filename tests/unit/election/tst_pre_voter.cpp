// When does a machine ask for pre-votes, and when does it yield (C1, C2, C5)?

#include "election/pre_voter.h"
#include "engine_components.h"

using namespace clustd;
using namespace clustd::test;

class TestPreVoter : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void turnDependsOnRankAndExtraTurns()
    {
        EngineComponents rig;
        const Nominee nominee(rig.clock, rig.cluster, rig.local, rig.master);
        PreVoter preVoter(rig.clock, rig.cluster, rig.local, nominee);
        QVERIFY(preVoter.dueAt() == kNever);
        rig.hear(rig.n2).priority = 200;
        preVoter.setExtraTurns(1);
        preVoter.startTurn(2);
        QVERIFY(preVoter.dueAt() == rig.clock.now() + 4 * rig.timing.stagger);
        preVoter.takeTurnNow();
        QVERIFY(preVoter.dueAt() == rig.clock.now());
    }

    void unansweredRoundLeadsToAnotherTurn()
    {
        EngineComponents rig;
        const Nominee nominee(rig.clock, rig.cluster, rig.local, rig.master);
        PreVoter preVoter(rig.clock, rig.cluster, rig.local, nominee);
        Random random(1);
        const std::uint64_t nonce = preVoter.openRound(random, kNever).nonce();
        QVERIFY(preVoter.findRound(nonce));
        rig.clock.advanceTo(preVoter.endAt());
        preVoter.checkTimeout();
        QVERIFY(!preVoter.findRound(nonce));
        QVERIFY(preVoter.hasTurn());
    }

    void askingAgainKeepsTheOpenRound()
    {
        EngineComponents rig;
        const Nominee nominee(rig.clock, rig.cluster, rig.local, rig.master);
        PreVoter preVoter(rig.clock, rig.cluster, rig.local, nominee);
        Random random(1);
        const std::uint64_t nonce = preVoter.openRound(random, kNever).nonce();
        QVERIFY(preVoter.dueAt() > rig.clock.now());
        preVoter.askAgain();
        QVERIFY(preVoter.dueAt() == rig.clock.now());
        QVERIFY(preVoter.findRound(nonce));
    }

    void onlyAChosenSuccessorIgnoresACrossedPreVote()
    {
        EngineComponents rig;
        const Nominee nominee(rig.clock, rig.cluster, rig.local, rig.master);
        PreVoter preVoter(rig.clock, rig.cluster, rig.local, nominee);
        Random random(1);
        rig.hear(rig.n2).priority = 200;
        for (const bool isChosen : {true, false}) {
            PreVoteRound &round = preVoter.openRound(random, kNever);
            rig.advance(50ms);
            preVoter.makeWayFor(rig.n2);
            round.grant(rig.n3, false, rig.clock.now());
            QCOMPARE(preVoter.finishOrYield(round, isChosen), !isChosen);
            QCOMPARE(preVoter.hasTurn(), !isChosen);
        }
    }
};

QTEST_GUILESS_MAIN(TestPreVoter)
#include "tst_pre_voter.moc"
