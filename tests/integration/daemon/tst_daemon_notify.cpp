// Do people hear of a failover once, by mail, webhook and command, from the new master, and also
// when that one dies as it tells them?

#include "support/daemon_cluster.h"
#include "support/http_server.h"
#include "support/mail_server.h"

#include <QFile>
#include <QJsonDocument>
#include <QTest>

using namespace Qt::Literals::StringLiterals;
using clustd::test::DaemonCluster;
using clustd::test::HttpServer;
using clustd::test::isSeen;
using clustd::test::kWait;
using clustd::test::MailServer;

namespace {

/// What a mail transport agent does, without a queue.
const QByteArray kSendmail = R"(#!/usr/bin/python3
import email.utils, smtplib, sys
assert sys.argv[1:4] == ["-t", "-i", "-f"], sys.argv
text = sys.stdin.buffer.read()
mail = email.message_from_bytes(text)
to = [address for _, address in email.utils.getaddresses(mail.get_all("To"))]
with smtplib.SMTP("127.0.0.1", PORT) as server:
    server.sendmail(sys.argv[4], to, text)
)";

/// "command cm-2: ...", "mail cm-2: ...", "webhook cm-2: ..."
QStringList byEachWay(const QStringList &lines)
{
    QStringList all;
    for (const QString &way : {u"command "_s, u"mail "_s, u"webhook "_s}) {
        for (const QString &line : lines)
            all += way + line;
    }
    return all;
}

/// In the words of the first lines, which go on with when, why and what to do.
QString tookOver(const QString &master, const QString &former)
{
    return u"%1: clustd: %1 took over from %2"_s.arg(master, former);
}

} // namespace

class TestDaemonNotify : public QObject
{
    Q_OBJECT

private:
    DaemonCluster::Options options()
    {
        DaemonCluster::Options options;
        options.drivers = [this](int i) {
            const QString id = u"cm-%1"_s.arg(i + 1);
            return u"drivers:\n  - name: stamp\n    type: exec\n    run: ['%1', "
                   u"'FOLDER/stamps-%2']\n"
                   "notify:\n"
                   "  mail: {to: ops@example.com, from: %2@example.com}\n"
                   "  webhook: {url: '%3'}\n"
                   "  command: |\n"
                   "    if [ -e FOLDER/hangs ]; then touch FOLDER/hanging; exec sleep 1000; fi\n"
                   "    echo \"$CLUSTD_NODE: $CLUSTD_SUBJECT\" >> FOLDER/told\n"_s.arg(
                       DaemonCluster::stampService(), id, QString::fromLatin1(m_web.url()));
        };
        return options;
    }

    /// The first lines of what came by each way, with who sent it.
    [[nodiscard]] QStringList heard(const QString &what) const
    {
        QStringList lines;
        const auto add = [&](const QString &way, const QString &node, const QString &subject) {
            if (subject.contains(what))
                lines += u"%1 %2: %3"_s.arg(way, node, subject.section(u" at "_s, 0, 0));
        };
        QFile file(m_cluster->folder() + u"/told"_s);
        if (file.open(QIODevice::ReadOnly)) {
            for (const QByteArray &line : file.readAll().split('\n'))
                add(u"command"_s, QString::fromUtf8(line.left(4)), QString::fromUtf8(line.mid(6)));
        }
        for (const MailServer::Mail &mail : m_post.mails) {
            const qsizetype at = mail.text.indexOf("\nSubject: ") + 10;
            const QByteArray subject = mail.text.mid(at).split('\n').first();
            add(u"mail"_s, QString::fromUtf8(mail.from.split('@').first()),
                QString::fromUtf8(subject));
        }
        for (const QJsonObject &message : m_messages)
            add(u"webhook"_s, message[u"node"_s].toString(), message[u"subject"_s].toString());
        return lines;
    }

    /// Whether machine @p i has seen for a while that all is well.
    [[nodiscard]] bool isSettled(int i) const
    {
        const auto uptime = [&]() -> int {
            const QJsonObject status = m_cluster->status(i);
            return status[u"can_lose"_s].toInt() > 0 ? status[u"nodes"_s][i][u"uptime_s"_s].toInt()
                                                     : -1;
        };
        if (!QTest::qWaitFor([&] { return uptime() >= 0; }, kWait))
            return false;
        const int from = uptime();
        return QTest::qWaitFor([&] { return uptime() >= from + 2; }, kWait);
    }

    /// From now on nothing gets through by any way, or all does.
    void hang(bool hangs)
    {
        const QString flag = m_cluster->folder() + u"/hangs"_s;
        if (!hangs)
            QFile::remove(flag);
        else if (!QFile(flag).open(QIODevice::WriteOnly))
            qFatal("cannot write %s", qPrintable(flag));
        m_post.hangs = hangs;
        m_webHangs = hangs;
    }
    [[nodiscard]] bool hangsByEachWay() const
    {
        return QFile::exists(m_cluster->folder() + u"/hanging"_s) && m_post.hanging > 0
            && m_messagesLost > 0;
    }

    /// `clustd notify test` on machine @p i, while the servers here answer it.
    [[nodiscard]] int notifyTest(int i) const
    {
        QProcess process;
        process.start(QStringLiteral(CLUSTD_PROGRAM),
            {u"notify"_s, u"test"_s, u"--config"_s, m_cluster->configFile(i)});
        const bool isOver = QTest::qWaitFor(
            [&process] { return process.state() == QProcess::NotRunning; }, kWait);
        return isOver ? process.exitCode() : -1;
    }

    QTemporaryDir m_programs;
    MailServer m_post;
    HttpServer m_web;
    bool m_webHangs = false;
    int m_webStatus = 200;
    QList<QJsonObject> m_messages; ///< That the webhook took
    int m_messagesLost = 0;
    std::unique_ptr<DaemonCluster> m_cluster; ///< For all tests, in their order
    int m_master = 0;

private Q_SLOTS:
    void initTestCase()
    {
        m_web.setHandler([this](const HttpServer::Request &request) {
            if (m_webHangs)
                ++m_messagesLost;
            else if (m_webStatus == 200)
                m_messages += QJsonDocument::fromJson(request.body).object();
            return HttpServer::Answer{.status = m_webStatus, .isSent = !m_webHangs};
        });
        QFile sendmail(m_programs.filePath(u"sendmail"_s));
        QVERIFY(sendmail.open(QIODevice::WriteOnly));
        sendmail.write(QByteArray(kSendmail).replace("PORT", QByteArray::number(m_post.port())));
        QVERIFY(sendmail.setPermissions(QFile::ReadOwner | QFile::ExeOwner));
        sendmail.close();
        qputenv("PATH", m_programs.path().toLocal8Bit() + ':' + qgetenv("PATH"));
        m_cluster = std::make_unique<DaemonCluster>(options());
        QCOMPARE(m_cluster->startOnFirst(), QString());
    }
    void init()
    {
        if (!m_cluster)
            QSKIP("An earlier test has failed.");
    }
    void cleanup()
    {
        if (QTest::currentTestFailed())
            m_cluster.reset(); // It prints its logs.
    }

    void theNewMasterTellsOfAFailover()
    {
        QVERIFY(isSettled(1) && isSettled(2));
        m_cluster->cutPower(0);
        m_master = m_cluster->waitForSuccessor(0);
        QVERIFY(m_master > 0);
        QTRY_COMPARE_WITH_TIMEOUT(heard(u"took over"_s).size(), 3, kWait);
        QCOMPARE(heard(u"took over"_s), byEachWay({tookOver(m_cluster->id(m_master), u"cm-1"_s)}));
        QCOMPARE(m_post.mails.first().to, QByteArrayList{"ops@example.com"});
    }

    void whatADyingMasterCouldNotTellIsToldByTheNext()
    {
        const QString first = tookOver(m_cluster->id(m_master), u"cm-1"_s);
        m_cluster->start(0);
        QVERIFY(isSettled(0));
        hang(true);
        QCOMPARE(m_cluster->command(2, {u"switchover"_s, u"--to"_s, u"cm-1"_s}).code, 0);
        QTRY_VERIFY_WITH_TIMEOUT(hangsByEachWay(), kWait);
        // That costs the service nothing.
        QCOMPARE(m_cluster->activeMaster(2), u"cm-1"_s);
        m_cluster->cutPower(0);
        hang(false);

        QTRY_COMPARE_WITH_TIMEOUT(heard(u"took over"_s).size(), 6, kWait);
        m_master = m_cluster->waitForMaster();
        QVERIFY(m_master > 0);
        const QStringList both{first, tookOver(m_cluster->id(m_master), u"cm-1"_s)};
        // What is told later shows that nobody had more to say of it.
        QTRY_COMPARE_WITH_TIMEOUT(heard(u"can lose no more"_s).size(), 3, kWait);
        QCOMPARE(heard(u"took over"_s), byEachWay(both));
        const QByteArray events
            = m_cluster->command(m_master, {u"events"_s, u"--event"_s, u"notified"_s}).out;
        QCOMPARE(events.count(" took over from "), 2);
        QCOMPARE(m_cluster->judge(), QString());
    }

    void aWayThatFailsIsAnAlarmUntilItWorks()
    {
        const auto isAlarmOn
            = [this] { return m_cluster->alarms(m_master).contains(u"notify-failed"_s); };
        // Refused while it sends anything else.
        const auto getsThrough = [this] { return notifyTest(m_master) == 0; };
        QVERIFY(isSeen(getsThrough));
        m_webStatus = 404;
        QVERIFY(isSeen([&] { return notifyTest(m_master) == 1 && isAlarmOn(); }));
        m_webStatus = 200;
        QVERIFY(isSeen(getsThrough));
        QVERIFY(!isAlarmOn());
        QCOMPARE(m_cluster->command(m_master, {u"notify"_s, u"tset"_s}).code, 2);
    }

    void aMaintenanceThatAScriptHasLeftBehindIsReported()
    {
        const auto maintain = [this](const QString &kind) {
            return m_cluster->command(3 - m_master, {u"maintenance"_s, u"on"_s, u"--kind"_s, kind});
        };
        const QString left = u"a rolling update has left %1"_s.arg(m_cluster->id(3 - m_master));
        m_cluster->start(0); // A host gets its turn only beside a majority.
        const QStringList mayStop{u"host"_s, u"may-stop"_s};
        QTRY_COMPARE_WITH_TIMEOUT(m_cluster->command(3 - m_master, mayStop).code, 0, kWait);
        for (const QString &kind : {u"update"_s, u"stopped-update"_s}) {
            const auto result = maintain(kind);
            QVERIFY2(result.code == 0, result.err.constData());
        }
        QTRY_COMPARE_WITH_TIMEOUT(heard(left).size(), 3, kWait);
    }
};

QTEST_GUILESS_MAIN(TestDaemonNotify)
#include "tst_daemon_notify.moc"
