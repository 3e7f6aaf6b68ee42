// Does a filter let through what was asked for, here and after its way over the wire?

#include "control/event_filter.h"
#include "control/map_reader.h"

#include <QTest>

using namespace clustd;
using namespace clustd::control;
using namespace Qt::Literals::StringLiterals;

class TestEventFilter : public QObject
{
    Q_OBJECT

private:
    static EventEntry failure()
    {
        EventEntry entry;
        entry.time = u"2026-01-01T12:00:00.500Z"_s;
        entry.node = u"cm-1"_s;
        entry.event = u"driver-failed"_s;
        entry.detail
            = {{u"driver"_s, u"web"_s}, {u"peer"_s, u"cm-2"_s}, {u"code"_s, u"slow-disk"_s}};
        return entry;
    }

private Q_SLOTS:
    void letsThroughWhatWasAskedFor_data()
    {
        QTest::addColumn<EventFilter>("filter");
        QTest::addColumn<bool>("matches");
        const auto row = [](const char *name, const EventFilter &filter, bool matches) {
            QTest::newRow(name) << filter << matches;
        };
        row("everything", {}, true);
        row("from that moment on", {.from = u"2026-01-01T12:00:00.500Z"_s}, true);
        row("from later on", {.from = u"2026-01-01T12:00:00.501Z"_s}, false);
        row("up to that moment", {.until = u"2026-01-01T12:00:00.500Z"_s}, true);
        row("up to an earlier one", {.until = u"2026-01-01T12:00:00.499Z"_s}, false);
        row("of its machine", {.machines = {u"cm-3"_s, u"cm-1"_s}}, true);
        row("in capitals", {.machines = {u"CM-1"_s}}, true);
        row("about a machine", {.machines = {u"cm-2"_s}}, true);
        row("of another machine", {.machines = {u"cm-3"_s}}, false);
        row("by name", {.names = {u"driver-failed"_s}}, true);
        row("by the code of an alarm", {.names = {u"slow-disk"_s}}, true);
        row("of another name", {.names = {u"active"_s}}, false);
        row("of its driver", {.drivers = {u"web"_s}}, true);
        row("of another driver", {.drivers = {u"db"_s}}, false);
        row("that matter as much", {.severity = Severity::Warning}, true);
        row("all of it", {.machines = {u"cm-1"_s}, .names = {u"active"_s}}, false);
    }
    void letsThroughWhatWasAskedFor()
    {
        QFETCH(EventFilter, filter);
        QFETCH(bool, matches);
        QCOMPARE(filter.matches(failure()), matches);
        EventEntry step = failure();
        step.event = u"term-changed"_s;
        QVERIFY(filter.severity == Severity::Debug || !filter.matches(step));

        QCborMap params;
        addFilter(params, filter);
        MapReader reader(params);
        reader.allowOnly(filterKeys());
        QVERIFY(readFilter(reader) == filter);
        QVERIFY(!reader.fault());
    }
};

QTEST_APPLESS_MAIN(TestEventFilter)
#include "tst_event_filter.moc"
