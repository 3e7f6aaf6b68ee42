// Is the start gate open only in a guarded tenure or a pause, for any order of events? (G16)

#include "runner/start_gate_rules.h"

#include <QTest>

#include <algorithm>
#include <vector>

using namespace clustd::runner;

namespace {

using GateHistory = std::vector<GateEvent>;

/// Returns the position of the last of @p events, counted from 1, or 0 if none has happened.
std::ptrdiff_t lastOf(const GateHistory &history, std::initializer_list<GateEvent> events)
{
    return history.rend()
        - std::find_first_of(history.rbegin(), history.rend(), events.begin(), events.end());
}

bool holdsTenure(const GateHistory &history)
{
    return lastOf(history, {GateEvent::PlanHeld})
        > lastOf(history, {GateEvent::Stop, GateEvent::Fence, GateEvent::Stopped});
}

bool isFrozenAfter(const GateHistory &history)
{
    return holdsTenure(history)
        && lastOf(history, {GateEvent::Suspend})
        > lastOf(history, {GateEvent::Resume, GateEvent::PlanHeld});
}

/// The rule, stated in terms of the history instead of a state.
bool mustBeOpenAfter(const GateHistory &history)
{
    if (lastOf(history, {GateEvent::PlanHeld}) > lastOf(history, {GateEvent::Stopped}))
        return holdsTenure(history) && !isFrozenAfter(history);
    const std::ptrdiff_t unpaused = lastOf(history, {GateEvent::NotPaused});
    const auto pause = std::find(history.begin() + unpaused, history.end(), GateEvent::Paused);
    return unpaused > 0 && pause != history.end()
        && std::find(pause, history.end(), GateEvent::Fence) == history.end()
        && lastOf(history, {GateEvent::CleanedUp}) > 0
        && lastOf(history, {GateEvent::Exiting}) == 0;
}

} // namespace

class TestStartGateRules : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    /// The search visits every reachable state, and tries all sequences of three events from it.
    void followsTheRuleInEveryState()
    {
        constexpr int kEvents = static_cast<int>(GateEvent::Exiting) + 1;
        std::vector<StartGateRules> states(1);
        std::vector<GateHistory> histories(1);
        QVERIFY(!states.front().isOpen());
        for (std::size_t i = 0; i < states.size(); ++i) {
            for (int sequence = 0; sequence < kEvents * kEvents * kEvents; ++sequence) {
                StartGateRules rules = states[i];
                GateHistory history = histories[i];
                for (const int divisor : {1, kEvents, kEvents * kEvents}) {
                    const auto event = static_cast<GateEvent>(sequence / divisor % kEvents);
                    const bool isKill = event == GateEvent::Stop && isFrozenAfter(history);
                    history.push_back(isKill ? GateEvent::Fence : event);
                    rules.step(event);
                    if (rules.isOpen() != mustBeOpenAfter(history)) {
                        QByteArray text = "wrong after the events";
                        for (const GateEvent one : history)
                            text += ' ' + QByteArray::number(static_cast<int>(one));
                        QFAIL(text.constData());
                    }
                    if (std::ranges::find(states, rules) == states.end()) {
                        states.push_back(rules);
                        histories.push_back(history);
                    }
                }
            }
        }
    }

    void opensOnlyAfterADeliberateStop()
    {
        QVERIFY(opensAfterEnd({.hasExitedCleanly = true, .job = "stop", .restart = "always"}));
        QVERIFY(opensAfterEnd({.hasExitedCleanly = true, .restart = "on-failure"}));
        QVERIFY(!opensAfterEnd({.hasExitedCleanly = false, .job = "stop"}));
        QVERIFY(!opensAfterEnd({.hasExitedCleanly = true, .job = "restart"}));
        QVERIFY(!opensAfterEnd({.hasExitedCleanly = true, .job = "start"}));
        QVERIFY(!opensAfterEnd({.hasExitedCleanly = true, .restart = "always"}));
        QVERIFY(!opensAfterEnd({.hasExitedCleanly = true, .restart = "on-success"}));
        QVERIFY(
            !opensAfterEnd({.hasExitedCleanly = true, .job = "stop", .isSystemGoingDown = true}));
        QVERIFY(
            !opensAfterEnd({.hasExitedCleanly = true, .job = "stop", .hasActiveTrigger = true}));
    }
};

QTEST_GUILESS_MAIN(TestStartGateRules)
#include "tst_start_gate_rules.moc"
