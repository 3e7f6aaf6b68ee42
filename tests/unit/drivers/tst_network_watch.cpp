// Does a network watch notice every change after the kernel has dropped reports? It needs root.

#include "drivers/contract/network_watch.h"
#include "support/is_seen.h"

#include <QAbstractEventDispatcher>
#include <QFile>
#include <QProcess>
#include <QTest>

#include <linux/rtnetlink.h>
#include <sched.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

class TestNetworkWatch : public QObject
{
    Q_OBJECT

    /// Runs @p commands with `ip`, and processes no event meanwhile.
    static bool runIp(const QByteArray &commands)
    {
        QProcess ip;
        ip.start(u"ip"_s, {u"-batch"_s, u"-"_s});
        ip.write(commands);
        ip.closeWriteChannel();
        return ip.waitForFinished(test::kWait) && ip.exitCode() == 0;
    }

private Q_SLOTS:
    /// The event loop of GLib would read the socket again before the timer fires.
    void initTestCase()
    {
        QVERIFY2(QAbstractEventDispatcher::instance()->inherits("QEventDispatcherUNIX"),
            "set QT_NO_GLIB=1, as the daemon does");
    }

    void aChangeRightAfterAnOverflowIsNoticed()
    {
        QFile bufferSize(u"/proc/sys/net/core/rmem_default"_s);
        if (!bufferSize.open(QIODevice::ReadOnly) || ::unshare(CLONE_NEWNET) != 0)
            QSKIP("needs root and network namespaces");
        // Each report occupies more than 256 bytes of the socket's buffer.
        const qsizetype reportCount = bufferSize.readAll().trimmed().toLongLong() / 256;

        QTimer timer;
        timer.setSingleShot(true);
        int wakeUps = 0;
        connect(&timer, &QTimer::timeout, this, [&wakeUps] {
            if (++wakeUps == 1)
                QVERIFY(runIp("address add 10.1.0.1/24 dev lo\n"));
        });
        const NetworkWatch watch(
            RTMGRP_IPV4_IFADDR,
            [](const NetworkWatch::Event &event) {
                return event.address && event.address->prefix.length == 24;
            },
            timer);
        QCOMPARE(watch.error(), 0);

        QVERIFY(runIp("address replace 10.2.0.1/32 dev lo\n"_ba.repeated(reportCount)));
        QVERIFY2(test::isSeen([&] { return wakeUps >= 1; }), "the overflow went unnoticed");
        QVERIFY2(test::isSeen([&] { return wakeUps == 2; }), "the later change went unnoticed");
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestNetworkWatch)
#include "tst_network_watch.moc"
