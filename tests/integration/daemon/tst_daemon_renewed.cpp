// Does a daemon use what was renewed in its place, and do people hear of what must be?

#include "support/daemon_cluster.h"
#include "support/free_ports.h"
#include "support/http_tools.h"

#include <QSaveFile>
#include <QTcpSocket>
#include <QTest>

using namespace Qt::Literals::StringLiterals;
using clustd::test::CommandResult;
using clustd::test::DaemonCluster;
using clustd::test::kWait;

namespace {

/// As programs do that renew such files.
void replace(const QString &path, const QByteArray &text)
{
    QSaveFile file(path);
    if (!file.open(QIODevice::WriteOnly) || file.write(text) != text.size() || !file.commit())
        qFatal("cannot write %s", qPrintable(path));
    QFile::setPermissions(path, QFile::ReadOwner | QFile::WriteOwner);
}

/// The status line of an answer to who shows @p token.
QByteArray answerTo(quint16 port, const QByteArray &token)
{
    QTcpSocket socket;
    socket.connectToHost(QHostAddress::LocalHost, port);
    if (!socket.waitForConnected(kWait))
        return {};
    socket.write("GET /cluster HTTP/1.0\r\nAuthorization: Bearer " + token + "\r\n\r\n");
    while (!socket.canReadLine() && socket.waitForReadyRead(kWait)) { }
    return socket.readLine().split(' ').value(1);
}

} // namespace

class TestDaemonRenewed : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void aTokenHoldsWithoutAReload()
    {
        const quint16 port = clustd::test::freePort();
        DaemonCluster::Options options;
        options.machines = 1;
        options.drivers = [port](int) {
            return u"http: {bind: '127.0.0.1:%1', token_file: FOLDER/token}\n"_s.arg(port);
        };
        DaemonCluster cluster(options);
        const QString file = cluster.folder() + u"/token"_s;
        replace(file, "0123456789abcdef\n");
        cluster.start(0);
        QCOMPARE(cluster.waitForMaster(), 0);
        QCOMPARE(answerTo(port, "0123456789abcdef"), "200"_ba);
        replace(file, "fedcba9876543210\n");
        QTRY_COMPARE_WITH_TIMEOUT(answerTo(port, "fedcba9876543210"), "200"_ba, kWait);
        QCOMPARE(answerTo(port, "0123456789abcdef"), "401"_ba);
        // What nobody could use is not used.
        replace(file, "short\n");
        QTRY_VERIFY_WITH_TIMEOUT(cluster.alarms(0).contains(u"config-invalid"_s), kWait);
        QCOMPARE(answerTo(port, "fedcba9876543210"), "200"_ba);
        replace(file, "0123456789abcdef\n");
        QTRY_VERIFY_WITH_TIMEOUT(!cluster.alarms(0).contains(u"config-invalid"_s), kWait);
        // The runner clears the alarm, and the daemon parses the new token in another thread.
        QTRY_COMPARE_WITH_TIMEOUT(answerTo(port, "0123456789abcdef"), "200"_ba, kWait);
    }

    void aCertificateThatEndsSoonIsAnAlarm()
    {
        const auto certificate = [](const QString &days) {
            // Only x509 accepts a lifetime of 0 days, with which the certificate expires at once.
            return clustd::test::said(u"sh"_s,
                {u"-c"_s,
                    u"openssl genpkey -algorithm ed25519 | openssl x509 -new -key /dev/stdin -subj /CN=ca -days "_s
                        + days});
        };
        const std::optional<QByteArray> old = certificate(u"0"_s);
        if (!old)
            QSKIP("openssl is not installed");
        DaemonCluster::Options options;
        options.machines = 1;
        options.drivers = [](int) {
            return u"drivers:\n  - {name: hook, type: webhook, url: 'https://127.0.0.1:1/', start: "
                   u"none, stop: none, ca_file: FOLDER/ca.pem}\n"_s;
        };
        DaemonCluster cluster(options);
        const QString file = cluster.folder() + u"/ca.pem"_s;
        replace(file, *old);
        cluster.start(0);
        QCOMPARE(cluster.waitForMaster(), 0);
        QTRY_VERIFY_WITH_TIMEOUT(cluster.alarms(0).contains(u"certificate-expires"_s), kWait);
        for (const QString &command : {u"doctor"_s, u"check"_s}) {
            const CommandResult said = cluster.command(0, {command});
            const QByteArray all = said.out + said.err;
            QVERIFY2(all.contains("drivers[0].ca_file: the certificate in"), all.constData());
        }
        replace(file, *certificate(u"400"_s));
        QTRY_VERIFY_WITH_TIMEOUT(!cluster.alarms(0).contains(u"certificate-expires"_s), kWait);
    }
};

QTEST_GUILESS_MAIN(TestDaemonRenewed)
#include "tst_daemon_renewed.moc"
