// Is a refusal known for what it is, wherever an answer has it?

#include "etcd/trouble.h"

#include <QJsonDocument>
#include <QTest>

using namespace Qt::Literals::StringLiterals;
using namespace clustd::etcd;

class TestEtcdTrouble : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void aRefusalHasItsCode_data()
    {
        QTest::addColumn<QByteArray>("answer");
        QTest::addColumn<int>("code");
        const QByteArray what = R"("message":"etcdserver: invalid auth token")";
        QTest::newRow("3.4") << R"({"error":"etcdserver: invalid auth token",)" + what
                + R"(,"code":16})"
                             << int(kUnauthenticated);
        QTest::newRow("3.5") << R"({"code":16, )" + what + '}' << int(kUnauthenticated);
        QTest::newRow("of a stream") << R"({"error":{"grpc_code":16,"http_code":401,)" + what
                + R"(,"http_status":"Unauthorized"}})"
                                     << int(kUnauthenticated);
        QTest::newRow("of a stream, 3.6")
            << R"({"error":{"code":16,)" + what + R"(,"details":[]}})" << int(kUnauthenticated);
    }
    void aRefusalHasItsCode()
    {
        QFETCH(QByteArray, answer);
        QFETCH(int, code);
        const auto refusal = parseErrorResponse(QJsonDocument::fromJson(answer).object());
        QVERIFY(refusal);
        QCOMPARE(refusal->code, code);
        QCOMPARE(refusal->what, u"etcdserver: invalid auth token"_s);
    }

    void anAnswerIsNone()
    {
        for (const char *answer :
            {R"({"header":{"revision":"4"}})", R"({"result":{"ID":"7","TTL":"60"}})", "{}"})
            QVERIFY2(!parseErrorResponse(QJsonDocument::fromJson(answer).object()), answer);
    }
};

QTEST_GUILESS_MAIN(TestEtcdTrouble)
#include "tst_etcd_trouble.moc"
