// Is an event known again by what stands in the journal, and in one of an earlier release?

#include "control/event_names.h"

#include <QFile>
#include <QJsonObject>
#include <QTest>

using namespace clustd;
using namespace Qt::Literals::StringLiterals;

class TestEventNames : public QObject
{
    Q_OBJECT

private:
    static control::EventEntry entry(const QString &event, const QCborMap &detail = {})
    {
        control::EventEntry entry;
        entry.event = event;
        entry.detail = detail;
        return entry;
    }

private Q_SLOTS:
    void eachIsKnownAgainByNameAndReason()
    {
        for (int i = 0; i < int(EventKind::Other); ++i) {
            const EventName name = nameOf(EventKind(i));
            QVERIFY(*name.name != '\0');
            const QCborMap detail{{u"reason"_s, QString::fromLatin1(name.reason)}};
            QCOMPARE(kindOf(entry(QString::fromLatin1(name.name), detail)), EventKind(i));
        }
        QCOMPARE(kindOf(entry(u"of-a-newer-release"_s)), EventKind::Other);
    }

    void theManualListsAllEvents()
    {
        QFile manual(QStringLiteral(CLUSTD_SOURCE_DIR "/docs/EVENTS.md"));
        QVERIFY(manual.open(QIODevice::ReadOnly));
        const QString table = QString::fromUtf8(manual.readAll())
                                  .section(u"| event | meaning |"_s, 1)
                                  .section(u"\n\n"_s, 0, 0);
        QStringList listed;
        for (const QString &row : table.split(u'\n')) {
            if (row.startsWith(u"| `"))
                listed += row.section(u'|', 1, 1).remove(u'`').remove(u' ').split(u',');
        }
        QStringList events = control::eventNames();
        events.sort();
        listed.sort();
        QCOMPARE(listed, events);
    }

    void aReasonForPeopleTellsNothingApart()
    {
        QCOMPARE(
            kindOf(entry(u"link-down"_s, {{u"reason"_s, u"released"_s}})), EventKind::LinkDown);
        QCOMPARE(
            kindOf(entry(u"master-lost"_s, {{u"reason"_s, u"another"_s}})), EventKind::MasterLost);
    }

    void journalsOfEarlierBuildsGetThePresentNames()
    {
        const auto read = [](const char *event, const char *code) {
            return control::eventFromJson({{u"seq"_s, 1}, {u"time"_s, u"2026-01-01T00:00:00Z"_s},
                {u"node"_s, u"cm-1"_s}, {u"event"_s, QString::fromLatin1(event)},
                {u"detail"_s, QJsonObject{{u"code"_s, QString::fromLatin1(code)}}}});
        };
        QCOMPARE(kindOf(*read("service-sick", "")), EventKind::ServiceUnhealthy);
        QCOMPARE(read("service-well", "")->event, u"service-healthy"_s);
        QCOMPARE(read("alarm", "stranger")->detail[u"code"_s].toString(), u"unknown-machine"_s);
        QCOMPARE(read("alarm", "recovering")->detail[u"code"_s].toString(), u"recovering"_s);
    }

    void whereAnEarlierReleaseGaveTheReasonInTheTextAlone_data()
    {
        QTest::addColumn<QString>("text");
        QTest::addColumn<EventKind>("kind");
        QTest::newRow("handed over")
            << u"cm-1: released -> no master known"_s << EventKind::MasterReleased;
        QTest::newRow("silent")
            << u"cm-1: no heartbeat until the promise to it expired -> no master known"_s
            << EventKind::MasterLost;
    }
    void whereAnEarlierReleaseGaveTheReasonInTheTextAlone()
    {
        QFETCH(QString, text);
        QFETCH(EventKind, kind);
        QCOMPARE(
            kindOf(entry(u"master-lost"_s, {{u"node"_s, u"cm-1"_s}, {u"text"_s, text}})), kind);
    }
};

QTEST_APPLESS_MAIN(TestEventNames)
#include "tst_event_names.moc"
