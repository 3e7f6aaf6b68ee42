#pragma once

#include "election/approvals.h"
#include "election/campaign.h"
#include "election/clean_stop_wait.h"
#include "election/cluster_members.h"
#include "election/data_judge.h"
#include "election/election.h"
#include "election/known_master.h"
#include "election/local_machine.h"
#include "election/mandate.h"
#include "election/move_checker.h"
#include "election/mutation.h"
#include "election/nominee.h"
#include "election/outbox.h"
#include "election/pre_voter.h"
#include "election/recovery.h"
#include "election/released_incarnations.h"
#include "election/replica_tracker.h"
#include "election/restart_turns.h"
#include "election/status_pace.h"
#include "election/step_clock.h"
#include "election/transition.h"
#include "election/vote_record.h"
#include "election/voter_set_changer.h"

#include <string>
#include <utility>
#include <vector>

namespace clustd::election {

/// The rules of docs/RULES.md for one machine: V1-V7, M1-M6, C1-C4, S1-S6, T2.
///
/// Everything that has a state of its own is a class (see the components below); this one says when
/// they are asked. Its parts by file: election_engine.cpp time and events,
/// engine_voter.cpp V1-V3, V5, V6, engine_recovery.cpp V4, engine_view.cpp V7,
/// engine_candidate.cpp C1-C4, engine_master.cpp M1-M6, engine_sets.cpp S1-S4,
/// engine_members.cpp S5, engine_identity.cpp S6, engine_data.cpp D1, D2, D4, engine_moves.cpp M7,
/// M8, engine_approvals.cpp J4, engine_suspension.cpp U1-U5; engine_memory.cpp what another process
/// goes on with, engine_invariants.cpp what holds after each step.
class ElectionEngine final : public Election
{
public:
    ElectionEngine(Options options, Instant start);
    ElectionEngine(const ElectionEngine &) = delete;

    [[nodiscard]] Effects step(const Event &event, Instant now) override;
    [[nodiscard]] Situation situation() const override;
    [[nodiscard]] std::vector<Successor> succession(Instant now) const override;
    [[nodiscard]] View view(Instant now) const override;
    [[nodiscard]] bool counts(const NodeIncarnation &who) const override;

private:
    // Time: election_engine.cpp
    void actOnDeadlines();
    void tick();
    [[nodiscard]] Instant nextDeadline() const;
    void endStaleAlarms();

    // Events: election_engine.cpp
    void on(const Timeout &event);
    void on(const Received &event);
    void on(const PeerUp &event);
    void on(const Persisted &event);
    void on(const ServiceStarted &event);
    void on(const ServiceStopped &event);
    void on(const StopFailed &event);
    void on(const SelfChanged &event);
    void on(const WantedChanged &event);
    void on(const PauseChanged &event);
    void on(const HandOverAsked &event);
    void on(const FormerIncarnationDead &event);
    void on(const Adopted &event);
    void on(const FenceNow &event);
    void on(const DataRead &event);
    void on(const ReplicationSeen &event);
    void on(const LossAccepted &event);
    void on(const DetailChanged &event);
    void on(const ApprovalAsked &event);
    // A quorum needs no register.
    void on(const RegisterSeen &) { }
    void on(const RegisterFailed &) { }
    void on(const PeerExpired &) { }

    // Messages
    void onMessage(const Received &event, const Heartbeat &message);
    void onMessage(const Received &event, const HeartbeatAck &message);
    void onMessage(const Received &event, const PreVote &message);
    void onMessage(const Received &event, const PreVoteReply &message);
    void onMessage(const Received &event, const RequestVote &message);
    void onMessage(const Received &event, const VoteReply &message);
    void onMessage(const Received &event, const Released &message);
    void onMessage(const Received &event, const Recover &message);
    void onMessage(const Received &event, const RecoverReply &message);
    void onMessage(const Received &event, const NodeStatus &message);
    [[nodiscard]] bool isDamaged(const Received &event);
    /// @param isBehind it has not yet stored the term of the master
    void hear(const NodeIncarnation &from, bool isBehind);

    // Whose word counts: engine_members.cpp
    void onStranger(const Received &event, const SharedVoterSet &itsSet);

    // Which cluster it is: engine_identity.cpp
    void onForeigner(const Received &event, const SharedVoterSet &itsSet);

    // The voter: engine_voter.cpp
    [[nodiscard]] std::optional<Refusal> voteRefusal(const NodeIncarnation &asker,
        std::optional<Term> term, const SharedVoterSet &askerSet,
        const std::optional<DataPosition> &askerData, Instant dataFrom) const;
    void answerQuestion(const NodeIncarnation &from, const PreVote &message);
    void answerRequest(const NodeIncarnation &from, const RequestVote &message, Instant arrivedAt);
    [[nodiscard]] Duration freeIn(const NodeIncarnation &asker, Refusal refusal) const;
    void takeIn(const ReleasedIncarnation &released, const std::optional<NodeId> &successor,
        bool isRelayed);
    void handleRelease(const ReleasedIncarnation &released,
        const std::optional<Nomination> &nomination, bool isRelayed);

    // Who has the newest data: engine_data.cpp
    void considerData();
    void updateCleanStopWait();

    // Commands that need the master's approval: engine_approvals.cpp
    [[nodiscard]] Approval decide(const ApprovalAsked &asked);

    // Recovery, and another way of electing than before: engine_recovery.cpp
    void considerTransition();
    void askForState();
    void concludeRecovery();
    void tellWhomWeWaitFor();
    void answerRecoverAskers();

    // The candidate: engine_candidate.cpp
    [[nodiscard]] std::string standingRefusal(bool acceptsLoss = false) const;
    [[nodiscard]] bool mayStand() const;
    void considerTurn();
    void ask();
    void considerAnswers(const PreVoteRound &round);
    void stand(Instant preVoteAt);
    void sendRequests();
    void considerCandidacy();
    void giveUp(const char *why);
    [[nodiscard]] Duration campaignTime() const;

    // The master: engine_master.cpp
    void win();
    void renewLease();
    void sendHeartbeats();
    void considerLease();
    void startFencing(const std::string &why);
    void endMandate(const std::optional<NodeId> &successor, const std::string &why);
    void dropMandate();
    void seeNumber(Term seen, const NodeId &where);
    void startRenewal(Term term, const std::string &why);
    void considerRenewal();
    void askForRenewal();
    void startHandOver(const HandOverAsked &asked, const std::optional<NodeId> &checked);
    [[nodiscard]] bool isLeading() const { return m_mandate && m_mandate->isLeading(); }
    [[nodiscard]] Instant leaseDeadline() const;

    // Planned moves: engine_moves.cpp
    [[nodiscard]] MoveVerdict judgeMove(const PendingMove &move);
    [[nodiscard]] bool answerMove(const PendingMove &move);
    void considerMoves();
    void considerFinalCheck();
    void cancelMove(const std::string &why);

    // Suspension: engine_suspension.cpp
    [[nodiscard]] bool isSuspended() const
    {
        return m_mandate && m_mandate->phase == Phase::Suspended;
    }
    [[nodiscard]] bool maySuspend() const;
    void suspend(const std::string &why);
    void considerSuspension();
    void sendProbe();
    void onProbeAnswered(const NodeId &voter, const PreVoteReply &reply);
    void considerResuming();
    [[nodiscard]] Instant campaignEnd(Instant preVoteAt) const;

    // The voter set: engine_sets.cpp
    void meetSet(const SharedVoterSet &set, const NodeId &from);
    void considerSetChange();

    // An incarnation that goes on: engine_memory.cpp
    void goOn(const IncarnationMemory &memory);
    void goOnAsMaster(const IncarnationMemory::Mastership &master);
    void remember(Effects &effects);
    [[nodiscard]] IncarnationMemory::Unfinished unfinished() const;

    // What holds after each step: engine_invariants.cpp
    void checkInvariants() const;
    void checkMandate() const;

    // What is said of this machine: engine_view.cpp
    void tellStatus();
    [[nodiscard]] NodeStatus ownStatus() const;
    [[nodiscard]] Role role() const;

    [[nodiscard]] DurableState decided() const
    {
        return {m_votes.term(), m_votes.votedFor(), m_cluster.set(),
            m_local.withDataState(m_votes.commitment())};
    }

    // What was handed in
    const NodeIncarnation m_self;
    const Timing m_timing;
    Random m_random;
    bool m_isPaused;

    // The components. Each may refer only to those above it.
    StepClock m_clock;
    Outbox m_outbox;
    VoteRecord m_votes;
    ClusterMembers m_cluster;
    LocalMachine m_local;
    KnownMaster m_knownMaster;
    ReplicaTracker m_replicas;
    DataJudge m_dataJudge;
    CleanStopWait m_cleanStopWait;
    RestartTurns m_restarts;
    VoterSetChanger m_setChanger;
    Approvals m_approvals;
    MoveChecker m_moves;
    Nominee m_nominee;
    StatusPace m_statusPace;
    PreVoter m_preVoter;

    ReleasedIncarnations m_released;
    IncarnationMemory m_memory; ///< As it was said last
    std::optional<Recovery> m_recovery; ///< V4: until the state is known
    Transition m_transition;

    // D, where the service has data
    struct HeldRequest
    {
        NodeIncarnation from;
        RequestVote message;
        Instant arrivedAt;
    };
    std::optional<HeldRequest> m_heldRequest; ///< Until the data have been read (D2)
    struct HeldQuestion
    {
        NodeIncarnation from;
        PreVote message;
    };
    std::optional<HeldQuestion> m_heldQuestion; ///< The same

    // This machine's campaign (the C rules)
    std::optional<Candidacy> m_candidacy;
    Term m_highestAnswer; ///< Of all answers to questions and requests (C2)
    std::string m_heldUpBy; ///< D1, D2: who last refused this machine for its data, and why

    std::optional<Mandate> m_mandate; ///< Engaged while it exists
    std::vector<PendingMove> m_pendingMoves; ///< M7: they are answered even if the tenure ends.
    std::uint64_t m_seq = 0; ///< Of heartbeats; goes on through mandates

    std::vector<Incarnation>
        m_deadIncarnations; ///< Former incarnations of this machine, told to every new link (G3)

    Instant m_twoMastersUntil; ///< So long people are told of them
    std::string m_foreignState; ///< S6: why the own state is another cluster's; empty: it is not

    Instant m_askStateAt = kNever;
    Instant m_wakeAt = Instant::min();
};

} // namespace clustd::election
