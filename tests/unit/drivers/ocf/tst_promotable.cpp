// Is an agent that can be promoted started on every machine, promoted on the master alone, and
// never told two things at once?

#include "drivers/chain/machine_drivers.h"
#include "drivers/driver_factory.h"
#include "support/heard.h"
#include "support/ocf_agents.h"
#include "unit/drivers/driver_by_hand.h"

#include <QDir>
#include <QFile>
#include <QFileInfo>
#include <QSignalSpy>
#include <QTest>

#include <csignal>

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace clustd::drivers {

class TestPromotable : public QObject
{
    Q_OBJECT

private:
    /// Writes down what it is told, and 'overlap' where it is told two things at once. It leaves a
    /// process, and refuses to be stopped while it is promoted.
    static inline const QByteArray kAgent = R"(#!/bin/sh
if [ "$1" = meta-data ]; then cat <<'END'
<resource-agent name="pair" version="1.0"><version>1.1</version>
<longdesc lang="en">A pair.</longdesc><shortdesc lang="en">a pair</shortdesc>
<parameters><parameter name="size"><content type="string"/></parameter></parameters>
<actions><action name="start" timeout="10s"/><action name="stop" timeout="10s"/>
<action name="promote" timeout="20s"/><action name="demote" timeout="30s"/>
<action name="monitor" timeout="10s" interval="1s"/></actions>
</resource-agent>
END
exit 0; fi
cd DIR
read other 2>/dev/null < agent && kill -0 $other 2>/dev/null && echo "overlap $1" >> told
echo $$ > agent
role=$(cat role 2>/dev/null); pid=$(cat pid 2>/dev/null)
is_up() { [ -n "$pid" ] && kill -0 $pid 2>/dev/null; }
case $1 in
monitor)
    echo >> monitored
    [ -e slow ] && sleep 0.05
    is_up || exit 7
    [ "$role" = promoted ] && exit 8
    exit 0;;
esac
echo $1 >> told
while [ -e "hang-$1" ]; do sleep 0.01; done
[ -e "fail-$1" ] && exit 1
case $1 in
start) sleep 1000 >/dev/null 2>&1 & echo $! > pid; echo started > role;;
promote) is_up && echo promoted > role;;
demote) is_up && echo started > role;;
stop) is_up && [ "$role" = promoted ] && exit 8; is_up && kill $pid; rm -f pid role; :;;
esac
)";

    struct Machine
    {
        DriverByHand f;
        SystemClock clock;
        std::unique_ptr<MachineDrivers> drivers;
        QStringList unhealthy;

        Machine()
        {
            const QString folder = f.folder.filePath(u"ocf/resource.d/test"_s);
            QDir().mkpath(folder);
            QFile agent(folder + u"/pair"_s);
            if (agent.open(QIODevice::WriteOnly))
                agent.write(QByteArray(kAgent).replace("DIR", f.folder.path().toUtf8()));
            agent.setPermissions(QFile::ReadOwner | QFile::WriteOwner | QFile::ExeOwner);
            agent.close();
            qputenv("OCF_ROOT", f.folder.filePath(u"ocf"_s).toUtf8());
            begin(config());
        }
        /// The drivers of a file with agent "pair", and @p more of its keys.
        std::vector<DriverConfig> config(const QByteArray &more = {})
        {
            return read("{name: db, type: ocf, agent: 'ocf:test:pair', promotable: true, "
                        "check_interval: 20ms, retries: 0"
                + more + "}");
        }
        std::vector<DriverConfig> read(const QByteArray &yaml)
        {
            const config::Loaded loaded = f.read(yaml);
            if (!loaded.config)
                qCritical().noquote() << loaded.faultText();
            return loaded.config ? loaded.config->drivers : std::vector<DriverConfig>();
        }
        [[nodiscard]] ProcessScope scope() const
        {
            return {u"test"_s, u"n1"_s, f.folder.path(), false, {}};
        }
        void begin(const std::vector<DriverConfig> &file)
        {
            drivers = std::make_unique<MachineDrivers>(makeDrivers(file, scope()), clock);
            connect(drivers.get(), &MachineDrivers::fencePlanChanged, drivers.get(),
                [this](Term, const guard::FencePlan &, quint64 number) {
                    drivers->notePlanHeld(number);
                });
            connect(drivers.get(), &MachineDrivers::said, drivers.get(), [this](const News &news) {
                if (const auto *failed = newsOf<DriverFailed>(news))
                    unhealthy += QString::fromStdString(failed->why);
            });
            drivers->cleanUp();
        }
        [[nodiscard]] QString state() const
        {
            const std::vector<control::DriverRow> states = drivers->rows();
            return states.size() == 1 ? states.front().state : u"%1 rows"_s.arg(states.size());
        }
        void activate(std::uint64_t token)
        {
            Activation activation = f.activation;
            activation.token = Term{token};
            drivers->activate(activation);
        }
        [[nodiscard]] QString read(const QString &name) const
        {
            QFile file(f.folder.filePath(name));
            return file.open(QIODevice::ReadOnly) ? QString::fromUtf8(file.readAll()).trimmed()
                                                  : QString();
        }
        /// What the agent was told since the last time.
        QStringList told()
        {
            const QStringList all = read(u"told"_s).split(u'\n', Qt::SkipEmptyParts);
            const QStringList fresh = all.mid(m_read);
            m_read = all.size();
            return fresh;
        }
        /// Waits until so many monitors have begun from now on.
        void awaitMonitors(qsizetype count) const
        {
            const auto begun
                = [this] { return QFileInfo(f.folder.filePath(u"monitored"_s)).size(); };
            const qint64 before = begun();
            QTRY_VERIFY(begun() >= before + count);
        }
        void say(const QString &name) const
        {
            QFile file(f.folder.filePath(name));
            QVERIFY(file.open(QIODevice::WriteOnly));
        }
        void shutdown()
        {
            QSignalSpy ended(drivers.get(), &MachineDrivers::shutDown);
            drivers->shutdown();
            QTRY_VERIFY(!ended.isEmpty());
        }

    private:
        qsizetype m_read = 0;
    };

private Q_SLOTS:
    void isPromotedWithTheRoleAlone()
    {
        Machine m;
        QTRY_COMPARE(m.state(), u"started"_s);
        QCOMPARE(m.told(), (QStringList{u"stop"_s, u"start"_s}));
        test::Heard<ServiceStarted> started(m.drivers.get());
        m.activate(7);
        QTRY_VERIFY(!started.isEmpty());
        QCOMPARE(m.state(), u"promoted"_s);
        QCOMPARE(m.told(), (QStringList{u"promote"_s}));
        test::Heard<ServiceEnded> stopped(m.drivers.get());
        m.drivers->stop(Term{7}, u"enough"_s);
        QTRY_VERIFY(!stopped.isEmpty());
        QCOMPARE(m.read(u"role"_s), u"started"_s);
        QTRY_COMPARE(m.state(), u"started"_s);
        QCOMPARE(m.told(), (QStringList{u"demote"_s}));
        // Its check goes on where it is.
        m.awaitMonitors(3);
        QCOMPARE(m.unhealthy, QStringList());
        m.shutdown();
        QCOMPARE(m.told(), (QStringList{u"stop"_s}));
    }

    void aMasterThatEndsLeavesNothing()
    {
        Machine m;
        m.activate(1);
        QTRY_COMPARE(m.state(), u"promoted"_s);
        (void)m.told();
        m.shutdown();
        QCOMPARE(m.told(), (QStringList{u"demote"_s, u"stop"_s}));
        QCOMPARE(m.read(u"role"_s), QString());
    }

    /// OCF asks for it, and agents rely on it.
    void isToldOneThingAtATime()
    {
        Machine m;
        m.say(u"slow"_s);
        for (std::uint64_t token = 1; token <= 10; ++token) {
            test::Heard<ServiceStarted> started(m.drivers.get());
            m.activate(token);
            QTRY_VERIFY(!started.isEmpty());
            m.awaitMonitors(1);
            test::Heard<ServiceEnded> stopped(m.drivers.get());
            m.drivers->stop(Term{token}, u"enough"_s);
            QTRY_VERIFY(!stopped.isEmpty());
            m.awaitMonitors(1);
        }
        m.shutdown();
        const QStringList told = m.told();
        QVERIFY2(!told.join(u' ').contains(u"overlap"), qPrintable(told.join(u", "_s)));
        QCOMPARE(told.count(u"promote"_s), 10);
        QCOMPARE(told.count(u"start"_s), 1);
    }

    void aRoleThatGoesAtOncePromotesNothing()
    {
        Machine m;
        m.say(u"hang-start"_s);
        QStringList told;
        QTRY_VERIFY((told += m.told()).contains(u"start"_s));
        m.activate(3);
        test::Heard<ServiceEnded> stopped(m.drivers.get());
        m.drivers->stop(Term{3}, u"enough"_s);
        QTRY_VERIFY(!stopped.isEmpty());
        QCOMPARE(m.state(), u"starting"_s);
        QVERIFY(QFile::remove(m.f.folder.filePath(u"hang-start"_s)));
        QTRY_COMPARE(m.state(), u"started"_s);
        QCOMPARE(m.told(), QStringList());
        m.shutdown();
    }

    void aFenceDemotes()
    {
        Machine m;
        m.activate(1);
        QTRY_COMPARE(m.state(), u"promoted"_s);
        const QString pid = m.read(u"pid"_s);
        (void)m.told();
        test::Heard<ServiceEnded> stopped(m.drivers.get());
        m.drivers->fence(Term{1}, u"lease lost"_s, 20s);
        QTRY_VERIFY(!stopped.isEmpty());
        QCOMPARE(m.told(), (QStringList{u"demote"_s}));
        QTRY_COMPARE(m.state(), u"started"_s);
        QCOMPARE(m.read(u"pid"_s), pid);
        m.shutdown();
    }

    void whatCannotBeDemotedIsKilled_data()
    {
        QTest::addColumn<QString>("how");
        QTest::newRow("it fails") << u"fail-demote"_s;
        QTest::newRow("it hangs") << u"hang-demote"_s;
    }
    void whatCannotBeDemotedIsKilled()
    {
        QFETCH(QString, how);
        Machine m;
        m.activate(1);
        QTRY_COMPARE(m.state(), u"promoted"_s);
        const pid_t pid = m.read(u"pid"_s).toInt();
        QVERIFY(pid > 0 && ::kill(pid, 0) == 0);
        (void)m.told();
        m.say(how);
        test::Heard<ServiceEnded> stopped(m.drivers.get());
        m.drivers->fence(Term{1}, u"lease lost"_s, 2s);
        QTRY_VERIFY(!stopped.isEmpty());
        QVERIFY(::kill(pid, 0) != 0);
        // It comes back unpromoted.
        QVERIFY(QFile::remove(m.f.folder.filePath(how)));
        QTRY_COMPARE(m.state(), u"started"_s);
        QVERIFY(m.read(u"pid"_s).toInt() != pid);
        QCOMPARE(m.read(u"role"_s), u"started"_s);
        m.shutdown();
    }

    void itsDeathIsNoticed()
    {
        Machine m;
        m.activate(1);
        QTRY_COMPARE(m.state(), u"promoted"_s);
        (void)m.told();
        const pid_t pid = m.read(u"pid"_s).toInt();
        QVERIFY(pid > 0 && ::kill(pid, SIGKILL) == 0);
        QTRY_VERIFY(!m.unhealthy.isEmpty());
        QVERIFY2(m.unhealthy[0].contains(u"(not running)"), qPrintable(m.unhealthy[0]));
        // As the rules for a failing service have it.
        m.drivers->restart({u"db"_s}, u"once more"_s);
        QTRY_COMPARE(m.state(), u"promoted"_s);
        QTRY_COMPARE(m.read(u"role"_s), u"promoted"_s);
        QCOMPARE(m.told(), (QStringList{u"stop"_s, u"start"_s, u"promote"_s}));
        m.shutdown();
    }

    /// Whoever did it: two would be promoted.
    void isNeverPromotedWithoutTheRole()
    {
        Machine m;
        QTRY_COMPARE(m.state(), u"started"_s);
        (void)m.told();
        QFile role(m.f.folder.filePath(u"role"_s));
        QVERIFY(role.open(QIODevice::WriteOnly) && role.write("promoted\n") > 0);
        role.close();
        QTRY_VERIFY(!m.unhealthy.isEmpty());
        QVERIFY2(m.unhealthy[0].contains(u"(running, promoted)"), qPrintable(m.unhealthy[0]));
        m.drivers->restart({u"db"_s}, u"once more"_s);
        QStringList told;
        QTRY_COMPARE((told += m.told()), (QStringList{u"demote"_s, u"stop"_s, u"start"_s}));
        m.shutdown();
    }

    void aReloadRestartsItPromoted()
    {
        Machine m;
        m.activate(1);
        QTRY_COMPARE(m.state(), u"promoted"_s);
        (void)m.told();
        m.drivers->reconfigure(m.config(", parameters: {size: big}"), m.scope());
        QStringList told;
        QTRY_VERIFY((told += m.told()).contains(u"promote"_s));
        QCOMPARE(told, (QStringList{u"demote"_s, u"stop"_s, u"start"_s, u"promote"_s}));
        QTRY_COMPARE(m.state(), u"promoted"_s);
        m.shutdown();
    }

    /// The guard, where the daemon is dead: all that it had started is killed before.
    void theGuardLeavesNothingPromoted()
    {
        Machine m;
        m.f.config = m.config().front();
        m.f.scope = m.scope();
        m.activate(1);
        QTRY_COMPARE(m.state(), u"promoted"_s);
        m.drivers.reset();
        (void)m.told();
        QVERIFY(m.f.fenceAlone());
        QCOMPARE(m.told(), (QStringList{u"demote"_s, u"stop"_s}));
        QCOMPARE(m.read(u"role"_s), QString());
    }

    /// An agent of Debian's that has no process, refuses to stop while it is promoted, and tells
    /// Pacemaker of each step.
    void stateful()
    {
        if (!test::hasOcfAgents())
            QSKIP(test::kNoOcfAgents);
        qunsetenv("OCF_ROOT");
        DriverByHand hand;
        const QString state = hand.folder.filePath(u"stateful"_s);
        const QByteArray keys = "{name: s, type: ocf, agent: 'ocf:heartbeat:Stateful', promotable: "
                                "true, parameters: {state: '"
            + state.toUtf8() + "'}}";
        QCOMPARE(hand.make(keys), QString());
        const auto role = [&state] {
            QFile file(state);
            return file.open(QIODevice::ReadOnly) ? file.readAll().trimmed() : QByteArray();
        };
        const Activation asMaster = hand.activation;
        Activation elsewhere = asMaster;
        elsewhere.token = {};
        elsewhere.master = u"n2"_s;

        hand.activation = elsewhere;
        QCOMPARE(hand.start(), u"ok"_s);
        QCOMPARE(role(), "slave");
        QCOMPARE(hand.check(), u"ok"_s);
        hand.activation = asMaster;
        QCOMPARE(hand.check(), u"check exited with code 0 (running, not promoted)"_s);
        QCOMPARE(hand.start(), u"ok"_s);
        QCOMPARE(role(), "master");
        QCOMPARE(hand.check(), u"ok"_s);
        hand.activation.isRoleEnding = true;
        QCOMPARE(hand.stop(), u"ok"_s);
        QCOMPARE(role(), "slave");
        hand.activation = asMaster;
        QCOMPARE(hand.start(), u"ok"_s);
        QCOMPARE(hand.stop(), u"ok"_s);
        QVERIFY(!QFile::exists(state));
        // Where a score was told, nobody complains.
        QCOMPARE(hand.output, QStringList());

        QCOMPARE(hand.start(), u"ok"_s);
        QVERIFY(hand.fenceAlone());
        QVERIFY(!QFile::exists(state));
        // What a previous run left promoted.
        QFile left(state);
        QVERIFY(left.open(QIODevice::WriteOnly) && left.write("master\n") > 0);
        left.close();
        QCOMPARE(hand.make(keys), QString());
        hand.activation = {};
        QCOMPARE(hand.stop(), u"ok"_s);
        QVERIFY(!QFile::exists(state));
    }

    void isRefusedWhereItCannotWork_data()
    {
        QTest::addColumn<QByteArray>("keys");
        QTest::addColumn<QString>("said");
        QTest::newRow("no such actions")
            << QByteArray("agent: 'ocf:heartbeat:Dummy', promotable: true")
            << u"promotable: ocf:heartbeat:Dummy does not support promote and demote"_s;
        QTest::newRow("under Pacemaker alone")
            << QByteArray("agent: 'ocf:heartbeat:pgsql', promotable: true")
            << u"promotable: ocf:heartbeat:pgsql requires Pacemaker to be promoted"_s;
        QTest::newRow("not even unpromoted")
            << QByteArray("agent: 'ocf:heartbeat:galera'")
            << u"agent: ocf:heartbeat:galera requires Pacemaker, which"_s;
        QTest::newRow("somewhere else")
            << QByteArray("agent: 'ocf:heartbeat:Stateful', promotable: true, run_on: others")
            << u"run_on: cannot be combined with promotable"_s;
        QTest::newRow("a choice") << QByteArray("agent: 'ocf:heartbeat:Stateful'")
                                  << u"can be promoted, but runs only on the master"_s;
        QTest::newRow("chosen") << QByteArray("agent: 'ocf:heartbeat:Stateful', promotable: false")
                                << QString();
        QTest::newRow("pgsql on the master")
            << QByteArray("agent: 'ocf:heartbeat:pgsql'") << u"has not been tested"_s;
        QTest::newRow("mysql on the master")
            << QByteArray("agent: 'ocf:heartbeat:mysql'") << QString();
    }
    void isRefusedWhereItCannotWork()
    {
        if (!test::hasOcfAgents())
            QSKIP(test::kNoOcfAgents);
        QFETCH(QByteArray, keys);
        QFETCH(QString, said);
        qunsetenv("OCF_ROOT");
        const DriverByHand hand;
        const config::Loaded loaded = hand.read("{name: d, type: ocf, " + keys + "}");
        QString all = loaded.faultText();
        for (const yaml::Finding &finding : loaded.findings.warnings) {
            if (finding.key.startsWith(u"drivers["))
                all += finding.text({});
        }
        if (said.isEmpty())
            QCOMPARE(all, QString());
        else
            QVERIFY2(all.contains(said), qPrintable(all));
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestPromotable)
#include "tst_promotable.moc"
