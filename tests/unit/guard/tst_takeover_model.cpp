// Whatever a fencing runner reports, is the last resort on time, and does the guard take over
// exactly those runners that fall silent? (G5, G18)

#include "guard/guard_rules.h"

#include <QTest>

#include <random>

using namespace clustd;
using namespace clustd::guard;
using namespace std::chrono_literals;

class TestTakeoverModel : public QObject
{
    Q_OBJECT

    static constexpr Duration kFence = 1600ms;
    static constexpr Instant kDeadline{10s};
    static constexpr Term kToken{7};
    static constexpr unsigned kSeeds = 500;

    enum class Mutation { None, NoReports, ReportRenewsLease, ReportOutlivesRunner };

    /// Plays one fence in steps of a millisecond. Returns the broken promise, or an empty text.
    static QByteArray play(unsigned seed, Mutation mutation)
    {
        std::mt19937 random(seed);
        const auto timeInFence
            = [&random] { return kDeadline - kFence + std::chrono::milliseconds(random() % 3200); };
        const Instant commandEnds = timeInFence();
        const Instant runnerHangs = random() % 2 == 0 ? timeInFence() : kNever;
        const Instant takeoverDue = runnerHangs == kNever
            ? kNever
            : std::max(kDeadline - kFence / 2, runnerHangs + kFence / 4);

        GuardRules rules(kFence);
        bool isReset = false;
        Instant look = Instant::min();
        const auto tell = [&](const GuardEvent &event, Instant now) {
            isReset = rules.step(event, now) == GuardAction::LastResort || isReset;
            look = rules.nextLook(now);
        };
        tell(PlanGiven{kToken, kDeadline}, Instant());
        Instant report = kDeadline - kFence * 3 / 4;
        for (Instant now = kDeadline - kFence; now < kDeadline + 2 * kFence; now += 1ms) {
            const bool isWorking = now < runnerHangs && !rules.isActing();
            if (isWorking && now >= commandEnds) {
                tell(StoppedSaid{kToken}, now);
                return rules.isActing() == isReset ? "" : "a missed deadline is not reported";
            }
            if (now >= report && (isWorking || mutation == Mutation::ReportOutlivesRunner)) {
                report = now + std::chrono::milliseconds(random() % 100);
                if (mutation == Mutation::ReportRenewsLease)
                    tell(DeadlineGiven{kToken, now + kFence}, now);
                else if (mutation != Mutation::NoReports)
                    tell(StopUnderWay{kToken, now}, now);
            }
            while (now >= look)
                tell(Look{}, now);
            if (isReset != (now >= kDeadline))
                return "the last resort is not taken at the deadline";
            if (rules.isActing() && now < runnerHangs)
                return "a running command is killed";
            if (!rules.isActing() && now >= takeoverDue)
                return "a hung runner is not taken over";
        }
        return "";
    }

private Q_SLOTS:
    void theRulesKeepTheirPromises()
    {
        for (unsigned seed = 0; seed < kSeeds; ++seed) {
            const QByteArray broken = play(seed, Mutation::None);
            QVERIFY2(broken.isEmpty(), broken + " with seed " + QByteArray::number(seed));
        }
    }

    void eachMutationBreaksItsPromise()
    {
        const auto breaks = [](Mutation mutation, const char *promise) {
            for (unsigned seed = 0; seed < kSeeds; ++seed) {
                if (play(seed, mutation) == promise)
                    return true;
            }
            return false;
        };
        QVERIFY(breaks(Mutation::NoReports, "a running command is killed"));
        QVERIFY(
            breaks(Mutation::ReportRenewsLease, "the last resort is not taken at the deadline"));
        QVERIFY(breaks(Mutation::ReportOutlivesRunner, "a hung runner is not taken over"));
    }

    void aStaleOrForeignReportPostponesNothing()
    {
        const Instant late = kDeadline - kFence / 4;
        for (const StopUnderWay report : {StopUnderWay{kToken, late - kFence}, {Term{6}, late}}) {
            GuardRules rules(kFence);
            QCOMPARE(rules.step(PlanGiven{kToken, kDeadline}, Instant()), GuardAction::ConfirmPlan);
            QCOMPARE(rules.step(report, late), GuardAction::KillChildAndFence);
        }
    }
};

QTEST_APPLESS_MAIN(TestTakeoverModel)
#include "tst_takeover_model.moc"
