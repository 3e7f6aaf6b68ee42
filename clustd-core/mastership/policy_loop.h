#pragma once

#include "control/alarm_message.h"
#include "election/planned_move.h"
#include "mastership/hand_overs.h"
#include "mastership/mastership_policy.h"
#include "util/clock.h"

#include <QObject>
#include <QTimer>

#include <deque>
#include <functional>
#include <set>
#include <vector>

namespace clustd::mastership {

class ElectionLoop;
class Services;

/// "service-unhealthy": the code of an alarm as status, events and scripts know it.
[[nodiscard]] QString codeOf(PolicyAlarm alarm);

/// Runs the policy of the role: tells it what happens, and carries out what it decides through the
/// election and the service. Thread: the cluster thread. Owner: Node.
class PolicyLoop : public QObject
{
    Q_OBJECT
public:
    /// @param election, services, clock outlive this
    PolicyLoop(MastershipPolicy::Options options, ElectionLoop &election, Services &services,
        const Clock &clock, QObject *parent = nullptr);

    /// M10: a check that takes time. It passes on its refusal, or an empty string.
    using LossCheck = std::function<void(const std::function<void(const QString &refusal)> &)>;

    /// In order; what is told while another event is under way comes after it.
    void tell(PolicyEvent event);
    /// A person's word. @p then is called once.
    /// @param timeout how long the election may wait for a successor to become ready (M7)
    /// @param isCancelled refuses the hand-over if it returns true before the service is stopped
    /// @param checkLosses runs after the drivers' preparations, as the last step before the stop
    void askHandOver(election::HandOverAsked asked, const HandOvers::Then &then,
        Duration timeout = election::kSuccessorTimeout,
        const std::function<bool()> &isCancelled = {}, const LossCheck &checkLosses = {});
    /// Like askHandOver(), but first waits up to @p patience while the successor's preflight checks
    /// are pending (R13). Only the built-in election can wait, so this function asks repeatedly.
    void askHandOverOnceChecked(const election::HandOverAsked &asked, const HandOvers::Then &then,
        Duration timeout, Duration patience, const std::function<bool()> &isCancelled,
        const LossCheck &checkLosses = {});
    /// A failback begins only if @p isMet returns true for its target. Otherwise the policy asks
    /// again later.
    void setFailbackCondition(const std::function<bool(const NodeId &)> &isMet)
    {
        m_mayFailBackTo = isMet;
    }
    /// The policy's voluntary moves begin only while @p isMet returns true. It asks again later.
    void setMoveCondition(const std::function<bool()> &isMet) { m_mayMove = isMet; }
    /// Sets the source of the check for each planned move of the policy.
    void setLossCheck(const std::function<LossCheck(const HandOverWanted &)> &checkOf)
    {
        m_lossCheckOf = checkOf;
    }

    [[nodiscard]] const MastershipPolicy &policy() const { return m_policy; }

Q_SIGNALS:
    void alarmChanged(
        const QString &code, bool isRaised, const clustd::control::AlarmMessage &message);
    /// The service failed here and restarting it did not help.
    void unhealthy();
    /// The role goes to @p to, nobody asked for it.
    void movingRole(clustd::election::HandOverReason reason, const clustd::NodeId &to);
    /// What is told to others has changed.
    void selfChanged();
    /// See Actions::takesData.
    void dataDue();

private:
    void onStepped();
    void carryOut(const Actions &actions);
    void ask(const HandOverWanted &wanted);
    void prepareAndOrder(const election::HandOverAsked &asked, Duration timeout,
        const HandOvers::Then &then, const std::function<bool()> &isCancelled,
        const LossCheck &checkLosses);
    void order(election::HandOverAsked asked, Duration timeout, const HandOvers::Then &then);
    void whenReadyToStop(const std::function<void()> &next);
    void onReadyToStop();

    MastershipPolicy m_policy;
    ElectionLoop &m_election;
    Services &m_services;
    const Clock &m_clock;
    HandOvers m_handOvers;
    std::function<bool(const NodeId &)> m_mayFailBackTo = [](const NodeId &) { return true; };
    std::function<bool()> m_mayMove = [] { return true; };
    std::function<LossCheck(const HandOverWanted &)> m_lossCheckOf
        = [](const HandOverWanted &) { return LossCheck(); };
    std::deque<PolicyEvent> m_queue;
    /// By reason, so that the check of a failback does not delay R8.
    std::set<election::HandOverReason> m_pendingAutomaticMoves;
    bool m_isStepping = false;
    election::Phase m_lastPhase = election::Phase::None;
    NodeId m_lastMaster;
    QTimer m_wake;
    std::vector<std::function<void()>> m_whenReady; ///< Until the services are ready to stop
    QTimer m_patience; ///< With them
};

} // namespace clustd::mastership
