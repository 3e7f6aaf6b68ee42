// Does `leave` happen completely or not at all, and does only the last machine keep the service?

#include "provisioning/cluster_dissolution.h"
#include "provisioning/founder.h"
#include "storage/settings.h"
#include "unit/provisioning/scripted_host.h"

#include <QCborArray>
#include <QElapsedTimer>
#include <QJsonArray>

using namespace clustd;
using namespace clustd::provisioning;
using namespace clustd::test;
using namespace std::chrono_literals;

class TestDeparture : public QObject
{
    Q_OBJECT

    using Force = Departure::ForcedLeaveMode;
    std::unique_ptr<FakeSystemctl> m_systemctl;
    std::unique_ptr<ScriptedHost> m_host;

    [[nodiscard]] Result<Departure::Outcome> leave(Force force = Force::None) const
    {
        Departure departure(
            m_host->config(), m_host->daemon, {.force = force, .removalTimeout = 150ms});
        const Result<Departure::Plan> plan = departure.createPlan();
        return plan ? departure.run(*plan) : fail(plan.error());
    }

    template <typename T> [[nodiscard]] static std::optional<ErrorCode> errorOf(const Result<T> &r)
    {
        return r ? std::nullopt : std::optional(r.error().code);
    }

    void answerLeave(const QCborMap &reply) const
    {
        m_host->daemon.script[u"leave"_s] = [reply](const QCborMap &) { return reply; };
    }

    void becomeLast() const
    {
        m_host->storeVoters({"a"});
        answerLeave({{u"last"_s, true}});
        m_host->daemon.script[u"let_go"_s] = [](const QCborMap &) {
            return QCborMap{{u"master"_s, true}};
        };
    }

    [[nodiscard]] bool isServiceStarted() const
    {
        return m_systemctl->calls().contains("enable --now web.service");
    }

    [[nodiscard]] bool hasLeft() const
    {
        return m_host->read(u"state/commitment"_s) == "left\n"
            && !QFile::exists(m_host->path(u"state/vote"_s)) && !QFile::exists(m_host->file())
            && Unfinished::allOf(m_host->file()).isEmpty()
            && m_host->read(u"config.yml.left"_s).contains("secret: 'removed-by-leave'");
    }

    void addOther(const QString &id, const QString &role, const QString &link) const
    {
        control::NodeRow row;
        row.id = id;
        row.uri = u"ws://host-%1:3001"_s.arg(id);
        row.role = role;
        row.link = link;
        m_host->daemon.cluster.nodes.push_back(row);
    }

private Q_SLOTS:
    void init()
    {
        m_systemctl = std::make_unique<FakeSystemctl>();
        m_host
            = std::make_unique<ScriptedHost>("drivers: [{name: web, type: systemd, unit: web}]\n");
        m_host->storeVoters({"a", "b", "c"});
    }

    void cleanup() { m_systemctl.reset(); }

    void announcesWhatRemains()
    {
        answerLeave({{u"voters"_s, QCborArray{u"b"_s}}, {u"down"_s, QCborArray{u"c"_s}},
            {u"ends_synchronous"_s, true}});
        Departure departure(m_host->config(), m_host->daemon, {});
        const QString text
            = departure.describeConsequences(departure.createPlan().value()).join(u'\n');
        QVERIFY2(text.contains(u"b remains as the only voter")
                && text.contains(u"unreachable now: c")
                && text.contains(u"synchronous replication ends"),
            qPrintable(text));
        QCOMPARE(m_host->daemon.orders, QStringList());
    }

    void stopsOnlyAfterTheMasterHasRemovedIt()
    {
        answerLeave({{u"done"_s, true}});
        QVERIFY(leave());
        QCOMPARE(m_host->daemon.orders, (QStringList{u"leave"_s, u"reload"_s, u"stop"_s}));
        QVERIFY(hasLeft());
        QVERIFY(!isServiceStarted());
    }

    void aRefusalChangesNothing_data()
    {
        QTest::addColumn<QString>("code");
        QTest::addColumn<bool>("passesDryRun");
        QTest::newRow("refused") << u"refused"_s << false;
        QTest::newRow("no master") << u"no-master"_s << false;
        QTest::newRow("another command came first") << u"busy"_s << true;
    }

    void aRefusalChangesNothing()
    {
        QFETCH(QString, code);
        QFETCH(bool, passesDryRun);
        m_host->daemon.script[u"leave"_s] = [&](const QCborMap &params) -> DaemonAccess::Answer {
            return passesDryRun && params[u"dry_run"_s].toBool() ? QCborMap()
                                                                 : ScriptedDaemon::error(code);
        };
        const auto before = m_host->files();
        const std::optional<ErrorCode> error = errorOf(leave());
        QVERIFY(error && error != ErrorCode::Timeout);
        QCOMPARE(m_host->files(), before);
        QVERIFY(m_host->daemon.runs);
    }

    void aTimeoutIsUnfinishedAndTheSameCommandFinishesIt()
    {
        answerLeave({{u"leaving"_s, true}, {u"waits_for"_s, u"b to catch up"_s}});
        const Result<Departure::Outcome> first = leave();
        QCOMPARE(errorOf(first), ErrorCode::Timeout);
        QVERIFY(first.error().what.contains(u"b to catch up"));
        QCOMPARE(Unfinished::allOf(m_host->file()).size(), 1);

        // The departure is recorded, so a missing master is no refusal any more.
        m_host->daemon.script[u"leave"_s]
            = [](const QCborMap &) { return ScriptedDaemon::error(u"no-master"_s); };
        QCOMPARE(errorOf(leave()), ErrorCode::Timeout);
        answerLeave({{u"done"_s, true}});
        QVERIFY(leave());
        QVERIFY(hasLeft());
    }

    void withoutADaemonOnlyTheStoredSetMakesItLast()
    {
        m_host->daemon.runs = false;
        m_host->storeVoters({"b"});
        QCOMPARE(errorOf(leave()), ErrorCode::Unreachable);
        QVERIFY(!leave(Force::EvenWithoutApproval).value().wasLastMachine);
        QVERIFY(hasLeft());
        QVERIFY(!isServiceStarted());
    }

    void aRefusalSaysIfForceWouldKeepTheService()
    {
        m_host->storeVoters({"a"});
        m_host->daemon.script[u"leave"_s] = [](const QCborMap &params) -> DaemonAccess::Answer {
            return params[u"force"_s].toBool() ? QCborMap{{u"last"_s, true}}
                                               : ScriptedDaemon::error(u"refused"_s);
        };
        const Result<Departure::Outcome> outcome = leave();
        QCOMPARE(errorOf(outcome), ErrorCode::Refused);
        QVERIFY(outcome.error().remedy.contains(u"keep the service here"));
    }

    void withTheNaiveElectionTheDaemonSaysWhoIsLast()
    {
        QByteArray yaml = m_host->read(u"config.yml"_s);
        const qsizetype others = yaml.indexOf("    - {uri: 'ws://127.0.0.2");
        yaml.replace(others, yaml.indexOf("drivers:") - others, "  election: naive\n");
        m_host->write(u"config.yml"_s, yaml);
        m_host->daemon.script[u"let_go"_s]
            = [](const QCborMap &) { return ScriptedDaemon::error(u"refused"_s); };
        QCOMPARE(errorOf(leave(Force::EvenWithoutApproval)), ErrorCode::Refused);
        m_host->daemon.script.clear();
        QVERIFY(leave().value().wasLastMachine);
    }

    void theOnlyVoterIsNotLastAfterItHasElectedAStandby()
    {
        m_host->daemon.runs = false;
        m_host->storeVoters({"a"}, "b");
        QCOMPARE(errorOf(leave()), ErrorCode::Unreachable);
        // An interrupted leave from the time before that election changes nothing.
        QVERIFY(Unfinished(m_host->file(), Unfinished::Kind::Leave)
                    .saveProgress({{u"stage"_s, u"removed"_s}, {u"last"_s, true}}));
        QCOMPARE(errorOf(leave()), ErrorCode::Unreachable);
        QVERIFY(!leave(Force::EvenWithoutApproval).value().wasLastMachine);
        QVERIFY(!isServiceStarted());
    }

    void aProgressFileCountsOnlyWhileTheDepartureIsStored()
    {
        m_host->daemon.runs = false;
        QVERIFY(Unfinished(m_host->file(), Unfinished::Kind::Leave)
                    .saveProgress({{u"stage"_s, u"removed"_s}}));
        QCOMPARE(errorOf(leave()), ErrorCode::Unreachable);
        storage::Settings settings;
        settings.maintenance.on = settings.maintenance.isDeparture = true;
        m_host->write(u"state/settings.json"_s, settings.toJson());
        QVERIFY(leave());
        QVERIFY(hasLeft());
    }

    void aCancelledDepartureFailsWithTheReasonAndIsNotRepeated()
    {
        addOther(u"a"_s, u"voter"_s, u"self"_s);
        m_host->daemon.script[u"leave"_s] = [](const QCborMap &params) {
            return QCborMap{{u"leaving"_s, !params[u"dry_run"_s].toBool()}};
        };
        m_host->daemon.script[u"events"_s] = [](const QCborMap &) {
            const control::EventEntry ended{1, u"2026-01-01T00:00:00.000Z"_s, 0, u"a"_s, 2,
                u"maintenance-off"_s, {{u"reason"_s, u"b is behind"_s}}};
            return QCborMap{{u"entries"_s, QCborArray{control::toCbor(ended)}}};
        };
        const auto before = m_host->files();
        Departure departure(m_host->config(), m_host->daemon, {});
        const Result<Departure::Outcome> outcome = departure.run(departure.createPlan().value());
        QCOMPARE(errorOf(outcome), ErrorCode::Refused);
        QCOMPARE(outcome.error().what, u"the departure was cancelled: b is behind"_s);
        QCOMPARE(m_host->daemon.orders.count(u"leave"_s), 1);
        QCOMPARE(m_host->files(), before);
    }

    void anUnfinishedJoinIsUndoneUnlessTheMachineHasAVote()
    {
        m_host->daemon.runs = false;
        QVERIFY(Unfinished(m_host->file(), Unfinished::Kind::Join).saveProgress());
        QCOMPARE(errorOf(leave()), ErrorCode::Unreachable);
        QVERIFY(QFile::remove(m_host->path(u"state/vote"_s)));
        QVERIFY(leave());
        QVERIFY(hasLeft());
        QVERIFY(!isServiceStarted());
    }

    void aFounderKeepsTheServiceOnlyIfItHasMetNoMachine()
    {
        m_host->daemon.runs = false;
        QVERIFY(QFile::remove(m_host->path(u"state/vote"_s)));
        QCOMPARE(errorOf(leave()), ErrorCode::Unreachable);
        QVERIFY(recordFounder(m_host->config()));
        for (const char *log :
            {"{\"seq\":1,\"event\":\"link-up\"}", "{\"seq\":9,\"event\":\"started\"}"}) {
            m_host->write(u"state/events.jsonl"_s, log);
            QCOMPARE(errorOf(leave()), ErrorCode::Unreachable);
        }
        m_host->write(u"state/events.jsonl"_s, "{\"seq\":1,\"event\":\"started\"}");
        QVERIFY(leave());
        QVERIFY(isServiceStarted());
    }

    void allDoesNotAdviseForceIfTwoVotersAreDown()
    {
        for (const QString &id : {u"b"_s, u"c"_s, u"d"_s, u"e"_s}) {
            addOther(id, u"voter"_s, id < u"d"_s ? u"up"_s : u"down"_s);
            m_host->daemon.cluster.set.voters[id] = u"voter"_s;
        }
        const auto ask = [](const QString &, const QJsonObject &) { return Result<QJsonObject>(); };
        for (const Force force : {Force::None, Force::EvenWithoutApproval}) {
            const Result<void> checked
                = ClusterDissolution(m_host->config(), m_host->daemon, ask, {.force = force})
                      .checkPreconditions();
            QCOMPARE(errorOf(checked), ErrorCode::Refused);
            QVERIFY(checked.error().remedy.endsWith(u"'clustd apply'"));
        }
    }

    void aLearnerIsNeverLast()
    {
        m_host->daemon.runs = false;
        m_host->storeVoters({"a"});
        QVERIFY(writeStateFile(m_host->config(), "commitment", "learner\n"));
        QVERIFY(!leave(Force::EvenWithoutApproval).value().wasLastMachine);
        QVERIFY(!isServiceStarted());
    }

    void theLastWaitsForItsPromiseUnlessItWasMaster()
    {
        m_host->daemon.runs = false;
        m_host->storeVoters({"a"});
        QVERIFY(writeStateFile(
            m_host->config(), "commitment", storage::formatCommitment({600ms, "votes", {}})));
        QElapsedTimer timer;
        QCOMPARE(errorOf(leave()), ErrorCode::Unreachable);
        timer.start();
        QVERIFY(leave(Force::EvenWithoutApproval).value().wasLastMachine);
        QVERIFY(timer.elapsed() >= 600);
        QVERIFY(isServiceStarted());
    }

    void aMachineThatGetsAVoteMeanwhileEndsTheDeparture()
    {
        becomeLast();
        m_host->daemon.script[u"let_go"_s] = [this](const QCborMap &) {
            m_host->storeVoters({"a", "b", "c"});
            return QCborMap{{u"master"_s, true}};
        };
        QCOMPARE(errorOf(leave()), ErrorCode::Refused);
        QVERIFY(!isServiceStarted());
        QCOMPARE(storedVoters(m_host->config()).size(), 3);
    }

    void aServiceThatDoesNotStartLeavesItUnfinished()
    {
        becomeLast();
        m_systemctl->setFails(true);
        QCOMPARE(errorOf(leave()), ErrorCode::Timeout);
        m_systemctl->setFails(false);
        QVERIFY(leave().value().wasLastMachine);
        QVERIFY(hasLeft());
    }

    void allNamesAMachineThatIsDownBeforeAnyLeaves()
    {
        addOther(u"b"_s, u"voter"_s, u"down"_s);
        addOther(u"c"_s, u"witness"_s, u"up"_s);
        int questions = 0;
        const auto ask = [&questions](const QString &, const QJsonObject &) {
            ++questions;
            return Result<QJsonObject>();
        };
        const Result<void> checked
            = ClusterDissolution(m_host->config(), m_host->daemon, ask, {}).checkPreconditions();
        QCOMPARE(errorOf(checked), ErrorCode::Refused);
        QCOMPARE(checked.error().what, u"b cannot be reached"_s);
        QCOMPARE(questions, 0);
    }

    void allIncludesAMachineThatHasLeftAndJoinedAgain()
    {
        Unfinished earlier(m_host->file(), Unfinished::Kind::LeaveAll);
        QVERIFY(earlier.saveProgress({{u"gone"_s, QJsonArray{u"host-b"_s, u"host-c"_s}}}));
        addOther(u"b"_s, u"voter"_s, u"up"_s);
        addOther(u"c"_s, u"voter"_s, u"down"_s);
        QStringList asked;
        const auto ask = [&asked](const QString &host, const QJsonObject &) {
            asked += host;
            return Result<QJsonObject>();
        };
        const auto check = [&] {
            return ClusterDissolution(m_host->config(), m_host->daemon, ask, {})
                .checkPreconditions();
        };
        QVERIFY(check());
        QCOMPARE(asked, QStringList{u"host-b"_s});
        m_host->daemon.cluster.set.voters[u"c"_s] = u"voter"_s;
        const Result<void> checked = check();
        QVERIFY(!checked && checked.error().what.contains(u"c cannot be reached"_s));
    }

    void dissolvingAnnouncesWhatItStops()
    {
        QVERIFY(Departure::describeClusterDissolution(m_host->config())
                    .join(u' ')
                    .contains(u"keep running"_s));
        const ScriptedHost host("drivers:\n  - {name: job, type: exec, run: [sleep, '9']}\n");
        const QStringList lines = Departure::describeClusterDissolution(host.config());
        QCOMPARE(lines.size(), 2);
        QVERIFY(!lines[0].contains(u"keep running"_s));
        QVERIFY(lines[1].startsWith(u"job "_s) && lines[1].contains(u"STOPPED"_s));
    }

    void allFinishesAMachineThatTheClusterHasForgotten()
    {
        addOther(u"b"_s, u"voter"_s, u"up"_s);
        addOther(u"c"_s, u"witness"_s, u"up"_s);
        m_host->daemon.cluster.master = u"a"_s;
        QStringList asked;
        const auto ask
            = [&](const QString &host, const QJsonObject &question) -> Result<QJsonObject> {
            if (question[u"step"_s] != u"leave"_s)
                return QJsonObject();
            asked += host;
            if (asked.size() == 2)
                return fail(ErrorCode::System, host, u"the connection is lost"_s);
            return QJsonObject();
        };
        const auto leaveAll = [&]() -> Result<Departure::Outcome> {
            ClusterDissolution end(m_host->config(), m_host->daemon, ask, {});
            const Result<void> checked = end.checkPreconditions();
            return checked ? end.run() : fail(checked.error());
        };
        QCOMPARE(errorOf(leaveAll()), ErrorCode::Timeout);
        m_host->daemon.cluster.nodes.clear();
        becomeLast();
        QVERIFY(leaveAll().value().wasLastMachine);
        QCOMPARE(asked, (QStringList{u"host-c"_s, u"host-b"_s, u"host-b"_s}));
        QVERIFY(hasLeft());
    }
};

QTEST_GUILESS_MAIN(TestDeparture)
#include "tst_departure.moc"
