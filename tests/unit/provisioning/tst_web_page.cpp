// Does `join` notice that this machine serves another page than the virtual IP, and only that?

#include "provisioning/web_page.h"

#include <QEventLoop>
#include <QTcpServer>
#include <QTcpSocket>
#include <QTest>
#include <QThread>

using namespace clustd::provisioning;
using namespace Qt::Literals::StringLiterals;

class TestWebPage : public QObject
{
    Q_OBJECT

    [[nodiscard]] static QByteArray page(const QByteArray &title, const QByteArray &body = {})
    {
        return "HTTP/1.1 200 OK\r\n\r\n<html><TITLE>" + title + "</TITLE>" + body;
    }

    static void serve(QTcpServer &server, const QByteArray &answer)
    {
        connect(&server, &QTcpServer::newConnection, &server, [&server, answer] {
            QTcpSocket *socket = server.nextPendingConnection();
            connect(socket, &QTcpSocket::readyRead, socket, [socket, answer] {
                if (socket->readAll().contains("\r\nHost: 127.0.0.100\r\n"))
                    socket->write(answer);
                socket->disconnectFromHost();
            });
        });
    }

private Q_SLOTS:
    void compares_data()
    {
        QTest::addColumn<QByteArray>("here");
        QTest::addColumn<QByteArray>("there");
        QTest::addColumn<QString>("expected");
        QTest::newRow("default page")
            << page("Welcome to nginx!") << page("Shop")
            << u"answers 200 \"Welcome to nginx!\", but 127.0.0.100 answers 200 \"Shop\""_s;
        QTest::newRow("redirection")
            << page("") << QByteArray("HTTP/1.1 301 Moved\r\n\r\n") << u"answers 301."_s;
        QTest::newRow("control characters") << page("a\x1b[2Jb") << page("Shop") << u"\"a[2Jb\""_s;
        QTest::newRow("large page")
            << page("Large", QByteArray(1'000'000, 'x')) << page("Shop") << u"\"Large\""_s;
        QTest::newRow("changing body") << page("Shop", "1") << page("Shop", "2") << QString();
        QTest::newRow("no HTTP here") << QByteArray("220 ready\r\n") << page("Shop") << QString();
        QTest::newRow("no answer there") << page("Shop") << QByteArray() << QString();
    }

    void compares()
    {
        QFETCH(QByteArray, here);
        QFETCH(QByteArray, there);
        QFETCH(QString, expected);
        QTcpServer own;
        QTcpServer master;
        QVERIFY(own.listen(QHostAddress::LocalHost));
        const quint16 port = own.serverPort();
        QVERIFY(master.listen(QHostAddress(u"127.0.0.100"_s), port));
        serve(own, here);
        serve(master, there);

        QString warning;
        const std::unique_ptr<QThread> client(QThread::create([&] {
            warning = warningIfWebPagesDiffer({u"127.0.0.1"_s, u"127.0.0.100"_s, port});
        }));
        QEventLoop loop;
        connect(client.get(), &QThread::finished, &loop, &QEventLoop::quit);
        client->start();
        loop.exec();
        QVERIFY(client->wait());
        QVERIFY2(warning.contains(expected) && warning.isEmpty() == expected.isEmpty(),
            qPrintable(warning));
    }
};

QTEST_GUILESS_MAIN(TestWebPage)
#include "tst_web_page.moc"
