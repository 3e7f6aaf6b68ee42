#include "election/naive_election.h"

#include "election/kept_set.h"
#include "election/trace_text.h"

#include <algorithm>
#include <utility>

namespace clustd::election {
namespace {

/// There is no lease, so the guard gets a deadline that never comes; it still acts when the daemon
/// dies (G3).
constexpr Duration kNoDeadline = std::chrono::hours(24 * 365 * 100);

std::optional<Term> termIn(const Message &message)
{
    if (const auto *status = std::get_if<NodeStatus>(&message))
        return status->term;
    if (const auto *released = std::get_if<Released>(&message))
        return released->upTo == kForEver ? std::nullopt : std::optional(released->upTo);
    return std::nullopt;
}

} // namespace

NaiveElection::NaiveElection(Options options, Instant start)
    : m_self(std::move(options.self))
    , m_timing(options.timing)
    , m_machine(std::move(options.machine))
    , m_wanted(std::move(options.wanted))
    , m_isPaused(options.isPaused)
    , m_isTracing(options.trace)
    , m_gate(options.stored)
    , m_transition(options.stored, kNaively, m_self.machine)
    , m_listenUntil(start + m_timing.promise)
    , m_settledAt(start + 4 * m_timing.failoverWithin)
    , m_tickAt(start)
    , m_now(start)
{
    if (options.stored) {
        m_term = options.stored->term;
        m_votedFor = options.stored->votedFor;
        m_set = options.stored->set;
        m_commitment = options.stored->commitment;
    }
    considerTransition();
}

/// T4. The last master by the former way may go on for as long as somebody has promised it.
void NaiveElection::considerTransition()
{
    if (!m_transition.isOver()) {
        m_alarms.raise(ElectionAlarm::Recovering, m_self.machine, Term{},
            m_transition.text()
                + " -> this machine cannot become master until they use the same method. If they "
                  "are permanently lost, run 'clustd adopt'.",
            m_effects.notices);
        return;
    }
    m_alarms.clear(ElectionAlarm::Recovering, m_self.machine, Term{}, m_effects.notices);
    std::vector<NodeId> others = m_wanted.others;
    if (others.empty() && m_other)
        others.push_back(m_other->node.machine);
    if (m_commitment.elector == kNaively && (others.empty() || m_commitment.others == others))
        return;
    if (!m_commitment.elector.empty() && m_commitment.elector != kNaively)
        m_listenUntil
            = std::max(m_listenUntil, m_now + std::max(m_timing.promise, m_commitment.promise));
    const bool isKnown = !m_commitment.elector.empty();
    m_commitment = {{}, kNaively, std::move(others)};
    if (isKnown)
        m_gate.touch();
}

/// What a release before did not store can wait until nothing else does.
void NaiveElection::considerCommitment()
{
    if (m_now >= m_settledAt && m_gate.durable() && !m_gate.isWriting()
        && m_gate.durable()->commitment != m_commitment)
        m_gate.touch();
}

Duration NaiveElection::patience() const
{
    return std::max(m_timing.promise,
        m_other && m_other->pace ? std::min(m_other->pace->promise, kPromiseMax)
                                 : Duration::zero());
}

void NaiveElection::on(const Adopted &event)
{
    m_transition.giveUp(event.gone);
    considerTransition();
}

Effects NaiveElection::step(const Event &event, Instant now)
{
    const Instant before = m_now;
    m_now = std::max(m_now, now);
    // N2 means: it listened for P and heard nothing. A machine that was itself not running did
    // not listen; what came meanwhile is still to be read.
    if (m_now - before > 2 * m_timing.heartbeat)
        m_listenUntil = std::max(m_listenUntil, m_now + m_timing.heartbeat);
    consider(); // T2
    std::visit([this](const auto &what) { on(what); }, event);
    consider();
    if (m_now >= m_tickAt) {
        m_tickAt = m_now + m_timing.heartbeat;
        sendToOther(ownStatus());
    }
    considerCommitment();
    if (m_gate.isTouched()) {
        m_set = keptSet(m_set, m_wanted, m_self.machine);
        m_effects.persist = m_gate.begin({m_term, m_votedFor, m_set, m_commitment});
    }
    m_effects.wakeAt = nextDeadline();
    checkInvariants();
    return std::exchange(m_effects, Effects{});
}

Situation NaiveElection::situation() const
{
    return {isEngaged() ? Role::Master : Role::Follower, m_phase, m_term, m_token,
        m_master ? std::optional(m_master->machine) : std::nullopt, m_gate.isWriting()};
}

std::vector<Successor> NaiveElection::succession(Instant now) const
{
    const auto successor
        = [this](const NodeId &id, std::int64_t priority, const ServiceRecord &record) {
              return Successor{id, priority, lastRunSince(record, m_workedIn), record.failedIn,
                  record.wasUnhealthyLately, false, record.isDoubted};
          };
    std::vector<Successor> result;
    if (isOtherHeard(now) && m_other->isEligible)
        result.push_back(successor(m_other->node.machine, m_other->priority, m_other->service));
    if (!isEngaged() && standingRefusal().empty()) {
        const bool isBefore = result.empty() || isFirst();
        result.insert(isBefore ? result.begin() : result.end(),
            successor(m_self.machine, m_machine.priority, m_machine.service));
    }
    return result;
}

View NaiveElection::view(Instant now) const
{
    View view;
    view.role = isEngaged() ? Role::Master : Role::Follower;
    view.phase = m_phase;
    view.term = m_term;
    view.token = m_token;
    view.master = m_master;
    view.votedFor = m_votedFor;
    const std::vector<Member> alone{{m_self.machine}};
    view.set
        = std::make_shared<const VoterSet>(Epoch{}, m_wanted.wanted ? *m_wanted.wanted : alone);
    view.whyNotEligible = standingRefusal();
    view.isEligible = view.whyNotEligible.empty();
    view.heardVoters.push_back(m_self.machine);
    if (isOtherHeard(now))
        view.heardVoters.push_back(m_other->node.machine);
    view.isMoving = view.isRecovering = !m_transition.isOver();
    view.waitingFor = m_transition.waitingFor();
    view.isPaused = m_isPaused;
    view.alarms = m_alarms.all();
    return view;
}

void NaiveElection::on(const Persisted &event)
{
    std::vector<Envelope> none;
    m_gate.finish(event.write, none);
}

void NaiveElection::on(const WantedChanged &event)
{
    m_wanted = event;
    if (m_other && !isTheOther(m_other->node.machine))
        m_other.reset();
}

void NaiveElection::on(const ServiceStarted &event)
{
    if (m_phase != Phase::Starting || event.token != m_token)
        return;
    enter(Phase::Active);
    notice(EventKind::Active, m_self.machine,
        "all drivers started -> active with fencing token " + number(m_token));
    m_tickAt = m_now; // Whoever ordered the switchover waits for it.
}

void NaiveElection::on(const ServiceStopped &event)
{
    if ((m_phase == Phase::Stopping || m_phase == Phase::Fencing) && event.token == m_token)
        finish();
}

void NaiveElection::on(const StopFailed &event)
{
    if (!isEngaged() || event.token != m_token)
        return;
    m_alarms.raise(ElectionAlarm::StopFailed, m_self.machine, m_token,
        "a forced stop failed to stop the service of term " + number(m_token)
            + " -> this machine stays active: stop the service by hand or reset this machine",
        m_effects.notices);
}

void NaiveElection::on(const FenceNow &event)
{
    if (isEngaged())
        stepDown(Phase::Fencing, event.reason);
}

void NaiveElection::on(const HandOverAsked &event)
{
    const MoveVerdict verdict = handOverRefusal(event);
    const std::string &why = verdict.obstacle;
    m_effects.answers.push_back({event.request, why.empty(), why,
        why.empty() && canOtherStand() ? std::optional(m_other->node.machine) : std::nullopt,
        verdict.preflight});
    if (!why.empty() || event.isTrial)
        return;
    m_handOverReason = event.reason;
    stepDown(Phase::Stopping, toText(event.reason));
}

void NaiveElection::on(const Received &event)
{
    if (!isTheOther(event.from.machine) || isDamaged(event))
        return;
    hear(event.from);
    if (const std::optional<Term> term = termIn(event.message); term && *term > m_term) {
        // N5: what was seen is kept, since the next token is above it even after a restart.
        m_term = *term;
        m_votedFor.reset();
        m_gate.touch();
    }
    if (const auto *status = std::get_if<NodeStatus>(&event.message)) {
        m_other->isEligible = status->eligible;
        m_other->priority = status->priority;
        m_other->service = status->service;
        m_other->pace = status->pace;
        // T4: where machines vote there is a set, unless it has yet to be learnt (V4).
        if (!status->set && status->state != "starting")
            m_transition.noteHere(event.from.machine);
        considerTransition();
        m_workedIn = std::max(m_workedIn, std::min(status->service.workedIn, status->term));
        m_other->term = status->term;
        m_other->doing = saysEngaged(*status) ? Doing::Active : Doing::Nothing;
        if (m_other->doing == Doing::Active)
            m_calledUntil = Instant::min();
    } else if (const auto *released = std::get_if<Released>(&event.message)) {
        takeIn(*released);
    }
}

bool NaiveElection::isTheOther(const NodeId &id) const
{
    if (id == m_self.machine)
        return false;
    if (!m_wanted.others.empty())
        return m_wanted.others.size() == 1 && m_wanted.others.front() == id;
    return !m_wanted.complete && (!m_other || m_other->node.machine == id);
}

bool NaiveElection::isOtherHeard(Instant now) const
{
    return m_other && now < m_other->heardAt + patience();
}

bool NaiveElection::isOtherActive() const
{
    return isOtherHeard(m_now) && m_other->doing == Doing::Active;
}

bool NaiveElection::isDamaged(const Received &event)
{
    const std::optional<Term> term = termIn(event.message);
    if (!term || term->value() <= m_term.value() + kTermJumpMax) {
        m_alarms.clear(ElectionAlarm::InvalidTerm, event.from.machine, m_term, m_effects.notices);
        return false;
    }
    m_alarms.raise(ElectionAlarm::InvalidTerm, event.from.machine, m_term,
        "term " + number(*term) + " from " + event.from.machine.value() + ", own term "
            + number(m_term) + ": no election gets that far -> message dropped",
        m_effects.notices);
    return true;
}

void NaiveElection::hear(const NodeIncarnation &from)
{
    if (m_other && m_other->node == from) {
        if (!isOtherHeard(m_now)) {
            // What it said before the silence does not hold any more.
            m_other->doing = Doing::Unknown;
            m_isReassertDue = true;
        }
        m_other->heardAt = m_now;
        return;
    }
    // Another incarnation begins from nothing, whatever the last one did.
    m_isReassertDue = m_isReassertDue || m_other.has_value();
    m_other.emplace();
    m_other->node = from;
    m_other->heardAt = m_now;
}

void NaiveElection::takeIn(const Released &released)
{
    if (released.incarnation != m_other->node.incarnation || released.upTo < m_other->term)
        return;
    m_other->doing = Doing::Nothing;
    if (released.successor == m_self.machine)
        m_calledUntil = m_now + m_timing.promise;
}

Term NaiveElection::durableTerm() const
{
    return m_gate.durable() ? m_gate.durable()->term : Term{};
}

void NaiveElection::command(ServiceCommand::Kind kind, const std::string &reason)
{
    m_effects.service.push_back({kind, m_token, m_now + kNoDeadline, reason});
    m_effects.service.back().isAutomatic
        = kind == ServiceCommand::Kind::Stop && isAutomatic(m_handOverReason);
}

NodeStatus NaiveElection::ownStatus() const
{
    NodeStatus status;
    status.term = durableTerm();
    status.eligible = standingRefusal().empty();
    status.wanted = m_wanted.complete ? m_wanted.wanted : WantedMembers{};
    status.priority = m_machine.priority;
    status.service = m_machine.service;
    status.service.workedIn = m_workedIn;
    status.state = !isEngaged() && m_machine.maintenance ? "maintenance" : stateText(m_phase);
    if (m_master)
        status.master = m_master->machine;
    status.paused = m_isPaused;
    status.pace = Pace{m_timing.heartbeat, m_timing.promise};
    return status;
}

void NaiveElection::sendToOther(const Message &message)
{
    for (const NodeId &id : m_wanted.others)
        m_effects.send.push_back({{id, {}}, message});
    if (m_wanted.others.empty() && m_other)
        m_effects.send.push_back({m_other->node, message});
}

void NaiveElection::notice(EventKind kind, const NodeId &node, std::string text)
{
    if (m_isTracing)
        m_effects.trace.push_back({text, true});
    m_effects.notices.push_back({kind, {}, node, m_term, std::move(text)});
}

std::unique_ptr<Election> makeNaiveElection(Options options, Instant start)
{
    return std::make_unique<NaiveElection>(std::move(options), start);
}

} // namespace clustd::election
