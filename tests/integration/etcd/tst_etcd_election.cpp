// Do real elections on a real etcd ever make two masters, whatever its servers do?

#include "etcd/etcd_register.h"
#include "mastership/election_loop.h"
#include "support/etcd_cluster.h"

#include <QTest>

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;
using namespace clustd;
using namespace clustd::etcd;
using namespace clustd::test;
using election::ServiceCommand;

namespace {

constexpr int kPatienceMs = 60'000;

class Fleet;

/// A machine whose service starts and stops at once, and whose guard does what it is told.
class Machine
{
public:
    Machine(Fleet &fleet, const EtcdCluster &cluster, int number);

    void command(const ServiceCommand &command);

    Fleet &fleet;
    const election::NodeIncarnation node;
    const SystemClock clock;
    mastership::ElectionLoop runner;
    EtcdRegister reg;
    std::optional<Term> active;
};

class Fleet
{
public:
    Fleet(const EtcdCluster &cluster, int machines)
    {
        for (int number = 1; number <= machines; ++number)
            m_machines.push_back(std::make_unique<Machine>(*this, cluster, number));
    }

    /// Power off.
    void drop(Machine *machine)
    {
        std::erase_if(m_machines, [machine](const auto &entry) { return entry.get() == machine; });
    }

    void noteStart(const Machine &machine, Term token)
    {
        for (const auto &other : m_machines) {
            if (other.get() == &machine || !other->active)
                continue;
            // What a guard does by itself while this thread is busy: deadlines first (T2).
            other->runner.feed(election::Timeout{});
            if (other->active)
                m_faults << u"two are active"_s;
        }
        if (token <= m_highest)
            m_faults << u"a token came again"_s;
        m_highest = token;
    }

    [[nodiscard]] Machine *master() const
    {
        for (const auto &machine : m_machines) {
            if (machine->active && machine->runner.situation().phase == election::Phase::Active)
                return machine.get();
        }
        return nullptr;
    }
    [[nodiscard]] bool waitForMaster() const
    {
        return QTest::qWaitFor([this] { return master() != nullptr; }, kPatienceMs);
    }
    [[nodiscard]] QString faults() const { return m_faults.join(u"; "_s); }
    [[nodiscard]] Term highest() const { return m_highest; }

private:
    std::vector<std::unique_ptr<Machine>> m_machines;
    Term m_highest;
    QStringList m_faults;
};

election::Options optionsOf(const election::NodeIncarnation &node)
{
    election::Options options;
    options.self = node;
    options.timing = election::Timing::derive(3s);
    options.random = Random(node.incarnation.value());
    options.registerName = "etcd";
    return options;
}

Machine::Machine(Fleet &itsFleet, const EtcdCluster &cluster, int number)
    : fleet(itsFleet)
    , node{NodeId{"n" + std::to_string(number)}, Incarnation{std::uint64_t(number)}}
    , runner(makeRegisterElection(optionsOf(node), clock.now()), clock, 300ms)
    , reg(cluster.credentials(), {u"/clustd"_s, u"test"_s, node.machine},
          election::Timing::derive(3s))
{
    using mastership::ElectionLoop;
    QObject::connect(&runner, &ElectionLoop::call, &reg, &EtcdRegister::call);
    QObject::connect(&runner, &ElectionLoop::publish, &reg,
        [this](const election::NodeStatus &status) { reg.publish(node, status); });
    QObject::connect(&runner, &ElectionLoop::service, &reg,
        [this](const ServiceCommand &command) { this->command(command); });
    QObject::connect(
        &runner, &ElectionLoop::persist, &reg, [this](const election::DurableWrite &write) {
            runner.feed(election::Persisted{write.write});
        });
    QObject::connect(&reg, &EtcdRegister::heard, &runner, &ElectionLoop::feed);
    reg.begin();
    runner.feed(election::Timeout{});
}

void Machine::command(const ServiceCommand &command)
{
    switch (command.kind) {
    case ServiceCommand::Kind::Start:
        fleet.noteStart(*this, command.token);
        active = command.token;
        runner.feed(election::ServiceStarted{command.token});
        return;
    case ServiceCommand::Kind::Reassert:
        return;
    case ServiceCommand::Kind::Suspend:
    case ServiceCommand::Kind::Resume:
        QFAIL("only the quorum election suspends");
    case ServiceCommand::Kind::Stop:
    case ServiceCommand::Kind::Fence:
        active.reset();
        runner.feed(election::ServiceStopped{command.token});
        return;
    }
}

} // namespace

class TestEtcdElection : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void initTestCase()
    {
        if (const QString missing = EtcdCluster::missing(); !missing.isEmpty())
            QSKIP(qPrintable(missing));
    }

    void theNextOneTakesOver()
    {
        EtcdCluster cluster({});
        QVERIFY(cluster.waitUntilHealthy());
        Fleet fleet(cluster, 3);
        QVERIFY(fleet.waitForMaster());
        const Term first = fleet.highest();
        fleet.drop(fleet.master());
        QVERIFY(fleet.waitForMaster());
        QVERIFY(fleet.highest() > first);
        QCOMPARE(fleet.faults(), QString());
    }

    void aSwitchoverGoesToWhomItNames()
    {
        EtcdCluster cluster({});
        QVERIFY(cluster.waitUntilHealthy());
        Fleet fleet(cluster, 3);
        QVERIFY(fleet.waitForMaster());
        Machine *before = fleet.master();
        QTRY_COMPARE_WITH_TIMEOUT(before->runner.succession().size(), std::size_t(2), kPatienceMs);
        const NodeId to = before->runner.succession().back().id;
        before->runner.feed(
            election::HandOverAsked{1, election::HandOverReason::Switchover, to, true});
        QVERIFY(fleet.waitForMaster());
        QCOMPARE(fleet.master()->node.machine, to);
        QCOMPARE(fleet.faults(), QString());
    }

    /// etcd's leader stands still for longer than a lease, again and again, and goes on with what
    /// it had begun.
    void aLeaderOfEtcdThatStandsStillMakesNoSecondMaster()
    {
        EtcdCluster cluster({3});
        QVERIFY(cluster.waitUntilHealthy());
        Fleet fleet(cluster, 3);
        for (int round = 0; round < 4; ++round) {
            QVERIFY(fleet.waitForMaster());
            const int leader = cluster.leader();
            QVERIFY(leader >= 0);
            cluster.stop(leader);
            QVERIFY(!QTest::qWaitFor([&] { return !fleet.faults().isEmpty(); }, 4000));
            cluster.goOn(leader);
        }
        QVERIFY(fleet.waitForMaster());
        QCOMPARE(fleet.faults(), QString());
    }

    void withoutEtcdNobodyIsActive()
    {
        EtcdCluster cluster({});
        QVERIFY(cluster.waitUntilHealthy());
        Fleet fleet(cluster, 2);
        QVERIFY(fleet.waitForMaster());
        cluster.kill(0);
        QTRY_VERIFY_WITH_TIMEOUT(!fleet.master(), kPatienceMs);
        cluster.start(0);
        QVERIFY(fleet.waitForMaster());
        QCOMPARE(fleet.faults(), QString());
    }
};

QTEST_GUILESS_MAIN(TestEtcdElection)
#include "tst_etcd_election.moc"
