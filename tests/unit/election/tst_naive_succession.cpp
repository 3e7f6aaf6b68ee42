// In which order does the naive election list the machines that could take over?

#include "support/election_by_hand.h"

using namespace clustd;
using namespace clustd::test;

class TestNaiveSuccession : public QObject
{
    Q_OBJECT

    static ElectionByHand::Setup naivePair()
    {
        ElectionByHand::Setup setup;
        setup.isNaive = true;
        setup.set = voters({"n1", "n2"});
        return setup;
    }

    static std::unique_ptr<Election> startElection()
    {
        const ElectionByHand model(naivePair());
        Options options;
        options.self = model.self;
        options.timing = model.timing;
        options.stored = model.file();
        options.wanted = model.wants(model.set->members());
        return makeNaiveElection(std::move(options), at(0s));
    }

    static void reportPeer(Election &election, std::int64_t priority, bool isEligible = true)
    {
        NodeStatus status;
        status.eligible = isEligible;
        status.priority = priority;
        status.state = "follower";
        (void)election.step(Received{node("n2"), Incarnation{1}, status}, at(0s));
    }

    static QByteArrayList order(const Election &election, Duration now = 0s)
    {
        QByteArrayList names;
        for (const Successor &successor : election.succession(at(now)))
            names.append(successor.id.value().c_str());
        return names;
    }

private Q_SLOTS:
    void thePriorityDecidesBeforeTheName()
    {
        const auto election = startElection();
        reportPeer(*election, 100);
        QCOMPARE(order(*election), (QByteArrayList{"n1", "n2"}));
        reportPeer(*election, 101);
        QCOMPARE(order(*election), (QByteArrayList{"n2", "n1"}));
    }

    void aSilentOrIneligiblePeerIsOmitted()
    {
        const auto election = startElection();
        reportPeer(*election, 101);
        QCOMPARE(order(*election, 10s), QByteArrayList{"n1"});
        reportPeer(*election, 101, false);
        QCOMPARE(order(*election), QByteArrayList{"n1"});
    }

    void aMachineInMaintenanceOmitsItself()
    {
        const auto election = startElection();
        reportPeer(*election, 100);
        SelfChanged machine;
        machine.maintenance = true;
        (void)election->step(machine, at(0s));
        QCOMPARE(order(*election), QByteArrayList{"n2"});
    }
};

QTEST_GUILESS_MAIN(TestNaiveSuccession)
#include "tst_naive_succession.moc"
