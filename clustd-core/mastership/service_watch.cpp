#include "mastership/service_watch.h"

#include "election/mutation.h"

#include <algorithm>
#include <utility>

namespace clustd::mastership {

using election::kAtPresent;
using election::LastRun;
using election::mutated;
using election::Mutation;

namespace {

/// Nobody else could serve; that may change.
constexpr Duration kLookAgainAfter = std::chrono::seconds(1);

} // namespace

// ---- FailedDrivers

void FailedDrivers::add(const DriverFailed &failure, Instant now)
{
    // R4: pauses grow for what does not come up, not for what worked in between.
    if (m_emptySince != kNever && now - m_emptySince >= kProvenAfter
        && !mutated(Mutation::PausesForWhatWorked))
        m_pause.reset();
    m_emptySince = kNever;
    m_failures.insert_or_assign(failure.driver, failure);
    m_charged.erase(failure.driver);
    m_isRestarting = failure.isRestarting;
}

bool FailedDrivers::remove(const std::string &driver, Instant now)
{
    const bool wasThere = m_failures.erase(driver) > 0;
    m_charged.erase(driver);
    if (wasThere && m_failures.empty()) {
        m_isRestarting = false;
        m_pause.stop();
        m_emptySince = now;
    }
    return wasThere;
}

void FailedDrivers::endMandate()
{
    std::erase_if(m_failures, [](const auto &entry) { return !entry.second.isOutsideRole; });
    std::erase_if(m_charged, [this](const auto &name) { return !m_failures.contains(name); });
    m_isRestarting = m_isRestarting && !isEmpty();
    if (isEmpty())
        m_pause.reset();
}

std::string FailedDrivers::text() const
{
    return isEmpty() ? std::string()
                     : m_failures.begin()->first + ": " + m_failures.begin()->second.why;
}

std::vector<std::string> FailedDrivers::names() const
{
    std::vector<std::string> names;
    for (const auto &entry : m_failures)
        names.push_back(entry.first);
    return names;
}

bool FailedDrivers::hadAllStarted() const
{
    return std::all_of(m_failures.begin(), m_failures.end(),
        [](const auto &entry) { return entry.second.hadStarted; });
}

bool FailedDrivers::takeBudget(Instant now)
{
    const bool isLeft = hadAllStarted() && !mutated(Mutation::NoRestartInPlace)
        && std::all_of(m_failures.begin(), m_failures.end(), [&](auto &entry) {
               return m_charged.contains(entry.first)
                   || m_budgets[entry.first].isLeft(entry.second.restarts, now);
           });
    if (isLeft) {
        for (const auto &entry : m_failures) {
            if (m_charged.insert(entry.first).second)
                m_budgets[entry.first].take(now);
        }
    }
    return isLeft;
}

bool FailedDrivers::takePause(Instant now)
{
    if (!m_pause.isRunning())
        m_pause.begin(now);
    return m_pause.takeEnd(now);
}

// ---- ServiceWatch

void ServiceWatch::noteFailed(const DriverFailed &failure, Term token, Instant now)
{
    checkProven(now);
    if (!failure.movesRole && !mutated(Mutation::IgnoredMovesRole)) {
        m_ignored.add(failure, now);
        return;
    }
    m_vital.add(failure, now);
    m_healthySince = kNever;
    m_isChecked = false;
    m_isLeading = token != Term{};
    m_token = token;
    m_record.lastRun = m_vital.hadAllStarted() ? LastRun::Died : LastRun::DidNotStart;
    // Outside of a mandate no term is a failure's own.
    m_record.failedIn = m_isLeading ? token : kAtPresent;
    m_startTook = failure.startTook;
    m_isComingBack = false;
    if (failure.isRestarting)
        beginRestart(now);
}

void ServiceWatch::beginRestart(Instant now)
{
    m_vital.noteRestart();
    m_isComingBack = true;
    const bool isKnown = m_startTook > Duration::zero() && !mutated(Mutation::RestartAwaited);
    m_patientUntil = isKnown ? now + restartPatience(m_startTook) : kNever;
}

void ServiceWatch::setAwaitedRecovery(CrashRecovery recovery, Instant now)
{
    // The drivers after the database get their usual time from the end of the wait.
    if (isAwaitingRecovery() || recovery != CrashRecovery::None)
        m_patientUntil = std::max(m_patientUntil, now + restartPatience(m_startTook));
    m_recovery = recovery;
}

void ServiceWatch::noteChecked()
{
    m_isChecked = true;
    m_isComingBack = m_isComingBack && !m_vital.isEmpty();
}

void ServiceWatch::noteRecovered(const std::string &driver, Instant now)
{
    m_ignored.remove(driver, now);
    if (!m_vital.remove(driver, now) || !m_vital.isEmpty())
        return;
    m_healthySince = now;
    if (m_record.failedIn == kAtPresent) {
        m_record.lastRun = LastRun::Good;
        m_record.failedIn = {};
    }
    // What did not start, and does now, is another trouble than before, if it is one.
    if (m_record.lastRun == LastRun::DidNotStart) {
        m_strandedSince = kNever;
        m_vital.resetPause();
    }
}

void ServiceWatch::noteActive(Term token, Instant now)
{
    m_token = token;
    m_isLeading = true;
    if (m_vital.isEmpty() && m_healthySince == kNever)
        m_healthySince = now;
    checkProven(now);
}

void ServiceWatch::noteEnded()
{
    m_vital.endMandate();
    m_ignored.endMandate();
    m_isLeading = false;
    m_isComingBack = false;
    m_healthySince = kNever;
    m_isChecked = false;
    m_hasWorked = false;
    m_strandedSince = kNever;
    m_isUnhealthyTold = false;
}

void ServiceWatch::forgive()
{
    if (!isFailing() && !mutated(Mutation::RepairNotHeeded))
        m_record.lastRun = LastRun::Good;
}

/// R5
void ServiceWatch::checkProven(Instant now)
{
    const Duration proof = mutated(Mutation::AnyStartIsProof) ? Duration::zero() : kProvenAfter;
    if (!m_isChecked || m_healthySince == kNever || now - m_healthySince < proof)
        return;
    m_hasWorked = true;
    m_strandedSince = kNever;
    m_isUnhealthyTold = false;
    m_record.lastRun = LastRun::Good;
    m_record.failedIn = {};
    m_record.workedIn = m_token;
}

ServiceWatch::Decision ServiceWatch::decide(
    const std::vector<election::Successor> &successors, bool mayMove, Instant now)
{
    checkProven(now);
    Decision decision;
    if (!m_ignored.isEmpty() && !m_ignored.isRestarting() && !mutated(Mutation::IgnoredLeftLying)
        && (m_ignored.takeBudget(now) || m_ignored.takePause(now))) {
        decision.restart = m_ignored.names();
        m_ignored.noteRestart();
    }
    if (m_recovery == CrashRecovery::Progressing)
        return decision;
    if (m_vital.isEmpty() || m_vital.isRestarting()) {
        if (!m_isComingBack || now < m_patientUntil)
            return decision;
        // R1: it takes longer than starts do here.
        m_patientUntil = now + kLookAgainAfter;
        if (mayMove && now >= m_refusedUntil && isBetterElsewhere(successors)) {
            decision.isUnhealthy = !std::exchange(m_isUnhealthyTold, true);
            decision.handOver = {election::HandOverReason::Unhealthy, std::nullopt};
        }
        return decision;
    }

    // R1. Where it has failed on every machine, new chances would only be noise.
    const bool isRestarted = !isStranded() && m_vital.takeBudget(now);
    if (!isRestarted) {
        // What fails everywhere says nothing of this machine.
        if (isBetterElsewhere(successors))
            decision.isUnhealthy = !std::exchange(m_isUnhealthyTold, true);
        if (mayMove && now >= m_refusedUntil)
            decision.handOver = whereTo(successors, now); // R2, R3
        if (decision.handOver)
            return decision;
        m_strandedSince = std::min(m_strandedSince, now);
    }
    // R4. What has worked until now deserves no pause.
    if (isRestarted
        || (std::exchange(m_hasWorked, false) && !mutated(Mutation::PausesForWhatWorked))
        || m_vital.takePause(now)) {
        const std::vector<std::string> names = m_vital.names();
        decision.restart.insert(decision.restart.end(), names.begin(), names.end());
        beginRestart(now);
    }
    return decision;
}

std::vector<std::string> ServiceWatch::restartOutsideRole(Instant now)
{
    std::vector<std::string> restart;
    for (FailedDrivers *failed : {&m_vital, &m_ignored}) {
        if (failed->isEmpty() || failed->isRestarting()
            || (!failed->takeBudget(now) && !failed->takePause(now)))
            continue;
        const std::vector<std::string> names = failed->names();
        restart.insert(restart.end(), names.begin(), names.end());
        failed->noteRestart();
    }
    return restart;
}

bool ServiceWatch::isBetterElsewhere(const std::vector<election::Successor> &successors) const
{
    const LastRun here = m_isLacking && m_record.lastRun == LastRun::DidNotStart
        ? LastRun::CannotStart
        : m_record.lastRun;
    return !successors.empty() && successors.front().lastRun < here;
}

std::optional<HandOverWanted> ServiceWatch::whereTo(
    const std::vector<election::Successor> &successors, Instant now) const
{
    if (successors.empty())
        return std::nullopt;
    if (isBetterElsewhere(successors) || mutated(Mutation::NeverSettles))
        return HandOverWanted{election::HandOverReason::Unhealthy, std::nullopt};
    if (m_strandedSince == kNever || now - m_strandedSince < kTurnOfOthers
        || mutated(Mutation::NoTurnOfOthers))
        return std::nullopt;
    if (mutated(Mutation::TurnsInOrder))
        return HandOverWanted{election::HandOverReason::Unhealthy, successors.front().id};
    // It fails everywhere. Whoever tried longest ago may have been repaired since.
    const auto next = std::min_element(successors.begin(), successors.end(),
        [](const election::Successor &a, const election::Successor &b) {
            return a.failedIn < b.failedIn;
        });
    return HandOverWanted{election::HandOverReason::Unhealthy, next->id};
}

Instant ServiceWatch::wakeAt() const
{
    Instant at = m_ignored.wakeAt();
    if (m_recovery != CrashRecovery::Progressing)
        at = std::min(at, m_vital.wakeAt());
    if (m_isComingBack)
        at = std::min(at, m_patientUntil);
    if (m_isChecked && m_healthySince != kNever && m_record.workedIn != m_token)
        at = std::min(at, m_healthySince + kProvenAfter);
    return at;
}

} // namespace clustd::mastership
