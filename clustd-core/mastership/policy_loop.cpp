#include "mastership/policy_loop.h"

#include "mastership/election_loop.h"
#include "mastership/services.h"

#include <utility>

namespace clustd::mastership {

using namespace Qt::Literals::StringLiterals;
using election::HandOverReason;

namespace {

constexpr const char *kMoveCancelled = "the move was cancelled before it began";
/// Commands wait for an answer for 5 s at least.
constexpr std::chrono::seconds kReadyWithin{4};
constexpr std::chrono::milliseconds kPreflightPollInterval{100};

bool isPostponedFailback(
    const election::HandOverAsked &asked, const std::function<bool(const NodeId &)> &mayFailBackTo)
{
    return asked.reason == HandOverReason::Failback && asked.to && !mayFailBackTo(*asked.to);
}

void runLossCheck(
    const PolicyLoop::LossCheck &check, const std::function<void(const QString &refusal)> &then)
{
    check ? check(then) : then({});
}

} // namespace

QString codeOf(PolicyAlarm alarm)
{
    switch (alarm) {
    case PolicyAlarm::ServiceUnhealthy:
        return u"service-unhealthy"_s;
    case PolicyAlarm::ServiceIgnored:
        return u"driver-down"_s;
    case PolicyAlarm::GuardRefused:
        return u"guard-refused"_s;
    case PolicyAlarm::GuardSilent:
        return u"guard-unresponsive"_s;
    case PolicyAlarm::StorageFails:
        return u"state-disk"_s;
    case PolicyAlarm::NotCleanedUp:
        return u"cleanup-incomplete"_s;
    case PolicyAlarm::StopBroken:
        return u"stop-broken"_s;
    case PolicyAlarm::CannotServe:
        return u"cannot-serve"_s;
    }
    return {};
}

PolicyLoop::PolicyLoop(MastershipPolicy::Options options, ElectionLoop &election,
    Services &services, const Clock &clock, QObject *parent)
    : QObject(parent)
    , m_policy(std::move(options))
    , m_election(election)
    , m_services(services)
    , m_clock(clock)
    , m_wake(this)
    , m_patience(this)
{
    m_wake.setSingleShot(true);
    m_wake.setTimerType(Qt::PreciseTimer);
    connect(&m_wake, &QTimer::timeout, this, [this] { tell(TimePassed{}); });

    m_patience.setSingleShot(true);
    connect(&m_patience, &QTimer::timeout, this, &PolicyLoop::onReadyToStop);
    connect(&services, &Services::said, this, [this](const drivers::News &news) {
        if (drivers::newsOf<drivers::ReadyToStop>(news))
            onReadyToStop();
    });

    connect(&election, &ElectionLoop::answered, this,
        [this](const election::Answer &answer) { m_handOvers.answer(answer); });
    connect(&election, &ElectionLoop::stepped, this, &PolicyLoop::onStepped);
    connect(&election, &ElectionLoop::stalled, this, [this] { tell(Stalled{}); });
}

void PolicyLoop::tell(PolicyEvent event)
{
    m_queue.push_back(std::move(event));
    if (m_isStepping)
        return;
    m_isStepping = true;
    while (!m_queue.empty()) {
        const PolicyEvent next = std::move(m_queue.front());
        m_queue.pop_front();
        const Outlook outlook{m_election.situation(), m_election.succession()};
        carryOut(m_policy.step(next, outlook, m_clock.now()));
    }
    m_isStepping = false;
}

/// The policy is asked when the tenure's phase or the master changes, not at every heartbeat.
void PolicyLoop::onStepped()
{
    const election::Situation situation = m_election.situation();
    const bool isNewMaster
        = situation.master && std::exchange(m_lastMaster, *situation.master) != *situation.master;
    const bool endsRefusal = m_policy.refusesFirstStart() && situation.term > Term{};
    if (std::exchange(m_lastPhase, situation.phase) != situation.phase || isNewMaster
        || endsRefusal)
        tell(TimePassed{});
}

void PolicyLoop::carryOut(const Actions &actions)
{
    const auto emitAlarms = [&](bool isRaised) {
        for (const AlarmChange &change : actions.alarms) {
            if (change.isRaised == isRaised)
                Q_EMIT alarmChanged(codeOf(change.alarm), isRaised,
                    control::AlarmMessage::fromStd(change.text, change.remedy, change.drivers));
        }
    };
    // In this order, no status message shows the machine as ready between two faults.
    emitAlarms(true);
    if (actions.self) {
        Q_EMIT selfChanged();
        m_election.feed(*actions.self);
    }
    if (actions.fence)
        m_election.feed(*actions.fence);
    emitAlarms(false);
    if (actions.isUnhealthy)
        Q_EMIT unhealthy();
    if (actions.takesData)
        Q_EMIT dataDue();
    for (const ServiceOrder &order : actions.orders) {
        switch (order.kind) {
        case ServiceOrder::Kind::CleanUp:
            m_services.cleanUp();
            break;
        case ServiceOrder::Kind::Restart:
            m_services.restart(order.drivers);
            break;
        case ServiceOrder::Kind::StopAgain:
            m_services.stopAgain();
            break;
        }
    }
    for (const HandOverWanted &wanted : actions.handOvers)
        ask(wanted);
    if (actions.wakeAt == kNever) {
        m_wake.stop();
    } else {
        const Duration left = std::max(actions.wakeAt - m_clock.now(), Duration::zero());
        m_wake.start(std::chrono::ceil<std::chrono::milliseconds>(left));
    }
}

void PolicyLoop::ask(const HandOverWanted &wanted)
{
    const auto then = [this, wanted](const election::Answer &answer) {
        if (answer.accepted && wanted.to)
            Q_EMIT movingRole(wanted.reason, *wanted.to);
        tell(HandOverAnswered{wanted.reason, wanted.to, answer.accepted, answer.why});
    };
    const election::HandOverAsked asked{0, wanted.reason, wanted.to};
    if (!isPlanned(wanted.reason))
        return m_election.feed(m_handOvers.ask(asked, then));
    if (isPostponedFailback(asked, m_mayFailBackTo) || (isVoluntary(wanted.reason) && !m_mayMove()))
        return;
    if (!m_pendingAutomaticMoves.insert(wanted.reason).second)
        return; // The policy asks again.
    const auto finish = [this, wanted, then](const election::Answer &answer) {
        m_pendingAutomaticMoves.erase(wanted.reason);
        then(answer);
    };
    // The first check spares the database a checkpoint for each move that is postponed.
    const LossCheck checkLosses = m_lossCheckOf(wanted);
    runLossCheck(checkLosses, [this, asked, finish, checkLosses](const QString &refusal) {
        if (refusal.isEmpty())
            prepareAndOrder(asked, election::kSuccessorTimeout, finish, {}, checkLosses);
        else
            finish({0, false, refusal.toStdString()});
    });
}

void PolicyLoop::askHandOver(election::HandOverAsked asked, const HandOvers::Then &then,
    Duration timeout, const std::function<bool()> &isCancelled, const LossCheck &checkLosses)
{
    if (isCancelled && isCancelled())
        return then({0, false, kMoveCancelled});
    asked.byPerson = true;
    // A suspended service cannot prepare anything, and a shutdown kills it at once (U4).
    if (asked.isTrial || m_election.situation().phase == election::Phase::Suspended)
        order(asked, timeout, then);
    else
        prepareAndOrder(asked, timeout, then, isCancelled, checkLosses);
}

void PolicyLoop::askHandOverOnceChecked(const election::HandOverAsked &asked,
    const HandOvers::Then &then, Duration timeout, Duration patience,
    const std::function<bool()> &isCancelled, const LossCheck &checkLosses)
{
    const Instant until = m_clock.now() + patience;
    const auto askAgainIfPending = [this, asked, then, until, isCancelled, checkLosses](
                                       const election::Answer &answer) {
        const Duration left = until - m_clock.now() - kPreflightPollInterval;
        if (answer.preflight != election::PreflightObstacle::Pending || left <= Duration::zero())
            return then(answer);
        QTimer::singleShot(
            kPreflightPollInterval, this, [this, asked, then, left, isCancelled, checkLosses] {
                askHandOverOnceChecked(
                    asked, then, election::kSuccessorTimeout, left, isCancelled, checkLosses);
            });
    };
    askHandOver(asked, askAgainIfPending, timeout, isCancelled, checkLosses);
}

/// Lets the drivers prepare their stop, but only if the election would accept the handover.
void PolicyLoop::prepareAndOrder(const election::HandOverAsked &asked, Duration timeout,
    const HandOvers::Then &then, const std::function<bool()> &isCancelled,
    const LossCheck &checkLosses)
{
    const auto orderUnlessRefused
        = [this, asked, timeout, then, isCancelled](const QString &refusal) {
              if (isCancelled && isCancelled())
                  return then({0, false, kMoveCancelled});
              if (!refusal.isEmpty())
                  return then({0, false, refusal.toStdString()});
              // The drivers have only now looked at their mounts.
              if (isPostponedFailback(asked, m_mayFailBackTo))
                  return then({0, false, "the failback is postponed"});
              order(asked, timeout, then);
          };
    election::HandOverAsked trial = asked;
    trial.isTrial = true;
    order(trial, timeout,
        [this, then, checkLosses, orderUnlessRefused](const election::Answer &answer) {
            if (!answer.accepted)
                return then(answer);
            whenReadyToStop([checkLosses, orderUnlessRefused] {
                runLossCheck(checkLosses, orderUnlessRefused);
            });
        });
}

void PolicyLoop::order(election::HandOverAsked asked, Duration timeout, const HandOvers::Then &then)
{
    asked.waitUntil = m_clock.now() + timeout;
    // After a stall a majority is heard before anything is begun, for a person too; only to leave
    // is never too early.
    if (m_policy.isUnconfirmed() && asked.reason != HandOverReason::Shutdown) {
        then({0, false,
            "this machine was stalled, and no majority has confirmed its lease since: try again "
            "in a moment"});
        return;
    }
    if (m_policy.areCommitsAtRisk() && isPlanned(asked.reason) && !asked.acceptsLoss) {
        then({0, false,
            "the database is recovering from a crash, and may have commits that the replicas lack; "
            "wait for it, or discard them with 'clustd switchover --to "
                + (asked.to ? asked.to->value() : "ID") + " --accept-loss'"});
        return;
    }
    m_election.feed(m_handOvers.ask(asked, then));
}

/// A database writes what lies in its memory before it ends, which may take longer than all else of
/// a switchover. So it does that while it still serves.
void PolicyLoop::whenReadyToStop(const std::function<void()> &next)
{
    m_whenReady.push_back(next);
    if (m_whenReady.size() > 1)
        return;
    m_patience.start(kReadyWithin);
    m_services.tell(drivers::PrepareStop{});
}

void PolicyLoop::onReadyToStop()
{
    m_patience.stop();
    for (const auto &next : std::exchange(m_whenReady, {}))
        next();
}

} // namespace clustd::mastership
