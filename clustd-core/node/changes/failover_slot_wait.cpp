#include "node/changes/failover_slot_wait.h"

#include "node/node_text.h"

#include <algorithm>
#include <utility>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

/// The wait leaves a quarter of the client's time for the switchover itself, but at most this.
constexpr Duration kTimeAfterSlotWaitMax = 5s;

} // namespace

FailoverSlotWait::FailoverSlotWait(NodeId self, const Clock &clock, Sources sources)
    : m_self(std::move(self))
    , m_clock(clock)
    , m_sources(std::move(sources))
{
}

QStringList FailoverSlotWait::missingOn(const NodeId &machine) const
{
    const std::optional<QStringList> present = m_sources.slotsOf(machine);
    QStringList missing = m_sources.slotsOf(m_self).value_or(QStringList());
    missing.removeIf([&](const QString &name) { return !present || present->contains(name); });
    return missing;
}

void FailoverSlotWait::begin(
    const serving::SwitchoverRequest &request, serving::Reply reply, Proceed proceed)
{
    if (!request.dryRun && m_waiting && !std::exchange(m_waiting->isOver, true))
        refuse(m_waiting->reply, u"busy"_s, u"a later switchover has replaced this one"_s);
    if (request.acceptsLoss || request.acceptsSlotLoss || !m_sources.slotsOf(m_self))
        return proceed(request);
    const auto waiting = std::make_shared<Waiting>(
        Waiting{request, std::move(reply), std::move(proceed), m_clock.now()});
    if (!request.dryRun)
        m_waiting = waiting;
    check(waiting);
}

void FailoverSlotWait::poll()
{
    if (m_waiting && m_waiting->isOver)
        m_waiting.reset();
    else if (m_waiting && !m_waiting->isAskingElection)
        check(m_waiting);
}

/// The election comes first even if no slot is known. It makes the driver read its position, and
/// with it any slot that was created a moment ago.
void FailoverSlotWait::check(const SharedWaiting &waiting)
{
    waiting->isAskingElection = true;
    m_sources.askElection(
        withRemainingTime(*waiting), [this, waiting](const election::Answer &answer) {
            if (waiting->isOver)
                return;
            if (answer.accepted && answer.successor)
                return checkSuccessor(waiting, *answer.successor);
            waiting->isOver = true;
            refuse(waiting->reply, u"refused"_s, QString::fromStdString(answer.why));
        });
}

void FailoverSlotWait::checkSuccessor(const SharedWaiting &waiting, const NodeId &successor)
{
    if (m_sources.slotsOf(m_self).value_or(QStringList()).isEmpty())
        return proceedTo(*waiting, waiting->request.to);
    if (missingOn(successor).isEmpty())
        return proceedTo(*waiting, text(successor));
    const std::vector<NodeId> candidates = m_sources.candidates();
    const auto other = std::ranges::find_if(candidates, [this](const NodeId &machine) {
        return m_sources.slotsOf(machine) && missingOn(machine).isEmpty();
    });
    if (!waiting->request.to.isEmpty() || other == candidates.end())
        return refuseIfDue(*waiting, successor);
    serving::SwitchoverRequest trial;
    trial.to = text(*other);
    m_sources.askElection(
        trial, [this, waiting, successor, to = trial.to](const election::Answer &answer) {
            if (waiting->isOver)
                return;
            if (answer.accepted)
                proceedTo(*waiting, to);
            else if (missingOn(successor).isEmpty())
                proceedTo(*waiting, text(successor));
            else
                refuseIfDue(*waiting, successor);
        });
}

serving::SwitchoverRequest FailoverSlotWait::withRemainingTime(const Waiting &waiting) const
{
    serving::SwitchoverRequest request = waiting.request;
    if (request.waitMs > 0)
        request.waitMs
            = std::max<std::int64_t>(1, request.waitMs - (m_clock.now() - waiting.begunAt) / 1ms);
    return request;
}

void FailoverSlotWait::proceedTo(Waiting &waiting, const QString &to) const
{
    waiting.isOver = true;
    serving::SwitchoverRequest request = withRemainingTime(waiting);
    request.to = to;
    waiting.proceed(request);
}

void FailoverSlotWait::refuseIfDue(Waiting &waiting, const NodeId &successor) const
{
    waiting.isAskingElection = false;
    const Duration allowed = std::chrono::milliseconds(waiting.request.waitMs);
    const Instant until = waiting.begunAt + allowed - std::min(allowed / 4, kTimeAfterSlotWaitMax);
    if (!waiting.request.dryRun && m_clock.now() < until)
        return;
    waiting.isOver = true;
    const QString why
        = u"%1 has no usable copy of the failover slot %2 yet. PostgreSQL completes the copy only "
          u"while a client reads the slot. Check that client and allow more time with "
          u"'clustd switchover --wait 5m', or lose the slot with "
          u"'clustd switchover --to %1 --accept-slot-loss'"_s.arg(
              text(successor), missingOn(successor).join(u", "_s));
    if (!waiting.request.dryRun)
        return refuse(waiting.reply, u"refused"_s, why);
    // This is no error, because clients also use a dry run to find the successor for maintenance.
    waiting.reply(QCborMap{{u"from"_s, text(m_self)}, {u"to"_s, text(successor)},
        {u"dry_run"_s, true}, {u"waits_because"_s, why}});
}

} // namespace clustd::node
