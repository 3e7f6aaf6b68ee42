// Do people's orders go their way: over the settings, to the others, and to their end?

#include "parts_by_hand.h"

#include <QSignalSpy>
#include <QTest>

using namespace clustd;
using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

class TestOrders : public QObject
{
    Q_OBJECT

    static storage::Pause pauseOf(Term term, bool isOn)
    {
        storage::Pause pause;
        pause.on = isOn;
        pause.term = term;
        pause.n = 1;
        return pause;
    }

    static QByteArray fleetConfig()
    {
        return config::kSample.left(config::kSample.indexOf("  machines:"))
            + "  election: etcd\n  etcd: {endpoints: ['http://127.0.0.1:2379']}\n";
    }

private Q_SLOTS:
    void aPauseOfAnotherMachineHoldsHereToo()
    {
        node::PartsByHand machine;
        node::Components &p = machine.parts;
        machine.hear("cm-2", "active", pauseOf(Term{5}, true));
        QVERIFY(p.pause.isOn());
        QVERIFY(p.persistentSettings.isPaused());
        // An older word does not end it, nor does one that no election can reach.
        machine.hear("cm-3", "follower", pauseOf(Term{4}, false));
        machine.hear("cm-3", "follower", pauseOf(Term{std::uint64_t(1) << 60U}, false));
        QVERIFY(p.pause.isOn());
        machine.hear("cm-2", "active", pauseOf(Term{6}, false));
        QVERIFY(!p.pause.isOn());
        QCOMPARE(machine.events(), (QStringList{u"paused"_s, u"resumed"_s}));
    }

    void aPauseAwaitsSuccessorsThatAreNotConnected()
    {
        node::PartsByHand machine;
        const node::PauseOrders &pause = machine.parts.pause;
        QCOMPARE(pause.unconfirmedMachines(), QStringList());
        machine.hear("cm-2", "follower", pauseOf(Term{5}, true));
        QCOMPARE(pause.unconfirmedMachines(), QStringList{u"cm-3"_s});
        machine.hear("cm-3", "follower", pauseOf(Term{4}, true)); // It may have expired since.
        QCOMPARE(pause.unconfirmedMachines(), QStringList{u"cm-3"_s});
        machine.hear("cm-3", "follower", pauseOf(Term{5}, true));
        QCOMPARE(pause.unconfirmedMachines(), QStringList());
    }

    void onlyALongOutageMakesAWholeFleetCleanUpAtOnce()
    {
        node::PartsByHand machine({}, fleetConfig());
        const QSignalSpy due(machine.parts.fleet.get(), &node::EtcdFleet::cleanUpDue);
        for (const auto outage : {8s, 90s}) {
            QCOMPARE(due.size(), 0);
            Q_EMIT machine.parts.election.noticed({EventKind::QuorumLost, {}, {}, {}, {}});
            machine.clock.advance(outage);
            Q_EMIT machine.parts.election.noticed({EventKind::QuorumRegained, {}, {}, {}, {}});
        }
        QCOMPARE(due.size(), 1);
    }

    void aPauseIsUnconfirmedUntilEtcdHasListedTheMachines()
    {
        node::PartsByHand machine({}, fleetConfig());
        node::Components &p = machine.parts;
        p.persistentSettings.modifyAndSave(
            [](storage::Settings &kept) { kept.pause = pauseOf(Term{5}, true); });
        p.pause.look();
        QCOMPARE(p.pause.unconfirmedMachines(), QStringList{u"etcd"_s});
        storage::Journal other(u"cm-2"_s);
        other.append(u"started"_s, Term{5});
        p.events.journal().merge(other.node(), {other.entries().back()});
        QCOMPARE(p.pause.unconfirmedMachines(), QStringList{u"cm-2"_s});
    }

    void withoutAMasterNobodyPauses()
    {
        node::PartsByHand machine;
        machine.hear("cm-2", "active"); // Without a link, that is no master.
        QString code;
        const auto note = [&](const std::expected<QCborMap, wire::ResponseError> &answer) {
            code = answer ? u"done"_s : answer.error().code;
        };
        machine.parts.requests.pause({{}, u"work"_s, u"admin/a"_s}, note);
        QCOMPARE(code, u"no-master"_s);
        code.clear();
        machine.parts.requests.switchover({{}, {}, 0, false, false, u"admin/a"_s}, note);
        QCOMPARE(code, u"no-master"_s);
    }

    void aMaintenanceEndsByItself()
    {
        node::PartsByHand machine;
        node::Components &p = machine.parts;
        machine.clock.advance(std::chrono::minutes(1)); // It no longer expects to hear a master.
        p.requests.maintenance({true, u"cm-1"_s, 0, u"new disk"_s, u"admin/a"_s},
            [](const auto &answer) { QVERIFY(answer.has_value()); });
        QVERIFY(!p.persistentSettings.isInMaintenance()); // Its time is over at once.
        p.role.look();
        QCOMPARE(machine.events(), (QStringList{u"maintenance-on"_s, u"maintenance-off"_s}));
    }

    /// The test's clock runs while the wall clock does not, as if that had been set back.
    void anOrderLastsItsSpanWhateverTheWallClockSays()
    {
        node::PartsByHand machine;
        node::PersistentSettings &settings = machine.parts.persistentSettings;
        settings.modifyAndSave([](storage::Settings &kept) {
            kept.pause.on = true;
            kept.pause.until = QDateTime::currentDateTimeUtc().addSecs(3600);
        });
        machine.clock.advance(std::chrono::minutes(50));
        QVERIFY(settings.isPaused());
        machine.clock.advance(std::chrono::minutes(20));
        QVERIFY(!settings.isPaused());
    }

    void whatSpeaksAgainstThisMachineIsSaidAtOnce()
    {
        node::PartsByHand machine;
        node::Components &p = machine.parts;
        p.failures.noteLoss(); // The first one is forgiven.
        const QSignalSpy said(&p.policy, &mastership::PolicyLoop::selfChanged);
        p.failures.noteLoss();
        QCOMPARE(said.size(), 1);
        p.failures.clearFailures();
        QCOMPARE(said.size(), 2);
    }

    void aLossThatWasNotKeptIsCountedAtTheNextStart_data()
    {
        // "stored" marks where the loss reached the disk. The daemon is killed after the last step.
        QTest::addColumn<QString>("steps");
        QTest::addColumn<int>("losses");
        const auto row = [](const char *steps, int losses) {
            QTest::newRow(steps) << QString::fromLatin1(steps) << losses;
        };
        row("fencing", 1);
        row("fencing stored", 1);
        row("guard-lost", 1);
        row("guard-lost stored", 1);
        row("guard-lost fencing", 1);
        row("guard-lost fencing inactive", 1);
        row("guard-lost fencing stored inactive", 1);
        row("stopping", 0);
        row("inactive guard-lost", 0);
        row("started guard-lost", 0);
    }

    void aLossThatWasNotKeptIsCountedAtTheNextStart()
    {
        QFETCH(QString, steps);
        QFETCH(int, losses);
        node::PartsByHand machine;
        node::Components &p = machine.parts;
        p.events.record(EventKind::Active);
        for (const QString &step : steps.split(u' ')) {
            if (step == u"stored")
                p.failures.noteLoss();
            else if (step == u"guard-lost")
                p.events.record(EventKind::Stopping, {{u"reason"_s, u"the guard is gone"_s}});
            else
                p.events.record(step, {});
        }
        p.failures.recall(p.events.journal());
        QCOMPARE(p.persistentSettings.current().failures.count(), losses);
    }

    void settingsThatCannotBeReadAreAnAlarmAndTheDefaults()
    {
        const node::PartsByHand machine("{ \"maintenance\": ");
        QVERIFY(machine.parts.alarms.find(u"settings-lost"_s, u"cm-1"_s));
        QVERIFY(!machine.parts.persistentSettings.isInMaintenance());
        QCOMPARE(machine.events(), (QStringList{u"alarm"_s}));
    }

    void aStrangerSaysNothing()
    {
        node::PartsByHand machine;
        machine.hear("cm-9", "active", pauseOf(Term{9}, true));
        QVERIFY(!machine.parts.pause.isOn());
        QVERIFY(machine.parts.peers.all().empty());
    }

    void theServiceThatFailedHereComesBackLater()
    {
        node::PartsByHand machine;
        node::Components &p = machine.parts;
        p.failures.noteUnhealthy();
        QVERIFY(p.suitability.now().wasUnhealthyLately);
        p.failures.clearFailures();
        QVERIFY(!p.suitability.now().wasUnhealthyLately);
    }
};

QTEST_GUILESS_MAIN(TestOrders)
#include "tst_orders.moc"
