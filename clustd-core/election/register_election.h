#pragma once

#include "election/alarm_board.h"
#include "election/durable_gate.h"
#include "election/election.h"
#include "election/mandate.h"
#include "election/peer_table.h"
#include "election/register_access.h"
#include "election/transition.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace clustd::election {

/// What a master by the register holds, from the take-over until everything has stopped.
struct RegisterMandate
{
    Term token;
    Instant q; ///< E2: when the latest write was sent that is known to have succeeded
    bool isInherited = false; ///< G8: this process has not renewed the lease yet
    Phase phase = Phase::Starting;
    std::optional<HandOver> handOver;
    bool isReassertDue = false; ///< The register is reached again: announce the service anew
};

/// One machine of a fleet in which a register decides who is master (E1-E11 of docs/RULES.md):
/// etcd, or whatever else keeps one value with compare-and-swap. It knows no servers: what it asks
/// leaves as Effects::call, what it says of this machine as Effects::publish, and what others say
/// of themselves comes as Received with a NodeStatus.
///
/// By file: register_election.cpp time and events, register_rules.cpp who takes over and what is
/// asked of the register, register_master.cpp the mandate, register_transition.cpp the change from
/// another register or election mode.
class RegisterElection final : public Election
{
public:
    RegisterElection(Options options, Instant start);
    [[nodiscard]] Effects step(const Event &event, Instant now) override;
    [[nodiscard]] Situation situation() const override;
    [[nodiscard]] std::vector<Successor> succession(Instant now) const override;
    [[nodiscard]] View view(Instant now) const override;
    /// Whoever can write beside the register could write the register itself.
    [[nodiscard]] bool counts(const NodeIncarnation &) const override { return true; }

private:
    /// What a machine says of itself holds until PeerExpired: no time of this machine ends it.
    static constexpr Duration kUntilExpired = std::chrono::hours(24 * 365 * 100);

    // Events: register_election.cpp
    void on(const Timeout &) { }
    void on(const PeerUp &) { }
    void on(const Received &event);
    void on(const PeerExpired &event);
    void on(const RegisterSeen &event);
    void on(const RegisterFailed &event) { m_register.fail(event, m_now); }
    void on(const Persisted &event);
    void on(const SelfChanged &event);
    void on(const WantedChanged &event) { m_wanted = event; }
    void on(const PauseChanged &event);
    void on(const FormerIncarnationDead &event);

    // Events of the mandate: register_master.cpp
    void on(const ServiceStarted &event);
    void on(const ServiceStopped &event);
    void on(const StopFailed &event);
    void on(const FenceNow &event);
    void on(const DataRead &) { } // D is for a quorum.
    void on(const ReplicationSeen &) { }
    void on(const LossAccepted &) { }
    void on(const DetailChanged &) { }
    void on(const ApprovalAsked &) { }
    void on(const HandOverAsked &event);

    // Who takes over, and what is asked of the register: register_rules.cpp
    void decide();
    /// Tells who is master as seen from here.
    void followMaster();
    void watchRegister();
    /// Why this machine's own state keeps it from being master; empty if it does not.
    [[nodiscard]] std::string ownRefusal() const;
    [[nodiscard]] std::string standingRefusal(Instant now) const;
    [[nodiscard]] bool isReached(Instant now) const;
    [[nodiscard]] bool isDead(const NodeIncarnation &node) const;
    /// E3, T3: how long a value holds that nobody renews.
    [[nodiscard]] Duration patience() const;
    /// E3: from when on somebody else than the holder may take over; kNever: not yet known.
    [[nodiscard]] Instant freeAt() const;
    [[nodiscard]] bool mayStand() const;
    [[nodiscard]] std::size_t rank(Instant now) const;
    /// E10: others would take over long before this machine.
    [[nodiscard]] bool canWait() const;
    void considerTurn();
    /// E4; kNever while it is not this machine's turn.
    [[nodiscard]] Instant turnDueAt() const;
    /// E7: the register names an incarnation of this machine that holds nothing.
    [[nodiscard]] bool isReleaseDue() const;
    void considerCall();
    void takeOver();
    void release();
    [[nodiscard]] Instant nextDeadline() const;

    // The mandate: register_master.cpp
    [[nodiscard]] bool isLeading() const { return m_mandate && m_mandate->phase != Phase::Fencing; }
    [[nodiscard]] Instant leaseUntil() const { return m_mandate->q + m_timing.lease; }
    [[nodiscard]] Instant fenceAt() const;
    [[nodiscard]] Instant renewAt() const;
    void win(const MasterRecord &record, Instant sentAt);
    void renewLease(Instant sentAt);
    void considerLease();
    void considerContradiction();
    void startFencing(const std::string &why);
    [[nodiscard]] std::optional<NodeId> successor(const std::optional<NodeId> &to) const;
    void endMandate();
    void command(ServiceCommand::Kind kind, const std::string &reason);
    void goOn(const IncarnationMemory &memory);

    // The change from another register or election mode: register_transition.cpp
    void on(const Adopted &event);
    /// @param isRenewal whether @p event shows that the known master has renewed its lease
    void identifyRegister(const RegisterSeen &event, bool isRenewal);
    [[nodiscard]] bool isOwnRegister(bool hasValue) const;
    void confirmMove();
    void considerTransition();
    void storeState();
    [[nodiscard]] std::vector<NodeId> presentMachines() const;

    // Out: register_election.cpp
    void noteDead(const NodeIncarnation &node);
    void followRegisterTerm();
    void setTerm(Term term, std::optional<NodeIncarnation> votedFor);
    void notice(EventKind kind, const NodeId &node, Term term, std::string text);
    [[nodiscard]] Standing standing() const
    {
        return {m_self.machine, m_machine.priority, m_machine.service};
    }
    void publish();
    void remember();
    [[nodiscard]] IncarnationMemory::Unfinished unfinished() const;
    void checkInvariants() const;

    const NodeIncarnation m_self;
    const Timing m_timing;
    const std::string m_registerName;
    const std::string m_registerKey;
    const std::string m_registerEndpoints;
    std::string m_elector; ///< As in Commitment, once a register has answered
    SelfChanged m_machine;
    WantedChanged m_wanted;
    bool m_isPaused;
    const bool m_isTracing;

    RegisterAccess m_register;
    std::uint64_t m_writesBefore; ///< E7: only a later write than this one may still win
    std::vector<NodeIncarnation> m_deadIncarnations; ///< G3
    PeerTable m_peers;
    std::optional<NodeIncarnation> m_master; ///< As last told
    Instant m_twoMastersUntil; ///< So long people are told of them
    Instant m_masterSince; ///< Mutation::PatienceFromTakeOver
    bool m_isRegisterHeard = true; ///< As last told

    std::optional<Instant> m_turnFrom; ///< E4
    unsigned m_extraTurns = 0; ///< M3
    Instant m_calledUntil = Instant::min(); ///< C4: a person asked for the hand-over of now
    std::optional<NodeId> m_successor; ///< E6: to be named with the release

    std::optional<RegisterMandate> m_mandate;
    Term m_lastToken;

    /// The register knows the term. It is on disk as well, that tokens rise even if the register is
    /// lost, or gives way to a quorum.
    Term m_term;
    Term m_highestSaid; ///< By others, of theirs
    std::optional<NodeIncarnation>
        m_votedFor; ///< Self where that term is one that this machine took
    SharedVoterSet m_set; ///< Only stored: see keptSet()
    Commitment m_commitment;
    DurableGate m_gate;
    std::optional<Transition> m_transition; ///< T4; nothing: no register has answered yet
    Instant m_movedUntil = Instant::min(); ///< T4: somebody may be master by the former way
    /// T4: its promise as a voter may hold until then, and be longer than any that the others know.
    Instant m_promisedUntil = Instant::min();
    std::vector<NodeId> m_stillBound; ///< Those that say the same of themselves
    bool m_isForeign = false; ///< E11: the state belongs to another register than `m_elector`.
    std::string m_movedFrom; ///< See MasterRecord::movedFrom.
    Instant m_storePeersAt = kNever; ///< T4: set while a machine is missing in the stored list.
    Instant m_awaitsTermsUntil = Instant::min(); ///< E9
    AlarmBoard m_alarms;
    IncarnationMemory m_memory; ///< As last handed out
    std::optional<NodeStatus> m_published;

    const Instant m_settledAt;
    Instant m_now;
    Effects m_effects;
};

} // namespace clustd::election
