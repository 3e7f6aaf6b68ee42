#pragma once

#include "election/outbox.h"
#include "election/promise.h"
#include "election/step_clock.h"

#include <optional>
#include <string>

namespace clustd::election {

/// This machine's term, its vote in that term, and its promise to elect no other machine (V1 to
/// V3).
class VoteRecord
{
public:
    VoteRecord(const StepClock &clock, Outbox &outbox, NodeId self,
        const std::optional<DurableState> &stored, Instant quietStartUntil);

    /// The highest term that was decided. It may not be durable yet.
    [[nodiscard]] Term term() const { return m_term; }
    [[nodiscard]] const std::optional<NodeIncarnation> &votedFor() const { return m_votedFor; }
    void setTerm(
        Term term, std::optional<NodeIncarnation> votedFor, bool isVote, const std::string &why);

    [[nodiscard]] const Promise &promise() const { return m_promise; }
    /// Promises for the @p span that the master's lease needs (V1, T3). If that is 0, the local
    /// setting applies.
    void promiseTo(const NodeIncarnation &to, Term term, Duration span);
    /// Whether the length of the promise is on disk. The next incarnation needs it, because it may
    /// start with other settings (V3).
    [[nodiscard]] bool isPromiseStored() const;
    void dropPromise() { m_promise.drop(); }
    /// Ends the promise if @p released covers it (V6), and returns whether it did.
    bool forgetPromise(const ReleasedIncarnation &released) { return m_promise.forget(released); }
    /// Continues the promise of this incarnation's previous process (G8).
    void restorePromise(const Promise &promise) { m_promise = promise; }
    /// Keeps a release from ending the current promise early (U5).
    void makePromiseIrrevocable() { m_resumePromiseUntil = m_promise.until(); }
    [[nodiscard]] Instant irrevocableUntil() const { return m_resumePromiseUntil; }
    /// Whether the quiet start (V3) lasts so much longer that no machine should wait for this one.
    /// It turns false a little early, so that machines that start together keep their ranking.
    [[nodiscard]] bool hasJustStarted() const;

    /// The fields about data are those of the start. LocalMachine has their current values.
    [[nodiscard]] const Commitment &commitment() const { return m_commitment; }
    /// Records that votes decide from now on (T4). Returns true if another method was recorded.
    [[nodiscard]] bool recordElectionMethod();

private:
    const StepClock &m_clock;
    Outbox &m_outbox;

    const NodeId m_self;
    Term m_term;
    std::optional<NodeIncarnation> m_votedFor;
    Commitment m_commitment;
    Promise m_promise;
    Instant m_resumePromiseUntil = Instant::min();
};

} // namespace clustd::election
