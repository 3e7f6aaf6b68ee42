// Is a set that no rule makes refused before anybody stores it?

#include "wire/codec.h"

#include <QTest>

using namespace clustd;
using namespace clustd::election;

class TestVoterSets : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void aSetNeedsAVoter_data()
    {
        QTest::addColumn<int>("voters");
        QTest::addColumn<int>("witnesses");
        QTest::addColumn<bool>("isTaken");
        QTest::newRow("one") << 1 << 0 << true;
        QTest::newRow("with witnesses") << 1 << 2 << true;
        QTest::newRow("witnesses alone") << 0 << 3 << false;
        QTest::newRow("nobody") << 0 << 0 << false;
    }

    void aSetNeedsAVoter()
    {
        QFETCH(int, voters);
        QFETCH(int, witnesses);
        QFETCH(bool, isTaken);
        std::vector<Member> members;
        members.reserve(std::size_t(voters) + std::size_t(witnesses));
        for (int i = 0; i < voters + witnesses; ++i)
            members.push_back({NodeId{"n" + std::to_string(i)}, i >= voters});
        const auto set = std::make_shared<const VoterSet>(Epoch{Term{1}, 2}, std::move(members));
        const auto content = wire::decode(
            wire::encode(HeartbeatAck{Term{1}, 1, true, set}), crypto::PeerRole::Node, false);
        QCOMPARE(content.has_value(), isTaken);
        if (!isTaken)
            QCOMPARE(content.error(), crypto::CloseReason::Malformed);
    }

    void aSimilarSetIsNotTakenForThePreviousOne()
    {
        const Member n1{NodeId{"n1"}}, n2{NodeId{"n2"}}, n10{NodeId{"n10"}};
        const Epoch later{Term{1}, 1};
        const std::vector<VoterSet> sets{{{}, {n1, n2}}, {{}, {n1, {n2.id, true}}},
            {{}, {n1, n2, n10}}, {{}, {n1, n2, n10}}, {{}, {n1, n2}}, {{}, {n1, n10}},
            {later, {n1, n10}}, {later, {n1, n10}, {7, true}},
            {later, {n1, n10}, {7, true}, {Replication::Synchronous}}};
        for (const VoterSet &set : sets) {
            wire::NodeStatusMessage sent;
            sent.status.set = std::make_shared<const VoterSet>(set);
            sent.status.wanted = set.members();
            const auto content = wire::decode(wire::encode(sent), crypto::PeerRole::Node, false);
            QVERIFY(content);
            const NodeStatus &received = std::get<wire::NodeStatusMessage>(*content).status;
            QVERIFY(*received.set == set);
            QVERIFY(*received.wanted == set.members());
        }
    }

    void aMalformedListIsRefusedEveryTime()
    {
        const auto set = std::make_shared<const VoterSet>(
            Epoch{}, std::vector<Member>{{NodeId{"n1"}}, {NodeId{"n2"}}, {NodeId{"n3"}}});
        const QByteArray valid = wire::encode(HeartbeatAck{Term{1}, 1, true, set});
        QVERIFY(wire::decode(valid, crypto::PeerRole::Node, false));
        // The first byte is the head of a text: "b" for two characters, and "`" for none.
        for (const char *id : {"bn1", "bn2", "bn!", "`", "`"})
            QVERIFY(
                !wire::decode(QByteArray(valid).replace("bn3", id), crypto::PeerRole::Node, false));
    }

    void theNumberOfTheClusterTravelsWithIt_data()
    {
        QTest::addColumn<Identity>("identity");
        QTest::newRow("none") << Identity{};
        QTest::newRow("proposed") << Identity{4711, false};
        QTest::newRow("settled") << Identity{(std::uint64_t(1) << 63U) - 1, true};
    }

    void theNumberOfTheClusterTravelsWithIt()
    {
        QFETCH(Identity, identity);
        const auto set = std::make_shared<const VoterSet>(
            Epoch{Term{1}, 2}, std::vector<Member>{{NodeId{"n1"}}}, identity);
        const auto content = wire::decode(
            wire::encode(HeartbeatAck{Term{1}, 1, true, set}), crypto::PeerRole::Node, false);
        QVERIFY(content);
        QVERIFY(*std::get<HeartbeatAck>(*content).set == *set);
    }
};

QTEST_APPLESS_MAIN(TestVoterSets)
#include "tst_voter_sets.moc"
