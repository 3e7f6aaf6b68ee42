// Does the service manager hear what sd_notify(3) says that it wants to hear?

#include "runner/service_manager.h"

#include <QFile>
#include <QTemporaryDir>
#include <QTest>

#include <chrono>
#include <cstring>

#include <linux/sched.h>
#include <sched.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

using namespace Qt::Literals::StringLiterals;

namespace clustd::daemon {

class TestServiceManager : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    /// After a suspend the boot clock is ahead; systemd compares with the other one.
    void aReloadHasTheTimeOfTheMonotonicClock()
    {
        const QTemporaryDir folder;
        const QByteArray path = QFile::encodeName(folder.filePath(u"notify"_s));
        sockaddr_un address{};
        address.sun_family = AF_UNIX;
        std::memcpy(address.sun_path, path.constData(), std::size_t(path.size()));
        const int socket = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
        QCOMPARE(::bind(socket, reinterpret_cast<const sockaddr *>(&address), sizeof address), 0);
        qputenv("NOTIFY_SOCKET", path);

        // For the processes that this one makes from now on.
        QFile offsets(u"/proc/self/timens_offsets"_s);
        if (::unshare(CLONE_NEWTIME) != 0 || !offsets.open(QIODevice::WriteOnly)
            || offsets.write("boottime 86400 0\n") < 0 || !offsets.flush())
            QSKIP("needs root for a time namespace of its own");
        const pid_t child = ::fork();
        if (child == 0) {
            ServiceManager().reloading();
            ::_exit(0);
        }
        int status = -1;
        QCOMPARE(::waitpid(child, &status, 0), child);
        QCOMPARE(status, 0);

        QByteArray said(256, '\0');
        said.resize(::recv(socket, said.data(), std::size_t(said.size()), MSG_DONTWAIT));
        ::close(socket);
        QVERIFY2(said.startsWith("RELOADING=1\nMONOTONIC_USEC="), said.constData());
        const std::chrono::microseconds told(said.mid(said.lastIndexOf('=') + 1).toLongLong());
        const auto now = std::chrono::steady_clock::now().time_since_epoch();
        QVERIFY2(told <= now && now - told < std::chrono::hours(1), said.constData());
    }
};

} // namespace clustd::daemon

QTEST_GUILESS_MAIN(clustd::daemon::TestServiceManager)
#include "tst_service_manager.moc"
