// Do scripts and machines of another release read the same cluster as the one that was written?

#include "control/control_api.h"
#include "control/event_text.h"
#include "control/map_reader.h"
#include "support/every_field.h"
#include "unit/control/sample_status.h"

#include <QCborArray>
#include <QFile>
#include <QJsonArray>
#include <QJsonDocument>
#include <QTest>

using namespace clustd;
using namespace clustd::control;
using namespace Qt::Literals::StringLiterals;

namespace {

bool hasFloat(const QCborValue &value)
{
    if (value.isDouble())
        return true;
    if (value.isArray()) {
        for (const QCborValue element : value.toArray()) {
            if (hasFloat(element))
                return true;
        }
    }
    if (value.isMap()) {
        const QCborMap map = value.toMap();
        for (auto it = map.begin(); it != map.end(); ++it) {
            if (hasFloat(it.value()))
                return true;
        }
    }
    return false;
}

ClusterStatus troubledStatus()
{
    ClusterStatus status = sampleStatus();
    status.master.reset();
    status.active = false;
    status.leaseMsLeft.reset();
    status.paused = true;
    status.waitingFor = {u"cm-2"_s, u"cm-3"_s};
    status.newSet = SetRow{8, 2, {{u"cm-1"_s, u"witness"_s}}};
    status.alarms = {{u"voter-set-mismatch"_s, u"cm-3"_s, u"cm-3 wants another set"_s},
        {u"driver-down"_s, u"cm-1"_s, u"web: exited with code 3"_s, u"no such table"_s}};
    status.nodes[0].drivers[0].output = u"no such table"_s;
    status.nodes[1].drivers[0].output = std::nullopt;
    status.nodes[2].state = u"unreachable"_s;
    status.nodes[2].link = u"refused"_s;
    status.nodes[2].healthy = false;
    status.nodes[2].drivers.clear();
    status.nodes[2].detail = u"unknown-key"_s;
    return status;
}

} // namespace

class TestControlApi : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void init() { QTest::failOnWarning(QRegularExpression(u".*"_s)); }

    void statusSurvivesTheWire_data()
    {
        QTest::addColumn<ClusterStatus>("status");
        QTest::newRow("all well") << sampleStatus();
        QTest::newRow("no master, an alarm, a set under change") << troubledStatus();
        QTest::newRow("every field there is") << test::filledRow<ClusterStatus>();
    }

    void statusSurvivesTheWire()
    {
        QFETCH(ClusterStatus, status);
        const QByteArray bytes = QCborValue(toCbor(status)).toCbor();
        const QCborMap map = QCborValue::fromCbor(bytes).toMap();
        QVERIFY(!hasFloat(map));
        const Result<ClusterStatus> read = statusFromCbor(map);
        QVERIFY2(read, read ? "" : qPrintable(read.error().text()));
        QVERIFY(*read == status);
    }

    void statusJsonHasTheKeysOfTheContract()
    {
        const QJsonObject json = toJson(sampleStatus());
        // The file is the contract: scripts rely on each of its keys.
        QFile file(QStringLiteral(CLUSTD_SOURCE_DIR "/tests/unit/control/status.json"));
        QVERIFY(file.open(QIODevice::ReadOnly));
        QJsonParseError error;
        const QJsonObject wanted = QJsonDocument::fromJson(file.readAll(), &error).object();
        QCOMPARE(error.error, QJsonParseError::NoError);
        QCOMPARE(json, wanted);
    }

    void noMasterIsNullAndNotAnEmptyText()
    {
        const QJsonObject json = toJson(troubledStatus());
        QVERIFY(json[u"master"].isNull());
        QVERIFY(json[u"lease_ms_left"].isNull());
        QCOMPARE(json[u"new_set"][u"term"].toInteger(), 8);
    }

    void ignoresKeysOfANewerRelease()
    {
        QCborMap map = toCbor(sampleStatus());
        map.insert(u"weather"_s, u"fine"_s);
        QVERIFY(statusFromCbor(map));
        QVERIFY(*statusFromCbor(map) == sampleStatus());
    }

    void refusesWrongTypes_data()
    {
        QTest::addColumn<QString>("key");
        QTest::addColumn<QString>("named");
        QTest::newRow("a number for a text") << u"cluster"_s << u"cluster"_s;
        QTest::newRow("a number for a list") << u"nodes"_s << u"nodes"_s;
        QTest::newRow("a number for a flag") << u"paused"_s << u"paused"_s;
        QTest::newRow("a number for a map") << u"quorum"_s << u"quorum"_s;
    }

    void refusesWrongTypes()
    {
        QFETCH(QString, key);
        QFETCH(QString, named);
        QCborMap map = toCbor(sampleStatus());
        map.insert(key, -1);
        const Result<ClusterStatus> read = statusFromCbor(map);
        QVERIFY(!read);
        QCOMPARE(read.error().code, ErrorCode::Malformed);
        QVERIFY2(read.error().what.startsWith(named), qPrintable(read.error().what));
    }

    void namesTheRowOfAWrongValue()
    {
        QCborMap map = toCbor(sampleStatus());
        QCborArray nodes = map.value(u"nodes"_s).toArray();
        QCborMap second = nodes.at(1).toMap();
        second.insert(u"term"_s, -3);
        nodes[1] = second;
        map.insert(u"nodes"_s, nodes);
        const Result<ClusterStatus> read = statusFromCbor(map);
        QVERIFY(!read);
        QVERIFY2(read.error().what.startsWith(u"nodes[1].term"), qPrintable(read.error().what));
    }

    void eventsSurviveWireAndFile()
    {
        EventEntry entry;
        entry.seq = 42;
        entry.time = u"2026-01-01T12:00:00.123Z"_s;
        entry.bootUs = 123456789;
        entry.node = u"cm-1"_s;
        entry.term = 7;
        entry.event = u"master-elected"_s;
        entry.detail = {{u"n"_s, 3}, {u"text"_s, u"why"_s}};
        QVERIFY(!hasFloat(toCbor(entry)));
        QVERIFY(*eventFromCbor(toCbor(entry)) == entry);
        const QByteArray line = QJsonDocument(toJson(entry)).toJson(QJsonDocument::Compact);
        QVERIFY(*eventFromJson(QJsonDocument::fromJson(line).object()) == entry);
        QCOMPARE(line,
            R"({"boot_ms":123456.789,"detail":{"n":3,"text":"why"},"event":"master-elected","node":"cm-1","seq":42,)"
            R"("term":7,"time":"2026-01-01T12:00:00.123Z"})");
    }

    void anEventNeedsANameAMachineAndATime()
    {
        QVERIFY(!eventFromCbor({{u"seq"_s, 1}}));
        QVERIFY(!eventFromJson({}));
    }

    void sortsByWallClockAndOnOneMachineByBootClock()
    {
        const auto event
            = [](quint64 seq, const QString &time, std::int64_t bootUs, const QString &node) {
                  EventEntry entry;
                  entry.seq = seq;
                  entry.time = time;
                  entry.bootUs = bootUs;
                  entry.node = node;
                  return entry;
              };
        std::vector<EventEntry> entries{event(1, u"2026-01-01T12:00:01.000Z"_s, 70, u"a"_s),
            event(2, u"2026-01-01T12:00:00.000Z"_s, 900, u"b"_s),
            event(3, u"2026-01-01T12:00:01.000Z"_s, 60, u"a"_s)};
        sortByTime(entries);
        QCOMPARE(entries[0].seq, 2U);
        QCOMPARE(entries[1].seq, 3U);
        QCOMPARE(entries[2].seq, 1U);
    }

    void aFailureOfADriverIsSaidOnce_data()
    {
        QTest::addColumn<QString>("why");
        QTest::addColumn<QString>("text");
        QTest::newRow("names the action")
            << u"check exited with code 1"_s << u"web: check exited with code 1"_s;
        QTest::newRow("does not") << u"its process ended"_s << u"web: its process ended"_s;
        QTest::newRow("none") << QString() << u"web: check"_s;
    }

    void aFailureOfADriverIsSaidOnce()
    {
        QFETCH(QString, why);
        EventEntry entry;
        entry.event = u"driver-failed"_s;
        entry.detail = {{u"driver"_s, u"web"_s}, {u"action"_s, u"check"_s}, {u"why"_s, why}};
        QTEST(eventText(entry), "text");
    }

    void eventsAreSentences_data()
    {
        QTest::addColumn<QString>("event");
        QTest::addColumn<QCborMap>("detail");
        QTest::addColumn<QString>("text");
        QTest::newRow("refused twice")
            << u"link-refused"_s
            << QCborMap{{u"address"_s, u"10.0.0.9:55"_s}, {u"peer"_s, QString()},
                   {u"reason"_s, u"timeout"_s}, {u"count"_s, 2}}
            << u"connection with 10.0.0.9:55 refused: timeout, 2 times"_s;
        QTest::newRow("refused once")
            << u"link-refused"_s
            << QCborMap{{u"address"_s, u"10.0.0.2:55"_s}, {u"peer"_s, u"cm-2"_s},
                   {u"reason"_s, u"revoked"_s}, {u"count"_s, 1}}
            << u"connection with 10.0.0.2:55 (cm-2) refused: revoked"_s;
        QTest::newRow("paused without a reason")
            << u"paused"_s << QCborMap{{u"by"_s, u"admin/bob"_s}, {u"reason"_s, QString()}}
            << u"by admin/bob"_s;
        QTest::newRow("by nobody")
            << u"paused"_s << QCborMap{{u"reason"_s, u"storm"_s}} << u"storm"_s;
        QTest::newRow("a connection that broke")
            << u"link-down"_s
            << QCborMap{{u"peer"_s, u"cm-2"_s},
                   {u"reason"_s, u"lost: 10.0.0.2: Connection refused"_s}}
            << u"connection to cm-2 lost: 10.0.0.2: Connection refused"_s;
        QTest::newRow("a connection that broke, says an earlier release")
            << u"link-down"_s
            << QCborMap{{u"peer"_s, u"cm-2"_s}, {u"reason"_s, u"lost: the connection broke"_s}}
            << u"connection to cm-2 lost"_s;
        QTest::newRow("a connection of which no more is known")
            << u"link-down"_s << QCborMap{{u"peer"_s, u"cm-2"_s}, {u"reason"_s, u"lost"_s}}
            << u"connection to cm-2 lost"_s;
        QTest::newRow("words that look like ours")
            << u"link-down"_s
            << QCborMap{{u"peer"_s, u"cm-2"_s}, {u"reason"_s, u"[{count}] {peer}"_s}}
            << u"connection to cm-2 lost: [{count}] {peer}"_s;
        QTest::newRow("more than the sentence says")
            << u"joined"_s << QCborMap{{u"peer"_s, u"cm-2"_s}, {u"how"_s, u"late"_s}}
            << u"cm-2, how=late"_s;
        QTest::newRow("an alarm") << u"alarm"_s
                                  << QCborMap{{u"code"_s, u"id-mismatch"_s}, {u"node"_s, u"cm-2"_s},
                                         {u"text"_s, u"it calls itself cm-3"_s}}
                                  << u"id-mismatch (cm-2): it calls itself cm-3"_s;
        QTest::newRow("machines given up")
            << u"alarm"_s
            << QCborMap{{u"code"_s, u"adopted"_s}, {u"by"_s, u"admin/bob"_s},
                   {u"gone"_s, QCborArray{u"cm-2"_s, u"cm-3"_s}}, {u"text"_s, u"gone for good"_s}}
            << u"adopted: gone for good: cm-2; cm-3, by admin/bob"_s;
        QTest::newRow("an alarm that is over")
            << u"alarm-cleared"_s << QCborMap{{u"code"_s, u"id-mismatch"_s}, {u"node"_s, u"cm-2"_s}}
            << u"id-mismatch (cm-2)"_s;
        QTest::newRow("a stall") << u"stalled"_s
                                 << QCborMap{{u"ms"_s, 3757}, {u"text"_s, u"stalled for 3757 ms"_s}}
                                 << u"stalled for 3757 ms"_s;
        QTest::newRow("a lost master") << u"master-lost"_s
                                       << QCborMap{{u"node"_s, u"cm-1"_s}, {u"reason"_s, u"died"_s},
                                              {u"text"_s, u"cm-1 has died"_s}}
                                       << u"cm-1 has died"_s;
        QTest::newRow("a message sent")
            << u"notified"_s
            << QCborMap{{u"occasion"_s, u"failover"_s}, {u"text"_s, u"cm-2 is master"_s},
                   {u"ways"_s, QCborArray{u"mail"_s}}}
            << u"cm-2 is master, by mail"_s;
        QTest::newRow("a driver alone")
            << u"service-healthy"_s << QCborMap{{u"driver"_s, u"web"_s}} << u"web"_s;
        QTest::newRow("unknown") << u"new-in-a-later-release"_s << QCborMap{{u"a"_s, 1}}
                                 << u"a=1"_s;
    }

    void eventsAreSentences()
    {
        QFETCH(QString, event);
        QFETCH(QCborMap, detail);
        EventEntry entry;
        entry.event = event;
        entry.detail = detail;
        QTEST(eventText(entry), "text");
    }

    void aMisspeltParameterIsAFault()
    {
        const QCborMap params{{u"dryrun"_s, true}};
        MapReader reader(params);
        reader.allowOnly({u"dry_run"_s});
        QCOMPARE(reader.fault().value_or(QString()), u"dryrun: unknown parameter"_s);
    }
};

QTEST_APPLESS_MAIN(TestControlApi)
#include "tst_control_api.moc"
