// Is `check:` with an address understood, and is a service healthy exactly while it answers there?

#include "config/config_loader.h"
#include "drivers/checks/address_check.h"
#include "drivers/exec/exec_settings.h"
#include "unit/config/sample_config.h"

#include <QTcpServer>
#include <QTcpSocket>
#include <QTest>

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace clustd::drivers {

class TestAddressCheck : public QObject
{
    Q_OBJECT

    /// Answers each request with the same bytes; none: it stays silent.
    struct Server : QTcpServer
    {
        explicit Server(QByteArray answer = {})
            : m_answer(std::move(answer))
        {
            listen(QHostAddress::LocalHost);
            connect(this, &QTcpServer::newConnection, this, [this] {
                QTcpSocket *socket = nextPendingConnection();
                connect(socket, &QTcpSocket::readyRead, this, [this, socket] {
                    asked += socket->readAll();
                    if (!asked.endsWith("\r\n\r\n") || m_answer.isEmpty())
                        return;
                    if (m_answer != "-")
                        socket->write(m_answer);
                    socket->disconnectFromHost();
                });
            });
        }

        [[nodiscard]] QUrl url(const QString &form = u"http://127.0.0.1:%1/"_s) const
        {
            return QUrl(form.arg(serverPort()));
        }

        QByteArray asked;

    private:
        QByteArray m_answer;
    };

    /// "ok", or why not.
    static QString ask(AddressCheck &check, const QUrl &address, Duration within = 20s)
    {
        QString said;
        check.start(address, within,
            [&said](const Outcome &outcome) { said = outcome.isOk ? u"ok"_s : outcome.why; });
        if (!said.isEmpty())
            return u"answered from inside the call"_s;
        [[maybe_unused]] const bool isInTime
            = QTest::qWaitFor([&said] { return !said.isEmpty(); }, 20000);
        return said;
    }

    static config::Loaded read(const QByteArray &check)
    {
        return config::parseConfig(config::kSample
                + "drivers:\n  - {name: web, type: exec, run: web, check: " + check + "}\n",
            u"/etc/clustd/config.yml"_s);
    }

private Q_SLOTS:
    void judgesTheStatus_data()
    {
        QTest::addColumn<QByteArray>("answer");
        QTest::addColumn<QString>("said");
        const auto row = [](const char *answer, const QString &said) {
            QTest::newRow(answer) << QByteArray(answer) << said;
        };
        row("HTTP/1.1 200 OK\r\n\r\nhello", u"ok"_s);
        row("HTTP/1.0 204\r\n\r\n", u"ok"_s);
        row("HTTP/1.1 302 Found\r\nLocation: /login\r\n\r\n", u"ok"_s);
        row("HTTP/1.1 404 Not Found\r\n\r\n", u"answered with status 404"_s);
        row("HTTP/1.1 503 Service Unavailable\r\n\r\n", u"answered with status 503"_s);
        row("220 mail ESMTP\r\n", u"does not speak HTTP"_s);
        row("-", u"closed the connection without an answer"_s);
    }

    void judgesTheStatus()
    {
        QFETCH(QByteArray, answer);
        QFETCH(QString, said);
        const Server server(answer);
        AddressCheck check;
        const QString result = ask(check, server.url(u"http://127.0.0.1:%1/up?key=geheim"_s));
        QVERIFY2(result.endsWith(said), qPrintable(result));
        QVERIFY2(!result.contains(u"geheim"), qPrintable(result));
        QVERIFY2(server.asked.startsWith("GET /up?key=geheim HTTP/1.1\r\nHost: 127.0.0.1:"),
            server.asked.constData());
    }

    void aSilentServerIsNotWaitedForForever()
    {
        const Server server;
        AddressCheck check;
        QCOMPARE(ask(check, server.url(), 30ms), u"check took longer than 30ms"_s);
        // To take the connection is all that tcp asks for.
        QCOMPARE(ask(check, server.url(u"tcp://127.0.0.1:%1"_s)), u"ok"_s);
    }

    void saysThatNobodyListens()
    {
        QUrl closed;
        {
            const Server server;
            closed = server.url(u"tcp://127.0.0.1:%1"_s);
        }
        AddressCheck check;
        const QString said = ask(check, closed);
        QVERIFY2(said.startsWith(u"check: tcp://127.0.0.1:") && said.contains(u"refused"),
            qPrintable(said));
    }

    void isInterruptedAndAsksAgain()
    {
        const Server silent;
        const Server answers("HTTP/1.1 200 OK\r\n\r\n");
        AddressCheck check;
        check.cutShort(); // Nothing to interrupt
        QStringList said;
        check.start(silent.url(), 20s, [&said](const Outcome &outcome) { said += outcome.why; });
        check.cutShort();
        QVERIFY(said.isEmpty());
        QTRY_COMPARE(said, QStringList{u"check was interrupted"_s});
        // A new one replaces what nobody waits for any more.
        check.start(silent.url(), 20s, [&said](const Outcome &) { said += u"late"_s; });
        QCOMPARE(ask(check, answers.url()), u"ok"_s);
        QCOMPARE(said.size(), 1);
    }

    void readsAnAddress()
    {
        for (const QByteArray text : {"http://127.0.0.1:8080/health?deep=1", "http://web-1",
                 "tcp://[::1]:5432", "http://127.0.0.1/"}) {
            const config::Loaded loaded = read("'" + text + "'");
            QVERIFY2(loaded.config, qPrintable(loaded.faultText()));
            const auto &own = loaded.config->drivers.front().own.as<ExecSettings>();
            QCOMPARE(own.check.address.toEncoded(), text);
            QVERIFY(own.check.command.isEmpty());
            QVERIFY(!own.check.isEmpty());
        }
    }

    void refusesAnAddressThatCannotBeAsked_data()
    {
        QTest::addColumn<QByteArray>("text");
        QTest::addColumn<QString>("remedy");
        const auto row = [](const char *text, const char *remedy) {
            QTest::newRow(text) << QByteArray(text) << QString::fromUtf8(remedy);
        };
        row("https://127.0.0.1/", "curl -fsS -o /dev/null https://127.0.0.1/");
        row("https://127.0.0.1:6443/", "'--cacert FILE' for a private CA, and '--cert FILE --key");
        row("ftp://127.0.0.1/", "write http://127.0.0.1:8080/, tcp://");
        row("http://", "write it as http://");
        row("http://127.0.0.1:99999/", "write it as http://");
        row("http://admin:secret@127.0.0.1/", "without a password");
        row("tcp://127.0.0.1", "write it as tcp://127.0.0.1:5432");
        row("tcp://127.0.0.1:80/path", "write it as tcp://127.0.0.1:5432");
    }

    void refusesAnAddressThatCannotBeAsked()
    {
        QFETCH(QByteArray, text);
        QFETCH(QString, remedy);
        const config::Loaded loaded = read("'" + text + "'");
        QVERIFY(!loaded.config);
        QVERIFY2(
            loaded.faultText().contains(u"drivers[0].check") && loaded.faultText().contains(remedy),
            qPrintable(loaded.faultText()));
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestAddressCheck)
#include "tst_address_check.moc"
