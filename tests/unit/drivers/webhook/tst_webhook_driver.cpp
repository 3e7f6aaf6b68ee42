// Does a web server hear who is master, whatever it answers, and does nobody else hear the secret?

#include "support/http_server.h"
#include "support/silent_port.h"
#include "unit/drivers/driver_by_hand.h"

#include <QDir>
#include <QFile>
#include <QJsonDocument>
#include <QJsonObject>
#include <QTest>

#include <unistd.h>

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace clustd::drivers {

using Answer = test::HttpServer::Answer;
using Request = test::HttpServer::Request;

class TestWebhookDriver : public QObject
{
    Q_OBJECT

private:
    [[nodiscard]] QByteArray yaml(const QByteArray &keys) const
    {
        return "{name: hook, type: webhook, url: '" + m_server->url("/hook") + "', " + keys + "}";
    }
    QString secretFile(const QByteArray &text, QFile::Permissions rights = QFile::ReadOwner)
    {
        const QString path = m_hand->folder.filePath(u"secret"_s);
        QFile file(path);
        if (!file.open(QIODevice::WriteOnly) || file.write(text) != text.size()
            || !file.setPermissions(rights))
            return {};
        return path;
    }
    /// Whether a process of this machine has @p text on its command line or in its environment.
    static bool isSeenByOthers(const QByteArray &text)
    {
        const QStringList processes = QDir(u"/proc"_s).entryList({u"[1-9]*"_s}, QDir::Dirs);
        for (const QString &pid : processes) {
            for (const QString &name : {u"cmdline"_s, u"environ"_s}) {
                QFile file(u"/proc/%1/%2"_s.arg(pid, name));
                if (file.open(QIODevice::ReadOnly) && file.readAll().contains(text))
                    return true;
            }
        }
        return false;
    }

    /// "Uid:" and "CapPrm:" of the process that asks the server.
    [[nodiscard]] QStringList rightsOfHelper() const
    {
        const QByteArray mark = m_hand->scope.mark(m_hand->config.name);
        const QStringList processes = QDir(u"/proc"_s).entryList({u"[1-9]*"_s}, QDir::Dirs);
        for (const QString &pid : processes) {
            QFile environment(u"/proc/%1/environ"_s.arg(pid));
            QFile status(u"/proc/%1/status"_s.arg(pid));
            if (environment.open(QIODevice::ReadOnly) && environment.readAll().contains(mark)
                && status.open(QIODevice::ReadOnly)) {
                const QStringList lines = QString::fromUtf8(status.readAll()).split(u'\n');
                return lines.filter(u"Uid:"_s) + lines.filter(u"CapPrm:"_s);
            }
        }
        return {};
    }

    std::unique_ptr<DriverByHand> m_hand;
    std::unique_ptr<test::HttpServer> m_server;

private Q_SLOTS:
    void init()
    {
        m_hand = std::make_unique<DriverByHand>();
        m_server = std::make_unique<test::HttpServer>();
    }

    void tellsWhoIsMaster()
    {
        QCOMPARE(m_hand->make(yaml("check: {url: '" + m_server->url("/health") + "'}")), QString());
        m_hand->activation.reason = u"\"cm-1\" was elected\\\n"_s;
        m_hand->activation.previousMaster = u"cm-2"_s;
        // Whether anything is left from before is no question for the server.
        const Instant deadline = std::exchange(m_hand->activation.deadline, {});
        QCOMPARE(m_hand->stop(), u"ok"_s);
        QCOMPARE(m_hand->check(), u"check: was not started"_s);
        QCOMPARE(m_server->requests.size(), 0);
        m_hand->activation.deadline = deadline;

        QCOMPARE(m_hand->start(), u"ok"_s);
        QCOMPARE(m_hand->check(), u"ok"_s);
        QCOMPARE(m_hand->stop(), u"ok"_s);
        QCOMPARE(m_server->requests.size(), 3);
        const Request start = m_server->requests[0];
        QCOMPARE(start.method, "POST");
        QCOMPARE(start.target, "/hook");
        QCOMPARE(start.header("Content-Type"), "application/json");
        const QJsonObject said = QJsonDocument::fromJson(start.body).object();
        QCOMPARE(said[u"action"_s], u"start"_s);
        QCOMPARE(said[u"term"_s], 7);
        QCOMPARE(said[u"previous_master"_s], u"cm-2"_s);
        QCOMPARE(said[u"reason"_s], m_hand->activation.reason);
        QCOMPARE(m_server->requests[1].method, "GET");
        QCOMPARE(m_server->requests[1].target, "/health");
        QCOMPARE(m_server->requests[1].body, QByteArray());
        QVERIFY(m_server->requests[2].body.contains("\"action\":\"stop\""));
    }

    void eachActionHasItsOwnRequest()
    {
        QCOMPARE(m_hand->make(
                     yaml("headers: {X-Node: '{node}', X-Why: '{reason}'}, body: 'who={master}', "
                          "stop: none, start: {method: put, url: '"
                         + m_server->url("/{cluster}?why={reason}") + "', expect: [204, 409]}")),
            QString());
        m_server->setHandler([](const Request &) { return Answer{409}; });
        m_hand->activation.reason = u"a&b c\r\nX-Evil: 1"_s;
        QCOMPARE(m_hand->start(), u"ok"_s);
        QCOMPARE(m_hand->stop(), u"ok"_s);
        QCOMPARE(m_server->requests.size(), 1);
        const Request request = m_server->requests[0];
        QCOMPARE(request.method, "PUT");
        QCOMPARE(request.target, "/test?why=a%26b%20c%0D%0AX-Evil%3A%201");
        QCOMPARE(request.header("X-Node"), "n1");
        QCOMPARE(request.header("X-Evil"), QByteArray());
        QCOMPARE(request.header("Content-Type"), "text/plain; charset=utf-8");
        QCOMPARE(request.body, "who=n1");
    }

    void triesAgainWhatMayPass()
    {
        QCOMPARE(m_hand->make(yaml("")), QString());
        QList<Answer> answers{{503}, {429, "slow down", "Retry-After: 1\r\n"}, {200}};
        m_server->setHandler([&answers](const Request &) { return answers.takeFirst(); });
        QCOMPARE(m_hand->start(), u"ok"_s);
        QCOMPARE(m_server->requests.size(), 3);
    }

    void asksNobodyWhoWantsToBeLeftAlone_data()
    {
        QTest::addColumn<QByteArray>("wait");
        QTest::addColumn<QString>("text");
        QTest::newRow("seconds") << QByteArray("Retry-After: 300\r\n")
                                 << u"retry allowed after 5m"_s;
        // By the clock of the server.
        QTest::newRow("a date") << QByteArray("Date: Fri, 31 Dec 1999 23:58:59 GMT\r\n"
                                              "Retry-After: Sat, 01 Jan 2000 00:00:59 GMT\r\n")
                                << u"retry allowed after 2m"_s;
    }
    void asksNobodyWhoWantsToBeLeftAlone()
    {
        QFETCH(QByteArray, wait);
        QFETCH(QString, text);
        QCOMPARE(m_hand->make(yaml("check: {}")), QString());
        Answer answer;
        m_server->setHandler([&answer](const Request &) { return answer; });
        QCOMPARE(m_hand->start(), u"ok"_s);
        answer = {403, "too often", wait};
        // That says nothing about what is checked.
        QCOMPARE(m_hand->check(), u"ok"_s);
        QCOMPARE(m_hand->check(), u"ok"_s);
        QCOMPARE(m_server->requests.size(), 2);
        QCOMPARE(m_hand->stop(), u"ok"_s);
        QVERIFY(m_hand->start().contains(u"403 Forbidden; the server allows a retry in "_s));
        QCOMPARE(m_server->requests.size(), 2);

        QCOMPARE(m_hand->make(yaml("")), QString());
        const QString said = m_hand->start();
        QVERIFY2(said.contains(text), qPrintable(said));
    }

    void saysWhyItFailed_data()
    {
        QTest::addColumn<int>("status");
        QTest::addColumn<QByteArray>("headers");
        QTest::addColumn<QString>("why");
        QTest::newRow("refused") << 404 << QByteArray()
                                 << u"answered 404 Not Found | 'no such hook'"_s;
        QTest::newRow("elsewhere")
            << 301 << QByteArray("Location: /other\r\n") << u"does not follow redirects"_s;
        QTest::newRow("for good") << 503 << QByteArray() << u"Service Unavailable ("_s;
        QTest::newRow("too long a pause")
            << 429 << QByteArray("Retry-After: 3600\r\n") << u"retry allowed after 1h"_s;
    }
    void saysWhyItFailed()
    {
        QFETCH(int, status);
        QFETCH(QByteArray, headers);
        QFETCH(QString, why);
        QCOMPARE(m_hand->make(yaml("timeouts: {start: 2s, stop: 2s}")), QString());
        m_server->setHandler([&](const Request &) {
            return Answer{status, "no such hook", headers};
        });
        const QString said = m_hand->start();
        QVERIFY2(
            said.startsWith(u"start: http://127.0.0.1:"_s) && said.contains(why), qPrintable(said));
        // That nobody hears of the end is no reason to go on.
        QCOMPARE(m_hand->stop(), u"ok"_s);
    }

    void saysWhyThereWasNoAnswer()
    {
        const test::SilentPort silent{QHostAddress(QHostAddress::LocalHost)};
        QVERIFY(silent.isSilent());
        const QByteArray keys = "timeouts: {start: 1s}, start: {url: 'http://127.0.0.1:";
        QCOMPARE(m_hand->make(yaml(keys + QByteArray::number(silent.port()) + "'}")), QString());
        QString said = m_hand->start();
        QVERIFY2(said.contains(u"curl took longer than"), qPrintable(said));

        QCOMPARE(m_hand->make(yaml(keys + "1'}")), QString());
        said = m_hand->start();
        QVERIFY2(said.contains(u"Failed to connect"), qPrintable(said));

        const QByteArray path = qgetenv("PATH");
        qputenv("PATH", "/nowhere");
        said = m_hand->start();
        qputenv("PATH", path);
        QVERIFY2(said.contains(u"no such program in /nowhere"), qPrintable(said));
    }

    /// Who reads what others answer can do nothing on this machine.
    void theHelperHasNoRights()
    {
        if (::geteuid() != 0)
            QSKIP("needs root to have rights that it can do without");
        QCOMPARE(m_hand->make(yaml("")), QString());
        QStringList rights;
        m_server->setHandler([&](const Request &) {
            rights = rightsOfHelper();
            return Answer();
        });
        QCOMPARE(m_hand->start(), u"ok"_s);
        const QStringList expected{
            u"Uid:\t65527\t65527\t65527\t65527"_s, u"CapPrm:\t"_s + QString(16, u'0')};
        QCOMPARE(rights, expected);
    }

    void canBeCutShort()
    {
        QCOMPARE(m_hand->make(yaml("")), QString());
        m_server->setHandler([](const Request &) { return Answer{.isSent = false}; });
        const QString said = m_hand->await([this](auto done) {
            m_hand->driver->start(m_hand->activation, done);
            QVERIFY(QTest::qWaitFor([this] { return !m_server->requests.isEmpty(); }, 10000));
            m_hand->driver->cutShort();
        });
        QCOMPARE(said, u"start: was interrupted"_s);
    }

    void nobodySeesTheSecret()
    {
        // It is longer than the part of a reply that clustd quotes.
        const QByteArray secret = QByteArray("s3cr3t+/").repeated(12) + '=';
        const QString file = secretFile(secret + '\n');
        QCOMPARE(m_hand->make(yaml(
                     "headers: {Authorization: 'Bearer {secret}'}, secret_file: " + file.toUtf8())),
            QString());
        bool isSeen = true;
        m_server->setHandler([&](const Request &request) {
            isSeen = isSeenByOthers(secret);
            return Answer{403, "wrong: " + request.header("Authorization")};
        });
        const QString said = m_hand->start();
        QCOMPARE(m_server->requests[0].header("Authorization"), "Bearer " + secret);
        QVERIFY(!isSeen);
        QVERIFY2(said.endsWith(u"Forbidden | 'wrong: Bearer ***'"), qPrintable(said));
        QVERIFY(!m_hand->output.join(u' ').contains(QString::fromLatin1(secret)));

        // Another one holds at once; one that others can change does not.
        QVERIFY(QFile::remove(file));
        QCOMPARE(secretFile("new", QFile::ReadOwner | QFile::WriteOther), file);
        QVERIFY2(m_hand->start().contains(u"chmod"), qPrintable(m_hand->start()));
        QVERIFY(QFile::setPermissions(file, QFile::ReadOwner));
        m_server->setHandler([](const Request &) { return Answer(); });
        QCOMPARE(m_hand->start(), u"ok"_s);
        QCOMPARE(m_server->requests.last().header("Authorization"), "Bearer new");
        QVERIFY(QFile::remove(file));
        QVERIFY(m_hand->start().contains(u"No such file"));
    }

    /// The guard tells the server when the daemon is dead, and its plan has no secret.
    void aRequiredStopIsAnswered()
    {
        const QByteArray secret = "s3cr3t";
        QCOMPARE(m_hand->make(yaml("required: true, timeouts: {stop: 2s}, expect: 20x, headers: "
                                   "{Authorization: 'Bearer {secret}'}, secret_file: "
                     + secretFile(secret).toUtf8())),
            QString());
        m_server->setHandler([](const Request &) { return Answer{500}; });
        QVERIFY(m_hand->stop().contains(u"Internal Server Error"));
        QVERIFY(m_hand->fence(300ms).startsWith(u"fence: "));
        // Before the first election nobody has told it anything.
        const Activation elected = std::exchange(m_hand->activation, {});
        QVERIFY(m_hand->stop().contains(u"Internal Server Error"));
        QVERIFY(m_server->requests.last().body.contains("\"cluster\":\"test\",\"node\":\"n1\""));
        m_hand->activation = elected;
        QVERIFY(!m_hand->planText().contains(secret));
        QVERIFY(!m_hand->fenceAlone());

        bool isSeen = true;
        m_server->setHandler([&](const Request &) {
            isSeen = isSeenByOthers(secret);
            return Answer{204};
        });
        QVERIFY(m_hand->fenceAlone());
        QVERIFY(!isSeen);
        const Request last = m_server->requests.last();
        QCOMPARE(last.header("Authorization"), "Bearer " + secret);
        const QJsonObject said = QJsonDocument::fromJson(last.body).object();
        QCOMPARE(said[u"action"_s], u"fence"_s);
        QCOMPARE(said[u"term"_s], 7);
    }

    void refusesWhatCannotWork_data()
    {
        QTest::addColumn<QByteArray>("keys");
        QTest::addColumn<QString>("fault");
        QTest::newRow("no address") << QByteArray("method: PUT") << u"drivers[0].url: is missing"_s;
        QTest::newRow("no web server")
            << QByteArray("url: 'ftp://x/'") << u"url: is not a valid HTTP(S) URL"_s;
        QTest::newRow("a space") << QByteArray("url: 'http://x/a b'")
                                 << u"url: is not a valid HTTP(S) URL"_s;
        QTest::newRow("misspelt") << QByteArray("url: 'http://x/{trem}'")
                                  << u"did you mean {term}?"_s;
        QTest::newRow("no JSON") << QByteArray("url: 'http://x/', start: {body: '{\"a\": {node}}'}")
                                 << u"start.body: is not valid JSON with the values for start"_s;
        QTest::newRow("no status")
            << QByteArray("url: 'http://x/', expect: ok") << u"expect: is not an HTTP status"_s;
        QTest::newRow("no secret")
            << QByteArray("url: 'http://x/{secret}'") << u"secret_file: is missing"_s;
        QTest::newRow("nothing to require")
            << QByteArray("url: 'http://x/', stop: none, required: true")
            << u"required: needs a stop request"_s;
    }
    void refusesWhatCannotWork()
    {
        QFETCH(QByteArray, keys);
        QFETCH(QString, fault);
        const QString said = m_hand->make("{name: hook, type: webhook, " + keys + "}");
        QVERIFY2(said.contains(fault), qPrintable(said));
    }

    void theExampleIsValid()
    {
        QFile example(QStringLiteral(CLUSTD_SOURCE_DIR "/resources/examples/webhook.yml"));
        QVERIFY(example.open(QIODevice::ReadOnly));
        const config::Loaded loaded = config::parseConfig(example.readAll(),
            m_hand->folder.filePath(u"c.yml"_s), {.host = config::Host{{}, u"web-2"_s, {}}});
        QVERIFY2(loaded.config, qPrintable(loaded.faultText()));
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestWebhookDriver)
#include "tst_webhook_driver.moc"
