#pragma once

#include "election/data_position.h"
#include "util/instant.h"
#include "util/strong_id.h"

#include <array>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace clustd::election {

/// One run of the daemon on a machine: what links join and promises name. It can survive its
/// process (G8).
struct NodeIncarnation
{
    NodeId machine;
    Incarnation incarnation;

    friend auto operator<=>(const NodeIncarnation &, const NodeIncarnation &) = default;
    friend bool operator==(const NodeIncarnation &, const NodeIncarnation &) = default;
};

enum class MachineRole { Voter, Witness, Standby };
/// The roles' names in the configuration and on the wire, in the order of the enumeration.
inline constexpr std::array kMachineRoleNames{"voter", "witness", "standby"};

/// A member of a voter set. Standbys are in no set.
struct Member
{
    NodeId id;
    bool isWitness = false; ///< Votes, but may never be master

    friend bool operator==(const Member &, const Member &) = default;
};

/// Voters and witnesses as a configuration file names them, in bytewise order of their ids; nothing
/// while an id of the file is unknown. It travels with every status and never changes, so all
/// holders share one copy; two are equal when their members are.
class WantedMembers
{
public:
    WantedMembers() = default;
    WantedMembers(std::vector<Member> members)
        : m_members(std::make_shared<const std::vector<Member>>(std::move(members)))
    {
    }

    [[nodiscard]] explicit operator bool() const { return m_members != nullptr; }
    /// Only where there are any.
    [[nodiscard]] const std::vector<Member> &operator*() const { return *m_members; }

    friend bool operator==(const WantedMembers &a, const WantedMembers &b)
    {
        return a.m_members == b.m_members
            || (a.m_members && b.m_members && *a.m_members == *b.m_members);
    }

private:
    std::shared_ptr<const std::vector<Member>> m_members;
};

/// When a set was made: by the master of which term, and as its how manieth. Compared by term, then
/// n.
struct Epoch
{
    Term term;
    std::uint64_t n = 0;

    friend auto operator<=>(const Epoch &, const Epoch &) = default;
    friend bool operator==(const Epoch &, const Epoch &) = default;
};

/// What a cluster is known by (S6), whatever its name and the ids of its machines: a random 63-bit
/// number that its first master makes. A cluster from before there were such numbers has none yet.
struct Identity
{
    std::uint64_t number = 0; ///< 0: none
    bool isSettled
        = false; ///< A majority has held it, so there is no other; before that it says nothing

    /// Whether both are known, and are two clusters.
    [[nodiscard]] bool contradicts(const Identity &other) const
    {
        return isSettled && other.isSettled && number != other.number;
    }

    friend bool operator==(const Identity &, const Identity &) = default;
};

/// J1: whether commits wait for replicas.
enum class Replication {
    Unspecified, ///< No master has decided it. Each machine goes by its own configuration.
    Synchronous,
    Asynchronous ///< It was synchronous before.
};

/// What a voter set commits the cluster to, apart from who votes.
struct SetPolicy
{
    Replication replication = Replication::Unspecified;
    /// The lowest position with which a machine can be elected. It rises when synchronous
    /// replication ends (J1), and when a replica exceeds max_lag (D12).
    DataPosition floor = {};
    /// J5: the set has two members only as a step between one and three.
    bool isTransitional = false;

    friend bool operator==(const SetPolicy &, const SetPolicy &) = default;
};

/// Members in bytewise order of their ids, each once.
class VoterSet
{
public:
    VoterSet() = default;
    VoterSet(
        Epoch epoch, std::vector<Member> members, Identity identity = {}, SetPolicy policy = {});

    [[nodiscard]] const Epoch &epoch() const { return m_epoch; }
    [[nodiscard]] const Identity &identity() const { return m_identity; }
    [[nodiscard]] const SetPolicy &policy() const { return m_policy; }
    [[nodiscard]] bool isSynchronous() const
    {
        return m_policy.replication == Replication::Synchronous;
    }
    /// D3: the fewest members that must have a synchronous commit. Every majority includes one of
    /// them. A witness holds no copy, so a set with a witness needs no more than that takes.
    [[nodiscard]] std::size_t copiesNeeded() const;
    /// D3: the copies that a commit waits for while this is the only set, if @p dataMembers of its
    /// members have data.
    [[nodiscard]] std::size_t copiesPerCommit(std::size_t dataMembers) const;
    /// D4: whether no standby may be elected. Its commits would wait for every electable member,
    /// and those may have committed without a majority.
    [[nodiscard]] bool barsStandbys() const;
    /// J3: whether the grants of all members elect although @p learners of them have no data. A
    /// synchronous commit may have reached no other machine if they are too many.
    [[nodiscard]] bool toleratesLearners(std::size_t learners) const;
    [[nodiscard]] const std::vector<Member> &members() const { return m_members; }
    [[nodiscard]] std::size_t size() const { return m_members.size(); }
    /// Smallest number of members that is more than half of them.
    [[nodiscard]] std::size_t majority() const { return m_members.size() / 2 + 1; }
    [[nodiscard]] const Member *find(const NodeId &id) const;
    [[nodiscard]] bool contains(const NodeId &id) const { return find(id) != nullptr; }

    friend bool operator==(const VoterSet &, const VoterSet &) = default;

private:
    Epoch m_epoch;
    std::vector<Member> m_members;
    Identity m_identity;
    SetPolicy m_policy;
};

/// Sets are immutable and travel with every message of every peer, so all holders share one copy;
/// null means that the sender has no state file.
using SharedVoterSet = std::shared_ptr<const VoterSet>;

/// What binds a machine beyond its vote, whatever its file says by then.
struct Commitment
{
    Duration promise{}; ///< V3: the longest that may still hold; 0: not known
    /// T4: who decided when this machine last took part: "votes", "naive", "etcd ..."; empty: not
    /// known.
    std::string elector;
    std::vector<NodeId> others; ///< T4: who else took part, unless the voter set says so
    /// J3: the machine has lost its state or its data, and no master has confirmed yet that it has
    /// caught up.
    bool isLearner = false;
    bool hasLeft = false; ///< J3: `clustd leave` took the machine out of a cluster.
    std::uint64_t dataGeneration = 0; ///< J3: the last DataRead::generation.
    /// J3: DataRules::dataDirectoryHash when the machine was last no learner; 0 if unknown.
    std::uint64_t dataDirectoryHash = 0;
    DataPosition issuedFloor = {}; ///< D12: the last floor that this machine set as master.
    std::string endpoints = {}; ///< E11: where the elector's servers were; empty if unknown.
    Term formerTerm = {}; ///< E11: the term of a state file that was set aside.

    friend bool operator==(const Commitment &, const Commitment &) = default;
};

/// The durable state: what must survive a crash (Ongaro 2014, figure 3.1, plus the set in force).
struct DurableState
{
    Term term;
    std::optional<NodeIncarnation> votedFor;
    SharedVoterSet set; ///< Never null once the machine has a file
    Commitment commitment = {};
};

/// S7: with which a person begins a cluster on @p machine. Its term is not 0, so that those who
/// join do not take their arrival for a first start (V4 c).
[[nodiscard]] DurableState firstState(const NodeId &machine);

} // namespace clustd::election
