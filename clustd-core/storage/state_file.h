#pragma once

#include "election/voter_set.h"
#include "util/result.h"

#include <QByteArray>

#include <optional>
#include <string>

namespace clustd::storage {

inline constexpr auto kCommitmentName = "commitment"; ///< In the state directory.

/// Whose state it is by the configuration; what the cluster calls itself is in the set (S6). A file
/// of another machine or cluster is refused, not obeyed.
struct StateOwner
{
    std::string cluster;
    NodeId machine;

    friend bool operator==(const StateOwner &, const StateOwner &) = default;
};

/// Whose state @p bytes are; nothing where they are damaged.
[[nodiscard]] std::optional<StateOwner> ownerOf(const QByteArray &bytes);

/// The durable state as lines of text that a person can read, closed by a checksum:
///
///     clustd-state 1
///     cluster web
///     machine cm-1
///     term 7
///     voted_for cm-1 4711
///     set 7 2
///     identity 2733519462088034291
///     voter cm-1
///     witness cm-3
///     sha256 <64 hex digits over all lines before this one>
///
/// A set with a policy is written as `clustd-state 2`, with any of these lines before the voters:
///
///     replication synchronous
///     floor 7 83886080
///     transitional yes
[[nodiscard]] QByteArray formatState(const StateOwner &owner, const election::DurableState &state);

/// Errors: Storage, naming line and fault; a damaged file is never guessed at.
[[nodiscard]] Result<election::DurableState> parseState(
    const StateOwner &owner, const QByteArray &bytes);

/// Beside it, for a release that does not know it: what binds the next incarnation as well.
/// What is no line of it is passed over, so a later one may say more.
[[nodiscard]] QByteArray formatCommitment(const election::Commitment &commitment);
[[nodiscard]] election::Commitment parseCommitment(const QByteArray &text);

} // namespace clustd::storage
