// Are the kernel's tables of processes, mounts and sockets read correctly?

#include "util/mount_table.h"
#include "util/process_stat.h"
#include "util/read_file.h"
#include "util/socket_table.h"

#include <QFile>
#include <QProcess>
#include <QTcpServer>
#include <QTemporaryDir>
#include <QTest>
#include <QUdpSocket>

#include <algorithm>

#include <sys/stat.h>
#include <unistd.h>

namespace clustd {

using namespace Qt::Literals::StringLiterals;

class TestProcTables : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void parsesAProcessWithAMisleadingName()
    {
        const QByteArray text = "7 (a) Z (b) T 2 3 4 0 -1 68 0 0 0 0 30 12 9 9 20 0 5 0 777 1\n";
        const Process process = parseProcessStat(7, text).value_or(Process());
        QCOMPARE(process.name, u"a) Z (b"_s);
        QCOMPARE(process.state, 'T');
        QCOMPARE((QList{process.parent, process.group, process.session, process.threads}),
            (QList{2, 3, 4, 5}));
        QCOMPARE(process.cpuTicks, 42U);
        QCOMPARE(process.startTicks, 777U);
        QVERIFY(process.isExiting);
        QVERIFY(!parseProcessStat(7, text.left(40)));
    }

    void findsAChildUntilItHasExited()
    {
        QProcess child;
        child.start(u"cat"_s, QStringList());
        QVERIFY(child.waitForStarted());
        const auto pid = pid_t(child.processId());
        QCOMPARE(childrenOf(::getpid()), std::vector{pid});
        QCOMPARE(std::ranges::count(allProcessIds(), pid), 1);
        QCOMPARE(readProcess(pid).value_or(Process()).parent, ::getpid());
        child.closeWriteChannel();
        QVERIFY(child.waitForFinished());
        QVERIFY(!readProcess(pid));
        QVERIFY(readProcFile(pid, "comm").isEmpty());
    }

    void parsesMountsWithTagsAndEscapes()
    {
        const auto mounts = parseMountTable(
            "1 0 8:1 / / rw - ext4 /dev/sda1 rw\n"
            "2 1 0:9 /a\\011b /c\\040-\\040d\\134040 rw shared:1 master:2 - nfs4 host:/ rw\n"
            "3 1 - cut\n");
        QCOMPARE(mounts.size(), 2U);
        QCOMPARE(mounts[0].fileSystemType, "ext4"_ba);
        QCOMPARE(mounts[1].root, "/a\tb"_ba);
        QCOMPARE(mounts[1].mountPoint, "/c - d\\040"_ba);
        QCOMPARE(mounts[1].fileSystemType, "nfs4"_ba);
        QVERIFY(std::ranges::count(readMountTable(), "proc"_ba, &MountEntry::fileSystemType) > 0);
    }

    void followsLinksToARemoteMount()
    {
        const QTemporaryDir directory;
        const QByteArray base = QFile::encodeName(directory.path());
        QVERIFY(QFile::link(u"/remote/bin"_s, directory.filePath(u"absolute"_s)));
        QVERIFY(QFile::link(u"./absolute"_s, directory.filePath(u"relative"_s)));
        QVERIFY(QFile::link(u"loop"_s, directory.filePath(u"loop"_s)));
        const std::vector<MountEntry> mounts{{"/", "/", "nfs"}, {"/", "/remote", "nfs4"},
            {"/", "/fuse", "fuse.any"}, {"/", "/auto", "autofs"}, {"/", "/disk", "ext4"}};
        for (const QByteArray &path : QList<QByteArray>{"/remote", "//fuse/x", "/../disk/../auto/x",
                 "/remote/../x", base + "/absolute", base + "/relative/x"})
            QVERIFY2(crossesRemoteMount(path, mounts), path.constData());
        for (const QByteArray &path :
            QList<QByteArray>{"/", "/remote2/x", "/disk/remote", base + "/loop"})
            QVERIFY2(!crossesRemoteMount(path, mounts), path.constData());
    }

    void findsSockets_data()
    {
        QTest::addColumn<bool>("isTcp");
        QTest::addColumn<QString>("host");
        QTest::newRow("tcp") << true << "127.0.0.1";
        QTest::newRow("tcp6") << true << "::1";
        QTest::newRow("udp") << false << "127.0.0.1";
        QTest::newRow("udp6") << false << "::1";
    }
    void findsSockets()
    {
        QFETCH(bool, isTcp);
        QFETCH(QString, host);
        const QHostAddress address(host);
        QTcpServer tcp;
        QUdpSocket udp;
        if (!(isTcp ? tcp.listen(address) : udp.bind(address)) && host == u"::1")
            QSKIP("this host has no IPv6");
        struct stat status = {};
        QCOMPARE(::fstat(int(isTcp ? tcp.socketDescriptor() : udp.socketDescriptor()), &status), 0);
        const auto sockets = readSocketTable(isTcp ? u"tcp"_s : u"udp"_s);
        const auto found = std::ranges::find(sockets, status.st_ino, &SocketEntry::inode);
        QVERIFY(found != sockets.end());
        QCOMPARE(found->localAddress, address);
        QCOMPARE(found->localPort, isTcp ? tcp.serverPort() : udp.localPort());
        QCOMPARE(
            found->state, isTcp ? SocketEntry::State::Listening : SocketEntry::State::Unconnected);
    }

    void skipsTheHeadingAndIncompleteSockets()
    {
        QVERIFY(parseSocketTable("sl local_address rem_address st tx rx tr when retr uid inode\n"
                                 "0: 0100007F:1F90 00000000:0000 0A\n")
                    .empty());
    }
};

} // namespace clustd

QTEST_GUILESS_MAIN(clustd::TestProcTables)
#include "tst_proc_tables.moc"
