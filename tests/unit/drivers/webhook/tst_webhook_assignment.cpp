// Does a webhook with read_back bring the address to the master and keep it there, and does an
// unavailable API raise an alarm instead of a failure?

#include "drivers/webhook/json_field.h"
#include "support/http_server.h"
#include "unit/drivers/driver_by_hand.h"

#include <QTest>

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace clustd::drivers {

class TestWebhookAssignment : public QObject
{
    Q_OBJECT

private:
    /// The state of the provider's API.
    struct Api
    {
        QByteArray holder = "null";
        int readStatus = 200;
        int assignStatus = 201;
        bool isApplied = true; ///< An assignment takes effect at once.
        QByteArray headers;
        int reads = 0;
        int assignments = 0;
    };

    [[nodiscard]] test::HttpServer::Answer respond(const test::HttpServer::Request &request)
    {
        if (request.method == "GET") {
            ++m_api.reads;
            return {
                m_api.readStatus, "{\"ip\": {\"server\": " + m_api.holder + "}}", m_api.headers};
        }
        ++m_api.assignments;
        if (m_api.isApplied)
            m_api.holder = request.body;
        return {m_api.assignStatus, "{}", m_api.headers};
    }

    [[nodiscard]] QString make(const QByteArray &keys = "move_timeout: 3s")
    {
        QString faults = m_hand->make("{name: ip, type: webhook, url: '" + m_server->url()
            + "', headers: {Content-Type: text/plain}, body: '{target}', target: 42, "
              "read_back: {field: ip.server}, look_every: 1h, "
            + keys + "}");
        if (faults.isEmpty())
            connect(m_hand->driver.get(), &Driver::alarmed, this,
                [this](const QString & /*code*/, const clustd::control::AlarmMessage &text) {
                    m_alarm = text.text();
                });
        return faults;
    }

    Api m_api;
    QString m_alarm;
    std::shared_ptr<LeaseEnd> m_lease;
    std::unique_ptr<test::HttpServer> m_server;
    std::unique_ptr<DriverByHand> m_hand;

private Q_SLOTS:
    void init()
    {
        m_hand = std::make_unique<DriverByHand>();
        m_server = std::make_unique<test::HttpServer>(
            [this](const test::HttpServer::Request &request) { return respond(request); });
        m_api = {};
        m_alarm.clear();
        m_lease = std::make_shared<LeaseEnd>(clusterNow() + 1h);
        m_hand->activation.lease = m_lease;
    }

    void startWaitsForTheReadBack()
    {
        QCOMPARE(make("move_timeout: 15s"), QString());
        m_api.isApplied = false;
        m_server->setHandler([this](const test::HttpServer::Request &request) {
            if (m_api.reads == 3)
                m_api.holder = "42";
            return respond(request);
        });
        QCOMPARE(m_hand->start(), u"ok"_s);
        QCOMPARE(m_api.reads, 4);
        QCOMPARE(m_hand->check(), u"ok"_s);
        QCOMPARE(m_hand->stop(), u"ok"_s);
        QCOMPARE(m_api.assignments, 1);
        QCOMPARE(m_alarm, QString());
    }

    void aFollowerWithRefusedAccessStillStarts()
    {
        QCOMPARE(make(), QString());
        m_api.readStatus = 401;
        m_hand->driver->setDuty({Duty::Role::Follower});
        QTRY_VERIFY_WITH_TIMEOUT(m_hand->alarms[kCannotServeAlarm].contains(u"401"), 30'000);
        QCOMPARE(m_api.reads, 1);
        QCOMPARE(m_api.assignments, 0);
        m_api.readStatus = 200;
        m_hand->driver->setDuty({Duty::Role::Master});
        QCOMPARE(m_hand->alarms[kCannotServeAlarm], QString());
        QCOMPARE(m_hand->start(), u"ok"_s);
    }

    void repairsALateRequestLongBeforeLookEvery()
    {
        QCOMPARE(make(), QString());
        m_api.holder = "42";
        QCOMPARE(m_hand->start(), u"ok"_s);
        QCOMPARE(m_api.assignments, 0);
        m_api.holder = "41";
        QTRY_COMPARE(m_api.holder, "42");
    }

    void sendsNoAssignmentIfTheLeaseEndsDuringTheReadBack()
    {
        QCOMPARE(make("move_timeout: 3s"), QString());
        m_server->setHandler([this](const test::HttpServer::Request &request) {
            m_lease->moveTo(clusterNow());
            return respond(request);
        });
        QCOMPARE(m_hand->start(), u"ok"_s);
        QVERIFY2(m_alarm.contains(u"the lease has expired"), qPrintable(m_alarm));
        QCOMPARE(m_api.reads, 1);
        QCOMPARE(m_api.assignments, 0);
    }

    void repairsNothingDuringAPause()
    {
        QCOMPARE(make(), QString());
        QCOMPARE(m_hand->start(), u"ok"_s);
        const test::HttpServer::Handler usual = m_server->handler();
        m_server->setHandler([this](const test::HttpServer::Request &request) {
            m_hand->driver->setPaused(true);
            m_api.holder = "41";
            return respond(request);
        });
        QTRY_VERIFY(m_hand->output.join(u'\n').contains(u"will try again"));
        QCOMPARE(m_api.assignments, 1);
        m_server->setHandler(usual);
        m_hand->driver->setPaused(false);
        QTRY_COMPARE(m_api.holder, "42");
    }

    void anUnavailableApiIsAnAlarm_data()
    {
        QTest::addColumn<int>("status");
        QTest::newRow("down") << 503;
        QTest::newRow("rate limit") << 429;
        QTest::newRow("retry_on") << 403;
    }
    void anUnavailableApiIsAnAlarm()
    {
        QFETCH(int, status);
        QCOMPARE(make("move_timeout: 1s, retry_on: [403], on_failure: handover"), QString());
        m_api.readStatus = m_api.assignStatus = status;
        m_api.isApplied = false;
        QCOMPARE(m_hand->start(), u"ok"_s);
        QTRY_VERIFY(m_alarm.contains(u"answered %1"_s.arg(status)));
        QCOMPARE(m_hand->check(), u"ok"_s);
        m_api = {};
        QTRY_COMPARE(m_alarm, QString());
        QCOMPARE(m_api.holder, "42");
    }

    void obeysRetryAfter()
    {
        QCOMPARE(make(), QString());
        m_api.readStatus = 429;
        m_api.headers = "Retry-After: 600\r\n";
        QCOMPARE(m_hand->start(), u"ok"_s);
        QVERIFY2(m_alarm.contains(u"allows a retry in"), qPrintable(m_alarm));
        QCOMPARE(m_server->requests.size(), 1);
        QCOMPARE(m_hand->stop(), u"ok"_s);
        QCOMPARE(m_alarm, QString());
    }

    void aRevokedTokenDoesNotFailAWorkingMaster()
    {
        QCOMPARE(make(), QString());
        QCOMPARE(m_hand->start(), u"ok"_s);
        m_api.readStatus = 401;
        QTRY_VERIFY(m_alarm.contains(u"cannot verify"));
        QCOMPARE(m_hand->check(), u"ok"_s);
        QCOMPARE(m_api.assignments, 1);
    }

    void aRefusedLoginRaisesTheAlarmWithoutMoreAttempts()
    {
        QCOMPARE(make(), QString());
        QCOMPARE(m_hand->start(), u"ok"_s);
        m_api.readStatus = 401;
        const qsizetype before = m_server->requests.size();
        QTRY_VERIFY(m_alarm.contains(u"cannot verify"));
        QCOMPARE(m_server->requests.size(), before + 1);
    }

    void aRefusalFailsTheStartAndIsNotRepeatedAtOnce()
    {
        QCOMPARE(make("move_timeout: 1m"), QString());
        m_api.assignStatus = 422;
        m_api.isApplied = false;
        QVERIFY(m_hand->start().contains(u"answered 422"));
        QCOMPARE(m_hand->stop(), u"ok"_s);
        QVERIFY(m_hand->start().contains(u"answered 422"));
        QCOMPARE(m_api.assignments, 1);

        // In a new term the driver tries again. This time 422 means "already assigned".
        m_hand->activation.token = Term{8};
        m_api.isApplied = true;
        QCOMPARE(m_hand->start(), u"ok"_s);
    }

    void aRefusedRepairFailsTheCheck()
    {
        QCOMPARE(make(), QString());
        QCOMPARE(m_hand->start(), u"ok"_s);
        m_api.holder = "41";
        m_api.assignStatus = 404;
        m_api.isApplied = false;
        QTRY_VERIFY(m_hand->check().contains(u"answered 404"));
    }

    void aTestByHandReportsWhatItFinds()
    {
        m_hand->activation.lease.reset();
        QCOMPARE(make("move_timeout: 1s"), QString());
        m_api.holder = "41";
        QCOMPARE(m_hand->check(), u"check: ip.server is '41', not '42'"_s);
        QCOMPARE(m_api.assignments, 0);
        m_api.isApplied = false;
        QVERIFY(m_hand->start().startsWith(u"assignment: "));
    }

    void targetAndRetryOnWorkWithoutReadBack()
    {
        const QByteArray keys
            = "{name: ip, type: webhook, url: '" + m_server->url() + "', body: 'to {target}'";
        QCOMPARE(m_hand->make(keys + "}"), QString());
        QCOMPARE(m_hand->start(), u"ok"_s);
        QCOMPARE(m_api.holder, "to {target}");

        QCOMPARE(m_hand->make(keys + ", target: 42, retry_on: 423}"), QString());
        m_server->setHandler([this](const test::HttpServer::Request &request) {
            m_api.assignStatus = m_api.assignments == 1 ? 423 : 200;
            return respond(request);
        });
        QCOMPARE(m_hand->start(), u"ok"_s);
        QCOMPARE(m_api.assignments, 3);
        QCOMPARE(m_api.holder, "to 42");
    }

    void refusesWhatCannotWork_data()
    {
        QTest::addColumn<QString>("keys");
        QTest::addColumn<QString>("fault");
        const QString valid = u"target: 1, read_back: {field: a}, "_s;
        QTest::newRow("no target") << "read_back: {field: a}"
                                   << "target: is missing";
        QTest::newRow("others only") << "target: {other: 1}"
                                     << "is missing";
        QTest::newRow("no field") << "target: 1, read_back: {method: GET}"
                                  << "field: is missing";
        QTest::newRow("no read_back") << "look_every: 1m"
                                      << "without read_back";
        QTest::newRow("unquoted") << "target: abc, body: '{\"a\": {target}}'"
                                  << "not valid JSON";
        QTest::newRow("no unit") << valid + u"look_every: 30"_s << "look_every";
        QTest::newRow("no start") << valid + u"start: none"_s << "is needed to assign";
        QTest::newRow("stop") << valid + u"stop: {method: DELETE}"_s << "cannot be combined";
        QTest::newRow("run_on") << valid + u"run_on: all"_s << "several machines";
        QTest::newRow("retry_on") << "retry_on: locked"
                                  << "not an HTTP status";
    }
    void refusesWhatCannotWork()
    {
        QFETCH(QString, keys);
        QFETCH(QString, fault);
        const QString faults = m_hand->make(
            "{name: ip, type: webhook, url: '" + m_server->url() + "', " + keys.toUtf8() + "}");
        QVERIFY2(faults.contains(fault), qPrintable(faults));
    }

    void findsJsonFields()
    {
        const QByteArray json = R"({"a": [{"id": 9007199254740993}, {"id": "x"}], "b": null})";
        QCOMPARE(jsonValueAtPath(json, u"a.0.id"_s), u"9007199254740993"_s);
        QCOMPARE(jsonValueAtPath(json, u"a.1.id"_s), u"x"_s);
        for (const QString &path : {u"a.2.id"_s, u"a.-1"_s, u"a"_s, u"b.id"_s, u"c"_s})
            QCOMPARE(jsonValueAtPath(json, path), QString());
        QVERIFY(!jsonValueAtPath("<html>", u"a"_s));
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestWebhookAssignment)
#include "tst_webhook_assignment.moc"
