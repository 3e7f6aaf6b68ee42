// Does a driver keep waiting if its mount is removed while clustd probes it?

#include "drivers/chain/readiness.h"

#include <QTemporaryDir>
#include <QTest>

#include <optional>

#include <sched.h>
#include <sys/mount.h>

namespace clustd::drivers {

class TestMountReadiness : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void aBareDirectoryIsNoMount()
    {
        if (::unshare(CLONE_NEWNS) != 0
            || ::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0)
            QSKIP("this user cannot create a mount namespace");
        const QTemporaryDir directory;
        const QByteArray path = QFile::encodeName(directory.path());
        QCOMPARE(::mount("none", path.constData(), "tmpfs", 0, nullptr), 0);

        Readiness readiness;
        std::optional<bool> isReady;
        readiness.await({{Needed::Kind::Mount, directory.path()}}, std::chrono::milliseconds(500),
            [&isReady](const Outcome &outcome) { isReady = outcome.isOk; });
        // This timer fires directly after the one that starts the probe.
        QTimer removal;
        removal.setSingleShot(true);
        removal.callOnTimeout(this, [&path] { ::umount2(path.constData(), MNT_DETACH); });
        removal.start(0);
        QTRY_VERIFY(isReady.has_value());
        QCOMPARE(isReady, std::optional(false));
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestMountReadiness)
#include "tst_mount_readiness.moc"
