#pragma once

#include "election/succession.h"
#include "election/voter_set.h"
#include "util/instant.h"

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <variant>
#include <vector>

/// What machines say to each other about the election: plain structs, without bytes (wire/codec
/// knows those).
///
/// A link joins one incarnation of each machine, so no message repeats them; Received adds them.
namespace clustd::election {

/// `up_to` of an incarnation that is dead: it is released for every term.
inline constexpr Term kForEver{std::numeric_limits<std::uint64_t>::max()};

/// A number this far above one's own is damage, not an election: it would take 136 years at one a
/// second.
inline constexpr std::uint64_t kTermJumpMax = std::uint64_t(1) << 32U;

/// V6: @c node is not engaged and never will be in a term <= upTo.
struct ReleasedIncarnation
{
    NodeIncarnation node;
    Term upTo; ///< kForEver: the incarnation is dead

    friend bool operator==(const ReleasedIncarnation &, const ReleasedIncarnation &) = default;
};

/// M6: the successor that a release names. It travels with each relay of that release.
struct Nomination
{
    NodeId successor;
    bool acceptsLoss = false; ///< M7: an operator chose it with `--accept-loss`.

    friend bool operator==(const Nomination &, const Nomination &) = default;
};

/// Why a question was answered with no. The wire texts are in protocol.
enum class Refusal {
    Promised, ///< V1: promised to another incarnation
    Engaged, ///< V1: is master, or is asking for votes itself
    Starting, ///< V3: has just started
    Amnesia, ///< V4: has no state file yet
    OlderSet, ///< S1: the asker's voter set is older
    OlderTerm, ///< V2
    Voted, ///< V2: voted for another in that term
    Released, ///< V6: the asker's incarnation was released for that term
    NotAVoter, ///< the asker may not be master by the set in force
    ReadingData, ///< D2: does not know yet how far its own data reach
    OlderData ///< D1: the asker's data are older
};

/// "promised", "older-set", ...: as they stand on the wire, in logs and in `explain`.
[[nodiscard]] const char *toText(Refusal refusal);

struct Heartbeat
{
    Term term;
    std::uint64_t seq = 0;
    SharedVoterSet set;
    Duration promise{}; ///< T3: for how long the sender's lease needs one; 0: it does not say
    bool asksPosition = false; ///< J2: acknowledgements are to report the data position.
    bool isCaughtUp = false; ///< J3: the receiving incarnation is no longer a learner.
    bool mayRestart = false; ///< J6: it is the receiver's turn to restart its database server.
    bool isResuming = false; ///< U3: the sender's service is suspended.
    /// J3: the generation of the receiver's data to which `isCaughtUp` applies. Earlier releases do
    /// not send it.
    std::optional<std::uint64_t> caughtUpGeneration = {};
};

struct HeartbeatAck
{
    Term term;
    std::uint64_t seq = 0;
    bool ok = false;
    SharedVoterSet set; ///< What the acknowledger holds durably (S2)
    /// J2: how far the replica has come. It is set only if the heartbeat asked for it and the
    /// replica follows the master.
    std::optional<DataPosition> data = {};
};

struct PreVote
{
    std::uint64_t nonce = 0;
    std::optional<ReleasedIncarnation> released;
    SharedVoterSet set;
    std::optional<DataPosition> data = {}; ///< Of the asker (D1)
    std::optional<Nomination> nomination = {}; ///< Of `released`.
};

struct PreVoteReply
{
    std::uint64_t nonce = 0;
    Term term; ///< The answerer's own
    bool granted = false;
    std::optional<Refusal> why; ///< Nothing when granted
    Duration freeIn{}; ///< Until the answerer could grant this asker (C2); whole microseconds on
                       ///< the wire
    SharedVoterSet set;
    bool isLearner = false; ///< J3: the grant protects no data.
};

struct RequestVote
{
    Term term;
    std::optional<ReleasedIncarnation> released;
    SharedVoterSet set;
    std::optional<DataPosition> data = {}; ///< Of the asker (D1)
    Duration promise{}; ///< T3: as in a Heartbeat
    std::optional<Nomination> nomination = {}; ///< Of `released`.
};

struct VoteReply
{
    Term term; ///< The term asked for when granted; the refuser's own otherwise
    bool granted = false;
    std::optional<Refusal> why;
    SharedVoterSet set;
    bool isLearner = false; ///< J3: the vote protects no data.
};

/// Why a mandate has ended, for people alone.
struct MandateEnd
{
    std::string cause; ///< "switchover", ...: a HandOverReason; "fenced": its lease ran out
    std::string by; ///< Who asked for it; may be empty
    std::string reason; ///< What they gave as reason
    Duration unserved{}; ///< For how long nobody had served when this was said

    friend bool operator==(const MandateEnd &, const MandateEnd &) = default;
};

struct Released
{
    Incarnation incarnation; ///< An incarnation of the sender's machine
    Term upTo; ///< kForEver: that incarnation is dead
    std::optional<NodeId> successor;
    SharedVoterSet set;
    std::optional<MandateEnd> end = {}; ///< Of the sender's last mandate; added by Node
    bool acceptsLoss = false; ///< M7: an operator chose the successor with `--accept-loss`.
};

struct Recover
{
    std::uint64_t nonce = 0;
};

struct RecoverReply
{
    std::uint64_t nonce = 0;
    Term term;
    bool hasFile = false;
    bool leased = false;
    WantedMembers wanted;
    SharedVoterSet set;
    Duration promise{}; ///< T3: of the answerer's own leases; 0: it does not say
};

/// T3: the times of a machine that others must know, since their own files may say others.
struct Pace
{
    Duration heartbeat{}; ///< H
    Duration promise{}; ///< P

    friend bool operator==(const Pace &, const Pace &) = default;
};

/// J6: how far a planned restart of the database server has come.
enum class PlannedRestart { None, Waiting, UnderWay };

/// What a machine reports for the membership rules, J1 to J6.
struct Membership
{
    bool isLearner = false;
    bool isLeaving = false;
    /// The value of `synchronous` in its configuration. It is empty if the machine keeps no data.
    std::optional<bool> wantsSynchronous = {};
    PlannedRestart restart = PlannedRestart::None;
    std::uint64_t dataGeneration = 0; ///< J3: see DataRead::generation.
    bool isInQuietStart = false; ///< V3: the machine can neither vote nor campaign yet.
    /// M7: the machine is ineligible only because it lacks writes, which `--accept-loss` overrides.
    bool lacksOnlyWrites = false;
    /// J1: `wantsSynchronous` is only the default, and the voter set has not recorded it yet.
    bool isDefaultPending = false;
    bool hasNoData
        = false; ///< Its database is empty or absent, so no remedy proposes its election.
    bool isDatabaseOutdated = false; ///< D18: its database lacks a tenure that has committed.

    friend bool operator==(const Membership &, const Membership &) = default;
};

/// Gossip, every heartbeat interval; more rarely while nothing changes (V7).
struct NodeStatus
{
    Term term;
    std::optional<ReleasedIncarnation>
        released; ///< M6: repeated so that a lost Released costs one interval
    bool eligible = false;
    WantedMembers wanted;
    std::int64_t priority = 100;
    std::string state; ///< As in `clustd status`: follower, active, ...
    std::optional<NodeId> master;
    bool paused = false;
    SharedVoterSet set;
    ServiceRecord service;
    /// V7: how much later than usual the next one may come. Nothing: the sender knows no such rule,
    /// and expects one every interval.
    std::optional<Duration> quiet = {};
    std::optional<Pace> pace = {}; ///< T3; nothing: the sender does not say
    std::optional<Membership> membership = {}; ///< Earlier releases do not send it.
    std::optional<Nomination> nomination = {}; ///< Of `released`.

    friend bool operator==(const NodeStatus &, const NodeStatus &) = default;
};

using Message = std::variant<Heartbeat, HeartbeatAck, PreVote, PreVoteReply, RequestVote, VoteReply,
    Released, Recover, RecoverReply, NodeStatus>;

/// To whom: one incarnation, or with number 0 whichever is linked when it leaves.
struct Envelope
{
    NodeIncarnation to;
    Message message;
};

} // namespace clustd::election
