// When may a candidate with older data be elected (D1, D2, D6)?

#include "election/data_judge.h"
#include "engine_components.h"

using namespace clustd;
using namespace clustd::test;

class TestDataJudge : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void lagIsToleratedOnlyByAnIneligibleVoter()
    {
        EngineComponents rig;
        DataJudge judge(rig.clock, rig.votes, rig.cluster, rig.local, rig.replicas);
        const auto refusal = [&](std::uint64_t offset, bool isEligible) {
            return judge.dataRefusal(node("n2"), rig.position(offset), rig.clock.now(), isEligible);
        };
        QVERIFY(refusal(1000, true) == Refusal::ReadingData);
        rig.readLocalData(1000);
        QVERIFY(!refusal(1000, true));
        QVERIFY(refusal(999, true) == Refusal::OlderData);
        QVERIFY(!refusal(900, false));
        QVERIFY(refusal(899, false) == Refusal::OlderData);
        judge.refuseLagUntil(rig.clock.now() + 1s);
        QVERIFY(refusal(999, false) == Refusal::OlderData);
    }

    void aChangedDirectoryIsNotOlderThanAnUnchangedOne()
    {
        EngineComponents rig;
        const DataJudge judge(rig.clock, rig.votes, rig.cluster, rig.local, rig.replicas);
        rig.hear(rig.n2).service.data = DataPosition{Term{}, 1000};
        rig.hear(rig.n3).service.data = rig.position(900);
        QVERIFY(judge.machinesWithOlderData().empty());
        rig.hear(rig.n3).service.data = DataPosition{Term{}, 900};
        QVERIFY(judge.machinesWithOlderData() == std::vector{rig.n3});
    }

    void consentToLossEndsWithALaterTermOrTheTimeout()
    {
        EngineComponents rig;
        DataJudge judge(rig.clock, rig.votes, rig.cluster, rig.local, rig.replicas);
        judge.acceptLoss(rig.clock.now() + 1s, Term{5});
        judge.recordPeerTerm(Term{5});
        QVERIFY(judge.claimedData() == kLossAccepted);
        judge.recordPeerTerm(Term{6});
        QVERIFY(!judge.isLossAccepted());
        judge.acceptLoss(rig.clock.now() + 1s, kForEver);
        rig.advance(1s);
        QVERIFY(!judge.isLossAccepted());
    }
};

QTEST_GUILESS_MAIN(TestDataJudge)
#include "tst_data_judge.moc"
