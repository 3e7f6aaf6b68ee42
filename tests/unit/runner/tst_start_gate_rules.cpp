// Does the runner open the start gate only in a guarded tenure, for any order of events? (G16)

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

/// The rule, stated in terms of the history instead of a state.
PermitAction actionAfter(GateHistory history)
{
    const bool holdsTenure = lastOf(history, {GateEvent::PlanHeld})
        > lastOf(history, {GateEvent::Stop, GateEvent::Stopped});
    const bool isFrozen = lastOf(history, {GateEvent::Suspend})
        > lastOf(history, {GateEvent::Resume, GateEvent::PlanHeld});
    if (holdsTenure && !isFrozen)
        return PermitAction::Create;
    if (history.back() == GateEvent::TakeBack)
        return PermitAction::Delete;
    // A manual permit must not outlive a tenure, so even the tenure's last event deletes it.
    history.pop_back();
    return lastOf(history, {GateEvent::PlanHeld}) > lastOf(history, {GateEvent::Stopped})
        ? PermitAction::Delete
        : PermitAction::DeleteUnlessManual;
}

} // namespace

class TestStartGateRules : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    /// The search visits every reachable state, and tries all sequences of three events from it.
    void followsTheRuleInEveryState()
    {
        constexpr int kEvents = static_cast<int>(GateEvent::Refresh) + 1;
        std::vector<StartGateRules> states(1);
        std::vector<GateHistory> histories(1);
        for (std::size_t i = 0; i < states.size(); ++i) {
            for (int sequence = 0; sequence < kEvents * kEvents * kEvents; ++sequence) {
                StartGateRules rules = states[i];
                GateHistory history = histories[i];
                for (const int divisor : {1, kEvents, kEvents * kEvents}) {
                    history.push_back(static_cast<GateEvent>(sequence / divisor % kEvents));
                    if (rules.step(history.back()) != actionAfter(history)) {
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
};

QTEST_GUILESS_MAIN(TestStartGateRules)
#include "tst_start_gate_rules.moc"
