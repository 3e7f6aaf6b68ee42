// Tests when `clustd join` may believe what the status says about failures.

#include "provisioning/join_decisions.h"

#include <QTest>

using namespace clustd;
using namespace Qt::Literals::StringLiterals;

class TestJoinDecisions : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void aWitnessIsAwaitedUntilTheVoterSetIncludesIt()
    {
        control::ClusterStatus status;
        status.self = u"cm-2"_s;
        control::NodeRow &self = status.nodes.emplace_back();
        self.id = status.self;
        self.role = u"witness"_s;
        QVERIFY(!provisioning::isWitnessVotePending(status)); // With etcd, there is no voter set.

        status.set.voters[u"cm-1"_s] = u"voter"_s;
        QVERIFY(provisioning::isWitnessVotePending(status));

        self.role = u"standby"_s;
        QVERIFY(!provisioning::isWitnessVotePending(status));

        self.role = status.set.voters[self.id] = u"witness"_s;
        QVERIFY(!provisioning::isWitnessVotePending(status));
    }
};

QTEST_GUILESS_MAIN(TestJoinDecisions)
#include "tst_join_decisions.moc"
