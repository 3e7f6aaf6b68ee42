#pragma once

#include "provisioning/join_request.h"

/// Decides what a joining machine keeps, and whether it has joined (rule J7). Thread: main.
namespace clustd::provisioning {

/// Returns the role of the machine @p id if it joins without --witness. A replacement, or a machine
/// with a new address, keeps its configured role. Any other machine is a voter.
[[nodiscard]] election::MachineRole defaultJoinRole(
    const JoinRequest::Answer &answer, const QString &id);

/// Returns whether `join` must delete the membership that the state directory holds.
/// @param config the new configuration, which has not been written yet
/// @param key the key in the join command
[[nodiscard]] bool mustDiscardStoredState(
    const config::Config &config, const runner::JoinKey &key, const JoinRequest::Answer &answer);

/// Fails if @p inviter is not an address in @p config, and no machine answers at its listed
/// address. A new machine could then never ask for its admission. Blocks. Errors: Refused.
[[nodiscard]] Result<void> checkListedAddresses(const config::Config &config, const QUrl &inviter);

/// Asks the master whether it has admitted this machine, whose daemon must be running. Blocks.
/// @return an empty string if this machine is a member. If the master is waiting for an operator or
/// a tool to edit its configuration file, the text says so. Errors: NoMaster, if no master answers;
/// Refused, if the master ignores this machine.
[[nodiscard]] Result<QString> checkAdmission(DaemonAccess &daemon);

} // namespace clustd::provisioning
