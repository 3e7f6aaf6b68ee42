// Does the first line say who, what, since when and what to do, and is nothing in the mail that
// only admins may see?

#include "notify/mail.h"
#include "notify/notification.h"
#include "unit/control/sample_status.h"

#include <QTest>

using namespace clustd;
using namespace clustd::notify;
using control::ClusterStatus;
using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

const QDateTime kNow(QDate(2026, 1, 1), QTime(12, 5), Qt::UTC);

} // namespace

class TestNotification : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void aMoveForAMaintenanceAsksForActionOnlyIfSomethingElseHasFailed()
    {
        ClusterStatus status = control::sampleStatus();
        status.canLose = 0;
        status.keepsData = status.nodes[2].maintenance = status.nodes[2].mayBlockFailover = true;
        News news{.occasion = Occasion::NewMaster, .master = u"cm-1"_s, .former = {u"cm-3"_s}};
        QVERIFY(compose(news, status, {}, kNow).subject.contains(u"maintenance off cm-3"));
        news.planned = {u"cm-3"_s};
        const Notification planned = compose(news, status, {}, kNow);
        QVERIFY2(planned.subject.endsWith(u"; nothing to do"), qPrintable(planned.subject));
        QVERIFY2(!planned.text.contains(u"maintenance off"), qPrintable(planned.text));
        status.nodes[1].healthy = false;
        QVERIFY(compose(news, status, {}, kNow).subject.contains(u"cm-2 is unhealthy"));
    }

    void theSubjectSaysWhatToDo_data()
    {
        QTest::addColumn<News>("news");
        QTest::addColumn<ClusterStatus>("status");
        QTest::addColumn<QString>("subject");
        const auto row = [](const char *name, const News &news, const ClusterStatus &status,
                             const char *subject) {
            QTest::newRow(name) << news << status << QString::fromUtf8(subject);
        };
        ClusterStatus status = control::sampleStatus();
        row("a test", {}, status, "web: test notification from cm-1; nothing to do");
        row("protected again", {.occasion = Occasion::ProtectionRegained, .standing = 10s}, status,
            "web: redundancy restored at 2026-01-01 12:04:50Z: can lose 1 more machine; nothing to "
            "do");
        ClusterStatus copying = status;
        copying.alarms = {{u"slot-not-ready"_s, u"cm-2"_s, {}}};
        row("a failover slot is being copied after a switchover",
            {.occasion = Occasion::NewMaster, .master = u"cm-1"_s, .former = {u"cm-2"_s}}, copying,
            "web: cm-1 took over from cm-2 at 2026-01-01 12:00:00Z; nothing to do");
        status.why = u"cm-1 was elected: the daemon of cm-3 had died"_s;
        status.masterChangeCause = u"the daemon of cm-3 had died"_s;
        status.nodes[2].link = u"suspect"_s;
        row("a failover, whose former master is only silent yet",
            {.occasion = Occasion::NewMaster, .master = u"cm-1"_s, .former = {u"cm-3"_s}}, status,
            "web: cm-1 took over from cm-3 at 2026-01-01 12:00:00Z: the daemon of cm-3 had died; "
            "cm-3 is unreachable. Check that cm-3 is running, and check the network path to "
            "10.0.0.3.");
        status.nodes[2].link = u"down"_s;
        row("a failover",
            {.occasion = Occasion::NewMaster, .master = u"cm-1"_s, .former = {u"cm-3"_s}}, status,
            "web: cm-1 took over from cm-3 at 2026-01-01 12:00:00Z: the daemon of cm-3 had died; "
            "cm-3 is unreachable. Check that cm-3 is running, and check the network path to "
            "10.0.0.3.");
        row("after a time without one", {.occasion = Occasion::NewMaster, .master = u"cm-1"_s},
            status,
            "web: cm-1 is master since 2026-01-01 12:00:00Z, after a period with no master: the "
            "daemon of "
            "cm-3 had died; cm-3 is unreachable. Check that cm-3 is running, and check the network "
            "path to 10.0.0.3.");
        status.canLose = 0;
        status.quorum.reachable = 2;
        row("no longer protected", {.occasion = Occasion::ProtectionLost, .standing = 10s}, status,
            "web: can lose no more machines since 2026-01-01 12:04:50Z: cm-3 is unreachable. Check "
            "that cm-3 is running, and check the network path to 10.0.0.3.");
        status.nodes[1].link = u"down"_s;
        status.quorum.reachable = 1;
        status.master.reset();
        row("nobody", {.occasion = Occasion::NoMaster, .standing = 15s}, status,
            "web: no master since 2026-01-01 12:04:45Z, unless the others have one: cm-1 cannot"
            " tell whether the others have a master: 1 of 3 voters reachable, 2 are needed. "
            "Restore or reconnect at least 1 of: cm-2, cm-3. The service may still run there. "
            "Only ...");
        const control::AlarmRow disk{u"slow-disk"_s, u"cm-3"_s, u"slow; use a faster one"_s, {}};
        row("an alarm", {.occasion = Occasion::Alarm, .alarms = {disk}, .standing = 60s}, status,
            "web: alarm slow-disk on cm-3 has lasted 1 min: slow; use a faster one");
        row("two", {.occasion = Occasion::Alarm, .alarms = {disk, disk}, .standing = 60s}, status,
            "web: 2 alarms have lasted 1 min: slow-disk on cm-3, slow-disk on cm-3; see the "
            "remedies below");
    }
    void theSubjectSaysWhatToDo()
    {
        QFETCH(News, news);
        QFETCH(ClusterStatus, status);
        QFETCH(QString, subject);
        const Notification notification = compose(news, status, {}, kNow);
        QCOMPARE(notification.subject, subject);
        QCOMPARE(notification.previousMaster, news.former.value(news.former.size() - 1));
        QVERIFY(notification.text.startsWith(subject + u"\n\n"_s));
    }

    void whatDriversPrintedIsNotInIt()
    {
        ClusterStatus status = control::sampleStatus();
        status.alarms
            = {{u"service-unhealthy"_s, u"cm-1"_s, u"web: its check failed"_s, u"hunter2"_s}};
        status.nodes[0].drivers[0].output = u"hunter2"_s;
        control::EventEntry event;
        event.time = u"2026-01-01T12:00:00.000Z"_s;
        event.node = u"cm-1"_s;
        event.event = u"driver-failed"_s;
        event.detail = {{u"driver"_s, u"web"_s}, {u"output"_s, u"hunter2"_s}};
        const Notification notification = compose({}, status, {event}, kNow);
        QVERIFY(notification.text.contains(u"driver-failed"_s));
        QVERIFY(notification.text.contains(u"its check failed"_s));
        QVERIFY2(!notification.text.contains(u"hunter2"_s), qPrintable(notification.text));
    }

    void aMailIsInLinesThatEveryServerTakes()
    {
        Notification notification;
        // Of letters that take two bytes, and four in two units of UTF-16
        notification.subject
            = u"Straße: "_s + QString(100, u'ß') + QString::fromUcs4(U"\U0001F4A5").repeated(30);
        notification.text = u"a = b \n"_s + QString(300, u'x') + u"\nStraße"_s;
        const QByteArray mail
            = toMail(notification, {{u"ops@example.com"_s, u"root"_s}, u"clustd@example.com"_s});
        const qsizetype end = mail.indexOf("\n\n");
        const QByteArray head = mail.left(end);
        QVERIFY(
            head.startsWith("To: ops@example.com,\n root\nFrom: clustd@example.com\nSubject: =?"));
        QVERIFY(head.contains("\nAuto-Submitted: auto-generated\n"));
        for (const QByteArray &line : mail.split('\n')) {
            QVERIFY2(line.size() <= 76, line.constData());
            QVERIFY(
                std::all_of(line.begin(), line.end(), [](char c) { return c >= ' ' && c < 0x7f; }));
        }
        QString subject;
        for (const QByteArray &word : head.mid(head.indexOf("=?")).split('\n')) {
            if (word.trimmed().startsWith("=?UTF-8?B?"))
                subject
                    += QString::fromUtf8(QByteArray::fromBase64(word.trimmed().mid(10).chopped(2)));
        }
        QCOMPARE(subject, notification.subject);

        QByteArray body = mail.mid(end + 2);
        QVERIFY(body.startsWith("a =3D b=20\n"));
        body.replace("=\n", "");
        QVERIFY(body.contains('\n' + QByteArray(300, 'x') + "\nStra=C3=9Fe\n"));

        notification.subject = u"web: =?UTF-8?Q?no?= encoded word"_s;
        QVERIFY(toMail(notification, {{u"root"_s}, {}}).contains("\nSubject: =?UTF-8?B?"));

        notification.subject = u"plain"_s;
        QVERIFY(toMail(notification, {{u"root"_s}, {}}).startsWith("To: root\nSubject: plain\n"));
    }
};

QTEST_APPLESS_MAIN(TestNotification)
#include "tst_notification.moc"
