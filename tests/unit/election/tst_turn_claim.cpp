// Which of several claims to a turn goes on, and which yields?

#include "election/turn_claim.h"

#include <QTest>

namespace clustd::election {

class TestTurnClaim : public QObject
{
    Q_OBJECT

    using State = TurnClaim::State;
    using Verdict = TurnClaim::Verdict;

    static NodeId id(int number) { return NodeId{"n" + std::to_string(number)}; }

    static ClusterFacts voters(int count)
    {
        ClusterFacts facts{.master = id(1)};
        std::vector<Member> members;
        for (int number = 1; number <= count; ++number) {
            members.push_back({id(number)});
            facts.machines.push_back({id(number)});
        }
        facts.set = VoterSet({}, members);
        return facts;
    }

    /// Surveys as n2.
    static Verdict survey(TurnClaim &claim, const ClusterFacts &facts,
        const std::vector<NodeId> &rivals, bool isExclusive = false)
    {
        claim.beginSurvey();
        return claim.judge(facts, id(2), rivals, isExclusive).verdict;
    }

private Q_SLOTS:
    void aClaimWaitsForAHigherRival()
    {
        TurnClaim claim;
        QCOMPARE(survey(claim, voters(3), {id(3)}), Verdict::Undecided);
        QCOMPARE(claim.state(), State::Pending);
        QCOMPARE(survey(claim, voters(3), {}), Verdict::Possible);
    }

    void aClaimThatHasYieldedNeedsANewSurveyAfterItsReturn()
    {
        TurnClaim claim;
        for (int round = 0; round < 2; ++round) {
            QCOMPARE(survey(claim, voters(3), {id(1)}), Verdict::Undecided);
            QCOMPARE(claim.state(), State::None);
        }
        QCOMPARE(survey(claim, voters(3), {}), Verdict::Undecided);
        QCOMPARE(survey(claim, voters(3), {}), Verdict::Possible);
    }

    void rivalsSucceedTogetherUnlessOneIsExclusive()
    {
        TurnClaim claim;
        QCOMPARE(survey(claim, voters(5), {id(3)}), Verdict::Possible);
        QCOMPARE(survey(claim, voters(5), {id(3)}, true), Verdict::Undecided);
        QCOMPARE(survey(claim, voters(5), {id(3), id(4)}), Verdict::Undecided);
    }

    void aHolderEndsTheAttempt()
    {
        TurnClaim claim;
        ClusterFacts facts = voters(3);
        facts.machines[2].findings = {{Impairment::Away, "n3 has its turn"}};
        QCOMPARE(survey(claim, facts, {}), Verdict::Refused);
        claim.release();
        QCOMPARE(claim.state(), State::None);
    }
};

} // namespace clustd::election

QTEST_APPLESS_MAIN(clustd::election::TestTurnClaim)
#include "tst_turn_claim.moc"
