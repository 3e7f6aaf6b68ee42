// How often does a machine say how it is, and how long do the others count with it after that (V7)?

#include "support/election_by_hand.h"

using namespace clustd;
using namespace clustd::test;

namespace {

/// n3 follows n1; n2 is better than n3. They know V7, unless @p isOld.
class Follower
{
public:
    explicit Follower(bool isOld = false)
        : m_isOld(isOld)
    {
        settle(hand, {"n1", "n2"});
        tell("n1", Duration::zero());
        tell("n2", Duration::zero());
    }

    void tell(const char *machine, Duration quiet)
    {
        NodeStatus status;
        status.term = hand.view().term;
        status.eligible = machine == QByteArray("n2"); // The master is engaged.
        status.set = hand.set;
        if (!m_isOld)
            status.quiet = quiet;
        hand.tell(node(machine), status);
    }

    /// The master's next heartbeats, and what is said to n2 with them.
    std::vector<NodeStatus> hear(int heartbeats)
    {
        std::vector<NodeStatus> said;
        for (int i = 0; i < heartbeats; ++i) {
            hand.setNow(hand.now() + hand.timing.heartbeat);
            const Effects effects = hand.heartbeat(node("n1"), hand.view().term, ++m_seq);
            for (const Envelope &envelope : effects.send) {
                const auto *status = std::get_if<NodeStatus>(&envelope.message);
                if (status && envelope.to.machine == NodeId{"n2"})
                    said.push_back(*status);
            }
        }
        return said;
    }

    ElectionByHand hand{[] {
        ElectionByHand::Setup setup;
        setup.self = "n3";
        return setup;
    }()};

private:
    const bool m_isOld;
    std::uint64_t m_seq = 0;
};

} // namespace

class TestStatusRule : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void whileNothingChangesItIsSaidRarely()
    {
        Follower n3;
        QCOMPARE(n3.hear(4).size(), std::size_t(4));
        n3.hear(20);
        const std::vector<NodeStatus> calm = n3.hear(12);
        QCOMPARE(calm.size(), std::size_t(3));
        QVERIFY(calm.front().quiet == 3 * n3.hand.timing.heartbeat);
    }

    void aPeerThatHasNotSaidItMayBeQuietHearsItEveryInterval()
    {
        Follower n3(true);
        n3.hear(20);
        QCOMPARE(n3.hear(12).size(), std::size_t(12));
    }

    void whatChangesIsSaidAtOnceAndRepeated()
    {
        Follower n3;
        n3.hear(20);
        SelfChanged self;
        self.maintenance = true;
        QVERIFY(!sentTo<NodeStatus>("n2", n3.hand.step(self)).eligible);
        QCOMPARE(n3.hear(4).size(), std::size_t(4));
    }

    void newsForPeopleAreDueWithTheNextHeartbeat()
    {
        Follower n3;
        n3.hear(21); // The last one was said in the turn before.
        n3.hand.step(DetailChanged{});
        QCOMPARE(n3.hear(1).size(), std::size_t(1));
    }

    void withoutTheMasterItIsSaidEveryInterval()
    {
        Follower n3;
        n3.hear(20);
        const Effects alone = n3.hand.wakeUntil(n3.hand.now() + 5 * n3.hand.timing.heartbeat);
        QCOMPARE(sent<NodeStatus>(alone).size(), std::size_t(8)); // To two, every 1.25 H
        QVERIFY(sent<NodeStatus>(alone).back().quiet == Duration::zero());
    }

    void whoHasSaidThatItIsQuietCountsForAsLong_data()
    {
        QTest::addColumn<int>("said");
        QTest::addColumn<int>("silentFor");
        QTest::addColumn<bool>("isFirst");
        QTest::newRow("heard of late") << 0 << 1 << false;
        QTest::newRow("silent") << 0 << 3 << true;
        QTest::newRow("quiet") << 3 << 3 << false;
        QTest::newRow("quiet for too long") << 3 << 6 << true;
        QTest::newRow("no word holds for ever") << 1000 << 6 << true;
    }

    /// C1: the master releases its role, and n2 has the first turn if it is there.
    void whoHasSaidThatItIsQuietCountsForAsLong()
    {
        QFETCH(int, said);
        QFETCH(int, silentFor);
        QFETCH(bool, isFirst);
        Follower n3;
        n3.hear(20);
        n3.tell("n2", said * n3.hand.timing.heartbeat);
        n3.hear(silentFor);
        const Effects freed = n3.hand.tell(
            node("n1"), Released{Incarnation{1}, n3.hand.view().term, {}, n3.hand.set});
        QCOMPARE(!sent<PreVote>(freed).empty(), isFirst);
    }

    /// Each of its heartbeats is answered.
    void aMasterTakesSilenceAsSilence()
    {
        ElectionByHand n1;
        const Term term = becomeActive(n1);
        NodeStatus status;
        status.term = term;
        status.set = n1.set;
        status.quiet = 3 * n1.timing.heartbeat;
        n1.tell(node("n3"), status);
        n1.setNow(n1.now() + 4 * n1.timing.heartbeat);
        const std::vector<NodeId> heard = n1.view().heardVoters;
        QVERIFY(std::find(heard.begin(), heard.end(), NodeId{"n3"}) == heard.end());
    }
};

QTEST_GUILESS_MAIN(TestStatusRule)
#include "tst_status_rule.moc"
