// What does a service that can be promoted need next, whatever is known of it and wanted?

#include "drivers/exec/role_step.h"

#include <QStringList>
#include <QTest>

#include <array>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

struct Goal
{
    const char *name;
    PromotionGoal goal;
    bool isForced;
};

constexpr std::array kGoals{Goal{"master", PromotionGoal::Promoted, false},
    Goal{"replica", PromotionGoal::Started, false},
    Goal{"role ends", PromotionGoal::Demoted, false}, Goal{"stop", PromotionGoal::Stopped, false},
    Goal{"role ends by force", PromotionGoal::Demoted, true},
    Goal{"fence", PromotionGoal::Stopped, true}};

QString text(RoleStep step)
{
    constexpr std::array kNames{"look", "start", "promote", "demote", "stop", "-", "give up"};
    return QString::fromLatin1(kNames.at(std::size_t(step)));
}

/// What the service really does. False: the command fails, and changes nothing.
bool carryOut(RoleStep step, PromotionState &level)
{
    if (step == RoleStep::Start)
        level = std::max(level, PromotionState::Started);
    else if (step == RoleStep::Stop)
        level = PromotionState::Stopped;
    else if (level == PromotionState::Stopped) // There is nothing to promote or demote.
        return false;
    else
        level = step == RoleStep::Promote ? PromotionState::Promoted : PromotionState::Started;
    return true;
}

} // namespace

class TestRoleStep : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void next_data()
    {
        QTest::addColumn<int>("least");
        QTest::addColumn<int>("most");
        QTest::addColumn<QString>("steps"); // For each of kGoals
        const auto row
            = [](const char *name, PromotionState least, PromotionState most, const char *steps) {
                  QTest::newRow(name) << int(least) << int(most) << QString::fromLatin1(steps);
              };
        using enum PromotionState;
        // clang-format off
        //                                                     master  | replica | role ends | stop  | by force | fence
        row("stopped",              Stopped,  Stopped,  "start   | start  | -      | stop   | -      | stop");
        row("started",              Started,  Started,  "promote | -      | -      | stop   | -      | stop");
        row("promoted",             Promoted, Promoted, "-       | demote | demote | demote | demote | demote");
        row("stopped or started",   Stopped,  Started,  "look    | look   | -      | stop   | -      | stop");
        row("started or promoted",  Started,  Promoted, "promote | demote | look   | look   | demote | demote");
        row("nothing is known",     Stopped,  Promoted, "look    | look   | look   | look   | demote | demote");
        // clang-format on
    }

    void next()
    {
        QFETCH(int, least);
        QFETCH(int, most);
        QFETCH(QString, steps);
        QStringList found;
        for (const Goal &goal : kGoals)
            found += text(nextRoleStep({goal.goal, goal.isForced, true, false, false},
                {PromotionState(least), PromotionState(most)}));
        QCOMPARE(found.join(u" | "_s), steps.simplified());
    }

    void whatCannotBeDemotedIsStoppedOrGivenUp()
    {
        QStringList found;
        for (const Goal &goal : kGoals)
            found += text(nextRoleStep({goal.goal, goal.isForced, false, true, false},
                {PromotionState::Started, PromotionState::Promoted}));
        QCOMPARE(found.join(u" | "_s), u"promote | give up | give up | stop | stop | stop"_s);
    }

    /// Whatever is known rightly, the way ends where it should, and no way down starts anything.
    void everyWayEndsAtItsGoal()
    {
        int ways = 0;
        for (int least = 0; least < 3; ++least) {
            for (int most = least; most < 3; ++most) {
                for (int real = least; real <= most; ++real) {
                    for (const Goal &goal : kGoals) {
                        for (const bool canQueryLevel : {true, false}) {
                            transition(goal, {PromotionState(least), PromotionState(most)},
                                PromotionState(real), canQueryLevel);
                            ++ways;
                        }
                    }
                }
            }
        }
        QCOMPARE(ways, 10 * int(kGoals.size()) * 2);
    }

private:
    static void transition(
        const Goal &goal, PossibleServiceStates known, PromotionState real, bool canQueryLevel)
    {
        RoleTransition transition{goal.goal, goal.isForced, canQueryLevel, false, false};
        const bool isUp
            = goal.goal == PromotionGoal::Promoted || goal.goal == PromotionGoal::Started;
        for (int count = 0; count < 5; ++count) {
            const RoleStep step = nextRoleStep(transition, known);
            if (step == RoleStep::GiveUp) { // Only where nothing could be asked.
                QVERIFY(!canQueryLevel && real == PromotionState::Stopped);
                return;
            }
            if (step == RoleStep::Done) {
                QVERIFY(goal.goal != PromotionGoal::Promoted || real == PromotionState::Promoted);
                QVERIFY(goal.goal != PromotionGoal::Started || real == PromotionState::Started);
                QVERIFY(goal.goal != PromotionGoal::Demoted || real != PromotionState::Promoted);
                QVERIFY(goal.goal != PromotionGoal::Stopped || real == PromotionState::Stopped);
                return;
            }
            QVERIFY(isUp || (step != RoleStep::Start && step != RoleStep::Promote));
            if (step == RoleStep::QueryServiceState) {
                known = {real, real};
                transition.canQueryState = false;
                continue;
            }
            const bool isOk = carryOut(step, real);
            known = isOk ? possibleStatesAfterStep(step, known)
                         : possibleStatesDuringStep(step, known);
            QVERIFY(known.lowest <= real && real <= known.highest);
            transition.hasStopSucceeded = transition.hasStopSucceeded || step == RoleStep::Stop;
            transition.hasDemoteFailed = !isOk;
        }
        QFAIL("it has no end");
    }
};

} // namespace clustd::drivers

QTEST_APPLESS_MAIN(clustd::drivers::TestRoleStep)
#include "tst_role_step.moc"
