#include "node/changes/move_guard.h"

#include "control/move_consent.h"
#include "node/changes/move_loss_text.h"
#include "node/node_text.h"

#include <algorithm>
#include <utility>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr Duration kScanTimeoutMin = 3s;
/// The guard leaves a quarter of the client's time for the switchover itself, but at most this.
constexpr Duration kTimeAfterGuardMax = 5s;

} // namespace

MoveGuard::MoveGuard(
    NodeId self, mastership::Services &services, const Clock &clock, Sources sources)
    : m_self(std::move(self))
    , m_services(services)
    , m_clock(clock)
    , m_sources(std::move(sources))
{
    connect(&services, &mastership::Services::said, this, &MoveGuard::handleReport);
}

MoveGuard::Move MoveGuard::moveOf(const serving::SwitchoverRequest &request)
{
    const Duration wait = std::chrono::milliseconds(request.waitMs);
    return {.accepted = request.acceptsLoss ? election::LossKinds::all() : request.acceptedLosses,
        .to = request.to.isEmpty() ? std::nullopt : std::optional(NodeId{request.to.toStdString()}),
        .timeout = wait - std::min(wait / 4, kTimeAfterGuardMax),
        .isCancelled = request.isCancelled};
}

election::LossVerdict MoveGuard::judge(
    const Move &move, const election::LossFindings &findings) const
{
    election::MoveCircumstances circumstances = m_sources.circumstances(move.to);
    circumstances.reason = move.reason;
    circumstances.accepted = circumstances.accepted | move.accepted;
    return election::judgeLosses(circumstances, findings);
}

/// A scan that began before the request could miss a row. It is therefore replaced, and the new
/// one answers all requests.
void MoveGuard::scan(const Move &move, const Scanned &then)
{
    if (judge(move, {}).allowsMove())
        return then({});
    const Instant now = m_clock.now();
    m_scans.push_back({move, now + std::max(move.timeout, kScanTimeoutMin), then});
    drivers::FindLosses command{now};
    for (const PendingScan &pending : m_scans) {
        command.timeout = std::max(command.timeout, pending.until - now);
        command.includesUnloggedData |= judge(pending.move, {}).unchecked.unloggedData;
    }
    m_report = {now};
    m_services.tell(command);
}

void MoveGuard::handleReport(const drivers::News &news)
{
    const auto *report = drivers::newsOf<drivers::LossesFound>(news);
    if (report == nullptr || report->askedAt != m_report.askedAt)
        return;
    m_report = *report;
    if (!report->isFinal)
        return;
    for (const PendingScan &pending : std::exchange(m_scans, {}))
        pending.then(*report);
}

void MoveGuard::poll()
{
    const auto over
        = std::stable_partition(m_scans.begin(), m_scans.end(), [this](const PendingScan &pending) {
              return m_clock.now() < pending.until && !pending.move.isCancelled()
                  && !judge(pending.move, {}).allowsMove();
          });
    const std::vector<PendingScan> ended(over, m_scans.end());
    m_scans.erase(over, m_scans.end());
    const drivers::LossesFound report = m_report;
    for (const PendingScan &pending : ended)
        pending.then(report);
    for (const Waiting &waiting : std::exchange(m_retries, {}))
        attempt(waiting);
}

void MoveGuard::check(const Move &move, const Then &then)
{
    scan(move, [this, move = move, then](const drivers::LossesFound &report) mutable {
        if (const std::vector<NodeId> best = m_sources.candidates(); !move.to && !best.empty())
            move.to = best.front();
        then(describeLosses(judge(move, report.findings), report, move.to));
    });
}

void MoveGuard::await(
    const serving::SwitchoverRequest &request, serving::Reply reply, Proceed proceed)
{
    attempt({request, std::move(reply), std::move(proceed), m_clock.now(), moveOf(request)});
}

void MoveGuard::attempt(const Waiting &waiting)
{
    Move move = waiting.move;
    move.timeout -= m_clock.now() - waiting.begunAt;
    move.to.reset(); // The election has not confirmed a successor yet.
    scan(move, [this, move, waiting = waiting](const drivers::LossesFound &report) mutable {
        waiting.report = report;
        // A second slow scan would use up the client's time, and be outdated when it ends.
        if (report.findings.unloggedData == election::LossFindings::Names()
            && m_clock.now() - report.askedAt > kScanTimeoutMin)
            waiting.request.acceptedLosses.unloggedData = true;
        const serving::SwitchoverRequest request = remainderOf(waiting, moveOf(waiting.request).to);
        const election::LossVerdict verdict = judge(move, report.findings);
        if (verdict.allowsMove())
            return waiting.proceed(request);
        if (verdict.isFinal())
            return retryOrRefuse(waiting);
        m_sources.askElection(request, [this, waiting](const election::Answer &answer) {
            if (answer.accepted && answer.successor)
                chooseSuccessor(waiting, *answer.successor);
            else
                refuse(waiting.reply, u"refused"_s, QString::fromStdString(answer.why));
        });
    });
}

/// Prefers the election's choice. Unless the request names a machine, any other will do.
void MoveGuard::chooseSuccessor(Waiting waiting, const NodeId &successor)
{
    const auto isAllowed = [this, &waiting](const NodeId &machine) {
        Move move = waiting.move;
        move.to = machine;
        return judge(move, waiting.report.findings).allowsMove();
    };
    if (isAllowed(successor))
        return waiting.proceed(remainderOf(waiting, successor));
    waiting.move.to = successor;
    const std::vector<NodeId> candidates = m_sources.candidates();
    const auto other = std::ranges::find_if(candidates, isAllowed);
    if (!waiting.request.to.isEmpty() || other == candidates.end())
        return retryOrRefuse(waiting);
    serving::SwitchoverRequest trial;
    trial.to = text(*other);
    m_sources.askElection(trial, [this, waiting, to = *other](const election::Answer &answer) {
        if (answer.accepted)
            waiting.proceed(remainderOf(waiting, to));
        else
            retryOrRefuse(waiting);
    });
}

void MoveGuard::retryOrRefuse(Waiting waiting)
{
    const election::LossVerdict verdict = judge(waiting.move, waiting.report.findings);
    const bool isDue = m_clock.now() - waiting.begunAt >= waiting.move.timeout;
    if (verdict.allowsMove() || (!verdict.isFinal() && !waiting.request.dryRun && !isDue)) {
        // The scan of unlogged data is repeated at most once, just before the stop.
        waiting.move.accepted.unloggedData |= waiting.report.findings.unloggedData.has_value();
        m_retries.push_back(std::move(waiting));
        return;
    }
    const QString why = describeLosses(verdict, waiting.report, waiting.move.to);
    // This is no error, because clients also use a dry run to find the successor for maintenance.
    if (waiting.request.dryRun && !verdict.isFinal() && verdict.unchecked == election::LossKinds{})
        return waiting.reply(
            QCborMap{{u"from"_s, text(m_self)}, {u"to"_s, text(waiting.move.to.value_or(NodeId{}))},
                {u"dry_run"_s, true}, {u"waits_because"_s, why}});
    waiting.reply(std::unexpected(
        wire::ResponseError{u"refused"_s, why, {{control::kNeedsConsentKey, true}}}));
}

serving::SwitchoverRequest MoveGuard::remainderOf(
    const Waiting &waiting, const std::optional<NodeId> &to) const
{
    serving::SwitchoverRequest request = waiting.request;
    request.to = to ? text(*to) : QString();
    if (request.waitMs > 0)
        request.waitMs
            = std::max<std::int64_t>(1, request.waitMs - (m_clock.now() - waiting.begunAt) / 1ms);
    return request;
}

} // namespace clustd::node
