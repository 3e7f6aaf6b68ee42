// Do the events of real clusters become the stories that a person would tell, whatever order they
// come in? The journals were recorded from live daemons.

#include "control/causes.h"
#include "control/event_names.h"
#include "control/story_builder.h"
#include "util/duration_text.h"

#include <QCborArray>
#include <QFile>
#include <QJsonDocument>
#include <QRandomGenerator>
#include <QRegularExpression>
#include <QTest>

using namespace clustd;
using namespace clustd::control;
using namespace Qt::Literals::StringLiterals;

namespace {

std::vector<EventEntry> journal(const QString &name)
{
    QFile file(QStringLiteral(CLUSTD_SOURCE_DIR "/tests/unit/control/journals/") + name);
    if (!file.open(QIODevice::ReadOnly))
        qFatal("no journal %s", qPrintable(name));
    std::vector<EventEntry> entries;
    while (!file.atEnd()) {
        Result<EventEntry> entry = eventFromJson(QJsonDocument::fromJson(file.readLine()).object());
        if (entry)
            entries.push_back(std::move(*entry));
    }
    sortByTime(entries);
    return entries;
}

/// Each story once, with its words; events that stand for themselves are left out.
QStringList told(const StoryBuilder &stories)
{
    QStringList texts;
    const Story *last = nullptr;
    for (std::size_t i = 0; i < stories.size(); ++i) {
        const Story *story = stories.storyOf(i);
        if (story && story != last && story->events.front() == i)
            texts << storyText(*story);
        last = story;
    }
    return texts;
}

StoryBuilder storiesOf(const std::vector<EventEntry> &entries)
{
    StoryBuilder stories;
    for (const EventEntry &entry : entries)
        stories.add(timelineEvent(entry));
    return stories;
}

/// The names of an event and of all that led to it.
QStringList chainOf(const std::vector<EventEntry> &entries, std::size_t event)
{
    const auto at = [&entries](std::size_t i) { return timelineEvent(entries[i]); };
    QStringList names{entries[event].node + u' ' + entries[event].event};
    while (const std::optional<std::size_t> cause = causeOf(at, event)) {
        if (*cause >= event)
            return {u"a cause that comes later"_s};
        event = *cause;
        names << entries[event].node + u' ' + entries[event].event;
    }
    return names << chainEndText(endOfChain(at(event)));
}

/// Events by hand, in the order of the clocks of their machines.
class Timeline
{
public:
    void at(std::int64_t ms, const char *node, std::uint64_t term, EventKind kind,
        const QCborMap &detail = {})
    {
        const TimelineEvent event{
            kind, ms, 0, term, QString::fromLatin1(node), [detail] { return detail; }};
        const auto after = std::upper_bound(m_events.begin(), m_events.end(), ms,
            [](std::int64_t time, const TimelineEvent &one) { return time < one.timeMs; });
        m_events.insert(after, event);
    }
    [[nodiscard]] QStringList told() const
    {
        StoryBuilder stories;
        for (const TimelineEvent &event : m_events)
            stories.add(event);
        return ::told(stories);
    }
    [[nodiscard]] QStringList chain(const char *node, EventKind kind) const
    {
        const auto first = std::find_if(m_events.begin(), m_events.end(), [&](const auto &one) {
            return one.node == QLatin1StringView(node) && one.kind == kind;
        });
        const auto at = [this](std::size_t i) { return m_events[i]; };
        QStringList names;
        for (std::optional<std::size_t> i = std::size_t(first - m_events.begin());
             i && names.size() < 20; i = causeOf(at, *i, m_events.size()))
            names << m_events[*i].node + u' ' + QString::fromLatin1(nameOf(m_events[*i].kind).name);
        return names;
    }

private:
    std::vector<TimelineEvent> m_events;
};

} // namespace

class TestStories : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void anAbsenceThatHasEndedIsNotCountedAgain()
    {
        Timeline timeline;
        const QCborMap first{{u"peer"_s, u"cm-1"_s}};
        timeline.at(1000, "cm-2", 1, EventKind::LinkDown, first);
        timeline.at(1001, "cm-3", 1, EventKind::LinkDown, first);
        // It comes back while another link flaps, in whose story that is told.
        timeline.at(60'000, "cm-2", 1, EventKind::LinkDown, {{u"peer"_s, u"cm-3"_s}});
        timeline.at(60'500, "cm-2", 1, EventKind::LinkUp, first);
        timeline.at(60'501, "cm-2", 1, EventKind::LinkUp, {{u"peer"_s, u"cm-3"_s}});
        timeline.at(420'000, "cm-2", 1, EventKind::LinkUp, first);
        timeline.at(420'001, "cm-3", 1, EventKind::LinkUp, first);
        QCOMPARE(timeline.told().last(), u"cm-1 is reachable again"_s);
    }

    void aSwitchoverIsNotBlamedForTheOutageThatItEnds()
    {
        Timeline timeline;
        timeline.at(0, "a", 1, EventKind::Active, {});
        timeline.at(600'000, "a", 1, EventKind::VerdictChanged,
            {{u"verdict"_s, u"NOT SERVED"_s}, {u"code"_s, u"address-down"_s},
                {u"cause"_s, u"no answer"_s}, {u"unserved_ms"_s, 30'000}});
        timeline.at(609'000, "a", 1, EventKind::SwitchoverRequested, {{u"by"_s, u"admin/cli"_s}});
        timeline.at(610'000, "b", 2, EventKind::Active, {});
        QCOMPARE(timeline.told().constLast(),
            u"Outage on a, 40 s without service: no answer. Switchover a → b, asked by admin/cli"_s);
    }

    void noSurvivorIsBlamed_data()
    {
        QTest::addColumn<bool>("isPartition");
        QTest::addColumn<int>("verdictMs");
        QTest::newRow("power cut, journal of an earlier release") << false << 0;
        QTest::newRow("power cut") << false << 500;
        QTest::newRow("partition") << true << 500;
        QTest::newRow("partition, late verdict") << true << 2000;
    }

    void noSurvivorIsBlamed()
    {
        QFETCH(bool, isPartition);
        QFETCH(int, verdictMs);
        std::vector<std::pair<const char *, const char *>> reports;
        for (const char *survivor : {"a", "b", "c"}) {
            for (const char *lost : {"x", "y"}) {
                reports.emplace_back(survivor, lost);
                if (isPartition)
                    reports.emplace_back(lost, survivor);
            }
        }
        QRandomGenerator random(1);
        for (int round = 0; round < 50; ++round) {
            std::shuffle(reports.begin(), reports.end(), random);
            Timeline timeline;
            for (const auto &[node, peer] : reports)
                timeline.at(
                    1000, node, 1, EventKind::LinkDown, {{u"peer"_s, QString::fromLatin1(peer)}});
            if (verdictMs > 0)
                timeline.at(verdictMs, "a", 1, EventKind::VerdictChanged,
                    {{u"verdict"_s, u"DEGRADED"_s}, {u"code"_s, u"machine-unreachable"_s},
                        {u"unreachable"_s, QCborArray{u"x"_s, u"y"_s}}});
            QStringList texts = timeline.told();
            texts.sort();
            QVERIFY2(texts.value(0) > u"x"_s, qPrintable(texts.join(u'\n')));
            if (verdictMs < 1000)
                QCOMPARE(
                    texts, (QStringList{u"x became unreachable"_s, u"y became unreachable"_s}));
        }
    }

    void theLastSurvivorIsNotCalledUnreachable()
    {
        Timeline timeline;
        timeline.at(1000, "a", 1, EventKind::QuorumLost);
        for (const QString &peer : {u"x"_s, u"y"_s})
            timeline.at(2000, "a", 1, EventKind::LinkDown, {{u"peer"_s, peer}});
        QCOMPARE(timeline.told(), QStringList{u"a lost contact with x, y"_s});
    }

    void aLongOutageOfTheMasterIsOneStory()
    {
        Timeline timeline;
        const QCborMap down{{u"verdict"_s, u"NOT SERVED"_s}, {u"code"_s, u"service-failed"_s},
            {u"cause"_s, u"probe failed on cm-1"_s}};
        timeline.at(1000, "cm-1", 1, EventKind::Active);
        timeline.at(60'000, "cm-1", 1, EventKind::VerdictChanged, down);
        timeline.at(3'660'000, "cm-1", 1, EventKind::VerdictChanged, {{u"verdict"_s, u"OK"_s}});
        const QString hour = readableDuration(std::chrono::hours(1));
        QCOMPARE(timeline.told(),
            QStringList{u"Outage on cm-1, %1 without service: probe failed on cm-1"_s.arg(hour)});
        // A failover ends the second outage.
        timeline.at(4'000'000, "cm-1", 1, EventKind::VerdictChanged, down);
        timeline.at(7'599'000, "cm-1", 1, EventKind::Demoting);
        timeline.at(7'600'000, "cm-2", 2, EventKind::Active);
        QCOMPARE(
            timeline.told().constLast(), u"Failover cm-1 → cm-2, %1 without service"_s.arg(hour));
    }

    void verdictsBelongToTheirFailover()
    {
        StoryBuilder stories;
        const auto add = [&stories](std::int64_t ms, EventKind kind, const QCborMap &detail) {
            stories.add({kind, ms, 0, 2, u"cm-2"_s, [detail] { return detail; }});
        };
        stories.add({EventKind::Active, 1000, 0, 1, u"cm-1"_s, [] { return QCborMap(); }});
        add(60'000, EventKind::VerdictChanged,
            {{u"verdict"_s, u"NO MASTER"_s}, {u"code"_s, u"electing"_s}});
        add(60'500, EventKind::MasterLost, {{u"node"_s, u"cm-1"_s}});
        add(61'000, EventKind::Active, {});
        for (const QString &code : {u"machine-unreachable"_s, u"no-successor"_s})
            add(61'200, EventKind::VerdictChanged,
                {{u"verdict"_s, u"DEGRADED"_s}, {u"code"_s, code}});
        add(61'300, EventKind::VerdictChanged, {{u"verdict"_s, u"OK"_s}});
        QVERIFY(stories.storyOf(1));
        QCOMPARE(stories.storyOf(1)->events, (std::vector<std::uint32_t>{1, 2, 3, 4}));
    }

    void aLossThatHadItsElectionCausesNoOther()
    {
        Timeline timeline;
        timeline.at(1000, "cm-1", 1, EventKind::MasterReleased, {{u"node"_s, u"cm-2"_s}});
        timeline.at(1100, "cm-3", 2, EventKind::Active);
        timeline.at(120'000, "cm-3", 2, EventKind::Fencing);
        timeline.at(121'000, "cm-1", 3, EventKind::MasterElected, {{u"node"_s, u"cm-1"_s}});
        QCOMPARE(timeline.chain("cm-1", EventKind::MasterElected),
            (QStringList{u"cm-1 master-elected"_s, u"cm-3 fencing"_s}));
    }

    void aKilledMasterThatComesBackAloneWasNotCutOff()
    {
        Timeline timeline;
        timeline.at(0, "cm-1", 1, EventKind::Active);
        timeline.at(60'000, "cm-2", 1, EventKind::LinkDown, {{u"peer"_s, u"cm-1"_s}});
        timeline.at(60'400, "cm-1", 1, EventKind::Started);
        timeline.at(61'000, "cm-1", 1, EventKind::QuorumLost);
        timeline.at(61'200, "cm-2", 1, EventKind::MasterLost, {{u"node"_s, u"cm-1"_s}});
        timeline.at(61'300, "cm-2", 2, EventKind::Active);
        const QString story = timeline.told().constLast();
        QVERIFY2(story.startsWith(u"Failover cm-1 → cm-2"), qPrintable(story));
        QVERIFY2(!story.contains(u"cut off"), qPrintable(story));
    }

    void aSlowFenceIsNotTheCauseOfAFailover()
    {
        Timeline timeline;
        timeline.at(0, "cm-1", 1, EventKind::Active);
        timeline.at(60'000, "cm-1", 1, EventKind::Fencing);
        timeline.at(60'250, "cm-1", 1, EventKind::DriverFailed,
            {{u"driver"_s, u"db"_s}, {u"action"_s, u"fence"_s}, {u"why"_s, u"survived SIGKILL"_s}});
        timeline.at(60'600, "cm-2", 2, EventKind::Active);
        const QString story = timeline.told().constLast();
        QVERIFY2(story.contains(u"cut off") && !story.contains(u"SIGKILL"), qPrintable(story));
    }

    void aMasterIsNeverElectedBecauseItWasLost_data()
    {
        QTest::addColumn<bool>("isRestarted");
        QTest::addColumn<QString>("predecessor");
        QTest::addColumn<QString>("cause");
        QTest::newRow("returned") << false << ""
                                  << "a was unreachable and has returned";
        QTest::newRow("restarted") << true << ""
                                   << "clustd was restarted on a";
        QTest::newRow("the log lacks a tenure") << false << "c"
                                                << "c was lost";
    }

    void aMasterIsNeverElectedBecauseItWasLost()
    {
        QFETCH(bool, isRestarted);
        QFETCH(QString, predecessor);
        QFETCH(QString, cause);
        Timeline timeline;
        timeline.at(0, "a", 1, EventKind::Active);
        if (isRestarted)
            timeline.at(60'000, "a", 1, EventKind::Started);
        timeline.at(61'000, "b", 1, EventKind::MasterLost, {{u"node"_s, u"a"_s}});
        timeline.at(62'000, "a", 3, EventKind::Active,
            {{u"from"_s, predecessor}, {u"cause"_s, u"silent"_s}});
        QCOMPARE(timeline.told().constLast().section(u": "_s, 1), cause);
    }

    void aFirstMasterHasAReason()
    {
        StoryBuilder stories;
        for (const EventKind kind : {EventKind::Promoting, EventKind::Active})
            stories.add({kind, 0, 0, 1, u"a"_s, [] { return QCborMap(); }});
        QVERIFY(stories.storyOf(1));
        QCOMPARE(causeText(*stories.storyOf(1)), u"there was no master when a started"_s);
        QCOMPARE(whyMasterText(*stories.storyOf(1), {}), causeText(*stories.storyOf(1)));
    }

    void journalsBecomeStories_data()
    {
        QTest::addColumn<QString>("name");
        QTest::addColumn<QStringList>("stories");
        QTest::newRow("demo")
            << u"demo.jsonl"_s
            << QStringList{u"cm-1 started"_s, u"cm-3 started"_s, u"cm-2 started"_s,
                   u"cm-1 became master"_s,
                   u"Failover cm-1 → cm-2, 322 ms without service: the daemon of cm-1 died"_s,
                   u"Failover cm-2 → cm-1, 117 ms without service: the daemon of cm-2 died"_s,
                   u"Failover cm-1 → cm-2, 844 ms without service: cm-1 was cut off from the majority"_s,
                   u"Failover cm-2 → cm-1, 1.2 s without service: cm-2 was lost"_s,
                   u"Switchover cm-1 → cm-2, 42 ms without service, asked by admin/demo: the demo"_s};
        QTest::newRow("day")
            << u"day.jsonl"_s
            << QStringList{u"cm-4 started"_s, u"cm-2 started"_s, u"cm-3 started"_s,
                   u"cm-1 started"_s, u"cm-1 became master"_s,
                   u"Failover cm-1 → cm-2, 48 ms without service: the daemon of cm-1 died"_s,
                   u"cm-3 was unreachable for 5.7 s: clustd was started again"_s,
                   u"Switchover cm-2 → cm-1, 160 ms without service: maintenance of cm-2, asked by admin/cli: new disk"_s,
                   u"Failover cm-1 → cm-2, 30 s without service: web failed on cm-1: start took longer than 30000 ms: check exited with code 1"_s,
                   u"The cluster was paused, asked by admin/cli: storm"_s,
                   u"The cluster was resumed, asked by admin/cli"_s,
                   u"Switchover cm-2 → cm-3, 97 ms without service: cm-2 was stopped (asked to end)"_s};
        QTest::newRow("stalls")
            << u"stalls.jsonl"_s
            << QStringList{u"cm-1 started"_s, u"cm-4 started"_s, u"cm-3 started"_s,
                   u"cm-2 started"_s, u"cm-1 became master"_s,
                   u"cm-1 restarted its service web: check exited with code 1 (3 times in a row)"_s,
                   u"cm-2 did not run for 3.8 s"_s};
        QTest::newRow("outages")
            << u"outages.jsonl"_s
            << QStringList{u"cm-4 started"_s, u"cm-3 started"_s, u"cm-2 started"_s,
                   u"cm-1 started"_s, u"cm-1 became master"_s,
                   u"cm-1 is no longer master: the daemon of cm-1 died"_s,
                   u"cm-2 became unreachable"_s, u"cm-1 started after 1 min"_s,
                   u"cm-2 started after 1 min"_s,
                   u"cm-1 is master again, 1 min without service: clustd was restarted on cm-1"_s,
                   u"cm-3 was stopped (asked to end)"_s, u"cm-4 was stopped (asked to end)"_s,
                   u"cm-2 was stopped (asked to end)"_s,
                   u"cm-1 is master again, 37 s without service: cm-1 was stopped (asked to end)"_s,
                   u"cm-4 started after 37 s"_s, u"cm-3 started after 37 s"_s,
                   u"cm-2 started after 37 s"_s,
                   u"Switchover cm-1 → cm-2, 55 ms without service, asked by admin/cli: back"_s,
                   u"Switchover cm-2 → cm-1, 60 ms without service, asked by admin/cli: and forth"_s};
    }
    void journalsBecomeStories()
    {
        QFETCH(QString, name);
        const StoryBuilder stories = storiesOf(journal(name));
        QTEST(told(stories), "stories");
    }

    void chainOfCausesEndsWithTheFirstKnown_data()
    {
        QTest::addColumn<QString>("name");
        QTest::addColumn<QString>("event");
        QTest::addColumn<int>("which");
        QTest::addColumn<QStringList>("chain");
        QTest::newRow("cut off")
            << u"demo.jsonl"_s << u"active"_s << 3
            << QStringList{u"cm-2 active"_s, u"cm-2 master-elected"_s, u"cm-2 master-lost"_s,
                   u"cm-1 fencing"_s, u"cm-1 quorum-lost"_s,
                   u"this is the first known cause; check the power and network of cm-1, and run 'journalctl -u clustd' there"_s};
        QTest::newRow("no word")
            << u"demo.jsonl"_s << u"active"_s << 4
            << QStringList{u"cm-1 active"_s, u"cm-1 master-elected"_s, u"cm-1 master-lost"_s,
                   u"cm-1 link-down"_s,
                   u"this is the first known cause; check the power and network of cm-2, and run 'journalctl -u clustd' there"_s};
        QTest::newRow("switchover")
            << u"demo.jsonl"_s << u"active"_s << 5
            << QStringList{u"cm-2 active"_s, u"cm-2 master-elected"_s, u"cm-2 master-lost"_s,
                   u"cm-1 inactive"_s, u"cm-1 demoting"_s, u"cm-1 switchover-requested"_s,
                   u"the root cause is a request by admin/demo"_s};
        QTest::newRow("service")
            << u"day.jsonl"_s << u"active"_s << 3
            << QStringList{u"cm-2 active"_s, u"cm-2 master-elected"_s, u"cm-2 master-lost"_s,
                   u"cm-1 inactive"_s, u"cm-1 demoting"_s, u"cm-1 service-unhealthy"_s,
                   u"cm-1 driver-failed"_s,
                   u"this is the first known cause; for details, read the service's log on cm-1"_s};
        QTest::newRow("maintenance")
            << u"day.jsonl"_s << u"driver-stopped"_s << 0
            << QStringList{u"cm-2 driver-stopped"_s, u"cm-2 demoting"_s, u"cm-2 maintenance-on"_s,
                   u"the root cause is a request by admin/cli"_s};
        QTest::newRow("paused") << u"day.jsonl"_s << u"paused"_s << 3
                                << QStringList{u"cm-1 paused"_s, u"cm-4 paused"_s, u"cm-3 paused"_s,
                                       u"cm-2 paused"_s,
                                       u"the root cause is a request by admin/cli"_s};
        QTest::newRow("stall")
            << u"stalls.jsonl"_s << u"quorum-lost"_s << 0
            << QStringList{u"cm-2 quorum-lost"_s,
                   u"this is the first known cause; check the power and network of cm-2, and run 'journalctl -u clustd' there"_s};
    }
    void chainOfCausesEndsWithTheFirstKnown()
    {
        QFETCH(QString, name);
        QFETCH(QString, event);
        QFETCH(int, which);
        const std::vector<EventEntry> entries = journal(name);
        for (std::size_t i = 0; i < entries.size(); ++i) {
            if (entries[i].event == event && which-- == 0) {
                QTEST(chainOf(entries, i), "chain");
                return;
            }
        }
        QFAIL("no such event");
    }

    /// Machines tell what happened late, and in parts.
    void storiesDoNotDependOnTheOrderOfArrival()
    {
        for (const QString &name : {u"demo.jsonl"_s, u"day.jsonl"_s}) {
            const std::vector<EventEntry> entries = journal(name);
            const StoryBuilder whole = storiesOf(entries);
            for (std::size_t back = 1; back < entries.size(); back += 7) {
                StoryBuilder stories = storiesOf(entries);
                // One event had not been there yet: what comes after it is told again.
                const std::size_t from = stories.rewind(entries.size() - back);
                QVERIFY(from <= entries.size() - back);
                for (std::size_t i = from; i < entries.size(); ++i)
                    stories.add(timelineEvent(entries[i]));
                QCOMPARE(told(stories), told(whole));
            }
        }
    }

    void journalMayBeginWhileSomebodyServes()
    {
        std::vector<EventEntry> entries = journal(u"demo.jsonl"_s);
        const auto active = std::find_if(entries.begin(), entries.end(),
            [](const EventEntry &entry) { return entry.event == u"active"; });
        entries.erase(entries.begin(), active + 1);
        QCOMPARE(told(storiesOf(entries)).first(),
            u"Failover cm-1 → cm-2, 322 ms without service: the daemon of cm-1 died"_s);
    }

    void whatIsSettledStays()
    {
        const std::vector<EventEntry> entries = journal(u"day.jsonl"_s);
        const StoryBuilder whole = storiesOf(entries);
        StoryBuilder stories;
        for (const EventEntry &entry : entries) {
            stories.add(timelineEvent(entry));
            for (std::size_t i = 0; i < stories.settled(); ++i) {
                const Story *now = stories.storyOf(i);
                const Story *then = whole.storyOf(i);
                QCOMPARE(now ? storyText(*now) : QString(), then ? storyText(*then) : QString());
            }
        }
    }

    void lostPowerIsSaidOnlyWhereItIsKnown()
    {
        const auto failover = [](std::int64_t bootedMs) {
            const auto event = [](EventKind kind, std::int64_t ms, const QString &node,
                                   const QCborMap &detail = {}, std::uint64_t term = 1,
                                   std::int64_t bootUs = 0) {
                return TimelineEvent{kind, ms, bootUs, term, node, [detail] { return detail; }};
            };
            StoryBuilder stories;
            stories.add(event(EventKind::Active, 0, u"a"_s));
            const QCborMap lost{{u"node"_s, u"a"_s}, {u"peer"_s, u"a"_s}};
            stories.add(event(EventKind::LinkDown, 100'000, u"b"_s, lost));
            stories.add(event(EventKind::MasterLost, 101'000, u"b"_s, lost));
            stories.add(event(EventKind::TermChanged, 101'100, u"b"_s, {}, 2));
            stories.add(event(EventKind::Active, 101'200, u"b"_s, {}, 2));
            if (bootedMs > 0)
                stories.add(
                    event(EventKind::Started, 120'000, u"a"_s, {}, 1, (120'000 - bootedMs) * 1000));
            const Story *story = stories.storyOf(1);
            return story ? storyText(*story) : QString();
        };
        const QString begin = u"Failover a → b, 1.2 s without service: "_s;
        QCOMPARE(failover(0), begin + u"a was lost"_s);
        QCOMPARE(failover(1), begin + u"a was lost"_s);
        QCOMPARE(failover(110'000), begin + u"a crashed or lost power"_s);
    }

    /// A machine that dies closes no connection.
    void aDeadMasterIsGoneSinceItsLastHeartbeat()
    {
        Timeline timeline;
        timeline.at(0, "a", 1, EventKind::Active);
        timeline.at(
            105'000, "b", 1, EventKind::MasterLost, {{u"node"_s, u"a"_s}, {u"silent_ms"_s, 5000}});
        timeline.at(105'010, "b", 2, EventKind::TermChanged);
        timeline.at(105'020, "b", 2, EventKind::Active);
        timeline.at(125'000, "b", 2, EventKind::LinkDown, {{u"peer"_s, u"a"_s}});
        QCOMPARE(
            timeline.told(), QStringList(u"Failover a → b, 5 s without service: a was lost"_s));
    }

    void whoeverOnceMissedTheMasterDoesNotBeginAnOutage()
    {
        Timeline timeline;
        const QCborMap a{{u"node"_s, u"a"_s}};
        timeline.at(0, "a", 1, EventKind::Active);
        timeline.at(10'000, "c", 1, EventKind::MasterLost, a);
        timeline.at(11'000, "c", 1, EventKind::MasterElected, a);
        timeline.at(900'000, "a", 1, EventKind::SwitchoverRequested, {{u"by"_s, u"admin/cli"_s}});
        timeline.at(900'001, "a", 1, EventKind::Demoting);
        timeline.at(900'050, "b", 2, EventKind::MasterElected, {{u"node"_s, u"b"_s}});
        timeline.at(900'101, "b", 2, EventKind::Active);
        QCOMPARE(timeline.told().constLast(),
            u"Switchover a → b, 100 ms without service, asked by admin/cli"_s);
    }

    void theTermTellsWhatCameFirst_data()
    {
        QTest::addColumn<qint64>("behindMs");
        QTest::addColumn<QString>("switchover");
        QTest::newRow("clocks agree")
            << qint64(0) << u"Switchover a → b, 100 ms without service, asked by admin/cli"_s;
        QTest::newRow("that of the new master is a second behind")
            << qint64(1000) << u"Switchover a → b, 41 ms without service, asked by admin/cli"_s;
    }

    /// Else both are one story, of a switchover.
    void theTermTellsWhatCameFirst()
    {
        QFETCH(qint64, behindMs);
        QFETCH(QString, switchover);
        Timeline timeline;
        timeline.at(0, "a", 1, EventKind::Active);
        timeline.at(100'000, "a", 1, EventKind::SwitchoverRequested, {{u"by"_s, u"admin/cli"_s}});
        timeline.at(100'001, "a", 1, EventKind::Demoting);
        timeline.at(100'050, "a", 1, EventKind::Inactive);
        const QCborMap a{{u"node"_s, u"a"_s}};
        const QCborMap b{{u"node"_s, u"b"_s}, {u"silent_ms"_s, 1000}};
        timeline.at(100'060 - behindMs, "b", 1, EventKind::MasterReleased, a);
        timeline.at(100'070 - behindMs, "b", 2, EventKind::TermChanged);
        timeline.at(100'080 - behindMs, "b", 2, EventKind::MasterElected, b);
        timeline.at(100'101 - behindMs, "b", 2, EventKind::Active);
        timeline.at(110'000, "c", 2, EventKind::MasterLost, b);
        timeline.at(110'001, "a", 2, EventKind::MasterLost, b);
        timeline.at(110'002, "a", 3, EventKind::TermChanged);
        timeline.at(110'003, "a", 3, EventKind::MasterElected, a);
        timeline.at(110'100, "a", 3, EventKind::Active);
        QCOMPARE(timeline.told(),
            (QStringList{switchover, u"Failover b → a, 1.1 s without service: b was lost"_s}));
        QCOMPARE(timeline.chain("b", EventKind::Active),
            (QStringList{u"b active"_s, u"b master-elected"_s, u"b master-lost"_s, u"a inactive"_s,
                u"a demoting"_s, u"a switchover-requested"_s}));
    }

    /// It was master for two seconds, and knows of that only from the others.
    void aPowerCutIsNoSwitchover()
    {
        Timeline timeline;
        timeline.at(0, "b", 1, EventKind::Active);
        timeline.at(100'000, "b", 1, EventKind::SwitchoverRequested, {{u"by"_s, u"admin/cli"_s}});
        timeline.at(100'001, "b", 1, EventKind::Demoting);
        timeline.at(100'050, "b", 1, EventKind::Inactive);
        timeline.at(100'060, "b", 2, EventKind::TermChanged);
        timeline.at(100'061, "b", 2, EventKind::MasterElected, {{u"node"_s, u"a"_s}});
        timeline.at(
            107'000, "b", 2, EventKind::MasterLost, {{u"node"_s, u"a"_s}, {u"silent_ms"_s, 5000}});
        timeline.at(107'010, "b", 3, EventKind::TermChanged);
        timeline.at(107'020, "b", 3, EventKind::MasterElected, {{u"node"_s, u"b"_s}});
        timeline.at(107'050, "b", 3, EventKind::Active);
        QCOMPARE(timeline.told(),
            (QStringList{u"Switchover b → a, asked by admin/cli"_s,
                u"Failover a → b, 5.1 s without service: a was lost"_s}));
    }

    void aServiceThatFailsEverywhereHasAMaster()
    {
        StoryBuilder stories;
        std::int64_t ms = 0;
        const auto add = [&](EventKind kind, const char *node, const QCborMap &detail = {}) {
            stories.add({kind, ++ms, 0, 1, QString::fromLatin1(node), [detail] { return detail; }});
        };
        const auto text = [&stories] { return storyText(*stories.storyOf(0)); };
        const QCborMap failure{{u"driver"_s, u"web"_s}, {u"why"_s, u"start exited with code 1"_s}};
        add(EventKind::TermChanged, "a");
        add(EventKind::TermChanged, "b");
        QCOMPARE(text(), u"No machine became master"_s);
        add(EventKind::MasterElected, "a", {{u"node"_s, u"a"_s}});
        QCOMPARE(text(), u"a is becoming master"_s);
        add(EventKind::DriverFailed, "a", failure);
        QCOMPARE(text(), u"a became master, but web failed on a: start exited with code 1"_s);
        add(EventKind::Inactive, "a");
        QCOMPARE(text(), u"No machine became master"_s);
        add(EventKind::MasterElected, "a", {{u"node"_s, u"b"_s}});
        add(EventKind::DriverFailed, "b", failure);
        QCOMPARE(text(), u"b became master, but web failed on a, b: start exited with code 1"_s);
    }

    void onlyATranslationHasTheNumbersOfItsLanguage()
    {
        Story story;
        story.kind = Story::Kind::Role;
        story.to = u"a"_s;
        story.gapMs = 1300;
        QLocale::setDefault(QLocale(QLocale::German));
        const QString plain = storyText(story);
        const QString other = storyText(story, [](const char *s) { return QString::fromUtf8(s); });
        QLocale::setDefault(QLocale::c());
        QVERIFY2(plain.contains(u"1.3 s") && other.contains(u"1,3 s"), qPrintable(plain + other));
    }

    /// A journal may begin anywhere, and lack events of machines that nobody reached.
    void noSentenceHasAHole()
    {
        const auto marked = [](const char *sentence) {
            return QString::fromUtf8(sentence).replace(
                QRegularExpression(u"(%[0-9])"_s), u"<\\1>"_s);
        };
        for (const QString &name :
            {u"demo.jsonl"_s, u"day.jsonl"_s, u"stalls.jsonl"_s, u"outages.jsonl"_s}) {
            const std::vector<EventEntry> entries = journal(name);
            for (std::size_t every = 2; every < 40; ++every) {
                StoryBuilder stories;
                for (std::size_t i = every; i < entries.size(); ++i) {
                    if (i % every != 0)
                        stories.add(timelineEvent(entries[i]));
                }
                for (std::size_t i = 0; i < stories.size(); ++i) {
                    const Story *story = stories.storyOf(i);
                    const QString text = story ? storyText(*story, marked) : u"-"_s;
                    QVERIFY2(!text.isEmpty() && !text.contains(u"<>"_s), qPrintable(text));
                }
            }
        }
    }

    void durationsAreShort_data()
    {
        QTest::addColumn<qint64>("ms");
        QTest::addColumn<QString>("text");
        QTest::newRow("negative") << qint64(-5) << u"0 s"_s;
        QTest::newRow("days") << qint64(356'400'000) << u"4 d 3 h"_s;
        QTest::newRow("ms") << qint64(30) << u"30 ms"_s;
        QTest::newRow("s") << qint64(1234) << u"1.2 s"_s;
        QTest::newRow("tens") << qint64(12'345) << u"12 s"_s;
        QTest::newRow("h") << qint64(11'100'000) << u"3 h 5 min"_s;
    }
    void durationsAreShort()
    {
        QFETCH(qint64, ms);
        QTEST(readableDuration(std::chrono::milliseconds(ms)), "text");
    }
};

QTEST_APPLESS_MAIN(TestStories)
#include "tst_stories.moc"
