// Do a web server and a file system run by the agents that Debian has for them, and is nothing left
// of them, however they end?

#include "support/free_ports.h"
#include "support/ocf_agents.h"
#include "unit/drivers/driver_by_hand.h"

#include <QDir>
#include <QFile>
#include <QProcess>
#include <QSignalSpy>
#include <QTcpSocket>
#include <QTest>

#include <csignal>

#include <sched.h>
#include <sys/mount.h>
#include <unistd.h>

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace clustd::drivers {
namespace {

bool isMounted(const QString &folder)
{
    QFile mounts(u"/proc/self/mounts"_s);
    return mounts.open(QIODevice::ReadOnly) && mounts.readAll().contains(folder.toUtf8() + ' ');
}

bool run(const QString &program, const QStringList &arguments)
{
    return QProcess::execute(program, arguments) == 0;
}

} // namespace

class TestOcfAgents : public QObject
{
    Q_OBJECT

private:
    /// nginx on a port of its own.
    class WebServer
    {
    public:
        /// Empty, or why the agent cannot have it.
        QString make()
        {
            const QByteArray folder = hand.folder.path().toUtf8();
            QByteArray text = "pid DIR/nginx.pid;\nerror_log DIR/error.log;\nworker_processes 2;\n"
                              "events {}\nhttp {\n  access_log off;\n  server {\n"
                              "    listen 127.0.0.1:PORT;\n    location / { return 200 hello; }\n"
                              "  }\n";
            for (const char *temporary : {"client_body", "proxy", "fastcgi", "uwsgi", "scgi"})
                text += QByteArray("  ") + temporary + "_temp_path DIR/" + temporary + ";\n";
            QFile file(hand.folder.filePath(u"nginx.conf"_s));
            if (file.open(QIODevice::WriteOnly))
                file.write(text.replace("DIR", folder).replace("PORT", QByteArray::number(m_port))
                    + "}\n");
            return hand.make("{name: web, type: ocf, agent: 'ocf:heartbeat:nginx', parameters: "
                             "{configfile: '"
                + folder + "/nginx.conf'}}");
        }
        [[nodiscard]] bool answers() const
        {
            QTcpSocket client;
            client.connectToHost(QHostAddress::LocalHost, m_port);
            client.write("GET / HTTP/1.0\r\n\r\n");
            while (client.waitForReadyRead(5000)) { }
            return client.readAll().endsWith("hello");
        }

        DriverByHand hand;

    private:
        quint16 m_port = test::freePort();
    };

private Q_SLOTS:
    void initTestCase()
    {
        if (!test::hasOcfAgents())
            QSKIP(test::kNoOcfAgents);
    }

    void nginx()
    {
        if (!QFile::exists(u"/usr/sbin/nginx"_s))
            QSKIP("needs nginx");
        WebServer web;
        QCOMPARE(web.make(), QString());
        DriverByHand &hand = web.hand;
        QVERIFY(hand.check().startsWith(u"check exited with code 7 (not running)"));
        QCOMPARE(hand.stop(), u"ok"_s);
        QCOMPARE(hand.start(), u"ok"_s);
        QVERIFY(web.answers());
        QCOMPARE(hand.check(), u"ok"_s);
        QCOMPARE(hand.start(), u"ok"_s);

        QCOMPARE(hand.stop(), u"ok"_s);
        QVERIFY(!web.answers());
        QCOMPARE(hand.stop(), u"ok"_s);
    }

    void filesystem_data()
    {
        QTest::addColumn<QString>("type");
        QTest::newRow("memory") << u"tmpfs"_s;
        QTest::newRow("a disk") << u"ext4"_s;
    }
    void filesystem()
    {
        QFETCH(QString, type);
        // Nothing of it is seen outside.
        if (::geteuid() != 0 || ::unshare(CLONE_NEWNS) != 0
            || ::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0)
            QSKIP("needs root for a mount namespace of its own");
        DriverByHand hand;
        const QString folder = hand.folder.filePath(u"mnt"_s);
        QString device = u"tmpfs"_s;
        QString options;
        if (type != device) {
            device = hand.folder.filePath(u"disk"_s);
            options = u", options: loop"_s;
            if (!run(u"truncate"_s, {u"-s"_s, u"16M"_s, device})
                || !run(u"mkfs.ext4"_s, {u"-q"_s, device}) || !QDir().mkpath(folder)
                || !run(u"mount"_s, {u"-o"_s, u"loop"_s, device, folder})
                || !run(u"umount"_s, {folder}))
                QSKIP("needs a loop device");
        }
        QCOMPARE(
            hand.make(u"{name: disk, type: ocf, agent: 'ocf:heartbeat:Filesystem', parameters: "
                      "{device: '%1', directory: '%2', fstype: %3%4}}"_s
                          .arg(device, folder, type, options)
                          .toUtf8()),
            QString());
        QVERIFY(hand.check().startsWith(u"check exited with code 7 (not running)"));
        QCOMPARE(hand.stop(), u"ok"_s);
        QCOMPARE(hand.start(), u"ok"_s);
        QVERIFY(isMounted(folder));
        QCOMPARE(hand.check(), u"ok"_s);

        // Whoever uses it is ended with it.
        QProcess user;
        user.setWorkingDirectory(folder);
        user.start(u"sleep"_s, {u"1000"_s});
        QVERIFY(user.waitForStarted());
        QCOMPARE(hand.stop(), u"ok"_s);
        QVERIFY(!isMounted(folder));
        QTRY_COMPARE(user.state(), QProcess::NotRunning);

        QCOMPARE(hand.start(), u"ok"_s);
        QCOMPARE(::umount(QFile::encodeName(folder).constData()), 0);
        QVERIFY(hand.check().startsWith(u"check exited with code 7 (not running)"));
        QCOMPARE(hand.start(), u"ok"_s);
        QCOMPARE(hand.fence(10s), u"ok"_s);
        QVERIFY(!isMounted(folder));
        QCOMPARE(hand.start(), u"ok"_s);
        QVERIFY(hand.fenceAlone());
        QVERIFY(!isMounted(folder));
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestOcfAgents)
#include "tst_ocf_agents.moc"
