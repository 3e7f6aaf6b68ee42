// Do addresses move between two machines so that a third one finds them at once, and is everything
// noticed that can happen to them? In network namespaces; needs root, ip and nft.

#include "drivers/chain/fence_plan_of.h"
#include "drivers/contract/builtin_types.h"
#include "drivers/vip/vip_driver.h"
#include "guard/fence_run.h"
#include "support/test_network.h"
#include "util/clock.h"

#include <QFile>
#include <QScopeGuard>
#include <QTest>
#include <QThread>

#include <future>

#include <fcntl.h>
#include <linux/capability.h>
#include <sched.h>
#include <sys/syscall.h>
#include <unistd.h>

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;
using namespace clustd;
using namespace clustd::drivers;
using clustd::test::kWait;
using clustd::test::outputOf;
using clustd::test::TestNetwork;

namespace {

const QString kV4 = u"10.99.1.100"_s;
const QString kV6 = u"fd00:99::100"_s;

VipSettings settings(const QStringList &addresses, const QString &interface = u"eth0"_s)
{
    VipSettings own;
    own.interface = interface;
    for (const QString &address : addresses)
        own.addresses.push_back({address, interface});
    return own;
}

/// A driver on a thread in a network namespace, as the drivers thread of a daemon on that machine.
class Machine : public QObject
{
public:
    Machine(const QString &space, const VipSettings &own)
    {
        m_context.moveToThread(&m_thread);
        m_thread.start();
        run([&] {
            const Descriptor file(::open(("/run/netns/" + space.toStdString()).c_str(), O_RDONLY));
            isThere = ::setns(file.get(), CLONE_NEWNET) == 0;
            DriverConfig config;
            config.name = u"address"_s;
            config.type = vipType();
            config.own = Settings(own);
            driver = vipType()->make(config, {});
            connect(driver.get(), &Driver::inDoubt, this,
                [this](const QString &why) { doubts += why; });
            connect(driver.get(), &Driver::alarmed, this,
                [this](const QString &code, const clustd::control::AlarmMessage &what) {
                    alarms[code] = what.text();
                });
            connect(driver.get(), &Driver::intruderStopped, this,
                [this](const QString &what) { intruders += what; });
        });
    }
    ~Machine() override
    {
        run([this] { driver.reset(); });
        m_thread.quit();
        m_thread.wait();
    }

    template <typename Do> void run(const Do &what)
    {
        QMetaObject::invokeMethod(&m_context, what, Qt::BlockingQueuedConnection);
    }
    /// Empty: it succeeded; else why not.
    [[nodiscard]] QString act(const std::function<void(Driver &, Driver::Done)> &begin)
    {
        std::promise<QString> promise;
        std::future<QString> answer = promise.get_future();
        run([&] {
            begin(*driver, [&promise](const Outcome &outcome) {
                promise.set_value(outcome.isOk ? QString() : outcome.why);
            });
        });
        return answer.get();
    }
    [[nodiscard]] QString start()
    {
        return act([](Driver &it, auto done) { it.start({}, done); });
    }
    [[nodiscard]] QString stop()
    {
        return act([](Driver &it, auto done) { it.stop({}, done); });
    }
    [[nodiscard]] QString check()
    {
        return act([](Driver &it, auto done) { it.check({}, done); });
    }
    void reload(const VipSettings &own)
    {
        run([&] {
            DriverConfig config = driver->config();
            config.own = Settings(own);
            QVERIFY(vipType()->isSameService(driver->config().own, config.own));
            driver->adjust(config);
        });
    }
    /// Does what the guard does when the daemon is dead.
    void fenceByPlan()
    {
        run([this] {
            guard::FencePlan plan;
            QVERIFY(driver->addFence(plan, {}));
            driver->leaveRunning();
            driver.reset();
            guard::FenceRun fence;
            fence.begin(plan, {}, clusterNow() + 10s, clusterNow());
            while (fence.state() == guard::FenceRun::State::Running)
                fence.advance(fence.reapChildren(), clusterNow());
            QVERIFY(fence.state() == guard::FenceRun::State::Stopped);
        });
    }
    /// Of the thread alone.
    void giveUp(int capability)
    {
        run([capability] {
            __user_cap_header_struct head{_LINUX_CAPABILITY_VERSION_3, 0};
            std::array<__user_cap_data_struct, 2> data{};
            ::syscall(SYS_capget, &head, data.data());
            data[0].effective &= ~(1U << unsigned(capability));
            ::syscall(SYS_capset, &head, data.data());
        });
    }

    bool isThere = false;
    std::unique_ptr<Driver> driver; ///< Lives in the thread
    QStringList doubts;
    QStringList intruders;
    QHash<QString, QString> alarms;

private:
    QThread m_thread;
    QObject m_context;
};

} // namespace

class TestVipDriver : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void initTestCase()
    {
        if (const QString why = TestNetwork::make(m_network); !why.isEmpty())
            QSKIP(qPrintable(why));
        for (int i = 0; i < 3; ++i)
            QVERIFY(m_network->ip(i, u"addr add fd00:99::%1/64 dev eth0 nodad"_s.arg(i + 1)));
    }
    void cleanupTestCase() { m_network.reset(); }

    void neighboursFindIt()
    {
        const VipSettings own = settings({kV4 + u"/24"_s, kV6 + u"/64"_s});
        Machine first(m_network->name(0), own);
        Machine second(m_network->name(1), own);
        QVERIFY(first.isThere && second.isThere);
        QCOMPARE(first.start(), QString());
        QCOMPARE(first.check(), QString());
        for (const QString &address : {kV4, kV6}) {
            QVERIFY(m_network->speak(2, address));
            QTRY_COMPARE_WITH_TIMEOUT(m_network->neighbour(2, address), m_network->mac(0), kWait);
        }
        // The client says nothing from here on; it is told.
        for (const int to : {1, 0, 1}) {
            Machine &old = to == 1 ? first : second;
            QCOMPARE(old.stop(), QString());
            QCOMPARE(old.check(), u"eth0 does not have %1/24, %2/64"_s.arg(kV4, kV6));
            QCOMPARE((to == 1 ? second : first).start(), QString());
            for (const QString &address : {kV4, kV6})
                QTRY_COMPARE_WITH_TIMEOUT(
                    m_network->neighbour(2, address), m_network->mac(to), kWait);
        }
        QVERIFY(first.alarms.isEmpty() && second.alarms.isEmpty());
        QVERIFY(first.doubts.isEmpty() && second.doubts.isEmpty());
    }

    void anAddressOfAnotherNetworkIsAWarning_data()
    {
        QTest::addColumn<QString>("address");
        QTest::addColumn<bool>("isWarned");
        QTest::newRow("of this network") << kV4 + u"/24"_s << false;
        QTest::newRow("of another one") << u"10.98.1.100/24"_s << true;
        QTest::newRow("of another one, IPv6") << u"fd00:98::100/64"_s << true;
        QTest::newRow("routed by itself") << u"10.98.1.100/32"_s << false;
    }

    void anAddressOfAnotherNetworkIsAWarning()
    {
        QFETCH(QString, address);
        QFETCH(bool, isWarned);
        Machine machine(m_network->name(0), settings({address}));
        QList<Finding> found;
        machine.run([&] { found = vipType()->examine(machine.driver->config(), {}); });
        QCOMPARE(found.last().health, isWarned ? Health::Warning : Health::Ok);
    }

    void aNewMacAddressIsAnnounced()
    {
        Machine machine(m_network->name(0), settings({kV4 + u"/24"_s}));
        QCOMPARE(machine.start(), QString());
        QVERIFY(m_network->speak(2, kV4));
        const QByteArray own = m_network->mac(0);
        for (const QByteArray &mac : {QByteArray("02:00:00:00:00:99"), own}) {
            QVERIFY(m_network->ip(0, u"link set eth0 address "_s + QString::fromLatin1(mac)));
            QTRY_COMPARE_WITH_TIMEOUT(m_network->neighbour(2, kV4), mac, kWait);
        }
    }

    void aHealTellsThemAgain()
    {
        Machine machine(m_network->name(0), settings({kV4 + u"/24"_s}));
        QCOMPARE(machine.start(), QString());
        QVERIFY(m_network->ip(
            2, u"neigh replace %1 lladdr 02:00:00:00:00:01 dev eth0 nud stale"_s.arg(kV4)));
        machine.run([&] { machine.driver->reassert(); });
        QTRY_COMPARE_WITH_TIMEOUT(m_network->neighbour(2, kV4), m_network->mac(0), kWait);
    }

    void whatHappensToTheInterfaceIsNoticed_data()
    {
        QTest::addColumn<QString>("change");
        QTest::addColumn<QString>("why");
        QTest::newRow("down") << u"link set vip0 down"_s << u"interface vip0 is down"_s;
        QTest::newRow("deleted") << u"link del vip0"_s << u"there is no interface vip0"_s;
        QTest::newRow("no carrier") << u"link set vip1 down"_s << u"vip0 has no carrier"_s;
        QTest::newRow("renamed") << u"link set vip0 name vip2"_s
                                 << u"existing interfaces: lo, eth0, vip1, vip2"_s;
    }

    void whatHappensToTheInterfaceIsNoticed()
    {
        QFETCH(QString, change);
        QFETCH(QString, why);
        makePair();
        Machine machine(m_network->name(0), settings({u"10.98.0.100/24"_s}, u"vip0"_s));
        QCOMPARE(machine.start(), QString());
        QVERIFY(m_network->ip(0, change));
        QTRY_VERIFY_WITH_TIMEOUT(!machine.doubts.isEmpty(), kWait);
        QVERIFY2(machine.doubts[0].contains(why), qPrintable(machine.doubts[0]));
        QCOMPARE(machine.check(), machine.doubts[0]);
        // Nothing is started over it, and it is gone also from where it got another name.
        QVERIFY(machine.start().contains(why));
        QCOMPARE(machine.stop(), QString());
        QVERIFY(!addresses(0).contains("10.98.0.100"));
    }

    void whatIsTakenAwayIsPutBackOnce()
    {
        VipSettings own = settings({kV4 + u"/24"_s, kV6 + u"/64"_s});
        own.routes = {{u"10.97.0.0/16"_s, u"10.99.1.3"_s}};
        Machine machine(m_network->name(0), own);
        QCOMPARE(machine.start(), QString());
        const QByteArray before = setUp();
        // As a network service does that is updated: one after the other.
        for (const QString &change : {u"route del 10.97.0.0/16"_s,
                 u"addr del %1/24 dev eth0"_s.arg(kV4), u"addr del %1/64 dev eth0"_s.arg(kV6)}) {
            QVERIFY(m_network->ip(0, change));
            QTRY_COMPARE_WITH_TIMEOUT(setUp(), before, kWait);
        }
        QCOMPARE(machine.check(), QString());
        QVERIFY(machine.doubts.isEmpty());
        const QString why = u"eth0 does not have the route to 10.97.0.0/16"_s;
        const auto isGivenUp = [&] {
            [[maybe_unused]] const bool wasThere = m_network->ip(0, u"route del 10.97.0.0/16"_s);
            return !machine.doubts.isEmpty();
        };
        QTRY_VERIFY_WITH_TIMEOUT(isGivenUp(), kWait);
        QCOMPARE(machine.doubts, QStringList(why));
        QCOMPARE(machine.check(), why);
        QVERIFY(setUp() != before);
    }

    void whatIsChangedGetsItsFormBack_data()
    {
        QTest::addColumn<bool>("isSource");
        QTest::addColumn<QStringList>("changes");
        const auto row = [](const char *name, bool isSource, const QStringList &changes) {
            QTest::newRow(name) << isSource << changes;
        };
        row("an IPv4 route is replaced", true, {u"route replace 10.97.0.0/16 via 10.99.1.2"_s});
        row("the default route is replaced", true, {u"route replace default via 10.99.1.2"_s});
        row("an IPv6 route is deleted", true, {u"-6 route del fd00:97::/64"_s});
        row("an address is there without its label", true,
            {u"addr del %1/24 dev eth0"_s.arg(kV4), u"addr add %1/24 dev eth0"_s.arg(kV4)});
        row("an address becomes a source", false,
            {u"addr change %1/64 dev eth0 preferred_lft forever"_s.arg(kV6)});
        row("an address gets a subnet", false,
            {u"addr del %1/32 dev eth0"_s.arg(kV4), u"addr add %1/24 dev eth0"_s.arg(kV4)});
    }

    void whatIsChangedGetsItsFormBack()
    {
        QFETCH(bool, isSource);
        QFETCH(QStringList, changes);
        VipSettings own = settings({kV4 + u"/24"_s, kV6 + u"/64"_s});
        own.isSource = isSource;
        own.label = u"eth0:web"_s;
        if (isSource)
            own.routes = {{u"10.97.0.0/16"_s, u"10.99.1.3"_s}, {u"0.0.0.0/0"_s, u"10.99.1.3"_s},
                {u"fd00:97::/64"_s, u"fd00:99::3"_s}};
        Machine machine(m_network->name(0), own);
        QCOMPARE(machine.start(), QString());
        const QByteArray before = setUp();
        QCOMPARE(before.count('\n'), isSource ? 5 : 2);
        bool areMade = true;
        machine.run([&] { // It looks only when all are made.
            for (const QString &change : changes)
                areMade = areMade && m_network->ip(0, change);
        });
        QVERIFY(areMade);
        QTRY_COMPARE_WITH_TIMEOUT(setUp(), before, kWait);
        QCOMPARE(machine.check(), QString());
        QVERIFY(machine.doubts.isEmpty());
        QCOMPARE(machine.stop(), QString());
        QCOMPARE(setUp(), QByteArray());
        [[maybe_unused]] const bool wasThere = m_network->ip(0, u"route flush proto boot"_s);
    }

    /// Whoever works on it by hand during a pause is not disturbed.
    void whatIsTakenAwayDuringAPauseComesBackAfterIt()
    {
        Machine machine(m_network->name(0), settings({kV4 + u"/24"_s}));
        QCOMPARE(machine.start(), QString());
        machine.run([&] { machine.driver->setPaused(true); });
        QVERIFY(m_network->ip(0, u"addr del %1/24 dev eth0"_s.arg(kV4)));
        QTRY_COMPARE_WITH_TIMEOUT(
            machine.doubts, QStringList(u"eth0 does not have %1/24"_s.arg(kV4)), kWait);
        QVERIFY(!m_network->hasAddress(0, kV4));
        machine.run([&] {
            machine.driver->setPaused(false);
            machine.driver->reassert();
        });
        QVERIFY(m_network->hasAddress(0, kV4));
        QCOMPARE(machine.check(), QString());
    }

    void theMachinesOwnAddressStaysTheSource_data()
    {
        QTest::addColumn<QString>("address");
        QTest::addColumn<bool>("isPromoted");
        QTest::addColumn<QString>("change");
        const QString own = u"addr del 10.98.0.1/24 dev vip0"_s;
        QTest::newRow("the floating one goes with it, and is restored first")
            << u"10.98.0.100/24"_s << false << own;
        QTest::newRow("it stays and takes its place") << u"10.98.0.100/24"_s << true << own;
        QTest::newRow("it has no subnet") << u"10.98.0.100/32"_s << true << own;
        QTest::newRow("all are flushed")
            << u"10.98.0.100/24"_s << false << u"addr flush dev vip0"_s;
    }

    void theMachinesOwnAddressStaysTheSource()
    {
        QFETCH(QString, address);
        QFETCH(bool, isPromoted);
        QFETCH(QString, change);
        makePair();
        QVERIFY(outputOf(u"ip netns exec %1 sysctl -w net.ipv4.conf.vip0.promote_secondaries=%2"_s
                             .arg(m_network->name(0))
                             .arg(int(isPromoted))));
        const QString own = u"10.98.0.1/24 dev vip0"_s;
        QVERIFY(m_network->ip(0, u"addr add "_s + own));
        Machine machine(m_network->name(0), settings({address}, u"vip0"_s));
        QCOMPARE(machine.start(), QString());
        const QByteArray host = address.section(u'/', 0, 0).toLatin1();
        // As a network service does that is restarted.
        QVERIFY(m_network->ip(0, change));
        QTRY_VERIFY_WITH_TIMEOUT(addresses(0).contains(host), kWait);
        QVERIFY(m_network->ip(0, u"addr add "_s + own));
        // To a network without a gateway Linux takes the first address.
        QVERIFY(m_network->ip(0, u"route add 10.96.0.0/16 dev vip0"_s));
        for (const QString &to : {u"10.98.0.7"_s, u"10.96.0.7"_s})
            QTRY_COMPARE_WITH_TIMEOUT(sourceTo(to), u"10.98.0.1"_s, kWait);
        // The source changes with the removal, before the driver adds its address again.
        QTRY_VERIFY_WITH_TIMEOUT(addresses(0).contains(host), kWait);
        QVERIFY(machine.doubts.isEmpty());
        QVERIFY(m_network->ip(0, u"link del vip0"_s));
    }

    void whoeverAddsItWhereItMustNotBeSeesItRemoved()
    {
        const VipSettings own = settings({kV4 + u"/24"_s, kV6 + u"/64"_s});
        Machine follower(m_network->name(0), own);
        QCOMPARE(follower.stop(), QString());
        int count = 0;
        for (const QString &change :
            {u"addr add %1/24 dev eth0"_s.arg(kV4), u"addr add %1/64 dev eth0 nodad"_s.arg(kV6),
                u"addr add %1/32 dev eth0"_s.arg(kV4)}) {
            QVERIFY(m_network->ip(0, change));
            ++count;
            QTRY_COMPARE_WITH_TIMEOUT(follower.intruders.size(), count, kWait);
            QVERIFY(!m_network->hasAddress(0, kV4) && !m_network->hasAddress(0, kV6));
        }
        QVERIFY2(follower.intruders[0].contains(kV4 + u"/24 dev eth0"_s),
            qPrintable(follower.intruders[0]));

        // Who works there by hand is left alone for as long.
        follower.run([&] { follower.driver->setPaused(true); });
        QVERIFY(m_network->ip(0, u"addr add %1/24 dev eth0"_s.arg(kV4)));
        follower.run([&] { follower.driver->setPaused(false); });
        QTRY_VERIFY_WITH_TIMEOUT(!m_network->hasAddress(0, kV4), kWait);

        // Another interface is not ours to change.
        makePair();
        QVERIFY(m_network->ip(0, u"addr add %1/24 dev vip0"_s.arg(kV4)));
        const QString code = u"address-conflict"_s;
        const QString remedy = u"run 'ip address del %1/24 dev vip0'"_s.arg(kV4);
        QTRY_VERIFY_WITH_TIMEOUT(follower.alarms.value(code).contains(remedy), kWait);
        QVERIFY(m_network->ip(0, u"addr del %1/24 dev vip0"_s.arg(kV4)));
        QTRY_COMPARE_WITH_TIMEOUT(follower.alarms.value(code), QString(), kWait);
        QVERIFY(m_network->ip(0, u"link del vip0"_s));
        QCOMPARE(follower.start(), QString());
        QCOMPARE(follower.check(), QString());
    }

    void anotherMachineThatAnswersIsAnAlarm_data()
    {
        QTest::addColumn<QString>("address");
        QTest::addColumn<bool>("isFirst");
        QTest::newRow("IPv4, there before") << kV4 + u"/24"_s << true;
        QTest::newRow("IPv4, comes later") << kV4 + u"/24"_s << false;
        QTest::newRow("IPv6, there before") << kV6 + u"/64"_s << true;
    }

    void anotherMachineThatAnswersIsAnAlarm()
    {
        QFETCH(QString, address);
        QFETCH(bool, isFirst);
        const QString code = u"address-conflict"_s;
        const QString other = u"addr add %1 dev eth0 %2"_s.arg(
            address, address.contains(u':') ? u"nodad"_s : QString());
        if (isFirst)
            QVERIFY(m_network->ip(1, other.trimmed()));
        Machine machine(m_network->name(0), settings({address}));
        QCOMPARE(machine.start(), QString()); // All the same
        if (!isFirst) {
            // It asks for a third machine from there, which all of the link hear.
            QVERIFY(m_network->ip(1, other.trimmed()));
            const QString third = m_network->address(2);
            QVERIFY(m_network->ip(1, u"route add %1/32 dev eth0 src %2"_s.arg(third, kV4)));
            QVERIFY(m_network->ip(1, u"neigh flush all"_s) && m_network->speak(1, third));
        }
        QTRY_VERIFY_WITH_TIMEOUT(!machine.alarms.value(code).isEmpty(), kWait);
        QVERIFY2(machine.alarms[code].contains(QString::fromLatin1(m_network->mac(1))),
            qPrintable(machine.alarms[code]));
        QVERIFY2(machine.alarms[code].contains(u"run 'ip address del %1 dev eth0'"_s.arg(address)),
            qPrintable(machine.alarms[code]));
        QVERIFY(m_network->ip(1, u"addr del %1 dev eth0"_s.arg(address)));
        QTRY_VERIFY_WITH_TIMEOUT(machine.alarms.value(code).isEmpty(), kWait);
        QVERIFY(machine.doubts.isEmpty());
    }

    /// The successor's announcements wait in the socket until the suspension ends.
    void doesNotDefendTheAddressAfterAKilledSuspension()
    {
        Machine former(m_network->name(0), settings({kV4 + u"/24"_s}));
        Machine successor(m_network->name(1), settings({kV4 + u"/24"_s}));
        QCOMPARE(former.start(), QString());
        former.run([&] {
            QVERIFY(former.driver->suspend().isOk);
            QCOMPARE(successor.start(), QString());
            former.driver->killNow();
        });
        // Each check passes through the event loop of its driver, which reads the socket.
        QVERIFY(!former.check().isEmpty());
        QCOMPARE(successor.check(), QString());
        QCoreApplication::processEvents();
        QCOMPARE(former.alarms.value(u"address-conflict"_s), QString());
        QCOMPARE(successor.alarms.value(u"address-conflict"_s), QString());
    }

    /// Each packet socket would add 10 ms to a fence.
    void theDriversOfAMachineShareTheirSockets()
    {
        const QString code = u"address-conflict"_s;
        Machine machine(m_network->name(0), settings({kV4 + u"/24"_s}));
        std::vector<std::unique_ptr<Driver>> others;
        const auto destroyOthers = qScopeGuard([&] { machine.run([&] { others.clear(); }); });
        machine.run([&] {
            for (int i = 0; i < 255; ++i) {
                DriverConfig config = machine.driver->config();
                config.name = u"other%1"_s.arg(i);
                config.own = Settings(settings({u"192.168.7.%1/32"_s.arg(i)}));
                others.push_back(vipType()->make(config, {}));
                others.back()->start({}, [](const Outcome &) {});
            }
        });
        QVERIFY(m_network->ip(1, u"addr add %1/24 dev eth0"_s.arg(kV4)));
        QCOMPARE(machine.start(), QString());
        QCOMPARE(addresses(0).count("192.168.7."), 255);
        const auto sockets
            = outputOf(u"ip netns exec %1 cat /proc/net/packet"_s.arg(m_network->name(0)));
        QCOMPARE(sockets.value_or(QByteArray()).count('\n'), 2); // With the heading.
        QTRY_VERIFY_WITH_TIMEOUT(!machine.alarms.value(code).isEmpty(), kWait);
        QVERIFY(m_network->ip(1, u"addr del %1/24 dev eth0"_s.arg(kV4)));

        // The sockets outlive the driver that has opened them.
        machine.run([&] { others.clear(); });
        QVERIFY(m_network->ip(0, u"addr del %1/24 dev eth0"_s.arg(kV4)));
        QTRY_VERIFY_WITH_TIMEOUT(m_network->hasAddress(0, kV4), kWait);
    }

    /// Two interfaces on one link: Linux answers for each address on both.
    void thisMachineIsNoOther()
    {
        QVERIFY(m_network->ip(0, u"link add link eth0 name vip0 type macvlan mode bridge"_s));
        QVERIFY(m_network->ip(0, u"link set vip0 up"_s));
        QVERIFY(m_network->ip(0, u"addr add 10.99.1.50/24 dev vip0"_s));
        Machine machine(m_network->name(0), settings({kV4 + u"/24"_s}));
        Machine judge(m_network->name(0), settings({u"10.99.1.51/24"_s}, u"vip0"_s));
        QCOMPARE(machine.start(), QString());
        QCOMPARE(judge.start(), QString());
        QVERIFY(m_network->speak(2, kV4));
        QTRY_VERIFY_WITH_TIMEOUT(!m_network->neighbour(2, kV4).isEmpty(), kWait);
        QVERIFY(m_network->ip(0, u"link del vip0"_s));
        QVERIFY(machine.alarms.isEmpty() && judge.alarms.isEmpty());
    }

    void theFencePlanAloneTakesItAway()
    {
        // The first of its subnet, which others would go with.
        makePair();
        const VipSettings own = settings({u"10.98.0.100/24"_s, u"fd00:98::100/64"_s}, u"vip0"_s);
        Machine machine(m_network->name(0), own);
        QCOMPARE(machine.start(), QString());
        // Without a pause, the driver would remove its address and add it behind the new one.
        machine.run([&] { machine.driver->setPaused(true); });
        QVERIFY(m_network->ip(0, u"addr add 10.98.0.1/24 dev vip0"_s));
        QCOMPARE(machine.check(), QString());
        QVERIFY(addresses(0).contains("10.98.0.1/24 scope global secondary"));
        QVERIFY(addresses(0).contains("10.98.0.100") && addresses(0).contains("fd00:98::100"));
        machine.fenceByPlan();
        QVERIFY(!addresses(0).contains("10.98.0.100") && !addresses(0).contains("fd00:98::100"));
        QVERIFY(addresses(0).contains("10.98.0.1/24"));
    }

    void aTrackedInterfaceCountsAfterTheToleratedStall()
    {
        makePair();
        VipSettings own = settings({kV4 + u"/24"_s});
        own.trackedInterfaces = QStringList{u"lo"_s, u"vip0"_s};
        Machine machine(m_network->name(0), own);
        const auto startTolerating = [&machine](Duration tolerance) {
            Activation activation;
            activation.outageTolerance = tolerance;
            return machine.act([&](Driver &it, auto done) { it.start(activation, done); });
        };
        QCOMPARE(startTolerating(1h), QString());
        QVERIFY(m_network->ip(0, u"link set vip1 down"_s));
        QCOMPARE(machine.check(), QString());
        QVERIFY(m_network->ip(0, u"link set vip1 up"_s));
        QCOMPARE(machine.stop(), QString());
        QCoreApplication::processEvents();
        QVERIFY(machine.doubts.isEmpty());

        QCOMPARE(startTolerating(50ms), QString());
        QVERIFY(m_network->ip(0, u"link set vip1 down"_s));
        const QString why = u"track_interface: interface vip0 has no carrier"_s;
        QTRY_VERIFY_WITH_TIMEOUT(machine.doubts.value(0).startsWith(why), kWait);
        QVERIFY(machine.check().startsWith(why));
        QCOMPARE(machine.stop(), QString());
        QVERIFY(machine.start().startsWith(why));
        QList<Finding> found;
        machine.run([&] { found = vipType()->examine(machine.driver->config(), {}); });
        QVERIFY(
            found.constFirst().health == Health::Fault && found.constFirst().what.contains(why));
    }

    void manyAddressesComeAndGo_data()
    {
        QTest::addColumn<QString>("pattern");
        QTest::newRow("IPv4") << u"10.95.1.%1/16"_s;
        QTest::newRow("IPv6") << u"fd00:95::1:%1/64"_s;
    }

    void manyAddressesComeAndGo()
    {
        QFETCH(QString, pattern);
        QStringList all;
        for (int i = 0; i < 256; ++i)
            all += pattern.arg(i);
        const auto count
            = [&] { return addresses(0).count(pattern.section(u'%', 0, 0).toLatin1()); };
        const bool isV4 = !pattern.contains(u':');
        if (isV4) // The packet filter must reach from the first address to its end.
            QVERIFY(m_network->ip(1, u"addr add %1 dev eth0"_s.arg(all.constFirst())));
        Machine machine(m_network->name(0), settings(all));
        QCOMPARE(machine.start(), QString());
        QCOMPARE(count(), 256);
        if (isV4) {
            QTRY_VERIFY_WITH_TIMEOUT(!machine.alarms.isEmpty(), kWait);
            QVERIFY(m_network->ip(1, u"addr del %1 dev eth0"_s.arg(all.constFirst())));
        }
        QCOMPARE(machine.check(), QString());
        QCOMPARE(machine.stop(), QString());
        QCOMPARE(count(), 0);
        QVERIFY(machine.check().endsWith(u", and 240 more"));
        QCOMPARE(machine.start(), QString());
        machine.fenceByPlan();
        QCOMPARE(count(), 0);
    }

    void aRouterWithARateLimitLearnsAllAddresses()
    {
        const QString onRouter = u"ip netns exec %1 "_s.arg(m_network->name(2));
        QStringList all;
        for (int i = 150; i < 180; ++i) {
            all += u"10.99.1.%1/24"_s.arg(i);
            QVERIFY(m_network->ip(2,
                u"neigh replace 10.99.1.%1 lladdr 02:00:00:00:00:77 dev eth0 nud stale"_s.arg(i)));
        }
        const auto unlimit
            = qScopeGuard([&] { QVERIFY(outputOf(onRouter + u"nft delete table arp t"_s)); });
        QVERIFY(outputOf(onRouter
            + u"nft \"table arp t { chain c { type filter hook input priority 0; "
              u"limit rate over 100/second burst 10 packets drop; }; }\""_s));
        Machine first(m_network->name(0), settings(all.first(15)));
        Machine second(m_network->name(0), settings(all.last(15)));
        QCOMPARE(first.start() + second.start(), QString());
        QTRY_COMPARE_WITH_TIMEOUT(
            outputOf(onRouter + u"ip neigh"_s).value().count("02:00:00:00:00:77"), 0, kWait);
    }

    void anOnlyAddressIsTakenOverWithoutARemoval()
    {
        makePair();
        QVERIFY(m_network->ip(0, u"addr add 10.98.0.100/24 dev vip0"_s));
        QVERIFY(m_network->ip(0, u"route add 10.96.0.0/16 via 10.98.0.1"_s));
        VipSettings own = settings({u"10.98.0.100/24"_s}, u"vip0"_s);
        QVERIFY(Machine(m_network->name(0), own).start().contains(u"`only_address: true`"));
        own.mayBeOnlyAddress = true;
        Machine machine(m_network->name(0), own);
        QCOMPARE(machine.start(), QString());
        QCOMPARE(sourceTo(u"10.96.0.1"_s), u"10.98.0.100"_s); // A removal would take this route.
        QCOMPARE(machine.stop(), QString());
        QVERIFY(!addresses(0).contains("10.98.0.100"));

        // As from DHCP.
        machine.run([&] { machine.driver->setPaused(true); });
        QVERIFY(m_network->ip(
            0, u"addr add 10.98.0.100/24 dev vip0 valid_lft 600 preferred_lft 600"_s));
        QVERIFY(machine.stop().contains(u"this machine's own"));
        QVERIFY(machine.start().contains(u"this machine's own"));
        QVERIFY(addresses(0).contains("10.98.0.100"));
        QVERIFY(m_network->ip(0, u"link del vip0"_s));
    }

    void aReloadTouchesOnlyWhatHasChanged()
    {
        const QString dropped = u"10.99.1.101"_s;
        const QString added = u"fd00:99::102"_s;
        VipSettings own = settings({kV4 + u"/24"_s, kV6 + u"/64"_s, dropped + u"/24"_s});
        own.routes = {{u"10.97.0.0/16"_s, u"10.99.1.3"_s}, {u"10.96.0.0/16"_s, u"10.99.1.3"_s}};
        Machine machine(m_network->name(0), own);
        QCOMPARE(machine.start(), QString());
        std::unique_ptr<RouteSocket> news;
        machine.run([&] {
            news = std::make_unique<RouteSocket>(
                RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR | RTMGRP_IPV4_ROUTE);
        });
        const auto removals = [&news] {
            int count = 0;
            while (const std::optional<RouteReply> one = news->next())
                count += int(one->type() == RTM_DELADDR
                    || (one->type() == RTM_DELROUTE
                        && one->body<rtmsg>().rtm_table == RT_TABLE_MAIN));
            return count;
        };
        own.isProbed = false;
        own.trackedInterfaces = QStringList{u"lo"_s};
        machine.reload(own);
        QCOMPARE(removals(), 0);

        own.addresses.back().address = added + u"/64"_s;
        own.routes.back().to = u"10.94.0.0/16"_s;
        machine.reload(own);
        QCOMPARE(removals(), 2);
        QVERIFY(!m_network->hasAddress(0, dropped) && m_network->hasAddress(0, added));
        QVERIFY(setUp().contains("10.94.0.0") && !setUp().contains("10.96.0.0"));
        QCOMPARE(machine.check(), QString());

        // The first address is the source of the routes.
        own.addresses.insert(own.addresses.begin(), {dropped + u"/24"_s, own.interface});
        machine.reload(own);
        QCOMPARE(sourceTo(u"10.97.0.1"_s), dropped);
        QCOMPARE(machine.stop(), QString());
        QCOMPARE(setUp(), QByteArray());
        QVERIFY(machine.doubts.isEmpty());

        // A follower watches the new addresses.
        machine.reload(settings({u"10.99.1.103/24"_s}));
        QVERIFY(m_network->ip(0, u"addr add 10.99.1.103/24 dev eth0"_s));
        QTRY_VERIFY_WITH_TIMEOUT(!m_network->hasAddress(0, u"10.99.1.103"_s), kWait);
    }

    /// G1: the guard knows an address until it is removed.
    void anAddressThatAReloadCannotRemoveStaysInThePlan()
    {
        Machine machine(m_network->name(0), settings({kV4 + u"/24"_s, kV6 + u"/64"_s}));
        QCOMPARE(machine.start(), QString());
        machine.giveUp(CAP_NET_ADMIN);
        machine.reload(settings({kV4 + u"/24"_s}));
        QTRY_VERIFY_WITH_TIMEOUT(machine.doubts.value(0).contains(kV6), kWait);
        QVERIFY(machine.check().contains(kV6));
        guard::FencePlan plan;
        machine.run([&] { QVERIFY(machine.driver->addFence(plan, {})); });
        QCOMPARE(plan.steps().size(), std::size_t(2));
        QCOMPARE(Machine(m_network->name(0), settings({kV4 + u"/24"_s, kV6 + u"/64"_s})).stop(),
            QString());
    }

    void aReloadLeavesTheMachinesOwnAddressAlone()
    {
        Machine machine(m_network->name(0), settings({kV4 + u"/24"_s}));
        QCOMPARE(machine.start(), QString());
        machine.reload(settings({kV4 + u"/24"_s, m_network->address(0) + u"/24"_s}));
        QVERIFY(machine.check().contains(u"this machine's own"));
        QCOMPARE(machine.stop(), QString());
        QVERIFY(machine.start().contains(u"this machine's own"));
        QVERIFY(m_network->hasAddress(0, m_network->address(0)) && !m_network->hasAddress(0, kV4));
    }

    void aPreviousRunIsTakenOver()
    {
        const VipSettings own = settings({kV4 + u"/24"_s, kV6 + u"/64"_s});
        {
            Machine dead(m_network->name(0), own);
            QCOMPARE(dead.start(), QString());
            dead.run([&] { dead.driver->leaveRunning(); });
        }
        QVERIFY(m_network->hasAddress(0, kV4) && m_network->hasAddress(0, kV6));
        VipSettings changed = own;
        changed.label = u"eth0:web"_s;
        {
            Machine machine(m_network->name(0), changed);
            QCOMPARE(machine.start(), QString());
            QCOMPARE(addresses(0).count(kV4.toLatin1()), 1);
            QVERIFY(addresses(0).contains("eth0:web"));
            machine.run([&] { machine.driver->leaveRunning(); });
        }

        Machine follower(m_network->name(0), own);
        QCOMPARE(follower.act([](Driver &it, auto done) { it.sweep(1s, done); }), QString());
        QVERIFY(!m_network->hasAddress(0, kV4) && !m_network->hasAddress(0, kV6));
    }

    void withoutAnInterfaceTheSubnetDecides()
    {
        for (const QString &length : {u"/24"_s, u"/32"_s}) {
            Machine machine(m_network->name(0), settings({kV4 + length}, {}));
            QCOMPARE(machine.start(), QString());
            QVERIFY(m_network->hasAddress(0, kV4));
            machine.fenceByPlan();
            QVERIFY(!m_network->hasAddress(0, kV4));
        }

        QVERIFY(m_network->ip(0, u"addr add 10.98.0.1/24 dev lo"_s));
        Machine elsewhere(m_network->name(0), settings({u"10.98.0.100/24"_s}, {}));
        QVERIFY(elsewhere.start().startsWith(u"no interface has an address"));
        QCOMPARE(elsewhere.stop(), QString());
        QVERIFY(m_network->ip(0, u"addr del 10.98.0.1/24 dev lo"_s));

        QVERIFY(m_network->ip(0, u"link add spare0 type veth peer name spare1"_s));
        QVERIFY(m_network->ip(0, u"addr add 10.98.9.1/16 dev spare0"_s));
        QVERIFY(elsewhere.start().startsWith(u"no interface has an address"));
        QCOMPARE(elsewhere.stop(), QString());
        // Docker's macvlan adds a single address, and kube-proxy's interface has no ARP.
        for (const auto &[address, arp] :
            {std::pair(u"10.99.1.77/32"_s, u"on"_s), {u"10.99.1.78/24"_s, u"off"_s}}) {
            QVERIFY(m_network->ip(0, u"addr add %1 dev spare0"_s.arg(address)));
            QVERIFY(m_network->ip(0, u"link set spare0 up arp "_s + arp));
            Machine machine(m_network->name(0), settings({kV4 + u"/24"_s}, {}));
            QCOMPARE(machine.start(), QString());
            QVERIFY(m_network->hasAddress(0, kV4));
            QCOMPARE(machine.stop(), QString());
        }
        QVERIFY(m_network->ip(0, u"link set spare0 down arp on"_s));
        Machine besideAnUnusedOne(m_network->name(0), settings({kV4 + u"/24"_s}, {}));
        QCOMPARE(besideAnUnusedOne.start(), QString());
        QCOMPARE(besideAnUnusedOne.stop(), QString());
        QVERIFY(m_network->ip(0, u"link set spare0 up"_s));
        Machine undecided(m_network->name(0), settings({kV4 + u"/24"_s}, {}));
        QVERIFY(undecided.start().endsWith(u"eth0, spare0"));
        QVERIFY(m_network->ip(0, u"link del spare0"_s));
        QCOMPARE(undecided.start(), QString());
        QCOMPARE(undecided.stop(), QString());
        QVERIFY(!m_network->hasAddress(0, kV4));
    }

    void thePlanHoldsMoreChosenInterfacesThanItHasSteps()
    {
        std::vector<DriverConfig> configs;
        for (std::size_t i = 0; i <= guard::FencePlan::kMaxSteps; ++i) {
            QVERIFY(m_network->ip(0, u"link add many%1 group 7 type bridge"_s.arg(i)));
            QVERIFY(m_network->ip(0, u"addr add 10.90.%1.1/24 dev many%1"_s.arg(i)));
            DriverConfig &config = configs.emplace_back();
            config.name = u"vip%1"_s.arg(i);
            config.type = vipType();
            config.own = Settings(settings({u"10.90.%1.100/24"_s.arg(i)}, {}));
        }
        Machine machine(m_network->name(0), settings({kV4 + u"/24"_s}));
        bool fits = false;
        machine.run([&] {
            std::vector<std::unique_ptr<Driver>> drivers;
            fits = fencePlanOf(configs, {}, {}, [&drivers](const DriverConfig &config) {
                return drivers.emplace_back(config.type->make(config, {})).get();
            }).has_value();
        });
        QVERIFY(m_network->ip(0, u"link del group 7"_s));
        QVERIFY(fits);
    }

    void aStrayAddressIsRemovedFromASubnetThatAppearsLate()
    {
        const QString address = u"10.98.0.100"_s;
        Machine follower(m_network->name(0), settings({address + u"/24"_s}, {}));
        QCOMPARE(follower.act([](Driver &it, auto done) { it.sweep(1s, done); }), QString());
        QVERIFY(m_network->ip(0, u"addr add 10.98.0.1/24 dev eth0"_s));
        QVERIFY(m_network->ip(0, u"addr add %1/24 dev eth0"_s.arg(address)));
        QTRY_COMPARE_WITH_TIMEOUT(follower.intruders.size(), 1, kWait);
        QVERIFY(!m_network->hasAddress(0, address));
        QVERIFY(m_network->ip(0, u"addr del 10.98.0.1/24 dev eth0"_s));
    }

    void theMachinesOwnAddressIsLeftAlone()
    {
        Machine machine(m_network->name(0), settings({m_network->address(0) + u"/24"_s}));
        const QString why = u"10.99.1.1 is this machine's own, fixed address on eth0"_s;
        QVERIFY(machine.act([](Driver &it, auto done) { it.sweep(1s, done); }).contains(why));
        QVERIFY(machine.stop().contains(why));
        QVERIFY(machine.start().contains(why));
        machine.run([&] { machine.driver->killNow(); });
        QCOMPARE(machine.stop(), QString()); // Of that start
        QVERIFY(m_network->hasAddress(0, m_network->address(0)));
        // Another one beside it was added by hand, and is to move.
        QVERIFY(m_network->ip(0, u"addr add %1/24 dev eth0"_s.arg(kV4)));
        Machine other(m_network->name(0), settings({kV4 + u"/24"_s}));
        QCOMPARE(other.stop(), QString());
        QVERIFY(!m_network->hasAddress(0, kV4));
    }

    void connectionsLeaveFromItOrNot()
    {
        VipSettings own = settings({kV4 + u"/24"_s, kV6 + u"/64"_s});
        own.routes = {{u"10.97.0.0/16"_s, u"10.99.1.3"_s}, {u"fd00:97::/64"_s, u"fd00:99::3"_s}};
        {
            Machine machine(m_network->name(0), own);
            QCOMPARE(machine.start(), QString());
            QCOMPARE(sourceTo(u"10.97.0.1"_s), kV4);
            QCOMPARE(sourceTo(u"fd00:97::1"_s), kV6);
            QCOMPARE(sourceTo(u"10.99.1.3"_s), m_network->address(0));
            QCOMPARE(machine.stop(), QString());
            for (const char *version : {"-4", "-6"})
                QVERIFY(!outputOf(
                    u"ip -n %1 %2 route"_s.arg(m_network->name(0), QString::fromLatin1(version)))
                             ->contains("97"));
        }
        own.routes.clear();
        own.isSource = false;
        Machine machine(m_network->name(0), own);
        QCOMPARE(machine.start(), QString());
        QCOMPARE(sourceTo(u"10.99.1.3"_s), m_network->address(0));
        QCOMPARE(sourceTo(u"fd00:99::3"_s), u"fd00:99::1"_s);
        const auto isOwnAddressFirst = [this] {
            const QByteArray listed = addresses(0);
            return listed.indexOf(kV4.toLatin1()) > listed.indexOf("10.99.1.1/24");
        };
        QVERIFY(isOwnAddressFirst());
        // Even when the machine's own address came after it.
        QVERIFY(m_network->ip(0, u"addr del 10.99.1.1/24 dev eth0"_s));
        QVERIFY(m_network->ip(0, u"addr add 10.99.1.1/24 dev eth0"_s));
        QCOMPARE(sourceTo(u"10.99.1.3"_s), m_network->address(0));
        QTRY_VERIFY_WITH_TIMEOUT(isOwnAddressFirst(), kWait);
        QVERIFY(m_network->ip(2, u"neigh flush all"_s));
        QVERIFY(m_network->speak(2, kV4));
        QTRY_COMPARE_WITH_TIMEOUT(m_network->neighbour(2, kV4), m_network->mac(0), kWait);
    }

    void anAddressOfTheLoopbackIsNoSourceForOtherInterfaces()
    {
        VipSettings own = settings({u"10.66.0.1/32"_s}, u"lo"_s);
        own.isSource = false;
        Machine machine(m_network->name(0), own);
        QCOMPARE(machine.start(), QString());
        QVERIFY(m_network->ip(0, u"link add bare0 up type bridge"_s));
        QVERIFY(m_network->ip(0, u"route add 10.67.0.0/16 dev bare0"_s));
        const QString source = sourceTo(u"10.67.0.1"_s);
        QVERIFY(m_network->ip(0, u"link del bare0"_s));
        QCOMPARE(source, m_network->address(0));
    }

    void failuresSayWhy()
    {
        Machine nowhere(m_network->name(0), settings({kV4 + u"/24"_s}, u"eth7"_s));
        QVERIFY(nowhere.start().startsWith(u"there is no interface eth7: it was removed or "
                                           u"renamed, or the name is wrong; existing "
                                           "interfaces: lo, eth0"_s));
        QCOMPARE(nowhere.stop(), QString());

        VipSettings astray = settings({kV4 + u"/24"_s});
        astray.routes = {{u"10.97.0.0/16"_s, u"10.96.0.1"_s}};
        Machine lost(m_network->name(0), astray);
        QCOMPARE(lost.start(),
            u"the route to 10.97.0.0/16 over eth0 cannot be set: Nexthop has invalid gateway"_s);
        QCOMPARE(lost.stop(), QString());
        QVERIFY(!m_network->hasAddress(0, kV4));

        QVERIFY(outputOf(u"ip netns exec %1 sysctl -w net.ipv6.conf.eth0.disable_ipv6=1"_s.arg(
            m_network->name(1))));
        Machine old(m_network->name(1), settings({kV6 + u"/64"_s}));
        const QString why = old.start();
        QVERIFY2(why.contains(u"IPv6 is disabled"_s), qPrintable(why));

        Machine mute(m_network->name(0), settings({kV4 + u"/24"_s}));
        mute.giveUp(CAP_NET_RAW);
        QVERIFY(mute.start().contains(u"needs CAP_NET_RAW"_s));
        Machine weak(m_network->name(0), settings({kV4 + u"/24"_s}));
        weak.giveUp(CAP_NET_ADMIN);
        QVERIFY(weak.start().contains(u"needs CAP_NET_ADMIN"_s));
        QVERIFY(!m_network->hasAddress(0, kV4));
        QCOMPARE(weak.stop(), QString());
    }

private:
    /// From which address machine 0 speaks to @p to.
    [[nodiscard]] QString sourceTo(const QString &to) const
    {
        const auto route = outputOf(u"ip -n %1 route get %2"_s.arg(m_network->name(0), to));
        const QList<QByteArray> words = route.value_or(QByteArray()).simplified().split(' ');
        return QString::fromLatin1(words.value(words.indexOf("src") + 1));
    }
    /// vip0 and vip1 on machine 0, joined by a cable.
    void makePair() const
    {
        for (const QString &name : {u"vip0"_s, u"vip1"_s, u"vip2"_s})
            [[maybe_unused]] const bool wasThere = m_network->ip(0, u"link del "_s + name);
        QVERIFY(m_network->ip(0, u"link add name vip0 type veth peer name vip1"_s));
        QVERIFY(m_network->ip(0, u"link set vip0 up"_s) && m_network->ip(0, u"link set vip1 up"_s));
    }
    [[nodiscard]] QByteArray addresses(int i) const
    {
        return outputOf(u"ip -n %1 -o addr show"_s.arg(m_network->name(i))).value_or(QByteArray());
    }

    /// Addresses and routes of clustd on machine 0, a line each.
    [[nodiscard]] QByteArray setUp() const
    {
        QByteArray result;
        for (const QByteArray &line : addresses(0).split('\n')) {
            if (line.contains(kV4.toLatin1() + '/') || line.contains(kV6.toLatin1() + '/'))
                result += line.simplified() + '\n';
        }
        for (const char *version : {"-4", "-6"})
            result += outputOf(u"ip -n %1 %2 route show proto 99"_s.arg(
                                   m_network->name(0), QLatin1StringView(version)))
                          .value_or("?\n");
        return result;
    }

    std::unique_ptr<TestNetwork> m_network;
};

QTEST_GUILESS_MAIN(TestVipDriver)
#include "tst_vip_driver.moc"
