// Do the fields of the membership rules arrive, and are they left out where there is nothing to
// say?

#include "wire/codec.h"

#include <QTest>

using namespace clustd;
using namespace clustd::election;

class TestMembershipFields : public QObject
{
    Q_OBJECT

    template <typename Message> static Message transmitted(const Message &message)
    {
        return std::get<Message>(
            wire::decode(wire::encode(message), crypto::PeerRole::Node, false).value());
    }

    static SharedVoterSet setWith(const SetPolicy &policy)
    {
        return std::make_shared<const VoterSet>(
            Epoch{Term{2}, 3}, std::vector<Member>{{NodeId{"n1"}}}, Identity{}, policy);
    }

private Q_SLOTS:
    void thePolicyOfASetArrives()
    {
        for (const SetPolicy &policy : {SetPolicy{}, SetPolicy{Replication::Synchronous},
                 SetPolicy{Replication::Asynchronous, {Term{2}, 4096}, true}})
            QVERIFY(transmitted(Heartbeat{Term{2}, 1, setWith(policy)}).set->policy() == policy);
    }

    void heartbeatsAndVotesCarryTheirFlags()
    {
        const SharedVoterSet set = setWith({});
        const Heartbeat heartbeat = transmitted(Heartbeat{Term{2}, 1, set, {}, true, false, true});
        QVERIFY(heartbeat.asksPosition && !heartbeat.isCaughtUp && heartbeat.mayRestart);
        QVERIFY(transmitted(Heartbeat{Term{2}, 1, set, {}, false, true}).isCaughtUp);
        QVERIFY(!heartbeat.caughtUpGeneration);
        QVERIFY(transmitted(Heartbeat{Term{2}, 1, set, {}, false, true, false, false, 0})
                    .caughtUpGeneration
            == 0U);
        QVERIFY(transmitted(Released{Incarnation{1}, Term{2}, NodeId{"n1"}, set, {}, true})
                    .acceptsLoss);
        const DataPosition position{Term{2}, 77};
        QVERIFY(transmitted(HeartbeatAck{Term{2}, 1, true, set, position}).data == position);
        QVERIFY(transmitted(PreVoteReply{1, Term{2}, true, {}, {}, set, true}).isLearner);
        QVERIFY(transmitted(VoteReply{Term{2}, true, {}, set, true}).isLearner);
    }

    void aRelayedReleaseNamesItsSuccessor()
    {
        for (const auto &nomination :
            {std::optional<Nomination>(), std::optional(Nomination{NodeId{"n3"}, true})}) {
            wire::NodeStatusMessage message;
            message.status.nomination = nomination;
            QVERIFY(transmitted(message).status.nomination == nomination);
            QVERIFY(transmitted(PreVote{1, {}, {}, {}, nomination}).nomination == nomination);
            QVERIFY(transmitted(RequestVote{Term{2}, {}, {}, {}, {}, nomination}).nomination
                == nomination);
        }
    }
};

QTEST_APPLESS_MAIN(TestMembershipFields)
#include "tst_membership_fields.moc"
