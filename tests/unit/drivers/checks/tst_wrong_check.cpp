// Does a wrong check leave the service running (R7), and does a corrected one take effect at once?

#include "drivers/chain/check_history.h"
#include "mastership/rejected_check.h"
#include "support/http_server.h"
#include "unit/drivers/exec_fixture.h"

#include <QTest>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

class TestWrongCheck : public QObject
{
    Q_OBJECT

    using Server = test::HttpServer;

    static CheckHistory historyOf(int status)
    {
        CheckHistory history;
        history.recordAnswer(status, Term{3}, Instant(1s));
        history.recordAnswer(0, Term{3}, Instant(3s)); // The service restarts.
        history.recordAnswer(status, Term{3}, Instant(5s));
        return history;
    }

private Q_SLOTS:
    void onlyALastingClientErrorCounts()
    {
        QCOMPARE(historyOf(404).result().rejection, 404);
        for (const int status : {200, 408, 429, 500})
            QCOMPARE(historyOf(status).result().rejection, 0);
        CheckHistory history = historyOf(404);
        history.recordAnswer(403, Term{3}, Instant(6s));
        QCOMPARE(history.result().rejection, 0);
        history.recordStop();
        QCOMPARE(history.result().rejection, 403);
        history.recordAnswer(500, Term{4}, Instant(7s));
        history.recordFailure();
        QCOMPARE(history.result().rejection, 0);
    }

    void allEligibleMachinesMustAgree()
    {
        const auto tolerates = [](const CheckResult &own, const CheckResult &other) {
            return mastership::shouldMasterTolerate(own, std::vector{own, other}, true);
        };
        const CheckResult rejected{.rejection = 404};
        const CheckResult tolerated{.rejection = 404, .isTolerated = true};
        QVERIFY(tolerates(rejected, rejected));
        QVERIFY(!tolerates(rejected, {.rejection = 403}));
        QVERIFY(!tolerates(rejected, {}));
        QVERIFY(tolerates(tolerated, {}));
        QVERIFY(!tolerates(tolerated, {.isPassing = true}));
        QVERIFY(mastership::shouldFollowerTolerate(rejected, tolerated));
        QVERIFY(!mastership::shouldFollowerTolerate(rejected, rejected));
        QVERIFY(!mastership::shouldFollowerTolerate(tolerated, {.isPassing = true}));
    }

    void aToleratedStatusEndsTheStartButHidesNoOtherFailure()
    {
        int status = 404;
        Server server([&status](const auto &) { return Server::Answer{status}; });
        ExecFixture f;
        f.addRun(u"web"_s, u"exec sleep 1000"_s).exec.check.address
            = QUrl::fromEncoded(server.url());
        f.make();
        f.chain->activate(ExecFixture::activation(1));
        QTRY_VERIFY_WITH_TIMEOUT(
            f.chain->rows()[0].check.value_or(control::CheckRow()).rejection == 404, 20'000);
        f.chain->tell(TolerateRejection{u"web"_s, 404});
        QVERIFY(f.hears(u"started(1)"_s));
        QVERIFY(f.chain->rows()[0].alarms.contains(u"check-rejected"_s));
        status = 500;
        QTRY_VERIFY(!f.chain->rows()[0].healthy);
        QVERIFY(f.chain->rows()[0].alarms.empty());
        QVERIFY(f.stops());
    }

    void aCorrectedCheckReachesTheStart()
    {
        ExecFixture f;
        auto &web = f.addRun(u"web"_s, u"echo run >>$LOG; exec sleep 1000"_s, u"false"_s);
        f.make();
        f.chain->activate(ExecFixture::activation(1));
        QVERIFY(f.logs(u"run"_s));
        web.exec.check.command.argv = {u"true"_s};
        f.chain->reconfigure(f.configs(), f.scope());
        QVERIFY(f.hears(u"started(1)"_s));
        QCOMPARE(f.log(), QStringList{u"run"_s});
        QVERIFY(f.stops());
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestWrongCheck)
#include "tst_wrong_check.moc"
