// Does a switchover wait for the failover slots, and only where it would otherwise lose one?

#include "node/changes/failover_slot_wait.h"
#include "support/hand_clock.h"

#include <QTest>

#include <map>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

/// The primary n1 has the slot `cdc`. The candidates n2 and n3 have no copy at first.
struct SlotCluster
{
    void switchOver()
    {
        wait.begin(
            request,
            [this](const tl::expected<QCborMap, wire::ResponseError> &answer) {
                results += answer ? u"would wait: "_s + answer->value(u"waits_because"_s).toString()
                                  : answer.error().code + u": "_s + answer.error().message;
            },
            [this](const serving::SwitchoverRequest &ready) {
                results += u"to '%1' within %2"_s.arg(ready.to).arg(ready.waitMs);
            });
    }
    void advance(Duration span)
    {
        clock.advance(span);
        wait.poll();
    }

    std::map<std::string, std::optional<QStringList>> reported{
        {"n1", QStringList{u"cdc"_s}}, {"n2", QStringList()}, {"n3", QStringList()}};
    std::string ineligible;
    serving::SwitchoverRequest request{{}, {}, 30'000, false, false, u"admin/a"_s};
    QStringList results;
    test::HandClock clock;
    FailoverSlotWait wait{NodeId{"n1"}, clock,
        {[this](const NodeId &machine) { return reported.at(machine.value()); },
            [] {
                return std::vector{NodeId{"n2"}, NodeId{"n3"}};
            },
            [this](
                const serving::SwitchoverRequest &trial, const mastership::HandOvers::Then &then) {
                const std::string to = trial.to.isEmpty() ? "n2" : trial.to.toStdString();
                then({0, to != ineligible, "not eligible", NodeId{to}});
            }}};
};

} // namespace

class TestFailoverSlotWait : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void proceedsOnceWhenTheNamedMachineHasTheSlot()
    {
        SlotCluster c;
        c.request.to = u"n2"_s;
        c.reported["n3"] = c.reported["n1"];
        c.switchOver();
        c.reported["n2"] = c.reported["n1"];
        c.advance(10s);
        c.advance(1s);
        QCOMPARE(c.results, QStringList{u"to 'n2' within 20000"_s});
    }

    void choosesAnEligibleMachineThatHasTheSlot()
    {
        SlotCluster c;
        c.reported["n3"] = c.reported["n1"];
        c.ineligible = "n3";
        c.switchOver();
        c.ineligible.clear();
        c.advance(1s);
        QCOMPARE(c.results, QStringList{u"to 'n3' within 29000"_s});
    }

    void refusesAtTheTimeoutAndNamesTheSlotAndTheOverride()
    {
        SlotCluster c;
        c.switchOver();
        c.advance(24s);
        QVERIFY(c.results.isEmpty());
        c.advance(1s);
        c.reported["n2"] = c.reported["n1"];
        c.advance(1s);
        QCOMPARE(c.results.size(), 1);
        QVERIFY(
            c.results.at(0).startsWith(u"refused: n2 has no usable copy of the failover slot cdc"));
        QVERIFY(c.results.at(0).contains(u"--to n2 --accept-slot-loss"));
    }

    void endsWhenTheElectionRefuses()
    {
        SlotCluster c;
        c.switchOver();
        c.ineligible = "n2";
        c.advance(1s);
        QCOMPARE(c.results, QStringList{u"refused: not eligible"_s});
    }

    void aDryRunAnswersAtOnceAndCancelsNothing()
    {
        SlotCluster c;
        c.switchOver();
        c.request.dryRun = true;
        c.switchOver();
        QCOMPARE(c.results.size(), 1);
        QVERIFY(c.results.at(0).startsWith(u"would wait: n2 has no"));
    }

    void theOverrideReplacesAWaitingSwitchover()
    {
        SlotCluster c;
        c.switchOver();
        c.request.acceptsSlotLoss = true;
        c.switchOver();
        c.advance(1min);
        QCOMPARE(c.results,
            (QStringList{
                u"busy: a later switchover has replaced this one"_s, u"to '' within 30000"_s}));
    }

    void aMachineThatReportsNothingDelaysNothing()
    {
        for (const char *machine : {"n1", "n2"}) {
            SlotCluster c;
            c.reported[machine].reset();
            c.switchOver();
            QVERIFY(c.results.value(0).endsWith(u"within 30000"));
        }
    }
};

} // namespace clustd::node

QTEST_GUILESS_MAIN(clustd::node::TestFailoverSlotWait)
#include "tst_failover_slot_wait.moc"
