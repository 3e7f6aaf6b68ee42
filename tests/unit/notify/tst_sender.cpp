// Does each way carry the notification, and does one that fails or hangs end with a reason?

#include "notify/sender.h"
#include "support/http_server.h"
#include "support/patience.h"

#include <QFile>
#include <QJsonDocument>
#include <QJsonObject>
#include <QSignalSpy>
#include <QTemporaryDir>
#include <QTest>

#include <csignal>

using namespace clustd;
using namespace clustd::notify;
using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

class TestSender : public QObject
{
    Q_OBJECT

private:
    QString write(const QString &name, const QByteArray &text)
    {
        const QString path = m_folder->filePath(name);
        QFile file(path);
        if (!file.open(QIODevice::WriteOnly) || file.write(text) != text.size()
            || !file.setPermissions(QFile::ReadOwner | QFile::WriteOwner | QFile::ExeOwner))
            return {};
        return path;
    }
    [[nodiscard]] QByteArray read(const QString &name) const
    {
        QFile file(m_folder->filePath(name));
        return file.open(QIODevice::ReadOnly) ? file.readAll() : QByteArray();
    }
    static drivers::Command shell(const QString &text) { return {{u"/bin/sh"_s, u"-c"_s, text}}; }
    QList<Delivery> send(const config::Notify &ways, Duration within = DirectSender::kWithin)
    {
        Notification notification;
        notification.occasion = Occasion::NewMaster;
        notification.subject = u"web: cm-2 took over"_s;
        notification.text = u"web: cm-2 took over\n\nand \"more\"\n"_s;
        notification.node = u"cm-2"_s;
        notification.previousMaster = u"cm-1"_s;
        notification.term = 8;
        DirectSender sender(ways, {u"web"_s, u"cm-2"_s, {}, false, m_folder->path()}, within);
        QSignalSpy delivered(&sender, &DirectSender::delivered);
        sender.send(notification);
        if (!delivered.wait(30'000 * test::kPatience))
            return {};
        return delivered.first().first().value<QList<Delivery>>();
    }
    static Delivery of(const QList<Delivery> &deliveries, const QString &way)
    {
        for (const Delivery &delivery : deliveries) {
            if (delivery.way == way)
                return delivery;
        }
        return {way, u"is missing"_s, {}};
    }

    std::unique_ptr<QTemporaryDir> m_folder;

private Q_SLOTS:
    void init()
    {
        m_folder = std::make_unique<QTemporaryDir>();
        write(u"sendmail"_s, "#!/bin/sh\necho \"$@\" > \"$0.words\"\ncat > \"$0.mail\"\n");
        qputenv("PATH", m_folder->path().toLocal8Bit() + ":/usr/bin:/bin");
    }

    void aServerThatAsksToWaitIsLeftAlone()
    {
        test::HttpServer server([](const test::HttpServerRequest &) {
            return test::HttpServerAnswer{429, {}, "Retry-After: 300\r\n"};
        });
        config::Notify ways;
        ways.webhook = config::Notify::Webhook{
            {QString::fromLatin1(server.url("/chat")), u"POST"_s, {}, {}, {u"2xx"_s}}, {}, {}};
        DirectSender sender(ways, {u"web"_s, u"cm-2"_s, {}, false, m_folder->path()});
        QSignalSpy delivered(&sender, &DirectSender::delivered);
        QSignalSpy asked(&sender, &DirectSender::askedToWait);
        for (int count = 1; count <= 2; ++count) {
            sender.send({});
            QTRY_COMPARE_WITH_TIMEOUT(delivered.size(), count, 30'000 * test::kPatience);
        }
        QCOMPARE(server.requests.size(), 1);
        QCOMPARE(asked.size(), 1);
        const QString why = delivered.last().first().value<QList<Delivery>>().first().why;
        QVERIFY2(why.contains(u"the server allows a retry in"_s), qPrintable(why));
    }

    void eachWayCarriesIt()
    {
        test::HttpServer server;
        config::Notify ways;
        ways.command = shell(u"echo \"$CLUSTD_EVENT $CLUSTD_NODE $CLUSTD_PREVIOUS_MASTER "
                             u"$CLUSTD_TERM $CLUSTD_SUBJECT\" > said; "
                             "cat >> said"_s);
        ways.mail = {{u"ops@example.com"_s}, {}};
        ways.webhook
            = config::Notify::Webhook{{QString::fromLatin1(server.url("/chat")), u"POST"_s,
                                          {{u"Authorization"_s, u"Bearer {secret}"_s}},
                                          u"{\"text\": \"{subject}\", \"more\": \"{text}\", "
                                          u"\"from\": \"{previous_master}\"}"_s,
                                          {u"2xx"_s}},
                write(u"secret"_s, "s3cret\n"), {}};
        const QList<Delivery> deliveries = send(ways);
        for (const QString &way : {u"command"_s, u"mail"_s, u"webhook"_s})
            QCOMPARE(of(deliveries, way).why, QString());
        QCOMPARE(read(u"said"_s),
            "new-master cm-2 cm-1 8 web: cm-2 took over\nweb: cm-2 took over\n\nand \"more\"\n");
        QCOMPARE(read(u"sendmail.words"_s), "-t -i\n");
        QVERIFY(read(u"sendmail.mail"_s)
                    .startsWith("To: ops@example.com\nSubject: web: cm-2 took over\n"));
        QCOMPARE(server.requests.size(), 1);
        QCOMPARE(server.requests.first().header("Authorization"), "Bearer s3cret");
        const QJsonObject body = QJsonDocument::fromJson(server.requests.first().body).object();
        QCOMPARE(body[u"text"_s].toString(), u"web: cm-2 took over"_s);
        QCOMPARE(body[u"from"_s].toString(), u"cm-1"_s);
        QVERIFY(body[u"more"_s].toString().endsWith(u"and \"more\"\n"_s));
    }

    void whatFailsSaysWhy()
    {
        test::HttpServer server([](const test::HttpServer::Request &) {
            return test::HttpServer::Answer{.status = 403, .body = "no s3cret for you"};
        });
        config::Notify ways;
        ways.command = shell(u"echo hunter2; exit 7"_s);
        ways.mail = {{u"ops@example.com"_s}, {}};
        ways.webhook = config::Notify::Webhook{
            {QString::fromLatin1(server.url("/{secret}")), u"POST"_s, {}, {}, {u"2xx"_s}},
            write(u"secret"_s, "s3cret"), {}};
        write(u"sendmail"_s, "#!/bin/sh\nexit 75\n");
        qputenv("PATH", m_folder->path().toLocal8Bit());
        const QList<Delivery> deliveries = send(ways, 1s);
        QCOMPARE(of(deliveries, u"command"_s).why, u"command exited with code 7"_s);
        QCOMPARE(of(deliveries, u"command"_s).output, u"hunter2"_s);
        QCOMPARE(of(deliveries, u"mail"_s).why, u"sendmail exited with code 75"_s);
        QVERIFY2(!of(deliveries, u"webhook"_s).why.isEmpty(), "curl is not in PATH either");

        qputenv("PATH", m_folder->path().toLocal8Bit() + ":/usr/bin:/bin");
        const Delivery refused = of(send(ways), u"webhook"_s);
        QVERIFY2(refused.why.endsWith(u"answered 403 Forbidden"_s), qPrintable(refused.why));
        QVERIFY(!(refused.why + refused.output).contains(u"s3cret"_s));
    }

    /// A token where the whole URL belongs: curl repeats parts of it.
    void aSecretThatIsNoUrlIsNotRepeated()
    {
        config::Notify ways;
        ways.webhook = config::Notify::Webhook{{u"{secret}"_s, u"POST"_s, {}, {}, {u"2xx"_s}},
            write(u"secret"_s, "Hunter2://s3cret"), {}};
        const Delivery failed = of(send(ways, 1s), u"webhook"_s);
        QVERIFY2(failed.why.contains(u"does not begin with http://"_s), qPrintable(failed.why));
        QVERIFY(!(failed.why + failed.output).contains(u"hunter2"_s, Qt::CaseInsensitive));
    }

    void whatHangsIsKilled()
    {
        config::Notify ways;
        ways.command = shell(u"trap '' TERM; echo $$ > pid; sleep 1000 & wait; sleep 1000"_s);
        const QList<Delivery> deliveries = send(ways, 500ms);
        QVERIFY(of(deliveries, u"command"_s).why.contains(u"took longer than"_s));
        const pid_t pid = read(u"pid"_s).trimmed().toInt();
        QVERIFY(pid > 0);
        QTRY_VERIFY(::kill(-pid, 0) != 0);
    }
};

QTEST_GUILESS_MAIN(TestSender)
#include "tst_sender.moc"
