// Does `clustd events --stories` print a line for what happened, and only what was asked for?

#include "commands/event_stories.h"

#include <QFile>
#include <QJsonDocument>
#include <QTest>

using namespace clustd;
using namespace clustd::daemon;
using namespace Qt::Literals::StringLiterals;

class TestEventStories : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void theAlarmsOfAJoinAreOmittedOnceCleared()
    {
        const QString code = u"voter-set-mismatch"_s;
        const auto entry = [&code](quint64 seq, const QString &event, const QString &about) {
            return control::EventEntry{seq, u"2026-12-20T05:30:00.000Z"_s, 1, u"cm-1"_s, 6, event,
                {{u"code"_s, code}, {u"node"_s, about}}};
        };
        const std::vector entries{entry(1, u"alarm"_s, u"cm-2"_s), entry(2, u"alarm"_s, u"cm-3"_s),
            entry(3, u"alarm-cleared"_s, u"cm-2"_s)};
        QCOMPARE(storyLines(entries, {}), storyLines({entries[1]}, {}));
        QCOMPARE(storyLines(entries, {}).count(u'\n'), 1);
        QCOMPARE(storyLines(entries, {.names = {code}}).count(u'\n'), 3);
    }

    void oneLineForWhatHappened_data()
    {
        QTest::addColumn<QStringList>("names");
        QTest::addColumn<QStringList>("lines");
        QTest::newRow("whoever was killed")
            << QStringList{u"fencing"_s}
            << QStringList{u"   72  2026-12-20 05:11:16.220Z  Failover cm-1 → cm-2, 844 ms without "
                           u"service: "
                           u"cm-1 was cut off from the majority (17 events)"_s};
        QTest::newRow("an event that belongs to nothing")
            << QStringList{u"config-reloaded"_s}
            << QStringList{
                   u" 1000  2026-12-20 05:30:00.000Z  cm-1      term 6     config-reloaded"_s};
        QTest::newRow("nothing") << QStringList{u"joined"_s} << QStringList{};
    }
    void oneLineForWhatHappened()
    {
        QFETCH(QStringList, names);
        QFile file(QStringLiteral(CLUSTD_SOURCE_DIR "/tests/unit/control/journals/demo.jsonl"));
        QVERIFY(file.open(QIODevice::ReadOnly));
        std::vector<control::EventEntry> entries;
        while (!file.atEnd())
            entries.push_back(
                *control::eventFromJson(QJsonDocument::fromJson(file.readLine()).object()));
        entries.push_back(
            {1000, u"2026-12-20T05:30:00.000Z"_s, 1, u"cm-1"_s, 6, u"config-reloaded"_s, {}});
        control::sortByTime(entries);
        QTEST(storyLines(entries, {.names = names}).split(u'\n', Qt::SkipEmptyParts), "lines");
    }
};

QTEST_APPLESS_MAIN(TestEventStories)
#include "tst_event_stories.moc"
