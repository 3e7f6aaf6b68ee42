// Are times read as people write them, and wrong words refused with what was meant?

#include "command_line.h"
#include "commands/command_table.h"
#include "commands/event_choice.h"

#include <QTest>

#include <ctime>

using namespace clustd;
using namespace clustd::daemon;
using namespace Qt::Literals::StringLiterals;

namespace {

const QDateTime kNow(QDate(2026, 11, 25), QTime(12, 0), Qt::UTC);

Result<EventChoice> choose(QList<QByteArray> words)
{
    words = QList<QByteArray>{"clustd", "events"} + words;
    std::vector<char *> argv;
    for (QByteArray &word : words)
        argv.push_back(word.data());
    int argc = static_cast<int>(argv.size());
    argv.push_back(nullptr);
    const auto parsed = CommandLine(commandTable()).parse(argc, argv.data());
    return readEventChoice(std::get<Arguments>(parsed), kNow);
}

} // namespace

class TestEventChoice : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    /// Two hours east of Greenwich in winter too.
    void initTestCase()
    {
        qputenv("TZ", "EET-2");
        ::tzset();
    }

    void readsTimes_data()
    {
        QTest::addColumn<QString>("moment");
        QTest::newRow("1h") << u"2026-11-25T11:00:00.000Z"_s;
        QTest::newRow("1.5d") << u"2026-11-24T00:00:00.000Z"_s;
        QTest::newRow("08:30") << u"2026-11-25T06:30:00.000Z"_s;
        QTest::newRow("08:30:15") << u"2026-11-25T06:30:15.000Z"_s;
        QTest::newRow("08:30Z") << u"2026-11-25T08:30:00.000Z"_s;
        QTest::newRow("00:30:15+13:00") << u"2026-11-25T11:30:15.000Z"_s;
        QTest::newRow("2026-11-24") << u"2026-11-23T22:00:00.000Z"_s;
        QTest::newRow("2026-11-24 08:30") << u"2026-11-24T06:30:00.000Z"_s;
        QTest::newRow("2026-11-24T08:30:00.250") << u"2026-11-24T06:30:00.250Z"_s;
        QTest::newRow("2026-11-24 08:30:00.250Z") << u"2026-11-24T08:30:00.250Z"_s;
        QTest::newRow("2026-11-24T08:30:00+01:00") << u"2026-11-24T07:30:00.000Z"_s;
    }
    void readsTimes()
    {
        QFETCH(QString, moment);
        const auto choice = choose({"--since", QTest::currentDataTag()});
        QVERIFY2(choice.has_value(), choice ? "" : qPrintable(choice.error().text()));
        QCOMPARE(choice->filter.from, moment);
        QVERIFY(!choice->after);
    }

    void aNumberIsThatOfAnEvent()
    {
        const auto choice = choose({"--since", "17", "--limit", "5"});
        QCOMPARE(choice->after, std::optional<quint64>(17));
        QCOMPARE(choice->limit, std::optional<qint64>(5));
        QCOMPARE(choice->filter, control::EventFilter());
    }

    void takesSeveralOfEach()
    {
        const auto choice = choose({"--machine", "cm-1", "--machine", "cm-2", "--event", "active",
            "--event", "slow-disk", "--driver", "web", "--severity", "warning"});
        QCOMPARE(choice->filter.machines, (QStringList{u"cm-1"_s, u"cm-2"_s}));
        QCOMPARE(choice->filter.names, (QStringList{u"active"_s, u"slow-disk"_s}));
        QCOMPARE(choice->filter.drivers, QStringList{u"web"_s});
        QCOMPARE(choice->filter.severity, Severity::Warning);
    }

    void wrongWordsAreRefused_data()
    {
        QTest::addColumn<QList<QByteArray>>("words");
        QTest::addColumn<QString>("said");
        const auto row = [](const char *name, const QList<QByteArray> &words, const char *said) {
            QTest::newRow(name) << words << QString::fromUtf8(said);
        };
        row("no time", {"--since", "yesterday"}, "--since: 'yesterday' is not a time; write 1h");
        row("no such day", {"--since", "2026-02-30"}, "'2026-02-30' is not a time");
        row("too long ago", {"--since", "90000h"}, "is longer than 10000h");
        row("still to come", {"--since", "23:00"}, "'23:00' is in the future");
        row("a number where an end is meant", {"--until", "17"}, "--until: '17' is not a time");
        row("the end first", {"--since", "1h", "--until", "2h"}, "--until: ");
        row("an end of what goes on", {"--follow", "--until", "1h"}, "use one of the two");
        row("a misspelt event", {"--event", "drivr-failed"}, "did you mean 'driver-failed'?");
        row("a misspelt alarm", {"--event", "slow-dsk"}, "did you mean 'slow-disk'?");
        row("no severity", {"--severity", "warn"}, "did you mean 'warning'?");
        row("no machine", {"--machine", "cm 1"}, "'cm 1' is not the id of a machine");
        row("too many", {"--limit", "1001"}, "use 1 ... 1000");
    }
    void wrongWordsAreRefused()
    {
        QFETCH(QList<QByteArray>, words);
        QFETCH(QString, said);
        const auto choice = choose(words);
        QVERIFY(!choice.has_value());
        QCOMPARE(choice.error().code, ErrorCode::Usage);
        QVERIFY2(choice.error().text().contains(said), qPrintable(choice.error().text()));
    }
};

QTEST_APPLESS_MAIN(TestEventChoice)
#include "tst_event_choice.moc"
