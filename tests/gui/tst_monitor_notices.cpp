// Does a desktop without a tray show what happens, and does a click open the monitor?

#include "window/desktop_notices.h"

#include <QApplication>
#include <QDBusConnection>
#include <QDBusContext>
#include <QDBusMessage>
#include <QProcess>
#include <QSignalSpy>
#include <QTest>

using clustd::monitor::DesktopNotices;
using namespace Qt::Literals::StringLiterals;

namespace {

/// What a desktop has there.
class Desktop : public QObject
{
    Q_OBJECT
    Q_CLASSINFO("D-Bus Interface", "org.freedesktop.Notifications")

public:
    QStringList shown;
    QVariantMap hints;

public Q_SLOTS:
    quint32 Notify(const QString &program, quint32, const QString &, const QString &title,
        const QString &text, const QStringList &, const QVariantMap &newHints, int)
    {
        shown << program + u": "_s + title + u": "_s + text;
        hints = newHints;
        return quint32(40 + shown.size());
    }

Q_SIGNALS:
    void ActionInvoked(quint32 id, const QString &action);
};

} // namespace

class TestMonitorNotices : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void theDesktopShowsThem()
    {
        DesktopNotices notices;
        QSignalSpy undelivered(&notices, &DesktopNotices::undelivered);
        notices.show(u"web: no master"_s, u"nobody listens yet"_s, true);
        QTRY_COMPARE(undelivered.size(), 1);
        QDBusConnection other = QDBusConnection::connectToBus(
            qEnvironmentVariable("DBUS_SESSION_BUS_ADDRESS"), u"desktop"_s);
        Desktop desktop;
        QVERIFY(other.registerObject(u"/org/freedesktop/Notifications"_s, &desktop,
            QDBusConnection::ExportAllSlots | QDBusConnection::ExportAllSignals));
        QVERIFY(other.registerService(u"org.freedesktop.Notifications"_s));

        QSignalSpy clicked(&notices, &DesktopNotices::clicked);
        notices.show(u"web: no master"_s, u"a <b> was lost"_s, true);
        QTRY_VERIFY(
            desktop.shown.contains(u"clustd-monitor: web: no master: a &lt;b&gt; was lost"_s));
        QCOMPARE(desktop.hints[u"urgency"_s].toInt(), 2);
        // The answer with its number may still be on its way.
        const auto isClicked = [&] {
            Q_EMIT desktop.ActionInvoked(7, u"default"_s); // Of another program
            Q_EMIT desktop.ActionInvoked(quint32(40 + desktop.shown.size()), u"default"_s);
            return !clicked.isEmpty();
        };
        QVERIFY(QTest::qWaitFor(isClicked));
        QCOMPARE(undelivered.size(), 1);
    }
};

/// A bus of its own, before anything of Qt looks for the desktop's.
int main(int argc, char **argv)
{
    QProcess bus;
    bus.start(u"dbus-daemon"_s, {u"--session"_s, u"--nofork"_s, u"--print-address=1"_s});
    if (!bus.waitForStarted(5000) || !bus.waitForReadyRead(5000)) {
        qWarning("no dbus-daemon here: skipped");
        return 77;
    }
    qputenv("DBUS_SESSION_BUS_ADDRESS", bus.readLine().trimmed());
    int code = 0;
    {
        const QApplication application(argc, argv);
        TestMonitorNotices test;
        code = QTest::qExec(&test, argc, argv);
    }
    bus.kill();
    bus.waitForFinished(5000);
    return code;
}

#include "tst_monitor_notices.moc"
