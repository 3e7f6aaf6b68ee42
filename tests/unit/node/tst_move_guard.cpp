// Is a move refused or delayed exactly where it could lose unlogged data or a logical slot (M10)?

#include "control/move_consent.h"
#include "node/changes/move_guard.h"
#include "support/fake_services.h"
#include "support/hand_clock.h"

#include <QTest>

#include <map>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;
using election::HandOverReason;
using Names = election::LossFindings::Names;

namespace {

/// A database that answers each scan at once, unless it is slow.
struct ScannedDatabase : test::FakeServices
{
    void tell(const drivers::DriverOrder &order) override
    {
        scans.push_back(std::get<drivers::FindLosses>(order));
        if (!isSlow)
            answer(scans.back());
    }
    void answer(drivers::FindLosses scan)
    {
        drivers::LossesFound report{scan.askedAt, findings, true, u"too many clients"_s};
        if (!scan.includesUnloggedData)
            report.findings.unloggedData.reset();
        Q_EMIT said(report);
    }

    election::LossFindings findings{Names(), Names(), Names()};
    bool isSlow = false;
    std::vector<drivers::FindLosses> scans;
};

/// n1 is master, and n2 and n3 are its candidates.
struct GuardedCluster
{
    void switchOver()
    {
        guard.await(
            request,
            [this](const std::expected<QCborMap, wire::ResponseError> &answer) {
                results += answer ? u"would wait: "_s + answer->value(u"waits_because"_s).toString()
                    : control::needsConsent(answer.error())
                    ? u"needs consent: "_s + answer.error().message
                    : answer.error().message;
            },
            [this](const serving::SwitchoverRequest &ready) {
                results += u"to '%1' within %2"_s.arg(ready.to).arg(ready.waitMs);
                approved = ready;
            });
    }
    void check(const MoveGuard::Move &move)
    {
        guard.check(move, [this](const QString &refusal) { results += refusal; });
    }
    void advance(Duration span)
    {
        clock.advance(span);
        guard.poll();
    }

    ScannedDatabase database;
    election::MoveCircumstances circumstances;
    std::map<std::string, Names> copies;
    std::string ineligible;
    serving::SwitchoverRequest request{{}, {}, 30'000, false, false, u"admin/a"_s};
    serving::SwitchoverRequest approved;
    QStringList results;
    test::HandClock clock;
    MoveGuard guard{NodeId{"n1"}, database, clock,
        {[this](const std::optional<NodeId> &to) {
             circumstances.successorSlots = to ? copies[to->value()] : Names();
             return circumstances;
         },
            [] {
                return std::vector{NodeId{"n2"}, NodeId{"n3"}};
            },
            [this](
                const serving::SwitchoverRequest &trial, const mastership::HandOvers::Then &then) {
                const std::string to = trial.to.isEmpty() ? "n2" : trial.to.toStdString();
                then({0, to != ineligible, "not eligible", NodeId{to}});
            }}};
};

struct SlotCluster : GuardedCluster
{
    SlotCluster() { database.findings.failoverSlots = Names{"cdc"}; }
};

} // namespace

class TestMoveGuard : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void aRefusalNamesEachLossWithItsKeyWhateverTheReason()
    {
        GuardedCluster c;
        c.database.findings = {Names{"carts"}, Names{"debezium"}, Names()};
        c.request.reason = u"rolling-update"_s;
        c.switchOver();
        const QString refusal = c.results.value(0);
        for (const QString &part : {u"needs consent: "_s, u"carts"_s, u"debezium"_s,
                 u"accept_unlogged_loss: true"_s, u"accept_slot_loss: true"_s})
            QVERIFY2(refusal.contains(part), qPrintable(refusal));
        QVERIFY(!refusal.contains(u"--accept-loss"));
    }

    void eachConsentCoversOnlyItsKind()
    {
        GuardedCluster c;
        c.database.findings = {Names{"carts"}, Names{"debezium"}, Names()};
        c.circumstances.accepted.unloggedData = true;
        c.switchOver();
        QVERIFY(c.results.at(0).startsWith(u"needs consent: a change of master loses the logical"));
        QVERIFY(!c.database.scans.at(0).includesUnloggedData);
        c.request.acceptedLosses.logicalSlots = true;
        c.switchOver();
        QCOMPARE(c.results.at(1), u"to '' within 30000"_s);
    }

    void aScanMayTakeMostOfTheClientsTime()
    {
        GuardedCluster c;
        c.database.isSlow = true;
        c.switchOver();
        c.advance(24s);
        c.database.answer(c.database.scans.at(0));
        QCOMPARE(c.results, QStringList{u"to '' within 6000"_s});
    }

    void onlyAQuickScanIsRepeatedBeforeTheStop()
    {
        for (const Duration scanTime : {Duration(2s), Duration(12s)}) {
            GuardedCluster c;
            c.database.isSlow = true;
            c.switchOver();
            c.advance(scanTime);
            c.database.answer(c.database.scans.at(0));
            c.check(MoveGuard::moveOf(c.approved));
            QCOMPARE(c.database.scans.at(1).includesUnloggedData, scanTime == 2s);
        }
    }

    void aScanWithoutAResultDoesNotPass()
    {
        GuardedCluster c;
        c.database.isSlow = true;
        c.switchOver();
        c.advance(25s);
        c.database.answer(c.database.scans.at(0));
        QCOMPARE(c.results.size(), 1);
        QVERIFY(c.results.at(0).startsWith(u"needs consent: it is unknown"));
    }

    void aFailedScanIsRepeatedExceptInADryRun()
    {
        GuardedCluster c;
        c.database.findings = {};
        c.switchOver();
        c.request.dryRun = true;
        c.switchOver();
        QVERIFY(c.results.value(0).contains(u"too many clients"));
        c.database.findings = {Names(), Names(), Names()};
        c.advance(1s);
        QCOMPARE(c.results.mid(1), QStringList{u"to '' within 29000"_s});
    }

    void aScanFromBeforeTheRequestDoesNotCount()
    {
        GuardedCluster c;
        c.database.isSlow = true;
        c.check({});
        c.advance(1s);
        c.check({});
        c.database.answer(c.database.scans.at(0));
        QVERIFY(c.results.isEmpty());
        c.database.answer(c.database.scans.at(1));
        QCOMPARE(c.results, QStringList(2, QString()));
    }

    void aHungDatabaseMovesWithConsentOrOnceItHasFailed()
    {
        GuardedCluster c;
        c.database.isSlow = true;
        c.switchOver();
        c.check({.accepted = election::LossKinds::all()});
        c.check({.reason = HandOverReason::FailedCheck});
        QCOMPARE(c.results, QStringList(2, QString()));
        c.circumstances.hasDatabaseFailed = true;
        c.advance(1s);
        QCOMPARE(c.results.value(2), u"to '' within 29000"_s);
    }

    void aFailbackWaitsForAFailedDatabase()
    {
        GuardedCluster c;
        c.database.findings = {};
        c.circumstances.hasDatabaseFailed = true;
        c.check({.reason = HandOverReason::Failback});
        QVERIFY(c.results.at(0).startsWith(u"it is unknown"));
    }

    void aDatabaseThatWasStoppedDuringAPauseDoesNotPass()
    {
        GuardedCluster c;
        c.database.findings = {};
        c.circumstances = {.hasDatabaseFailed = true, .isPaused = true};
        c.check({});
        QVERIFY(c.results.at(0).startsWith(u"it is unknown"));
    }

    void proceedsOnceWhenTheNamedMachineHasTheSlot()
    {
        SlotCluster c;
        c.request.to = u"n2"_s;
        c.copies["n3"] = {"cdc"};
        c.switchOver();
        c.copies["n2"] = {"cdc"};
        c.advance(10s);
        c.advance(1s);
        QCOMPARE(c.results, QStringList{u"to 'n2' within 20000"_s});
        QVERIFY(!c.database.scans.back().includesUnloggedData);
    }

    void choosesAnEligibleMachineThatHasTheSlot()
    {
        SlotCluster c;
        c.copies["n3"] = {"cdc"};
        c.ineligible = "n3";
        c.switchOver();
        c.ineligible.clear();
        c.advance(1s);
        QCOMPARE(c.results, QStringList{u"to 'n3' within 29000"_s});
    }

    void refusesAtTheTimeoutAndNamesTheSlotAndTheOverride()
    {
        SlotCluster c;
        c.circumstances.accepted = {.unloggedData = true, .logicalSlots = true};
        c.switchOver();
        c.advance(24s);
        QVERIFY(c.results.isEmpty());
        c.advance(1s);
        c.copies["n2"] = {"cdc"};
        c.advance(1s);
        QCOMPARE(c.results.size(), 1);
        QVERIFY(c.results.at(0).contains(u"n2 has no usable copy of the failover slot cdc"));
        QVERIFY(c.results.at(0).contains(u"--accept-slot-loss"));
    }

    void endsWhenTheElectionRefuses()
    {
        SlotCluster c;
        c.switchOver();
        c.ineligible = "n2";
        c.advance(1s);
        QCOMPARE(c.results, QStringList{u"not eligible"_s});
    }

    void aDryRunAnswersAtOnce()
    {
        SlotCluster c;
        c.request.dryRun = true;
        c.switchOver();
        QVERIFY(c.results.value(0).startsWith(u"would wait: n2 has no"));
    }

    void acceptLossCoversEveryKind()
    {
        SlotCluster c;
        c.request.acceptsLoss = true;
        c.switchOver();
        QCOMPARE(c.results, QStringList{u"to '' within 30000"_s});
        QVERIFY(c.database.scans.empty());
    }
};

} // namespace clustd::node

QTEST_GUILESS_MAIN(clustd::node::TestMoveGuard)
#include "tst_move_guard.moc"
