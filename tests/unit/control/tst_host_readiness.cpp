// When may a machine go down, and when is it back?

#include "control/diagnosis.h"
#include "control/host_readiness.h"
#include "control/successors.h"
#include "unit/control/sample_status.h"

#include <QTest>

using namespace clustd::control;
using namespace Qt::Literals::StringLiterals;
using Kind = clustd::election::MaintenanceKind;
using Stage = clustd::election::UpdateStage;

class TestHostReadiness : public QObject
{
    Q_OBJECT

    /// Returns the status of @p count healthy voters as cm-@p self sees it. cm-1 is master.
    static ClusterStatus seenBy(int self, int count = 3)
    {
        ClusterStatus status = sampleStatus();
        status.nodes.resize(std::size_t(count), NodeRow(status.nodes.back()));
        status.set.voters.clear();
        for (int number = 1; NodeRow & node : status.nodes) {
            node.id = u"cm-%1"_s.arg(number);
            node.link = number++ == self ? u"self"_s : u"up"_s;
            status.set.voters[node.id] = u"voter"_s;
        }
        status.self = u"cm-%1"_s.arg(self);
        status.quorum = {count, count / 2 + 1, count};
        return status;
    }

    static ClusterStatus withDatabase(ClusterStatus status)
    {
        status.keepsData = status.synchronous = true;
        for (NodeRow &node : status.nodes) {
            node.drivers = {{u"db"_s, u"postgresql"_s,
                node.id == status.master ? u"promoted"_s : u"started"_s, true, {}}};
            node.drivers[0].lagBytes = 0;
        }
        return status;
    }

    static void beginMaintenance(NodeRow &node, Kind kind = Kind::Plain)
    {
        node.maintenance = true;
        node.state = u"maintenance"_s;
        node.maintenanceKind = kind;
    }

    static void makeWitness(ClusterStatus &status, int machine)
    {
        NodeRow &node = status.nodes[std::size_t(machine - 1)];
        node.role = status.set.voters[node.id] = u"witness"_s;
        node.drivers.clear();
    }

    static void addAlarm(ClusterStatus &status, const QString &code, int machine)
    {
        status.alarms.push_back({code, u"cm-%1"_s.arg(machine), u"fact"_s});
    }

    static QString toStop(const ClusterStatus &status, StopWaivers waivers = {})
    {
        return obstaclesToStop(status, waivers).join(u"; "_s);
    }

    static QString toBeBack(const ClusterStatus &status, bool ignoresMaintenance = false)
    {
        return obstaclesToBeingBack(status, ignoresMaintenance).join(u"; "_s);
    }

private Q_SLOTS:
    void eachMachineOfAHealthyClusterMayStopAndIsBack()
    {
        for (int self = 1; self <= 3; ++self) {
            QCOMPARE(toStop(withDatabase(seenBy(self))), QString());
            QCOMPARE(toBeBack(withDatabase(seenBy(self))), QString());
        }
    }

    void aMajorityMustRemain()
    {
        ClusterStatus three = seenBy(2);
        three.nodes[2].link = u"down"_s;
        QCOMPARE(toStop(three), u"too few voters would remain, because cm-3 is unreachable"_s);
        three = seenBy(2);
        three.nodes[2].state = u"starting"_s;
        QCOMPARE(toStop(three), u"too few voters would remain, because cm-3 has just started"_s);
        beginMaintenance(three.nodes[2]);
        QCOMPARE(toStop(three), QString());
        three.nodes[2].mayBlockFailover = true;
        QVERIFY(toStop(withDatabase(three)).startsWith(u"too few voters would remain"));
        three.nodes[2].mayBlockFailover = false;
        beginMaintenance(three.nodes[2], Kind::Host);
        QCOMPARE(toStop(three),
            u"too few voters would remain, because cm-3 is in maintenance with its whole host"_s);

        ClusterStatus five = seenBy(2, 5);
        beginMaintenance(five.nodes[2], Kind::Host);
        QCOMPARE(toStop(five), QString());
        beginMaintenance(five.nodes[2], Kind::StoppedUpdate);
        QCOMPARE(toStop(five), u"cm-3 is in the maintenance of a rolling update"_s);
        five.nodes[2].link = u"down"_s;
        QVERIFY(toStop(five).endsWith(u"free its turn with 'clustd maintenance off cm-3'"));
    }

    void onlyAGrantedClaimIsAnObstacle()
    {
        ClusterStatus status = seenBy(2);
        status.nodes[2].claimedKind = Kind::Host;
        QCOMPARE(
            toStop(status), u"too few voters would remain, because cm-3 has its turn to go down"_s);
        status.nodes[2].isClaimPending = true;
        QCOMPARE(toStop(status), QString());
    }

    void aMachineThatBeginsToLeaveOrIsNotHeardCountsAsLost()
    {
        ClusterStatus status = seenBy(2);
        status.nodes[2].claimedKind = Kind::Leaving;
        QVERIFY(toStop(status).endsWith(u"cm-3 is about to leave, or to rebuild its replica"));
        status = seenBy(2);
        status.unheardVoters = {u"cm-3"_s};
        QCOMPARE(toStop(status), u"too few voters would remain, because cm-3 is unreachable"_s);
    }

    void threeVotersBesideAWitnessMayEachStop()
    {
        for (int self = 1; self <= 4; ++self) {
            ClusterStatus status = withDatabase(seenBy(self, 4));
            makeWitness(status, 4);
            QCOMPARE(toStop(status), QString());
        }
    }

    void aFollowerWithAFailedDiskIsNeitherASuccessorNorBack()
    {
        ClusterStatus status = seenBy(1);
        makeWitness(status, 3);
        addAlarm(status, u"state-disk"_s, 2);
        QVERIFY(toStop(status).endsWith(u"because cm-2 has the alarm state-disk"));
        status.self = u"cm-2"_s;
        QCOMPARE(toBeBack(status), u"cm-2 has the alarm state-disk"_s);
    }

    void aFailedDiskOutranksTheMissingSuccessor()
    {
        ClusterStatus status = seenBy(1);
        addAlarm(status, u"state-disk"_s, 2);
        status.canLose = 0;
        QCOMPARE(diagnose(status).worst()->code, u"state-disk"_s);
    }

    void aStandbyThatMayNeverTakeOverCanBeBack()
    {
        ClusterStatus status = withDatabase(seenBy(4, 4));
        makeWitness(status, 3);
        status.nodes[3].role = u"standby"_s;
        status.set.voters.erase(u"cm-4"_s);
        status.successors = {{SuccessorRow{u"cm-2"_s}}};
        QCOMPARE(toBeBack(status), QString());
    }

    void theMachinesOwnStateIsNoObstacle()
    {
        ClusterStatus status = withDatabase(seenBy(2));
        status.canLose = 0;
        status.needsCopies = true;
        status.nodes[1].healthy = false;
        status.nodes[1].drivers[0] = {u"db"_s, u"postgresql"_s, u"failed"_s, false, {}};
        QCOMPARE(toStop(status), QString());
        beginMaintenance(status.nodes[1], Kind::Update);
        QCOMPARE(toStop(status), QString());
    }

    void whatAnUpdateCuresIsNoObstacle()
    {
        for (int self = 1; self <= 3; ++self) {
            ClusterStatus status = seenBy(self);
            status.canLose = 0;
            status.nodes[1].failedStarts = status.nodes[2].failedStarts = {u"web"_s};
            for (const QString &code : {u"restart-required"_s, u"timing-mismatch"_s,
                     u"differs-from-primary"_s, u"fence-late"_s})
                addAlarm(status, code, self);
            QCOMPARE(toStop(status), QString());
            QCOMPARE(toBeBack(status), QString());
        }
    }

    void aMasterNeedsASuccessor()
    {
        ClusterStatus status = seenBy(1);
        status.nodes[2].role = u"witness"_s;
        QCOMPARE(toStop(status), QString());
        addAlarm(status, u"cannot-serve"_s, 2);
        QCOMPARE(toStop(status),
            u"no other machine can take over, because cm-2 has the alarm cannot-serve and cm-3 is a witness"_s);
        status.self = u"cm-3"_s;
        QCOMPARE(toStop(status), QString());
    }

    void commitsMustNotWait()
    {
        ClusterStatus status = withDatabase(seenBy(2));
        addAlarm(status, u"replica-not-streaming"_s, 3);
        QCOMPARE(toStop(status),
            u"commits would wait for a replica, because cm-3 has the alarm replica-not-streaming"_s);
        status.synchronous = false;
        QCOMPARE(toStop(status), QString());
        status = withDatabase(seenBy(2));
        makeWitness(status, 3);
        QCOMPARE(toStop(status), QString());
    }

    void pausesSlotsLinksAndRedundancyChecksAreObstacles()
    {
        ClusterStatus status = seenBy(2);
        status.paused = true;
        status.redundancyGap = u"copies fails on cm-3"_s;
        status.brokenLinks = {{u"cm-1"_s, u"cm-3"_s, {}}, {u"cm-2"_s, u"cm-3"_s, {}}};
        addAlarm(status, u"slot-not-ready"_s, 3);
        QCOMPARE(toStop(status),
            u"the cluster is paused; copies fails on cm-3; cm-3 has the alarm slot-not-ready; "
            u"no machine would reach a majority, because cm-1 and cm-3 cannot reach each other"_s);
        QVERIFY(!toStop(status, {.acceptsSlotLoss = true}).contains(u"slot"));
        QVERIFY(!toStop(status, {.ignoresRedundancy = true}).contains(u"copies"));
    }

    void oneFailedRunOfARedundancyCheckIsAnObstacle()
    {
        ClusterStatus status = seenBy(2);
        DriverRow &check = status.nodes[2].drivers.emplace_back(
            DriverRow{u"api"_s, u"check"_s, u"started"_s, true, {}});
        check.hasLastRunFailed = true;
        QCOMPARE(toStop(status), QString());
        check.isRedundancy = true;
        QCOMPARE(toStop(status), u"the redundancy check api has just failed on cm-3"_s);
        QCOMPARE(toStop(status, {.ignoresRedundancy = true}), QString());
    }

    void aHostWithAMemberOfEtcdNeedsTheOtherMembers()
    {
        ClusterStatus status = seenBy(2);
        status.election = u"etcd"_s;
        status.etcdMembers = {{u"e1"_s, u"cm-1"_s}, {u"e2"_s, u"cm-2"_s}, {u"e3"_s, u"cm-3"_s}};
        QCOMPARE(toStop(status), QString());
        status.etcdMembers[1].isDown = true;
        QCOMPARE(toStop(status), QString());
        QCOMPARE(toBeBack(status), u"the etcd member e2 on this host is down"_s);
        beginMaintenance(status.nodes[2], Kind::Host);
        QVERIFY(toStop(status).endsWith(u"its member e3 may go down with cm-3"));
        // cm-3 has stopped cleanly, so the cluster seems to have two machines.
        status.nodes.pop_back();
        status.etcdMembers[2] = {u"e3"_s, {}, true};
        QVERIFY(
            toStop(status, {.acceptsDowntime = true}).startsWith(u"etcd would lose its quorum"));
    }

    void anOutageKeepsOnlyTheMachinesThatCouldEndIt()
    {
        ClusterStatus status = seenBy(2);
        status.nodes[0].healthy = false;
        addAlarm(status, u"service-unhealthy"_s, 1);
        status.nodes[2].failedStarts = {u"web"_s};
        beginMaintenance(status.nodes[1]);
        QVERIFY(toStop(status).startsWith(u"NOT SERVED"));
        status.nodes[1].failedStarts = {u"web"_s};
        QCOMPARE(toStop(status), QString());
        QVERIFY(toBeBack(status).startsWith(u"NOT SERVED"));
        status.master.reset();
        QVERIFY(toStop(status).startsWith(u"NO MASTER"));
    }

    void smallClustersNeedConsent()
    {
        ClusterStatus pair = seenBy(1, 2);
        pair.set.voters.erase(u"cm-2"_s);
        pair.quorum = {1, 1, 1};
        QCOMPARE(toStop(pair), u"too few voters would remain"_s);
        QCOMPARE(toStop(pair, {.acceptsDowntime = true}), QString());
        pair.election = u"naive"_s;
        QCOMPARE(toStop(pair), QString());
        pair.nodes[1].link = u"down"_s;
        QCOMPARE(toStop(pair, {.acceptsDowntime = true}), u"cm-2 is unreachable"_s);
        pair.nodes[1].link = u"up"_s;
        beginMaintenance(pair.nodes[1], Kind::Reporting);
        QCOMPARE(toStop(pair, {.acceptsDowntime = true}), QString());
        beginMaintenance(pair.nodes[1], Kind::Host);
        QVERIFY(!toStop(pair, {.acceptsDowntime = true}).isEmpty());

        QVERIFY(!toStop(seenBy(1, 1)).isEmpty());
        QCOMPARE(toStop(seenBy(1, 1), {.acceptsDowntime = true}), QString());
        ClusterStatus three = seenBy(2);
        three.nodes[2].link = u"down"_s;
        QVERIFY(!toStop(three, {.acceptsDowntime = true}).isEmpty());
    }

    void aMachineIsBackOnceItCouldTakeOver()
    {
        const ClusterStatus healthy = withDatabase(seenBy(2));
        for (bool NodeRow::*flag : {&NodeRow::learner, &NodeRow::lagging, &NodeRow::isUnchecked}) {
            ClusterStatus status = healthy;
            status.nodes[2].*flag = true;
            QCOMPARE(toBeBack(status), QString());
            status.nodes[1].*flag = true;
            QVERIFY(toBeBack(status).contains(u"cm-2"));
        }
        for (const QString &code :
            {u"cannot-serve"_s, u"replica-not-streaming"_s, u"slot-not-ready"_s}) {
            ClusterStatus status = healthy;
            addAlarm(status, code, 2);
            QCOMPARE(toBeBack(status), u"cm-2 has the alarm "_s + code);
        }
        ClusterStatus status = healthy;
        status.nodes[1].drivers[0].isPending = true;
        QCOMPARE(toBeBack(status), u"db does not work on cm-2"_s);
    }

    void onlyAReportingReplicaIsBackInMaintenance()
    {
        ClusterStatus status = withDatabase(seenBy(2));
        status.nodes[1].role = u"standby"_s;
        beginMaintenance(status.nodes[1]);
        QCOMPARE(toBeBack(status), QString());
        ClusterStatus withoutData = seenBy(2);
        beginMaintenance(withoutData.nodes[1], Kind::Reporting);
        QCOMPARE(toBeBack(withoutData), QString());
        for (const Kind kind : {Kind::Host, Kind::Update}) {
            beginMaintenance(status.nodes[1], kind);
            QCOMPARE(isInRollingUpdate(status.nodes[1]), kind == Kind::Update);
            QVERIFY(!isReportingReplica(status.nodes[1], status));
            QCOMPARE(toBeBack(status), u"cm-2 is in maintenance"_s);
            QCOMPARE(toBeBack(status, true), QString());
        }
    }

    void anUpdateNeedsEveryMemberEvenIfTheClusterCouldSpareIt()
    {
        ClusterStatus healthy = seenBy(2, 5);
        for (NodeRow &node : healthy.nodes)
            node.supportsUpdates = true;
        QCOMPARE(obstaclesToUpdate(healthy), QStringList());
        const std::map<QString, std::function<void(NodeRow &)>> faults{
            {u"cm-5 is unreachable"_s, [](NodeRow &node) { node.link = u"down"_s; }},
            {u"cm-5 runs a version of clustd without 'host update'"_s,
                [](NodeRow &node) { node.supportsUpdates = false; }},
            {u"cm-5 is leaving"_s, [](NodeRow &node) { node.claimedKind = Kind::Leaving; }},
            {u"cm-5 has its turn"_s, [](NodeRow &node) { beginMaintenance(node, Kind::Host); }},
            {u"the update of cm-5 has not finished"_s,
                [](NodeRow &node) { node.updateStage = Stage::Running; }},
            {u"the update of cm-5 has stopped"_s,
                [](NodeRow &node) { node.updateStage = Stage::Stopped; }}};
        for (const auto &[obstacle, fault] : faults) {
            ClusterStatus status = healthy;
            fault(status.nodes[4]);
            QCOMPARE(obstaclesToUpdate(status), QStringList{obstacle});
            QCOMPARE(toStop(status), QString());
        }
    }

    void twoStoppedUpdatesDoNotBlockTheirRepairs()
    {
        ClusterStatus status = seenBy(2);
        status.nodes[0].updateStage = status.nodes[1].updateStage = Stage::Stopped;
        QCOMPARE(unfinishedUpdatesOfOthers(status), QStringList());
        status.self = u"cm-3"_s;
        QCOMPARE(unfinishedUpdatesOfOthers(status).size(), 2);
        status.nodes[0].updateStage = Stage::Withdrawn;
        QCOMPARE(unfinishedUpdatesOfOthers(status).size(), 1);
    }

    void anUpdatedHostIsNeededOnlyIfItsMaintenanceCouldProlongAnOutage()
    {
        ClusterStatus status = seenBy(2);
        beginMaintenance(status.nodes[1], Kind::StoppedUpdate);
        QVERIFY(!isUpdatedHostNeeded(status));
        status.master.reset();
        status.active = false;
        QVERIFY(isUpdatedHostNeeded(status));
        const std::vector<std::function<void(ClusterStatus &)>> exceptions{
            [](ClusterStatus &other) { other.paused = true; },
            [](ClusterStatus &other) { other.quorum.reachable = 1; },
            [](ClusterStatus &other) {
                other.hearsay = {u"cm-1"_s, u"cm-3"_s};
            },
            [](ClusterStatus &other) { other.nodes[1].maintenanceKind = Kind::Host; },
            [](ClusterStatus &other) { makeWitness(other, 2); }};
        for (const auto &exception : exceptions) {
            ClusterStatus other = status;
            exception(other);
            QVERIFY(!isUpdatedHostNeeded(other));
        }
    }
};

QTEST_GUILESS_MAIN(TestHostReadiness)
#include "tst_host_readiness.moc"
